//! A queue with a quota of pods, as Kueue is one: each waits behind a scheduling gate until it is let in.

use super::{Patch, containers::is_finished, timers::Timer, world::World};
use crate::api::pod::Pod;
use evenkeel_core::{Name, Span};
use std::sync::Arc;

/// Kueue's label of the pods that it looks after, and its finalizer.
const MANAGED: &str = "kueue.x-k8s.io/managed";
/// It takes about this long to see what has changed.
const REACTION_TIME: Span = Span(100);

/// A queue that is there, or was.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Queue {
    /// So many pods are let in at a time; None: all, and new ones don't come to it.
    pub quota: Option<u64>,
    busy: bool,
}

impl World {
    /// A queue lets so many pods in at a time, the oldest first: new ones wait for that behind a scheduling gate. Where that is
    /// fewer than before, it stops the newest. None: it lets all in, and new pods don't come to it.
    pub fn set_queue(&mut self, quota: Option<u64>) {
        self.overrides.queue.get_or_insert_default().quota = quota;
        self.wake_queue();
    }

    /// Whether new pods come to a queue.
    pub(super) fn has_queue(&self) -> bool {
        self.overrides
            .queue
            .is_some_and(|queue| queue.quota.is_some())
    }

    /// Something has changed that the queue may look at.
    pub(super) fn wake_queue(&mut self) {
        if let Some(queue) = self.overrides.queue.as_mut().filter(|queue| !queue.busy) {
            queue.busy = true;
            self.set_timer(REACTION_TIME, Timer::Queue);
        }
    }

    /// The queue lets go of what is over, and lets in as many as it may.
    pub(super) fn run_queue(&mut self) {
        let Some(queue) = self.overrides.queue.as_mut() else {
            return;
        };
        queue.busy = false;
        let mut remaining = queue.quota.unwrap_or(u64::MAX);
        let managed_pods = self.runtimes.iter().filter_map(|(name, runtime)| {
            let pod = self.store.pods.get(name)?;
            let managed = pod.metadata.labels.contains_key(MANAGED);
            managed.then(|| (runtime.is_gated(), runtime.number, name.clone()))
        });
        // Those that were let in come first.
        let mut managed_pods: Vec<(bool, u64, Name)> = managed_pods.collect();
        managed_pods.sort_unstable();
        for (gated, _, name) in managed_pods {
            let Some(pod) = self.store.pods.get(&name).cloned() else {
                continue;
            };
            let is_terminating = pod.metadata.deletion_timestamp.is_some();
            let is_done = is_finished(&pod);
            if is_terminating || is_done {
                self.remove_queue_finalizer(&pod);
            }
            match (is_done || (is_terminating && gated), remaining) {
                (true, _) => {}
                (false, 0) if gated || is_terminating => {}
                (false, 0) => {
                    let message = "Preempted to accommodate a workload";
                    let stopped =
                        self.disrupt_with(&name, "WorkloadEvictedDueToPreempted", message);
                    debug_assert!(stopped.is_ok(), "{stopped:?}");
                }
                (false, _) => {
                    remaining -= 1;
                    self.lift_gates(&name);
                }
            }
        }
    }

    /// It holds the pod no longer.
    fn remove_queue_finalizer(&mut self, pod: &Pod) {
        let mut finalizers = pod.metadata.finalizers.clone();
        finalizers.retain(|finalizer| finalizer != MANAGED);
        if finalizers.len() < pod.metadata.finalizers.len() {
            let patch = Patch {
                finalizers: Some(finalizers),
                ..Patch::default()
            };
            let patched = self.patch_pod(&pod.metadata.name, &patch);
            debug_assert!(patched.is_ok(), "{patched:?}");
        }
    }
}

/// The queue takes a new pod.
pub(super) fn mark_managed(pod: &mut Pod) {
    let meta = &mut pod.metadata;
    Arc::make_mut(&mut meta.labels).insert(MANAGED.to_owned(), "true".to_owned());
    meta.finalizers.push(MANAGED.to_owned());
}
