//! The default values of all settings.
//!
//! Modify the fields you need, and pass the result to
//! [`FleetBuilder::config`](crate::FleetBuilder::config):
//!
//! ```
//! let mut config = evenkeel::defaults::config();
//! config.growing.max_pending = Some(50);
//! ```
//!
//! docs/config.md describes each key. Most fields here are named after their key or its older name;
//! the last table on that page maps between the two.

// cargo-semver-checks does not follow re-exports from another crate, so these are functions.
use evenkeel_core::{
    Config,
    config::{AvoidNodes, GroupConfig},
    defaults,
};

/// Returns the default config of a fleet whose executors register with an engine.
#[must_use]
pub fn config() -> Config {
    defaults::config()
}

/// Returns the default [`AvoidNodes`] config.
#[must_use]
pub fn avoid_nodes() -> AvoidNodes {
    defaults::avoid_nodes()
}

/// Returns the default config of a group.
#[must_use]
pub fn group() -> GroupConfig {
    defaults::group()
}
