//! The invariants of the wrapper itself. The others take what a cluster reports on trust.
//!
//! - B1: a pod is shown as finished only if its job has ended, and with that job's exit code. It is
//!   shown as deleted only if its job was deleted, canceled, requeued or silent, or has a duplicate.
//! - B2: a deleted job is never shown to a later driver as anything but terminating.
//! - B3: with `stop_if_queued`, a conditional delete of a queued job never stops a started one.
//! - B4: with run times, whether an exit is a startup failure depends on the run time alone.
//! - B5: `min_poll_interval` holds, a failed list is not repeated before `poll_interval`, and the
//!   records of forgotten jobs are removed.
//! - B6: a converged fleet has one job per executor, and a shutdown leaves none.
//! - B7: a cloud never has more jobs than `max_executors`, or two for one executor.
//! - B8: a job is stopped only for a reason, and on a cloud none is reported missing while it lives.
//! - B9: a driver whose calls are throttled makes few of them.

use super::{
    limits::Operation,
    plan::{Event, Plan},
    scheduler::{ActualJob, Scheduler},
};
use evenkeel::{
    backend::{End, Feature, JobState, Options},
    core::{
        ActionId, Controller, ExecutorId, Span, Time, Uid,
        config::EngineMode,
        input::{ContainerView, Phase},
        observed::{Input, Outcome, PodView, WatchEvent},
        output::{Action, Cause},
    },
};
use evenkeel_backend::MemoryStorage;
use std::collections::{BTreeMap, BTreeSet};

/// The error is the violated invariant and a description.
pub(super) type Result = std::result::Result<(), (&'static str, String)>;

fn require(holds: bool, invariant: &'static str, describe: impl FnOnce() -> String) -> Result {
    holds.then_some(()).ok_or_else(|| (invariant, describe()))
}

fn job_of<'a>(scheduler: &'a Scheduler, uid: &Uid) -> Option<&'a ActualJob> {
    scheduler.jobs.get(uid.to_string().parse::<usize>().ok()?)
}

#[derive(Default)]
pub(super) struct Checks {
    /// The executors for which any driver has issued a delete.
    deleted_executors: BTreeSet<ExecutorId>,
    /// The open deletes by driver, each with whether it may stop only a queued job.
    open_deletes: BTreeMap<(u32, ActionId), bool>,
    /// When the delete of each job succeeded.
    deleted_jobs: BTreeMap<Uid, Time>,
}

impl Checks {
    pub fn on_action(
        &mut self,
        driver: u32,
        controller: &Controller,
        id: ActionId,
        action: &Action,
    ) {
        if let Action::Delete {
            executor, revision, ..
        } = action
        {
            self.deleted_executors.insert(*executor);
            let state = controller.snapshot().executor(*executor);
            let is_queued = state.is_some_and(|state| state.node().is_none());
            (self.open_deletes).insert((driver, id), revision.is_some() && is_queued);
        }
    }

    /// Checks what the wrapper reports to a driver that started at `started`.
    pub fn on_input(
        &mut self,
        scheduler: &Scheduler,
        driver: u32,
        started: Time,
        input: &Input,
    ) -> Result {
        let check = |view| self.check_view(scheduler, started, view);
        match input {
            Input::Listed {
                outcome: Ok(listing),
                ..
            } => listing.pods.iter().try_for_each(check),
            Input::Watched {
                event: WatchEvent::Seen(view) | WatchEvent::Left(view),
                ..
            } => check(view),
            Input::Answered { action, outcome } => {
                let only_if_queued = self.open_deletes.remove(&(driver, *action));
                let (Some(only_if_queued), Outcome::Done { uid: Some(uid), .. }) =
                    (only_if_queued, outcome)
                else {
                    return Ok(());
                };
                self.deleted_jobs
                    .entry(uid.clone())
                    .or_insert(scheduler.now());
                let is_atomic = scheduler.profile.features.contains(&Feature::StopIfQueued);
                let job = job_of(scheduler, uid).filter(|_| only_if_queued && is_atomic);
                let is_hit = job.is_some_and(|job| job.node.is_some() && job.is_live());
                require(!is_hit, "B3", || {
                    format!("job {uid} was deleted as queued: {job:?}")
                })
            }
            _ => Ok(()),
        }
    }

