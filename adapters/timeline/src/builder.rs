//! Builds a page from a sequence of controller steps.

use super::{
    bounded::Bounded,
    describe::{self, truncate},
    history::Life,
    lanes::Lanes,
    marks::{self, PendingMark},
    model::{
        End, GroupLine, Halt, Kind, Mark, Names, Page, Point, Request, Source, Step, Verdict,
        VerdictKind,
    },
    process::ReplayedProcess,
};
use evenkeel_core::{
    ExecutorId, Group, Name, Output, Span, Status, Time,
    config::EngineMode,
    flight::{self, Head, Replay},
    observed::Input,
    output::Notice,
    plan::{GroupStatus, State},
    verdict::Verdicts,
};
use evenkeel_runtime::{status::GroupView, verdict::VerdictView};
use serde_json::value::RawValue;
use std::{collections::BTreeMap, sync::Arc};

/// The maximum amount of each kind of data on a page. Beyond a limit, the oldest entries are
/// omitted and the page says so.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum number of executors. Those that have been gone the longest are omitted first.
    pub lanes: usize,
    /// Maximum number of marks from controller steps. Injected faults have a separate limit of the
    /// same size.
    pub marks: usize,
    /// Maximum number of requests to the cluster.
    pub requests: usize,
    /// Maximum number of steps that marks and changes refer to.
    pub steps: usize,
    /// Maximum total size of the steps' descriptions, in bytes.
    pub words: usize,
    /// Maximum total size of the steps' raw JSON inputs, in bytes.
    pub inputs: usize,
    /// Maximum number of points in each group's chart, and of changes to the findings.
    pub points: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            lanes: 5_000,
            marks: 30_000,
            requests: 30_000,
            steps: 40_000,
            words: 5 << 20,
            inputs: 3 << 20,
            points: 20_000,
        }
    }
}

/// Maximum size of a raw JSON input on the page, in bytes. Longer inputs are omitted.
const MAX_INPUT_BYTES: usize = 3_000;
/// Maximum number of outputs listed for a step. Outputs beyond it still get their marks.
const MAX_OUTPUTS: usize = 40;

/// Builds a [`Page`]. Add processes and their steps in chronological order. Faults can be added at
/// any time.
#[derive(Clone)]
pub struct Builder {
    name: String,
    source: Source,
    fleet: Name,
    limits: Limits,
    processes: BTreeMap<u32, ReplayedProcess>,
    /// The process whose snapshot the lanes show.
    displayed_process: Option<u32>,
    lanes: Lanes,
    groups: BTreeMap<Group, Bounded<Point>>,
    findings: Bounded<(Time, Vec<String>)>,
    last_status: Option<Arc<Status>>,
    requests: Bounded<Request>,
    marks: Bounded<PendingMark>,
    faults: Bounded<PendingMark>,
    steps: Bounded<Step>,
    /// The raw JSON input of each step.
    inputs: Bounded<Option<Box<RawValue>>>,
    has_engine: bool,
    halt: Option<Halt>,
    at_target: bool,
    /// The verdict on the fleet just before its shutdown was requested.
    before_shutdown: Option<VerdictView>,
    origin: Option<u64>,
    faults_ended: Option<Time>,
    end_time: Time,
    verdict: Option<Verdict>,
    first_difference: Option<(Time, String)>,
}

impl Builder {
    /// Creates a builder with the default limits. `name` is the page's title.
    #[must_use]
    pub fn new(name: &str, source: Source, fleet: Name) -> Self {
        Self::with(name, source, fleet, Limits::default())
    }

    /// Creates a builder with custom limits.
    #[must_use]
    pub fn with(name: &str, source: Source, fleet: Name, limits: Limits) -> Self {
        let bytes = |json: &Option<Box<RawValue>>| json.as_ref().map_or(0, |json| json.get().len());
        Self {
            name: name.to_owned(),
            source,
            fleet,
            processes: BTreeMap::new(),
            displayed_process: None,
            lanes: Lanes::new(limits.lanes),
            groups: BTreeMap::new(),
            findings: Bounded::new("changes to the findings", limits.points),
            last_status: None,
            requests: Bounded::new("requests", limits.requests),
            marks: Bounded::new("marks", limits.marks),
            faults: Bounded::new("faults", limits.marks),
            steps: Bounded::with_weight_limit(
                "step descriptions",
                limits.steps,
                limits.words,
                step_size,
            ),
            inputs: Bounded::with_weight_limit("raw inputs", limits.steps, limits.inputs, bytes),
            limits,
            has_engine: false,
            halt: None,
            at_target: false,
            before_shutdown: None,
            origin: None,
            faults_ended: None,
            end_time: Time(0),
            verdict: None,
            first_difference: None,
        }
    }

