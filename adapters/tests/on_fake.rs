//! Shared helpers for fleet tests on the fake cluster: a fault-free cluster, simple pods, and
//! starting and stopping a fleet.

use evenkeel::{
    Event, Fleet, Notice, PodTemplate, Running,
    core::{Config, Status, config::EngineMode, input::Shutdown},
    fake::{FakeCluster, World, WorldConfig},
};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

pub fn healthy_cluster() -> FakeCluster {
    FakeCluster::new(World::new(WorldConfig::default()), "demo")
}

/// Returns a pod spec with one container.
pub fn worker() -> Value {
    json!({"containers": [{"name": "main", "image": "worker:1"}]})
}

pub fn template_of(spec: Value) -> PodTemplate {
    PodTemplate::from_value(json!({ "spec": spec })).expect("a valid template")
}

pub fn template() -> PodTemplate {
    template_of(worker())
}

/// Returns the default config without an engine, so executors need not register.
pub fn no_engine() -> Config {
    Config {
        engine: EngineMode::None,
        ..evenkeel::defaults::config()
    }
}

/// Starts a fleet of simple pods with the given target for each group.
pub fn start(cluster: &FakeCluster, config: Config, targets: &[(&str, u64)]) -> Running {
    let mut builder = Fleet::builder("demo").config(config);
    for (group, target) in targets {
        builder = builder.group(*group, *target, template());
    }
    builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts")
}

pub async fn at_target(fleet: &Running) -> Arc<Status> {
    let reached = fleet.handle.wait_until_at_target();
    let reached = tokio::time::timeout(Duration::from_secs(600), reached).await;
    reached
        .expect("no timeout")
        .expect("the fleet reaches its target")
}

/// Acts as an engine without tasks for `seconds`, and returns the events of that time.
pub async fn serve(fleet: &mut Running, seconds: u64) -> Vec<Event> {
    let mut events = Vec::new();
    let engine = async {
        while let Some(event) = fleet.events.recv().await {
            let reported = match &event {
                Event::Notice(Notice::Started { executor, .. }) => {
                    fleet.handle.registered(*executor)
                }
                Event::Notice(Notice::Drain { executor, .. }) => fleet.handle.drained(*executor),
                _ => Ok(()),
            };
            reported.expect("the fleet is running");
            events.push(event);
        }
    };
    let _ = tokio::time::timeout(Duration::from_secs(seconds), engine).await;
    events
}

pub async fn shut_down(fleet: &mut Running, mode: Shutdown) {
    fleet.handle.shutdown(mode).expect("the fleet is running");
    fleet.finished().await.expect("a clean shutdown");
}
