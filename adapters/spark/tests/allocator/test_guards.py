"""Tests the guards of results in a real Spark driver, without executors. Requires SPARK_HOME and EVENKEEL_BIN."""

import subprocess
import tempfile
import unittest
from pathlib import Path

from allocator.test_allocator import OnControlPlane
from rig import JOBS
from rig.client_mode import Base, Run
from rig.launcher import compile_java

HERE = Path(__file__).parent
ONLY_THE_LATE_OUTPUT = ["1", "0"]


class Fetches(Base):
    def test_each_block_arrives_once_without_sparks_retries(self):
        classes = self.enterContext(tempfile.TemporaryDirectory())
        compile_java(classes, HERE / "InterruptedFetches.java")
        subprocess.run(["jar", "cf", f"{classes}/job.jar", "-C", classes, "org"], check=True)
        main = "org.apache.spark.scheduler.cluster.evenkeel.agent.InterruptedFetches"
        out, _ = self.assert_succeeds(Run("--class", main, f"{classes}/job.jar", master="local"))
        self.assertEqual(out.strip(), "40 of 40")


class HandOver(OnControlPlane):
    def test_sparks_migration_is_guarded_after_a_hand_over(self):
        settings = {"evenkeel.decommission.enabled": "true", "kubernetes.executor.enableApiWatcher": "false"}
        out, log = self.assert_succeeds(self.submit("rolled_back.py", nodes=0, **settings))
        self.assertIn("Evenkeel hands over", log)
        self.assertEqual(out.split(), ONLY_THE_LATE_OUTPUT)


class Master(Base):
    def test_sparks_migration_is_guarded_under_a_master(self):
        settings = {"decommission.enabled": "true", "storage.decommission.enabled": "true", "executor.instances": 1}
        out, _ = self.assert_succeeds(Run(JOBS / "rolled_back.py", **settings))
        self.assertEqual(out.split(), ONLY_THE_LATE_OUTPUT)


if __name__ == "__main__":
    unittest.main()
