//! Checks that each row of the termination table is reported as specified, and generates
//! docs/reference/causes.md from the table.

use crate::harness::{FIRST_EXECUTOR, Harness, edited, pod};
use evenkeel_core::{
    ExecutorId, Input,
    ends::{self, By, Example, Exit, ReportedAs, Shows, TABLE, When},
    input::{ContainerView, EngineReport, Phase},
    observed::PodView,
    output::{Cause, Evidence, Notice, Output},
};
use std::{collections::BTreeSet, fmt::Write as _, sync::Arc};

/// Builds a pod view with the example's status.
fn view(id: ExecutorId, revision: u64, example: &Example) -> PodView {
    let text = |text: Option<&str>| text.map(Into::into);
    let is_deleted = example.reason.is_none() && example.main.is_none() && !example.other_failed;
    let phase = match example.main {
        _ if is_deleted || example.other_failed || example.taken_back => Phase::Running,
        Some((0, _)) => Phase::Succeeded,
        _ => Phase::Failed,
    };
    let terminated = |(exit_code, reason): (i32, &str)| ContainerView::Terminated {
        exit_code,
        reason: reason.into(),
    };
    // In this case the node reports the pod's reason only later.
    let has_reason = !example.taken_back;
    let disruption_message = example.disruption.map(|(_, message)| message);
    edited(pod(id, revision, phase), |view| {
        view.reason = text(example.reason.filter(|_| has_reason));
        view.message = text(example.message.filter(|_| has_reason))
            .or_else(|| text(disruption_message.or(example.last_words)));
        view.disruption = text(example.disruption.map(|(reason, _)| reason));
        view.main = match example.main {
            None if example.other_failed => Some(ContainerView::Running),
            main => main.map(terminated),
        };
        view.sidecar_failed = example.other_failed;
        view.deleting = is_deleted.then_some(30);
        view.ready = is_deleted && example.ready != Some(false);
    })
}

/// Terminates an executor as in the example, and returns the reported cause and evidence. If the
/// pod could have run, it first runs and registers.
fn reported_loss(example: &Example) -> (Cause, Arc<Evidence>) {
    let check_all = example.other_failed;
    let mut harness = Harness::with_config(
        |config| config.seeing.check_all_containers = check_all,
        1,
        Vec::new(),
    );
    let refused = example.reason.is_some() && example.main.is_none();
    if example.ran.unwrap_or(!refused) {
        harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
        harness.send(Input::from(EngineReport::Registered(FIRST_EXECUTOR)));
    }
    if example.taken_back {
        let main = None;
        harness.observe(edited(pod(FIRST_EXECUTOR, 13, Phase::Running), |view| {
            view.main = main
        }));
    }
    harness.observe(view(FIRST_EXECUTOR, 14, example));
    harness.send(Input::Relist);
    harness.list(20, Vec::new());
    let mut lost = harness.outputs.iter().filter_map(|output| match output {
        Output::Notice(Notice::Lost {
            cause, evidence, ..
        }) => Some((cause.clone(), evidence.clone())),
        _ => None,
    });
    lost.next()
        .expect("the executor should be reported as lost")
}

#[test]
fn each_example_maps_to_its_row_and_cause() {
    for (end, example) in ends::examples() {
        let (cause, evidence) = reported_loss(example);
        let name = end.name;
        assert_eq!(
            cause.name(),
            cause_name(end.reported_as),
            "{name}: {example:?}"
        );
        let failure = end.is_failure();
        assert!(
            failure.is_none_or(|failure| failure == cause.is_failure()),
            "{name}"
        );
        let found = ends::of(&cause, &evidence).map(|end| end.name);
        assert_eq!(found, Some(name), "{cause:?} {evidence:?}");
    }
}

#[test]
fn rows_have_unique_names_sources_and_examples() {
    let names: BTreeSet<_> = TABLE.iter().map(|end| end.name).collect();
    assert_eq!(names.len(), TABLE.len());
    let controller_rows = [When::Decided, When::Reported];
    for end in TABLE
        .iter()
        .filter(|end| !controller_rows.contains(&end.when))
    {
        assert!(!end.source.is_empty(), "{}", end.name);
        assert!(!end.examples.is_empty(), "{}", end.name);
    }
}

/// A restarted kubelet that now rejects a running pod first withdraws the container statuses, then
/// kills the pod, and reports the reason last.
#[test]
fn pod_rejected_while_running_is_evicted() {
    let mut harness = Harness::start(1, Vec::new());
    harness.observe(pod(FIRST_EXECUTOR, 12, Phase::Running));
    harness.send(Input::from(EngineReport::Registered(FIRST_EXECUTOR)));
    let taken_back = edited(pod(FIRST_EXECUTOR, 13, Phase::Running), |view| {
        view.main = None
    });
    harness.observe(taken_back.clone());
    assert_eq!(harness.lost(), [], "the executor may still continue");
    let reason = "Error".into();
    let exit_code = 137;
    harness.observe(edited(pod(FIRST_EXECUTOR, 14, Phase::Running), |view| {
        view.main = Some(ContainerView::Terminated { exit_code, reason })
    }));
    assert_eq!(harness.lost(), [(FIRST_EXECUTOR, Cause::Evicted)]);
}

