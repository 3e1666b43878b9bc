//! The marks by which cluster autoscalers leave the nodes of busy executors alone (SPOT): on each pod from its beginning, taken off
//! while it is idle. They hold up nobody, and the core decides nothing by them.

use crate::shell::message::{Message, query};
use crate::{port::Cluster, template::AUTOSCALER_ANNOTATIONS};
use evenkeel_core::{
    ExecutorId, Name, Snapshot, Uid,
    input::{Failure, Outcome, Refusal},
};
use futures::{StreamExt, stream};
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::{
    sync::mpsc,
    time::{sleep, timeout},
};

/// Who is idle and who is not is looked at this often: what changes in between costs nothing.
const SYNC_INTERVAL: Duration = Duration::from_secs(10);
/// So many pods are changed at a time…
const MAX_CONCURRENT_PATCHES: usize = 8;
/// …and so many after each look: then it is asked again whether the fleet is ours.
const MAX_PATCHES_PER_SYNC: usize = 400;
/// How long an answer is waited for.
const PATCH_TIMEOUT: Duration = Duration::from_secs(30);

/// Which executors carry the marks; None: that is not known.
#[derive(Default)]
struct ProtectionState(BTreeMap<ExecutorId, Option<bool>>);

impl ProtectionState {
    /// Those whose marks are to be another way, and which.
    fn find_outdated(&mut self, snapshot: &Snapshot) -> Vec<(ExecutorId, Uid, bool)> {
        let mut outdated = Vec::new();
        let mut known = BTreeMap::new();
        for (id, executor) in snapshot.executors() {
            let Some(uid) = executor.uid().filter(|_| executor.is_registered()) else {
                continue;
            };
            let busy = !executor.is_idle();
            // Those of an earlier driver may carry them, or not.
            let initial = (id.incarnation == snapshot.incarnation()).then_some(true);
            let protected = self.0.get(&id).copied().unwrap_or(initial);
            let protected = protected.filter(|protected| *protected == busy);
            if protected.is_none() {
                outdated.push((id, uid.clone(), busy));
            }
            // A change whose answer is lost may have been made.
            known.insert(id, protected);
        }
        self.0 = known;
        outdated
    }
}

/// Sets and takes off the marks. Ends with the fleet.
pub(in crate::shell) async fn sync_annotations(
    fleet: Name,
    cluster: Arc<dyn Cluster>,
    inputs: mpsc::UnboundedSender<Message>,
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
        let patches = stream::iter(outdated).map(|(id, uid, busy)| {
            let pod = id.pod_name(&fleet);
            let cluster = &cluster;
            async move {
                let annotations =
                    AUTOSCALER_ANNOTATIONS.map(|(key, value)| (key, busy.then_some(value)));
                let outcome =
                    timeout(PATCH_TIMEOUT, cluster.annotate(&pod, &uid, &annotations)).await;
                let unclear = Outcome::Unclear(Failure::TimedOut);
                (id, busy, outcome.unwrap_or(unclear))
            }
        });
        let mut patches = std::pin::pin!(patches.buffer_unordered(MAX_CONCURRENT_PATCHES));
        while let Some((id, busy, outcome)) = patches.next().await {
            match outcome {
                Outcome::Done { .. } => drop(state.0.insert(id, Some(busy))),
                // GROW-4: the server has other things to do.
                Outcome::Refused(Refusal::Throttled { .. }) | Outcome::Unclear(_) => break,
                // It is tried again, or gone.
                other => tracing::debug!(%id, ?other, "its marks for autoscalers can't be changed"),
            }
        }
    }
}
