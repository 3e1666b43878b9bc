//! Diagnostics about cost limits (COST): that the fleet is suspended for being idle, and when its
//! budget will run out.

use crate::{
    diagnostic::{Budget, Diagnostic, idle_reason},
    reason_summary::{ReasonSummary, Reasons},
};
use evenkeel_core::{
    Config, Snapshot, Span, Status,
    config::{Costs, IdlePolicy},
    plan::Unmet,
};

/// How long before the budget runs out a warning is emitted.
const WARNING_LEAD_TIME: Span = Span::seconds(3600);

/// How close the budget is to running out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum BudgetState {
    #[default]
    Available,
    Low,
    Exhausted,
}

/// Tracks the last reported cost state, so that each message is emitted once.
#[derive(Debug, Default)]
pub(super) struct CostReporter {
    asleep: bool,
    budget: BudgetState,
    /// The `max_time` and `max_cost` limits that `budget` refers to.
    limits: (Option<Span>, Option<u64>),
}

impl CostReporter {
    /// Returns diagnostics for the changes since the last call.
    pub fn changes(&mut self, snapshot: &Snapshot, config: &Config) -> Vec<Diagnostic> {
        let mut diagnostics = Vec::new();
        let bounds = (config.costs.max_time, config.costs.max_cost);
        if bounds != self.limits {
            (self.limits, self.budget) = (bounds, BudgetState::Available);
        }
        if config.costs == Costs::default() {
            return diagnostics;
        }
        let asleep = snapshot.is_asleep();
        if asleep && !self.asleep {
            let max_idle = config.costs.max_idle.unwrap_or_default();
            diagnostics.push(Diagnostic::IdleSuspended { max_idle });
        }
        self.asleep = asleep;
        let end = snapshot.spent_out_at(config);
        let remaining = end.map(|at| at.since(snapshot.now()));
        let budget = match remaining {
            Some(Span(0)) => BudgetState::Exhausted,
            Some(remaining) if remaining <= WARNING_LEAD_TIME => BudgetState::Low,
            _ => BudgetState::Available,
        };
        let limits = budget_of(&config.costs);
        match (budget, remaining) {
            (BudgetState::Exhausted, _) if self.budget < budget => {
                diagnostics.push(Diagnostic::BudgetExhausted { budget: limits });
            }
            (BudgetState::Low, Some(remaining)) if self.budget < budget => {
                diagnostics.push(Diagnostic::BudgetLow {
                    budget: limits,
                    remaining,
                });
            }
            _ => {}
        }
        // Apply hysteresis, so that a fluctuating rate does not repeat the warning.
        if budget > self.budget
            || remaining.is_none_or(|remaining| remaining.0 > 2 * WARNING_LEAD_TIME.0)
        {
            self.budget = budget;
        }
        diagnostics
    }
}

/// Returns which of the budget's limits are set.
fn budget_of(costs: &Costs) -> Budget {
    match (costs.max_time, costs.max_cost) {
        (Some(_), Some(_)) => Budget::ExecutorHoursOrCost,
        (Some(_), None) => Budget::ExecutorHours,
        (None, _) => Budget::Cost,
    }
}

/// Returns the diagnostic for a shutdown caused by `max_idle`, or `None` if the fleet is not
/// configured to shut down when idle.
pub(crate) fn idle_shutdown(costs: &Costs) -> Option<Diagnostic> {
    let max_idle = costs.max_idle?;
    matches!(costs.on_max_idle, IdlePolicy::End(_)).then_some(Diagnostic::IdleShutdown { max_idle })
}

/// Adds an explanation to `Suspended` and `MaxExecutors` when a cost limit is the cause. Both can
/// have other causes too.
pub(crate) fn explain(
    reasons: &mut Reasons,
    status: &Status,
    snapshot: &Snapshot,
    config: &Config,
) {
    let now = snapshot.now();
    let exhausted = snapshot.spent_out_at(config).is_some_and(|at| at <= now);
    let exhausted = exhausted.then(|| format!("{} has been reached", budget_of(&config.costs)));
    let asleep = snapshot
        .is_asleep()
        .then(|| idle_reason(config.costs.max_idle.unwrap_or_default()));
    for (unmet, message) in [(Unmet::Suspended, asleep), (Unmet::MaxExecutors, exhausted)] {
        let Some(message) = message else { continue };
        let groups = status.groups.iter();
        for (group, _) in groups.filter(|(_, group_status)| group_status.unmet.contains_key(&unmet))
        {
            let reason = ReasonSummary {
                executors: 0,
                failed: false,
                says: message.clone(),
            };
            let group_reasons = reasons.entry(group.clone()).or_default();
            group_reasons.entry(unmet).or_default().push(reason);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_limit_is_reported_again() {
        let mut config = evenkeel_core::defaults::config();
        let snapshot = Snapshot::new(&config, "demo".into());
        let mut reporter = CostReporter::default();
        let mut message_count = |max_cost| {
            config.costs.max_cost = max_cost;
            reporter.changes(&snapshot, &config).len()
        };
        let limits = [Some(0), Some(0), None, Some(0), Some(1), Some(0)];
        assert_eq!(limits.map(&mut message_count), [1, 0, 0, 1, 0, 1]);
    }
}
