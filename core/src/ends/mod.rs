//! How executors end: what a pod shows, who did it, and as what it is told (END-1).
//!
//! [`TABLE`] is the whole of it, and the first row that fits counts. A [`Cause`] is one of a short, closed list; the row says
//! more: [`of`] finds it again for a notice.

mod table;

pub use table::TABLE;

use crate::{
    input::{ContainerView, Phase, PodView},
    output::{Cause, Evidence},
};
use serde::Serialize;
use std::sync::LazyLock;

/// A row of the table: one way in which an executor ends.
#[derive(Clone, Copy, Debug)]
pub struct End {
    /// Its name, as `own_disk_limit`: the finer meaning, beside the cause.
    pub name: &'static str,
    /// Where it stands: before the others that would fit, too.
    pub when: When,
    /// What the pod shows: one of these.
    pub shows: &'static [Shows],
    /// Who did it.
    pub by: By,
    /// As what it is told.
    pub told: Told,
    /// The meaning, in words that go on after a cause.
    pub says: &'static str,
    /// The file of Kubernetes' source, or of its container runtime, that writes it.
    pub source: &'static str,
    /// Records of real pods that ended so: files in `tests/lives`.
    pub lives: &'static [&'static str],
    /// What such pods show, word by word: tests and the simulator end pods like that.
    pub examples: &'static [Example],
}

/// How far a pod is when it is judged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// We had sent a delete for it before, and it is being deleted or gone.
    Decided,
    /// The engine, or an adapter, had said before that it would be lost (SPOT).
    Reported,
    /// It is being deleted, or gone.
    Going,
    /// It has finished, and nobody deletes it.
    Finished,
    /// It is being deleted, gone, or finished.
    Either,
}

/// What a pod shows; an empty list, or `Any`, is no condition.
#[derive(Clone, Copy, Debug)]
pub struct Shows {
    /// The reason of its condition `DisruptionTarget`, or `TerminationTarget`, where that is true. `*` at the end stands for anything.
    pub disruption: &'static [&'static str],
    /// Its own reason.
    pub reason: &'static [&'static str],
    /// Its message has one of these in it.
    pub message: &'static [&'static str],
    /// The reason of its main container's end.
    pub container: &'static [&'static str],
    /// The main container's exit code.
    pub exit: Exit,
    /// Its condition `Ready`.
    pub ready: Option<bool>,
    /// It was seen running, or had registered.
    pub ran: Option<bool>,
    /// It had a node, and had not started well there (FAIL-2).
    pub starting: bool,
    /// Its node had said how its main container is, and then nothing of it any more.
    pub taken_back: bool,
    /// Another container failed, and that counts (`check_all_containers`).
    pub other_failed: bool,
    /// Its main container runs.
    pub goes_on: bool,
}

/// Which exit codes fit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Any, or none.
    Any,
    /// 0.
    Zero,
    /// Any other than 0.
    Other,
    /// 137 or 143: it was killed, or asked to end.
    Killed,
    /// 129 to 192: 128 and the signal that ended it.
    Signal,
}

/// Who ended an executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum By {
    /// Its node: for want of room, or because it goes itself.
    Node,
    /// The cluster's scheduler and controllers, or who asks them to.
    Cluster,
    /// The program in it.
    Program,
    /// What its template says.
    Template,
    /// This controller.
    Controller,
    /// Another client of the API server.
    Other,
}

