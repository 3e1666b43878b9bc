//! FAIL-3, ROLL: retries a create that a quota refused once a rollout has freed some of that quota,
//! instead of waiting for the group's hold to end.

use super::{
    Reducer,
    groups::HoldReason,
    record::{Executor, Write},
};
use crate::{
    output::Cause,
    types::{ExecutorId, Span, Time},
};

/// Time for Kubernetes to lower a quota's usage after a pod is gone, which it does asynchronously.
const QUOTA_UPDATE_DELAY: Span = Span::seconds(1);

impl Reducer<'_> {
    /// Handles the removal of an executor's pod. If a rollout deleted it, the group's quota hold
    /// ends and one refused create is retried early. The others keep their retry times, because one
    /// pod frees the quota for only one more.
    pub(super) fn reuse_freed_quota(&mut self, id: ExecutorId) {
        let was_rolled = |executor: &&Executor| {
            let reason = executor.termination_reason.as_ref();
            reason.is_some_and(|reason| reason.cause == Cause::Rolled)
        };
        let Some(executor) = self.executors.get(&id).filter(was_rolled) else {
            return;
        };
        let group = executor.group.clone();
        // Flight records of version 0.1.0 have neither setting, and must replay unchanged.
        let roll = &self.config.group(&group).roll;
        if !roll.wait_for_ready && roll.max_unavailable == 0 {
            return;
        }
        let retry_at = self.now.after(QUOTA_UPDATE_DELAY);
        let Some(state) = self.groups.get_mut(&group) else {
            return;
        };
        match &mut state.hold {
            Some(hold) if hold.reason != HoldReason::Quota => return,
            Some(hold) => (hold.until, hold.succeeded_since) = (hold.until.min(retry_at), true),
            // Another create has succeeded since, but refused ones may still be waiting.
            None => {}
        }
        state.quota_updated_at = Some(retry_at);
        if state.tally.create_retrying == 0 {
            return;
        }
        let waiting = self.executors.iter().find(|(_, executor)| {
            let was_refused = matches!(executor.write.failed_create(), Some((_, false)));
            was_refused && executor.group == group && executor.create_retry_at() > Some(retry_at)
        });
        if let Some(waiting) = waiting.map(|(id, _)| *id) {
            self.change(waiting, |_, executor| {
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
}
