//! Generates a test case from a seed: a fleet, its cluster, the engine's activity, and a mix of
//! faults.

mod company;
mod config;
mod faults;
mod fleets;
mod pool;
mod schedule;
mod shared_queue;
mod workers;

pub use schedule::fault_schedule;

use crate::{
    engine::EngineBehavior,
    test_case::{Cluster, Event, ExecutorReport, GroupSpec, Happening, Kind, SpecChange, TestCase},
};
use evenkeel::core::{Group, Span, Time, config::Claims, input::Shutdown};
use std::{collections::BTreeMap, str::FromStr};

/// Size and duration of a generated test case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Size {
    /// Up to 8 executors, for 10 minutes.
    Small,
    /// Up to 50 executors, for 2 hours.
    Middle,
    /// Up to 200 executors, for 3 days.
    Large,
}

impl Size {
    /// All sizes.
    pub const ALL: [Size; 3] = [Self::Small, Self::Middle, Self::Large];

    /// Returns the name that `--size` accepts.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Small => "small",
            Self::Middle => "middle",
            Self::Large => "large",
        }
    }

    fn executors(self) -> u64 {
        match self {
            Self::Small => 8,
            Self::Middle => 50,
            Self::Large => 200,
        }
    }

    fn duration(self) -> Span {
        match self {
            Self::Small => Span::seconds(600),
            Self::Middle => Span::seconds(7200),
            Self::Large => Span::seconds(3 * 86_400),
        }
    }
}

/// Returns the default maximum number of faults of each kind in a test case of this duration.
fn max_faults(duration: Span) -> u32 {
    match duration {
        duration if duration < Size::Middle.duration() => 6,
        duration if duration < Size::Large.duration() => 24,
        _ => 240,
    }
}

impl FromStr for Size {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find(|size| size.name() == text);
        found.ok_or_else(|| format!("invalid size {text:?}; expected small, middle or large"))
    }
}

/// Selects the kinds of faults in generated test cases.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mix {
    /// Each test case has its own random subset of the fault kinds (swarm testing).
    Swarm,
    /// Each test case has exactly these fault kinds.
    Only(Vec<Kind>),
    /// Each test case runs a pool, with the faults that are relevant to pools. The requested size
    /// is ignored.
    Pool,
    /// Each test case runs self-reporting workers through scale-ins and rollouts. The requested size
    /// is ignored.
    Workers,
    /// Like [`Swarm`](Self::Swarm), but all groups remove idle executors, with a measured timeout
    /// and consolidation.
    ScaleIn,
    /// Like [`Swarm`](Self::Swarm), but every fleet has its protections, and meets the faults of a
    /// company's cluster. In a swarm, a quarter of the small test cases do.
    Company,
    /// Like [`Swarm`](Self::Swarm), but the groups share a queue that outlasts the other faults.
    SharedQueue,
}

