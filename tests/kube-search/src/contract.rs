//! Compares the adapter's results with what the API server did. The controller recovers from many
//! wrong results with its next list, so the fleet's invariants alone would miss them.

use crate::service::{EFFECT, Effect};
use evenkeel::{
    Cluster, KubeCluster,
    api::{labels, pod::Pod},
    core::{
        Revision,
        observed::{Error, Listing, Outcome, WatchEnd, WatchEvent},
    },
    fake::{Event, World},
    port::{Lease, LeaseError, LeaseRequest, ListParams, Request, Simulated, Wrapper, async_trait},
};
use evenkeel_fake::http::ApiRequest;
use evenkeel_testing::Link;
use futures::stream::{self, BoxStream, StreamExt as _};
use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

/// A `KubeCluster` that panics at a wrong result, and shows its controller to the invariants.
pub struct Checked {
    pub kube: KubeCluster,
    pub simulated: Arc<dyn Cluster>,
    pub link: Link,
}

#[async_trait]
impl Wrapper for Checked {
    fn inner(&self) -> &dyn Cluster {
        &self.kube
    }

    fn simulated(&self) -> Option<&dyn Simulated> {
        self.simulated.simulated()
    }

    async fn list(&self, params: ListParams, timeout: Duration) -> Result<Listing, Error> {
        let listing = self.kube.list(params, timeout).await?;
        let (fleet, revision) = (self.kube.fleet().to_owned(), listing.revision.get());
        let stored = move |world: &mut World| world.list_pods_at(&fleet, params, revision);
        let stored = inspect(&self.link, stored)
            .await
            .expect("the history has it");
        let pods =
            |it: &Listing| Vec::from_iter(it.pods.iter().map(|it| (it.name.clone(), it.revision)));
        assert_eq!(
            pods(&listing),
            pods(&stored),
            "a list differs from the stored pods"
        );
        Ok(listing)
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        let watch = CheckedWatch {
            link: self.link.clone(),
            fleet: self.kube.fleet().into(),
            cursor: from.get(),
            is_expired: inspect(&self.link, move |world| is_expired(world, from)).await,
            events: self.kube.watch(from).await?,
        };
        Ok(stream::unfold(watch, CheckedWatch::next).boxed())
    }

    async fn submit(&self, request: Request) -> Outcome {
        let (outcome, effect) = with_effect(self.kube.submit(request)).await;
        let is_refused = matches!(outcome, Outcome::Refused(_));
        assert!(
            !is_refused || effect.is_none(),
            "a write took effect, but returned {outcome:?}"
        );
        outcome
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        let expected = match &request {
            LeaseRequest::Replace { revision, .. } | LeaseRequest::Delete { revision, .. } => {
                Some(*revision)
            }
            LeaseRequest::Get | LeaseRequest::Create(_) => None,
        };
        let (result, effect) = with_effect(self.kube.lease(request)).await;
        if let Some(Effect { replaced_lease }) = effect {
            assert_eq!(
                replaced_lease, expected,
                "a write replaced another revision of the Lease"
            );
        }
        result
    }
}

/// Returns the result of an operation, and the effect that its requests have had by then.
async fn with_effect<T>(operation: impl Future<Output = T>) -> (T, Option<Effect>) {
    let effect = Arc::new(OnceLock::new());
    let result = EFFECT.scope(effect.clone(), operation).await;
    (result, effect.get().copied())
}

/// Reads a copy of the world, without a request.
async fn inspect<T: Send + 'static>(
    link: &Link,
    read: impl FnOnce(&mut World) -> T + Send + 'static,
) -> T {
    link.send(None, "", "", |world| read(&mut world.clone()))
        .await
}

fn is_expired(world: &mut World, from: Revision) -> bool {
    let id = world.api("test").watch("", from.get());
    matches!(
        world.watch_event(id.expect("the selector is valid")),
        Some(Event::Error(_))
    )
}

fn is_reachable(world: &mut World) -> bool {
    let request = http::Request::get("/version").body(bytes::Bytes::new());
    let request = ApiRequest::new(request.expect("the path is valid"));
    request.execute(world, "test").is_ok()
}

struct CheckedWatch {
    link: Link,
    fleet: Arc<str>,
    /// The revision of the last event.
    cursor: u64,
    is_expired: bool,
    events: BoxStream<'static, WatchEvent>,
}

impl CheckedWatch {
    async fn next(mut self) -> Option<(WatchEvent, Self)> {
        let event = self.events.next().await?;
        match &event {
            WatchEvent::Seen(pod) | WatchEvent::Left(pod) => {
                self.check_no_change_until(pod.revision.get() - 1).await;
                self.cursor = pod.revision.get();
            }
            WatchEvent::Bookmark(revision) => self.check_no_change_until(revision.get()).await,
            // An outage may break the connection before the error arrives.
            WatchEvent::Ended(WatchEnd::Closed) if self.is_expired => {
                let is_reachable = inspect(&self.link, is_reachable).await;
                assert!(!is_reachable, "an expired watch ended without its error");
            }
            WatchEvent::Undecodable(name) => panic!("an event of {name} was not decoded"),
            _ => {}
        }
        Some((event, self))
    }

    async fn check_no_change_until(&mut self, revision: u64) {
        let (fleet, cursor) = (self.fleet.clone(), self.cursor);
        let is_watched = move |pod: &Arc<Pod>| {
            let has = &pod.metadata.labels;
            has.get(labels::FLEET).is_some_and(|it| **it == *fleet)
                && !has.contains_key(labels::FINISHED)
        };
        let skipped = inspect(&self.link, move |world| {
            let mut changes = world
                .changes_after(cursor)
                .take_while(|it| it.revision <= revision);
            let change =
                changes.find(|it| is_watched(it.now) || it.before.is_some_and(&is_watched));
            change.map(|it| it.now.metadata.name.clone())
        });
        assert_eq!(skipped.await, None, "a watch skipped a change of this pod");
    }
}
