//! Warns when a group has waited for a long time for the tasks of executors that it removes
//! (SHRINK-2).

use crate::{diagnostic::Diagnostic, group_filter::GroupFilter};
use evenkeel_core::{Controller, Group, Span, Time, plan::Reason};
use std::collections::BTreeMap;

/// How long a group waits before the warning.
const WARN_AFTER: Span = Span::seconds(300);
/// The interval between checks, which keeps them out of the cost of each input.
const CHECK_INTERVAL: Span = Span::seconds(5);

/// Tracks the groups that wait for tasks.
#[derive(Debug, Default)]
pub(super) struct LongDrains {
    next_check: Time,
    waiting: GroupFilter,
    /// When the warning for each waiting group is due, which is never once it has been emitted.
    due: BTreeMap<Group, Time>,
}

impl LongDrains {
    /// Returns one diagnostic for each wait that has become long.
    pub fn changes(&mut self, controller: &Controller) -> Vec<Diagnostic> {
        let (snapshot, status) = (controller.snapshot(), controller.status());
        let (now, mut diagnostics) = (snapshot.now(), Vec::new());
        if now < self.next_check {
            return diagnostics;
        }
        self.next_check = now.after(CHECK_INTERVAL);
        let has_reason = |group: &Group, _: &_| status.has_reason(group, Reason::WaitingForTasks);
        let waiting = self.waiting.update(status, has_reason);
        // The status of a Fleet resource explains the wait of a service.
        let is_waiting =
            |group: &Group| waiting.contains(group) && controller.config().service(group).is_none();
        self.due.retain(|group, _| is_waiting(group));
        for group in waiting.iter().filter(|group| is_waiting(group)) {
            let due = self.due.entry(group.clone());
            let due = due.or_insert(now.after(WARN_AFTER));
            if *due <= now {
                *due = Time::NEVER;
                let executors = snapshot.executors_in(group);
                let executors =
                    executors.filter(|(_, it)| it.is_finishing_tasks(controller.config()));
                diagnostics.push(Diagnostic::WaitingForTasks {
                    group: group.clone(),
                    executors: executors.map(|(id, _)| id).collect(),
                });
            }
        }
        diagnostics
    }
}
