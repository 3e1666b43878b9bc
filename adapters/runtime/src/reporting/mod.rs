//! Diagnostics, pending reasons and metrics, which a fleet reports in addition to notices.

mod blocked;
pub(crate) mod costs;
mod fallbacks;
mod grants;
mod long_drains;
#[cfg_attr(not(feature = "metrics"), path = "no_meter.rs")]
pub(crate) mod meter;
pub(crate) mod pending_reasons;
pub(crate) mod pool_waits;
mod stalls;
pub(crate) mod start_check;
pub(crate) mod tracker;
