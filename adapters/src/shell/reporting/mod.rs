//! What a fleet tells beside its notices: in words, what is new, and in numbers.

pub(in crate::shell) mod costs;
pub(in crate::shell) mod diagnostics;
pub(in crate::shell) mod fallbacks;
pub(in crate::shell) mod grants;
pub(in crate::shell) mod meter;
pub(in crate::shell) mod pending_reasons;
