//! The methods of [`Handle`] that wait for a status.

use super::Handle;
use crate::{
    error::{NotReached, RunError},
    group_filter::GroupFilter,
    status::{BlockedReason, GroupView},
};
use evenkeel_core::{
    Group, Status, Time,
    plan::{Reason, Unmet},
};
use evenkeel_port::util::lock;
use std::{collections::BTreeMap, sync::Arc};

/// Why [`Handle::wait_until_ready`] gave up.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WaitError {
    /// A group's executors cannot start.
    #[error("group {group}: {message}")]
    #[non_exhaustive]
    Blocked {
        /// The affected group.
        group: Group,
        /// The kind of the problem.
        reason: BlockedReason,
        /// The explanation, with the cluster's message if there is one. If the fleet has not created a pod
        /// yet, further lines list each permission, quota and policy in its way.
        message: String,
    },
    /// The fleet is [suspended](Handle::suspend), so it starts no executors.
    #[error("the fleet is suspended")]
    Suspended,
    /// The fleet has ended, or is shutting down.
    #[error("the fleet ended before its executors were ready")]
    Ended,
    /// The fleet could not start.
    #[error(transparent)]
    Failed(RunError),
}

/// Returns whether the group has all its executors, and at most has to remove others.
fn is_ready(view: &GroupView) -> bool {
    let is_harmless = |reason, executors| match reason {
        Reason::NoDesired | Reason::NoLease | Reason::NotSynced => false,
        Reason::Excess | Reason::Terminating | Reason::WaitingForTasks | Reason::Updating => true,
        _ => executors == 0,
    };
    view.ready >= view.desired
        && view.rolling == 0
        && (view.outdated == 0 || view.keeps_outdated)
        && view
            .reasons
            .iter()
            .all(|each| is_harmless(each.reason, each.executors))
}

/// # Wait for executors
impl Handle {
    /// Waits until every group has at least its target of ready executors, and no rollout is in
    /// progress. An executor is ready once it has [registered](Self::registered) or, without an
    /// engine, has run for `healthy_after` (10 seconds). Cancellation-safe.
    ///
    /// The wait continues through problems that can pass by themselves, such as a full quota, a lack
    /// of nodes or an unreachable cluster. Use `tokio::time::timeout` to limit it.
    ///
    /// # Errors
    /// Fails with the cluster's reason if executors fail to start and the next attempt after a
    /// backoff fails too. With an image that cannot be pulled, that takes about 5 minutes by default.
    /// Also fails if executors are missing because the fleet has halted, is suspended, lacks a
    /// permission or has used up its budget, or if the fleet ends. An error does not stop the fleet.
    pub async fn wait_until_ready(&self) -> Result<Arc<Status>, WaitError> {
        let since = self.now();
        // Wait for the task to process all earlier commands.
        self.snapshot().await.map_err(|_| self.end_error())?;
        let (mut receiver, mut filter) = (self.status(), GroupFilter::default());
        loop {
            if self.requested_shutdown().is_some() {
                return Err(WaitError::Ended);
            }
            let status = receiver.borrow_and_update().clone();
            let (queued, mut suspects) = (self.queued(), BTreeMap::new());
            let view = |group: &Group| {
                let mut view = GroupView::new(&status.groups[group], queued.get(group).copied());
                let config = &lock(&self.desired).requests.config;
                view.keeps_outdated = !config.group(group).roll.on_change;
                view
            };
            let unready = filter.update(&status, |group, _| {
                let view = suspects.entry(group.clone()).or_insert(view(group));
                !is_ready(view)
            });
            if unready.is_empty() && self.has_latest_targets(&status) {
                return Ok(status);
            }
            // A problem of the whole fleet need not change the status, but shows in every group.
            suspects.extend(unready.first().map(|group| (group.clone(), view(group))));
            // Only the full status has the cluster's messages, but it is too costly for each update.
            if self.wait_error(&suspects, since).is_some()
                && let Some(error) = self.wait_error(&self.fleet_status().await.groups, since)
            {
                return Err(error);
            }
            receiver.changed().await.map_err(|_| self.end_error())?;
        }
    }

    fn end_error(&self) -> WaitError {
        let failure = lock(&self.desired).failure.clone();
        failure.map_or(WaitError::Ended, WaitError::Failed)
    }

    fn wait_error(&self, groups: &BTreeMap<Group, GroupView>, since: Time) -> Option<WaitError> {
        let mut unready = groups.iter().filter(|(_, view)| !is_ready(view));
        unready.find_map(|(group, view)| {
            if view.unmet.contains_key(&Unmet::Suspended) {
                return Some(WaitError::Suspended);
            }
            let blocked = self.pending_reasons.obstacle(group, view, since)?;
            Some(WaitError::Blocked {
                group: group.clone(),
                reason: blocked.reason,
                message: match blocked.obstacles {
                    Some(obstacles) => format!("{}\n{obstacles}", blocked.message),
                    None => blocked.message,
                },
            })
        })
    }

    /// Waits until every group has reached its most recently set target. Cancellation-safe.
    ///
    /// This keeps waiting if executors cannot start, even after the fleet has halted. Use
    /// [`wait_until_ready`](Self::wait_until_ready) to get an error instead.
    ///
    /// # Errors
    /// Fails if the fleet ends first.
    pub async fn wait_until_at_target(&self) -> Result<Arc<Status>, NotReached> {
        // Wait for the task to process all earlier commands. Comparing targets is not enough,
        // because a rollout or a group removal does not change any.
        self.snapshot().await.map_err(|_| NotReached)?;
        self.wait_until(|status| status.at_target && self.has_latest_targets(status))
            .await
    }

    /// Waits until `reached` returns true for the status. Cancellation-safe.
    ///
    /// # Errors
    /// Fails if the fleet ends first.
    pub async fn wait_until(
        &self,
        reached: impl FnMut(&Arc<Status>) -> bool,
    ) -> Result<Arc<Status>, NotReached> {
        let mut status = self.status.subscribe();
        let reached = status.wait_for(reached).await;
        Ok(reached.map_err(|_| NotReached)?.clone())
    }

    fn has_latest_targets(&self, status: &Arc<Status>) -> bool {
        lock(&self.desired).is_reflected_in(status)
    }
}
