//! S4: a registered executor is only deleted for a reason that comes from the engine, its group or
//! its pod. Every delete also specifies the pod's UID if it is known, so that it cannot hit another
//! pod with the same name.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, ground_truth::ActualPod, violated};
use crate::test_case::TEMPLATE_MEMORY;
use evenkeel::core::{
    ExecutorId, Output, Revision, Span,
    config::{EngineMode, Shrink},
    input::EngineReport,
    observed::{Conditions, Input, Outcome, Report},
    output::{Action, Notice, Why},
};
use std::collections::BTreeSet;

/// Checks invariant S4.
#[derive(Clone, Debug, Default)]
pub struct JustifiedDeletes {
    /// The executor that the current input registers for the first time, if any.
    registered: Option<ExecutorId>,
    /// Executors whose template was outdated when their delete was issued. The delete may be
    /// retried even if the template is reverted.
    outdated: BTreeSet<ExecutorId>,
    /// Executors whose pod may have had more memory than its template when a startup timeout deleted
    /// it. A controller cannot know that about a pod that it has adopted.
    maybe_enlarged: BTreeSet<ExecutorId>,
    /// The startup timeouts of self-reporting workers, by process, with the revision that each
    /// delete requires. A later report is answered with `wait`, which is a worker's form of a refused
    /// registration, so the delete may be retried at that revision.
    timed_out: BTreeSet<(u32, ExecutorId, Revision)>,
}

