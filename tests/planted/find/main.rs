//! Checks that the tests detect each planted bug, using the scenarios, exhaustive exploration of
//! small worlds, and the random search. This is only useful in the source copy that `planted`
//! creates, because the bugs exist nowhere else.

mod runtime;
mod scenarios;
mod search;

mod worlds;

use clap::Parser;
use evenkeel_planted::{
    args::Args,
    bugs::{self, Bug},
};
use search::Search;
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    path::Path,
    process::ExitCode,
    sync::atomic::{AtomicUsize, Ordering},
    thread,
    time::Instant,
};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

fn main() -> ExitCode {
    match run(&Args::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(reason) => {
            eprintln!("planted: {reason}");
            ExitCode::from(2)
        }
    }
}

/// Returns whether all selected bugs were detected.
fn run(args: &Args) -> Result<bool, String> {
    let all = bugs::all(Path::new(ROOT))?;
    let chosen = args.choose(&all)?;
    let search = Search {
        limit: args.search.then_some(args.most),
    };
    let tasks = chosen.iter().flat_map(|bug| {
        let finders = bug.spec.found_by.iter();
        finders.map(move |finder| (*bug, &**finder))
    });
    // These use all threads and enable their bug globally, so they run separately.
    let (global, others): (Vec<_>, Vec<_>) =
        tasks.partition(|(_, finder)| matches!(*finder, "explore" | "runtime" | "kube"));
    let jobs = args
        .jobs
        .unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from));
    // Silence panic messages: a planted bug may panic in any of thousands of simulation runs.
    let hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(|_| {}));
    let missed: usize = global
        .iter()
        .map(|(bug, finder)| {
            run_finder(bug, finder, || match *finder {
                "runtime" => runtime::find(bug, |cluster| cluster, jobs),
                "kube" => runtime::find(bug, evenkeel_kube_search::connect, jobs),
                _ => worlds::find(bug, jobs),
            })
        })
        .sum();
    let (next, missed_total) = (AtomicUsize::new(0), AtomicUsize::new(missed));
    thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(|| {
                while let Some((bug, finder)) = others.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let missed = run_finder(bug, finder, || match *finder {
                        "scenarios" => scenarios::find(bug),
                        finder => search.find(bug, finder),
                    });
                    missed_total.fetch_add(missed, Ordering::Relaxed);
                }
            });
        }
    });
    std::panic::set_hook(hook);
    let missed = missed_total.into_inner();
    println!(
        "{} planted bugs, {missed} not found by their expected tests",
        chosen.len()
    );
    Ok(missed == 0)
}

/// Runs one detector on a bug and prints the result. Returns 1 if the bug was not found, and 0
/// otherwise.
fn run_finder(bug: &Bug, finder: &str, find: impl FnOnce() -> Result<String, String>) -> usize {
    let start = Instant::now();
    let found = catch_unwind(AssertUnwindSafe(find)).unwrap_or_else(|_| Err("a panic".to_owned()));
    let took = start.elapsed().as_secs_f64();
    let (summary, missed) = match &found {
        Ok(description) => (description.clone(), 0),
        Err(reason) => (format!("NOT FOUND: {reason}"), 1),
    };
    println!("{:<24} {finder:<9} {took:>6.2} s  {summary}", bug.name);
    missed
}