    /// Records the start of a process. `head` is the header of its flight record.
    pub fn begins(&mut self, process: u32, at: Time, head: Head) {
        self.end_time = self.end_time.max(at);
        self.origin = head.origin.filter(|_| self.source == Source::Flight);
        self.has_engine |= head.config.engine == EngineMode::Registering;
        self.processes
            .insert(process, ReplayedProcess::new(process, at, head));
    }

    /// Returns the replay of a process, so that the caller can change its config before the next
    /// step.
    pub(super) fn replay(&mut self, process: u32) -> Option<&mut Replay> {
        Some(&mut self.processes.get_mut(&process)?.replay)
    }

    /// Records that a process died.
    pub fn dies(&mut self, process: u32, at: Time) {
        self.end_time = self.end_time.max(at);
        if let Some(replayed) = self.processes.get_mut(&process) {
            replayed.died = Some(at);
        }
    }

    /// Records a step of a process, at the time `at` on the page's clock. Steps of a process that
    /// has not started are ignored.
    pub fn record(&mut self, process: u32, at: Time, step: &flight::Entry) {
        if matches!(&step.input, Input::Desired(change) if change.shutdown.is_some())
            && self.displayed_process == Some(process)
            && self.before_shutdown.is_none()
        {
            self.before_shutdown = self.fleet_verdict();
        }
        let Some(replayed) = self.processes.get_mut(&process) else {
            return;
        };
        self.end_time = self.end_time.max(at);
        let before = (self.displayed_process == Some(process))
            .then(|| replayed.controller().snapshot().clone());
        if let Err(difference) = replayed.replay_step(at, step) {
            self.first_difference
                .get_or_insert_with(|| (at, difference.to_string()));
        }
        let number = self.steps.next_index();
        let answered = replayed.answered_request(step);
        let pending = marks::step_marks(step, answered);
        replayed.track_requests(at, step, &mut self.requests);
        let mut is_relevant = self.observe(process, at, number, before.as_ref());
        self.record_starts_and_ends(at, step);
        for mut pending in pending {
            is_relevant = true;
            (pending.mark.at, pending.mark.step) = (at, Some(number));
            self.marks.push(at, pending);
        }
        if is_relevant {
            self.store_step(process, at, step);
        }
    }

    /// Records an injected fault. `summary` has the form `name: description`, `detail` explains it
    /// further, and `duration` is how long it lasts.
    pub fn struck(&mut self, at: Time, summary: String, detail: String, duration: Span) {
        self.end_time = self.end_time.max(at);
        let mut fault = PendingMark::new(Kind::Fault, None, summary);
        (fault.mark.at, fault.mark.lasts) = (at, duration);
        fault.mark.detail = Some(truncate(detail));
        self.faults.push(at, fault);
    }

    /// Records the time at which fault injection ended.
    pub fn calm(&mut self, at: Time) {
        self.end_time = self.end_time.max(at);
        self.faults_ended = Some(at);
    }

    /// Sets the overall result. Without one, the page reports whether the replay matched the
    /// record.
    pub fn verdict(&mut self, verdict: Verdict) {
        self.end_time = self.end_time.max(verdict.at.unwrap_or_default());
        self.verdict = Some(verdict);
    }

    /// Returns the time and description of the first difference between the replay and the record,
    /// if any.
    #[must_use]
    pub fn differs(&self) -> Option<&(Time, String)> {
        self.first_difference.as_ref()
    }

