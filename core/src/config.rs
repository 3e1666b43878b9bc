//! Fleet configuration, with one struct per family of rules.
//!
//! Start from `Config::default()`. docs/reference/config.md lists each key with its
//! [default](crate::defaults). A [`Span`] is a duration in milliseconds.

use crate::{
    input::Shutdown,
    service::Service,
    types::{Group, Name, Span},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The complete configuration of a fleet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Config {
    /// The version of the rules to follow, normally [`Config::RULES_VERSION`]. A flight record
    /// stores it, so that it replays with the rules that it was written under.
    #[serde(default)]
    pub rules_version: u32,
    /// Seed for the jitter of retry delays.
    pub seed: u64,
    /// Whether retry delays are randomized, so that many fleets do not retry at the same time.
    pub jitter: bool,
    /// Whether executors register with an engine.
    pub engine: EngineMode,
    /// List and watch config (SEE).
    pub seeing: WatchConfig,
    /// Scale-up config: limits and timeouts for creating executors (GROW).
    pub growing: ScaleUpConfig,
    /// Scale-down config (SHRINK).
    pub shrinking: ScaleDownConfig,
    /// Handling of finished, stuck and missing pods (END).
    pub ending: TerminationConfig,
    /// Failure budget and backoff config (FAIL).
    pub failing: FailureConfig,
    /// Lease config (LIVE).
    pub living: LeaseConfig,
    /// Limits on idle time and cost (COST).
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub costs: Costs,
    /// Per-group config, by group name.
    pub groups: BTreeMap<Group, GroupConfig>,
    /// Config for groups that are not in `groups`: groups added later, and removed groups that
    /// still have executors.
    pub other_groups: GroupConfig,
}

impl Config {
    /// The current version of the rules.
    pub const RULES_VERSION: u32 = 5;

    /// Returns the config of `group`, or `other_groups` if it has none of its own.
    #[must_use]
    pub fn group(&self, group: &str) -> &GroupConfig {
        self.groups.get(group).unwrap_or(&self.other_groups)
    }

    /// Iterates over the configs in `groups`, followed by `other_groups`.
    pub fn every_group(&self) -> impl Iterator<Item = &GroupConfig> {
        self.groups.values().chain([&self.other_groups])
    }

    /// Returns this config with the settings that cannot change at run time copied from `running`.
    /// A running controller's state was built with those settings, so they must stay the same.
    #[must_use]
    pub fn for_running(mut self, running: &Self) -> Self {
        (self.seed, self.jitter, self.engine) = (running.seed, running.jitter, running.engine);
        self.seeing.check_all_containers = running.seeing.check_all_containers;
        self.shrinking.protect_busy = running.shrinking.protect_busy;
        self.living = running.living.clone();
        self.rules_version = running.rules_version;
        self
    }

    /// Returns the config of the group's workers, or `None` unless they report on themselves (WORK).
    #[must_use]
    pub fn self_reporting(&self, group: &str) -> Option<&SelfReporting> {
        let group = self.group(group);
        let is_possible = self.engine == EngineMode::Registering && !group.pool;
        group.self_reporting.as_ref().filter(|_| is_possible)
    }

    /// Returns the group's config as a service, or `None` unless it is one (SERVICE).
    #[must_use]
    pub fn service(&self, group: &str) -> Option<&Service> {
        self.self_reporting(group)?.service.as_ref()
    }

    /// Whether any group has persistent volume claims (CLAIM).
    #[must_use]
    pub fn uses_claims(&self) -> bool {
        self.every_group().any(|group| group.claims.is_some())
    }

    /// Returns whether giving `group` this config may affect the other groups, because it is the
    /// first or the last with a setting that the rules look for in [every group](Self::every_group).
    pub(crate) fn affects_other_groups(&self, group: &Group, config: &GroupConfig) -> bool {
        let settings: [fn(&GroupConfig) -> bool; 5] = [
            |it| it.claims.is_some(),
            |it| it.consolidate,
            |it| it.fallbacks_urgent_after.is_some(),
            |it| it.more_memory.is_some(),
            |it| it.more_memory_for_all,
        ];
        let before = self.group(group);
        let is_only_one = |has: &fn(&GroupConfig) -> bool| {
            let mut others = self.groups.iter().filter(|(name, _)| *name != group);
            !has(&self.other_groups) && !others.any(|(_, it)| has(it))
        };
        let mut changed = settings.iter().filter(|has| has(before) != has(config));
        changed.any(is_only_one) || before.is_service() || config.is_service()
    }

    /// Returns a copy in which only `groups` have a config of their own.
    pub(crate) fn with_groups(&self, groups: BTreeMap<Group, GroupConfig>) -> Self {
        Self {
            seeing: self.seeing.clone(),
            growing: self.growing.clone(),
            shrinking: self.shrinking.clone(),
            ending: self.ending.clone(),
            failing: self.failing.clone(),
            living: self.living.clone(),
            other_groups: self.other_groups.clone(),
            groups,
            ..*self
        }
    }
}

impl GroupConfig {
    fn is_service(&self) -> bool {
        (self.self_reporting.as_ref()).is_some_and(|it| it.service.is_some())
    }
}

/// Whether executors register with an engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EngineMode {
    /// Executors register with the engine, which reports each registration to the controller.
    Registering,
    /// There is no engine: a running executor counts as registered, and a drain is a delete.
    None,
}

