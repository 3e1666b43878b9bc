"""Tests which parts .ci/change and .ci/run start, and when, in a directory whose parts only record that they ran."""

import os
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

CI = Path(__file__).resolve().parents[1]
SCRIPTS = {path.stem for path in (CI / "parts").glob("*.sh")}
NIGHTLY = {"browser", "dask_pods", "openapi", "rustdoc", "spark_rollback"}
NEED_ROOT = {"runtime", "dask_pods", "spark_on_node", "suite/node"}
ENV = {"PATH": os.environ["PATH"], "JOBS": "4"}


class ParallelTiers(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(CI, self.root / ".ci")
        for script in SCRIPTS:
            self.write_part(script, "")

    def write_part(self, script, commands):
        start = 'source .ci/lib/common.sh\nawait() { timeout 60 sh -c "until test -e $1; do sleep 0.05; done"; }\n'
        (self.root / f".ci/parts/{script}.sh").write_text(f"{start}{commands}\necho {script}${{1:+/$1}} >>target/ran\n")

    def check(self, tier, *arguments, status=0):
        """Returns the parts that have passed, in order, and keeps the output."""
        result = subprocess.run([self.root / ".ci" / tier, *arguments], env=ENV, text=True, capture_output=True, check=False)
        self.output = result.stdout + result.stderr
        self.assertEqual(result.returncode, status, self.output)
        log = self.root / "target/ran"
        ran = log.read_text().split() if log.exists() else []
        log.unlink(missing_ok=True)
        return ran

    def test_run_adds_the_real_node_to_the_checks_of_a_change(self):
        change, run = set(self.check("change")), set(self.check("run"))
        self.assertLess(change, run)
        self.assertEqual({part.split("/")[0] for part in run}, SCRIPTS - {"area", *NIGHTLY})
        self.assertEqual({part for part in change if part in NEED_ROOT or part.split("/")[0] in NEED_ROOT}, set())

    def test_the_nightly_tier_runs_the_other_parts(self):
        commands = re.findall(r"\.ci/run (.*)", "".join(path.read_text() for path in CI.glob("nightly-parts/*.sh")))
        self.assertLessEqual(NIGHTLY, set(" ".join(commands).split()))

    def test_tests_start_during_compilation_but_after_what_they_need(self):
        self.write_part("clippy", "await target/tested")
        self.write_part("spark_unit", "touch target/tested")
        self.write_part("control_plane", "sleep 1")
        ran = self.check("run")
        for needed in ("control_plane", "clippy"):
            self.assertLess(ran.index(needed), min(ran.index(part) for part in ran if part.startswith("suite/") and "depend" not in part))
        self.assertEqual(ran[-1], "python_exit")

    def test_a_failure_fails_the_run_with_its_log_and_stops_no_other_part(self):
        everything = set(self.check("change"))
        self.write_part("clippy", "echo error: unused import >&2\nfalse")
        self.assertCountEqual(self.check("change", status=1), everything - {"clippy"})
        self.assertRegex(self.output, "==== clippy FAILED .*\nerror: unused import\n")
        self.assertIn("==== failures of clippy\nerror: unused import\n", self.output)
        self.assertIn("FAILED: clippy\n", self.output)

    def test_only_an_unexpected_skip_fails_the_run(self):
        self.write_part("suite", "skip resize 'requires Kubernetes 1.36 or later'")
        self.check("change", "suite/tools")
        self.write_part("suite", "skip resize 'no tool'")
        self.check("change", "suite/tools", status=1)
        self.assertIn("UNEXPECTED  suite/tools: resize: no tool\n", self.output)

    def test_only_the_named_parts_run_with_what_they_need(self):
        self.assertEqual(self.check("change", "core"), ["area/core"])
        self.assertCountEqual(self.check("run", "suite/operator", "lint"), ["binaries", "control_plane", "suite/operator", "lint"])
        self.assertEqual(self.check("change", "lint", "corre", status=2), [])
        self.assertIn("unknown part corre", self.output)

    def test_an_interrupt_ends_the_running_parts(self):
        os.mkfifo(self.root / "alive")
        self.write_part("lint", "sleep 600 >alive")
        with subprocess.Popen([self.root / ".ci/change", "lint"], env=ENV, stderr=subprocess.DEVNULL, start_new_session=True) as process:
            with (self.root / "alive").open() as pipe:
                os.killpg(process.pid, signal.SIGINT)
                subprocess.run(["cat"], stdin=pipe, timeout=60, check=True)
            self.assertNotEqual(process.wait(), 0)


if __name__ == "__main__":
    unittest.main()
