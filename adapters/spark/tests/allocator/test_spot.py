"""Tests lossless decommissioning, the fallback and the summary with real executors.

    ../../../tests/node/up.sh python3 -m unittest allocator.test_spot

Requires SPARK_HOME. The drivers have only the Role of Kubeflow's chart, and the image has no preStop script.
"""

import os
import re
import signal
import time
import unittest
from datetime import datetime
from pathlib import Path

from allocator.test_cluster_mode import Case
from rig.cluster_mode import IMAGE, JAR, JVM_JOB, KUBEFLOW_RULES, WITH_EVENKEEL, Application, Gate, build_image, run, write_template
from rig.pod_times import PodWatch

# The grace period is long, so that a slow machine does not reach it.
LOSSLESS = WITH_EVENKEEL | {"evenkeel.decommission.enabled": "true", "evenkeel.decommission.gracePeriod": "10m", "task.maxFailures": 1}


def setUpModule():
    build_image()


def executor_id(pod):
    return pod["metadata"]["labels"]["spark-exec-id"]


def wait_for_log(app, pattern):
    def search():
        found = re.search(pattern, app.kubectl("logs", app.driver))
        assert found or not app.final_phase(), f"the driver has exited without logging {pattern}"
        return found or time.sleep(1)

    return app.wait_until(f"the driver logs {pattern}", search)


def require_of_pods(app, expression, operation="CREATE"):
    pods = {"apiGroups": [""], "apiVersions": ["v1"], "operations": [operation], "resources": ["pods"]}
    scope = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": app.name}}, "resourceRules": [pods]}
    checks = [{"expression": expression, "reason": "Forbidden"}]
    api = "admissionregistration.k8s.io/v1"
    app.create(api, "ValidatingAdmissionPolicy", app.name, spec={"matchConstraints": scope, "validations": checks})
    app.create(api, "ValidatingAdmissionPolicyBinding", app.name, spec={"policyName": app.name, "validationActions": ["Deny"]})


