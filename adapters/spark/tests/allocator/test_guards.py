"""Tests in a real Spark driver that only the options patch Spark, and that their guards work. Requires SPARK_HOME and EVENKEEL_BIN."""

import subprocess
import tempfile
import unittest
from pathlib import Path

from allocator.patches import option_patches, record_classes
from allocator.test_allocator import HAND_OVER, IN_CHARGE, OnControlPlane
from rig import JOBS
from rig.client_mode import Base, Run
from rig.launcher import compile_java

HERE = Path(__file__).parent
SPARKS_MIGRATION = {"decommission.enabled": "true", "storage.decommission.enabled": "true"}
# What rolled_back.py prints without the guards, and with them.
AS_IN_SPARK = ["1", "1"]
ONLY_THE_LATE_OUTPUT = ["1", "0"]


class Fetches(Base):
    def test_each_block_arrives_once_without_sparks_retries(self):
        classes = self.enterContext(tempfile.TemporaryDirectory())
        compile_java(classes, HERE / "InterruptedFetches.java")
        subprocess.run(["jar", "cf", f"{classes}/job.jar", "-C", classes, "org"], check=True)
        main = "org.apache.spark.scheduler.cluster.evenkeel.agent.InterruptedFetches"
        out, _ = self.assert_succeeds(Run("--class", main, f"{classes}/job.jar", master="local"))
        self.assertEqual(out.strip(), "40 of 40")


class Patches(OnControlPlane):
    def setUp(self):
        self.classes = Path(self.enterContext(tempfile.TemporaryDirectory()), "classes.log")
        self.settings = SPARKS_MIGRATION | record_classes(self.classes)

    def assert_unpatched(self, run):
        """Returns the driver's log."""
        out, log = self.assert_succeeds(run)
        self.assertEqual(option_patches(self.classes), [])
        self.assertEqual(out.split(), AS_IN_SPARK)
        return log


class Allocator(Patches):
    def test_no_patch_of_an_option_runs_without_one(self):
        self.assertIn(IN_CHARGE, self.assert_unpatched(self.submit("rolled_back.py", nodes=0, **self.settings)))


class HandOver(Patches):
    def setUp(self):
        super().setUp()
        self.settings["kubernetes.executor.enableApiWatcher"] = "false"

    def test_no_patch_of_an_option_runs_without_one(self):
        self.assertIn(HAND_OVER, self.assert_unpatched(self.submit("rolled_back.py", nodes=0, **self.settings)))

    def test_the_migration_that_an_option_enables_is_guarded(self):
        settings = self.settings | dict.fromkeys(SPARKS_MIGRATION) | {"evenkeel.decommission.enabled": "true"}
        out, log = self.assert_succeeds(self.submit("rolled_back.py", nodes=0, **settings))
        self.assertIn(HAND_OVER, log)
        self.assertLessEqual({"ResultGuard", "RollbackGuard", "UnpersistGuard"}, set(option_patches(self.classes)))
        self.assertEqual(out.split(), ONLY_THE_LATE_OUTPUT)


class Master(Patches):
    def test_no_patch_of_an_option_runs(self):
        self.assert_unpatched(Run(JOBS / "rolled_back.py", **self.settings | {"executor.instances": 1}))


if __name__ == "__main__":
    unittest.main()