/// List and watch config (SEE).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WatchConfig {
    /// A watch that delivers no event for this long is replaced (SEE-4).
    pub watch_silence: Span,
    /// Interval between periodic relists (SEE-4). `None` disables them.
    pub relist_every: Option<Span>,
    /// Whether a sidecar that exits with a non-zero code marks its pod as *failed* (SEE-1).
    pub check_all_containers: bool,
}

/// Scale-up config: limits and timeouts for creating executors (GROW).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ScaleUpConfig {
    /// How creates are limited (GROW-4).
    pub ramp: Ramp,
    /// Maximum number of concurrent creates (GROW-4). All other actions share a separate limit of
    /// the same size.
    pub max_in_flight: u32,
    /// Time within which the runtime must report the outcome of each action (GROW-4).
    pub request_timeout: Span,
    /// Maximum delay before a failed request is retried (SEE-4, GROW-4). The delay starts at one
    /// second and doubles.
    #[serde(default = "crate::flight::rules::original_api_retry_max")]
    pub api_retry_max: Span,
    /// Maximum number of requested, created or pending executors in the fleet (GROW-2). `None`
    /// means no limit.
    pub max_pending: Option<u64>,
    /// Whether `max_pending` includes executors that wait for a scheduling gate (GROW-2).
    #[serde(default)]
    pub max_pending_counts_queued: bool,
    /// Maximum number of executors in the fleet, including those being removed (GROW-2). `None`
    /// means no limit.
    pub max_executors: Option<u64>,
    /// A scheduled pod that is not running after this long is deleted (GROW-6). `None` disables the
    /// timeout.
    pub start_timeout: Option<Span>,
    /// Replaces `start_timeout`, if longer, while the pod's image is being pulled (GROW-6). `None`
    /// lets a pull take any time.
    pub image_pull_timeout: Option<Span>,
    /// An executor that runs for this long without registering is deleted (GROW-6). `None` disables
    /// the timeout.
    pub register_timeout: Option<Span>,
    /// A pod whose containers cannot be created for this long, for example because of image pull
    /// errors, is deleted (GROW-6). `None` disables the timeout. The fleet file key is
    /// `container_error_timeout`.
    pub image_pull_patience: Option<Span>,
    /// Whether `image_pull_patience` also applies to permanent image errors, which otherwise fail
    /// the start immediately (GROW-6).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub tolerate_invalid_images: bool,
    /// When to exclude a failing node for new executors (GROW-7). `None` never excludes nodes.
    pub avoid_nodes: Option<AvoidNodes>,
    /// If a pod that excludes nodes is unschedulable for this long, the exclusions are lifted and
    /// the pod is replaced (GROW-7). `None` keeps them for their full duration.
    #[serde(default)]
    pub avoided_node_timeout: Option<Span>,
    /// Exit codes that mean the application's own error, and do not count against a node (GROW-7).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub application_exit_codes: Vec<i32>,
}

