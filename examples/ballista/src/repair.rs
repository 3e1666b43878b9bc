//! Works around three ways in which Ballista 55 returns wrong rows after it has restarted a stage that
//! lost its input:
//!
//! - The next stage keeps the output of the first attempt, and would read those rows twice.
//! - Task ids start from zero again, and shuffle files are named after them. An executor would read
//!   its own file of the first attempt instead of the new one, although that has other partitions.
//! - The job's result keeps the output of the last stage's lost tasks.

use ballista_core::serde::protobuf::{FailedTask, task_status::Status};
use ballista_core::{error::Result, serde::scheduler::PartitionLocation};
use ballista_scheduler::state::{execution_graph::*, execution_stage::ExecutionStage};
use std::collections::HashMap;

/// The number of task ids that each stage of one job has used, in all its attempts.
#[derive(Default)]
pub(crate) struct TaskIds(HashMap<usize, usize>);

impl TaskIds {
    /// Prepares a job for new tasks. Nothing else may change it until [`record`](Self::record).
    pub(crate) fn repair(&self, job: &mut ExecutionGraphBox) -> Result<()> {
        while let Some(executor) = executor_with_stale_files(job) {
            job.reset_stages_on_lost_executor(&executor)?;
        }
        let mut seen = Vec::new();
        while let Some(stage) = job.fetch_running_stage(&seen) {
            seen.push(stage.stage_id);
            let used = self.0.get(&stage.stage_id).copied().unwrap_or(0);
            // A task's id is its position, so failed tasks without partitions reserve the used ids.
            for id in stage.task_infos.len()..used {
                let mut task = create_task_info(String::new(), id);
                task.task_status = Status::Failed(FailedTask::default());
                stage.task_infos.push(task);
            }
        }
        Ok(())
    }

    /// Records the ids of the tasks that were just added.
    pub(crate) fn record(&mut self, job: &ExecutionGraphBox) {
        for (id, stage) in job.stages() {
            let used = self.0.entry(*id).or_default();
            *used = stage.task_infos().map_or(0, <[_]>::len).max(*used);
        }
    }
}

/// Returns whether the job must be canceled, because Ballista cannot remove rows from a result.
pub(crate) fn has_stale_result(job: &ExecutionGraphBox) -> bool {
    let files = job.output_locations();
    files.iter().any(|file| is_stale(job, file))
}

fn executor_with_stale_files(job: &ExecutionGraphBox) -> Option<String> {
    let inputs = job.stages().values().filter_map(|stage| match stage {
        ExecutionStage::UnResolved(stage) => Some(stage.inputs.values()),
        _ => None,
    });
    let mut files = (inputs.flatten()).flat_map(|it| it.partition_locations.values().flatten());
    let file = files.find(|file| is_stale(job, file))?;
    Some(file.executor_meta.id.clone())
}

/// Returns whether the task that wrote a file no longer counts as successful.
fn is_stale(job: &ExecutionGraphBox, file: &PartitionLocation) -> bool {
    let tasks = job.stages()[&file.partition_id.stage_id].task_infos();
    let task = tasks.and_then(|tasks| tasks.get(file.map_partition_id));
    !task.is_some_and(|task| matches!(task.task_status, Status::Successful(_)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use ballista_core::serde::protobuf::{ShuffleWritePartition, SuccessfulTask, TaskStatus};
    use ballista_core::serde::scheduler::ExecutorMetadata;
    use ballista_scheduler::planner::DefaultDistributedPlanner;
    use datafusion::prelude::{SessionConfig, SessionContext};
    use std::sync::Arc;

    /// Returns a job that counts groups. Its second stage has four partitions.
    async fn job(suffix: &str) -> ExecutionGraphBox {
        let config = SessionConfig::new().with_target_partitions(4);
        let context = SessionContext::new_with_config(config.clone());
        let sql = format!("select value % 7, count(*) from range(99999) group by 1 {suffix}");
        let query = context.sql(&sql).await.unwrap();
        let (id, plan) = (
            "job".to_owned().into(),
            query.create_physical_plan().await.unwrap(),
        );
        let (config, planner) = (Arc::new(config), &mut DefaultDistributedPlanner::new());
        let job = StaticExecutionGraph::new("", &id, "", "", plan, 0, config, planner, None);
        Box::new(job.unwrap())
    }

    /// Runs the next task on `executor`, and returns the ids of its stage and of itself.
    fn run_task(job: &mut ExecutionGraphBox, ids: &mut TaskIds, executor: &str) -> (usize, usize) {
        ids.repair(job).unwrap();
        let stage = job.fetch_running_stage(&[]).unwrap();
        let (stage_id, task_id) = (stage.stage_id, stage.task_infos.len());
        let mut task = create_task_info(executor.to_owned(), task_id);
        task.global_input_partition_ids = stage.pending.next_slice(1);
        stage.task_infos.push(task);
        let status = TaskStatus {
            task_id: task_id as u32,
            stage_id: stage_id as u32,
            stage_attempt_num: stage.stage_attempt_num as u32,
            status: Some(Status::Successful(SuccessfulTask {
                executor_id: executor.to_owned(),
                partitions: vec![ShuffleWritePartition::default()],
                ..Default::default()
            })),
            ..Default::default()
        };
        ids.record(job);
        let executor = ExecutorMetadata {
            id: executor.to_owned(),
            host: String::new(),
            port: 0,
            grpc_port: 0,
            specification: Default::default(),
            os_info: Default::default(),
        };
        (job.update_task_status(&executor, vec![status], 4, 4)).unwrap();
        (stage_id, task_id)
    }

    /// Runs the first stage on `a` and a task of the second on `b`, and then loses `a`.
    fn restart_second_stage(job: &mut ExecutionGraphBox, ids: &mut TaskIds) {
        while matches!(job.stages()[&2], ExecutionStage::UnResolved(_)) {
            run_task(job, ids, "a");
        }
        assert_eq!(run_task(job, ids, "b"), (2, 0));
        assert!(!has_stale_result(job));
        job.reset_stages_on_lost_executor("a").unwrap();
    }

    #[tokio::test]
    async fn restarted_stage_reuses_neither_ids_nor_files() {
        let (mut job, mut ids) = (job("order by 1").await, TaskIds::default());
        restart_second_stage(&mut job, &mut ids);
        while !job.is_successful() {
            assert_ne!(run_task(&mut job, &mut ids, "c"), (2, 0));
        }
        let ExecutionStage::Successful(last) = &job.stages()[&3] else {
            panic!("the job has three stages");
        };
        let files = last.inputs[&2].partition_locations.values().flatten();
        let writers = Vec::from_iter(files.map(|file| file.map_partition_id));
        assert_eq!(writers, [1, 2, 3, 4]);
        assert!(!has_stale_result(&job));
    }

    #[tokio::test]
    async fn restart_of_the_last_stage_makes_the_result_stale() {
        let (mut job, mut ids) = (job("").await, TaskIds::default());
        restart_second_stage(&mut job, &mut ids);
        assert!(has_stale_result(&job));
    }
}
