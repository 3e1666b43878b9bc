//! Maintains the annotations that stop cluster autoscalers from removing the nodes of busy
//! executors (SPOT). Each pod is created protected, and is marked as evictable while it is idle.
//! Updates run in the background and do not affect the core's decisions.

use super::{
    message::{Message, query},
    write_permit::WritePermits,
};
use crate::groups::{desired::DesiredState, request::RequestMaker};
use evenkeel_core::{
    ExecutorId, Name, Snapshot, Uid,
    input::Failure,
    observed::{Outcome, Refusal},
};
use evenkeel_port::{
    Cluster, Request,
    template::{PodTemplate, autoscaler_annotations},
    util::lock,
};
use futures_util::{StreamExt, stream};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::mpsc,
    time::{sleep, timeout},
};

/// Interval between syncs. An executor that changes state and changes back within one interval
/// causes no request.
const SYNC_INTERVAL: Duration = Duration::from_secs(10);
/// Maximum number of concurrent patch requests.
const MAX_CONCURRENT_PATCHES: usize = 8;
/// Maximum number of pods patched per sync.
const MAX_PATCHES_PER_SYNC: usize = 400;
/// Timeout for each patch request.
const PATCH_TIMEOUT: Duration = Duration::from_secs(30);

/// Whether each executor's pod is protected, or `None` if that is unknown.
#[derive(Default)]
struct ProtectionState(BTreeMap<ExecutorId, Option<bool>>);

impl ProtectionState {
    /// Returns the executors whose annotations need updating, each with whether it should be
    /// protected.
    fn find_outdated(&mut self, snapshot: &Snapshot) -> Vec<(ExecutorId, Uid, bool)> {
        let mut outdated = Vec::new();
        let mut known = BTreeMap::new();
        for (id, executor) in snapshot.executors() {
            let Some(uid) = executor.uid().filter(|_| executor.is_registered()) else {
                continue;
            };
            let busy = !executor.is_idle();
            // Pods of this incarnation start protected. For adopted pods, the state is
            // unknown.
            let initial = (id.incarnation == snapshot.incarnation()).then_some(true);
            let protected = self.0.get(&id).copied().unwrap_or(initial);
            let protected = protected.filter(|protected| *protected == busy);
            if protected.is_none() {
                outdated.push((id, uid.clone(), busy));
            }
            // An outdated entry stays unknown until a patch succeeds, because a patch can take
            // effect even if its response is lost.
            known.insert(id, protected);
        }
        self.0 = known;
        outdated
    }
}

/// Returns the annotations for an executor's pod, taking its template's own values into account.
fn annotations_for(
    id: ExecutorId,
    busy: bool,
    snapshot: &Snapshot,
    requests: &RequestMaker,
) -> Vec<(&'static str, Option<&'static str>)> {
    let template = snapshot.executor(id).and_then(|state| {
        requests
            .template_of(id, state.group(), state.template())
            .ok()
    });
    autoscaler_annotations(
        template.as_ref().map_or(&Value::Null, PodTemplate::value),
        busy,
    )
}

/// Periodically updates the annotations until the fleet ends.
pub(crate) async fn sync_annotations(
    fleet: Name,
    cluster: Arc<dyn Cluster>,
    desired: Arc<Mutex<DesiredState>>,
    inputs: mpsc::UnboundedSender<Message>,
    permits: WritePermits,
) {
    let mut state = ProtectionState::default();
    loop {
        sleep(SYNC_INTERVAL).await;
        let Ok(snapshot) = query(&inputs, Message::Snapshot).await else {
            return;
        };
        if !snapshot.is_acting() {
            continue;
        }
        let outdated = state
            .find_outdated(&snapshot)
            .into_iter()
            .take(MAX_PATCHES_PER_SYNC);
        let requests = lock(&desired).requests.clone();
        let patches = stream::iter(outdated).map(|(id, uid, busy)| {
            let annotations = annotations_for(id, busy, &snapshot, &requests).into_iter();
            let annotations = annotations.map(|(key, value)| (key.into(), value.map(Into::into)));
            let request = Request::Annotate {
                name: id.pod_name(&fleet),
                uid,
                annotations: annotations.collect(),
            };
            let (cluster, permit) = (&cluster, permits.issue(&snapshot));
            async move {
                let outcome = timeout(PATCH_TIMEOUT, permit.run(cluster.submit(request))).await;
                let unclear = Outcome::Unclear(Failure::TimedOut.into());
                (id, busy, outcome.ok().flatten().unwrap_or(unclear))
            }
        });
        let mut patches = std::pin::pin!(patches.buffer_unordered(MAX_CONCURRENT_PATCHES));
        while let Some((id, busy, outcome)) = patches.next().await {
            match outcome {
                Outcome::Done { .. } => drop(state.0.insert(id, Some(busy))),
                // GROW-4: the API server may be overloaded, so wait for the next sync.
                Outcome::Refused(Refusal::Throttled { .. }) | Outcome::Unclear(_) => break,
                // The next sync retries, unless the pod is gone.
                other => {
                    tracing::debug!(target: "evenkeel::runtime::task::eviction_protection", %id, ?other, "cannot update the pod's autoscaler annotations")
                }
            }
        }
    }
}
