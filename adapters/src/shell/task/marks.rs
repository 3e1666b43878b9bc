//! The marks by which cluster autoscalers leave the nodes of busy executors alone (SPOT): on each pod from its beginning, taken off
//! while it is idle. They hold up nobody, and the core decides nothing by them.

use crate::shell::message::{Message, ask};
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
const LOOK: Duration = Duration::from_secs(10);
/// So many pods are changed at a time…
const AT_ONCE: usize = 8;
/// …and so many after each look: then it is asked again whether the fleet is ours.
const MOST: usize = 400;
/// How long an answer is waited for.
const PATIENCE: Duration = Duration::from_secs(30);

/// Which executors carry the marks; None: that is not known.
#[derive(Default)]
struct Marks(BTreeMap<ExecutorId, Option<bool>>);

impl Marks {
    /// Those whose marks are to be another way, and which.
    fn wrong(&mut self, snapshot: &Snapshot) -> Vec<(ExecutorId, Uid, bool)> {
        let mut wrong = Vec::new();
        let mut known = BTreeMap::new();
        for (id, executor) in snapshot.executors() {
            let Some(uid) = executor.uid().filter(|_| executor.is_registered()) else {
                continue;
            };
            let busy = !executor.is_idle();
            // Those of an earlier driver may carry them, or not.
            let own = (id.incarnation == snapshot.incarnation()).then_some(true);
            let marked = self.0.get(&id).copied().unwrap_or(own);
            let marked = marked.filter(|marked| *marked == busy);
            if marked.is_none() {
                wrong.push((id, uid.clone(), busy));
            }
            // A change whose answer is lost may have been made.
            known.insert(id, marked);
        }
        self.0 = known;
        wrong
    }
}

/// Sets and takes off the marks. Ends with the fleet.
pub(in crate::shell) async fn keep(
    fleet: Name,
    cluster: Arc<dyn Cluster>,
    inputs: mpsc::UnboundedSender<Message>,
) {
    let mut marks = Marks::default();
    loop {
        sleep(LOOK).await;
        let Ok(snapshot) = ask(&inputs, Message::Snapshot).await else {
            return;
        };
        if !snapshot.is_acting() {
            continue;
        }
        let wrong = marks.wrong(&snapshot).into_iter().take(MOST);
        let set = stream::iter(wrong).map(|(id, uid, busy)| {
            let pod = id.pod_name(&fleet);
            let cluster = &cluster;
            async move {
                let marks = AUTOSCALER_ANNOTATIONS.map(|(key, value)| (key, busy.then_some(value)));
                let outcome = timeout(PATIENCE, cluster.annotate(&pod, &uid, &marks)).await;
                let unclear = Outcome::Unclear(Failure::TimedOut);
                (id, busy, outcome.unwrap_or(unclear))
            }
        });
        let mut set = std::pin::pin!(set.buffer_unordered(AT_ONCE));
        while let Some((id, busy, outcome)) = set.next().await {
            match outcome {
                Outcome::Done { .. } => drop(marks.0.insert(id, Some(busy))),
                // GROW-4: the server has other things to do.
                Outcome::Refused(Refusal::Throttled { .. }) | Outcome::Unclear(_) => break,
                // It is tried again, or gone.
                other => tracing::debug!(%id, ?other, "its marks for autoscalers can't be changed"),
            }
        }
    }
}
