//! The data of a page. The page's script draws it and derives the state at any point in time.

use evenkeel_core::{Name, Span, Time, output::Why};
use evenkeel_runtime::verdict::VerdictView;
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;

/// The data of a timeline page. All times are milliseconds on the page's clock, which is the
/// world's clock for a simulation run and the process's own clock for a flight record.
#[derive(Clone, Debug, Serialize)]
pub struct Page {
    /// The page's title, usually a file name.
    pub name: String,
    /// Where the data comes from.
    pub source: Source,
    /// The fleet's name.
    pub fleet: Name,
    /// Whether executors register with an engine. If not, running executors count as registered.
    pub engine: bool,
    /// The overall result.
    pub verdict: Verdict,
    /// The verdict on the fleet at the end, or just before its shutdown if that has finished.
    pub status: Option<VerdictView>,
    /// The fleet's latest halt, if it had one (FAIL-1).
    pub halt: Option<Halt>,
    /// Whether the fleet was at its target at the end, or before its shutdown.
    pub at_target: bool,
    /// The Unix time in milliseconds at which the page's clock was 0, if it is known.
    pub origin: Option<u64>,
    /// The end of the timeline.
    pub ends: Time,
    /// When fault injection ended.
    pub calm: Option<Time>,
    /// The groups, sorted by name.
    pub groups: Vec<GroupLine>,
    /// The controllers' processes, in order of their numbers.
    pub processes: Vec<Process>,
    /// One lane per executor, sorted by id.
    pub lanes: Vec<Lane>,
    /// Requests to the cluster, in the order they were sent.
    pub requests: Vec<Request>,
    /// The marks on the timeline, in chronological order.
    pub marks: Vec<Mark>,
    /// The step number of the first entry in [`steps`](Self::steps). Earlier steps are omitted.
    pub first_step: u64,
    /// The steps that marks and changes refer to.
    pub steps: Vec<Step>,
    /// The step number of the first entry in [`inputs`](Self::inputs).
    pub first_input: u64,
    /// The steps' inputs in the JSON format of flight records. `None` stands for an input that is
    /// too long.
    pub inputs: Vec<Option<Box<RawValue>>>,
    /// The findings over time. Each entry applies until the next one.
    pub findings: Vec<(Time, Vec<String>)>,
    /// The data that was omitted to limit the page's size.
    pub left_out: Vec<LeftOut>,
    /// The names of the numeric codes in the data.
    pub names: Names,
}

/// A period in which the fleet created no executors, because too many had failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Halt {
    /// When the halt began, or when the record did if that is later.
    pub since: Time,
    /// When the halt was lifted, if it was.
    pub until: Option<Time>,
}

/// The source of a page's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// A simulation run, with several processes and injected faults.
    Story,
    /// A flight record of a single process.
    Flight,
}

/// The overall result of a simulation run or replay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Verdict {
    /// The kind of result.
    pub standing: VerdictKind,
    /// The name of the violated invariant, if any.
    pub invariant: Option<String>,
    /// A description of the result.
    pub says: String,
    /// When the violation or difference occurred.
    pub at: Option<Time>,
}

/// The kind of result of a simulation run or replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum VerdictKind {
    /// No invariant was violated, or the replay matches the flight record.
    Well,
    /// An invariant was violated.
    Broken,
    /// The replay differs from the record.
    Differs,
}

/// The chart data of a group.
#[derive(Clone, Debug, Serialize)]
pub struct GroupLine {
    /// The group's name.
    pub name: Name,
    /// The group's status over time, according to the leading process.
    pub points: Vec<Point>,
}

/// A group's status from one point in time until the next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Point {
    /// When this status began.
    pub at: Time,
    /// The desired number of executors.
    pub target: u64,
    /// The number of executors that count toward the target (GROW-1).
    pub counting: u64,
    /// The number of those that are ready for the engine.
    pub serving: u64,
    /// The reasons why the group has not converged, such as `ramp 3, quota 1`.
    pub unmet: String,
}

