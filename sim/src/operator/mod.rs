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

mod case;
mod evictions;
mod faults;
mod instance;
mod plan;
mod pod;
mod program;
mod simulation;

pub use case::TestCase;

pub(crate) use crate::search::RunSummary as RunResult;

/// Runs a seed with workers that have one slot and no proxy, and that SIGTERM interrupts.
#[must_use]
pub fn run_basic(seed: u64) -> RunResult {
    simulation::Simulation::new(seed, false).run()
}
