"""Tests when .ci/run starts its parts, in a directory whose parts only record that they ran."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

CI = Path(__file__).resolve().parents[1]
PARTS = {path.stem for path in (CI / "parts").glob("*.sh")}


class Run(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(CI, self.root / ".ci")
        for part in PARTS:
            self.write_part(part, "")

    def write_part(self, part, commands):
        start = 'source .ci/lib/common.sh\nawait() { timeout 60 sh -c "until test -e $1; do sleep 0.05; done"; }\n'
        (self.root / f".ci/parts/{part}.sh").write_text(f"{start}{commands}\necho {part} >>target/ran\n")

    def check(self, *arguments, status=0):
        """Returns the parts that have passed, in order, and keeps the output."""
        command = [self.root / ".ci/run", *arguments]
        result = subprocess.run(command, env={"PATH": os.environ["PATH"]}, text=True, capture_output=True, check=False)
        self.output = result.stdout + result.stderr
        self.assertEqual(result.returncode, status, self.output)
        return (self.root / "target/ran").read_text().split()

    def test_assets_are_built_during_the_first_parts_and_before_they_are_needed(self):
        self.write_part("build", "await target/compiling")
        self.write_part("assets", "touch target/compiling\nawait target/packaged\nsleep 1")
        self.write_part("package", "touch target/packaged")
        ran = self.check()
        self.assertCountEqual(ran, PARTS)
        self.assertLess(ran.index("assets"), min(ran.index("cluster"), ran.index("spark")))

    def test_a_failure_in_the_background_fails_the_run_with_its_log(self):
        self.write_part("lint", "echo unused import >&2\nfalse")
        self.assertCountEqual(self.check(status=1), PARTS - {"lint"})
        self.assertIn("==== lint\nunused import\n", self.output)
        self.assertIn("FAILED: lint\n", self.output)

    def test_a_skip_in_the_background_fails_the_run(self):
        self.write_part("cross", "skip windows 'no target'")
        self.check(status=1)
        self.assertIn("UNEXPECTED  cross: windows: no target\n", self.output)

    def test_only_the_named_parts_run(self):
        self.assertEqual(self.check("lint"), ["lint"])
        self.assertEqual(self.check("demo", "assets"), ["lint", "demo", "assets"])


if __name__ == "__main__":
    unittest.main()
