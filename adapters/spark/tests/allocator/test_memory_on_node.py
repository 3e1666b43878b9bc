"""Tests spark.evenkeel.executor.maxMemory with real OOM kills.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_memory_on_node

bench/compare_memory.py describes the jobs and the environment.
"""

import re
import unittest

from bench.compare_memory import JVM_JOB, RESIZE_RULES, RESULT, run_job
from rig import skips
from rig.cluster_mode import WITH_EVENKEEL, Application, build_image


class OversizedTask(skips.TestCase):
    @classmethod
    def setUpClass(cls):
        build_image()

    def survive(self, job, setup, max_lost, more_settings=None):
        outcome = run_job(job, setup, more_settings)
        self.assertTrue(outcome.has_succeeded, outcome.log[-20_000:])
        self.assertIn("executors grow to", outcome.log)
        self.assertLessEqual(outcome.lost, max_lost)
        self.assertRegex(outcome.log, r"summary: out of memory: [1-9]\d* tasks? rescued")
        self.assertRegex(outcome.log, r"summary: memory settings for the next run: .*spark.executor.memoryOverhead=\d+m")
        self.assertEqual("resizing needs permission" in outcome.log, setup == "kubeflow" and job != "heap")
        return outcome.log

    def test_jvm_job_survives_an_oom_kill(self):
        self.survive("native", "resize", 1)

    def test_python_job_survives_a_killed_worker(self):
        self.survive("python", "resize", 1)

    def test_jobs_survive_without_permission_to_resize(self):
        for job in ("native", "python"):
            with self.subTest(job):
                self.survive(job, "kubeflow", 1)

    def test_job_survives_a_heap_error(self):
        self.survive("heap", "kubeflow", 2)

    def test_job_survives_an_exhausted_off_heap_pool(self):
        settings = {"evenkeel.executor.maxMemory": "2g", "memory.offHeap.enabled": "true", "memory.offHeap.size": "128m"}
        with Application("pool") as app:
            app.grant(RESIZE_RULES)
            app.submit([*JVM_JOB, "pool", "250"], WITH_EVENKEEL | settings)
            phase, log = app.wait_for_exit()
            self.assertEqual((phase, RESULT in log), ("Succeeded", True))
        # A retry on a pool of the same size would repeat one of these sizes.
        self.assertEqual(re.findall(r"Lost task .* ran out of off-heap memory at (\d+m)", log), ["128m", "192m"])
        self.assertIn("summary: executors lost: none", log)
        self.assertIn("summary: out of memory: 1 task rescued", log)
        self.assertIn("summary: memory settings for the next run: spark.memory.offHeap.size=288m\n", log)
        self.assertNotIn("not cured by growth", log)

    def test_a_small_executor_is_replaced_through_lossless_decommissioning(self):
        settings = {"evenkeel.decommission.enabled": "true", "executor.decommission.forceKillTimeout": "1s"}
        self.assertNotIn("failed to decommission in", self.survive("python", "kubeflow", 1, settings))

    def test_a_small_executor_stays_if_kryo_may_refuse_to_send_its_blocks(self):
        kryo = {"serializer": "org.apache.spark.serializer.KryoSerializer", "kryo.registrationRequired": "true"}
        log = self.survive("python", "kubeflow", 1, {"evenkeel.decommission.enabled": "true", **kryo})
        # The first four executors are the small ones. An added executor holds no blocks, and may leave once the job has ended.
        self.assertNotRegex(log, r"Draining executor [1-4] ")

    def test_task_above_the_maximum_fails_the_job(self):
        outcome = run_job("too-large", "resize")
        self.assertFalse(outcome.has_succeeded)
        # Each kill also loses shuffle files, which restarts the task's attempts. The placement of the tasks therefore decides which
        # of Spark's limits ends the job: that on executor failures, on task failures or on stage attempts.
        limit = r"spark.evenkeel.executor.maxMemory \(2048m\) allows no larger"
        if exceeded := re.search(r"Max number of executor failures \((\d+)\) reached", outcome.log):
            lost_at_maximum = set(re.findall(rf"executor (\d+) ran out of memory at 2048m, and {limit}", outcome.log))
            self.assertGreater(len(lost_at_maximum), int(exceeded[1]), "a loss below the maximum must not count")
        else:
            self.assertRegex(outcome.log, f"Job aborted due to stage failure: .*({limit}|has failed the maximum allowable number of times)")
        self.assertRegex(outcome.log, f"summary: the largest size was too small: .*{limit}")
        self.assertRegex(outcome.log, r"summary: not cured by growth: .*\(container limit\); raise spark.evenkeel.executor.maxMemory")


if __name__ == "__main__":
    unittest.main()
