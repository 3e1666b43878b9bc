//! The errors of a running fleet and of the commands that it receives.

use evenkeel_core::{Group, ID_PART_MAX};
use evenkeel_port::template::ClaimPathError;

/// Why the controller of a fleet stopped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RunError {
    /// The controller or an adapter panicked, which is a bug. The executors keep running until
    /// the next driver adopts them, or they expire.
    #[error("evenkeel panicked (this is a bug): {0}")]
    Panicked(String),
    /// The cluster allows no [owner](crate::FleetBuilder::owner) that ends with this driver, so the
    /// fleet has not started. The message names the remedies.
    #[error("{0}")]
    NoOwner(String),
    /// The shutdown has reached the limit that the driver or the command has set.
    #[error("{0}")]
    Abandoned(&'static str),
}

/// The error returned when the fleet has already ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the fleet has ended")]
pub struct Closed;

/// Why a group can't be scaled.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ScaleError {
    /// The fleet has ended.
    #[error(transparent)]
    Closed(#[from] Closed),
    /// The group does not exist. Add it first, for example with [`Handle::update`](crate::Handle::update).
    #[error("there is no group {0:?}")]
    NoSuchGroup(String),
    /// The target exceeds the number of available executor ids.
    #[error("target {0} is too large; it must be an integer from 0 to {ID_PART_MAX}")]
    TooLarge(u64),
}

/// Why a group can't be added.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AddError {
    /// The fleet has ended.
    #[error(transparent)]
    Closed(#[from] Closed),
    /// The group is invalid.
    #[error(transparent)]
    Group(#[from] GroupError),
}

/// The fleet ended before the awaited status was reached.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the fleet ended before reaching the awaited status")]
pub struct NotReached;

/// Why a group is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum GroupError {
    /// The group's name is not a valid label value.
    #[error(
        "{0:?} is not a valid group name: it must be a label value (at most 63 of a-z, A-Z, 0-9, \
         -, _ and ., with a letter or digit at both ends)"
    )]
    Name(String),
    /// The builder has two groups with this name.
    #[error("there are two groups named {0:?}")]
    Duplicate(Group),
    /// The group's pods cannot mount their claims at the configured path.
    #[error("group {0}: claims.path: {1}")]
    ClaimPath(Group, #[source] ClaimPathError),
}
