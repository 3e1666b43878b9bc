//! Runs the conformance cases on the fake, on processes and on a back end in memory, and tests the
//! wrapper for back ends. All use virtual time: `cargo test -p evenkeel-conformance --test
//! conformance`.

mod backend;

use evenkeel_conformance::conformance::{CASES, Capability, Case, FakeStage};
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
    let mut trials: Vec<Trial> = fake.chain(process).collect();
    trials.push(Trial::test(
        "cases_have_capabilities",
        cases_have_capabilities,
    ));
    trials.extend(backend::trials());
    libtest_mimic::run(&arguments, trials).exit();
}

fn cases_have_capabilities() -> Result<(), Failed> {
    for case in CASES {
        let expected = match case.name.split("::").next() {
            Some("claims") => Some(Capability::Claims),
            Some("resizing") => Some(Capability::Resize),
            Some("marking") => Some(Capability::KeepFinished),
            Some("leases" | "recovering") => None,
            _ => continue,
        };
        assert_eq!(case.requires(), expected, "{}", case.name);
    }
    Ok(())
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
    block_on(async { (case.run)(Arc::new(stage)).await });
    Ok(())
}

/// Runs `test` in virtual time.
fn block_on<T>(test: impl Future<Output = T>) -> T {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_time().start_paused(true).build();
    runtime.expect("a runtime").block_on(test)
}
