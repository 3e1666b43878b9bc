//! Generates test cases for self-reporting workers. They have few executors, last five minutes, and
//! change the target and the template often.

use super::{Generator, Size, faults, generate_cluster};
use crate::{
    engine::EngineBehavior,
    test_case::{Event, GroupSpec, Happening, Kind, RequestFault, SpecChange, TestCase, Verb},
};
use evenkeel::{
    core::{
        Config, Group, Span, Time,
        config::{SelfReporting, Shrink},
        input::Shutdown,
        service::{Amount, Service},
    },
    defaults,
};

const MAX_TARGET: u64 = 4;

/// The fault kinds to choose from. The workers delay and lose their own messages.
const KINDS: [Kind; 25] = [
    Kind::Crash,
    Kind::CrashAtEffect,
    Kind::SecondController,
    Kind::LateEngine,
    Kind::Pause,
    Kind::LeaseTaken,
    Kind::Outage,
    Kind::Storm,
    Kind::ReplyLost,
    Kind::LandsLate,
    Kind::Twice,
    Kind::WatchSlow,
    Kind::WatchStall,
    Kind::EventLost,
    Kind::ReplicaLag,
    Kind::PodFails,
    Kind::Evicted,
    Kind::NodeLost,
    Kind::SlowStart,
    Kind::PullError,
    Kind::Quota,
    Kind::Unready,
    Kind::NeverReady,
    Kind::NeverRegisters,
    Kind::Suspended,
];

pub(super) fn test_case(seed: u64) -> TestCase {
    let mut rng = Generator::named_stream(seed, "self-reporting workers");
    let group: Group = "a".into();
    let spec = GroupSpec {
        target: 1 + rng.below(MAX_TARGET),
        sidecar: false,
        spot: false,
    };
    let mut case = TestCase {
        seed: rng.0.u64(..),
        config: generate_config(&mut rng, &group),
        lease: true,
        owner: false,
        protections: Default::default(),
        cluster: generate_cluster(&mut rng, Size::Small),
        groups: [(group.clone(), spec)].into(),
        engine: EngineBehavior::PROMPT,
        lasts: Span::seconds(300),
        happenings: Vec::new(),
        ends: rng.percent(10).then_some(Shutdown::Drain),
        ends_at: None,
        absurd: false,
    };
    let mut happenings = Vec::new();
    // A stream of its own keeps the other cases the same.
    let mut service_rng = Generator::named_stream(seed, "service");
    if service_rng.percent(50) {
        let service = make_service(&mut service_rng, &mut case.config);
        // The kubelet restarts no container of a pod whose policy is `Never`.
        let restarts = service.restart_containers.then_some(Kind::Restart);
        for kind in restarts.into_iter().chain([Kind::NodeDrain]) {
            for _ in 0..service_rng.below(4) {
                let events = faults::generate_faults(&mut service_rng, kind, Size::Small, &case);
                happenings.extend(events);
            }
        }
    }
    for kind in KINDS {
        if rng.percent(if kind == Kind::Crash { 40 } else { 8 }) {
            let events = faults::generate_faults(&mut rng, kind, Size::Small, &case);
            happenings.extend(events.into_iter().take(2));
        }
    }
    for _ in 0..=rng.below(6) {
        let at = Time(rng.below(case.lasts.0));
        happenings.extend(generate_change(&mut rng, &group, at));
    }
    happenings.retain(|happening| happening.at.0 < case.lasts.0);
    happenings.sort_by_key(|happening| happening.at);
    case.happenings = happenings;
    case
}

fn generate_config(rng: &mut Generator, group: &Group) -> Config {
    let mut config = defaults::config();
    config.seed = rng.below(1 << 32);
    config.seeing.relist_every = Some(Span::seconds(60));
    config.growing.register_timeout = Some(rng.choose(&[Span::seconds(40), Span::seconds(600)]));
    config.shrinking.pending_protection = rng.choose(&[Span(0), Span::seconds(60)]);
    config.shrinking.drain_timeout =
        rng.choose(&[Span(0), Span::seconds(20), Span::NEVER, Span::AUTO]);
    let mut workers = defaults::group();
    workers.self_reporting = Some(SelfReporting::new(
        rng.choose(&[Span::seconds(15), Span::seconds(30)]),
        rng.percent(25).then(|| rng.span(1000, 60_000)),
    ));
    let timeout = rng.choose(&[Span(0), Span(0), Span::seconds(5)]);
    workers.shrink = Shrink::Idle { timeout };
    (workers.roll.at_once, workers.roll.max_unavailable) =
        rng.choose(&[(1, 0), (1, 0), (2, 0), (1, 1), (0, 1)]);
    config.groups.insert(group.clone(), workers);
    config
}

/// SERVICE: makes the workers a service.
fn make_service(rng: &mut Generator, config: &mut Config) -> Service {
    use Amount::{Count, Percent};
    let mut service = Service::default();
    (service.max_surge, service.max_unavailable) = rng.choose(&[
        (Percent(25), Count(0)),
        (Percent(25), Percent(25)),
        (Percent(100), Count(0)),
        (Count(0), Percent(10)),
        (Count(1), Count(2)),
    ]);
    service.max_draining = rng.choose(&[Percent(200), Count(1)]);
    service.min_ready = rng.choose(&[Span(0), Span::seconds(5)]);
    service.restart_containers = rng.percent(80);
    service.previous_template = rng.percent(70).then_some(0);
    let groups = config.groups.values_mut();
    for workers in groups.filter_map(|group| group.self_reporting.as_mut()) {
        workers.service = Some(service);
    }
    service
}

/// Generates a new target or template. Sometimes the next delete is slow and the driver crashes, so
/// that the delete is still in flight when its successor leads.
fn generate_change(rng: &mut Generator, group: &Group, at: Time) -> Vec<Happening> {
    let group = group.clone();
    let change = if rng.percent(60) {
        let target = rng.below(MAX_TARGET + 1);
        SpecChange::Target { group, target }
    } else {
        let version = rng.below(3) as u32;
        SpecChange::Template { group, version }
    };
    let mut events = Vec::new();
    if rng.percent(25) {
        let (verb, fate) = (Verb::Delete, RequestFault::Slow(rng.span(5000, 90_000)));
        let (back, elsewhere) = (Span(0), false);
        let crash_at = at.after(rng.span(100, 20_000));
        events.push((at, Event::Call { verb, fate }));
        events.push((crash_at, Event::Crash { back, elsewhere }));
    }
    events.push((at, Event::Wish(change)));
    let events = events.into_iter();
    events.map(|(at, what)| Happening { at, what }).collect()
}
