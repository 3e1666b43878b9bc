//! Pods that are not scheduled: on cordoned or full nodes, behind gates, or because the scheduler leaves them alone.

use super::super::world::World;
use crate::api::pod::Pod;
use evenkeel_core::Name;
use std::sync::Arc;

impl World {
    /// Cordons a node, as `kubectl cordon` does: what is there stays, and nothing more is scheduled there.
    ///
    /// Returns whether there is such a node.
    pub fn cordon(&mut self, node: &str) -> bool {
        self.set_cordoned(node, true)
    }

    /// Puts a node back to use, and with it pods that found no place.
    ///
    /// Returns whether there is such a node.
    pub fn uncordon(&mut self, node: &str) -> bool {
        let exists = self.set_cordoned(node, false);
        self.retry_unschedulable();
        exists
    }

    /// Cordons all nodes: pods stay Pending until they are uncordoned, or other nodes come.
    pub fn cordon_all(&mut self) {
        self.set_all_cordoned(true);
    }

    /// Puts all nodes back to use.
    pub fn uncordon_all(&mut self) {
        self.set_all_cordoned(false);
        self.retry_unschedulable();
    }

    fn set_all_cordoned(&mut self, cordoned: bool) {
        let nodes: Vec<Name> = self.nodes.keys().cloned().collect();
        for node in nodes {
            self.set_cordoned(&node, cordoned);
        }
    }

    fn set_cordoned(&mut self, node: &str, cordoned: bool) -> bool {
        let node_state = self.nodes.get_mut(node);
        node_state
            .map(|node_state| node_state.cordoned = cordoned)
            .is_some()
    }

    /// The scheduler leaves the pod of that name alone, be it there by now or not, and says nothing about it: as one
    /// that is far behind, or that has forgotten it. A pod that is on a node already stays there.
    pub fn hold_scheduling(&mut self, pod: &str) {
        self.overrides.held.insert(pod.into());
    }

    /// The scheduler takes the pod of that name as any other.
    pub fn release_scheduling(&mut self, pod: &str) {
        if let Some(name) = self.overrides.held.remove(pod) {
            self.unpark(&name);
        }
    }

    /// Takes all scheduling gates from a pod, as Kueue and its like do when its turn has come.
    ///
    /// Returns whether it had any.
    pub fn lift_gates(&mut self, pod: &str) -> bool {
        let runtime = self
            .runtimes
            .get_mut(pod)
            .filter(|runtime| runtime.is_gated());
        let (Some(existing), Some(runtime)) = (self.store.pods.get(pod).cloned(), runtime) else {
            return false;
        };
        if let Some(placement) = &mut runtime.placement {
            Arc::make_mut(placement).gated = false;
        }
        let number = runtime.number;
        self.write_pod(Pod::clone(&existing));
        self.queue.insert(number, Name::from(pod));
        self.wake_scheduler();
        true
    }

    /// A webhook gives each new pod a scheduling gate, as that of Kueue does; once it does no more, all gates are lifted.
    pub fn set_gating(&mut self, gating: bool) {
        self.overrides.gating = gating;
        if !gating {
            let gated = self
                .runtimes
                .iter()
                .filter(|(_, runtime)| runtime.is_gated());
            let gated: Vec<Name> = gated.map(|(name, _)| name.clone()).collect();
            for name in gated {
                self.lift_gates(&name);
            }
        }
    }

    /// Puts a node in a zone. Pods that are bound to it from now on get the zone's label, as from a real API server.
    ///
    /// Returns whether there is such a node.
    pub fn set_zone(&mut self, node: &str, zone: &str) -> bool {
        let node_state = self.nodes.get_mut(node);
        node_state
            .map(|node_state| node_state.zone = Some(zone.into()))
            .is_some()
    }

    /// What other fleets' pods do to this one: they take all the room that is left, and all that comes free. What runs goes on.
    pub fn set_crowded(&mut self, crowded: bool) {
        self.overrides.crowded = crowded;
        if !crowded {
            self.retry_unschedulable();
        }
    }
}
