//! Reports when a group switches to or from a fallback template (NEXT), and when a group releases
//! all its executors because too few became ready (GANG).

use crate::diagnostic::Diagnostic;
use evenkeel_core::{Controller, Group, Time, plan::InUse};
use std::collections::BTreeMap;

/// Tracks the last reported fallbacks and gang releases, so that each change is reported once.
#[derive(Debug, Default)]
pub(super) struct FallbackReporter {
    fallbacks: BTreeMap<Group, InUse>,
    released_gangs: BTreeMap<Group, Time>,
}

impl FallbackReporter {
    /// Returns diagnostics for the changes since the last call.
    pub fn changes(&mut self, controller: &Controller) -> Vec<Diagnostic> {
        let (snapshot, mut diagnostics) = (controller.snapshot(), Vec::new());
        let to_owned = |(group, in_use): (&Group, InUse)| (group.clone(), in_use);
        let fallbacks: BTreeMap<_, _> = snapshot.fallbacks_in_use().map(to_owned).collect();
        for (group, in_use) in &fallbacks {
            let before = self.fallbacks.get(group);
            if before.is_none_or(|before| before.fallback != in_use.fallback) {
                diagnostics.push(Diagnostic::FallbackInUse {
                    group: group.clone(),
                    fallback: *in_use,
                });
            }
        }
        let recovered = self.fallbacks.keys();
        let recovered = recovered.filter(|group| !fallbacks.contains_key(*group));
        diagnostics.extend(recovered.map(|group| Diagnostic::PrimaryTemplateInUse {
            group: group.clone(),
        }));
        self.fallbacks = fallbacks;
        let to_owned = |(group, until): (&Group, Time)| (group.clone(), until);
        let released_gangs: BTreeMap<_, _> = snapshot.released_gangs().map(to_owned).collect();
        for (group, until) in &released_gangs {
            if self.released_gangs.get(group) != Some(until) {
                diagnostics.push(Diagnostic::GangReleased {
                    group: group.clone(),
                    retry_in: until.since(snapshot.now()),
                });
            }
        }
        self.released_gangs = released_gangs;
        diagnostics
    }
}
