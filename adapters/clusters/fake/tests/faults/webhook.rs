//! A mutating webhook.

use super::super::kit::*;
use evenkeel_api::{
    labels,
    pod::{OwnerReference, Pod},
};
use evenkeel_core::observed::Outcome;
use evenkeel_fake::{Quota, Sidecar, Webhook};
use evenkeel_port::ListParams;
use std::{collections::BTreeMap, sync::Arc};

fn containers(pod: &Pod) -> Vec<&str> {
    let all = pod.spec.containers.iter();
    all.map(|container| &*container.name).collect()
}

#[test]
fn webhook_mutates_every_created_pod() {
    let mut world = world();
    world.add_owner("mesh");
    let owner = OwnerReference {
        api_version: "v1".into(),
        kind: "ConfigMap".into(),
        name: "mesh".into(),
        uid: "mesh".into(),
    };
    world.set_webhook(Some(Webhook {
        sidecar: Some(Sidecar {
            name: "istio-proxy".into(),
            first: true,
            ..Sidecar::default()
        }),
        labels: BTreeMap::from([("mesh".into(), "on".into())]),
        annotations: BTreeMap::from([("sidecar.istio.io/status".into(), "injected".into())]),
        owner: Some(owner.clone()),
    }));
    let created = world.submit(FLEET, &create_request("a"));
    assert!(matches!(created, Outcome::Done { .. }));
    let pod = Arc::clone(world.pod("a").expect("created"));
    assert_eq!(containers(&pod), ["istio-proxy", "main"]);
    assert_eq!(pod.metadata.labels["mesh"], "on");
    assert_eq!(pod.metadata.labels[labels::FLEET], FLEET);
    let status = &pod.metadata.annotations["sidecar.istio.io/status"];
    assert_eq!(status, "injected");
    assert_eq!(pod.metadata.owner_references, [owner]);
    advance_ms(&mut world, 10_000);
    assert_eq!(phase(&world, "a"), "Running");
    let listing = world
        .list_pods(FLEET, ListParams::default())
        .expect("listed");
    assert_eq!(
        listing.pods.len(),
        1,
        "the pod still has the fleet's labels"
    );
    world.set_webhook(None);
    let plain = create(&mut world, "b");
    assert_eq!(containers(&plain), ["main"]);
}

#[test]
fn webhook_additions_are_validated() {
    let mut world = world();
    world.set_webhook(Some(Webhook::with_sidecar("Not A Name")));
    let refused = world
        .create_as_other_client(&manifest("a"))
        .expect_err("422");
    assert_eq!((refused.code, &*refused.reason), (422, "Invalid"));
    world.set_webhook(Some(Webhook::with_sidecar("main")));
    let pod = create(&mut world, "a");
    assert_eq!(
        containers(&pod),
        ["main"],
        "a container with that name already exists"
    );
    // A memory quota requires every container to have a memory request.
    world.set_webhook(Some(Webhook::with_sidecar("istio-proxy")));
    world.set_quota(Some(Quota {
        name: "mem".into(),
        memory: Some(1 << 40),
        ..Quota::default()
    }));
    let text = r#"{"metadata": {"name": "b"}, "spec": {"containers": [
        {"name": "main", "image": "i", "resources": {"requests": {"memory": "1Gi"}}}]}}"#;
    let refused = world.create_as_other_client(text).expect_err("403");
    let message = r#"pods "b" is forbidden: failed quota: mem: must specify requests.memory for: istio-proxy"#;
    assert_eq!((refused.code, &*refused.message), (403, message));
}
