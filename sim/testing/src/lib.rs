//! Tests an async engine, unchanged, against the faults of a simulated Kubernetes cluster.
//!
//! A [`Simulation`] runs your driver and a worker for each pod in virtual time. Each seed injects
//! other [faults](Fault). When a run fails, the test panics with a [report](Failure) that names the
//! fewest faults that still cause the failure, and the command that replays them.
//!
//! ```
//! use evenkeel::{Cluster, Event, Fleet, Notice, PodTemplate, Shutdown};
//! use evenkeel_testing::{Fault, Simulation};
//! use std::{error::Error, sync::Arc};
//!
//! /// Waits for one worker, and shuts the fleet down.
//! async fn engine(cluster: Arc<dyn Cluster>) -> Result<(), Box<dyn Error>> {
//!     let mut fleet = Fleet::builder(cluster.fleet())
//!         .group("workers", 1, PodTemplate::from_image("worker:1")?)
//!         .start(cluster)?;
//!     while let Some(event) = fleet.events.recv().await {
//!         if let Event::Notice(Notice::Started { .. }) = event {
//!             fleet.handle.shutdown(Shutdown::Delete)?;
//!             break;
//!         }
//!     }
//!     Ok(fleet.finished().await?)
//! }
//!
//! Simulation::new()
//!     .driver(engine)
//!     .worker(|pod| async move { pod.terminated().await })
//!     .faults([Fault::Eviction, Fault::LostResponse])
//!     .check(0..10);
//! ```
//!
//! # Processes
//! The driver and each worker have their own single-threaded tokio runtime, so a crash also ends the
//! tasks that they have spawned. Their destructors still run, which closes their channels. A worker that
//! hangs, is cut off or has lost its node closes nothing.
//!
//! - The runtimes have no I/O. Connect the processes with channels that you keep in [`shared()`], or
//!   with the simulated TCP of the feature `turmoil`.
//! - Each process has its own clock, as on separate machines. Don't send an `Instant` to another one.
//! - Timers are exact. A message from another process arrives after at most
//!   [`max_latency`](Simulation::max_latency).
//!
//! With the feature `programs`, the driver and the workers can instead be unmodified executables, with
//! threads, TCP and files: see `Simulation::driver_program`.
//!
//! `docs/library/engine-testing.md` in the repository is the manual.

mod checks;
mod cluster;
mod drains;
mod duties;
mod expect;
mod failure;
mod fault;
mod hosts;
mod inject;
mod outcome;
mod panics;
mod pod;
#[cfg(programs)]
mod programs;
mod record;
mod regressions;
mod replay;
mod run;
mod runner;
mod search;
mod shared;
mod simulation;
mod state;
mod summary;
mod trace;
#[cfg(feature = "turmoil")]
pub mod turmoil;
mod workers;

pub use cluster::cluster_for;
#[cfg(feature = "link")]
pub use cluster::link::Link;
pub use expect::reached;
pub use failure::Failure;
pub use fault::Fault;
pub use outcome::Outcome;
pub use pod::Pod;
pub use shared::{seed, shared};
pub use simulation::Simulation;
pub use summary::Summary;
