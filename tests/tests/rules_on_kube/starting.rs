//! GROW-6 and SEE-1, with the test acting as the kubelet.

use crate::{TIMEOUT, config, fleet_builder, manually_scheduled_pod, pod_name, template};
use evenkeel::core::{
    ExecutorId, Span,
    input::Shutdown,
    output::{Cause, Notice},
    plan::Unmet,
};
use evenkeel_tests::{
    end_to_end::{Fleet, TestEnv, wait_until},
    engine::Engine,
};
use serde_json::{Value, json};

/// Creates a cordoned node that only the test manages, and that gets only the pods that the test
/// binds to it.
pub(crate) async fn create_manual_node(env: &TestEnv, name: &str) {
    env.admin.create_node(name, json!({})).await;
    let cordoned = json!({"spec": {"unschedulable": true}});
    let path = format!("/api/v1/nodes/{name}");
    env.admin.merge(&path, &cordoned).await.expect("cordoned");
}

async fn get_pod(env: &TestEnv, fleet: &Fleet, pod: &str) -> Option<Value> {
    let path = format!("{}/{pod}", fleet.pods_path());
    env.admin.get(&path).await.ok()
}

async fn bind_when_created(env: &TestEnv, fleet: &Fleet, pod: &str, node: &str) {
    wait_until("the pod exists", TIMEOUT, async || {
        get_pod(env, fleet, pod).await.is_some()
    })
    .await;
    env.admin.bind(&fleet.name, pod, node).await.expect("bound");
}

/// Waits until the pod is terminating, then removes it as its kubelet would.
async fn finish_deletion(env: &TestEnv, fleet: &Fleet, pod: &str) {
    wait_until("the pod is terminating", TIMEOUT, async || {
        let current = get_pod(env, fleet, pod).await;
        current.is_none_or(|pod| pod["metadata"]["deletionTimestamp"].is_string())
    })
    .await;
    // The pod may already be gone: an unscheduled pod is removed immediately.
    let _ = env.admin.force_delete(&fleet.name, pod).await;
}

/// A failing image pull is tolerated for `image_pull_patience`, and then reported with the
/// kubelet's reason.
pub async fn image_never_pulls(env: &mut TestEnv) {
    create_manual_node(env, "hand-image").await;
    let fleet = env.fleet("image").await;
    let mut config = config();
    config.growing.image_pull_patience = Some(Span::seconds(3));
    config.failing.backoff_first = Span::seconds(600);
    config.failing.backoff_max = Span::seconds(600);
    let builder =
        fleet_builder(&fleet, config).group("workers", 1, template(manually_scheduled_pod()));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    // The third pod is requested along with the second one's deletion, and a failure only counts
    // once that delete has a response.
    for sequence in [1, 2, 3] {
        let pod = pod_name(&fleet, sequence);
        bind_when_created(env, &fleet, &pod, "hand-image").await;
        for reason in ["ErrImagePull", "ImagePullBackOff"] {
            let updated = env.admin.set_waiting(&fleet.name, &pod, reason).await;
            updated.expect("the status is updated");
        }
        let current = get_pod(env, &fleet, &pod)
            .await
            .expect("the pod survives until the pull timeout");
        assert_eq!(current["metadata"]["deletionTimestamp"], Value::Null);
        finish_deletion(env, &fleet, &pod).await;
    }
    let failed = Cause::StartFailed {
        reason: "ImagePullBackOff".into(),
    };
    let all = [1, 2, 3].map(|sequence| (ExecutorId::new(1, sequence), failed.clone()));
    engine
        .wait_until(
            "all losses are reported and the group backs off",
            TIMEOUT,
            |engine| engine.lost() == all && engine.unmet("workers", Unmet::BackingOff) == 1,
        )
        .await;
    let backs_off = |notice: &Notice| matches!(notice, Notice::Backoff { until: Some(_), .. });
    assert!(engine.notices().iter().any(backs_off));
    assert_eq!(fleet.pods().await, Vec::<String>::new());
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}

/// With `check_all_containers`, a failed sidecar terminates its executor even though the main
/// container keeps running.
pub async fn sidecar_failed(env: &mut TestEnv) {
    create_manual_node(env, "hand-sidecar").await;
    let fleet = env.fleet("sidecar").await;
    let mut pod = manually_scheduled_pod();
    let sidecar = json!({"name": "logs", "image": "registry.example/logs:1"});
    let containers = pod["spec"]["containers"].as_array_mut();
    containers.expect("a list").push(sidecar);
    let mut config = config();
    config.seeing.check_all_containers = true;
    let builder = fleet_builder(&fleet, config).group("workers", 1, template(pod));
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    let first = pod_name(&fleet, 1);
    bind_when_created(env, &fleet, &first, "hand-sidecar").await;
    env.admin
        .set_running(&fleet.name, &first)
        .await
        .expect("the status is updated");
    engine.wait_for_target(TIMEOUT).await;

    let status = |name: &str, state: Value| json!({"name": name, "image": "i", "imageID": "", "restartCount": 0, "ready": false, "state": state});
    let running = json!({"running": {"startedAt": "2026-01-01T00:00:00Z"}});
    let ended = json!({"terminated": {"exitCode": 3, "reason": "Error"}});
    let statuses = json!({"containerStatuses": [status("main", running), status("logs", ended)]});
    let patched = env.admin.patch_status(&fleet.name, &first, statuses).await;
    patched.expect("the status is updated");
    finish_deletion(env, &fleet, &first).await;
    let lost = (ExecutorId::new(1, 1), Cause::AppFailed { exit_code: None });
    engine
        .wait_until("the executor is reported as lost once", TIMEOUT, |engine| {
            engine.lost() == [lost.clone()]
        })
        .await;
    let second = pod_name(&fleet, 2);
    bind_when_created(env, &fleet, &second, "hand-sidecar").await;
    env.admin
        .set_running(&fleet.name, &second)
        .await
        .expect("the status is updated");
    engine.wait_for_target(TIMEOUT).await;
    engine
        .handle
        .kill([ExecutorId::new(1, 2)])
        .expect("the fleet is running");
    finish_deletion(env, &fleet, &second).await;
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}
