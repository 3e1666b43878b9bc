//! What needs no cluster to be tried, and is tried on one as well: the cases that every cluster adapter passes, and the lives of
//! pods as a real kubelet wrote them.
//!
//! These are tests' tools: what goes wrong in them panics, with what is needed to see why.

pub mod conformance;
pub mod traces;

use std::path::Path;

/// The workspace's folder.
///
/// # Panics
/// Never: this crate is two folders below it.
#[must_use]
pub fn workspace() -> &'static Path {
    let crate_dir = Path::new(env!("CARGO_MANIFEST_DIR"));
    crate_dir
        .ancestors()
        .nth(2)
        .expect("the tests are in the workspace")
}
