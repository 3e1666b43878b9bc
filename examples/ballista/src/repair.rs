//! Works around a bug in Ballista 55. When a stage loses its input, Ballista restarts it, but the
//! next stage keeps the output of the first attempt and would read those rows twice.

use ballista_core::error::Result;
use ballista_scheduler::state::{execution_graph::*, execution_stage::ExecutionStage};

/// Discards all of the job's output on executors that hold files from a restarted stage.
pub(crate) fn forget_stale_files(job: &mut ExecutionGraphBox) -> Result<()> {
    while let Some(executor) = executor_with_stale_files(job) {
        job.reset_stages_on_lost_executor(&executor)?;
    }
    Ok(())
}

fn executor_with_stale_files(job: &ExecutionGraphBox) -> Option<String> {
    let stages = job.stages();
    let inputs = stages.values().filter_map(|stage| match stage {
        ExecutionStage::UnResolved(stage) => Some(&stage.inputs),
        _ => None,
    });
    let has_no_tasks = |stage| stages[stage].task_infos().is_none_or(<[_]>::is_empty);
    let stale = inputs.flatten().filter(|(from, _)| has_no_tasks(*from));
    let mut files = stale.flat_map(|(_, input)| input.partition_locations.values().flatten());
    files.next().map(|file| file.executor_meta.id.clone())
}
