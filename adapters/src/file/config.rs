//! The keys of `config`.

use super::{
    group::GroupKeys,
    keys::keys,
    values::{
        Amount, Bound, Duration, OrNever, Share, at_least_one, keyword_or_map, number, stands_for,
        switch,
    },
};
use crate::{api::owner::Owner, defaults};
use evenkeel_core::{
    Config, Group, Span,
    config::{AtRest, AvoidNodes, DeleteBudget, EngineMode, Ramp, TooMany},
    input::Shutdown,
};
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;

keys! {
    /// The keys of a fleet file's `config`, each with its default where it is not given. New ones come with new versions: to build
    /// one by hand, begin with [`Default`].
    #[derive(Clone, Debug, PartialEq, Deserialize)]
    #[serde(default, deny_unknown_fields, expecting = "a map of the fleet's keys, as {max_failures: 100}")]
    ConfigKeys for Config = defaults::config(), at "config." {
        /// Whether executors register with an engine. With `none`, running ones count as registered, and are deleted without a drain.
        engine: EngineMode => engine | "FAIL-2, SHRINK-2" | "`registering` or `none`" | "`registering`" | "none",
        /// What limits creates: how the API server answers, or a fixed number.
        ramp: RampKey => growing.ramp | "GROW-4" | "`governed`, or a map `{fixed: {size, every}}`" | "`governed`" | "{fixed: {size: 5, every: 1s}}",
        /// The most creates without an answer. Other writes may have as many.
        #[serde(rename = "max_concurrent_creates", alias = "max_in_flight", deserialize_with = "at_least_one")]
        max_in_flight: u32 => growing.max_in_flight | "GROW-4" | "a whole number, at least 1" | "`128`" | "64",
        /// The time limit of each request.
        request_timeout: Duration => growing.request_timeout | "GROW-4" | "a duration, not 0" | "`30s`" | "20s",
        /// The most executors that are requested, created or pending.
        max_pending: Bound => growing.max_pending | "GROW-2" | "BOUND" | "`none`" | "50",
        /// The most executors, including those that leave.
        max_executors: Bound => growing.max_executors | "GROW-2" | "BOUND" | "`none`" | "1000",
        /// A pod that has a node, but neither runs nor registers for this long, is a startup failure.
        start_timeout: OrNever => growing.start_timeout | "GROW-6" | "a duration, not 0, or `never`" | "`10m`" | "15m",
        /// Replaces `start_timeout` while an image is pulled, if longer.
        image_pull_timeout: OrNever => growing.image_pull_timeout | "GROW-6" | "OR_NEVER" | "`1h`" | "2h",
        /// An executor that runs unregistered for this long is a startup failure; never with `engine: none`.
        register_timeout: OrNever => growing.register_timeout | "GROW-6" | "a duration, not 0, or `never`" | "`10m`" | "5m",
        /// A pod whose image can't be pulled, or whose containers can't be created, is a startup failure after this.
        #[serde(rename = "container_error_timeout", alias = "image_pull_patience")]
        image_pull_patience: OrNever => growing.image_pull_patience | "GROW-6" | "OR_NEVER" | "`2m`" | "5m",
        /// When a node on which executors keep failing gets no new ones.
        avoid_nodes: AvoidNodesKey => growing.avoid_nodes | "GROW-7" | "a map, or `never`" | "" | "",
        /// A lower target deletes no pod younger than this.
        pending_protection: Duration => shrinking.pending_protection | "SHRINK-1" | "DURATION" | "`60s`" | "30s",
        /// Whether the Cluster Autoscaler and Karpenter are told to keep the nodes of busy executors.
        protect_busy: bool => shrinking.protect_busy | "SPOT" | "SWITCH" | "`false`" | "true",
        /// An executor is deleted after draining for this long.
        drain_timeout: Duration => shrinking.drain_timeout | "SHRINK-2" | "DURATION" | "`5m`" | "10m",
        /// Limits how fast a lower target deletes executors.
        max_deletes: MaxDeletes => shrinking.max_deletes | "SHRINK-5" | "a map `{size, every}`, or `none`" | "`none`" | "{size: 10, every: 1m}",
        /// If a listing lacks this share of at least 10 executors, a second one decides.
        suspicious_loss: Share => shrinking.suspicious_loss | "SHRINK-5" | "a share from 0.01 to 1, or `never`" | "`0.5`" | "0.8",
        /// Whether finished pods are kept, with the label `evenkeel.dev/finished=true`.
        keep_finished: bool => ending.keep_finished | "END-2" | "SWITCH" | "`false`" | "true",
        /// Whether a sidecar that fails makes its pod failed.
        check_all_containers: bool => seeing.check_all_containers | "SEE-1" | "SWITCH" | "`false`" | "true",
        /// The container whose end is the executor's.
        main_container: Option<String> | "SEE-1" | "TEXT" | "the template's own annotation, else its first container" | "executor",
        /// A change that doesn't show for this long is a finding, and no longer waited for.
        stuck_after: Duration => ending.stuck_after | "SEE-5" | "a duration, not 0" | "`5m`" | "10m",
        /// A pod that exceeds its grace period by this is reported lost.
        overdue_after: Duration => ending.overdue_after | "END-1" | "DURATION" | "`60s`" | "30s",
        /// An executor without a pod is lost this long after it registered.
        #[serde(rename = "missing_pod_timeout", alias = "missing_tolerance")]
        missing_tolerance: Duration => ending.missing_tolerance | "END-3" | "DURATION" | "`30s`" | "1m",
        /// More failures within `failure_window` halt the fleet, or make it back off.
        #[serde(deserialize_with = "number")]
        max_failures: Option<u64> => failing.max_failures | "FAIL-1" | "NUMBER" | "max(3, 2 × the sum of the groups' `maximum`)" | "100",
        /// `halt` creates nothing until the engine resumes; with `back_off` the failing group tries one executor at a time.
        on_max_failures: TooMany => failing.on_max_failures | "FAIL-1" | "`halt` or `back_off`" | "`halt`" | "back_off",
        /// Failures are forgotten after this.
        failure_window: OrNever => failing.failure_window | "FAIL-1" | "a duration, not 0, or `never`" | "`1h`" | "30m",
        /// With `engine: none`, an executor has started well after running for this long.
        healthy_after: Duration => failing.healthy_after | "FAIL-2" | "DURATION" | "`10s`" | "30s",
        /// So many startup failures within `backoff_window` make their group back off.
        #[serde(deserialize_with = "at_least_one")]
        backoff_after: u32 => failing.backoff_after | "FAIL-2" | "a whole number, at least 1" | "`2`" | "5",
        /// Startup failures are forgotten after this.
        backoff_window: Duration => failing.backoff_window | "FAIL-2" | "a duration, not 0" | "`10m`" | "5m",
        /// The wait before the first attempt in a backoff; it doubles each time.
        backoff_first: Duration => failing.backoff_first | "FAIL-2" | "a duration, not 0" | "`30s`" | "10s",
        /// The longest wait in a backoff.
        backoff_max: Duration => failing.backoff_max | "FAIL-2" | "DURATION" | "`5m`" | "10m",
        /// Executors that repeatedly end with 0 sooner than this are replaced more and more slowly. Use `never` if each does one short task.
        short_life: OrNever => failing.short_life | "FAIL-2" | "OR_NEVER" | "`1m`" | "never",
        /// The wait after a full quota; it doubles each time.
        quota_retry: Duration => failing.quota_retry | "FAIL-3" | "a duration, not 0" | "`10s`" | "5s",
        /// The longest wait after a full quota.
        quota_retry_max: Duration => failing.quota_retry_max | "FAIL-3" | "DURATION" | "`2m`" | "5m",
        /// After nobody had work for this long, the fleet is suspended until a target changes, or ends.
        max_idle: OrNever => costs.max_idle | "COST" | "a duration, not 0, or `never`" | "`never`" | "30m",
        /// Which of both; it ends as the file's `shutdown` says.
        on_max_idle: OnMaxIdle | "COST" | "`suspend` or `shutdown`" | "`suspend`" | "shutdown",
        /// How long executors may run, added up, before no more are made.
        max_executor_hours: Amount | "COST" | "a number, or `none`" | "`none`" | "100",
        /// What they may cost, by `price`, before no more are made.
        max_cost: Amount => costs.max_cost | "COST" | "a number, or `none`" | "`none`" | "50",
        /// A watch that is silent for this long is replaced.
        #[serde(rename = "watch_idle_timeout", alias = "watch_silence")]
        watch_silence: Duration => seeing.watch_silence | "SEE-4" | "a duration; under 75s good watches are replaced too" | "`90s`" | "2m",
        /// How often all pods are listed, in case an event was lost. Until then, the ids of deleted pods are kept.
        relist_every: OrNever => seeing.relist_every | "SEE-4" | "a duration, not 0, or `never`" | "`5m`" | "10m",
        /// Whether the driver needs the fleet's Lease to act. `off` is only for the fake cluster.
        #[serde(deserialize_with = "switch")]
        lease: bool = true | "LIVE-1" | "`on` or `off`" | "`on`" | "off",
        /// A Lease that isn't renewed for this long is free. It is renewed every third of that.
        lease_duration: Duration => living.lease_duration | "LIVE-1" | "a duration: whole seconds, from 5s to 24h" | "`15s`" | "30s",
        /// The object in the same namespace with which Kubernetes deletes the executors.
        #[serde(deserialize_with = "owner")]
        owner: Option<Owner> | "LIVE-3" | "`driver`, `none`, or a map `{kind, name}`" | "`driver`, the pod that this runs in, where there is one; else `none`" | "{kind: Deployment, name: engine}",
    }
}

