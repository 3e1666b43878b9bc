//! HTML report pages: the data extracted from a flight record, and the escaping of its text.

use evenkeel_core::{
    Controller, ExecutorId, Input, Output, Revision, Time, defaults,
    flight::{Entry, Head},
    input::{
        Checkpoint, ContainerView, DesiredChange, DesiredGroup, EngineReport, Labels, LeaseResult,
        Phase,
    },
    observed::{Listing, Outcome, PodView, WatchEvent},
};
use evenkeel_timeline as page;
use evenkeel_timeline::{Builder, Kind, Limits, Page, Source, VerdictKind};
use serde_json::Value;
use std::collections::BTreeMap;

fn revision(number: u64) -> Revision {
    Revision(number.try_into().expect("not 0"))
}

/// Drives a controller with one group, and records all its inputs and outputs.
struct Recording {
    head: Head,
    controller: Controller,
    steps: Vec<Entry>,
    group: &'static str,
}

impl Recording {
    /// Creates a controller that holds the lease, has listed no pods, and has the given target.
    fn started(group: &'static str, target: u64) -> Self {
        let config = defaults::config();
        let head = Head::new(config.clone(), "f".into());
        let mut recording = Self {
            head,
            controller: Controller::new(config, "f".into()),
            steps: Vec::new(),
            group,
        };
        recording.set_target(0, target);
        recording.feed(
            10,
            Input::Lease(LeaseResult::Held {
                incarnation: 1,
                until: Time::NEVER,
                memory: Checkpoint::default(),
            }),
        );
        let request = recording
            .outputs()
            .find_map(|output| match output {
                Output::List { request, .. } => Some(*request),
                _ => None,
            })
            .expect("a list request");
        recording.feed(
            20,
            Input::Listed {
                request,
                started: Time(10),
                outcome: Ok(Listing::new(revision(1), Vec::new())),
            },
        );
        recording
    }

    fn set_target(&mut self, at: u64, target: u64) {
        let spec = DesiredGroup {
            target,
            maximum: None,
            template: 7,
        };
        let whole = BTreeMap::from([(self.group.into(), spec)]);
        self.feed(
            at,
            Input::Desired(DesiredChange {
                whole: Some(whole),
                ..DesiredChange::default()
            }),
        );
    }

    fn feed(&mut self, at: u64, input: Input) {
        let at = Time(at);
        self.controller.observe(at, input.clone());
        let outputs = std::iter::from_fn(|| self.controller.poll()).collect();
        self.steps.push(Entry::new(at, input, outputs));
    }

    fn outputs(&self) -> impl Iterator<Item = &Output> {
        self.steps.iter().flat_map(|step| &step.outputs)
    }

    /// Completes the most recent action with `outcome`.
    fn complete_action(&mut self, at: u64, outcome: Outcome) {
        let action = self
            .outputs()
            .filter_map(|output| match output {
                Output::Execute { id, .. } => Some(*id),
                _ => None,
            })
            .max()
            .expect("an action");
        self.feed(at, Input::Answered { action, outcome });
    }

    /// Delivers a watch event for the first executor's pod.
    fn observe_pod(&mut self, at: u64, revision: u64, change: impl FnOnce(&mut PodView)) {
        let request = self
            .outputs()
            .find_map(|output| match output {
                Output::Watch { request, .. } => Some(*request),
                _ => None,
            })
            .expect("a watch request");
        let labels = Labels {
            executor: Some("1-1".into()),
            group: Some(self.group.into()),
            finished: false,
            template: Some(7),
        };
        let revision = self::revision(revision);
        let mut view = PodView::accepted("f-exec-1-1".into(), labels, "u".into(), revision);
        change(&mut view);
        self.feed(
            at,
            Input::Watched {
                request,
                event: WatchEvent::Seen(view),
            },
        );
    }

