"""Tests that real pods keep their tasks through reboots, crashes and copies, and that dead ones go."""

import json
import time

import pytest

from cluster import EVENKEEL, apply, busybox, fleet, get, leader, manifest, pods, sh, until, wait_for

#: The loop of docs/workers/workers.md. A task lasts while the file /tmp/task$1 exists, and $1 names the process.
LOOP = """work() {
  name=$1
  report() {
    n=$((n + 1))
    reply=$(timeout 5 wget -qO- --post-data= --header "Authorization: Bearer $EVENKEEL_EXECUTOR_TOKEN" \
      --header "Evenkeel-Process: $name" "$EVENKEEL_URL/v1/executors/$EVENKEEL_EXECUTOR_ID/work?state=$1&seq=$n")
  }
  run_one_task() { while [ -e /tmp/task$name ]; do echo task; [ ! -e /tmp/crash ] || exit 1; sleep 1; done; }
  while report busy; [ "$reply" != stop ]; do [ "$reply" = continue ] && run_one_task; report idle; sleep 1; done
  until report drained; [ "$reply" = stop ]; do sleep 1; done
  echo drained
}
"""
SERVER = "mkdir -p /tmp/www; echo idle >/tmp/www/state; exec httpd -f -p 8080 -h /tmp/www"
SIDECAR = "until [ -e /tmp/crash ]; do sleep 1; done; exit 3"


def with_containers(**scripts):
    pod = busybox("")
    return pod | {"containers": [busybox(script)["containers"][0] | {"name": name} for name, script in scripts.items()]}


def start_task(pod, container, name=""):
    sh(f"kubectl exec {pod} -c {container} -- touch /tmp/task{name}")
    until("the task runs", lambda: "task" in sh(f"kubectl logs {pod} -c {container}"))


def start(pod, **spec):
    apply(fleet("tasks", pod, **spec))
    wait_for("Reporting", "tasks")
    wait_for("Ready", "tasks")
    return pods("tasks")


def test_probes_follow_the_addresses_that_a_reboot_assigns():
    def addresses():
        return {pod: get(f"pod {pod}")["status"].get("podIP") for pod in names}

    def reboot():
        """Returns the pods whose addresses have changed."""
        before, counts = addresses(), {pod: status(pod)["restartCount"] for pod in names}
        sh(f"nodectl reboot {other}")
        until("the workers have restarted", lambda: all(has_restarted(pod, count) for pod, count in counts.items()))
        return [pod for pod, address in addresses().items() if address != before[pod]]

    def status(pod):
        return get(f"pod {pod}")["status"]["containerStatuses"][0]

    def has_restarted(pod, count):
        current = status(pod)
        return current["restartCount"] > count and current["ready"]

    # The operator must outlive the reboot, or it would read the addresses again.
    own = leader()["spec"]["nodeName"]
    other = "node2" if own != "node2" else "node1"
    if other not in sh("kubectl get nodes -o name"):
        sh(f"nodectl boot {other}")
    names = start(busybox(SERVER) | {"nodeName": other}, replicas=4, probe={"port": 8080, "path": "/state"})
    # By chance, the pods may get their previous addresses.
    moved = reboot() or reboot() or reboot()
    assert moved
    sh(f"kubectl exec {moved[-1]} -- sh -c 'echo busy >/tmp/www/state'")
    until("one worker is busy", lambda: get("fleet tasks")["status"]["busyReplicas"] == 1)
    time.sleep(6)  # one round of probes
    sh("kubectl scale fleet/tasks --replicas=1")
    until("the idle workers are gone", lambda: len(pods("tasks")) == 1)
    assert pods("tasks") == [moved[-1]]


