//! Tracks where each group's target came from, to decide whether a target that another driver saved
//! replaces it (LIVE-2).

use super::desired::DesiredState;
use crate::{
    Internals,
    diagnostic::Diagnostic,
    handle::Handle,
    lease::saved_targets::{SavedTarget, SavedTargets},
    task::message::{Message, query},
};
use evenkeel_core::{
    Group,
    input::{DesiredChange, DesiredGroup, Shutdown},
};
use evenkeel_port::util::lock;
use jiff::{SignedDuration, Timestamp};
use std::{collections::BTreeMap, time::Duration};

/// How long [`Handle::flush_targets`] waits for the cluster.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// The origin of each group's target, and whether targets are passed between drivers.
#[derive(Debug, Default)]
pub(crate) struct TargetOrigins {
    /// Whether the targets are saved in the Lease.
    pub is_saving: bool,
    /// Whether the targets that another driver saved are ignored.
    pub ignores_saved: bool,
    groups: BTreeMap<Group, Origin>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Origin {
    /// Whether the fleet file or builder has the group.
    is_declared: bool,
    /// The target in the fleet file or builder, if that has one.
    configured: Option<u64>,
    /// When the target was last set, or the group removed, at run time.
    set_at: Option<Timestamp>,
}

impl TargetOrigins {
    /// Records the group's configured target. A changed one supersedes the target that was set at
    /// run time.
    pub fn configure(&mut self, group: Group, configured: Option<u64>) {
        let origin = self.groups.entry(group).or_default();
        if configured.is_some() && configured != origin.configured {
            origin.set_at = None;
        }
        (origin.is_declared, origin.configured) = (true, configured);
    }

    /// Records that the group's target was just set at run time.
    pub fn record_set(&mut self, group: &Group, now: Timestamp) {
        if self.is_saving {
            let origin = self.groups.entry(group.clone()).or_default();
            // The previous time may come from a driver whose clock is ahead.
            let tick = SignedDuration::from_millis(1);
            let earliest = origin.set_at.and_then(|at| at.checked_add(tick).ok());
            origin.set_at = earliest.max(Some(now));
        }
    }

    /// Drops the origins of groups that are neither configured nor in the desired state.
    pub fn retain_groups(&mut self, groups: &BTreeMap<Group, DesiredGroup>) {
        self.groups
            .retain(|group, origin| origin.is_declared || groups.contains_key(group));
    }
}

impl DesiredState {
    /// Returns the targets to save, or `None` if saving is off. A fleet that is ending with its
    /// executors has no targets, so that the next run does not restore them even if this one is
    /// killed before it removes the Lease.
    pub fn targets_to_save(&self) -> Option<SavedTargets> {
        if !self.origins.is_saving {
            return None;
        }
        let is_ending = self.shutdown.is_some_and(|mode| mode != Shutdown::Leave);
        let names = self.groups.keys().chain(self.origins.groups.keys());
        let groups = names.filter(|_| !is_ending).map(|group| {
            let origin = self.origins.groups.get(group).copied().unwrap_or_default();
            let spec = self.groups.get(group);
            let saved = SavedTarget {
                target: spec.map_or(0, |spec| spec.target),
                configured: origin.configured,
                set_at: origin.set_at,
                removed: spec.is_none(),
            };
            (group.clone(), saved)
        });
        Some(SavedTargets {
            owner: self.requests.owner.as_ref().map(|owner| owner.uid.clone()),
            groups: groups.collect(),
        })
    }
}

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
            let origin = desired.origins.groups.entry(group.clone()).or_default();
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
        desired.origins.groups.remove(&group);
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