    /// Updates lanes and charts from the snapshot of the process, if it is or becomes the displayed
    /// one. Returns whether a lane changed.
    fn observe(
        &mut self,
        process: u32,
        at: Time,
        number: u64,
        before: Option<&evenkeel_core::Snapshot>,
    ) -> bool {
        let Some(replayed) = self.processes.get(&process) else {
            return false;
        };
        let now = replayed.controller().snapshot();
        let changed = if let Some(before) = before {
            self.lanes
                .update(at, number, now, now.changed_since(before))
        } else {
            let displayed = self
                .displayed_process
                .and_then(|displayed_process| self.processes.get(&displayed_process));
            let leads =
                displayed.is_some_and(|displayed_process| displayed_process.is_leader_at(at));
            let newer = self
                .displayed_process
                .is_none_or(|displayed_process| displayed_process < process);
            // Without a lease, two processes can lead at once. Show the newer one in that case.
            if self.displayed_process.is_some() && !(replayed.is_acting() && (newer || !leads)) {
                return false;
            }
            (self.displayed_process, self.before_shutdown) = (Some(process), None);
            self.lanes.resync(at, number, now)
        };
        let status = Arc::clone(replayed.controller().status());
        match (
            self.halt.as_mut().filter(|halt| halt.until.is_none()),
            now.is_halted(),
        ) {
            (Some(halt), false) => halt.until = Some(at),
            (None, true) => {
                self.halt = Some(Halt {
                    since: at,
                    until: None,
                })
            }
            _ => {}
        }
        if replayed.controller().desired().shutdown.is_none() {
            self.at_target = status.at_target;
        }
        if self
            .last_status
            .as_ref()
            .is_none_or(|last_status| !Arc::ptr_eq(last_status, &status))
        {
            self.record_status(at, &status);
            self.last_status = Some(status);
        }
        changed
    }

    /// Returns the verdict of the displayed process on its fleet.
    fn fleet_verdict(&self) -> Option<VerdictView> {
        let controller = self.processes.get(&self.displayed_process?)?.controller();
        let verdicts = Verdicts::of(controller, &[], controller.snapshot().now());
        Some(VerdictView::new(&verdicts.fleet, |_| Vec::new()))
    }

    fn record_status(&mut self, at: Time, status: &Status) {
        let (last, removed_group) = (self.last_status.take(), GroupStatus::default());
        for (name, _, group) in status.changes_since(&last.unwrap_or_default()) {
            let line = || Bounded::new("points of a group's chart", self.limits.points);
            let line = self.groups.entry(name.clone()).or_insert_with(line);
            let group = group.unwrap_or(&removed_group);
            let point = Point {
                at,
                target: group.target,
                counting: group.counting,
                serving: group.serving,
                unmet: describe::why(&GroupView::new(group, None), None),
            };
            let since = line.last().map_or(at, |last| last.at);
            if line.last()
                != Some(&Point {
                    at: since,
                    ..point.clone()
                })
            {
                line.push(at, point);
            }
        }
        let mut findings: Vec<String> = status.findings.iter().map(describe::finding).collect();
        findings.truncate(MAX_OUTPUTS);
        let before = self.findings.last().map(|(_, before)| before.as_slice());
        if before.unwrap_or_default() != findings {
            self.findings.push(at, (at, findings));
        }
    }

    fn record_starts_and_ends(&mut self, at: Time, step: &flight::Entry) {
        for output in &step.outputs {
            match output {
                Output::Notice(Notice::Started { executor, node, .. }) => {
                    self.lanes.set_node(*executor, node.as_ref());
                }
                Output::Notice(Notice::Lost {
                    executor,
                    cause,
                    evidence,
                }) => {
                    let end = End {
                        at,
                        cause: truncate(describe::cause(cause)),
                        failure: cause.is_failure(),
                        evidence: describe::evidence(cause, evidence),
                        cut: evidence.cut.map(|cut| cut.to_string()),
                    };
                    self.lanes.set_end(*executor, end);
                }
                _ => {}
            }
        }
    }

