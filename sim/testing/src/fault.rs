//! The kinds of faults, and the faults that a seed draws.

use crate::inject::{Crash, MachineFault, Moment, Silence};
use evenkeel::{Span, Time, fake::World};
use evenkeel_sim::{
    engine::EngineBehavior,
    generate::fault_schedule,
    test_case::{Cluster, Event, Kind, TestCase, Verb},
};
use fastrand::Rng;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};

/// A kind of fault. The seed chooses its victim and its duration, which is usually between 5 seconds
/// and 5 minutes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Fault {
    /// A worker is killed without warning: it crashes or runs out of memory.
    WorkerCrash,
    /// A worker stops running, for a while or forever. Its pod stays ready, and its connections stay
    /// open.
    WorkerHang,
    /// A pod is evicted, preempted or deleted by another client. Its worker gets SIGTERM and the
    /// grace period. After a forced deletion, it has 2 seconds, and is already reported as lost.
    Eviction,
    /// A node dies with its workers, whose connections neither close nor answer. Their pods still
    /// appear to run for a minute or longer.
    NodeLoss,
    /// A node loses the API server for a while, and sometimes all of its links. Its workers keep
    /// running, even after they are reported as lost, and return with their connections and results.
    NodeUnreachable,
    /// Workers are cut off from the driver or from each other for a while, in one direction or in
    /// both. Their messages arrive afterward.
    Partition,
    /// A quota limits the number of pods for a while.
    Quota,
    /// New pods stay pending for a while, because they are not scheduled or start slowly.
    SlowStart,
    /// The API server is unreachable for a while. It refuses connections, or the driver's link to it is
    /// cut in one direction or in both.
    ApiOutage,
    /// Requests fail, are throttled or are slow, or the pod watch breaks.
    ApiError,
    /// A request takes effect, but the driver gets no response or has already timed out.
    LostResponse,
    /// The driver is killed, at any time or at a request, a notice or a report. It starts again after
    /// up to 90 seconds.
    DriverCrash,
    /// The driver is frozen for a while, as by a suspended virtual machine.
    DriverPause,
    /// Another client takes the fleet's Lease, and lets it expire.
    LeaseLoss,
    /// The connections of the driver or of one pod are reset, as when a proxy restarts. The processes
    /// keep running. A worker with channels takes part through [`Pod::connection_reset`](crate::Pod::connection_reset).
    ConnectionReset,
    /// The driver's machine goes silent, and restarts after up to 90 seconds. It has then lost what the
    /// driver had not synced, and resets a connection only when a worker sends on it. Channels close at
    /// the restart.
    DriverMachineLoss,
    /// The next process that needs a new block finds its disk full for a while. A driver that exits with
    /// an error in that time is started again. Only [programs](crate#processes) have this fault.
    DiskFull,
    /// A supporting service crashes, hangs, is cut off or loses its machine, and later returns. Only
    /// [programs](crate#processes) with such a service have this fault.
    ServiceOutage,
}

impl Fault {
    /// The kinds of faults that need no programs. A later release may add kinds.
    pub const ALL: &[Self] = &[
        Self::WorkerCrash,
        Self::WorkerHang,
        Self::Eviction,
        Self::NodeLoss,
        Self::NodeUnreachable,
        Self::Partition,
        Self::Quota,
        Self::SlowStart,
        Self::ApiOutage,
        Self::ApiError,
        Self::LostResponse,
        Self::DriverCrash,
        Self::DriverPause,
        Self::LeaseLoss,
        Self::ConnectionReset,
        Self::DriverMachineLoss,
    ];

    /// The other kinds.
    pub(crate) const OF_PROGRAMS: &[Self] = &[Self::DiskFull, Self::ServiceOutage];

    /// Returns the variants of this fault. A scripted fault has the first.
    fn variants(self) -> &'static [Variant] {
        use Variant::{CrashAt, Machine, Plain, Silent};
        match self {
            Self::WorkerCrash => &[Plain(Kind::PodFails), Plain(Kind::OutOfMemory)],
            Self::WorkerHang => &[Silent(Silence::hang)],
            Self::Eviction => &[
                Plain(Kind::Evicted),
                Plain(Kind::Preempted),
                Plain(Kind::StrangerDeletes),
                Plain(Kind::StrangerForces),
            ],
            Self::NodeLoss => &[Silent(Silence::dead_node)],
            Self::NodeUnreachable => &[Silent(Silence::unreachable_node)],
            Self::Partition => &[Silent(Silence::partition)],
            Self::Quota => &[Plain(Kind::Quota)],
            Self::SlowStart => &[Plain(Kind::Unschedulable), Plain(Kind::SlowStart)],
            Self::ApiOutage => &[Plain(Kind::Outage), Silent(Silence::api)],
            Self::ApiError => &[
                Plain(Kind::Storm),
                Plain(Kind::ServerError),
                Plain(Kind::Throttled),
                Plain(Kind::Slow),
                Plain(Kind::WatchClose),
                Plain(Kind::WatchExpire),
                Plain(Kind::WatchStall),
            ],
            Self::LostResponse => &[Plain(Kind::ReplyLost), Plain(Kind::LandsLate)],
            Self::DriverCrash => &[
                Plain(Kind::Crash),
                CrashAt(Moment::Write),
                CrashAt(Moment::Notice),
                CrashAt(Moment::Report),
            ],
            Self::DriverPause => &[Plain(Kind::Pause)],
            Self::LeaseLoss => &[Plain(Kind::LeaseTaken)],
            Self::ConnectionReset => &[
                Machine(Kind::NodeLost, MachineFault::reset_of_driver),
                Machine(Kind::NodeLost, MachineFault::reset_of_pod),
            ],
            Self::DriverMachineLoss => &[Machine(Kind::Crash, |_| MachineFault::DriverLoss)],
            Self::DiskFull => &[Machine(Kind::NodeLost, |_| MachineFault::DiskFull)],
            Self::ServiceOutage => &[Machine(Kind::NodeLost, MachineFault::service)],
        }
    }
}

