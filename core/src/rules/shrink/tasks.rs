//! SHRINK-2: tracks which executors may have a task, and how long their drains may take.

use crate::{
    config::{Config, EngineMode},
    output::{Cause, Why},
    snapshot::{Executor, Idle, Lifecycle, Reducer, Scope, Snapshot},
    types::{ExecutorId, Span, Time},
};
use serde::{Deserialize, Serialize};

/// How long a drain waits for its confirmation by default, unless the executor may have a task.
const CONFIRMATION_TIMEOUT: Span = Span::seconds(300);

/// How long a shutdown waits by default for the registration of an executor that has just started.
const REGISTRATION_TIMEOUT: Span = Span::seconds(5);

/// The evidence of tasks in the fleet's reports, from weakest to strongest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TaskReports {
    #[default]
    None,
    /// The engine has reported an executor as idle, so it may be about to report a task.
    Idle,
    /// An executor has been busy.
    Busy,
    /// An executor has been busy under an earlier incarnation, so those that it left may still be.
    Inherited,
}

impl Snapshot {
    /// Returns whether the engine has reported any executor as busy or idle, or a worker has
    /// reported a task. A task also counts if it was reported to an earlier incarnation.
    #[must_use]
    pub fn reports_tasks(&self) -> bool {
        self.task_reports != TaskReports::None
    }

    pub(crate) fn has_had_task(&self) -> bool {
        self.task_reports >= TaskReports::Busy
    }

    /// LIVE-2: returns whether the Lease would hide from the next incarnation that tasks are reported.
    pub(crate) fn has_unsaved_task(&self) -> bool {
        self.has_had_task() && !self.leadership.checkpoint.had_task
    }
}

impl Executor {
    /// Returns whether the reports about the executor leave open that it has a task. A worker and an
    /// executor in a pool count as busy unless they are known to be idle (WORK, POOL).
    pub fn may_have_task(&self, config: &Config) -> bool {
        let is_assumed_busy = || {
            self.is_registered() && is_always_reported(config, self)
                || self.may_have_reported_elsewhere(config)
        };
        self.is_busy || self.idle().is_none() && config.protects_tasks() && is_assumed_busy()
    }

    /// ROLL: returns whether the executor is replaced before those that may have a task.
    pub fn is_replaced_first(&self, config: &Config) -> bool {
        self.is_idle_worker() || self.idle().is_some() && config.protects_tasks()
    }

    /// Returns whether the executor was chosen for removal and may still have a task.
    pub fn is_finishing_tasks(&self, config: &Config) -> bool {
        matches!(self.lifecycle, Lifecycle::Draining { rule, .. } if rule != Why::End1)
            && (self.is_self_reporting(config) || self.may_have_task(config))
    }

    /// Returns when the executor's drain times out, if its notice is sent at `notified_at`.
    pub fn drain_deadline(&self, config: &Config, notified_at: Time) -> Time {
        let is_chosen_by_controller = matches!(
            self.lifecycle,
            Lifecycle::Draining {
                cause: Cause::Rolled | Cause::Shrunk,
                ..
            }
        );
        let timeout = match config.self_reporting(&self.group) {
            Some(workers) if is_chosen_by_controller => workers.busy_timeout.unwrap_or(Span::NEVER),
            Some(workers) if workers.service.is_some() && config.limits_every_service_drain() => {
                match (workers.busy_timeout, config.shrinking.drain_timeout) {
                    (Some(timeout), Span::AUTO) => timeout,
                    (Some(timeout), other) => timeout.min(other),
                    (None, other) => other,
                }
            }
            _ => config.shrinking.drain_timeout,
        };
        let is_new = !self.is_registered() && !self.adopted;
        match (timeout, self.idle()) {
            (Span::AUTO, _) if self.may_have_task(config) => Time::NEVER,
            (Span::AUTO, Some(idle)) => notified_at.max(idle.since).after(CONFIRMATION_TIMEOUT),
            (Span::AUTO, None) if is_new && self.lifecycle.rule() == Some(Why::Live4) => {
                notified_at.after(REGISTRATION_TIMEOUT)
            }
            (Span::AUTO, None) => notified_at.after(CONFIRMATION_TIMEOUT),
            _ => notified_at.after(timeout),
        }
    }
}

/// Returns whether the executor's group reports tasks without the help of an engine.
fn is_always_reported(config: &Config, executor: &Executor) -> bool {
    config.group(&executor.group).pool || executor.is_self_reporting(config)
}

/// Returns when a drain that has been announced ends without its confirmation.
pub(crate) fn drain_ends_at(config: &Config, executor: &Executor) -> Option<Time> {
    let Lifecycle::Draining { until, .. } = executor.lifecycle else {
        return None;
    };
    let notified_at = Time::from(executor.lifecycle.drain_notified_at()?);
    let ends = executor.drain_deadline(config, notified_at);
    Some(until.map_or(ends, |until| ends.min(until.into())))
}

impl<S: Scope> Reducer<'_, S> {
    /// Notes what a report has shown. Returns `false` if the config ignores that.
    pub(crate) fn note_task_report(&mut self, shown: TaskReports) -> bool {
        let applies = self.config.protects_tasks() && self.config.engine == EngineMode::Registering;
        if applies {
            self.task_reports = self.task_reports.max(shown);
        }
        applies
    }

    /// LIVE-2: counts an adopted executor as busy until it is reported as idle, because its last
    /// report went to an earlier incarnation.
    pub(crate) fn inherit_task(&mut self, executor: &mut Executor) {
        if !executor.adopted {
            return;
        }
        if is_always_reported(self.config, executor) {
            self.note_task_report(TaskReports::Busy);
        } else if self.task_reports == TaskReports::Inherited && executor.is_registered() {
            executor.is_busy = executor.idle().is_none();
        }
    }
}

impl Reducer<'_> {
    /// Applies the engine's report that an executor is idle with the priority `keep`, or busy
    /// without one.
    pub(crate) fn set_idle(&mut self, id: ExecutorId, keep: Option<i32>) {
        let shown = keep.map_or(TaskReports::Busy, |_| TaskReports::Idle);
        let (now, applies) = (self.now, self.note_task_report(shown));
        let is_busy = applies && keep.is_none();
        if let Some(early) = self.early.get_mut(&id) {
            (early.idle, early.is_busy) = (Idle::after(early.idle, now, keep), is_busy);
            return;
        }
        let has_changed = self.change(id, |_, executor| {
            let was_idle = executor.idle().is_some();
            executor.set_idle(now, keep);
            executor.is_busy = is_busy;
            was_idle != executor.idle().is_some()
        });
        if applies && has_changed == Some(true) {
            self.replace_idle_first(id);
        }
    }
}
