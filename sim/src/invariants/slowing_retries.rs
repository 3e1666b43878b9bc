//! S25: while a quota refuses all creates and nothing else happens, each group's retries slow down
//! (FAIL-3). The turns of GROW-2 may shorten a hold, but only to the time for which all groups have
//! been refused, or once for each other group that waits to send a create.

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    ActionId, Config, Group, Output, Span, Status, Time,
    input::LeaseResult,
    observed::{Input, Outcome, Refusal, WatchEvent},
    output::{Action, Notice},
    plan::Unmet,
};
use std::collections::BTreeMap;

/// How long a quota may still count a pod that has ended. A refusal in that time starts no hold.
const QUOTA_UPDATE_DELAY: Span = Span::seconds(1);

/// Checks invariant S25.
#[derive(Clone, Debug, Default)]
pub struct SlowingRetries {
    periods: BTreeMap<u32, QuietPeriod>,
}

/// A period in which a process has received nothing but a quota's refusals.
#[derive(Clone, Debug, Default)]
struct QuietPeriod {
    start: Time,
    /// When a group last sent a create without having been refused in this period.
    joined_at: Time,
    in_flight: BTreeMap<ActionId, (Group, Time)>,
    /// For each refused group, the number of its holds, and when the last one began.
    holds: BTreeMap<Group, (u8, Time)>,
    /// The groups that have retried early in the current step.
    early: Vec<Group>,
    /// The number of each group's early retries since `joined_at`.
    turns: BTreeMap<Group, usize>,
}

impl QuietPeriod {
    fn starting_at(start: Time) -> Self {
        Self {
            start,
            ..Self::default()
        }
    }

    /// Returns whether the period continues after `input`.
    fn on_input(&mut self, now: Time, input: &Input) -> bool {
        let Input::Answered {
            action,
            outcome: Outcome::Refused(Refusal::Quota(_)),
        } = input
        else {
            return matches!(
                input,
                Input::Wake
                    | Input::Lease(LeaseResult::Renewed { .. })
                    | Input::Watched {
                        event: WatchEvent::Bookmark(_),
                        ..
                    }
            );
        };
        let Some((group, sent_at)) = self.in_flight.remove(action) else {
            return false;
        };
        let (count, began) = self.holds.entry(group).or_default();
        if sent_at < self.start.after(QUOTA_UPDATE_DELAY) {
            (*count, *began) = (0, now);
        } else if sent_at > *began {
            (*count, *began) = (count.saturating_add(1), now);
        }
        true
    }

    fn on_create(&mut self, config: &Config, now: Time, id: ActionId, group: &Group) {
        self.in_flight.insert(id, (group.clone(), now));
        let Some((count, began)) = self.holds.get(group) else {
            self.joined_at = now;
            self.early.clear();
            self.turns.clear();
            return;
        };
        let failing = &config.failing;
        let hold = |tries| failing.quota_retry.doubled(tries, failing.quota_retry_max);
        let delay = count.checked_sub(1).map_or(Span(0), hold);
        if now.since(*began) < delay.min(began.since(self.joined_at)) {
            self.early.push(group.clone());
        }
    }

    fn check_step(&mut self, status: &Status) -> Result {
        for group in self.early.drain(..) {
            let waiting = status.groups.iter().filter(|(group, status)| {
                !self.holds.contains_key(*group)
                    && (status.counting < status.target
                        || status.short_for(Unmet::Quota) + status.short_for(Unmet::Ramp) > 0)
            });
            let (waiting, turns) = (
                waiting.count(),
                self.turns.entry(group.clone()).or_default(),
            );
            *turns += 1;
            if *turns > waiting {
                return violated(format!(
                    "group {group} has retried before the end of its hold {turns} times, for \
                     {waiting} waiting groups"
                ));
            }
        }
        Ok(())
    }
}

impl Invariant for SlowingRetries {
    fn name(&self) -> &'static str {
        "S25"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output, FactKind::InputHandled]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Input {
                process, at, input, ..
            } => {
                let period = self.periods.entry(*process).or_default();
                if !period.on_input(*at, input) {
                    *period = QuietPeriod::starting_at(*at);
                }
            }
            Fact::Output {
                process,
                at,
                output,
            } => {
                let period = self.periods.entry(*process).or_default();
                match output {
                    Output::Execute {
                        id,
                        action: Action::Create { group, .. },
                        ..
                    } => period.on_create(&ground_truth.config, *at, *id, group),
                    Output::Notice(Notice::Lost { .. }) => *period = QuietPeriod::starting_at(*at),
                    _ => {}
                }
            }
            Fact::InputHandled {
                process,
                controller,
            } => {
                let period = self.periods.entry(*process).or_default();
                return period.check_step(controller.status());
            }
            _ => {}
        }
        Ok(())
    }
}
