//! The `blocked` field of a group's status, for fleets on the fake cluster.

use crate::on_fake::{at_target, healthy_cluster, no_engine, start};
use evenkeel::{
    Event, Running,
    core::{Span, output::Notice, plan::Unmet},
    fake::{FakeCluster, Kind, Quota, Verb},
    json,
    status::{Blocked, BlockedReason},
};
use std::time::Duration;
use tokio::time::{sleep, timeout};

async fn blocked(fleet: &Running) -> Option<Blocked> {
    fleet.handle.fleet_status().await.groups["a"]
        .blocked
        .clone()
}

/// Returns the group's block once the fleet has had a few seconds to react.
async fn settled_block(fleet: &Running) -> Blocked {
    sleep(Duration::from_millis(4321)).await;
    blocked(fleet).await.expect("the group is blocked")
}

async fn next_start(fleet: &mut Running) -> String {
    loop {
        let event = timeout(Duration::from_secs(600), fleet.events.recv()).await;
        if let Event::Notice(Notice::Started { executor, .. }) =
            event.expect("no timeout").expect("the fleet is running")
        {
            return executor.pod_name("demo").to_string();
        }
    }
}

fn crash(cluster: &FakeCluster, pod: &str) {
    let _ = cluster.world(|world| world.kill_container(pod, 3, None));
}

fn set_pod_quota(cluster: &FakeCluster, pods: u64) {
    let quota = Quota {
        name: "few".into(),
        pods: Some(pods),
        ..Quota::default()
    };
    cluster.world(|world| world.set_quota(Some(quota)));
}

#[tokio::test(start_paused = true)]
async fn untried_probe_is_distinguished_from_failed_probe() {
    let (cluster, mut config) = (healthy_cluster(), no_engine());
    config.failing.max_failures = Some(100);
    config.failing.backoff_after = 2;
    config.failing.backoff_first = Span(30_000);
    let mut fleet = start(&cluster, config, &[("a", 1)]);
    for _ in 0..2 {
        crash(&cluster, &next_start(&mut fleet).await);
    }
    let mut previous = settled_block(&fleet).await;
    assert_eq!(previous.reason, BlockedReason::Backoff);
    assert_eq!(
        (previous.permanent, previous.failed_probes),
        (false, Some(0))
    );
    assert!(previous.message.contains("exit code 3"), "{previous:?}");

    for probes in 1..=2 {
        let probe = next_start(&mut fleet).await;
        assert_eq!(blocked(&fleet).await, None, "a probe is running");
        crash(&cluster, &probe);
        let block = settled_block(&fleet).await;
        assert_eq!(block.reason, BlockedReason::ProbeFailed);
        assert_eq!(
            (block.permanent, block.failed_probes),
            (false, Some(probes))
        );
        assert!(previous.until <= block.since && block.since < block.until);
        previous = block;
    }

    // A healthy probe ends the backoff, and the next backoff starts without failed probes.
    let probe = next_start(&mut fleet).await;
    at_target(&fleet).await;
    assert_eq!(blocked(&fleet).await, None);
    crash(&cluster, &probe);
    for _ in 0..2 {
        crash(&cluster, &next_start(&mut fleet).await);
    }
    assert_eq!(settled_block(&fleet).await.reason, BlockedReason::Backoff);
    fleet.handle.suspend(true).expect("the fleet is running");
    sleep(Duration::from_secs(1)).await;
    assert_eq!(blocked(&fleet).await, None, "no executor is wanted");
}

#[tokio::test(start_paused = true)]
async fn halt_is_permanent_and_takes_precedence_over_backoff() {
    let (cluster, mut config) = (healthy_cluster(), no_engine());
    config.failing.max_failures = Some(1);
    config.failing.backoff_after = 2;
    let mut fleet = start(&cluster, config, &[("a", 1)]);
    for _ in 0..2 {
        crash(&cluster, &next_start(&mut fleet).await);
    }
    let block = settled_block(&fleet).await;
    assert_eq!(
        (block.reason, block.permanent),
        (BlockedReason::Halted, true)
    );
}

