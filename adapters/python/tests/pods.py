"""Tests workers as pods on a real, locked-down node, with the client program in a pod too.

Run it in a checkout that meets the requirements in tests/node/README.md:

tests/node/up.sh --locked-down pytest adapters/python/tests/pods.py
"""

from __future__ import annotations

import json
import os
import random
import signal
import subprocess
import time
from pathlib import Path
from typing import Any

import pytest

import rootfs
from conftest import until

IMAGE = "registry.example/dask:1"
#: The notebook's RBAC rules. `NAMESPACE` is the namespace that this example uses.
RBAC_MANIFEST = Path(__file__).parents[3] / "examples/kubernetes/driver-rights.yaml"
NAMESPACE = "engines"
#: What the cluster's policies require of each container, and of each pod. A worker needs all CPUs of a small node.
CONTAINER = {
    "resources": {"requests": {"cpu": "0", "memory": "1Gi"}, "limits": {"memory": "1Gi"}},
    "livenessProbe": {"exec": {"command": ["true"]}, "timeoutSeconds": 30},
    "securityContext": {
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "runAsNonRoot": True,
        "seccompProfile": {"type": "RuntimeDefault"},
    },
}
LABELS = {"app.kubernetes.io/name": "dask"}
TEMPLATE = {"metadata": {"labels": LABELS}, "spec": {"containers": [CONTAINER]}}

#: The notebook's program. Its main loop runs until the test creates /tmp/enough.
PROGRAM = f"""
import os, time
from distributed import get_worker, wait
from dask_evenkeel import EvenkeelCluster

def square(number):
    time.sleep(0.02)
    return number * number

def timed_sleep(number):
    began = time.time()
    time.sleep(1)
    return get_worker().name, began, time.time()

def concurrency(client):
    spans = client.gather(client.map(timed_sleep, range(12), pure=False))
    return {{name: max(sum(a <= at < b for one, a, b in spans if one == name) for _, at, _ in spans) for name, _, _ in spans}}

cluster = EvenkeelCluster(n_workers=1, image="{IMAGE}", template={TEMPLATE}, memory="8GiB", cpu=2)
with cluster.get_client() as client:
    client.wait_for_workers(1)
    print("concurrency with 2 CPUs:", *concurrency(client).values(), flush=True)
began = time.time()
cluster.close()
print("closed", "at once" if time.time() - began < 20 else "late", flush=True)

cluster = EvenkeelCluster(n_workers=3, image="{IMAGE}", template={TEMPLATE}, memory="500MiB", cpu="10m")
client = cluster.get_client()
client.wait_for_workers(3)
print("concurrency with 10m CPU:", *concurrency(client).values(), flush=True)
client.restart()
assert len(client.run(os.getpid)) == 3
print("ready", flush=True)
cluster.add_worker_group("large", memory="2TiB")
rounds = 0
while not os.path.exists("/tmp/enough"):
    squares = client.map(square, range(200), pure=False)
    assert client.submit(sum, squares).result() == sum(number * number for number in range(200))
    rounds += 1
print("correct in", rounds, "rounds", flush=True)
cluster.delete_worker_group("large")

held = client.map(square, range(100), pure=False)
wait(held)
cluster.scale(1)
while len(cluster.scheduler.workers) > 1:
    time.sleep(0.05)
assert all(future.status == "finished" for future in held)
assert client.gather(held)[7] == 49
print("scaled", *cluster.workers, flush=True)
time.sleep(600)
"""


def kubectl(*arguments: str, manifest: Any = None) -> str:
    command = ["kubectl", "-n", NAMESPACE, *arguments]
    text = json.dumps(manifest) if manifest else None
    result = subprocess.run(command, input=text, capture_output=True, text=True)
    assert result.returncode == 0, result.stderr
    return result.stdout


def workers(phase: str = "") -> list[str]:
    """The names of the workers' pods."""
    pods = json.loads(kubectl("get", "pods", "-l", "evenkeel.dev/fleet", "-o", "json"))["items"]
    return [pod["metadata"]["name"] for pod in pods if phase in ("", pod["status"]["phase"])]


