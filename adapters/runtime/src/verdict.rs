//! The core's verdicts in words, as every front end shows them.

use crate::{explanations, variant_names::variant_name};
use evenkeel_core::{
    ExecutorId, Group, Span, Time,
    display::{excerpt, span},
    input::{Failure, LastFailure, Shutdown},
    plan::{Assessment, Attention, Reason, State},
    verdict::{Condition, Counts, Fact, Subject, Verdict, Wait},
};
use serde::{Deserialize, Serialize};
use std::fmt::Write;

/// The header in which the control API says what an accepted request will do.
pub const EFFECT_HEADER: &str = "evenkeel-effect";

/// Maximum number of conditions in a verdict. Each group's verdict has those that are omitted.
const MAX_CONDITIONS: usize = 50;
/// Maximum number of characters of a failure's output.
const MAX_OUTPUT_CHARS: usize = 1000;

/// The state of a fleet or a group, whether a person has to act, and why.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct VerdictView {
    /// The state: healthy, warming_up, progressing, waiting, degraded, blocked, failing, suspended,
    /// halted, standby, shutting_down or stopped. New versions may add states.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub state: State,
    /// Whether a person has to act: none, advised or required.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub action: Attention,
    /// The state in words.
    pub headline: String,
    /// The numbers of executors in words.
    pub summary: String,
    /// Whether the fleet is suspended, whatever the state.
    pub suspended: bool,
    /// Whether the fleet is halted, whatever the state.
    pub halted: bool,
    /// The mode of the shutdown, once one has been requested.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub shutdown: Option<Shutdown>,
    /// The conditions, starting with the one that has determined the state.
    pub conditions: Vec<ConditionView>,
    /// The failure that best explains the first condition, or else a recent one.
    pub last_failure: Option<FailureView>,
}

/// One thing that keeps a fleet or a group from being healthy, or that is worth knowing.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ConditionView {
    /// The condition's name, such as that of a reason or a finding. New versions may add names.
    pub reason: String,
    /// The affected group, or null for the whole fleet.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub group: Option<Group>,
    /// Whether a person has to act because of this condition: none, advised or required.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub action: Attention,
    /// The number of executors affected, or 0 if that does not apply.
    pub executors: u64,
    /// A human-readable explanation.
    pub message: String,
    /// The action that the operator can take.
    pub remedy: String,
    /// The kind of wait, if the condition is one: retry, deadline or unlimited.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub wait: Option<WaitKind>,
    /// The time of the retry or the deadline.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<u64>))]
    pub until: Option<Time>,
    /// The cluster's own messages.
    pub details: Vec<String>,
}

/// How a wait ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum WaitKind {
    /// The driver tries again at a known time.
    Retry,
    /// A timeout ends the wait by a known time.
    Deadline,
    /// No timeout applies.
    Unlimited,
}

/// An executor's failure.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FailureView {
    /// The executor's group.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub group: Group,
    /// The executor's id.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub executor: ExecutorId,
    /// The cause, with its details.
    pub cause: String,
    /// The end of the executor's output, or the cluster's message.
    pub output: Option<String>,
    /// When the executor failed, unless that was under an earlier driver.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<u64>))]
    pub at: Option<Time>,
}

impl VerdictView {
    /// Puts a verdict into words. `details` returns the cluster's messages about a condition.
    #[doc(hidden)]
    pub fn new(verdict: &Verdict, details: impl Fn(&Condition) -> Vec<String>) -> Self {
        let conditions = verdict.conditions.iter().take(MAX_CONDITIONS);
        let conditions = conditions.map(|it| ConditionView::new(it, details(it)));
        Self {
            state: verdict.assessment.state,
            action: verdict.assessment.action,
            headline: headline(verdict.assessment.state).to_owned(),
            summary: summary(verdict),
            suspended: verdict.is_suspended,
            halted: verdict.is_halted,
            shutdown: verdict.shutdown,
            conditions: conditions.collect(),
            last_failure: verdict.last_failure.as_deref().map(Into::into),
        }
    }

