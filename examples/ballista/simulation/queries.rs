//! Runs SQL queries on the example's unchanged executable under faults, and checks their rows.
//! `BALLISTA_SEEDS=5..10` selects the seeds.

#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]

use evenkeel_testing::{Fault, Simulation};
use std::{env, ops::Range, process::Command, thread, time::Duration};

const PROGRAM: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../target/debug/ballista-evenkeel"
);
const FOLDER: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/ballista-tables");
const TABLES: [&str; 4] = ["--folder", FOLDER, "--scale", "0.001"];
const QUERIES: [&str; 2] = [
    include_str!("../tests/customers.sql"),
    // This query leaves a part of its result on each executor. Its rows are equal, because they have no order.
    "select count(*) > 0 as has_orders from orders group by o_custkey % 12",
];
/// This query spends most of its time on two shuffles.
const SHUFFLES: &str = "
    select count(*), sum(total) from (
        select text, sum(n) as total from (
            select md5(c_name || n_name) as text, n_regionkey, count(*) as n
            from customer cross join nation group by 1, 2
        ) group by text
    )";
/// About the time that the queries take without faults.
const FAULT_PERIOD: Duration = Duration::from_secs(20);

/// Runs a query in one process, which also generates the tables.
fn rows_without_executors(query: &str) -> String {
    let mut command = Command::new(PROGRAM);
    let output = command
        .args(TABLES)
        .args(["query", "--here", query])
        .output();
    let output = output.expect("the example is built");
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn seeds() -> Range<u64> {
    let seeds = env::var("BALLISTA_SEEDS").unwrap_or("0..100".to_owned());
    let (start, end) = seeds.split_once("..").expect("a range");
    start.parse().unwrap()..end.parse().unwrap()
}

fn check(simulation: Simulation, queries: &[&str]) {
    let args = [
        "--address",
        "$(POD_IP):50050",
        "scheduler",
        "--image",
        "ballista:1",
    ];
    let args = TABLES.into_iter().chain(args).map(String::from);
    let options = queries.iter().map(|query| format!("--query={query}"));
    let rows = queries.iter().map(|query| rows_without_executors(query));
    let summary = simulation
        .driver_program(PROGRAM, args.chain(options))
        .image("ballista:1", PROGRAM)
        .processing_speed(30_000)
        .fault_period(FAULT_PERIOD)
        .expect_output(String::from_iter(rows))
        .sometimes("it had running tasks")
        .sometimes("it had the shuffle files")
        .check(seeds());
    println!("{summary}");
}

#[test]
#[ignore = "needs `cargo build` in examples/ballista"]
fn rows_are_correct_under_faults() {
    // The README describes how a full disk fails a query.
    check(Simulation::new().without(Fault::DiskFull), &QUERIES);
}

/// Among all kinds of faults, few hit a stage that reads shuffle files.
#[test]
#[ignore = "needs `cargo build` in examples/ballista"]
fn rows_are_correct_when_shuffles_are_lost() {
    let faults = [Fault::WorkerCrash, Fault::Eviction, Fault::NodeLoss];
    check(Simulation::new().faults(faults), &[SHUFFLES]);
}

/// Returns the events of a seed with all its faults, from a new start of the first test.
fn replay(seed: u64) -> String {
    let faults = Vec::from_iter((0..500).map(|index| index.to_string())).join(",");
    let token = format!("{seed}:{}:{faults}", FAULT_PERIOD.as_millis());
    let mut test = Command::new(env::current_exe().unwrap());
    test.args(["rows_are_correct_under_faults", "--ignored", "--nocapture"]);
    let output = test.env("EVENKEEL_REPLAY", token).output().unwrap();
    let events = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{events}");
    events
}

#[test]
#[ignore = "needs `cargo build` in examples/ballista"]
fn each_seed_repeats_in_a_new_process() {
    for seed in seeds() {
        let second = thread::spawn(move || replay(seed));
        let events = replay(seed);
        assert!(events.contains("all system calls has the hash"), "{events}");
        assert_eq!(events, second.join().unwrap());
    }
}
