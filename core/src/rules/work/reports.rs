//! WORK: applies the reports of self-reporting workers, and computes the replies.

use crate::{
    config::Config,
    input::EngineReport,
    observed::{Load, Reporter, Source, WorkReport},
    output::{Cause, Why},
    rules::shrink::tasks::TaskReports,
    snapshot::{Executor, Reducer, Snapshot, Write},
    types::{ExecutorId, Group, Time},
    work::{WorkReply, WorkState},
};

/// A report that a worker is busy or idle.
#[derive(Clone, Copy)]
struct Activity {
    /// The priority for keeping an idle worker, or `None` if the worker is busy.
    keep: Option<i32>,
    sequence: Option<u64>,
    /// Whether the worker receives a reply.
    confirms: bool,
    load: Option<Load>,
}

impl Snapshot {
    /// Returns the reply to a worker whose report has just been applied (WORK).
    #[must_use]
    pub fn work_reply(&self, config: &Config, id: ExecutorId) -> WorkReply {
        self.reply(config, id, None)
    }

    /// Like [`work_reply`](Self::work_reply), for a report with any source.
    #[must_use]
    pub fn reply_to(&self, config: &Config, report: &WorkReport) -> WorkReply {
        self.reply(config, report.executor, report.source.reporter())
    }

    fn reply(&self, config: &Config, id: ExecutorId, reporter: Option<Reporter>) -> WorkReply {
        let Some(executor) = self.executors.get(&id) else {
            // SERVICE: the pod may have been detached for inspection, which `stop` would end.
            let may_be_detached = config.fleet_policy().detaches_unlabeled_pods();
            return match self.is_known_id(id) && !may_be_detached {
                true => WorkReply::Stop,
                false => WorkReply::Wait,
            };
        };
        let is_drained = executor.worker().service.notified_at.is_some();
        let may_survive = executor.lifecycle.has_conditional_delete() && !is_drained;
        // SERVICE: a delete may be in flight for a revision that shows a worker without a task.
        let is_stopped = match executor.reporters().zip(reporter) {
            // The program stays until its record is gone, which no later incarnation could confirm.
            Some((all, one)) if all.awaits_record_removal(one) => {
                return WorkReply::Wait;
            }
            Some((all, one)) if all.has_retired(one) => return WorkReply::Stop,
            Some((all, one)) => !all.may_work(one),
            None => executor.is_stopped(),
        };
        let may_be_deleted = is_stopped || executor.is_silent();
        if !self.desired_known {
            WorkReply::Wait
        } else if !executor.is_self_reporting(config) {
            WorkReply::NotEnabled
        } else if !executor.counts() && !may_survive {
            WorkReply::Stop
        } else if executor.counts()
            && executor.worker().confirms
            && !may_be_deleted
            && self.is_acting()
        {
            WorkReply::Continue
        } else {
            WorkReply::Wait
        }
    }

    /// Returns how many of a self-reporting group's current, running executors are busy and how
    /// many are idle. An executor without a recent report counts as busy (WORK).
    #[must_use]
    pub fn workers(&self, config: &Config, group: &Group) -> Option<(u64, u64)> {
        config.self_reporting(group)?;
        let tally = &self.groups.get(group)?.tally;
        let known = config.policy(group).reported_workers(tally);
        let busy = (known + tally.unready).saturating_sub(tally.idle_workers);
        Some((busy.into(), tally.idle_workers.into()))
    }
}

/// Any controller may have a delete in flight for a revision at which the pod was not running. That
/// delete is certain to fail only once the pod has been seen running, so earlier reports are ignored.
fn accepts_reports(executor: &Executor) -> bool {
    executor.is_running() || executor.is_registered()
}

