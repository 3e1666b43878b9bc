"""Tests the chart's installation, upgrade, standby, TLS and permissions, and the probe."""

import json
import time

from cluster import (
    RELEASE,
    apply,
    busybox,
    fleet,
    force_delete_fleets,
    get,
    kill_operator,
    leader,
    manifest,
    owners,
    pods,
    sh,
    until,
    wait_for,
)

SERVER = "mkdir /tmp/www; echo idle >/tmp/www/state; exec httpd -f -p 8080 -h /tmp/www"
REPORTER = """while sleep 2; do
  wget -qO- --post-data= --header "Authorization: Bearer $EVENKEEL_EXECUTOR_TOKEN" \
    "$EVENKEEL_URL/v1/executors/$EVENKEEL_EXECUTOR_ID/work?state=idle" | grep -q stop && exit
done"""
CHECK_WEBHOOK = """echo '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "evenkeel-exec-0-0"}}' |
  kubectl create --raw '/api/v1/namespaces/default/pods/evenkeel-exec-0-0/eviction?dryRun=All' -f -"""

PROBE = {"port": 8080, "path": "/state"}


def start_busy_worker(name):
    """Returns the only pod of a new Fleet, whose task lasts until `finish_task`."""
    apply(fleet(name, busybox(SERVER.replace("idle", "busy")), probe=PROBE))
    for condition in ["Ready", "DrainProtection"]:
        wait_for(condition, name)
    until("the worker is busy", lambda: get(f"fleet {name}")["status"]["busyReplicas"] == 1)
    return pods(name)[0]


def finish_task(pod):
    sh(f"kubectl exec {pod} -- sh -c 'echo idle >/tmp/www/state'")


def scrape():
    """Returns the value of each of the leader's series."""
    lines = []

    def read():
        pod = leader()
        (port,) = [port["containerPort"] for port in pod["spec"]["containers"][0]["ports"] if port["name"] == "metrics"]
        lines[:] = sh(f"busybox wget -qO- http://{pod['status']['podIP']}:{port}/metrics || true").splitlines()
        return lines

    # A killed leader's pod keeps its label for a moment.
    until("the leader serves metrics", read, timeout=60)
    samples = (line.rsplit(" ", 1) for line in lines if line and not line.startswith("#"))
    return {series: float(value) for series, value in samples}


def gauge(name, fleet_name):
    """Returns a Fleet's gauge, or 0 if the leader does not serve it."""
    return sum(value for series, value in scrape().items() if series.startswith(name) and f'fleet="{fleet_name}"' in series)


def can_operator(request):
    return sh(f"kubectl auth can-i {request} --as=system:serviceaccount:default:evenkeel-operator || true").strip() == "yes"


def variable(name, fleet_name, namespace="default"):
    """Returns an environment variable of a Fleet's first worker."""
    return sh(f"kubectl exec -n {namespace} {pods(fleet_name, namespace)[0]} -- sh -c 'echo ${name}'").strip()


def report_status(sender, receiver):
    """Returns the HTTP status of a report on the worker of one Fleet, sent with the token of another's worker.

    Each argument is the name and the namespace of a Fleet. The result is `None` while the operator is unreachable.
    """
    url = f"{variable('EVENKEEL_URL', *receiver)}/v1/executors/{variable('EVENKEEL_EXECUTOR_ID', *receiver)}/work?state=idle"
    script = f'wget -SqO- --post-data= --header "Authorization: Bearer $EVENKEEL_EXECUTOR_TOKEN" "{url}" 2>&1 || true'
    output = sh(f"kubectl exec -n {sender[1]} {pods(*sender)[0]} -- sh -c '{script}'")
    return int(output.split("HTTP/1.1 ")[1][:3]) if "HTTP/1.1 " in output else None


def test_helm_waits_for_a_ready_fleet_and_fails_for_a_stalled_one(tmp_path):
    (tmp_path / "templates").mkdir()
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: app, version: 1.0.0}")
    template = tmp_path / "templates/fleet.yaml"
    template.write_text(json.dumps(fleet("app", busybox(REPORTER), replicas=2)))
    sh(f"helm install app {tmp_path} --wait --timeout 5m")
    assert get("fleet app")["status"]["readyReplicas"] == 2
    wait_for("Reporting", "app")
    old = pods("app")

    template.write_text(json.dumps(fleet("app", busybox(REPORTER), replicas=2, roll={"every": "0s"})))
    assert "Fleet/default/app" in sh(f"! helm upgrade app {tmp_path} --wait --timeout 20s 2>&1")
    wait_for("Stalled", "app")
    assert pods("app") == old

    template.write_text(json.dumps(fleet("app", busybox(f"{REPORTER} # version 2"), replicas=2)))
    sh(f"helm upgrade app {tmp_path} --wait --timeout 5m")
    assert len(set(pods("app")) - set(old)) == 2
    sh("helm uninstall app")
    until("the pods are deleted", lambda: not pods("app"))


