//! SHRINK-1 to SHRINK-5: removes the executors that the target or the engine no longer needs.
//!
//! This file applies releases, kills and registrations, and cancels deletes that have failed.

pub(crate) mod idle_timeout;
pub(crate) mod order;
mod peers;
pub(crate) mod plan;
pub(crate) mod tasks;

use crate::{
    input::Shutdown,
    observed::Listing,
    output::{Cause, Why},
    plan::{Class, Finding},
    rules::end::drain_on_external_delete,
    snapshot::{
        DeferredRequest, Executor, GroupState, Lifecycle, Pod, Reducer, Scope, Sent, Write,
    },
    types::{ExecutorId, Group, Time},
};
use std::collections::BTreeSet;

/// SHRINK-5: minimum number of executors for a loss to be suspicious. In a smaller fleet, any loss
/// is plausible.
const MIN_SUSPICIOUS_SIZE: u64 = 10;

impl Reducer<'_> {
    /// Removes an executor if its group or the whole fleet is not wanted (SHRINK-4, LIVE-4). If the
    /// group is wanted again, cancels a removal that has not started.
    pub(crate) fn sync_lifecycle(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.get(&id) else {
            return;
        };
        if self.is_group_wanted(&executor.group) {
            if can_cancel_release(executor) {
                self.change(id, |reducer, executor| reducer.cancel_deletion(executor));
            }
            return;
        }
        match self.shutdown {
            Some(Shutdown::Delete) => self.mark_for_deletion(id, Why::Live4, Cause::Killed),
            Some(Shutdown::Drain) => self.release(id, Why::Live4, Cause::Released),
            Some(Shutdown::Leave) => {}
            None => self.release(id, Why::Shrink4, Cause::Released),
        }
    }

    /// SHRINK-2: drains an executor and then deletes it. One that needs no drain is deleted
    /// immediately.
    pub(crate) fn release(&mut self, id: ExecutorId, rule: Why, cause: Cause) {
        if let Some(early) = self.early.get_mut(&id) {
            early
                .deferred
                .get_or_insert(DeferredRequest::Release(rule, cause));
            return;
        }
        let Some(executor) = self.executors.get(&id) else {
            return;
        };
        match &executor.lifecycle {
            Lifecycle::Wanted if !executor.drains_on_release(self.config, rule) => {
                self.mark_for_deletion(id, rule, cause)
            }
            Lifecycle::Wanted
            | Lifecycle::MarkedForDeletion {
                precondition: Some(_),
                deferred: None,
                ..
            } => {
                self.change(id, |_, executor| match &mut executor.lifecycle {
                    // The conditional delete may fail. In that case the release applies.
                    Lifecycle::MarkedForDeletion { deferred, .. } => {
                        *deferred = Some(Box::new(DeferredRequest::Release(rule, cause)));
                    }
                    lifecycle => *lifecycle = Lifecycle::released(rule, cause, true),
                });
            }
            // The engine is asked to drain only once, and the other executors are already being
            // deleted or have ended.
            Lifecycle::Draining { .. }
            | Lifecycle::MarkedForDeletion { .. }
            | Lifecycle::Ended { .. } => {}
        }
    }

    /// Marks an executor for deletion without a drain. The pod's own grace period applies.
    pub(crate) fn mark_for_deletion(&mut self, id: ExecutorId, rule: Why, cause: Cause) {
        if let Some(early) = self.early.get_mut(&id) {
            early.deferred = Some(DeferredRequest::Delete(rule, cause));
            return;
        }
        self.change(id, |_, executor| match &mut executor.lifecycle {
            // The executor has ended or is already being deleted unconditionally.
            Lifecycle::Ended { .. }
            | Lifecycle::MarkedForDeletion {
                precondition: None, ..
            } => {}
            // The conditional delete may fail. In that case this deletion applies.
            Lifecycle::MarkedForDeletion { deferred, .. } => {
                *deferred = Some(Box::new(DeferredRequest::Delete(rule, cause)))
            }
            lifecycle => *lifecycle = Lifecycle::marked_for_deletion(rule, cause, false),
        });
        self.withdraw_if_refused(id);
    }

    /// END-4: drops an unwanted executor whose create was refused. No pod ever existed, so no
    /// notice is sent.
    pub(crate) fn withdraw_if_refused(&mut self, id: ExecutorId) {
        if self.executors.matches(&id, is_refused_request) {
            self.drop_executor(id);
        }
    }

    /// SHRINK-3: accepts a registration, unless the executor is marked for deletion, has ended, is
    /// a ghost, or was never issued.
    pub(crate) fn apply_registration(&mut self, id: ExecutorId) {
        let now = self.now;
        let accepted = self.change(id, |reducer, executor| {
            if executor.lifecycle.is_deleted() {
                force_deletion(&mut executor.lifecycle);
                return false;
            }
            reducer.mark_healthy(id, executor);
            reducer.record_start_time(executor);
            executor.register(now);
            if executor.class() == Some(Class::Terminating) {
                drain_on_external_delete(reducer.config, executor);
            }
            // GROW-3: the registration proves that the create took effect.
            if matches!(executor.pod, Pod::Unseen { .. })
                && executor.write.failed_create().is_some()
            {
                executor.write = Write::None;
                executor.termination_reason = None;
            }
            true
        });
        match accepted {
            Some(true) => return,
            None if self.never_issued(id) => self.findings.raise(Finding::UnknownExecutor(id)),
            None if !self.is_known_id(id) => return self.put_early(id),
            Some(false) | None => {}
        }
        self.refused.insert(id);
    }

    /// SHRINK-1: the pod has changed since it was observed, so the deletion is canceled and the
    /// next plan decides again.
    pub(crate) fn on_precondition_failed(&mut self, id: ExecutorId, sent: Sent) {
        let at = self.now;
        self.change(id, |reducer, executor| {
            let Lifecycle::MarkedForDeletion {
                precondition: Some(beyond),
                ..
            } = executor.lifecycle
            else {
                executor.write = Write::None;
                return;
            };
            let ahead = executor.seen().is_some_and(|seen| seen.revision > beyond);
            // If an earlier attempt was unclear, the change may be that delete itself. Cancel only
            // if a newer observation shows that the pod is not terminating.
            let still_alive = ahead && executor.class() != Some(Class::Terminating);
            if !sent.unclear || still_alive {
                reducer.cancel_deletion(executor);
            }
            executor.write = match ahead {
                true => Write::None,
                false => Write::Stale { beyond, at },
            };
        });
        self.sync_lifecycle(id);
    }

    /// SHRINK-5: returns whether to set this list aside and request another, because it lacks too
    /// many executors. The second list is trusted whatever it contains.
    pub(crate) fn is_suspicious(
        &mut self,
        started: Time,
        listing: &Listing,
        listed: &BTreeSet<ExecutorId>,
    ) -> bool {
        if let Some(set_aside_at) = self.view.set_aside {
            let second = started >= set_aside_at;
            self.view.discarded = !second;
            if second {
                self.view.set_aside = None;
                self.findings.clear(&Finding::SuspiciousLoss);
            }
            return !second;
        }
        let Some(percent) = self.config.shrinking.suspicious_loss else {
            return false;
        };
        let (mut counting, mut lacking) = (0u64, 0u64);
        for (id, executor) in self.executors.iter() {
            if let Some(seen) = executor.seen().filter(|_| executor.counts()) {
                counting += 1;
                let lacks = !listed.contains(id) && seen.revision <= listing.revision;
                lacking += u64::from(lacks);
            }
        }
        let suspicious = counting >= MIN_SUSPICIOUS_SIZE
            && lacking.saturating_mul(100) >= counting.saturating_mul(u64::from(percent));
        if suspicious {
            self.view.set_aside = Some(self.now);
            self.view.discarded = true;
            self.findings.raise(Finding::SuspiciousLoss);
        }
        suspicious
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// Returns whether the group's executors may keep running. All groups count as wanted until the
    /// desired state is known, which also covers executors that were released for a suspension that
    /// has since ended.
    pub(crate) fn is_group_wanted(&self, group: &Group) -> bool {
        let state = self.groups.get(group);
        let wanted = !self.desired_known || state.is_some_and(|state| state.spec.is_some());
        let in_cooldown = |state: &GroupState| state.gang.cooldown_until(self.now).is_some();
        self.shutdown.is_none() && !self.suspended && wanted && !state.is_some_and(in_cooldown)
    }

    /// SHRINK-1, GROW-6: makes the executor wanted again, unless it is disrupted or a release or
    /// kill arrived in the meantime.
    pub(crate) fn cancel_deletion(&mut self, executor: &mut Executor) {
        let lifecycle = std::mem::replace(&mut executor.lifecycle, Lifecycle::Wanted);
        executor.delete_issued = false;
        if lifecycle.reserves_slot()
            && let Some(state) = self.groups.get_mut(&executor.group)
        {
            state.reserved_slots = state.reserved_slots.saturating_sub(1);
        }
        if let Lifecycle::MarkedForDeletion {
            deferred: Some(deferred),
            ..
        } = lifecycle
        {
            executor.lifecycle = match *deferred {
                DeferredRequest::Release(rule, cause) => {
                    // SERVICE: a drain that was already announced continues, with its deadline.
                    match executor.worker().service.notified_at {
                        None => {
                            let needs_drain = executor.drains_on_release(self.config, rule);
                            Lifecycle::released(rule, cause, needs_drain)
                        }
                        notified_at => Lifecycle::Draining {
                            rule,
                            cause,
                            notified_at,
                            until: None,
                        },
                    }
                }
                DeferredRequest::Delete(rule, cause) => {
                    Lifecycle::marked_for_deletion(rule, cause, false)
                }
            };
        }
        if let Some(kind) = executor.disruption {
            self.disrupt(executor, kind, None);
        }
        executor.drain_if_evicted(self.config);
    }

    /// SHRINK-5: counts the removal of one excess executor against the delete rate limit.
    pub(crate) fn count_excess_delete(&mut self) {
        let now = self.now;
        if let Some(budget) = self.config.shrinking.max_deletes {
            self.excess_deletes.record(now, budget.every);
        }
    }
}

