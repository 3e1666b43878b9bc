//! Computes how many executors an engine's tasks need, for engines without their own scaling
//! policy.
//!
//! Sample your task counts periodically, for example once a second, and pass them to
//! [`follow`](Autoscaler::follow).
//!
//! ```
//! use evenkeel::{Autoscaler, Event, Fleet, Load, Needed, Notice, PodTemplate};
//! use std::time::Duration;
//!
//! # #[tokio::main(flavor = "current_thread", start_paused = true)]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let world = evenkeel::fake::World::new(Default::default());
//! # let cluster = std::sync::Arc::new(evenkeel::FakeCluster::new(world, "demo"));
//! let mut fleet = Fleet::builder("demo")
//!     .group("workers", 0, PodTemplate::from_image("worker:1")?)
//!     .scale_down_idle(Duration::from_secs(10))
//!     .start(cluster)?;
//! // Each executor runs 4 tasks at a time. The target falls a minute after the load.
//! let mut autoscaler = Autoscaler::new(4).at_most(50).idle(Duration::from_secs(60));
//! for (waiting, executors) in [(20, 5), (0, 0)] {
//!     for _ in 0..120 {
//!         while let Some(event) = fleet.events.try_recv() {
//!             if let Event::Notice(Notice::Started { executor, .. }) = event {
//!                 fleet.handle.registered(executor)?;
//!             }
//!         }
//!         let load = Load { waiting, ..Load::default() };
//!         let needed = Needed::new(); // the executors that have tasks or data
//!         autoscaler.follow(&fleet.handle, "workers", load, &needed).await?;
//!         tokio::time::sleep(Duration::from_secs(1)).await;
//!     }
//!     assert_eq!(fleet.handle.fleet_status().await.groups["workers"].ready, executors);
//! }
//! # Ok(())
//! # }
//! ```

pub use evenkeel_runtime::autoscale::{Autoscaler, Load, Needed};
