//! Generates the faults of a company's cluster, for a fleet with all its protections.

use super::{Generator, Mix, Size};
use crate::test_case::{
    DriverPlace, Event, Happening, Kind, Protections, SpecChange, TestCase, Verb,
};
use evenkeel::core::{Span, Time};
use evenkeel::fake::{Admission, Subject};

/// These kinds affect only a fleet with protections.
pub(super) const KINDS: [Kind; 7] = [
    Kind::Admission,
    Kind::CredentialsExpire,
    Kind::SlowCollector,
    Kind::ControlPlaneDown,
    Kind::TimerDeleted,
    Kind::OldDriverPodsDeleted,
    Kind::LongAbsence,
];

/// Executors expire after 10 minutes, so the faults need more time than that.
const MIN_DURATION: Span = Span::seconds(2400);

/// Gives the fleet of `case` its protections and their faults, if `mix` calls for that.
pub(super) fn extend(rng: &mut Generator, case: &mut TestCase, size: Size, mix: &Mix) {
    match mix {
        Mix::Only(kinds) if kinds.iter().any(|it| KINDS.contains(it)) => add(rng, case, kinds),
        Mix::Only(_) => {}
        _ if *mix == Mix::Company || size == Size::Small && rng.percent(25) => {
            let share_of = |kind: &Kind| if *kind == Kind::Admission { 70 } else { 20 };
            let kinds = Vec::from_iter(KINDS.into_iter().filter(|it| rng.percent(share_of(it))));
            add(rng, case, &kinds);
        }
        _ => {}
    }
}

fn add(rng: &mut Generator, case: &mut TestCase, kinds: &[Kind]) {
    use DriverPlace::{Deployment, Job, Outside};
    case.protections = Protections {
        lifetime: true,
        driver: rng.choose(&[Outside, Outside, Outside, Job, Deployment]),
        secrets: rng.percent(50),
        annotations: rng.percent(30),
        restriction: true,
        // A new driver does not know that its predecessor had shut down for being idle.
        shutdown_limit: case.config.costs.max_idle.is_none() && rng.percent(50),
        fleet: None,
    };
    let has = |kind| {
        case.happenings
            .iter()
            .any(|it| it.what.kind() == Some(kind))
    };
    case.owner = has(Kind::OwnerGone) || rng.percent(10);
    case.lease = true;
    // A fleet finds neither a pod without its label nor the state in a removed Lease.
    let is_excluded = |it: &Happening| {
        matches!(
            it.what.kind(),
            Some(Kind::LeaseRemoved | Kind::StrangerRelabels)
        )
    };
    case.happenings.retain(|it| !is_excluded(it));
    let lasts = case.lasts.max(MIN_DURATION);
    // The other faults move, so that a driver can become steady before them.
    let shift = Span(rng.below(lasts.0 - case.lasts.0));
    case.happenings
        .iter_mut()
        .for_each(|it| it.at = it.at.after(shift));
    (case.ends_at, case.lasts) = (case.ends_at.map(|it| it.after(shift)), lasts);
    for kind in kinds.iter().filter(|it| KINDS.contains(it)) {
        for _ in 0..=rng.below(2) {
            let at = Time(if rng.percent(15) {
                0
            } else {
                rng.below(lasts.0 * 2 / 3)
            });
            for (after, what) in fault(rng, *kind) {
                let at = at.after(after);
                add_need_for_secrets(rng, case, at, &what);
                case.happenings.push(Happening { at, what });
            }
        }
    }
    add_failing_shutdown(rng, case);
    case.happenings.retain(|it| it.at.0 < lasts.0);
    case.happenings.sort_by_key(|it| it.at);
}

/// Lets a fault of Secrets meet pods that need one. A pod's Secret can also fail after its dry run.
fn add_need_for_secrets(rng: &mut Generator, case: &mut TestCase, at: Time, event: &Event) {
    let Event::Admission {
        subject: Subject::Secrets,
        lasts,
        ..
    } = event
    else {
        return;
    };
    case.protections.secrets = true;
    let groups = Vec::from_iter(case.groups.keys().cloned());
    let group = rng.choose(&groups);
    let change = |at, target| Happening {
        at,
        what: Event::Wish(SpecChange::Target {
            group: group.clone(),
            target,
        }),
    };
    let at = match rng.percent(50) {
        true => at.after(Span(rng.below(lasts.0))),
        false => at.before(Span(rng.below(6 * case.cluster.latency.0))),
    };
    let target = 1 + rng.below(4);
    case.happenings
        .extend([change(at.before(Span::seconds(120)), 0), change(at, target)]);
}

