//! Plays the scheduler, the kubelets and the workers for the pods of one namespace. It treats the pods
//! of a Deployment and of a Fleet alike, and starts them only when the test asks.

use super::{
    probed::{Server, new_address},
    sequence::{Extras, Quality, Step},
};
use crate::kit::{Cluster, Worker, items, restored, text};
use fastrand::Rng;
use serde_json::{Value, json};
use std::{cmp::Reverse, collections::BTreeMap, net::Ipv4Addr};

/// Returns the image of a template's worker, which encodes its version and its quality.
pub fn image(version: usize, quality: Quality) -> String {
    format!("worker:{version}-{}", quality as usize)
}

#[derive(Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "the faults are independent")]
pub struct Pod {
    object: Value,
    pub version: usize,
    quality: usize,
    pub is_started: bool,
    pub is_deleting: bool,
    is_unready: bool,
    is_lost: bool,
    pub is_on_drained_node: bool,
    address: Option<Ipv4Addr>,
    /// Runs while a probed worker does.
    server: Option<Server>,
    /// The container that has exited, with its exit code.
    exited: Option<(&'static str, i32)>,
    restarts: u32,
    worker: Option<Worker>,
    sequence: u64,
    /// The reply to its latest report, which is empty if it has had no token.
    pub reply: String,
    /// The number of waves until its task ends.
    task: usize,
    /// Whether its process has received `stop`.
    pub is_stopping: bool,
}

impl Pod {
    fn quality(&self) -> Quality {
        Quality::ALL[self.quality]
    }

    pub fn is_working(&self) -> bool {
        let has_exited = self
            .exited
            .is_some_and(|(container, _)| container == "worker");
        let can_run = matches!(self.quality(), Quality::Good | Quality::NeverReady);
        self.is_started && can_run && !has_exited && !self.is_lost && !self.is_deleting
    }

    pub fn is_ready(&self) -> bool {
        let is_healthy = self.quality() == Quality::Good && !self.is_unready;
        self.is_working() && is_healthy && self.exited.is_none()
    }

    fn restarts_containers(&self) -> bool {
        self.object["spec"]["restartPolicy"] == "Always"
    }

    fn status(&self) -> Value {
        let status = |container: &Value| {
            let exit = self.exited.filter(|(name, _)| container["name"] == *name);
            let state = match exit {
                _ if self.quality() == Quality::ImageMissing => {
                    json!({"waiting": {"reason": "ImagePullBackOff"}})
                }
                Some((_, code)) => json!({"terminated": {"exitCode": code, "reason": "Error"}}),
                None => json!({"running": {}}),
            };
            json!({"name": container["name"], "image": container["image"], "imageID": "",
                "ready": self.is_ready(), "restartCount": self.restarts, "state": state})
        };
        let statuses: Vec<_> = items(&self.object["spec"]["containers"])
            .iter()
            .map(status)
            .collect();
        let phase = match self
            .exited
            .filter(|_| statuses.len() == 1 && !self.restarts_containers())
        {
            _ if self.quality() == Quality::ImageMissing => "Pending",
            Some((_, 0)) => "Succeeded",
            Some(_) => "Failed",
            None => "Running",
        };
        let ready = if self.is_ready() { "True" } else { "False" };
        json!({"phase": phase, "podIP": self.address, "containerStatuses": statuses, "conditions": [{"type": "Ready", "status": ready}]})
    }
}

pub struct Nodes {
    pub namespace: String,
    pub pods: BTreeMap<String, Pod>,
    capacity: usize,
    /// The number of nodes that have been drained, which is part of the current node's name.
    drains: u32,
    /// `None` for a Deployment.
    extras: Option<Extras>,
    workers_report: bool,
    /// Decides when workers take tasks, if they do.
    tasks: Option<Rng>,
    /// The pods that were deleted during a task, other than by the test.
    pub interrupted: Vec<String>,
    pub finished_tasks: usize,
}

impl Nodes {
    pub fn new(
        namespace: String,
        extras: Option<Extras>,
        workers_report: bool,
        tasks: Option<Rng>,
    ) -> Self {
        Self {
            namespace,
            pods: BTreeMap::new(),
            capacity: usize::MAX,
            drains: 0,
            extras,
            workers_report,
            tasks,
            interrupted: Vec::new(),
            finished_tasks: 0,
        }
    }

