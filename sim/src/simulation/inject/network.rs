//! Faults of the requests and watches between a controller and the API server.

use crate::{simulation::Simulation, test_case::Event};

impl Simulation {
    /// Returns `false` if the event belongs to another topic.
    pub(super) fn apply_network_event(&mut self, event: &Event) -> bool {
        let (now, network) = (self.world.now(), &mut self.network);
        match *event {
            Event::Call { verb, fate } => network.queued_faults.push_back((verb, fate)),
            Event::Outage(lasts) => {
                network.outage_until = network.outage_until.max(Some(now.after(lasts)));
                self.world.close_watches();
            }
            Event::Storm { percent, lasts } => network.storm = Some((percent, now.after(lasts))),
            Event::Rejecting(lasts) => network.rejects_until = now.after(lasts),
            Event::NamespaceEnding(lasts) => {
                network.namespace_terminating_until = Some(now.after(lasts));
            }
            Event::WatchSlow { by, lasts } => network.watch_slow = Some((by, now.after(lasts))),
            Event::WatchShuffle { by, lasts } => {
                network.watch_shuffle = Some((by, now.after(lasts)));
            }
            Event::WatchCoalesce(lasts) => network.watch_coalesce = Some(now.after(lasts)),
            Event::WatchStall => self.world.stall_watches(),
            Event::WatchClose => self.world.close_watches(),
            Event::WatchExpire => {
                self.sync_pod_changes();
                self.poll_watches();
                self.world.forget_history();
                self.world.close_watches();
            }
            Event::WatchReplay(count) => self.replay_watch_events(count),
            Event::ListStale(behind) => network.list_stale = Some(behind),
            Event::ListPartial(percent) => network.list_partial = Some(percent),
            Event::ReplicaLag { by, lasts } => network.lag = Some((by, now.after(lasts))),
            _ => return false,
        }
        true
    }
}
