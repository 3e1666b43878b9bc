//! The flight record: a log of the controller's inputs and outputs.

pub(in crate::shell) mod buffer;
pub(in crate::shell) mod flight;
pub(in crate::shell) mod truncate;
