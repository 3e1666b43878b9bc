//! The keys of `config`.

use super::{
    group::GroupKeys,
    keys::keys,
    values::{
        Amount, Bound, Duration, OrNever, Share, at_least_one, drain_timeout, keyword_or_map,
        number, stands_for, switch,
    },
};
use evenkeel_api::owner::Owner;
use evenkeel_core::{
    Config, Group, Span,
    config::{AvoidNodes, DeleteBudget, EngineMode, FailurePolicy, IdlePolicy, Ramp},
    defaults,
    input::Shutdown,
};
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;

keys! {
    /// The keys of a fleet file's `config` section. Omitted keys have their defaults. Later
    /// versions may add fields, so start from [`Default`] to build one by hand.
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    #[serde(default, deny_unknown_fields, expecting = "a map of the fleet's keys, such as {max_failures: 100}")]
    ConfigKeys for Config = defaults::config(), at "config." {
        /// Whether executors register with an engine. With `none`, running executors count as
        /// registered and are not drained.
        engine: EngineMode => engine | "FAIL-2, SHRINK-2" | "`registering` or `none`" | "`registering`" | "none",
        /// How creates are throttled: by API server responses, or at a fixed rate.
        ramp: RampKey => growing.ramp | "GROW-4" | "`adaptive`, or a map `{fixed: {size, every}}`" | "`adaptive`" | "{fixed: {size: 5, every: 1s}}",
        /// Maximum creates in flight. Other writes have an equal limit.
        #[serde(alias = "max_in_flight", deserialize_with = "at_least_one")]
        max_concurrent_creates: u32 => growing.max_in_flight | "GROW-4" | "a whole number, at least 1" | "`128`" | "64",
        /// Timeout of each API request.
        request_timeout: Duration => growing.request_timeout | "GROW-4" | "a duration, not 0" | "`30s`" | "20s",
        /// Maximum delay before a failed request or watch is retried. A Retry-After header takes
        /// precedence.
        api_retry_max: Duration => growing.api_retry_max | "SEE-4, GROW-4" | "a duration, at least 1s" | "`1m`" | "5s",
        /// Maximum executors that are requested, created or pending.
        max_pending: Bound => growing.max_pending | "GROW-2" | "BOUND" | "`none`" | "50",
        /// Whether the fleet's `max_pending` includes pods that wait for a scheduling gate.
        max_pending_counts_queued: bool => growing.max_pending_counts_queued | "GROW-2" | "SWITCH" | "`false`" | "true",
        /// Maximum executors, including terminating ones.
        max_executors: Bound => growing.max_executors | "GROW-2" | "BOUND" | "`none`" | "1000",
        /// A scheduled pod that neither runs nor registers within this time is a startup failure.
        start_timeout: OrNever => growing.start_timeout | "GROW-6" | "a duration, not 0, or `never`" | "`10m`" | "15m",
        /// Replaces `start_timeout` during an image pull, if longer.
        image_pull_timeout: OrNever => growing.image_pull_timeout | "GROW-6" | "OR_NEVER" | "`1h`" | "2h",
        /// A running executor that doesn't register within this time is a startup failure. Ignored
        /// with `engine: none`.
        register_timeout: OrNever => growing.register_timeout | "GROW-6" | "a duration, not 0, or `never`" | "`10m`" | "5m",
        /// An image pull or container creation error lasting this long is a startup failure.
        #[serde(alias = "image_pull_patience")]
        container_error_timeout: OrNever => growing.image_pull_patience | "GROW-6" | "OR_NEVER" | "`2m`" | "5m",
        /// Whether `container_error_timeout` also applies to InvalidImageName and ErrImageNeverPull.
        tolerate_invalid_images: bool => growing.tolerate_invalid_images | "GROW-6" | "SWITCH" | "`false`" | "true",
        /// `never` lets executors start on nodes where others keep failing.
        avoid_nodes: AvoidNodesKey => growing.avoid_nodes | "GROW-7" | "`never`" | "such nodes are avoided" | "never",
        /// Node exclusions are lifted once they have left a pod unschedulable for this long.
        avoided_node_timeout: OrNever => growing.avoided_node_timeout | "GROW-7" | "OR_NEVER" | "`5s`" | "3m",
        /// Exit codes that mean the application's own error, and don't count against a node.
        application_exit_codes: Vec<i32> => growing.application_exit_codes | "GROW-7" | "a list of whole numbers" | "`[]`" | "[52]",
        /// Scale-down deletes no pending pod younger than this, unless it is queued or `engine` is `none`.
        pending_protection: Duration => shrinking.pending_protection | "SHRINK-1" | "DURATION" | "`60s`" | "30s",
        /// Whether Cluster Autoscaler and Karpenter may evict only idle executors.
        protect_busy: bool => shrinking.protect_busy | "SPOT" | "SWITCH" | "`false`" | "true",
        /// An executor is deleted after draining for this long, unless `busy_timeout` applies. With
        /// `auto`, that is 5 minutes, but a busy executor has no limit.
        #[serde(deserialize_with = "drain_timeout")]
        drain_timeout: Duration => shrinking.drain_timeout | "SHRINK-2" | "a duration, `auto` or `never`" | "`auto`" | "10m",
        /// Rate limit for deletions during scale-down.
        max_deletes: MaxDeletes => shrinking.max_deletes | "SHRINK-5" | "a map `{size, every}`, or `none`" | "`none`" | "{size: 10, every: 1m}",
        /// If a pod list lacks this fraction of at least 10 executors, a relist must confirm it.
        suspicious_loss: Share => shrinking.suspicious_loss | "SHRINK-5" | "a share from 0.01 to 1, or `never`" | "`0.5`" | "0.8",
        /// Whether finished pods are kept, with the label `evenkeel.dev/finished=true`.
        keep_finished: bool => ending.keep_finished | "END-2" | "SWITCH" | "`false`" | "true",
        /// Whether a failed sidecar fails its pod.
        check_all_containers: bool => seeing.check_all_containers | "SEE-1" | "SWITCH" | "`false`" | "true",
        /// The container whose exit ends the executor.
        main_container: Option<String> | "SEE-1" | "TEXT" | "the template's own annotation, else its first container" | "executor",
        /// A write not observed within this time is reported as stuck and no longer awaited.
        stuck_after: Duration => ending.stuck_after | "SEE-5" | "a duration, not 0" | "`5m`" | "10m",
        /// A pod that exceeds its grace period by this long is reported lost.
        overdue_after: Duration => ending.overdue_after | "END-1" | "DURATION" | "`60s`" | "30s",
        /// A registered executor whose pod doesn't appear within this time is lost.
        #[serde(alias = "missing_tolerance")]
        missing_pod_timeout: Duration => ending.missing_tolerance | "END-3" | "DURATION" | "`30s`" | "1m",
        /// Failures allowed within `failure_window` before `on_max_failures` applies.
        #[serde(deserialize_with = "number")]
        max_failures: Option<u64> => failing.max_failures | "FAIL-1" | "NUMBER" | "max(3, 2 × the sum of the groups' `maximum`)" | "100",
        /// `halt` stops creates until the engine resumes; `back_off` retries the failing group one
        /// executor at a time. `auto` halts only if `max_failures` is set, or no executor has ever worked.
        on_max_failures: FailurePolicy => failing.on_max_failures | "FAIL-1" | "`auto`, `halt` or `back_off`" | "`auto`" | "back_off",
        /// How long a failure counts toward `max_failures`.
        failure_window: OrNever => failing.failure_window | "FAIL-1" | "a duration, not 0, or `never`" | "`1h`" | "30m",
        /// With `engine: none`, an executor is healthy after running this long.
        healthy_after: Duration => failing.healthy_after | "FAIL-2" | "DURATION" | "`10s`" | "30s",
        /// Number of startup failures within `backoff_window` that triggers a group's backoff.
        #[serde(deserialize_with = "at_least_one")]
        backoff_after: u32 => failing.backoff_after | "FAIL-2" | "a whole number, at least 1" | "`2`" | "5",
        /// How long a startup failure counts toward `backoff_after`.
        backoff_window: Duration => failing.backoff_window | "FAIL-2" | "a duration, not 0" | "`10m`" | "5m",
        /// Initial backoff delay; doubles with each attempt.
        backoff_first: Duration => failing.backoff_first | "FAIL-2" | "a duration, not 0" | "`30s`" | "10s",
        /// Maximum backoff delay.
        backoff_max: Duration => failing.backoff_max | "FAIL-2" | "DURATION" | "`5m`" | "10m",
        /// Executors that repeatedly exit with 0 sooner are replaced with increasing delays, and a
        /// probe that fails sooner does not reset a backoff's delay. Use `never` if each runs one
        /// short task.
        short_life: OrNever => failing.short_life | "FAIL-2" | "OR_NEVER" | "`1m`" | "never",
        /// Initial retry delay after a full quota or another hold; doubles each time.
        quota_retry: Duration => failing.quota_retry | "FAIL-3" | "a duration, not 0" | "`10s`" | "5s",
        /// Maximum retry delay after a full quota or another hold.
        quota_retry_max: Duration => failing.quota_retry_max | "FAIL-3" | "DURATION" | "`2m`" | "5m",
        /// Retries of a rejected create, one per second, before rejections count as failures. With
        /// `none`, they never count.
        rejection_retries: Bound => failing.rejection_retries | "FAIL-3" | "BOUND" | "`10`" | "60",
        /// How long all executors may be idle before `on_max_idle` applies.
        max_idle: OrNever => costs.max_idle | "COST" | "a duration, not 0, or `never`" | "`never`" | "30m",
        /// Suspend the fleet until a target changes, or end it according to `shutdown`.
        on_max_idle: OnMaxIdle | "COST" | "`suspend` or `shutdown`" | "`suspend`" | "shutdown",
        /// Total executor running time after which creates stop.
        max_executor_hours: Amount | "COST" | "a number, or `none`" | "`none`" | "100",
        /// Total cost, based on `price`, after which creates stop.
        max_cost: Amount => costs.max_cost | "COST" | "a number, or `none`" | "`none`" | "50",
        /// A watch without events for this long is restarted.
        #[serde(alias = "watch_silence")]
        watch_idle_timeout: Duration => seeing.watch_silence | "SEE-4" | "a duration, not 0; under 75s, healthy watches restart too" | "`90s`" | "2m",
        /// How often pods are relisted, in case an event was lost. Deleted pods' ids are kept until
        /// then.
        relist_every: OrNever => seeing.relist_every | "SEE-4" | "a duration, not 0, or `never`" | "`5m`" | "10m",
        /// Whether the driver must hold the fleet's Lease. `off` requires `cluster: fake`.
        #[serde(deserialize_with = "switch")]
        lease: bool = true | "LIVE-1" | "`on` or `off`" | "`on`" | "off",
        /// The Lease expires unless renewed within this time. The driver renews it three times as
        /// often.
        lease_duration: Duration => living.lease_duration | "LIVE-1" | "a duration: whole seconds, from 5s to 24h" | "`15s`" | "30s",
        /// With `cluster: kube`, a local file that replaces the Lease. Safe only if every driver of
        /// the fleet uses the same file.
        lease_file: Option<String> | "LIVE-1" | "an absolute path" | "a Lease in the cluster" | "/var/lib/app/lease.json",
        /// Whether Kubernetes Events are written, and read to explain stuck pods.
        #[serde(deserialize_with = "switch")]
        events: bool = true | "" | "`on` or `off`" | "`on`" | "off",
        /// Whether pods with unknown fields are rejected. With `false`, the API server drops such
        /// fields.
        strict_fields: bool = true | "" | "SWITCH" | "`true`" | "false",
        /// With `cluster: kube`, the grace period of the driver's own deletions. Evictions keep the
        /// pod's period.
        delete_grace_period: Option<Duration> | "END-1" | "a duration, rounded down to at least 1s" | "the pod's own period" | "30s",
        /// Pods are named this text followed by the executor's number.
        pod_name_prefix: Option<String> | "GROW-3" | "the start of a pod name, at most 243 characters" | "pods are named `FLEET-exec-ID`" | "shop-worker-",
        /// An object in the same namespace whose deletion garbage-collects the executors.
        #[serde(deserialize_with = "owner")]
        owner: Option<Owner> | "LIVE-3" | "`driver`, `none`, or a map `{kind, name}`" | "an owner that ends with the driver, or `none` with `shutdown: leave`" | "{kind: Deployment, name: engine}",
    }
}

