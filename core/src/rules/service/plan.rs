//! SERVICE: scale-in and rollouts of a group that is kept like a Deployment.
//!
//! The plan follows from counts alone. A rollout keeps as many outdated workers as its floor needs,
//! removes the others, and fills the room below its ceiling. Draining workers are in neither count,
//! and displaced ones only take room.

use super::{
    draining::{first_busy, to_index},
    policy::Policy,
    ranking::Ranking,
};
use crate::{
    config::Config,
    observed::Load,
    output::Why,
    plan::{Class, Reason},
    reconcile::{GroupSummary, Planner},
    rules::shrink::order::Zones,
    service::Service,
    snapshot::{Executor, GroupState, Snapshot, Write},
    types::{ExecutorId, Moment, Name, Time},
};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

/// The next step of a rollout to a new template.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Rollout {
    /// Outdated workers that the floor does not need.
    pub outdated_excess: u64,
    /// Workers of the current template above the target or the ceiling.
    pub updated_excess: u64,
    /// MOVE: the part of `updated_excess` that only makes room for displaced workers.
    pub yielding: u64,
    /// MOVE: outdated workers that the floor needs only once the displaced ones have left.
    pub obstructing: u64,
    /// The part of `updated_excess` that only the ceiling requires.
    pub above_ceiling: u64,
    /// Workers to create from the previous template, because the floor needs them.
    pub outdated_missing: u64,
    /// Workers to create from the current template.
    pub updated_missing: u64,
    /// Number of workers that may exceed the target.
    pub surge: u64,
    pub previous_template: Option<u64>,
}

impl Rollout {
    /// Returns the group's rollout, or `None` if it has none.
    pub fn of(policy: Policy<'_>, state: &GroupState, target: u64, template: u64) -> Option<Self> {
        let (service, progress, tally) = (policy.service?, state.service, &state.tally);
        let can_restore = !progress.is_complete && !progress.previous_has_failed;
        let previous = service.previous_template;
        let previous_template = previous.filter(|previous| can_restore && *previous != template);
        let current = u64::from(tally.counting - tally.displaced);
        let outdated = u64::from(tally.outdated - tally.displaced_outdated);
        if target == 0 || outdated == 0 && previous_template.is_none() {
            return None;
        }
        let surge = service.surge(target);
        let floor = target.saturating_sub(service.unavailable(target));
        let ceiling = target.saturating_add(surge);
        let updated = current - outdated;
        let room = ceiling.saturating_sub(tally.counting.into());
        if service.paused {
            let updated_excess = updated.saturating_sub(target);
            let missing = target.saturating_sub(current).min(room);
            let outdated_missing = previous_template.map_or(0, |_| missing);
            return Some(Self {
                outdated_excess: (current - updated_excess)
                    .saturating_sub(ceiling)
                    .max(outdated.saturating_sub(target)),
                updated_excess,
                yielding: 0,
                obstructing: 0,
                above_ceiling: 0,
                outdated_missing,
                updated_missing: missing - outdated_missing,
                surge: current.saturating_sub(target).min(surge),
                previous_template,
            });
        }
        let available = progress.updated_available(service, tally);
        let kept = floor.saturating_sub(available.into());
        let outdated_excess = outdated.saturating_sub(kept);
        // A new worker that is briefly unavailable, or not available yet, must not bring an outdated
        // one back.
        let serving = (available + tally.updated_settling).max(progress.most_available);
        let needed = floor.saturating_sub(serving.into());
        let restorable = previous_template.map_or(0, |_| needed.saturating_sub(outdated));
        // MOVE: a release that does not start must not hold the room that a displaced worker needs.
        let unavailable = updated.saturating_sub((available + tally.updated_settling).into());
        let lacking = restorable.saturating_sub(room).min(tally.displaced.into());
        let yielding = lacking.min(unavailable);
        let outdated_missing = restorable.min(room);
        let above_ceiling = (current - outdated_excess).saturating_sub(ceiling);
        let surplus = updated.saturating_sub(target).max(above_ceiling);
        Some(Self {
            outdated_excess,
            updated_excess: surplus.max(yielding),
            yielding: yielding.saturating_sub(surplus),
            obstructing: (outdated + u64::from(tally.displaced))
                .saturating_sub(kept)
                .min(outdated)
                - outdated_excess,
            above_ceiling: surplus - updated.saturating_sub(target),
            outdated_missing,
            updated_missing: target.saturating_sub(updated).min(room - outdated_missing),
            surge: surge.min(outdated),
            previous_template,
        })
    }
}

