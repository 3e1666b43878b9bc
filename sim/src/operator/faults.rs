//! Injects the edits of a Fleet's users, and the faults of its cluster.

use super::{
    instance::Message,
    plan::{FLEET, Quality, SIDECAR, Workers},
    simulation::Simulation,
};
use evenkeel::{
    core::{Span, Time, output::Why},
    port::Request,
};

/// The mean number of ticks between two faults.
const MEAN_INTERVAL: u32 = 24;

/// Until when each lasting fault applies.
#[derive(Debug, Default)]
pub(super) struct Outages {
    pub operator: Time,
    pub failing_writes: Time,
    pub slow_writes: Time,
    pub stalled_watch: Time,
    /// Between the operator and the pods.
    pub network: Time,
    pub secrets: Time,
}

impl Simulation {
    pub(super) fn maybe_inject_fault(&mut self) {
        // A scripted run draws this too, so that it repeats the run that its faults come from.
        let is_due = self.rng.u32(..MEAN_INTERVAL) == 0;
        let state = match &mut self.scripted_faults {
            None => is_due.then(|| self.rng.get_seed()),
            Some(faults) if faults.front().is_some_and(|(at, _)| *at <= self.now) => {
                faults.pop_front().map(|(_, state)| state)
            }
            Some(_) => None,
        };
        if let Some(state) = state {
            self.injected_faults.push((self.now, state));
            self.rng.seed(state);
            self.inject_fault();
        }
    }

    fn inject_fault(&mut self) {
        if self.has_late_copies && self.rng.u8(..8) == 0 {
            self.copy_pod();
        }
        let until = self.now.after(Span(self.rng.u64(1000..50_000)));
        let outages = &mut self.outages;
        let (name, outage) = match self.rng.u8(..20) {
            0..4 => return self.scale(),
            4 => return self.release(Quality::Good),
            5 => {
                let quality = Quality::ALL[self.rng.usize(1..4)];
                return self.release(quality);
            }
            6..10 => return self.crash_container(),
            10..12 => return self.reboot_node(until),
            12 => return self.recycle_program(),
            13..15 => {
                self.instance = None;
                ("operator restart", &mut outages.operator)
            }
            15 => ("failing writes", &mut outages.failing_writes),
            16 => ("slow writes", &mut outages.slow_writes),
            17 => ("stalled watch", &mut outages.stalled_watch),
            18 => ("partition", &mut outages.network),
            _ => ("failing Secrets", &mut outages.secrets),
        };
        *outage = until;
        self.note(name, || format!("until {}", until.0));
    }

    /// Ends the outages. A proxy works again too, because it hides whether its worker has a task.
    pub(super) fn heal(&mut self) {
        self.outages = Outages::default();
        let containers = self.pods.values_mut().flat_map(|it| &mut it.containers);
        for proxy in containers.filter(|it| self.plan.has_proxy && it.name == SIDECAR) {
            proxy.is_broken = false;
        }
    }

    fn scale(&mut self) {
        let target = self.rng.u64(..=4);
        self.edit(target, self.desired.template);
    }

    pub(super) fn release(&mut self, quality: Quality) {
        let template = (self.desired.template / 4 + 1) * 4 + quality as u64;
        self.edit(self.desired.target, template);
    }

    /// Deletes a pod by force, and lets an attempt of its create
    /// arrive that no operator awaits anymore.
    fn copy_pod(&mut self) {
        let pods = self.pods.iter().map(|(id, pod)| (*id, pod.template));
        let Some((id, template)) = self.rng.choice(pods) else {
            return;
        };
        let (name, manifest) = (id.pod_name(FLEET), self.plan.manifest(id, template));
        let _ = self.world.delete_by_force(&name);
        self.pods.remove(&id);
        let create = Request::Create { name, manifest };
        self.send(0, Message::Write(None, Why::Grow1, create));
        self.note("late copy", || id.to_string());
    }

    fn crash_container(&mut self) {
        let (now, is_lasting) = (self.now, self.rng.u8(..3) == 0);
        // If a probe hangs and the sidecar is down, a hung worker and a busy one look the same.
        let pods = self.pods.iter_mut();
        let pods = pods.filter(|(_, pod)| pod.quality() != Quality::NeverReady);
        let all = pods.flat_map(|(id, pod)| pod.containers.iter_mut().map(move |it| (*id, it)));
        let Some((id, container)) = self.rng.choice(all.collect::<Vec<_>>()) else {
            return;
        };
        container.exit(now, 1);
        container.is_broken |= is_lasting;
        let name = container.name;
        let kind = match (name == SIDECAR, is_lasting) {
            (true, _) => "sidecar crash",
            (false, true) => "crash loop",
            (false, false) => "worker crash",
        };
        self.note(kind, || format!("{id} {name}, lasting: {is_lasting}"));
    }

    /// Restarts the pods of a node, which exchange their addresses. The watch may miss that for a while.
    fn reboot_node(&mut self, stalls_until: Time) {
        let (now, node) = (self.now, self.rng.usize(..2));
        let pods = self.pods.values_mut();
        let mut pods: Vec<_> = pods
            .filter(|it| it.node == node && it.address.is_some())
            .collect();
        let addresses: Vec<_> = pods.iter().map(|pod| pod.address).collect();
        for (index, pod) in pods.iter_mut().enumerate() {
            pod.address = addresses[(index + 1) % addresses.len()];
            pod.containers.iter_mut().for_each(|it| it.exit(now, 255));
        }
        if self.rng.bool() {
            self.outages.stalled_watch = stalls_until;
        }
        self.note("reboot", || format!("node {node}"));
    }

    /// Makes a pool replace one of its programs, as it does after a number of tasks.
    fn recycle_program(&mut self) {
        if self.plan.workers == (Workers::Pool { respawns: true }) {
            let programs: Vec<_> = self
                .pods
                .values_mut()
                .flat_map(|it| it.programs())
                .collect();
            if let Some(program) = self.rng.choice(programs) {
                program.is_stopping = true;
                self.note("recycled program", String::new);
            }
        }
    }
}