class Decommissioning(Case):
    def assert_succeeds(self, app, *patterns):
        phase, log = app.wait_for_exit()
        self.assertEqual(phase, "Succeeded")
        for pattern in patterns:
            self.assertTrue(re.search(pattern, log), f"the driver did not log: {pattern}")
        self.assertNotIn("A background task failed", log)

    def test_data_moves_to_the_replacements_when_all_executors_are_removed_at_once(self):
        with Application("all-at-once") as app:
            app.grant(KUBEFLOW_RULES)
            app.submit(["local:///opt/jobs/migrated.py"], LOSSLESS | {"authenticate": "true"})
            evicted, deleted = app.wait_for_tasks()
            app.kubectl("cordon", "node1")
            try:
                app.evict(evicted)
                app.kubectl("delete", "pod", deleted["metadata"]["name"], "--wait=false")
                app.gate.open()
                wait_for_log(app, r"tasks finished on executors \['1', '2'\]")
                time.sleep(10)  # Spark's own decommissioning would give up now, because there is no peer
            finally:
                app.kubectl("uncordon", "node1")
            self.assert_succeeds(
                app,
                "the data was migrated",
                r"the map outputs are on \[(3|4|3, 4)\]",
                "summary: decommissioned: 2 of 2 executors without loss",
                "summary: migrated: 4 map outputs and 4 cached blocks",
            )
            self.check_cleanup(app)

    def evict_during_a_read(self, app, settings):
        """Evicts the executor from which a task still has to fetch. Returns the other tasks' gate, and whether the pod is present."""
        app.grant(KUBEFLOW_RULES)
        others = Gate()
        one_block_at_a_time = {"reducer.maxReqsInFlight": 1, "reducer.maxBlocksInFlightPerAddress": 1}
        app.submit(["--class", "SlowReader", JVM_JOB[2], *others.arguments], LOSSLESS | one_block_at_a_time | settings)
        (reader,) = app.wait_for_tasks(1)
        (victim,) = [pod for pod in app.get("pods", "spark-role=executor") if executor_id(pod) != executor_id(reader)]
        app.evict(victim)
        wait_for_log(app, f"Executor {executor_id(victim)} has migrated its map outputs, and waits for")
        return others, lambda: executor_id(victim) in map(executor_id, app.get("pods", "spark-role=executor"))

    def test_an_executor_leaves_while_its_reader_runs(self):
        with Application("rerouted") as app:
            others, is_victim_present = self.evict_during_a_read(app, {})
            app.wait_until("the evicted executor is gone", lambda: not is_victim_present())
            app.gate.open()
            others.open()
            self.assert_succeeds(app, "missing records: 0, extra attempts: 0", "decommissioned: 1 of 1 executor without loss")

    def test_without_an_agent_an_executor_serves_its_reader_and_later_tasks_use_the_new_locations(self):
        with Application("reader") as app:
            others, is_victim_present = self.evict_during_a_read(app, {"jars": None, "driver.extraClassPath": JAR})
            time.sleep(10)
            self.assertTrue(is_victim_present(), "the executor did not wait for its reader")
            app.gate.open()
            app.wait_until("the evicted executor is gone", lambda: not is_victim_present())
            # The reader's executor has cached the old locations. It runs further tasks of the same stage.
            time.sleep(5)
            self.assertIsNone(app.final_phase())
            others.open()
            self.assert_succeeds(app, "missing records: 0, extra attempts: 0", "decommissioned: 1 of 1 executor without loss")
            self.assertEqual(app.kubectl("logs", app.driver).count("because Evenkeel's jar is not on its class path"), 1)

    def test_a_migration_resumes_after_its_only_peer_is_lost(self):
        with Application("resumed") as app:
            app.grant(KUBEFLOW_RULES)
            # With these settings, the migration starts while the executor's task is still running.
            at_once = {"decommission.enabled": "true", "storage.decommission.enabled": "true", "evenkeel.decommission.onSignal": "false"}
            app.submit(["local:///opt/jobs/two_waves.py"], LOSSLESS | at_once | {"task.maxFailures": 4})
            first = evicted, peer = app.wait_for_tasks()
            app.kubectl("cordon", "node1")
            try:
                app.evict(evicted)
                wait_for_log(app, f"Executor {executor_id(evicted)} has migrated its map outputs")
                app.kill(peer)
                wait_for_log(app, f"Lost executor {executor_id(peer)}")
                time.sleep(5)  # the migration gives up
            finally:
                app.kubectl("uncordon", "node1")
            app.wait_for_tasks(1, besides=first)
            app.gate.open()
            self.assert_succeeds(app, f"Executor {executor_id(evicted)} has left without loss, and migrated 2 map outputs")

    def test_sparks_idle_timeout_spares_the_peer_until_the_evicted_executor_has_left(self):
        with Application("idle-peer") as app:
            app.grant(KUBEFLOW_RULES)
            dynamic = {"enabled": "true", "maxExecutors": 1, "executorIdleTimeout": "10s", "shuffleTracking.timeout": "10s"}
            settings = {"executor.instances": 1} | {f"dynamicAllocation.{key}": value for key, value in dynamic.items()}
            app.submit(["local:///opt/jobs/idle_peer.py"], LOSSLESS | settings)
            (evicted,) = app.wait_for_tasks(1)
            app.evict(evicted)
            wait_for_log(app, "New executor 2 has registered")
            app.kubectl("cordon", "node1")
            try:
                time.sleep(15)
                self.assertNotIn("removed due to idle timeout", app.kubectl("logs", app.driver))
                app.gate.open()
                # Spark 4.0 omits the space in its message.
                self.assert_succeeds(app, "the map task ran once", "Executors 2 ?removed due to idle timeout")
            finally:
                app.kubectl("uncordon", "node1")

    def test_a_scale_in_keeps_shuffle_data_and_cached_blocks(self):
        with Application("scale-in") as app:
            app.grant(KUBEFLOW_RULES)
            dynamic = {"enabled": "true", "shuffleTracking.enabled": "false", "minExecutors": 1, "maxExecutors": 2}
            dynamic |= {"executorIdleTimeout": "30s", "cachedExecutorIdleTimeout": "30s"}
            app.submit(["local:///opt/jobs/scaled_in.py"], LOSSLESS | {f"dynamicAllocation.{key}": value for key, value in dynamic.items()})

            def running():
                pods = [pod for pod in app.get("pods", "spark-role=executor") if pod["status"]["phase"] == "Running"]
                return pods if len(pods) == 2 else None

            logs = [self.follow_log(app, pod) for pod in app.wait_until("two executors run", running)]
            self.assert_succeeds(app, "the data was migrated", r"summary: migrated: [1-7] map outputs? and [1-7] cached block")
            # An executor that obeyed Spark's request would exit without waiting for its readers.
            output = "".join(log.read_text() for log in logs)
            self.assertIn("Starting block manager decommissioning", output)
            self.assertIn("decommission feature is disabled", output)
            self.assertNotIn("Will exit when finished decommissioning", output)

    def test_a_notice_that_is_too_short_is_reported_and_costs_no_attempt(self):
        with Application("short-notice") as app:
            app.grant(KUBEFLOW_RULES)
            app.submit(JVM_JOB, LOSSLESS)
            first = app.wait_for_tasks()
            app.kubectl("delete", "pod", first[0]["metadata"]["name"], "--grace-period=10")
            app.wait_for_tasks(1, besides=first)
            wait_for_log(app, f"Executor {executor_id(first[0])} has ended while .*it was running tasks")
            log = self.finish(app)
            self.assertIn(f"Executor {executor_id(first[0])} has 10 s to leave", log)
            self.assertIn("decommissioned: 0 of 1 executor without loss", log)

    def test_a_task_without_retries_that_outlasts_the_notice_does_not_cost_finished_tasks(self):
        with Application("outlasting") as app:
            app.grant(KUBEFLOW_RULES)
            app.submit(["local:///opt/jobs/two_waves.py"], LOSSLESS | {"evenkeel.decommission.gracePeriod": "60s"})
            evicted, _ = app.wait_for_tasks()
            app.evict(evicted)
            wait_for_log(app, f"Executor {executor_id(evicted)} has ended while it was running tasks. It migrated 1 map output")
            self.assertNotIn("Resubmitted", app.kubectl("logs", app.driver))
            app.kubectl("delete", "pod", app.driver, "--wait=false")

    def test_a_checkpoint_is_not_completed_on_an_evicted_executor_without_a_peer(self):
        with Application("checkpoint") as app:
            app.grant(KUBEFLOW_RULES)
            app.create("v1", "ResourceQuota", "team", spec={"hard": {"pods": "2"}})
            settings = {"executor.instances": 1, "dynamicAllocation.enabled": "true", "executor.maxNumFailures": 1000}
            app.submit(["local:///opt/jobs/checkpointed.py"], LOSSLESS | settings)
            first = app.wait_for_tasks(1)
            app.evict(first[0])
            wait_for_log(app, "no other could take the task's checkpoint")
            app.gate.open()
            self.assert_succeeds(app, r"the checkpoint contains \[7\]")

    def test_a_task_without_retries_is_not_aborted_under_the_applications_own_hook(self):
        with Application("own-hook") as app:
            app.grant(KUBEFLOW_RULES)
            container = {"name": "executor", "lifecycle": {"preStop": {"exec": {"command": ["sleep", "300"]}}}}
            settings = {"executor.instances": 1, "kubernetes.executor.podTemplateFile": write_template(app, {"containers": [container]})}
            app.submit(["local:///opt/jobs/checkpointed.py"], LOSSLESS | settings)
            app.evict(app.wait_for_tasks(1)[0])
            wait_for_log(app, "Registered executor .* with ID 2")
            self.assertNotIn("Lost task", app.kubectl("logs", app.driver))
            app.gate.open()
            self.assert_succeeds(app, r"the checkpoint contains \[7\]")

    def test_a_hook_or_a_grace_period_that_a_policy_rejects_is_taken_back(self):
        cases = {
            "short-grace": ("object.spec.terminationGracePeriodSeconds <= 90", 90, "gracePeriod is now 90s"),
            "no-hooks": ("object.spec.containers.all(c, !has(c.lifecycle))", 30, "rejects the preStop hook"),
        }
        for name, (expression, seconds, warning) in cases.items():
            with self.subTest(name), Application(name) as app:
                app.grant(KUBEFLOW_RULES)
                require_of_pods(app, expression)
                app.submit(JVM_JOB, LOSSLESS | {"executor.instances": 1, "executor.maxNumFailures": 1})
                self.assertEqual(app.wait_for_tasks(1)[0]["spec"]["terminationGracePeriodSeconds"], seconds)
                app.gate.open()
                self.assert_succeeds(app, warning)

    def test_a_hung_executor_does_not_keep_its_pod_for_the_whole_grace_period(self):
        with Application("hung") as app:
            app.grant(KUBEFLOW_RULES)
            timeouts = {"network.timeout": "40s", "network.timeoutInterval": "3s", "executor.heartbeatInterval": "3s"}
            app.submit(JVM_JOB, LOSSLESS | timeouts | {"task.maxFailures": 2})
            first = app.wait_for_tasks()
            (jvm,) = (pid for pid in app.processes(first[0]) if Path(f"/proc/{pid}/comm").read_text() == "java\n")
            os.kill(jvm, signal.SIGSTOP)
            wait_for_log(app, f"Executor {executor_id(first[0])} has not exited")
            app.kubectl("wait", "--for=delete", "--timeout=70s", f"pod/{first[0]['metadata']['name']}")
            app.wait_for_tasks(1, besides=first)
            self.assertNotIn("deleted_by_other", self.finish(app))

    def test_a_sidecar_does_not_keep_the_quota_for_the_whole_grace_period(self):
        # As process 1 without a handler, this sidecar ignores SIGTERM.
        sidecar = {"name": "proxy", "image": IMAGE, "command": ["sleep", "9999"]}
        with Application("sidecar") as app:
            app.grant(KUBEFLOW_RULES)
            app.create("v1", "ResourceQuota", "team", spec={"hard": {"pods": "2"}})
            template = write_template(app, {"containers": [{"name": "spark"}, sidecar]})
            settings = {"kubernetes.executor.podTemplateFile": template, "executor.instances": 1, "task.maxFailures": 2}
            app.submit(JVM_JOB, LOSSLESS | settings | {"executor.maxNumFailures": 1000})
            first = app.wait_for_tasks(1)
            app.kill(first[0])
            app.kubectl("wait", "--for=delete", "--timeout=70s", f"pod/{first[0]['metadata']['name']}")
            second = app.wait_for_tasks(1, besides=first)
            # Unlike Evenkeel's deletion, an eviction uses the pod's long grace period.
            app.evict(second[0])
            wait_for_log(app, "has 600 s to leave")
            app.kill(second[0])
            wait_for_log(app, f"Executor {executor_id(second[0])} has ended, and a sidecar keeps its pod")
            app.wait_for_tasks(1, besides=first + second)
            self.finish(app)

    def test_the_sidecar_of_an_evicted_executor_does_not_keep_its_pod_after_the_application(self):
        sidecar = {"name": "proxy", "image": IMAGE, "command": ["sleep", "9999"]}
        with Application("last-sidecar") as app:
            app.grant(KUBEFLOW_RULES)
            template = write_template(app, {"containers": [{"name": "spark"}, sidecar]})
            app.submit(JVM_JOB, LOSSLESS | {"kubernetes.executor.podTemplateFile": template})
            evicted, _ = app.wait_for_tasks()
            app.evict(evicted)
            wait_for_log(app, "has 600 s to leave")
            app.gate.open()
            self.assert_succeeds(app, "executors lost: 1 (still terminating|evicted)")
            self.assertEqual(app.get("pods", f"spark-exec-id={executor_id(evicted)}"), [])