    /// Adds a condition that is only visible from outside the driver, such as a spec that was rejected.
    #[doc(hidden)]
    pub fn add(&mut self, implied: Assessment, [reason, message, remedy]: [&str; 3]) {
        let before = Assessment::new(self.state, self.action);
        let after = before.and(implied);
        let position = match after.state == before.state {
            true => self.conditions.len().min(1),
            false => 0,
        };
        let condition = ConditionView {
            reason: reason.to_owned(),
            action: implied.action,
            message: message.to_owned(),
            remedy: remedy.to_owned(),
            ..ConditionView::default()
        };
        self.conditions.insert(position, condition);
        (self.state, self.action) = (after.state, after.action);
        headline(after.state).clone_into(&mut self.headline);
    }
}

impl ConditionView {
    fn new(condition: &Condition, details: Vec<String>) -> Self {
        let (reason, message, remedy) = describe(&condition.subject);
        let (wait, until) = match condition.wait {
            None => (None, None),
            Some(Wait::Retry(at)) => (Some(WaitKind::Retry), Some(at)),
            Some(Wait::Deadline(at)) => (Some(WaitKind::Deadline), Some(at)),
            Some(Wait::Unlimited) => (Some(WaitKind::Unlimited), None),
        };
        Self {
            reason,
            group: condition.group.clone(),
            action: condition.assessment.action,
            executors: condition.executors,
            message,
            remedy: remedy.to_owned(),
            wait,
            until,
            details,
        }
    }

    /// Returns the reason of the status that this condition stands for, if it stands for one.
    #[must_use]
    pub fn status_reason(&self) -> Option<Reason> {
        let reason = serde_json::from_value(self.reason.as_str().into()).ok();
        reason.filter(|it| *it != Reason::Unknown)
    }

    /// Describes the wait as of `now`, such as `next attempt in 5s`.
    #[must_use]
    pub fn describe_wait(&self, now: Time) -> Option<String> {
        let remaining = |at: Time| span(Span(at.since(now).0.div_ceil(1000).max(1) * 1000));
        Some(match self.wait? {
            WaitKind::Retry => format!("next attempt in {}", remaining(self.until?)),
            WaitKind::Deadline => format!("deadline in {}", remaining(self.until?)),
            WaitKind::Unlimited => "no time limit".to_owned(),
        })
    }
}

impl From<&LastFailure> for FailureView {
    fn from(failure: &LastFailure) -> Self {
        let message = failure.message.as_deref();
        Self {
            group: failure.group.clone(),
            executor: failure.executor,
            cause: failure.cause.to_string(),
            output: message.map(|it| excerpt(&failure.cause, it, MAX_OUTPUT_CHARS)),
            at: failure.at,
        }
    }
}

/// Returns a state in words.
#[must_use]
pub const fn headline(state: State) -> &'static str {
    match state {
        State::Stopped => "stopped",
        State::ShuttingDown => "shutting down",
        State::Standby => "on standby",
        State::Halted => "halted",
        State::Suspended => "suspended",
        State::Failing => "failing",
        State::Blocked => "blocked",
        State::Degraded => "degraded",
        State::Waiting => "waiting",
        State::Progressing => "converging",
        State::WarmingUp => "warming up",
        State::Healthy => "at target",
        _ => "in an unknown state",
    }
}

fn summary(verdict: &Verdict) -> String {
    let Counts {
        desired,
        ready,
        surplus,
        outdated,
        leaving,
    } = verdict.counts;
    let are = |count: u64| if count == 1 { "is" } else { "are" };
    let noun = |count: u64| if count == 1 { "executor" } else { "executors" };
    let running = ready + surplus + leaving;
    let first = verdict.conditions.first().map(|it| &it.subject);
    let mut text = match (first, verdict.assessment.state) {
        (Some(Subject::Stopped { leaves_executors }), _) => {
            return match leaves_executors {
                true => "this driver has left any executors running".to_owned(),
                false => "all executors are gone".to_owned(),
            };
        }
        (_, State::Standby) => return "another driver manages the executors".to_owned(),
        _ if verdict.shutdown.is_some() || verdict.is_suspended => {
            return match running {
                0 => "no executors are running".to_owned(),
                _ => format!("{running} {} {} still running", noun(running), are(running)),
            };
        }
        _ => format!(
            "{ready} of {desired} {} {} ready",
            noun(desired),
            are(desired)
        ),
    };
    for (count, more, what) in [
        (surplus, " more", "above the target"),
        (outdated, "", "outdated"),
        (leaving, " more", "leaving"),
    ] {
        if count > 0 {
            let _ = write!(text, "; {count}{more} {} {what}", are(count));
        }
    }
    text
}

