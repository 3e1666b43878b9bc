//! END-1: records that a deadline has ended an executor before its task.

use crate::{
    config::Config,
    input::ContainerView,
    observed::PodView,
    output::{Cut, CutBy},
    plan::Class,
    snapshot::{Executor, Lifecycle},
    types::{Span, Time},
};

/// The exit code of a program that got SIGKILL.
const KILLED: i32 = 137;
/// The reasons for that exit code that have nothing to do with a grace period.
const OTHER_KILLS: [&str; 2] = ["OOMKilled", "ContainerStatusUnknown"];

impl Executor {
    /// Returns the deadline that has cut the executor's task, unless the task has ended in time after
    /// all.
    pub fn cut(&self) -> Option<Cut> {
        self.extra.as_deref()?.cut.filter(|_| self.idle().is_none())
    }

    /// Handles a drain that has timed out at `at`.
    pub fn record_drain_timeout(&mut self, config: &Config, at: Time) {
        let Lifecycle::Draining {
            notified_at: Some(notified_at),
            ..
        } = self.lifecycle
        else {
            return;
        };
        if !self.may_have_task(config) || !config.reports_cut_tasks() {
            return;
        }
        let after = at.since(notified_at.into());
        let busy_timeout = (config.self_reporting(&self.group)).and_then(|it| it.busy_timeout);
        let deadline = if at < self.drain_deadline(config, notified_at.into()) {
            CutBy::Disruption
        } else if busy_timeout == Some(after) {
            CutBy::BusyTimeout
        } else {
            CutBy::DrainTimeout
        };
        self.extra_mut().cut = Some(Cut { deadline, after });
    }

    /// Handles a view that may show the end of the grace period. Call it before the view is stored,
    /// because the kubelet sets the grace period to 0 when the pod has finished.
    pub fn record_forced_exit(&mut self, config: &Config, now: Time, view: &PodView) {
        let Some(ContainerView::Terminated { exit_code, reason }) = &view.main else {
            return;
        };
        let terminating = self.seen().filter(|it| it.class == Class::Terminating);
        let Some((since, grace)) = terminating.and_then(|it| Some((it.since, it.deleting?))) else {
            return;
        };
        let after = Span::seconds(grace.into());
        // Both observations are delayed, but a much earlier SIGKILL came from someone else.
        let is_due = now.since(since).0 >= after.0 / 2 || self.adopted;
        let is_forced = *exit_code == KILLED && !OTHER_KILLS.contains(&&**reason) && is_due;
        if is_forced && config.reports_cut_tasks() && !self.has_ended() {
            let deadline = CutBy::GracePeriod;
            self.extra_mut().cut.get_or_insert(Cut { deadline, after });
        }
    }
}
