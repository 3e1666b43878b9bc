//! Predicts what a request will do, and refuses one that can have no effect.
//!
//! A request whose result already holds is accepted, so that clients can repeat it.

use super::{Condition, Subject, fleet};
use crate::{
    config::EngineMode,
    controller::Controller,
    display::executors,
    input::{Removal, Shutdown},
    output::Why,
    plan::Reason,
    rules::shrink::idle_timeout::idle_timeout,
    snapshot::{Executor, GroupState},
    types::{ExecutorId, Group, Time},
};

/// Executors to release or to kill.
pub type Removals = Vec<(ExecutorId, Removal)>;

/// A request that changes the desired state.
#[derive(Clone, Debug, PartialEq)]
pub enum Request {
    /// Changes a group.
    Group {
        /// The group.
        group: Group,
        /// The new target, if it is given.
        target: Option<u64>,
        /// The executors to remove in the same step.
        removals: Removals,
        /// Whether the request also replaces the group's configuration.
        has_spec: bool,
    },
    /// Removes a group.
    RemoveGroup(Group),
    /// Replaces a group's executors.
    Roll(Group),
    /// Releases or kills an executor.
    Remove(ExecutorId, Removal),
    /// Sets or ends the suspension.
    Suspend(bool),
    /// Ends a halt, and all backoffs and holds.
    Resume,
    /// Shuts the fleet down.
    Shutdown(Shutdown),
}

const SHUTTING_DOWN: &str = "the fleet is shutting down, so it starts no more executors";
const SUSPENDED: &str = "the fleet is suspended";

impl Request {
    /// Returns what will happen if the controller gets this request now, in complete sentences.
    ///
    /// # Errors
    /// Returns why the request can have no effect.
    pub fn effect(&self, controller: &Controller) -> Result<String, String> {
        let forecast = Forecast {
            controller,
            restrictions: fleet::restrictions(controller),
        };
        let mut sentences = match (self, controller.desired().shutdown) {
            (Self::Shutdown(mode), _) => forecast.shutdown(*mode)?,
            (_, Some(mode)) if !self.agrees_with(mode) => return Err(SHUTTING_DOWN.to_owned()),
            (Self::Remove(id, removal), _) => forecast.removal(*id, *removal),
            (Self::RemoveGroup(group), _) => forecast.group_removal(group),
            (Self::Roll(group), _) => forecast.rollout(group),
            (Self::Suspend(true), _) => forecast.suspension(),
            (Self::Suspend(false), _) => forecast.unsuspension(),
            (Self::Resume, _) => forecast.resumption()?,
            (
                Self::Group {
                    group,
                    target,
                    removals,
                    has_spec,
                },
                _,
            ) => forecast.group_change(group, *target, removals, *has_spec),
        };
        if !controller.snapshot().is_acting() && !matches!(self, Self::Shutdown(_)) {
            let delay =
                "Nothing changes until this driver holds the Lease and has listed the executors.";
            sentences.push(delay.to_owned());
        }
        Ok(sentences.join(" "))
    }

    /// Returns whether the request only removes executors, as a shutdown in this mode does.
    fn agrees_with(&self, mode: Shutdown) -> bool {
        match self {
            // The next driver continues with the saved targets and orders.
            _ if mode == Shutdown::Leave => !matches!(self, Self::Group { has_spec: true, .. }),
            Self::Group {
                target,
                removals,
                has_spec,
                ..
            } => !has_spec && (*target == Some(0) || !removals.is_empty()),
            Self::Remove(..) | Self::RemoveGroup(_) => true,
            _ => false,
        }
    }
}

struct Forecast<'a> {
    controller: &'a Controller,
    restrictions: Vec<Condition>,
}

