//! One sequence, applied to a Deployment, to a Fleet with idle workers, and to one with busy workers.

use super::{
    nodes::{Nodes, Pod, image},
    probed::PORT,
    sequence::{Incident, Quality, Sequence, Step},
};
use crate::{
    kit::{Cluster, condition, fleets, items},
    restrictions::limit_secrets,
};
use evenkeel_tests::compliant::{self, NAME_LABEL};
use fastrand::Rng;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// Both controllers report a stalled rollout after this many seconds.
const PROGRESS_SECONDS: u32 = 3;
/// How long a move waits for room before `maxUnavailable` more workers leave (MOVE).
const MOVE_TIMEOUT: Duration = Duration::from_secs(30);

pub struct Trial {
    pub seed: u64,
    sequence: Sequence,
    replicas: u64,
    /// The version and the quality of each template that was applied, the current one last.
    releases: Vec<(usize, Quality)>,
    /// The Deployment's pods, the idle Fleet's, and the busy Fleet's.
    pub sides: [Nodes; 3],
    /// How many more waves the current step has, if they are limited.
    waves: Option<usize>,
    /// Whether the Fleet may finish its rollout later, because it was scaled out in the meantime. It
    /// starts the additional workers from the previous template, since the new one may yet fail.
    may_lag: bool,
    /// Whether the Fleet was restored during its rollout, and so lacks the previous template.
    lacks_previous_template: bool,
    /// When the Fleet began to move its workers off a drained node, if it is still lagging.
    moving_since: Option<Instant>,
    /// The states so far, for the message of a failure.
    log: Vec<String>,
}

fn count(nodes: &Nodes, is_counted: impl Fn(&Pod) -> bool) -> u64 {
    nodes.pods.values().filter(|pod| is_counted(pod)).count() as u64
}

impl Trial {
    pub async fn start(cluster: &Cluster, seed: u64, length: usize) -> Self {
        let sequence = Sequence::new(seed, length);
        let extras = Some(sequence.extras);
        let trial = Self {
            sides: [
                Nodes::new(format!("deployment-{seed}"), None, false, None),
                Nodes::new(
                    format!("idle-{seed}"),
                    extras,
                    sequence.workers_report,
                    None,
                ),
                Nodes::new(
                    format!("busy-{seed}"),
                    extras,
                    true,
                    Some(Rng::with_seed(seed)),
                ),
            ],
            replicas: sequence.replicas,
            releases: vec![(0, Quality::Good)],
            waves: None,
            may_lag: false,
            lacks_previous_template: false,
            moving_since: None,
            log: Vec::new(),
            sequence,
            seed,
        };
        for (side, (collection, object)) in trial.sides.iter().zip(trial.objects()) {
            cluster.admin.create_namespace(&side.namespace).await;
            if let Some(policy) = trial.sequence.extras.policy {
                policy.apply_to(cluster, &side.namespace).await;
            }
            if let Some(count) = trial.sequence.extras.secret_quota {
                limit_secrets(cluster, &side.namespace, count).await;
            }
            cluster
                .admin
                .post(&collection, &object)
                .await
                .expect("the workload is valid");
        }
        trial
    }

    fn release(&self) -> (usize, Quality) {
        *self.releases.last().expect("there is a release")
    }

    fn is_rolling(&self, side: &Nodes) -> bool {
        count(side, |pod| {
            pod.version != self.release().0 && !pod.is_deleting
        }) > 0
    }

    /// Returns whether the idle Fleet has yet to create pods that the Deployment has.
    pub fn awaits_pods(&self) -> bool {
        let wanted = |side: &Nodes| count(side, |pod| !pod.is_deleting).min(self.replicas);
        wanted(&self.sides[1]) < wanted(&self.sides[0])
    }

    /// Returns the collection and the object of each side.
    fn objects(&self) -> [(String, Value); 3] {
        let (version, quality) = self.release();
        let mut containers = vec![compliant::container("worker", &image(version, quality))];
        if self.sequence.has_sidecar {
            containers.insert(0, compliant::container("sidecar", "sidecar:1"));
        }
        let labels = json!({"app": "w", NAME_LABEL: "w"});
        let template = json!({"metadata": {"labels": labels}, "spec": {"containers": containers}});
        let mut limits = json!({"maxSurge": self.sequence.max_surge, "maxUnavailable": self.sequence.max_unavailable});
        let deployment = json!({"metadata": {"name": "w"}, "spec": {
            "replicas": self.replicas, "template": template, "selector": {"matchLabels": labels},
            "strategy": {"rollingUpdate": limits}, "progressDeadlineSeconds": PROGRESS_SECONDS,
        }});
        limits["progressTimeout"] = format!("{PROGRESS_SECONDS}s").into();
        let extras = self.sequence.extras;
        let probe = extras
            .is_probed
            .then(|| json!({"port": *PORT, "drain": {"path": "/drain"}}));
        let identity = extras.restricts_secrets().then_some("PodAddress");
        let fleet = json!({"apiVersion": "evenkeel.dev/v1alpha1", "kind": "Fleet", "metadata": {"name": "w", "labels": labels},
            "spec": {"replicas": self.replicas, "template": template, "roll": limits, "probe": probe,
                "workerIdentity": identity, "surviveDrains": extras.survives_drains}});
        let [first, idle, busy] = &self.sides;
        [
            (
                format!("/apis/apps/v1/namespaces/{}/deployments", first.namespace),
                deployment,
            ),
            (fleets(&idle.namespace), fleet.clone()),
            (fleets(&busy.namespace), fleet),
        ]
    }

