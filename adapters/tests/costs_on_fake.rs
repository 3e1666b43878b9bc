//! Resource increases after an executor runs out of memory or disk (MORE), and idle fleets (COST),
//! on the fake cluster.

use crate::on_fake::{at_target, healthy_cluster, no_engine, shut_down, template_of};
use evenkeel::{
    Diagnostic, Event, Fleet, PodTemplate, Running,
    core::{
        Span,
        config::{GroupConfig, ResourceIncrease},
        ends::examples,
        input::Shutdown,
        output::Notice,
        plan::Unmet,
    },
    fake::{Exit, FakeCluster},
};
use serde_json::json;
use std::{sync::Arc, time::Duration};

fn template() -> PodTemplate {
    let memory = json!({"memory": "4Gi"});
    let resources = json!({"requests": memory, "limits": memory});
    template_of(json!({"containers": [{"name": "main", "image": "i", "resources": resources}]}))
}

fn start_with_more_memory(cluster: &FakeCluster) -> Running {
    let group = GroupConfig {
        more_memory: Some(ResourceIncrease {
            percent: 150,
            max: 8 << 30,
        }),
        ..evenkeel::defaults::group()
    };
    let builder = Fleet::builder("demo").config(no_engine());
    let builder = builder.group("a", 2, template()).group_config("a", group);
    builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts")
}

async fn wait_for_replacement(running: &Running) {
    let gone = running.handle.wait_until(|status| !status.at_target);
    gone.await.expect("the status changes");
    at_target(running).await;
}

fn memory(cluster: &FakeCluster, name: &str) -> [String; 2] {
    cluster.world(|world| {
        let pod = world.pod(name).expect("the object exists");
        let resources = &pod.spec.containers[0].resources;
        [&resources.requests, &resources.limits].map(|side| side["memory"].clone())
    })
}

#[tokio::test(start_paused = true)]
async fn oom_replacement_gets_more_memory_across_controller_restarts() {
    let cluster = healthy_cluster();
    let mut running = start_with_more_memory(&cluster);
    at_target(&running).await;
    cluster
        .world(|world| world.end_container("demo-exec-1-1", &Exit::out_of_memory()))
        .expect("the container is running");
    wait_for_replacement(&running).await;
    assert_eq!(memory(&cluster, "demo-exec-1-3"), ["6Gi", "6Gi"]);
    assert_eq!(memory(&cluster, "demo-exec-1-2"), ["4Gi", "4Gi"]);
    let warned = std::iter::from_fn(|| running.events.try_recv()).any(|event| {
        matches!(event.diagnostic(), Some(Diagnostic::ResourcesChanged { grant, .. }) if grant.memory == Some(6 << 30))
            && matches!(event, Event::Trouble(warning) if warning.to_string().contains("get 6Gi of memory"))
    });
    assert!(warned, "the engine is notified");
    let snapshot = running
        .handle
        .snapshot()
        .await
        .expect("the fleet is running");
    let state = snapshot.executor("1-3".parse().expect("an id"));
    assert_eq!(state.and_then(|state| state.memory()), Some(6 << 30));
    tokio::time::sleep(Duration::from_secs(10)).await;
    shut_down(&mut running, Shutdown::Leave).await;
    let running = start_with_more_memory(&cluster);
    at_target(&running).await;
    cluster
        .world(|world| world.kill_container("demo-exec-1-2", 1, None))
        .expect("the container is running");
    wait_for_replacement(&running).await;
    assert_eq!(memory(&cluster, "demo-exec-2-1"), ["6Gi", "6Gi"]);
}

#[tokio::test(start_paused = true)]
async fn disk_is_not_increased_beyond_maximum() {
    let cluster = healthy_cluster();
    let scratch = json!({"name": "scratch", "emptyDir": {"sizeLimit": "1Gi"}});
    let template =
        template_of(json!({"containers": [{"name": "main", "image": "i"}], "volumes": [scratch]}));
    let (percent, max) = (150, 1 << 30);
    let group = GroupConfig {
        more_disk: Some(ResourceIncrease { percent, max }),
        ..evenkeel::defaults::group()
    };
    let builder = Fleet::builder("demo").config(no_engine());
    let builder = builder.group("a", 1, template).group_config("a", group);
    let mut running = builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts");
    at_target(&running).await;
    let ends = examples().find(|(_, it)| it.message.is_some_and(|it| it.contains("\"scratch\"")));
    let (_, example) = ends.expect("an end");
    let ended = cluster.world(|world| world.end_as("demo-exec-1-1", example));
    ended.expect("the container is running");
    wait_for_replacement(&running).await;
    let snapshot = running
        .handle
        .snapshot()
        .await
        .expect("the fleet is running");
    let state = snapshot.executor("1-2".parse().expect("an id"));
    assert_eq!(state.map(|state| state.grant().disk), Some(None));
    shut_down(&mut running, Shutdown::Delete).await;
}

/// Acts as the engine until group `a` has `executors` executors: reports started ones as registered
/// and idle, and completes drains.
async fn run_engine_until(running: &mut Running, executors: u64) {
    loop {
        let status = running.handle.status().borrow().clone();
        let group = status.groups.get("a");
        let count = group.map_or(0, |group| group.by_class.values().sum());
        let ready = group.is_some_and(|group| group.serving == executors);
        if count == executors && ready {
            return;
        }
        match running.events.recv().await.expect("the fleet is running") {
            Event::Notice(Notice::Started { executor, .. }) => {
                running
                    .handle
                    .registered(executor)
                    .expect("the fleet is running");
                running
                    .handle
                    .idle(executor, 0)
                    .expect("the fleet is running");
            }
            Event::Notice(Notice::Drain { executor, .. }) => {
                running
                    .handle
                    .drained(executor)
                    .expect("the fleet is running");
            }
            _ => {}
        }
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn idle_fleet_suspends_until_scaled_and_reports_cost() {
    let cluster = healthy_cluster();
    let mut config = evenkeel::defaults::config();
    config.costs.max_idle = Some(Span::seconds(1800));
    let group = GroupConfig {
        price: Some(500_000),
        ..evenkeel::defaults::group()
    };
    let builder = Fleet::builder("demo").config(config);
    let builder = builder.group("a", 2, template()).group_config("a", group);
    let mut running = builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts");
    run_engine_until(&mut running, 2).await;
    run_engine_until(&mut running, 0).await;
    assert_eq!(cluster.world(|world| world.pods().count()), 0);
    let status = running.handle.fleet_status().await;
    let message = &status.groups["a"].unmet[&Unmet::Suspended].says[0].says;
    assert!(message.contains("max_idle"), "{message}");
    let spent = status.groups["a"].spent.expect("the group has a price");
    let (seconds, cost) = (spent.executor_seconds, spent.cost);
    assert!((3600..3700).contains(&seconds), "{seconds}");
    assert!(
        cost.is_some_and(|cost| (0.5..0.515).contains(&cost)),
        "{cost:?}"
    );
    assert_eq!(status.spent.map(|total| total.until), Some(None));
    running.handle.scale("a", 3).expect("the fleet is running");
    run_engine_until(&mut running, 3).await;
}
