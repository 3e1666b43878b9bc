//! A back end together with the wrapper and a fleet.

use super::{
    CaseResult, Program, ensure,
    fixture::{Fixture, is_over},
};
use evenkeel::{
    Event, Fleet, Running,
    core::{
        Config, ExecutorId,
        config::EngineMode,
        input::Shutdown,
        observed::{Outcome, Refusal},
        output::Notice,
    },
    port::{Cluster, ListParams, Request},
};
use std::sync::Arc;
use tokio::time::{Instant, sleep, timeout};

pub(super) async fn lost_response_starts_one_job(fixture: &Fixture<'_>) -> CaseResult {
    let request = fixture.create_request(1, Program::Wait)?;
    let cluster = fixture.open_cluster();
    fixture.lose_next_response();
    let first = cluster.submit(request.clone()).await;
    ensure(
        matches!(first, Outcome::Unclear(_)),
        format!("start failed: {first:?}"),
    )?;
    // The wrapper asks for a retry until a list shows the job.
    let deadline = Instant::now() + fixture.harness.timeout();
    let mut second = cluster.submit(request.clone()).await;
    while second == Outcome::Refused(Refusal::QuotaRace) && Instant::now() < deadline {
        sleep(fixture.harness.options().poll_interval).await;
        second = cluster.submit(request.clone()).await;
    }
    let is_found = matches!(second, Outcome::Exists(Some(_))) && fixture.started().len() == 1;
    let message = format!("the first job was not found by its tag; the retry returned {second:?}");
    ensure(is_found, message)
}

pub(super) async fn reopened_cluster_adopts_only_remaining_jobs(
    fixture: &Fixture<'_>,
) -> CaseResult {
    let kept = fixture.start_running(1).await?;
    let deleted = fixture.start_running(2).await?;
    let list = async |cluster: &dyn Cluster| -> CaseResult<Vec<String>> {
        let listing = cluster.list(ListParams::default(), fixture.harness.timeout());
        let listing = listing
            .await
            .map_err(|error| format!("list failed: {error:?}"))?;
        Ok(listing.pods.iter().map(|pod| pod.uid.to_string()).collect())
    };
    let first = fixture.open_cluster();
    let ids = list(&first).await?;
    let message = format!("expected jobs {kept} and {deleted}, but found {ids:?}");
    ensure(ids == [&*kept, &*deleted], message)?;
    let delete = Request::Delete {
        name: ExecutorId::new(1, 2).pod_name(&fixture.fleet),
        uid: Some(deleted.as_str().into()),
        revision: None,
    };
    let outcome = first.submit(delete).await;
    ensure(
        matches!(outcome, Outcome::Done { .. }),
        format!("{outcome:?}"),
    )?;
    drop(first);
    fixture.wait_for(&deleted, "end", is_over).await?;
    let ids = list(&fixture.open_cluster()).await?;
    ensure(
        ids == [&*kept],
        format!("expected only job {kept}, but found {ids:?}"),
    )
}

/// Waits until `count` more executors have started.
async fn await_starts(fixture: &Fixture<'_>, fleet: &mut Running, mut count: u32) -> CaseResult {
    let mut events = Vec::new();
    let starts = async {
        while count > 0
            && let Some(event) = fleet.events.recv().await
        {
            count -= u32::from(matches!(event, Event::Notice(Notice::Started { .. })));
            events.push(event);
        }
    };
    let _ = timeout(fixture.harness.timeout(), starts).await;
    ensure(
        count == 0,
        format!("an executor did not start; the events were {events:?}"),
    )
}

pub(super) async fn fleet_replaces_a_job_and_leaves_none(fixture: &Fixture<'_>) -> CaseResult {
    let config = Config {
        engine: EngineMode::None,
        ..Config::default()
    };
    let fleet = Fleet::builder(fixture.fleet.as_str())
        .config(config)
        .group("workers", 2, fixture.template(Program::Wait)?)
        .start(Arc::new(fixture.open_cluster()));
    let mut fleet = fleet.map_err(|error| error.to_string())?;
    let replaced = async {
        await_starts(fixture, &mut fleet, 2).await?;
        let (id, _) = fixture.started().remove(0);
        fixture.call("stop", fixture.backend.stop(&id)).await?;
        await_starts(fixture, &mut fleet, 1).await
    };
    let replaced = replaced.await;
    let _ = fleet.handle.shutdown(Shutdown::Delete);
    let finished = timeout(fixture.harness.timeout(), fleet.finished()).await;
    replaced?;
    ensure(
        matches!(finished, Ok(Ok(()))),
        "the shutdown did not finish",
    )?;
    let started = fixture.started();
    for (id, _) in &started {
        fixture
            .wait_for(id, "end after the shutdown", is_over)
            .await?;
    }
    ensure(
        started.len() == 3,
        format!("{} jobs were started instead of 3", started.len()),
    )
}
