//! Diagnostics, pending reasons and metrics, which a fleet reports in addition to notices.

mod blocked;
pub(in crate::shell) mod costs;
mod fallbacks;
mod grants;
pub(in crate::shell) mod meter;
pub(in crate::shell) mod pending_reasons;
pub(in crate::shell) mod pool_waits;
pub(in crate::shell) mod tracker;
