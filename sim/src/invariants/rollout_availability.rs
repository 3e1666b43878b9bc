//! S16: a rollout never takes a group's ready executors below its target minus `max_unavailable`.
//! An executor is ready if its pod is Ready and, with an engine, it has registered.
//!
//! Readiness comes from the controller's inputs. Its snapshot is used only to learn when it decides
//! on a release, because the delete can follow much later, after other executors have failed.

use super::{
    Fact, FactKind, GroundTruth, Invariant, Result, controller_model::ControllerModel,
    executor::ExecutorRecord, violated,
};
use evenkeel::core::{Config, Controller, ExecutorId, config::EngineMode, output::Why};
use std::collections::{BTreeMap, BTreeSet};

/// Checks invariant S16.
#[derive(Clone, Debug, Default)]
pub struct RolloutAvailability {
    /// The executors that each process's rollouts have released and that have not ended.
    released: BTreeMap<u32, BTreeSet<ExecutorId>>,
}

impl Invariant for RolloutAvailability {
    fn name(&self) -> &'static str {
        "S16"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::InputHandled]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let Fact::InputHandled {
            process,
            controller,
        } = fact
        else {
            return Ok(());
        };
        // Skip the scan of all executors unless a rollout is in progress.
        let mut groups = controller.status().groups.values();
        let is_rolling = groups.any(|group| group.rolling > 0);
        let Some(model) = ground_truth.processes.get(process).filter(|_| is_rolling) else {
            return Ok(());
        };
        let released = released_by_rollouts(controller);
        let before = self.released.remove(process).unwrap_or_default();
        for id in released.difference(&before) {
            check_release(&ground_truth.config, model, &released, *id)?;
        }
        self.released.insert(*process, released);
        Ok(())
    }
}

fn released_by_rollouts(controller: &Controller) -> BTreeSet<ExecutorId> {
    let executors = controller.snapshot().executors();
    let released = executors.filter(|(_, state)| state.leaves_by() == Some(Why::Roll));
    released.map(|(id, _)| id).collect()
}

/// Checks that enough ready executors remain after the release of `id`.
fn check_release(
    config: &Config,
    model: &ControllerModel,
    released: &BTreeSet<ExecutorId>,
    id: ExecutorId,
) -> Result {
    let Some(record) = model.executors.get(&id) else {
        return Ok(());
    };
    let (group, roll) = (&record.group, &config.group(&record.group).roll);
    let is_registered =
        |record: &ExecutorRecord| config.engine == EngineMode::None || record.registered;
    let was_ready = record.pod_ready.certainly && is_registered(record) && !record.refused;
    if !roll.wait_for_ready || !was_ready {
        return Ok(());
    }
    let others = model
        .executors
        .iter()
        .filter(|(id, other)| other.group == *group && other.may_stay() && !released.contains(id));
    let target = model.groups.get(group).map_or(0, |spec| spec.target);
    let template = model.groups.get(group).map(|spec| spec.template);
    let service = config.service(group);
    let max_unavailable = service.map_or(roll.max_unavailable.into(), |it| it.unavailable(target));
    let mut ready = 0;
    for (_, other) in others {
        // MOVE: `max_unavailable` also lets displaced workers leave while others get no node.
        if record.displaced.possibly && max_unavailable > 0 && !other.scheduled.certainly {
            return Ok(());
        }
        // ROLL: an old executor makes room for a replacement that waits in a queue.
        if other.queued.possibly {
            return Ok(());
        }
        // SERVICE: only a worker that replaces others must have reported, and only if they have. A
        // report that the pod does not record may have been ignored, as after a restart.
        let needs_no_report = (other.labeled_template).is_some_and(|it| {
            Some(it) != template || other.displaced.possibly || !record.has_recorded_report
        });
        ready += u64::from(other.pod_ready.possibly && (is_registered(other) || needs_no_report));
    }
    if ready < target.saturating_sub(max_unavailable) {
        return violated(format!(
            "a rollout released executor {id}, which leaves {ready} ready executors in group \
             {group}, with a target of {target} and max_unavailable {max_unavailable}"
        ));
    }
    Ok(())
}
