//! Runs one test case through its phases: fault injection, healing and convergence, and shutdown.

use crate::{
    Report,
    cluster_fault::ON_DEMAND,
    coverage::Coverage,
    engine::EngineBehavior,
    engine::{self, Engine},
    invariants::{Checker, Violation},
    recorder::Recorder,
    simulation::{FleetSummary, Setup, Simulation},
    test_case::{Event, GroupSpec, Happening, RELEASES, SpecChange, TEMPLATE_MEMORY, TestCase},
};
use evenkeel::{
    PodTemplate,
    api::{labels, quantity::Quantity},
    core::{
        Config, Group, Name, Span, Time,
        config::{IdlePolicy, Ramp, Shrink},
        input::DesiredGroup,
    },
    fake::{FaultProfile, Percent, WorldConfig},
    template::Templates,
};
use serde_json::json;
use std::{collections::BTreeMap, sync::Arc};

/// Name of the fleet in every test case.
pub const FLEET: &str = "sim";
/// Number of template versions per group.
const VERSIONS: u32 = 3;
/// Cap on each configured wait when computing the convergence timeout. A fleet that needs a longer
/// wait is treated as never converging.
const LONGEST_WAIT: Span = Span::seconds(86_400);
/// Maximum time that a shutdown may take.
const SHUTDOWN_TIMEOUT: Span = Span::seconds(3600);

/// Result of running a test case.
#[derive(Clone, Debug)]
pub struct RunResult {
    /// Summary of the run.
    pub report: Report,
    /// The first invariant violation, if any.
    pub violation: Option<Violation>,
    /// State of the fleet once it had converged after the faults. Empty if the run ended before
    /// that phase.
    pub rested: FleetSummary,
}

/// Runs a test case with the built-in engine, and checks all invariants.
#[must_use]
pub fn play(case: &TestCase) -> RunResult {
    let mut coverage = None;
    run(case, default_engine(case), &mut coverage, false).0
}

/// Runs a test case with your own engine, and checks all invariants and the engine's
/// [duties](Engine::duties).
#[must_use]
pub fn play_with(case: &TestCase, engine: Box<dyn Engine>) -> RunResult {
    let engine = Box::new(engine::CheckedEngine::new(engine));
    run(case, engine, &mut None, false).0
}

/// Like [`play`], but also records all inputs and outputs.
#[must_use]
pub fn play_recorded(case: &TestCase) -> (RunResult, Recorder) {
    let (result, recorder) = run(case, default_engine(case), &mut None, true);
    (result, recorder.unwrap_or_default())
}

/// Like [`play`], but also adds the run's fault and rule coverage to `coverage`.
pub(super) fn play_with_coverage(case: &TestCase, coverage: &mut Option<Coverage>) -> RunResult {
    run(case, default_engine(case), coverage, false).0
}

fn default_engine(case: &TestCase) -> Box<dyn Engine> {
    match case.protections.fleet {
        Some(_) => Box::new(engine::NoEngine),
        None => engine::default_engine(case.engine, &case.config),
    }
}

