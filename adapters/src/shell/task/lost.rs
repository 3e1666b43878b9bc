//! Executors that the engine has lost. They have some time to end by themselves, so that their end tells how it came, or to call in
//! again; then the engine gives them up (SHRINK-2).

use crate::shell::task::TaskResult;
use evenkeel_core::{
    ExecutorId, Input, Name,
    input::{DesiredChange, KillReason},
};
use std::{
    collections::{BTreeMap, btree_map::Entry},
    time::Duration,
};
use tokio::{
    task::AbortHandle,
    time::{Instant, sleep_until},
};

/// Who is given up, when, and the task that waits for that.
#[derive(Default)]
pub(in crate::shell) struct LostExecutors(BTreeMap<ExecutorId, (Instant, Option<AbortHandle>)>);

impl LostExecutors {
    /// That one is given up after that time, unless it is sooner already: who waits for that. None: there is nothing to wait for.
    pub fn add(
        &mut self,
        executor: ExecutorId,
        reason: Name,
        within: Duration,
    ) -> Option<impl Future<Output = TaskResult> + use<>> {
        let deadline = Instant::now().checked_add(within)?;
        match self.0.entry(executor) {
            Entry::Occupied(entry) if entry.get().0 <= deadline => return None,
            // However often that is said, one waits.
            Entry::Occupied(mut entry) => abort_timer(entry.insert((deadline, None))),
            Entry::Vacant(new) => drop(new.insert((deadline, None))),
        }
        Some(async move {
            sleep_until(deadline).await;
            TaskResult::GraceExpired(executor, reason, deadline)
        })
    }

    /// This is who waits for that.
    pub fn set_timer(&mut self, executor: ExecutorId, task: AbortHandle) {
        if let Some((_, timer)) = self.0.get_mut(&executor) {
            *timer = Some(task);
        }
    }

    /// It has called in again.
    pub fn cancel(&mut self, executor: ExecutorId) {
        if let Some(entry) = self.0.remove(&executor) {
            abort_timer(entry);
        }
    }

    /// Its time is over: what that is for the controller, unless it has called in, or was given up sooner.
    pub fn expire(
        &mut self,
        executor: ExecutorId,
        reason: Name,
        deadline: Instant,
    ) -> Option<Input> {
        if self
            .0
            .get(&executor)
            .is_none_or(|entry| entry.0 != deadline)
        {
            return None;
        }
        self.0.remove(&executor);
        Some(kill_as_unhealthy(executor, reason))
    }
}

fn abort_timer((_, timer): (Instant, Option<AbortHandle>)) {
    if let Some(timer) = timer {
        timer.abort();
    }
}

/// It is killed now, and counts as a failure.
pub(in crate::shell) fn kill_as_unhealthy(executor: ExecutorId, reason: Name) -> Input {
    let kill = BTreeMap::from([(executor, KillReason::Unhealthy(reason))]);
    Input::Desired(DesiredChange {
        kill,
        ..DesiredChange::default()
    })
}
