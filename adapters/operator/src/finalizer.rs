//! The finalizer that keeps a deleted Fleet until its workers have drained.

use super::{
    Context,
    budget::Update,
    events::Events,
    resource::{self, FINALIZER, FleetResource},
};
use evenkeel_api::{labels, pod::Pod};
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use kube::ResourceExt;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::json;
use std::{sync::Arc, time::Duration};
use tokio::{
    sync::watch::{self, Receiver, Sender},
    time::{Instant, timeout},
};

/// The interval between the lists of a deleted Fleet's pods while its status shows workers, and
/// between the attempts to write the finalizer.
const INTERVAL: Duration = Duration::from_secs(10);
/// The finalizer of `kubectl delete --cascade=orphan`.
const ORPHAN: &str = "orphan";

/// Calls `run` with the Fleet's updates, which end once the Fleet is gone or has no workers left to
/// drain. Keeps the finalizer on the Fleet until `run` has returned.
pub(super) async fn guard<F: Future<Output = ()>>(
    context: &Context,
    mut updates: Receiver<Arc<Update>>,
    run: impl FnOnce(Receiver<Arc<Update>>) -> F,
) {
    let first = updates.borrow().clone();
    if context.is_forbidden_namespace(&first.fleet.key().0) {
        drop(first);
        return run(updates).await;
    }
    if !first.fleet.is_deleted() || wait_for_list(context, &mut updates).await {
        let (sender, receiver) = watch::channel(first);
        let serve = async {
            tokio::select! {
                () = maintain(context, updates.clone(), true) => {}
                () = forward(context, updates.clone(), sender) => {}
            }
        };
        tokio::join!(run(receiver), serve);
    }
    maintain(context, updates, false).await;
}

/// Returns whether a deleted Fleet has workers to drain, once that is known.
async fn wait_for_list(context: &Context, updates: &mut Receiver<Arc<Update>>) -> bool {
    loop {
        let update = updates.borrow_and_update().clone();
        match has_workers(context, &update.fleet).await {
            Ok(has_workers) => return has_workers,
            Err(error) => {
                tracing::warn!(target: "evenkeel::operator::finalizer", "cannot list the pods of the deleted Fleet: {error}");
            }
        }
        if let Ok(Err(_)) = timeout(INTERVAL, updates.changed()).await {
            return false;
        }
    }
}

/// Passes the updates on. The runner sees a deletion only if the Fleet still owns workers, because it
/// would also drain orphaned ones.
async fn forward(context: &Context, mut updates: Receiver<Arc<Update>>, to: Sender<Arc<Update>>) {
    let mut listed_at: Option<Instant> = None;
    loop {
        let update = updates.borrow_and_update().clone();
        let (fleet, status) = (&update.fleet, update.fleet.status.as_ref());
        let is_draining = status.is_some_and(|it| it.has_workers()) && !is_orphaning(fleet);
        let is_due = !is_draining || listed_at.is_none_or(|at| at.elapsed() >= INTERVAL);
        if fleet.is_deleted() && is_due {
            if !wait_for_list(context, &mut updates.clone()).await {
                return;
            }
            listed_at = Some(Instant::now());
        }
        to.send_if_modified(|sent| !Arc::ptr_eq(&std::mem::replace(sent, update.clone()), &update));
        let changed = match listed_at {
            Some(_) => timeout(INTERVAL, updates.changed()).await.unwrap_or(Ok(())),
            None => updates.changed().await,
        };
        if changed.is_err() {
            return;
        }
    }
}

fn is_orphaning(fleet: &FleetResource) -> bool {
    fleet.finalizers().iter().any(|it| it == ORPHAN)
}

/// Returns whether the Fleet owns a pod that has neither finished nor been deleted. It asks the API
/// server, because a controller cannot run in a namespace that is being deleted.
async fn has_workers(context: &Context, fleet: &FleetResource) -> Result<bool, ObjectError> {
    #[derive(Deserialize)]
    struct List {
        items: Vec<Pod>,
    }
    if is_orphaning(fleet) {
        return Ok(false);
    }
    let ((namespace, name), owner) = (fleet.key(), fleet.owner_reference());
    let selector = format!("{}%3D{name}", labels::FLEET);
    let path = format!("/api/v1/namespaces/{namespace}/pods?labelSelector={selector}");
    let objects = context.lanes.reviews.turn(&namespace).await;
    let List { items } = objects.get(&path).await?;
    Ok(items.iter().any(|pod| {
        pod.metadata.owner_references.contains(&owner)
            && pod.metadata.deletion_timestamp.is_none()
            && !matches!(&*pod.status.phase, "Succeeded" | "Failed")
    }))
}

/// Adds or removes the finalizer whenever that is needed, until the Fleet is gone.
async fn maintain(context: &Context, mut updates: Receiver<Arc<Update>>, is_wanted: bool) {
    let mut events = None;
    while updates.has_changed().is_ok() {
        let update = updates.borrow_and_update().clone();
        let fleet = &update.fleet;
        if fleet.has_finalizer() == is_wanted || fleet.is_deleted() == is_wanted {
            drop(update);
            let _ = updates.changed().await;
            continue;
        }
        let objects = context.lanes.statuses.turn(&fleet.key().0).await;
        if context.term.is_active()
            && let Err(error) = set(&objects, fleet, is_wanted).await
            && !matches!(error.code, Some(404 | 409))
        {
            let note = format!("cannot update the Fleet's finalizer {FINALIZER}: {error}");
            let events = events.get_or_insert_with(|| Events::of_fleet(context, fleet));
            events.warn_rarely("FinalizerFailed", &note);
        }
        drop(objects);
        let _ = timeout(INTERVAL, updates.changed()).await;
    }
}

/// Adds or removes the finalizer, provided that the Fleet has not changed.
pub(super) async fn set(
    objects: &Objects,
    fleet: &FleetResource,
    is_wanted: bool,
) -> Result<(), ObjectError> {
    let others = fleet.finalizers().iter().map(String::as_str);
    let others = others.filter(|it| *it != FINALIZER);
    let finalizers: Vec<_> = others.chain(is_wanted.then_some(FINALIZER)).collect();
    let metadata = json!({"resourceVersion": fleet.resource_version(), "finalizers": finalizers});
    let (path, patch) = (resource::path(&fleet.key()), json!({"metadata": metadata}));
    objects.patch(&path, &patch).await.map(|IgnoredAny| ())
}