fn run(
    case: &TestCase,
    engine: Box<dyn Engine>,
    coverage: &mut Option<Coverage>,
    record: bool,
) -> (RunResult, Option<Recorder>) {
    let fleet: Name = FLEET.into();
    let setup = setup(case, fleet.clone());
    let checker = Checker::new(fleet, Arc::new(setup.config.clone()));
    if let Some(coverage) = coverage.as_mut() {
        coverage.start_run();
        if case.absurd {
            coverage.record_permanent_fault(crate::test_case::Kind::AbsurdConfig);
        }
    }
    let recorder = record.then(Recorder::default);
    let mut simulation =
        Simulation::watched(setup, engine, Some(checker), coverage.take(), recorder);
    let is_replay = |happening: &Happening| matches!(happening.what, Event::WatchReplay(_));
    if case.happenings.iter().any(is_replay) {
        simulation.remember_shown();
    }
    let mut early_shutdown = case.ends.zip(case.ends_at);
    for happening in &case.happenings {
        if let Some((shutdown, at)) = early_shutdown.filter(|(_, at)| *at <= happening.at) {
            simulation.run_to(at);
            simulation.shut_down(shutdown);
            early_shutdown = None;
        }
        simulation.run_to(happening.at);
        if simulation.is_over() {
            break;
        }
        simulation.strike(&happening.what);
    }
    let fault_phase_end = Time(case.lasts.0);
    if let Some((shutdown, at)) = early_shutdown {
        simulation.run_to(at.min(fault_phase_end));
        simulation.shut_down(shutdown);
    }
    simulation.run_to(fault_phase_end);
    let mut summary = FleetSummary::default();
    if simulation.violation().is_none() {
        simulation.calm();
    }
    if simulation.violation().is_none() && case.ends_at.is_none() {
        simulation.settle_shared_queue(convergence_timeout(case));
        simulation.come_to_rest(convergence_timeout(case), observation_time(&case.config));
        summary = simulation.rested();
    }
    // COST: the fleet may have shut itself down because it was idle.
    let idle_shutdown = match case.config.costs.on_max_idle {
        IdlePolicy::End(policy) if case.ends_at.is_none() && simulation.is_over() => Some(policy),
        _ => None,
    };
    let final_shutdown = idle_shutdown.or(case.ends);
    if let Some(shutdown) = final_shutdown.filter(|_| simulation.violation().is_none()) {
        if case.ends_at.is_none() && idle_shutdown.is_none() {
            simulation.shut_down(shutdown);
        }
        simulation.run(SHUTDOWN_TIMEOUT);
        simulation.judge_end(shutdown);
    }
    let result = RunResult {
        report: simulation.report(),
        violation: simulation.violation().cloned(),
        rested: summary,
    };
    let recorder = simulation.recorder().cloned();
    *coverage = simulation.into_tally();
    (result, recorder)
}

/// Returns how long the fleet may take to converge after healing, based on the sum of all waits
/// that it may go through.
fn convergence_timeout(case: &TestCase) -> Span {
    // A Fleet's config has no long waits, and its tasks last at most two minutes.
    if case.protections.fleet.is_some() {
        return Span::seconds(1800);
    }
    let config = &case.config;
    let millis = |span: Option<Span>| span.map_or(0, |span| span.0);
    let growing = &config.growing;
    let ending = &config.ending;
    let failing = &config.failing;
    let idle = config.every_group().map(|group| match group.shrink {
        Shrink::Idle { .. } if group.auto_idle_timeout => Span::seconds(600).0,
        Shrink::Idle { timeout } => timeout.0,
        Shrink::Asked => 0,
    });
    let waits = [
        idle.max().unwrap_or(0),
        millis(growing.start_timeout),
        millis(growing.avoid_nodes.map(|avoid| avoid.lasts)),
        millis(growing.register_timeout),
        millis(growing.image_pull_patience),
        millis(config.seeing.relist_every),
        config.seeing.watch_silence.0,
        growing.request_timeout.0,
        config.shrinking.pending_protection.0,
        match config.shrinking.drain_timeout {
            Span::AUTO => Span::seconds(300).0 + EngineBehavior::LONG_TASK.0,
            timeout => timeout.0,
        },
        ending.stuck_after.0,
        ending.overdue_after.0,
        ending.missing_tolerance.0,
        failing.backoff_max.0,
        failing.quota_retry_max.0,
        config.living.lease_duration.0,
        fallback_and_gang_wait(config),
        smaller_size_wait(config),
    ];
    let waits = waits.into_iter().map(|wait| wait.min(LONGEST_WAIT.0));
    let sum = waits.sum::<u64>() + throttling_time(config, peak_target(case)) + rollout_time(case);
    Span(2 * sum + 1_800_000)
}

/// Returns the longest time that a group may take to return to the template's size, in milliseconds
/// (MORE). It may try each of the eight sizes that it remembers.
fn smaller_size_wait(config: &Config) -> u64 {
    let groups = config.every_group();
    let timeouts = groups.filter_map(|group| group.more_memory.and(group.more_memory_timeout));
    timeouts.max().map_or(0, |timeout| 9 * timeout.0)
}

