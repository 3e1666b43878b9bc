//! Simulates a Fleet: the production controller with the operator's decisions about probes, pod
//! records and tokens, on pods with several containers and programs.
//!
//! Four invariants use what really runs in the pods:
//!
//! - **W1**: no pod is deleted while a program in it has a task, unless `busy_timeout` has passed
//!   or the program finishes its tasks on SIGTERM.
//! - **W2**: once requests succeed again, every unwanted pod without a task goes within a bound.
//!   Crash loops and hung releases are not healed for that.
//! - **W3**: while requests succeed, a chosen worker that finishes its tasks on SIGTERM gets that
//!   signal within a bound, however busy it is.
//! - **W4**: once requests succeed again, every evicted pod without a task goes within a bound. A
//!   dry run removes none.
//!
//! Each seed chooses probed or reporting workers, one or two worker containers or a pool of
//! processes, their slots, a sidecar or a proxy, a restart policy, and which releases are drained
//! by SIGTERM. Containers crash, nodes reboot and exchange their pods' addresses, watches stall,
//! writes fail, are slow or take effect twice, and the operator restarts.
//!
//! The simulation leaves out what the operator cannot distinguish from a task: a worker that hangs
//! after it has answered, a process of a pool that is killed alone, and a release that hangs with
//! an open port while its pod is Ready or its sidecar is down. Its proxies cause none of the cases
//! that need the annotation `main-container`. Its kubelets report each change at once.

mod evictions;
mod faults;
mod instance;
mod plan;
mod pod;
mod program;
mod simulation;

use crate::invariants::Violation;
use std::collections::BTreeMap;

/// The result of one seed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RunResult {
    /// The first violation of an invariant, if any.
    pub violation: Option<Violation>,
    /// How often each kind of fault and of outcome occurred.
    pub counts: BTreeMap<&'static str, u64>,
    /// The plan, and every fault, message and write. Empty unless requested.
    pub timeline: Vec<String>,
}

/// Generates a Fleet and its faults from `seed`, and runs them.
#[must_use]
pub fn run(seed: u64, with_timeline: bool) -> RunResult {
    let mut simulation = simulation::Simulation::new(seed, with_timeline);
    // A separate generator leaves the other choices of a seed as they are in `run_basic`.
    simulation.plan.vary(&mut fastrand::Rng::with_seed(!seed));
    simulation.run()
}

/// Like [`run`], with node drains whose evictions the webhook answers. In even seeds, another client
/// also deletes pods while copies of their creates are in flight.
#[must_use]
pub fn run_with_evictions(seed: u64, with_timeline: bool) -> RunResult {
    let mut simulation = simulation::Simulation::new(seed, with_timeline);
    simulation.plan.vary(&mut fastrand::Rng::with_seed(!seed));
    simulation.evictions = Some(evictions::Evictions::default());
    simulation.has_late_copies = seed.is_multiple_of(2);
    simulation.run()
}

/// Like [`run`], with workers that have one slot and no proxy, and that SIGTERM interrupts.
#[must_use]
pub fn run_basic(seed: u64) -> RunResult {
    simulation::Simulation::new(seed, false).run()
}
