//! The methods of [`Handle`] that save targets for the next driver, and restore them (LIVE-2).

use super::{Handle, internals::Internals};
use crate::{
    diagnostic::Diagnostic,
    groups::saved_targets::SavedTargets,
    message::{Message, query},
};
use evenkeel_core::{Group, input::DesiredChange};
use evenkeel_port::util::lock;
use std::time::Duration;

/// How long [`Handle::flush_targets`] waits for the cluster.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// # Save targets
impl Handle {
    /// Waits until the current targets, suspension, rollouts, releases and kills are saved for the
    /// next driver, but for at most two seconds. Returns immediately if this controller does not
    /// [save targets](crate::FleetBuilder::keep_targets), does not hold the Lease, or cannot write
    /// it. All of them are also saved without this call.
    pub async fn flush_targets(&self) {
        if lock(&self.desired).origins.is_saving {
            let saved = query(&self.inputs, Message::FlushTargets);
            let _ = tokio::time::timeout(FLUSH_TIMEOUT, saved).await;
        }
    }

    /// Adopts the targets that another driver saved, except where this driver's configured target
    /// differs from the other's, or its own target was set later. Returns a diagnostic for each
    /// target that changes.
    pub(crate) fn restore_targets(&self, saved: &SavedTargets) -> Vec<Diagnostic> {
        let mut desired = lock(&self.desired);
        let (mut change, mut diagnostics) = (DesiredChange::default(), Vec::new());
        for (group, saved) in &saved.groups {
            let Some(mut spec) = desired.groups.get(group).cloned() else {
                continue;
            };
            let origin = desired.origins.entry(group);
            let is_newer = origin.set_at.is_none() || saved.set_at > origin.set_at;
            if !is_newer || !saved.applies_to(origin.configured) {
                continue;
            }
            origin.set_at = saved.set_at;
            if saved.removed {
                diagnostics.push(Diagnostic::RemovalRestored {
                    group: group.clone(),
                });
                change.remove.insert(group.clone());
            } else if spec.target != saved.target {
                diagnostics.push(Diagnostic::TargetRestored {
                    group: group.clone(),
                    target: saved.target,
                    previous: spec.target,
                });
                spec.target = saved.target;
                change.groups.insert(group.clone(), spec);
            }
        }
        if !diagnostics.is_empty() {
            // The fleet's own task is the caller, so the channel is open.
            let _ = self.change(&mut desired, change);
        }
        diagnostics
    }
}

impl Internals<'_> {
    /// Removes a group that a reload has removed from the fleet file. A later file may have it again.
    pub fn remove_configured_group(&self, group: Group) {
        let mut desired = lock(&self.desired);
        desired.origins.declared.remove(&group);
        let mut change = DesiredChange::default();
        change.remove.insert(group);
        let _ = self.change(&mut desired, change);
    }

    /// Records the target that the fleet file has for a group that a reload has added.
    pub fn record_configured_target(&self, group: Group, target: Option<u64>) {
        let mut desired = lock(&self.desired);
        desired.origins.configure(group, target);
        // Any change makes the task check whether it has to save the targets.
        let _ = self.change(&mut desired, DesiredChange::default());
    }
}