/// Returns the longest time that a group may wait for its fallbacks or for a gang restart, in
/// milliseconds (NEXT, GANG).
fn fallback_and_gang_wait(config: &Config) -> u64 {
    let groups = config.every_group().map(|group| {
        let after = group
            .fallbacks
            .iter()
            .map(|fallback| fallback.after.0)
            .sum::<u64>();
        after + group.minimum.map_or(0, |minimum| 2 * minimum.within.0)
    });
    groups.max().unwrap_or(0)
}

/// Returns the time to replace all executors in batches after a template change, in milliseconds
/// (ROLL).
fn rollout_time(case: &TestCase) -> u64 {
    let mut happenings = case.happenings.iter();
    if !happenings
        .any(|happening| matches!(happening.what, Event::Wish(SpecChange::Template { .. })))
    {
        return 0;
    }
    let groups = case.config.every_group();
    let at_once = groups.map(|group| group.roll.at_once).min().unwrap_or(1);
    let (engine, cluster) = (&case.engine, &case.cluster);
    let steps = [
        engine.drains_after,
        Span(u64::from(engine.long_tasks) * EngineBehavior::LONG_TASK.0),
        cluster.stop,
        cluster.start,
        engine.registers_after,
    ];
    let per_batch: u64 = steps.iter().map(|step| step.0).sum();
    peak_target(case).div_ceil(at_once.max(1).into()) * per_batch
}

/// Returns the time that the configured rate limits need to create and delete this many executors,
/// in milliseconds.
fn throttling_time(config: &Config, executors: u64) -> u64 {
    let time_for = |size: u32, every: Span| executors.div_ceil(u64::from(size.max(1))) * every.0;
    let creates = match config.growing.ramp {
        Ramp::Fixed { size, every } => time_for(size, every),
        Ramp::Governed => 0,
    };
    let deletes = config.shrinking.max_deletes;
    creates + deletes.map_or(0, |budget| time_for(budget.size, budget.every))
}

/// Returns an upper bound on the total target at any point in the test case.
fn peak_target(case: &TestCase) -> u64 {
    let mut peak: BTreeMap<&Group, u64> = BTreeMap::new();
    let first = case.groups.iter().map(|(group, spec)| (group, spec.target));
    let later = case
        .happenings
        .iter()
        .filter_map(|happening| match &happening.what {
            Event::Wish(SpecChange::Target { group, target }) => Some((group, *target)),
            _ => None,
        });
    for (group, target) in first.chain(later) {
        let peak = peak.entry(group).or_default();
        *peak = target.max(*peak);
    }
    peak.into_values().fold(0, u64::saturating_add)
}

/// Returns how long a converged fleet is observed, which is long enough to include the next relist.
fn observation_time(config: &Config) -> Span {
    let every = config.seeing.relist_every.map_or(300_000, |every| every.0);
    Span(every + 60_000)
}

/// Returns the config that the test case runs with, in which the template hashes of the fallbacks
/// and of a service's previous template are filled in.
#[must_use]
pub fn config(case: &TestCase) -> Config {
    setup(case, FLEET.into()).config
}

