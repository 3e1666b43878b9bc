//! Searches for bugs in Evenkeel's own runtime. `RUNTIME_SEEDS=0..10000` selects the seeds.
//!
//! Each seed chooses a config and an order of steps: saving a target, following the autoscaler,
//! reporting a failed executor, and handing the Lease to a second controller. It ends with a
//! shutdown or by dropping the fleet. The safety invariants and O1 are checked after every step.
//! The engine asserts the rest, and must finish within the time limit.

mod engine;

use evenkeel_testing::{Fault, Simulation};
use std::env;

#[test]
fn runtime_breaks_no_invariant() {
    let seeds = env::var("RUNTIME_SEEDS").unwrap_or_else(|_| "0..6".to_owned());
    let (start, end) = seeds.split_once("..").expect("a range such as 0..100");
    let seeds = start.parse().unwrap()..end.parse().unwrap();
    let [first, summary] = engine::check(Simulation::new(), seeds).unwrap();
    println!("{first:?}");
    println!("{summary:?}");
    if summary.seeds() >= 100 {
        assert!(Fault::ALL.iter().all(|fault| summary.injected(*fault) > 0));
    }
}
