//! Tests a fleet that runs on spot nodes and falls back to on-demand nodes while spot capacity is
//! unavailable (NEXT).

use evenkeel::{
    PodTemplate,
    core::{
        Config, Name, Span,
        config::{Fallback, GroupConfig},
        input::DesiredGroup,
    },
    fake::{Disruption, FaultProfile, WorldConfig},
    template::Templates,
};
use evenkeel_sim::{
    Setup, Simulation,
    engine::{self, EngineBehavior},
    invariants::Checker,
};
use serde_json::json;
use std::{collections::BTreeMap, sync::Arc};

const TARGET: u64 = 40;
/// The first half of the nodes are spot nodes.
const NODES: u32 = 20;

fn node(nth: u32) -> String {
    format!("node-{nth}")
}

fn spot() -> Vec<Name> {
    (1..=NODES / 2)
        .map(|nth| node(nth).as_str().into())
        .collect()
}

fn template(nodes: &[String]) -> PodTemplate {
    let among = json!({"key": "kubernetes.io/hostname", "operator": "In", "values": nodes});
    let required = json!({"nodeSelectorTerms": [{"matchExpressions": [among]}]});
    let spec = json!({"spec": {
        "containers": [{"name": "main", "image": "worker:1"}],
        "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": required}},
    }});
    PodTemplate::from_value(spec).expect("template should be valid")
}

fn setup() -> Setup {
    let mut templates = Templates::new();
    let nodes: Vec<String> = (1..=NODES).map(node).collect();
    let (spot, on_demand) = nodes.split_at(nodes.len() / 2);
    let primary = templates.insert("a", template(spot));
    let fallback = Fallback {
        template: templates.also("a", template(on_demand)),
        after: Span::seconds(20),
    };
    let mut group = GroupConfig {
        fallbacks: vec![fallback],
        replace_fallbacks: true,
        ..evenkeel::defaults::group()
    };
    group.roll.at_once = 4;
    let config = Config {
        groups: BTreeMap::from([("a".into(), group)]),
        ..evenkeel::defaults::config()
    };
    let spec = DesiredGroup {
        target: TARGET,
        maximum: None,
        template: primary,
    };
    Setup {
        fleet: "sim".into(),
        config,
        wishes: BTreeMap::from([("a".into(), spec)]),
        templates,
        versions: BTreeMap::new(),
        lease: true,
        owner: false,
        protections: Default::default(),
        world: WorldConfig::default().with_fault_profile(FaultProfile {
            nodes: NODES,
            ..FaultProfile::default()
        }),
    }
}

/// Returns the number of pods on on-demand nodes.
fn count_on_demand_pods(sim: &mut Simulation) -> usize {
    let spot = spot();
    let pods = sim.world().pods();
    let nodes = pods.filter_map(|pod| pod.spec.node_name.as_deref());
    nodes
        .filter(|node| !spot.iter().any(|spot_node| **spot_node == **node))
        .count()
}

/// Runs for `minutes` and asserts that at least 95% of the target is serving throughout.
fn run_and_assert_serving(sim: &mut Simulation, minutes: u64) {
    for _ in 0..minutes * 12 {
        sim.run(Span::seconds(5));
        let status = sim
            .controller()
            .map(|controller| controller.status().clone());
        let serving = status.expect("controller should be running").groups["a"].serving;
        let now = sim.world().now().0 / 1000;
        assert!(serving >= TARGET * 95 / 100, "{serving} at {now} s");
    }
    let violation = sim.judge().and_then(Checker::violation);
    assert_eq!(violation, None);
}

#[test]
fn fleet_uses_on_demand_nodes_only_during_spot_outages() {
    let setup = setup();
    let checker = Checker::new(setup.fleet.clone(), Arc::new(setup.config.clone()));
    let engine = engine::default_engine(EngineBehavior::PROMPT, &setup.config);
    let mut sim = Simulation::watched(setup, engine, Some(checker), None, None);
    sim.run(Span::seconds(60));
    // Minutes for which spot nodes are available, then minutes for which they are unavailable.
    for (available, unavailable) in [(30, 10), (10, 20), (15, 5)] {
        run_and_assert_serving(&mut sim, available / 2);
        assert_eq!(count_on_demand_pods(&mut sim), 0);
        run_and_assert_serving(&mut sim, available - available / 2);
        let nodes = spot();
        for node in &nodes {
            assert!(sim.world().cordon(node));
        }
        let pods: Vec<String> = sim
            .world()
            .pods()
            .map(|pod| pod.metadata.name.clone())
            .collect();
        for pod in pods {
            let result = sim.world().disrupt(&pod, Disruption::Preemption);
            result.expect("pod should exist");
        }
        sim.run(Span::seconds(60));
        run_and_assert_serving(&mut sim, unavailable);
        assert!(count_on_demand_pods(&mut sim) as u64 >= TARGET * 95 / 100);
        sim.world().uncordon_all();
    }
    run_and_assert_serving(&mut sim, 15);
    assert_eq!(count_on_demand_pods(&mut sim), 0);
}
