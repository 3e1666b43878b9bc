"""Tests what the allocator does beyond Spark's: free retries, loss reasons, logs, metrics, pod refreshes and their settings.

Requires SPARK_HOME, and EVENKEEL_BIN unless EVENKEEL_JAR contains the binary. `Documentation` needs no cluster and takes seconds.
"""

import json
import os
import re
import signal
import subprocess
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from itertools import count
from pathlib import Path

from allocator.differential.steps import LoseTask
from rig import ROOT, skips
from rig.allocators import child_pids
from rig.control_plane import wait_until
from rig.hosted.application import Application, Settings
from rig.hosted.cluster import Namespace, shared_cluster
from rig.hosted.driver import Driver, DriverError, compile_driver
from rig.hosted.kubelet import disruption
from rig.hosted.losses import DELETIONS, Loss, node_pressure
from rig.launcher import HOME, JAR, compile_java

HERE = Path(__file__).parent
CLASS_PATH = f"{JAR}:{HOME}/jars/*"
FULL_DISK = node_pressure("full node disk", "ephemeral-storage", "88Gi")
FLEET_FILE_KEYS = r"avoid_nodes|start_timeout|max_pending|relist_every|container_error_timeout|config\.\w+:"


class Documentation(skips.TestCase):
    def test_the_settings_page_is_current_and_complete(self):
        """With EVENKEEL_WRITE set, this test regenerates the page."""
        classes = self.enterContext(tempfile.TemporaryDirectory())
        compile_java(classes, HERE / "SettingsPage.java")
        main = "org.apache.spark.scheduler.cluster.evenkeel.common.SettingsPage"
        generated = subprocess.check_output(["java", "-XX:TieredStopAtLevel=1", "-cp", f"{CLASS_PATH}:{classes}", main], text=True)
        page = ROOT / "docs/reference/spark-settings.md"
        if "EVENKEEL_WRITE" in os.environ:
            page.write_text(generated)
        self.assertEqual(page.read_text(), generated, "the page or the jar is out of date; see SettingsPage.java")
        sources = "".join(path.read_text() for path in ROOT.glob("adapters/spark/src/main/**/*.java"))
        used = re.findall(r'(?:PREFIX \+ "|"spark\.evenkeel\.)(\w[\w.]*)"', sources)
        self.assertEqual(set(used), set(re.findall(r"^\| `spark\.evenkeel\.([\w.]+?)(?:LABEL)?`", generated, re.M)))


