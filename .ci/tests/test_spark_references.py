"""Checks the references to and within adapters/spark/tests without Spark or a cluster, because most of it runs only each night."""

import ast
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TESTS = ROOT / "adapters/spark/tests"
# The files that refer to the Spark tests.
PATTERNS = [".ci/parts.mk", ".ci/*/*.sh", ".github/**/*.yml", ".justfile", "*.md", "docs/**/*.md", "tests/*.md", "tests/*/*.sh"]
PATTERNS += ["adapters/python/tests/*.py", "adapters/spark/tests/README.md"]
PATTERNS += [f"adapters/spark/tests/**/*.{suffix}" for suffix in ("py", "sh", "java")]
# Replaces what the modules use during their import: packages that may be missing, the node's certificate, and a download.
STUBS = """
import ssl, sys, unittest.mock as mock
sys.modules.update(pyspark=mock.Mock(), yaml=mock.Mock())
ssl.create_default_context = mock.Mock()
import allocator.kubeflow_examples
allocator.kubeflow_examples.examples = lambda: [("example", {})]
"""


def find(pattern):
    """Returns each match in the files that refer to the Spark tests."""
    found = {match for files in PATTERNS for file in ROOT.glob(files) for match in re.findall(pattern, file.read_text())}
    assert found, pattern
    return sorted(found)


def expand_braces(word):
    inner = re.search(r"\{([^{}]*)\}", word)
    if not inner:
        return {word}
    return {name for part in inner[1].split(",") for name in expand_braces(word[: inner.start()] + part + word[inner.end() :])}


def top_level_names(file):
    nodes = ast.parse(file.read_text()).body
    names = {node.name for node in nodes if isinstance(node, ast.FunctionDef | ast.ClassDef)}
    targets = [target for node in nodes if isinstance(node, ast.Assign) for target in node.targets]
    return names | {node.id for target in targets for node in ast.walk(target) if isinstance(node, ast.Name)}


class SparkReferences(unittest.TestCase):
    def python(self, program, *arguments):
        """Runs the program without a PATH, so that it cannot start kubectl or Java. Returns its exit status and output."""
        empty = self.enterContext(tempfile.TemporaryDirectory())
        (Path(empty) / "jars").mkdir()
        (Path(empty) / "jars/spark-core_2.13-4.0.2.jar").touch()
        env = dict.fromkeys(("PATH", "SPARK_HOME", "CLUSTER", "KUBEBUILDER_ASSETS"), empty)
        command = [sys.executable, "-B", "-c", STUBS + program, *arguments]
        result = subprocess.run(command, cwd=TESTS, env=env, capture_output=True, text=True, check=False)
        return result.returncode, result.stdout + result.stderr

    def test_each_module_imports(self):
        files = [file for directory in ("allocator", "master", "rig") for file in (TESTS / directory).rglob("*.py")]
        files.append(TESTS / "defects/test_defects.py")
        modules = [".".join(file.relative_to(TESTS).with_suffix("").parts).removesuffix(".__init__") for file in files]
        self.assertEqual(self.python("for name in sys.argv[1:]: __import__(name)", *modules), (0, ""))

    def test_each_job_imports_only_helpers_that_exist(self):
        """A job runs when it is imported, so this test only parses it."""
        for job in TESTS.glob("jobs/**/*.py"):
            for node in ast.walk(ast.parse(job.read_text())):
                if isinstance(node, ast.ImportFrom) and node.module.split(".")[0] not in {*sys.stdlib_module_names, "pyspark", "py4j"}:
                    path = TESTS / node.module.replace(".", "/")
                    defined = top_level_names(path / "__init__.py" if path.is_dir() else path.with_suffix(".py"))
                    self.assertLessEqual({alias.name for alias in node.names}, defined, job)

    def test_each_named_test_loads(self):
        words = find(r"\b(?:allocator|master)\.\{?test_[\w.,{}]*[\w}]") + find(r"-m unittest (?:-v )?(\w[\w.]*\w)")
        words += find(r"\bspark(?:_on_node)?/((?:\w+\.)?test_[\w.]*\w)")
        program = """
import unittest
loader = unittest.TestLoader()
assert all(loader.loadTestsFromName(name).countTestCases() for name in sys.argv[1:])
print(*loader.errors, end="")
"""
        self.assertEqual(self.python(program, *{name for word in words for name in expand_braces(word)} - {"discover"}), (0, ""))

    def test_each_named_path_exists(self):
        paths = [TESTS / name for name in find(r"adapters/spark/tests/([\w/.-]*\w)")]
        paths += [TESTS / "bench" / f"{name}.py" for name in find(r"-m bench\.(\w+)")]
        paths += [TESTS / link for link in re.findall(r"\]\(([^)#]+)", (TESTS / "README.md").read_text())]
        for file in TESTS.rglob("*.py"):
            text, bases = file.read_text(), {"HERE": file.parent, "JOBS": TESTS / "jobs", "RIG": TESTS / "rig", "ROOT": ROOT}
            paths += [bases[base] / name for base, name in re.findall(rf'\b({"|".join(bases)}) / "([^"]+)"', text) if "target/" not in name]
            paths += [TESTS / "jobs" / name for name in re.findall(r'self\.submit\("([^"]+)"', text)]
            paths += [TESTS / "jobs/cluster" / name for name in re.findall(r"/opt/jobs/(\w+\.py)", text)]
        self.assertEqual([path for path in paths if not path.exists()], [])

    def test_each_benchmark_prints_its_usage(self):
        for file in TESTS.glob("bench/[!_]*.py"):
            with self.subTest(file.name):
                _, output = self.python(f"import runpy; runpy.run_module('bench.{file.stem}', run_name='__main__')", "--help")
                self.assertIn(ast.get_docstring(ast.parse(file.read_text())).splitlines()[0], output)
                self.assertNotIn("Traceback", output)


if __name__ == "__main__":
    unittest.main()
