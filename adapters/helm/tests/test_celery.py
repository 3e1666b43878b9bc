"""Tests real Celery workers under real autoscalers.

The workers' grace period is 1 s, so deleting a busy pod would kill its task. The KEDA test needs `KEDA`, a directory with KEDA's
source and its programs `operator` and `adapter`.
"""

import os
from contextlib import contextmanager
from pathlib import Path

import pytest

import external_metrics
from celery_workers import Queue, example, redis_server
from cluster import HOST, apply, fleet, get, kill_operator, manifest, pods, running, sh, until, wait_for


@pytest.fixture
def queue(tmp_path):
    with redis_server(tmp_path):
        yield Queue()


def replicas():
    return get("fleet tasks")["spec"]["replicas"]


class Metric:
    """A value for the HPA, with the number of times that it was read."""

    value, reads = 3, 0

    def __call__(self, _namespace):
        self.reads += 1
        return self.value


def test_restarted_worker_takes_tasks_without_an_operator(queue):
    apply(fleet("tasks", queue.worker_pod(grace_seconds=1)))
    wait_for("Reporting", "tasks")
    (pod,) = pods("tasks")
    sh("kubectl scale deployment/evenkeel-operator --replicas=0")
    try:
        sh("kubectl wait pods -l app.kubernetes.io/component=operator --for=delete --timeout=60s")
        sh(f"kubectl scale fleet/tasks --replicas=0; kill -9 $(processes {pod} worker)")
        until("the worker has restarted", lambda: get(f"pod {pod}")["status"]["containerStatuses"][0]["restartCount"])
        queue.start("a")
    finally:
        sh("kubectl scale deployment/evenkeel-operator --replicas=2")
    until("the returning operator drains the worker", lambda: "chosen for removal" in sh(f"kubectl logs {pod}"))
    queue.finish("a")
    until("the worker is gone", lambda: not pods("tasks"))
    queue.assert_each_task_ran_once()


def test_hpa_scale_in_rollout_and_killed_operator_lose_no_task(queue, tmp_path):
    def keep_busy_until(what, check):
        def submit_and_check():
            for _ in range(4 - queue.redis.llen("celery")):
                queue.submit(f"short-{len(queue.submitted)}", seconds=0.7)
            return check()

        until(what, submit_and_check)

    metric, workers = Metric(), fleet("tasks", queue.worker_pod(grace_seconds=1))
    with external_metrics.serving(metric, tmp_path):
        apply(workers, external_metrics.autoscaler(workers, max_replicas=5, stabilization_seconds=0))
        queue.start("a", "b", "c")

        # Scale-in. Two workers receive `stop`, and no longer count in `status.replicas`, by which the HPA divides.
        metric.value = 1
        until("the HPA scales in", lambda: replicas() == 1)
        generation, reads = get("fleet tasks")["metadata"]["generation"], metric.reads
        until("the HPA has decided twice more", lambda: metric.reads >= reads + 3)
        after = get("fleet tasks")
        assert (after["metadata"]["generation"], after["status"]["replicas"]) == (generation, 1)
        assert len(pods("tasks")) == 3
        draining = {pod["metadata"]["name"] for pod in get("pods -l evenkeel.dev/state=draining")["items"]}
        first, second, kept = sorted("abc", key=lambda task: queue.pod_of(task) not in draining)
        queue.finish(first)
        old = {queue.pod_of(second), queue.pod_of(kept)}
        until("only the worker that has finished is gone", lambda: set(pods("tasks")) == old)

        # A rollout under constant load. The operator is killed while a chosen worker still has its task.
        metric.value = 3
        keep_busy_until("the HPA scales out", lambda: len(pods("tasks")) == 4 and len(queue.counts("finished")) > 3)
        short_lived = set(pods("tasks")) - old
        apply(fleet("tasks", queue.worker_pod(grace_seconds=1, version="2")))
        keep_busy_until("a worker is chosen", lambda: "chosen for removal" in sh(f"kubectl logs {queue.pod_of(kept)}"))
        kill_operator()
        queue.finish(kept)
        keep_busy_until("the next operator removes that worker", lambda: queue.pod_of(kept) not in pods("tasks"))
        assert queue.pod_of(second) in pods("tasks")
        queue.finish(second)
        keep_busy_until("the rollout is complete", lambda: not (old | short_lived) & set(pods("tasks")))

        # Scale-in while short tasks are still queued.
        metric.value = 1
        keep_busy_until("the HPA scales in again", lambda: replicas() == 1)
        queue.finish(*queue.submitted)
        until("one worker is left", lambda: len(pods("tasks")) == 1)
        queue.assert_each_task_ran_once()
        sh("kubectl delete hpa tasks")
    print(f"{len(queue.submitted)} tasks ran exactly once")


