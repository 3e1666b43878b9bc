"""Drains three real nodes in turn, under a Fleet and two Deployments whose workers always have a task and die on SIGTERM.

It prints the figures behind the comparison of node drains in docs/comparison.md.
Another test drains the operator's node under Celery.
"""

import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from statistics import median

import pytest

from celery_workers import Queue, redis_server
from cluster import RELEASE, apply, busybox, fleet, get, kill_operator, leader, manifest, running, sh, until, wait_for

REPLICAS, TASK_SECONDS = 3, 30
WORKER = f"""trap 'exit 1' TERM
state() {{ echo "{{\\"task\\": $1}}" >/tmp/status; mv /tmp/status /tmp/www/status; }}
record() {{ echo "$1 $HOSTNAME $NODE $(date +%s)" >>/records/$APP; }}
mkdir -p /tmp/www/cgi-bin; state null
printf '#!/bin/sh\\ntouch /tmp/drain; echo; echo\\n' >/tmp/www/cgi-bin/drain; chmod +x /tmp/www/cgi-bin/drain
httpd -p 8080 -h /tmp/www
until [ -e /tmp/drain ]; do state 1; record started; sleep {TASK_SECONDS} & wait $!; record finished; done
state null; sleep 3600 & wait"""
PRE_STOP = "touch /tmp/drain; until grep -q null /tmp/www/status; do sleep 1; done"
APPS = ["plain", "prestop", "fleet"]


