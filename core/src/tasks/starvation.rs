//! Decides about the tasks whose group has no executor that could run them.

use super::{Scheduler, Ticket, queue::Queue, task::Failure};
use crate::{
    config::Config,
    input::LastFailure,
    output::Cause,
    snapshot::Snapshot,
    types::{Group, Span, Time},
};

/// How long a task waits for a group whose executors fail to start. That covers three probes, so a
/// short outage of something that the executors depend on fails no task.
const START_TIMEOUT: Span = Span::seconds(300);
/// How long a group is without executors before its tasks run on those that stay for their data.
const LINGERING_AFTER: Span = Span::seconds(60);

impl Scheduler {
    /// Returns whether no executor serves the tasks of a group, or for `None` those of any group.
    #[must_use]
    pub fn is_starved(&self, group: Option<&Group>) -> bool {
        let serves = |it: &Queue| it.staying > 0 || it.uses_lingering && !it.lingering.is_empty();
        match group {
            Some(_) => !self.queues.get(group).is_some_and(serves),
            None => !self.queues.iter().any(|(_, queue)| serves(queue)),
        }
    }

    /// Returns a failure which shows that `group` cannot start executors for the starved `queue`,
    /// and the time up to which a task must have been submitted to be rejected for that.
    #[must_use]
    pub fn start_failure<'a>(
        &self,
        queue: Option<&Group>,
        group: &Group,
        snapshot: &'a Snapshot,
    ) -> Option<(&'a LastFailure, Time)> {
        let startup = &snapshot.groups.get(group)?.startup;
        let failure = startup.last_failure.as_deref()?;
        let at = failure.at?;
        let has_waited = self.queues.get(queue)?.empty_since.after(START_TIMEOUT) <= at;
        // Two crashes can be chance, but two timeouts have each taken minutes.
        let is_lasting = startup.has_failed_probe()
            || startup.backoff.is_some() && failure.cause == Cause::StartTimeout;
        (has_waited && is_lasting).then(|| (failure, at.before(START_TIMEOUT)))
    }

    /// Returns the time up to which a task must have been submitted to be rejected for a halt. If bad
    /// tasks may have caused the halt, later tasks get the next probe.
    #[must_use]
    pub fn halt_applies_until(&self, config: &Config) -> Time {
        match self.last_crash_with_task {
            Some(at) if config.probes_while_halted() => at,
            _ => Time::NEVER,
        }
    }

    /// Fails the tasks that wait in a queue, and were submitted up to `until`. Returns them.
    pub fn reject(&mut self, group: Option<&Group>, until: Time) -> Vec<Ticket> {
        let is_due = |ticket: &Ticket| self.tasks[ticket].submitted_at <= until;
        let lanes = self.queues.get(group).into_iter().flat_map(Queue::lanes);
        let due = lanes.flat_map(|lane| lane.iter().copied().take_while(is_due));
        // A task that requires an executor is in a lane only while its retry is delayed.
        let due = Vec::from_iter(due.filter(|ticket| self.tasks[ticket].required().is_none()));
        for ticket in &due {
            self.give_up(*ticket, Failure::Rejected);
        }
        due
    }

    /// Lets leaving executors run any task of a group that gets no others. They may occupy the quota
    /// that their replacements need, while the engine keeps their data until those tasks have run.
    pub(super) fn fall_back_on_leaving_executors(&mut self) {
        let any = &self.queues.any;
        let is_any_starved = any.staying == 0 && any.waiting() > 0;
        for queue in self.queues.groups.values_mut() {
            if !queue.uses_lingering
                && queue.staying == 0
                && (queue.waiting() > 0 || is_any_starved)
                && queue.empty_since.after(LINGERING_AFTER) <= self.now
            {
                queue.uses_lingering = true;
                self.stale.extend(&queue.lingering);
            }
        }
    }

    pub(super) fn stop_using_lingering_executors(&mut self, group: &Group) {
        let queue = self.queues.get_mut(Some(group));
        if std::mem::take(&mut queue.uses_lingering) {
            for id in queue.lingering.clone() {
                self.refresh(id);
            }
        }
    }
}
