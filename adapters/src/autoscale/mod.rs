//! How many executors an engine's tasks need, for engines that have no rule of their own.
//!
//! Look at your tasks now and then, once a second say, and let the group [`follow`](Autoscaler::follow) them:
//!
//! ```
//! use evenkeel::{Handle, autoscale::{Autoscaler, Load, Needed}, core::Span};
//!
//! async fn keep_up(handle: Handle, look: impl Fn() -> (Load, Needed)) {
//!     // Each runs 4 tasks at a time, and has the first one 20 seconds after it was asked for.
//!     let mut autoscaler = Autoscaler::new(4).at_most(50).start_up(Span::seconds(20)).idle(Span::seconds(60));
//!     loop {
//!         let (load, needed) = look();
//!         if autoscaler.follow(&handle, "workers", load, &needed).await.is_err() {
//!             return; // the fleet has ended
//!         }
//!         tokio::time::sleep(std::time::Duration::from_secs(1)).await;
//!     }
//! }
//! ```

mod follow;

pub use follow::Needed;

use evenkeel_core::{ExecutorId, Span, Time};
use std::collections::{BTreeSet, VecDeque};

/// What there is to do at a moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// Tasks that run.
    pub running: u64,
    /// Tasks that could run, if there were more executors.
    pub waiting: u64,
    /// Tasks that are done, of which it is known how long they took; 0 where that is not known of any.
    pub done: u64,
    /// How long those took in all.
    pub took: Span,
}

impl Load {
    /// How many tasks are to run at a time, where a new executor has its first one after `start_up`.
    ///
    /// All of them; but where those that run now can do what waits before a new executor is there, no more than run now. What
    /// lies between is so much that each new executor has work for as long as its start takes.
    fn desired_concurrency(&self, start_up: Span) -> u64 {
        let all = self.running.saturating_add(self.waiting);
        let divisor = u128::from(self.done) * u128::from(start_up.0);
        if divisor == 0 {
            return all;
        }
        let useful = (u128::from(self.waiting) * u128::from(self.took.0)).div_ceil(divisor);
        let useful = u64::try_from(useful).unwrap_or(u64::MAX);
        useful.clamp(self.running, all).max(all.min(1))
    }
}

/// Sets a group's target by its tasks: up at once, and down when less was needed for a while.
#[derive(Clone, Debug)]
pub struct Autoscaler {
    tasks_per_executor: u64,
    min: u64,
    max: u64,
    start_up: Span,
    idle: Span,
    /// What was needed, and until when; each later one is less, as what was needed more recently hides what was not more.
    recent_demand: VecDeque<(Time, u64)>,
    /// Who was leaving at the last look.
    leaving: BTreeSet<ExecutorId>,
}

impl Autoscaler {
    /// For executors that run so many tasks at a time, at least 1. Without the other settings, there is one for each so many
    /// tasks, at once.
    #[must_use]
    pub fn new(tasks_per_executor: u64) -> Self {
        Self {
            tasks_per_executor: tasks_per_executor.max(1),
            min: 0,
            max: u64::MAX,
            start_up: Span(0),
            idle: Span(0),
            recent_demand: VecDeque::new(),
            leaving: BTreeSet::new(),
        }
    }

    /// So many are there without any task.
    #[must_use]
    pub fn at_least(mut self, executors: u64) -> Self {
        self.min = executors;
        self
    }

    /// There are never more, also where [`at_least`](Self::at_least) says so.
    #[must_use]
    pub fn at_most(mut self, executors: u64) -> Self {
        self.max = executors;
        self
    }

    /// How long it takes until a new executor has its first task. Where it is known how long tasks [took](Load::took), none is
    /// started for work that will be done by then.
    #[must_use]
    pub fn start_up(mut self, duration: Span) -> Self {
        self.start_up = duration;
        self
    }

    /// The target falls when less was needed for so long, and no lower than what was needed in that time. A pause between two
    /// stages or queries then costs no executor.
    #[must_use]
    pub fn idle(mut self, duration: Span) -> Self {
        self.idle = duration;
        self
    }

    /// How many executors the group is to have. `now` is by any clock that does not go back, such as
    /// [`Handle::now`](crate::Handle::now).
    pub fn target(&mut self, now: Time, load: Load) -> u64 {
        // What was needed last was needed until now.
        if let Some((until, _)) = self.recent_demand.back_mut() {
            *until = now;
        }
        let needed = load
            .desired_concurrency(self.start_up)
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
