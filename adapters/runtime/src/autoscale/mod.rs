//! Computes how many executors an engine's tasks need.

mod follow;

pub use follow::Needed;

use evenkeel_core::{ExecutorId, Span, Time};
use std::{
    collections::{BTreeSet, VecDeque},
    ops::RangeInclusive,
};

/// A sample of the engine's workload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// The number of running tasks.
    pub running: u64,
    /// The number of tasks that could run if there were more executors.
    pub waiting: u64,
    /// The number of completed tasks whose duration is known, or 0 if no duration is known.
    pub done: u64,
    /// The total duration of the `done` tasks.
    pub took: Span,
}

impl Load {
    /// Returns how many tasks should run concurrently, given that a new executor needs `start_up`
    /// before it runs its first task.
    ///
    /// Without known task durations, this is all running and waiting tasks. Otherwise it is the
    /// concurrency at which the waiting work lasts as long as `start_up`, so that no executor is
    /// started for less work than its startup takes. The result is never below the number of
    /// running tasks.
    ///
    /// A waiting task is expected to take as long as a completed one or, if that is longer, as the
    /// `age` of the running ones.
    fn desired_concurrency(&self, start_up: Span, age: Span) -> u64 {
        let all = self.running.saturating_add(self.waiting);
        let divisor = u128::from(self.done) * u128::from(start_up.0);
        if divisor == 0 {
            return all;
        }
        let took = u128::from(self.took.0).max(u128::from(age.0) * u128::from(self.done));
        let useful = took.saturating_mul(self.waiting.into()).div_ceil(divisor);
        let useful = u64::try_from(useful).unwrap_or(u64::MAX);
        useful.clamp(self.running, all).max(all.min(1))
    }
}

/// Sets a group's target from its workload. It scales up immediately, and scales down once demand
/// has been lower for a while.
#[derive(Clone, Debug)]
pub struct Autoscaler {
    tasks_per_executor: u64,
    min: u64,
    max: u64,
    start_up: Span,
    idle: Span,
    /// A sliding-window maximum of demand, as (time until which it applied, executors). Values
    /// strictly decrease, because a newer value supersedes older ones that are not larger.
    recent_demand: VecDeque<(Time, u64)>,
    /// The number of completed tasks, and since when tasks have run without changing it.
    last_progress: Option<(u64, Time)>,
    /// The executors that were being removed at the previous call of `follow`.
    leaving: BTreeSet<ExecutorId>,
}

impl Autoscaler {
    /// Creates an autoscaler for executors that each run `tasks_per_executor` tasks at a time (at
    /// least 1). By default, the target is the number of tasks divided by that, rounded up, and
    /// changes without delay.
    #[must_use]
    pub fn new(tasks_per_executor: u64) -> Self {
        Self {
            tasks_per_executor: tasks_per_executor.max(1),
            min: 0,
            max: u64::MAX,
            start_up: Span(0),
            idle: Span(0),
            recent_demand: VecDeque::new(),
            last_progress: None,
            leaving: BTreeSet::new(),
        }
    }

    /// Sets the minimum number of executors, which applies even without tasks.
    #[must_use]
    pub fn at_least(mut self, executors: u64) -> Self {
        self.min = executors;
        self
    }

    /// Sets the maximum number of executors. It takes precedence over [`at_least`](Self::at_least).
    #[must_use]
    pub fn at_most(mut self, executors: u64) -> Self {
        self.max = executors;
        self
    }

    /// Sets how long a new executor takes to start its first task. If [task durations](Load::took)
    /// are known, no executor is started for work that will be finished by then. Running
    /// tasks that take longer than the completed ones raise that estimate.
    #[must_use]
    pub fn start_up(mut self, duration: impl Into<Span>) -> Self {
        self.start_up = duration.into();
        self
    }

    /// Sets the scale-down delay: the target never falls below the highest demand within this
    /// duration. A pause between two stages or queries then does not remove executors.
    #[must_use]
    pub fn idle(mut self, duration: impl Into<Span>) -> Self {
        self.idle = duration.into();
        self
    }

    /// Returns the desired number of executors for `load`. `now` can come from any monotonic clock,
    /// such as [`Handle::now`](crate::Handle::now).
    pub fn target(&mut self, now: Time, load: Load) -> u64 {
        // `load` lacks the running tasks' age, for which the time since the last completion stands in.
        let unchanged = self.last_progress.filter(|(done, _)| *done == load.done);
        let since = unchanged.map_or(now, |(_, since)| since);
        self.last_progress = (load.running > 0).then_some((load.done, since));
        self.target_at_age(now, load, now.since(since))
    }

    pub(crate) fn tasks_per_executor(&self) -> u64 {
        self.tasks_per_executor
    }

    /// Returns the possible targets.
    pub(crate) fn bounds(&self) -> RangeInclusive<u64> {
        self.min.min(self.max)..=self.max
    }

    /// Like [`target`](Self::target), given how long the running tasks have taken so far on average.
    pub(crate) fn target_at_age(&mut self, now: Time, load: Load, age: Span) -> u64 {
        // The previous demand applied until now.
        if let Some((until, _)) = self.recent_demand.back_mut() {
            *until = now;
        }
        let needed = load
            .desired_concurrency(self.start_up, age)
            .div_ceil(self.tasks_per_executor);
        while self
            .recent_demand
            .back()
            .is_some_and(|(_, demand)| *demand <= needed)
        {
            self.recent_demand.pop_back();
        }
        self.recent_demand.push_back((now, needed));
        let is_expired = |(until, _): &(Time, u64)| until.after(self.idle) <= now;
        while self.recent_demand.len() > 1 && self.recent_demand.front().is_some_and(is_expired) {
            self.recent_demand.pop_front();
        }
        let peak = self.recent_demand.front().map_or(needed, |(_, peak)| *peak);
        peak.max(self.min).min(self.max)
    }
}
