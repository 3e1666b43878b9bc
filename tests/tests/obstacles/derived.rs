//! The timer is derived from a pod that the policies admit.

use crate::{TIMEOUT, kit};
use evenkeel::{GroupSpec, PodTemplate, Shutdown};
use evenkeel_tests::{
    compliant,
    end_to_end::{TestEnv, permissions, wait_until},
};
use serde_json::json;
use std::sync::Arc;

pub async fn one_rejected_group_blocks_no_other(env: &mut TestEnv) {
    let fleet = env.fleet("mixed").await;
    let file = json!({"fleet": "mixed", "cluster": "kube", "config": {"engine": "none"}, "groups": {
        "a": {"target": 1, "image": "elsewhere/worker:1"},
        "b": {"target": 1, "template": compliant::template("main", "worker:1")},
    }});
    let file = fleet.write("fleet.yaml", &file.to_string());
    let output = kit::validate(&fleet, &file, env.kubeconfig())
        .run(TIMEOUT)
        .await;
    let text = output.errors();
    assert_eq!(output.code(), Some(1), "{text}");
    let [error] = kit::errors(&text)[..] else {
        panic!("{text}");
    };
    assert!(
        error.starts_with("group a: ") && error.contains("images must come from"),
        "{text}"
    );

    let mut run = fleet.run(&file).start();
    wait_until("group b has its pod", TIMEOUT, async || {
        fleet.pods().await.len() == 1
    })
    .await;
    let timers = env.admin.timers("mixed").await;
    let template = &timers[0]["spec"]["template"];
    assert_eq!(
        template["spec"]["containers"][0]["image"],
        "registry.example/worker:1"
    );
    assert!(template["metadata"]["labels"]["evenkeel.dev/fleet"].is_null());
    run.kill().await;
}

pub async fn first_group_arrives_late(env: &mut TestEnv) {
    let fleet = env.fleet("late").await;
    // The audit log has all of this user's requests.
    let rules = permissions().as_array().expect("rules").clone();
    let kubeconfig = kit::grant(env, &fleet, rules).await;
    let cluster = Arc::new(fleet.cluster(&kubeconfig).await);
    let mut running = evenkeel::Fleet::builder("late")
        .start(cluster)
        .expect("started");
    wait_until("the placeholder is refused", TIMEOUT, async || {
        let mut audit = env.plane.audit().into_iter();
        audit.any(|it| it.namespace() == "late" && it.resource() == "jobs" && it.code() == 422)
    })
    .await;
    let template = PodTemplate::from_value(compliant::template("main", "worker:1"));
    let spec = GroupSpec::new(template.expect("valid")).target(1);
    running.handle.set_group("workers", spec).expect("running");
    wait_until("there are a pod and a timer", TIMEOUT, async || {
        fleet.pods().await.len() == 1 && env.admin.timers("late").await.len() == 1
    })
    .await;
    running.handle.shutdown(Shutdown::Delete).expect("running");
    running.finished().await.expect("a clean end");
}