#[tokio::test(start_paused = true)]
async fn missing_create_permission_is_permanent() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.deny(Kind::Pods, Verb::Create));
    let fleet = start(&cluster, no_engine(), &[("a", 3)]);
    let block = settled_block(&fleet).await;
    assert_eq!(block.reason, BlockedReason::PermissionDenied);
    assert!(block.permanent);
    assert!(
        block.message.contains("cannot create resource"),
        "{block:?}"
    );
    cluster.world(|world| world.permit(Kind::Pods, Verb::Create));
    at_target(&fleet).await;
    assert_eq!(blocked(&fleet).await, None);
}

#[tokio::test(start_paused = true)]
async fn missing_list_permission_is_reported_with_its_error() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.deny(Kind::Pods, Verb::List));
    let mut fleet = start(&cluster, no_engine(), &[("a", 3), ("empty", 0)]);
    let block = settled_block(&fleet).await;
    assert_eq!(block.reason, BlockedReason::ListDenied);
    assert!(block.permanent);

    let status = fleet.handle.fleet_status().await;
    assert_eq!(status.groups["empty"].blocked, None);
    let [failing] = &status.failing_operations[..] else {
        panic!("one operation fails: {status:?}");
    };
    assert_eq!(
        (&*failing.operation, &*failing.error),
        ("list", "forbidden")
    );
    assert!(block.message.starts_with(&failing.message), "{block:?}");
    let explanation = &status.groups["a"].unmet[&Unmet::NotSynced].says[0];
    assert_eq!(explanation.says, failing.message);

    let Some(Event::Trouble(warning)) = fleet.events.recv().await else {
        panic!("the first event is a warning");
    };
    let expected = serde_json::json!({
        "trouble": failing.message, "diagnostic": "operation_failed",
        "operation": "list", "error": "forbidden",
    });
    assert_eq!(json::warning(&warning), expected);

    cluster.world(|world| world.permit(Kind::Pods, Verb::List));
    at_target(&fleet).await;
    assert_eq!(fleet.handle.fleet_status().await.failing_operations, []);
}

#[tokio::test(start_paused = true)]
async fn missing_watch_permission_is_a_failing_operation() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.deny(Kind::Pods, Verb::Watch));
    let fleet = start(&cluster, no_engine(), &[("a", 0)]);
    sleep(Duration::from_secs(5)).await;
    let failing = &fleet.handle.fleet_status().await.failing_operations[0];
    assert_eq!(
        (&*failing.operation, &*failing.error),
        ("watch", "forbidden")
    );
}

#[tokio::test(start_paused = true)]
async fn outage_is_not_permanent() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.set_reachable(false));
    let fleet = start(&cluster, no_engine(), &[("a", 1)]);
    let block = settled_block(&fleet).await;
    assert_eq!(block.reason, BlockedReason::ClusterUnavailable);
    assert!(!block.permanent);
    assert!(block.message.contains("unreachable"), "{block:?}");
}

#[tokio::test(start_paused = true)]
async fn quota_blocks_only_a_group_without_pods() {
    let cluster = healthy_cluster();
    set_pod_quota(&cluster, 0);
    let mut fleet = start(&cluster, no_engine(), &[("a", 3)]);
    let block = settled_block(&fleet).await;
    assert_eq!(
        (block.reason, block.permanent),
        (BlockedReason::Quota, false)
    );
    assert!(block.message.contains("few"), "{block:?}");
    set_pod_quota(&cluster, 1);
    next_start(&mut fleet).await;
    assert_eq!(blocked(&fleet).await, None);
}

#[tokio::test(start_paused = true)]
async fn pending_pods_are_not_blocked() {
    let cluster = healthy_cluster();
    cluster.world(|world| world.set_crowded(true));
    let fleet = start(&cluster, no_engine(), &[("a", 3)]);
    for _ in 0..60 {
        assert_eq!(blocked(&fleet).await, None);
        sleep(Duration::from_secs(1)).await;
    }
}