impl Serialize for Point {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (
            self.at,
            self.target,
            self.counting,
            self.serving,
            &self.unmet,
        )
            .serialize(serializer)
    }
}

/// A process that runs a controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Process {
    /// The process's number on the page.
    pub number: u32,
    /// When the process started.
    pub began: Time,
    /// When the process died, or `None` if it is still alive at the end.
    pub died: Option<Time>,
    /// The intervals during which the process was the leader: it held the lease, had a complete pod
    /// list, and knew the desired state (LIVE-1).
    pub led: Vec<(Time, Time)>,
}

/// An executor's timeline, according to the leading process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Lane {
    /// The executor's id.
    pub id: String,
    /// The index of its group in [`Page::groups`].
    pub group: usize,
    /// The node on which the executor runs or ran.
    pub node: Option<Name>,
    /// The executor's state changes, in chronological order.
    pub changes: Vec<Change>,
    /// How the executor ended (END-1).
    pub end: Option<End>,
}

/// A change of an executor's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change {
    /// When the state changed.
    pub at: Time,
    /// The new state.
    pub state: State,
    /// The number of the step that caused the change.
    pub step: u64,
}

impl Serialize for Change {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.at, self.state, self.step).serialize(serializer)
    }
}

/// An executor's state, packed into one integer:
///
/// - bits 0 to 3: the class, as an index into [`Names::states`];
/// - bit 4: the executor is registered;
/// - bit 5: it counts toward the target;
/// - bit 6: a write for it is in flight;
/// - bit 7: its end has been reported;
/// - bits 8 and up: the rule by which it is released or deleted, as a 1-based index into
///   [`Names::rules`], or 0 for none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct State(pub u32);

impl State {
    /// The state of an executor whose pod no longer exists.
    pub const GONE: State = State(8);

    /// Encodes an executor's state.
    #[must_use]
    pub fn of(executor: &evenkeel_core::ExecutorState<'_>) -> Self {
        let class = executor.class().map_or(Self::GONE.0, |class| class as u32);
        let bit = |position: u32, is_set: bool| u32::from(is_set) << position;
        let rule = executor.leaves_by().and_then(|reason| {
            let index = RULES.iter().position(|rule| *rule == reason)?;
            u32::try_from(index + 1).ok()
        });
        Self(
            class
                | bit(4, executor.is_registered())
                | bit(5, executor.counts())
                | bit(6, executor.has_open_write())
                | bit(7, executor.has_ended())
                | rule.unwrap_or(0) << 8,
        )
    }

    /// Returns the name of the executor's class, or `gone`.
    #[must_use]
    pub fn class(self) -> &'static str {
        STATES.get((self.0 & 15) as usize).copied().unwrap_or("")
    }

    /// Returns whether the executor is registered with the engine.
    #[must_use]
    pub fn is_registered(self) -> bool {
        self.0 >> 4 & 1 == 1
    }

    /// Returns whether the executor's pod no longer exists.
    #[must_use]
    pub fn is_gone(self) -> bool {
        self.0 & 15 == Self::GONE.0
    }
}

/// How an executor ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct End {
    /// When the end was reported.
    #[cfg_attr(feature = "openapi", schema(value_type = u64))]
    pub at: Time,
    /// The cause, with its details.
    pub cause: String,
    /// Whether the end counts as a failure (END-4).
    pub failure: bool,
    /// The observed evidence, as the cluster reported it.
    pub evidence: String,
    /// Which deadline has cut the executor's task, if one has.
    pub cut: Option<String>,
}

/// A request to the cluster, from when it was sent until its response arrived.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The number of the process that sent the request.
    pub process: u32,
    /// When the controller issued the request.
    pub sent: Time,
    /// When the response arrived or the process died, or `None` if the request is still in flight
    /// at the end.
    pub until: Option<Time>,
    /// A description of the request.
    pub what: String,
    /// The rule that caused the request.
    pub rule: Option<&'static str>,
}

impl Serialize for Request {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.process, self.sent, self.until, &self.what, self.rule).serialize(serializer)
    }
}

