//! Applies the same seeded steps to a Deployment and to a Fleet, and checks that the Fleet is never
//! worse. A second Fleet has busy workers, whose tasks must not be interrupted.
//!
//! Pods start in waves, between which both controllers come to rest, so that the comparison does not
//! depend on their speed. `DIFFERENTIAL_SEEDS=7,100..200` selects other seeds than the fixed ones. The
//! seeds of a batch share an operator, which has an outage, moves, and is uninstalled at random steps.
//!
//! The test accepts these differences:
//!
//! - Ready pods above `replicas` are not compared.
//! - During an unfinished rollout, the two may divide their pods differently. A Fleet gives lost
//!   and additional workers the previous template, where a Deployment scales both templates in
//!   proportion.
//! - After a scale-out during a rollout, the Fleet may therefore finish the rollout later, and
//!   stays within `maxUnavailable` until then. That is the price for a scale-out that a bad release
//!   cannot delay, because no controller knows yet whether the new template works.
//! - With `surviveDrains`, the Fleet moves its workers within `maxUnavailable`, where a drain
//!   replaces all of the Deployment's at once. If a replacement still has no node after 30 s,
//!   `maxUnavailable` more workers may leave. On full nodes, the others wait for room.
//! - A Fleet that is deleted and applied again may adopt its pods and roll them out, where a
//!   Deployment replaces all of them at once.
//! - A restore drops the Fleet's status, and with it the previous template. Until a release works, a
//!   Fleet that was rolling out can then replace no outdated worker, where a ReplicaSet can.
//! - For 30 s after a Fleet's controller has started, a drained pod with a sidecar keeps its place on a
//!   full node. The sidecar may have a worker that took a task while no operator answered.
//! - A Fleet that is deleted while no operator is installed interrupts its tasks.

mod nodes;
mod probed;
mod sequence;
mod trial;

use crate::{
    drains::grant_permissions,
    kit::{Cluster, items, text},
    restrictions::Policy,
};
use evenkeel_tests::control_plane::{ControlPlane, should_skip_without_kubectl};
use futures::future::join_all;
use sequence::{Incident, Sequence, Step, incidents};
use serde_json::{Value, json};
use std::{
    env,
    ops::Range,
    time::{Duration, Instant},
};
use tokio::time::sleep;
use trial::Trial;

/// The number of random steps in a sequence.
const LENGTH: usize = 8;
/// The number of consecutive seeds whose sequences run side by side.
const BATCH: u64 = 20;
const FIXED_SEEDS: Range<u64> = 0..6;
const LEASES: &str =
    "/apis/coordination.k8s.io/v1/leases?labelSelector=evenkeel.dev/fleet-resource";
/// The controllers are at rest once no pod has changed for this long.
const QUIET: Duration = Duration::from_millis(400);
/// How long a wave waits for pods that only the Deployment has. On a loaded machine, a create can
/// take longer than [`QUIET`].
const CREATE_TIMEOUT: Duration = Duration::from_secs(10);
/// A difference counts once it has lasted this long. That includes the 30 s for which the operator
/// may doubt that a restarted worker has no task.
const DIFFERENCE_TIMEOUT: Duration = Duration::from_secs(45);

#[tokio::test(flavor = "multi_thread")]
async fn fleet_is_never_worse_than_a_deployment() {
    if should_skip_without_kubectl("fleet_is_never_worse_than_a_deployment") {
        return;
    }
    let seeds = env::var("DIFFERENTIAL_SEEDS").map_or(Vec::from_iter(FIXED_SEEDS), |seeds| {
        seeds.split(',').flat_map(parse_seeds).collect()
    });
    let mut failures = Vec::new();
    for batch in seeds.chunk_by(|a, b| a / BATCH == b / BATCH) {
        failures.extend(run(batch).await);
    }
    assert!(failures.is_empty(), "these seeds failed: {failures:?}");
}

/// Parses one seed, or a range.
fn parse_seeds(text: &str) -> Range<u64> {
    let parse = |seed: &str| seed.parse::<u64>().expect("a seed");
    match text.split_once("..") {
        Some((first, end)) => parse(first)..parse(end),
        None => parse(text)..parse(text) + 1,
    }
}

#[test]
fn fixed_seeds_reapply_and_restore() {
    let steps = Vec::from_iter(FIXED_SEEDS.flat_map(|seed| Sequence::new(seed, LENGTH).steps));
    assert!(steps.iter().any(|it| matches!(it.0, Step::Reapply(_))));
    assert!(steps.iter().any(|it| matches!(it.0, Step::Restore)));
}

