//! Implements [`Cluster`] directly on a [`SharedStore`]. Requests take effect immediately and are
//! never lost.

use super::{
    DeleteOptions, ListOptions, NAMESPACE, Patch, Resize, Selector, SharedStore, Verb, WatchId,
    leases, pods,
    resize::resized,
    results::{self, done},
    shared::Transaction,
};
use async_trait::async_trait;
use evenkeel_api::{
    answer::{self, Write},
    decode, labels,
    pod::Pod,
    view::{ViewError, pod_view},
    waits::{self, PendingReason},
};
use evenkeel_core::{
    Name, Revision, Time,
    input::Failure,
    observed::{Error, Listing, Outcome, PodView, WatchEnd, WatchEvent},
};
use evenkeel_port::{
    Cluster, Inspect, Lease, LeaseError, LeaseRequest, ListParams, Request, util::lock,
};
use futures_util::stream::{self, BoxStream, StreamExt as _};
use jiff::Timestamp;
use std::{collections::BTreeMap, pin::pin, sync::Arc, time::Duration};
use tokio::time::{Instant, sleep_until};

/// Interval between bookmarks, which show the controller that an idle watch is still open.
const BOOKMARK_INTERVAL: Duration = Duration::from_secs(60);

/// One fleet's client of a store.
#[derive(Clone, Debug)]
pub struct StoreClient {
    shared: Arc<SharedStore>,
    fleet: Name,
    view: ToView,
}

/// A function like [`pod_view`].
type ToView = fn(&Pod, &str, Timestamp) -> Result<PodView, ViewError>;

impl StoreClient {
    pub fn new(shared: &Arc<SharedStore>, fleet: &str) -> Self {
        Self {
            shared: Arc::clone(shared),
            fleet: fleet.into(),
            view: pod_view,
        }
    }

    /// Returns this client with another conversion of pods.
    pub fn with_view(self, view: ToView) -> Self {
        Self { view, ..self }
    }

