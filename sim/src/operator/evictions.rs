//! Evicts pods as `kubectl drain` does, and plays the webhook that answers.

use super::{
    instance::Message,
    plan::FLEET,
    simulation::{HEALS_AT, REMOVAL_BOUND, Simulation},
};
use evenkeel::{
    core::{
        ExecutorId, Span, Time,
        observed::{Outcome, PodView},
        operator::evictions::{Decision, Removal, decide},
    },
    port::{ListParams, Request},
};
use evenkeel_api::labels;
use std::collections::BTreeMap;

/// The mean number of ticks between two drains.
const MEAN_INTERVAL: u32 = 100;
const RETRY_INTERVAL: Span = Span::seconds(5);

#[derive(Debug, Default)]
pub(super) struct Evictions {
    /// The pods that have yet to be evicted, each with the times of its first and its next attempt.
    pending: BTreeMap<ExecutorId, (Time, Time)>,
    has_drained_all: bool,
}

impl Evictions {
    pub fn are_finished(&self) -> bool {
        self.has_drained_all && self.pending.is_empty()
    }
}

impl Simulation {
    /// Starts drains and repeats their evictions. Once the Fleet has converged, all pods are evicted,
    /// so that no edit removes them instead.
    pub(super) fn run_evictions(&mut self) {
        let (now, has_converged) = (self.now, self.has_wanted_pods());
        let Some(evictions) = &mut self.evictions else {
            return;
        };
        let drains_all = has_converged && !std::mem::replace(&mut evictions.has_drained_all, true);
        let is_due = now < HEALS_AT && self.rng.u32(..MEAN_INTERVAL) == 0;
        let node = is_due.then(|| self.rng.usize(..2));
        for (id, pod) in &self.pods {
            if drains_all || node == Some(pod.node) {
                evictions.pending.entry(*id).or_insert((now, now));
            }
        }
        evictions.pending.retain(|id, _| self.pods.contains_key(id));
        let (mut due, mut overdue) = (Vec::new(), None);
        for (id, (first, next)) in &mut evictions.pending {
            let idle_since = self.pods[id].busy_at.max(*first).max(HEALS_AT);
            overdue = overdue.or((now > idle_since.after(REMOVAL_BOUND)).then_some(*id));
            if *next <= now {
                *next = now.after(RETRY_INTERVAL);
                due.push(*id);
            }
        }
        if let Some(id) = overdue {
            let pod = &self.pods[&id];
            self.violate(
                "W4",
                format!("evicted pod {id} stays without a task: {pod:?}"),
            );
        }
        for id in due {
            self.review_eviction(id);
        }
    }

    /// Reads the pod, and sends the write that the webhook decides on. The pod may change until then.
    fn review_eviction(&mut self, id: ExecutorId) {
        let listing = self.world.list_pods(FLEET, ListParams::default());
        let mut pods = listing.into_iter().flat_map(|listing| listing.pods);
        let Some(pod) = pods.find(|pod| pod.name == id.pod_name(FLEET)) else {
            return;
        };
        if matches!(decide(&pod, &[], true), Decision::Remove { .. }) {
            self.violate("W4", format!("a dry run removes pod {id}"));
        }
        match decide(&pod, &[], false) {
            Decision::Admit if !self.pods[&id].is_deleted => self.delete_evicted(id, pod, false),
            Decision::Remove { removal, .. } => {
                self.send(0, Message::Evict(id, pod.into(), removal))
            }
            _ => {}
        }
    }

    /// Executes a write of the webhook.
    pub(super) fn remove_evicted(&mut self, id: ExecutorId, pod: PodView, removal: Removal) {
        match removal {
            _ if self.now < self.outages.failing_writes => {}
            Removal::Delete => self.delete_evicted(id, pod, true),
            Removal::Drain => {
                let label = [(labels::EVICTED, Some("true"))];
                let is_labeled = self.world.set_labels(&pod.name, &label).is_ok();
                if is_labeled
                    && self
                        .pods
                        .get_mut(&id)
                        .is_some_and(|it| it.has_task(self.now))
                {
                    self.note("eviction during a task", || id.to_string());
                }
            }
        }
    }

    fn delete_evicted(&mut self, id: ExecutorId, pod: PodView, is_conditional: bool) {
        let request = Request::Delete {
            name: pod.name,
            uid: Some(pod.uid),
            revision: is_conditional.then_some(pod.revision),
        };
        match self.world.submit(FLEET, &request) {
            Outcome::Done { .. } => {
                self.note("admitted eviction", || id.to_string());
                self.check_delete(id, "an eviction");
            }
            _ => self.note("outdated eviction", || id.to_string()),
        }
    }
}
