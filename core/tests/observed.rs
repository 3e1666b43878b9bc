//! The extensible inputs and the closed ones convert to each other, and share one record format.

use crate::harness::{FIRST_EXECUTOR, pod};
use evenkeel_core::{
    ActionId, RequestId, Time,
    input::{self, EngineReport, Failure, Phase},
    observed::{
        ClusterMetric, Denial, Input, Listing, Load, Outcome, PodView, Refusal, Report, Source,
        WatchEnd, WatchEvent, WorkReport, ZoneId,
    },
    work::WorkState,
};

fn answered(outcome: Outcome) -> Input {
    let action = ActionId(1);
    Input::Answered { action, outcome }
}

fn watched(event: WatchEvent) -> Input {
    let request = RequestId(1);
    Input::Watched { request, event }
}

fn pod_with_every_condition() -> PodView {
    let mut view = PodView::from(pod(FIRST_EXECUTOR, 5, Phase::Pending));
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
fn conversions_lose_nothing() {
    for example in examples() {
        assert_eq!(Input::from(input::Input::from(example.clone())), example);
    }
}

#[test]
fn both_types_write_and_read_the_same_json() {
    for example in examples() {
        let closed = input::Input::from(example.clone());
        let json = serde_json::to_string(&closed).expect("the input serializes");
        assert_eq!(serde_json::to_string(&example).ok().as_ref(), Some(&json));
        assert_eq!(serde_json::from_str::<Input>(&json).ok(), Some(example));
    }
}

/// Released programs and flight records contain these strings.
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

    let refusal = input::Refusal::NotPermitted("[webhook_failing] no".into());
    let expected = Refusal::NotPermitted(Denial::WebhookFailing, "no".into());
    assert_eq!(Refusal::from(refusal), expected);

    let mut view = pod(FIRST_EXECUTOR, 5, Phase::Pending);
    let entries = [
        "ContainerCreating",
        "Pulling",
        "Queued",
        "VolumeElsewhere",
        "NodesLeftOut",
        "LabelsChanged",
    ];
    view.waiting = entries.map(Into::into).into();
    assert_eq!(PodView::from(view), pod_with_every_condition());
}