    /// Takes over the namespace's pods from a list, completes their deletion, and lets the workers
    /// report. Returns whether anything has changed.
    pub async fn sync(&mut self, cluster: &Cluster, list: &[Value]) -> bool {
        let own = list
            .iter()
            .filter(|pod| pod["metadata"]["namespace"] == *self.namespace);
        let mut before = std::mem::take(&mut self.pods);
        let (mut has_changed, mut reopened) = (false, Vec::new());
        for object in own {
            let name = text(&object["metadata"]["name"]);
            // A Fleet that has lost its Lease may use a name again.
            let is_same = |it: &Pod| it.object["metadata"]["uid"] == object["metadata"]["uid"];
            let mut pod = before.remove(&name).filter(is_same).unwrap_or_else(|| {
                has_changed = true;
                let image = text(
                    &object["spec"]["containers"]
                        .as_array()
                        .and_then(|it| it.last())
                        .expect("a worker")["image"],
                );
                let (_, tag) = image.split_once(':').expect("a tag");
                let (version, quality) = tag.split_once('-').expect("a version and a quality");
                Pod {
                    object: object.clone(),
                    version: version.parse().expect("a version"),
                    quality: quality.parse().expect("a quality"),
                    ..Pod::default()
                }
            });
            if !object["metadata"]["deletionTimestamp"].is_null() {
                if !pod.is_deleting && pod.task > 0 {
                    self.interrupted.push(name.clone());
                }
                has_changed |= !pod.is_deleting;
                (pod.is_deleting, pod.task) = (true, 0);
                if !pod.is_lost {
                    self.delete(cluster, &name, 0).await;
                }
            }
            // The operator has chosen this worker, which has yet to learn that.
            let is_chosen = object["metadata"]["labels"]["evenkeel.dev/state"] == "draining";
            has_changed |= is_chosen && pod.server.is_some() && !pod.is_stopping;
            reopened.extend((pod.is_ready() && has_reopened_gate(object)).then(|| name.clone()));
            self.pods.insert(name, pod);
        }
        self.publish(cluster, &reopened).await;
        let is_probed = self.extras.is_some_and(|extras| extras.is_probed);
        for pod in self.pods.values_mut() {
            if self.extras.is_some() && pod.worker.is_none() && !pod.is_deleting {
                // A pod cannot start before it has its token.
                pod.worker = cluster.worker(&pod.object).await;
                has_changed |= pod.worker.is_none();
            }
            if is_probed {
                has_changed |= serve(pod).await;
            } else if self.workers_report && pod.is_working() {
                has_changed |= report(cluster, pod).await;
                has_changed |= self.capacity < usize::MAX && pod.is_stopping && pod.task == 0;
            }
        }
        has_changed || !before.is_empty()
    }

    /// Restarts exited containers, starts the pods that fit, and lets time pass for tasks. Returns
    /// whether that has changed anything.
    pub async fn wave(&mut self, cluster: &Cluster) -> bool {
        let mut changed = Vec::new();
        for (name, pod) in &mut self.pods {
            let can_restart = pod.restarts_containers() && pod.quality() != Quality::Crashes;
            if let Some((container, _)) = pod.exited.take_if(|_| can_restart && !pod.is_lost) {
                pod.restarts += 1;
                if container == "worker" {
                    (pod.sequence, pod.is_stopping) = (0, false);
                }
                changed.push(name.clone());
            }
        }
        let room = self.capacity.saturating_sub(self.scheduled());
        let pending = self
            .pods
            .iter_mut()
            .filter(|(_, pod)| !pod.is_started && !pod.is_deleting);
        let mut pending: Vec<_> = pending.collect();
        // Luck must not decide which pod gets the last slot.
        pending.sort_by_key(|(_, pod)| (pod.quality, Reverse(pod.version)));
        let node = format!("{}-{}", self.namespace, self.drains);
        // The token is then valid only from the pod's address, and all reports come from this process.
        let is_bound = (self.extras).is_some_and(|it| it.restricts_secrets() && !it.is_probed);
        for (name, pod) in pending.into_iter().take(room) {
            pod.address = Some(match is_bound {
                true => Ipv4Addr::LOCALHOST,
                false => new_address(),
            });
            pod.is_started = cluster
                .admin
                .bind(&self.namespace, name, &node)
                .await
                .is_ok();
            pod.exited = (pod.quality() == Quality::Crashes).then_some(("worker", 1));
            changed.push(name.clone());
        }
        self.publish(cluster, &changed).await;
        let is_blocking = self.advance_tasks(cluster).await;
        is_blocking || !changed.is_empty()
    }