/// Runs the sequences of these seeds in lockstep, and returns those that fail.
async fn run(seeds: &[u64]) -> Vec<u64> {
    let mut cluster = Cluster::start(ControlPlane::builder(), &[]).await;
    let flags = [
        "--controllers=deployment,replicaset,garbagecollector",
        "--kube-api-qps=1000",
        "--kube-api-burst=1000",
    ];
    cluster.plane.start_controller_manager(&flags);
    grant_permissions(&cluster);
    tokio::join!(
        Policy::NoSecretVariables.install(&cluster),
        Policy::NeedsLabel.install(&cluster)
    );
    cluster.start_operator();
    let trials = join_all(
        seeds
            .iter()
            .map(|seed| Trial::start(&cluster, *seed, LENGTH)),
    )
    .await;
    let mut batch = Batch {
        cluster,
        trials,
        failures: Vec::new(),
    };
    let has_pods = |trial: &Trial| trial.sides.iter().all(|side| !side.pods.is_empty());
    batch
        .settle(|trial, _| (!has_pods(trial)).then(|| "no pods".to_owned()))
        .await;
    let incidents = incidents(seeds[0] / BATCH, LENGTH);
    for step in 0..LENGTH + 3 {
        let incident = incidents.get(step).copied().flatten();
        batch.apply(step, incident).await;
        // The next operator's start must not use up the time for its creates.
        if incident.is_some() {
            batch.settle(check_all).await;
        }
        batch.settle(check_all).await;
        while batch.wave().await {
            batch.settle(|trial, _| trial.compare_pods()).await;
        }
        batch.settle(check_all).await;
    }
    // A worker may have received `stop` only after the last wave.
    batch.settle(|_, _| None).await;
    while batch.wave().await {
        batch.settle(|_, _| None).await;
    }
    batch.settle(|trial, _| trial.check_end()).await;
    let tasks: usize = batch
        .trials
        .iter()
        .map(|trial| trial.sides[2].finished_tasks)
        .sum();
    println!(
        "seeds {seeds:?}: {} failures, {tasks} finished tasks",
        batch.failures.len()
    );
    assert!(
        tasks > 0 || batch.trials.is_empty(),
        "no worker was ever busy"
    );
    batch.failures
}

/// The Deployments and the Fleets of all namespaces.
type Workloads = [Value; 2];

fn check_all(trial: &Trial, [deployments, fleets]: &Workloads) -> Option<String> {
    let (deployments, fleets) = (items(&deployments["items"]), items(&fleets["items"]));
    trial
        .compare_pods()
        .or_else(|| trial.compare_status(deployments, fleets))
}

struct Batch {
    cluster: Cluster,
    /// The trials that have not failed.
    trials: Vec<Trial>,
    /// The seeds of the others.
    failures: Vec<u64>,
}

impl Batch {
    async fn list(&self, path: &str) -> Value {
        self.cluster.admin.get(path).await.expect("a list")
    }

    async fn apply(&mut self, step: usize, incident: Option<Incident>) {
        if incident.is_some() {
            self.cluster.take_operator().kill().await;
        }
        if incident == Some(Incident::Uninstall) {
            self.cluster.uninstall().await;
        }
        let trials = self.trials.iter_mut();
        join_all(trials.map(|trial| trial.apply(&self.cluster, step, incident))).await;
        match incident {
            None => {}
            Some(Incident::Outage) => self.cluster.start_operator(),
            Some(Incident::Move) => self.move_operator().await,
            Some(Incident::Uninstall) => self.reinstall().await,
        }
    }

    /// Shortens the Fleets' Leases, so that the next operator need not wait a minute for them.
    async fn move_operator(&mut self) {
        let patch = json!({"spec": {"leaseDurationSeconds": 1}});
        for lease in items(&self.list("/apis/coordination.k8s.io/v1/leases").await["items"]) {
            let [namespace, name] = ["namespace", "name"].map(|it| text(&lease["metadata"][it]));
            let path = format!("{}/{namespace}/leases/{name}", crate::LEASES);
            let _ = self.cluster.admin.merge(&path, &patch).await;
        }
        self.cluster.move_operator("moved").await;
        self.cluster.start_operator();
    }

    async fn reinstall(&mut self) {
        let uid = self.cluster.install().await;
        self.cluster.until_permitted().await;
        self.cluster.start_operator();
        let is_owned = |lease: &Value| {
            lease["metadata"]["ownerReferences"]
                .to_string()
                .contains(&uid)
        };
        let are_owned = async || {
            items(&self.list(LEASES).await["items"])
                .iter()
                .all(is_owned)
        };
        self.cluster
            .until("the installation owns the Leases", are_owned)
            .await;
    }

    async fn wave(&mut self) -> bool {
        let waves = self
            .trials
            .iter_mut()
            .map(|trial| trial.wave(&self.cluster));
        join_all(waves).await.contains(&true)
    }

    /// Waits until the controllers are at rest and `check` finds no problem. Ends the trials whose
    /// problem lasts.
    async fn settle(&mut self, check: impl Fn(&Trial, &Workloads) -> Option<String>) {
        let (began, mut changed_at) = (Instant::now(), Instant::now());
        loop {
            let (listed_at, pods) = (Instant::now(), self.list("/api/v1/pods").await);
            let sides = self.trials.iter_mut().flat_map(|trial| &mut trial.sides);
            let syncs = sides.map(|side| side.sync(&self.cluster, items(&pods["items"])));
            let is_late = began.elapsed() > DIFFERENCE_TIMEOUT;
            let has_changed = join_all(syncs).await.contains(&true);
            let awaits_pods =
                began.elapsed() < CREATE_TIMEOUT && self.trials.iter().any(Trial::awaits_pods);
            if (has_changed || awaits_pods) && !is_late {
                changed_at = Instant::now();
            } else if is_late || listed_at > changed_at + QUIET {
                let workloads = [
                    self.list("/apis/apps/v1/deployments").await,
                    self.list("/apis/evenkeel.dev/v1alpha1/fleets").await,
                ];
                if is_late {
                    self.trials.retain(|trial| {
                        let problem = check(trial, &workloads);
                        if let Some(problem) = &problem {
                            println!("{}\n", trial.describe_failure(problem));
                            self.failures.push(trial.seed);
                        }
                        problem.is_none()
                    });
                }
                if self
                    .trials
                    .iter()
                    .all(|trial| check(trial, &workloads).is_none())
                {
                    return;
                }
            }
            sleep(QUIET / 2).await;
        }
    }
}
