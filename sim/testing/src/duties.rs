//! Checks that the engine registers its executors and confirms their drains. Evenkeel's timeouts
//! would otherwise hide these omissions, at the cost of minutes and of running tasks.

use crate::{Simulation, trace::seconds};
use evenkeel::{
    Config, EngineMode, EngineReport, ExecutorId, Notice, Span, Time,
    core::observed::{Input, Report},
};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone)]
pub(crate) struct Duties {
    drain_limit: Span,
    /// Replaces `drain_limit` while the executor is reported as busy.
    busy_limit: Span,
    registration_limit: Span,
    busy: BTreeSet<ExecutorId>,
    /// The executors whose workers are running, and are neither frozen nor cut off.
    workers: BTreeSet<ExecutorId>,
    /// The executors that the engine has asked to kill.
    killed: BTreeSet<ExecutorId>,
    /// The newest controller with which the engine has registered each executor. Controllers
    /// overlap during a handover, and a newer one has a higher number.
    registered: BTreeMap<ExecutorId, u32>,
    open: BTreeMap<ExecutorId, OpenDuty>,
    /// The time until which a fault may keep the engine from any report.
    excused_until: Time,
}

/// A report that a controller is waiting for.
#[derive(Clone)]
struct OpenDuty {
    duty: Duty,
    controller: u32,
    deadline: Time,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Duty {
    Register,
    ConfirmDrain,
}

impl Duties {
    pub fn new(simulation: &Simulation) -> Self {
        Self {
            drain_limit: simulation.drain_limit,
            busy_limit: simulation.drain_limit.max(simulation.time_limit),
            registration_limit: simulation.registration_limit,
            busy: BTreeSet::new(),
            workers: BTreeSet::new(),
            killed: BTreeSet::new(),
            registered: BTreeMap::new(),
            open: BTreeMap::new(),
            excused_until: Time(0),
        }
    }

    /// Ends the duties toward all earlier controllers.
    pub fn on_controller_started(&mut self) {
        self.open.clear();
    }

    pub fn on_controller_ended(&mut self, controller: u32) {
        self.open.retain(|_, open| open.controller != controller);
    }

    /// Extends all deadlines, because the driver cannot run for `duration`.
    pub fn extend(&mut self, duration: Span) {
        for open in self.open.values_mut() {
            open.deadline = open.deadline.after(duration);
        }
    }

    /// Lets no limit begin before `end`.
    pub fn excuse_until(&mut self, end: Time) {
        self.excused_until = self.excused_until.max(end);
    }

    fn deadline(&self, open: &OpenDuty) -> Time {
        let limit = match open.duty {
            Duty::Register => self.registration_limit,
            Duty::ConfirmDrain => self.drain_limit,
        };
        open.deadline.max(self.excused_until.after(limit))
    }

    /// Records whether the engine can talk to a worker. Its duty starts over when it can again.
    pub fn set_able(&mut self, now: Time, executor: ExecutorId, is_able: bool) {
        if !is_able {
            self.workers.remove(&executor);
        } else if self.workers.insert(executor) {
            let drain_limit = self.drain_limit(&executor);
            if let Some(open) = self.open.get_mut(&executor) {
                let limit = match open.duty {
                    Duty::Register => self.registration_limit,
                    Duty::ConfirmDrain => drain_limit,
                };
                open.deadline = open.deadline.max(now.after(limit));
            }
        }
    }

    /// Ends the engine's duties toward an executor.
    pub fn forget(&mut self, executor: ExecutorId) {
        self.workers.remove(&executor);
        self.killed.remove(&executor);
        self.busy.remove(&executor);
        self.open.remove(&executor);
    }

    /// Returns how long the engine may take to confirm the executor's drain.
    fn drain_limit(&self, executor: &ExecutorId) -> Span {
        match self.busy.contains(executor) {
            true => self.busy_limit,
            false => self.drain_limit,
        }
    }