/// Returns a subject's name, its explanation and its remedy.
fn describe(subject: &Subject) -> (String, String, &str) {
    let (name, message, remedy) = match subject {
        // The verdict has other conditions for a Lease that is taken or out of reach.
        Subject::Reason(Reason::NoLease) => (
            "no_lease",
            "the driver has not acquired the fleet's Lease yet",
            "wait",
        ),
        Subject::Reason(reason) => {
            let (message, remedy) = explanations::reason(*reason);
            return (variant_name(reason), message.to_owned(), remedy);
        }
        Subject::Finding(finding) => {
            let (_, remedy) = explanations::finding(finding);
            return (variant_name(finding), finding.to_string(), remedy);
        }
        Subject::Fact(fact) => return describe_fact(fact),
        Subject::Stopped { .. } => (
            "stopped",
            "the driver has shut down",
            "start the driver again to run the fleet",
        ),
        Subject::ShuttingDown(Shutdown::Drain) => (
            "shutting_down",
            "the driver drains and deletes all executors, and then stops",
            "wait, or stop the fleet with --executors delete to end its tasks now",
        ),
        Subject::ShuttingDown(Shutdown::Delete) => (
            "shutting_down",
            "the driver deletes all executors, and then stops",
            "wait",
        ),
        Subject::ShuttingDown(Shutdown::Leave) => (
            "shutting_down",
            "the driver stops, and leaves the executors running",
            "wait",
        ),
        Subject::LeaseHeld => (
            "lease_held",
            "another driver holds the fleet's Lease, and this one takes over when that ends",
            "wait for lease_duration if the other driver has crashed; otherwise stop it, or give \
             this fleet another name",
        ),
        Subject::LeaseFailing => (
            "requests_fail",
            "the latest request for the fleet's Lease has failed",
            explanations::reason(Reason::Unreachable).1,
        ),
        Subject::Halted { probes: true } => (
            "halted",
            "no executor has worked yet, so the fleet tries only one at a time (FAIL-1)",
            "fix the cause; the fleet recovers once an executor works, and resuming it tries again \
             at once",
        ),
        Subject::Halted { probes: false } => (
            "halted",
            explanations::reason(Reason::Halted).0,
            "fix the cause, then resume the fleet",
        ),
        Subject::KeepsFailing => (
            "keeps_failing",
            "executors keep failing",
            "fix the cause of the latest failure",
        ),
        Subject::RollingOut => ("rolling_out", "a rollout is replacing the executor", "wait"),
    };
    (name.to_owned(), message.to_owned(), remedy)
}

fn describe_fact(fact: &Fact) -> (String, String, &str) {
    let (name, message, remedy) = match fact {
        Fact::Owner(problem, _) => {
            let (message, remedy) = explanations::problem(problem);
            return (variant_name(problem), message, remedy);
        }
        Fact::NoTimer => (
            "lifetime_not_set",
            "the executors do not have their configured lifetime, so they may outlive a driver that \
             is killed",
            "see the driver's warning for the cause; on Kubernetes, it must be able to create Jobs",
        ),
        Fact::RequestsFail { failure, message } => {
            let remedy = match failure {
                Failure::Forbidden => "grant the driver the missing permission",
                Failure::Unauthorized => "renew the driver's credentials",
                Failure::Storage => "free disk space, or make the state directory writable",
                _ => "check the network and the cluster",
            };
            ("requests_fail", &**message, remedy)
        }
        Fact::Misconfigured {
            name,
            message,
            remedy,
        } => (&**name, &**message, &**remedy),
        Fact::PoolWait { message, .. } => (
            "pool_wait",
            &**message,
            "check that the pool is running, and that it has free executors",
        ),
    };
    (name.to_owned(), message.to_owned(), remedy)
}
