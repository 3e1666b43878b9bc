//! Cases that call each method of a back end directly.

use super::{
    CaseResult, Program, ensure,
    fixture::{Fixture, is_over, is_running},
};
use evenkeel::backend::{End, ErrorKind, Job, JobState};
use futures::future::join_all;
use std::{collections::BTreeSet, time::Duration};
use tokio::time::{Instant, sleep, timeout};

/// Fails unless the job is listed with the tag that it was started with.
fn expect_tag(fixture: &Fixture<'_>, id: &str, job: Option<&Job>) -> CaseResult {
    let started = fixture.started().into_iter().find(|(other, _)| other == id);
    let expected = started.map(|(_, launch)| launch.tag).unwrap_or_default();
    let job = job.ok_or(format!(
        "job {id} is not listed under the id that start returned; if it appears later, set list_lag"
    ))?;
    let message = format!("job {id} has the tag {:?} instead of {expected:?}", job.tag);
    ensure(job.tag == expected, message)
}

/// Runs a program to its end, and returns its job.
async fn run_to_end(fixture: &Fixture<'_>, sequence: u32, program: Program) -> CaseResult<Job> {
    let id = fixture.start(sequence, program).await?;
    let has_ended = |job: Option<&Job>| job.is_some() && is_over(job);
    let job = fixture.wait_for(&id, "end", has_ended).await?;
    expect_tag(fixture, &id, job.as_ref())?;
    job.ok_or_else(String::new)
}

fn expect_state(job: &Job, state: JobState) -> CaseResult {
    ensure(job.state == state, format!("expected {state:?}: {job:?}"))
}

pub(super) async fn job_is_listed_with_its_tag(fixture: &Fixture<'_>) -> CaseResult {
    let id = fixture.start(1, Program::Wait).await?;
    sleep(fixture.harness.options().list_lag).await;
    expect_tag(fixture, &id, fixture.job(&id).await?.as_ref())
}

pub(super) async fn concurrent_starts_get_different_ids(fixture: &Fixture<'_>) -> CaseResult {
    let ids = join_all((1..=4).map(|sequence| fixture.start(sequence, Program::Wait))).await;
    let ids: BTreeSet<String> = ids.into_iter().collect::<Result<_, _>>()?;
    ensure(ids.len() == 4, format!("four starts returned {ids:?}"))?;
    sleep(fixture.harness.options().list_lag).await;
    for id in &ids {
        expect_tag(fixture, id, fixture.job(id).await?.as_ref())?;
    }
    Ok(())
}

/// A fleet that is shut down and started again uses the same names and tags.
pub(super) async fn name_can_be_used_again(fixture: &Fixture<'_>) -> CaseResult {
    let first = fixture.start_running(1).await?;
    fixture.call("stop", fixture.backend.stop(&first)).await?;
    fixture.wait_for(&first, "end", is_over).await?;
    let second = fixture.start_running(1).await?;
    ensure(first != second, format!("both jobs have the id {first}"))
}

pub(super) async fn job_outlives_its_driver(fixture: &Fixture<'_>) -> CaseResult {
    let id = fixture.start_running(1).await?;
    let after = "the instance that started it was dropped";
    fixture.expect_still_running(&id, after).await?;
    let next = fixture.harness.backend(&fixture.fleet);
    let jobs = fixture.call("a new instance's list", next.list()).await?;
    expect_tag(fixture, &id, jobs.iter().find(|job| job.id == id))
}

pub(super) async fn stop_ends_only_that_job(fixture: &Fixture<'_>) -> CaseResult {
    let stopped = fixture.start_running(1).await?;
    let other = fixture.start_running(2).await?;
    fixture.call("stop", fixture.backend.stop(&stopped)).await?;
    fixture.wait_for(&stopped, "end", is_over).await?;
    fixture
        .expect_still_running(&other, "another job's stop")
        .await
}

pub(super) async fn stop_is_idempotent(fixture: &Fixture<'_>) -> CaseResult {
    let (id, backend) = (fixture.start_running(1).await?, &fixture.backend);
    fixture.call("stop", backend.stop(&id)).await?;
    fixture.call("a second stop", backend.stop(&id)).await?;
    fixture.wait_for(&id, "end", is_over).await?;
    fixture
        .call("the stop of an ended job", backend.stop(&id))
        .await?;
    match fixture.harness.unused_id() {
        Some(id) => {
            fixture
                .call("the stop of an unknown job", backend.stop(&id))
                .await
        }
        None => Ok(()),
    }
}

pub(super) async fn stop_kills_a_job_that_ignores_it(fixture: &Fixture<'_>) -> CaseResult {
    let id = fixture.start(1, Program::IgnoreStop).await?;
    fixture.wait_for(&id, "run", is_running).await?;
    // The program needs a moment to set up its signal handling.
    sleep(Duration::from_secs(2)).await;
    fixture.call("stop", fixture.backend.stop(&id)).await?;
    let options = fixture.harness.options();
    let grace_ends = Instant::now() + options.stop_grace;
    while Instant::now() < grace_ends && !is_over(fixture.job(&id).await?.as_ref()) {
        sleep(options.poll_interval).await;
    }
    fixture.wait_for(&id, "get killed", is_over).await.map(drop)
}