/// As what an end is told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Told {
    /// By the decision that led to its delete.
    Decision,
    /// As it was reported.
    Report,
    /// It did what it was to: `completed`, or that for which it was drained. Where it had not started well: `start_failed`,
    /// with this reason (FAIL-2).
    Completed(&'static str),
    /// `app_failed`, with the exit code.
    AppFailed,
    /// `oom_killed`.
    OomKilled,
    /// `start_failed`, with this reason; empty: the cluster's word.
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

/// What a pod shows of its end, word by word. Where that is nothing, somebody deletes it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Example {
    /// `status.reason`.
    pub reason: Option<&'static str>,
    /// `status.message`.
    pub message: Option<&'static str>,
    /// The reason and the message of a condition `DisruptionTarget`.
    pub disruption: Option<(&'static str, &'static str)>,
    /// The main container's exit code and reason; None: there was no such container yet.
    pub main: Option<(i32, &'static str)>,
    /// What the main container left as its termination message.
    pub last_words: Option<&'static str>,
    /// It was seen running before; None: some do so early, others later.
    pub ran: Option<bool>,
    /// Its condition `Ready`, where that matters.
    pub ready: Option<bool>,
    /// Its node takes back first what it had said of its containers; its reason comes last.
    pub taken_back: bool,
    /// Another container fails.
    pub other_failed: bool,
}

/// What is known of an end. None: not known, which is no contradiction.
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
    /// What a view shows; nothing is known beside it.
    pub fn from_view(view: &'a PodView) -> Self {
        let (container, exit_code) = match &view.main {
            Some(ContainerView::Terminated { exit_code, reason }) => {
                (Some(&**reason), Some(*exit_code))
            }
            _ => (None, (view.phase == Phase::Succeeded).then_some(0)),
        };
        let deleting = view.deleting.is_some();
        // What a pod that goes says of itself comes of its going, but beside a condition that tells why.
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

/// The end that a pod shows which has finished, or is being deleted: where nothing is known beside that view.
#[must_use]
pub fn shown(view: &PodView) -> &'static End {
    find(&Signals::from_view(view))
}

/// The end behind a cause and its evidence, as [`Notice::Lost`](crate::output::Notice::Lost) has them. None where the cause
/// says it all: it was our own doing, or nobody saw the pod.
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
        // The pod's and its container's words differ.
        reason,
        message: evidence.message.as_deref(),
        container: reason,
        exit_code: exit_code.or(succeeded.then_some(0)),
        // Nothing else is told of one that runs, but for what others did.
        main_running: evidence.phase == Some(Phase::Running) && exit_code.is_none(),
        ..Signals::default()
    };
    TABLE
        .iter()
        .find(|end| end.told.can_produce(cause) && end.matches(&signals))
}

/// Whether that is a reason of Kueue's for a pod that it stops. It stands in a condition `TerminationTarget`, in place of
/// `DisruptionTarget`.
#[must_use]
pub fn is_by_queue(reason: &str) -> bool {
    matches_any(table::QUEUE_REASONS, Some(reason))
}

/// Whether that is one of them by which the queue takes its quota back: it says nothing of the pod, nor of its nodes.
pub(crate) fn is_quota_eviction(reason: &str) -> bool {
    let others = [table::NOT_READY_REASONS, table::NODE_FAILURE_REASONS];
    is_by_queue(reason)
        && !others
            .iter()
            .any(|reasons| matches_any(reasons, Some(reason)))
}

/// All that pods show at their ends, with what that is.
pub fn examples() -> impl Iterator<Item = (&'static End, &'static Example)> {
    let rows = TABLE.iter();
    rows.flat_map(|end| end.examples.iter().map(move |example| (end, example)))
}

/// The first row that fits: the last ones fit whatever there is.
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

/// The rows that may fit a pod which says nothing of itself. Most pods that fail are such, and most rows ask for words.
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

    /// Whether its cause alone says as much.
    #[must_use]
    pub fn is_plain(&self) -> bool {
        matches!(
            self.name,
            "deleted" | "ended_well" | "failed" | "never_started" | "out_of_memory"
        )
    }

    /// Whether it counts as a failure (END-4); None: that is its decision's to say, or it depends on whether the executor had
    /// started well.
    #[must_use]
    pub const fn is_failure(&self) -> Option<bool> {
        match self.told {
            Told::Decision | Told::Completed(_) => None,
            Told::AppFailed | Told::OomKilled | Told::StartFailed(_) => Some(true),
            Told::Report
            | Told::Evicted
            | Told::Preempted
            | Told::NodeLost
            | Told::DeletedByOther => Some(false),
        }
    }
}

impl Shows {
    /// No condition at all.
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

impl Told {
    /// Whether an end that is told so may have had that cause, where only its evidence is left.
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
    /// Who that is, in words.
    #[must_use]
    pub const fn says(self) -> &'static str {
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
