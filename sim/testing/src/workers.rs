//! Starts, signals, freezes and kills the workers' processes, as their kubelets and the faults demand.

use crate::{
    Pod,
    hosts::{DRIVER, links::HostFaults},
    outcome::Exit,
    state::State,
};
use evenkeel::{Span, Time};
use std::collections::{BTreeMap, BTreeSet};

/// The grace period that a kubelet gives a container whose pod no longer exists.
const ORPHAN_GRACE: Span = Span::seconds(2);

#[derive(Default)]
pub(crate) struct Workers {
    /// The workers whose containers their kubelets still run, by the UID of their pod.
    all: BTreeMap<String, Worker>,
    /// The hosts of the workers that have died with their machine.
    dead_hosts: BTreeSet<String>,
}

struct Worker {
    pod: Pod,
    host: String,
    node: String,
    /// The exit code of a worker that has returned, until its kubelet can report it.
    exit_code: Option<i32>,
    /// When the worker is killed, if its pod no longer exists.
    kill_at: Option<Time>,
}

/// The changes to the hosts, which apply in the order of the fields.
#[derive(Default)]
pub(crate) struct Changes {
    /// The new workers, each with the UID of its pod and its host.
    pub started: Vec<(String, String, Pod)>,
    pub faults: HostFaults,
    pub powered_off: Vec<String>,
    pub killed: Vec<String>,
}

impl Workers {
    pub fn on_host(&self, host: &str) -> Option<&Pod> {
        let mut workers = self.all.values();
        workers.find(|it| it.host == host).map(|it| &it.pod)
    }

    /// Notifies the workers that take part in a reset of the host's connections.
    pub fn reset_connections(&self, host: &str) {
        let victims = self
            .all
            .values()
            .filter(|it| host == DRIVER || it.host == host);
        victims.for_each(|it| it.pod.reset_connection());
    }

    /// Records that a worker has returned, and returns its host.
    pub fn on_exit(&mut self, state: &mut State, uid: &str, exit: Exit) -> Option<String> {
        let worker = self.all.get_mut(uid)?;
        state.record_worker(&worker.pod, &exit.to_string());
        worker.exit_code = Some(exit.code);
        state.pods_changed = true;
        Some(worker.host.clone())
    }

    /// Compares the workers with their containers.
    pub fn sync(&mut self, state: &mut State) -> Changes {
        let mut changes = Changes::default();
        self.all.retain(|uid, worker| {
            let remains = worker.sync(uid, state, &mut changes);
            if !remains {
                let fleet = worker.pod.fleet().into();
                state.of(&fleet).checks.duties.forget(worker.pod.id());
                state.silences.frozen_hosts.remove(&worker.host);
            }
            remains
        });
        self.dead_hosts.extend(changes.powered_off.iter().cloned());
        for pod in Vec::from_iter(state.world.pods().cloned()) {
            let uid = &pod.metadata.uid;
            if self.all.contains_key(uid) {
            } else if state.world.is_main_running(&pod) {
                let manifest = state.manifests.get(uid);
                let Some(worker) = manifest.and_then(|it| Pod::new(&pod, it)) else {
                    continue;
                };
                state.record_worker(&worker, "starts");
                let host = worker.host().to_owned();
                (changes.started).push((uid.clone(), host.clone(), worker.clone()));
                let mut worker = Worker {
                    pod: worker,
                    host,
                    node: pod.spec.node_name.clone().unwrap_or_default(),
                    exit_code: None,
                    kill_at: None,
                };
                worker.sync(uid, state, &mut changes);
                self.all.insert(uid.clone(), worker);
            } else if pod.metadata.deletion_timestamp.is_some() {
                state.world.finish_termination(&pod.metadata.name);
            }
        }
        state.publish_changes();
        let faults = &mut changes.faults;
        faults.frozen.extend(self.dead_hosts.iter().cloned());
        (faults.frozen).extend(state.silences.frozen_hosts.iter().cloned());
        faults.cuts.extend(state.silences.cuts.values().cloned());
        (faults.full_disks).extend(state.silences.full_disks.keys().cloned());
        let paused_driver = state.is_driver_paused().then(|| DRIVER.to_owned());
        faults.frozen.extend(paused_driver);
        let victims = BTreeSet::from_iter(faults.victims());
        // A frozen driver cannot talk to a worker that has recovered.
        let now = state.end_of("pause").unwrap_or(state.now());
        for worker in self.all.values() {
            let is_able = worker.exit_code.is_none() && !victims.contains(&worker.host);
            let fleet = worker.pod.fleet().into();
            let duties = &mut state.of(&fleet).checks.duties;
            duties.set_able(now, worker.pod.id(), is_able);
        }
        changes
    }
}

impl Worker {
    /// Does what the worker's kubelet would, and returns whether that still runs its container.
    fn sync(&mut self, uid: &str, state: &mut State, changes: &mut Changes) -> bool {
        if state.silences.dead_nodes.contains(&self.node) {
            state.record_worker(&self.pod, "dies with its node, and closes no connection");
            changes.powered_off.push(self.host.clone());
            return false;
        }
        let node = state.world.nodes().get(&*self.node);
        if node.is_none_or(|node| node.silent) {
            // A node that the test itself has taken down may still return.
            if !state.silences.unreachable_nodes.contains(&self.node) {
                changes.faults.frozen.insert(self.host.clone());
            }
            return true;
        }
        let pod = state.world.pod(self.pod.name());
        let pod = pod.filter(|pod| pod.metadata.uid == uid);
        let is_running = pod.is_some_and(|pod| state.world.is_main_running(pod));
        let is_deleted = pod.is_none_or(|pod| pod.metadata.deletion_timestamp.is_some());
        if let Some(code) = self.exit_code {
            if is_running {
                drop(state.world.kill_container(self.pod.name(), code, None));
            }
            return false;
        }
        if state.orphans.remove(uid) {
            let at = *self.kill_at.insert(state.now().after(ORPHAN_GRACE));
            state.set_timer(at, |state| state.pods_changed = true);
        }
        if !is_running && self.kill_at.is_none_or(|at| at <= state.now()) {
            state.record_worker(&self.pod, "is killed");
            changes.killed.push(self.host.clone());
            return false;
        }
        if is_deleted && !self.pod.is_terminating() {
            state.record_worker(&self.pod, "receives SIGTERM");
            self.pod.send_sigterm();
        }
        true
    }
}