pub(super) async fn outage_is_an_error(fixture: &Fixture<'_>) -> CaseResult {
    let kept = fixture.start_running(1).await?;
    let stopped = fixture.start_running(2).await?;
    let (_, launch) = fixture.started().remove(0);
    let (backend, limit) = (&fixture.backend, fixture.harness.timeout());
    fixture.set_reachable(false).await;
    // A call that hangs is acceptable, because the wrapper times it out.
    let (list, stop, start) = tokio::join!(
        timeout(limit, backend.list()),
        timeout(limit, backend.stop(&stopped)),
        timeout(limit, backend.start(&launch)),
    );
    fixture.set_reachable(true).await;
    if let Ok(Ok(jobs)) = list {
        return Err(format!(
            "list must fail during an outage, but returned {jobs:?}"
        ));
    }
    ensure(
        !matches!(stop, Ok(Ok(()))),
        "stop must fail during an outage",
    )?;
    if let Ok(start) = start {
        let kind = start.as_ref().err().map(|error| error.kind());
        let is_transient = matches!(kind, Some(ErrorKind::Unavailable | ErrorKind::Unclear));
        let message = format!("start must be unavailable or unclear during an outage: {start:?}");
        ensure(is_transient, message)?;
    }
    fixture.expect_still_running(&kept, "an outage").await
}

pub(super) async fn exit_codes_are_reported(fixture: &Fixture<'_>) -> CaseResult {
    for (sequence, code) in [(1, 0), (2, 3)] {
        let after_seconds = 0;
        let job = run_to_end(
            fixture,
            sequence,
            Program::Exit {
                after_seconds,
                code,
            },
        )
        .await?;
        expect_state(&job, JobState::Ended(End::Exited(code)))?;
    }
    Ok(())
}

pub(super) async fn arguments_and_environment_arrive(fixture: &Fixture<'_>) -> CaseResult {
    let job = run_to_end(fixture, 1, Program::CheckInput).await?;
    let result = expect_state(&job, JobState::Ended(End::Exited(0)));
    let text = Program::TEXT;
    result.map_err(|error| format!("the argument or variable {text} was changed; {error}"))
}

pub(super) async fn run_time_is_reported(fixture: &Fixture<'_>) -> CaseResult {
    let program = Program::Exit {
        after_seconds: 3,
        code: 0,
    };
    let job = run_to_end(fixture, 1, program).await?;
    // Allow for timestamps in whole seconds, and for a slow start.
    let plausible = Duration::from_secs(2)..=Duration::from_secs(9);
    let is_plausible = job.run_time.is_some_and(|time| plausible.contains(&time));
    ensure(is_plausible, format!("expected a run time of 3 s: {job:?}"))?;
    sleep(Duration::from_secs(2)).await;
    let later = fixture.job(&job.id).await?.and_then(|job| job.run_time);
    let message = format!("the run time of an ended job changed to {later:?}: {job:?}");
    ensure(later == job.run_time, message)
}

/// Starts a job that stays queued.
async fn start_queued(fixture: &Fixture<'_>) -> CaseResult<String> {
    fixture.hold_queue(true).await;
    let id = fixture.start(1, Program::Wait).await?;
    let is_queued = |job: Option<&Job>| job.is_some_and(|job| job.state == JobState::Queued);
    fixture.wait_for(&id, "get queued", is_queued).await?;
    Ok(id)
}

/// Waits until a job that was stopped in the queue is canceled or forgotten.
async fn expect_dequeued(fixture: &Fixture<'_>, id: &str) -> CaseResult {
    let Some(job) = fixture.wait_for(id, "end", is_over).await? else {
        return Ok(());
    };
    let is_canceled = matches!(job.state, JobState::Ended(End::Canceled(_)));
    let message = format!("expected a canceled job without a run time: {job:?}");
    ensure(is_canceled && job.run_time.is_none(), message)
}

pub(super) async fn queued_job_can_be_stopped(fixture: &Fixture<'_>) -> CaseResult {
    let id = start_queued(fixture).await?;
    fixture.call("stop", fixture.backend.stop(&id)).await?;
    expect_dequeued(fixture, &id).await
}

pub(super) async fn stop_if_queued_stops_a_queued_job(fixture: &Fixture<'_>) -> CaseResult {
    let id = start_queued(fixture).await?;
    for call in ["stop_if_queued", "a second stop_if_queued"] {
        fixture
            .call(call, fixture.backend.stop_if_queued(&id))
            .await?;
    }
    expect_dequeued(fixture, &id).await
}

pub(super) async fn stop_if_queued_spares_a_running_job(fixture: &Fixture<'_>) -> CaseResult {
    let id = fixture.start_running(1).await?;
    let stopped = fixture.backend.stop_if_queued(&id);
    fixture.call("stop_if_queued", stopped).await?;
    fixture.expect_still_running(&id, "stop_if_queued").await
}
