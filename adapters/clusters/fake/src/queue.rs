//! An admission queue with a pod quota, modeled on Kueue. Each pod waits behind a scheduling gate
//! until it is admitted.

use super::{Patch, containers::is_finished, timers::Timer, world::World};
use evenkeel_api::{
    labels::{GROUP, QUEUE_MANAGED as MANAGED},
    pod::Pod,
};
use evenkeel_core::{Group, Name, Span};
use std::{collections::BTreeMap, sync::Arc};

/// Approximate time the queue takes to react to a change.
const REACTION_TIME: Span = Span(100);

/// The state of the admission queue, which is kept after the queue is disabled.
#[derive(Clone, Debug, Default)]
pub(super) struct Queue {
    /// Maximum number of admitted pods. `None` admits all waiting pods, and new pods bypass the
    /// queue.
    pub quota: Option<u64>,
    /// The part of the quota that each group can reclaim from the others.
    shares: BTreeMap<Group, u64>,
    busy: bool,
}

impl World {
    /// Sets up a queue that admits at most `quota` pods at a time, oldest first. New pods wait
    /// behind a scheduling gate. Lowering the quota evicts the newest admitted pods. `None` admits
    /// all waiting pods, and new pods bypass the queue.
    pub fn set_queue(&mut self, quota: Option<u64>) {
        self.overrides.queue.get_or_insert_default().quota = quota;
        self.wake_queue();
    }

    /// Guarantees each group its share of the [quota](Self::set_queue). Other pods borrow what a
    /// group doesn't use, and are preempted when it needs that, as in a cohort of Kueue.
    pub fn set_queue_shares(&mut self, shares: BTreeMap<Group, u64>) {
        self.overrides.queue.get_or_insert_default().shares = shares;
        self.wake_queue();
    }

    /// Returns the pods that use the queue's quota.
    pub fn admitted_pods(&self) -> impl Iterator<Item = &Pod> {
        let managed = self.runtimes.iter().filter_map(|(name, runtime)| {
            let pod = self.store.pods.get(name).filter(|_| !runtime.is_gated())?;
            pod.metadata.labels.contains_key(MANAGED).then_some(&**pod)
        });
        managed.filter(|pod| !is_finished(pod))
    }

    /// Returns whether new pods go through the queue.
    pub(super) fn has_queue(&self) -> bool {
        self.overrides
            .queue
            .as_ref()
            .is_some_and(|queue| queue.quota.is_some())
    }

    /// Plans a run of the queue after a change, unless one is already planned.
    pub(super) fn wake_queue(&mut self) {
        if let Some(queue) = self.overrides.queue.as_mut().filter(|queue| !queue.busy) {
            queue.busy = true;
            self.set_timer(REACTION_TIME, Timer::Queue);
        }
    }

    /// Releases finished and terminating pods, then admits or evicts pods to match the quota.
    pub(super) fn run_queue(&mut self) {
        let Some(queue) = self.overrides.queue.as_mut() else {
            return;
        };
        queue.busy = false;
        let mut remaining = queue.quota.unwrap_or(u64::MAX);
        let mut shares = queue.shares.clone();
        let managed_pods = self.runtimes.iter().filter_map(|(name, runtime)| {
            let pod = self.store.pods.get(name)?;
            let managed = pod.metadata.labels.contains_key(MANAGED);
            managed.then(|| (runtime.is_gated(), runtime.number, name.clone()))
        });
        // Sort admitted pods before gated ones, each by age.
        let mut managed_pods: Vec<(bool, u64, Name)> = managed_pods.collect();
        managed_pods.sort_unstable();
        let (guaranteed, borrowing): (Vec<_>, Vec<_>) =
            managed_pods.into_iter().partition(|(.., name)| {
                let pod = self.store.pods.get(name).filter(|pod| !is_finished(pod));
                let group = pod.and_then(|pod| pod.metadata.labels.get(GROUP));
                match group.and_then(|group| shares.get_mut(&**group)) {
                    Some(share @ 1..) => *share -= 1,
                    _ => return false,
                }
                true
            });
        for (gated, _, name) in guaranteed.into_iter().chain(borrowing) {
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

    /// Removes the queue's finalizer from the pod.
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

/// Adds the queue's label and finalizer to a new pod.
pub(super) fn mark_managed(pod: &mut Pod) {
    let meta = &mut pod.metadata;
    Arc::make_mut(&mut meta.labels).insert(MANAGED.to_owned(), "true".to_owned());
    meta.finalizers.push(MANAGED.to_owned());
}