impl Forecast<'_> {
    fn state(&self, group: &Group) -> Option<&GroupState> {
        self.controller.snapshot().groups.get(group)
    }

    /// Returns why the fleet creates no executors, apart from the `lifted` restrictions.
    fn obstacle(&self, lifted: impl Fn(&Subject) -> bool) -> Option<&'static str> {
        let subjects = self.restrictions.iter().map(|it| &it.subject);
        subjects
            .filter(|it| !lifted(it))
            .find_map(|subject| match subject {
                Subject::ShuttingDown(_) | Subject::Stopped { .. } => {
                    Some("the fleet is shutting down")
                }
                Subject::Halted { .. } => Some("the fleet is halted"),
                Subject::Reason(Reason::Suspended | Reason::Idle) => Some(SUSPENDED),
                Subject::Reason(Reason::MaxCost) => Some("max_cost is reached"),
                Subject::Reason(Reason::MaxExecutorHours) => Some("max_executor_hours is reached"),
                _ => None,
            })
    }

    /// Returns why the group's new executors have to wait, if they do.
    fn delay(&self, group: &Group, lifted: impl Fn(&Subject) -> bool) -> Option<&'static str> {
        self.obstacle(lifted).or_else(|| {
            let state = self.state(group)?;
            let is_held = state.hold.is_some_and(|it| !it.succeeded_since);
            let backoff = state.startup.backoff.map(|_| "the group is backing off");
            backoff.or(is_held.then_some("the cluster refuses the group's executors"))
        })
    }

    fn group_change(
        &self,
        group: &Group,
        target: Option<u64>,
        removals: &Removals,
        has_spec: bool,
    ) -> Vec<String> {
        let desired = self.controller.desired();
        let before = desired.groups.get(group).map(|it| it.target);
        let mut sentences = Vec::new();
        if has_spec && before.is_some() {
            sentences.push(format!(
                "The configuration of {group} is replaced, and a changed template starts a rollout."
            ));
        }
        sentences.extend(match (before, target) {
            _ if desired.shutdown > Some(Shutdown::Leave) => Some(format!(
                "The target of {group} stays 0, because the fleet is shutting down."
            )),
            (None, None) => Some(format!("The group {group} is added.")),
            (None, Some(target)) => Some(format!("The group {group} gets a target of {target}.")),
            (Some(before), Some(target)) if before != target => Some(format!(
                "The target of {group} changes from {before} to {target}."
            )),
            (Some(before), _) => Some(format!("The target of {group} stays {before}.")),
        });
        let (released, killed): (Removals, Removals) =
            (removals.iter()).partition(|(_, removal)| *removal == Removal::Release);
        for (chosen, verb) in [(released, "releases"), (killed, "kills")] {
            let count = executors(chosen.len() as u64);
            sentences.extend((!chosen.is_empty()).then(|| format!("The driver {verb} {count}.")));
        }
        let current = self.state(group).map_or(0, |it| it.tally.counting.into());
        let remaining = u64::saturating_sub(current, removals.len() as u64);
        let target = target.or(before).unwrap_or(0);
        // A changed target ends a suspension for being idle (COST).
        let wakes = |it: &Subject| *it == Subject::Reason(Reason::Idle) && before != Some(target);
        if target > remaining
            && let Some(delay) = self.delay(group, wakes)
        {
            sentences.push(format!("New executors have to wait, because {delay}."));
        } else if target < remaining && desired.shutdown.is_none() {
            sentences.extend(self.scale_in(group).map(str::to_owned));
        }
        sentences
    }

    fn scale_in(&self, group: &Group) -> Option<&'static str> {
        let (config, state) = (self.controller.config(), self.state(group)?);
        Some(match idle_timeout(config.group(group), state) {
            _ if config.engine == EngineMode::None => {
                "The excess executors are deleted without a drain."
            }
            _ if state.tally.ready == 0 => return None,
            _ if config.self_reporting(group).is_some() => {
                "Idle workers are removed first, and busy ones finish their tasks."
            }
            Some(_) => "Running executors are removed once they have been idle for idle_timeout.",
            None => "Running executors stay until they are released.",
        })
    }

    fn group_removal(&self, group: &Group) -> Vec<String> {
        if !self.controller.desired().groups.contains_key(group) {
            return vec!["The fleet has no such group, so nothing changes.".to_owned()];
        }
        let count = executors(self.state(group).map_or(0, |it| it.tally.counting.into()));
        vec![format!(
            "The group {group} is removed, which releases {count}."
        )]
    }

    fn rollout(&self, group: &Group) -> Vec<String> {
        let current = self.state(group).map_or(0, |it| it.tally.counting.into());
        let count = executors(current);
        vec![match self.obstacle(|_| false) {
            _ if current == 0 => format!("The group {group} has no executors to replace."),
            _ if !self.controller.config().group(group).roll.on_change => format!(
                "A rollout will replace {count} of {group} once roll.on_change is set to true."
            ),
            Some(obstacle) => {
                format!("The rollout of {count} of {group} has to wait, because {obstacle}.")
            }
            None => format!("A rollout replaces {count} of {group}."),
        }]
    }

    fn removal(&self, id: ExecutorId, removal: Removal) -> Vec<String> {
        let (config, snapshot) = (self.controller.config(), self.controller.snapshot());
        let Some(executor) = snapshot.executors.get(&id).filter(|it| !it.has_ended()) else {
            return vec![format!("Executor {id} is not running.")];
        };
        let drains =
            removal == Removal::Release && executor.drains_on_release(config, Why::Shrink2);
        let outcome = match executor.drain_deadline(config, snapshot.now()) {
            _ if executor.lifecycle.is_deleted() => "is already being deleted",
            _ if !drains => "is deleted without a drain, and may run until its grace period ends",
            Time::NEVER => "is drained without a time limit, and then deleted",
            _ => "is drained, and then deleted",
        };
        let mut sentences = vec![format!("Executor {id} {outcome}.")];
        sentences.extend(self.replacement(id, executor));
        sentences
    }

    fn replacement(&self, id: ExecutorId, executor: &Executor) -> Option<String> {
        let (snapshot, group) = (self.controller.snapshot(), &executor.group);
        let state = self.state(group).filter(|_| executor.counts())?;
        let status = self.controller.status().groups.get(group)?;
        let successor = state.rolls.get(&id).copied().flatten();
        if let Some(new) = successor.filter(|it| snapshot.executors.matches(it, Executor::counts)) {
            return Some(format!("Executor {new} already replaces it."));
        }
        Some(match self.delay(group, |_| false) {
            _ if status.reasons.contains_key(&Reason::Excess) => {
                "It is not replaced, because its group is above its target.".to_owned()
            }
            Some(delay) => format!("Its replacement has to wait, because {delay}."),
            None => "It is replaced.".to_owned(),
        })
    }

    fn suspension(&self) -> Vec<String> {
        let count = executors(self.controller.snapshot().sum(|it| it.counting));
        vec![match self.controller.desired().suspended {
            true => "The fleet is already suspended.".to_owned(),
            false => format!(
                "The fleet is suspended. It releases {count}, and starts none until the suspension ends."
            ),
        }]
    }

    fn unsuspension(&self) -> Vec<String> {
        let is_suspension =
            |it: &Subject| matches!(it, Subject::Reason(Reason::Suspended | Reason::Idle));
        vec![match self.obstacle(is_suspension) {
            _ if !self.controller.desired().suspended => "The fleet is not suspended.".to_owned(),
            Some(obstacle) => {
                format!("The suspension ends, but new executors have to wait, because {obstacle}.")
            }
            None => "The suspension ends, and the groups return to their targets.".to_owned(),
        }]
    }

    fn resumption(&self) -> Result<Vec<String>, String> {
        let snapshot = self.controller.snapshot();
        let is_held_back = |state: &GroupState| {
            state.startup.backoff.is_some()
                || !state.restart_backoff.is_empty()
                || state.active_hold(snapshot.now()).is_some()
        };
        let has_setback = snapshot.is_halted() || snapshot.groups.values().any(is_held_back);
        let obstacle = self.obstacle(|it| matches!(it, Subject::Halted { .. }));
        Ok(vec![match (has_setback, obstacle) {
            (true, None) => "The failures are forgotten, and the fleet tries again now.".to_owned(),
            (true, Some(obstacle)) => format!(
                "The failures are forgotten, but new executors have to wait, because {obstacle}."
            ),
            (false, Some(obstacle)) if snapshot.is_acting() => {
                return Err(format!(
                    "resuming has no effect: the fleet is not halted, and it starts no executors \
                     because {obstacle}"
                ));
            }
            (false, _) => "The fleet is neither halted nor backing off.".to_owned(),
        }])
    }

    fn shutdown(&self, mode: Shutdown) -> Result<Vec<String>, String> {
        let current = self.controller.desired().shutdown;
        if current > Some(mode) {
            let verb = match current {
                Some(Shutdown::Delete) => "deletes",
                _ => "drains",
            };
            return Err(format!(
                "a shutdown that {verb} the executors is in progress, and cannot be made gentler"
            ));
        }
        let snapshot = self.controller.snapshot();
        let count = executors(snapshot.sum(|it| it.counting + it.stopping));
        let sentences = vec![match mode {
            _ if self.controller.lease.held_by_other => {
                "This driver stops, and removes no executors while another one runs the fleet."
                    .to_owned()
            }
            Shutdown::Leave => format!("The driver stops, and leaves {count} running."),
            Shutdown::Drain => format!("The driver drains and deletes {count}, and then stops."),
            Shutdown::Delete => {
                format!("The driver deletes {count} without a drain, and then stops.")
            }
        }];
        Ok(sentences)
    }
}
