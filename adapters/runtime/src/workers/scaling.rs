//! Divides the tasks among the groups' autoscalers, without side effects.

use crate::autoscale::{Autoscaler, Load};
use evenkeel_core::{
    Group, Span, Time,
    tasks::{Demand, Scheduler},
};
use std::collections::BTreeMap;

/// How long a group may lack executors and get none, before the next group is scaled for the tasks
/// that can run in either.
const STALL_TIMEOUT: Span = Span::seconds(60);

#[derive(Default)]
pub(super) struct Autoscalers(BTreeMap<Group, Scaled>);

struct Scaled {
    autoscaler: Autoscaler,
    /// The number of connected executors at the last update.
    executors: u64,
    /// Since when the group has been below its target without gaining an executor.
    short_since: Option<Time>,
    /// Whether that has lasted too long. Only a new executor resets this.
    is_stalled: bool,
}

/// Numbers of tasks. A suspect occupies a whole executor.
#[derive(Clone, Copy, Default)]
struct Tasks {
    suspects: u64,
    others: u64,
}

impl Tasks {
    fn of(all: u64, suspects: u64) -> Self {
        let others = all.saturating_sub(suspects);
        Self { suspects, others }
    }

    fn slots(self, per_executor: u64) -> u64 {
        (self.suspects.saturating_mul(per_executor)).saturating_add(self.others)
    }

    /// Returns as many of the tasks as fit into this many slots.
    fn up_to(self, slots: u64, per_executor: u64) -> Self {
        let suspects = self.suspects.min(slots / per_executor);
        let others = self.others.min(slots - suspects * per_executor);
        Self { suspects, others }
    }
}

impl Autoscalers {
    pub fn set(&mut self, group: Group, autoscaler: Autoscaler) {
        let scaled = Scaled {
            autoscaler,
            executors: 0,
            short_since: None,
            is_stalled: false,
        };
        self.0.insert(group, scaled);
    }

    pub fn groups(&self) -> impl Iterator<Item = &Group> {
        self.0.keys()
    }

    /// Returns whether the group's autoscaler may start an executor.
    pub fn can_grow(&self, group: &Group) -> bool {
        (self.0.get(group)).is_some_and(|scaled| *scaled.autoscaler.bounds().end() > 0)
    }

    /// Returns the target of each group that `exists`. The tasks that can run in any group first fill
    /// the groups' minimums, and then their maximums, in the order of their names.
    pub fn targets(
        &mut self,
        now: Time,
        scheduler: &Scheduler,
        exists: impl Fn(&Group) -> bool,
    ) -> Vec<(Group, u64)> {
        let mut suspects = BTreeMap::<_, u64>::new();
        for key in scheduler.suspects() {
            *suspects.entry(key).or_default() += 1;
        }
        let suspects = |group, runs| suspects.get(&(group, runs)).copied().unwrap_or(0);
        let mut groups = Vec::new();
        for (group, scaled) in self.0.iter_mut().filter(|(group, _)| exists(group)) {
            let demand = scheduler.demand(Some(group));
            let slots = |all, runs| {
                let tasks = Tasks::of(all, suspects(Some(group), runs));
                tasks.slots(scaled.autoscaler.tasks_per_executor())
            };
            let load = Load {
                running: slots(demand.running, true),
                waiting: slots(demand.waiting, false),
                done: demand.done,
                took: demand.took,
            };
            groups.push((group, scaled, demand, load));
        }
        let mut left = Tasks::of(scheduler.demand(None).waiting, suspects(None, false));
        for (_, scaled, _, load) in groups.iter_mut().filter(|it| !it.1.is_stalled) {
            scaled.take_share(&mut left, load, *scaled.autoscaler.bounds().start());
        }
        let targets = groups.into_iter().map(|(group, scaled, demand, mut load)| {
            scaled.take_share(&mut left, &mut load, *scaled.autoscaler.bounds().end());
            (group.clone(), scaled.target(now, load, demand))
        });
        targets.collect()
    }
}

impl Scaled {
    /// Adds as many tasks to `load` as fit on this many executors. A stalled group keeps asking for
    /// its share, but leaves it to the next group too.
    fn take_share(&self, left: &mut Tasks, load: &mut Load, executors: u64) {
        let per_executor = self.autoscaler.tasks_per_executor();
        let used = load.running.saturating_add(load.waiting);
        let free = executors.saturating_mul(per_executor).saturating_sub(used);
        let share = left.up_to(free, per_executor);
        load.waiting = load.waiting.saturating_add(share.slots(per_executor));
        if !self.is_stalled {
            left.suspects -= share.suspects;
            left.others -= share.others;
        }
    }

    fn target(&mut self, now: Time, load: Load, demand: Demand) -> u64 {
        // Executors with data stay anyway, and a rollout replaces only those within the target.
        let holders = demand.holders.min(*self.autoscaler.bounds().end());
        let target = (self.autoscaler.target_at_age(now, load, demand.age)).max(holders);
        if demand.executors > std::mem::replace(&mut self.executors, demand.executors) {
            (self.short_since, self.is_stalled) = (None, false);
        }
        let is_short = target > demand.executors;
        self.short_since = is_short.then(|| self.short_since.unwrap_or(now));
        self.is_stalled |= (self.short_since).is_some_and(|at| at.after(STALL_TIMEOUT) <= now);
        target
    }
}
