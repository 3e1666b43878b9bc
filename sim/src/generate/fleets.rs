//! Generates test cases in which operators run a Fleet. They have few workers, and last five minutes.

use super::{Generator, Size, faults, generate_cluster};
use crate::{
    engine::EngineBehavior,
    test_case::{
        Event, FleetFault, FleetPlan, GroupSpec, Happening, Kind, Protections, Quality, RELEASES,
        SpecChange, TestCase, Workers,
    },
};
use evenkeel::{
    core::{
        Config, Group, Span, Time,
        config::SelfReporting,
        service::{Amount, Service},
    },
    defaults,
};

const GROUP: &str = "workers";
const MAX_TARGET: u64 = 4;

/// The general kinds of faults to choose from. Those of kubelets are left out, because the Fleet's
/// simulation plays the kubelets itself.
const KINDS: [Kind; 16] = [
    Kind::CrashAtEffect,
    Kind::SecondController,
    Kind::Pause,
    Kind::LeaseTaken,
    Kind::Outage,
    Kind::Storm,
    Kind::ReplyLost,
    Kind::LandsLate,
    Kind::Twice,
    Kind::Slow,
    Kind::WatchSlow,
    Kind::WatchStall,
    Kind::ReplicaLag,
    Kind::Quota,
    Kind::StrangerDeletes,
    Kind::StrangerForces,
];

pub(super) fn test_case(seed: u64) -> TestCase {
    let rng = &mut Generator::named_stream(seed, "fleets");
    let plan = generate_plan(rng);
    let spec = GroupSpec {
        target: 3,
        sidecar: false,
        spot: false,
    };
    let mut case = TestCase {
        seed: rng.0.u64(..),
        config: generate_config(rng, &plan),
        lease: true,
        owner: false,
        protections: Protections {
            // The probed workers stand for those with `workerIdentity: PodAddress`.
            secrets: plan.workers != Workers::Probed,
            fleet: Some(plan),
            ..Protections::default()
        },
        cluster: generate_cluster(rng, Size::Small),
        groups: [(GROUP.into(), spec)].into(),
        engine: EngineBehavior::PROMPT,
        lasts: Span::seconds(300),
        happenings: Vec::new(),
        ends: None,
        ends_at: None,
        absurd: false,
    };
    case.cluster.nodes = 3;
    let mut happenings = Vec::new();
    for kind in KINDS {
        if rng.percent(8) {
            happenings.extend(
                faults::generate_faults(rng, kind, Size::Small, &case)
                    .into_iter()
                    .take(2),
            );
        }
    }
    let is_administered = rng.percent(50);
    for _ in 0..4 + rng.below(20) {
        let at = Time(rng.below(case.lasts.0));
        for (after, what) in generate_fault(rng, is_administered) {
            let at = at.after(after);
            happenings.push(Happening { at, what });
        }
    }
    happenings.retain(|happening| happening.at.0 < case.lasts.0);
    happenings.sort_by_key(|happening| happening.at);
    case.happenings = happenings;
    case
}

fn generate_plan(rng: &mut Generator) -> FleetPlan {
    let workers = match rng.below(8) {
        0..3 => Workers::Probed,
        3..6 => Workers::Reporting(rng.choose(&[1, 2])),
        _ => Workers::Pool {
            respawns: rng.percent(50),
        },
    };
    let sidecar = rng.percent(60).then(|| rng.choose(&[0, 1, 2]));
    let (restarts_containers, slots) = (rng.percent(75), rng.choose(&[1, 1, 2, 8]));
    let mut releases = [Quality::Good; RELEASES];
    for release in &mut releases[1..RELEASES - 1] {
        if rng.percent(40) {
            *release = rng.choose(&[Quality::Crashes, Quality::NeverListens, Quality::NeverReady]);
        }
    }
    let timeout = |rng: &mut Generator| rng.percent(15).then(|| rng.span(5000, 90_000));
    FleetPlan {
        workers,
        sidecar,
        has_proxy: workers == Workers::Probed
            && sidecar.is_some()
            && restarts_containers
            && rng.percent(50),
        names_main_container: workers != Workers::Reporting(2) && rng.percent(25),
        restarts_containers,
        slots,
        is_single_threaded: slots == 1 && rng.percent(60),
        interval: Span::seconds(2 + rng.below(6)),
        releases,
        sigterm_versions: match rng.below(8) {
            0 => (0, RELEASES),
            1 => (rng.choose(&[1, 3]), RELEASES),
            2 => (0, rng.choose(&[1, 3])),
            _ => (0, 0),
        },
        busy_timeout: timeout(rng),
        eviction_timeout: timeout(rng),
        max_eviction_timeout: timeout(rng),
        has_standing_budget: rng.percent(15),
        deployment: rng.choose(&[0, 0, 3]),
        ends_empty: rng.percent(50),
    }
}

