"""Tests scale-in and rerouted fetches with real executors.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_scale_in

Requires SPARK_HOME.
"""

import os
import re
import signal
import time
import unittest

from allocator.test_cluster_mode import Case
from allocator.test_spot import require_of_pods, wait_for_log
from rig.cluster_mode import ALLOCATOR, JAR, Application, build_image, write_template
from rig.cost_jobs import SCALE_IN, finish, submit, tail
from rig.launcher import spark_version

TWO_EXECUTORS = {"executor.instances": 2, "dynamicAllocation.maxExecutors": 2, "scheduler.minRegisteredResourcesRatio": 0}
SHORT_TIMEOUT = {"dynamicAllocation.executorIdleTimeout": "15s"}
BLOCK_METADATA = "org.apache.spark.network.netty.BlockReplicationMetadata"
WITH_SIDECAR = {"containers": [{"name": "spark"}, {"name": "sidecar", "image": "busybox:1", "command": ["sleep", "9999"]}]}


def setUpModule():
    build_image()


def strict_kryo(registers_metadata=True):
    classes = ["[Ljava.lang.Object;", *([BLOCK_METADATA] if registers_metadata and spark_version() >= (4, 3) else [])]
    settings = {"serializer": "org.apache.spark.serializer.KryoSerializer", "kryo.registrationRequired": "true"}
    return settings | {"kryo.classesToRegister": ",".join(classes)}


class CostCase(Case):
    def run_job(self, name, plan, settings, startup_seconds=0):
        with Application(name) as app:
            outcome = finish(app, submit(app, plan | {"executors": 2}, SCALE_IN | TWO_EXECUTORS | settings, startup_seconds))
            self.assertEqual((outcome.fetch_failures, outcome.repeated_tasks), (0, 0))
            self.assertNotRegex(outcome.log, "A background task failed|can't follow blocks|differs from Apache's")
            return outcome

    def assert_one_left_early(self, outcome):
        self.assertLess(min(end for _, end in outcome.pods), outcome.seconds - 10, outcome.log)
        self.assertIn("summary: decommissioned: 1 of 1 executor without loss", outcome.log)
        self.assertRegex(outcome.log, r"summary: scale-in: removed 1 executor, and saved about [1-9]")


class Short(CostCase):
    def test_a_slow_reader_follows_encrypted_blocks(self):
        settings = dict.fromkeys(("authenticate", "network.crypto.enabled", "io.encryption.enabled"), "true")
        # Spark broadcasts the locations, as it does for a large shuffle.
        settings |= {"shuffle.mapOutput.minSizeForBroadcast": 1}
        plan = tail(80, reads_slowly=True)
        plan["stages"][0]["tasks"] = [2] * 16
        self.assert_one_left_early(self.run_job("encrypted", plan, SHORT_TIMEOUT | settings))