def template(app, records):
    pod = busybox(WORKER)
    pod["containers"][0] |= {
        "env": [{"name": "APP", "value": app}, {"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}],
        "volumeMounts": [{"name": "records", "mountPath": "/records"}],
    }
    spread = {
        "maxSkew": 1,
        "topologyKey": "kubernetes.io/hostname",
        "whenUnsatisfiable": "DoNotSchedule",
        "nodeTaintsPolicy": "Honor",
    }
    pod |= {
        "volumes": [{"name": "records", "hostPath": {"path": str(records)}}],
        "topologySpreadConstraints": [spread | {"labelSelector": {"matchLabels": {"app": app}}}],
    }
    if app == "prestop":
        pod["containers"][0]["lifecycle"] = {"preStop": {"exec": {"command": ["sh", "-c", PRE_STOP]}}}
        pod["terminationGracePeriodSeconds"] = 3600
    return {"metadata": {"labels": {"app": app}}, "spec": pod}


def start(records, protection):
    probe = {"port": 8080, "path": "/status", "json": "task", "drain": {"path": "/cgi-bin/drain"}}
    workers = fleet("fleet", None, replicas=REPLICAS, probe=probe)
    workers["spec"]["template"] = template("fleet", records)
    apply(workers)
    for app in APPS[:2]:
        selector = {"selector": {"matchLabels": {"app": app}}}
        apply(manifest("apps/v1", "Deployment", app, spec=selector | {"replicas": REPLICAS, "template": template(app, records)}))
        sh(f"kubectl rollout status deployment/{app}")
    for app in ["prestop", "fleet"] if protection == "webhook" else ["prestop"]:
        sh(f"kubectl create pdb {app} --selector=app={app} --max-unavailable=1")
    for condition in ["Ready", "DrainProtection"]:
        wait_for(condition, "fleet")


def watch_pods(output):
    fields = [
        ".metadata.labels.app",
        ".metadata.name",
        '.status.conditions[?(@.type=="Ready")].status',
        ".metadata.deletionTimestamp",
    ]
    line = ",".join(f"{{{field}}}" for field in [*fields, r".metadata.labels.evenkeel\.dev/state"])
    return running("kubectl", "get", "pods", "--watch", "-l", "app", "-o", f'jsonpath={line}{{"\\n"}}', stdout=output)


def lowest_capacity(app, events):
    """Returns the fewest pods that were Ready and took tasks, once all had started."""
    serving, counts = {}, []
    for its_app, name, ready, deleted, state in (line.split(",") for line in events.splitlines()):
        if its_app == app:
            serving[name] = ready == "True" and not deleted and state != "draining"
            counts.append(sum(serving.values()))
    return min(counts[counts.index(REPLICAS) :])


@pytest.mark.parametrize(("protection", "capacity"), [("budget", REPLICAS), ("webhook", REPLICAS - 1)])
def test_drains_interrupt_no_task(tmp_path, protection, capacity):
    def records(app, kind):
        lines = [line.split() for line in (tmp_path / app).read_text().splitlines()]
        return [{"pod": pod, "node": node, "time": int(at)} for event, pod, node, at in lines if event == kind]

    def drain(app, node):
        began = time.time()
        subprocess.run(["kubectl", "drain", node, f"--pod-selector=app={app}", "--timeout=5m"], check=True, capture_output=True)
        return began, time.time()

    sh(f"helm upgrade evenkeel {RELEASE} --set drainProtection={protection}")
    start(tmp_path, protection)
    nodes = [node["metadata"]["name"] for node in get("nodes")["items"]]
    assert len(nodes) == 3
    durations, lags = {app: [] for app in APPS}, []
    with (tmp_path / "events").open("w") as events, watch_pods(events), ThreadPoolExecutor() as pool:
        for node in nodes:
            drains = {app: pool.submit(drain, app, node) for app in APPS}
            until("the Fleet names a worker", lambda node=node: f"on node {node} waits" in sh("kubectl get fleet fleet -o yaml"))
            # Until the kubelet has noticed a killed operator, an eviction that reaches it aborts the drain.
            if node == nodes[1] and protection == "budget":
                kill_operator()
            for app in APPS:
                began, ended = drains[app].result()
                durations[app].append(ended - began)
            lags.append(ended - max(task["time"] for task in records("fleet", "finished") if task["node"] == node))
            sh(f"kubectl uncordon {node}")
    live = {pod["metadata"]["name"] for pod in get("pods")["items"]}
    results = {}
    for app in APPS:
        started, finished = (sum(task["pod"] not in live for task in records(app, kind)) for kind in ["started", "finished"])
        results[app] = started - finished, lowest_capacity(app, (tmp_path / "events").read_text())
        print(f"{app}: interrupted tasks and lowest capacity {results[app]}, median drain {median(durations[app]):.0f} s")
    print("the Fleet's drains ended", [round(lag) for lag in lags], "s after their last task")
    sh("kubectl delete deployments,poddisruptionbudgets plain prestop fleet --ignore-not-found")
    assert results["plain"][0] >= len(nodes)
    assert results["fleet"] == (0, capacity)
    assert max(lags) <= 15


def test_drain_of_the_leaders_node_interrupts_no_celery_task(tmp_path):
    """The workers' grace period is 1 s, so an eviction that is admitted would kill a task."""

    def submit_and_check(check):
        for _ in range(4 - queue.broker.llen("celery")):
            queue.submit(f"task-{len(queue.submitted)}", seconds=20)
        return check()

    sh(f"helm upgrade evenkeel {RELEASE} --reset-values")
    with redis_server(tmp_path):
        queue, first_leader = Queue(), leader()
        node = first_leader["spec"]["nodeName"]
        # Two of the workers run on the leader's node.
        others = f"-l kubernetes.io/hostname!={node}"
        sh(f"kubectl cordon {others}")
        apply(fleet("tasks", queue.worker_pod(grace_seconds=1), replicas=2))
        for condition in ["Ready", "Reporting", "DrainProtection"]:
            wait_for(condition, "tasks")
        evicted = {pod["metadata"]["name"] for pod in get("pods -l evenkeel.dev/fleet")["items"]}
        sh(f"kubectl uncordon {others}; kubectl scale fleet/tasks --replicas=3")
        until("all have a task", lambda: submit_and_check(lambda: len({it["pod"] for it in queue.events("started")}) == 3))
        began = time.time()
        with running("kubectl", "drain", node, "--timeout=5m") as drain:
            until("the drain has ended", lambda: submit_and_check(lambda: drain.poll() is not None))
        ended = time.time()
        sh(f"kubectl uncordon {node}")
        assert drain.returncode == 0
        assert leader()["metadata"]["name"] != first_leader["metadata"]["name"]
        queue.finish(*queue.submitted)
        queue.assert_each_task_ran_once()
        last = max(it["time"] for it in queue.events("finished") if it["pod"] in evicted)
    print(f"the drain took {ended - began:.0f} s, and ended {ended - last:.1f} s after the last of its tasks")
    assert began < last
    assert ended - last <= 15