    /// Records one executor that starts, registers, and fails with `message`.
    fn with_failed_executor(group: &'static str, message: &str) -> Self {
        let mut recording = Self::started(group, 1);
        let done = Outcome::Done {
            revision: Some(revision(2)),
            uid: Some("u".into()),
        };
        recording.complete_action(30, done);
        recording.observe_pod(40, 3, |_| ());
        recording.observe_pod(50, 4, |view| {
            view.phase = Phase::Running;
            view.main = Some(ContainerView::Running);
        });
        let id = ExecutorId::new(1, 1);
        recording.feed(60, Input::from(EngineReport::Registered(id)));
        recording.observe_pod(70, 5, |view| {
            view.phase = Phase::Failed;
            view.main = Some(ContainerView::Terminated {
                exit_code: 3,
                reason: "Error".into(),
            });
            view.message = Some(message.into());
        });
        recording
    }

    fn record(&self) -> String {
        let mut record = serde_json::to_string(&self.head).expect("JSON");
        for step in &self.steps {
            record += "\n";
            record += &serde_json::to_string(step).expect("JSON");
        }
        record + "\n"
    }

    fn page(&self, name: &str) -> Page {
        let record = self.record();
        let history = page::History::new(name, record.as_bytes(), page::Messages::Keep);
        let mut history = history.expect("a record");
        history.read_steps().expect("complete steps");
        history.page()
    }
}

/// Extracts a page's embedded JSON data, as its script does.
fn data(html: &str) -> Value {
    let begins = html.find("type=\"application/json\"").expect("data");
    let (_, rest) = html[begins..].split_once('>').expect("a tag");
    let (data, _) = rest.split_once("</script>").expect("its end");
    serde_json::from_str(data).expect("JSON")
}

#[test]
fn lane_shows_executor_history_and_marks_show_rules() {
    let page = Recording::with_failed_executor("a", "out of luck").page("flight");
    assert_eq!(page.verdict.standing, VerdictKind::Well);
    let lane = &page.lanes[0];
    assert_eq!((lane.id.as_str(), lane.group), ("1-1", 0));
    let mut classes: Vec<(u64, u32)> = lane
        .changes
        .iter()
        .map(|change| (change.at.0, change.state.0 & 15))
        .collect();
    classes.dedup_by_key(|(_, class)| *class);
    assert_eq!(classes, [(20, 0), (30, 1), (40, 2), (50, 3), (70, 6)]);
    let registered = lane.changes.iter().find(|change| change.state.0 & 16 != 0);
    assert_eq!(registered.map(|change| change.at), Some(Time(60)));
    let end = lane.end.as_ref().expect("the executor has terminated");
    assert_eq!(
        (end.at, end.cause.as_str(), end.failure),
        (Time(70), "app_failed, exit code 3", true)
    );
    assert!(end.evidence.contains("out of luck"), "{}", end.evidence);

    let marks: Vec<(Kind, Option<&str>, u64)> = page
        .marks
        .iter()
        .filter(|mark| mark.lane == Some(0))
        .map(|mark| (mark.kind, mark.rule, mark.at.0))
        .collect();
    assert_eq!(
        marks,
        [
            (Kind::Create, Some("GROW-1"), 20),
            (Kind::End, Some("END-1"), 70),
            (Kind::Delete, Some("END-2"), 70)
        ]
    );
    let first = &page.steps[0];
    assert_eq!(first.input, "the engine requests: all targets: a 1");
    let points: Vec<(u64, u64, u64)> = page.groups[0]
        .points
        .iter()
        .map(|point| (point.target, point.counting, point.serving))
        .collect();
    assert!(points.contains(&(1, 1, 1)), "{points:?}");
    assert_eq!(page.processes[0].led, [(Time(20), Time(70))]);
    let create = page
        .requests
        .iter()
        .find(|request| request.what == "create 1-1 (a)");
    let create = create.expect("the request");
    assert_eq!((create.sent, create.until), (Time(20), Some(Time(30))));
    let open = page
        .requests
        .iter()
        .filter(|request| request.until.is_none());
    assert!(
        open.count() >= 2,
        "the watch and the delete are still in flight at the end"
    );
}