    fn store_step(&mut self, process: u32, at: Time, step: &flight::Entry) {
        let json = serde_json::to_string(&step.input).ok();
        let json = json.filter(|json| json.len() <= MAX_INPUT_BYTES);
        let json = json.and_then(|json| RawValue::from_string(json).ok());
        self.inputs.push(at, json);
        let outputs = step.outputs.iter().take(MAX_OUTPUTS);
        let step = Step {
            process,
            at,
            own: step.at,
            input: truncate(describe::input(&step.input)),
            outputs: outputs
                .map(|output| (truncate(describe::output(output)), marks::rule(output)))
                .collect(),
            more: step.outputs.len().saturating_sub(MAX_OUTPUTS),
        };
        self.steps.push(at, step);
    }

    pub(super) fn life(&self, id: ExecutorId) -> Option<Life> {
        let (group, lane) = self.lanes.get(id)?.clone();
        let marks = self.marks.iter().filter(|it| it.executor == Some(id));
        let marks = marks.map(|pending| pending.mark.clone()).collect();
        Some(Life { group, lane, marks })
    }

    /// Returns the finished page.
    #[must_use]
    pub fn finish(mut self) -> Page {
        let last = self.fleet_verdict();
        let has_stopped = last.as_ref().is_some_and(|it| it.state == State::Stopped);
        let status = self.before_shutdown.take().filter(|_| has_stopped).or(last);
        let (first_step, first_input) = (self.steps.left_out.count, self.inputs.left_out.count);
        let mut left_out = vec![
            self.marks.left_out,
            self.faults.left_out,
            self.requests.left_out,
            self.steps.left_out,
            self.inputs.left_out,
            self.findings.left_out,
        ];
        let mut processes = Vec::new();
        let mut requests: Vec<Request> = self.requests.into_kept().collect();
        for replayed in self.processes.into_values() {
            let (process, open) = replayed.finish(self.end_time, &self.limits);
            processes.push(process);
            requests.extend(open);
        }
        requests.sort_by_key(|request| (request.sent, request.process));
        let mut groups: Vec<GroupLine> = Vec::new();
        for (name, line) in self.groups {
            left_out.push(line.left_out);
            let points = line.into_kept().collect();
            groups.push(GroupLine { name, points });
        }
        let (lanes, lane_indices, omitted_lanes) = self.lanes.finish(|group| {
            let known = groups.iter().position(|line| line.name == *group);
            known.unwrap_or_else(|| {
                groups.push(GroupLine {
                    name: group.clone(),
                    points: Vec::new(),
                });
                groups.len() - 1
            })
        });
        left_out.push(omitted_lanes);
        left_out.retain(|omitted| omitted.count > 0);
        let marks = self.faults.into_kept().chain(self.marks.into_kept());
        let placed = marks.map(|pending| Mark {
            lane: pending
                .executor
                .and_then(|id| lane_indices.get(&id).copied()),
            ..pending.mark
        });
        let mut marks: Vec<Mark> = placed.collect();
        marks.sort_by_key(|mark| mark.at);
        let differs = self.first_difference;
        let verdict = self.verdict.unwrap_or_else(|| replay_verdict(differs));
        Page {
            name: self.name,
            source: self.source,
            fleet: self.fleet,
            engine: self.has_engine,
            verdict,
            status,
            halt: self.halt,
            at_target: self.at_target,
            origin: self.origin,
            ends: self.end_time,
            calm: self.faults_ended,
            groups,
            processes,
            lanes,
            requests,
            marks,
            first_step,
            steps: self.steps.into_kept().collect(),
            first_input,
            inputs: self.inputs.into_kept().collect(),
            findings: self.findings.into_kept().collect(),
            left_out,
            names: Names::default(),
        }
    }
}

fn replay_verdict(differs: Option<(Time, String)>) -> Verdict {
    let (standing, message) = match &differs {
        None => (
            VerdictKind::Well,
            "the replay matches the record".to_owned(),
        ),
        Some((_, difference)) => (
            VerdictKind::Differs,
            format!("the replay with this version differs from the record: {difference}"),
        ),
    };
    Verdict {
        standing,
        invariant: None,
        says: message,
        at: differs.map(|(at, _)| at),
    }
}

/// Estimates the size of a step on the page, in bytes.
fn step_size(step: &Step) -> usize {
    let outputs = step.outputs.iter().map(|(text, _)| text.len() + 16);
    step.input.len() + outputs.sum::<usize>() + 64
}
