//! The verdict on a fleet and on each of its groups, which every front end shows.
//!
//! [`Verdicts::of`] is a pure function of a controller and of the [`Fact`]s that only its runtime
//! knows. No decision about executors depends on it. [`Tracker`] follows its result at the cost of the
//! changes alone, and [`Request::effect`] predicts what a request will do.
//!
//! This module serves the runtime and the simulator. Only [`Assessment`] and its parts are stable.

mod effect;
mod fleet;
mod group;
mod tracker;
mod waits;

pub use self::{
    effect::{Removals, Request},
    tracker::Tracker,
};

use crate::{
    controller::Controller,
    input::{Failure, LastFailure, Shutdown},
    plan::{Finding, Problem, Reason},
    types::{Group, Name, Time},
};
use serde::{Deserialize, Serialize};
use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

/// The state of a fleet or a group. If several apply, the earliest one here takes precedence.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum State {
    /// The shutdown has finished.
    Stopped,
    /// A shutdown is in progress.
    ShuttingDown,
    /// Another driver holds the fleet's Lease.
    Standby,
    /// Too many executors have failed (FAIL-1).
    Halted,
    /// The fleet is suspended (SHRINK-4).
    Suspended,
    /// New executors fail, or a rollout has stalled.
    Failing,
    /// A limit or the cluster keeps the driver from creating executors.
    Blocked,
    /// The fleet has a problem other than missing executors.
    Degraded,
    /// Progress depends on tasks, nodes or the engine.
    Waiting,
    /// The executors are being created, replaced or removed.
    Progressing,
    /// All executors are running, but some have only just started.
    WarmingUp,
    /// All executors are ready and up to date, and would be replaced if they failed.
    Healthy,
    /// The state has not been reported, or a newer version has sent one that this version lacks.
    #[default]
    #[serde(other)]
    Unknown,
}

impl State {
    /// Returns whether the state determines what all other conditions mean.
    fn overrides_others(self) -> bool {
        self <= Self::Suspended
    }
}

/// Whether a person has to act.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
pub enum Attention {
    /// The fleet does what was requested, or will by itself.
    #[default]
    None,
    /// The condition may pass by itself, but nothing guarantees that.
    Advised,
    /// Waiting is unlikely to help.
    Required,
}

/// The part of a verdict that scripts and alerts act on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Assessment {
    /// The state.
    pub state: State,
    /// Whether a person has to act.
    pub action: Attention,
}

impl Assessment {
    const HEALTHY: Self = Self::new(State::Healthy, Attention::None);

    /// Creates an assessment.
    #[must_use]
    pub const fn new(state: State, action: Attention) -> Self {
        Self { state, action }
    }

    /// Returns a key that is lowest for the most important assessment.
    fn rank(self) -> (bool, Option<State>, Reverse<Attention>, State) {
        let overriding = Some(self.state).filter(|it| it.overrides_others());
        let action = Reverse(self.action);
        (overriding.is_none(), overriding, action, self.state)
    }

    /// Returns the more important state, with the more urgent action.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        let first = std::cmp::min_by_key(self, other, |it| it.rank());
        Self::new(first.state, self.action.max(other.action))
    }
}

/// When a condition ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// The controller tries again at this time.
    Retry(Time),
    /// A timeout ends the wait by this time.
    Deadline(Time),
    /// No timeout applies.
    Unlimited,
}

/// Something that the controller does not know, and that the verdict depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fact {
    /// A problem with the executors' owner, and when it will end them, if that is known.
    Owner(Problem, Option<Time>),
    /// The executors have no timer, so they would outlive a driver that is killed (LIVE-3).
    NoTimer,
    /// Requests to the cluster fail, and are being retried.
    RequestsFail {
        /// The latest error.
        failure: Failure,
        /// The operation and its error, in words.
        message: Name,
    },
    /// A front end cannot use its configuration, such as an edited fleet file.
    Misconfigured {
        /// The problem's name.
        name: Name,
        /// A description.
        message: Name,
        /// The suggested remedy.
        remedy: Name,
    },
    /// Executors of a group wait for the pool that they hire from.
    PoolWait {
        /// The group.
        group: Group,
        /// The number of executors that wait.
        executors: u64,
        /// Whether the pool has been unreachable for too long.
        has_timed_out: bool,
        /// The pool's explanation.
        message: Name,
    },
}

/// The subject of a [`Condition`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subject {
    /// The shutdown has finished.
    Stopped {
        /// Whether executors may still be running.
        leaves_executors: bool,
    },
    /// A shutdown is in progress.
    ShuttingDown(Shutdown),
    /// Another driver holds the Lease.
    LeaseHeld,
    /// The latest request for the Lease has failed.
    LeaseFailing,
    /// The fleet has halted.
    Halted {
        /// Whether it still starts probes, and so recovers without being resumed.
        probes: bool,
    },
    /// The group's executors are replaced, but fail again and again.
    KeepsFailing,
    /// A rollout is in progress.
    RollingOut,
    /// A reason of the status.
    Reason(Reason),
    /// The first finding of its kind.
    Finding(Finding),
    /// A fact.
    Fact(Fact),
}

