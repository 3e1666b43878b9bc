//! Executes creates and deletes on a back end, which has neither unique names nor preconditions.

use super::{Error, ErrorKind, Feature, Job, JobState, Launch, shared::Shared};
use crate::store::Verb;
use evenkeel_core::{
    Name, Revision, Uid,
    observed::{Outcome, Refusal},
};
use std::sync::Arc;
use tokio::time::sleep_until;

/// The outcome of a request. `Err` ends the request early, and is an outcome like any other.
type Response<T = Outcome> = Result<T, Outcome>;

/// A start that counts as unclear unless it gets a definite result, even if its future is dropped.
struct OpenStart<'a> {
    shared: &'a Shared,
    name: Option<Name>,
}

impl Drop for OpenStart<'_> {
    fn drop(&mut self) {
        if let Some(name) = self.name.take() {
            self.shared.tracker().on_unclear_start(name);
        }
    }
}

impl Shared {
    /// Starts a job, unless the pod already has one (GROW-3).
    pub async fn create(self: &Arc<Self>, manifest: &str) -> Response {
        let converted = Launch::from_manifest(manifest, self.backend.features());
        let (launch, tag) = converted.map_err(|reason| Error::invalid(reason).outcome())?;
        let name = tag.pod.clone();
        self.resolve_unclear_start(&name).await?;
        if let Some((view, _)) = self.tracker().pod(&name) {
            return Ok(Outcome::Exists(Some(Box::new(view))));
        }
        let mut open = OpenStart {
            shared: self,
            name: Some(name.clone()),
        };
        let result = match self.call(Verb::Create, self.backend.start(&launch)).await {
            Ok(id) if id.is_empty() => Err(Error::unclear("the back end returned no job id")),
            result => result,
        };
        if result.as_ref().err().map(Error::kind) != Some(ErrorKind::Unclear) {
            open.name = None;
        }
        let id = result.map_err(|error| error.outcome())?;
        let mut tracker = self.tracker();
        tracker.on_started(tag, &id);
        Ok(match tracker.pod(&name) {
            Some((view, job)) if job.id == id => Outcome::Done {
                revision: Some(view.revision),
                uid: Some(view.uid),
            },
            other => Outcome::Exists(other.map(|(view, _)| Box::new(view))),
        })
    }

    /// Deletes a pod, and stops its job.
    pub async fn delete(
        self: &Arc<Self>,
        name: &str,
        uid: Option<&Uid>,
        revision: Option<Revision>,
    ) -> Response {
        self.resolve_unclear_start(name).await?;
        let mut job = self.check_preconditions(name, uid, revision)?;
        // The revision is only as new as the last poll, so the job may have started since.
        if revision.is_some() && !job.state.has_ended() {
            let can_dequeue = self.backend.features().contains(&Feature::StopIfQueued);
            if can_dequeue && job.state == JobState::Queued {
                return self.dequeue(name, &job.id, revision).await;
            }
            self.refresh_before_write().await?;
            job = self.check_preconditions(name, uid, revision)?;
        }
        let (revision, stop) = self.tracker().delete(name);
        if let Some((key, id)) = stop {
            self.stop(&key, &id).await;
            self.request_poll();
        }
        // The tombstone makes the delete final, even if the stop has failed.
        let uid = Some(Uid::from(&*job.id));
        Ok(Outcome::Done { revision, uid })
    }

    /// Stops a job if it is still queued, and polls to learn whether it was (SHRINK-1).
    async fn dequeue(
        self: &Arc<Self>,
        name: &str,
        id: &str,
        revision: Option<Revision>,
    ) -> Response {
        let unclear = |error: Error| Outcome::Unclear(error.observed());
        self.tracker().on_dequeue(name);
        let stopped = self.call(Verb::Delete, self.backend.stop_if_queued(id));
        stopped.await.map_err(unclear)?;
        self.refresh().await.map_err(unclear)?;
        Ok(
            match self.tracker().pod(name).filter(|(_, job)| job.id == id) {
                Some((view, _)) if Some(view.revision) != revision => Outcome::Conflict,
                Some(_) => unclear(Error::unclear(format!("job {id} is still queued"))),
                None => Outcome::Done {
                    revision: None,
                    uid: Some(Uid::from(id)),
                },
            },
        )
    }

    /// Returns the pod's job if the pod exists and meets the preconditions.
    fn check_preconditions(
        &self,
        name: &str,
        uid: Option<&Uid>,
        revision: Option<Revision>,
    ) -> Response<Job> {
        let tracker = self.tracker();
        let (view, job) = tracker.pod(name).ok_or(Outcome::Absent)?;
        let is_met = uid.is_none_or(|uid| *uid == view.uid)
            && revision.is_none_or(|revision| revision == view.revision);
        is_met.then(|| job.clone()).ok_or(Outcome::Conflict)
    }

    /// If an earlier start for this pod was unclear, looks for its job.
    async fn resolve_unclear_start(self: &Arc<Self>, name: &str) -> Response<()> {
        let Some(visible_at) = self.tracker().unclear_until(name) else {
            return Ok(());
        };
        sleep_until(visible_at).await;
        self.refresh_before_write().await
    }

    /// Waits for a fresh poll. The lease may expire meanwhile, so it is checked again (LIVE-1).
    async fn refresh_before_write(self: &Arc<Self>) -> Response<()> {
        self.refresh().await.map_err(|error| error.not_sent())?;
        match self.is_leader() {
            true => Ok(()),
            false => Err(Outcome::Refused(Refusal::TooLate)),
        }
    }
}
