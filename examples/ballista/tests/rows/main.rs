//! Executors come for a query and go after it, and the rows are right, whoever is killed meanwhile.
//!
//! `cargo test` has them as processes. As pods, once that is built: `../../tests/node/up.sh -n 2
//! cargo test -- --ignored`.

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
/// How often all of it is done; `BALLISTA_RUNS` says another number.
const RUNS: u64 = 10;
/// TPC-H's query 13, how many customers have how many orders: several stages, and soon done.
const QUERY: &str = "
    select orders, count(*) as customers
    from (
        select c_custkey, count(o_orderkey) as orders
        from customer left join orders
        on o_custkey = c_custkey and o_comment not like '%special%requests%'
        group by c_custkey
    )
    group by orders
    order by customers desc, orders desc";
/// What nothing here takes.
const PATIENCE: Duration = Duration::from_secs(300);

/// A scheduler that listens, and its executors.
trait Scheduler {
    /// The client, which takes the query as its last argument.
    fn client(&self) -> Command;
    /// The executors that are there, in any state.
    fn executors(&self) -> Vec<String>;
    /// Whether it ran, and is killed.
    fn kill(&self, executor: &str) -> bool;
    /// What it has written so far.
    fn told(&self) -> String;
    /// Ends it. Nothing must have gone wrong with it.
    fn end(self);
}

#[test]
fn the_rows_are_right_though_processes_are_killed() {
    let expected = rows_without_executors();
    rows_are_right(&expected, processes::Process::start);
}

#[test]
#[ignore = "needs the cluster of tests/node/up.sh"]
fn the_rows_are_right_though_pods_are_killed() {
    let expected = rows_without_executors();
    pods::prepare();
    rows_are_right(&expected, pods::Deployment::start);
}

/// Where the tables are.
fn folder() -> &'static Path {
    Path::new(env!("CARGO_TARGET_TMPDIR"))
}

fn program() -> Command {
    let mut program = Command::new(PROGRAM);
    program.arg("--folder").arg(folder());
    program
}

fn random(below: u64) -> u64 {
    RandomState::new().hash_one(0) % below
}

/// This makes the tables, too.
fn rows_without_executors() -> String {
    let here = program().args(["query", "--here", QUERY]).output();
    let rows = String::from_utf8(here.expect("it runs").stdout).expect("text");
    // Below the names, and above the frame, that is what customers have who have ordered nothing.
    assert!(rows.contains("| 0      | 5"), "{rows}");
    rows
}

fn rows_are_right<S: Scheduler>(expected: &str, start: fn() -> S) {
    let runs = std::env::var("BALLISTA_RUNS").map_or(RUNS, |runs| runs.parse().expect("a number"));
    let mut killed = 0;
    for run in 1..=runs {
        let scheduler = start();
        assert_eq!(scheduler.executors(), Vec::<String>::new());
        let began = Instant::now();
        let query = scheduler.client().arg(QUERY).stdout(Stdio::piped()).spawn();
        let mut query = query.expect("it starts");
        let (mut struck, most) = (Vec::new(), 1 + random(4) as usize);
        while query.try_wait().expect("it is ours").is_none() {
            if began.elapsed() > PATIENCE {
                let _ = query.kill();
                panic!(
                    "run {run}: no rows without {struck:?}\n{}",
                    scheduler.told()
                );
            }
            let mut there = scheduler.executors();
            there.retain(|executor| !struck.contains(executor));
            if struck.len() < most && !there.is_empty() {
                let one = there.swap_remove(random(there.len() as u64) as usize);
                struck.extend(scheduler.kill(&one).then_some(one));
            }
            sleep(Duration::from_millis(200 + random(2500)));
        }
        let rows = query.wait_with_output().expect("it has ended").stdout;
        let took = began.elapsed();
        let rows = String::from_utf8_lossy(&rows);
        assert_eq!(rows, expected, "{}", scheduler.told());
        while !scheduler.executors().is_empty() {
            let in_time = began.elapsed() < PATIENCE;
            assert!(in_time, "some executors stay\n{}", scheduler.told());
            sleep(Duration::from_millis(500));
        }
        let (gone, struck) = (began.elapsed(), struck.len() as u64);
        scheduler.end();
        println!("run {run}: {struck} killed, rows after {took:.1?}, nobody left after {gone:.1?}");
        killed += struck;
    }
    assert!(killed >= runs, "only {killed} were killed in {runs} runs");
}
