"""Runs the examples for Selenium and Temporal with the real programs, on three nodes.

The pods run this machine's programs instead of the examples' images, and are otherwise unchanged. `SELENIUM` is a directory
with the jars of Selenium Grid. `CHROMIUM` names the browser, by default Debian's Chromium.
"""

import json
import os
import shutil
import sys
import urllib.error
import urllib.request
from pathlib import Path

import pytest
import yaml

from cluster import ROOT, apply, get, pods, running, sh, until, wait_for, with_host_programs


@pytest.fixture(autouse=True)
def clean_up():
    yield
    sh("kubectl uncordon $(kubectl get nodes -o name); kubectl delete deployment selenium-hub temporal --ignore-not-found")


def example(name):
    return list(yaml.safe_load_all((ROOT / f"examples/{name}-fleet.yaml").read_text()))


def run_on_host(workload, command, *paths):
    pod = with_host_programs(workload["spec"]["template"]["spec"], *paths)
    pod["containers"][0]["command"] = command


def draining():
    return [pod["metadata"]["name"] for pod in get("pods -l evenkeel.dev/state=draining")["items"]]


def drain_node_of(pod):
    """Drains only the Fleets' pods, because the examples' servers have a single replica."""
    node = get(f"pod {pod}")["spec"]["nodeName"]
    return running("kubectl", "drain", node, "--pod-selector=evenkeel.dev/fleet", "--delete-emptydir-data")


def restart_workers(name):
    patch = {"spec": {"template": {"metadata": {"annotations": {"restarted": "1"}}}}}
    sh(f"kubectl patch fleet {name} --type=merge -p '{json.dumps(patch)}'")


def browser():
    """Returns the browser's binary. The launcher scripts of Chrome and of Debian's Chromium need programs that the pod lacks."""
    program = Path(shutil.which(os.environ.get("CHROMIUM", "chromium"))).resolve()
    binaries = {"google-chrome": program.with_name("chrome"), "chromium": program.parents[1] / "lib/chromium/chromium"}
    binary = binaries.get(program.name, program)
    return binary if binary.exists() else program


class Session:
    """A browser session, with the name of its pod."""

    def __init__(self):
        self.hub = f"http://{get('pods -l app=selenium-hub')['items'][0]['status']['podIP']}:4444"
        options = {"binary": str(browser()), "args": ["--headless", "--no-sandbox", "--disable-gpu"]}
        capabilities = {"alwaysMatch": {"browserName": "chrome", "goog:chromeOptions": options}}
        self.id = self.request("POST", "/session", {"capabilities": capabilities})["sessionId"]
        self.run("window.marker = 42")
        (uri,) = [node["uri"] for node in self.request("GET", "/status")["nodes"] if self.id in json.dumps(node)]
        (self.pod,) = [pod["metadata"]["name"] for pod in get("pods")["items"] if f"//{pod['status'].get('podIP')}:" in uri]

    def request(self, method, path, body=None):
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(
            self.hub + path, data, {"Content-Type": "application/json; charset=utf-8"}, method=method
        )
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=300) as response:
                return json.load(response)["value"]
        except urllib.error.HTTPError as error:
            pytest.fail(f"{error.read()[:1000]}\n{sh('kubectl logs -l evenkeel.dev/fleet --tail=30')}")

    def run(self, script):
        return self.request("POST", f"/session/{self.id}/execute/sync", {"script": script, "args": []})

    def finish(self):
        """Checks that the session outlives its worker's drain request, and that the pod is removed after the session."""
        until(
            "Selenium is draining the node",
            lambda: "DRAINING" in sh(f"kubectl exec {self.pod} -- /bin/wget -qO- 127.0.0.1:5555/status"),
        )
        assert self.run("return new Promise(done => setTimeout(() => done(window.marker), 12000))") == 42
        self.request("DELETE", f"/session/{self.id}")
        until("its pod is gone", lambda: self.pod not in pods("chromium"), timeout=60)


def test_selenium_sessions_survive_scale_in_rollout_and_drain():
    nodes, hub, service = example("selenium")
    java, jars = Path(shutil.which("java")).resolve(), os.environ["SELENIUM"]
    grid = [str(java), "-XX:TieredStopAtLevel=1", "-cp", f"{jars}/*", "org.openqa.selenium.grid.Bootstrap"]
    paths = [jars, browser().parent, "/etc/fonts", *Path("/etc").glob("java-*")]
    run_on_host(hub, [*grid, "hub"], *paths)
    bus = ["--publish-events", "tcp://$(SE_EVENT_BUS_HOST):4442", "--subscribe-events", "tcp://$(SE_EVENT_BUS_HOST):4443"]
    run_on_host(nodes, [*grid, "node", *bus, "--max-sessions", "1", "--driver-implementation", "chrome"], *paths)
    apply(hub, service)
    sh("kubectl rollout status deployment/selenium-hub")
    apply(nodes)
    wait_for("Reporting", "chromium")
    sessions = [Session(), Session()]

    sh("kubectl scale fleet/chromium --replicas=1")
    until("a worker is chosen", draining)
    chosen, kept = sorted(sessions, key=lambda session: session.pod not in draining())
    chosen.finish()

    restart_workers("chromium")
    kept.finish()

    last = Session()
    with drain_node_of(last.pod) as drain:
        last.finish()
        assert drain.wait(timeout=30) == 0
    assert get("fleet chromium")["status"]["readyReplicas"] == 1


def test_temporal_activity_survives_scale_in_and_drain():
    workers, config, server, service = example("temporal")
    temporal = Path(shutil.which("temporal")).resolve()
    run_on_host(server, [str(temporal), *server["spec"]["template"]["spec"]["containers"][0]["command"][1:]], temporal.parent)
    server["spec"]["template"]["spec"]["containers"][0]["env"] = [
        {"name": "HOME", "value": "/tmp"},
        {"name": "USER", "value": "root"},
    ]
    run_on_host(workers, [sys.executable, "/app/worker.py"], sys.base_prefix, sys.prefix)
    apply(server, service, config)
    sh("kubectl rollout status deployment/temporal")
    apply(workers)
    until(
        "both new workers are idle",
        lambda: [get("fleet renderer")["status"].get(it) for it in ("readyReplicas", "busyReplicas")] == [2, 0],
        120,
    )

    workflow = f"kubectl exec deploy/temporal -- {temporal} workflow"
    sh(f"{workflow} start --task-queue renders --type Render --input 60 --workflow-id job")
    until("one worker is busy", lambda: get("fleet renderer")["status"]["busyReplicas"] == 1)
    (busy,) = [pod for pod in pods("renderer") if "rendering" in sh(f"kubectl logs {pod}")]
    sh("kubectl scale fleet/renderer --replicas=1")
    until("the idle worker is gone", lambda: pods("renderer") == [busy])
    with drain_node_of(busy) as drain:
        until("the busy worker has got SIGTERM", lambda: busy not in pods("renderer"))
        until("the status counts it", lambda: get("fleet renderer")["status"]["drainingReplicas"] == 1, timeout=30)
        assert f"attempt 1 on {busy}" in sh(f"{workflow} result --workflow-id job")
        assert drain.wait(timeout=30) == 0