def test_worker_that_crashes_at_every_start_goes_although_its_sidecar_runs():
    pod = with_containers(proxy=SIDECAR, worker=LOOP + "[ ! -e /data/crashed ] && touch /data/crashed && work")
    pod["containers"][1]["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    (name,) = start(pod | {"volumes": [{"name": "data", "emptyDir": {}}]})
    start_task(name, "worker")
    sh(f"kubectl exec {name} -c worker -- touch /tmp/crash")
    until("it crash-loops", lambda: "CrashLoopBackOff" in sh(f"kubectl get pod {name}"))
    sh("kubectl scale fleet/tasks --replicas=0")
    until("the pod is deleted", lambda: not pods("tasks"), timeout=90)


def test_task_outlives_a_scale_in_while_its_sidecar_cannot_start():
    pod = with_containers(worker=SERVER.replace("idle", "busy"), proxy=SIDECAR)
    pod["containers"][1]["image"] = "missing:1"
    apply(fleet("tasks", pod, probe={"port": 8080, "path": "/state"}))
    until("the status names the image", lambda: "missing:1" in json.dumps(get("fleet tasks").get("status")))
    until("the worker is busy", lambda: get("fleet tasks")["status"]["busyReplicas"] == 1)
    (name,) = pods("tasks")
    assert get(f"pod {name}")["status"]["phase"] == "Pending"
    sh("kubectl scale fleet/tasks --replicas=0")
    until("the worker drains", lambda: get("fleet tasks")["status"]["drainingReplicas"] == 1)
    time.sleep(6)  # one round of probes
    assert "deletionTimestamp" not in get(f"pod {name}")["metadata"]
    sh(f"kubectl exec {name} -c worker -- sh -c 'echo idle >/tmp/www/state'")
    until("the pod is deleted", lambda: not pods("tasks"), timeout=90)


def test_release_that_never_answers_goes_at_its_rollback():
    probe = {"port": 8080, "path": "/state"}
    good = start(busybox(SERVER), probe=probe)
    apply(fleet("tasks", busybox("sleep 3600"), probe=probe))
    until("the status names the new pod", lambda: "has never responded" in json.dumps(get("fleet tasks")["status"]))
    apply(fleet("tasks", busybox(SERVER), probe=probe))
    until("only the good pod is left", lambda: pods("tasks") == good, timeout=90)


@pytest.mark.parametrize("spec", [{}, {"probe": {"port": 8080, "path": "/state"}}], ids=["reports", "probe"])
def test_wait_names_the_pod_of_a_release_that_crashes(spec):
    good = start(busybox(SERVER if spec else LOOP + "work"), **spec)
    apply(fleet("tasks", busybox("exit 1"), **spec))
    until("it crash-loops", lambda: "exited repeatedly" in json.dumps(get("fleet tasks")["status"]["conditions"]))
    (bad,) = set(pods("tasks")) - set(good)
    assert f"pod {bad} has exited repeatedly" in sh(f"! {EVENKEEL} wait tasks --timeout 5s 2>&1")


def test_refused_delete_is_reported_and_not_repeated_for_a_worker_that_has_become_busy():
    api, rule = "admissionregistration.k8s.io/v1", {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"]}
    spec = {
        "matchConstraints": {"resourceRules": [rule | {"operations": ["DELETE"]}]},
        "validations": [{"expression": "false", "message": "deletes are frozen"}],
    }
    (name,) = start(busybox(SERVER), probe={"port": 8080, "path": "/state"})
    apply(manifest(api, "ValidatingAdmissionPolicy", "freeze", spec=spec))
    binding = {"policyName": "freeze", "validationActions": ["Deny"]}
    apply(manifest(api, "ValidatingAdmissionPolicyBinding", "freeze", spec=binding))
    try:
        until("the policy applies", lambda: "frozen" in sh(f"kubectl delete pod {name} --dry-run=server 2>&1 || true"))
        sh("kubectl scale fleet/tasks --replicas=0")
        until("an Event quotes the policy", lambda: "deletes are frozen" in sh("kubectl get events"), timeout=60)
        sh(f"kubectl exec {name} -- sh -c 'echo busy >/tmp/www/state'")
        time.sleep(12)  # two rounds of probes
    finally:
        sh("kubectl delete validatingadmissionpolicybinding,validatingadmissionpolicy freeze")
    time.sleep(35)  # longer than the delay of a retry
    assert pods("tasks") == [name]
    sh(f"kubectl exec {name} -- sh -c 'echo idle >/tmp/www/state'")
    until("the pod is deleted", lambda: not pods("tasks"), timeout=60)


def test_task_outlives_the_sidecar_of_a_pod_that_never_restarts():
    (name,) = start(with_containers(proxy=SIDECAR, worker=LOOP + "work") | {"restartPolicy": "Never"})
    start_task(name, "worker")
    sh(f"kubectl exec {name} -c proxy -- touch /tmp/crash")
    until("an Event names the sidecar", lambda: f"container proxy of pod {name}" in sh("kubectl get events"))
    until("the replacement runs", lambda: len(pods("tasks")) == 2 and get("fleet tasks")["status"]["readyReplicas"] == 1)
    assert name in pods("tasks")
    sh(f"kubectl exec {name} -c worker -- rm /tmp/task")
    until("the pod is deleted", lambda: name not in pods("tasks"), timeout=30)
    assert "IllegalState" not in sh("kubectl get events")


def test_other_processes_containers_and_copies_end_no_task():
    pool = LOOP + "work a$RANDOM & work busy; wait"
    (name,) = start(with_containers(mail=LOOP + "work; sleep 3600", pool=pool))
    start_task(name, "pool", "busy")
    sh(f"kubectl debug {name} --copy-to=copy --image=busybox:1 -- sleep 3600")
    sh("kubectl wait pod/copy --for=condition=ContainersReady")
    try:
        sh("kubectl scale fleet/tasks --replicas=0")
        until("the others have drained", lambda: all("drained" in sh(f"kubectl logs {name} -c {it}") for it in ("mail", "pool")))
        time.sleep(5)
        assert pods("tasks") == [name]
        sh(f"kubectl exec {name} -c pool -- rm /tmp/taskbusy")
        until("the pod is deleted", lambda: not pods("tasks"), timeout=30)
    finally:
        sh("kubectl delete pod copy --wait=false")
