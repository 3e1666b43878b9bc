//! Follows which groups of a fleet's status meet a condition, at the cost of the changes alone.

use evenkeel_core::{Group, Status, plan::GroupStatus};
use std::{collections::BTreeSet, sync::Arc};

#[derive(Debug, Default)]
pub(crate) struct GroupFilter {
    status: Arc<Status>,
    matching: BTreeSet<Group>,
}

impl GroupFilter {
    /// Returns the groups of `status` that meet the condition. It is evaluated only for those that
    /// have changed since the last call.
    pub fn update(
        &mut self,
        status: &Arc<Status>,
        mut condition: impl FnMut(&Group, &GroupStatus) -> bool,
    ) -> &BTreeSet<Group> {
        for (group, _, now) in status.changes_since(&self.status) {
            match now.is_some_and(|now| condition(group, now)) {
                true => self.matching.insert(group.clone()),
                false => self.matching.remove(group),
            };
        }
        self.status = status.clone();
        &self.matching
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changed_groups_are_checked() {
        let mut status = Arc::<Status>::default();
        let groups = (0..1000).map(|nth| (Group::from(format!("g{nth}")), GroupStatus::default()));
        Arc::make_mut(&mut status).groups = groups.collect();
        let mut filter = GroupFilter::default();
        let mut update = |status: &Arc<Status>| {
            let mut checks = 0;
            let matching = filter.update(status, |_, group| {
                checks += 1;
                group.target > 0
            });
            (matching.len(), checks)
        };
        assert_eq!(update(&status), (0, 1000));
        Arc::make_mut(&mut status).groups["g7"].target = 1;
        assert_eq!(update(&status), (1, 1));
        assert_eq!(update(&status), (1, 0));
        Arc::make_mut(&mut status).groups.remove("g7");
        assert_eq!(update(&status), (0, 0));
    }
}
