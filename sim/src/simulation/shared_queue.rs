//! A queue that outlasts the other faults, and **L9**: no group starves in it, and no quota stays
//! unused while a group wants it (GROW-8).

use super::Simulation;
use crate::test_case::SharedQueue;
use evenkeel::{
    api::labels::GROUP,
    core::{Group, Span, plan::Unmet},
};
use std::collections::BTreeMap;

/// The quota must stay divided correctly for this long.
const STABLE_FOR: Span = Span::seconds(120);
const POLL_INTERVAL: Span = Span::seconds(5);

/// A group with one of these reasons does not want more executors than it has.
const OWN_LIMITS: [Unmet; 3] = [Unmet::Suspended, Unmet::Halted, Unmet::MaxExecutors];

/// The pods of one group.
#[derive(Clone, Copy, Default)]
struct Pods {
    /// The pods that are alive and have no gate. A pod that is older than the queue uses no quota.
    active: u64,
    /// The active pods whose template should have been replaced.
    outdated: u64,
}

impl Simulation {
    pub(super) fn set_shared_queue(&mut self, queue: SharedQueue) {
        self.world.set_queue(Some(queue.pods));
        self.world.set_queue_shares(queue.shares.clone());
        self.shared_queue = Some(queue);
    }

    /// Checks L9 if the cluster has a shared queue, and then removes that queue. The other faults must
    /// have been healed.
    pub fn settle_shared_queue(&mut self, timeout: Span) {
        let Some(queue) = self.shared_queue.take() else {
            return;
        };
        self.world.set_queue(Some(queue.pods));
        let start = self.world.now();
        let (mut right_since, mut was_wrong) = (start, true);
        while !self.is_over() && self.world.now() < right_since.after(STABLE_FOR) {
            self.run(POLL_INTERVAL);
            self.resume_if_halted(start);
            let problem = self.misallocation(&queue);
            // One poll may fall into the moment that the queue needs to hand out freed quota.
            let has_lasted = std::mem::replace(&mut was_wrong, problem.is_some());
            if let Some(problem) = problem.filter(|_| has_lasted) {
                right_since = self.world.now();
                if right_since > start.after(timeout) {
                    self.violate("L9", problem);
                }
            }
        }
        self.world.set_queue(None);
    }

    /// Describes a group that lacks quota to which it is entitled, or whose rollout waits for itself.
    fn misallocation(&self, queue: &SharedQueue) -> Option<String> {
        let pods = self.pods_by_group();
        let used = self.world.admitted_pods().count() as u64;
        let counts_queued = self.setup.config.growing.max_pending_counts_queued;
        let groups = self.controller()?.status().groups.iter();
        let mut groups = groups.filter(|(group, status)| {
            let is_limited = OWN_LIMITS.iter().any(|it| status.unmet.contains_key(it))
                || counts_queued && status.unmet.contains_key(&Unmet::FleetPendingCap);
            !is_limited && !self.broken_groups.contains(*group)
        });
        groups.find_map(|(group, status)| {
            let target = self.desired.groups.get(group)?.target;
            let own = pods.get(group).copied().unwrap_or_default();
            let share = queue.shares.get(group).copied().unwrap_or(0);
            let owners =
                (self.world.admitted_pods()).filter_map(|it| it.metadata.labels.get(GROUP));
            let admitted = owners.filter(|owner| ***owner == **group).count() as u64;
            let problem = if own.active < target && used < queue.pods {
                format!("only {used} of the quota of {} are in use", queue.pods)
            } else if own.active < target && admitted < share {
                format!("its share is {share}")
            } else if own.outdated > 0 && status.rolling > 0 {
                // ROLL: a rollout that has lost a slot to another group starts no replacement.
                "a replacement that does not finish".to_owned()
            } else {
                return None;
            };
            let active = own.active;
            Some(format!(
                "group {group} has {active} of {target} executors, and {problem}"
            ))
        })
    }

    fn pods_by_group(&self) -> BTreeMap<&Group, Pods> {
        let mut groups = BTreeMap::<_, Pods>::new();
        let pods = (self.checker.iter()).flat_map(|it| it.ground_truth().pods.values());
        for pod in pods.filter(|pod| pod.is_alive() && !pod.view.conditions.queued) {
            let Some(group) = &pod.view.labels.group else {
                continue;
            };
            let (config, template) = (self.setup.config.group(group), pod.view.labels.template);
            let own = self.desired.groups.get(group).map(|spec| spec.template);
            let mut current = config.fallbacks.iter().map(|it| it.template).chain(own);
            let is_outdated = config.roll.on_change
                && template.is_some_and(|template| !current.any(|it| it == template));
            let counts = groups.entry(group).or_default();
            counts.active += 1;
            counts.outdated += u64::from(is_outdated);
        }
        groups
    }
}
