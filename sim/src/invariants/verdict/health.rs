//! O2: a fleet or a group is called healthy only if it is, and a suspension and a shutdown are always
//! visible.

use super::Step;
use crate::invariants::{ConvergedFleet, GroundTruth, Result, violated};
use evenkeel::core::{
    Group,
    verdict::{Assessment, State, Verdicts},
};

pub(super) fn check(step: &Step<'_>, tracked: Assessment) -> Result {
    let (fleet, model) = (&step.verdicts.fleet, step.model);
    let state = fleet.assessment.state;
    let is_healthy = state == State::Healthy;
    if state == State::Stopped {
        return Ok(());
    }
    if tracked.state == State::Healthy && !is_healthy {
        return violated(format!(
            "the fleet is {state:?}, but is tracked as {tracked:?}"
        ));
    }
    if model.shutdown.is_some() && (state > State::ShuttingDown || fleet.shutdown.is_none()) {
        return violated(format!("the fleet is shutting down, but is {state:?}"));
    }
    if model.suspended && (state > State::Suspended || !fleet.is_suspended) {
        return violated(format!("the fleet is suspended, but is {state:?}"));
    }
    if is_healthy && step.history.is_lease_failing {
        return violated("the fleet is called healthy, but cannot renew its Lease".to_owned());
    }
    for (group, verdict) in &step.verdicts.groups {
        let state = verdict.assessment.state;
        if state != State::Healthy && is_healthy {
            return violated(format!(
                "the fleet is called healthy, but {group} is {state:?}"
            ));
        }
        if state == State::Healthy
            && let Some(flaw) = flaw(step, group)
        {
            return violated(format!("group {group} is called healthy, but {flaw}"));
        }
    }
    Ok(())
}

/// Returns what the controller's inputs and outputs have shown to be wrong with a group.
fn flaw(step: &Step<'_>, group: &Group) -> Option<String> {
    let (model, snapshot) = (step.model, step.controller.snapshot());
    if model.held_until.is_none_or(|until| until <= snapshot.now()) {
        return Some("the controller does not hold the Lease".to_owned());
    }
    if model.suspended || model.shutdown.is_some() || snapshot.is_halted() {
        return Some("it would not replace an executor".to_owned());
    }
    let (target, template) = model.groups.get(group).map(|it| (it.target, it.template))?;
    let config = step.ground_truth.config.group(group);
    // A fallback is another template.
    let must_be_current = config.roll.on_change && config.fallbacks.is_empty();
    let mut serving = 0;
    for (id, _) in snapshot.executors_in(group).filter(|(_, it)| it.counts()) {
        let Some(record) = model.executors.get(&id) else {
            continue;
        };
        if must_be_current && record.template.is_some_and(|it| it != template) {
            return Some(format!("{id} has an outdated template"));
        }
        serving += u64::from(record.lost.is_none() && (record.started || record.registered));
    }
    (serving != target).then(|| format!("{serving} of {target} executors have started"))
}

/// Compares the verdicts with the cluster, once the controller has had time to observe all of it.
pub(super) fn check_cluster(
    verdicts: &Verdicts,
    truth: &GroundTruth,
    fleet: &ConvergedFleet<'_>,
) -> Result {
    let model = truth.processes.get(&fleet.process);
    let Some(model) = model.filter(|_| fleet.is_quiet && fleet.stable_for.0 > 0) else {
        return Ok(());
    };
    for (group, verdict) in &verdicts.groups {
        let pods = truth.responsible_pods(model).filter(|it| it.is_running());
        let running = pods.filter(|it| it.view.labels.group.as_ref() == Some(group));
        let (running, target) = (running.count() as u64, verdict.counts.desired);
        if verdict.assessment.state == State::Healthy && running < target {
            return violated(format!(
                "group {group} is called healthy, but {running} of {target} pods are running"
            ));
        }
    }
    Ok(())
}
