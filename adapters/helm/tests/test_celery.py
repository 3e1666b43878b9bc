"""Tests real Celery workers under real autoscalers: tests/node/up.sh pytest adapters/helm/tests/test_celery.py -k hpa

It needs `redis-server` on the PATH, and celery[redis] in this Python. The KEDA test needs `KEDA`, a directory with KEDA's source
and its operator built as `keda`.
"""

import os
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

import external_metrics
from conftest import CHART, apply, fleet, get, kill_operator, pods, sh, until

PATHS = [str(CHART.parent / "python/celery-evenkeel"), str(Path(__file__).parent)]
sys.path[:0] = PATHS

from tasks import HOST, redis, work  # noqa: E402

TARGET = {"apiVersion": "evenkeel.dev/v1alpha1", "kind": "Fleet", "name": "celery"}


def celery_fleet(version):
    """Returns a Fleet that runs this machine's Python. Its grace period is so short that deleting a busy pod kills its task."""
    mounts = sorted({"/usr", "/lib", "/lib64", sys.base_prefix, sys.prefix, *PATHS})
    worker = "worker --concurrency=1 --without-mingle --without-gossip --without-heartbeat"
    container = {
        "name": "worker",
        "image": "busybox:1",
        "command": [sys.executable, "-m", "celery", "--app=tasks", *worker.split()],
        "env": [{"name": "PYTHONPATH", "value": ":".join(PATHS)}, {"name": "VERSION", "value": version}],
        "volumeMounts": [{"name": f"v{n}", "mountPath": path, "readOnly": True} for n, path in enumerate(mounts)],
    }
    volumes = [{"name": f"v{n}", "hostPath": {"path": path}} for n, path in enumerate(mounts)]
    return fleet("celery", {"terminationGracePeriodSeconds": 1, "containers": [container], "volumes": volumes})


@contextmanager
def running(*command, **options):
    with subprocess.Popen(command, **options) as process:
        try:
            yield
        finally:
            process.kill()


@pytest.fixture(autouse=True)
def workers(tmp_path):
    with running("redis-server", "--bind", HOST, "--protected-mode", "no", "--save", "", cwd=tmp_path):
        until("Redis listens", lambda: f"{HOST}:6379" in sh("ss -ltn"))
        apply(celery_fleet("1"))
        sh("kubectl wait fleet/celery --for=condition=Reporting --timeout=5m")
        yield
        sh("kubectl delete hpa --all; kubectl delete fleet celery --cascade=foreground --timeout=5m")


def submit(*names):
    for name in names:
        redis.sadd("submitted", name)
        work.delay(name)
    until(f"{names} have started", lambda: all(redis.hexists("started", name) for name in names))


def finish(*names):
    redis.sadd("released", *names)
    until(f"{names} have finished", lambda: all(redis.hexists("finished", name) for name in names))


def replicas():
    return get("fleet celery")["spec"]["replicas"]


def assert_each_task_ran_once():
    once = dict.fromkeys(redis.smembers("submitted"), "1")
    assert (redis.hgetall("started"), redis.hgetall("finished")) == (once, once)


def test_hpa_scale_in_rollout_and_killed_operator_lose_no_task(tmp_path):
    # The metric is the length of the queue, which forgets running tasks: the worst case for a Deployment.
    server = external_metrics.serve(lambda: redis.llen("celery") + redis.scard("submitted") * redis.exists("hold"), tmp_path)
    metric = {"metric": {"name": "tasks"}, "target": {"type": "AverageValue", "averageValue": "1"}}
    spec = {
        "scaleTargetRef": TARGET,
        "maxReplicas": 3,
        "metrics": [{"type": "External", "external": metric}],
        "behavior": {"scaleDown": {"stabilizationWindowSeconds": 0}},
    }
    apply({"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": {"name": "celery"}, "spec": spec})
    # Keep the target up until every task has a worker.
    redis.set("hold", 1)
    submit("a", "b", "c")
    redis.delete("hold")
    until("the HPA scales in", lambda: replicas() == 1)
    busy = pods("celery")
    assert len(busy) == 3
    finish("b")
    until("the idle worker is gone", lambda: len(pods("celery")) == 2)
    assert replicas() == 1, "the workers above the target must not raise it"

    kill_operator()
    apply(celery_fleet("2"))
    generation = get("fleet celery")["metadata"]["generation"]
    until("the next operator has the edit", lambda: get("fleet celery")["status"]["observedGeneration"] == generation)
    finish("a")
    until("a new worker runs", lambda: set(pods("celery")) - set(busy))
    submit("d")
    finish("c", "d")
    until("the rollout is complete", lambda: len(now := pods("celery")) == 1 and now[0] not in busy)
    assert_each_task_ran_once()
    sh("kubectl delete apiservice v1beta1.external.metrics.k8s.io")
    server.shutdown()


def test_keda_scales_to_zero_while_a_task_runs(tmp_path):
    keda = Path(os.environ["KEDA"])
    sh(f"kubectl apply --server-side -f {keda}/config/crd/bases; kubectl wait crd --all --for=condition=Established")
    sh(f"cd {tmp_path}; openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=keda -keyout tls.key -out tls.crt; cp tls.crt ca.crt")
    environment = os.environ | {"WATCH_NAMESPACE": "", "POD_NAMESPACE": "default", "KEDA_CLUSTER_OBJECT_NAMESPACE": "default"}
    # KEDA's operator itself scales between 0 and 1, so its metrics server is not needed.
    with running(keda / "keda", f"--cert-dir={tmp_path}", env=environment):
        submit("a")
        trigger = {"type": "redis", "metadata": {"address": f"{HOST}:6379", "listName": "celery", "listLength": "1"}}
        spec = {"scaleTargetRef": TARGET, "maxReplicaCount": 1, "pollingInterval": 1, "cooldownPeriod": 1, "triggers": [trigger]}
        apply({"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": "celery"}, "spec": spec})
        until("KEDA scales to zero", lambda: replicas() == 0)
        sh("kubectl wait fleet/celery --for=condition=Ready --timeout=5m")
        assert len(pods("celery")) == 1
        finish("a")
        until("the worker is gone", lambda: not pods("celery"))
        submit("b")
        finish("b")
        assert_each_task_ran_once()
        sh("kubectl delete scaledobject celery")