/// Builds the cluster and fleet setup for a test case.
fn setup(case: &TestCase, fleet: Name) -> Setup {
    let mut templates = Templates::new();
    let mut versions = BTreeMap::new();
    let mut specs = BTreeMap::new();
    let mut config = case.config.clone();
    for (group, spec) in &case.groups {
        let count = case.protections.fleet.map_or(VERSIONS, |_| RELEASES as u32);
        let newest_first: Vec<u32> = (0..count).rev().collect();
        let mut hashes: Vec<u64> = newest_first
            .into_iter()
            .map(|version| {
                let template = template(version, spec, case, spec.spot);
                templates.insert(group.clone(), template)
            })
            .collect();
        hashes.reverse();
        if let Some(group_config) = config.groups.get_mut(group) {
            let workers = group_config.self_reporting.as_mut();
            if let Some(service) = workers.and_then(|workers| workers.service.as_mut()) {
                service.previous_template = service.previous_template.map(|_| hashes[0]);
            }
            for fallback in &mut group_config.fallbacks {
                let any_node = template(0, spec, case, false);
                fallback.template = templates.also(group.clone(), any_node);
            }
        }
        let initial = DesiredGroup {
            target: spec.target,
            maximum: None,
            template: hashes[0],
        };
        specs.insert(group.clone(), initial);
        versions.insert(group.clone(), hashes);
    }
    let cluster = &case.cluster;
    let profile = FaultProfile {
        seed: case.seed,
        nodes: cluster.nodes,
        node_pods: cluster.pods_per_node,
        node_memory: node_memory(case),
        schedule: cluster.schedule,
        start: cluster.start,
        stop: cluster.stop,
        slow_start: Percent::default(),
        api_latency: cluster.latency,
        ..FaultProfile::default()
    };
    Setup {
        fleet,
        config,
        wishes: specs,
        templates,
        versions,
        lease: case.lease,
        owner: case.owner,
        protections: case.protections,
        world: WorldConfig {
            audit: 0,
            scheduler: case.protections.fleet.is_none(),
            kubelet: case.protections.fleet.is_none(),
            ..WorldConfig::default()
        }
        .with_fault_profile(profile),
    }
}

fn template(version: u32, spec: &GroupSpec, case: &TestCase, spot: bool) -> PodTemplate {
    let grace = case.cluster.grace;
    let memory = format!("{}Gi", TEMPLATE_MEMORY >> 30);
    let mut containers = vec![json!({
        "name": "main", "image": "worker:1",
        "env": [{"name": "VERSION", "value": version.to_string()}],
        "resources": {"requests": {"memory": memory}, "limits": {"memory": memory}},
    })];
    if spec.sidecar {
        containers.push(json!({"name": "sidecar", "image": "sidecar:1"}));
    }
    let mut template =
        json!({"spec": {"containers": containers, "terminationGracePeriodSeconds": grace}});
    if let Some(plan) = case.protections.fleet {
        let containers = plan.containers().into_iter().map(|name| {
            json!({"name": name, "image": "worker:1", "env": [{"name": "VERSION", "value": version.to_string()}]})
        });
        template["spec"]["containers"] = containers.collect();
        // The grace period covers the longest task.
        template["spec"]["terminationGracePeriodSeconds"] = 150.into();
        if plan.names_main_container {
            template["metadata"]["annotations"][labels::MAIN_CONTAINER_OVERRIDE] = "first".into();
        }
    }
    if spot {
        let not_on_demand =
            json!({"key": "kubernetes.io/hostname", "operator": "NotIn", "values": [ON_DEMAND]});
        template["spec"]["affinity"] = json!({"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{"matchExpressions": [not_on_demand]}],
        }}});
    }
    let parse = |template| {
        PodTemplate::from_value(template)
            .unwrap_or_else(|error| unreachable!("the built-in pod template is invalid: {error}"))
    };
    let ordinary = parse(template.clone());
    template["spec"]["securityContext"] = json!({"runAsNonRoot": true});
    match case.protections.restriction {
        true => ordinary.with_restricted_variant(&parse(template)),
        false => ordinary,
    }
}

/// Returns the memory of each node. Executors keep a larger size after the faults have ended (MORE),
/// so a node's pods must fit at the maximum. Otherwise, no controller could reach the target.
fn node_memory(case: &TestCase) -> Quantity {
    let increases = case.config.every_group().filter_map(|it| it.more_memory);
    let largest = increases.map(|increase| increase.max).max().unwrap_or(0);
    let needed = largest.saturating_mul(case.cluster.pods_per_node.into());
    let default = FaultProfile::default().node_memory;
    match i128::from(needed) > default.whole() {
        true => Quantity::units(needed),
        false => default,
    }
}
