//! END-1 to END-4: ends each executor once, with one cause, and then stops tracking it.

pub(crate) mod cause;
mod cut;
pub(crate) mod early;

use crate::{
    config::{Config, EngineMode},
    output::{Cause, Why},
    service::BUSY_TIMEOUT,
    snapshot::{Executor, Lifecycle, Pod, Reducer, Scope, TerminationReason, Write},
    types::{ExecutorId, Revision},
};
use std::sync::Arc;

impl Reducer<'_> {
    /// Ends an executor whose pod is gone. `revision` is the revision of the deletion, if known.
    pub(crate) fn end_gone(&mut self, id: ExecutorId, revision: Option<Revision>) {
        let already_reported = self.change(id, |reducer, executor| {
            if executor.termination_reason.is_none() {
                executor.termination_reason = Some(cause::from_absence(executor));
            }
            reducer.end(id, executor);
            reducer.add_tombstone(id, executor.uid().cloned(), revision, true);
            executor.pod = Pod::Gone;
            executor.write = Write::None;
            matches!(executor.lifecycle, Lifecycle::Ended { reported: true })
        });
        if already_reported == Some(true) {
            self.forget(id);
        }
    }

    /// Stops tracking an executor that has been reported lost and whose pod is gone.
    pub(crate) fn forget(&mut self, id: ExecutorId) {
        if self.executors.contains_key(&id) && !self.was_issued(id) {
            self.ended_adopted.insert(id);
        }
        self.reuse_freed_quota(id);
        self.drop_executor(id);
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// END-1: ends an executor whose pod was observed finished or gone.
    pub(crate) fn end(&mut self, id: ExecutorId, executor: &mut Executor) {
        if executor.has_ended() {
            return;
        }
        let (has_timed_out, cut) = (executor.worker().service.has_timed_out, executor.cut());
        let termination_reason = executor
            .termination_reason
            .get_or_insert_with(|| TerminationReason::unobserved(Cause::DeletedByOther, None));
        if has_timed_out {
            let evidence = &mut Arc::make_mut(termination_reason).evidence;
            Arc::make_mut(evidence).reason = Some(BUSY_TIMEOUT.into());
        }
        if cut.is_some() {
            Arc::make_mut(&mut Arc::make_mut(termination_reason).evidence).cut = cut;
        }
        let cause = termination_reason.cause.clone();
        let was_wanted = matches!(executor.lifecycle, Lifecycle::Wanted);
        if was_wanted && !executor.policy(self.config).counts_failures() {
            self.delay_replacement(executor, &cause);
        }
        let reported = executor.worker().service.is_ghost;
        executor.lifecycle = Lifecycle::Ended { reported };
        self.retain_pod(executor);
        // CLAIM: a queued pod never reached the scheduler, so it says nothing about capacity near
        // its volumes.
        if executor.node.is_none() && executor.seen().is_some() && !executor.is_queued() {
            self.mark_claims_unschedulable(executor.claims());
        }
        // Do this even if an earlier controller saw the end first, because it may have crashed
        // before it saved the larger size (LIVE-2).
        self.raise_resources(executor, &cause);
        self.count_end(id, executor, &cause);
    }

    /// END-1: ends an executor whose pod is overdue, or is terminating without ever having had a
    /// node.
    pub(crate) fn end_if_overdue(&mut self, id: ExecutorId, executor: &mut Executor) {
        let (never_ran, overdue_at) = (
            executor.is_terminating_unscheduled(),
            executor.overdue_at(self.config),
        );
        let overdue = never_ran || overdue_at.is_some_and(|at| at <= self.now);
        if executor.has_ended() || !overdue {
            return;
        }
        let termination_reason = executor
            .termination_reason
            .get_or_insert_with(|| TerminationReason::unobserved(Cause::NodeLost, None));
        if termination_reason.cause == Cause::DeletedByOther && !never_ran {
            Arc::make_mut(termination_reason).cause = Cause::NodeLost;
        }
        self.end(id, executor);
    }
}

/// END-1: starts draining a registered executor whose pod another client is deleting.
pub(crate) fn drain_on_external_delete(config: &Config, executor: &mut Executor) {
    let needs_drain = matches!(executor.lifecycle, Lifecycle::Wanted) && executor.is_registered();
    if needs_drain && config.engine == EngineMode::Registering {
        executor.lifecycle = Lifecycle::released(Why::End1, Cause::DeletedByOther, true);
    }
}
