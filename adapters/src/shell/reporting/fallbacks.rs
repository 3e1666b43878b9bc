//! Reports when a group switches to or from a fallback template (NEXT), and when a group releases
//! all its executors because too few became ready (GANG).

use crate::meaning;
use evenkeel_core::{Controller, Group, Time, plan::InUse};
use std::collections::BTreeMap;

/// The reason shown for a gang that was released and is waiting to retry.
pub(in crate::shell) const GANG_RELEASED: &str =
    "too few executors became ready within minimum_timeout, so all were released (minimum)";

/// Tracks the last reported fallbacks and gang releases, so that each change is reported once.
#[derive(Debug, Default)]
pub(in crate::shell) struct FallbackReporter {
    fallbacks: BTreeMap<Group, InUse>,
    released_gangs: BTreeMap<Group, Time>,
}

impl FallbackReporter {
    /// Returns messages for the changes since the last call.
    pub fn new_messages(&mut self, controller: &Controller) -> Vec<String> {
        let mut groups = controller.config().every_group();
        if groups.all(|group| group.fallbacks.is_empty() && group.minimum.is_none()) {
            return Vec::new();
        }
        let (snapshot, mut messages) = (controller.snapshot(), Vec::new());
        let to_owned = |(group, in_use): (&Group, InUse)| (group.clone(), in_use);
        let fallbacks: BTreeMap<_, _> = snapshot.fallbacks_in_use().map(to_owned).collect();
        for (group, in_use) in &fallbacks {
            let before = self.fallbacks.get(group);
            if before.is_none_or(|before| before.fallback != in_use.fallback) {
                messages.push(format!("group {group}: {}", meaning::fallback(in_use)));
            }
        }
        let recovered = self.fallbacks.keys();
        let recovered = recovered.filter(|group| !fallbacks.contains_key(*group));
        messages.extend(recovered.map(|group| {
            format!("group {group}: new executors use the primary template again (fallbacks)")
        }));
        self.fallbacks = fallbacks;
        let to_owned = |(group, until): (&Group, Time)| (group.clone(), until);
        let released_gangs: BTreeMap<_, _> = snapshot.given_back().map(to_owned).collect();
        for (group, until) in &released_gangs {
            if self.released_gangs.get(group) != Some(until) {
                let seconds = until.since(snapshot.now()).0.div_ceil(1000);
                messages.push(format!(
                    "group {group}: {GANG_RELEASED}; retrying in {seconds}s"
                ));
            }
        }
        self.released_gangs = released_gangs;
        messages
    }
}
