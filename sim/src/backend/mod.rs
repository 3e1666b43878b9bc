//! Simulates a fleet on a back end: the production runtime and the production
//! [`BackendCluster`](evenkeel::backend::BackendCluster), on a batch scheduler or a cloud with faults.
//!
//! Both are async, so a run uses a single-threaded tokio runtime with a virtual clock. A seed
//! always produces the same run. The usual [invariants](crate::invariants) are checked against the
//! scheduler's actual jobs, and B1 to B9 (`checks`) cover the wrapper itself.
//!
//! Each seed chooses the polling intervals, the back end's features, and how long ended jobs stay
//! listed. Calls are refused, lost, late, repeated or slow. Jobs fail, are canceled and are
//! forgotten, and drivers crash or overlap.
//!
//! [`Plan::on_cloud`] runs on a simulated cloud, with EC2's documented rate limits and a lag of up to
//! five minutes. Its lists show each job at a random time within the lag, and are sometimes empty,
//! partial or slower than the timeouts. Other clients use up the rate limits, capacity runs out,
//! nodes fall silent and return, and jobs go back to the queue. The cloud has only the faults that
//! its options declare, so the guarantees must hold.
//!
//! Because of the wrapper's limits, these checks differ:
//!
//! - An executor's duplicate jobs count once toward the limits (S1, S8). B6 requires that they are
//!   stopped, and B7 that the cloud has none.
//! - A forgotten job may be reported as a failure (S7). So may another client's cancellation that
//!   the scheduler lists as an exit.
//! - S4 does not check a job's state when its stop arrives. B3 does, for a queued job and a back
//!   end with `stop_if_queued`.
//! - S9 (owners) and the invariants of unsupported features have nothing to check. There is no
//!   comparison with a fault-free run (L5).
//!
//! `tests/conformance/tests/backend` tests each safeguard against the fault that it exists for.

mod case;
mod checks;
mod client;
mod cloud;
mod host;
mod limits;
mod lists;
mod monitor;
mod plan;
mod scheduler;
mod simulation;
mod truth;

pub use plan::Plan;