#[test]
fn record_text_is_escaped() {
    const EVIL: &str =
        "</script><script>alert(1)</script><!--<img src=x onerror=alert(2)>\u{2028}{{data}}";
    let recording = Recording::with_failed_executor(EVIL, EVIL);
    let page = recording.page(EVIL);
    let html = page.html().expect("a page");
    assert_eq!(
        html.matches("</script>").count(),
        2,
        "only the page's own script tags"
    );
    assert_eq!(html.matches("<script").count(), 2);
    assert!(!html.contains("<img") && !html.contains("<!--<"));
    let within = html.find("application/json").expect("data");
    assert!(!html[within..].contains('\u{2028}'));
    let data = data(&html);
    assert_eq!(data["name"], EVIL);
    assert_eq!(data["groups"][0]["name"], EVIL);
    assert!(
        data["lanes"][0]["end"]["evidence"]
            .as_str()
            .is_some_and(|text| text.contains(EVIL))
    );
    assert!(
        html.contains("default-src 'none'"),
        "the page must not load anything"
    );
}

#[test]
fn page_is_self_contained() {
    let html = Recording::started("a", 1)
        .page("flight")
        .html()
        .expect("a page");
    for reference in ["http://", "https://", "src=", "href=", "@import", "url("] {
        assert!(!html.contains(reference), "{reference}");
    }
}

#[test]
fn the_same_record_gives_the_same_page() {
    let render = || {
        Recording::with_failed_executor("a", "m")
            .page("flight")
            .html()
            .expect("a page")
    };
    assert_eq!(render(), render());
}

#[test]
fn data_beyond_limits_is_omitted_and_reported() {
    let mut recording = Recording::started("a", 0);
    recording.set_target(50, 12);
    for round in 0..20 {
        recording.set_target(1_000 * round + 100, 3);
        recording.set_target(1_000 * round + 200, 0);
    }
    let limits = Limits {
        lanes: 5,
        marks: 10,
        requests: 10,
        steps: 8,
        words: 100_000,
        inputs: 2_000,
        points: 6,
    };
    let mut builder = Builder::with("flight", Source::Flight, "f".into(), limits);
    builder.begins(1, Time(0), recording.head.clone());
    for step in &recording.steps {
        builder.record(1, step.at, step);
    }
    let page = builder.finish();
    assert!(page.lanes.len() <= 5 && page.marks.len() <= 10 && page.steps.len() <= 8);
    assert!(page.groups[0].points.len() <= 6 && page.inputs.len() <= 8);
    let left_out: Vec<&str> = page.left_out.iter().map(|entry| entry.what).collect();
    for what in [
        "marks",
        "step descriptions",
        "raw inputs",
        "points of a group's chart",
        "executors",
    ] {
        assert!(left_out.contains(&what), "{what}: {left_out:?}");
    }
    assert!(page.left_out.iter().all(|entry| entry.count > 0));
    assert_eq!(
        page.first_step + page.steps.len() as u64,
        page.first_input + page.inputs.len() as u64
    );
}

#[test]
fn truncated_record_is_shown_and_divergence_is_reported() {
    let recording = Recording::with_failed_executor("a", "m");
    let record = recording.record();
    let (page, truncated) =
        page::of_flight("flight", &record.as_bytes()[..record.len() - 40]).expect("a record");
    assert!(truncated);
    assert_eq!(page.lanes.len(), 1);

    let other = record.replacen("\"Grow1\"", "\"Roll\"", 1);
    let (page, _) = page::of_flight("flight", other.as_bytes()).expect("a record");
    assert_eq!(page.verdict.standing, VerdictKind::Differs);
    assert_eq!(page.verdict.at, Some(Time(20)));

    let head = record.lines().next().expect("a head");
    let (page, _) = page::of_flight("flight", head.as_bytes()).expect("a record");
    assert!(
        page.html()
            .is_ok_and(|html| data(&html)["lanes"].as_array().is_some_and(Vec::is_empty))
    );
    assert!(page::of_flight("flight", &b""[..]).is_err());
}

#[test]
fn only_report_pages_are_overwritten() {
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("page.html");
    let page = Recording::started("a", 1).page("flight");
    page.write(&path).expect("a new file");
    page.write(&path).expect("a page");
    std::fs::write(&path, "something dear to somebody").expect("written");
    let error = page
        .write(&path)
        .expect_err("the file is not a report page")
        .to_string();
    assert_eq!(
        error,
        "the file exists and is not an Evenkeel page; choose another path"
    );
    assert_eq!(
        std::fs::read_to_string(&path).expect("text"),
        "something dear to somebody"
    );
}
