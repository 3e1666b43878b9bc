//! S4: no registered executor is deleted without a reason that the engine, its group or its pod gave; and every delete
//! says which pod it means, so that another one under that name is not hit.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, ground_truth::ActualPod, violated};
use evenkeel::core::{
    ExecutorId, Input, Output,
    config::{EngineMode, Shrink},
    input::{EngineReport, Outcome, PodView},
    output::{Action, Notice, Why},
};
use std::collections::BTreeSet;

/// The checker.
#[derive(Clone, Debug, Default)]
pub struct JustifiedDeletes {
    /// Who just registered.
    registered: Option<ExecutorId>,
    /// Who was of an older template when its delete was decided: that is repeated, though the template is back by then.
    outdated: BTreeSet<ExecutorId>,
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
                        action: Action::Delete { executor, uid, .. },
                        why: rule,
                        ..
                    },
                ..
            } => {
                let record = ground_truth.executor_record(*process, *executor);
                if uid.is_none() && record.is_some_and(|record| record.uid.is_some()) {
                    return violated(format!(
                        "{executor} is deleted by name, though its UID is known"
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
                check_not_needed(ground_truth, *process, *executor, *rule)?;
                if is_still_draining(ground_truth, *process, *executor, *rule) {
                    return violated(format!("{executor} is deleted while the engine drains it"));
                }
                // Who was asked to drain goes on, though what that was for is over (SHRINK-4).
                let drained = record.is_some_and(|record| record.drain_rule == Some(*rule));
                let drain_continues = drained && *rule == Why::Shrink4;
                if !drain_continues && !has_reason(ground_truth, *process, *executor, *rule) {
                    return violated(format!(
                        "{executor} is deleted by {}, and nothing that was told gives it reason to",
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
                if !has_reason(ground_truth, *process, *executor, *rule) {
                    return violated(format!(
                        "{executor} is drained by {}, and nothing that was told gives it reason to",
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
                    // With another claim or template, say, there would be one.
                    let mut waiting = pod.view.waiting.iter();
                    pod.view.node.is_none()
                        && waiting.all(|reason| **reason == *PodView::QUEUED)
                        && !is_outdated(ground_truth, *process, pod)
                        && !self.outdated.contains(executor)
                });
                // NEXT: others may get one.
                let group = pod.and_then(|pod| pod.view.labels.group.as_ref());
                let has_no_fallback =
                    group.is_none_or(|group| ground_truth.config.group(group).fallbacks.is_empty());
                if is_waiting && has_no_fallback && *rule == Why::Grow6 {
                    return violated(format!("{executor} waits for a node, and is given up"));
                }
                let is_running = pod.is_some_and(ActualPod::is_running);
                // With no engine a lowered target takes running ones too.
                let refused = ground_truth
                    .executor_record(*process, *executor)
                    .is_none_or(|record| record.refused || record.deleted_by_name);
                let allowed = ground_truth.config.engine == EngineMode::None || refused;
                if is_running && *rule == Why::Shrink1 && !allowed {
                    return violated(format!(
                        "{executor} runs, and is deleted as one that does not"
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
                    // Who registers and is drained at once, within no time, is told that instead.
                    let notified = record.refused || record.draining == Some(ground_truth.now);
                    record.marked_for_deletion
                        && !record.conditional_delete
                        && !record.gone
                        && !notified
                });
                if should_be_refused && ground_truth.config.engine == EngineMode::Registering {
                    return violated(format!(
                        "{executor} is to be deleted, registers, and is not refused"
                    ));
                }
                Ok(())
            }
            Fact::Input {
                input: Input::Engine(EngineReport::Registered(executor)),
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

/// Whether it was made from a template of before, for which its group replaces it (ROLL).
fn is_outdated(ground_truth: &GroundTruth, process: u32, pod: &ActualPod) -> bool {
    let Some(model) = ground_truth.processes.get(&process) else {
        // It has died since it asked for that, and with it what it knew.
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

/// A lowered target lets nobody go that is still wanted.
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
    // A stranger's that was taken in, and refused before that, counts for the controller all the same.
    let has_foreign_pods = model
        .executors
        .keys()
        .any(|id| !ground_truth.ids.contains_key(id));
    if !has_foreign_pods {
        return violated(format!(
            "{executor} is let go by {}, which leaves {remaining} of {target} wanted in group {}",
            rule.rule(),
            record.group
        ));
    }
    Ok(())
}

/// Whether the engine was asked to drain it, and still does, within the time that it has for that.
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
    let timeout = ground_truth.config.shrinking.drain_timeout;
    let is_waiting = record
        .draining
        .is_some_and(|requested_at| ground_truth.now < requested_at.after(timeout));
    let engine_requested = record.released || ground_truth.processes[&process].shutdown.is_some();
    requires_drain
        && is_waiting
        && !record.drained
        && !record.disrupted
        && !engine_requested
        && record.end.is_none()
}

/// Whether what that controller was told gives reason to let the executor go by that rule.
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
    // One that was refused is of no use to the engine.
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
            // A delete that was refused is repeated, though it is over by now.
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
    }
}