impl Invariant for JustifiedDeletes {
    fn name(&self) -> &'static str {
        "S4"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[
            FactKind::Output,
            FactKind::RequestArrived,
            FactKind::Input,
            FactKind::InputHandled,
        ]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Output {
                process,
                output:
                    Output::Execute {
                        action:
                            Action::Delete {
                                executor,
                                uid,
                                revision,
                                ..
                            },
                        why: rule,
                        ..
                    },
                ..
            } => {
                let record = ground_truth.executor_record(*process, *executor);
                if uid.is_none() && record.is_some_and(|record| record.uid.is_some()) {
                    return violated(format!(
                        "executor {executor} was deleted by name although its UID is known"
                    ));
                }
                let pod = ground_truth
                    .pods
                    .get(&executor.pod_name(&ground_truth.fleet));
                if *rule == Why::Grow6
                    && pod.is_some_and(|pod| is_outdated(ground_truth, *process, pod))
                {
                    self.outdated.insert(*executor);
                }
                let is_adopted = record.is_some_and(|record| record.creates == 0);
                let is_enlarged = |pod: &ActualPod| {
                    (pod.view.memory).is_some_and(|memory| memory.limit > TEMPLATE_MEMORY)
                };
                if *rule == Why::Grow6 && (is_adopted || pod.is_some_and(is_enlarged)) {
                    self.maybe_enlarged.insert(*executor);
                }
                check_not_needed(ground_truth, *process, *executor, *rule)?;
                // SERVICE: a drain ends if the worker does not run, but only at a revision that shows it.
                let is_stopped = record.zip(*revision).is_some_and(|(record, revision)| {
                    ground_truth.config.service(&record.group).is_some()
                        && record.stopped_revisions.contains(&revision)
                });
                if !is_stopped && is_still_draining(ground_truth, *process, *executor, *rule) {
                    return violated(format!(
                        "executor {executor} was deleted while the engine was still draining it"
                    ));
                }
                // Once a drain is requested, the executor is removed even if the reason no longer
                // applies (SHRINK-4).
                let drained = record.is_some_and(|record| record.drain_rule == Some(*rule));
                let drain_continues = drained && *rule == Why::Shrink4;
                let is_worker = record.is_some_and(|record| {
                    let group = ground_truth.config.group(&record.group);
                    group.self_reporting.is_some()
                });
                let timeout = revision.filter(|_| is_worker && *rule == Why::Grow6);
                let is_retry = timeout.is_some_and(|revision| {
                    !self.timed_out.insert((*process, *executor, revision))
                });
                if !drain_continues
                    && !is_retry
                    && !has_reason(ground_truth, *process, *executor, *rule)
                {
                    return violated(format!(
                        "executor {executor} was deleted under rule {}, but no input justifies it",
                        rule.rule()
                    ));
                }
                Ok(())
            }
            Fact::Output {
                process,
                output:
                    Output::Notice(Notice::Drain {
                        executor,
                        why: rule,
                        ..
                    }),
                ..
            } => {
                check_not_needed(ground_truth, *process, *executor, *rule)?;
                check_not_last_peer(ground_truth, *process, *executor, *rule)?;
                if !has_reason(ground_truth, *process, *executor, *rule) {
                    return violated(format!(
                        "executor {executor} was drained under rule {}, but no input justifies it",
                        rule.rule()
                    ));
                }
                Ok(())
            }
            Fact::RequestArrived {
                process,
                action: Action::Delete { executor, .. },
                rule,
                outcome: Outcome::Done { .. },
                ..
            } => {
                let pod = ground_truth
                    .pods
                    .get(&executor.pod_name(&ground_truth.fleet));
                let is_waiting = pod.is_some_and(|pod| {
                    // Other waiting reasons justify the delete: a pod with a different claim or
                    // template might be scheduled.
                    let mut conditions = pod.view.conditions.clone();
                    conditions.queued = false;
                    pod.view.node.is_none()
                        && conditions == Conditions::default()
                        && !is_outdated(ground_truth, *process, pod)
                        && !self.outdated.contains(executor)
                });
                // NEXT, MORE: a pod with a fallback template or with less memory might be scheduled.
                let group = pod.and_then(|pod| pod.view.labels.group.as_ref());
                let has_no_alternative = group.is_none_or(|group| {
                    let group = ground_truth.config.group(group);
                    let may_shrink = group.more_memory.and(group.more_memory_timeout).is_some()
                        && self.maybe_enlarged.contains(executor);
                    group.fallbacks.is_empty() && !may_shrink
                });
                if is_waiting && has_no_alternative && *rule == Why::Grow6 {
                    return violated(format!(
                        "executor {executor} was deleted although it was only waiting for a node"
                    ));
                }
                let is_running = pod.is_some_and(ActualPod::is_running);
                // Without an engine, lowering the target also removes running executors.
                let refused = ground_truth
                    .executor_record(*process, *executor)
                    .is_none_or(|record| record.refused || record.deleted_by_name);
                let allowed = ground_truth.config.engine == EngineMode::None || refused;
                if is_running && *rule == Why::Shrink1 && !allowed {
                    return violated(format!(
                        "executor {executor} is running, but was deleted as not yet running \
                         (SHRINK-1)"
                    ));
                }
                Ok(())
            }
            Fact::InputHandled { process, .. } => {
                let Some(executor) = self.registered.take() else {
                    return Ok(());
                };
                let record = ground_truth.executor_record(*process, executor);
                let should_be_refused = record.is_some_and(|record| {
                    // An executor that is asked to drain at the moment that it registers gets the
                    // drain notice instead of a refusal.
                    let notified = record.refused || record.draining == Some(ground_truth.now);
                    record.marked_for_deletion
                        && !record.conditional_delete
                        && !record.gone
                        && !notified
                });
                if should_be_refused && ground_truth.config.engine == EngineMode::Registering {
                    return violated(format!(
                        "executor {executor} registered while marked for deletion, but was not \
                         refused"
                    ));
                }
                Ok(())
            }
            Fact::Input {
                input: Input::Report(Report::Engine(EngineReport::Registered(executor))),
                process,
                ..
            } => {
                let is_first = ground_truth
                    .executor_record(*process, *executor)
                    .is_none_or(|record| !record.registered);
                self.registered = is_first.then_some(*executor);
                Ok(())
            }
            _ => Ok(()),
        }
    }
}

/// Returns whether the pod has an outdated template and its group replaces executors on template
/// changes (ROLL).
fn is_outdated(ground_truth: &GroundTruth, process: u32, pod: &ActualPod) -> bool {
    let Some(model) = ground_truth.processes.get(&process) else {
        // The process died after issuing the delete, and its model is gone, so assume that the
        // delete was justified.
        return true;
    };
    let (group, template) = (&pod.view.labels.group, pod.view.labels.template);
    group.as_ref().is_some_and(|group| {
        let spec = model.groups.get(group);
        let template_changed =
            spec.is_some_and(|spec| template.is_some_and(|template| template != spec.template));
        template_changed && ground_truth.config.group(group).roll.on_change
    })
}

