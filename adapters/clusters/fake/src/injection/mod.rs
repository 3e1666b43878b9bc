//! Faults that are injected on demand instead of at random. Each starts and ends with a call on the
//! world.

mod ends;
mod images;
mod kubelets;
mod metadata;
mod namespace;
mod nodes;
mod other_clients;
mod policies;
mod requests;
mod restarts;
mod restore;
mod scheduling;

pub use policies::{Admission, Subject};
pub(super) use requests::RequestError;

use super::{overrides::Stopping, world::World};
use evenkeel_core::Name;

impl World {
    /// Clears all injected scheduler and kubelet faults: nodes are uncordoned and come back, held
    /// pods are scheduled, images can be pulled, pods become ready, and start and stop times follow
    /// the `FaultProfile` again. Faults of the API server, admission settings and changes by other
    /// clients are not undone.
    pub fn heal(&mut self) {
        let overrides = &mut self.overrides;
        overrides.rejection = None;
        overrides.slowness = 0;
        overrides.replaces_labels = false;
        overrides.stopping = Stopping::Usual;
        self.set_start_fault(None);
        self.heal_starts();
        self.set_never_ready(false);
        self.make_all_ready();
        self.set_crowded(false);
        self.set_gating(false);
        if self.has_queue() {
            self.set_queue(None);
        }
        self.uncordon_all();
        for name in std::mem::take(&mut self.overrides.held) {
            self.unpark(&name);
        }
        let nodes: Vec<Name> = self.nodes.keys().cloned().collect();
        for node in nodes {
            self.return_node(&node);
        }
    }
}
