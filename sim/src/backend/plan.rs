//! Generates a run from a seed: the fleet, the kind of scheduler, and the timed events.

use super::{
    case,
    cloud::{self, Cloud},
    limits::Operation,
};
use crate::{
    case_file,
    engine::EngineBehavior,
    generate::{self, Mix, Size},
    test_case::{Event as CaseEvent, SpecChange},
};
use evenkeel::{
    backend::{End, Feature, Options},
    core::{Config, Group, Span, Time, input::Shutdown},
};
use fastrand::Rng;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

pub(super) const FEATURES: [Feature; 2] = [Feature::StopIfQueued, Feature::AvoidNodes];
/// The ways in which a fault ends a job.
pub(super) const ENDS: [End; 7] = [
    End::Exited(0),
    End::Exited(3),
    End::Exited(137),
    End::OutOfMemory,
    End::TimeLimit,
    End::Preempted,
    End::NodeLost,
];

/// How a scheduler differs from others. None of this is a fault.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(super) struct Profile {
    #[serde(with = "case::features")]
    pub features: Vec<Feature>,
    /// The longest times that a message travels, and that a job is queued, starts and stops.
    pub latency: Span,
    pub queue: Span,
    pub start: Span,
    pub stop: Span,
    /// The longest time for which a new job is not listed. On a cloud, any change may lag this long.
    pub list_lag: Span,
    /// How long an ended job stays listed.
    pub retention: Span,
    pub reports_run_time: bool,
    pub reports_nodes: bool,
    /// Whether a stopped job is listed as canceled. Otherwise it has exited with 143.
    pub reports_cancellation: bool,
    pub cloud: Option<Cloud>,
}

/// A fault in one call of the back end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CallFault {
    Refused,
    RequestLost,
    ResponseLost,
    /// The caller gets an error, and the request takes effect after this delay.
    Late(Span),
    /// The request takes effect, and again after this delay.
    Twice(Span),
    /// The request takes effect, and its response is delayed by this time.
    SlowResponse(Span),
    LimitExceeded,
    Invalid,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Event {
    Target(Group, u64),
    NewTemplate(Group),
    /// The engine kills the executor of a job. The number selects one of the live jobs.
    Kill(usize),
    End(usize, #[serde(with = "case::end")] End),
    /// Another client cancels a job.
    Cancel(usize),
    /// For a while, this percentage of all calls has one of these faults.
    CallFaults(u8, Vec<CallFault>, Span),
    Outage(Span),
    /// For a while, only the stops fail.
    StopsFail(Span),
    QueueHeld(Span),
    /// For a while, each job that starts exits with this code after this time.
    ShortLives(i32, Span, Span),
    /// For a while, an operation gets only this many calls per 1,000 seconds.
    Throttle(Operation, u64, Span),
    IncompleteLists(Span),
    /// For a while, each list takes this much longer.
    SlowLists(Span, Span),
    /// For a while, starts are refused. The flag says whether those of fallbacks are too.
    NoCapacity(bool, Span),
    /// A job's node cannot be reached for a while.
    Silence(usize, Span),
    /// A running job returns to the queue for a while.
    Requeue(usize, Span),
    Crash,
    /// A new driver starts, and the old one cannot reach the Lease for a while.
    Takeover(Span),
    /// The newest driver cannot reach the Lease for a while.
    LeaseOutage(Span),
    Shutdown(Shutdown),
}

/// A test case of this simulation: a fleet, its scheduler, and the timed events.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub struct Plan {
    pub(super) seed: u64,
    #[serde(with = "case_file::config")]
    pub(super) config: Config,
    pub(super) targets: BTreeMap<Group, u64>,
    pub(super) engine: EngineBehavior,
    pub(super) profile: Profile,
    #[serde(with = "case::options")]
    pub(super) options: Options,
    /// The events, sorted by time. All faults are healed at `heals_at`.
    pub(super) events: Vec<(Time, Event)>,
    pub(super) heals_at: Time,
    pub(super) final_shutdown: Shutdown,
}

pub(super) fn choose<T: Clone>(rng: &mut Rng, items: &[T]) -> T {
    items[rng.usize(..items.len())].clone()
}

impl Plan {
    /// Returns how long the wrapper may take to notice a change once the faults have ended.
    pub(super) fn longest_delay(&self) -> Span {
        let options = &self.options;
        let polls = options.poll_interval * 3 + Duration::from_secs(10);
        Span::seconds((options.list_lag + options.missing_timeout + polls).as_secs())
    }

    /// Like [`generate`](Self::generate), on a cloud whose lists lag and whose calls are throttled.
    #[must_use]
    pub fn on_cloud(seed: u64) -> Self {
        cloud::generate(seed)
    }

