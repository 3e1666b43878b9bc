"""Upgrades the chart and the operator of version 0.3.0, whose command must be at `EVENKEEL_RELEASED_BIN`."""

import os
import time
from pathlib import Path

from cluster import RELEASE, ROOT, apply, busybox, fleet, get, owners, pods, sh, until, wait_for
from test_chart import CHECK_WEBHOOK, REPORTER, finish_task, report_status, start_busy_worker

COMMIT = "f200a8c4"


def install_released(directory):
    binary = Path(os.environ["EVENKEEL_RELEASED_BIN"])
    kept = "crd,validatingadmissionpolicies,validatingadmissionpolicybindings,clusterroles"
    sh(f"""helm uninstall evenkeel --wait --timeout 5m
        kubectl delete {kept} -l app.kubernetes.io/managed-by=Helm
        git -C {ROOT} archive {COMMIT}:adapters/helm | tar -x -C {directory}
        image registry.example/evenkeel:0 {binary} -- /{binary.name}
        helm install evenkeel {directory} --set image=registry.example/evenkeel:0 --wait --timeout 5m""")


def webhooks():
    return [it["name"] for it in get("validatingwebhookconfiguration evenkeel-operator-default")["webhooks"]]


def test_upgrade_keeps_the_workers_and_leaves_no_finalizer_hook_or_long_lease(tmp_path):
    def workers():
        items = get("pods -l evenkeel.dev/fleet")["items"]
        return {(it["metadata"]["uid"], it["metadata"].get("deletionTimestamp")) for it in items}

    install_released(tmp_path)
    apply(fleet("kept", busybox(REPORTER), replicas=2))
    wait_for("Reporting", "kept")
    wait_for("Ready", "kept")
    busy = start_busy_worker("deleted")
    sh("kubectl delete fleet deleted --wait=false")
    assert get("fleet kept")["metadata"]["finalizers"]
    assert "garbage-collection.evenkeel.dev" in webhooks()
    before = workers()

    sh(f"helm upgrade evenkeel {RELEASE}")
    assert webhooks() == ["evictions.evenkeel.dev"]
    assert not sh("helm get hooks evenkeel").strip()
    until("the finalizer is gone", lambda: "finalizers" not in get("fleet kept")["metadata"], timeout=120)
    sh("kubectl wait fleet/deleted --for=delete --timeout=60s")
    until("the Lease can expire", lambda: get("lease evenkeel-kept")["spec"]["leaseDurationSeconds"] == 60, timeout=60)
    assert owners("lease evenkeel-kept") == ["Fleet", "Role"]
    assert [owners(f"pod {pod}") for pod in pods("kept")] == [["Fleet", "Lease"]] * 2
    until("the webhook answers", lambda: "reachable" in sh(f"{CHECK_WEBHOOK} 2>&1 || true"), timeout=60)
    assert report_status(("kept", "default"), ("kept", "default")) == 200
    time.sleep(40)  # longer than the operator waits for a worker that cannot reach it
    assert workers() == before

    finish_task(busy)
    sh(f"kubectl wait pod/{busy} lease/evenkeel-deleted --for=delete --timeout=60s")
    sh("helm uninstall evenkeel --wait --timeout 5m; kubectl delete fleet kept --timeout=60s")
    left = "kubectl get pods,leases,secrets,poddisruptionbudgets -l 'evenkeel.dev/fleet in (kept,deleted)' -o name"
    until("nothing of the Fleets is left", lambda: not sh(left), timeout=60)
