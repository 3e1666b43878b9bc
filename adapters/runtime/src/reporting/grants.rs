//! Reports changes in the extra memory and disk that a group's new executors get beyond their
//! template (MORE).

use crate::diagnostic::Diagnostic;
use evenkeel_core::{ExecutorId, Group, Snapshot, input::Grant, plan::RefusedMemory};
use std::collections::BTreeMap;

/// The newest executor created in each group, with its resource grant.
#[derive(Debug, Default)]
pub(super) struct GrantReporter(BTreeMap<Group, (ExecutorId, Grant)>);

impl GrantReporter {
    /// Returns a diagnostic if this executor's grant differs from the previous one in its group. Older
    /// executors are ignored, because a delayed or retried create may still carry the grant from when
    /// it was planned.
    pub fn on_create(
        &mut self,
        group: &Group,
        executor: ExecutorId,
        grant: Grant,
    ) -> Option<Diagnostic> {
        let last = self.0.get(group).copied();
        if last.is_some_and(|(newest, _)| executor < newest) {
            return None;
        }
        self.0.insert(group.clone(), (executor, grant));
        let before = last.map_or(Grant::default(), |(_, grant)| grant);
        (grant != before).then(|| Diagnostic::ResourcesChanged {
            group: group.clone(),
            grant,
        })
    }

    pub fn remove_group(&mut self, group: &Group) {
        self.0.remove(group);
    }
}

/// The memory size that each group has last been reported to have given up.
#[derive(Debug, Default)]
pub(super) struct RefusalReporter(BTreeMap<Group, RefusedMemory>);

impl RefusalReporter {
    /// Returns a diagnostic for each size that was given up since the last call.
    pub fn changes(&mut self, snapshot: &Snapshot) -> Vec<Diagnostic> {
        let mut diagnostics = Vec::new();
        for (group, refused) in snapshot.refused_memory() {
            if self.0.get(group) != Some(refused) {
                self.0.insert(group.clone(), refused.clone());
                diagnostics.push(Diagnostic::MemoryRefused {
                    group: group.clone(),
                    refused: refused.clone(),
                });
            }
        }
        diagnostics
    }

    pub fn remove_group(&mut self, group: &Group) {
        self.0.remove(group);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retried_older_executor_is_not_reported() {
        let more = Grant {
            memory: Some(3 << 30),
            disk: None,
        };
        let mut grants = GrantReporter::default();
        let mut report = |sequence, grant| {
            let executor = ExecutorId::new(1, sequence);
            let message = grants.on_create(&"a".into(), executor, grant);
            message.map(|message| message.to_string().contains("3Gi"))
        };
        let none = Grant::default();
        let all = [
            (1, none),
            (3, more),
            (2, none),
            (4, more),
            (2, none),
            (5, none),
        ];
        let all = all.map(|(sequence, grant)| report(sequence, grant));
        assert_eq!(all, [None, Some(true), None, None, None, Some(false)]);
    }
}