    pub async fn apply(&mut self, cluster: &Cluster, index: usize, incident: Option<Incident>) {
        let (step, waves) = self.sequence.steps[index];
        self.waves = waves;
        self.log.push(format!(
            "{step:?}, waves: {waves:?}, operator: {incident:?}"
        ));
        if incident.is_some() {
            self.sides[2].take_tasks_without_permission();
        }
        match step {
            Step::Scale(replicas) => {
                self.may_lag |= replicas > self.replicas && self.is_rolling(&self.sides[1]);
                self.replicas = replicas;
            }
            // The Deployment's pods are all replaced at once, and the Fleet's within `maxSurge`.
            Step::DrainNode if self.sequence.extras.survives_drains => {
                self.may_lag = true;
                self.moving_since.get_or_insert_with(Instant::now);
            }
            Step::Reapply(_) => self.may_lag |= self.is_rolling(&self.sides[1]),
            Step::Restore => self.lacks_previous_template |= self.is_rolling(&self.sides[1]),
            Step::Release(quality) => self.releases.push((index, quality)),
            Step::Rollback if self.releases.len() > 1 => drop(self.releases.pop()),
            _ => {}
        }
        for (collection, object) in self.objects() {
            let spec = json!({"spec": {"replicas": self.replicas, "template": object["spec"]["template"]}});
            cluster
                .admin
                .merge(&format!("{collection}/w"), &spec)
                .await
                .expect("the edit is valid");
        }
        let objects = self.objects();
        for (side, (collection, object)) in self.sides.iter_mut().zip(objects) {
            side.apply(cluster, step).await;
            match step {
                Step::Reapply(pause) => {
                    let path = format!("{collection}/w");
                    cluster
                        .admin
                        .delete(&path, &json!({}))
                        .await
                        .expect("a workload");
                    if object["kind"] != "Fleet" || incident == Some(Incident::Uninstall) {
                        side.until_collected(cluster).await;
                    } else {
                        tokio::time::sleep(Duration::from_millis(pause)).await;
                    }
                    cluster
                        .admin
                        .post(&collection, &object)
                        .await
                        .expect("the name is free");
                }
                Step::Restore => side.restore(cluster, collection).await,
                _ => {}
            }
        }
    }

    /// Lets the kubelets act once, unless the step is over. Returns whether anything has changed.
    pub async fn wave(&mut self, cluster: &Cluster) -> bool {
        let state = self.describe_pods();
        if self.log.last() != Some(&state) {
            self.log.push(state);
        }
        if self.waves == Some(0) {
            return false;
        }
        self.waves = self.waves.map(|waves| waves - 1);
        let mut has_changed = false;
        for side in &mut self.sides {
            has_changed |= side.wave(cluster).await;
        }
        // The Fleet must have caught up once nothing changes any more.
        let waits_for_room = count(&self.sides[1], |pod| pod.is_on_drained_node) > 0
            && count(&self.sides[1], |pod| !pod.is_started) > 0;
        let is_due = !has_changed && !waits_for_room && !self.is_rolling(&self.sides[0]);
        let is_moving = self.moving_since.is_some();
        self.may_lag &= !is_due && (is_moving || self.is_rolling(&self.sides[1]));
        self.lacks_previous_template &= !is_due;
        self.moving_since = self.moving_since.filter(|_| self.may_lag);
        has_changed
    }

    /// Returns how the pods of the idle Fleet are worse than the Deployment's, or which task was
    /// interrupted.
    pub fn compare_pods(&self) -> Option<String> {
        let ([deployment, fleet, busy], version) = (&self.sides, self.release().0);
        if let Some(pod) = busy.interrupted.first() {
            return Some(format!("{pod} was deleted during a task"));
        }
        let is_serving = |pod: &Pod| pod.is_ready() && !pod.is_stopping;
        let both = |is_counted: &dyn Fn(&Pod) -> bool| {
            [deployment, fleet].map(|side| count(side, is_counted).min(self.replicas))
        };
        let ready = both(&is_serving);
        let updated = both(&|pod| is_serving(pod) && pod.version == version);
        // A Fleet that is still rolling out may use `maxUnavailable`, as the Deployment has before.
        let mut min_available = self.sequence.min_available(self.replicas);
        let has_waited = (self.moving_since).is_some_and(|at| at.elapsed() >= MOVE_TIMEOUT);
        if has_waited && count(fleet, |pod| !pod.is_started && !pod.is_deleting) > 0 {
            min_available = min_available.saturating_sub(self.replicas - min_available);
        }
        let mut needed = match self.may_lag {
            true => ready[0].min(min_available),
            false => ready[0],
        };
        if self.lacks_previous_template {
            needed = needed.min(count(fleet, Pod::is_ready));
        }
        let is_outdated = |pod: &Pod| pod.version != version && !pod.is_deleting;
        let is_rolled_out = updated[0] == self.replicas && !self.is_rolling(deployment);
        let still_work = count(fleet, |pod| {
            is_outdated(pod) && pod.is_working() && !pod.is_stopping
        });
        let problem = if ready[1] < needed {
            "has fewer Ready pods"
        } else if is_rolled_out && !self.may_lag && (updated[1] < updated[0] || still_work > 0) {
            "reaches the new template later"
        } else {
            return None;
        };
        Some(format!("the Fleet {problem}"))
    }