impl ConfigKeys {
    /// What the core takes, with the settings of these groups.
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
            // How is for the file to say.
            config.costs.on_max_idle = AtRest::End(Shutdown::Delete);
        }
        // A millionth of an hour is 3.6 ms.
        let time = |hours| Span(hours / 10 * 36 + hours % 10 * 36 / 10);
        config.costs.max_time = self.max_executor_hours.0.map(time);
        config
    }
}

/// COST: what becomes of a fleet in which nobody has work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OnMaxIdle {
    /// It is suspended, until a target changes.
    #[default]
    Suspend,
    /// It ends, as the file's `shutdown` says.
    Shutdown,
}

/// GROW-4: what bounds creates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RampKey {
    /// A window that grows with each success and halves on trouble.
    #[default]
    #[serde(rename = "adaptive", alias = "governed")]
    Governed,
    /// At most `size` creates per `every` and group.
    Fixed(FixedRamp),
}

/// GROW-4: a fixed number per interval and group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map, as {size: 5, every: 1s}")]
pub struct FixedRamp {
    /// At most so many creates… At least 1.
    #[serde(deserialize_with = "at_least_one")]
    pub size: u32,
    /// …in each such interval. Not 0.
    pub every: Duration,
}

impl From<Ramp> for RampKey {
    fn from(ramp: Ramp) -> Self {
        match ramp {
            Ramp::Governed => Self::Governed,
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
            RampKey::Governed => Self::Governed,
            RampKey::Fixed(FixedRamp { size, every }) => Self::Fixed {
                size,
                every: every.0,
            },
        }
    }
}

