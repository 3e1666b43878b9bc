//! Faults of the cluster's admission, scheduler and nodes. This module chooses their victims and
//! sets their timers, and the [`Injector`](crate::cluster_fault::Injector) applies them.

use super::FaultTimer;
use crate::{cluster_fault::ClusterFault, simulation::Simulation, test_case::Event};
use evenkeel::core::{Name, Span};

impl Simulation {
    /// Returns `false` if the event belongs to another topic.
    pub(super) fn apply_cluster_event(&mut self, event: &Event) -> bool {
        match *event {
            Event::Queue { pods, then, lasts } => {
                self.start_fault(ClusterFault::Queue(pods), None);
                let resize = FaultTimer::Start(ClusterFault::Queue(then));
                self.set_fault_timer(Span(lasts.0 / 2), resize);
                self.set_fault_timer(lasts, FaultTimer::End(ClusterFault::Queue(then)));
            }
            Event::SharedQueue(ref queue) => self.set_shared_queue(queue.clone()),
            Event::Webhook(lasts) => {
                self.fail_webhook_for_group(Span(lasts.0 / 2));
                self.start_fault(ClusterFault::SidecarWebhook, Some(lasts));
            }
            Event::NodeLost { node, back } => {
                if let Some(node) = self.nth_node(node) {
                    let fault = ClusterFault::NodeDown {
                        node,
                        is_deleted: true,
                        returns: false,
                    };
                    self.start_fault(fault, Some(back));
                }
            }
            Event::NodeDrain { node, lasts } => {
                if let Some(node) = self.nth_node(node) {
                    self.start_fault(ClusterFault::NodeDrain(node), Some(lasts));
                }
            }
            Event::OwnersDropped(delay) => {
                self.world.drop_owners();
                if !self.setup.protections.lifetime {
                    self.set_fault_timer(delay, FaultTimer::RestoreOwner);
                }
            }
            Event::ControlPlaneDown(lasts) => {
                self.apply_network_event(&Event::Outage(lasts));
                self.start_fault(ClusterFault::ControllersStopped, Some(lasts));
                self.on_control_plane_down(self.world.now().after(lasts));
            }
            Event::TimerDeleted => self.delete_timer(),
            Event::OldDriverPodsDeleted => self.delete_old_driver_pods(),
            _ => match ClusterFault::from_event(event) {
                Some((fault, duration)) => self.start_fault(fault, duration),
                None => return false,
            },
        }
        true
    }

    /// Starts a fault, and ends it after `duration` if there is one.
    pub(super) fn start_fault(&mut self, fault: ClusterFault, duration: Option<Span>) {
        self.injector.start(&mut self.world, &fault);
        if let Some(duration) = duration {
            self.set_fault_timer(duration, FaultTimer::End(fault));
        }
    }

    pub(super) fn end_fault(&mut self, fault: &ClusterFault) {
        use ClusterFault::{PullError, SlowStart, SlowStop};
        match fault {
            // Stored test cases depend on these three faults ending together.
            PullError(_) | SlowStart(_) | SlowStop(_) => {
                for fault in [PullError(0), SlowStart(0), SlowStop(Span(0))] {
                    self.injector.end(&mut self.world, &fault);
                }
            }
            _ => self.injector.end(&mut self.world, fault),
        }
    }

    fn nth_node(&self, index: u32) -> Option<Name> {
        let index = (index as usize).checked_rem(self.world.nodes().len())?;
        self.world.nodes().keys().nth(index).cloned()
    }

    /// Makes a second webhook, which only matches the pods of one group, fail for `duration`.
    fn fail_webhook_for_group(&mut self, duration: Span) {
        let now = self.world.now();
        let groups = &self.desired.groups;
        let index = usize::try_from(now.0).unwrap_or_default();
        let index = index.checked_rem(groups.len());
        let Some(group) = index.and_then(|index| groups.keys().nth(index)).cloned() else {
            return;
        };
        self.start_fault(ClusterFault::FailingWebhook(group), Some(duration));
    }
}