    /// Returns how the status of the idle Fleet is more optimistic than its pods or than the status of
    /// the Deployment.
    pub fn compare_status(&self, deployments: &[Value], fleets: &[Value]) -> Option<String> {
        let find = |list: &[Value], side: &Nodes| {
            let found = list
                .iter()
                .find(|it| it["metadata"]["namespace"] == *side.namespace);
            found.cloned().expect("the workload exists")
        };
        let (deployment, fleet) = (
            find(deployments, &self.sides[0]),
            find(fleets, &self.sides[1]),
        );
        let version = self.release().0;
        let updated = count(&self.sides[1], |pod| {
            pod.is_ready() && pod.version == version
        });
        // A worker that has been asked to stop no longer counts for the Fleet.
        let staying = count(&self.sides[1], |pod| {
            pod.is_ready() && pod.version == version && !pod.is_stopping
        });
        // A worker that does not run cannot show whether it has been chosen.
        let is_outdated =
            |pod: &Pod| pod.version != version && !pod.is_deleting && !pod.is_stopping;
        let may_take_tasks = count(&self.sides[1], is_outdated) > 0;
        let takes_tasks = count(&self.sides[1], |pod| is_outdated(pod) && pod.is_working()) > 0;
        let mut conditions = items(&deployment["status"]["conditions"]).iter();
        let is_stalled = conditions.any(|it| it["reason"] == "ProgressDeadlineExceeded");
        let is_ready = condition(&fleet, "Ready").is_some();
        let problem = if fleet["status"]["observedGeneration"] != fleet["metadata"]["generation"] {
            "does not describe the latest spec"
        } else if fleet["status"]["readyReplicas"].as_u64()
            > Some(count(&self.sides[1], Pod::is_ready))
        {
            "counts pods that are not Ready"
        } else if is_ready && (updated < self.replicas || takes_tasks) {
            "is Ready too early"
        } else if !is_ready && staying >= self.replicas && !may_take_tasks {
            "is not Ready, although its pods are"
        } else if is_stalled && !is_ready && condition(&fleet, "Stalled").is_none() {
            "is not Stalled, although the Deployment's is"
        } else {
            return None;
        };
        Some(format!(
            "the Fleet's status {problem}: {}, last replies: {:?}",
            fleet["status"]["conditions"],
            Vec::from_iter(
                self.sides[1]
                    .pods
                    .iter()
                    .map(|(name, pod)| (name, &pod.reply))
            )
        ))
    }

    /// Returns which side does not have exactly the pods that it should have after the last step.
    pub fn check_end(&self) -> Option<String> {
        let is_wanted = |pod: &Pod| {
            pod.is_ready() && pod.version == self.release().0 && !pod.is_on_drained_node
        };
        let side = self
            .sides
            .iter()
            .find(|side| [count(side, is_wanted), count(side, |_| true)] != [self.replicas; 2]);
        side.map(|side| format!("{} has not converged", side.namespace))
    }

    /// Lists each pod's version with its state: Ready, unready, pending, stopping or deleting.
    fn describe_pods(&self) -> String {
        let describe = |pod: &Pod| {
            let state = match pod {
                _ if pod.is_deleting => 'd',
                _ if pod.is_stopping => 's',
                _ if pod.is_ready() => 'R',
                _ if pod.is_started => 'u',
                _ => 'p',
            };
            format!("{}{state}", pod.version)
        };
        let sides = self.sides.each_ref().map(|side| {
            let mut pods: Vec<_> = side.pods.values().map(describe).collect();
            pods.sort();
            pods.join(" ")
        });
        format!("    {}", sides.join(" | "))
    }

    pub fn describe_failure(&self, problem: &str) -> String {
        let Sequence {
            replicas,
            max_surge,
            max_unavailable,
            has_sidecar,
            workers_report,
            extras,
            ..
        } = &self.sequence;
        format!(
            "seed {}: {problem}\n{replicas} replicas, maxSurge {max_surge}, maxUnavailable {max_unavailable}, \
             sidecar: {has_sidecar}, reports: {workers_report}, {extras:?}\n    Deployment | idle Fleet | busy Fleet\n{}\n{}",
            self.seed,
            self.log.join("\n"),
            self.describe_pods()
        )
    }
}
