//! The settings of a fleet, one struct per family of rules.
//!
//! Plain and complete, without `Default`: defaults live where fleet files are read (`evenkeel::defaults`), and
//! docs/config.md has each key with its default. A [`Span`] counts milliseconds.

use crate::{
    input::Shutdown,
    types::{Group, Name, Span},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// All settings of a fleet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Config {
    /// The seed of the random part of retry delays.
    pub seed: u64,
    /// Whether retry delays have a random part, so that many fleets do not retry at the same moment.
    pub jitter: bool,
    /// Whether executors register with an engine.
    pub engine: EngineMode,
    /// How the cluster is watched (SEE).
    pub seeing: Seeing,
    /// How fast executors are created (GROW).
    pub growing: Growing,
    /// How executors are let go (SHRINK).
    pub shrinking: Shrinking,
    /// What happens to finished, stuck and missing pods (END).
    pub ending: Ending,
    /// What failures lead to (FAIL).
    pub failing: Failing,
    /// The fleet's Lease (LIVE).
    pub living: Living,
    /// Limits on idle time and cost (COST).
    #[serde(default, skip_serializing_if = "Costs::are_free")]
    pub costs: Costs,
    /// The settings of each group.
    pub groups: BTreeMap<Group, GroupConfig>,
    /// The settings of all other groups: those added later, and removed ones that still have executors.
    pub other_groups: GroupConfig,
}

impl Config {
    /// The settings of a group.
    #[must_use]
    pub fn group(&self, group: &str) -> &GroupConfig {
        self.groups.get(group).unwrap_or(&self.other_groups)
    }

    /// The settings of each group in `groups`, and then `other_groups`.
    pub fn every_group(&self) -> impl Iterator<Item = &GroupConfig> {
        self.groups.values().chain([&self.other_groups])
    }

    /// This config, with the settings that can't change at run time taken from `running`: what a running controller knows was
    /// read by them.
    #[must_use]
    pub fn for_running(mut self, running: &Self) -> Self {
        (self.seed, self.jitter, self.engine) = (running.seed, running.jitter, running.engine);
        self.seeing.check_all_containers = running.seeing.check_all_containers;
        self.shrinking.protect_busy = running.shrinking.protect_busy;
        self.living = running.living.clone();
        self
    }

    /// Whether any group has persistent volume claims (CLAIM).
    #[must_use]
    pub fn uses_claims(&self) -> bool {
        self.every_group().any(|group| group.claims.is_some())
    }
}

/// Whether executors register with an engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EngineMode {
    /// Executors register with the engine, which reports that.
    Registering,
    /// There is no engine: a running executor counts as registered, and a drain is a delete.
    None,
}

/// How the cluster is watched (SEE).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Seeing {
    /// SEE-4: a watch that says nothing for this long is replaced.
    pub watch_silence: Span,
    /// SEE-4: a listing is made this often in any case; None: never.
    pub relist_every: Option<Span>,
    /// SEE-1: a sidecar that ended with an exit code other than 0 makes its pod *failed*.
    pub check_all_containers: bool,
}

/// How fast executors are created (GROW).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Growing {
    /// How creates are limited (GROW-4).
    pub ramp: Ramp,
    /// GROW-4: the most creates under way; other effects have as many of their own.
    pub max_in_flight: u32,
    /// GROW-4: within this time the shell owes each effect an answer.
    pub request_timeout: Span,
    /// GROW-2: the most executors of the fleet that are requested, created or pending; None: no bound.
    pub max_pending: Option<u64>,
    /// GROW-2: the most executors of the fleet, those that leave included; None: no bound.
    pub max_executors: Option<u64>,
    /// GROW-6: a pod that has a node, and has not run there for so long, is given up; None: never.
    pub start_timeout: Option<Span>,
    /// GROW-6: the same while its image is pulled, where this is longer; None: a pull may go on for ever.
    pub image_pull_timeout: Option<Span>,
    /// GROW-6: an executor that has run for so long without registering is given up; None: never.
    pub register_timeout: Option<Span>,
    /// GROW-6: a pod whose containers could not be made for so long is given up; None: never.
    pub image_pull_patience: Option<Span>,
    /// GROW-7: when new executors are made for other nodes than one; None: never.
    pub avoid_nodes: Option<AvoidNodes>,
}

/// When a node gets no new executors (GROW-7).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AvoidNodes {
    /// So many executors have failed there, or were refused…
    pub after: u32,
    /// …within this time, and on most other nodes fewer than half as many.
    pub within: Span,
    /// It is left out for so long.
    pub lasts: Span,
    /// At most so many nodes are, at a time.
    pub most: u32,
}

