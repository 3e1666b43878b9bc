//! Checks that simulation runs are deterministic for a seed and end in the desired state.

use evenkeel::{
    PodTemplate,
    core::{
        Config, Span,
        config::{Claims, EngineMode},
        input::{DesiredChange, DesiredGroup, Shutdown},
    },
    fake::{FaultProfile, WorldConfig},
    template::Templates,
};
use evenkeel_sim::{
    Setup, Simulation,
    engine::{self, EngineBehavior},
    generate::{self, Mix, Size},
};
use std::collections::{BTreeMap, BTreeSet};

fn setup(seed: u64, engine: EngineMode, targets: &[(&str, u64)]) -> Setup {
    let profile: FaultProfile = serde_json::from_value(serde_json::json!({
        "seed": seed, "crash_rate": "6/min", "node_loss": "12/h", "evictions": "30/h", "slow_start": 10,
        "api_errors": 6, "api_latency": "15ms", "watch_drops": "3/min", "expiries": "1/min",
    }))
    .expect("fault settings should be valid");
    let spec = serde_json::json!({"spec": {"containers": [{"name": "main", "image": "worker:1"}]}});
    let template = PodTemplate::from_value(spec).expect("template should be valid");
    let mut templates = Templates::new();
    let mut group_specs = BTreeMap::new();
    for (group, target) in targets {
        let template = templates.insert(*group, template.clone());
        group_specs.insert(
            (*group).into(),
            DesiredGroup {
                target: *target,
                maximum: None,
                template,
            },
        );
    }
    let mut config = Config {
        seed,
        ..evenkeel::defaults::config()
    };
    config.engine = engine;
    config.failing.max_failures = Some(1_000_000);
    let world = WorldConfig::default().with_fault_profile(profile);
    Setup {
        fleet: "sim".into(),
        config,
        wishes: group_specs,
        templates,
        versions: BTreeMap::new(),
        lease: true,
        owner: false,
        protections: Default::default(),
        world,
    }
}

const REGISTERING: EngineMode = EngineMode::Registering;

fn start_simulation(setup: Setup) -> Simulation {
    let behavior = EngineBehavior {
        registers_after: Span(700),
        drains_after: Span(1500),
        ..EngineBehavior::PROMPT
    };
    let engine = engine::default_engine(behavior, &setup.config);
    Simulation::watched(setup, engine, None, None, None)
}

#[test]
fn same_seed_gives_same_run() {
    let digests = |seed| {
        let mut sim = start_simulation(setup(seed, REGISTERING, &[("a", 12), ("b", 4)]));
        sim.run(Span::seconds(300));
        sim.report()
    };
    assert_eq!(digests(3), digests(3));
    assert_ne!(digests(3).digest, digests(4).digest);
}

/// Runs with random faults and controller crashes, stops the faults, and checks that the fleet
/// converges. Then checks that a shutdown leaves no pods.
fn run_with_faults(seed: u64, engine: EngineMode) {
    let mut sim = start_simulation(setup(seed, engine, &[("a", 15), ("b", 5)]));
    for _ in 0..4 {
        sim.run(Span::seconds(300));
        sim.crash();
    }
    sim.run(Span::seconds(300));
    sim.world().set_fault_profile(FaultProfile::default());
    sim.run(Span::seconds(900));
    let report = sim.report();
    assert!(report.status.at_target, "seed {seed}: {report:#?}");
    assert_eq!(report.pods, 20, "seed {seed}");
    sim.update(DesiredChange {
        shutdown: Some(Shutdown::Drain),
        ..DesiredChange::default()
    });
    sim.run(Span::seconds(1800));
    let report = sim.report();
    assert!(
        report.finished && report.pods == 0,
        "seed {seed}: {report:#?}"
    );
}

/// Like `run_with_faults`, but with one claim per executor. After convergence each executor must
/// have its own claim, with no spare claims if `wait` is set. A shutdown must leave no claims.
fn run_with_faults_and_claims(seed: u64, wait: bool) {
    let mut setup = setup(seed, REGISTERING, &[("a", 12), ("b", 4)]);
    setup.config.other_groups.claims = Some(Claims {
        bytes: 1 << 30,
        class: None,
        reuse: true,
        wait,
    });
    let mut sim = start_simulation(setup);
    for _ in 0..4 {
        sim.run(Span::seconds(300));
        sim.crash();
    }
    sim.run(Span::seconds(300));
    sim.world().set_fault_profile(FaultProfile::default());
    sim.run(Span::seconds(900));
    let report = sim.report();
    assert!(report.status.at_target, "seed {seed}: {report:#?}");
    let volumes = sim.world().pods().flat_map(|pod| &pod.spec.volumes);
    let claims = volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref());
    let held: Vec<_> = claims.map(|claim| claim.claim_name.clone()).collect();
    let distinct: BTreeSet<_> = held.iter().collect();
    assert_eq!((held.len(), distinct.len()), (16, 16), "seed {seed}");
    assert!(report.claims >= 16, "seed {seed}: {}", report.claims);
    if wait {
        assert_eq!(report.claims, 16, "seed {seed}");
    }
    sim.update(DesiredChange {
        shutdown: Some(Shutdown::Drain),
        ..DesiredChange::default()
    });
    sim.run(Span::seconds(1800));
    // Let the last claim deletions complete.
    let soon = sim.world().now().after(Span::seconds(1));
    sim.world().advance(soon);
    let report = sim.report();
    assert!(report.finished, "seed {seed}: {report:#?}");
    assert_eq!((report.pods, report.claims), (0, 0), "seed {seed}");
}

#[test]
fn fleet_converges_after_faults_with_and_without_engine() {
    run_with_faults(0, REGISTERING);
    run_with_faults(100, EngineMode::None);
}

#[test]
fn claims_are_neither_lost_nor_leaked_under_faults() {
    run_with_faults_and_claims(200, true);
}

#[test]
#[ignore = "additional seeds; run by .ci/nightly explore"]
fn fleet_converges_after_faults_with_more_seeds() {
    for seed in 1..3 {
        run_with_faults(seed, REGISTERING);
        run_with_faults(100 + seed, EngineMode::None);
        run_with_faults_and_claims(200 + seed, seed % 2 == 0);
    }
}

#[test]
fn a_driver_says_when_its_executors_have_their_lifetime_again() {
    let company = |seed| generate::test_case(seed, Some(Size::Small), &Mix::Company);
    crate::targets::check_seeds(company, 0..40, &["restored lifetime"]);
}
