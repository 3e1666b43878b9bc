//! S22: unless the user has set a failure budget, a fleet in which an executor has worked never
//! halts.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    ExecutorId, Output, Span, Time,
    config::{EngineMode, FailurePolicy},
    input::LeaseResult,
    observed::Input,
    output::{Cause, Notice},
};
use std::collections::{BTreeMap, BTreeSet};

/// Checks invariant S22.
#[derive(Clone, Debug, Default)]
pub struct NoHaltAfterWork {
    /// When each process reported each executor as started, by its local clock.
    starts: BTreeMap<(u32, ExecutorId), Time>,
    /// The processes that have seen an executor work, or whose predecessor has.
    has_worked: BTreeSet<u32>,
    /// The processes that have inherited a halt, which they report again.
    inherited_halt: BTreeSet<u32>,
}

impl Invariant for NoHaltAfterWork {
    fn name(&self) -> &'static str {
        "S22"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let failing = &ground_truth.config.failing;
        if failing.max_failures.is_some() || failing.on_max_failures != FailurePolicy::Auto {
            return Ok(());
        }
        match fact {
            Fact::Input {
                process,
                input:
                    Input::Lease(LeaseResult::Held {
                        incarnation,
                        memory,
                        ..
                    }),
                ..
            } => {
                let is_first = ground_truth
                    .processes
                    .get(process)
                    .is_some_and(|it| it.incarnation == 0);
                if is_first && *incarnation > 1 && !memory.never_worked {
                    self.has_worked.insert(*process);
                }
                self.inherited_halt.extend(memory.halted.then_some(process));
                Ok(())
            }
            Fact::Output {
                process,
                at,
                output: Output::Notice(notice),
            } => self.check_notice(ground_truth, *process, *at, notice),
            _ => Ok(()),
        }
    }
}

impl NoHaltAfterWork {
    fn check_notice(
        &mut self,
        ground_truth: &GroundTruth,
        process: u32,
        at: Time,
        notice: &Notice,
    ) -> Result {
        let config = &ground_truth.config;
        match notice {
            Notice::Started { executor, .. } => _ = self.starts.insert((process, *executor), at),
            Notice::Lost {
                executor, cause, ..
            } => {
                let start = self.starts.remove(&(process, *executor));
                let has_run = start.is_some_and(|start| {
                    at.since(start) > config.failing.healthy_after.max(Span::seconds(10))
                });
                let model = ground_truth.processes.get(&process);
                let record = model.and_then(|model| model.executors.get(executor));
                let is_healthy = config.engine == EngineMode::None
                    || record.is_some_and(|record| record.registered);
                if has_run
                    && is_healthy
                    && matches!(cause, Cause::AppFailed { .. } | Cause::Completed)
                {
                    self.has_worked.insert(process);
                }
            }
            Notice::Halted
                if self.has_worked.contains(&process)
                    && !self.inherited_halt.contains(&process) =>
            {
                return violated("the fleet halted, although an executor had worked".to_owned());
            }
            _ => {}
        }
        Ok(())
    }
}