    /// Returns whether a worker that received `stop` has had a task.
    async fn advance_tasks(&mut self, cluster: &Cluster) -> bool {
        let Some(rng) = &mut self.tasks else {
            return false;
        };
        let mut is_blocking = false;
        for pod in self.pods.values_mut() {
            is_blocking |= pod.is_stopping && pod.task > 0;
            self.finished_tasks += usize::from(pod.task == 1);
            pod.task = pod.task.saturating_sub(1);
            if let Some(server) = &pod.server {
                let mut state = server.state();
                if pod.task == 0 && !state.is_stopping && rng.bool() {
                    pod.task = rng.usize(1..=3);
                }
                state.is_busy = pod.task > 0;
            } else if let Some(worker) = pod
                .worker
                .as_ref()
                .filter(|_| pod.task == 0 && pod.is_working())
                && !self.extras.is_some_and(|extras| extras.is_probed)
                && !pod.is_stopping
                && rng.bool()
            {
                pod.sequence += 1;
                let state = format!("busy&seq={}", pod.sequence);
                if cluster.report(worker, &state).await == "continue" {
                    pod.task = rng.usize(1..=3);
                }
            }
        }
        is_blocking
    }

    /// Lets the idle workers take tasks, as they do while no operator answers.
    pub fn take_tasks_without_permission(&mut self) {
        let Some(rng) = &mut self.tasks else {
            return;
        };
        for pod in self.pods.values_mut() {
            if pod.task == 0 && pod.is_working() && !pod.is_stopping && rng.bool() {
                pod.task = rng.usize(1..=3);
                if let Some(server) = &pod.server {
                    server.state().is_busy = true;
                }
            }
        }
    }

    /// Waits until the garbage collector has deleted the pods, which ends their tasks.
    pub async fn until_collected(&mut self, cluster: &Cluster) {
        self.pods.values_mut().for_each(|pod| pod.task = 0);
        let path = format!("/api/v1/namespaces/{}/pods", self.namespace);
        let is_collected = async || list(cluster, &path).await.is_empty();
        cluster.until("the pods are collected", is_collected).await;
    }

    /// Deletes the objects of the workload in `collection`, and restores them in Velero's order.
    pub async fn restore(&mut self, cluster: &Cluster, collection: String) {
        let path =
            |group: &str, kind: &str| format!("{group}/namespaces/{}/{kind}", self.namespace);
        let collections = [
            path("/api/v1", "secrets"),
            path("/api/v1", "pods"),
            path("/apis/apps/v1", "replicasets"),
            collection,
            path("/apis/coordination.k8s.io/v1", "leases"),
        ];
        let mut backup = Vec::new();
        for collection in &collections {
            backup.push(list(cluster, collection).await);
        }
        let is_empty = async || {
            let mut is_empty = true;
            for index in [3, 4, 2, 1, 0] {
                let options = json!({"gracePeriodSeconds": 0});
                let deleted = cluster.admin.delete(&collections[index], &options).await;
                is_empty &= deleted.is_ok_and(|it| items(&it["items"]).is_empty());
            }
            is_empty
        };
        cluster.until("the objects are lost", is_empty).await;
        for (collection, objects) in collections.iter().zip(backup) {
            for object in objects {
                // A controller may have been faster.
                let result = cluster.admin.post(collection, &restored(&object)).await;
                assert!(
                    result.as_ref().err().is_none_or(|it| it.code == 409),
                    "{result:?}"
                );
            }
        }
        self.pods.clear();
    }

    /// Applies a step's effect on the pods. It hits the Ready pods with the oldest templates.
    pub async fn apply(&mut self, cluster: &Cluster, step: Step) {
        for (name, _) in self.pods.iter().filter(|(_, pod)| pod.is_lost) {
            self.delete(cluster, name, 30).await;
        }
        let scheduled = self.scheduled();
        let mut ready: Vec<_> = self
            .pods
            .iter_mut()
            .filter(|(_, pod)| pod.is_ready() && !pod.is_stopping)
            .collect();
        ready.sort_by_key(|(_, pod)| pod.version);
        let count = match step {
            Step::Crash { .. } | Step::Unready => 1,
            Step::Delete(count) | Step::LoseNode(count) => count,
            _ => 0,
        };
        let mut hit = Vec::new();
        for (name, pod) in ready.into_iter().take(count) {
            let has_sidecar = items(&pod.object["spec"]["containers"]).len() > 1;
            match step {
                Step::Crash {
                    worker: false,
                    exit_code,
                } if has_sidecar => pod.exited = Some(("sidecar", exit_code)),
                Step::Crash { exit_code, .. } => {
                    (pod.exited, pod.task) = (Some(("worker", exit_code)), 0)
                }
                Step::Unready => pod.is_unready = true,
                Step::LoseNode(_) => (pod.is_lost, pod.task) = (true, 0),
                _ => pod.task = 0,
            }
            hit.push(name.clone());
        }
        match step {
            Step::Delete(_) => {
                for name in hit.drain(..) {
                    self.delete(cluster, &name, 30).await;
                }
            }
            Step::DrainNode => self.drain_node(cluster).await,
            Step::FillNodes(room) => self.capacity = scheduled + room,
            Step::Heal | Step::Reapply(_) => {
                self.capacity = usize::MAX;
                for (name, pod) in &mut self.pods {
                    (pod.is_deleting, pod.is_lost) = (pod.is_deleting || pod.is_lost, false);
                    hit.extend(std::mem::take(&mut pod.is_unready).then(|| name.clone()));
                }
            }
            _ => {}
        }
        self.publish(cluster, &hit).await;
    }