/// When to exclude a node for new executors (GROW-7).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AvoidNodes {
    /// Number of executors that must fail on the node, or be rejected by it, within the window.
    /// Most other nodes must have fewer than half as many failures.
    pub after: u32,
    /// The window in which failures are counted.
    pub within: Span,
    /// How long the node stays excluded.
    pub lasts: Span,
    /// Maximum number of nodes that are excluded at the same time.
    pub most: u32,
}

/// How the rate of creates is limited (GROW-4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ramp {
    /// An adaptive concurrency limit that grows with each success and halves on throttling, server
    /// errors and timeouts.
    Governed,
    /// A fixed number of creates per interval for each group.
    Fixed {
        /// Maximum number of creates per interval.
        size: u32,
        /// The length of the interval.
        every: Span,
    },
}

/// Scale-down config (SHRINK).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ScaleDownConfig {
    /// Pending executors younger than this are not deleted by a scale-down, unless there is no
    /// engine (SHRINK-1).
    pub pending_protection: Span,
    /// Whether busy executors get the annotations that stop cluster autoscalers from removing their
    /// nodes (SPOT). The runtime sets the annotations.
    #[serde(default)]
    pub protect_busy: bool,
    /// Maximum duration of a drain (SHRINK-2). [`Span::NEVER`] means no limit. With the default,
    /// [`Span::AUTO`], there is no limit for a busy executor, and one of 5 minutes for any other.
    pub drain_timeout: Span,
    /// Rate limit for deleting excess executors (SHRINK-5). `None` means no limit.
    pub max_deletes: Option<DeleteBudget>,
    /// If a list result is missing at least this percentage of the current executors, a second list
    /// must confirm it (SHRINK-5). `None` trusts every list result.
    pub suspicious_loss: Option<u32>,
}

/// Rate limit for deletes caused by a lower target (SHRINK-5).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteBudget {
    /// Maximum number of deletes within the window.
    pub size: u32,
    /// The length of the sliding window.
    pub every: Span,
}

/// Handling of finished, stuck and missing pods (END).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TerminationConfig {
    /// Whether finished pods are labeled and kept instead of deleted (END-2).
    pub keep_finished: bool,
    /// Maximum time to wait for the result of a write to become visible (SEE-5).
    pub stuck_after: Span,
    /// A pod that is still terminating this long after its grace period is overdue (END-1).
    pub overdue_after: Span,
    /// How long after its registration an executor may be absent from list results (END-3).
    pub missing_tolerance: Span,
}

/// Failure budget and backoff config (FAIL).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FailureConfig {
    /// Maximum number of failures tolerated within `failure_window` (FAIL-1). `None` means max(3, 2
    /// × the sum of the groups' maximums). By default, setting it makes the fleet halt.
    pub max_failures: Option<u64>,
    /// The policy that applies when `max_failures` is exceeded (FAIL-1).
    #[serde(default = "crate::flight::rules::original_failure_policy")]
    pub on_max_failures: FailurePolicy,
    /// Failures stop counting at this age (FAIL-1). `None` counts them forever.
    pub failure_window: Option<Span>,
    /// Without an engine, an executor has started successfully once it has run for this long
    /// (FAIL-2).
    pub healthy_after: Span,
    /// Number of startup failures within `backoff_window` that put a group in backoff (FAIL-2).
    pub backoff_after: u32,
    /// The window in which startup failures are counted (FAIL-2).
    pub backoff_window: Span,
    /// Delay before the first probe. The delay doubles with each probe (FAIL-2).
    pub backoff_first: Span,
    /// Maximum delay between probes (FAIL-2).
    pub backoff_max: Span,
    /// If executors repeatedly exit successfully within this time, their replacements are delayed
    /// with an increasing backoff (FAIL-2). `None` always replaces them immediately. A probe that
    /// fails within this time does not reset a backoff's delay.
    pub short_life: Option<Span>,
    /// Initial delay before a group retries after exceeding a quota (FAIL-3).
    pub quota_retry: Span,
    /// Maximum delay before a group retries after exceeding a quota (FAIL-3).
    pub quota_retry_max: Span,
    /// Number of times that a rejected create is tried again, once per second, before rejections
    /// count as failures (FAIL-3). With `None`, they never count.
    #[serde(default)]
    pub rejection_retries: Option<u64>,
}