/// How useful a worker is. The least useful ones are removed first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Usefulness {
    /// The create was refused, so there is no pod.
    Refused,
    /// The outcome of the create is not known yet.
    Requested,
    Queued,
    Unscheduled,
    Pending,
    Unavailable,
    /// The pod is Ready, and its worker may work, but has yet to report or to answer a probe.
    Unconfirmed,
    /// The pod is Ready, but has not been for `min_ready`.
    Settling,
    /// The pod is Ready, but its worker has never reported.
    Silent,
    Idle,
    Busy,
}

impl Usefulness {
    pub fn of(executor: &Executor, config: &Config, now: Time) -> Self {
        match executor.class() {
            _ if executor.needs_drain(config) => match executor.availability(config, now) {
                Err(None) if executor.is_pod_ready() && config.expects_unasked_tasks() => {
                    Self::Unconfirmed
                }
                Err(None) => Self::Unavailable,
                Err(Some(_)) => Self::Settling,
                Ok(()) if !executor.is_registered() => Self::Silent,
                Ok(()) if executor.is_idle_worker() => Self::Idle,
                Ok(()) => Self::Busy,
            },
            _ if matches!(executor.write.failed_create(), Some((_, false))) => Self::Refused,
            Some(Class::Requested) => Self::Requested,
            _ if executor.is_queued() => Self::Queued,
            _ if executor.node.is_none() => Self::Unscheduled,
            _ => Self::Pending,
        }
    }
}

/// A worker's usefulness, deletion cost and load. The lowest rank is removed first.
pub(super) type Rank = (Usefulness, i32, Load);
/// Orders workers from the youngest to the oldest.
pub(super) type Youth = Reverse<(Moment, ExecutorId)>;

pub(super) fn sort_key(
    id: ExecutorId,
    executor: &Executor,
    config: &Config,
    now: Time,
) -> (Rank, Youth) {
    let created_at = executor.created_at().unwrap_or(Moment::LAST);
    let usefulness = Usefulness::of(executor, config, now);
    let worker = executor.worker().service;
    let load = worker.load.filter(|_| usefulness == Usefulness::Busy);
    let load = load.unwrap_or(Load::UNKNOWN);
    let rank = (usefulness, worker.view.deletion_cost, load);
    (rank, Reverse((created_at, id)))
}

