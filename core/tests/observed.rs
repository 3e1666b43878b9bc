//! How flight records store the inputs.

use crate::harness::{FIRST_EXECUTOR, pod};
use evenkeel_core::{
    ActionId, RequestId, Time,
    input::{EngineReport, Failure, Phase},
    observed::{
        ClusterMetric, Denial, Input, Listing, Load, Outcome, PodView, Refusal, Report, Source,
        TaskReport, WatchEnd, WatchEvent, WorkReport, ZoneId,
    },
    work::WorkState,
};
use serde_json::json;

fn answered(outcome: Outcome) -> Input {
    let action = ActionId(1);
    Input::Answered { action, outcome }
}

fn watched(event: WatchEvent) -> Input {
    let request = RequestId(1);
    Input::Watched { request, event }
}

fn pod_with_every_condition() -> PodView {
    let mut view = pod(FIRST_EXECUTOR, 5, Phase::Pending);
    let conditions = &mut view.conditions;
    conditions.waiting = vec!["ContainerCreating".into()];
    (conditions.pulling, conditions.queued) = (true, true);
    (conditions.volume_node_conflict, conditions.nodes_excluded) = (true, true);
    conditions.labels_changed = true;
    view
}

fn examples() -> Vec<Input> {
    let view = pod_with_every_condition();
    let listed = |outcome| Input::Listed {
        request: RequestId(1),
        started: Time(3),
        outcome,
    };
    let cluster = |metric| Input::Report(Report::Cluster(FIRST_EXECUTOR, metric));
    let denied = |denial| answered(Outcome::Refused(Refusal::NotPermitted(denial, "no".into())));
    vec![
        listed(Ok(Listing::new(view.revision, vec![view.clone()]))),
        listed(Err(Failure::Server(500).into())),
        Input::Report(Report::Task(FIRST_EXECUTOR, TaskReport::Completed)),
        Input::Report(Report::Task(FIRST_EXECUTOR, TaskReport::Suspect(true))),
        Input::Report(Report::Task(FIRST_EXECUTOR, TaskReport::Suspect(false))),
        watched(WatchEvent::Seen(view.clone())),
        watched(WatchEvent::Ended(WatchEnd::Failed(
            Failure::Forbidden.into(),
        ))),
        answered(Outcome::Exists(Some(Box::new(view)))),
        answered(Outcome::Conflict),
        answered(Outcome::Unclear(Failure::TimedOut.into())),
        answered(Outcome::Refused(Refusal::NotSent(
            Failure::Unreachable.into(),
        ))),
        denied(Denial::Permission),
        denied(Denial::OwnerMissing),
        denied(Denial::PriorityClassMissing),
        WorkReport::new(FIRST_EXECUTOR, WorkState::Busy, Some(7)).into(),
        WorkReport::new(FIRST_EXECUTOR, WorkState::Drained, None).into(),
        WorkReport::new(FIRST_EXECUTOR, WorkState::Busy, None)
            .with_source(Source::Probe)
            .with_load(Some(Load::of_thousandths(2500)))
            .into(),
        WorkReport::new(FIRST_EXECUTOR, WorkState::Drained, None)
            .with_source(Source::Sigterm)
            .into(),
        cluster(ClusterMetric::Zone(ZoneId::of("eu-1"))),
        cluster(ClusterMetric::Pulling(true)),
        cluster(ClusterMetric::DiskLimit(6 << 30)),
        EngineReport::Busy(FIRST_EXECUTOR).into(),
    ]
}

#[test]
fn inputs_are_read_as_they_were_written() {
    for example in examples() {
        let json = serde_json::to_string(&example).expect("the input serializes");
        assert_eq!(serde_json::from_str::<Input>(&json).ok(), Some(example));
    }
}

/// The cause survives any message, even one that suggests another cause.
#[test]
fn each_denial_is_stored_with_any_message() {
    use Denial::*;
    for denial in [
        Permission,
        ServerNotReady,
        WebhookFailing,
        OwnerMissing,
        LabelsChanged,
        NoCapacity,
        PriorityClassMissing,
        RuntimeClassMissing,
    ] {
        for message in [
            "",
            "no",
            r#"webhook "w""#,
            "any more to own new executors",
            "[permission] x",
        ] {
            let refusal = Refusal::NotPermitted(denial, message.into());
            let json = serde_json::to_value(&refusal).expect("the refusal serializes");
            assert_eq!(serde_json::from_value(json).ok(), Some(refusal));
        }
    }
}

fn stored_refusal(message: &str) -> Refusal {
    serde_json::from_value(json!({"NotPermitted": message})).expect("a refusal")
}

#[test]
fn released_encoding_of_a_missing_owner_still_works() {
    let recorded = r#"there is no Job "a" any more to own new executors"#;
    let expected = Refusal::NotPermitted(Denial::OwnerMissing, recorded.into());
    assert_eq!(stored_refusal(recorded), expected);
    let written = json!(Refusal::NotPermitted(
        Denial::OwnerMissing,
        "any wording".into()
    ));
    let written = written["NotPermitted"].as_str().expect("a message");
    assert!(written.ends_with("any more to own new executors"));
}

/// Released flight records contain these strings.
#[test]
fn released_encodings_are_decoded() {
    let metric = |name: &str, value| {
        let (executor, name) = (FIRST_EXECUTOR, name.into());
        Report::from(EngineReport::Metric {
            executor,
            name,
            value,
        })
    };
    let busy = WorkReport::new(FIRST_EXECUTOR, WorkState::Busy, None);
    assert_eq!(metric("cluster/work/busy", -1), Report::Work(busy));
    let limit = Report::Cluster(FIRST_EXECUTOR, ClusterMetric::DiskLimit(9));
    assert_eq!(metric("cluster/disk_limit", 9), limit);
    assert!(matches!(metric("memory", 9), Report::Engine(_)));

    let refusal = stored_refusal("[webhook_failing] no");
    let expected = Refusal::NotPermitted(Denial::WebhookFailing, "no".into());
    assert_eq!(refusal, expected);

    let mut view = pod(FIRST_EXECUTOR, 5, Phase::Pending);
    let entries = [
        "ContainerCreating",
        "Pulling",
        "Queued",
        "VolumeElsewhere",
        "NodesLeftOut",
        "LabelsChanged",
    ];
    view.conditions = serde_json::from_value(json!(entries)).expect("conditions");
    assert_eq!(view, pod_with_every_condition());
}
