//! A watch, and what it shows.

use super::selector::Selector;
use crate::api::{answer::Refused, pod::Pod};
use evenkeel_core::Time;
use std::sync::Arc;

/// Names a watch that is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WatchId(pub(super) u64);

/// One event of a watch, as the API server sends it.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// It is there, or came to be selected.
    Added(Arc<Pod>),
    /// It changed.
    Modified(Arc<Pod>),
    /// It is gone, or is selected no longer: then it is shown as it was before, at the revision of the change.
    Deleted(Arc<Pod>),
    /// Nothing that is selected changed up to this revision.
    Bookmark(u64),
    /// The server can't go on; nothing more comes.
    Error(Refused),
    /// The stream ended; nothing more comes.
    Closed,
}

#[derive(Clone, Debug)]
pub(super) struct Watch {
    pub selector: Selector,
    pub from: u64,
    pub cursor: u64,
    pub deadline: Time,
    /// A bookmark that was not yet taken.
    pub bookmark: Option<u64>,
    /// It says nothing any more, not even that it ended.
    pub stalled: bool,
    /// How it ended, and the last revision that it still shows.
    pub end: Option<(u64, Event)>,
}
