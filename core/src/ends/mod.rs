//! Classification of executor terminations: what the pod's status shows, which party caused it, and
//! how it is reported (END-1).
//!
//! [`TABLE`] holds all rules, and the first matching row wins. A row is more specific than the
//! [`Cause`] that it maps to; [`of`] recovers the row from a notice.

mod table;

pub use table::TABLE;

use crate::{
    input::{ContainerView, Phase},
    observed::PodView,
    output::{Cause, Evidence},
};
use serde::Serialize;
use std::sync::LazyLock;

/// A row of the termination table: one way in which an executor can terminate.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct End {
    /// The row's name, such as `own_disk_limit`. It is more specific than the cause.
    pub name: &'static str,
    /// The pod state in which the row applies.
    pub when: When,
    /// Patterns for the pod's status. The row matches if any of them does.
    pub shows: &'static [Shows],
    /// The party that caused the termination.
    pub by: By,
    /// The cause that the termination is reported as.
    pub reported_as: ReportedAs,
    /// A human-readable explanation, phrased to follow the cause.
    pub explanation: &'static str,
    /// The source files in Kubernetes or the container runtime that produce this status.
    pub source: &'static str,
    /// Recorded traces of real pods that terminated this way, as file names in `tests/lives`.
    pub recorded_traces: &'static [&'static str],
    /// Verbatim example statuses, which tests and the simulator use to terminate pods.
    pub examples: &'static [Example],
}

/// The state that a pod must be in for a row to apply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// The controller had already sent a delete, and the pod is terminating or gone.
    Decided,
    /// The engine or an adapter had already reported a disruption (SPOT).
    Reported,
    /// The pod is terminating or gone.
    Going,
    /// The pod has finished and is not being deleted.
    Finished,
    /// The pod is terminating, gone or finished.
    Either,
}

/// A pattern for a pod's status. All fields must match; an empty list, `None`, `false` or `Any`
/// matches anything.
#[derive(Clone, Copy, Debug)]
pub struct Shows {
    /// Reasons of a true `DisruptionTarget` or `TerminationTarget` condition. A trailing `*`
    /// matches any suffix.
    pub disruption: &'static [&'static str],
    /// Values of the pod's `status.reason`.
    pub reason: &'static [&'static str],
    /// Substrings, of which the pod's message must contain one.
    pub message: &'static [&'static str],
    /// Termination reasons of the main container.
    pub container: &'static [&'static str],
    /// The main container's exit code.
    pub exit: Exit,
    /// The status of the `Ready` condition.
    pub ready: Option<bool>,
    /// Whether the pod was observed running, or the executor had registered.
    pub ran: Option<bool>,
    /// The pod was scheduled, but had not started successfully (FAIL-2).
    pub starting: bool,
    /// The node had reported a status for the main container, and later withdrew it.
    pub taken_back: bool,
    /// Another container failed, and `check_all_containers` is enabled.
    pub other_failed: bool,
    /// The main container is still running.
    pub goes_on: bool,
}

/// A pattern for exit codes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Any exit code, or none.
    Any,
    /// Exit code 0.
    Zero,
    /// Any non-zero exit code.
    Other,
    /// 137 or 143: SIGKILL or SIGTERM.
    Killed,
    /// 129 to 192: 128 plus the number of the signal that terminated the process.
    Signal,
}

/// The party that caused an executor's termination.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum By {
    /// The node, because it ran out of resources or is going away.
    Node,
    /// The cluster's scheduler and controllers, or a client acting through them.
    Cluster,
    /// The program that the executor runs.
    Program,
    /// A setting in the pod template.
    Template,
    /// This controller.
    Controller,
    /// Another client of the API server.
    Other,
}

/// The cause that a termination is reported as.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportedAs {
    /// The cause of the decision that deleted the pod.
    Decision,
    /// The cause given in the earlier disruption report.
    Report,
    /// `completed`, or the cause of the drain if the executor was draining. If it had not started
    /// successfully, `start_failed` with this reason (FAIL-2).
    Completed(&'static str),
    /// `app_failed`, with the exit code.
    AppFailed,
    /// `oom_killed`.
    OomKilled,
    /// `start_failed`, with this reason or, if it is empty, the reason that the cluster reported.
    StartFailed(&'static str),
    /// `evicted`.
    Evicted,
    /// `preempted`.
    Preempted,
    /// `node_lost`.
    NodeLost,
    /// `deleted_by_other`.
    DeletedByOther,
}

/// A verbatim example of a terminated pod's status. An empty example stands for a pod that another
/// client deletes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Example {
    /// `status.reason`.
    pub reason: Option<&'static str>,
    /// `status.message`.
    pub message: Option<&'static str>,
    /// The reason and message of the `DisruptionTarget` condition.
    pub disruption: Option<(&'static str, &'static str)>,
    /// The main container's exit code and reason, or `None` if the container was never created.
    pub main: Option<(i32, &'static str)>,
    /// The main container's termination message.
    pub last_words: Option<&'static str>,
    /// Whether the pod was observed running first. `None` if both cases occur.
    pub ran: Option<bool>,
    /// The status of the `Ready` condition, if relevant.
    pub ready: Option<bool>,
    /// Whether the node first withdraws the container statuses, and reports the pod's reason only
    /// afterward.
    pub taken_back: bool,
    /// Whether another container fails.
    pub other_failed: bool,
}

/// The facts known about a termination. `None` in a boolean field means unknown, which matches any
/// pattern.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Signals<'a> {
    pub deleting: Option<bool>,
    pub decided: bool,
    pub reported: bool,
    pub disruption: Option<&'a str>,
    pub reason: Option<&'a str>,
    pub message: Option<&'a str>,
    pub container: Option<&'a str>,
    pub exit_code: Option<i32>,
    pub ready: Option<bool>,
    pub ran: Option<bool>,
    pub starting: Option<bool>,
    pub status_withdrawn: Option<bool>,
    pub other_failed: Option<bool>,
    pub main_running: bool,
}

