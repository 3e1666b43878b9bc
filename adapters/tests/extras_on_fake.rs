//! Volume claims and in-place resizes on the fake cluster, through the runtime (CLAIM, SIZE).

use crate::on_fake::{at_target, healthy_cluster, no_engine, shut_down, template_of};
use evenkeel::{
    Event, Fleet, FleetBuilder, PodTemplate, Running, StartError,
    core::{
        ExecutorId,
        config::{Claims, GroupConfig, Resize},
        input::{DesiredChange, DesiredGroup, Shutdown},
        output::Notice,
        plan::{Finding, Unmet},
    },
    fake::{FakeCluster, Kind, Quota, Verb},
    runtime::GroupError,
    template::ClaimPathError,
};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc, time::Duration};
use tokio::time::timeout;

const GI: u64 = 1 << 30;

fn template(container: Value) -> PodTemplate {
    let mut main = json!({"name": "main", "image": "worker:1"});
    for (key, value) in container.as_object().expect("a map") {
        main[key] = value.clone();
    }
    template_of(json!({"containers": [main]}))
}

fn with_claims() -> GroupConfig {
    GroupConfig {
        claims: Some(Claims {
            bytes: 10 * GI,
            class: None,
            reuse: true,
            wait: false,
        }),
        ..evenkeel::defaults::group()
    }
}

fn fleet(target: u64) -> FleetBuilder {
    let builder = Fleet::builder("demo").config(no_engine());
    builder.group("a", target, template(json!({})))
}

/// Starts a fleet of `target` executors with claims.
fn start_with_claims(cluster: &FakeCluster, target: u64) -> Running {
    let builder = fleet(target).group_config("a", with_claims());
    builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts")
}

/// Returns the claim that each pod mounts, in pod order.
fn mounted_claims(cluster: &FakeCluster) -> Vec<String> {
    cluster.world(|world| {
        let volumes = world.pods().flat_map(|pod| &pod.spec.volumes);
        let claims = volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref());
        claims.map(|claim| claim.claim_name.clone()).collect()
    })
}

fn claims(cluster: &FakeCluster) -> BTreeSet<String> {
    cluster.world(|world| {
        world
            .claims()
            .map(|claim| claim.metadata.name.clone())
            .collect()
    })
}

#[tokio::test(start_paused = true)]
async fn claims_outlive_executors_and_are_deleted_with_fleet() {
    let cluster = healthy_cluster();
    let mut running = start_with_claims(&cluster, 5);
    at_target(&running).await;
    let first: BTreeSet<String> = mounted_claims(&cluster).into_iter().collect();
    assert_eq!(first.len(), 5);
    assert_eq!(claims(&cluster), first);
    // Two executors die, and their replacements reuse the claims.
    for name in ["demo-exec-1-2", "demo-exec-1-4"] {
        cluster
            .world(|world| world.kill_container(name, 1, None))
            .expect("the container is running");
    }
    let grown = running.handle.wait_until(|status| !status.at_target);
    grown.await.expect("the status changes");
    at_target(&running).await;
    assert_eq!(
        mounted_claims(&cluster)
            .into_iter()
            .collect::<BTreeSet<_>>(),
        first
    );
    shut_down(&mut running, Shutdown::Delete).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert!(claims(&cluster).is_empty());
}

#[tokio::test(start_paused = true)]
async fn next_controller_reuses_existing_claims() {
    let cluster = healthy_cluster();
    let mut running = start_with_claims(&cluster, 3);
    at_target(&running).await;
    let retained = claims(&cluster);
    shut_down(&mut running, Shutdown::Leave).await;
    assert_eq!(claims(&cluster), retained);
    // All executors are deleted while no controller runs. Their claims remain.
    cluster.world(|world| {
        for sequence in 1..=3 {
            let name = format!("demo-exec-1-{sequence}");
            world
                .delete_as_other_client(&name)
                .expect("the object exists");
        }
    });
    tokio::time::sleep(Duration::from_secs(60)).await;
    let running = start_with_claims(&cluster, 3);
    at_target(&running).await;
    assert_eq!(claims(&cluster), retained);
    assert_eq!(
        mounted_claims(&cluster)
            .into_iter()
            .collect::<BTreeSet<_>>(),
        retained
    );
}

