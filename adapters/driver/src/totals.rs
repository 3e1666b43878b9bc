//! Sums over a fleet's groups, which follow its status at the cost of the changes alone.

use evenkeel_core::{
    Status,
    plan::{GroupStatus, Reason, Unmet},
};

/// The sums for the latest status.
#[derive(Debug, Default)]
pub struct Totals {
    status: Status,
    pub executors: u64,
    /// Executors that are being removed and may still have a task.
    pub busy: u64,
    /// Groups that show that another controller may hold the lease (LIVE-1).
    pub standby_groups: u64,
    /// Groups with a target above 0.
    pub wanted_groups: u64,
    pub halted_groups: u64,
}

/// Returns what a group adds to each sum, in the order of the fields.
fn terms(group: &GroupStatus) -> [u64; 5] {
    let has = |unmet| group.unmet.contains_key(&unmet);
    let waiting = group.reasons.get(&Reason::WaitingForTasks);
    // If the namespace does not exist, no controller holds the lease. If it is only terminating, it
    // still has executors.
    let is_standby = has(Unmet::NoLease) || has(Unmet::NamespaceGone) && group.by_class.is_empty();
    [
        group.by_class.values().sum(),
        waiting.map_or(0, |waiting| waiting.executors),
        is_standby.into(),
        (group.target > 0).into(),
        has(Unmet::Halted).into(),
    ]
}

impl Totals {
    pub fn update(&mut self, status: &Status) {
        for (_, before, now) in status.changes_since(&self.status) {
            let [before, now] = [before, now].map(|group| group.map(terms).unwrap_or_default());
            let sums = [
                &mut self.executors,
                &mut self.busy,
                &mut self.standby_groups,
                &mut self.wanted_groups,
                &mut self.halted_groups,
            ];
            for (index, sum) in sums.into_iter().enumerate() {
                *sum = *sum - before[index] + now[index];
            }
        }
        self.status.clone_from(status);
    }
}
