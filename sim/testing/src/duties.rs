//! Checks that the engine registers its executors and confirms their drains. Evenkeel's timeouts
//! would otherwise hide these omissions, at the cost of minutes and of running tasks.

use crate::trace::seconds;
use evenkeel::{
    Config, EngineMode, EngineReport, ExecutorId, Notice, Span, Time,
    core::observed::{Input, Report},
};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) struct Duties {
    drain_limit: Span,
    registration_limit: Span,
    /// The executors whose workers are running.
    workers: BTreeSet<ExecutorId>,
    /// The executors that the engine has registered with the current controller.
    registered: BTreeSet<ExecutorId>,
    /// The report that each executor is waiting for, and its deadline.
    open: BTreeMap<ExecutorId, (Duty, Time)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Duty {
    Register,
    ConfirmDrain,
}

impl Duties {
    pub fn new(drain_limit: Span, registration_limit: Span) -> Self {
        Self {
            drain_limit,
            registration_limit,
            workers: BTreeSet::new(),
            registered: BTreeSet::new(),
            open: BTreeMap::new(),
        }
    }

    /// Forgets what a controller knew, when it ends or another one starts.
    pub fn reset(&mut self) {
        self.registered.clear();
        self.open.clear();
    }

    /// Extends all deadlines, because the driver cannot run for `duration`.
    pub fn extend(&mut self, duration: Span) {
        for (_, deadline) in self.open.values_mut() {
            *deadline = deadline.after(duration);
        }
    }

    pub fn on_worker_started(&mut self, executor: ExecutorId) {
        self.workers.insert(executor);
    }

    /// Ends the engine's duties toward an executor.
    pub fn forget(&mut self, executor: ExecutorId) {
        self.workers.remove(&executor);
        self.open.remove(&executor);
    }

    pub fn on_input(&mut self, input: &Input) {
        match input {
            Input::Report(Report::Engine(EngineReport::Registered(executor))) => {
                self.registered.insert(*executor);
                if matches!(self.open.get(executor), Some((Duty::Register, _))) {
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
                self.open.retain(|id, (duty, _)| is_kept(id, *duty));
                change.kill.keys().for_each(|id| self.forget(*id));
            }
            _ => {}
        }
    }

    pub fn on_notice(&mut self, now: Time, notice: &Notice, config: &Config) {
        match notice {
            Notice::Started {
                executor, group, ..
            } if config.engine == EngineMode::Registering
                && config.self_reporting(group).is_none()
                && !self.registered.contains(executor) =>
            {
                let deadline = now.after(self.registration_limit);
                self.open.insert(*executor, (Duty::Register, deadline));
            }
            Notice::Drain { executor, .. } if self.registered.contains(executor) => {
                let duty = (Duty::ConfirmDrain, now.after(self.drain_limit));
                self.open.entry(*executor).or_insert(duty);
            }
            Notice::Drain { executor, .. }
            | Notice::Refuse { executor }
            | Notice::Lost { executor, .. } => drop(self.open.remove(executor)),
            _ => {}
        }
    }

    /// Returns the key and the description of a duty whose deadline has passed.
    pub fn overdue(&self, now: Time) -> Option<(&'static str, String)> {
        let mut open = self.open.iter();
        let (executor, (duty, _)) =
            open.find(|(id, (_, deadline))| *deadline < now && self.workers.contains(id))?;
        Some(match duty {
            Duty::Register => (
                "registration",
                format!(
                    "executor {executor} is running, but was not registered within {}\nCall \
                     `Handle::registered` when a worker connects, also to a restarted driver, or \
                     raise `Simulation::registration_limit`.",
                    seconds(self.registration_limit.0)
                ),
            ),
            Duty::ConfirmDrain => (
                "drain",
                format!(
                    "the drain of executor {executor} was not confirmed within {}\nCall \
                     `Handle::drained` once it has no work, or raise `Simulation::drain_limit`.",
                    seconds(self.drain_limit.0)
                ),
            ),
        })
    }
}