#[tokio::test(start_paused = true)]
async fn foreign_claim_is_left_alone() {
    let cluster = healthy_cluster();
    let foreign = json!({
        "metadata": {"name": "demo-claim-1-1"},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
    });
    cluster
        .world(|world| world.api("somebody").create_claim(&foreign.to_string()))
        .expect("created");
    let mut running = start_with_claims(&cluster, 2);
    at_target(&running).await;
    let expected = ["demo-claim-1-2", "demo-claim-1-3"].map(str::to_owned);
    assert_eq!(mounted_claims(&cluster), expected);
    shut_down(&mut running, Shutdown::Delete).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(claims(&cluster), ["demo-claim-1-1".to_owned()].into());
}

#[tokio::test(start_paused = true)]
async fn fleet_without_claims_makes_no_claim_requests() {
    let cluster = healthy_cluster();
    cluster.world(|world| {
        for verb in [Verb::List, Verb::Create, Verb::Get, Verb::Delete] {
            world.deny(Kind::Claims, verb);
        }
    });
    let mut running = fleet(3)
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts");
    at_target(&running).await;
    shut_down(&mut running, Shutdown::Delete).await;
    let requested_claims = cluster.world(|world| {
        let mut audit = world.audit().iter();
        audit.any(|entry| entry.kind == Kind::Claims)
    });
    assert!(!requested_claims);
}

#[tokio::test(start_paused = true)]
async fn claim_quota_holds_group_until_raised() {
    let cluster = healthy_cluster();
    let quota = |claims| {
        cluster.world(|world| {
            world.set_quota(Some(Quota {
                name: "few".into(),
                claims: Some(claims),
                ..Quota::default()
            }));
        });
    };
    quota(1);
    let running = start_with_claims(&cluster, 3);
    let held_up = running.handle.wait_until(|status| {
        let group = status.groups.get("a");
        group.is_some_and(|group| group.serving == 1 && group.unmet.contains_key(&Unmet::Quota))
    });
    let held_up = timeout(Duration::from_secs(600), held_up).await;
    held_up
        .expect("no timeout")
        .expect("the group is held by the quota");
    quota(3);
    at_target(&running).await;
    assert_eq!(claims(&cluster).len(), 3);
}

#[test]
fn invalid_claim_path_is_rejected_at_start() {
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let _inside = runtime.enter();
    let refused = |builder: FleetBuilder| match builder.start(Arc::new(healthy_cluster())) {
        Err(StartError::Group(GroupError::ClaimPath(group, error))) if *group == *"a" => error,
        other => panic!("{other:?}"),
    };
    let builder = || Fleet::builder("demo").group_config("a", with_claims());
    assert_eq!(
        refused(
            fleet(1)
                .group_config("a", with_claims())
                .claim_path("a", "data")
        ),
        ClaimPathError::NotAbsolute("data".into())
    );
    let mounts = json!({"volumeMounts": [{"name": "v", "mountPath": "/data"}]});
    let taken = refused(builder().group("a", 1, template(mounts.clone())));
    assert!(matches!(taken, ClaimPathError::Taken { .. }), "{taken}");
    let elsewhere = builder()
        .group("a", 1, template(mounts))
        .claim_path("a", "/scratch");
    assert!(elsewhere.start(Arc::new(healthy_cluster())).is_ok());
    // Without claims, the mount path is not validated.
    assert!(
        fleet(1)
            .claim_path("a", "data")
            .start(Arc::new(healthy_cluster()))
            .is_ok()
    );
}

/// Starts a fleet whose executors must register, and get 50% more memory at 90% usage.
fn start_resizable(cluster: &FakeCluster) -> Running {
    start_resizable_with_request(cluster, "4Gi")
}

/// Like `start_resizable`, with the given memory request. The limit is 4 GiB.
fn start_resizable_with_request(cluster: &FakeCluster, request: &str) -> Running {
    let requests = json!({"cpu": "1", "memory": request});
    let resources = json!({"requests": requests, "limits": {"memory": "4Gi"}});
    let mut roll = evenkeel::defaults::group().roll;
    roll.on_change = false;
    let group = GroupConfig {
        roll,
        resize: Some(Resize {
            threshold: 90,
            percent: 50,
            max: Some(8 * GI),
        }),
        ..evenkeel::defaults::group()
    };
    Fleet::builder("demo")
        .group("a", 2, template(json!({"resources": resources})))
        .group_config("a", group)
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts")
}

