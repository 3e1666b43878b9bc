//! The Tokio runtime for running a fleet and for requests to a cluster.

use std::io;
use tokio::runtime::{Builder, Runtime};

/// Builds a runtime with one worker thread. One is enough for tens of thousands of executors, and
/// each further thread would get its own heap.
pub fn runtime() -> io::Result<Runtime> {
    let mut runtime = Builder::new_multi_thread();
    runtime.worker_threads(1).enable_all().build()
}