/// GROW-4: what bounds creates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ramp {
    /// A window that grows with each success and halves on trouble.
    Governed,
    /// A fixed number per interval and group.
    Fixed {
        /// At most so many creates…
        size: u32,
        /// …in each such interval.
        every: Span,
    },
}

/// How executors are let go (SHRINK).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Shrinking {
    /// SHRINK-1: younger ones are no victims.
    pub pending_protection: Span,
    /// SPOT: busy executors carry the marks by which cluster autoscalers leave their nodes alone. The shell sees to it.
    #[serde(default)]
    pub protect_busy: bool,
    /// SHRINK-2: a drain lasts no longer.
    pub drain_timeout: Span,
    /// SHRINK-5: what an excess may take; None: no bound.
    pub max_deletes: Option<DeleteBudget>,
    /// SHRINK-5: a listing that lacks so many percent of the counting executors, or more, is not believed at once; None:
    /// every one is.
    pub suspicious_loss: Option<u32>,
}

/// How fast a lower target deletes executors (SHRINK-5).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteBudget {
    /// At most so many…
    pub size: u32,
    /// …in any span of this length.
    pub every: Span,
}

/// What happens to finished, stuck and missing pods (END).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Ending {
    /// END-2: finished pods are labelled and left, not deleted.
    pub keep_finished: bool,
    /// SEE-5: nothing waits on an open write for longer.
    pub stuck_after: Span,
    /// END-1: a pod that outlives its grace by this is overdue.
    pub overdue_after: Span,
    /// END-3: how long after its registration an executor may be absent from listings.
    pub missing_tolerance: Span,
}

/// What failures lead to (FAIL).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Failing {
    /// FAIL-1: more than so many within the window are too many; None: max(3, 2 × the sum of the groups' maxima).
    pub max_failures: Option<u64>,
    /// FAIL-1: what becomes of a fleet with too many.
    #[serde(default)]
    pub on_max_failures: TooMany,
    /// FAIL-1: failures as old as this are forgotten; None: never.
    pub failure_window: Option<Span>,
    /// FAIL-2: with no engine, an executor that has run for this long has started well.
    pub healthy_after: Span,
    /// FAIL-2: so many startup failures…
    pub backoff_after: u32,
    /// FAIL-2: …within this time put their group in backoff.
    pub backoff_window: Span,
    /// FAIL-2: how long until the first probe, doubling from probe to probe…
    pub backoff_first: Span,
    /// FAIL-2: …up to this.
    pub backoff_max: Span,
    /// FAIL-2: executors that end well, and sooner than this, again and again, are replaced more and more slowly; None: at
    /// once.
    pub short_life: Option<Span>,
    /// FAIL-3: how long a full quota holds the group, at first…
    pub quota_retry: Span,
    /// FAIL-3: …and at most.
    pub quota_retry_max: Span,
}

/// What too many failures lead to (FAIL-1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TooMany {
    /// The fleet is halted, until the engine resumes it.
    #[default]
    Halt,
    /// The group that fails backs off, as after startup failures (FAIL-2): it goes on by itself.
    BackOff,
}

/// The fleet's Lease (LIVE).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Living {
    /// LIVE-1: a lease that was not renewed for this long is free.
    pub lease_duration: Span,
}

impl Living {
    /// LIVE-1: no effect begins later than this before the lease's end.
    pub const MARGIN: Span = Span::seconds(2);
}

/// Limits on idle time and cost (COST).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Costs {
    /// A fleet in which nobody has had work for so long rests; None: it goes on.
    pub max_idle: Option<Span>,
    /// What becomes of it then.
    pub on_max_idle: AtRest,
    /// For how long its executors may hold a place on a node, all together; None: for ever.
    pub max_time: Option<Span>,
    /// What that may cost, in millionths; None: any amount.
    pub max_cost: Option<u64>,
}

impl Costs {
    fn are_free(&self) -> bool {
        *self == Self::default()
    }
}

/// What happens to a fleet whose executors have had no work for `max_idle` (COST).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AtRest {
    /// It is suspended, until somebody is wanted again.
    #[default]
    Suspend,
    /// It ends so.
    End(Shutdown),
}

