"""Compares how the containers of a Fleet and of a Deployment restart."""

import pytest

from cluster import apply, busybox, fleet, get, manifest, pods, sh, until, wait_for

#: Outside a Fleet, every report is answered with `continue`.
PRELUDE = """report() {
  reply=continue n=$((n + 1))
  [ -z "$EVENKEEL_URL" ] || reply=$(wget -qO- --post-data= --header "Authorization: Bearer $EVENKEEL_EXECUTOR_TOKEN" \
    "$EVENKEEL_URL/v1/executors/$EVENKEEL_EXECUTOR_ID/work?state=$1&seq=$n")
}
"""
WORKER = PRELUDE + 'until [ -e /tmp/crash ]; do report idle; [ "$reply" != stop ] || exit 0; sleep 1; done; echo crashed; exit 3'
SIDECAR = "until [ -e /tmp/crash ]; do sleep 1; done; echo crashed; exit 3"
ONE_JOB = PRELUDE + 'until report busy; [ "$reply" = continue ]; do [ "$reply" != stop ] || exit 0; sleep 1; done; echo job'


@pytest.fixture(autouse=True)
def delete_deployment():
    yield
    sh("kubectl delete deployment plain --cascade=foreground")


def start_both(pod):
    """Returns the name of the Fleet's pod and of the Deployment's."""
    labels = {"app": "plain"}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    apply(fleet("kept", pod), manifest("apps/v1", "Deployment", "plain", spec=spec))
    until("both have a pod", lambda: pods("kept") and get("pods -l app=plain")["items"])
    return pods("kept")[0], get("pods -l app=plain")["items"][0]["metadata"]["name"]


def containers(pod):
    """Returns the restart count of each container, and whether it is ready."""
    return {it["name"]: (it["restartCount"], it["ready"]) for it in get(f"pod {pod}")["status"].get("containerStatuses", [])}


def test_crashed_sidecar_and_worker_restart_in_place():
    pod = busybox(WORKER)
    pod["containers"].insert(0, busybox(SIDECAR)["containers"][0] | {"name": "proxy"})
    both = start_both(pod)
    expected = {"proxy": (0, True), "worker": (0, True)}
    for container in expected:
        until("both run", lambda: all(containers(name) == expected for name in both))
        for name in both:
            sh(f"kubectl exec {name} -c {container} -- touch /tmp/crash")
        expected[container] = (1, True)
        until(f"both have restarted {container}", lambda: all(containers(name) == expected for name in both))
        assert [sh(f"kubectl logs {name} -c {container} --previous") for name in both] == ["crashed\n"] * 2
    wait_for("Ready", "kept")
    until("the restarted worker's reports count", lambda: get("fleet kept")["status"]["busyReplicas"] == 0, timeout=20)
    until(
        "an Event names the crash",
        lambda: "container worker" in sh("kubectl get events --field-selector reason=ContainerCrashed"),
    )
    assert pods("kept") == [both[0]]

    # The worker exits when it receives `stop`, while its sidecar keeps running.
    sh("kubectl scale fleet/kept --replicas=0")
    until("the pod is deleted", lambda: not pods("kept"), timeout=90)


def test_worker_that_exits_after_each_job_restarts_as_often():
    ours, theirs = start_both(busybox(ONE_JOB))

    def restarts(pod):
        return containers(pod).get("worker", (0,))[0]

    until("the Deployment's worker has restarted twice", lambda: restarts(theirs) >= 2)
    # The kubelet's next restart is at least 20 s away.
    until("the Fleet's has too", lambda: restarts(ours) >= 2, timeout=15)
    until("it has done its job", lambda: sh(f"kubectl logs {ours}") == "job\n", timeout=15)
    assert pods("kept") == [ours]
    sh("kubectl scale fleet/kept --replicas=0")
    until("the pod is deleted", lambda: not pods("kept"), timeout=20)