    /// Generates a fleet, a batch scheduler and faults.
    #[must_use]
    pub fn generate(seed: u64) -> Self {
        // The fleet and its targets are those of a test case without faults.
        let case = generate::test_case(seed, Some(Size::Small), &Mix::Only(Vec::new()));
        let rng = &mut Rng::with_seed(case.seed);
        let mut config = case.config;
        config.ending.keep_finished = false;
        for group in config.groups.values_mut().chain([&mut config.other_groups]) {
            (group.claims, group.resize, group.roll.every) = (None, None, None);
        }
        let mut options = Options::default();
        options.poll_interval = Duration::from_secs(choose(rng, &[3, 10, 10, 30]));
        options.min_poll_interval = Duration::from_millis(choose(rng, &[0, 1000, 2000]));
        options.list_lag = Duration::from_secs(choose(rng, &[0, 0, 0, 2]));
        options.call_timeout = Duration::from_secs(choose(rng, &[10, 30]));
        let features = FEATURES.into_iter();
        let profile = Profile {
            features: features.filter(|_| rng.u8(..3) > 0).collect(),
            latency: case.cluster.latency,
            queue: choose(rng, &[Span(0), Span(3000), Span(40_000)]),
            start: case.cluster.start,
            stop: case.cluster.stop,
            list_lag: Span::seconds(options.list_lag.as_secs()),
            retention: Span::seconds(choose(rng, &[0, 5, 300, 300])),
            reports_run_time: rng.u8(..4) > 0,
            reports_nodes: rng.u8(..4) > 0,
            reports_cancellation: rng.u8(..4) > 0,
            cloud: None,
        };
        let groups = Vec::from_iter(case.groups.keys().cloned());
        let targets = case.happenings.into_iter();
        let mut events = Vec::from_iter(targets.filter_map(|happening| match happening.what {
            CaseEvent::Wish(SpecChange::Target { group, target }) => {
                Some((happening.at, Event::Target(group, target)))
            }
            _ => None,
        }));
        // Faults come in bursts, because most races need several within one polling interval.
        for _ in 0..rng.u8(1..=5) {
            let begin = rng.u64(..case.lasts.0 - 40_000) * u64::from(rng.u8(..5) > 0);
            let length = choose(rng, &[2000, 40_000]);
            for _ in 0..rng.u8(1..=8) {
                let at = Time(begin + rng.u64(..length));
                events.push((at, generate_event(rng, &groups)));
            }
        }
        events.sort_by_key(|(at, _)| *at);
        let modes = [Shutdown::Delete, Shutdown::Drain];
        if rng.u8(..5) == 0 {
            let index = rng.usize(..events.len());
            let at = events[index].0.after(Span(rng.u64(..5000)));
            events.retain(|(time, event)| *time <= at || !event.starts_a_driver());
            events.push((at, Event::Shutdown(choose(rng, &modes))));
            events.sort_by_key(|(at, _)| *at);
        }
        Self {
            seed: case.seed,
            config,
            targets: (case.groups.into_iter())
                .map(|(group, spec)| (group, spec.target))
                .collect(),
            engine: case.engine,
            profile,
            options,
            events,
            heals_at: Time(case.lasts.0),
            final_shutdown: choose(rng, &modes),
        }
    }
}

impl Event {
    pub fn starts_a_driver(&self) -> bool {
        matches!(self, Self::Crash | Self::Takeover(_))
    }
}

fn generate_event(rng: &mut Rng, groups: &[Group]) -> Event {
    let longest = choose(rng, &[10_000, 120_000]);
    let lasts = Span(rng.u64(1000..longest));
    let (job, delay) = (rng.usize(..64), Span(rng.u64(100..50_000)));
    match rng.u8(..20) {
        0..=3 => Event::Target(choose(rng, groups), rng.u64(..5)),
        4 => Event::NewTemplate(choose(rng, groups)),
        5 => Event::Kill(job),
        6..=8 => Event::End(job, choose(rng, &ENDS)),
        9 => Event::Cancel(job),
        10..=12 => {
            let all = [
                CallFault::Refused,
                CallFault::RequestLost,
                CallFault::ResponseLost,
                CallFault::Late(delay),
                CallFault::Twice(delay),
                CallFault::SlowResponse(delay),
                CallFault::LimitExceeded,
                CallFault::Invalid,
            ];
            let faults = (0..rng.u8(1..=3)).map(|_| choose(rng, &all)).collect();
            Event::CallFaults(choose(rng, &[30, 60, 100]), faults, lasts)
        }
        13 => choose(rng, &[Event::Outage(lasts), Event::StopsFail(lasts)]),
        14 => Event::QueueHeld(lasts),
        15 => Event::ShortLives(choose(rng, &[0, 0, 1]), Span(rng.u64(..25_000)), lasts),
        16 | 17 => Event::Crash,
        18 => Event::Takeover(lasts),
        _ => Event::LeaseOutage(lasts),
    }
}
