//! Generates test cases for pools. They have few executors and last 30 seconds, so that a search
//! can run many of them.

use super::{Generator, Size, faults, generate_claims, generate_cluster};
use crate::{
    engine::EngineBehavior,
    test_case::{Event, GroupSpec, Happening, Kind, SpecChange, TestCase},
};
use evenkeel::{
    core::{Group, Span, Time, config::Shrink},
    defaults,
};

/// The fault kinds that are relevant to a pool. The pool engine injects connection failures itself.
const KINDS: [Kind; 14] = [
    Kind::Crash,
    Kind::CrashAtEffect,
    Kind::Pause,
    Kind::LeaseTaken,
    Kind::Outage,
    Kind::ReplyLost,
    Kind::WatchSlow,
    Kind::EventLost,
    Kind::PodFails,
    Kind::PodCompletes,
    Kind::Evicted,
    Kind::NodeLost,
    Kind::Template,
    Kind::Released,
];

pub(super) fn test_case(seed: u64) -> TestCase {
    let mut rng = Generator::named_stream(seed, "a pool and its users");
    let mut config = defaults::config();
    config.seed = rng.below(1 << 32);
    config.seeing.relist_every = Some(Span::seconds(60));
    config.living.lease_duration = Span::seconds(60);
    config.shrinking.drain_timeout = Span::seconds(20);
    let mut pool = defaults::group();
    pool.pool = true;
    pool.shrink = Shrink::Idle { timeout: Span(0) };
    let mut storage = Generator::named_stream(seed, "a pool's claims");
    pool.claims = storage.percent(25).then(|| generate_claims(&mut storage));
    let group: Group = "a".into();
    config.groups.insert(group.clone(), pool);
    let spec = GroupSpec {
        target: 1 + rng.below(3),
        sidecar: false,
        spot: false,
    };
    let mut case = TestCase {
        seed: rng.0.u64(..),
        config,
        lease: true,
        owner: false,
        protections: Default::default(),
        cluster: generate_cluster(&mut rng, Size::Small),
        groups: [(group.clone(), spec)].into(),
        engine: EngineBehavior::PROMPT,
        lasts: Span::seconds(30),
        happenings: Vec::new(),
        ends: None,
        ends_at: None,
        absurd: false,
    };
    let mut happenings = Vec::new();
    for kind in KINDS {
        if rng.percent(if kind == Kind::Crash { 50 } else { 10 }) {
            let events = faults::generate_faults(&mut rng, kind, Size::Small, &case);
            happenings.extend(events.into_iter().take(2));
        }
    }
    if rng.percent(30) {
        let (at, target) = (Time(rng.below(case.lasts.0)), 1 + rng.below(3));
        let event = Event::Wish(SpecChange::Target { group, target });
        happenings.push(Happening { at, what: event });
    }
    happenings.retain(|happening| happening.at.0 < case.lasts.0);
    happenings.sort_by_key(|happening| happening.at);
    case.happenings = happenings;
    case
}
