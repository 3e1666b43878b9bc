//! Plays the scheduler, the kubelets, the loss of nodes and the garbage collection of the Lease.

use super::{Message, pod::Pod};
use crate::{simulation::Simulation, test_case::Workers};
use evenkeel::core::{
    ExecutorId, Name,
    observed::{Reporter, Source, WorkReport},
    operator::Mark,
    work::WorkState,
};
use evenkeel_api::labels;
use std::{collections::BTreeMap, sync::Arc};

impl Simulation {
    pub(super) fn run_cluster(&mut self) {
        self.collect_lease();
        self.end_marks();
        let objects = Vec::from_iter(self.world.pods().map(Arc::clone));
        let exists = |pod: &Pod| objects.iter().any(|it| it.metadata.uid == pod.uid);
        self.fleet().pods.retain(|_, pod| exists(pod));
        for object in &objects {
            let metadata = &object.metadata;
            let id = metadata
                .labels
                .get(labels::EXECUTOR)
                .and_then(|it| it.parse().ok());
            let Some(id) = id else { continue };
            if !self.fleet().pods.contains_key(&id) {
                let template = labels::template_hash(&metadata.labels[labels::TEMPLATE]);
                let version = self.version_of(template.expect("a hash"));
                let (now, fleet) = (self.world.now(), self.fleet());
                let mut pod = Pod::new(now, metadata, version, &fleet.plan);
                pod.chosen_at = fleet.early_choices.remove(&id);
                fleet.pods.insert(id, pod);
            }
            if metadata.deletion_timestamp.is_some() {
                let mut owners = metadata.owner_references.iter();
                let is_collected =
                    owners.len() > 0 && !owners.any(|it| self.world.has_owner(&it.uid));
                self.on_pod_deleted(id, is_collected);
            }
            self.run_kubelet(id, &metadata.name);
        }
        self.sync_pod_changes();
    }

    fn collect_lease(&mut self) {
        let fleet = self.fleet.as_ref().expect("a Fleet");
        let mut owners = fleet.lease_owners.iter();
        if owners.len() > 0 && !owners.any(|it| self.world.has_owner(it)) {
            self.note("collected Lease");
            self.delete_fleet_lease();
        }
    }

    pub(super) fn delete_fleet_lease(&mut self) {
        self.fleet().lease_owners.clear();
        if let Some(lease) = self.fleet().lease.take() {
            self.world.delete_owner(&lease);
        }
    }

    /// Uncordons the nodes whose drains have ended, and replaces those that are lost.
    fn end_marks(&mut self) {
        let (now, fleet) = (self.world.now(), self.fleet.as_mut().expect("a Fleet"));
        let marks = std::mem::take(&mut fleet.marks).into_iter();
        let ended: BTreeMap<_, _>;
        (ended, fleet.marks) = marks.partition(|(_, (_, until))| *until <= now);
        for (node, (mark, _)) in ended {
            let pods = fleet
                .pods
                .iter_mut()
                .filter(|(_, it)| it.node.as_ref() == Some(&node));
            for (id, pod) in pods {
                if mark == Mark::Doomed {
                    let _ = self.world.delete_by_force(&id.pod_name(&self.setup.fleet));
                } else if fleet.plan.has_standing_budget {
                    pod.eviction = None;
                }
            }
        }
    }

    fn run_kubelet(&mut self, id: ExecutorId, name: &str) {
        let secret = self.secret_history.references.get(name).cloned();
        let missing_secret = secret.filter(|it| !self.has_secret(it));
        let (now, rng, world) = (self.world.now(), &mut self.rng, &mut self.world);
        let fleet = self.fleet.as_mut().expect("a Fleet");
        let is_free = |host: &u8| fleet.pods.values().all(|pod| pod.address != Some(*host));
        let address = (1..=250).find(is_free).expect("a free address");
        let (plan, pod) = (&fleet.plan, fleet.pods.get_mut(&id).expect("a pod"));
        if pod.is_deleted {
            if !pod.handles_sigterm || !pod.has_task(now) {
                fleet.pods.remove(&id);
                return drop(world.delete_by_force(name));
            }
            pod.programs().for_each(|it| it.is_stopping = true);
        }
        if pod.node.is_none() {
            let nodes = world
                .nodes()
                .keys()
                .filter(|it| !fleet.marks.contains_key(*it));
            let Some(node): Option<Name> = rng.choice(Vec::from_iter(nodes.cloned())) else {
                return;
            };
            pod.node = world
                .api("scheduler")
                .bind(name, &node)
                .is_ok()
                .then_some(node);
        }
        if pod.address.is_none() && missing_secret.is_none() && rng.u8(..4) == 0 {
            pod.start(now, plan, address, rng);
        }
        pod.supervise(now, plan, missing_secret.is_none(), rng);
        if pod.has_task(now) {
            pod.busy_at = now;
        }
        let status = pod.status(missing_secret.as_deref(), plan);
        if status != pod.published {
            pod.published = status.clone();
            let _ = world.api("kubelet").set_status(name, status);
        }
    }

    pub(super) fn run_programs(&mut self) {
        let (now, rng, mut reports) = (self.world.now(), &mut self.rng, Vec::new());
        let fleet = self.fleet.as_mut().expect("a Fleet");
        for (id, pod) in &mut fleet.pods {
            for container in &mut pod.containers {
                for program in &mut container.programs {
                    if fleet.plan.workers == Workers::Probed {
                        program.step_unasked(now, rng);
                    } else if let Some(state) = program.step(now, rng) {
                        let name = program.is_named.then(|| program.serial.to_string());
                        let source =
                            Source::Reporter(Reporter::new(container.name, name.as_deref()));
                        let report = WorkReport::new(*id, state, Some(program.sequence));
                        let report = report.with_source(source).with_load(program.load(now));
                        reports.push(Message::Report(report, pod.uid.clone(), program.serial));
                    }
                }
            }
        }
        let copies = fleet.copies.iter().filter(|_| rng.u8(..8) == 0);
        reports.extend(copies.map(|id| Message::CopyReport(*id, WorkState::Idle)));
        for report in reports {
            self.send_to_peer(report);
        }
    }
}
