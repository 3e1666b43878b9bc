//! The kinds of faults, and the faults that a seed draws.

use evenkeel::{Span, Time, fake::World};
use evenkeel_sim::{
    engine::EngineBehavior,
    generate::fault_schedule,
    test_case::{Cluster, Event, Kind, TestCase, Verb},
};
use std::{collections::BTreeMap, sync::Arc};

/// A kind of fault. The seed chooses its victim and its duration, which is usually between 5 seconds
/// and 5 minutes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Fault {
    /// A worker is killed without warning: it crashes or runs out of memory.
    WorkerCrash,
    /// A pod is evicted, preempted or deleted by another client. Its worker gets SIGTERM and the
    /// grace period.
    Eviction,
    /// A node disappears with its workers. Their pods still appear to run for a minute.
    NodeLoss,
    /// A quota limits the number of pods for a while.
    Quota,
    /// New pods stay pending for a while, because they are not scheduled or start slowly.
    SlowStart,
    /// The API server is unreachable for a while.
    ApiOutage,
    /// Requests fail, are throttled or are slow, or the pod watch breaks.
    ApiError,
    /// A request takes effect, but the driver gets no response or has already timed out.
    LostResponse,
    /// The driver is killed, and starts again after up to 90 seconds.
    DriverCrash,
    /// The driver is frozen for a while, as by a suspended virtual machine.
    DriverPause,
    /// Another client takes the fleet's Lease, and lets it expire.
    LeaseLoss,
}

impl Fault {
    /// All kinds of faults. A later release may add kinds.
    pub const ALL: &[Self] = &[
        Self::WorkerCrash,
        Self::Eviction,
        Self::NodeLoss,
        Self::Quota,
        Self::SlowStart,
        Self::ApiOutage,
        Self::ApiError,
        Self::LostResponse,
        Self::DriverCrash,
        Self::DriverPause,
        Self::LeaseLoss,
    ];

    /// Returns the generator's kinds for this fault. A scripted fault has the first.
    fn variants(self) -> &'static [Kind] {
        match self {
            Self::WorkerCrash => &[Kind::PodFails, Kind::OutOfMemory],
            Self::Eviction => &[Kind::Evicted, Kind::Preempted, Kind::StrangerDeletes],
            Self::NodeLoss => &[Kind::NodeLost],
            Self::Quota => &[Kind::Quota],
            Self::SlowStart => &[Kind::Unschedulable, Kind::SlowStart],
            Self::ApiOutage => &[Kind::Outage],
            Self::ApiError => &[
                Kind::Storm,
                Kind::ServerError,
                Kind::Throttled,
                Kind::Slow,
                Kind::WatchClose,
                Kind::WatchExpire,
                Kind::WatchStall,
            ],
            Self::LostResponse => &[Kind::ReplyLost, Kind::LandsLate],
            Self::DriverCrash => &[Kind::Crash, Kind::CrashAtEffect],
            Self::DriverPause => &[Kind::Pause],
            Self::LeaseLoss => &[Kind::LeaseTaken],
        }
    }
}

/// A change that a test makes to the cluster.
pub(crate) type Change = Arc<dyn Fn(&mut World) + Send + Sync>;

/// A fault that the test has scripted.
#[derive(Clone)]
pub(crate) enum Scripted {
    Kind(Fault),
    Custom(String, Change),
}

/// A fault with all its parameters.
#[derive(Clone)]
pub(crate) enum Injection {
    Generated(Fault, Event),
    Scripted(Fault, Event),
    Custom(String, Change),
}

/// Returns the faults of a seed, sorted by time: the scripted ones, and random ones of `kinds` that
/// start within `period`.
pub(crate) fn draw(
    seed: u64,
    kinds: &[Fault],
    period: Span,
    scripted: &[(Time, Scripted)],
) -> Vec<(Time, Injection)> {
    let mut rng = fastrand::Rng::with_seed(seed);
    let case = empty_case(period);
    let mut faults = Vec::new();
    // Each seed has only some of the kinds, because one kind can mask another.
    let (certain, percent) = (rng.choice(kinds), rng.u8(10..60));
    for &fault in kinds {
        if rng.u8(0..100) < percent || certain == Some(&fault) {
            let kind = Vec::from_iter(rng.choice(fault.variants()).copied());
            for it in fault_schedule(rng.u64(..), &kind, &case) {
                faults.push((it.at, Injection::Generated(fault, it.what)));
            }
        }
    }
    for (at, scripted) in scripted {
        let injection = match scripted.clone() {
            Scripted::Kind(fault) => Injection::Scripted(fault, draw_one(rng.u64(..), fault)),
            Scripted::Custom(description, change) => Injection::Custom(description, change),
        };
        faults.push((*at, injection));
    }
    faults.sort_by_key(|(at, _)| *at);
    faults
}

fn draw_one(seed: u64, fault: Fault) -> Event {
    // The generator discards what starts after the period.
    let case = empty_case(Span(u64::MAX));
    let mut drawn = fault_schedule(seed, &fault.variants()[..1], &case);
    match drawn.swap_remove(0).what {
        // Some other requests are never sent.
        Event::Call { fate, .. } => Event::Call {
            verb: Verb::Create,
            fate,
        },
        event => event,
    }
}

/// Returns what the generator needs to know about a run.
fn empty_case(period: Span) -> TestCase {
    TestCase {
        seed: 0,
        config: evenkeel::defaults::config(),
        lease: true,
        owner: false,
        cluster: Cluster::default(),
        groups: BTreeMap::new(),
        engine: EngineBehavior::PROMPT,
        lasts: period,
        happenings: Vec::new(),
        ends: None,
        ends_at: None,
        absurd: false,
    }
}
