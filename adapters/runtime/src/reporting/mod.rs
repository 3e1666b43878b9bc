//! Diagnostics, pending reasons and metrics, which a fleet reports in addition to notices.

mod blocked;
pub(crate) mod costs;
mod fallbacks;
mod grants;
mod long_drains;
pub(crate) mod meter;
pub(crate) mod pending_reasons;
pub(crate) mod pool_waits;
mod stalls;
pub(crate) mod tracker;
