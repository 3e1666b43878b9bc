//! The built `evenkeel` command as a child process, and what is seen of it from outside: by its exit status and its
//! lines, by a watch of ours, and by the API server's audit log; never by its own counts alone.

mod cases;
mod command;
mod counts;
mod env;
mod link;
mod managed;
mod observer;
mod proxy;

pub use cases::{Case, run};
pub use command::{Child, Command, Line, Output, binary, cargo_build};
pub use counts::{
    CreateRequest, created, creates, duplicates, elapsed_seconds, names, per_second,
    reads_until_leased,
};
pub use env::{Fleet, TestEnv, USER, permissions};
pub use link::{Fault, Link};
pub use managed::{ManagedFleet, RECOVERY_TIMEOUT, lost};
pub use observer::PodObserver;
pub use proxy::{Moment, Proxy, Trap, Write};

use std::time::{Duration, Instant};

/// Waits until it is so.
///
/// # Panics
/// It is not so in time.
pub async fn wait_until(what: &str, timeout: Duration, mut check: impl AsyncFnMut() -> bool) {
    let deadline = Instant::now() + timeout;
    while !check().await {
        assert!(Instant::now() < deadline, "waited {timeout:?} until {what}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}
