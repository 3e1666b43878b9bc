//! L6: a group that has no pod because of a quota does not starve. No other group adds to its pods,
//! unless the quota has refused that group again, at most 2 s before the other began to wait (GROW-2).

use super::{Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    Group, Output, Span, Status, Time,
    config::Ramp,
    observed::{Input, Outcome, Refusal},
    output::{Action, Notice},
    plan::{Class, GroupStatus, Unfilled, Unmet},
};
use std::collections::{BTreeMap, BTreeSet};

/// For how long a refusal shows that a group still cannot use the quota.
const REFUSAL_VALIDITY: Span = Span::seconds(2);

/// With any other reason, a group has a create to send. The status shows only one of its obstacles,
/// so that need not be the quota.
const AFTER_CREATE: [Unmet; 5] = [
    Unmet::WaitingForAnswer,
    Unmet::WaitingForSchedule,
    Unmet::Starting,
    Unmet::WaitingForRegistration,
    Unmet::Excess,
];

/// Checks invariant L6.
#[derive(Clone, Debug, Default)]
pub struct FairQuota {
    /// When each process last learned that a quota had refused a group, and in which incarnation. A
    /// later one starts like a new process.
    refused: BTreeMap<(u32, Group), (Time, u32)>,
    /// The groups whose next create must wait for a probe (FAIL-2).
    backing_off: BTreeSet<(u32, Group)>,
    /// The groups that have sent a create in the current step, with its time.
    created: BTreeMap<Group, Time>,
    /// When each group's next create is or became due. The turns of many groups can take longer
    /// than a refusal is valid.
    waiting: BTreeMap<(u32, Group), Time>,
    /// The time of the current step.
    now: Time,
}

fn has_pods(status: &GroupStatus) -> bool {
    status.counting > status.by_class.get(&Class::Requested).copied().unwrap_or(0)
}

fn created_group(action: &Action) -> Option<&Group> {
    match action {
        Action::Create { group, .. } | Action::CreateClaim { group, .. } => Some(group),
        _ => None,
    }
}

impl FairQuota {
    fn check_step(&mut self, process: u32, status: &Status, ground_truth: &GroundTruth) -> Result {
        for (group, now) in std::mem::take(&mut self.created) {
            let since = self.waiting.remove(&(process, group.clone()));
            if status.groups.get(&group).is_some_and(has_pods) {
                self.check_growth(
                    process,
                    &group,
                    since.map_or(now, |it| it.min(now)),
                    status,
                    ground_truth,
                )?;
            }
        }
        // The status lists a create that has to be sent again with those in flight.
        let open_creates = |group: &Group| {
            let model = ground_truth.processes.get(&process).into_iter();
            let open = model.flat_map(|it| it.open_actions.values());
            let is_create = |action: &Action| matches!(action, Action::Create { group: other, .. } if other == group);
            open.filter(|it| is_create(&it.action)).count() as u64
        };
        for (group, status) in &status.groups {
            let waits = status
                .unmet
                .iter()
                .filter(|(it, _)| !AFTER_CREATE.contains(it));
            let due_at = |it: &Unfilled| it.until.unwrap_or(self.now).max(self.now);
            let unanswered = status.short_for(Unmet::WaitingForAnswer);
            let retries = unanswered > 0 && unanswered > open_creates(group);
            let due_at = waits.map(|(_, it)| due_at(it)).min();
            if let Some(due_at) = due_at.or(retries.then_some(self.now)) {
                let since = self
                    .waiting
                    .entry((process, group.clone()))
                    .or_insert(due_at);
                if *since > self.now {
                    *since = due_at;
                }
            } else if status.unmet.is_empty() {
                self.waiting.remove(&(process, group.clone()));
            }
        }
        Ok(())
    }

    /// Checks a create of the group `growing`, which has been due `since` then.
    fn check_growth(
        &self,
        process: u32,
        growing: &Group,
        since: Time,
        status: &Status,
        ground_truth: &GroundTruth,
    ) -> Result {
        let Some(model) = ground_truth.processes.get(&process) else {
            return Ok(());
        };
        for (group, status) in &status.groups {
            let key = (process, group.clone());
            let mut open = model.open_actions.values();
            let starves = !has_pods(status)
                && status.short_for(Unmet::Quota) > 0
                && !self.backing_off.contains(&key)
                && !open.any(|open| created_group(&open.action) == Some(group));
            let refused = (self.refused.get(&key)).filter(|it| it.1 == model.incarnation);
            let waited = refused.map(|(at, _)| since.since(*at));
            if let Some(waited) = waited.filter(|waited| starves && *waited > REFUSAL_VALIDITY) {
                return violated(format!(
                    "group {growing} grows, although group {group} has no pod and has not tried the \
                     quota for {} ms",
                    waited.0
                ));
            }
        }
        Ok(())
    }
}

impl Invariant for FairQuota {
    fn name(&self) -> &'static str {
        "L6"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output, FactKind::InputHandled]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        // With a fixed ramp, a group may have to wait for its next batch.
        if ground_truth.config.growing.ramp != Ramp::Governed {
            return Ok(());
        }
        if let Fact::Input { at, .. } = fact {
            self.now = *at;
        }
        match fact {
            Fact::Input {
                process,
                at,
                input:
                    Input::Answered {
                        action,
                        outcome: Outcome::Refused(Refusal::Quota(_)),
                    },
                ..
            } => {
                let model = ground_truth.processes.get(process);
                let open = model.and_then(|model| model.open_actions.get(action));
                let group = open.and_then(|open| created_group(&open.action));
                if let Some((model, group)) = model.zip(group) {
                    (self.refused).insert((*process, group.clone()), (*at, model.incarnation));
                }
            }
            Fact::Output {
                process,
                at,
                output,
            } => match output {
                Output::Execute {
                    action: Action::Create { group, .. },
                    ..
                } => drop(self.created.insert(group.clone(), *at)),
                Output::Notice(Notice::Backoff { group, until }) => {
                    let key = (*process, group.clone());
                    match until {
                        Some(_) => self.backing_off.insert(key),
                        None => self.backing_off.remove(&key),
                    };
                }
                _ => {}
            },
            Fact::InputHandled {
                process,
                controller,
            } => return self.check_step(*process, controller.status(), ground_truth),
            _ => {}
        }
        Ok(())
    }
}