@contextmanager
def keda(directory):
    """Runs KEDA's operator and its metrics server as processes of this machine."""
    source, kubeconfig = Path(os.environ["KEDA"]), os.environ["KUBECONFIG"]
    sh(f"kubectl apply --server-side -f {source}/config/crd/bases; kubectl wait crd --all --for=condition=Established")
    external_metrics.create_certificate(directory)
    # This API server has no client certificate for its proxy, so its requests reach the metrics server as anonymous ones.
    rules = [
        {"apiGroups": [external_metrics.GROUP], "resources": ["*"], "verbs": ["get", "list"]},
        {"nonResourceURLs": ["/apis", "/apis/*"], "verbs": ["get"]},
    ]
    apply(manifest("rbac.authorization.k8s.io/v1", "ClusterRole", "metrics", rules=rules))
    sh("kubectl create clusterrolebinding metrics --clusterrole=metrics --user=system:anonymous")
    adapter_flags = [
        f"--secure-port={external_metrics.PORT}",
        "--port=8082",
        f"--metrics-service-address={HOST}:9666",
        f"--tls-cert-file={directory}/tls.crt",
        f"--tls-private-key-file={directory}/tls.key",
        "--authentication-skip-lookup",
        *(f"--{purpose}-kubeconfig={kubeconfig}" for purpose in ["lister", "authentication", "authorization"]),
    ]
    env = os.environ | {"WATCH_NAMESPACE": "", "POD_NAMESPACE": "default", "KEDA_CLUSTER_OBJECT_NAMESPACE": "default"}
    with (
        running(source / "operator", f"--cert-dir={directory}", env=env),
        running(source / "adapter", f"--cert-dir={directory}", *adapter_flags, env=env),
        external_metrics.registered(),
    ):
        yield
        sh("kubectl delete scaledobjects --all")


def test_keda_runs_the_example_and_scales_to_zero_while_a_task_runs(queue, tmp_path):
    workers, scaled_object = example()
    workers["spec"]["template"]["spec"] = queue.worker_pod(grace_seconds=1)
    scaled_object["spec"] |= {"pollingInterval": 1, "cooldownPeriod": 1}
    with keda(tmp_path):
        apply(workers, scaled_object)
        until("KEDA scales the unused Fleet to zero", lambda: replicas() == 0 and not pods("tasks"))
        # The second task gets a worker only if the metric counts the running one.
        queue.start("a")
        queue.start("b")
        assert replicas() == 2

        # The length of the queue alone omits running tasks.
        del scaled_object["spec"]["advanced"], scaled_object["spec"]["triggers"][1:]
        apply(scaled_object)
        until("KEDA scales to zero", lambda: replicas() == 0)
        wait_for("Ready", "tasks")
        queue.finish("b")
        until("only the idle worker is gone", lambda: pods("tasks") == [queue.pod_of("a")])
        assert replicas() == 0
        queue.finish("a")
        until("the last worker is gone", lambda: not pods("tasks"))
        queue.assert_each_task_ran_once()
