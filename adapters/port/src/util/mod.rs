//! Helpers for the crates on both sides of the port.

#[cfg(feature = "encoding")]
pub mod encoding;
pub mod host;
pub mod proc_stat;

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks `mutex`, even if it is poisoned. Its value must stay consistent if a holder panics.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