impl ConfigKeys {
    /// Returns the core's [`Config`] for these keys, the given groups and the random `seed`.
    #[must_use]
    pub fn config(&self, groups: &BTreeMap<Group, GroupKeys>, seed: u64) -> Config {
        let groups = groups.iter();
        let groups = groups.map(|(name, keys)| (name.clone(), keys.config()));
        let mut config = Config {
            seed,
            groups: groups.collect(),
            ..self.settings()
        };
        if self.on_max_idle == OnMaxIdle::Shutdown {
            // The caller replaces this shutdown mode with the file's `shutdown` key.
            config.costs.on_max_idle = IdlePolicy::End(Shutdown::Delete);
        }
        // `max_executor_hours` is stored in millionths of an hour, each of which is 3.6 ms.
        let time = |hours| Span(hours / 10 * 36 + hours % 10 * 36 / 10);
        config.costs.max_time = self.max_executor_hours.0.map(time);
        config
    }
}

/// COST: what happens to a fleet whose executors have all been idle for `max_idle`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OnMaxIdle {
    /// The fleet is suspended until a target changes.
    #[default]
    Suspend,
    /// The fleet shuts down according to the file's `shutdown` key.
    Shutdown,
}

/// GROW-4: how the creation of executors is throttled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RampKey {
    /// An adaptive concurrency limit that grows with each success and halves when the API server is
    /// overloaded or fails.
    #[default]
    #[serde(alias = "governed")]
    Adaptive,
    /// At most `size` creates per group in each interval of `every`.
    Fixed(FixedRamp),
}