impl Reducer<'_> {
    /// Applies a worker's own report. Workers repeat their reports, so those about unknown executors
    /// need no buffer.
    pub(crate) fn apply_work_report(&mut self, report: WorkReport) {
        let id = report.executor;
        let executor = self.self_reporting_executor(id);
        if report.source == Source::Sigterm && executor.is_some() {
            self.change(id, |_, executor| executor.lifecycle.finish_drain());
            return;
        }
        let Some(executor) = executor.filter(|executor| accepts_reports(executor)) else {
            return;
        };
        match (report.source, executor.reporters()) {
            (Source::Reporter(reporter), Some(_)) => return self.apply_reporter(reporter, report),
            (Source::Pod, Some(reporters)) if !reporters.has_pod_reports => {
                self.change(id, |_, it| {
                    it.change_reporters(|it| it.has_pod_reports = true)
                });
            }
            (Source::Probe, _) if executor.reports_itself() => return,
            // A probed worker may take another task, so a later result replaces this one.
            (Source::Probe, _) if executor.worker().service.is_drained => {
                let is_drained = report.state == WorkState::Drained;
                self.change(id, |reducer, executor| {
                    executor.extra_mut().worker.service.is_drained = is_drained;
                    if let Write::Retry { unclear, .. } = executor.write
                        && !is_drained
                        && executor.lifecycle.has_conditional_delete()
                    {
                        reducer.cancel_deletion(executor);
                        (executor.write, executor.delete_issued) = (Write::None, unclear);
                    }
                });
            }
            _ => {}
        }
        let keep = match report.state {
            WorkState::Idle => Some(0),
            WorkState::Busy => None,
            WorkState::Drained => return self.apply_confirmation(id),
        };
        let activity = Activity {
            keep,
            sequence: report.sequence,
            confirms: true,
            load: report.load,
        };
        self.apply_activity(id, activity);
        // A probed worker takes tasks without asking, so its silence shows nothing.
        if report.source == Source::Probe {
            self.change(id, |_, executor| {
                executor.extra_mut().worker.service.last_report = None;
            });
        }
    }

    /// SERVICE: applies the report of one program. The pod is idle if all of them are.
    fn apply_reporter(&mut self, reporter: Reporter, report: WorkReport) {
        let (id, now, config) = (report.executor, self.now, self.config);
        let summary = self.change(id, |_, executor| {
            let timeout = config.self_reporting(&executor.group)?.report_timeout;
            let takes_tasks = executor.counts();
            executor.change_reporters(|reporters| {
                let is_applied = reporters.apply(now, timeout, reporter, report);
                if is_applied && takes_tasks {
                    reporters.expect_record(reporter);
                }
                is_applied.then(|| (reporters.are_idle(), reporters.load()))
            })?
        });
        let Some((are_idle, load)) = summary.flatten() else {
            return;
        };
        // A pool replaces a program that has a name, but only a new pod replaces any other.
        if report.state == WorkState::Drained && !reporter.is_named() {
            return self.release(id, Why::Shrink2, Cause::Shrunk);
        }
        let activity = Activity {
            keep: are_idle.then_some(0),
            sequence: None,
            confirms: true,
            load,
        };
        self.apply_activity(id, activity);
    }

    /// Applies a worker's `drained`, which may confirm the decision of an earlier incarnation.
    fn apply_confirmation(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.get(&id) else {
            return;
        };
        if executor.worker().service.view.restarts.is_none() {
            self.release(id, Why::Shrink2, Cause::Released);
            self.change(id, |_, executor| executor.lifecycle.finish_drain());
        } else if !executor.may_be_from_previous_process(self.config, self.now) {
            self.release(id, Why::Shrink2, Cause::Shrunk);
            self.change(id, |_, executor| {
                executor.extra_mut().worker.service.is_drained = true;
            });
        }
    }

    /// Applies the engine's `report` if it falls under WORK. Returns `false` for all other reports.
    pub(crate) fn apply_worker_report(&mut self, report: &EngineReport) -> bool {
        let (id, keep) = match report {
            EngineReport::Idle { executor, keep } => (*executor, Some(*keep)),
            EngineReport::Busy(executor) => (*executor, None),
            // Only the worker itself knows that it will not take another task.
            EngineReport::Drained(id) => {
                let executor = self.self_reporting_executor(*id);
                return executor.is_some_and(|executor| executor.worker().confirms);
            }
            _ => return false,
        };
        let Some(executor) = self.self_reporting_executor(id) else {
            return false;
        };
        if accepts_reports(executor) {
            let activity = Activity {
                keep,
                sequence: None,
                confirms: false,
                load: None,
            };
            self.apply_activity(id, activity);
        }
        true
    }

    fn self_reporting_executor(&self, id: ExecutorId) -> Option<&Executor> {
        let executor = self.executors.get(&id);
        executor.filter(|executor| executor.is_self_reporting(self.config))
    }

    /// Registers the worker, and records whether it is busy or idle.
    fn apply_activity(&mut self, id: ExecutorId, activity: Activity) {
        let now = self.now;
        if activity.keep.is_none() {
            self.note_task_report(TaskReports::Busy);
        }
        let has_changed = self.change(id, |reducer, executor| {
            let (before, was_idle) = (executor.worker(), executor.is_idle_worker());
            let sequence = activity.sequence.unwrap_or(before.sequence);
            let is_deleted = executor.lifecycle.is_deleted();
            // A conditional delete can still fail, so the worker gets the reply `wait` and its
            // report is recorded. Reports before its `Started` notice are ignored, because it must
            // not count as ready yet.
            let may_survive =
                executor.lifecycle.has_conditional_delete() && executor.started_reported;
            let mut is_outdated = sequence < before.sequence;
            let workers = reducer.config.self_reporting(&executor.group);
            if let Some(workers) = workers
                && executor.policy(reducer.config).tracks_workers()
            {
                let last_report = Some((now, activity.keep.is_some() && !is_outdated));
                let is_late_task = activity.keep.is_none() && !executor.counts();
                let worker = &mut executor.extra_mut().worker.service;
                worker.last_report = last_report;
                worker.busy_reports = worker.busy_reports.saturating_add(is_late_task.into());
                // SERVICE: the last report may have been a delayed one of the previous process.
                let is_recent = |at: Time| now < at.after(workers.report_timeout);
                is_outdated &= before.reported_at.is_some_and(is_recent);
            }
            if is_outdated || is_deleted && !may_survive {
                return false;
            }
            reducer.mark_healthy(id, executor);
            executor.register(now);
            executor.set_idle(now, activity.keep);
            let extra = executor.extra_mut();
            extra.worker.reported_at = Some(now);
            extra.worker.sequence = sequence;
            extra.worker.service.load = activity.load;
            extra.worker.confirms |= activity.confirms;
            was_idle != executor.is_idle_worker()
        });
        if has_changed == Some(true) {
            self.replace_idle_first(id);
        }
    }

    /// Discards what the last incarnation knew about idle workers. They may have reported to another
    /// controller since.
    pub(crate) fn inherit_workers(&mut self) {
        let config = self.config;
        for id in self.ids_where(|executor| executor.is_self_reporting(config)) {
            self.change(id, |reducer, executor| {
                executor.set_idle(reducer.now, None);
                executor.extra_mut().worker.inherited = true;
                executor.change_reporters(|reporters| reporters.inherit());
            });
        }
    }
}
