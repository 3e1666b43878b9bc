//! FAIL-3: retries a create that a quota refused once one of the fleet's pods has freed some of that
//! quota, instead of waiting for the group's hold to end.

use super::{
    Reducer,
    groups::{GroupState, Hold, HoldReason},
    record::{Sent, Write},
};
use crate::{
    output::Cause,
    types::{ExecutorId, Group, Span, Time},
};

/// Time for Kubernetes to lower a quota's usage after a pod is gone, which it does asynchronously.
const QUOTA_UPDATE_DELAY: Span = Span::seconds(1);

impl Reducer<'_> {
    /// Handles an executor whose pod has finished or is gone. A quota covers the whole namespace, so
    /// the quota holds of all groups end.
    pub(super) fn reuse_freed_quota(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.get(&id) else {
            return;
        };
        let reason = executor.termination_reason.as_ref();
        let cause = reason.map(|reason| &reason.cause);
        let frees_quota = if self.config.has_original_rules() {
            let roll = &self.config.group(&executor.group).roll;
            cause == Some(&Cause::Rolled) && (roll.wait_for_ready || roll.max_unavailable > 0)
        } else {
            !matches!(cause, Some(Cause::CreateRejected { .. }))
        };
        if !frees_quota {
            return;
        }
        let own = executor.group.clone();
        self.end_quota_hold(&own);
        if self.groups.len() > 1 {
            let others = self.groups.iter();
            let others = others.filter(|(name, state)| state.slow_start.is_some() && **name != own);
            let others: Vec<Group> = others.map(|(name, _)| name.clone()).collect();
            for group in others {
                self.end_quota_hold(&group);
            }
        }
    }

    /// Ends the group's quota hold once the quota's usage is up to date, and retries one refused
    /// create then. The others keep their retry times, because one pod frees the quota for only one
    /// more.
    pub(super) fn end_quota_hold(&mut self, group: &Group) {
        let retry_at = self.now.after(QUOTA_UPDATE_DELAY);
        let Some(state) = self.groups.get_mut(group) else {
            return;
        };
        match &mut state.hold {
            Some(hold) if hold.reason != HoldReason::Quota => return,
            Some(hold) => (hold.until, hold.succeeded_since) = (hold.until.min(retry_at), true),
            // Another create has succeeded since, but refused ones may still be waiting.
            None => {}
        }
        state.quota_updated_at = Some(retry_at);
        let retrying = state.tally.create_retrying as usize;
        if retrying == 0 {
            return;
        }
        // Refused creates are among the newest executors, so this search ends early.
        let newest_first = self.executors.iter().rev();
        let waiting = newest_first
            .filter(|(_, executor)| executor.create_retry_at().is_some() && executor.group == *group)
            .take(retrying)
            .filter(|(_, executor)| {
                matches!(executor.write.failed_create(), Some((at, false)) if at > retry_at)
            });
        if let Some(oldest) = waiting.map(|(id, _)| *id).min() {
            self.change(oldest, |_, executor| {
                if let Write::Retry { at, .. } = &mut executor.write {
                    *at = retry_at;
                }
            });
        }
    }

    /// Returns whether a create that was sent at `sent_at` may have been checked against a quota
    /// usage that still included a pod that is gone now.
    pub(super) fn may_have_raced_quota(&self, id: ExecutorId, sent_at: Time) -> bool {
        let executor = self.executors.get(&id);
        let state = executor.and_then(|executor| self.groups.get(&executor.group));
        state.is_some_and(|state| state.quota_updated_at > Some(sent_at))
    }

    /// Retries such a create as soon as the usage is up to date. The group is held until then, so
    /// that pods which keep ending do not turn off the pacing.
    pub(super) fn retry_after_quota_update(&mut self, id: ExecutorId, sent: Sent) {
        let (now, newest) = (self.now, self.newest_action);
        let mut at = now.after(QUOTA_UPDATE_DELAY);
        if !self.config.has_original_rules() {
            let hold = Hold {
                succeeded_since: true,
                ..Hold::new(at, newest, HoldReason::Quota)
            };
            at = self.hold_group(id, at, |state: &mut GroupState| {
                state.slow_start = Some(1);
                if state.active_hold(now).is_none() {
                    state.hold = Some(hold);
                }
            });
        }
        self.schedule_create_retry(id, at, sent);
    }
}
