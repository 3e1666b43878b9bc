//! SHRINK-2: the grace periods of executors that the engine has reported as failed. Each gets time
//! to reconnect, or to exit by itself so that its exit status gives the cause. After that, it is
//! killed as unhealthy.

use super::command::Outbox;
use crate::{
    input::{DesiredChange, KillReason},
    observed::Input,
    types::{ExecutorId, Name, Time},
};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default)]
pub(super) struct LostExecutors {
    reports: BTreeMap<ExecutorId, (Time, Name)>,
    deadlines: BTreeSet<(Time, ExecutorId)>,
}

impl LostExecutors {
    /// Sets the executor's deadline, unless it has an earlier one.
    pub fn add(&mut self, executor: ExecutorId, reason: Name, deadline: Time) {
        if (self.reports.get(&executor)).is_none_or(|(earlier, _)| deadline < *earlier) {
            self.remove(executor);
            self.reports.insert(executor, (deadline, reason));
            self.deadlines.insert((deadline, executor));
        }
    }

    pub fn remove(&mut self, executor: ExecutorId) -> Option<Name> {
        let (deadline, reason) = self.reports.remove(&executor)?;
        self.deadlines.remove(&(deadline, executor));
        Some(reason)
    }

    pub fn run(&mut self, now: Time, outbox: &mut Outbox) {
        while let Some(&(_, executor)) = self.deadlines.first().filter(|(at, _)| *at <= now) {
            let reason = self.remove(executor).map(KillReason::Unhealthy);
            outbox.inputs.push_back(Input::Desired(DesiredChange {
                kill: reason.map(|it| (executor, it)).into_iter().collect(),
                ..DesiredChange::default()
            }));
        }
    }

    pub fn wake_at(&self) -> Option<Time> {
        self.deadlines.first().map(|(at, _)| *at)
    }
}
