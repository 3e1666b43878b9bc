//! Checks the library's interpretation of the recorded pod traces against the table in
//! `tests/lives/outcomes.md`.
//!
//! Also checks what `evenkeel explain` prints for pods that never run against
//! `tests/lives/words.md`.
//!
//! `cargo test -p evenkeel-conformance --test lives -- --ignored keep` regenerates both tables.

use evenkeel::{
    api::labels,
    core::{
        Controller, ExecutorId, Input, Output, RequestId, Time, ends,
        input::{
            Checkpoint, ContainerView, DesiredChange, DesiredGroup, EngineReport, LeaseResult,
        },
        observed::{Listing, PodView, WatchEvent},
        output::Notice,
        plan::Class,
    },
    runtime::ReasonSummary,
};
use evenkeel_api::waits::{Known, PodEvent, of_events};
use evenkeel_conformance::traces::{self, PodTrace, Step, TIMESTAMP};
use serde_json::json;
use std::{collections::BTreeMap, path::PathBuf};

pub const FLEET: &str = "lives";
const GROUP: &str = "a";

const OUTCOMES_HEADER: &str = "\
# How the library classifies these pod traces

Each trace is replayed as the only executor of a fleet. The executor registers as soon as it runs.

- **Observed** is the executor's class (SEE-1) and the state of its main container, step by step.
- **Reported** is what the engine receives when the executor is lost: the cause (END-1) and the evidence.
- **Termination** is the matching row of [docs/reference/causes.md](../../docs/reference/causes.md).

`cargo test -p evenkeel-conformance --test lives` checks this table; add `-- --ignored keep` to regenerate it.

| trace | what happens | observed | reported | termination |
| --- | --- | --- | --- | --- |
";

/// A controller that adopts the executor at the first step of a trace and observes the remaining
/// steps.
struct Reader {
    controller: Controller,
    now: Time,
    list: Option<RequestId>,
    watch: Option<RequestId>,
    /// The loss notices that the engine received.
    reported: Vec<String>,
    /// The matching rows of the termination table.
    ends: Vec<&'static str>,
}

impl Reader {
    fn new() -> Self {
        let mut reader = Self {
            controller: Controller::new(evenkeel::defaults::config(), FLEET.into()),
            now: Time(0),
            list: None,
            watch: None,
            reported: Vec::new(),
            ends: Vec::new(),
        };
        reader.handle(Input::Lease(LeaseResult::Held {
            incarnation: 2,
            until: Time(1 << 40),
            memory: Checkpoint::default(),
        }));
        let spec = DesiredGroup {
            target: 1,
            maximum: None,
            template: 7,
        };
        reader.handle(Input::Desired(DesiredChange {
            whole: Some(BTreeMap::from([(GROUP.into(), spec)])),
            ..DesiredChange::default()
        }));
        reader
    }

    fn handle(&mut self, input: Input) {
        self.now = Time(self.now.0 + 1000);
        self.controller.observe(self.now, input);
        while let Some(output) = self.controller.poll() {
            match output {
                Output::List { request, .. } => self.list = Some(request),
                Output::Watch { request, .. } => self.watch = Some(request),
                Output::Notice(Notice::Lost {
                    executor,
                    cause,
                    evidence,
                }) if executor == id() => {
                    self.ends
                        .extend(ends::of(&cause, &evidence).map(|end| end.name));
                    let mut reported = cause.name().to_owned();
                    let reasons = [&evidence.reason, &evidence.disruption];
                    let reasons = reasons.into_iter().flatten().map(ToString::to_string);
                    let code = evidence.exit_code.map(|code| format!("exit {code}"));
                    let all: Vec<_> = reasons.chain(code).collect();
                    if !all.is_empty() {
                        reported += &format!(" ({})", all.join(", "));
                    }
                    self.reported.push(reported);
                }
                _ => {}
            }
        }
    }

    /// Feeds the next step to the controller, and returns the executor's class.
    fn observe(&mut self, pod: PodView, gone: bool) -> Option<Class> {
        let started = self.now;
        let input = match (self.list.take(), self.watch) {
            (Some(request), _) => Input::Listed {
                request,
                started,
                outcome: Ok(Listing::new(pod.revision, vec![pod])),
            },
            (None, Some(request)) => Input::Watched {
                request,
                event: match gone {
                    true => WatchEvent::Left(pod),
                    false => WatchEvent::Seen(pod),
                },
            },
            (None, None) => panic!("the controller has requested neither a list nor a watch"),
        };
        self.handle(input);
        let class = self.class();
        if class == Some(Class::Running) {
            self.handle(Input::from(EngineReport::Registered(id())));
        }
        class
    }

    fn class(&self) -> Option<Class> {
        self.controller.snapshot().executor(id())?.class()
    }
}

pub fn id() -> ExecutorId {
    ExecutorId::new(1, 1)
}

/// Returns `step` as the adapter would decode it.
fn pod_view(trace: &PodTrace, nth: usize, step: &Step) -> PodView {
    let mut pod = trace.pod_at(&id().pod_name(FLEET), step);
    pod.metadata.resource_version = (nth + 1).to_string();
    let fleet_labels = [
        (labels::FLEET, FLEET.to_owned()),
        (labels::GROUP, GROUP.to_owned()),
        (labels::EXECUTOR, id().to_string()),
        (labels::TEMPLATE, format!("{:016x}", 7)),
    ];
    let fleet_labels = fleet_labels.map(|(key, value)| (key.to_owned(), value));
    pod.metadata.labels = std::sync::Arc::new(fleet_labels.into());
    evenkeel::api::view::pod_view(&pod, FLEET, TIMESTAMP.parse().expect("a timestamp"))
        .expect("a view")
}