def test_probed_workers_survive_scale_in_and_a_killed_operator():
    def respond(pod, text):
        sh(f"kubectl exec {pod} -- sh -c 'echo {text} >/tmp/www/state'")

    def busy_replicas():
        return get("fleet probed")["status"]["busyReplicas"]

    apply(fleet("probed", busybox(SERVER), replicas=3, probe=PROBE))
    wait_for("Ready", "probed")
    until("all are seen idle", lambda: busy_replicas() == 0)
    _, busy, unclear = pods("probed")
    respond(unclear, "working")
    respond(busy, "busy")
    until("one is seen busy", busy_replicas)
    # An unexpected response counts at once, and not only when the last `idle` expires after 30 s.
    until("both are seen busy", lambda: busy_replicas() == 2, timeout=20)
    kill_operator()
    sh("kubectl scale fleet/probed --replicas=0")
    until("only the busy workers are left", lambda: pods("probed") == [busy, unclear])
    respond(busy, "idle")
    until("the worker that became idle is gone", lambda: pods("probed") == [unclear])
    respond(unclear, "idle")
    sh("kubectl wait pods -l evenkeel.dev/fleet=probed --for=delete --timeout=5m")


def test_annotating_the_template_restarts_the_workers():
    apply(fleet("restarted", busybox(f"echo hello; {REPORTER}")))
    wait_for("Reporting", "restarted")
    assert "hello" in sh("kubectl logs -l evenkeel.dev/fleet=restarted")
    (old,) = pods("restarted")
    patch = {"spec": {"template": {"metadata": {"annotations": {"restarted": "1"}}}}}
    sh(f"kubectl patch fleet restarted --type=merge -p '{json.dumps(patch)}'")
    wait_for("Ready", "restarted")
    until("only a new worker is left", lambda: len(now := pods("restarted")) == 1 and now != [old])


def test_metrics_name_the_fleet_and_its_namespace():
    apply(fleet("measured", busybox(REPORTER)))
    wait_for("Ready", "measured")
    assert any('fleet="measured"' in series and 'namespace="default"' in series for series in scrape())
    until("the webhook is healthy", lambda: scrape().get("evenkeel_webhook_healthy") == 1, timeout=60)


def test_deleted_fleet_drains_through_a_killed_operator():
    pod = start_busy_worker("deleted")
    assert owners(f"pod {pod}") == ["Fleet", "Lease"]
    sh("kubectl delete fleet deleted --cascade=foreground --timeout=60s")
    kill_operator()
    until("the next leader drains the worker", lambda: gauge("evenkeel_longest_drain_seconds", "deleted") > 5, timeout=90)
    assert pods("deleted") == [pod]
    finish_task(pod)
    sh(f"kubectl wait pod/{pod} lease/evenkeel-deleted --for=delete --timeout=60s")
    until("no alert outlasts the Fleet", lambda: not gauge("evenkeel_longest_drain_seconds", "deleted"), timeout=30)


def test_deleting_its_lease_ends_the_tasks_of_a_deleted_fleet():
    pod = start_busy_worker("forced")
    sh("kubectl delete fleet forced; kubectl delete lease evenkeel-forced")
    sh(f"kubectl wait pod/{pod} --for=delete --timeout=60s")


def test_max_eviction_timeout_ends_a_task_that_delays_an_eviction():
    sh(f"helm upgrade evenkeel {RELEASE} --set maxEvictionTimeout=15s")
    pod = start_busy_worker("evicted")
    began = time.monotonic()
    sh(f"kubectl drain {get(f'pod {pod}')['spec']['nodeName']} --pod-selector=evenkeel.dev/fleet --timeout=90s")
    assert time.monotonic() - began >= 15
    sh("kubectl uncordon -l kubernetes.io/hostname")
    until("an Event names the timeout", lambda: "EvictionTimeout" in sh("kubectl get events"), timeout=30)
    sh(f"helm upgrade evenkeel {RELEASE} --set maxEvictionTimeout=")


def test_event_that_announces_the_loss_of_a_node_ends_its_tasks():
    pod = start_busy_worker("spot")
    node = get(f"pod {pod}")["spec"]["nodeName"]
    apply(manifest("v1", "Event", "notice", reason="SpotInterrupted", involvedObject={"kind": "Node", "name": node}))
    try:
        sh(f"kubectl cordon {node}; kubectl wait pod/{pod} --for=delete --timeout=60s")
    finally:
        sh(f"kubectl delete event notice; kubectl uncordon {node}")