/// One thing that keeps a fleet or a group from being healthy, or that is worth knowing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Condition {
    /// The subject of the condition.
    pub subject: Subject,
    /// The affected group, or `None` for the whole fleet.
    pub group: Option<Group>,
    /// The assessment that the condition alone implies.
    pub assessment: Assessment,
    /// The number of executors affected, or 0 if that does not apply.
    pub executors: u64,
    /// When the condition ends, if it is a wait.
    pub wait: Option<Wait>,
}

impl Condition {
    fn new(subject: Subject, state: State, action: Attention) -> Self {
        Self {
            subject,
            group: None,
            assessment: Assessment::new(state, action),
            executors: 0,
            wait: None,
        }
    }
}

/// The numbers of executors in a fleet or a group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The target, which a suspension does not change.
    pub desired: u64,
    /// The ready executors, up to each group's target.
    pub ready: u64,
    /// The ready executors beyond that.
    pub surplus: u64,
    /// The executors that a rollout has yet to replace.
    pub outdated: u64,
    /// The executors that are being removed, and have not exited yet.
    pub leaving: u64,
}

/// The verdict on a fleet or a group.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Verdict {
    /// The state, and whether a person has to act.
    pub assessment: Assessment,
    /// The conditions, starting with the one that has determined the state.
    pub conditions: Vec<Condition>,
    /// The numbers of executors.
    pub counts: Counts,
    /// The failure that best explains the first condition, or else a recent one.
    pub last_failure: Option<Arc<LastFailure>>,
    /// Whether the fleet is suspended, whatever the state.
    pub is_suspended: bool,
    /// Whether the fleet is halted, whatever the state.
    pub is_halted: bool,
    /// The shutdown that was requested, if any.
    pub shutdown: Option<Shutdown>,
}

impl Verdict {
    fn new(controller: &Controller, mut conditions: Vec<Condition>, counts: Counts) -> Self {
        // A wait for tasks is routine, so a limit or a pause of the same rank explains more.
        let is_routine = |it: &Condition| it.subject == Subject::Reason(Reason::WaitingForTasks);
        conditions.sort_by_key(|it| (it.assessment.rank(), is_routine(it)));
        let (snapshot, desired) = (controller.snapshot(), controller.desired());
        Self {
            assessment: assess(&conditions),
            conditions,
            counts,
            last_failure: snapshot.budget.halt_cause().cloned(),
            is_suspended: desired.suspended,
            is_halted: snapshot.is_halted(),
            shutdown: desired.shutdown,
        }
    }

    /// Returns the condition with this subject, if there is one.
    #[must_use]
    pub fn condition(&self, subject: &Subject) -> Option<&Condition> {
        self.conditions.iter().find(|it| it.subject == *subject)
    }
}

fn assess(conditions: &[Condition]) -> Assessment {
    let all = conditions.iter().map(|it| it.assessment);
    all.fold(Assessment::HEALTHY, Assessment::and)
}

/// The verdicts on a fleet and on its groups.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Verdicts {
    /// The verdict on the fleet, which has the conditions of all groups.
    pub fleet: Verdict,
    /// The verdict on each group, which has the fleet's conditions that restrict the group.
    pub groups: BTreeMap<Group, Verdict>,
}

impl Verdicts {
    /// Returns the verdicts at `now`. This visits the executors of the groups that wait for some.
    #[must_use]
    pub fn of(controller: &Controller, facts: &[Fact], now: Time) -> Self {
        let restrictions = fleet::restrictions(controller);
        let mut all = restrictions.clone();
        all.extend(fleet::problems(controller, facts));
        let (mut groups, mut totals) = (BTreeMap::new(), Counts::default());
        for name in controller.status().groups.keys() {
            let own = group::conditions(controller, name, &restrictions, facts, now);
            let counts = group::counts(controller, name, &mut totals);
            all.extend(own.iter().cloned());
            let conditions = restrictions.iter().cloned().chain(own).collect();
            let mut verdict = Verdict::new(controller, conditions, counts);
            let halt_cause = verdict.last_failure.take().filter(|it| it.group == *name);
            verdict.last_failure = group::last_failure(controller, name).or(halt_cause);
            groups.insert(name.clone(), verdict);
        }
        let mut fleet = Verdict::new(controller, all, totals);
        if fleet.last_failure.is_none() {
            // One group's condition must not appear beside another group's failure.
            fleet.last_failure = match fleet.conditions.first().and_then(|it| it.group.as_ref()) {
                Some(name) => groups[name].last_failure.clone(),
                None => (groups.values().filter_map(|it| it.last_failure.clone()))
                    .max_by_key(|it| it.at),
            };
        }
        Self { fleet, groups }
    }
}