class Long(CostCase):
    def test_an_adaptive_join_follows_its_batches_with_the_jar_on_the_class_path(self):
        settings = {"jars": None, "driver.extraClassPath": JAR, "executor.extraClassPath": JAR}
        outcome = self.run_job("adaptive", {"join": {"map_seconds": 2, "tail_seconds": 90}}, ALLOCATOR | settings)
        self.assert_one_left_early(outcome)
        self.assertRegex(outcome.log, r"summary: peak memory: [1-9]\d+ of 896 MiB requested")

    def pause_with_cache(self, name, blocks, expected, moves_objects=False):
        # An executor has about 120 MiB of storage memory, and holds four of the eight blocks. The pause exceeds five startup times.
        plan = {"cached": blocks | {"load_seconds": 3, "steps": 1, "step_seconds": 0, "pause": 165}}
        settings = SHORT_TIMEOUT | {"evenkeel.decommission.moveObjects": str(moves_objects).lower()}
        self.assertRegex(self.run_job(f"cached-{name}", plan, settings).log, expected)

    def test_cached_blocks_move_during_a_long_pause(self):
        self.pause_with_cache("fitting", {"bytes": 1 << 20}, "migrated: .* and [1-9]\\d* cached blocks?(?s:.*)scale-in: removed 1 executor")

    def test_cached_blocks_that_do_not_fit_stay(self):
        self.pause_with_cache("large", {"bytes": 6 << 20}, "stays while no other executor can take its data(?s:.*)removed 0 executors")

    def test_cached_objects_stay(self):
        self.pause_with_cache("kept", {"bytes": 1 << 20, "objects": True}, "stays while it caches JVM objects(?s:.*)removed 0 executors")

    def test_cached_objects_move_on_request(self):
        expected = "migrated: .* and [1-9]\\d* cached blocks?(?s:.*)scale-in: removed 1 executor"
        self.pause_with_cache("objects", {"bytes": 1 << 20, "objects": True}, expected, moves_objects=True)

    def test_cached_objects_that_cannot_be_serialized_stay(self):
        expected = r"stays while a block of RDD \d+ can't move: java.io.NotSerializableException(?s:.*)removed 0 executors"
        self.pause_with_cache("handles", {"bytes": 1 << 20, "unserializable": True}, expected, moves_objects=True)

    def test_a_short_application_keeps_the_executors_for_its_next_stage(self):
        plan = {"stages": [{"tasks": [30, 2, 2, 2], "bytes": 1000}, {"tasks": [1] * 4}]}
        outcome = self.run_job("wider", plan, SHORT_TIMEOUT, startup_seconds=20)
        self.assertRegex(outcome.log, "stays while a new start would delay the application too much(?s:.*)removed 0 executors")

    def test_the_narrow_jobs_at_the_start_of_an_application_keep_the_executors(self):
        plan = {"stages": [{"tasks": [35]}, {"tasks": [1] * 4}]}
        with Application("narrow") as app:
            settings = SCALE_IN | TWO_EXECUTORS | {"scheduler.minRegisteredResourcesRatio": 1}
            log = finish(app, submit(app, plan, settings, startup_seconds=20)).log
            self.assertRegex(log, "stays while a new start would delay the application too much(?s:.*)removed 0 executors")

    def test_the_pod_of_a_removed_executor_is_kept_on_request(self):
        settings = {"kubernetes.executor.deleteOnTermination": "false", "kubernetes.dynamicAllocation.deleteGracePeriod": "20s"}
        with Application("kept-idle") as app:
            finish(app, submit(app, tail(70, reads_slowly=False) | {"executors": 2}, SCALE_IN | TWO_EXECUTORS | settings))
            self.assertEqual(len(app.get("pods", "spark-role=executor")), 2)

    def test_an_eviction_is_noticed_while_the_blocks_of_an_idle_executor_wait(self):
        # Only without its agent is a frozen executor chosen. It then waits for the long task, so the job pauses afterward.
        settings = {"evenkeel.decommission.reroute": "false"}
        plan = tail(90, reads_slowly=False) | {"executors": 2}
        plan["stages"] += [{"tasks": [0], "pause": 10}]
        with Application("evicted-idle") as app:
            watch = submit(app, plan, SCALE_IN | TWO_EXECUTORS | SHORT_TIMEOUT | settings)
            app.wait_until("an executor exists", lambda: watch.pods)
            busy = wait_for_log(app, r"Starting task 0.0 in stage 3.0 .*executor (\d)(?s:.*)\(7/8\)")[1]
            (pod,) = app.get("pods", f"spark-role=executor,spark-exec-id!={busy}")
            processes = app.processes(pod)
            for pid in processes:
                os.kill(pid, signal.SIGSTOP)
            wait_for_log(app, "because it is idle")
            app.evict(pod)
            wait_for_log(app, "has 120 s to leave")
            for pid in processes:
                os.kill(pid, signal.SIGCONT)
            self.assertIn("decommissioned: 1 of 1 executor without loss", finish(app, watch).log)

    def test_no_blocks_move_to_an_executor_that_hangs(self):
        self.pause_an_executor("hung-peer", is_busy=True, reason="no other executor can take its data")

    def test_an_executor_that_hangs_is_not_chosen(self):
        self.pause_an_executor("hung-idle", is_busy=False, reason="it does not respond")

    def pause_an_executor(self, name, is_busy, reason):
        with Application(name) as app:
            watch = submit(app, tail(90, reads_slowly=False) | {"executors": 2}, SCALE_IN | TWO_EXECUTORS | SHORT_TIMEOUT)
            app.wait_until("an executor exists", lambda: watch.pods)
            busy = wait_for_log(app, r"Starting task 0.0 in stage 3.0 .*executor (\d)(?s:.*)\(7/8\)")[1]
            (pod,) = app.get("pods", f"spark-role=executor,spark-exec-id{'=' if is_busy else '!='}{busy}")
            processes = app.processes(pod)
            for pid in processes:
                os.kill(pid, signal.SIGSTOP)
            time.sleep(25)
            log = wait_for_log(app, f"stays while {reason}").string
            for pid in processes:
                os.kill(pid, signal.SIGCONT)
            self.assertNotIn("because it is idle", log)
            self.assert_one_left_early(finish(app, watch))

    def test_the_next_job_gets_its_parallelism_and_its_executors_back(self):
        plan = tail(60, reads_slowly=False)
        plan["stages"][0]["adds_file"] = "/tmp/lookup"
        plan["stages"] += [{"tasks": [45] * 4, "deletes_file": "/tmp/lookup"}, {"tasks": [0]}]
        # With this ratio, Spark itself requests only one executor for four tasks.
        outcome = self.run_job("return", plan, {"dynamicAllocation.executorAllocationRatio": 0.5})
        self.assertEqual(re.findall(r"parallelism before stage \d: (\d+)", outcome.log), ["4"] * 4)
        self.assertRegex(outcome.log, r"because it is idle(?s:.*)Finished task .* \(executor 3\)")
        self.assertEqual(len(outcome.pods), 3)

    def test_sparks_idle_timeout_spares_the_replacement_of_an_executor_with_data(self):
        plan = tail(40, reads_slowly=False)
        plan["stages"] += [{"tasks": [30] * 4}, {"tasks": [0], "pause": 35}]
        log = self.run_job("successor", plan, SHORT_TIMEOUT).log
        self.assertIn("(executor 3)", log)
        self.assertNotIn("due to idle timeout", log)

    def test_only_as_many_executors_leave_as_can_return_together(self):
        settings = {"executor.instances": 3, "dynamicAllocation.maxExecutors": 3, "kubernetes.allocation.maxPendingPods": 1}
        with Application("pending") as app:
            plan = tail(50, reads_slowly=False) | {"executors": 3}
            self.assertIn("scale-in: removed 1 executor", finish(app, submit(app, plan, SCALE_IN | settings, startup_seconds=15)).log)

    def test_replicated_blocks_stay(self):
        plan = {"cached": {"bytes": 1 << 20, "replicated": True, "load_seconds": 0, "steps": 1, "step_seconds": 0, "pause": 200}}
        self.assertRegex(self.run_job("replicated", plan, SHORT_TIMEOUT).log, "one of the 2 copies of RDD(?s:.*)removed 0 executors")

    def run_with_sidecar(self, name, seconds):
        with Application(name) as app:
            template = {"kubernetes.executor.podTemplateFile": write_template(app, WITH_SIDECAR)}
            plan = tail(seconds, reads_slowly=False) | {"executors": 2}
            log = finish(app, submit(app, plan, SCALE_IN | TWO_EXECUTORS | SHORT_TIMEOUT | template)).log
            app.wait_until("the executors are gone", lambda: not app.get("pods", "spark-role=executor"), timeout=60)
            return log

    def test_sidecars_get_sparks_grace_period_at_the_end_and_shortly_before_it(self):
        self.assertIn("scale-in: removed 1 executor", self.run_with_sidecar("sidecar-end", 45))

    def test_the_removal_of_a_pod_with_a_sidecar_is_not_a_loss(self):
        log = self.run_with_sidecar("sidecar-loss", 100)
        self.assertRegex(log, "executors lost: none(?s:.*)removed on purpose: 1")
        # The two cores are paid for during the idle timeout, and during the sidecar's grace period.
        self.assertIn(int(re.search(r"and saved about (\d+)", log)[1]), range(1, 2 * (100 - 15 - 30)))

    def test_executors_stay_if_spark_excludes_them_for_failures(self):
        log = self.run_job("exclusions", tail(40, reads_slowly=False), {"excludeOnFailure.enabled": "true"}).log
        self.assertRegex(log, "stays while spark.excludeOnFailure is enabled(?s:.*)removed 0 executors")

    def test_a_pod_whose_sidecar_cannot_be_deleted_is_reported(self):
        with Application("undeletable") as app:
            require_of_pods(app, "!request.userInfo.username.contains('spark')", "DELETE")
            template = {"kubernetes.executor.podTemplateFile": write_template(app, WITH_SIDECAR)}
            log = finish(app, submit(app, tail(80, reads_slowly=False) | {"executors": 2}, SCALE_IN | TWO_EXECUTORS | template)).log
            self.assertRegex(log, "because it is idle(?s:.*)its pod has not been deleted, and a sidecar keeps it running")

    def test_an_explicit_timeout_for_data_applies(self):
        log = self.run_job("own-timeout", tail(40, reads_slowly=False), {"dynamicAllocation.shuffleTracking.timeout": "1h"}).log
        self.assertRegex(log, "shuffleTracking.timeout has not passed(?s:.*)removed 0 executors")

    def test_map_outputs_that_a_peer_would_reject_stay(self):
        outcome = self.run_job("rejected", tail(45, reads_slowly=False), {"storage.decommission.shuffleBlocks.maxDiskSize": "5m"})
        self.assertIn("stays while no other executor can take its data", outcome.log)
        self.assertNotIn("because it is idle", outcome.log)

    def test_map_outputs_move_if_kryo_accepts_their_metadata(self):
        outcome = self.run_job("kryo", tail(80, reads_slowly=False), strict_kryo())
        self.assertIn("Spark may fail to migrate blocks", outcome.log)
        self.assert_one_left_early(outcome)

    def test_map_outputs_stay_if_kryo_refuses_their_metadata(self):
        if spark_version() < (4, 3):
            self.skipTest("Kryo knows the metadata of this Spark")
        log = self.run_job("kryo-metadata", tail(45, reads_slowly=False), strict_kryo(registers_metadata=False)).log
        self.assertRegex(log, f"can't move: .*Class is not registered: {BLOCK_METADATA}")
        self.assertNotIn("because it is idle", log)

    def test_cached_blocks_that_kryo_refuses_to_send_stay(self):
        plan = {"cached": {"bytes": 1 << 20, "load_seconds": 3, "steps": 1, "step_seconds": 0, "pause": 165}}
        log = self.run_job("kryo-cache", plan, SHORT_TIMEOUT | strict_kryo()).log
        self.assertRegex(log, "can't move: .*Class is not registered(?s:.*)removed 0 executors")

    def test_executors_that_are_still_starting_end_with_the_application(self):
        # One pod runs its executor, and the other is pending.
        pull = {"name": "pull", "image": "busybox:1", "command": ["sh", "-c", "hostname | grep 'exec-1$' || sleep 600"]}
        with Application("starting") as app:
            template = {"kubernetes.executor.podTemplateFile": write_template(app, {"initContainers": [pull]})}
            outcome = finish(app, submit(app, {"pause": 35, "stages": []}, SCALE_IN | TWO_EXECUTORS | template, startup_seconds=600))
            self.assertEqual(len(outcome.pods), 2)
            app.wait_until("the executors are gone", lambda: not app.get("pods", "spark-role=executor"), timeout=40)

    def test_sparks_kill_timeout_spares_an_executor_that_waits_for_a_reader(self):
        settings = {"executor.decommission.forceKillTimeout": "5s", "evenkeel.decommission.reroute": "false"}
        self.assertIn("because it is idle", self.run_job("timeout", tail(70, reads_slowly=True), settings).log)

    def test_a_blocking_unpersist_succeeds_while_an_executor_exits(self):
        log = self.run_job("unpersist", tail(50, reads_slowly=False) | {"unpersists": True}, {}).log
        # A request rarely hits the moment of the exit, so also check that the requests stop before it.
        self.assertLess(log.index("Removing block manager"), log.index("is decommissioned"), log)

    def test_map_outputs_go_to_a_peer_instead_of_the_fallback_storage(self):
        settings = {"storage.decommission.fallbackStorage.path": "file:///tmp/fallback/"}
        self.assertRegex(self.run_job("fallback-storage", tail(50, reads_slowly=False), settings).log, r"the map outputs are on \[\d\]")

    def test_replacements_that_fail_to_start_do_not_end_the_application(self):
        plan = tail(45, reads_slowly=False) | {"executors": 2}
        plan["stages"] += [{"tasks": [25] * 4}]
        login = {"name": "login", "image": "busybox:1", "command": ["sh", "-c", "hostname | grep 'exec-[12]$'"]}
        with Application("unstartable") as app:
            settings = {"executor.maxNumFailures": 1, "evenkeel.discountFailures": "false"}
            settings["kubernetes.executor.podTemplateFile"] = write_template(app, {"initContainers": [login]})
            self.assertGreater(len(finish(app, submit(app, plan, SCALE_IN | TWO_EXECUTORS | settings)).pods), 4)

    def test_without_the_setting_the_summary_shows_what_it_would_save(self):
        outcome = self.run_job("estimate", tail(90, reads_slowly=False), {"evenkeel.scaleIn.enabled": "false"})
        possible, idle = (int(re.search(rf"{text} (\d+) ", outcome.log)[1]) for text in ("could have saved about", "summary: idle:"))
        # One executor with two cores is idle for about 85 seconds, less the time that it took to start.
        self.assertTrue(40 < possible < 180 and possible < idle, outcome.log)


if __name__ == "__main__":
    unittest.main()
