//! Applies the faults of a Fleet and its administrator's actions, and ends them.

use crate::{
    cluster_fault::ClusterFault,
    simulation::Simulation,
    test_case::{Event, FleetFault, Quality, RELEASES, SIDECAR, SpecChange, Workers},
};
use evenkeel::{
    core::{Name, Span, Time, Uid, observed::Reporter, operator::Mark},
    fake::{self, Kind},
};
use evenkeel_api::labels;

const SPOT_NOTICE: Span = Span::seconds(120);
/// How long after its end a fault of the API server can still delay the operator.
const RECOVERY_TIME: Span = Span::seconds(150);

fn nth<T>(items: impl IntoIterator<Item = T>, index: usize) -> Option<T> {
    let mut items = Vec::from_iter(items);
    Some(items.swap_remove(index.checked_rem(items.len())?))
}

impl Simulation {
    /// Returns `false` if another module has to apply the event.
    pub(in crate::simulation) fn apply_fleet_event(&mut self, event: &Event) -> bool {
        let (now, Some(fleet)) = (self.world.now(), &mut self.fleet) else {
            return matches!(event, Event::Fleet(_));
        };
        match event {
            Event::Fleet(fault) => self.apply_fleet_fault(*fault),
            // A deleted Fleet cannot be edited.
            Event::Wish(_) => return fleet.uid.is_none(),
            Event::Crash { .. } | Event::SecondController | Event::Pod { .. } => return false,
            _ => {
                let until = now.after(event.lasts()).after(RECOVERY_TIME);
                fleet.disturbed_until = fleet.disturbed_until.max(until);
                return false;
            }
        }
        true
    }

    fn apply_fleet_fault(&mut self, fault: FleetFault) {
        let now = self.world.now();
        match fault {
            FleetFault::ContainerCrash {
                container,
                is_lasting,
            } => self.crash_container(container, is_lasting),
            FleetFault::Reboot(node) => self.reboot(node),
            FleetFault::RecycledProgram(index) => {
                let fleet = self.fleet();
                let programs = fleet.pods.values_mut().flat_map(|it| it.programs());
                if let Some(program) = nth(programs, index)
                    && fleet.plan.workers == (Workers::Pool { respawns: true })
                {
                    program.is_stopping = true;
                    self.note("recycled program");
                }
            }
            FleetFault::Partition(lasts) => self.fleet().partitioned_until = now.after(lasts),
            FleetFault::Drain(node, lasts) => self.mark_node(node, Mark::Draining, lasts),
            FleetFault::SpotNotice(node) => self.mark_node(node, Mark::Doomed, SPOT_NOTICE),
            FleetFault::Descheduler => self.run_descheduler(),
            FleetFault::Copy(index) => {
                let fleet = self.fleet();
                let has_reports = fleet.plan.workers != Workers::Probed;
                fleet
                    .copies
                    .extend(nth(fleet.pods.keys(), index).filter(|_| has_reports));
            }
            FleetFault::Restore => self.restore(),
            FleetFault::Delete => {
                if let Some(uid) = self.fleet().uid.take() {
                    self.fleet().replicas = self.desired.groups[&self.group()].target;
                    self.world.delete_owner(&uid);
                    self.scale(0);
                }
            }
            FleetFault::Apply => self.apply_again(),
            FleetFault::Uninstall { back, moves } => {
                self.stop_all_processes();
                let fleet = self.fleet();
                (fleet.budget, fleet.is_lease_stale) = (None, true);
                fleet.moves += u64::from(moves);
                if let Some(installation) = fleet.installation.take() {
                    self.world.delete_owner(&installation);
                }
                self.schedule_start(back, moves);
            }
        }
    }

    fn stop_all_processes(&mut self) {
        for process in std::mem::take(&mut self.processes) {
            self.clean_up_process(&process);
        }
    }

    fn scale(&mut self, target: u64) {
        let group = self.group();
        self.apply_spec_change(&SpecChange::Target { group, target });
    }

    /// A new Fleet has a new controller, and inherits only what the Lease has.
    fn apply_again(&mut self) {
        let fleet = self.fleet.as_mut().expect("a Fleet");
        if fleet.uid.is_some() {
            return;
        }
        fleet.uid = Some(fleet.create_object("fleet", &mut self.world));
        if fleet.lease.is_none() {
            fleet.stored = Default::default();
        }
        let (replicas, was_running) = (fleet.replicas, !self.processes.is_empty());
        self.stop_all_processes();
        self.scale(replicas);
        if was_running {
            self.start_process(false);
        }
    }

    fn node(&self, index: usize) -> Option<Name> {
        nth(self.world.nodes().keys().cloned(), index)
    }

