//! Runs the conformance cases on the fake and process adapters, in virtual time: `cargo test -p
//! evenkeel-conformance --test conformance`.

use evenkeel_conformance::conformance::{CASES, Case, FakeStage};
use libtest_mimic::{Arguments, Failed, Trial};
use std::sync::Arc;

fn main() {
    let arguments = Arguments::from_args();
    let fake = CASES.iter().map(|case| {
        let run = || run_case(case, FakeStage::default());
        Trial::test(format!("fake::{}", case.name), run)
    });
    let process = CASES.iter().map(|case| {
        let run = || {
            let state = tempfile::tempdir()?;
            let stage = match needs_simulation(case) {
                true => FakeStage::of_processes(state.path()),
                false => FakeStage::of_processes_without_simulation(state.path()),
            };
            run_case(case, stage)
        };
        Trial::test(format!("process::{}", case.name), run)
    });
    libtest_mimic::run(&arguments, fake.chain(process).collect()).exit();
}

/// Returns whether the case needs an outage or a Node object. The process adapter's store has
/// neither, so these cases run through the fake that `ProcessCluster::store` attaches.
fn needs_simulation(case: &Case) -> bool {
    let prefixes = [
        "outages::",
        "resizing::missing_node",
        "resizing::exceeding_the_node",
    ];
    prefixes.iter().any(|prefix| case.name.starts_with(prefix))
}

fn run_case(case: &Case, stage: FakeStage) -> Result<(), Failed> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()?;
    runtime.block_on(async { (case.run)(Arc::new(stage)).await });
    Ok(())
}
