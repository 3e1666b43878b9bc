//! The flight record: what went into the controller and came out of it.

pub(in crate::shell) mod buffer;
pub(in crate::shell) mod flight;
pub(in crate::shell) mod truncate;
