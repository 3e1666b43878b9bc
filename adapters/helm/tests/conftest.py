"""Installs the chart on the cluster that tests/node/up.sh runs. `helm` must be on the PATH."""

import json
import os
import subprocess
import time
from pathlib import Path

import pytest

CHART = Path(__file__).parents[1]
EVENKEEL = os.environ.get("EVENKEEL_BIN", str(CHART.parents[1] / "target/debug/evenkeel"))


def pytest_terminal_summary(terminalreporter):
    """Reports skipped tests to CI, which fails on those that .ci/expected-skips does not list."""
    if path := os.environ.get("EVENKEEL_SKIP_LOG"):
        with open(path, "a") as log:
            for report in terminalreporter.stats.get("skipped", []):
                log.write(f"{report.nodeid}: {report.longrepr[2].removeprefix('Skipped: ')}\n")


def sh(script, stdin=None):
    result = subprocess.run(["bash", "-euc", script], input=stdin, capture_output=True, text=True)
    assert result.returncode == 0, f"{script}\n{result.stdout}{result.stderr}"
    return result.stdout


def apply(*objects):
    sh("kubectl apply -f -", json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def get(what):
    return json.loads(sh(f"kubectl get {what} -o json"))


def fleet(name, pod, **spec):
    template = {"metadata": {"labels": {"app": name}}, "spec": pod}
    header = {"apiVersion": "evenkeel.dev/v1alpha1", "kind": "Fleet", "metadata": {"name": name}}
    return header | {"spec": spec | {"template": template}}


def pods(name):
    """Returns the names of a Fleet's pods that are not being deleted."""
    all_pods = [pod["metadata"] for pod in get(f"pods -l app={name}")["items"]]
    return sorted(pod["name"] for pod in all_pods if "deletionTimestamp" not in pod)


def until(what, check, timeout=300):
    deadline = time.monotonic() + timeout
    while not check():
        if time.monotonic() > deadline:
            state = sh("kubectl get pods,hpa; kubectl get fleets -o yaml; kubectl logs deploy/evenkeel-operator || true")
            pytest.fail(f"timed out waiting until {what}\n{state}")
        time.sleep(1)


def kill_operator():
    name = get("pods -l app.kubernetes.io/component=operator")["items"][0]["metadata"]["name"]
    sh(f"kill -9 $(processes {name} operator)")


@pytest.fixture(scope="session", autouse=True)
def release():
    sh(f"image registry.example/evenkeel:1 {EVENKEEL} -- /{Path(EVENKEEL).name}")
    # The test cluster has no DNS. A restarted container keeps its pod's address.
    values = "--set image=registry.example/evenkeel:1 --set 'advertise=http://$(POD_IP):7370'"
    sh(f"helm install evenkeel {CHART} {values} --wait --timeout 5m")
    return values