    fn may_stop(&self, scheduler: &Scheduler, job: &ActualJob) -> bool {
        let jobs = scheduler.jobs.iter();
        let copies = jobs.filter(|other| other.executor == job.executor).count();
        let is_deleted = self.deleted_executors.contains(&job.executor);
        is_deleted || job.is_canceled_by_other || job.was_disturbed() || copies > 1
    }

    /// Checks a change of a job.
    pub fn on_job(&self, scheduler: &Scheduler, job: &ActualJob) -> Result {
        require(
            !job.is_stopping || self.may_stop(scheduler, job),
            "B8",
            || format!("a healthy job was stopped: {job:?}"),
        )
    }

    fn check_view(&self, scheduler: &Scheduler, driver_started: Time, view: &PodView) -> Result {
        let job = job_of(scheduler, &view.uid);
        let describe = || format!("{view:?} is shown for {job:?}");
        let job = job.ok_or_else(|| ("B1", describe()))?;
        let label = view.labels.executor.as_deref();
        require(label == Some(&job.executor.to_string()), "B1", describe)?;
        if view.deleting.is_some() {
            return require(self.may_stop(scheduler, job), "B1", describe);
        }
        let deleted_at = self.deleted_jobs.get(&view.uid);
        require(
            deleted_at.is_none_or(|at| *at >= driver_started),
            "B2",
            describe,
        )?;
        let is_true = match (&view.main, job.state) {
            _ if !matches!(view.phase, Phase::Succeeded | Phase::Failed) => true,
            (
                Some(ContainerView::Terminated { exit_code, .. }),
                Some(JobState::Ended(End::Exited(code))),
            ) => *exit_code == code,
            (None, Some(JobState::Ended(End::Exited(_)))) => job.forgotten_at.is_some(),
            _ => !job.is_live(),
        };
        require(is_true, "B1", describe)
    }
}

/// Checks the cause with which the executor that had the job `uid` is reported lost.
pub(super) fn check_cause(plan: &Plan, scheduler: &Scheduler, uid: &Uid, cause: &Cause) -> Result {
    let is_startup_failure = match cause {
        Cause::Completed => false,
        Cause::StartFailed { reason } if &**reason == "exited" => true,
        _ => return Ok(()),
    };
    let is_timed = plan.config.engine == EngineMode::None && plan.profile.reports_run_time;
    let job = job_of(scheduler, uid).filter(|job| !job.was_requeued);
    let run_time = job.and_then(|job| job.run_time);
    let is_short = run_time.map(|time| time < plan.config.failing.healthy_after);
    require(
        !is_timed || is_short != Some(!is_startup_failure),
        "B4",
        || format!("job {uid} ran for {run_time:?}, but was reported as {cause:?}"),
    )
}

/// Checks that the fleet has not given up an executor merely because lists lacked its job.
pub(super) fn check_missing(scheduler: &Scheduler, executor: ExecutorId, cause: &Cause) -> Result {
    let is_missing = matches!(cause, Cause::Missing | Cause::Vanished);
    let mut jobs = scheduler.jobs.iter();
    let job = jobs.find(|job| job.executor == executor && job.is_live() && !job.is_stopping);
    let job = job.filter(|_| is_missing && scheduler.profile.cloud.is_some());
    require(job.is_none(), "B8", || {
        format!("{job:?} was reported as {cause:?}")
    })
}

/// Checks the jobs after one has been added.
pub(super) fn check_new_job(scheduler: &Scheduler, index: usize) -> Result {
    let Some(cloud) = &scheduler.profile.cloud else {
        return Ok(());
    };
    let live = scheduler.jobs.iter().filter(|job| job.is_live());
    let executors = Vec::from_iter(live.map(|job| job.executor));
    let is_within_limit = cloud
        .max_jobs
        .is_none_or(|max| executors.len() as u64 <= max);
    let is_unique = BTreeSet::from_iter(&executors).len() == executors.len();
    require(is_within_limit && is_unique, "B7", || {
        format!(
            "with job {index}, these executors have jobs: {executors:?}; the limit is {:?}",
            cloud.max_jobs
        )
    })
}