/// The settings of one group.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GroupConfig {
    /// GROW-2: the most of its executors that are requested, created or pending; None: no bound.
    pub max_pending: Option<u64>,
    /// When a leaving executor is replaced (GROW-1).
    pub replace: Replace,
    /// Whether a lower target removes running executors (SHRINK-2).
    pub shrink: Shrink,
    /// SPOT: an executor that will soon be lost is replaced before it is; else only after.
    pub before_loss: bool,
    /// When running executors are replaced by newer ones (ROLL).
    pub roll: Roll,
    /// CLAIM; None: its executors use no claims.
    pub claims: Option<Claims>,
    /// SIZE; None: executors stay as they are.
    pub resize: Option<Resize>,
    /// NEXT: what new executors are made from where their group's own template finds no place, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fallbacks: Vec<Fallback>,
    /// NEXT: executors made from a fallback are replaced (ROLL) once a better template is to be had again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replace_fallbacks: bool,
    /// NEXT: what a queue does to executors leads to a fallback, too: that it holds them, or takes them back.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub fallbacks_when_queued: bool,
    /// GANG: with fewer executors than this it is of no use; None: each is of use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub minimum: Option<Minimum>,
    /// MORE: after one has run out of memory; None: the next have what their template says.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub more_memory: Option<More>,
    /// MORE: the same after one has filled a disk limit of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub more_disk: Option<More>,
    /// COST: what an executor costs for an hour, in millionths; None: nobody says.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub price: Option<u64>,
    /// POOL: its executors wait until a program hires them. How a hired one ends is that program's matter.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pool: bool,
}

impl GroupConfig {
    /// NEXT: how long an executor made from that template may be without a node before another template is tried; None: for
    /// ever, since there is no other.
    pub(crate) fn scheduling_timeout(&self, template: u64) -> Option<Span> {
        let mut fallbacks = self.fallbacks.iter();
        let index = fallbacks.position(|fallback| fallback.template == template);
        let next = index.map_or(0, |index| index + 1);
        let next = self.fallbacks.get(next).or(self.fallbacks.last())?;
        Some(next.after)
    }
}

/// Another template for a group's executors, where its own finds no node (NEXT).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fallback {
    /// Its hash.
    pub template: u64,
    /// It is used once an executor of the template before it has had no node for so long.
    pub after: Span,
}

/// How many executors a group needs to be of use (GANG).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Minimum {
    /// So many; its target, where that is less.
    pub executors: u64,
    /// With fewer for so long, it lets all go, and tries again later.
    pub within: Span,
}

/// When running executors are replaced by newer ones (ROLL).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roll {
    /// Some are replaced this often; None: never for their age.
    pub every: Option<Span>,
    /// At most so many at a time.
    pub at_once: u32,
    /// Which.
    pub policy: RollPolicy,
    /// Only those that have done at least so many tasks (metric `tasks`).
    pub min_tasks: i64,
    /// Those made from another template than the group's are replaced first, and at once.
    pub on_change: bool,
}

/// Which executor is replaced next (ROLL).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RollPolicy {
    /// The lowest id.
    LowestId,
    /// The one that was made first.
    Oldest,
    /// The one with the highest value of this metric.
    Highest(Name),
    /// One with a value of this metric of over two population standard deviations above the mean; else the highest.
    Outlier(Name),
}

/// The persistent volume claim that each executor of a group uses (CLAIM).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claims {
    /// How large, in bytes.
    pub bytes: u64,
    /// Of which storage class; None: the cluster's default.
    pub class: Option<Name>,
    /// One that is free is used again; else it is deleted.
    pub reuse: bool,
    /// No claim is made beyond the group's target: an executor waits for one to come free.
    pub wait: bool,
}

/// When a running executor's memory limit is raised (SIZE).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resize {
    /// When it uses more than so many percent of its limit…
    pub threshold: u32,
    /// …it is given so many percent more…
    pub percent: u32,
    /// …up to so many bytes; None: no bound.
    pub max: Option<u64>,
}

/// How much more memory or disk new executors get after one ran out of it (MORE).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct More {
    /// So many percent of what that one had: over 100…
    pub percent: u32,
    /// …up to so many bytes.
    pub max: u64,
}

/// GROW-1: when the place of a leaving executor is free.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Replace {
    /// As soon as it leaves.
    AtOnce,
    /// When it is finished or gone.
    AfterTermination,
}

/// SHRINK-2: who lets running executors go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Shrink {
    /// The engine, one by one: `scale_down: manual` in a fleet file.
    Asked,
    /// A smaller target does, among those that are idle: `scale_down: idle`.
    Idle {
        /// For at least this long.
        timeout: Span,
    },
}
