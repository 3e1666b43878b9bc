//! Runs the built `evenkeel` binary as a child process and observes it from outside: through its
//! exit status and output, an independent pod watch, and the API server's audit log. Tests never
//! rely on the binary's own counters alone.

mod cases;
mod command;
mod counts;
mod env;
mod managed;
mod observer;
mod proxy;

pub use cases::{Case, run, run_locked_down};
pub use command::{Child, Command, Line, Output, binary, cargo_build};
pub use counts::{
    CreateRequest, created, creates, duplicates, elapsed_seconds, names, per_second,
    reads_until_leased,
};
pub use env::{Fleet, TestEnv, USER, permissions};
pub use managed::{ManagedFleet, RECOVERY_TIMEOUT, lost};
pub use observer::PodObserver;
pub use proxy::{Fault, Moment, Proxy, Trap, Write};

use std::time::{Duration, Instant};

/// Polls until `check` returns true.
///
/// # Panics
/// Panics on timeout.
pub async fn wait_until(what: &str, timeout: Duration, mut check: impl AsyncFnMut() -> bool) {
    let deadline = Instant::now() + timeout;
    while !check().await {
        assert!(
            Instant::now() < deadline,
            "timed out after {timeout:?} waiting until {what}"
        );
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