def test_writing_a_fleet_requires_permission_to_create_pods():
    sh("kubectl create rolebinding guest-edit --clusterrole=evenkeel-edit --user=guest")
    sh("kubectl create rolebinding guest-view --clusterrole=view --user=guest")
    sh("kubectl create rolebinding developer --clusterrole=edit --user=developer")

    def expect(result, command, script="true"):
        stdin = json.dumps(fleet("shared", busybox(script), replicas=0))
        until(f"`{command}` prints `{result}`", lambda: result in sh(f"kubectl {command} 2>&1 || true", stdin))

    expect("requires permission to create pods", "create -f - --dry-run=server --as=guest")
    expect("created", "apply -f - --as=developer")
    expect("requires permission to create pods", "apply -f - --dry-run=server --as=guest", script="false")
    # Autoscalers have no permission to create pods either.
    expect("scaled", "scale fleet/shared --replicas=1 --as=guest")


def test_operator_has_no_other_permissions():
    assert can_operator("create pods")
    denied = [
        "create pods -n kube-system",
        "list pods -A",
        "list fleets -A",
        "create pods --subresource=exec",
        "list secrets",
        "create secrets -n kube-system",
        "get secret/other",
        "create fleets",
        "delete fleets",
        "patch validatingwebhookconfiguration/other",
        "create roles",
        "create serviceaccounts",
        "patch nodes",
        "list events -n kube-system",
        "list roles",
        "get role/other",
        "get lease/other -n kube-system",
        "get namespaces",
    ]
    assert [request for request in denied if can_operator(request)] == []


def test_operator_may_write_only_token_secrets():
    def result(command, secret=None):
        options = "--dry-run=server --as=system:serviceaccount:default:evenkeel-operator"
        return sh(f"kubectl {command} {options} 2>&1 || true", json.dumps(secret))

    token = manifest("v1", "Secret", "tasks-exec-1-secret-0", immutable=True)
    token["metadata"]["labels"] = {"evenkeel.dev/fleet": "tasks"}
    other = manifest("v1", "Secret", "database", immutable=True)
    assert "created" in result("create -f -", token)
    assert "may write only" in result("create -f -", other)
    assert "may write only" in result("create -f -", token | {"immutable": False})
    apply(token, other)
    # The response to a patch, even to an empty one, contains the Secret.
    assert "serverside-applied" in result("apply --server-side -f -", token)
    assert "may write only" in result("apply --server-side -f -", other)
    assert "may not delete" in result("delete secret tasks-exec-1-secret-0")
    sh("kubectl delete secret tasks-exec-1-secret-0 database")


def test_upgrade_and_reinstall_keep_workers_and_their_tokens():
    apply(fleet("kept", busybox(REPORTER)))
    wait_for("Reporting", "kept")
    before, kept = pods("kept"), ("kept", "default")
    sh(f"helm upgrade evenkeel {RELEASE} --set resources.requests.cpu=60m")
    until("the upgraded operator accepts the token", lambda: report_status(kept, kept) == 200)
    sh(f"helm upgrade evenkeel {RELEASE} --force-replace --server-side=false")
    until("the replaced operator accepts the token", lambda: report_status(kept, kept) == 200)
    until("the webhook answers", lambda: "reachable" in sh(f"{CHECK_WEBHOOK} 2>&1 || true"))
    sh("helm uninstall evenkeel --wait --timeout 5m")
    assert sh("kubectl get deployments,roles,serviceaccounts -o name").count("evenkeel") == 0
    assert not get("validatingwebhookconfigurations")["items"]
    until("the budgets are deleted", lambda: not get("pdb")["items"], timeout=60)
    until("only the Fleet owns its Lease", lambda: owners("lease evenkeel-kept") == ["Fleet"], timeout=60)
    assert "finalizers" not in get("fleet kept")["metadata"]
    # Other releases still need the roles of the Fleets' users.
    assert get("clusterrole evenkeel-edit")
    sh(f"helm install evenkeel {RELEASE}")
    until("the reinstalled operator accepts the token", lambda: report_status(kept, kept) == 200)
    until("the installation owns the Lease again", lambda: owners("lease evenkeel-kept") == ["Fleet", "Role"])
    until("the webhook answers", lambda: "reachable" in sh(f"{CHECK_WEBHOOK} 2>&1 || true"))
    assert pods("kept") == before


def test_standby_takes_over_and_a_bad_image_changes_nothing():
    sh(f"helm upgrade evenkeel {RELEASE} --set replicas=2")
    apply(fleet("served", busybox(REPORTER)))
    wait_for("Reporting", "served")
    served, before = ("served", "default"), pods("served")
    for _ in range(2):
        first = leader()["metadata"]["name"]
        sh(f"kubectl delete pod {first}")
        until("another operator replies", lambda: report_status(served, served) == 200, timeout=30)
    sh("kubectl rollout status deployment/evenkeel-operator")
    first = leader()["metadata"]["name"]
    sh(f"! helm upgrade evenkeel {RELEASE} --set replicas=2,image=registry.example/missing:1 --timeout 15s")
    assert [report_status(served, served) for _ in range(5)] == [200] * 5
    assert (leader()["metadata"]["name"], pods("served")) == (first, before)
    sh(f"helm upgrade evenkeel {RELEASE} --set replicas=1")