class FallbackAndSummary(Case):
    def test_executors_move_to_the_fallback_and_the_summary_matches_their_timestamps(self):
        run("kubectl", "label", "--overwrite", "node", "node1", "capacity=on-demand")
        with Application("fallback") as app:
            app.grant(KUBEFLOW_RULES)
            watch = PodWatch(app)
            # Each phase is long compared with the timestamps' resolution of one second.
            slow_start = {"initContainers": [{"name": "pull", "image": "busybox:1", "command": ["sleep", "20"]}]}
            settings = {
                "kubernetes.executor.node.selector.capacity": "spot",
                "kubernetes.executor.podTemplateFile": write_template(app, slow_start),
                "evenkeel.fallback.node.selector.capacity": "on-demand",
                "evenkeel.fallback.after": "30s",
            }
            app.submit(JVM_JOB, WITH_EVENKEEL | settings)
            first = app.wait_for_tasks()
            self.assertEqual([pod["spec"]["nodeSelector"] for pod in first], [{"capacity": "on-demand"}] * 2)
            time.sleep(10)
            app.kill(first[0])
            app.wait_for_tasks(1, besides=first)
            log = self.finish(app)
            self.assertIn("summary: executors lost: 1 app_failed", log)
            self.assertIn("summary: fallback: new executors switched to the fallback nodes 1 time", log)

            app.wait_until("the executors have ended", watch.have_ended)
            # A pod has no timestamp for the registration.
            lines = re.findall(r"^(\S+) .*Registered executor .* with ID (\d+)", app.kubectl("logs", "--timestamps", app.driver), re.M)
            registered = {executor: datetime.fromisoformat(timestamp).timestamp() for timestamp, executor in lines}
            expected = {
                "unscheduled": sum((pod.scheduled or pod.ended) - pod.created for pod in watch.pods.values()),
                "starting": sum(at - watch.pods[executor].scheduled for executor, at in registered.items()),
                "registered": sum(watch.pods[executor].ended - at for executor, at in registered.items()),
            }
            reported = {phase: int(seconds) for phase, seconds in re.findall(r"summary: (\w+): (\d+) executor-seconds", log)}
            print({phase: f"{reported[phase]} s in the summary, {seconds:.1f} s by the pods" for phase, seconds in expected.items()})
            for phase, seconds in expected.items():
                self.assertAlmostEqual(reported[phase], seconds, delta=0.05 * seconds, msg=phase)

    def test_a_pod_that_hangs_on_a_fallback_node_is_replaced(self):
        with Application("hanging") as app:
            app.grant(KUBEFLOW_RULES)
            # The pod can't mount this volume until the test creates it.
            container = {"name": "executor", "volumeMounts": [{"name": "disk", "mountPath": "/disk"}]}
            template = write_template(app, {"containers": [container], "volumes": [{"name": "disk", "configMap": {"name": "disk"}}]})
            settings = {"kubernetes.executor.node.selector.hanging": "spot", "evenkeel.fallback.node.selector.hanging": "-"}
            settings |= {"evenkeel.fallback.after": "5s", "kubernetes.executor.podTemplateFile": template, "executor.instances": 1}
            app.submit(JVM_JOB, WITH_EVENKEEL | settings)
            time.sleep(300)
            wait_for_log(app, "use only the preferred nodes for 5 minutes, because .*has not registered")
            run("kubectl", "label", "--overwrite", "node", "node1", "hanging=spot")
            app.create("v1", "ConfigMap", "disk")
            self.assertEqual(app.wait_for_tasks(1)[0]["spec"]["nodeSelector"], {"hanging": "spot"})
            app.gate.open()
            self.assertEqual(app.wait_for_exit()[0], "Succeeded")

    def test_a_fallback_that_a_policy_rejects_is_suspended(self):
        run("kubectl", "label", "--overwrite", "node", "node1", "rejected=on-demand")
        with Application("rejected") as app:
            app.grant(KUBEFLOW_RULES)
            require_of_pods(app, "object.spec.?nodeSelector.rejected.orValue('') != 'on-demand'")
            settings = {"kubernetes.executor.node.selector.rejected": "spot", "evenkeel.fallback.node.selector.rejected": "on-demand"}
            app.submit(JVM_JOB, WITH_EVENKEEL | settings | {"evenkeel.fallback.after": "5s", "executor.maxNumFailures": 1})
            app.kubectl("wait", "--for=condition=Ready", "--timeout=120s", f"pod/{app.driver}")
            wait_for_log(app, "use only the preferred nodes for 5 minutes, because .*denied request")
            run("kubectl", "label", "--overwrite", "node", "node1", "rejected=spot")
            app.wait_for_tasks()
            self.finish(app)


if __name__ == "__main__":
    unittest.main()