/// Checks that a group with `consolidate` drains an idle executor only while another one can take
/// over its data, and that no rollout or scale-down then drains the last such peer.
fn check_not_last_peer(
    ground_truth: &GroundTruth,
    process: u32,
    executor: ExecutorId,
    rule: Why,
) -> Result {
    let Some(model) = ground_truth.processes.get(&process) else {
        return Ok(());
    };
    let Some(record) = model.executors.get(&executor).filter(|it| !it.is_leaving()) else {
        return Ok(());
    };
    let config = &ground_truth.config;
    let mut others = model.executors.iter().filter(|(id, _)| **id != executor);
    if !matches!(rule, Why::Shrink2 | Why::Roll)
        || !config.every_group().any(|group| group.consolidate)
        || (others.clone()).any(|(_, other)| other.registered && other.may_stay())
    {
        return Ok(());
    }
    if rule == Why::Shrink2 && config.group(&record.group).consolidate {
        return violated(format!(
            "executor {executor} was drained for being idle, although it was the last one"
        ));
    }
    let handing_over = others.find(|(id, other)| {
        config.group(&other.group).consolidate
            && other.drain_rule == Some(Why::Shrink2)
            && !other.gone
            && is_still_draining(ground_truth, process, **id, Why::Shrink2)
    });
    match handing_over.filter(|_| record.registered) {
        Some((other, _)) => violated(format!(
            "executor {executor} was drained, although it was the last peer of executor {other}"
        )),
        None => Ok(()),
    }
}

/// Checks that a scale-down does not take the group below its target.
fn check_not_needed(
    ground_truth: &GroundTruth,
    process: u32,
    executor: ExecutorId,
    rule: Why,
) -> Result {
    let Some(model) = ground_truth.processes.get(&process) else {
        return Ok(());
    };
    let Some(record) = model.executors.get(&executor) else {
        return Ok(());
    };
    if !matches!(rule, Why::Shrink1 | Why::Shrink2) || record.is_leaving() {
        return Ok(());
    }
    let target = model
        .groups
        .get(&record.group)
        .map_or(0, |spec| spec.target);
    let own_count = u64::from(record.may_stay());
    let remaining = model
        .believed_count(&record.group)
        .saturating_sub(own_count);
    if remaining >= target || model.suspended || model.shutdown.is_some() {
        return Ok(());
    }
    // SERVICE: one plan may both scale in and roll out, and the rollout's notices come first. The
    // scale-in is checked against the workers before that plan.
    let rolled_now = model.executors.values().filter(|other| {
        other.group == record.group
            && other.drain_rule == Some(Why::Roll)
            && other.draining == Some(ground_truth.now)
    });
    let is_service = ground_truth.config.service(&record.group).is_some();
    if is_service && remaining + rolled_now.count() as u64 >= target {
        return Ok(());
    }
    if makes_room_for_move(ground_truth, process, executor) {
        return Ok(());
    }
    // The controller counts an adopted foreign pod even if it was refused before the adoption, so
    // the model's count may be too low.
    let has_foreign_pods = model
        .executors
        .keys()
        .any(|id| !ground_truth.ids.contains_key(id));
    if !has_foreign_pods {
        return violated(format!(
            "removing executor {executor} under rule {} leaves {remaining} executors for a \
             target of {target} in group {}",
            rule.rule(),
            record.group
        ));
    }
    Ok(())
}

/// MOVE: returns whether the executor is an unavailable worker of a rollout's new template, and a
/// displaced worker's replacement needs its room.
pub(super) fn makes_room_for_move(
    ground_truth: &GroundTruth,
    process: u32,
    executor: ExecutorId,
) -> bool {
    let model = &ground_truth.processes[&process];
    let record = &model.executors[&executor];
    let service = ground_truth.config.service(&record.group);
    let (Some(service), Some(spec)) = (service, model.groups.get(&record.group)) else {
        return false;
    };
    let previous = service.previous_template;
    let is_rolling = !service.paused && previous.is_some_and(|it| it != spec.template);
    let name = executor.pod_name(&ground_truth.fleet);
    let pod = ground_truth.pods.get(&name);
    let is_current = !pod.is_some_and(|pod| is_outdated(ground_truth, process, pod));
    let is_available = record.registered && record.pod_ready.certainly;
    let has_displaced_peer = model.executors.iter().any(|(id, it)| {
        *id != executor && it.group == record.group && it.may_stay() && it.displaced.possibly
    });
    // The controller restores at most the floor, so that much room always suffices.
    let floor = spec.target.saturating_sub(service.unavailable(spec.target));
    let ceiling = spec.target.saturating_add(service.surge(spec.target));
    let lacks_room = ceiling.saturating_sub(model.believed_count(&record.group)) < floor;
    is_rolling && is_current && !is_available && has_displaced_peer && lacks_room
}

