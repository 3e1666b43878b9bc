"""Tests applications that share the quota of a real Kueue, with the queues and the settings of docs/spark/kueue.md.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_kueue

Requires SPARK_HOME, and Kueue from `tests/control-plane/build.sh target/control-plane kueue`.
"""

import os
import re
import unittest
from pathlib import Path

from allocator.test_cluster_mode import Case
from allocator.test_spot import executor_id, wait_for_log
from bench import compare_memory
from rig import ASSETS
from rig.cluster_mode import CLUSTER, KUBEFLOW_RULES, PYTHON_JOB, WITH_EVENKEEL, Application, Gate, build_image
from rig.kueue import API_VERSION, Kueue
from rig.queues import DRIVERS, EXECUTORS, create_queues, documented_settings

KUEUE = Kueue(ASSETS, Path(os.environ.get("KUBECONFIG", "")), CLUSTER)
RECIPE, URGENT = documented_settings()
# The grace period is long, so that a slow machine does not reach it. Any failure would end the application.
SETTINGS = {"jars": WITH_EVENKEEL["jars"], **RECIPE, "evenkeel.decommission.gracePeriod": "20m"}
SETTINGS |= {"executor.instances": 1, "task.maxFailures": 1, "executor.maxNumFailures": 0}


def setUpModule():
    build_image()
    unittest.enterModuleContext(KUEUE.running())


def prepare(app, quota):
    """The quota is a number of executors."""
    app.grant(KUBEFLOW_RULES)
    create_queues(KUEUE, app.name, f"{100 * quota}m")


def gated_pods(app):
    return [pod for pod in app.get("pods", "spark-role=executor") if pod["spec"].get("schedulingGates")]


def admitting_queue(app, pod_name):
    workloads = app.get("workloads", api=f"apis/{API_VERSION}")
    (workload,) = [it for it in workloads if it["metadata"]["ownerReferences"][0]["name"] == pod_name]
    return workload["status"]["admission"]["clusterQueue"]


class SharedQueue(Case):
    def assert_logged(self, log, *patterns):
        for pattern in patterns:
            self.assertTrue(re.search(pattern, log), f"the driver did not log: {pattern}")

    def test_a_preempted_application_keeps_its_work(self):
        with Application("batch") as batch, Application("urgent") as urgent:
            prepare(batch, quota=2)
            prepare(urgent, quota=2)
            last_gate = Gate()
            batch.submit(["local:///opt/jobs/preempted.py", *last_gate.arguments], SETTINGS)
            first = batch.wait_for_tasks()
            self.assertEqual(admitting_queue(batch, batch.driver), DRIVERS)
            self.assertEqual([admitting_queue(batch, pod["metadata"]["name"]) for pod in first], [EXECUTORS] * 2)
            wait_for_log(batch, rf"[12] executors? waits? in the queue {EXECUTORS}; the wait began \d+ s ago")
            batch.wait_until("the other two tasks have queued executors", lambda: len(gated_pods(batch)) == 2)

            urgent.submit(PYTHON_JOB, SETTINGS | URGENT | {"dynamicAllocation.maxExecutors": 1})
            urgent.wait_for_tasks(1)
            victim = wait_for_log(batch, r"Executor (\d+) has \d+ s to leave.*WorkloadEvictedDueToPreempted")[1]
            (kept,) = [pod for pod in first if executor_id(pod) != victim]
            batch.wait_until("the early replacement is queued", lambda: len(gated_pods(batch)) == 3)

            # The urgent application keeps its quota, so the other one has to finish on a single executor.
            batch.gate.open()
            self.assertEqual(batch.wait_until("the last task runs", last_gate.pods), {kept["metadata"]["name"]})
            batch.wait_until("the queued pods are withdrawn", lambda: not gated_pods(batch), timeout=10)
            batch.wait_until("the preempted pod is gone", lambda: not batch.get("pods", f"spark-exec-id={victim}"))
            last_gate.open()
            log = self.finish(batch)
            self.assert_logged(
                log,
                re.escape(f"map outputs were written by {sorted(map(executor_id, first))}"),
                r"task attempts: 6\n",  # four map tasks, and one reader in each of two jobs
                f"Executor {victim} has left without loss, and migrated 1 map output",
                r"summary: executors lost: 1 preempted\n",
                "summary: decommissioned: 1 of 1 executor without loss",
                rf"The wait in the queue {EXECUTORS} has ended after [1-9]\d* s",
                rf"summary: queued: [1-9]\d* executor-seconds in the queue {EXECUTORS} during [1-9]\d* s, with at most 3 executors at once",
            )
            self.assertNotRegex(log, "Lost task|Resubmitt|FetchFailed|bypass|A background task failed")
            self.assertIn("summary: executors lost: none", self.finish(urgent))
            self.check_cleanup(batch)
            self.check_cleanup(urgent)

    def test_an_evicted_executor_frees_the_quota_that_its_replacement_needs(self):
        with Application("alone") as app:
            prepare(app, quota=1)
            app.submit(PYTHON_JOB, SETTINGS | {"dynamicAllocation.maxExecutors": 1})
            (evicted,) = app.wait_for_tasks(1)
            app.evict(evicted)
            app.wait_until("the early replacement is queued", lambda: gated_pods(app))
            app.gate.open()
            # The executor holds map outputs and has no peer. This wait is shorter than its grace period.
            app.wait_until("the evicted pod is gone", lambda: not app.get("pods", f"spark-exec-id={executor_id(evicted)}"))
            self.assert_logged(self.finish(app), "summary: executors lost: 1 evicted")
            self.check_cleanup(app)

    def test_a_small_executor_frees_the_quota_that_a_larger_one_needs(self):
        with Application("growing") as app:
            prepare(app, quota=2)
            # Both executors register before the job starts, and the idle timeout removes neither.
            settings = {"dynamicAllocation.minExecutors": 2, "dynamicAllocation.executorIdleTimeout": "1h", "task.maxFailures": 4}
            settings |= {"scheduler.minRegisteredResourcesRatio": 1, "scheduler.maxRegisteredResourcesWaitingTime": "5m"}
            settings |= {"evenkeel.executor.maxMemory": "2g", "memory.offHeap.enabled": "true", "memory.offHeap.size": "128m"}
            app.submit([*compare_memory.JVM_JOB, "pool", "150"], SETTINGS | settings)
            phase, log = app.wait_for_exit()
            self.assertEqual((phase, compare_memory.RESULT in log), ("Succeeded", True))
            self.assert_logged(
                log,
                f"in the queue {EXECUTORS}; the wait began",
                "Replacing executor [12] with a larger one",
                "summary: out of memory: 1 task rescued",
                "summary: executors lost: none",
            )
            self.assertNotIn("growth was undone", log)
            self.check_cleanup(app)


if __name__ == "__main__":
    unittest.main()
