//! Diagnostics, pending reasons and metrics, which a fleet reports in addition to notices.

pub(in crate::shell) mod costs;
pub(in crate::shell) mod diagnostics;
pub(in crate::shell) mod fallbacks;
pub(in crate::shell) mod grants;
pub(in crate::shell) mod meter;
pub(in crate::shell) mod pending_reasons;