/// Generates the test case for `seed`. If `size` is `None`, 90% of the test cases are small, 9%
/// middle and 1% large.
#[must_use]
pub fn test_case(seed: u64, size: Option<Size>, mix: &Mix) -> TestCase {
    if *mix == Mix::Pool {
        return pool::test_case(seed);
    }
    if *mix == Mix::Workers {
        return workers::test_case(seed);
    }
    if matches!(mix, Mix::Only(kinds) if kinds.contains(&Kind::Fleets)) {
        return fleets::test_case(seed);
    }
    if *mix == Mix::ScaleIn {
        let mut case = test_case(seed, size, &Mix::Swarm);
        config::enable_scale_in(&mut Generator::named_stream(seed, "scale-in"), &mut case);
        return case;
    }
    if *mix == Mix::SharedQueue {
        let mut case = test_case(seed, size, &Mix::Swarm);
        shared_queue::extend(&mut Generator::named_stream(seed, "queue"), &mut case);
        return case;
    }
    let mut rng = Generator(fastrand::Rng::with_seed(seed));
    let size = size.unwrap_or_else(|| match rng.below(100) {
        0 => Size::Large,
        1..=9 => Size::Middle,
        _ => Size::Small,
    });
    let kinds = generate_kinds(&mut rng, mix);
    let has = |kind: Kind| kinds.contains(&kind);
    let has_process_faults = PROCESS_KINDS.into_iter().any(has) || has(Kind::LeaseRemoved);
    // Process faults require the lease, because a controller cannot know what an earlier process
    // did without it.
    let lease = rng.percent(85) || has_process_faults;
    let groups = generate_groups(&mut rng, size, &kinds);
    let names: Vec<Group> = groups.keys().cloned().collect();
    let config = config::generate(&mut rng, size, &names, &kinds);
    // Without a backoff, executors that fail to start are replaced about once per second. Days of
    // that would take hours to simulate.
    let duration = match (size, config.failing.backoff_after) {
        (Size::Large, NO_BACKOFF) => Size::Middle.duration(),
        _ => size.duration(),
    };
    let mut case = TestCase {
        seed: rng.0.u64(..),
        lease,
        owner: rng.percent(50) || has(Kind::OwnerGone),
        protections: Default::default(),
        cluster: generate_cluster(&mut rng, size),
        engine: EngineBehavior {
            registers_after: rng.choose(&[Span(10), Span(1000), Span(5000)]),
            drains_after: rng.choose(&[Span(10), Span(2000), Span(60_000)]),
            idle: rng.percent(60),
            releases_excess: rng.percent(50),
            long_tasks: false,
        },
        groups,
        config,
        lasts: duration,
        happenings: Vec::new(),
        ends: None,
        ends_at: None,
        absurd: has(Kind::AbsurdConfig),
    };
    case.ends = match rng.below(8) {
        0 => Some(Shutdown::Delete),
        1 => Some(Shutdown::Drain),
        2 => Some(Shutdown::Leave),
        _ => None,
    };
    case.ends_at = (case.ends.is_some() && rng.percent(30)).then(|| Time(rng.below(duration.0)));
    if has(Kind::SoldOut) || has(Kind::SpotWave) {
        config::generate_fallbacks_and_gangs(&mut rng, &mut case);
    }
    config::generate_for_rare_faults(&mut rng, &mut case.config, &kinds);
    config::generate_sizes_and_urgency(&mut rng, &mut case.config, &kinds);
    config::generate_rollout_limits(&mut rng, &mut case.config);
    case.engine.idle |= has(Kind::Resting);
    if size == Size::Small {
        config::generate_long_tasks(&mut Generator::named_stream(seed, "long tasks"), &mut case);
    }
    let mut happenings = generate_engine_events(&mut rng, size, duration, &names);
    for kind in kinds.iter().filter(|it| !company::KINDS.contains(it)) {
        happenings.extend(faults::generate_faults(&mut rng, *kind, size, &case));
    }
    if has(Kind::Ends) {
        // Some terminations involve a second container.
        for spec in case.groups.values_mut() {
            spec.sidecar |= rng.percent(50);
        }
    }
    if has(Kind::Quota) && size == Size::Small {
        let rng = &mut Generator::named_stream(seed, "crowded quota");
        happenings.extend(generate_crowded_quota(rng, &mut case));
    }
    happenings.retain(|happening| happening.at.0 < duration.0);
    happenings.sort_by_key(|happening| happening.at);
    case.happenings = happenings;
    company::extend(
        &mut Generator::named_stream(seed, "company"),
        &mut case,
        size,
        mix,
    );
    case
}

/// A value of `backoff_after` that no test case reaches, like the Spark allocator's default.
const NO_BACKOFF: u32 = 1_000_000;

/// Fault kinds that affect controller processes.
const PROCESS_KINDS: [Kind; 7] = [
    Kind::LateEngine,
    Kind::Crash,
    Kind::CrashAtEffect,
    Kind::SecondController,
    Kind::OwnerGone,
    Kind::LeaseTaken,
    Kind::Pause,
];

fn generate_kinds(rng: &mut Generator, mix: &Mix) -> Vec<Kind> {
    match mix {
        Mix::Only(kinds) => kinds.clone(),
        _ => {
            // Usually enable few kinds and occasionally many, because some faults mask others.
            let share = rng.choose(&[2u8, 5, 10, 20, 40]);
            let outgrows = rng.percent(4);
            // These kinds bring their own config or last for hours, so they have a fixed share.
            let share_of = |kind: &Kind| match kind {
                Kind::NeverReady | Kind::Unready => 15,
                Kind::FullCluster | Kind::Gated | Kind::ShortLives => 8,
                Kind::SoldOut | Kind::SpotWave => 8,
                Kind::Resting | Kind::Queue => 4,
                Kind::LabelsReplaced | Kind::OwnersDropped => 3,
                Kind::Outgrown if outgrows => 100,
                Kind::MemoryCeiling | Kind::MemoryQuota if outgrows => 50,
                Kind::Outgrown | Kind::MemoryCeiling | Kind::MemoryQuota | Kind::NodeDrain => 0,
                _ => share,
            };
            let kinds = Kind::ALL
                .iter()
                .filter(|kind| !company::KINDS.contains(kind) && **kind != Kind::Fleets);
            let kinds = kinds.filter(|kind| rng.percent(share_of(kind)));
            let mut kinds: Vec<Kind> = kinds.copied().collect();
            // Removing the lease destroys the state that the next process needs, so don't combine
            // it with process faults.
            if kinds.iter().any(|kind| PROCESS_KINDS.contains(kind)) {
                kinds.retain(|kind| *kind != Kind::LeaseRemoved);
            }
            kinds
        }
    }
}