impl FailureConfig {
    /// Returns whether the fleet halts at failure number `max_failures` + 1 (FAIL-1).
    pub(crate) fn halts_over_budget(&self) -> bool {
        self.on_max_failures != FailurePolicy::BackOff && !self.has_no_budget()
    }

    /// Returns whether the user has set neither a limit nor a policy (FAIL-1).
    pub(crate) fn has_no_budget(&self) -> bool {
        self.on_max_failures == FailurePolicy::Auto && self.max_failures.is_none()
    }
}

/// The policy for a fleet that exceeds its failure budget (FAIL-1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FailurePolicy {
    /// Like `Halt` if `max_failures` is set. Otherwise like `BackOff`, except that a fleet halts if
    /// no executor has ever worked, and they have kept failing for a minute.
    #[default]
    Auto,
    /// Halt the fleet until the engine resumes it.
    Halt,
    /// Put the failing group in backoff, as after startup failures (FAIL-2). The group recovers
    /// without intervention.
    BackOff,
}

/// Lease config (LIVE).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LeaseConfig {
    /// The lease expires if it is not renewed for this long (LIVE-1).
    pub lease_duration: Span,
}

impl LeaseConfig {
    /// Safety margin: no action starts within this time of the lease's expiry (LIVE-1).
    pub const MARGIN: Span = Span::seconds(2);
}

/// Limits on idle time and cost (COST).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Costs {
    /// `on_max_idle` applies once no executor has had work for this long. `None` means no limit.
    pub max_idle: Option<Span>,
    /// The policy that applies when `max_idle` is reached.
    pub on_max_idle: IdlePolicy,
    /// Maximum total time that the fleet's executors may spend on nodes. `None` means no limit.
    pub max_time: Option<Span>,
    /// Maximum total cost, in millionths of a currency unit. `None` means no limit.
    pub max_cost: Option<u64>,
}

/// The policy for a fleet whose executors have had no work for `max_idle` (COST).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum IdlePolicy {
    /// Suspend the fleet until a target changes to another value above 0.
    #[default]
    Suspend,
    /// Shut the fleet down in the given mode.
    End(Shutdown),
}

