//! Ballista 55 begins a stage anew whose input is lost. But the next stage keeps what the first
//! attempt delivered, and would read it twice.

use ballista_core::error::Result;
use ballista_scheduler::state::{execution_graph::*, execution_stage::ExecutionStage};

/// The job forgets all that it has on executors that hold such files.
pub(crate) fn forget_stale_files(job: &mut ExecutionGraphBox) -> Result<()> {
    while let Some(executor) = with_stale_files(job) {
        job.reset_stages_on_lost_executor(&executor)?;
    }
    Ok(())
}

fn with_stale_files(job: &ExecutionGraphBox) -> Option<String> {
    let stages = job.stages();
    let inputs = stages.values().filter_map(|stage| match stage {
        ExecutionStage::UnResolved(stage) => Some(&stage.inputs),
        _ => None,
    });
    let begins = |stage| stages[stage].task_infos().is_none_or(<[_]>::is_empty);
    let stale = inputs.flatten().filter(|(from, _)| begins(*from));
    let mut files = stale.flat_map(|(_, input)| input.partition_locations.values().flatten());
    files.next().map(|file| file.executor_meta.id.clone())
}
