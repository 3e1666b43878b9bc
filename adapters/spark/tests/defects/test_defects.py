"""Checks that Spark alone still has each defect. A right result or an aborted job fails the test, because the manual is then outdated.

Needs only SPARK_HOME and a JDK.
"""

import os
import re
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from rig import launcher, skips

PROGRAMS = Path(__file__).resolve().parent
TIMEOUT = 600


class Defects(skips.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def submit(self, *arguments):
        """Returns the application's exit status and output."""
        # The workers of a local cluster write to SPARK_HOME, so they get a temporary one.
        for name in ("bin", "jars", "python"):
            (self.directory / name).symlink_to(launcher.HOME.resolve() / name)
        variables = {
            "SPARK_HOME": self.directory,
            "SPARK_LOCAL_IP": "127.0.0.1",
            "JAVA_TOOL_OPTIONS": f"{launcher.QUICK_JVM} -Djava.io.tmpdir={self.directory}",
        }
        options = {"cwd": self.directory, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "start_new_session": True}
        with launcher.spark_submit(arguments, {"ui.enabled": "false"}, variables, **options) as driver:
            try:
                output, _ = driver.communicate(timeout=TIMEOUT)
            except BaseException:
                os.killpg(driver.pid, signal.SIGKILL)
                raise
        return driver.returncode, output

    def build(self, name):
        """Returns spark-submit's arguments for a Java program."""
        classes = self.directory / "classes"
        launcher.compile_java(classes, PROGRAMS / f"{name}.java")
        return "--class", name, Path(shutil.make_archive(classes, "zip", classes)).rename(self.directory / "defect.jar")

    def assert_wrong_result(self, *arguments):
        status, output = self.submit(*arguments)
        # An exception also exits with 1, so the program must have printed its values.
        values = dict(re.findall(r"^(expected|actual): (.*)", output, re.MULTILINE))
        self.assertEqual(list(values), ["expected", "actual"], output)
        self.assertNotEqual(values["actual"], values["expected"], "Spark no longer has this defect")
        self.assertEqual(status, 1, output)

    if launcher.spark_version() >= (4, 1):

        def test_skipped_stage(self):
            self.assert_wrong_result(PROGRAMS / "skipped_stage.py")

    def test_cached_blocks(self):
        self.assert_wrong_result(PROGRAMS / "cached_blocks.py")

    def test_late_result(self):
        if launcher.spark_version() < (4, 2):
            self.assert_wrong_result(PROGRAMS / "late_result.py")
        else:
            status, output = self.submit(PROGRAMS / "late_result.py")
            self.assertIn("Task with indeterminate results from old attempt succeeded", output)
            self.assertEqual(status, 0, output)

    def test_restored_output(self):
        self.assert_wrong_result(PROGRAMS / "restored_output.py")

    def test_moved_objects(self):
        self.assert_wrong_result(*self.build("MovedObjects"))

    def test_unpersisted_block(self):
        self.assert_wrong_result(*self.build("UnpersistedBlock"))
