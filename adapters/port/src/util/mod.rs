//! Helpers for the crates on both sides of the port.

#[cfg(feature = "encoding")]
pub mod encoding;
pub mod host;
pub mod proc_stat;

use crate::{Cluster, Inspect, Simulated};
use jiff::Timestamp;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks `mutex`, even if it is poisoned. Its value must stay consistent if a holder panics.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns a cluster's [`Inspect`] capability, or one that reports nothing.
pub fn inspect(cluster: &dyn Cluster) -> &dyn Inspect {
    cluster.inspect().unwrap_or(&())
}

/// Returns the time for the timestamps that a fleet on `cluster` stores.
pub fn wall_clock(cluster: &dyn Cluster) -> Timestamp {
    cluster
        .simulated()
        .map_or_else(Timestamp::now, Simulated::wall_clock)
}