/// Returns whether the engine is still draining the executor and the drain timeout has not expired.
fn is_still_draining(
    ground_truth: &GroundTruth,
    process: u32,
    executor: ExecutorId,
    rule: Why,
) -> bool {
    let Some(record) = ground_truth.executor_record(process, executor) else {
        return false;
    };
    let requires_drain = matches!(
        rule,
        Why::Shrink2 | Why::Shrink4 | Why::Roll | Why::Live4 | Why::Spot
    );
    let timeout = match (ground_truth.config.self_reporting(&record.group), rule) {
        (Some(workers), Why::Shrink2 | Why::Roll) => workers.busy_timeout.unwrap_or(Span::NEVER),
        // S23 checks that a busy executor gets more time.
        _ => match ground_truth.config.shrinking.drain_timeout {
            Span::AUTO if rule == Why::Live4 && !record.registered => Span::seconds(5),
            Span::AUTO => Span::seconds(300),
            timeout => timeout,
        },
    };
    // SERVICE: `busy_timeout` covers every drain.
    let service =
        (ground_truth.config.self_reporting(&record.group)).filter(|it| it.service.is_some());
    let timeout = timeout.min(
        service
            .and_then(|it| it.busy_timeout)
            .unwrap_or(Span::NEVER),
    );
    let is_waiting = record
        .draining
        .is_some_and(|requested_at| ground_truth.now < requested_at.after(timeout));
    let model = &ground_truth.processes[&process];
    let engine_requested = record.released || model.shutdown.is_some();
    // The model learns of an idle shutdown only from its first action, which may be this delete.
    let begins_shutdown = rule == Why::Live4 && model.may_delete_all_when_idle();
    requires_drain
        && !begins_shutdown
        && is_waiting
        && !record.drained
        && !record.has_operator
        && !record.disrupted
        && !engine_requested
        && record.end.is_none()
}

/// Returns whether the controller's inputs justify removing the executor under `rule`.
fn has_reason(ground_truth: &GroundTruth, process: u32, executor: ExecutorId, rule: Why) -> bool {
    let Some(model) = ground_truth.processes.get(&process) else {
        return true;
    };
    let Some(record) = model.executors.get(&executor) else {
        return true;
    };
    let config = &ground_truth.config;
    let group = config.group(&record.group);
    let no_engine = config.engine == EngineMode::None;
    // An executor whose registration was refused is not usable by the engine.
    let is_serving = record.registered && !record.refused && !no_engine;
    match rule {
        Why::Shrink1 => no_engine || !is_serving,
        Why::Grow6 => !is_serving || record.lost.is_some() || record.end.is_some(),
        Why::Shrink2 => {
            let idle = matches!(group.shrink, Shrink::Idle { .. });
            record.released
                || record.lost.is_some()
                || record.marked_for_deletion
                || idle
                || no_engine
        }
        Why::Shrink4 => {
            // A delete that was rejected is retried even if the reason no longer applies.
            let being_deleted = record.marked_for_deletion && !record.conditional_delete;
            being_deleted
                || record.drained_while_unwanted
                || group.minimum.is_some()
                || model.suspended
                || model.released_groups.contains(&record.group)
                || model.may_suspend_when_idle()
                || (model.has_desired_state && !model.groups.contains_key(&record.group))
        }
        Why::Spot => record.disrupted,
        Why::Live4 => model.shutdown.is_some() || model.may_shut_down_when_idle(),
        Why::End2 => record.end.is_some() || record.gone || record.lost.is_some(),
        Why::End1 => record.end.is_some() || record.gone,
        Why::Roll | Why::See3 | Why::Grow1 | Why::Claim | Why::Size => true,
        other => unreachable!("the simulator does not know {other:?}"),
    }
}
