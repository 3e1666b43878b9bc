//! L7: unless the user has set a failure budget, a halted fleet keeps probing, so that it recovers
//! from an outage at its start (FAIL-1).

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    Group, Output, Span, Status, Time, config::FailurePolicy, output::Action, plan::Unmet,
};
use std::collections::BTreeMap;

/// Checks invariant L7.
#[derive(Clone, Debug, Default)]
pub struct HaltsKeepProbing {
    /// Since when a halt alone has kept each group of a process from having any executor.
    idle_since: BTreeMap<(u32, Group), Time>,
    /// The time of the current step.
    now: Time,
}

impl HaltsKeepProbing {
    fn check_step(&mut self, process: u32, status: &Status, max_delay: Span) -> Result {
        let is_idle = |group: &Group| {
            status.groups.get(group).is_some_and(|it| {
                it.by_class.is_empty() && it.unmet.len() == 1 && it.short_for(Unmet::Halted) > 0
            })
        };
        (self.idle_since).retain(|(owner, group), _| *owner != process || is_idle(group));
        for group in status.groups.keys().filter(|group| is_idle(group)) {
            let since = self.idle_since.entry((process, group.clone()));
            let idle_for = self.now.since(*since.or_insert(self.now));
            if idle_for > max_delay {
                return violated(format!(
                    "group {group} is halted, and has had no probe for {} ms",
                    idle_for.0
                ));
            }
        }
        Ok(())
    }
}

impl Invariant for HaltsKeepProbing {
    fn name(&self) -> &'static str {
        "L7"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output, FactKind::InputHandled]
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
            Fact::Input { at, .. } => self.now = *at,
            Fact::Output {
                process,
                output:
                    Output::Execute {
                        action: Action::Create { group, .. },
                        ..
                    },
                ..
            } => _ = self.idle_since.remove(&(*process, group.clone())),
            Fact::InputHandled {
                process,
                controller,
            } => {
                let max_delay = failing.backoff_max.max(failing.backoff_first);
                return self.check_step(*process, controller.status(), max_delay);
            }
            _ => {}
        }
        Ok(())
    }
}