def kill(pod: str, container: str) -> None:
    subprocess.run(f"kill -9 $(processes {pod} {container} -n {NAMESPACE})", shell=True, check=True)


@pytest.mark.skipif("CLUSTER" not in os.environ, reason="no cluster: run this through tests/node/up.sh")
def test_workers_are_pods(tmp_path: Path) -> None:
    rootfs.build(tmp_path)
    subprocess.run(["image", IMAGE, tmp_path, "--env", "PYTHONPATH=/site", "--", "python"], check=True)
    kubectl("create", "namespace", NAMESPACE)
    kubectl("apply", "-f", str(RBAC_MANIFEST))
    notebook = {"name": "notebook", "image": IMAGE, "command": ["python", "-c", PROGRAM], **CONTAINER}
    spec = {"serviceAccountName": "driver", "restartPolicy": "Never", "containers": [notebook]}
    metadata = {"name": "notebook", "labels": LABELS}
    kubectl("create", "-f", "-", manifest={"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})

    def has_logged(text: str) -> bool:
        phase = kubectl("get", "pod", "notebook", "-o", "jsonpath={.status.phase}")
        log = kubectl("logs", "notebook") if phase not in ("", "Pending") else ""
        assert phase not in ("Failed", "Succeeded"), log
        return text in log

    until(lambda: has_logged("concurrency with 2 CPUs: 2"))
    until(lambda: has_logged("closed at once"))
    until(lambda: has_logged("concurrency with 10m CPU: 1 1 1"))
    original_pods = workers("Running")
    until(lambda: has_logged("ready"))
    assert set(workers("Running")) <= set(original_pods), "a restart keeps the pods"
    for pod in original_pods:
        (container,) = json.loads(kubectl("get", "pod", pod, "-o", "json"))["spec"]["containers"]
        assert any(word.startswith("tls://") for word in container["command"])
        (key,) = (item for item in container["env"] if item["name"] == "EVENKEEL_EXECUTOR_SECRET")
        assert "value" not in key
        assert key["valueFrom"]["secretKeyRef"]["key"] == "secret"
    rng, killed = random.Random(7), set[str]()
    for _ in range(4):
        worker = rng.choice(until(lambda: sorted({*workers("Running")} - killed)))
        kill(worker, "executor")
        killed.add(worker)
    until(lambda: has_logged("no node fits: 0/1 nodes are available: 1 Insufficient memory"))
    kubectl("exec", "notebook", "--", "touch", "/tmp/enough")
    until(lambda: has_logged("correct in"))
    until(lambda: has_logged("scaled"))
    until(lambda: len(workers()) == 1)
    for worker in killed:
        assert f"worker {worker.partition('-exec-')[2]} was lost: app_failed, by SIGKILL" in kubectl("logs", "notebook")

    # The package restarts its `evenkeel` process, which adopts the worker.
    def lease_holder() -> str:
        return kubectl("get", "leases", "-o", "jsonpath={.items[*].spec.holderIdentity}").strip()

    adopted, holder = workers("Running"), lease_holder()
    pids = subprocess.check_output(f"processes notebook notebook -n {NAMESPACE}", shell=True, text=True).split()
    (driver,) = (int(pid) for pid in pids if Path(f"/proc/{pid}/comm").read_text() == "evenkeel\n")
    os.kill(driver, signal.SIGKILL)
    until(lambda: lease_holder() not in ("", holder))
    time.sleep(3)
    assert workers() == adopted

    # Kill all of the notebook's processes at once, as an OOM kill does. Its finished pod stays.
    kill("notebook", "notebook")
    until(lambda: not workers("Running"))
    if "EVENKEEL_REAL_EXPIRY" not in os.environ:
        expire_now = json.dumps({"spec": {"activeDeadlineSeconds": 1, "ttlSecondsAfterFinished": 0}})
        kubectl("patch", kubectl("get", "jobs", "-o", "name").strip(), "-p", expire_now)
    deadline = time.monotonic() + 10 * 60 + 20
    while (remaining := kubectl("get", "pods,jobs,leases,secrets", "-o", "name").split()) != ["pod/notebook"]:
        assert time.monotonic() < deadline, remaining
        time.sleep(2)