async fn register_both(running: &mut Running) {
    for _ in 0..2 {
        loop {
            let event = running.events.recv().await.expect("the fleet is running");
            if let Event::Notice(Notice::Started { executor, .. }) = event {
                running
                    .handle
                    .registered(executor)
                    .expect("the fleet is running");
                break;
            }
        }
    }
    at_target(running).await;
}

/// Reports that the first executor uses `bytes` of memory, then waits a minute.
async fn report_memory(running: &Running, bytes: u64) {
    let bytes = i64::try_from(bytes).expect("it fits");
    let result = running
        .handle
        .metric(ExecutorId::new(1, 1), "memory", bytes);
    result.expect("the fleet is running");
    tokio::time::sleep(Duration::from_secs(60)).await;
}

fn limit(cluster: &FakeCluster, sequence: u32) -> String {
    let name = format!("demo-exec-1-{sequence}");
    cluster.world(|world| {
        let pod = world.pod(&name).expect("the object exists");
        let resources = pod.status.container_statuses[0].resources.as_ref();
        resources.expect("the status has resources").limits["memory"].clone()
    })
}

#[tokio::test(start_paused = true)]
async fn executor_low_on_memory_is_resized_in_place() {
    let cluster = healthy_cluster();
    let mut running = start_resizable(&cluster);
    register_both(&mut running).await;
    for (used, expected) in [
        (3 * GI, "4Gi"),
        (4 * GI, "6Gi"),
        // The same usage again is below the threshold of the new limit.
        (4 * GI, "6Gi"),
        (6 * GI, "8Gi"),
        (8 * GI, "8Gi"),
    ] {
        report_memory(&running, used).await;
        assert_eq!(limit(&cluster, 1), expected, "at {used}");
    }
    assert_eq!(limit(&cluster, 2), "4Gi");
    assert_eq!(running.handle.calls()["patch"], 2);
    let restarts = cluster.world(|world| world.pods().count());
    assert_eq!(restarts, 2, "no executor was replaced");
}

/// The API server rejects a resize that changes a pod's QoS class.
#[tokio::test(start_paused = true)]
async fn outdated_executor_is_resized_from_its_own_resources() {
    let cluster = healthy_cluster();
    let mut first = start_resizable(&cluster);
    register_both(&mut first).await;
    shut_down(&mut first, Shutdown::Leave).await;
    let mut running = start_resizable_with_request(&cluster, "2Gi");
    register_both(&mut running).await;
    report_memory(&running, 4 * GI).await;
    assert_eq!(limit(&cluster, 1), "6Gi");
}

#[tokio::test(start_paused = true)]
async fn forbidden_resize_is_not_retried() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.deny(Kind::PodResize, Verb::Patch));
    let mut running = start_resizable(&cluster);
    register_both(&mut running).await;
    for _ in 0..5 {
        report_memory(&running, 4 * GI).await;
    }
    assert_eq!(running.handle.calls()["patch"], 1);
    let mut raised = Vec::new();
    while let Some(event) = running.events.try_recv() {
        if let Event::Notice(Notice::Raised(finding)) = event {
            raised.push(finding);
        }
    }
    assert!(
        matches!(raised.as_slice(), [Finding::Refused { verb, .. }] if **verb == *"patch"),
        "{raised:?}"
    );
    let status = running.handle.status().borrow().clone();
    assert!(status.at_target);
}

#[tokio::test(start_paused = true)]
async fn removing_group_deletes_its_claims() {
    let cluster = healthy_cluster();
    let builder = fleet(2).group_config("b", with_claims());
    let template_hash = {
        let mut templates = evenkeel::template::Templates::new();
        templates.insert("b", template(json!({})))
    };
    let running = builder
        .group("b", 2, template(json!({})))
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts");
    at_target(&running).await;
    assert_eq!(claims(&cluster).len(), 2);
    // Scaling down keeps the claims for future executors.
    let fewer = DesiredGroup {
        target: 0,
        maximum: None,
        template: template_hash,
    };
    let change = |change| running.handle.update(change).expect("the fleet is running");
    change(DesiredChange {
        groups: [("b".into(), fewer)].into(),
        ..DesiredChange::default()
    });
    tokio::time::sleep(Duration::from_secs(120)).await;
    assert_eq!(claims(&cluster).len(), 2);
    running
        .handle
        .remove_group("b")
        .expect("the fleet is running");
    tokio::time::sleep(Duration::from_secs(120)).await;
    assert!(claims(&cluster).is_empty());
}