fn generate_groups(rng: &mut Generator, size: Size, kinds: &[Kind]) -> BTreeMap<Group, GroupSpec> {
    let needs_two_groups = kinds.contains(&Kind::BrokenGroup);
    let count = if needs_two_groups {
        2
    } else {
        1 + rng.below(3)
    };
    let mut remaining = 1 + rng.below(size.executors());
    let sidecar = kinds.contains(&Kind::Sidecar);
    (0..count)
        .map(|index| {
            let name: Group = ["a", "b", "c"][index as usize].into();
            let last = index + 1 == count;
            let target = if last {
                remaining
            } else {
                rng.below(remaining + 1)
            };
            remaining -= target;
            let sidecar = sidecar && rng.percent(70);
            let spot = false;
            (
                name,
                GroupSpec {
                    target,
                    sidecar,
                    spot,
                },
            )
        })
        .collect()
}

/// Sometimes adds so many groups that their turns at a quota take longer than a refusal is valid
/// (GROW-2). Returns a quota that is too small for them from the start.
fn generate_crowded_quota(rng: &mut Generator, case: &mut TestCase) -> Option<Happening> {
    if !rng.percent(30) {
        return None;
    }
    let count = 8 + rng.below(4);
    for index in 0..count {
        let spec = GroupSpec {
            target: 2,
            sidecar: false,
            spot: false,
        };
        case.groups.insert(format!("q{index}").into(), spec);
    }
    case.cluster.latency = Span(400);
    if rng.percent(60) {
        case.config.growing.max_in_flight = 1;
    }
    Some(Happening {
        at: Time(0),
        what: Event::Quota {
            pods: 1 + rng.below(3),
            lasts: rng.span(60_000, 400_000),
        },
    })
}

fn generate_cluster(rng: &mut Generator, size: Size) -> Cluster {
    let defaults = Cluster::default();
    Cluster {
        nodes: match size {
            Size::Small => 1 + rng.below(4) as u32,
            Size::Middle => 3 + rng.below(6) as u32,
            Size::Large => 10,
        },
        latency: rng.choose(&[Span(2), Span(5), Span(50), Span(400)]),
        schedule: rng.choose(&[Span(1), Span(16), Span(200)]),
        start: rng.choose(&[Span(100), Span(2000), Span(8000)]),
        stop: rng.choose(&[Span(50), Span(1000), Span(10_000)]),
        grace: rng.choose(&[0, 5, 30]),
        ..defaults
    }
}

/// Generates normal engine activity: occasional target changes, idle and busy reports, and executor
/// metrics.
fn generate_engine_events(
    rng: &mut Generator,
    size: Size,
    duration: Span,
    groups: &[Group],
) -> Vec<Happening> {
    let mut happenings = Vec::new();
    for _ in 0..rng.below(u64::from(max_faults(duration)) + 1) {
        let group = rng.choose(groups);
        let max_target = size.executors() / groups.len() as u64 + 1;
        let target = rng.below(max_target + 1);
        let at = Time(rng.below(duration.0));
        happenings.push(Happening {
            at,
            what: Event::Wish(SpecChange::Target { group, target }),
        });
    }
    for _ in 0..rng.below(u64::from(max_faults(duration)) * 2 + 1) {
        let report = match rng.below(5) {
            0 => ExecutorReport::Busy,
            1 => ExecutorReport::Metric {
                name: "memory".to_owned(),
                value: rng.choose(&[1 << 28, 1 << 30, 5 << 30]),
            },
            2 => ExecutorReport::Metric {
                name: rng.choose(&["tasks", "gc"]).to_owned(),
                value: rng.below(1000) as i64,
            },
            _ => ExecutorReport::Idle(rng.below(3) as i32 - 1),
        };
        happenings.push(Happening {
            at: Time(rng.below(duration.0)),
            what: Event::Report {
                pod: rng.below(256) as u32,
                report,
            },
        });
    }
    happenings
}

/// A seeded random stream for generating test cases.
struct Generator(fastrand::Rng);

impl Generator {
    /// Returns a separate random stream that is derived from `seed` and `name`.
    fn named_stream(seed: u64, name: &str) -> Self {
        let mix = |sum: u64, byte| sum.rotate_left(8) ^ u64::from(byte);
        Self(fastrand::Rng::with_seed(name.bytes().fold(seed, mix)))
    }

    /// Returns a number in `0..bound`, or 0 if `bound` is 0.
    fn below(&mut self, bound: u64) -> u64 {
        self.0.u64(0..bound.max(1))
    }

    fn percent(&mut self, percent: u8) -> bool {
        self.0.u8(0..100) < percent
    }

    fn choose<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.0.usize(0..items.len())].clone()
    }

    /// Returns a duration in `low..=high` milliseconds, biased so that every order of magnitude
    /// occurs.
    fn span(&mut self, low: u64, high: u64) -> Span {
        let (mut from, mut to) = (low.max(1), high.max(1));
        while from < to && self.percent(50) {
            if self.percent(50) {
                from = (from * 2).min(to);
            } else {
                to = (to / 2).max(from);
            }
        }
        Span(self.0.u64(from..=to))
    }
}

/// Generates the claim config of a group.
fn generate_claims(rng: &mut Generator) -> Claims {
    Claims {
        bytes: 1 << 30,
        class: None,
        reuse: rng.percent(70),
        wait: rng.percent(40),
    }
}
