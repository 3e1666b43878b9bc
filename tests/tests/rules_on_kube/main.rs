//! Tests the decision rules on a real control plane. Fleets run in this process and are checked
//! against the server's state. Run with `cargo test -p evenkeel-tests --test rules_on_kube [--
//! CASE]`.

mod ending;
mod events;
mod extras;
mod metadata;
mod permissions;
mod rejections;
mod removing;
mod rolling;
mod starting;

use evenkeel::{
    Fleet, FleetBuilder, PodTemplate,
    core::{Config, Span},
};
use evenkeel_tests::{
    cases,
    end_to_end::{self, Case, run},
};
use serde_json::{Value, json};
use std::time::Duration;

const CASES: &[(&str, Case)] = cases! {
    rejections: quota_full_and_freed, limit_range, classes_arrive_late, create_forbidden, delete_forbidden, malformed_pods;
    starting: image_never_pulls, sidecar_failed;
    ending: evicted, lost_label, node_deleted, owned_by_a_set, held_by_a_finalizer;
    metadata: labels_replaced, owners_dropped;
    removing: pending_goes_first, shutdown_after_a_crash;
    rolling: new_template;
    permissions: each_permission_needed, owner_forbidden, log_forbidden;
    events: events_of_a_full_quota, events_of_a_lost_watch, events_forbidden;
    extras: claims_are_reused, claims_of_an_owner, memory_grown, memory_not_grown;
};

/// Anything that takes longer than this is hanging, even on a busy two-core machine.
const TIMEOUT: Duration = Duration::from_secs(60);

fn main() {
    run("rules_on_kube", 1, CASES, || {});
}

/// Returns the JSON template of a single-container pod.
fn pod() -> Value {
    let resources = json!({"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"cpu": "100m", "memory": "64Mi"}});
    json!({"spec": {"containers": [{"name": "main", "image": "registry.example/worker:1", "resources": resources}]}})
}

/// Returns a pod template that the scheduler ignores. The test binds the pod and acts as its
/// kubelet.
fn manually_scheduled_pod() -> Value {
    let mut pod = pod();
    pod["spec"]["schedulerName"] = json!("by-hand");
    pod
}

fn template(pod: Value) -> PodTemplate {
    PodTemplate::from_value(pod).expect("a valid template")
}

/// Returns a config with short retry and backoff delays.
fn config() -> Config {
    let mut config = evenkeel::defaults::config();
    config.failing.quota_retry = Span::seconds(1);
    config.failing.quota_retry_max = Span::seconds(2);
    config.failing.backoff_first = Span::seconds(2);
    config.failing.backoff_max = Span::seconds(4);
    config.failing.max_failures = Some(1000);
    config
}

/// Returns a builder for `fleet` with the given config.
fn fleet_builder(fleet_builder: &end_to_end::Fleet, config: Config) -> FleetBuilder {
    Fleet::builder(fleet_builder.name.as_str()).config(config)
}

/// Returns the pod name of executor `1-SEQUENCE`.
fn pod_name(fleet: &end_to_end::Fleet, sequence: u32) -> String {
    let id = evenkeel::core::ExecutorId::new(1, sequence);
    id.pod_name(&fleet.name).to_string()
}
