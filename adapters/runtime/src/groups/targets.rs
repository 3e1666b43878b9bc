//! Tracks where each group's target came from, to decide whether a target that another driver saved
//! replaces it (LIVE-2).

use super::saved_targets::{SavedTarget, SavedTargets};
use evenkeel_core::{Group, input::Shutdown};
use jiff::{SignedDuration, Timestamp};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The origin of each group's target, and whether targets are passed between drivers.
#[derive(Debug, Default)]
pub(crate) struct TargetOrigins {
    /// Whether the targets are saved in the Lease.
    pub is_saving: bool,
    /// Whether the targets that another driver saved are ignored.
    pub ignores_saved: bool,
    /// The groups that the fleet file or builder has.
    pub declared: BTreeSet<Group>,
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
    /// Returns the group's saved target. A group without one is added as removed.
    pub fn entry(&mut self, group: &Group) -> &mut SavedTarget {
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

    /// Identifies the result of [`Self::targets_to_save`] for the same arguments.
    pub fn stamp(&self, owner: Option<String>, shutdown: Option<Shutdown>) -> TargetsStamp {
        TargetsStamp {
            version: self.version,
            owner,
            shutdown,
        }
    }

    /// Returns the targets to save, or `None` if saving is off. A fleet that is ending with its
    /// executors has no targets, so that the next run does not restore them even if this one is
    /// killed before it removes the Lease.
    pub fn targets_to_save(
        &mut self,
        owner: Option<String>,
        shutdown: Option<Shutdown>,
    ) -> Option<Arc<SavedTargets>> {
        if !self.is_saving {
            return None;
        }
        if shutdown.is_some_and(|mode| mode != Shutdown::Leave) {
            let groups = BTreeMap::new();
            return Some(Arc::new(SavedTargets { owner, groups }));
        }
        if self.targets.owner != owner {
            Arc::make_mut(&mut self.targets).owner = owner;
        }
        Some(self.targets.clone())
    }
}