impl<'a> Signals<'a> {
    /// Extracts the signals from a pod view alone, without any history.
    pub fn from_view(view: &'a PodView) -> Self {
        let (container, exit_code) = match &view.main {
            Some(ContainerView::Terminated { exit_code, reason }) => {
                (Some(&**reason), Some(*exit_code))
            }
            _ => (None, (view.phase == Phase::Succeeded).then_some(0)),
        };
        let deleting = view.deleting.is_some();
        // A terminating pod's reason and message result from the deletion, so ignore them unless a
        // disruption condition explains it.
        let use_reason = !deleting || view.disruption.is_some();
        Self {
            deleting: Some(deleting),
            disruption: view.disruption.as_deref(),
            reason: view.reason.as_deref().filter(|_| use_reason),
            message: view.message.as_deref().filter(|_| use_reason),
            container,
            exit_code,
            ready: Some(view.ready),
            status_withdrawn: Some(false),
            other_failed: Some(false),
            main_running: view.main == Some(ContainerView::Running),
            ..Self::default()
        }
    }
}

/// Classifies a finished or terminating pod from its view alone, without any history.
#[must_use]
pub fn of_pod(view: &PodView) -> &'static End {
    find(&Signals::from_view(view))
}

/// Returns the row for the cause and evidence of a [`Notice::Lost`](crate::output::Notice::Lost).
/// Returns `None` if there is nothing to add to the cause: the controller deleted the pod itself,
/// or never observed it.
#[must_use]
pub fn of(cause: &Cause, evidence: &Evidence) -> Option<&'static End> {
    let cause_exit_code = match cause {
        Cause::AppFailed { exit_code } => *exit_code,
        _ => None,
    };
    let exit_code = evidence.exit_code.or(cause_exit_code);
    let succeeded = evidence.phase == Some(Phase::Succeeded);
    let reason = evidence.reason.as_deref();
    let signals = Signals {
        disruption: evidence.disruption.as_deref(),
        // The evidence has one reason field. Pod and container reasons never overlap, so try it as
        // both.
        reason,
        message: evidence.message.as_deref(),
        container: reason,
        exit_code: exit_code.or(succeeded.then_some(0)),
        // A pod without an exit code is reported as lost while running only because of external
        // events, such as a failed sidecar.
        main_running: evidence.phase == Some(Phase::Running) && exit_code.is_none(),
        ..Signals::default()
    };
    TABLE
        .iter()
        .find(|end| end.reported_as.can_produce(cause) && end.matches(&signals))
}

/// Returns `true` if `reason` is one that Kueue gives when it stops a pod. Kueue uses the
/// `TerminationTarget` condition instead of `DisruptionTarget`.
#[must_use]
pub fn is_by_queue(reason: &str) -> bool {
    matches_any(table::QUEUE_REASONS, Some(reason))
}

/// Returns `true` if `reason` means that Kueue reclaimed the quota, rather than that the pod or its
/// nodes had a problem.
pub(crate) fn is_quota_eviction(reason: &str) -> bool {
    let others = [table::NOT_READY_REASONS, table::NODE_FAILURE_REASONS];
    is_by_queue(reason)
        && !others
            .iter()
            .any(|reasons| matches_any(reasons, Some(reason)))
}

/// Iterates over all example statuses, each with its row.
pub fn examples() -> impl Iterator<Item = (&'static End, &'static Example)> {
    let rows = TABLE.iter();
    rows.flat_map(|end| end.examples.iter().map(move |example| (end, example)))
}