/// SHRINK-5: what an excess may take, or `none` (None).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MaxDeletes(pub Option<DeleteBudget>);

impl<'de> Deserialize<'de> for MaxDeletes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let none = |text: &str| (text == "none").then_some(Self(None));
        let expects = "a map, as {size: 10, every: 1m}, or none";
        keyword_or_map(deserializer, expects, none, |keys: BudgetKeys| {
            Self(Some(DeleteBudget {
                size: keys.size,
                every: keys.every.0,
            }))
        })
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a map, as {size: 10, every: 1m}")]
struct BudgetKeys {
    #[serde(deserialize_with = "at_least_one")]
    size: u32,
    every: Duration,
}

/// GROW-7: when a node is left out, or `never` (None).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AvoidNodesKey(pub Option<AvoidNodes>);

stands_for!(MaxDeletes: Option<DeleteBudget>, AvoidNodesKey: Option<AvoidNodes>);

impl<'de> Deserialize<'de> for AvoidNodesKey {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let never = |text: &str| (text == "never").then_some(Self(None));
        let expects = "a map, as {failures: 3, window: 10m, duration: 30m, max_nodes: 3}, or never";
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
    expecting = "a map, as {failures: 3, window: 10m, duration: 30m, max_nodes: 3}"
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

/// LIVE-3: what the executors are collected with.
fn owner<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Owner>, D::Error> {
    let keyword = |text: &str| match text {
        "driver" => Some(Owner::Driver),
        "none" => Some(Owner::None),
        _ => None,
    };
    let expects = "driver, none, or a map, as {kind: Deployment, name: engine}";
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
    expecting = "a map, as {kind: Deployment, name: engine}"
)]
struct OwnerObject {
    #[serde(default)]
    api_version: Option<String>,
    kind: String,
    name: String,
}
