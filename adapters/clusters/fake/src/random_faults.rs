//! Injects random faults at the rates that the [`FaultProfile`] specifies.

use super::{
    DeleteOptions, Event, FaultProfile, Rate, WatchId,
    containers::Exit,
    test_controls::Disruption,
    timers::{RandomFault, Timer},
    world::World,
};
use evenkeel_api::pod::Pod;
use evenkeel_core::{
    Name,
    ends::{self, By},
};
use std::sync::Arc;

const RANDOM_FAULTS: [RandomFault; 5] = [
    RandomFault::Crash,
    RandomFault::NodeLoss,
    RandomFault::Eviction,
    RandomFault::WatchDrop,
    RandomFault::Expiry,
];

/// Number of random picks before falling back to a scan of all pods to find a running one.
const MAX_PICKS: u32 = 32;

/// Exit codes of crashing containers: two generic errors, SIGABRT, SIGKILL, SIGSEGV and SIGTERM.
const CRASH_EXIT_CODES: [i32; 6] = [1, 2, 134, 137, 139, 143];

impl World {
    /// Replaces the simulation settings from now on. The seed and the number of nodes do not
    /// change.
    pub fn set_fault_profile(&mut self, profile: FaultProfile) {
        self.config.fault_profile = profile;
        self.restart_random_faults();
    }

    /// Returns the current simulation settings.
    #[must_use]
    pub fn fault_profile(&self) -> &FaultProfile {
        &self.config.fault_profile
    }

    pub(super) fn restart_random_faults(&mut self) {
        self.fault_generation += 1;
        for fault in RANDOM_FAULTS {
            self.plan_random_fault(fault);
        }
    }

    fn rate(&self, fault: RandomFault) -> Rate {
        let profile = &self.config.fault_profile;
        match fault {
            RandomFault::Crash => profile.crash_rate,
            RandomFault::NodeLoss => profile.node_loss,
            RandomFault::Eviction => profile.evictions,
            RandomFault::WatchDrop => profile.watch_drops,
            RandomFault::Expiry => profile.expiries,
        }
    }

    fn plan_random_fault(&mut self, fault: RandomFault) {
        if let Some((count, per)) = self.rate(fault).parts() {
            let wait = self.rng.faults.until_next(count, per);
            self.set_timer(wait, Timer::RandomFault(fault, self.fault_generation));
        }
    }

    pub(super) fn inject_random_fault(&mut self, fault: RandomFault, generation: u64) {
        if generation != self.fault_generation {
            return;
        }
        match fault {
            RandomFault::Crash => self.crash_random_container(),
            RandomFault::NodeLoss => self.lose_random_node(),
            RandomFault::Eviction => self.evict_random_pod(),
            RandomFault::WatchDrop => {
                if let Some(id) = self.random_watch() {
                    self.end_watch(id, Event::Closed);
                }
            }
            RandomFault::Expiry => self.expire_random_watch(),
        }
        self.plan_random_fault(fault);
    }

    fn random_running_pod(&mut self) -> Option<Arc<Pod>> {
        let running = |pod: &&Arc<Pod>| {
            let node = pod.spec.node_name.as_deref();
            pod.status.phase == "Running"
                && pod.metadata.deletion_timestamp.is_none()
                && node.is_some_and(|node| {
                    self.nodes
                        .get(node)
                        .is_some_and(|node_state| !node_state.silent)
                })
        };
        let first = self.numbered.get_min().map_or(0, |(number, _)| *number);
        for _ in 0..MAX_PICKS {
            let number = first + self.rng.faults.below(self.admitted + 1 - first);
            let picked = self.numbered.range(number..).next();
            let picked = picked.and_then(|(_, name)| self.store.pods.get(name));
            if let Some(pod) = picked.filter(running) {
                return Some(Arc::clone(pod));
            }
        }
        let all: Vec<&Arc<Pod>> = self.store.pods.current().values().filter(running).collect();
        let index = self.rng.faults.below(all.len() as u64) as usize;
        all.get(index).map(|pod| Arc::clone(pod))
    }

    fn crash_random_container(&mut self) {
        let Some(pod) = self.random_running_pod() else {
            return;
        };
        let rng = &mut self.rng.faults;
        let mut exit = if rng.percent(25) {
            Exit::out_of_memory()
        } else {
            let code = rng.below(CRASH_EXIT_CODES.len() as u64) as usize;
            Exit::with_code(CRASH_EXIT_CODES[code])
        };
        // If the pod has sidecars, any of its containers may crash.
        let containers = &pod.spec.containers;
        if containers.len() > 1 {
            let index = rng.below(containers.len() as u64) as usize;
            exit.container = Some(containers[index].name.clone());
        }
        self.exit_container(&pod, &exit);
    }

    fn lose_random_node(&mut self) {
        let index = self.rng.faults.below(self.nodes.len() as u64) as usize;
        let node: Option<Name> = self.nodes.keys().nth(index).cloned();
        if let Some(node) = node {
            self.lose_node(&node);
            self.set_timer(self.config.fault_profile.node_return, Timer::NodeReturn);
        }
    }

    fn evict_random_pod(&mut self) {
        let Some(pod) = self.random_running_pod() else {
            return;
        };
        let disruption = match self.rng.faults.below(4) {
            0 => return self.terminate_by_node(&pod),
            1 => Disruption::Eviction,
            2 => Disruption::Preemption,
            _ => Disruption::Taint,
        };
        let (reason, message) = disruption.reason_and_message();
        let name = &pod.metadata.name;
        let deleted = self.disrupt_pod(name, reason, message, &DeleteOptions::default());
        debug_assert!(deleted.is_ok(), "{deleted:?}");
    }

    /// Makes the node terminate a running pod, in a random one of the ways in which real nodes do
    /// so.
    fn terminate_by_node(&mut self, pod: &Pod) {
        let examples = ends::examples().filter(|(end, example)| {
            end.by == By::Node && (example.reason.is_some() || example.main.is_some())
        });
        let examples: Vec<_> = examples.map(|(_, example)| example).collect();
        let index = self.rng.faults.below(examples.len() as u64) as usize;
        let ended = self.end_as(&pod.metadata.name, examples[index]);
        debug_assert!(ended.is_ok(), "{ended:?}");
    }

    fn random_watch(&mut self) -> Option<WatchId> {
        let index = self.rng.faults.below(self.store.watches.len() as u64) as usize;
        self.store.watches.keys().nth(index).copied()
    }

    fn expire_random_watch(&mut self) {
        let revision = self.store.revision();
        self.store.discard_history();
        if let Some(id) = self.random_watch() {
            let error = super::refusal::too_old(revision, revision);
            self.end_watch(id, Event::Error(error));
        }
    }
}
