//! Works around a bug in Ballista 55. When a stage restarts, Ballista forgets its running tasks and
//! never frees their slots. A query then hangs once no executor has a free slot.

use ballista_core::serde::protobuf::task_status::Status;
use ballista_scheduler::cluster::ExecutorSlot;
use ballista_scheduler::state::{execution_graph::*, execution_stage::ExecutionStage};
use std::collections::HashMap;

/// The number of occupied task slots of each executor.
#[derive(Debug, Default)]
pub(crate) struct Slots(HashMap<String, u32>);

impl Slots {
    pub(crate) fn add(&mut self, executor: &str, slots: u32) {
        *self.0.entry(executor.to_owned()).or_default() += slots;
    }

    pub(crate) fn add_running_tasks(&mut self, job: &ExecutionGraphBox) {
        let stages = job.stages().values();
        let running = stages.filter(|stage| matches!(stage, ExecutionStage::Running(_)));
        for task in running.filter_map(ExecutionStage::task_infos).flatten() {
            if let Status::Running(status) = &task.task_status {
                self.add(&status.executor_id, task.vcores_consumed);
            }
        }
    }

    /// Removes and returns the slots that exceed those in `running`.
    pub(crate) fn take_unused(&mut self, running: &Self) -> Vec<ExecutorSlot> {
        let mut unused = Vec::new();
        self.0.retain(|executor, occupied| {
            let used = running.0.get(executor).copied().unwrap_or(0);
            if *occupied > used {
                unused.push((executor.clone(), *occupied - used));
                *occupied = used;
            }
            *occupied > 0
        });
        unused
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slot_without_a_running_task_is_freed_once() {
        let (mut bound, mut running) = (Slots::default(), Slots::default());
        bound.add("1-1", 3);
        running.add("1-1", 1);
        assert_eq!(bound.take_unused(&running), [("1-1".to_owned(), 2)]);
        assert!(bound.take_unused(&running).is_empty());
        let none = Slots::default();
        assert_eq!(bound.take_unused(&none), [("1-1".to_owned(), 1)]);
        assert!(bound.0.is_empty());
    }
}