    /// Restarts the time for a drain, because its executor has become busy or idle.
    fn restart_drain(&mut self, now: Time, executor: &ExecutorId) {
        let deadline = now.after(self.drain_limit(executor));
        let open = self.open.get_mut(executor);
        if let Some(open) = open.filter(|open| open.duty == Duty::ConfirmDrain) {
            open.deadline = deadline;
        }
    }

    pub fn on_input(&mut self, controller: u32, now: Time, input: &Input) {
        match input {
            Input::Report(Report::Engine(EngineReport::Busy(executor))) => {
                let is_change = self.busy.insert(*executor);
                if is_change {
                    self.restart_drain(now, executor);
                }
            }
            Input::Report(Report::Engine(EngineReport::Idle { executor, .. })) => {
                let is_change = self.busy.remove(executor);
                if is_change {
                    self.restart_drain(now, executor);
                }
            }
            Input::Report(Report::Engine(EngineReport::Registered(executor))) => {
                let newest = self.registered.entry(*executor).or_default();
                *newest = controller.max(*newest);
                if let Some(open) = self.open.get(executor)
                    && open.duty == Duty::Register
                    && open.controller <= controller
                {
                    self.open.remove(executor);
                }
            }
            Input::Report(Report::Engine(EngineReport::Drained(executor))) => {
                self.open.remove(executor);
            }
            Input::Desired(change) => {
                let is_kept = |executor: &ExecutorId, duty| match duty {
                    Duty::Register => !change.release.contains(executor),
                    Duty::ConfirmDrain => true,
                };
                self.open.retain(|id, open| is_kept(id, open.duty));
                self.killed.extend(change.kill.keys());
            }
            _ => {}
        }
    }

    pub fn on_notice(&mut self, controller: u32, now: Time, notice: &Notice, config: &Config) {
        let is_registered = |executor| self.registered.get(executor) >= Some(&controller);
        let due = |duty, limit| OpenDuty {
            duty,
            controller,
            deadline: now.after(limit),
        };
        match notice {
            Notice::Started {
                executor, group, ..
            } if config.engine == EngineMode::Registering
                && config.self_reporting(group).is_none()
                && !is_registered(executor) =>
            {
                let duty = due(Duty::Register, self.registration_limit);
                self.open.insert(*executor, duty);
            }
            Notice::Drain { executor, .. } if is_registered(executor) => {
                let duty = due(Duty::ConfirmDrain, self.drain_limit(executor));
                self.open.entry(*executor).or_insert(duty);
            }
            Notice::Drain { executor, .. }
            | Notice::Refuse { executor }
            | Notice::Lost { executor, .. } => drop(self.open.remove(executor)),
            _ => {}
        }
    }

    /// Returns the first time after `now` at which a duty may become overdue.
    pub fn next_due(&self, now: Time) -> Option<Time> {
        let times = self
            .open
            .values()
            .map(|open| self.deadline(open).after(Span(1)));
        times.filter(|at| *at > now).min()
    }

    /// Returns the key and the description of a duty whose deadline has passed.
    pub fn overdue(&self, now: Time) -> Option<(&'static str, String)> {
        let mut open = self.open.iter();
        let is_expected = |id| self.workers.contains(id) && !self.killed.contains(id);
        let (executor, open) =
            open.find(|(id, open)| self.deadline(open) < now && is_expected(id))?;
        Some(match open.duty {
            Duty::Register => (
                "registration",
                format!(
                    "executor {executor} is running, but was not registered within {}\nCheck that \
                     its worker can reach the driver. Call `Handle::registered` when a worker \
                     connects, also to a restarted driver, or raise `Simulation::registration_limit`.",
                    seconds(self.registration_limit.0)
                ),
            ),
            Duty::ConfirmDrain => (
                "drain",
                format!(
                    "the drain of executor {executor} was not confirmed within {}\nCall \
                     `Handle::drained` once it has no work, or raise `Simulation::drain_limit`.",
                    seconds(self.drain_limit(executor).0)
                ),
            ),
        })
    }
}
