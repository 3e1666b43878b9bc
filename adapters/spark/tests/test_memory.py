"""Tests spark.evenkeel.executor.maxMemory with simulated kubelets and executors. The driver may not resize pods.

Requires SPARK_HOME, and EVENKEEL_BIN unless EVENKEEL_JAR contains the binary. test_memory_on_node.py has real OOM kills.
"""

import os
import tempfile
import unittest
from contextlib import closing
from itertools import count
from pathlib import Path

import skips
from api_server import wait_until
from differential.application import Application, CannotContinueError, Settings
from differential.cluster import Namespace, control_plane
from differential.driver import Driver, compile_driver
from differential.losses import Loss

OOM_KILL = Loss("OOM kill", 137, "OOMKilled")
HEAP_EXIT = Loss("heap error", 52)
HEAP_ERROR = ("java.lang.OutOfMemoryError", "Java heap space")
WORKER_KILLED = ("org.apache.spark.SparkException", "Python worker exited unexpectedly (crashed): \n")
WORKER_SEGFAULT = (WORKER_KILLED[0], "Python worker exited unexpectedly (crashed): Fatal Python error: Segmentation fault")
SMALL = ("896Mi", "512m")


class Growth(skips.TestCase):
    numbers = count()

    @classmethod
    def setUpClass(cls):
        directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        compile_driver(directory / "classes")
        cls.server = cls.enterClassContext(control_plane(directory))
        cls.driver = cls.enterClassContext(closing(Driver(directory / "classes", directory / "driver.log")))

    def start(self, settings=None):
        """Starts a job with one task on three executors. One counted failure ends the job, and two end the application."""
        self.log_start = self.driver.log.stat().st_size
        namespace = Namespace(self.server, f"memory-{next(self.numbers)}", 5)
        self.app = self.enterContext(closing(Application(namespace, self.driver, Settings(3, False, 1, 1))))
        command = {"evenkeel.command": os.environ["EVENKEEL_BIN"]} if "EVENKEEL_BIN" in os.environ else {}
        allocator = {"kubernetes.allocation.pods.allocator": "dev.evenkeel.spark.Allocator", "evenkeel.executor.maxMemory": "2000m"}
        self.app.start({**allocator, "executor.memory": "512m", **command, **(settings or {})})
        self.assertTrue(self.app.uses_evenkeel, self.log())
        self.job = self.app.occupy(self.app.submit(1), 1, "the task")

    def log(self):
        return self.driver.log.read_bytes()[self.log_start :].decode(errors="replace")

    def wait_until(self, condition, what):
        try:
            self.app.wait_until(condition, what)
        except CannotContinueError:
            self.fail("\n".join([f"gave up waiting for {what}", *self.app.events, self.log()[-10_000:]]))

    def attempt(self):
        """Returns the id of the latest attempt, and its executor."""
        return max(self.job.attempts.items())

    def size(self):
        """Returns the memory limit and the heap of the latest attempt's executor."""
        (container,) = self.app.namespace.request("GET", f"/pods/app-exec-{self.attempt()[1]}")["spec"]["containers"]
        self.assertEqual(container["resources"]["requests"]["memory"], container["resources"]["limits"]["memory"])
        (heap,) = (variable["value"] for variable in container["env"] if variable["name"] == "SPARK_EXECUTOR_MEMORY")
        return container["resources"]["limits"]["memory"], heap

    def end_attempt(self, fault):
        """Ends the executor with a `Loss`, or the task with an exception. Waits for the next attempt or the end of the job."""
        task, executor = self.attempt()
        if isinstance(fault, Loss):
            self.app.kubelet.lose(executor, fault)
        else:
            self.driver.call("fail task", executor, task, *fault)
        self.wait_until(lambda: self.job.error is not None or max(self.job.attempts, default=task) > task, "the next attempt")

    def succeed(self):
        self.app.finish(self.job)
        self.assertEqual(self.job.error, "")
        self.assertFalse(self.app.observation.entered_recovery_mode)

    def test_retries_are_free_and_skip_small_executors_up_to_the_maximum(self):
        self.start()
        self.assertEqual(self.size(), SMALL)
        for limit in ("1344Mi", "2000Mi"):
            self.end_attempt(OOM_KILL)
            self.assertEqual(self.size(), (limit, "512m"))
        self.assertNotIn("OOM", self.log())
        self.end_attempt(OOM_KILL)
        self.assertEqual(self.job.charged, [False, False, True])
        self.assertIn("Task 0 in stage 1.0 failed 1 times", self.job.error)
        self.assertRegex(self.log(), r"most recent failure: .* at 2000m, and spark.evenkeel.executor.maxMemory \(2000m\) allows no larger")

    def test_a_registration_that_is_noticed_late_does_not_repeat_the_loss(self):
        self.start()
        _, executor = self.attempt()
        self.end_attempt(OOM_KILL)
        self.driver.call("report registration", executor)
        self.succeed()
        self.assertNotIn("Asked to remove non-existent executor", self.log())

    def test_heap_and_limit_grow_independently(self):
        self.start()
        # The replacement of a lost executor is created before the heap grows, so it has to be replaced again.
        for fault, size in [(HEAP_EXIT, ("1152Mi", "768m")), (OOM_KILL, ("1728Mi", "768m")), (HEAP_ERROR, ("2000Mi", "1040m"))]:
            self.end_attempt(fault)
            self.assertEqual(self.size(), size)
        self.succeed()

    def test_executor_with_a_killed_python_worker_is_replaced(self):
        self.start({"evenkeel.executor.maxMemory": "1g"})
        _, executor = self.attempt()
        self.end_attempt(WORKER_KILLED)
        self.assertEqual(self.size(), ("1Gi", "512m"))
        self.wait_until(lambda: executor not in self.app.executors, "the end of the small executor")
        self.assertEqual(len(self.app.executors), 3)
        self.end_attempt(WORKER_KILLED)
        self.assertRegex(self.log(), r"most recent failure: .*\(1024m\) allows no larger executor: .*Python worker exited")

    def test_other_failures_count_and_nothing_grows(self):
        self.start()
        self.end_attempt(WORKER_SEGFAULT)
        self.assertEqual(self.job.charged, [True])
        self.assertNotIn("ran out of", self.log())

    def test_dynamic_allocation_gets_a_larger_executor_beside_idle_ones(self):
        dynamic = {"enabled": True, "minExecutors": 1, "initialExecutors": 3, "executorIdleTimeout": "1h"}
        self.start({f"dynamicAllocation.{key}": value for key, value in dynamic.items()})
        wait_until(lambda: "Lowering the target of ResourceProfile Id: 0 to 1" in self.log(), "the target is 1")
        self.end_attempt(OOM_KILL)
        self.assertEqual(self.size(), ("1344Mi", "512m"))
        self.assertEqual(len(self.app.executors), 3)
        self.succeed()

    def test_the_larger_size_outlasts_a_target_of_zero(self):
        """Dynamic allocation does not count a task whose attempt was killed."""
        dynamic = {"enabled": True, "minExecutors": 0, "initialExecutors": 3, "executorIdleTimeout": "1h"}
        self.start({f"dynamicAllocation.{key}": value for key, value in dynamic.items()})
        for limit in ("1344Mi", "2000Mi"):
            self.end_attempt(WORKER_KILLED)
            self.assertEqual(self.size(), (limit, "512m"))
        self.assertIn("Lowering the target of ResourceProfile Id: 0 to 0", self.log())
        self.succeed()
        self.driver.call("stop application")
        self.assertIn("replaced for their size: 2 executors, with the loss of any shuffle data", self.log())


if __name__ == "__main__":
    unittest.main()