    /// Counts one request and runs it.
    fn request<R>(&self, verb: Verb, act: impl FnOnce(&mut Transaction<'_>) -> R) -> R {
        self.shared.transact(|server| {
            server.store.count_call(&self.fleet, verb);
            act(server)
        })
    }

    fn list_selected(&self, all: bool) -> Result<Listing, Failure> {
        let options = ListOptions {
            selector: labels::selector(&self.fleet, all),
            ..ListOptions::default()
        };
        let (list, now) = self.request(Verb::List, |server| {
            (server.store.list_pods(&options), server.timestamp())
        });
        let list = list.map_err(|refused| answer::failure(&refused.answer))?;
        let revision = Revision::new(list.revision).ok_or(Failure::Undecodable)?;
        let mut listing = Listing::new(revision, Vec::new());
        for pod in list.items {
            match (self.view)(&pod, &self.fleet, now) {
                Ok(view) => listing.pods.push(view),
                Err(_) => listing.undecodable.push(pod.metadata.name.as_str().into()),
            }
        }
        Ok(listing)
    }

    fn add_claims(&self, listing: &mut Listing) -> Result<(), Failure> {
        let selector = labels::selector(&self.fleet, true);
        let (list, now) = self.request(Verb::List, |server| {
            server.collect_claims();
            (server.store.list_claims(&selector), server.timestamp())
        });
        for claim in list.map_err(|refused| answer::failure(&refused))?.items {
            match claim.view(now) {
                Some(view) => listing.claims.push(view),
                None => listing
                    .undecodable
                    .push(claim.metadata.name.as_str().into()),
            }
        }
        Ok(())
    }

    /// Creates a pod. If the name is taken, returns the existing pod (GROW-3).
    fn create_pod(&self, name: &str, manifest: &str) -> Outcome {
        match self.write(Verb::Create, Write::Create, |server| {
            server.create_pod(manifest).map(|pod| done(&pod.metadata))
        }) {
            Outcome::Exists(None) => self.request(Verb::Get, |server| {
                let Some(pod) = server.store.pods.get(name) else {
                    return Outcome::Exists(None);
                };
                match (self.view)(pod, &self.fleet, server.timestamp()) {
                    Ok(view) => Outcome::Exists(Some(Box::new(view))),
                    Err(_) => Outcome::Unclear(Failure::Undecodable.into()),
                }
            }),
            outcome => outcome,
        }
    }

    fn create_claim(&self, name: &str, manifest: &str) -> Outcome {
        match self.write(Verb::Create, Write::Create, |server| {
            server.collect_claims();
            let claim = server.create_claim(manifest)?;
            Ok(done(&claim.metadata))
        }) {
            Outcome::Exists(None) => self.request(Verb::Get, |server| {
                let existing = server.store.claims.get(name);
                existing.map_or(Outcome::Exists(None), |claim| claim.taken(&self.fleet))
            }),
            outcome => outcome,
        }
    }

    fn delete_claim(&self, name: &str) -> Outcome {
        self.write(Verb::Delete, Write::Delete, |server| {
            server.collect_claims();
            if !server.store.get_claim(name)?.is_of(&self.fleet) {
                return Ok(Outcome::Absent);
            }
            let claim = server.store.delete_claim(name, server.now)?;
            Ok(done(&claim.metadata))
        })
    }

    /// Runs a write, and converts an error response to its outcome.
    fn write(
        &self,
        verb: Verb,
        write: Write,
        act: impl FnOnce(&mut Transaction<'_>) -> super::Answer<Outcome>,
    ) -> Outcome {
        let result = self.request(verb, act);
        result.unwrap_or_else(|refused| answer::outcome(write, &refused))
    }
}

#[async_trait]
impl Cluster for StoreClient {
    fn fleet(&self) -> &str {
        &self.fleet
    }

    async fn list(&self, options: ListParams, _: Duration) -> Result<Listing, Error> {
        let mut listing = self.list_selected(options.all)?;
        if options.claims {
            self.add_claims(&mut listing)?;
        }
        Ok(listing)
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        let selector = Selector::parse(&labels::selector(&self.fleet, false));
        let selector = selector.map_err(|refused| decode::gone(&refused))?;
        let id = self.request(Verb::Watch, |server| {
            server.store.open_watch(selector, from.get(), Time::NEVER)
        });
        let watch = OpenWatch {
            client: self.clone(),
            id,
            next_bookmark: Instant::now() + BOOKMARK_INTERVAL,
            has_ended: false,
        };
        Ok(stream::unfold(watch, OpenWatch::next).boxed())
    }

    async fn submit(&self, request: Request) -> Outcome {
        match request {
            Request::Create { name, manifest } => self.create_pod(&name, &manifest),
            Request::Delete {
                name,
                uid,
                revision,
            } => self.write(Verb::Delete, Write::Delete, |server| {
                let options = DeleteOptions {
                    uid,
                    revision,
                    grace: None,
                };
                Ok(done(&pods::delete(server, &name, &options)?.metadata))
            }),
            Request::MarkFinished { name, uid } => {
                self.write(Verb::Patch, Write::Patch, |server| {
                    let patch = Patch {
                        uid: Some(uid),
                        labels: [(labels::FINISHED.to_owned(), Some("true".to_owned()))].into(),
                        ..Patch::default()
                    };
                    Ok(done(&pods::patch(server, &name, &patch)?.metadata))
                })
            }
            Request::Annotate {
                name,
                uid,
                annotations,
            } => self.write(Verb::Patch, Write::Patch, |server| {
                let patch = Patch {
                    uid: Some(uid),
                    annotations,
                    ..Patch::default()
                };
                Ok(done(&pods::patch(server, &name, &patch)?.metadata))
            }),
            Request::Resize {
                name,
                uid,
                container,
                request,
                limit,
            } => self.write(Verb::Patch, Write::Resize, |server| {
                let resize = Resize {
                    uid: Some(uid),
                    container: container.to_string(),
                    request,
                    limit,
                };
                let resized = resized(&*server.store.get_pod(&name)?, &resize)?;
                let pod = server.update_pod(&name, |pod| *pod = resized)?;
                Ok(done(&pod.metadata))
            }),
            Request::CreateClaim { name, manifest } => self.create_claim(&name, &manifest),
            Request::DeleteClaim { name } => self.delete_claim(&name),
            _ => Request::unsupported(),
        }
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        let name = leases::name_of(&self.fleet);
        let result = match &request {
            LeaseRequest::Get => {
                self.request(Verb::Get, |server| server.store.get_lease(&name).map(Some))
            }
            LeaseRequest::Create(spec) => self.request(Verb::Create, |server| {
                leases::create(server, &name, spec).map(Some)
            }),
            LeaseRequest::Replace {
                uid,
                revision,
                spec,
            } => self.request(Verb::Update, |server| {
                let lease = server
                    .store
                    .replace_lease(NAMESPACE, &name, uid, *revision, spec)?;
                Ok(Some(lease))
            }),
            LeaseRequest::Delete { uid, revision } => self.request(Verb::Delete, |server| {
                server.store.delete_lease(&name, uid, *revision)?;
                Ok(None)
            }),
        };
        result.map_err(|refused| results::lease_error(&request, &refused))
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }
}

impl Inspect for StoreClient {
    fn waits_for(&self, pod: &str) -> Option<PendingReason> {
        waits::of_status(lock(&self.shared.store).pods.get(pod)?)
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        lock(&self.shared.store).calls(&self.fleet)
    }
}

/// The state of a watch stream. Dropping it closes the watch.
struct OpenWatch {
    client: StoreClient,
    id: WatchId,
    next_bookmark: Instant,
    has_ended: bool,
}

impl OpenWatch {
    async fn next(mut self) -> Option<(WatchEvent, Self)> {
        if self.has_ended {
            return None;
        }
        let shared = Arc::clone(&self.client.shared);
        loop {
            // Register for notifications before polling, so that no change in between is missed.
            let mut changed = pin!(shared.changed.notified());
            changed.as_mut().enable();
            let (event, now) =
                shared.transact(|server| (server.store.next_event(self.id), server.timestamp()));
            if let Some(event) = event {
                let event = results::watch_event(event, |pod| {
                    (self.client.view)(pod, &self.client.fleet, now)
                });
                self.has_ended = matches!(event, WatchEvent::Ended(_));
                return Some((event, self));
            }
            // A fixed order keeps simulations reproducible.
            tokio::select! {
                biased;
                () = sleep_until(self.next_bookmark) => {
                    shared.transact(|server| server.store.send_bookmark(self.id));
                    self.next_bookmark = Instant::now() + BOOKMARK_INTERVAL;
                }
                () = changed => {}
            }
        }
    }
}

impl Drop for OpenWatch {
    fn drop(&mut self) {
        lock(&self.client.shared.store).watches.remove(&self.id);
    }
}
