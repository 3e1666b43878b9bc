//! Generates the timing and parameters of each kind of fault.

use super::{Generator, Size, max_faults};
use crate::test_case::{
    EngineFault, Event, ExecutorReport, ForeignPod, Happening, Kind, PodFault, RequestFault,
    SpecChange, Termination, TestCase, Verb,
};
use evenkeel::core::{Group, Span, Time};

/// First sequence number for foreign pods. No controller gets this high in a test case, so the ids
/// cannot collide.
const FOREIGN_SEQUENCE_START: u32 = 1_000_000;

/// Generates all events of one kind of fault for a test case.
pub(super) fn generate_faults(
    rng: &mut Generator,
    kind: Kind,
    size: Size,
    case: &TestCase,
) -> Vec<Happening> {
    let usual = max_faults(case.lasts);
    let max_count = match kind {
        // Two ceilings could exclude the template too, because a LimitRange gives sidecars memory.
        Kind::BrokenGroup | Kind::MemoryCeiling => 1,
        Kind::OwnerGone | Kind::SecondController | Kind::LeaseTaken | Kind::LeaseRemoved => {
            1 + usual / 12
        }
        Kind::Flapping => usual * 3,
        Kind::FullCluster
        | Kind::Gated
        | Kind::Queue
        | Kind::ShortLives
        | Kind::SoldOut
        | Kind::SpotWave
        | Kind::NeverReady
        | Kind::MemoryQuota
        | Kind::Outgrown => 1 + usual / 6,
        _ => usual,
    };
    let count = 1 + rng.below(u64::from(max_count));
    // Sometimes cluster the faults in time, because overlapping faults find bugs that isolated ones
    // don't.
    let burst_start = rng.percent(40).then(|| rng.below(case.lasts.0));
    let mut events = Vec::new();
    for _ in 0..count {
        let at = match burst_start {
            Some(burst_start) if rng.percent(70) => burst_start.saturating_add(rng.below(8000)),
            _ => rng.below(case.lasts.0),
        };
        for (after, event) in generate_fault(rng, kind, size, case) {
            events.push(Happening {
                at: Time(at.saturating_add(after.0)),
                what: event,
            });
        }
    }
    events
}

fn random_verb(rng: &mut Generator) -> Verb {
    rng.choose(&[
        Verb::Create,
        Verb::Create,
        Verb::Create,
        Verb::Delete,
        Verb::Delete,
        Verb::Patch,
        Verb::Claim,
        Verb::List,
        Verb::Watch,
        Verb::Lease,
    ])
}

/// The events of one fault, each with its offset from the start of the fault.
type Events = Vec<(Span, Event)>;

/// The offset of an event that starts a fault.
const NOW: Span = Span(0);

/// Generates one fault.
fn generate_fault(rng: &mut Generator, kind: Kind, size: Size, case: &TestCase) -> Events {
    if super::company::KINDS.contains(&kind) {
        return super::company::fault(rng, kind);
    }
    let single = request_fault(rng, kind, case)
        .or_else(|| server_fault(rng, kind, size))
        .or_else(|| watch_fault(rng, kind))
        .or_else(|| pod_fault(rng, kind))
        .or_else(|| node_fault(rng, kind))
        .or_else(|| cluster_fault(rng, kind, size, case))
        .or_else(|| controller_fault(rng, kind))
        .or_else(|| engine_fault(rng, kind));
    let events = single.map(|event| vec![(NOW, event)]);
    events
        .or_else(|| combined_fault(rng, kind, case))
        .or_else(|| spec_changes(rng, kind, size, case))
        .unwrap_or_else(|| unreachable!("no generator for the fault kind {kind}"))
}

fn short(rng: &mut Generator) -> Span {
    rng.span(500, 30_000)
}

fn long(rng: &mut Generator) -> Span {
    rng.span(5000, 300_000)
}

/// Returns a pod index, which the simulation reduces modulo the number of pods.
fn random_pod(rng: &mut Generator) -> u32 {
    rng.below(256) as u32
}

fn group_names(case: &TestCase) -> Vec<Group> {
    case.groups.keys().cloned().collect()
}