/// GROW-4: a fixed number of creates per interval and group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map such as {size: 5, every: 1s}")]
pub struct FixedRamp {
    /// Maximum number of creates in each interval. At least 1.
    #[serde(deserialize_with = "at_least_one")]
    pub size: u32,
    /// Length of the interval. Must not be 0.
    pub every: Duration,
}

impl From<Ramp> for RampKey {
    fn from(ramp: Ramp) -> Self {
        match ramp {
            Ramp::Governed => Self::Adaptive,
            Ramp::Fixed { size, every } => Self::Fixed(FixedRamp {
                size,
                every: Duration(every),
            }),
        }
    }
}

impl From<RampKey> for Ramp {
    fn from(key: RampKey) -> Self {
        match key {
            RampKey::Adaptive => Self::Governed,
            RampKey::Fixed(FixedRamp { size, every }) => Self::Fixed {
                size,
                every: every.0,
            },
        }
    }
}

/// SHRINK-5: the rate limit for deleting excess executors. `None` is written as `none` and means no
/// limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MaxDeletes(pub Option<DeleteBudget>);

impl<'de> Deserialize<'de> for MaxDeletes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let none = |text: &str| (text == "none").then_some(Self(None));
        let expects = "a map such as {size: 10, every: 1m}, or none";
        keyword_or_map(deserializer, expects, none, |keys: BudgetKeys| {
            Self(Some(DeleteBudget {
                size: keys.size,
                every: keys.every.0,
            }))
        })
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map such as {size: 10, every: 1m}")]
struct BudgetKeys {
    #[serde(deserialize_with = "at_least_one")]
    size: u32,
    every: Duration,
}

