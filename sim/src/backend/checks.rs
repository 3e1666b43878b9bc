//! The invariants of the wrapper itself. The others take what a cluster reports on trust.
//!
//! - B1: a pod is shown as finished only if its job has ended, and with that job's exit code. It is
//!   shown as deleted only if its job was deleted or canceled, or has a duplicate.
//! - B2: a deleted job is never shown to a later driver as anything but terminating.
//! - B3: with `stop_if_queued`, a conditional delete of a queued job never stops a started one.
//! - B4: with run times, whether an exit is a startup failure depends on the run time alone.
//! - B5: `min_poll_interval` holds, and the tombstones of forgotten jobs are removed.
//! - B6: a converged fleet has one job per executor, and a shutdown leaves none.

use super::{
    plan::Plan,
    scheduler::{ActualJob, Scheduler},
};
use evenkeel::{
    backend::{End, Feature, JobState},
    core::{
        ActionId, Controller, ExecutorId, Span, Time, Uid,
        config::EngineMode,
        input::{ContainerView, Phase},
        observed::{Input, Outcome, PodView, WatchEvent},
        output::{Action, Cause},
    },
};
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

    fn check_view(&self, scheduler: &Scheduler, driver_started: Time, view: &PodView) -> Result {
        let job = job_of(scheduler, &view.uid);
        let describe = || format!("{view:?} is shown for {job:?}");
        let job = job.ok_or_else(|| ("B1", describe()))?;
        let label = view.labels.executor.as_deref();
        require(label == Some(&job.executor.to_string()), "B1", describe)?;
        if view.deleting.is_some() {
            let jobs = scheduler.jobs.iter();
            let copies = jobs.filter(|other| other.executor == job.executor).count();
            let is_deleted = self.deleted_executors.contains(&job.executor);
            return require(
                is_deleted || job.is_canceled_by_other || copies > 1,
                "B1",
                describe,
            );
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
    let run_time = job_of(scheduler, uid).and_then(|job| job.run_time);
    let is_short = run_time.map(|time| time < plan.config.failing.healthy_after);
    require(
        !is_timed || is_short != Some(!is_startup_failure),
        "B4",
        || format!("job {uid} ran for {run_time:?}, but was reported as {cause:?}"),
    )
}

/// Returns a job that is under way, is being stopped, or has a duplicate.
pub(super) fn unsettled_job(scheduler: &Scheduler) -> Option<&ActualJob> {
    let mut executors = BTreeSet::new();
    let mut jobs = scheduler.jobs.iter();
    jobs.find(|job| {
        job.state.is_none() || job.is_live() && (job.is_stopping || !executors.insert(job.executor))
    })
}

pub(super) fn check_converged(scheduler: &Scheduler, tombstones: usize) -> Result {
    let job = unsettled_job(scheduler);
    require(job.is_none(), "B6", || {
        format!("a surplus job remains: {job:?}")
    })?;
    // Removing a tombstone takes up to two polls.
    let recently = scheduler.now().before(Span::seconds(70));
    let is_recent =
        |job: &&ActualJob| !job.is_live() && job.forgotten_at.is_none_or(|at| at >= recently);
    let needed = scheduler.jobs.iter().filter(is_recent).count();
    require(tombstones <= needed, "B5", || {
        format!("{tombstones} tombstones remain for {needed} ended jobs")
    })
}

pub(super) fn check_polling(plan: &Plan, scheduler: &Scheduler) -> Result {
    let gap = scheduler.shortest_list_gap.0;
    let is_kept = u128::from(gap) >= plan.options.min_poll_interval.as_millis();
    require(is_kept, "B5", || {
        format!("a driver listed twice in {gap} ms")
    })
}

/// Checks the jobs after `driver` has finished a shutdown whose last list was requested at `swept`.
/// The driver cannot find a job that appeared later, unless it has received that job's id.
pub(super) fn check_shutdown(scheduler: &Scheduler, driver: u32, swept: Time) -> Result {
    let is_known = |job: &ActualJob| job.listed_from < swept || job.acknowledged_to == Some(driver);
    let mut jobs = scheduler.jobs.iter();
    let job = jobs.find(|job| job.is_live() && !job.is_stopping && is_known(job));
    require(job.is_none(), "B6", || {
        format!("the shutdown has left {job:?}")
    })
}
