//! The operator's decisions about single workers and about Deployments, as functions of the current
//! [`Snapshot`] and objects. The operator executes them, and the simulator drives those about
//! workers together with a controller.
//!
//! The types here remember only requests in flight and how long something has lasted, so an
//! operator can restart at any time. Their times are on one clock, which need not be the
//! controller's.
//!
//! This module serves the operator and the simulator, and is not a stable API.
//!
//! [`Snapshot`]: crate::Snapshot

pub mod evictions;
pub mod gates;
pub mod marks;
pub mod probes;
pub mod references;
pub mod retention;
pub mod sigterm;
pub mod takeover;
pub mod tokens;
