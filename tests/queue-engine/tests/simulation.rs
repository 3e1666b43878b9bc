//! Runs the engine with the real Redis and SQLite in the simulation. `QUEUE_SEEDS` sets the number of seeds.

#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

#[path = "../../../adapters/tests/skip.rs"]
mod skip;

use evenkeel_testing::{Fault, Simulation};
use std::{
    env,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

const ENGINE: &str = env!("CARGO_BIN_EXE_queue-engine");
const WORKERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/workers");
/// About the time that the engine takes without faults.
const FAULT_PERIOD: Duration = Duration::from_secs(20);
/// Redis would start a child process for a snapshot, or to rewrite its log.
const REDIS: [&str; 12] = [
    "--save",
    "",
    "--appendonly",
    "yes",
    "--appendfsync",
    "always",
    "--protected-mode",
    "no",
    "--hz",
    "1",
    "--loglevel",
    "warning",
];

/// Each planted bug, with the fault that reveals it soonest, and a part of the failure's message.
const BUGS: [(&str, Fault, &str); 6] = [
    ("accepts-truncation", Fault::WorkerCrash, "output differs"),
    (
        "no-read-timeout",
        Fault::DriverMachineLoss,
        "was not registered",
    ),
    ("no-reconnect", Fault::ConnectionReset, "did not finish"),
    ("no-fsync", Fault::DriverMachineLoss, "output differs"),
    ("ignores-full-disk", Fault::DiskFull, "output differs"),
    ("ignores-drain", Fault::Eviction, "which is draining"),
];

fn seeds() -> u64 {
    env::var("QUEUE_SEEDS").map_or(8, |it| it.parse().unwrap())
}

/// Finds a program, or reports the test as skipped. A version manager's shim would be a shell script.
fn find(name: &str) -> Option<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    let directories = ["/usr/bin".into()]
        .into_iter()
        .chain(env::split_paths(&path));
    let program = directories.map(|it| it.join(name)).find(|it| it.is_file());
    if program.is_none() {
        skip::skip(&format!("{name} is not installed"));
    }
    program
}

fn simulation(worker: &Path, args: &[&str]) -> Option<Simulation> {
    // The command stands for its library.
    find("sqlite3")?;
    let command = ["driver", worker.to_str().unwrap()].into_iter();
    let simulation = Simulation::new()
        .driver_program(ENGINE, command.chain(args.iter().copied()))
        .service("engine")
        .service_program("redis", find("redis-server")?, REDIS)
        .image("worker:1", worker)
        .fault_period(FAULT_PERIOD)
        .expect_output("9 tasks sum to 270.0\n");
    Some(simulation)
}

fn in_rust(bug: &str) -> Option<Simulation> {
    simulation(Path::new(ENGINE), &["worker", bug])
}

#[test]
fn results_are_right_under_faults() {
    let Some(simulation) = in_rust("") else {
        return;
    };
    let summary = simulation.sometimes("repeating task").check(0..seeds());
    println!("{summary}");
    let kinds = Fault::ALL
        .iter()
        .chain(&[Fault::DiskFull, Fault::ServiceOutage]);
    let missing = Vec::from_iter(kinds.filter(|it| summary.injected(**it) == 0));
    assert!(seeds() < 100 || missing.is_empty(), "{missing:?}");
}

#[test]
fn each_bug_is_found_by_its_fault() {
    for (bug, fault, message) in BUGS {
        let Some(simulation) = in_rust(bug) else {
            return;
        };
        let simulation = simulation
            .faults([fault])
            .time_limit(Duration::from_secs(300));
        let failure = simulation.try_check(0..30).expect_err(bug);
        assert!(failure.message().contains(message), "{bug}: {failure}");
    }
}

#[test]
#[ignore = "takes minutes"]
fn each_bug_is_found_among_all_faults() {
    for (bug, _, message) in BUGS {
        let Some(simulation) = in_rust(bug) else {
            return;
        };
        let failure = simulation.try_check(0..300).expect_err(bug);
        println!(
            "{bug}: seed {}\n{}",
            failure.seed(),
            failure.faults().join("\n")
        );
        assert!(failure.message().contains(message), "{bug}: {failure}");
    }
}

/// Returns the events of a seed with all its faults, from a new start of the first test.
fn replay(seed: u64) -> String {
    let faults = Vec::from_iter((0..500).map(|index| index.to_string())).join(",");
    let token = format!("{seed}:{}:{faults}", FAULT_PERIOD.as_millis());
    let mut test = Command::new(env::current_exe().unwrap());
    test.args(["results_are_right_under_faults", "--nocapture"]);
    let output = test
        .env("EVENKEEL_REPLAY", token)
        .env_remove("QUEUE_SEEDS")
        .output()
        .unwrap();
    let events = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{events}");
    events
}

#[test]
#[ignore = "takes minutes"]
fn each_seed_repeats_in_a_new_process() {
    for seed in (0..seeds()).filter(|_| in_rust("").is_some()) {
        let events = replay(seed);
        assert!(events.contains("all system calls has the hash"), "{events}");
        assert_eq!(events, replay(seed));
    }
}

/// Runs a worker of another language under the faults of its pod and of its connection.
fn check_worker(program: &Path, args: &[&str]) {
    if let Some(simulation) = simulation(program, args) {
        simulation
            .inject(Duration::from_secs(10), Fault::ConnectionReset)
            .inject(Duration::from_secs(13), Fault::Eviction)
            .sometimes("connecting again")
            .sometimes("stopping at SIGTERM")
            .check(0..seeds().div_ceil(8));
    }
}

#[test]
fn python_worker_runs() {
    if let Some(python) = find("python3") {
        check_worker(&python, &[&format!("{WORKERS}/worker.py")]);
    }
}

#[test]
fn node_worker_runs() {
    if let Some(node) = find("node") {
        check_worker(&node, &[&format!("{WORKERS}/worker.js")]);
    }
}

#[test]
fn go_worker_runs() {
    let Some(go) = find("go") else { return };
    let program = Path::new(env!("CARGO_TARGET_TMPDIR")).join("go-worker");
    let mut build = Command::new(go);
    build
        .args(["build", "-o"])
        .arg(&program)
        .arg(format!("{WORKERS}/worker.go"));
    assert!(build.env("CGO_ENABLED", "0").status().unwrap().success());
    check_worker(&program, &[]);
}
