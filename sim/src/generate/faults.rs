//! Generates the timing and parameters of each kind of fault.

use super::{Generator, Size};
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
    let max_count = match kind {
        Kind::BrokenGroup => 1,
        Kind::OwnerGone | Kind::SecondController | Kind::LeaseTaken | Kind::LeaseRemoved => {
            1 + size.max_faults() / 12
        }
        Kind::Flapping => size.max_faults() * 3,
        Kind::FullCluster
        | Kind::Gated
        | Kind::Queue
        | Kind::ShortLives
        | Kind::SoldOut
        | Kind::SpotWave
        | Kind::Outgrown => 1 + size.max_faults() / 6,
        _ => size.max_faults(),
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

/// Generates one fault, as a list of events with their offsets from the start of the fault.
fn generate_fault(
    rng: &mut Generator,
    kind: Kind,
    size: Size,
    case: &TestCase,
) -> Vec<(Span, Event)> {
    let now = Span(0);
    let groups: Vec<Group> = case.groups.keys().cloned().collect();
    let call = |rng: &mut Generator, fault: RequestFault| {
        let verb = random_verb(rng);
        vec![(now, Event::Call { verb, fate: fault })]
    };
    let pod = |rng: &mut Generator, fault: PodFault| {
        let pod = rng.below(256) as u32;
        vec![(now, Event::Pod { pod, fate: fault })]
    };
    let report = |rng: &mut Generator, report: ExecutorReport| {
        let pod = rng.below(256) as u32;
        vec![(now, Event::Report { pod, report })]
    };
    let short = |rng: &mut Generator| rng.span(500, 30_000);
    let long = |rng: &mut Generator| rng.span(5000, 300_000);
    match kind {
        Kind::ReplyLost => call(rng, RequestFault::ReplyLost),
        Kind::RequestLost => {
            let fault = rng.choose(&[RequestFault::RequestLost, RequestFault::NotSent]);
            call(rng, fault)
        }
        Kind::LandsLate => {
            let timeout = case.config.growing.request_timeout.0;
            let delay = rng.span(timeout, timeout + 60_000);
            call(rng, RequestFault::LandsLate(delay))
        }
        Kind::Slow => {
            let delay = short(rng);
            call(rng, RequestFault::Slow(delay))
        }
        Kind::Twice => {
            let after = long(rng);
            call(rng, RequestFault::Twice(after))
        }
        Kind::ServerError => {
            let code = rng.choose(&[500, 503, 504]);
            let fault = rng.choose(&[
                RequestFault::ServerError(code),
                RequestFault::ServerErrorAfter(code),
            ]);
            call(rng, fault)
        }
        Kind::Throttled => {
            let retry_after = rng.choose(&[None, Some(1000), Some(15_000)]);
            call(rng, RequestFault::Throttled(retry_after))
        }
        Kind::Rejected => {
            let fault = rng.choose(&[RequestFault::Invalid, RequestFault::Forbidden]);
            vec![(
                now,
                Event::Call {
                    verb: rng.choose(&[Verb::Create, Verb::Create, Verb::Delete, Verb::Patch]),
                    fate: fault,
                },
            )]
        }
        Kind::Rejecting => vec![(now, Event::Rejecting(long(rng)))],
        Kind::LateEngine => vec![
            (
                now,
                Event::LateEngine {
                    by: rng.span(1000, 60_000),
                    lasts: long(rng),
                },
            ),
            (
                Span(1),
                Event::Crash {
                    back: rng.choose(&[Span(0), Span(1000), Span(20_000)]),
                    elsewhere: false,
                },
            ),
        ],
        Kind::ClaimDeleted => vec![(now, Event::ClaimDeleted(rng.below(16) as u32))],
        Kind::QuotaRace => vec![(
            now,
            Event::Call {
                verb: Verb::Create,
                fate: RequestFault::QuotaRace,
            },
        )],
        Kind::Unauthorized => call(rng, RequestFault::Unauthorized),
        Kind::Outage => vec![(now, Event::Outage(long(rng)))],
        Kind::Storm => vec![(
            now,
            Event::Storm {
                percent: rng.choose(&[10, 30, 80]),
                lasts: long(rng),
            },
        )],
        Kind::WatchSlow => vec![(
            now,
            Event::WatchSlow {
                by: rng.span(10, 60_000),
                lasts: long(rng),
            },
        )],
        Kind::WatchShuffle => vec![(
            now,
            Event::WatchShuffle {
                by: rng.span(10, 20_000),
                lasts: long(rng),
            },
        )],
        Kind::WatchCoalesce => vec![
            (now, Event::WatchCoalesce(Span(120_000))),
            (
                now,
                Event::WatchSlow {
                    by: rng.span(100, 20_000),
                    lasts: Span(120_000),
                },
            ),
        ],
        Kind::EventLost => pod(rng, PodFault::EventLost),
        Kind::WatchStall => vec![(now, Event::WatchStall)],
        Kind::WatchClose => vec![(now, Event::WatchClose)],
        Kind::WatchExpire => vec![(now, Event::WatchExpire)],
        Kind::WatchReplay => vec![(now, Event::WatchReplay(1 + rng.below(20) as u32))],
        Kind::ListStale => {
            let behind = rng.choose(&[1, 3, 10, 40]);
            vec![
                (now, Event::ListStale(behind)),
                (Span(1), Event::WatchClose),
            ]
        }
        Kind::ListPartial => {
            let percent = rng.choose(&[10, 30, 60, 100]);
            vec![
                (now, Event::ListPartial(percent)),
                (Span(1), Event::WatchExpire),
            ]
        }
        Kind::ListFails => {
            let fault = rng.choose(&[
                RequestFault::ServerError(500),
                RequestFault::RequestLost,
                RequestFault::Throttled(None),
            ]);
            let verb = Verb::List;
            vec![(now, Event::Call { verb, fate: fault })]
        }
        Kind::ReplicaLag => vec![(
            now,
            Event::ReplicaLag {
                by: rng.span(50, 20_000),
                lasts: long(rng),
            },
        )],
        Kind::PodFails => {
            let code = rng.choose(&[1, 2, 137, 143]);
            pod(rng, PodFault::Fails(code))
        }
        Kind::PodCompletes => pod(rng, PodFault::Completes),
        Kind::OutOfMemory => pod(rng, PodFault::OutOfMemory),
        Kind::Sidecar => {
            let index = rng.below(256) as u32;
            let exit_code = rng.choose(&[0, 1]);
            vec![(
                now,
                Event::Sidecar {
                    pod: index,
                    exit_code,
                },
            )]
        }
        Kind::Evicted => pod(rng, PodFault::Evicted),
        Kind::EvictedByNode => pod(rng, PodFault::EvictedByNode),
        Kind::Ends => {
            let mut terminations = Termination::all();
            terminations.retain(|termination| !termination.is_caused_by_queue());
            let termination = rng.choose(&terminations);
            pod(rng, PodFault::Ends(termination))
        }
        Kind::Preempted => pod(rng, PodFault::Preempted),
        Kind::Tainted => pod(rng, PodFault::Tainted),
        Kind::NodeLost => vec![(
            now,
            Event::NodeLost {
                node: rng.below(16) as u32,
                back: long(rng),
            },
        )],
        Kind::Unschedulable => vec![(now, Event::Unschedulable(long(rng)))],
        Kind::PullError => vec![(
            now,
            Event::PullError {
                percent: rng.choose(&[30, 100]),
                lasts: long(rng),
            },
        )],
        Kind::KubeletRejects => vec![(now, Event::KubeletRejects(1 + rng.below(6) as u32))],
        Kind::SlowStart => vec![(
            now,
            Event::SlowStart {
                percent: rng.choose(&[30, 100]),
                lasts: long(rng),
            },
        )],
        Kind::SlowStop => vec![(
            now,
            Event::SlowStop {
                stop: rng.span(5000, 600_000),
                lasts: long(rng),
            },
        )],
        Kind::Finalizer => {
            let duration = long(rng);
            pod(rng, PodFault::Finalizer(duration))
        }
        Kind::Restart => pod(rng, PodFault::Restarts),
        Kind::Webhook => vec![(now, Event::Webhook(long(rng)))],
        Kind::SecondOwner => vec![(now, Event::SecondOwner(long(rng)))],
        Kind::StrangerDeletes => pod(rng, PodFault::StrangerDeletes),
        Kind::StrangerForces => pod(rng, PodFault::StrangerForces),
        Kind::StrangerCreates => vec![(now, Event::Stranger(random_foreign_pod(rng, &groups)))],
        Kind::StrangerRelabels => {
            let restore_after = rng.percent(50).then(|| short(rng));
            pod(rng, PodFault::LosesLabel(restore_after))
        }
        Kind::OwnerGone => vec![(now, Event::OwnerGone(short(rng)))],
        Kind::Crash => vec![(
            now,
            Event::Crash {
                back: rng.choose(&[Span(0), Span(1000), Span(90_000)]),
                elsewhere: rng.percent(50),
            },
        )],
        Kind::CrashAtEffect => vec![(
            now,
            Event::CrashAtEffect {
                nth: rng.below(6) as u32,
                after: rng.percent(60),
                back: rng.choose(&[Span(0), Span(1000), Span(20_000)]),
            },
        )],
        Kind::SecondController => vec![(now, Event::SecondController)],
        Kind::Pause => vec![(now, Event::Pause(rng.span(1000, 400_000)))],
        Kind::ClockJump => {
            let offset = rng.below(7_200_000) as i64 - 3_600_000;
            vec![(now, Event::ClockJump(offset))]
        }
        Kind::LeaseTaken => vec![(now, Event::LeaseTaken(Span(0)))],
        Kind::LeaseRemoved => vec![(now, Event::LeaseRemoved)],
        Kind::LateRegistration => vec![(
            now,
            Event::Engine(EngineFault::Late {
                by: long(rng),
                lasts: long(rng),
            }),
        )],
        Kind::DoubleRegistration => vec![(now, Event::Engine(EngineFault::Twice(long(rng))))],
        Kind::NeverRegisters => vec![(now, Event::Engine(EngineFault::Never(long(rng))))],
        Kind::DeafDrain => vec![(now, Event::Engine(EngineFault::DeafDrain(long(rng))))],
        Kind::FalseRegistration => match rng.percent(60) {
            true => report(rng, ExecutorReport::Registered),
            false => vec![(
                now,
                Event::Unknown {
                    incarnation: rng.below(4) as u32,
                    sequence: rng.below(40) as u32,
                },
            )],
        },
        Kind::Silence => report(rng, ExecutorReport::Unhealthy),
        Kind::Warning => {
            let within = rng.percent(70).then(|| short(rng));
            report(rng, ExecutorReport::Disrupted(within))
        }
        Kind::Released => report(rng, ExecutorReport::Release),
        Kind::Killed => report(rng, ExecutorReport::Kill),
        Kind::Quota => vec![(
            now,
            Event::Quota {
                pods: rng.below(size.executors()),
                lasts: long(rng),
            },
        )],
        Kind::Forbidden => vec![(
            now,
            Event::Deny {
                verb: random_verb(rng),
                lasts: long(rng),
            },
        )],
        Kind::NamespaceEnding => vec![(now, Event::NamespaceEnding(long(rng)))],
        Kind::Flapping => {
            let group = rng.choose(&groups);
            let target = rng.below(size.executors() / groups.len() as u64 + 1);
            vec![(now, Event::Wish(SpecChange::Target { group, target }))]
        }
        Kind::ToZero => {
            let duration = long(rng);
            let mut events = Vec::new();
            for group in groups {
                let restored_target = 1 + rng.below(size.executors() / case.groups.len() as u64);
                let target = |group: &Group, target| {
                    Event::Wish(SpecChange::Target {
                        group: group.clone(),
                        target,
                    })
                };
                events.push((now, target(&group, 0)));
                events.push((duration, target(&group, restored_target)));
            }
            events
        }
        Kind::GroupRemoved => {
            let group = rng.choose(&groups);
            let mut events = vec![(now, Event::Wish(SpecChange::Remove(group.clone())))];
            if rng.percent(70) {
                let target = 1 + rng.below(size.executors() / groups.len() as u64);
                events.push((long(rng), Event::Wish(SpecChange::Target { group, target })));
            }
            events
        }
        Kind::Suspended => {
            let duration = long(rng);
            vec![
                (now, Event::Wish(SpecChange::Suspend(true))),
                (duration, Event::Wish(SpecChange::Suspend(false))),
            ]
        }
        Kind::Template => vec![(
            now,
            Event::Wish(SpecChange::Template {
                group: rng.choose(&groups),
                version: rng.below(3) as u32,
            }),
        )],
        Kind::BrokenGroup => vec![(now, Event::Break(groups[0].clone()))],
        Kind::AbsurdConfig => Vec::new(),
        Kind::FullCluster => vec![(now, Event::Full(rng.span(5000, 7_200_000)))],
        Kind::Gated => vec![(now, Event::Gated(rng.span(5000, 7_200_000)))],
        Kind::Queue => vec![(
            now,
            Event::Queue {
                pods: 1 + rng.below(size.executors()),
                then: rng.below(size.executors()),
                lasts: rng.span(5000, 7_200_000),
            },
        )],
        Kind::SoldOut => vec![(now, Event::SoldOut(rng.span(5000, 3_600_000)))],
        Kind::SpotWave => vec![(now, Event::SpotWave(rng.span(1000, 3_600_000)))],
        Kind::ShortLives => vec![(
            now,
            Event::ShortLives {
                life: rng.span(1000, 90_000),
                lasts: rng.span(60_000, 3_600_000),
            },
        )],
        Kind::Resting => vec![(now, Event::Resting)],
        Kind::Outgrown => vec![(
            now,
            Event::Outgrown {
                memory: rng.choose(&[1 << 30, 3 << 29, 2 << 30, 3 << 30, 9 << 30]),
                lasts: rng.span(60_000, 3_600_000),
            },
        )],
    }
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
