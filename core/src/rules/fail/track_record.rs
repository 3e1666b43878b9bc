//! FAIL-1: records whether any executor of the fleet has worked, after which the default policy
//! never halts it, and with which templates, so that this also holds for the fleet's next run.

use crate::{
    config::{Config, EngineMode},
    observed::TaskReport,
    output::Cause,
    snapshot::{Executor, Reducer, Scope, Snapshot},
    types::{ExecutorId, Span, Time},
};
use im::OrdSet;
use serde::{Deserialize, Serialize};

/// How long a registered executor must run. A registration alone shows little, because a program
/// may register and then exit at once.
const MIN_RUN_TIME: Span = Span::seconds(10);

/// Maximum number of templates that are recorded.
const MAX_TEMPLATES: usize = 16;

/// Whether an executor has worked.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct TrackRecord {
    has_worked: bool,
    /// The hashes of the templates that have worked, including those of earlier runs, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub templates: Vec<u64>,
    /// The healthy executors that would add to this record, each with the time at which it will
    /// have run long enough.
    candidates: OrdSet<(Time, ExecutorId)>,
}

impl TrackRecord {
    /// Returns whether no executor has worked yet, in a fleet whose policy depends on that.
    pub fn awaits_work(&self, config: &Config) -> bool {
        !self.has_worked && config.failing.has_no_budget()
    }

    fn lacks_template(&self, config: &Config, template: u64) -> bool {
        config.probes_while_halted() && !self.templates.contains(&template)
    }

    /// Records that an executor with this template has worked.
    pub fn record_template(&mut self, config: &Config, template: u64) {
        if self.lacks_template(config, template) {
            if self.templates.len() == MAX_TEMPLATES {
                self.templates.remove(0);
            }
            self.templates.push(template);
        }
    }

    /// Returns when the next executor will have run long enough.
    pub fn next_candidate_at(&self) -> Option<Time> {
        self.candidates.get_min().map(|(at, _)| *at)
    }
}

impl Snapshot {
    /// LIVE-2: returns whether executors are failing and none has worked, while the Lease would
    /// tell the next incarnation otherwise.
    pub(crate) fn has_unsaved_track_record(&self, config: &Config) -> bool {
        self.track_record.awaits_work(config)
            && !self.budget.failures.is_empty()
            && !self.leadership.checkpoint.never_worked
    }

    /// LIVE-4: returns whether the Lease lacks a template that has worked.
    pub(crate) fn has_unsaved_templates(&self) -> bool {
        self.track_record.templates != self.leadership.checkpoint.worked
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// Returns whether one of the groups' current templates has worked, as in an earlier run.
    pub(super) fn has_proven_template(&self) -> bool {
        self.groups.iter().any(|(group, state)| {
            let mut templates = self.track_record.templates.iter();
            templates.any(|it| {
                state
                    .template_index(self.config.group(group), *it)
                    .is_some()
            })
        })
    }

    /// Returns when a healthy, running executor has worked.
    fn works_at(&self, executor: &Executor) -> Option<Time> {
        let is_healthy = executor.was_healthy && executor.is_running();
        let seen = executor.seen().filter(|_| is_healthy)?;
        Some(seen.since.after(match self.config.engine {
            EngineMode::None => self.config.failing.healthy_after,
            EngineMode::Registering => MIN_RUN_TIME,
        }))
    }

    /// Follows an executor that may have become healthy.
    pub(crate) fn track_health(&mut self, id: ExecutorId, executor: &Executor) {
        let record = &self.track_record;
        let is_needed = record.awaits_work(self.config)
            || record.lacks_template(self.config, executor.template)
            || self.budget.halted && self.config.probes_while_halted();
        if is_needed && let Some(at) = self.works_at(executor) {
            match at <= self.now {
                true => self.record_work_of(executor),
                false => _ = self.track_record.candidates.insert((at, id)),
            }
        }
    }

    /// Follows an executor's end. A healthy one has worked, however briefly, unless it failed.
    /// Without an engine, it has already run long enough.
    pub(super) fn track_end(&mut self, executor: &Executor, cause: &Cause) {
        let has_worked = !cause.is_failure() || self.config.engine == EngineMode::None;
        if executor.was_healthy && has_worked || self.is_hired(executor) {
            self.record_work_of(executor);
        }
    }

    fn record_work_of(&mut self, executor: &Executor) {
        let config = self.config;
        self.track_record.record_template(config, executor.template);
        self.record_work();
    }

    pub(crate) fn record_work(&mut self) {
        if self.track_record.awaits_work(self.config) {
            self.track_record.has_worked = true;
        }
        if self.config.probes_while_halted() {
            self.lift_halt();
        }
    }
}

impl Reducer<'_> {
    /// Applies a report about an executor's tasks. One that has completed a task has worked.
    pub(crate) fn apply_task_report(&mut self, id: ExecutorId, report: TaskReport) {
        self.change(id, |reducer, executor| match report {
            TaskReport::Completed => reducer.record_work_of(executor),
            TaskReport::Suspect(is_suspect) => executor.runs_suspect = is_suspect,
        });
    }

    /// Checks the candidates whose time has come. This needs a wake-up only during a halt.
    /// Otherwise only a failure depends on the result, and a failure is an input.
    pub(crate) fn advance_track_record(&mut self) {
        while let Some((at, id)) = self.track_record.candidates.get_min().copied()
            && at <= self.now
        {
            self.track_record.candidates.remove_min();
            self.with_executor(id, |reducer, executor| reducer.track_health(id, executor));
        }
    }
}
