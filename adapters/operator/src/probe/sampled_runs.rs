//! Remembers which workers have had a sample of their metric since they started. Their pods record
//! that too, so that the next operator does not take a failed exporter for an idle worker.

use crate::pods::{Patched, Pods};
use evenkeel_api::labels;
use evenkeel_core::{ExecutorId, ExecutorState};
use evenkeel_port::util::lock;
use serde_json::json;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};
use tracing::Instrument;

#[derive(Clone, Copy)]
struct Record {
    run: u32,
    /// Whether the patch of the pod is in flight or has succeeded.
    is_sent: bool,
}

#[derive(Default)]
pub(crate) struct SampledRuns(Arc<Mutex<BTreeMap<ExecutorId, Record>>>);

/// Returns the worker's current run, and whether its pod records a sample in that run.
fn run_of(worker: ExecutorState<'_>) -> (u32, bool) {
    let pod = worker.worker_pod();
    pod.map_or((0, false), |it| {
        (it.run(), it.sampled_run == Some(it.run()))
    })
}

impl SampledRuns {
    pub fn had_sample(&self, id: ExecutorId, worker: ExecutorState<'_>) -> bool {
        let (run, is_stored) = run_of(worker);
        is_stored || lock(&self.0).get(&id).is_some_and(|it| it.run == run)
    }

    /// Records a sample. If the patch of the pod fails, the next sample repeats it.
    pub fn record(&self, pods: &Pods, id: ExecutorId, worker: ExecutorState<'_>) {
        let (run, is_stored) = run_of(worker);
        let before = lock(&self.0).insert(id, Record { run, is_sent: true });
        if is_stored || before.is_some_and(|it| it.run == run && it.is_sent) {
            return;
        }
        let annotations = json!({labels::SAMPLED_RUN: run.to_string()});
        let uid = worker.uid().map(ToString::to_string);
        let patch = json!({"metadata": {"uid": uid, "annotations": annotations}});
        let (pods, records) = (pods.clone(), self.0.clone());
        let write = async move {
            if pods.patch(id, &patch).await != Patched::Done {
                lock(&records).entry(id).and_modify(|it| it.is_sent = false);
            }
        };
        tokio::spawn(write.in_current_span());
    }

    pub fn retain(&self, is_known: impl Fn(ExecutorId) -> bool) {
        lock(&self.0).retain(|id, _| is_known(*id));
    }
}
