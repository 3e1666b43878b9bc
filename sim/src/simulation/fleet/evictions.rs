//! Evicts pods as `kubectl drain` and a descheduler do, and plays the webhook that answers.

use super::{Message, checks::Deleter, wall};
use crate::simulation::Simulation;
use evenkeel::{
    core::{
        ExecutorId, Span,
        observed::{Outcome, PodView},
        operator::{
            Coverage,
            evictions::{Decision, Removal, Request, decide},
        },
    },
    fake,
    port::Request as Write,
};
use evenkeel_api::{labels, operator::timestamp};

const RETRY_INTERVAL: Span = Span::seconds(5);

/// The webhook's write for a pod as it was read.
#[derive(Debug)]
pub(in crate::simulation) struct Eviction {
    id: ExecutorId,
    pod: Box<PodView>,
    removal: Removal,
    expects_reports: bool,
}

impl Simulation {
    /// Repeats the evictions of drains. Once the Fleet has converged, all pods are evicted, so that
    /// no edit removes them instead.
    pub(super) fn run_evictions(&mut self) {
        let (now, has_converged) = (self.world.now(), self.has_wanted_pods());
        let (fleet, mut due) = (self.fleet(), Vec::new());
        let drains_all = has_converged && !std::mem::replace(&mut fleet.has_drained_all, true);
        for (id, pod) in &mut fleet.pods {
            if drains_all {
                pod.eviction.get_or_insert((now, now));
            }
            // A standing budget refuses every eviction.
            if let Some((_, next)) = &mut pod.eviction
                && *next <= now
                && !fleet.plan.has_standing_budget
            {
                *next = now.after(RETRY_INTERVAL);
                due.push(*id);
            }
        }
        for id in due {
            if let Some((_, Some(eviction))) = self.review_eviction(id, false) {
                let (delay, _) = self.world.latency();
                let delay = Span(delay.0 + self.rng.u64(..1000));
                self.send_in_fleet(delay, Message::Evict(eviction));
            }
        }
    }

    pub(super) fn run_descheduler(&mut self) {
        let (fleet, mut stopped) = (self.fleet(), 0);
        let is_unmarked = |node| !fleet.marks.contains_key(node) && !fleet.plan.has_standing_budget;
        let pods = fleet
            .pods
            .iter()
            .filter(|(_, it)| it.node.as_ref().is_some_and(is_unmarked));
        for (id, was_chosen) in
            Vec::from_iter(pods.map(|(id, it)| (*id, it.recorded_drain_at.is_some())))
        {
            match self.review_eviction(id, true) {
                Some((Decision::Postpone, _)) => self.note("postponed eviction"),
                Some((_, Some(eviction))) => {
                    self.remove_evicted(&eviction);
                    stopped += u64::from(!was_chosen);
                    if eviction.removal == Removal::Delete {
                        stopped -= u64::from(!was_chosen);
                        break;
                    }
                }
                _ => {}
            }
        }
        self.check_pace(stopped);
    }

    /// Reads the pod, and returns the webhook's decision and its write, unless no operator answers.
    fn review_eviction(
        &mut self,
        id: ExecutorId,
        node_stays: bool,
    ) -> Option<(Decision, Option<Eviction>)> {
        if self.is_network_down() || self.processes.iter().all(|it| it.paused_until.is_some()) {
            return None;
        }
        let (name, now) = (self.setup.fleet.clone(), wall(self.world.now()));
        let object = self.world.pod(&id.pod_name(&name))?.clone();
        let pod = self.world.pod_view(&object, &name).ok()?;
        let replicas = self.desired.groups[&self.group()].target;
        let evictions = self
            .fleet()
            .pods
            .values()
            .filter_map(|it| it.evicted_at.map(wall));
        let evictions = Vec::from_iter(evictions);
        let expects_reports = !self.fleet().stored.memory.reporting.is_empty();
        let request = Request {
            now,
            is_dry_run: false,
            budgets: &[],
            node_stays,
            replicas,
            evictions: &evictions,
            expects_reports,
        };
        let dry_run = Request {
            is_dry_run: true,
            ..request
        };
        if matches!(decide(&pod, &dry_run), Decision::Remove { .. }) {
            self.violate("W4", format!("a dry run removes pod {id}"));
        }
        let decision = decide(&pod, &request);
        let removal = match decision {
            Decision::Admit if pod.deleting.is_none() => Some(Removal::Delete),
            Decision::Remove { removal, .. } => Some(removal),
            _ => None,
        };
        let eviction = removal.map(|removal| Eviction {
            id,
            pod: pod.into(),
            removal,
            expects_reports,
        });
        Some((decision, eviction))
    }

    pub(super) fn remove_evicted(&mut self, eviction: &Eviction) {
        let (now, Eviction { id, pod, .. }) = (self.world.now(), eviction);
        if eviction.removal == Removal::Delete {
            let request = Write::Delete {
                name: pod.name.clone(),
                uid: Some(pod.uid.clone()),
                revision: Some(pod.revision),
            };
            if let Outcome::Done { .. } = self.world.submit("webhook", &request) {
                self.note("admitted eviction");
                self.check_delete(*id, Deleter::Webhook(eviction.expects_reports));
            }
            return self.sync_pod_changes();
        }
        let patch = fake::Patch {
            uid: Some(pod.uid.clone()),
            labels: [(labels::EVICTED.to_owned(), Some("true".to_owned()))].into(),
            annotations: [(labels::EVICTED_AT.to_owned(), Some(timestamp(wall(now))))].into(),
            ..fake::Patch::default()
        };
        let is_labeled = self.world.api("webhook").patch(&pod.name, &patch).is_ok();
        let fleet = self.fleet();
        if let Some(pod) = fleet.pods.get_mut(id).filter(|_| is_labeled) {
            fleet.budget.get_or_insert(Coverage::Evicted);
            pod.evicted_at = Some(now);
            if pod.has_task(now) {
                self.note("eviction during a task");
            }
        }
        self.sync_pod_changes();
    }
}
