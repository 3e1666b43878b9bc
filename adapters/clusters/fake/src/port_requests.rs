//! Synchronous implementations of the `Cluster` port's requests, without latency. The async
//! `FakeCluster` and the simulator share them, so that both behave the same.

use super::{
    DeleteOptions, ListOptions, Patch, Resize, WatchId,
    audit::{Kind, Verb},
    injection::RequestError,
    world::World,
};
use evenkeel_api::{
    answer::{self, Write},
    claim::Claim,
    decode, labels,
    pod::Pod,
    stored,
};
use evenkeel_core::{
    Name, Revision, Span,
    input::Failure,
    observed::{Listing, Outcome, Refusal, WatchEnd, WatchEvent},
};
use evenkeel_port::{AvoidedNodes, Lease, LeaseError, LeaseRequest, ListParams, Request};
use evenkeel_store::results::{self, done};
use std::sync::Arc;

/// The page size that clients use for lists.
const PAGE_SIZE: usize = 500;

impl World {
    /// Executes one write for the fleet and returns its outcome. Calls
    /// [`send_write`](Self::send_write), and then [`resolve_conflict`](Self::resolve_conflict) if
    /// the name is already taken.
    pub fn submit(&mut self, fleet: &str, request: &Request) -> Outcome {
        match self.send_write(fleet, request) {
            Outcome::Exists(None) => self.resolve_conflict(fleet, request),
            outcome => outcome,
        }
    }

    /// Completes a request as [`Cluster::prepare`](evenkeel_port::Cluster::prepare) does.
    #[must_use]
    pub fn prepare(&self, request: Request, avoid: &AvoidedNodes) -> Request {
        match &request {
            Request::Resize { name, .. } => match self.pod(name) {
                Some(pod) => request.with_resources_of(pod),
                None => request,
            },
            _ => request.with_excluded_nodes(&avoid.nodes),
        }
    }

    /// Sends the GET that follows an `AlreadyExists` error, and returns the resulting outcome of
    /// `request`.
    pub fn resolve_conflict(&mut self, fleet: &str, request: &Request) -> Outcome {
        match request {
            Request::Create { name, .. } => self.get_existing_pod(fleet, name),
            Request::CreateClaim { name, .. } => self.get_existing_claim(fleet, name),
            // Only creates can fail with `AlreadyExists`.
            _ => Outcome::Exists(None),
        }
    }

    /// Sends one write. If the name is already taken, returns `Exists(None)`;
    /// [`get_existing_pod`](Self::get_existing_pod) fetches the existing pod.
    pub fn send_write(&mut self, fleet: &str, request: &Request) -> Outcome {
        let client_name: Name = fleet.into();
        let pod_done = |pod: Arc<Pod>| done(&pod.metadata);
        let claim_done = |claim: Arc<Claim>| done(&claim.metadata);
        let (write, result) = match request {
            Request::Create { name, manifest } => {
                self.queue_group_fault(manifest);
                let target = (Kind::Pods, Verb::Create, &**name);
                let sent = self.send(&client_name, target, |api| api.create(manifest));
                (
                    Write::Create,
                    sent.map(|pod| self.check_created_pod(fleet, manifest, &pod)),
                )
            }
            Request::Delete {
                name,
                uid,
                revision,
            } => {
                let options = DeleteOptions {
                    uid: uid.clone(),
                    revision: *revision,
                    grace: None,
                };
                let target = (Kind::Pods, Verb::Delete, &**name);
                let sent = self.send(&client_name, target, |api| api.delete(name, &options));
                (Write::Delete, sent.map(pod_done))
            }
            Request::MarkFinished { name, uid } => {
                let patch = Patch {
                    uid: Some(uid.clone()),
                    labels: [(labels::FINISHED.to_owned(), Some("true".to_owned()))].into(),
                    ..Patch::default()
                };
                let target = (Kind::Pods, Verb::Patch, &**name);
                let sent = self.send(&client_name, target, |api| api.patch(name, &patch));
                (Write::Patch, sent.map(pod_done))
            }
            Request::Annotate {
                name,
                uid,
                annotations,
            } => {
                let patch = Patch {
                    uid: Some(uid.clone()),
                    annotations: annotations.clone(),
                    ..Patch::default()
                };
                let target = (Kind::Pods, Verb::Patch, &**name);
                let sent = self.send(&client_name, target, |api| api.patch(name, &patch));
                (Write::Patch, sent.map(pod_done))
            }
            Request::Resize {
                name,
                uid,
                container,
                request,
                limit,
            } => {
                let resize = Resize {
                    uid: Some(uid.clone()),
                    container: container.to_string(),
                    request: *request,
                    limit: *limit,
                };
                let target = (Kind::PodResize, Verb::Patch, &**name);
                let sent = self.send(&client_name, target, |api| api.resize(name, &resize));
                (Write::Resize, sent.map(pod_done))
            }
            Request::CreateClaim { name, manifest } => {
                let target = (Kind::Claims, Verb::Create, &**name);
                let sent = self.send(&client_name, target, |api| api.create_claim(manifest));
                (
                    Write::Create,
                    sent.map(|claim| self.check_created_claim(fleet, manifest, &claim)),
                )
            }
            Request::DeleteClaim { name } => {
                let target = (Kind::Claims, Verb::Get, &**name);
                let existing = self.send(&client_name, target, |api| api.get_claim(name));
                // Only delete a claim that belongs to this fleet.
                if existing.as_ref().is_ok_and(|claim| !claim.is_of(fleet)) {
                    return Outcome::Absent;
                }
                let target = (Kind::Claims, Verb::Delete, &**name);
                let sent = existing
                    .and_then(|_| self.send(&client_name, target, |api| api.delete_claim(name)));
                (Write::Delete, sent.map(claim_done))
            }
            _ => return Request::unsupported(),
        };
        match result {
            Ok(done) => done,
            Err(RequestError::Refused(refused)) => answer::outcome(write, &refused),
            Err(RequestError::Lost) => Outcome::Unclear(Failure::Unreachable.into()),
            Err(RequestError::NotSent) => {
                Outcome::Refused(Refusal::NotSent(Failure::Unreachable.into()))
            }
        }
    }

