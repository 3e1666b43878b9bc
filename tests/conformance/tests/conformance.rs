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
            run_case(case, FakeStage::of_processes(state.path()))
        };
        Trial::test(format!("process::{}", case.name), run)
    });
    libtest_mimic::run(&arguments, fake.chain(process).collect()).exit();
}

fn run_case(case: &Case, stage: FakeStage) -> Result<(), Failed> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .build()?;
    runtime.block_on(async { (case.run)(Arc::new(stage)).await });
    Ok(())
}