/// Generates a fault that affects a single request.
fn request_fault(rng: &mut Generator, kind: Kind, case: &TestCase) -> Option<Event> {
    let fault = match kind {
        Kind::ReplyLost => RequestFault::ReplyLost,
        Kind::RequestLost => rng.choose(&[RequestFault::RequestLost, RequestFault::NotSent]),
        Kind::LandsLate => {
            let timeout = case.config.growing.request_timeout.0;
            RequestFault::LandsLate(rng.span(timeout, timeout + 60_000))
        }
        Kind::Slow => RequestFault::Slow(short(rng)),
        Kind::Twice => RequestFault::Twice(long(rng)),
        Kind::ServerError => {
            let code = rng.choose(&[500, 503, 504]);
            rng.choose(&[
                RequestFault::ServerError(code),
                RequestFault::ServerErrorAfter(code),
            ])
        }
        Kind::Throttled => RequestFault::Throttled(rng.choose(&[None, Some(1000), Some(15_000)])),
        Kind::Rejected => rng.choose(&[RequestFault::Invalid, RequestFault::Forbidden]),
        Kind::QuotaRace => RequestFault::QuotaRace,
        Kind::Unauthorized => RequestFault::Unauthorized,
        Kind::ListFails => rng.choose(&[
            RequestFault::ServerError(500),
            RequestFault::RequestLost,
            RequestFault::Throttled(None),
        ]),
        _ => return None,
    };
    let verb = match kind {
        Kind::Rejected => rng.choose(&[Verb::Create, Verb::Create, Verb::Delete, Verb::Patch]),
        Kind::QuotaRace => Verb::Create,
        Kind::ListFails => Verb::List,
        _ => random_verb(rng),
    };
    Some(Event::Call { verb, fate: fault })
}

/// Generates a fault of the API server or its admission control that lasts for a while.
fn server_fault(rng: &mut Generator, kind: Kind, size: Size) -> Option<Event> {
    Some(match kind {
        Kind::Rejecting => Event::Rejecting(long(rng)),
        Kind::Outage => Event::Outage(long(rng)),
        Kind::Storm => Event::Storm {
            percent: rng.choose(&[10, 30, 80]),
            lasts: long(rng),
        },
        Kind::Webhook => Event::Webhook(long(rng)),
        Kind::LabelsReplaced => Event::LabelsReplaced(long(rng)),
        Kind::OwnersDropped => Event::OwnersDropped(short(rng)),
        Kind::SecondOwner => Event::SecondOwner(long(rng)),
        Kind::Quota => Event::Quota {
            pods: rng.below(size.executors()),
            lasts: long(rng),
        },
        Kind::Forbidden => Event::Deny {
            verb: random_verb(rng),
            lasts: long(rng),
        },
        Kind::NamespaceEnding => Event::NamespaceEnding(long(rng)),
        _ => return None,
    })
}

/// Generates a fault that delays, reorders or interrupts watch events.
fn watch_fault(rng: &mut Generator, kind: Kind) -> Option<Event> {
    Some(match kind {
        Kind::WatchSlow => Event::WatchSlow {
            by: rng.span(10, 60_000),
            lasts: long(rng),
        },
        Kind::WatchShuffle => Event::WatchShuffle {
            by: rng.span(10, 20_000),
            lasts: long(rng),
        },
        Kind::WatchStall => Event::WatchStall,
        Kind::WatchClose => Event::WatchClose,
        Kind::WatchExpire => Event::WatchExpire,
        Kind::WatchReplay => Event::WatchReplay(1 + rng.below(20) as u32),
        Kind::ReplicaLag => Event::ReplicaLag {
            by: rng.span(50, 20_000),
            lasts: long(rng),
        },
        _ => return None,
    })
}

/// Generates a fault that affects a single pod.
fn pod_fault(rng: &mut Generator, kind: Kind) -> Option<Event> {
    let fault = match kind {
        Kind::EventLost => PodFault::EventLost,
        Kind::PodFails => PodFault::Fails(rng.choose(&[1, 2, 137, 143])),
        Kind::PodCompletes => PodFault::Completes,
        Kind::OutOfMemory => PodFault::OutOfMemory,
        Kind::Sidecar => {
            return Some(Event::Sidecar {
                pod: random_pod(rng),
                exit_code: rng.choose(&[0, 1]),
            });
        }
        Kind::Evicted => PodFault::Evicted,
        Kind::EvictedByNode => PodFault::EvictedByNode,
        Kind::Ends => {
            let mut terminations = Termination::all();
            terminations.retain(|termination| !termination.is_caused_by_queue());
            PodFault::Ends(rng.choose(&terminations))
        }
        Kind::Preempted => PodFault::Preempted,
        Kind::Tainted => PodFault::Tainted,
        Kind::Finalizer => PodFault::Finalizer(long(rng)),
        Kind::Restart => PodFault::Restarts,
        Kind::Unready => PodFault::Unready(long(rng)),
        Kind::StrangerDeletes => PodFault::StrangerDeletes,
        Kind::StrangerForces => PodFault::StrangerForces,
        Kind::StrangerRelabels => PodFault::LosesLabel(rng.percent(50).then(|| short(rng))),
        _ => return None,
    };
    let pod = random_pod(rng);
    Some(Event::Pod { pod, fate: fault })
}

