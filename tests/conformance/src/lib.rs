//! Test material that runs both with and without a real cluster: the cases for
//! [back ends](backend) and for [cluster adapters](conformance), and pod traces recorded from a
//! real kubelet.
//!
//! These are test utilities, so they panic on failure, with enough context to diagnose it.

pub mod backend;
pub mod conformance;
pub mod traces;

use std::path::Path;

/// Returns the workspace's root directory.
///
/// # Panics
/// Never panics in practice: this crate is two levels below the root.
#[must_use]
pub fn workspace() -> &'static Path {
    let crate_dir = Path::new(env!("CARGO_MANIFEST_DIR"));
    crate_dir
        .ancestors()
        .nth(2)
        .expect("the tests are in the workspace")
}
