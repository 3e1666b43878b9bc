//! Checks that executors scale up for a query and down after it, and that the results are correct
//! even if executors are killed during the query.
//!
//! `cargo test` runs executors as processes. After that build, run them as pods with
//! `../../tests/node/up.sh -n 2 cargo test -- --ignored`.

mod pods;
mod processes;

use std::{
    hash::{BuildHasher, RandomState},
    path::Path,
    process::{Command, Stdio},
    thread::sleep,
    time::{Duration, Instant},
};

const PROGRAM: &str = env!("CARGO_BIN_EXE_ballista-evenkeel");
/// The default minimum of runs, and of kills in all runs together. `BALLISTA_RUNS` overrides it.
const RUNS: u64 = 10;
const QUERY: &str = include_str!("../customers.sql");
/// An upper bound that no step of a passing test reaches.
const TIMEOUT: Duration = Duration::from_secs(300);

/// A running scheduler and its executors.
trait Scheduler {
    /// Returns the client command, which takes the query as its last argument.
    fn client(&self) -> Command;
    /// Returns the existing executors, in any state.
    fn executors(&self) -> Vec<String>;
    /// Kills the executor. Returns `false` if it was not running.
    fn kill(&self, executor: &str) -> bool;
    /// Returns the scheduler's log so far.
    fn logs(&self) -> String;
    /// Stops the scheduler and asserts that it has not failed.
    fn shut_down(self);
}

#[test]
fn results_are_correct_when_processes_are_killed() {
    let expected = rows_without_executors();
    check_results_under_kills(&expected, processes::Process::start);
}

#[test]
#[ignore = "needs the cluster of tests/node/up.sh"]
fn results_are_correct_when_pods_are_killed() {
    let expected = rows_without_executors();
    pods::prepare();
    check_results_under_kills(&expected, pods::Deployment::start);
}

/// Returns the directory that holds the tables.
fn data_dir() -> &'static Path {
    Path::new(env!("CARGO_TARGET_TMPDIR"))
}

fn program() -> Command {
    let mut program = Command::new(PROGRAM);
    program.arg("--folder").arg(data_dir());
    program
}

fn random(below: u64) -> u64 {
    RandomState::new().hash_one(0) % below
}

/// Runs the query in a single process to get the expected result. Also generates the tables.
fn rows_without_executors() -> String {
    let output = program().args(["query", "--here", QUERY]).output();
    let rows = String::from_utf8(output.expect("the query should run").stdout)
        .expect("the output should be UTF-8");
    // Sanity check: the result has the row for customers without orders.
    assert!(rows.contains("| 0      | 5"), "{rows}");
    rows
}

fn check_results_under_kills<S: Scheduler>(expected: &str, start: fn() -> S) {
    let runs = std::env::var("BALLISTA_RUNS").map_or(RUNS, |runs| {
        runs.parse().expect("BALLISTA_RUNS should be a number")
    });
    let mut killed = 0;
    // On a fast machine, a query often ends before its first kill, so the test may need more runs.
    for run in 1..=3 * runs {
        let scheduler = start();
        assert_eq!(scheduler.executors(), Vec::<String>::new());
        let started_at = Instant::now();
        let query = scheduler.client().arg(QUERY).stdout(Stdio::piped()).spawn();
        let mut query = query.expect("the client should start");
        let (mut victims, max_kills) = (Vec::new(), 1 + random(4) as usize);
        while query
            .try_wait()
            .expect("failed to poll the client")
            .is_none()
        {
            if started_at.elapsed() > TIMEOUT {
                let _ = query.kill();
                panic!(
                    "run {run}: the query timed out after killing {victims:?}\n{}",
                    scheduler.logs()
                );
            }
            let mut candidates = scheduler.executors();
            candidates.retain(|executor| !victims.contains(executor));
            if victims.len() < max_kills && !candidates.is_empty() {
                let victim = candidates.swap_remove(random(candidates.len() as u64) as usize);
                victims.extend(scheduler.kill(&victim).then_some(victim));
            }
            sleep(Duration::from_millis(200 + random(2500)));
        }
        let rows = query
            .wait_with_output()
            .expect("failed to read the output")
            .stdout;
        let took = started_at.elapsed();
        let rows = String::from_utf8_lossy(&rows);
        assert_eq!(rows, expected, "{}", scheduler.logs());
        while !scheduler.executors().is_empty() {
            let in_time = started_at.elapsed() < TIMEOUT;
            assert!(
                in_time,
                "executors were not scaled down\n{}",
                scheduler.logs()
            );
            sleep(Duration::from_millis(500));
        }
        let (scaled_down, kills) = (started_at.elapsed(), victims.len() as u64);
        scheduler.shut_down();
        println!(
            "run {run}: {kills} killed, rows after {took:.1?}, scaled to zero after {scaled_down:.1?}"
        );
        killed += kills;
        if run >= runs && killed >= runs {
            return;
        }
    }
    panic!("only {killed} executors were killed in {} runs", 3 * runs);
}