/// Returns the first matching row. The last row is the catch-all.
pub(crate) fn find(signals: &Signals<'_>) -> &'static End {
    let has_no_reason =
        signals.disruption.is_none() && signals.reason.is_none() && signals.message.is_none();
    let found = match has_no_reason {
        true => ROWS_WITHOUT_REASON
            .iter()
            .copied()
            .find(|end| end.matches(signals)),
        false => TABLE.iter().find(|end| end.matches(signals)),
    };
    found.unwrap_or(&TABLE[TABLE.len() - 1])
}

/// The rows that can match a pod without a reason, message or disruption. This is a fast path: most
/// failed pods have none of them, and most rows require one.
static ROWS_WITHOUT_REASON: LazyLock<Vec<&End>> = LazyLock::new(|| {
    let needs_no_reason = |shows: &Shows| {
        shows.disruption.is_empty() && shows.reason.is_empty() && shows.message.is_empty()
    };
    let rows = TABLE.iter();
    rows.filter(|end| end.shows.iter().any(needs_no_reason))
        .collect()
});

impl End {
    fn matches(&self, signals: &Signals<'_>) -> bool {
        let when = match self.when {
            When::Decided => signals.decided && signals.deleting != Some(false),
            When::Reported => signals.reported,
            When::Going => signals.deleting != Some(false),
            When::Finished => signals.deleting != Some(true),
            When::Either => true,
        };
        when && self.shows.iter().any(|shows| shows.matches(signals))
    }

    /// Returns `true` if the row adds no information to its cause.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        matches!(
            self.name,
            "deleted" | "ended_well" | "failed" | "never_started" | "out_of_memory"
        )
    }

    /// Returns whether the termination counts as a failure (END-4), or `None` if that depends on
    /// the decision to delete the pod or on whether the executor had started successfully.
    #[must_use]
    pub const fn is_failure(&self) -> Option<bool> {
        match self.reported_as {
            ReportedAs::Decision | ReportedAs::Completed(_) => None,
            ReportedAs::AppFailed | ReportedAs::OomKilled | ReportedAs::StartFailed(_) => {
                Some(true)
            }
            ReportedAs::Report
            | ReportedAs::Evicted
            | ReportedAs::Preempted
            | ReportedAs::NodeLost
            | ReportedAs::DeletedByOther => Some(false),
        }
    }
}

impl Shows {
    /// The pattern that matches every pod.
    pub const ANYTHING: Self = Self {
        disruption: &[],
        reason: &[],
        message: &[],
        container: &[],
        exit: Exit::Any,
        ready: None,
        ran: None,
        starting: false,
        taken_back: false,
        other_failed: false,
        goes_on: false,
    };

    fn matches(&self, signals: &Signals<'_>) -> bool {
        let compatible = |expected: Option<bool>, actual: Option<bool>| {
            expected.is_none() || actual.is_none() || expected == actual
        };
        matches_any(self.disruption, signals.disruption)
            && matches_any(self.reason, signals.reason)
            && matches_any(self.container, signals.container)
            && (self.message.is_empty()
                || signals
                    .message
                    .is_some_and(|text| self.message.iter().any(|part| text.contains(part))))
            && self.exit.matches(signals.exit_code)
            && compatible(self.ready, signals.ready)
            && compatible(self.ran, signals.ran)
            && (!self.starting || signals.starting != Some(false))
            && (!self.taken_back || signals.status_withdrawn != Some(false))
            && (!self.other_failed || signals.other_failed != Some(false))
            && (!self.goes_on || signals.main_running)
    }
}

fn matches_any(patterns: &[&str], value: Option<&str>) -> bool {
    let matches_pattern = |expected: &&str, value: &str| match expected.as_bytes() {
        [start @ .., b'*'] => value.as_bytes().starts_with(start),
        whole => whole == value.as_bytes(),
    };
    patterns.is_empty()
        || value.is_some_and(|value| {
            patterns
                .iter()
                .any(|expected| matches_pattern(expected, value))
        })
}

impl Exit {
    fn matches(self, code: Option<i32>) -> bool {
        match self {
            Self::Any => true,
            Self::Zero => code == Some(0),
            Self::Other => code.is_some_and(|code| code != 0),
            Self::Killed => matches!(code, Some(137 | 143)),
            Self::Signal => matches!(code, Some(129..=192)),
        }
    }
}

impl ReportedAs {
    /// Returns `true` if a row with this mapping can have produced `cause`.
    fn can_produce(self, cause: &Cause) -> bool {
        match self {
            Self::Decision | Self::Report => false,
            Self::Completed(startup_reason) => match cause {
                Cause::StartFailed { reason } => &**reason == startup_reason,
                cause => *cause == Cause::Completed,
            },
            Self::AppFailed => matches!(cause, Cause::AppFailed { .. }),
            Self::OomKilled => *cause == Cause::OomKilled,
            Self::StartFailed(_) => matches!(cause, Cause::StartFailed { .. }),
            Self::Evicted => *cause == Cause::Evicted,
            Self::Preempted => *cause == Cause::Preempted,
            Self::NodeLost => *cause == Cause::NodeLost,
            Self::DeletedByOther => *cause == Cause::DeletedByOther,
        }
    }
}

impl By {
    /// Returns a human-readable name for the party.
    #[must_use]
    pub const fn description(self) -> &'static str {
        match self {
            Self::Node => "its node",
            Self::Cluster => "the cluster",
            Self::Program => "its program",
            Self::Template => "its template",
            Self::Controller => "Evenkeel",
            Self::Other => "another client",
        }
    }
}