    /// Returns the outcome of a successful create, which depends on the stored labels (SEE-4).
    fn check_created_pod(&mut self, fleet: &str, manifest: &str, pod: &Arc<Pod>) -> Outcome {
        if !self.overrides.replaces_labels
            || stored::changed_labels(manifest, &pod.metadata).is_empty()
        {
            return done(&pod.metadata);
        }
        let view = self.pod_view(pod, fleet);
        view.map_or(
            Outcome::Unclear(Failure::Undecodable.into()),
            stored::altered_pod,
        )
    }

    /// Like [`Self::check_created_pod`], but deletes a claim whose labels were changed.
    fn check_created_claim(&mut self, fleet: &str, manifest: &str, claim: &Claim) -> Outcome {
        let changed = stored::changed_labels(manifest, &claim.metadata);
        if changed.is_empty() {
            return done(&claim.metadata);
        }
        let deleted = self.api(fleet).delete_claim(&claim.metadata.name);
        debug_assert!(deleted.is_ok(), "{deleted:?}");
        stored::altered_claim(&changed)
    }

    /// Returns whether admission control replaced the pod's labels. The Kubernetes adapter
    /// recognizes such a pod by its environment, which the store does not keep.
    fn was_relabeled(&self, pod: &Pod) -> bool {
        self.overrides
            .relabeled
            .contains_key(pod.metadata.uid.as_str())
    }

    /// Fetches the existing pod after an `AlreadyExists` error (GROW-3). Returns `Exists` with the
    /// pod, or `Unclear` if the GET failed.
    pub fn get_existing_pod(&mut self, fleet: &str, name: &str) -> Outcome {
        let client_name: Name = fleet.into();
        let target = (Kind::Pods, Verb::Get, name);
        let pod = self.send(&client_name, target, |api| api.get(name));
        let outcome = pod.map(|pod| match self.pod_view(&pod, fleet) {
            Ok(view) if self.was_relabeled(&pod) => stored::altered_pod(view),
            Ok(view) => Outcome::Exists(Some(Box::new(view))),
            Err(_) => Outcome::Unclear(Failure::Undecodable.into()),
        });
        outcome.unwrap_or_else(outcome_of_failed_get)
    }

    /// Fetches the existing claim after an `AlreadyExists` error. Returns `Done` if it belongs to
    /// the fleet and is not terminating, and `Exists(None)` if the name cannot be used.
    fn get_existing_claim(&mut self, fleet: &str, name: &str) -> Outcome {
        let target = (Kind::Claims, Verb::Get, name);
        let claim = self.send(&fleet.into(), target, |api| api.get_claim(name));
        claim.map_or_else(outcome_of_failed_get, |claim| claim.taken(fleet))
    }

    /// Lists the fleet's pods, reading all pages at the current time.
    ///
    /// # Errors
    /// Returns an error, and no partial result, if any page fails.
    pub fn list_pods(&mut self, fleet: &str, options: ListParams) -> Result<Listing, Failure> {
        let mut pages = Pages::new(fleet, options);
        while !pages.next(self)? {}
        pages.finish()
    }

    /// Opens a watch on the fleet's pods.
    ///
    /// # Errors
    /// Returns an error if the watch cannot be opened. An expired revision is instead reported as
    /// an event on the watch.
    pub fn open_pod_watch(&mut self, fleet: &str, from: Revision) -> Result<WatchId, WatchEnd> {
        let client_name: Name = fleet.into();
        let selector = labels::selector(fleet, false);
        let target = (Kind::Pods, Verb::Watch, "");
        self.send(&client_name, target, |api| api.watch(&selector, from.get()))
            .map_err(|error| match error {
                RequestError::Refused(refused) => decode::gone(&refused),
                _ => WatchEnd::Failed(Failure::Unreachable.into()),
            })
    }

