//! POOL: reports to the core which pods' logs are in use, and keeps a hired executor's last output from
//! everyone but its client.
//!
//! That output is removed from the pod before the core sees it, just as the core never sees a
//! template. It therefore reaches no notice, log or flight record.

use crate::message::Message;
use evenkeel_core::{
    Controller, ExecutorId, Name, ends,
    fleet::Event,
    input::ContainerView,
    observed::{ClusterMetric, Input, Outcome, PodView, Report, WatchEvent},
    output::Notice,
};
use evenkeel_port::util::lock;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};
use tokio::sync::mpsc::UnboundedSender;

/// Maximum number of executors whose last output is kept until the pool takes it.
const MAX_PRIVATE_OUTPUTS: usize = 1024;

/// The state that the fleet's task shares with its handles.
#[derive(Debug, Default)]
pub(crate) struct PoolPods {
    /// The number of [`PodRetention`] guards of each executor.
    readers: BTreeMap<ExecutorId, usize>,
    /// The last lines of output that were removed from each pod.
    private_outputs: BTreeMap<ExecutorId, Name>,
}

/// Keeps an executor's pod, and so its log, after the executor has exited.
pub struct PodRetention {
    pods: Arc<Mutex<PoolPods>>,
    inputs: UnboundedSender<Message>,
    executor: ExecutorId,
}

impl PodRetention {
    pub(crate) fn new(
        pods: Arc<Mutex<PoolPods>>,
        inputs: UnboundedSender<Message>,
        executor: ExecutorId,
    ) -> Self {
        let retention = Self {
            pods,
            inputs,
            executor,
        };
        retention.count_reader(1);
        retention
    }

    /// The report is sent under the lock, so that reports arrive in the order of the changes.
    fn count_reader(&self, change: isize) {
        let readers = &mut lock(&self.pods).readers;
        let count = readers
            .remove(&self.executor)
            .unwrap_or(0)
            .saturating_add_signed(change);
        readers.extend((count > 0).then_some((self.executor, count)));
        let report = Report::Cluster(self.executor, ClusterMetric::LogInUse(count > 0));
        let _ = self.inputs.send(Input::Report(report).into());
    }
}

impl Drop for PodRetention {
    fn drop(&mut self) {
        self.count_reader(-1);
    }
}

/// Returns whether the pod's message is the main container's own, and not the cluster's.
fn has_container_message(pod: &PodView) -> bool {
    let disruption = pod.disruption.as_deref().unwrap_or_default();
    let is_explained = disruption == "TerminationByKubelet" || ends::is_by_queue(disruption);
    let has_exited = matches!(pod.main, Some(ContainerView::Terminated { .. }));
    pod.message.is_some() && has_exited && pod.reason.is_none() && !is_explained
}

/// Moves the private output of the pods in `event` to `pods`.
pub(crate) fn take_private_outputs(
    pods: &Mutex<PoolPods>,
    event: &mut Event,
    controller: &Controller,
) {
    let views = match event {
        Event::Input(Input::Watched {
            event: WatchEvent::Seen(pod) | WatchEvent::Left(pod),
            ..
        }) => std::slice::from_mut(pod),
        Event::Input(Input::Listed {
            outcome: Ok(listing),
            ..
        }) => &mut listing.pods,
        Event::Written(_, Outcome::Exists(Some(pod))) => std::slice::from_mut(&mut **pod),
        _ => return,
    };
    for pod in views.iter_mut().filter(|pod| has_container_message(pod)) {
        if let Some(executor) = hired_executor(pod, controller) {
            let outputs = &mut lock(pods).private_outputs;
            outputs.extend(pod.message.take().map(|output| (executor, output)));
            if outputs.len() > MAX_PRIVATE_OUTPUTS {
                outputs.pop_first();
            }
        }
    }
}

/// Returns the pod's executor if it may have run a client's program. The output of one that was never
/// hired explains the pool's own failures, so its owner needs it.
fn hired_executor(pod: &PodView, controller: &Controller) -> Option<ExecutorId> {
    let executor: ExecutorId = pod.labels.executor.as_ref()?.parse().ok()?;
    let snapshot = controller.snapshot();
    // The pool reports an executor as busy before it sends the arguments.
    let state = snapshot.executor(executor);
    let was_never_hired = executor.incarnation == snapshot.incarnation()
        && state.is_some_and(|state| state.is_idle() || !state.is_registered());
    let is_pool = controller.config().group(pod.labels.group.as_ref()?).pool;
    (is_pool && !was_never_hired).then_some(executor)
}

impl PoolPods {
    /// Adds the last lines of output to the notice of an executor's end.
    pub fn add_private_output(&mut self, notice: &mut Notice) {
        if let Notice::Lost {
            executor, evidence, ..
        } = notice
            && let Some(output) = self.private_outputs.remove(executor)
        {
            Arc::make_mut(evidence).message.get_or_insert(output);
        }
    }
}