/// Generates a fault of the nodes, or of the workload that runs on them.
fn node_fault(rng: &mut Generator, kind: Kind) -> Option<Event> {
    Some(match kind {
        Kind::NodeLost => Event::NodeLost {
            node: rng.below(16) as u32,
            back: long(rng),
        },
        Kind::Fleets => Event::Fleet(crate::test_case::FleetFault::Descheduler),
        Kind::NodeDrain => Event::NodeDrain {
            node: rng.below(16) as u32,
            lasts: rng.span(100, 120_000),
        },
        Kind::PullError => Event::PullError {
            percent: rng.choose(&[30, 100]),
            lasts: long(rng),
        },
        Kind::KubeletRejects => Event::KubeletRejects(1 + rng.below(6) as u32),
        Kind::SlowStart => Event::SlowStart {
            percent: rng.choose(&[30, 100]),
            lasts: long(rng),
        },
        Kind::SlowStop => Event::SlowStop {
            stop: rng.span(5000, 600_000),
            lasts: long(rng),
        },
        Kind::ShortLives => Event::ShortLives {
            life: rng.span(1000, 90_000),
            lasts: rng.span(60_000, 3_600_000),
        },
        Kind::Outgrown => Event::Outgrown {
            memory: rng.choose(&[1 << 30, 3 << 29, 2 << 30, 3 << 30, 9 << 30]),
            lasts: rng.span(60_000, 3_600_000),
        },
        _ => return None,
    })
}

/// Generates a shortage of capacity, or an interference by another client.
fn cluster_fault(rng: &mut Generator, kind: Kind, size: Size, case: &TestCase) -> Option<Event> {
    Some(match kind {
        Kind::Unschedulable => Event::Unschedulable(long(rng)),
        // The template has 1 GiB.
        Kind::MemoryCeiling => {
            let events: [fn(u64) -> Event; 2] = [Event::LimitRange, Event::LargestPod];
            let event = rng.choose(&events);
            event(rng.choose(&[1 << 30, 5 << 28, 2 << 30]))
        }
        Kind::MemoryQuota => {
            let executors: u64 = case.groups.values().map(|spec| spec.target).sum();
            Event::MemoryQuota {
                memory: (executors << 30) + rng.choose(&[0, 1 << 28, 1 << 30]),
                lasts: rng.span(60_000, 3_600_000),
            }
        }
        Kind::FullCluster => Event::Full(rng.span(5000, 7_200_000)),
        Kind::Gated => Event::Gated(rng.span(5000, 7_200_000)),
        Kind::Queue => Event::Queue {
            pods: 1 + rng.below(size.executors()),
            then: rng.below(size.executors()),
            lasts: rng.span(5000, 7_200_000),
        },
        Kind::SoldOut => Event::SoldOut(rng.span(5000, 3_600_000)),
        Kind::SpotWave => Event::SpotWave(rng.span(1000, 3_600_000)),
        Kind::ClaimDeleted => Event::ClaimDeleted(rng.below(16) as u32),
        Kind::StrangerCreates => Event::Stranger(random_foreign_pod(rng, &group_names(case))),
        Kind::BrokenGroup => Event::Break(group_names(case).swap_remove(0)),
        _ => return None,
    })
}

/// Generates a fault of the controller's process, its lease or its owner.
fn controller_fault(rng: &mut Generator, kind: Kind) -> Option<Event> {
    Some(match kind {
        Kind::OwnerGone => Event::OwnerGone(short(rng)),
        Kind::Crash => Event::Crash {
            back: rng.choose(&[Span(0), Span(1000), Span(90_000)]),
            elsewhere: rng.percent(50),
        },
        Kind::CrashAtEffect => Event::CrashAtEffect {
            nth: rng.below(6) as u32,
            after: rng.percent(60),
            back: rng.choose(&[Span(0), Span(1000), Span(20_000)]),
        },
        Kind::SecondController => Event::SecondController,
        Kind::Pause => Event::Pause(rng.span(1000, 400_000)),
        Kind::ClockJump => Event::ClockJump(rng.below(7_200_000) as i64 - 3_600_000),
        Kind::LeaseTaken => Event::LeaseTaken(Span(0)),
        Kind::LeaseRemoved => Event::LeaseRemoved,
        _ => return None,
    })
}

