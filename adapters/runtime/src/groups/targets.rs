//! Tracks where each group's target came from, to decide whether a target that another driver saved
//! replaces it (LIVE-2).

use super::desired::DesiredState;
use crate::{
    Internals,
    diagnostic::Diagnostic,
    handle::Handle,
    lease::saved_targets::{SavedTarget, SavedTargets},
    message::{Message, query},
};
use evenkeel_core::{
    Group,
    input::{DesiredChange, Shutdown},
};
use evenkeel_port::util::lock;
use jiff::{SignedDuration, Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

/// How long [`Handle::flush_targets`] waits for the cluster.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// The origin of each group's target, and whether targets are passed between drivers.
#[derive(Debug, Default)]
pub(crate) struct TargetOrigins {
    /// Whether the targets are saved in the Lease.
    pub is_saving: bool,
    /// Whether the targets that another driver saved are ignored.
    pub ignores_saved: bool,
    /// The groups that the fleet file or builder has.
    declared: BTreeSet<Group>,
    /// The groups that are declared or in the desired state. Lease writes share them.
    targets: Arc<SavedTargets>,
    /// Counts the changes of `targets`, except for those of `set_at` alone.
    version: u64,
}

/// Two equal stamps stand for [equivalent](SavedTargets::is_equivalent) targets.
#[derive(Debug, PartialEq)]
pub(crate) struct TargetsStamp {
    version: u64,
    owner: Option<String>,
    shutdown: Option<Shutdown>,
}

impl TargetOrigins {
    fn entry(&mut self, group: &Group) -> &mut SavedTarget {
        self.version += u64::from(!self.targets.groups.contains_key(group));
        Arc::make_mut(&mut self.targets)
            .groups
            .entry(group.clone())
            .or_insert(SavedTarget {
                target: 0,
                configured: None,
                set_at: None,
                removed: true,
            })
    }

    /// Records the group's configured target. A changed one supersedes the target that was set at
    /// run time.
    pub fn configure(&mut self, group: Group, configured: Option<u64>) {
        let saved = self.entry(&group);
        if configured.is_some() && configured != saved.configured {
            saved.set_at = None;
        }
        saved.configured = configured;
        self.declared.insert(group);
        self.version += 1;
    }

    /// Records that the group's target was just set at run time.
    pub fn record_set(&mut self, group: &Group, now: Timestamp) {
        if self.is_saving {
            let saved = self.entry(group);
            // The previous time may come from a driver whose clock is ahead.
            let tick = SignedDuration::from_millis(1);
            let earliest = saved.set_at.and_then(|at| at.checked_add(tick).ok());
            saved.set_at = earliest.max(Some(now));
        }
    }

    /// Records the group's current target, or `None` if it is not in the desired state.
    pub fn set_target(&mut self, group: &Group, target: Option<u64>) {
        let before = self.targets.groups.get(group).copied();
        if target.is_none() && !self.declared.contains(group) {
            Arc::make_mut(&mut self.targets).groups.remove(group);
        } else {
            let saved = self.entry(group);
            (saved.target, saved.removed) = (target.unwrap_or(0), target.is_none());
        }
        self.version += u64::from(self.targets.groups.get(group) != before.as_ref());
    }
}

impl DesiredState {
    /// Identifies [`Self::targets_to_save`], at a cost that does not depend on their number.
    pub fn targets_stamp(&self) -> TargetsStamp {
        TargetsStamp {
            version: self.origins.version,
            owner: self.requests.owner.as_ref().map(|owner| owner.uid.clone()),
            shutdown: self.shutdown,
        }
    }

    /// Returns the targets to save, or `None` if saving is off. A fleet that is ending with its
    /// executors has no targets, so that the next run does not restore them even if this one is
    /// killed before it removes the Lease.
    pub fn targets_to_save(&mut self) -> Option<Arc<SavedTargets>> {
        if !self.origins.is_saving {
            return None;
        }
        let owner = self.requests.owner.as_ref().map(|owner| owner.uid.clone());
        if self.shutdown.is_some_and(|mode| mode != Shutdown::Leave) {
            let groups = BTreeMap::new();
            return Some(Arc::new(SavedTargets { owner, groups }));
        }
        if self.origins.targets.owner != owner {
            Arc::make_mut(&mut self.origins.targets).owner = owner;
        }
        Some(self.origins.targets.clone())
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