/// An event that is drawn on the timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mark {
    /// When the event happened.
    pub at: Time,
    /// The kind of event.
    pub kind: Kind,
    /// The index of the executor's lane, or `None` if the event concerns no single executor.
    pub lane: Option<usize>,
    /// The number of the step in which the event happened.
    pub step: Option<u64>,
    /// The rule that caused the event.
    pub rule: Option<&'static str>,
    /// A one-line description.
    pub says: String,
    /// A longer description.
    pub detail: Option<String>,
    /// How long the event lasts.
    pub lasts: Span,
}

impl Serialize for Mark {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (
            self.at,
            self.kind as u8,
            self.lane,
            self.step,
            self.rule,
            &self.says,
            self.lasts,
            &self.detail,
        )
            .serialize(serializer)
    }
}

/// The kind of event that a mark stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
#[allow(
    missing_docs,
    reason = "the variants match the names that the page's script uses"
)]
pub enum Kind {
    Fault,
    Create,
    Delete,
    Finish,
    Resize,
    Claim,
    Notice,
    End,
    Wish,
    Report,
    Answer,
    Lease,
    Trouble,
}

impl Kind {
    /// The names that the page's script uses, indexed by discriminant.
    const NAMES: [&'static str; 13] = [
        "fault", "create", "delete", "finish", "resize", "claim", "notice", "end", "wish",
        "report", "answer", "lease", "trouble",
    ];
}

/// One input to a process and the outputs that it produced.
#[derive(Clone, Debug, Serialize)]
pub struct Step {
    /// The number of the process.
    pub process: u32,
    /// The time on the page's clock.
    pub at: Time,
    /// The time on the process's own clock, which flight records and deadlines use.
    pub own: Time,
    /// A description of the input.
    pub input: String,
    /// A description of each output, with the rule that caused it.
    pub outputs: Vec<(String, Option<&'static str>)>,
    /// The number of further outputs that are not listed.
    pub more: usize,
}

/// A summary of entries that were omitted from the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct LeftOut {
    /// The kind of entries, such as `executors`.
    pub what: &'static str,
    /// The number of omitted entries.
    pub count: u64,
    /// No omitted entry is later than this time. [`Time::NEVER`] means that they can be from any
    /// time.
    pub before: Time,
}

impl LeftOut {
    /// Creates an empty summary.
    pub(super) fn none(label: &'static str) -> Self {
        let (count, before) = (0, Time(0));
        Self {
            what: label,
            count,
            before,
        }
    }

    /// Counts one more omitted entry with the time `at`.
    pub(super) fn record(&mut self, at: Time) {
        self.count += 1;
        self.before = self.before.max(at);
    }
}

/// The names of the numeric codes in a page's data.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Names {
    /// The names of the classes in [`State`].
    pub states: [&'static str; 9],
    /// The names of the mark kinds.
    pub kinds: [&'static str; 13],
    /// The names of the rules.
    pub rules: [&'static str; 13],
    /// A short explanation of each rule.
    pub meanings: [&'static str; 13],
}

/// The names of executor states in the order of their codes in [`State`]: each
/// [`Class`](evenkeel_core::plan::Class), then `gone`.
const STATES: [&str; 9] = [
    "requested",
    "created",
    "pending",
    "running",
    "unknown",
    "terminating",
    "failed",
    "succeeded",
    "gone",
];

/// The rules, in the order of [`Names::rules`].
const RULES: [Why; 13] = [
    Why::Grow1,
    Why::Grow6,
    Why::Shrink1,
    Why::Shrink2,
    Why::Shrink4,
    Why::End1,
    Why::End2,
    Why::Live4,
    Why::See3,
    Why::Roll,
    Why::Claim,
    Why::Size,
    Why::Spot,
];

impl Default for Names {
    fn default() -> Self {
        Self {
            states: STATES,
            kinds: Kind::NAMES,
            rules: RULES.map(Why::rule),
            meanings: RULES.map(evenkeel_runtime::explanations::rule),
        }
    }
}
