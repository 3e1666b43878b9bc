//! Searches for bugs in Evenkeel's own runtime. `RUNTIME_SEEDS=0..10000` selects the seeds.
//!
//! Each seed chooses a config and an order of steps: saving a target, following the autoscaler,
//! reporting a failed executor, and handing the Lease to a second controller. It ends with a
//! shutdown or by dropping the fleet. The safety invariants and O1 are checked after every step.
//! The engine asserts the rest, and must finish within the time limit.

mod engine;

#[test]
fn runtime_breaks_no_invariant() {
    engine::search("RUNTIME_SEEDS", |cluster| cluster);
}
