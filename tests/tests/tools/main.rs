//! Tests of the test utilities.

mod link;
#[cfg(target_os = "linux")]
mod usage;