    fn mark_node(&mut self, index: usize, mark: Mark, lasts: Span) {
        let (now, node) = (self.world.now(), self.node(index));
        let fleet = self.fleet();
        let Some(node) = node.filter(|it| fleet.marks.get(it).is_none_or(|it| it.0 < mark)) else {
            return;
        };
        for pod in fleet
            .pods
            .values_mut()
            .filter(|it| it.node.as_ref() == Some(&node))
        {
            pod.eviction.get_or_insert((now, now));
            pod.was_on_marked_node = true;
            pod.doomed_at = (mark == Mark::Doomed).then_some(now);
        }
        fleet.marks.insert(node, (mark, now.after(lasts)));
    }

    fn crash_container(&mut self, index: usize, is_lasting: bool) {
        let now = self.world.now();
        // If a probe hangs and the sidecar is down, a hung worker and a busy one look the same.
        let pods = self
            .fleet()
            .pods
            .values_mut()
            .filter(|it| it.quality != Quality::NeverReady);
        let Some(container) = nth(pods.flat_map(|it| &mut it.containers), index) else {
            return;
        };
        container.exit(now, 1);
        container.is_broken |= is_lasting;
        let situation = match (container.name == SIDECAR, is_lasting) {
            (true, _) => "sidecar crash",
            (false, true) => "crash loop",
            (false, false) => "worker crash",
        };
        self.note(situation);
    }

    fn reboot(&mut self, index: usize) {
        let (now, node) = (self.world.now(), self.node(index));
        let pods = self.fleet().pods.values_mut();
        let mut pods = Vec::from_iter(pods.filter(|it| it.node == node && it.address.is_some()));
        let addresses = Vec::from_iter(pods.iter().map(|pod| pod.address));
        for (index, pod) in pods.iter_mut().enumerate() {
            pod.address = addresses[(index + 1) % addresses.len()];
            pod.containers.iter_mut().for_each(|it| it.exit(now, 255));
        }
    }

    /// A real restore also loses the operator's memory, so the operator starts again.
    fn restore(&mut self) {
        if self.fleet().uid.is_none() {
            return;
        }
        self.stop_all_processes();
        self.schedule_start(Span::seconds(1), false);
        self.world.drop_owners();
        for secret in Vec::from_iter(self.world.objects(Kind::Secrets).cloned()) {
            let owners =
                Vec::from_iter(secret.owner_references.iter().map(|it| Uid::from(&*it.uid)));
            self.world
                .change_owners(Kind::Secrets, &secret.name, &[], &owners);
        }
        let record = format!(
            "{}{}",
            labels::REPORTER_PREFIX,
            Reporter::new("first", Some("restored"))
        );
        let annotations = [
            (&*record, "0"),
            (labels::HAS_REPORTERS, "true"),
            (labels::RECORDED_FOR, "another"),
        ];
        let patch = fake::Patch {
            annotations: annotations
                .map(|(key, value)| (key.to_owned(), Some(value.to_owned())))
                .into(),
            ..fake::Patch::default()
        };
        let fleet = self.fleet.as_ref().expect("a Fleet");
        let has_pools = matches!(fleet.plan.workers, Workers::Pool { .. });
        for (id, _) in fleet
            .pods
            .iter()
            .filter(|(_, it)| has_pools && it.quality == Quality::Good && it.address.is_none())
        {
            let _ = self
                .world
                .api("restore")
                .patch(&id.pod_name(&self.setup.fleet), &patch);
        }
    }

    /// Ends the faults, and makes the last edit. A proxy works again too, because it hides whether
    /// its worker has a task. Crash loops and hung releases stay.
    pub(in crate::simulation) fn heal_fleet(&mut self) {
        // Healing has started the fake cluster's scheduler, which knows no marks.
        (self.injector).start(&mut self.world, &ClusterFault::Unschedulable);
        self.apply_again();
        let (now, fleet) = (self.world.now(), self.fleet());
        (fleet.healed_at, fleet.partitioned_until) = (Some(now), Time(0));
        fleet.disturbed_until = fleet.disturbed_until.min(now.after(RECOVERY_TIME));
        fleet.copies.clear();
        let containers = fleet.pods.values_mut().flat_map(|it| &mut it.containers);
        for proxy in containers.filter(|it| fleet.plan.has_proxy && it.name == SIDECAR) {
            proxy.is_broken = false;
        }
        if fleet.plan.ends_empty {
            return self.scale(0);
        }
        let (group, version) = (self.group(), RELEASES as u32 - 1);
        self.apply_spec_change(&SpecChange::Template { group, version });
    }
}