/// The configuration of one group.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GroupConfig {
    /// Maximum number of requested, created or pending executors in the group (GROW-2). `None`
    /// means no limit.
    pub max_pending: Option<u64>,
    /// When an executor that is being removed gets its replacement (GROW-1).
    pub replace: Replace,
    /// Whether a lower target removes running executors (SHRINK-2).
    pub shrink: Shrink,
    /// Whether the group's measured startup time determines the timeout of [`Shrink::Idle`], once
    /// an executor has started (SHRINK-2).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub auto_idle_timeout: bool,
    /// Whether [`Shrink::Idle`] prefers executors whose removal empties a node, and keeps the
    /// fleet's last ready executor, which takes over the data of the others (SHRINK-2).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub consolidate: bool,
    /// Whether a disrupted executor is replaced as soon as the disruption is announced, instead of
    /// after it is gone (SPOT).
    pub before_loss: bool,
    /// When running executors are replaced by newer ones (ROLL).
    pub roll: Roll,
    /// The persistent volume claim of each executor (CLAIM). `None` if executors use no claims.
    pub claims: Option<Claims>,
    /// Additional labels for new claims (CLAIM).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub claim_labels: BTreeMap<String, String>,
    /// Whether free claims that are too small or of another storage class are kept instead of
    /// deleted (CLAIM).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keep_unusable_claims: bool,
    /// In-place memory resizing (SIZE). `None` disables it.
    pub resize: Option<Resize>,
    /// Templates to try, in order, when pods from the group's own template cannot be scheduled
    /// (NEXT).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fallbacks: Vec<Fallback>,
    /// Whether executors created from a fallback are replaced (ROLL) once a preferred template is
    /// usable again (NEXT).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replace_fallbacks: bool,
    /// Whether a fallback is also used when a queue holds or evicts executors (NEXT).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fallbacks_when_queued: bool,
    /// Replaces a fallback's `after`, if it is shorter, while the group urgently needs an executor
    /// (NEXT).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fallbacks_urgent_after: Option<Span>,
    /// The minimum number of executors that the group needs to be useful (GANG). `None` means no
    /// minimum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub minimum: Option<GangSize>,
    /// Memory increase for new executors after one runs out of memory (MORE). `None` keeps the
    /// template's limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub more_memory: Option<ResourceIncrease>,
    /// Whether `more_memory` applies to all of the group's executors, whatever their template
    /// (MORE). Running executors are then resized in place (SIZE).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub more_memory_for_all: bool,
    /// How long an executor with more memory may wait for a node or for quota, before the group
    /// returns to the last size that worked (MORE). With `None`, the group never does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub more_memory_timeout: Option<Span>,
    /// The sizes that the engine asks for, with `more_memory` (MORE). New executors get at least the
    /// largest one that the cluster accepts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub more_memory_steps: Vec<MemoryStep>,
    /// Disk increase for new executors after one exceeds its own disk limit (MORE). `None` keeps
    /// the template's limits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub more_disk: Option<ResourceIncrease>,
    /// Cost of one executor per hour, in millionths of a currency unit (COST). `None` if no price
    /// is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<u64>,
    /// Whether the group is a pool, whose executors wait until a client hires them (POOL). The exit
    /// of a hired executor never counts as a failure.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pool: bool,
    /// Set if the pool adjusts the group's target to the demand (POOL). Only the pool reads this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool_size: Option<PoolSize>,
    /// The time after which the pool ends a hire (POOL). Only the pool reads this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_hire: Option<Span>,
    /// Set if the executors report on themselves whether they are busy (WORK). Ignored in a pool and
    /// without an engine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub self_reporting: Option<SelfReporting>,
}

/// The size of a pool that follows the demand (POOL).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PoolSize {
    /// The number of executors to keep waiting, in addition to the hired ones.
    pub waiting: u64,
    /// Maximum number of executors in all.
    pub max: u64,
}

impl PoolSize {
    /// Keeps `waiting` executors waiting, but at most `max` in all.
    #[must_use]
    pub const fn new(waiting: u64, max: u64) -> Self {
        Self { waiting, max }
    }
}

/// The config of a group whose executors report on themselves (WORK).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SelfReporting {
    /// An `idle` report expires after this long, and the worker then counts as busy.
    pub report_timeout: Span,
    /// A worker that a rollout or a lower target has chosen is deleted after this long, even if it
    /// is busy. `None` waits indefinitely.
    pub busy_timeout: Option<Span>,
    /// Set if the workers are kept like the pods of a Deployment (SERVICE).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<Service>,
}

impl SelfReporting {
    /// Creates the config from its two timeouts.
    #[must_use]
    pub fn new(report_timeout: Span, busy_timeout: Option<Span>) -> Self {
        Self {
            report_timeout,
            busy_timeout,
            service: None,
        }
    }
}

impl GroupConfig {
    /// Returns how long an executor created from `template` may stay unscheduled before another
    /// template is tried (NEXT), or `None` if the group has no fallbacks.
    pub(crate) fn scheduling_timeout(&self, template: u64) -> Option<Span> {
        let mut fallbacks = self.fallbacks.iter();
        let index = fallbacks.position(|fallback| fallback.template == template);
        let next = index.map_or(0, |index| index + 1);
        let next = self.fallbacks.get(next).or(self.fallbacks.last())?;
        Some(next.after)
    }

    /// Returns whether this is the hash of the group's last fallback (NEXT).
    pub(crate) fn is_last_fallback(&self, template: u64) -> bool {
        (self.fallbacks.last()).is_some_and(|last| last.template == template)
    }
}

/// An alternative template for when a group's own pods cannot be scheduled (NEXT).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fallback {
    /// The hash of the template.
    pub template: u64,
    /// This fallback is used once an executor from the previous template has been unscheduled for
    /// this long.
    pub after: Span,
}