/// Ensures that an executor is deleted even if its conditional delete fails. An executor whose
/// registration was refused is of no use to the engine.
fn force_deletion(lifecycle: &mut Lifecycle) {
    if let Lifecycle::MarkedForDeletion {
        rule,
        cause,
        precondition: Some(_),
        deferred: deferred @ None,
        ..
    } = lifecycle
    {
        *deferred = Some(Box::new(DeferredRequest::Delete(*rule, cause.clone())));
    }
}

/// Returns whether the executor is marked for deletion, its create definitely had no effect, and
/// nothing suggests that a pod exists.
fn is_refused_request(executor: &Executor) -> bool {
    let refused = executor.write.failed_create();
    refused.is_some_and(|(_, unclear)| !unclear)
        && matches!(executor.lifecycle, Lifecycle::MarkedForDeletion { .. })
        && executor.is_requested()
}

/// SHRINK-4: returns whether the executor was released because its group was removed or suspended,
/// and neither a drain notice nor a delete has been sent yet.
fn can_cancel_release(executor: &Executor) -> bool {
    let lifecycle = &executor.lifecycle;
    let was_notified = lifecycle.drain_notified_at().is_some()
        || matches!(
            lifecycle,
            Lifecycle::MarkedForDeletion { drained: true, .. }
        );
    lifecycle.rule() == Some(Why::Shrink4) && !was_notified && !executor.delete_issued
}
