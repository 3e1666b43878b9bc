//! S18: when a lower target lets the controller choose, it never gives up an executor that serves
//! for one that doesn't. At least as many serving executors remain as the target asks for.

use super::{
    Fact, FactKind, GroundTruth, Invariant, Result, executor::ExecutorRecord,
    justified_deletes::makes_room_for_move, violated,
};
use evenkeel::core::{
    ExecutorId, Output,
    config::EngineMode,
    output::{Action, Notice, Why},
};

/// Checks invariant S18.
#[derive(Clone, Debug, Default)]
pub struct ServingExecutorsStay;

impl Invariant for ServingExecutorsStay {
    fn name(&self) -> &'static str {
        "S18"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Output]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let Fact::Output {
            process, output, ..
        } = fact
        else {
            return Ok(());
        };
        match output {
            Output::Notice(Notice::Drain {
                executor,
                why: Why::Shrink2,
                ..
            })
            | Output::Execute {
                action: Action::Delete { executor, .. },
                why: Why::Shrink2,
                ..
            } => check_removal(ground_truth, *process, *executor),
            _ => Ok(()),
        }
    }
}

fn check_removal(ground_truth: &GroundTruth, process: u32, executor: ExecutorId) -> Result {
    let Some(model) = ground_truth.processes.get(&process) else {
        return Ok(());
    };
    // The engine or an earlier decision has chosen an executor that is already leaving.
    let Some(record) = model.executors.get(&executor).filter(|it| !it.is_leaving()) else {
        return Ok(());
    };
    let (config, group) = (&ground_truth.config, &record.group);
    let has_engine = config.engine == EngineMode::Registering;
    let is_service = config.service(group).is_some();
    let serves = match has_engine && !is_service {
        true => record.registered,
        false => record.pod_ready.certainly,
    };
    if !serves
        || model.suspended
        || model.shutdown.is_some()
        || makes_room_for_move(ground_truth, process, executor)
    {
        return Ok(());
    }
    let may_serve = |other: &ExecutorRecord| {
        // The notices of one plan are ordered by id, so those of a rollout may come first.
        let is_rolled_now =
            other.draining == Some(ground_truth.now) && other.drain_rule == Some(Why::Roll);
        let needs_no_registration = !has_engine || is_service;
        (other.may_stay() || is_rolled_now)
            && (other.registered || needs_no_registration && other.running.possibly)
    };
    let others = model.executors.iter().filter(|(id, _)| **id != executor);
    let serving = others.filter(|(_, other)| other.group == *group && may_serve(other));
    let target = model.groups.get(group).map_or(0, |spec| spec.target);
    match serving.count() as u64 {
        serving if serving < target => violated(format!(
            "a lower target removed the serving executor {executor}, which leaves {serving} that \
             serve for a target of {target} in group {group}"
        )),
        _ => Ok(()),
    }
}
