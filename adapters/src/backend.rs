//! Runs executors on any system that can start, stop and list jobs, such as a batch scheduler.
//!
//! Implement [`Backend`], and wrap it in a [`BackendCluster`]. The wrapper polls the back end, and
//! provides everything else that a [`Cluster`](evenkeel_port::Cluster) needs. `docs/library/backend.md` is the
//! guide, and `examples/slurm` a complete back end.
//!
//! ```
//! use evenkeel::backend::{Backend, BackendCluster, End, Error, Job, JobState, Launch};
//! use evenkeel::backend::{JobTemplate, Options, async_trait};
//! use evenkeel::{Event, Fleet, core::{input::Shutdown, output::Notice}};
//! use std::sync::{Arc, Mutex};
//!
//! /// A back end whose jobs exist only in memory, and run at once.
//! #[derive(Default)]
//! struct Toy(Mutex<Vec<Job>>);
//!
//! #[async_trait]
//! impl Backend for Toy {
//!     async fn start(&self, launch: &Launch) -> Result<String, Error> {
//!         let mut jobs = self.0.lock().unwrap();
//!         let id = jobs.len().to_string();
//!         jobs.push(Job::new(&id, &launch.tag, JobState::Running));
//!         Ok(id)
//!     }
//!
//!     async fn stop(&self, id: &str) -> Result<(), Error> {
//!         for job in self.0.lock().unwrap().iter_mut().filter(|job| job.id == id) {
//!             job.state = JobState::Ended(End::Canceled(None));
//!         }
//!         Ok(())
//!     }
//!
//!     async fn list(&self) -> Result<Vec<Job>, Error> {
//!         Ok(self.0.lock().unwrap().clone())
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread", start_paused = true)]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let state_dir = tempfile::tempdir()?;
//! let cluster = BackendCluster::open(Toy::default(), "demo", &state_dir, Options::default())?;
//! let mut fleet = Fleet::builder("demo")
//!     .group("workers", 1, JobTemplate::new(["worker", "--verbose"]).build()?)
//!     .start(Arc::new(cluster))?;
//! while !matches!(fleet.events.recv().await, Some(Event::Notice(Notice::Started { .. }))) {}
//! fleet.handle.shutdown(Shutdown::Delete)?;
//! fleet.finished().await?;
//! # Ok(())
//! # }
//! ```
//!
//! # What the wrapper handles
//! - It repeats or abandons an unclear start only once lists have shown that no job exists. That
//!   takes `call_timeout`, `list_lag`, and two lists that are `missing_timeout` apart.
//! - It records each start and each job in the state directory. A new driver acts only once all of
//!   them are listed or have proven to be gone.
//! - If two jobs exist for one executor, the driver that holds the lease stops one.
//! - It records each deleted job, and all drivers ignore that job until the system forgets it.
//! - It repeats a stop that fails or has no effect, and so does the next driver. A shutdown waits
//!   for the job, and names it in a warning. A failed stop is repeated after 5 seconds, doubling to
//!   a minute.
//! - It counts a stopped job toward `max_executors` until the job has ended.
//! - It serves all requests from one poll, and never lists more often than `min_poll_interval`
//!   allows.
//! - While all starts or stops are throttled, their rate falls to two calls per minute.
//! - After [`End::NoCapacity`], it treats the group's starts with that template as
//!   [`Error::no_capacity`] for 30 seconds, doubling to 5 minutes.
//! - It shows an error's message, updated at most every 30 seconds, until the operation works
//!   again. For starts and stops, that means a minute without errors.
//!
//! # Inexact reports
//! - A job that no list has shown yet counts as queued, so a list that lags for longer than a
//!   fallback's delay can select that fallback needlessly.
//! - If a job ends just before the fleet deletes it, the fleet reports its own reason for the
//!   deletion instead of the job's real end.
//! - If a job still runs a minute after its `stop_grace`, the fleet reports it as stuck, and a new
//!   driver reports it as `node_lost`.
//! - A job that is running at a poll can end a backoff, even if its run time later shows that it
//!   failed during startup.

pub use evenkeel_backend::{
    Backend, BackendCluster, End, Error, ErrorKind, Feature, Job, JobState, JobTemplate, Launch,
    Options, async_trait,
};
