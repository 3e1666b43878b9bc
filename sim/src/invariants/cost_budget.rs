//! S15: executor time and cost are accounted correctly. Executors are created until the budget is
//! exhausted and not afterward, and the controller predicts when that will happen (COST).

use super::{
    ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, termination::is_finished,
    violated,
};
use evenkeel::core::{Group, Output, Time, Uid, config::Costs, observed::Input, output::Action};
use std::collections::BTreeMap;

/// Maximum error in a pod's accounted time. Observations arrive late, and a controller's most
/// recent accounting is lost when it dies.
const TOLERANCE_MS: u64 = 1_800_000;
/// Milliseconds per hour, the period that prices refer to.
const HOUR_MS: u128 = 3_600_000;

/// Time and cost that executors have consumed.
#[derive(Clone, Copy, Debug, Default)]
struct Usage {
    /// Executor time, in milliseconds.
    time: u64,
    /// Sum of hourly price (in millionths) times milliseconds. Divide by [`HOUR_MS`] to get the
    /// cost.
    cost: u128,
}

impl Usage {
    fn add(&mut self, ground_truth: &GroundTruth, group: &Group, time: u64) {
        let price = ground_truth.config.group(group).price.unwrap_or(0);
        self.time += time;
        self.cost += u128::from(time) * u128::from(price);
    }

    /// Returns whether this usage reaches the time or cost limit.
    fn exhausts(&self, costs: &Costs) -> bool {
        costs.max_time.is_some_and(|limit| self.time >= limit.0)
            || (costs.max_cost).is_some_and(|limit| self.cost >= u128::from(limit) * HOUR_MS)
    }
}

/// Checks invariant S15.
#[derive(Clone, Debug, Default)]
pub struct CostBudget {
    /// The pods that occupy a node, with their group and the time at which they were scheduled.
    scheduled: BTreeMap<Uid, (Group, Time)>,
    /// Lower and upper bound on the usage of pods that no longer occupy a node.
    finished_usage: [Usage; 2],
    /// Each process's latest prediction of when the budget will be exhausted.
    predicted: BTreeMap<u32, Time>,
}

impl CostBudget {
    /// Returns the lower and upper bound on the total usage so far.
    fn usage(&self, ground_truth: &GroundTruth) -> [Usage; 2] {
        let mut usage = self.finished_usage;
        for (group, since) in self.scheduled.values() {
            add_to_bounds(
                &mut usage,
                ground_truth,
                group,
                ground_truth.now.since(*since).0,
            );
        }
        usage
    }
}

fn add_to_bounds(
    [lower, upper]: &mut [Usage; 2],
    ground_truth: &GroundTruth,
    group: &Group,
    time: u64,
) {
    lower.add(ground_truth, group, time.saturating_sub(TOLERANCE_MS));
    upper.add(ground_truth, group, time + TOLERANCE_MS);
}

fn is_limited(costs: &Costs) -> bool {
    costs.max_time.is_some() || costs.max_cost.is_some()
}

impl Invariant for CostBudget {
    fn name(&self) -> &'static str {
        "S15"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[
            FactKind::Input,
            FactKind::Output,
            FactKind::InputHandled,
            FactKind::PodChanged,
        ]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let config = &ground_truth.config;
        if !is_limited(&config.costs) {
            return Ok(());
        }
        match fact {
            Fact::PodChanged {
                executor: Some(executor),
                view,
                gone,
            } => {
                let is_ours = ground_truth.ids.contains_key(executor);
                let is_active = !gone && !is_finished(view, config.seeing.check_all_containers);
                match &view.labels.group {
                    Some(group) if is_ours && is_active && view.node.is_some() => {
                        let since = || (group.clone(), ground_truth.now);
                        self.scheduled.entry(view.uid.clone()).or_insert_with(since);
                    }
                    _ => {
                        if let Some((group, since)) = self.scheduled.remove(&view.uid) {
                            add_to_bounds(
                                &mut self.finished_usage,
                                ground_truth,
                                &group,
                                ground_truth.now.since(since).0,
                            );
                        }
                    }
                }
            }
            // These inputs can reveal usage from an earlier controller, which invalidates the
            // prediction.
            Fact::Input {
                process,
                input: Input::Lease(_) | Input::Listed { .. } | Input::Watched { .. },
                ..
            } => drop(self.predicted.remove(process)),
            Fact::InputHandled {
                process,
                controller,
            } => {
                let (snapshot, now) = (controller.snapshot(), controller.snapshot().now());
                let at = snapshot.spent_out_at(config);
                let predicted = self.predicted.remove(process);
                if let (Some(at), Some(predicted)) = (at, predicted)
                    && (at <= now) != (predicted <= now)
                {
                    return violated(format!(
                        "the budget was predicted to run out at {} ms, but now runs out at {} ms",
                        predicted.0, at.0
                    ));
                }
                self.predicted.extend(at.map(|at| (*process, at)));
            }
            Fact::Output {
                process,
                output:
                    Output::Execute {
                        action: Action::Create { executor, .. },
                        ..
                    },
                ..
            } => {
                let record = ground_truth.executor_record(*process, *executor);
                let is_retry = record.is_some_and(|record| record.creates > 0);
                let [lower, _] = self.usage(ground_truth);
                if !is_retry && lower.exhausts(&config.costs) {
                    return violated(format!(
                        "executor {executor} was created although the budget is exhausted: \
                         {lower:?}"
                    ));
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_converged(
        &mut self,
        ground_truth: &GroundTruth,
        converged: &ConvergedFleet<'_>,
    ) -> Result {
        let costs = &ground_truth.config.costs;
        let [_, upper] = self.usage(ground_truth);
        if is_limited(costs)
            && converged.is_budget_exhausted(ground_truth)
            && !upper.exhausts(costs)
        {
            return violated(format!(
                "creates stopped although the budget is not exhausted; usage is at most {upper:?}"
            ));
        }
        Ok(())
    }
}