/// A way in which a fault happens. The simulator's generator draws its times, victims and durations.
#[derive(Clone, Copy)]
enum Variant {
    Plain(Kind),
    Silent(fn(&mut Rng) -> Silence),
    CrashAt(Moment),
    /// A fault with the times and durations of this kind.
    Machine(Kind, fn(&mut Rng) -> MachineFault),
}

impl Variant {
    /// Returns the faults that start within `period`.
    fn draw(self, rng: &mut Rng, period: Span) -> Vec<(Time, Effect)> {
        let kind = match self {
            Self::Plain(kind) | Self::Machine(kind, _) => kind,
            Self::Silent(_) => Kind::NodeLost,
            Self::CrashAt(_) => Kind::CrashAtEffect,
        };
        let drawn = fault_schedule(rng.u64(..), &[kind], &empty_case(period));
        let effects = drawn.into_iter().map(|it| {
            let effect = match (self, it.what) {
                (Self::Silent(draw), Event::NodeLost { back, .. }) => Effect::Silence {
                    kind: draw(rng),
                    victim: rng.u32(..),
                    lasts: back,
                },
                (
                    Self::Machine(_, draw),
                    Event::NodeLost { back, .. } | Event::Crash { back, .. },
                ) => Effect::Machine {
                    kind: draw(rng),
                    victim: rng.u32(..),
                    lasts: back,
                },
                (Self::CrashAt(moment), Event::CrashAtEffect { nth, after, back }) => {
                    Effect::Crash(Crash {
                        moment,
                        skipped: nth,
                        is_after: after || moment == Moment::Report,
                        downtime: back,
                    })
                }
                // An engine's fleet may be so small that a share of its pods is none.
                (_, Event::SlowStart { lasts, .. }) => Effect::Plain(Event::SlowStart {
                    percent: 100,
                    lasts,
                }),
                (_, event) => Effect::Plain(event),
            };
            (it.at, effect)
        });
        effects.collect()
    }
}

/// The effect of a fault that a seed has drawn.
#[derive(Clone)]
pub(crate) enum Effect {
    Plain(Event),
    Silence {
        kind: Silence,
        victim: u32,
        lasts: Span,
    },
    Machine {
        kind: MachineFault,
        victim: u32,
        lasts: Span,
    },
    Crash(Crash),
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
    Generated(Fault, Effect),
    Scripted(Fault, Effect),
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
    let mut rng = Rng::with_seed(seed);
    let mut faults = Vec::new();
    // Each seed has only some of the kinds, because one kind can mask another.
    let (certain, percent) = (rng.choice(kinds), rng.u8(10..60));
    for &fault in kinds {
        if rng.u8(0..100) < percent || certain == Some(&fault) {
            let variant = fault.variants()[rng.usize(..fault.variants().len())];
            for (at, effect) in variant.draw(&mut rng, period) {
                faults.push((at, Injection::Generated(fault, effect)));
            }
        }
    }
    for (at, scripted) in scripted {
        let injection = match scripted.clone() {
            Scripted::Kind(fault) => Injection::Scripted(fault, draw_one(&mut rng, fault)),
            Scripted::Custom(description, change) => Injection::Custom(description, change),
        };
        faults.push((*at, injection));
    }
    faults.sort_by_key(|(at, _)| *at);
    faults
}

fn draw_one(rng: &mut Rng, fault: Fault) -> Effect {
    // The generator discards what starts after the period.
    let (_, mut effect) = fault.variants()[0].draw(rng, Span(u64::MAX)).swap_remove(0);
    // Some other requests are never sent.
    if let Effect::Plain(Event::Call { verb, .. }) = &mut effect {
        *verb = Verb::Create;
    }
    effect
}

/// Returns what the generator needs to know about a run.
fn empty_case(period: Span) -> TestCase {
    TestCase {
        seed: 0,
        config: evenkeel::defaults::config(),
        lease: true,
        owner: false,
        protections: Default::default(),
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