impl Planner<'_> {
    /// Replaces SHRINK-1 and SHRINK-2 for a service. Returns `false` for any other group.
    pub(crate) fn remove_service_workers(&mut self, summary: &GroupSummary<'_>) -> bool {
        let Some(service) = summary.policy.service else {
            return false;
        };
        let removals = self.planned_removals();
        self.remove_service_excess(summary, service);
        self.remove_displaced(summary, service);
        // Any other removal makes room too, so the next plan decides whether more is needed.
        if let Some(rollout) = summary.rollout
            && self.planned_removals() == removals
        {
            self.remove_obstructing(summary, rollout);
            if rollout.yielding > 0 && self.planned_removals() == removals {
                self.remove_updated(summary, rollout.updated_excess);
            }
        }
        true
    }

    /// MOVE: removes unavailable outdated workers that hold the room for the replacements of displaced
    /// ones. A worker of the previous template stays, because it would be created again.
    fn remove_obstructing(&mut self, summary: &GroupSummary<'_>, rollout: Rollout) {
        let (config, now) = (self.config, self.gate.now);
        let obstructs = |it: &Executor| {
            it.outdated
                && !it.is_displaced()
                && Some(it.template) != rollout.previous_template
                && Usefulness::of(it, config, now) <= Usefulness::Unconfirmed
        };
        if config.removes_obstructing_workers() {
            let victims = self.least_useful(summary, rollout.obstructing, obstructs);
            self.remove_workers(summary, victims, Why::Roll);
        }
    }

    fn planned_removals(&self) -> usize {
        let plan = &self.plan;
        plan.withdrawn.len() + plan.rolled.len() + plan.released.len() + plan.deleted().count()
    }

    /// Removes the workers that a service's target and rollout do not need.
    fn remove_service_excess(&mut self, summary: &GroupSummary<'_>, service: &Service) {
        let Some(rollout) = summary.rollout else {
            let victims = self.least_useful(summary, summary.excess(), |it| !it.is_displaced());
            return self.remove_workers(summary, victims, Why::Shrink1);
        };
        let spared = self.spared_updated(summary, rollout);
        self.remove_outdated(summary, service, rollout.outdated_excess + spared);
        self.remove_updated(summary, rollout.updated_excess - rollout.yielding - spared);
    }

    /// Returns how many Ready workers of the current template stay although the group is above its
    /// ceiling, because outdated workers that have not started can go instead.
    fn spared_updated(&self, summary: &GroupSummary<'_>, rollout: Rollout) -> u64 {
        if rollout.above_ceiling == 0 || !self.config.spares_ready_workers() {
            return 0;
        }
        let (mut unready, mut unstarted) = (0, 0_u64);
        let workers = self.snapshot.current(summary.group);
        for (_, worker) in workers.filter(|(_, it)| !it.is_displaced()) {
            unready += u64::from(!worker.outdated && !worker.is_pod_ready());
            unstarted += u64::from(worker.outdated && !worker.needs_drain(self.config));
        }
        let ready = (rollout.updated_excess - rollout.yielding).saturating_sub(unready);
        let substitutes = unstarted.saturating_sub(rollout.outdated_excess);
        rollout.above_ceiling.min(ready).min(substitutes)
    }

    /// Removes up to `count` outdated workers, as far as `max_draining` allows.
    fn remove_outdated(&mut self, summary: &GroupSummary<'_>, service: &Service, count: u64) {
        let mut allowed = self.allowed_drains(summary, service);
        // Outdated workers above the target go for the scale-in, which has no such limit.
        let tally = &summary.state.tally;
        let outdated = u64::from(tally.outdated - tally.displaced_outdated);
        let above_target = outdated.saturating_sub(summary.target);
        // The order of the workers that have to wait does not matter.
        let unoccupied = summary.lookup.service.unoccupied.len() as u64;
        let removable = count.min(allowed.saturating_add(above_target + unoccupied));
        self.record_waiting_drains(summary, count.min(outdated).saturating_sub(removable));
        let mut victims = self.outdated_victims(summary, removable);
        if self.config.limits_only_rollout_drains() {
            let end = victims.len().min(to_index(above_target));
            let busy = victims.drain(first_busy(&victims).min(end)..end).collect();
            self.remove_workers(summary, busy, Why::Shrink1);
        } else {
            allowed = allowed.max(above_target);
        }
        self.limit_busy(summary, &mut victims, allowed);
        self.remove_workers(summary, victims, Why::Roll);
    }

    /// Removes the `count` least useful workers of the current template.
    fn remove_updated(&mut self, summary: &GroupSummary<'_>, count: u64) {
        let updated = |it: &Executor| !it.outdated && !it.is_displaced();
        let victims = self.least_useful(summary, count, updated);
        self.remove_workers(summary, victims, Why::Shrink1);
    }

    /// Returns the `count` outdated workers that a rollout removes next. On a full cluster, only an
    /// unavailable worker makes room for the new template, so it goes before the unscheduled workers
    /// of other templates, as in a Deployment.
    fn outdated_victims(
        &self,
        summary: &GroupSummary<'_>,
        count: u64,
    ) -> Vec<(Usefulness, ExecutorId)> {
        if count == 0 {
            return Vec::new();
        }
        let (snapshot, ranking) = (self.snapshot, &summary.lookup.service.ranking);
        if !(snapshot.lookup.is_bypassed || ranking.has_unscheduled() || snapshot.nodes.has_zones())
        {
            let workers = ranking.shortlist(to_index(count));
            let workers = workers.filter_map(|id| Some((id, snapshot.executors.get(id)?)));
            return self.least_useful_of(summary, count, workers);
        }
        let outdated = |it: &Executor| it.outdated && !it.is_displaced();
        let mut victims = self.least_useful(summary, u64::MAX, outdated);
        let template = |id: &ExecutorId| self.snapshot.executors.get(id).map(|it| it.template);
        let unscheduled = victims.iter().filter(|it| it.0 == Usefulness::Unscheduled);
        let waiting: BTreeSet<_> = unscheduled.map(|(_, id)| template(id)).collect();
        victims.sort_by_key(|(usefulness, id)| {
            let makes_room = matches!(
                usefulness,
                Usefulness::Unavailable | Usefulness::Unconfirmed
            ) && waiting.iter().any(|other| *other != template(id));
            *usefulness != Usefulness::Refused && !makes_room
        });
        victims.truncate(to_index(count));
        victims
    }

    /// Returns the `count` least useful of the group's current workers that match `filter`. Among
    /// equals, those with the lowest deletion cost go first, then the least loaded, then those in the
    /// fullest zone, then outdated ones, then those on the fullest node, then the youngest.
    pub(crate) fn least_useful(
        &self,
        summary: &GroupSummary<'_>,
        count: u64,
        filter: impl Fn(&Executor) -> bool,
    ) -> Vec<(Usefulness, ExecutorId)> {
        if count == 0 {
            return Vec::new();
        }
        let workers = self.snapshot.current(summary.group);
        let workers = workers.filter(|(_, executor)| filter(executor));
        self.least_useful_of(summary, count, workers)
    }

    fn least_useful_of<'a>(
        &self,
        summary: &GroupSummary<'_>,
        count: u64,
        workers: impl Iterator<Item = (&'a ExecutorId, &'a Executor)>,
    ) -> Vec<(Usefulness, ExecutorId)> {
        let key = |(id, executor): (&ExecutorId, &Executor)| {
            let (rank, youth) = sort_key(*id, executor, self.config, self.gate.now);
            (rank, !executor.outdated, youth)
        };
        let mut ranked: Vec<_> = workers.map(key).collect();
        ranked.sort_unstable();
        let mut zones = Zones::new(self.snapshot, summary.group);
        let mut nodes = NodeSpread::new(self.snapshot, &summary.lookup.service.ranking);
        let ordered = ranked.chunk_by(|a, b| a.0 == b.0).flat_map(|equals| {
            let ids = equals.chunk_by(|a, b| a.1 == b.1).flat_map(|equals| {
                nodes.balanced_order(equals.iter().map(|(.., Reverse((_, id)))| *id))
            });
            let ids = match &mut zones {
                Some(zones) => zones.balanced_order(ids),
                None => ids.collect(),
            };
            ids.into_iter().map(|id| (equals[0].0.0, id))
        });
        ordered.take(to_index(count)).collect()
    }

    /// Drains the victims that may have a task, and deletes the others at their known revision. A
    /// victim with an open write stays for now, and no more useful worker goes in its place.
    pub(crate) fn remove_workers(
        &mut self,
        summary: &GroupSummary<'_>,
        victims: Vec<(Usefulness, ExecutorId)>,
        rule: Why,
    ) {
        let snapshot = self.snapshot;
        for (usefulness, id) in victims {
            let Some(executor) = snapshot.executors.get(&id) else {
                continue;
            };
            match usefulness {
                _ if self.is_deleted_by_plan(id) => {}
                Usefulness::Refused => self.plan.withdrawn.push(id),
                Usefulness::Requested => {}
                Usefulness::Queued | Usefulness::Unscheduled | Usefulness::Pending => {
                    let is_settled = executor.write == Write::None && executor.revision().is_some();
                    if is_settled && self.slots > 0 && !self.check_paused() {
                        self.delete(id, executor, executor.revision(), rule);
                    }
                }
                _ if rule == Why::Roll => self.plan.rolled.push((id, summary.group.clone())),
                _ => self.plan.released.push(id),
            }
        }
    }

    /// Reports the current template as stalled if it has not reached the target, and has made no
    /// progress for `progress_timeout`. Returns whether the steps of ROLL are skipped: a service
    /// uses them only for periodic replacements, once it is at its target and no worker is moving.
    pub(crate) fn check_service_progress(
        &mut self,
        index: usize,
        summary: &GroupSummary<'_>,
    ) -> bool {
        let Some(service) = summary.policy.service else {
            return false;
        };
        let (state, roll) = (summary.state, &self.config.group(summary.group).roll);
        let is_waiting = summary.rollout.is_some() || !state.service.is_complete;
        if service.paused && state.tally.outdated > 0 {
            let outdated = state.tally.outdated.into();
            self.record_shortfall(index, Reason::RolloutPaused, outdated, None);
        }
        if is_waiting && !service.paused {
            self.check_stalled(index, summary, u64::from(state.tally.outdated).max(1));
        }
        is_waiting || state.tally.displaced > 0 || roll.every.is_none()
    }
}