    /// Returns the next event of a fleet's watch, if one is available. The watch is closed after
    /// `Ended`.
    pub fn next_watch_event(&mut self, fleet: &str, id: WatchId) -> Option<WatchEvent> {
        let event = self.watch_event(id)?;
        Some(results::watch_event(event, |pod| self.pod_view(pod, fleet)))
    }

    /// Executes one request on the fleet's Lease.
    ///
    /// # Errors
    /// Returns an error if the request had no effect or its outcome is unknown.
    pub fn lease(
        &mut self,
        fleet: &str,
        request: &LeaseRequest,
    ) -> Result<Option<Lease>, LeaseError> {
        let client_name: Name = fleet.into();
        let name = Self::lease_name(fleet);
        let target = |verb| (Kind::Leases, verb, &*name);
        let result = match request {
            LeaseRequest::Get => self.send(&client_name, target(Verb::Get), |api| {
                api.get_lease(&name).map(Some)
            }),
            LeaseRequest::Create(spec) => self.send(&client_name, target(Verb::Create), |api| {
                api.create_lease(&name, spec).map(Some)
            }),
            LeaseRequest::Replace {
                uid,
                revision,
                spec,
            } => self.send(&client_name, target(Verb::Update), |api| {
                api.replace_lease(&name, uid, *revision, spec).map(Some)
            }),
            LeaseRequest::Delete { uid, revision } => {
                self.send(&client_name, target(Verb::Delete), |api| {
                    api.delete_lease(&name, uid, *revision).map(|_| None)
                })
            }
        };
        result.map_err(|error| match &error {
            RequestError::Refused(refused) => results::lease_error(request, refused),
            _ => LeaseError::Failed(failure(&error)),
        })
    }

    /// Generates a request's latency: the time before and the time after it takes effect.
    pub fn latency(&mut self) -> (Span, Span) {
        let total = self.rng.api.around(self.config.fault_profile.api_latency);
        let before = Span(self.rng.api.between(0, total.0));
        (before, Span(total.0 - before.0))
    }
}

/// Returns the outcome of a create whose follow-up GET did not return the existing object.
fn outcome_of_failed_get(error: RequestError) -> Outcome {
    match error {
        RequestError::Refused(refused) if refused.code == 404 => Outcome::Exists(None),
        error => Outcome::Unclear(failure(&error).into()),
    }
}

fn failure(error: &RequestError) -> Failure {
    match error {
        RequestError::Refused(refused) => answer::failure(refused),
        RequestError::Lost | RequestError::NotSent => Failure::Unreachable,
    }
}

/// A paginated list in progress.
#[derive(Clone, Debug)]
pub struct Pages {
    fleet: Name,
    options: ListParams,
    token: Option<String>,
    /// The results so far. Pods are read first, then claims.
    partial: Option<Listing>,
    is_complete: bool,
}

impl Pages {
    /// Prepares a list of the fleet's pods, and of whatever else `options` selects. No request is
    /// sent yet.
    #[must_use]
    pub fn new(fleet: &str, options: ListParams) -> Self {
        Self {
            fleet: fleet.into(),
            options,
            token: None,
            partial: None,
            is_complete: false,
        }
    }

    /// Requests the next page and returns whether it was the last.
    ///
    /// # Errors
    /// Returns an error if the request fails, which invalidates the whole list.
    pub fn next(&mut self, world: &mut World) -> Result<bool, Failure> {
        let failed = |error| failure(&error);
        if let Some(listing) = self.partial.as_mut().filter(|_| self.token.is_none()) {
            let selector = labels::selector(&self.fleet, true);
            let target = (Kind::Claims, Verb::List, "");
            let list = world.send(&self.fleet, target, |api| api.list_claims(&selector));
            world.add_claim_views(list.map_err(failed)?.items.iter(), listing);
            self.is_complete = true;
            return Ok(true);
        }
        let page_options = ListOptions {
            selector: labels::selector(&self.fleet, self.options.all),
            limit: Some(PAGE_SIZE),
            continue_token: self.token.take(),
            resource_version: None,
        };
        let target = (Kind::Pods, Verb::List, "");
        let page = world.send(&self.fleet, target, |api| api.list(&page_options));
        let page = page.map_err(failed)?;
        // A continue token either keeps the revision of the first page or is rejected.
        let revision = Revision::new(page.revision).ok_or(Failure::Undecodable)?;
        let listing = self
            .partial
            .get_or_insert_with(|| Listing::new(revision, Vec::new()));
        listing.revision = revision;
        world.add_pod_views(page.items.iter(), &self.fleet, listing);
        self.token = page.next;
        self.is_complete = self.token.is_none() && !self.options.claims;
        Ok(self.is_complete)
    }

    /// Returns the complete list.
    ///
    /// # Errors
    /// Returns an error if the last page has not been read yet.
    pub fn finish(self) -> Result<Listing, Failure> {
        let complete = self.partial.filter(|_| self.is_complete);
        complete.ok_or(Failure::Undecodable)
    }
}