/// GROW-7: when to exclude a node on which executors fail. `None` is written as `never`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AvoidNodesKey(pub Option<AvoidNodes>);

stands_for!(MaxDeletes: Option<DeleteBudget>, AvoidNodesKey: Option<AvoidNodes>);

impl<'de> Deserialize<'de> for AvoidNodesKey {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let never = |text: &str| (text == "never").then_some(Self(None));
        let expects =
            "a map such as {failures: 3, window: 10m, duration: 30m, max_nodes: 3}, or never";
        keyword_or_map(deserializer, expects, never, |keys: AvoidNodesKeys| {
            Self(Some(AvoidNodes {
                after: keys.failures,
                within: keys.window.0,
                lasts: keys.duration.0,
                most: keys.max_nodes,
            }))
        })
    }
}

#[derive(Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map such as {failures: 3, window: 10m, duration: 30m, max_nodes: 3}"
)]
struct AvoidNodesKeys {
    #[serde(alias = "after", deserialize_with = "at_least_one")]
    failures: u32,
    #[serde(alias = "within")]
    window: Duration,
    #[serde(alias = "lasts")]
    duration: Duration,
    #[serde(alias = "most", deserialize_with = "at_least_one")]
    max_nodes: u32,
}

impl Default for AvoidNodesKeys {
    fn default() -> Self {
        let default = defaults::avoid_nodes();
        Self {
            failures: default.after,
            window: Duration(default.within),
            duration: Duration(default.lasts),
            max_nodes: default.most,
        }
    }
}

/// LIVE-3: deserializes the owner with which Kubernetes garbage-collects the executors.
fn owner<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Owner>, D::Error> {
    let keyword = |text: &str| match text {
        "driver" => Some(Owner::Driver),
        "none" => Some(Owner::None),
        _ => None,
    };
    let expects = "driver, none, or a map such as {kind: Deployment, name: engine}";
    let object = |object: OwnerObject| Owner::Object {
        api_version: object.api_version,
        kind: object.kind,
        name: object.name,
    };
    keyword_or_map(deserializer, expects, keyword, object).map(Some)
}

#[derive(Deserialize)]
#[serde(
    deny_unknown_fields,
    expecting = "a map such as {kind: Deployment, name: engine}"
)]
struct OwnerObject {
    #[serde(default)]
    api_version: Option<String>,
    kind: String,
    name: String,
}