def test_new_workers_report_over_tls_and_old_ones_as_before(tmp_path):
    apply(fleet("plain", busybox(REPORTER)))
    wait_for("Reporting", "plain")
    host = "evenkeel-operator.default.svc"
    sh(f"""cd {tmp_path}
        openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt -subj /CN={host} -addext subjectAltName=DNS:{host}
        kubectl create secret generic operator-tls --from-file=tls.key --from-file=tls.crt --from-file=ca.crt=tls.crt""")
    sh(f"helm upgrade evenkeel {RELEASE} --set tls.secretName=operator-tls,networkPolicy.enabled=true")
    until("the old worker's report is accepted", lambda: report_status(("plain", "default"), ("plain", "default")) == 200)
    apply(fleet("secure", busybox("sleep 3600")))
    wait_for("Ready", "secure")
    url, token = variable("EVENKEEL_URL", "secure"), variable("EVENKEEL_EXECUTOR_TOKEN", "secure")
    assert url.startswith(f"https://{host}:7372/")
    (tmp_path / "ca.crt").write_text(sh(f"kubectl exec {pods('secure')[0]} -- sh -c 'echo \"$EVENKEEL_CA_PEM\"'"))
    address = leader()["status"]["podIP"]
    work = f"{url}/v1/executors/{variable('EVENKEEL_EXECUTOR_ID', 'secure')}/work?state=idle"
    connection = f"--noproxy '*' --cacert {tmp_path}/ca.crt --resolve {host}:7372:{address}"
    sh(f"curl -fsS {connection} -X POST -H 'Authorization: Bearer {token}' '{work}'")
    wait_for("Reporting", "secure")
    # The node enforces no network policies, so this checks only that the policy selects the workers.
    (peer,) = get("networkpolicy evenkeel-operator")["spec"]["ingress"][0]["from"]
    (label,) = [term["key"] for term in peer["podSelector"]["matchExpressions"]]
    assert label in get(f"pod {pods('secure')[0]}")["metadata"]["labels"]
    force_delete_fleets()
    sh(f"helm upgrade evenkeel {RELEASE} --set networkPolicy.enabled=false")


def test_second_release_runs_under_restricted_pod_security():
    sh("kubectl create namespace second; kubectl label namespace second pod-security.kubernetes.io/enforce=restricted")
    sh(f"helm install evenkeel {RELEASE} -n second --set clusterResources=false")
    # Pod Security applies to the pods that the operator creates, and the Fleet's status says so.
    apply(fleet("root", busybox("sleep 3600")), namespace="second")
    until("the pod is rejected", lambda: "PodSecurity" in json.dumps(get("fleet root -n second")["status"].get("conditions")))
    sh("helm uninstall evenkeel -n second --wait --timeout 5m")
    # Without an operator, nothing delays the deletion of a Fleet or of its Lease.
    sh("kubectl -n second delete fleet root --timeout=60s; kubectl -n second wait lease/evenkeel-root --for=delete --timeout=60s")
    assert get("clusterrole evenkeel-edit")


def test_namespace_with_its_own_operator_can_be_deleted():
    sh(f"helm install evenkeel {RELEASE} -n third --create-namespace --set clusterResources=false")
    apply(fleet("doomed", busybox(REPORTER)), namespace="third")
    for condition in ["Reporting", "DrainProtection"]:
        wait_for(condition, "doomed", "third")
    sh("kubectl delete namespace third --timeout=5m")
    sh("kubectl delete validatingwebhookconfiguration evenkeel-operator-third")
    sh("kubectl delete role,rolebinding evenkeel-operator-node-events-third")


def test_token_is_valid_only_for_its_own_fleet_in_all_namespaces():
    sh(f"helm upgrade evenkeel {RELEASE} --set allNamespaces=true")
    sh("kubectl create namespace east; kubectl create namespace west")
    fleets = [("workers", "east"), ("others", "east"), ("workers", "west")]
    for name, namespace in [*fleets, ("own", "default")]:
        apply(fleet(name, busybox(REPORTER)), namespace=namespace)
    for name, namespace in fleets:
        wait_for("Reporting", name, namespace)
        wait_for("DrainProtection", name, namespace)
    assert [report_status(fleets[0], receiver) for receiver in fleets] == [200, 401, 401]
    # A pod in the operator's namespace could use its cluster-wide service account.
    wait_for("Stalled", "own")
    assert not pods("own")
    assert not can_operator("get secret/evenkeel-operator -n east")
    force_delete_fleets()
    sh(f"helm upgrade evenkeel {RELEASE} --set allNamespaces=false")
