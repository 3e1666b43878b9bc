"""Checks that some tier runs each file of tests that no test runner discovers by itself."""

import re
import subprocess
import tomllib
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def words_in_tiers():
    """Returns the words in the tiers' commands, without their comments."""
    text = "".join(path.read_text() for path in ROOT.glob(".ci/*/*.sh"))
    return set(re.findall(r"\w+", re.sub(r"(^|\s)#.*", "", text))) | set(re.findall(r"\w+", " ".join(parts())))


def without_comments(rust_file):
    return re.sub(r"//.*", "", rust_file.read_text())


def parts():
    return subprocess.check_output([ROOT / ".ci/run", "--list"], text=True).split()


class NothingIsLeftOut(unittest.TestCase):
    def test_each_cluster_suite_runs(self):
        suites = {test["name"] for test in tomllib.loads((ROOT / "tests/Cargo.toml").read_text())["test"]}
        nightly = "".join(path.read_text() for path in ROOT.glob(".ci/nightly-parts/*.sh"))
        self.assertTrue(suites)
        self.assertEqual({name for name in suites if f"suite/{name}" not in parts() and f"--test {name}" not in nightly}, set())

    def test_each_crate_with_unit_tests_runs_them(self):
        manifests = subprocess.check_output(["git", "ls-files", "*Cargo.toml"], cwd=ROOT, text=True).split()
        self.assertTrue(manifests)
        for manifest in manifests:
            source, settings = (ROOT / manifest).with_name("src"), tomllib.loads((ROOT / manifest).read_text())
            if any("#[test]" in without_comments(path) for path in source.rglob("*.rs")):
                targets = [settings.get("lib", {})] if (source / "lib.rs").exists() else []
                targets += settings.get("bin", [{}] if (source / "main.rs").exists() else [])
                self.assertTrue(any(target.get("test", True) for target in targets), manifest)

    def test_each_python_file_with_tests_runs(self):
        # pytest discovers the files of adapters/python that start with `test_`.
        files = [path for path in ROOT.glob("adapters/python/tests/*.py") if not path.name.startswith("test_")]
        files += ROOT.glob("adapters/spark/tests/*/*.py")
        with_tests = {path.stem for path in files if re.search(r"^ *def test_", path.read_text(), re.M)}
        self.assertTrue(with_tests)
        self.assertEqual(with_tests - words_in_tiers(), set())


if __name__ == "__main__":
    unittest.main()
