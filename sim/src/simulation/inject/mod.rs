//! Injects the events of a test case into a running simulation. Each module applies the events of
//! one topic.

mod cluster;
mod engine;
mod network;
mod pods;
mod process;

pub(super) use pods::OOM_DELAY;
pub(super) use process::{CrashPoint, CrashTrigger};

use super::{Simulation, network::ScheduledEvent};
use crate::{
    cluster_fault::ClusterFault,
    test_case::{Event, Protections},
};
use evenkeel::{
    core::Span,
    fake::{Subject, World},
};

/// A scheduled follow-up to an injected fault.
#[derive(Clone, Debug)]
pub(super) enum FaultTimer {
    Start(ClusterFault),
    End(ClusterFault),
    /// The engine sends its delayed state to this process.
    SendEngineState(u32),
    /// The driver adds the owner to objects that lost it.
    RestoreOwner,
}

impl Simulation {
    pub(super) fn apply_event(&mut self, event: &Event) {
        self.note_fault(event);
        let is_applied = self.apply_fleet_event(event)
            || self.apply_network_event(event)
            || self.apply_cluster_event(event)
            || self.apply_pod_event(event)
            || self.apply_process_event(event)
            || self.apply_engine_event(event);
        assert!(is_applied, "no module applies {event:?}");
    }

    /// Records a fault that may excuse the failure of a protection.
    fn note_fault(&mut self, event: &Event) {
        if event.kind().is_none()
            || event.is_wanted()
            || self.setup.protections == Protections::default()
        {
            return;
        }
        if let Event::Admission {
            subject: Subject::Secrets,
            ..
        } = event
        {
            self.secret_history.refused_since = Some(self.world.now());
        }
        self.secret_history.is_disturbed |= !matches!(
            event,
            Event::Pod { .. }
                | Event::Report { .. }
                | Event::NodeLost { .. }
                | Event::Sidecar { .. }
                | Event::Engine(_)
                | Event::Unschedulable(_)
                | Event::PullError { .. }
                | Event::SlowStart { .. }
                | Event::SlowStop { .. }
                | Event::KubeletRejects(_)
                | Event::NeverReady(_)
                | Event::Admission {
                    subject: Subject::Jobs,
                    ..
                }
        );
        self.on_driver_disturbed();
    }

    pub(super) fn set_fault_timer(&mut self, delay: Span, timer: FaultTimer) {
        let at = self.world.now().after(delay);
        self.schedule(at, ScheduledEvent::FaultTimer(timer));
    }

    pub(super) fn on_fault_timer(&mut self, timer: FaultTimer) {
        match timer {
            FaultTimer::Start(fault) => self.start_fault(fault, None),
            FaultTimer::End(fault) => self.end_fault(&fault),
            FaultTimer::SendEngineState(serial) => self.send_engine_state(serial),
            FaultTimer::RestoreOwner => {
                if let Some(owner) = &self.owner {
                    self.world.restore_owner(&self.setup.fleet, owner);
                }
            }
        }
        self.sync_pod_changes();
    }

    /// Applies a change to the fake cluster and ignores errors, such as a pod that no longer
    /// exists.
    pub(super) fn try_world<T, E>(&mut self, act: impl FnOnce(&mut World) -> Result<T, E>) {
        drop(act(&mut self.world));
    }
}