    async fn drain_node(&mut self, cluster: &Cluster) {
        let name = format!("{}-{}", self.namespace, self.drains);
        let node = json!({"metadata": {"name": name}, "spec": {"unschedulable": true}});
        cluster
            .admin
            .post("/api/v1/nodes", &node)
            .await
            .expect("a node");
        self.drains += 1;
        let is_protected = self.extras.is_some_and(|extras| extras.survives_drains);
        let mut evicted = Vec::new();
        for (name, pod) in self.pods.iter_mut().filter(|(_, pod)| pod.is_started) {
            pod.is_on_drained_node = true;
            if !is_protected {
                pod.task = 0;
                evicted.push(name.clone());
            }
        }
        for name in evicted {
            self.delete(cluster, &name, 30).await;
        }
    }

    fn scheduled(&self) -> usize {
        let pods = self.pods.values();
        pods.filter(|pod| pod.is_started && !pod.is_deleting && !pod.is_lost)
            .count()
    }

    /// Writes the status of these pods. A pod may have been deleted since the list.
    async fn publish(&self, cluster: &Cluster, names: &[String]) {
        for name in names {
            let status = self.pods[name].status();
            let _ = cluster
                .admin
                .patch_status(&self.namespace, name, status)
                .await;
        }
    }

    async fn delete(&self, cluster: &Cluster, name: &str, grace: u32) {
        let path = format!("/api/v1/namespaces/{}/pods/{name}", self.namespace);
        let _ = cluster
            .admin
            .delete(&path, &json!({"gracePeriodSeconds": grace}))
            .await;
    }
}

/// Returns whether a kubelet would make the pod Ready again, because its gate has been reopened.
fn has_reopened_gate(pod: &Value) -> bool {
    let has = |reason: &str| {
        (items(&pod["status"]["conditions"]).iter()).any(|it| it["reason"] == reason)
    };
    has("TakesTasks") && has("ReadinessGatesNotReady")
}

/// Returns the objects of a collection that are not being deleted.
async fn list(cluster: &Cluster, collection: &str) -> Vec<Value> {
    let list = cluster.admin.get(collection).await.expect("a list");
    let mut objects = items(&list["items"]).to_vec();
    objects.retain(|it| it["metadata"]["deletionTimestamp"].is_null());
    objects
}

/// Runs the server of a probed worker. Returns whether the operator's next request is due to change
/// something.
async fn serve(pod: &mut Pod) -> bool {
    let Some(address) = pod.address.filter(|_| pod.is_working()) else {
        pod.server = None;
        return false;
    };
    let server = match pod.server.take() {
        Some(server) => server,
        None => Server::start(address).await,
    };
    let mut state = pod.server.insert(server).state();
    (pod.is_stopping, state.is_busy) = (state.is_stopping, pod.task > 0);
    !state.was_polled || state.is_stopping && pod.task == 0
}

/// Sends the report of a Fleet's worker. Returns whether it has just received `stop`, or has to wait.
async fn report(cluster: &Cluster, pod: &mut Pod) -> bool {
    let Some(worker) = &pod.worker else {
        return true;
    };
    let state = match (pod.task, pod.is_stopping) {
        (0, true) => "drained",
        (0, false) => "idle",
        _ => "busy",
    };
    pod.sequence += 1;
    pod.reply = cluster
        .report(worker, &format!("{state}&seq={}", pod.sequence))
        .await;
    match &*pod.reply {
        "stop" => !std::mem::replace(&mut pod.is_stopping, true),
        reply => reply != "continue" && !pod.is_stopping,
    }
}