/// Generates a fault of the engine, or one of its reports about an executor.
fn engine_fault(rng: &mut Generator, kind: Kind) -> Option<Event> {
    let report = |rng: &mut Generator, report: ExecutorReport| {
        let pod = random_pod(rng);
        Event::Report { pod, report }
    };
    Some(match kind {
        Kind::LateRegistration => Event::Engine(EngineFault::Late {
            by: long(rng),
            lasts: long(rng),
        }),
        Kind::DoubleRegistration => Event::Engine(EngineFault::Twice(long(rng))),
        Kind::NeverRegisters => Event::Engine(EngineFault::Never(long(rng))),
        Kind::DeafDrain => Event::Engine(EngineFault::DeafDrain(long(rng))),
        Kind::FalseRegistration => match rng.percent(60) {
            true => report(rng, ExecutorReport::Registered),
            false => Event::Unknown {
                incarnation: rng.below(4) as u32,
                sequence: rng.below(40) as u32,
            },
        },
        Kind::Silence => report(rng, ExecutorReport::Unhealthy),
        Kind::Warning => {
            let within = rng.percent(70).then(|| short(rng));
            report(rng, ExecutorReport::Disrupted(within))
        }
        Kind::Released => report(rng, ExecutorReport::Release),
        Kind::Killed => report(rng, ExecutorReport::Kill),
        Kind::Resting => Event::Resting,
        _ => return None,
    })
}

/// Generates a fault that has no effect by itself, together with an event that exposes it.
fn combined_fault(rng: &mut Generator, kind: Kind, case: &TestCase) -> Option<Events> {
    let (fault, offset, trigger) = match kind {
        Kind::LateEngine => (
            Event::LateEngine {
                by: rng.span(1000, 60_000),
                lasts: long(rng),
            },
            Span(1),
            Event::Crash {
                back: rng.choose(&[Span(0), Span(1000), Span(20_000)]),
                elsewhere: false,
            },
        ),
        Kind::WatchCoalesce => (
            Event::WatchCoalesce(Span(120_000)),
            NOW,
            Event::WatchSlow {
                by: rng.span(100, 20_000),
                lasts: Span(120_000),
            },
        ),
        Kind::NeverReady => (
            Event::NeverReady(rng.span(5000, 1_200_000)),
            Span(1),
            Event::Wish(SpecChange::Template {
                group: rng.choose(&group_names(case)),
                version: 1 + rng.below(2) as u32,
            }),
        ),
        Kind::ListStale => {
            let behind = rng.choose(&[1, 3, 10, 40]);
            (Event::ListStale(behind), Span(1), Event::WatchClose)
        }
        Kind::ListPartial => {
            let percent = rng.choose(&[10, 30, 60, 100]);
            (Event::ListPartial(percent), Span(1), Event::WatchExpire)
        }
        _ => return None,
    };
    Some(vec![(NOW, fault), (offset, trigger)])
}

/// Generates changes to the desired state.
fn spec_changes(rng: &mut Generator, kind: Kind, size: Size, case: &TestCase) -> Option<Events> {
    let groups = group_names(case);
    let share = size.executors() / groups.len() as u64;
    let target = |group: Group, target| SpecChange::Target { group, target };
    let changes = match kind {
        Kind::Flapping => vec![(NOW, target(rng.choose(&groups), rng.below(share + 1)))],
        Kind::ToZero => {
            let duration = long(rng);
            let mut changes = Vec::new();
            for group in groups {
                changes.push((NOW, target(group.clone(), 0)));
                changes.push((duration, target(group, 1 + rng.below(share))));
            }
            changes
        }
        Kind::GroupRemoved => {
            let group = rng.choose(&groups);
            let mut changes = vec![(NOW, SpecChange::Remove(group.clone()))];
            if rng.percent(70) {
                let restored = target(group, 1 + rng.below(share));
                changes.push((long(rng), restored));
            }
            changes
        }
        Kind::Suspended => vec![
            (NOW, SpecChange::Suspend(true)),
            (long(rng), SpecChange::Suspend(false)),
        ],
        Kind::Template => {
            let (group, version) = (rng.choose(&groups), rng.below(3) as u32);
            vec![(NOW, SpecChange::Template { group, version })]
        }
        // This kind changes the config of the test case and has no events.
        Kind::AbsurdConfig => Vec::new(),
        _ => return None,
    };
    let to_event = |(offset, change)| (offset, Event::Wish(change));
    Some(changes.into_iter().map(to_event).collect())
}

fn random_foreign_pod(rng: &mut Generator, groups: &[Group]) -> ForeignPod {
    match rng.below(4) {
        0 => ForeignPod::Malformed(
            rng.choose(&["", "x", "0-1", "01-2", "1-1073741825"])
                .to_owned(),
        ),
        1 => ForeignPod::Name(1 + rng.below(3) as u32),
        _ => ForeignPod::Executor {
            ahead: rng.choose(&[-1, -1, 0]),
            sequence: FOREIGN_SEQUENCE_START + rng.below(1000) as u32,
            group: rng.choose(groups),
        },
    }
}
