//! ROLL: executors are replaced without loss of capacity.

use crate::{TIMEOUT, config, fleet_builder, pod, template};
use evenkeel::{
    core::{
        ExecutorId,
        input::{DesiredChange, DesiredGroup, Shutdown},
        output::Cause,
    },
    template::Templates,
};
use evenkeel_tests::{
    end_to_end::{TestEnv, wait_until},
    engine::Engine,
};
use std::collections::BTreeMap;

const TARGET: u64 = 10;

/// A new template replaces all ten executors, and at least ten are running at all times.
pub async fn new_template(env: &mut TestEnv) {
    let fleet = env.fleet("rolled").await;
    let mut newer = pod();
    newer["spec"]["containers"][0]["image"] = "registry.example/worker:2".into();
    let mut templates = Templates::new();
    let groups_with = |template| {
        let spec = DesiredGroup {
            target: TARGET,
            maximum: None,
            template,
        };
        BTreeMap::from([("workers".into(), spec)])
    };
    let first = groups_with(templates.insert("workers", template(pod())));
    let second = groups_with(templates.insert("workers", template(newer)));
    let mut fleet_config = config();
    fleet_config.other_groups.roll.at_once = 2;
    let builder = fleet_builder(&fleet, fleet_config)
        .templates(templates)
        .desired_groups(first);
    let engine = Engine::start(builder, fleet.cluster(env.kubeconfig()).await);
    engine.wait_for_target(TIMEOUT).await;
    // The watch that counts the pods may lag.
    let all_run = async || {
        wait_until("exactly ten pods exist and run", TIMEOUT, async || {
            (fleet.observer.running(), fleet.observer.pods()) == (10, 10)
        })
        .await;
    };
    all_run().await;
    fleet.observer.reset_min_running();
    let change = DesiredChange {
        groups: second,
        ..DesiredChange::default()
    };
    engine.handle.update(change).expect("the fleet is running");
    engine
        .wait_until("all executors are replaced", TIMEOUT, |engine| {
            engine.lost().len() >= 10 && engine.status().at_target
        })
        .await;
    all_run().await;
    let mut lost = engine.lost();
    lost.sort();
    let all: Vec<_> = (1..=10)
        .map(|sequence| (ExecutorId::new(1, sequence), Cause::Rolled))
        .collect();
    assert_eq!(lost, all);
    let (min_running, peak_live) = (fleet.observer.min_running(), fleet.observer.peak_live());
    assert!(
        min_running >= 10,
        "only {min_running} pods were running at one point"
    );
    assert!(
        peak_live <= 12,
        "{peak_live} pods were live at one point, but the rollout allows only two extra"
    );
    let status = engine.status();
    assert_eq!(
        (
            status.groups["workers"].outdated,
            status.groups["workers"].failures
        ),
        (0, 0)
    );
    for name in fleet.pods().await {
        let pod = env
            .admin
            .get(&format!("{}/{name}", fleet.pods_path()))
            .await;
        let pod = pod.expect("the pod exists");
        assert_eq!(
            pod["spec"]["containers"][0]["image"],
            "registry.example/worker:2"
        );
    }
    engine.shutdown(Shutdown::Delete, TIMEOUT).await;
}
