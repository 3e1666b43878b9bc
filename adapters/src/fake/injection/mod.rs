//! What goes wrong on demand, as against by chance: each trouble begins and ends when the world is told so.

mod ends;
mod images;
mod kubelets;
mod namespace;
mod nodes;
mod other_clients;
mod requests;
mod restarts;
mod restore;
mod scheduling;

pub(super) use requests::RequestError;

use super::{overrides::Stopping, world::World};
use evenkeel_core::Name;

impl World {
    /// Puts right what the scheduler and the kubelets were told to do wrong: nodes are uncordoned and return, pods that
    /// were held are scheduled, images are there, pods become ready, and all start and stop as the weather has it. What
    /// the API server, its administrators and strangers do is theirs to end.
    pub fn heal(&mut self) {
        let overrides = &mut self.overrides;
        overrides.rejection = None;
        overrides.slowness = 0;
        overrides.stopping = Stopping::Usual;
        self.set_start_trouble(None);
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
