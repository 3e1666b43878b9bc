//! The pace of the operator's probes, and their drain requests.

use evenkeel_core::{
    Desired, ExecutorId, Snapshot, Span, Time,
    config::SelfReporting,
    defaults,
    observed::{PodView, RecordedState},
    operator::probes::{Answer, Drain, INTERVAL, Probes},
    service::Service,
    work::WorkState,
};
use std::collections::BTreeSet;

fn snapshot(count: u32) -> Snapshot {
    snapshot_with(count, |_| ())
}

fn snapshot_with(count: u32, change: impl Fn(&mut PodView)) -> Snapshot {
    let mut workers = SelfReporting::new(Span::seconds(30), None);
    workers.service = Some(Service::default());
    let (mut config, mut group) = (defaults::config(), defaults::group());
    group.self_reporting = Some(workers);
    config.groups.insert("workers".into(), group);
    let pods = (1..=count).map(|sequence| {
        let mut pod = PodView::running("tasks", ExecutorId::new(1, sequence), "workers");
        pod.ip = Some(format!("address-{sequence}").into());
        change(&mut pod);
        pod
    });
    let desired = Desired::from_targets([("workers", count.into())]);
    Snapshot::from_pods(&config, "tasks", &desired, pods.collect())
}

#[test]
fn one_round_probes_every_worker_once() {
    let (snapshot, mut probes) = (snapshot(700), Probes::default());
    let mut in_flight = probes.start(Time(0), &snapshot, |_, _| true);
    assert!(!probes.is_behind(Time(0)));
    // Nothing has finished by the next round.
    let later = Time(0).after(INTERVAL);
    assert_eq!(probes.start(later, &snapshot, |_, _| true), []);
    assert!(probes.is_behind(later));
    let mut probed = BTreeSet::new();
    while let Some(request) = in_flight.pop() {
        assert!(in_flight.len() < 256 && probed.insert(request.executor));
        probes.finish(later, &snapshot, &request, Answer::Idle);
        in_flight.extend(probes.resume(&snapshot));
    }
    assert_eq!(probed.len(), 700);
    assert!(!probes.is_behind(later));
}

#[test]
fn stale_answer_counts_as_busy() {
    let (snapshot, mut probes) = (snapshot(1), Probes::default());
    for (now, expected) in [(Time(100), WorkState::Idle), (Time(6000), WorkState::Busy)] {
        let mut request = probes.start(Time(0), &snapshot, |_, _| true).remove(0);
        request.answered_at = Some(Time(0));
        let report = probes.finish(now, &snapshot, &request, Answer::Idle);
        assert_eq!(report.map(|it| it.state), Some(expected));
    }
}

#[test]
fn each_run_of_a_worker_gets_its_own_drain_request() {
    let mut probes = Probes::default();
    for (address, expected) in [("a", Drain::Due), ("a", Drain::Accepted), ("b", Drain::Due)] {
        let snapshot = snapshot_with(1, |pod| {
            (pod.ip, pod.worker.recorded) = (Some(address.into()), RecordedState::Draining);
        });
        let mut request = probes.start(Time(0), &snapshot, |_, _| true).remove(0);
        assert_eq!(request.drain, expected, "{address}");
        request.drain = Drain::Accepted;
        probes.finish(Time(0), &snapshot, &request, Answer::Busy);
    }
}
