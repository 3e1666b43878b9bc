//! Checks that the engine starts no task on a draining executor.
//!
//! The simulation sees a task only when its executor is reported as busy. That report may be late, as
//! with an engine that reports at intervals. So it counts only if an earlier report shows that the
//! executor was still idle after the notice of its drain.

use evenkeel::{
    EngineReport, ExecutorId, Notice, Time,
    core::{
        Group,
        observed::{Input, Report},
    },
};
use std::collections::BTreeMap;

/// The executors, by the number of the controller that knows them.
#[derive(Clone, Default)]
pub(crate) struct Drains(BTreeMap<(u32, ExecutorId), Executor>);

#[derive(Clone)]
struct Executor {
    group: Group,
    is_busy: bool,
    /// When its drain began, or when it has connected again since.
    draining_since: Option<Time>,
    /// Whether the engine has since reported it as idle or as drained.
    is_known_idle: bool,
    /// When the engine has since first reported the work of its group, without calling it busy.
    seen_idle_at: Option<Time>,
}

impl Drains {
    pub fn on_notice(&mut self, controller: u32, now: Time, notice: &Notice) {
        match notice {
            Notice::Started {
                executor, group, ..
            } => {
                let new = Executor {
                    group: group.clone(),
                    is_busy: false,
                    draining_since: None,
                    seen_idle_at: None,
                    is_known_idle: false,
                };
                self.0.entry((controller, *executor)).or_insert(new);
            }
            Notice::Drain { executor, .. } => {
                if let Some(executor) = self.0.get_mut(&(controller, *executor)) {
                    executor.draining_since.get_or_insert(now);
                }
            }
            Notice::Lost { executor, .. } => drop(self.0.remove(&(controller, *executor))),
            _ => {}
        }
    }

    /// Returns a description of the mistake that this input reveals, if any.
    pub fn on_input(&mut self, controller: u32, now: Time, input: &Input) -> Option<String> {
        let Input::Report(Report::Engine(report)) = input else {
            return None;
        };
        let (EngineReport::Registered(id)
        | EngineReport::Busy(id)
        | EngineReport::Drained(id)
        | EngineReport::Idle { executor: id, .. }) = report
        else {
            return None;
        };
        let executor = self.0.get_mut(&(controller, *id))?;
        match report {
            // A worker may return with a task or with data that the engine had given up.
            EngineReport::Registered(_) => {
                (executor.seen_idle_at, executor.is_known_idle) = (None, false);
                executor.draining_since = executor.draining_since.and(Some(now));
                return None;
            }
            EngineReport::Busy(_)
                if executor.is_known_idle || executor.seen_idle_at.is_some_and(|at| at < now) =>
            {
                return Some(format!(
                    "a task started on executor {id}, which is draining\nAssign no task to an executor \
                     after its `Notice::Drain`, or while `Handle::leaving` lists it."
                ));
            }
            EngineReport::Busy(_) => (executor.is_busy, executor.seen_idle_at) = (true, None),
            EngineReport::Drained(_) => executor.is_known_idle = executor.draining_since.is_some(),
            _ => {
                executor.is_busy = false;
                executor.is_known_idle |= executor.drains_before(now);
            }
        }
        let group = executor.group.clone();
        for ((owner, _), other) in &mut self.0 {
            if other.drains_before(now)
                && !other.is_busy
                && *owner == controller
                && other.group == group
            {
                other.seen_idle_at.get_or_insert(now);
            }
        }
        None
    }
}

impl Executor {
    /// At the very instant of the notice, the engine may not have read it yet.
    fn drains_before(&self, now: Time) -> bool {
        self.draining_since.is_some_and(|since| since < now)
    }
}
