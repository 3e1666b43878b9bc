"""Tests the chart and the probe on a real node: tests/node/up.sh pytest adapters/helm/tests/test_chart.py"""

import json

from conftest import CHART, apply, fleet, get, kill_operator, pods, sh, until

SERVER = "mkdir /tmp/www; echo idle >/tmp/www/state; exec httpd -f -p 8080 -h /tmp/www"
REPORTER = """while sleep 2; do
  wget -qO- --post-data= --header "Authorization: Bearer $EVENKEEL_EXECUTOR_TOKEN" \
    "$EVENKEEL_URL/v1/executors/$EVENKEEL_EXECUTOR_ID/work?state=idle" | grep -q stop && exit
done"""


def busybox(script):
    container = {"name": "worker", "image": "busybox:1", "command": ["sh", "-c", script]}
    return {"terminationGracePeriodSeconds": 1, "containers": [container]}


def test_helm_waits_for_a_fleet_whose_workers_report(tmp_path):
    (tmp_path / "templates").mkdir()
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: app, version: 1.0.0}")
    (tmp_path / "templates/fleet.yaml").write_text(json.dumps(fleet("app", busybox(REPORTER), replicas=2)))
    sh(f"helm install app {tmp_path} --wait --timeout 5m")
    assert get("fleet app")["status"]["readyReplicas"] == 2
    sh("kubectl wait fleet/app --for=condition=Reporting --timeout=5m; helm uninstall app")
    until("the pods are deleted", lambda: not pods("app"))


def test_probed_worker_survives_scale_in_and_a_killed_operator():
    apply(fleet("probed", busybox(SERVER), replicas=2, probe={"port": 8080, "path": "/state"}))
    sh("kubectl wait fleet/probed --for=condition=Ready --timeout=5m")
    busy = pods("probed")[1]
    sh(f"kubectl exec {busy} -- sh -c 'echo busy >/tmp/www/state'")
    until("it is seen busy", lambda: get("fleet probed")["status"]["busyReplicas"] == 1)
    kill_operator()
    sh("kubectl scale fleet/probed --replicas=0")
    until("the idle worker is gone", lambda: get("fleet probed")["status"]["replicas"] == 1)
    assert pods("probed") == [busy]
    sh(f"kubectl exec {busy} -- sh -c 'echo idle >/tmp/www/state'")
    until("the last worker is gone", lambda: not pods("probed"))


def test_writing_a_fleet_requires_permission_to_create_pods():
    sh("kubectl create rolebinding guest --clusterrole=evenkeel-edit --user=guest")
    sh("kubectl create rolebinding developer --clusterrole=edit --user=developer")
    create = "kubectl create --dry-run=server -f - 2>&1 --as={} || true"
    manifest = json.dumps(fleet("guest", busybox("true")))
    for user, result in [("guest", "requires permission to create pods"), ("developer", "created")]:
        until(result, lambda user=user, result=result: result in sh(create.format(user), manifest))


def test_operator_has_no_other_permissions():
    account = "--as=system:serviceaccount:default:evenkeel-operator"
    for request in ["create pods -n kube-system", "list secrets", "create secrets", "patch fleets", "create roles"]:
        assert sh(f"kubectl auth can-i {request} {account} || true").strip() == "no", request


def test_upgrade_and_reinstall_keep_workers_and_their_token_key(release):
    apply(fleet("kept", busybox("sleep 3600"), replicas=1))
    sh("kubectl wait fleet/kept --for=condition=Ready --timeout=5m")
    before = pods("kept"), get("secret evenkeel-operator")["data"]
    sh(f"helm upgrade evenkeel {CHART} {release} --set resources.requests.cpu=60m --wait --timeout 5m")
    sh("helm uninstall evenkeel --wait --timeout 5m")
    sh(f"helm install evenkeel {CHART} {release} --wait --timeout 5m")
    assert (pods("kept"), get("secret evenkeel-operator")["data"]) == before
    sh("kubectl delete fleet kept")
