//! L1: once faults stop and the desired state is stable, the fleet converges to the desired state
//! and stays there.
//!
//! Each group has as many running, registered pods as its target, and the controller's status
//! agrees. A group that can never start must not affect the others (L3), unless its failures halt
//! the whole fleet (FAIL-1).

use super::{ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    Group,
    config::EngineMode,
    plan::{Finding, Unmet},
};
use std::collections::BTreeMap;

/// Checks invariant L1.
#[derive(Clone, Debug, Default)]
pub struct Convergence;

/// Returns the reason why the fleet has not converged, or `None` if it has.
#[must_use]
pub fn unconverged_reason(
    ground_truth: &GroundTruth,
    converged: &ConvergedFleet<'_>,
) -> Option<String> {
    let model = ground_truth.processes.get(&converged.process)?;
    if !model.has_desired_state {
        return Some("the engine has not sent the desired state".to_owned());
    }
    // GROW-7: without a timeout, pods wait for a new node for as long as a broken group keeps the
    // existing ones excluded.
    let waits_for_new_node = !converged.broken_groups.is_empty()
        && ground_truth.config.growing.avoided_node_timeout.is_none()
        && converged
            .controller
            .snapshot()
            .excluded_nodes()
            .next()
            .is_some();
    let mut live: BTreeMap<&Group, u64> = BTreeMap::new();
    let mut pending_upgrade = None;
    for pod in ground_truth.pods.values() {
        let view = &pod.view;
        let group = ground_truth.group_of(pod, model.incarnation);
        let group = group.filter(|group| !converged.broken_groups.contains(*group));
        let Some((id, group)) = pod.executor.zip(group) else {
            continue;
        };
        if waits_for_new_node && view.node.is_none() {
            return None;
        }
        let record = model.executors.get(&id);
        // If the targets exceed the fleet's limit, a draining executor may hold a slot that another
        // group needs.
        if record.is_some_and(|record| record.draining.is_some()) {
            return Some(format!("{} is being drained", view.name));
        }
        let registered = ground_truth.config.engine == EngineMode::None
            || record.is_some_and(|record| record.registered);
        if !pod.is_running() || !registered {
            return Some(format!(
                "{} is {:?}{}{}",
                view.name,
                view.phase,
                if pod.is_alive() {
                    ""
                } else {
                    ", ended or terminating"
                },
                if registered { "" } else { ", not registered" },
            ));
        }
        let group_config = ground_truth.config.group(group);
        let is_resizing = view
            .memory
            .is_some_and(|memory| memory.asked > memory.limit);
        if is_resizing
            && group_config.more_memory_for_all
            && group_config.more_memory_timeout.is_some()
        {
            return Some(format!(
                "{} uses quota for a resize that its node has not granted",
                view.name
            ));
        }
        let mut fallbacks = group_config.fallbacks.iter();
        if group_config.replace_fallbacks
            && fallbacks.any(|fallback| view.labels.template == Some(fallback.template))
        {
            pending_upgrade = Some(format!(
                "{} uses a fallback template and has not been replaced yet",
                view.name
            ));
        }
        let template = view.labels.template;
        let mut fallbacks = group_config.fallbacks.iter();
        let is_current = fallbacks.any(|fallback| template == Some(fallback.template))
            || (model.groups.get(group)).is_none_or(|spec| template == Some(spec.template));
        if group_config.roll.on_change && template.is_some() && !is_current {
            pending_upgrade = Some(format!(
                "{} has an outdated template and has not been replaced yet",
                view.name
            ));
        }
        *live.entry(group).or_default() += 1;
    }
    let status = converged.controller.status();
    // SEE-4: the delete of an unlabeled pod may be repeated, but not forever.
    for finding in &status.findings {
        if let Finding::StrayedPod(name) = finding {
            return Some(format!("the unlabeled pod {name} is still being deleted"));
        }
    }
    // COST: a fleet that was suspended for being idle must have no executors.
    let mut groups = status.groups.values();
    let suspended = groups.any(|group| group.unmet.contains_key(&Unmet::Suspended));
    if ground_truth.config.costs.max_idle.is_some() && suspended && !model.suspended {
        let first_live = live.into_iter().next();
        return first_live.map(|(group, live)| {
            format!("the fleet is suspended as idle, but group {group} has {live} live executors")
        });
    }
    let desired = model
        .groups
        .iter()
        .filter(|(group, _)| !converged.broken_groups.contains(*group));
    // If the targets exceed the fleet's limit, some group must stay below its target.
    let total_target: u64 = model.groups.values().map(|spec| spec.target).sum();
    let live_total: u64 = live.values().sum();
    let limit = match converged.is_budget_exhausted(ground_truth) {
        true => live_total,
        false => ground_truth
            .config
            .growing
            .max_executors
            .unwrap_or(u64::MAX),
    };
    // ROLL: a replacement is created first, which requires headroom. FAIL-1: a fleet that halted at
    // full size creates no replacements.
    let mut groups = status.groups.values();
    let can_create = !groups.any(|group| group.unmet.contains_key(&Unmet::Halted));
    if pending_upgrade.is_some() && total_target < limit && can_create {
        return pending_upgrade;
    }
    // The count may exceed the limit after a late duplicate of a dead controller's create. No
    // executor is released for that.
    if total_target > limit && live_total < limit {
        return Some(format!(
            "only {live_total} executors are live, with a total target of {total_target} and a \
             limit of {limit}"
        ));
    }
    for (group, spec) in desired {
        let live = live.remove(group).unwrap_or(0);
        let group_status = status.groups.get(group);
        let is_halted =
            group_status.is_some_and(|group_status| group_status.short_for(Unmet::Halted) > 0);
        let excused_by_halt = is_halted && !converged.broken_groups.is_empty();
        if live > spec.target || (live < spec.target && total_target <= limit && !excused_by_halt) {
            return Some(format!(
                "group {group} has {live} live executors, but its target is {}",
                spec.target
            ));
        }
        if group_status.is_some_and(|group_status| {
            group_status.rolling > 0 && total_target + group_status.rolling <= limit
        }) {
            return Some(format!("group {group} has a rollout in progress"));
        }
    }
    if let Some((group, live)) = live.into_iter().next() {
        return Some(format!(
            "group {group} is not in the desired state, but has {live} live executors"
        ));
    }
    let rolling: u64 = status.groups.values().map(|group| group.rolling).sum();
    if converged.broken_groups.is_empty() && total_target + rolling <= limit && !status.at_target {
        let open = converged.controller.snapshot().executors();
        let open: Vec<String> = open
            .filter(|(_, record)| record.has_open_write())
            .map(|(id, _)| id.to_string())
            .collect();
        return Some(format!(
            "the fleet is at its target, but the status disagrees; executors with open writes: \
             {open:?}"
        ));
    }
    None
}

impl Invariant for Convergence {
    fn name(&self) -> &'static str {
        "L1"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[]
    }

    fn check(&mut self, _fact: &Fact<'_>, _ground_truth: &GroundTruth) -> Result {
        Ok(())
    }

    fn check_converged(
        &mut self,
        ground_truth: &GroundTruth,
        converged: &ConvergedFleet<'_>,
    ) -> Result {
        unconverged_reason(ground_truth, converged).map_or(Ok(()), violated)
    }
}
