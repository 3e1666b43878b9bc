//! The flight record: a log of the controller's inputs and outputs.

pub(crate) mod buffer;
pub(crate) mod delta;
pub(crate) mod flight;
pub(crate) mod redact;
pub(crate) mod tee;
pub(crate) mod truncate;