/// Returns the table row for a trace.
fn row(name: &str, trace: &PodTrace) -> String {
    let (seen, reported) = outcome(trace);
    format!(
        "| {name} | {} | {} | {reported} |\n",
        trace.about,
        seen.join(" → ")
    )
}

/// Returns the observed state at each step of a trace, and the loss that was reported to the
/// engine.
pub fn outcome(trace: &PodTrace) -> (Vec<String>, String) {
    let (seen, reader) = replay(trace);
    let (reported, ends) = (reader.reported.join("; "), reader.ends.join("; "));
    (seen, format!("{reported} | {ends}"))
}

/// Replays a trace, and returns the observed state at each step together with the reader.
fn replay(trace: &PodTrace) -> (Vec<String>, Reader) {
    let mut reader = Reader::new();
    let mut all: Vec<String> = Vec::new();
    for (nth, step) in trace.steps.iter().enumerate() {
        let view = pod_view(trace, nth, step);
        let main = match &view.main {
            Some(ContainerView::Waiting(reason)) => reason.to_string(),
            Some(ContainerView::Terminated { exit_code, reason }) => {
                format!("{reason} {exit_code}")
            }
            Some(ContainerView::Running) | None => String::new(),
        };
        let class = match reader.observe(view, step.gone) {
            Some(class) => json!(class).as_str().expect("a string").to_owned(),
            None => "gone".to_owned(),
        };
        let state = match (&*class, &*main) {
            ("gone", _) | (_, "") => class,
            _ => format!("{class}: {main}"),
        };
        if all.last() != Some(&state) {
            all.push(state);
        }
    }
    (all, reader)
}

fn table() -> String {
    let recorded = traces::all();
    let rows = recorded.iter().map(|(name, trace)| row(name, trace));
    OUTCOMES_HEADER.to_owned() + &rows.collect::<String>()
}

const EXPLANATIONS_HEADER: &str = "\
# Explanations for executors that do not start

`evenkeel explain` prints this line for a group with one such executor. The table includes pods that started after a delay.

`cargo test -p evenkeel-conformance --test lives` checks this table; add `-- --ignored keep` to regenerate it.

| trace | what happens | explanation |
| --- | --- | --- |
";

/// Reasons of Events with type `Normal`. The recordings do not include the type.
const NORMAL: [&str; 6] = [
    "Scheduled",
    "Pulling",
    "Pulled",
    "Created",
    "Started",
    "Killing",
];

/// Returns the explanation for an executor that is not running, if there is one. Like the runtime,
/// this uses the pod's status first and its Events otherwise.
fn explanation(trace: &PodTrace) -> Option<ReasonSummary> {
    let name = id().pod_name(FLEET);
    let (mut known, mut pending, mut runs, mut failed) = (Known::default(), None, false, false);
    for step in &trace.steps {
        let pod = trace.pod_at(&name, step);
        known.see(&pod);
        let phase = pod.status.phase.as_str();
        runs |= phase == "Running";
        if runs {
            break;
        }
        failed |= phase == "Failed" && step.deleting.is_none();
        let waits = known.of(&name).filter(|item| !item.is_pull());
        pending = waits.cloned().or(pending);
    }
    let before = trace
        .events
        .iter()
        .take_while(|item| item.reason != "Started" || !runs);
    let events: Vec<_> = before
        .filter(|item| !NORMAL.contains(&&*item.reason))
        .map(|item| PodEvent {
            reason: item.reason.clone(),
            note: item.message.clone(),
        })
        .collect();
    let message = pending.or_else(|| of_events(&name, &events))?.says;
    Some(ReasonSummary {
        executors: 1,
        failed,
        says: message,
    })
}

fn explanations_table() -> String {
    let rows = traces::all().into_iter().filter_map(|(name, trace)| {
        let text = explanation(&trace)?;
        Some(format!("| {name} | {} | {text}. |\n", trace.about))
    });
    EXPLANATIONS_HEADER.to_owned() + &rows.collect::<String>()
}

/// Returns each table's path and expected content.
fn tables() -> [(PathBuf, String); 2] {
    let path = |name| traces::dir().join(name);
    [
        (path("outcomes.md"), table()),
        (path("words.md"), explanations_table()),
    ]
}

#[test]
fn tables_match_the_library() {
    for (path, table) in tables() {
        let stored = std::fs::read_to_string(&path).expect("the table");
        let changed = table
            .lines()
            .filter(|line| !stored.lines().any(|stored| stored == *line));
        let changed: Vec<_> = changed.collect();
        let path = path.display();
        assert!(
            stored == table,
            "{path} is out of date; new lines:\n{}",
            changed.join("\n")
        );
    }
}

/// The termination table lists the traces for each termination kind.
#[test]
fn each_termination_kind_lists_its_traces() {
    let mut traces_by_end: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (name, trace) in traces::all() {
        for end in replay(&trace).1.ends {
            traces_by_end.entry(end).or_default().push(name.clone());
        }
    }
    for end in ends::TABLE {
        let ended = traces_by_end.remove(end.name).unwrap_or_default();
        assert_eq!(end.recorded_traces, ended, "{}", end.name);
    }
}

#[test]
fn every_pod_that_never_runs_has_an_explanation() {
    for (name, trace) in traces::all() {
        let runs = |step: &Step| step.status["phase"] == "Running";
        assert!(
            trace.steps.iter().any(runs) || explanation(&trace).is_some(),
            "{name}"
        );
    }
}

#[test]
#[ignore = "regenerates the tables"]
fn keep() {
    for (path, table) in tables() {
        std::fs::write(path, table).expect("written");
    }
}