/// Checks a run of `count` throttled calls within `time`. The first ones may be concurrent.
pub(super) fn check_throttled(operation: Operation, count: u64, time: Span) -> Result {
    let is_few = operation == Operation::List || count <= 30 + time.0 / 20_000;
    require(is_few, "B9", || {
        format!(
            "{count} calls of {operation:?} were throttled in {} ms",
            time.0
        )
    })
}

/// Checks the time between two lists of one driver.
pub(super) fn check_list_gap(options: &Options, gap: Span, has_first_failed: bool) -> Result {
    let least = match has_first_failed {
        true => options.poll_interval,
        false => options.min_poll_interval,
    };
    require(u128::from(gap.0) >= least.as_millis(), "B5", || {
        format!("a driver listed twice in {} ms", gap.0)
    })
}

/// Returns a job that is under way, is being stopped, may return, or has a duplicate.
pub(super) fn unsettled_job(scheduler: &Scheduler) -> Option<&ActualJob> {
    let mut executors = BTreeSet::new();
    let mut jobs = scheduler.jobs.iter();
    jobs.find(|job| {
        let is_unsteady =
            job.is_stopping || job.state != Some(JobState::Running) && job.was_requeued;
        job.state.is_none()
            || job.may_return
            || job.is_live() && (is_unsteady || !executors.insert(job.executor))
    })
}

pub(super) fn check_converged(
    plan: &Plan,
    scheduler: &Scheduler,
    storage: &MemoryStorage,
) -> Result {
    let job = unsettled_job(scheduler);
    require(job.is_none(), "B6", || {
        format!("a surplus job remains: {job:?}")
    })?;
    // The job must leave the lists, and the wrapper must then confirm that.
    let recently = scheduler.now().before(Span(2 * plan.longest_delay().0));
    let is_recent =
        |job: &&ActualJob| !job.is_live() && job.forgotten_at.is_none_or(|at| at >= recently);
    let needed = scheduler.jobs.iter().filter(is_recent).count();
    let tombstones = storage.tombstone_count();
    require(tombstones <= needed, "B5", || {
        format!("{tombstones} tombstones remain for {needed} ended jobs")
    })?;
    // A driver that has lost the lease may leave a record, which the next takeover removes.
    let mut events = plan.events.iter();
    let had_one_leader =
        !events.any(|(_, it)| matches!(it, Event::Takeover(_) | Event::LeaseOutage(_)));
    let live = scheduler.jobs.iter().filter(|job| job.is_live()).count();
    let records = storage.live_count();
    require(records == live || !had_one_leader, "B5", || {
        format!("{records} jobs are recorded as live, but {live} are")
    })
}

/// Checks the jobs after `driver` has finished a shutdown whose last list was requested at `swept`.
/// Jobs of a later `incarnation` belong to a driver that has taken over since.
pub(super) fn check_shutdown(
    scheduler: &Scheduler,
    driver: u32,
    incarnation: u32,
    swept: Time,
) -> Result {
    let is_left = |job: &&ActualJob| match scheduler.profile.cloud {
        _ if job.executor.incarnation > incarnation => false,
        // The scheduler ends a job on a silent node when that node returns.
        Some(_) if job.was_silent && job.is_stopping => false,
        Some(_) => job.state.is_none() || job.is_live() || job.may_return,
        // A start may take effect at any time here. The driver cannot find a job that appeared
        // after its last list, unless it has received that job's id.
        None => {
            let is_known = job.listed_from < swept || job.acknowledged_to == Some(driver);
            job.is_live() && !job.is_stopping && is_known
        }
    };
    let job = scheduler.jobs.iter().find(is_left);
    require(job.is_none(), "B6", || {
        format!("the shutdown has left {job:?}")
    })
}
