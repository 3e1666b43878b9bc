//! Helpers shared by the cases: manifests, requests and assertions.

use super::{EVENT_TIMEOUT, FLEET, Stage};
use evenkeel::{
    api::labels,
    core::{
        ExecutorId, Revision, Uid,
        observed::{Listing, Outcome, PodView, WatchEnd, WatchEvent},
    },
    port::{Cluster, ListParams, Request},
};
use futures::{StreamExt, future::ready, stream::BoxStream};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};
use tokio::time::Instant;

const RESUME_DELAY: Duration = Duration::from_millis(100);

/// Returns the pod name of executor `1-sequence`.
pub(super) fn name(sequence: u32) -> String {
    ExecutorId::new(1, sequence).pod_name(FLEET).to_string()
}

/// Returns a pod manifest as the fleet would create it.
pub(super) fn fleet_pod(sequence: u32) -> Value {
    let mut pod = foreign_pod(&name(sequence));
    pod["metadata"]["labels"] = json!({
        labels::FLEET: FLEET, labels::GROUP: "small", labels::EXECUTOR: format!("1-{sequence}"),
        labels::TEMPLATE: labels::template_value(7), labels::MANAGED_BY.0: labels::MANAGED_BY.1,
    });
    pod
}

/// Returns a pod manifest without labels.
pub(super) fn foreign_pod(name: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name},
        "spec": {
            "restartPolicy": "Never", "terminationGracePeriodSeconds": 30, "automountServiceAccountToken": false,
            "containers": [{"name": "main", "image": "registry.example/worker:1"}],
        },
    })
}

/// Sends a create request for `manifest`, and returns the outcome.
pub(super) async fn try_create(stage: &dyn Stage, manifest: &Value) -> Outcome {
    let name = manifest["metadata"]["name"]
        .as_str()
        .expect("a name")
        .into();
    let manifest = manifest.to_string();
    stage
        .cluster()
        .submit(Request::Create { name, manifest })
        .await
}

/// Creates executor `1-sequence`, and panics unless that succeeds.
pub(super) async fn create_pod(stage: &dyn Stage, sequence: u32) -> (Uid, Revision) {
    expect_done(&try_create(stage, &fleet_pod(sequence)).await)
}

/// Returns the UID and revision of a `Done` outcome, and panics on any other outcome.
#[track_caller]
pub(super) fn expect_done(outcome: &Outcome) -> (Uid, Revision) {
    match outcome {
        Outcome::Done {
            revision: Some(revision),
            uid: Some(uid),
        } => (uid.clone(), *revision),
        other => panic!("expected Done, got {other:?}"),
    }
}

pub(super) async fn delete(
    stage: &dyn Stage,
    sequence: u32,
    uid: Option<&Uid>,
    revision: Option<Revision>,
) -> Outcome {
    let request = Request::Delete {
        name: name(sequence).into(),
        uid: uid.cloned(),
        revision,
    };
    stage.cluster().submit(request).await
}

pub(super) async fn mark_finished(stage: &dyn Stage, sequence: u32, uid: &Uid) -> Outcome {
    let request = Request::MarkFinished {
        name: name(sequence).into(),
        uid: uid.clone(),
    };
    stage.cluster().submit(request).await
}

pub(super) async fn list(stage: &dyn Stage) -> Listing {
    stage
        .cluster()
        .list(ListParams::default(), Duration::MAX)
        .await
        .expect("a list")
}

pub(super) fn names(listing: &Listing) -> Vec<String> {
    let mut names: Vec<_> = listing
        .pods
        .iter()
        .map(|pod| pod.name.to_string())
        .collect();
    names.sort();
    names
}

/// Returns a UID that no object has.
pub(super) fn unknown_uid() -> Uid {
    Uid::from("00000000-0000-4000-8000-000000000000")
}

/// An open watch.
pub(super) struct Watch {
    cluster: Arc<dyn Cluster>,
    events: BoxStream<'static, WatchEvent>,
    /// The revision from which the watch resumes.
    revision: Revision,
}

impl Watch {
    /// Starts a watch from the revision of a fresh list.
    pub(super) async fn from_now(stage: &dyn Stage) -> Self {
        Self::from(stage, list(stage).await.revision).await
    }

    pub(super) async fn from(stage: &dyn Stage, revision: Revision) -> Self {
        let cluster = stage.cluster();
        Self {
            events: cluster.watch(revision).await.expect("a watch"),
            cluster,
            revision,
        }
    }

    /// Returns the next event, or `None` if none arrives in time. A server may close a watch at any
    /// time, and a busy one does, so a closed watch is resumed.
    pub(super) async fn next_within(&mut self, within: Duration) -> Option<WatchEvent> {
        let next = async {
            loop {
                let event = self.events.next().await.expect("the last event is Ended");
                match &event {
                    WatchEvent::Ended(WatchEnd::Closed) => {
                        // Sleeping lets the timeout elapse even on a paused clock.
                        tokio::time::sleep(RESUME_DELAY).await;
                        self.events = self.cluster.watch(self.revision).await.expect("a watch");
                        continue;
                    }
                    WatchEvent::Seen(view) | WatchEvent::Left(view) => {
                        self.revision = view.revision
                    }
                    _ => {}
                }
                return event;
            }
        };
        tokio::time::timeout(within, next).await.ok()
    }

    /// Returns the next event that is not a bookmark.
    pub(super) async fn next(&mut self) -> WatchEvent {
        loop {
            match self.next_within(EVENT_TIMEOUT).await.expect("an event") {
                WatchEvent::Bookmark(_) => {}
                event => return event,
            }
        }
    }

    /// Returns how the watch ends. Only bookmarks may precede the end, and nothing may follow it.
    pub(super) async fn expect_end(self) -> WatchEnd {
        let events = self
            .events
            .filter(|it| ready(!matches!(it, WatchEvent::Bookmark(_))));
        let events = tokio::time::timeout(EVENT_TIMEOUT, events.collect::<Vec<_>>()).await;
        match events.as_deref().expect("the end of the watch") {
            [WatchEvent::Ended(end)] => end.clone(),
            other => panic!("expected only Ended, got {other:?}"),
        }
    }

    #[track_caller]
    pub(super) fn expect_seen(&mut self) -> impl Future<Output = PodView> {
        let caller = std::panic::Location::caller();
        async move {
            match self.next().await {
                WatchEvent::Seen(view) => view,
                other => panic!("{caller}: expected Seen, got {other:?}"),
            }
        }
    }

    #[track_caller]
    pub(super) fn expect_left(&mut self) -> impl Future<Output = PodView> {
        let caller = std::panic::Location::caller();
        async move {
            match self.next().await {
                WatchEvent::Left(view) => view,
                other => panic!("{caller}: expected Left, got {other:?}"),
            }
        }
    }

    /// Asserts that only bookmarks are pending, by creating pod `sequence` and checking that it is
    /// the next event.
    pub(super) async fn assert_no_events(&mut self, stage: &dyn Stage, sequence: u32) {
        let (_, revision) = create_pod(stage, sequence).await;
        let view = self.expect_seen().await;
        assert_eq!((&*view.name, view.revision), (&*name(sequence), revision));
    }
}

/// Asserts that an object created after `start` has an age of at least `min_seconds`, and is no
/// older than is possible.
#[track_caller]
pub(super) fn assert_age(age_ms: u64, min_seconds: u64, start: Instant) {
    // Both timestamps that determine an age are rounded to whole seconds.
    let ages = Duration::from_secs(min_seconds)..=start.elapsed() + Duration::from_secs(2);
    assert!(ages.contains(&Duration::from_millis(age_ms)), "{age_ms} ms");
}