/// The number of a group's workers that remain on each node.
struct NodeSpread<'a> {
    snapshot: &'a Snapshot,
    ranking: &'a Ranking,
    /// The counts of the nodes from which a worker has been chosen.
    counts: BTreeMap<&'a Name, u64>,
}

impl<'a> NodeSpread<'a> {
    fn new(snapshot: &'a Snapshot, ranking: &'a Ranking) -> Self {
        Self {
            snapshot,
            ranking,
            counts: BTreeMap::new(),
        }
    }

    /// Reorders `candidates` so that each next worker comes from the node that is fullest at that
    /// point. Ties keep the original order.
    fn balanced_order(&mut self, candidates: impl Iterator<Item = ExecutorId>) -> Vec<ExecutorId> {
        let with_neighbors = |id: ExecutorId| {
            let node = self
                .snapshot
                .executors
                .get(&id)
                .and_then(|it| it.node.as_ref());
            let neighbors = node.map_or(0, |node| {
                let count = self.counts.entry(node);
                let count = count.or_insert_with(|| self.ranking.workers_on(node));
                *count = count.saturating_sub(1);
                *count
            });
            (neighbors, id)
        };
        let mut ranked: Vec<_> = candidates.map(with_neighbors).collect();
        ranked.sort_by_key(|(neighbors, _)| Reverse(*neighbors));
        ranked.into_iter().map(|(_, id)| id).collect()
    }
}