/// The gang size: how many executors a group needs to be useful (GANG).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GangSize {
    /// The minimum number of ready executors. The group's target applies instead if it is lower.
    pub executors: u64,
    /// If the group stays below the minimum for this long, it releases all executors and retries
    /// later.
    pub within: Span,
}

/// When running executors are replaced by newer ones (ROLL).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roll {
    /// Interval between periodic replacements. `None` disables them.
    pub every: Option<Span>,
    /// Maximum number of replacements that are created before their old executors are released. It
    /// can be 0 only if `max_unavailable` is not.
    pub at_once: u32,
    /// How many executors below the target a rollout may go, by releasing old executors before
    /// their replacements are available.
    #[serde(default)]
    pub max_unavailable: u32,
    /// Whether an executor is available only while its pod is Ready. Otherwise it is available once
    /// it has started successfully, and each replacement releases its old executor regardless of
    /// the rest of the group. Flight records that lack this field were written with that behavior.
    #[serde(default)]
    pub wait_for_ready: bool,
    /// How long a rollout may go without progress before it is reported as stalled. `None` means
    /// that it is never reported.
    #[serde(default)]
    pub progress_timeout: Option<Span>,
    /// How the executors to replace are chosen.
    pub policy: RollPolicy,
    /// Only executors that have completed at least this many tasks (metric `tasks`) are eligible.
    pub min_tasks: i64,
    /// Whether executors with an outdated template are replaced first, without waiting for the
    /// interval.
    pub on_change: bool,
}

/// Which executor is replaced next (ROLL).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RollPolicy {
    /// The executor with the lowest id.
    LowestId,
    /// The oldest executor.
    Oldest,
    /// The executor with the highest value of this metric.
    Highest(Name),
    /// An executor whose value of this metric is more than two population standard deviations above
    /// the mean; otherwise the one with the highest value.
    Outlier(Name),
}

/// The persistent volume claim that each executor of a group uses (CLAIM).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claims {
    /// The requested size, in bytes.
    pub bytes: u64,
    /// The storage class. `None` uses the cluster's default.
    pub class: Option<Name>,
    /// Whether a free claim is reused instead of deleted.
    pub reuse: bool,
    /// If true, no claims are created beyond the group's target; a new executor waits for a claim
    /// to become free.
    pub wait: bool,
}

/// When a running executor's memory limit is raised (SIZE).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resize {
    /// Memory usage, as a percentage of the limit, above which the executor is resized.
    pub threshold: u32,
    /// Percentage by which each resize raises the limit.
    pub percent: u32,
    /// Maximum memory limit, in bytes. `None` means no maximum.
    pub max: Option<u64>,
}

/// How much more memory or disk new executors get after one ran out of it (MORE).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceIncrease {
    /// The new limit as a percentage of the exceeded limit. Must be above 100.
    pub percent: u32,
    /// Maximum for the new limit, in bytes.
    pub max: u64,
}

/// A memory size that an engine asks for, with the settings that make use of it (MORE).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MemoryStep {
    /// The memory limit, in bytes.
    pub memory: u64,
    /// The environment variables, such as a heap size, of an executor that is created with at least
    /// this limit and less than that of the next step.
    pub variables: BTreeMap<String, String>,
}

impl MemoryStep {
    /// Creates a step from its memory limit in bytes, and its environment variables.
    #[must_use]
    pub const fn new(memory: u64, variables: BTreeMap<String, String>) -> Self {
        Self { memory, variables }
    }
}

/// When an executor that is being removed gets its replacement (GROW-1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Replace {
    /// As soon as its removal begins.
    AtOnce,
    /// Once its pod has finished or is gone.
    AfterTermination,
}

/// How running executors are removed on scale-down (SHRINK-2).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Shrink {
    /// Only when the engine releases them: `scale_down: manual` in a fleet file.
    Asked,
    /// A lower target removes idle executors: `scale_down: idle`, the default.
    Idle {
        /// How long an executor must be idle before it can be removed.
        timeout: Span,
    },
}
