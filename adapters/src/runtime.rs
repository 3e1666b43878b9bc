//! The runtime: an async task that executes the outputs of a
//! [`Controller`](evenkeel_core::Controller) and feeds the results back to it.
//!
//! A typical engine handles events like this:
//!
//! ```
//! use evenkeel::{Event, Notice, Running};
//!
//! async fn serve(mut fleet: Running) -> Result<(), Box<dyn std::error::Error>> {
//!     while let Some(event) = fleet.events.recv().await {
//!         match event {
//!             // The pod is running. Once the executor connects, call `fleet.handle.registered(executor)`.
//!             Event::Notice(Notice::Started { .. }) => {}
//!             // Stop assigning work to the executor. Once its current work is done, call `drained`.
//!             Event::Notice(Notice::Drain { executor, .. }) => fleet.handle.drained(executor)?,
//!             // The executor connected too late and is being deleted. Reject its connection.
//!             Event::Notice(Notice::Refuse { .. }) => {}
//!             // The executor is gone. It is replaced automatically, but the engine must retry its work.
//!             Event::Notice(Notice::Lost { executor, cause, .. }) => println!("{executor}: {cause}"),
//!             // Too many failures: no new executors are created. Continue as is, `resume`, or shut down.
//!             Event::Notice(Notice::Halted) => {}
//!             // Other events are informational. `event.diagnostic()` identifies a warning.
//!             _ => {}
//!         }
//!     }
//!     Ok(fleet.finished().await?)
//! }
//! ```
//!
//! Configure a fleet with [`Fleet::builder`](crate::Fleet::builder) and start it on a cluster with
//! [`FleetBuilder::start`](crate::FleetBuilder::start). Then send changes ([`Handle::scale`](crate::Handle::scale)) and reports through the handle,
//! and read [`Running::events`](crate::Running::events) until [`Running::finished`](crate::Running::finished) returns.
//!
//! A [`Diagnostic`](crate::Diagnostic) reports a condition that an operator should know about:
//!
//! ```
//! use evenkeel::{Diagnostic, Event};
//!
//! fn is_out_of_budget(event: &Event) -> bool {
//!     matches!(event.diagnostic(), Some(Diagnostic::BudgetExhausted { .. }))
//! }
//! ```
//!
//! The runtime guarantees the following:
//!
//! - Each action starts as soon as the controller emits it, never after its `not_after` time, and
//!   gets exactly one result.
//! - The runtime does not queue actions or make scaling decisions.
//! - Notices are buffered without limit if the engine reads them slowly.
//! - A panic in the controller or an adapter makes [`Running::finished`](crate::Running::finished) return an error.
//!
//! The runtime's `tracing` targets start with `evenkeel::runtime`.

pub use evenkeel_runtime::{
    Budget, Flight, GroupError, Identity, Operation, ReasonSummary, ReplayError, Replayed, Sink,
    is_record, replay,
};
