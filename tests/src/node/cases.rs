//! Re-executes the test binary inside a dedicated cluster, where it runs its cases sequentially.

use super::Cluster;
use crate::control_plane::{skip, workspace};
use futures::future::LocalBoxFuture;
use libtest_mimic::{Arguments, Trial};
use std::{
    ffi::OsString,
    os::unix::process::CommandExt,
    process::{Command, Stdio},
};
use tokio::runtime::Runtime;

/// A test case.
pub type Case = for<'a> fn(&'a Cluster) -> LocalBoxFuture<'a, ()>;

/// Environment variable that is set once the binary runs inside the cluster.
const INSIDE: &str = "EVENKEEL_NODE";

/// Runs the cases selected on the command line, and exits the process. The `on_demand` cases run
/// only with `--ignored`. If any case will run, `prepare` is called before the cluster starts, and
/// returns the environment variables to set inside it.
///
/// # Panics
/// Panics in CI if the node binaries are missing.
pub fn run(
    test: &str,
    cases: &[(&'static str, Case)],
    on_demand: &[(&'static str, Case)],
    prepare: fn() -> Vec<(&'static str, OsString)>,
) -> ! {
    let mut arguments = Arguments::from_args();
    // The cases share a machine, and some are timing-sensitive.
    arguments.test_threads = Some(1);
    let inside = std::env::var_os(INSIDE).is_some();
    let matches_a_case = |name: &&str| {
        let all = cases.iter().chain(on_demand);
        let mut all = all.map(|(name, _)| *name);
        all.any(|case_name| case_name.contains(*name))
    };
    let nothing_to_run = arguments.list
        || arguments
            .filter
            .as_deref()
            .is_some_and(|filter| !matches_a_case(&filter));
    let skipped = !nothing_to_run && !inside && should_skip(test);
    if !nothing_to_run && !inside && !skipped {
        let error = Command::new(workspace().join("tests/node/up.sh"))
            .arg(std::env::current_exe().expect("the path of this executable"))
            .args(std::env::args_os().skip(1))
            .envs(prepare())
            .env(INSIDE, "1")
            .exec();
        panic!("failed to start up.sh: {error}");
    }
    let trial = |(name, case): &(&'static str, Case), ignored: bool| {
        let case = *case;
        let trial = Trial::test(*name, move || {
            assert!(inside, "this case must run inside the cluster");
            let runtime = Runtime::new()?;
            runtime.block_on(async { case(&Cluster::from_env().await).await });
            Ok(())
        });
        trial.with_ignored_flag(ignored)
    };
    let trials = cases.iter().map(|case| trial(case, skipped));
    let trials = trials.chain(on_demand.iter().map(|case| trial(case, true)));
    libtest_mimic::run(&arguments, trials.collect()).exit()
}

/// Returns whether this machine cannot run such a cluster, and prints the reason if so.
fn should_skip(test: &str) -> bool {
    /// Exit code of `up.sh --check` for a prerequisite that can be built or installed.
    const MISSING: i32 = 4;
    let check = Command::new(workspace().join("tests/node/up.sh"))
        .arg("--check")
        .stdin(Stdio::null())
        .output();
    let check = check.expect("failed to run up.sh");
    let reason = String::from_utf8_lossy(&check.stderr);
    match check.status.code() {
        Some(0) => false,
        Some(MISSING) => skip(test, reason.trim()),
        _ => {
            crate::skip_named(test, &reason);
            true
        }
    }
}
