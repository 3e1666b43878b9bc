//! SERVICE: indexes the workers that decide whether a rollout can proceed, so that a rollout that
//! waits costs nothing.

use super::{plan::Usefulness, ranking::Ranking};
use crate::{
    config::Config,
    snapshot::{Executor, set_membership},
    types::{ExecutorId, Time},
};
use im::OrdSet;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct ServiceIndex {
    /// The outdated workers that are not busy, so that `max_draining` does not hold them back.
    pub unoccupied: OrdSet<ExecutorId>,
    /// The workers that count toward `max_draining`.
    pub draining: OrdSet<ExecutorId>,
    pub(super) ranking: Ranking,
}

impl ServiceIndex {
    /// Applies a change to one of the group's executors, which is `None` if it was removed.
    pub fn update_executor(
        &mut self,
        config: &Config,
        now: Time,
        id: ExecutorId,
        executor: Option<&Executor>,
    ) {
        let is_unoccupied = executor.is_some_and(|it| {
            it.outdated
                && it.counts()
                && !it.is_displaced()
                && config.service(&it.group).is_some()
                && Usefulness::of(it, config, now) < Usefulness::Busy
        });
        set_membership(&mut self.unoccupied, id, is_unoccupied);
        let is_draining = executor.is_some_and(Executor::drains_for_rollout);
        set_membership(&mut self.draining, id, is_draining);
        self.ranking.update_executor(config, now, id, executor);
    }
}
