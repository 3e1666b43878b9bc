"""Helpers for the cluster that tests/node/up.sh runs. `helm` must be on the PATH."""

import json
import os
import subprocess
import time
from contextlib import contextmanager
from pathlib import Path

CHART = Path(__file__).parents[1]
ROOT = CHART.parents[1]
EVENKEEL = Path(os.environ.get("EVENKEEL_BIN", ROOT / "target/debug/evenkeel"))
#: The machine's address on the pods' bridge.
HOST = "10.89.0.1"
#: The arguments of `helm install` and `helm upgrade` that follow the name of the operator's release.
RELEASE = f"{CHART} --set image=registry.example/evenkeel:1 --wait --timeout 5m"


def sh(script, stdin=None):
    result = subprocess.run(["bash", "-euc", script], input=stdin, capture_output=True, text=True)
    assert result.returncode == 0, f"{script}\n{result.stdout}{result.stderr}"
    return result.stdout


@contextmanager
def running(*command, **options):
    with subprocess.Popen(command, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def apply(*objects, namespace="default"):
    sh(f"kubectl apply -n {namespace} -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def get(what):
    return json.loads(sh(f"kubectl get {what} -o json"))


def manifest(api_version, kind, name, **fields):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}} | fields


def fleet(name, pod, **spec):
    return manifest("evenkeel.dev/v1alpha1", "Fleet", name, spec=spec | {"template": {"spec": pod}})


def busybox(script):
    container = {"name": "worker", "image": "busybox:1", "command": ["sh", "-c", script]}
    return {"terminationGracePeriodSeconds": 1, "containers": [container]}


def with_host_programs(pod, *paths):
    """Makes a pod run programs of this machine, because the node cannot pull images."""
    paths = sorted({"/usr", "/lib", "/lib64", *map(str, paths)})
    container = pod["containers"][0]
    container["image"] = "busybox:1"
    container.setdefault("volumeMounts", []).extend(
        {"name": f"v{n}", "mountPath": it, "readOnly": True} for n, it in enumerate(paths)
    )
    pod.setdefault("volumes", []).extend({"name": f"v{n}", "hostPath": {"path": it}} for n, it in enumerate(paths))
    return pod


def pods(name, namespace="default"):
    """Returns the names of a Fleet's pods that are not being deleted."""
    all_pods = [pod["metadata"] for pod in get(f"pods -n {namespace}")["items"]]
    names = {name, f"evenkeel-{name}"}  # a deleted Fleet's pods belong to its Lease alone
    owned = [pod for pod in all_pods if any(owner["name"] in names for owner in pod.get("ownerReferences", []))]
    return sorted(pod["name"] for pod in owned if "deletionTimestamp" not in pod)


def owners(what):
    """Returns the kinds of an object's owners."""
    return sorted(owner["kind"] for owner in get(what)["metadata"].get("ownerReferences", []))


def wait_for(condition, name, namespace="default"):
    sh(f"kubectl wait -n {namespace} fleet/{name} --for=condition={condition} --timeout=5m")


def until(what, check, timeout=300):
    deadline = time.monotonic() + timeout
    while not check():
        if time.monotonic() > deadline:
            state = sh("kubectl get -A pods,hpa; kubectl get -A fleets -o yaml; kubectl logs deploy/evenkeel-operator || true")
            raise TimeoutError(f"timed out waiting until {what}\n{state}")
        time.sleep(1)


def install_operator(options=""):
    sh(f"image registry.example/evenkeel:1 {EVENKEEL} --user 65532:65532 -- /{EVENKEEL.name}")
    sh(f"helm install evenkeel {RELEASE} {options}")


def force_delete_fleets():
    """Deletes all Fleets and their workers, whose tasks may never end."""
    sh("kubectl delete fleets --all -A; kubectl delete leases -A -l evenkeel.dev/fleet-resource")
    sh("kubectl delete pods -A -l evenkeel.dev/fleet --timeout=5m")


def leader():
    """Returns the pod of the operator that leads."""

    def labeled():
        found = get("pods -l evenkeel.dev/leader=true")["items"]
        return [pod for pod in found if "deletionTimestamp" not in pod["metadata"]]

    until("one operator leads", lambda: len(labeled()) == 1)
    return labeled()[0]


def kill_operator():
    """Sends SIGKILL to the leader, and waits until the kubelet has noticed."""
    name = leader()["metadata"]["name"]

    def container():
        return get(f"pod {name}")["status"]["containerStatuses"][0]

    until("the operator is ready", lambda: container()["ready"])
    before = container()
    sh(f"kill -9 $(processes {name} operator)")
    until("the operator has exited", lambda: container() != before)