class Applications(skips.TestCase):
    """All applications share one API server and one JVM."""

    numbers = count()

    @classmethod
    def setUpClass(cls):
        cls.directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        compile_driver(cls.directory / "classes")
        compile_java(cls.directory / "classes", HERE / "TokenStep.java")
        cls.server = cls.enterClassContext(shared_cluster(cls.directory))
        cls.driver = cls.enterClassContext(closing(Driver(cls.directory / "classes", cls.directory / "driver.log")))

    def start(self, settings=None, uses_evenkeel=True):
        """Starts an application with one executor, whose jobs tolerate no task failure."""
        self.log_start = self.driver.log.stat().st_size
        namespace = Namespace(self.server, f"policies-{next(self.numbers)}", 2)
        app = self.enterContext(closing(Application(namespace, self.driver, Settings(1, False, 1, 1000))))
        command = {"evenkeel.command": os.environ["EVENKEEL_BIN"]} if "EVENKEEL_BIN" in os.environ else {}
        app.start({"kubernetes.allocation.pods.allocator": "dev.evenkeel.spark.Allocator", **command, **(settings or {})})
        self.assertEqual(app.uses_evenkeel, uses_evenkeel, self.log())
        self.addCleanup(lambda: self.assertNotRegex(self.log(), FLEET_FILE_KEYS))
        return app

    def log(self):
        return self.driver.log.read_bytes()[self.log_start :].decode(errors="replace")

    def wait_for_log(self, text):
        wait_until(lambda: text in self.log(), f"the log contains {text!r}")

    def pod(self, app):
        (executor,) = app.executors
        return app.namespace.request("GET", f"/pods/{app.kubelet.pods[executor].name}")

    def replace_executor(self, app):
        """Returns the pod of the replacement."""
        (executor,) = app.executors
        app.kubelet.lose(executor, DELETIONS[0])
        app.wait_until(lambda: app.executors, "the replacement")
        return self.pod(app)

    def test_an_invalid_setting_fails_the_driver_with_its_name(self):
        for name, value in [("maxFreeRetrys", "1"), ("startTimeout", "soon")]:
            with self.subTest(name), self.assertRaisesRegex(DriverError, f"InvalidSettingException: .*spark.evenkeel.{name}"):
                # The error takes precedence over a reason to hand over.
                self.start({f"evenkeel.{name}": value, "kubernetes.executor.enableApiWatcher": "false"})
            self.assertNotIn("hands over", self.log())

    def test_a_fallback_that_changes_nothing_and_a_maximum_below_the_size_only_cause_warnings(self):
        self.start({"evenkeel.fallback.node.selector.spot": "-", "evenkeel.executor.maxMemory": "1g"})
        self.assertRegex(self.log(), "WARN .*spark.evenkeel.fallback.node.selector.spot does not change")
        self.assertRegex(self.log(), "WARN .*maxMemory has no effect on ResourceProfile Id 0, because its pods already have 1408m")

    def test_executors_that_keep_being_reclaimed_move_to_the_fallback(self):
        app = self.start({"evenkeel.fallback.tolerations": "on-demand:NoSchedule"})
        toleration = {"key": "on-demand", "operator": "Exists", "effect": "NoSchedule"}
        for uses_fallback in (False, True):
            app.sleep(2)  # longer than the window that applies without a fallback
            (executor,) = app.executors
            app.kubelet.lose(executor, DELETIONS[1])
            app.wait_until(lambda: app.executors, "the replacement")
            self.assertEqual(toleration in self.pod(app)["spec"]["tolerations"], uses_fallback)
        self.wait_for_log("repeatedly preempted or evicted")

    def test_after_a_hand_over_spark_decommissions_executors_itself(self):
        for reason, command in [({}, ["sleep", "120"]), ({"kubernetes.allocation.maximum": "100"}, ["/opt/decom.sh"])]:
            app = self.start({"evenkeel.decommission.enabled": "true", **reason}, uses_evenkeel=not reason)
            self.assertEqual(self.pod(app)["spec"]["containers"][0]["lifecycle"]["preStop"]["exec"]["command"], command)
            self.doCleanups()

    def test_the_summary_is_logged_once(self):
        for deletes_pods in ("true", "false"):
            app = self.start({"kubernetes.executor.deleteOnTermination": deletes_pods})
            self.replace_executor(app)
            app.wait_until(lambda app=app: "1" not in app.kubelet.pods, "the removal of the pod")
            app.sleep(2)
            self.driver.call("stop application")
            lines = re.findall(r"Evenkeel summary: (.*)", self.log())
            topics = ["unscheduled", "starting", "registered", "executors lost", "idle", "scale-in"]
            self.assertEqual([line.partition(":")[0] for line in lines], topics)
            self.assertEqual(lines[3], "executors lost: 1 deleted_by_other")
            self.doCleanups()

    def test_a_task_gets_a_bounded_number_of_free_retries(self):
        app = self.start({"evenkeel.maxFreeRetries": 3})
        for losses, charged in [(3, [False] * 3), (5, [False] * 3 + [True])]:
            LoseTask((FULL_DISK,) * losses).run(app)
            job = app.observation.jobs[-1]
            self.assertEqual((job.charged, bool(job.error)), (charged, True in charged))
        self.assertRegex(self.log(), r"Lost executor 1 .*low on resource: ephemeral-storage.* was using 88Gi")

    def test_an_application_that_forbids_retries_gets_no_free_ones(self):
        app = self.start()
        LoseTask((FULL_DISK,)).run(app)
        job = app.observation.jobs[-1]
        self.assertEqual((job.charged, len(job.attempts)), ([True], 1))

    def test_an_executor_that_is_killed_with_a_lower_target_is_not_replaced(self):
        app = self.start()
        (child,) = child_pids(self.driver.process.pid, "evenkeel")
        app.finish(app.occupy(app.submit(2), 2, "two executors"))
        # A slow evenkeel must not learn of the exit before it learns of the target.
        os.kill(child, signal.SIGSTOP)
        with ThreadPoolExecutor(1) as pool:
            kill = pool.submit(self.driver.call, "kill executor", "2")
            time.sleep(0.5)
            while_paused = set(app.executors)
            os.kill(child, signal.SIGCONT)
            kill.result()
        app.wait_until(lambda: set(app.kubelet.pods) == {"1"}, "the scale-down")
        self.assertEqual((while_paused, app.kubelet.highest_id), ({"1", "2"}, 2))

    def test_a_block_manager_that_registers_after_the_kill_of_its_executor_is_removed(self):
        app = self.start()
        (child,) = child_pids(self.driver.process.pid, "evenkeel")
        app.finish(app.occupy(app.submit(2), 2, "two executors"))
        # The pause makes the registration precede the notice of the pod's end.
        os.kill(child, signal.SIGSTOP)
        self.driver.call("kill executor", "2")
        self.wait_for_log("Removed 2 successfully")
        self.driver.call("register block manager", "2")
        os.kill(child, signal.SIGCONT)
        self.wait_for_log("Removing block manager BlockManagerId(2,")

    def test_a_hung_child_does_not_block_a_scale_down(self):
        app = self.start()
        (child,) = child_pids(self.driver.process.pid, "evenkeel")
        app.finish(app.occupy(app.submit(2), 2, "two executors"))
        os.kill(child, signal.SIGSTOP)
        try:
            self.driver.call("kill executor", "2")
            app.wait_until(lambda: "2" not in app.executors, "the executor's exit")
            self.assertNotIn("Evenkeel does not respond", self.log())
        finally:
            os.kill(child, signal.SIGCONT)

    def test_the_loss_reason_of_a_drained_executor_names_the_cause(self):
        app = self.start()
        job = app.occupy(app.submit(1), 1, "the task")
        preemption = Loss("preemption", 143, message="made room for team-b", disruption="PreemptionByScheduler", removal="delete")
        app.namespace.request(
            "PATCH", f"/pods/{self.pod(app)['metadata']['name']}/status", {"status": {"conditions": [disruption(preemption)]}}
        )
        self.wait_for_log("Draining executor 1")
        app.kubelet.victims.add("1")
        self.driver.call("disconnect executor", "1")
        app.wait_until(lambda: job.charged, "the loss of the task")
        self.assertEqual(job.charged, [False])
        self.assertRegex("\n".join(app.events), r"task \d+ lost.*PreemptionByScheduler.*made room for team-b")

    def test_with_decommissioning_enabled_a_deleted_pod_is_left_to_its_script(self):
        """If the driver decommissioned the executor first, it would refuse the executor's own request, which makes the executor exit."""
        app = self.start({"decommission.enabled": "true"})
        job = app.occupy(app.submit(1), 1, "the task")
        app.kubelet.pods["1"].is_terminating = True  # the preStop script keeps the pod running
        path = f"/pods/{self.pod(app)['metadata']['name']}"
        preemption = Loss("preemption", 143, message="made room for team-b", disruption="PreemptionByScheduler", removal="delete")
        app.namespace.request("PATCH", f"{path}/status", {"status": {"conditions": [disruption(preemption)]}})
        app.sleep(1)
        app.namespace.request("DELETE", path)
        app.sleep(1)
        self.driver.call("signal executor", "1")
        app.sleep(1)
        app.kubelet.victims.add("1")
        self.driver.call("disconnect executor", "1")
        app.wait_until(lambda: job.charged, "the loss of the task")
        self.assertEqual(job.charged, [False])
        self.assertRegex("\n".join(app.events), r"task \d+ lost.*PreemptionByScheduler.*made room for team-b")

    def test_with_decommissioning_enabled_a_disrupted_pod_that_is_not_deleted_is_drained(self):
        app = self.start({"decommission.enabled": "true"})
        status = {"status": {"conditions": [disruption(DELETIONS[2])]}}
        app.namespace.request("PATCH", f"/pods/{self.pod(app)['metadata']['name']}/status", status)
        self.wait_for_log("Draining executor 1")

    def test_dynamic_allocation_provides_an_executor_for_a_task_that_fails_during_an_eviction(self):
        dynamic = {"dynamicAllocation.enabled": True, "dynamicAllocation.minExecutors": 0, "dynamicAllocation.executorIdleTimeout": "1h"}
        app = self.start({"evenkeel.decommission.enabled": "true", **dynamic})
        job = app.occupy(app.submit(1), 1, "the task")
        ((task, executor),) = job.attempts.items()
        app.kubelet.pods[executor].is_terminating = True  # the preStop hook keeps the pod running
        # The outage keeps the replacement from starting before Spark has reconsidered its target.
        with app.kubelet.registry_outage():
            app.namespace.request("DELETE", f"/pods/{app.kubelet.pods[executor].name}")
            self.wait_for_log(f"Executor {executor} gets no more tasks")
            self.driver.call("fail task", executor, task, "java.lang.RuntimeException", "the sidecar has exited")
            app.sleep(4)
        app.wait_until(lambda: max(job.attempts, default=task) > task, "the next attempt")
        app.finish(job)
        self.assertEqual(job.error, "")

    def test_an_executor_that_spark_decommissions_is_labeled_replaced_and_killed_after_the_timeout(self):
        label = {"kubernetes.executor.decommissionLabel": "leaving", "kubernetes.executor.decommissionLabelValue": "yes"}
        app = self.start({"decommission.enabled": "true", "executor.decommission.forceKillTimeout": "10s", **label})
        app.occupy(app.submit(1), 1, "the task")
        self.driver.call("decommission executor", "1")
        wait_until(lambda: app.namespace.request("GET", "/pods?labelSelector=leaving%3Dyes")["items"], "the pod has the label")
        app.wait_until(lambda: app.executors == {"1", "2"}, "the early replacement")
        app.wait_until(lambda: list(app.kubelet.pods) == ["2"], "the removal of the decommissioned pod")

    def test_a_pod_with_an_invalid_image_name_is_replaced_only_after_the_timeout(self):
        app = self.start({"evenkeel.containerErrorTimeout": "5s"})
        with app.kubelet.registry_outage("InvalidImageName"):
            app.kubelet.lose("1", DELETIONS[0])
            app.wait_until(lambda: app.kubelet.highest_id == 2, "the replacement")
            app.sleep(3)
            self.assertEqual(app.kubelet.highest_id, 2)
            app.wait_until(lambda: app.kubelet.highest_id == 3, "the timeout")

    def test_rebuilds_leave_no_temporary_directories(self):
        template = self.directory / "served/template.json"
        template.parent.mkdir()
        template.write_text(json.dumps({"apiVersion": "v1", "kind": "Pod", "spec": {}}))
        downloads = []

        class Handler(SimpleHTTPRequestHandler):
            def log_request(self, *_):
                downloads.append(len(list(temporary.glob("spark-*"))))

        temporary = self.driver.temporary_directory
        server = self.enterContext(HTTPServer(("127.0.0.1", 0), partial(Handler, directory=template.parent)))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        url = f"http://127.0.0.1:{server.server_port}/{template.name}"
        self.start({"kubernetes.executor.podTemplateFile": url, "evenkeel.podRefreshInterval": "1s"})
        downloads.clear()
        wait_until(lambda: len(downloads) >= 4, "the template was read four times")
        self.assertEqual(len(set(downloads)), 1, downloads)

    def test_problems_are_logged_once_and_appear_in_the_metrics(self):
        metrics = Path(tempfile.mkdtemp(dir=self.directory))
        sink = {"class": "org.apache.spark.metrics.sink.CsvSink", "directory": str(metrics), "period": "1"}
        app = self.start({f"metrics.conf.driver.sink.csv.{key}": value for key, value in sink.items()})

        def metric(name):
            rows = [row for file in metrics.glob(f"*.driver.evenkeel.{name}.csv") for row in file.read_text().splitlines()[1:]]
            return int(rows[-1].split(",")[1]) if rows else None

        with app.namespace.quota(1):
            job = app.submit(2)
            self.wait_for_log("fewer executors than requested (quota: ")
            wait_until(lambda: (metric("shortfall.quota"), metric("executors.registered")) == (1, 1), "the metrics show the quota")
            self.assertEqual(metric("executors.target"), 2)
        app.finish(app.occupy(job, 2, "the freed quota"))
        self.assertEqual(self.log().count("exceeded quota"), 1, self.log())
        requests = self.log().count("Going to request 1 executors")

        with app.namespace.denial("webhook"):
            app.kubelet.lose("1", FULL_DISK)
            wait_until(lambda: metric("losses.create_rejected") >= 3, "three pods were rejected")
        self.assertEqual(metric("losses.evicted"), 1)
        self.assertGreater(self.log().count("Going to request 1 executors"), requests, "a replacement is a request too")
        self.assertEqual(self.log().count("the image is not signed"), 1, self.log())
        self.assertNotIn("last output", self.log())

    def test_new_executors_get_an_edited_template(self):
        file = self.directory / "template.json"

        def write(pool):
            file.write_text(json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"labels": {"edition": pool}}, "spec": {}}))

        write("first")
        app = self.start({"kubernetes.executor.podTemplateFile": str(file)})
        write("second")
        self.wait_for_log("has changed; running executors stay")
        app.sleep(2)
        self.assertEqual(self.pod(app)["metadata"]["labels"]["edition"], "first")
        file.unlink()
        self.wait_for_log("Failed to rebuild the executor pod")
        self.assertEqual(self.replace_executor(app)["metadata"]["labels"]["edition"], "second")

    def test_queued_pods_are_limited_explained_and_withdrawn(self):
        file = self.directory / "gated.json"
        file.write_text(json.dumps({"apiVersion": "v1", "kind": "Pod", "spec": {}}))
        app = self.start({"kubernetes.executor.podTemplateFile": str(file), "kubernetes.allocation.maxPendingPods": "2"})
        file.write_text(json.dumps({"apiVersion": "v1", "kind": "Pod", "spec": {"schedulingGates": [{"name": "example.com/queue"}]}}))
        self.wait_for_log("has changed; running executors stay")
        app.sleep(2)
        self.driver.call("request executors", 10)
        self.wait_for_log("spark.kubernetes.allocation.maxPendingPods is reached")
        self.wait_for_log("fewer executors than requested (waiting for schedule: ")
        self.assertEqual(len(app.kubelet.pods), 3)
        self.driver.call("request executors", 1)
        app.wait_until(lambda: list(app.kubelet.pods) == ["1"], "the removal of the queued pods")

    def test_new_executors_get_a_feature_steps_fresh_token(self):
        file = self.directory / "step-token"
        file.write_text("expired")
        step = {"kubernetes.executor.pod.featureSteps": "TokenStep", "test.tokenFile": str(file)}
        app = self.start({**step, "evenkeel.podRefreshInterval": "1s"})
        file.write_text("fresh")
        self.wait_for_log("has changed; running executors stay")
        app.sleep(2)
        self.assertEqual(self.replace_executor(app)["metadata"]["annotations"]["token"], "fresh")

    def test_all_policies_can_be_turned_off(self):
        switches = ("ignoreNodeLosses", "avoidFailingNodes", "drainDisrupted", "replaceEarly", "concurrentCreates", "logExecutorOutput")
        switches += ("discountFailures",)
        amounts = ("maxFreeRetries", "containerErrorTimeout", "startTimeout", "podRefreshInterval")
        app = self.start({f"evenkeel.{name}": "false" for name in switches} | {f"evenkeel.{name}": "0" for name in amounts})
        pod = self.pod(app)
        self.assertEqual(pod["spec"]["containers"][0]["terminationMessagePolicy"], "File")
        app.namespace.request("PATCH", f"/pods/{pod['metadata']['name']}/status", {"status": {"conditions": [disruption(DELETIONS[2])]}})
        app.sleep(3)
        self.assertEqual(list(app.kubelet.pods), ["1"], "the executor should be neither drained nor replaced")
        self.replace_executor(app)
        LoseTask((FULL_DISK,)).run(app)
        self.assertEqual(app.observation.jobs[-1].charged, [True])

    def test_a_job_is_aborted_on_request_but_only_by_a_probe_that_fails_after_it(self):
        app = self.start({"evenkeel.abortJobs": "true", "evenkeel.backoffAfter": "2"})
        with app.kubelet.failing_starts(3):
            app.kubelet.lose("1", DELETIONS[0])
            job = app.submit(1)
            app.wait_until(lambda: job.error is not None, "the abort", 120)
        self.assertIn("Executors can't start: app failed, exit code 1", job.error)
        later = app.submit(1)
        app.finish(app.occupy(later, 1, "the next probe", 120))
        self.assertEqual(later.error, "")

    def test_a_job_is_aborted_on_request_if_the_driver_may_not_create_pods(self):
        app = self.start({"evenkeel.abortJobs": "true"})
        role = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{app.namespace.name}/roles/spark"
        (rule,) = self.server.request("GET", role)["rules"]
        rule["verbs"].remove("create")
        self.server.request("PATCH", role, {"rules": [rule]})
        app.sleep(1)  # until the API server's cache of roles has the change
        app.kubelet.lose("1", DELETIONS[0])
        job = app.submit(1)
        app.wait_until(lambda: job.error is not None, "the abort", 120)
        self.assertIn("Executors can't start: RBAC does not allow", job.error)


if __name__ == "__main__":
    unittest.main()
