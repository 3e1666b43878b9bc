//! Faults of the controller's process, its clock and its Lease.

use crate::{
    simulation::{
        Simulation,
        network::{InFlightWrite, ScheduledEvent},
    },
    test_case::Event,
};
use evenkeel::{core::Span, fake::World, port::LeaseRequest};

/// A pending crash that one of the process's writes will trigger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::simulation) struct CrashTrigger {
    /// Number of writes to let through before the one that triggers the crash.
    writes_remaining: u32,
    after_write: bool,
    restart_delay: Span,
}

/// Whether the newest process crashes before or after the triggering write is applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::simulation) enum CrashPoint {
    Before,
    After,
}

impl Simulation {
    /// Returns `false` if the event belongs to another topic.
    pub(super) fn apply_process_event(&mut self, event: &Event) -> bool {
        match *event {
            Event::Crash { back, elsewhere } => {
                self.kill_newest();
                self.schedule_start(back, elsewhere);
            }
            Event::CrashAtEffect { nth, after, back } => {
                self.crash_trigger = Some(CrashTrigger {
                    writes_remaining: nth,
                    after_write: after,
                    restart_delay: back,
                });
            }
            Event::OwnerGone(restart_delay) => {
                self.note_claims_lost();
                let old = self.owner.as_ref().map(|owner| owner.uid.clone());
                self.kill_newest();
                if let Some(old) = old {
                    self.world.delete_owner(&old);
                    self.new_owner();
                }
                self.schedule_start(restart_delay, true);
            }
            Event::SecondController => {
                if !self.processes.is_empty() {
                    self.start_process(true);
                }
            }
            Event::Pause(duration) => self.pause(duration),
            Event::ClockJump(offset) => {
                if let Some(process) = self.processes.last_mut() {
                    process.wall_offset_ms = process.wall_offset_ms.saturating_add(offset);
                }
            }
            Event::LeaseTaken(_) => self.steal_lease(),
            Event::LeaseRemoved => {
                let name = World::lease_name(&self.setup.fleet);
                self.try_world(|world| world.remove_lease(&name));
            }
            _ => return false,
        }
        true
    }

    pub(in crate::simulation) fn schedule_start(&mut self, delay: Span, in_new_pod: bool) {
        let at = self.world.now().after(delay);
        self.schedule(at, ScheduledEvent::Start { in_new_pod });
    }

    fn steal_lease(&mut self) {
        let fleet = self.setup.fleet.clone();
        let Ok(Some(lease)) = self.world.lease(&fleet, &LeaseRequest::Get) else {
            return;
        };
        let mut spec = lease.spec;
        spec.holder = Some("stranger/1/0.0".to_owned());
        spec.transitions = spec.transitions.saturating_add(1);
        let taken = LeaseRequest::Replace {
            uid: lease.uid,
            revision: lease.revision,
            spec,
        };
        self.try_world(|world| world.lease(&fleet, &taken));
        self.lease_writes.insert(None, self.world.now());
    }

    /// Counts `write` toward the pending crash, and returns the crash point if this write triggers
    /// it.
    pub(in crate::simulation) fn crash_point(
        &mut self,
        write: &InFlightWrite,
    ) -> Option<CrashPoint> {
        let crash = self.crash_trigger.as_mut()?;
        let newest = self
            .processes
            .last()
            .is_some_and(|process| process.serial == write.process);
        if !newest || write.is_duplicate {
            return None;
        }
        if crash.writes_remaining > 0 {
            crash.writes_remaining -= 1;
            return None;
        }
        Some(if crash.after_write {
            CrashPoint::After
        } else {
            CrashPoint::Before
        })
    }

    pub(in crate::simulation) fn crash_on_write(&mut self) {
        let restart_delay = self
            .crash_trigger
            .take()
            .map_or(Span(0), |crash| crash.restart_delay);
        self.kill_newest();
        self.schedule_start(restart_delay, false);
    }

    /// Starts a replacement for a crashed process. A restart in the same pod is skipped if a
    /// process is already running.
    pub(in crate::simulation) fn restart_process(&mut self, in_new_pod: bool) {
        if in_new_pod || self.processes.is_empty() {
            self.start_process(in_new_pod);
        }
    }
}