/// Returns the config that the operator derives from such a Fleet.
fn generate_config(rng: &mut Generator, plan: &FleetPlan) -> Config {
    let mut service = Service::default();
    service.restart_containers = plan.restarts_containers;
    service.max_unavailable = Amount::Count(rng.choose(&[0, 1]));
    service.max_draining = rng.choose(&[
        Amount::Percent(200),
        Amount::Count(1),
        Amount::Count(u32::MAX),
    ]);
    let mut workers = SelfReporting::new(Span::seconds(30), None);
    workers.service = Some(service);
    let (mut config, mut group) = (defaults::config(), defaults::group());
    group.self_reporting = Some(workers);
    config.groups.insert(GROUP.into(), group);
    config.seeing.check_all_containers = true;
    config.seeing.relist_every = Some(Span::seconds(60));
    config.growing.start_timeout = None;
    config.shrinking.drain_timeout = Span::NEVER;
    config.failing.backoff_first = Span::seconds(2);
    config.failing.backoff_max = Span::seconds(30);
    config.failing.quota_retry = Span::seconds(2);
    config.failing.quota_retry_max = Span::seconds(30);
    config
}

/// Returns the events of one edit or fault, each with its offset.
fn generate_fault(rng: &mut Generator, is_administered: bool) -> Vec<(Span, Event)> {
    let (group, index): (Group, _) = (GROUP.into(), rng.below(64) as usize);
    let lasts = rng.span(1000, 60_000);
    let fault = match rng.below(if is_administered { 28 } else { 20 }) {
        0..4 => {
            let target = rng.below(MAX_TARGET + 1);
            return vec![(Span(0), Event::Wish(SpecChange::Target { group, target }))];
        }
        4..6 => {
            let version = rng.below(RELEASES as u64 - 1) as u32;
            return vec![(
                Span(0),
                Event::Wish(SpecChange::Template { group, version }),
            )];
        }
        6..9 => {
            let (back, elsewhere) = (rng.choose(&[Span(0), lasts]), rng.percent(50));
            return vec![(Span(0), Event::Crash { back, elsewhere })];
        }
        9..13 => FleetFault::ContainerCrash {
            container: index,
            is_lasting: rng.percent(30),
        },
        13..15 => {
            let stall = rng.percent(50).then_some((Span(0), Event::WatchStall));
            let reboot = (Span(1), Event::Fleet(FleetFault::Reboot(index)));
            return stall.into_iter().chain([reboot]).collect();
        }
        15 => FleetFault::RecycledProgram(index),
        16 => FleetFault::Partition(lasts),
        17..20 => FleetFault::Drain(index, rng.span(10_000, 120_000)),
        20 => FleetFault::Descheduler,
        21 => FleetFault::SpotNotice(index),
        22 => FleetFault::Copy(index),
        23 => FleetFault::Restore,
        24 | 25 => {
            let events = [(Span(0), FleetFault::Delete), (lasts, FleetFault::Apply)];
            return events.map(|(after, it)| (after, Event::Fleet(it))).into();
        }
        _ => FleetFault::Uninstall {
            back: lasts,
            moves: rng.percent(50),
        },
    };
    vec![(Span(0), Event::Fleet(fault))]
}