/// Returns the name of the reported cause, or `completed` if the cause depends on the executor's
/// history.
fn cause_name(cause: ReportedAs) -> &'static str {
    match cause {
        ReportedAs::Decision => "as decided",
        ReportedAs::Report => "as reported",
        ReportedAs::Completed(_) => "completed",
        ReportedAs::AppFailed => "app_failed",
        ReportedAs::OomKilled => "oom_killed",
        ReportedAs::StartFailed(_) => "start_failed",
        ReportedAs::Evicted => "evicted",
        ReportedAs::Preempted => "preempted",
        ReportedAs::NodeLost => "node_lost",
        ReportedAs::DeletedByOther => "deleted_by_other",
    }
}

const HEAD: &str = "\
# How terminations are classified

When an executor ends, Evenkeel compares its pod's status with the table below, and the first matching row applies
([END-1](rules.md#end-1-one-loss-one-cause)). The column *reported as* has the cause that programs match on.
The [list of causes](rules.md#causes) has a remedy for each.

The first column names the termination more precisely than the cause does. Where that adds information, a JSON notice has the field `end`,
with this name, the responsible party and the text of the last column. In Rust, `evenkeel::core::ends::of` returns the row.

In the table, a pod is *deleted* if it has a deletion timestamp or no longer exists. *Reason* and *message* are fields of the pod's status.
For a deleted pod, Evenkeel uses them only if the pod also has a disruption condition. *Exited* refers to the main container.

The cause `completed` has two exceptions. If the executor was being drained, Evenkeel reports the cause of the drain instead. If the
executor had not started successfully ([FAIL-2](rules.md#fail-2-backoff)), Evenkeel reports `start_failed`, which counts as a failure.

| end | pod status | caused by | reported as | failure | meaning |
| --- | --- | --- | --- | --- | --- |
";

const SOURCES: &str = "
[The table's source](../../core/src/ends/table.rs) names, for each row, the Kubernetes code that writes the status and the
[traces](../../tests/lives) that were recorded on a real kubelet.
";

fn quoted(values: &[&str], separator: &str) -> String {
    let values: Vec<_> = values.iter().map(|value| format!("`{value}`")).collect();
    values.join(separator)
}

/// Describes a status pattern in prose.
fn describe_pattern(shows: &Shows) -> String {
    let mut parts = Vec::new();
    let mut part = |label: &str, values: &[&str]| {
        if !values.is_empty() {
            parts.push(format!("{label} {}", quoted(values, ", ")));
        }
    };
    let by_queue = shows
        .disruption
        .iter()
        .any(|reason| ends::is_by_queue(reason));
    let condition = match by_queue {
        true => "condition TerminationTarget:",
        false => "condition DisruptionTarget:",
    };
    part(condition, shows.disruption);
    part("reason", shows.reason);
    part("message containing", shows.message);
    part("exited with reason", shows.container);
    let exit = match shows.exit {
        Exit::Any => None,
        Exit::Zero => Some("exited with code 0"),
        Exit::Other => Some("exit code not 0"),
        Exit::Killed => Some("exit code 137 or 143"),
        Exit::Signal => Some("exit code 129 to 192"),
    };
    parts.extend(exit.map(str::to_owned));
    let more = [
        (shows.ready == Some(false), "not ready"),
        (shows.ran == Some(false), "never seen running"),
        (shows.ran == Some(true), "it ran"),
        (shows.starting, "not yet started successfully"),
        (
            shows.taken_back,
            "its node had withdrawn its container status",
        ),
        (shows.goes_on, "its main container is running"),
        (
            shows.other_failed,
            "another container failed, with `check_all_containers`",
        ),
    ];
    parts.extend(
        more.iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, text)| (*text).to_owned()),
    );
    parts.join(", ")
}

fn render_page() -> String {
    let mut page = HEAD.to_owned();
    for end in TABLE {
        let when = match end.when {
            When::Decided => "deleted by Evenkeel",
            When::Reported => "the engine or an adapter had reported a disruption",
            When::Going => "deleted",
            When::Finished | When::Either => "",
        };
        let shows: Vec<String> = end.shows.iter().map(describe_pattern).collect();
        let shows = match (when, shows.join("; or ")) {
            ("", shows) if shows.is_empty() => "anything else".to_owned(),
            ("", shows) => shows,
            (when, _) => when.to_owned(),
        };
        let failure = match (end.reported_as, end.is_failure()) {
            (ReportedAs::Completed(_), _) | (_, Some(false)) => "no",
            (_, Some(true)) => "yes",
            (_, None) => "as decided",
        };
        let reported_as = match end.reported_as {
            ReportedAs::Decision | ReportedAs::Report => cause_name(end.reported_as).to_owned(),
            reported_as => format!("`{}`", cause_name(reported_as)),
        };
        let (name, by, meaning) = (end.name, end.by.description(), end.explanation);
        let _ = writeln!(
            page,
            "| `{name}` | {shows} | {by} | {reported_as} | {failure} | {meaning} |"
        );
    }
    page + SOURCES
}

#[test]
fn causes_page_is_up_to_date() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/causes.md");
    let generated = render_page();
    if std::env::var_os("EVENKEEL_WRITE").is_some() {
        return std::fs::write(file, generated)
            .expect("docs/reference/causes.md should be writable");
    }
    let command =
        "EVENKEEL_WRITE=1 cargo test -p evenkeel-core --test integration causes_page_is_up_to_date";
    assert!(
        std::fs::read_to_string(file).expect("docs/reference/causes.md") == generated,
        "docs/reference/causes.md is out of date; regenerate it with: {command}"
    );
}

#[test]
fn responsible_party_serializes_as_snake_case() {
    let names = serde_json::to_value([By::Node, By::Template, By::Other])
        .expect("the variants should serialize");
    assert_eq!(names, serde_json::json!(["node", "template", "other"]));
}
