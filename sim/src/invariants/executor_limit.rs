//! S1: live pods plus creates in flight never exceed the target plus the surge that a rollout
//! allows.
//!
//! The limit is checked when a create is issued, and excludes pods that the controller could not
//! know about, such as foreign pods and late duplicates of a dead controller's create. S1 also
//! checks that no write is sent while another controller holds the lease, and that no action is
//! issued after its own deadline.

use super::{
    Fact, FactKind, GroundTruth, Invariant, Result,
    controller_model::ControllerModel,
    executor::ExecutorRecord,
    ground_truth::{ActualPod, End},
    violated,
};
use evenkeel::core::{Group, Output, output::Action};

/// Checks invariant S1.
#[derive(Clone, Debug, Default)]
pub struct ExecutorLimit;

impl Invariant for ExecutorLimit {
    fn name(&self) -> &'static str {
        "S1"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Output, FactKind::RequestSent]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Output {
                at,
                output:
                    Output::Execute {
                        not_after, action, ..
                    },
                ..
            } if at > not_after => violated(format!(
                "{action:?} was issued at {at:?}, after its deadline of {not_after:?}"
            )),
            Fact::Output {
                process,
                output:
                    Output::Execute {
                        action:
                            Action::Create {
                                executor,
                                group,
                                template,
                                ..
                            },
                        ..
                    },
                ..
            } => {
                let Some(model) = ground_truth.processes.get(process) else {
                    return Ok(());
                };
                let is_retry = model
                    .executors
                    .get(executor)
                    .is_some_and(|record| record.creates > 0);
                if is_retry {
                    return Ok(());
                }
                check_group_limit(ground_truth, model, group, *template)?;
                check_fleet_limit(ground_truth, model)
            }
            Fact::RequestSent {
                process,
                at,
                action,
            } => check_lease_held(ground_truth, *process, *at, *action),
            _ => Ok(()),
        }
    }
}

fn check_group_limit(
    ground_truth: &GroundTruth,
    model: &ControllerModel,
    group: &Group,
    created: u64,
) -> Result {
    let target = model.groups.get(group).map_or(0, |spec| spec.target);
    if ground_truth.group_upper_bound(model, group) < target {
        return Ok(());
    }
    let mut live = 0;
    let mut outdated = false;
    for pod in ground_truth.counted_pods(model) {
        if pod.view.labels.group.as_ref() != Some(group) {
            continue;
        }
        live += 1;
        outdated |= model.groups.get(group).is_some_and(|spec| {
            pod.view
                .labels
                .template
                .is_some_and(|template| template != spec.template)
        });
    }
    let in_flight = ground_truth.counted_creates_in_flight(model);
    let in_flight = in_flight
        .filter(|create_group| *create_group == group)
        .count() as u64;
    let group_config = ground_truth.config.group(group);
    let roll = &group_config.roll;
    let replaces = roll.on_change || group_config.replace_fallbacks;
    // SERVICE: an outdated executor counts from its create, which may not have made a pod yet.
    let template = model.groups.get(group).map(|spec| spec.template);
    let restores = template.is_some_and(|template| template != created);
    let is_outdated = |record: &ExecutorRecord| {
        record.group == *group
            && record.may_stay()
            && record.template.is_some()
            && record.template != template
    };
    let surge = match ground_truth.config.service(group) {
        Some(service) if outdated || restores || model.executors.values().any(is_outdated) => {
            service.surge(target)
        }
        _ if roll.every.is_some() || (replaces && outdated) => u64::from(roll.at_once),
        _ => 0,
    };
    // MOVE: each displaced executor is replaced before it leaves, within `max_surge`.
    let records = model.executors.values();
    let displaced =
        records.filter(|it| it.group == *group && it.may_stay() && it.displaced.possibly);
    let most = ground_truth
        .config
        .service(group)
        .map_or(u64::MAX, |it| it.surge(target));
    if live + in_flight + 1 > target.saturating_add(most.min(surge + displaced.count() as u64)) {
        return violated(format!(
            "group {group}: a create was issued with {live} executors alive and {in_flight} \
             creates in flight, but the target is {target}"
        ));
    }
    Ok(())
}

fn check_fleet_limit(ground_truth: &GroundTruth, model: &ControllerModel) -> Result {
    let Some(limit) = ground_truth.config.growing.max_executors else {
        return Ok(());
    };
    if ground_truth.fleet_upper_bound(model) < limit {
        return Ok(());
    }
    // A pod that is being deleted and was never scheduled does not count toward the limit.
    let never_runs = |pod: &ActualPod| pod.view.deleting.is_some() && pod.view.node.is_none();
    // These pods do not count either: pods that were observed as finished or gone (even if they
    // have returned since), ghosts, and pods that were reported lost after a list omitted them, as
    // missing, or as rejected without ever being observed (GROW-3).
    let existing = ground_truth.responsible_pods(model).filter(|pod| {
        let record = pod.executor.and_then(|id| model.executors.get(&id));
        let is_finished = record.is_some_and(|record| {
            let omitted = pod.was_out_of_view && record.lost.is_some();
            record.gone
                || record.ghost_or_unlabeled
                || omitted
                || record.rejected && record.observed_revision.is_none()
                || record.is_missing()
                // SEE-3: a create that arrives after its pod's delete and a list makes a ghost.
                || record.marked_for_deletion && record.omitted_after_create && record.uid.is_none()
                || record
                    .end
                    .as_ref()
                    .is_some_and(|end| *end != End::Voluntary)
        });
        !pod.finished && !is_finished && !never_runs(pod)
    });
    let existing = existing.count() as u64;
    let in_flight = ground_truth.creates_in_flight(model).count() as u64;
    if existing + in_flight + 1 > limit {
        return violated(format!(
            "a create was issued with {existing} pods in the cluster and {in_flight} creates in \
             flight, but the fleet's limit is {limit}"
        ));
    }
    Ok(())
}

fn check_lease_held(
    ground_truth: &GroundTruth,
    process: u32,
    at: evenkeel::core::Time,
    action: evenkeel::core::ActionId,
) -> Result {
    let Some(model) = ground_truth.processes.get(&process) else {
        return Ok(());
    };
    let request = model
        .open_actions
        .get(&action)
        .map(|request| &request.action);
    let holds_lease = model.held_until.is_some_and(|until| at <= until);
    if !holds_lease {
        return violated(format!("{request:?} was sent without holding the lease"));
    }
    let others = ground_truth
        .processes
        .iter()
        .filter(|(other, _)| **other != process);
    for (other, other_model) in others {
        let other_now = ground_truth.now.since(other_model.started);
        let other_holds_lease = other_model
            .held_until
            .is_some_and(|until| other_now.0 <= until.0);
        if other_holds_lease && other_model.incarnation > model.incarnation {
            return violated(format!(
                "{request:?} was sent while process {other} held the lease as incarnation {}",
                other_model.incarnation
            ));
        }
    }
    Ok(())
}