/// Sometimes lets the deletes of a shutdown fail for longer than its limit.
fn add_failing_shutdown(rng: &mut Generator, case: &mut TestCase) {
    if case.ends.is_some() && case.protections.shutdown_limit && rng.percent(30) {
        let at = Time(rng.below(case.lasts.0 / 3));
        let (verb, lasts) = (Verb::Delete, rng.span(600_000, 1_500_000));
        let what = Event::Deny { verb, lasts };
        case.happenings.push(Happening { at, what });
        case.ends_at = Some(at.after(Span(1)));
    }
}

/// Returns the events of one fault, each with its offset.
pub(super) fn fault(rng: &mut Generator, kind: Kind) -> Vec<(Span, Event)> {
    let lasts = if rng.percent(60) {
        rng.span(600_000, 1_200_000)
    } else {
        rng.span(5000, 600_000)
    };
    let restart = |rng: &mut Generator, back| Event::Crash {
        back,
        elsewhere: rng.percent(50),
    };
    let first = match kind {
        Kind::Admission => {
            let (subject, admission) = admission(rng);
            Event::Admission {
                subject,
                admission,
                lasts,
            }
        }
        Kind::CredentialsExpire => Event::CredentialsExpire(lasts),
        Kind::SlowCollector => Event::SlowCollector {
            by: rng.span(5000, 300_000),
            lasts,
        },
        Kind::ControlPlaneDown => Event::ControlPlaneDown(lasts),
        Kind::TimerDeleted => {
            // A user removes the executors of a crashed driver, and starts it again too soon.
            let by = rng.span(20_000, 60_000);
            let slow = Event::SlowCollector {
                by,
                lasts: Span(4 * by.0),
            };
            let back = Span(by.0 + rng.below(by.0));
            let crash = rng.percent(70).then(|| (Span(0), restart(rng, back)));
            return [(Span(0), slow), (Span(1), Event::TimerDeleted)]
                .into_iter()
                .chain(crash)
                .collect();
        }
        Kind::OldDriverPodsDeleted => {
            let crash = Event::Crash {
                back: Span(1000),
                elsewhere: true,
            };
            return vec![
                (Span(0), crash),
                (rng.span(60_000, 400_000), Event::OldDriverPodsDeleted),
            ];
        }
        _ if rng.percent(50) => return vec![(Span(0), Event::Pause(lasts))],
        _ => return vec![(Span(0), restart(rng, lasts))],
    };
    // A driver that starts during the fault meets it with its first requests.
    let crash = rng
        .percent(25)
        .then(|| (Span(rng.below(lasts.0)), restart(rng, Span(1000))));
    [(Span(0), first)].into_iter().chain(crash).collect()
}

fn admission(rng: &mut Generator) -> (Subject, Admission) {
    use Subject::{Anchors, Jobs, Pods, Secrets};
    let subject = rng.choose(&[Jobs, Jobs, Jobs, Anchors, Secrets, Pods]);
    let slow = Admission::Slow(Span::seconds(rng.choose(&[1, 12, 20, 40])));
    let seconds = |rng: &mut Generator, values: &[u64]| Span::seconds(rng.choose(values));
    let own = match subject {
        Jobs => [
            Admission::Quota(rng.below(2)),
            Admission::TimeToLive(seconds(rng, &[0, 0, 30, 100, 300])),
            Admission::MaxDeadline(seconds(rng, &[30, 600])),
            Admission::Suspends,
        ]
        .to_vec(),
        Secrets => vec![Admission::Quota(rng.below(3))],
        Pods => vec![Admission::Restricts; 3],
        _ => Vec::new(),
    };
    let all = [own, vec![slow, Admission::Refuses, Admission::Fails]].concat();
    (subject, rng.choose(&all))
}
