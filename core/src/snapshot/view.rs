//! SEE-2: tracks how current the controller's view of the cluster is, and whether revisions have
//! gone backward.

use crate::{
    observed::{Input, Outcome},
    types::{Name, Revision, Time, Uid},
};
use serde::{Deserialize, Serialize};

/// Revision tracking for the controller's view of the cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct View {
    /// The revision of the last applied list. All changes up to it are known.
    pub complete_to: Option<Revision>,
    /// The newest revision seen in any list, event or response.
    pub newest: Option<Revision>,
    /// When the in-flight list was requested, and the value of `newest` at that time. A list older
    /// than that revision comes from a lagging replica (SEE-2).
    pub floor: Option<(Time, Revision)>,
    /// When the last applied list was requested.
    #[serde(rename = "listing_started")]
    pub list_started: Option<Time>,
    /// The current run of consecutive lists that were older than the known state (SEE-2).
    #[serde(rename = "back")]
    pub rollback: Option<Rollback>,
    /// Whether the latest list was discarded.
    #[serde(rename = "thrown_away")]
    pub discarded: bool,
    /// Whether the latest list replaced the known state because the cluster was rolled back
    /// (SEE-2).
    pub replaced: bool,
    /// When a list was set aside for confirmation because it lacked too many pods (SHRINK-5).
    pub set_aside: Option<Time>,
}

impl View {
    /// Records a revision from a watch event or a write response.
    pub fn observe_revision(&mut self, revision: Option<Revision>) {
        if revision > self.newest {
            self.newest = revision;
            // A cluster that was rolled back would not produce a new highest revision, so the older
            // lists came from a lagging replica.
            self.rollback = None;
        }
    }
}

/// SEE-2: evidence that the cluster was rolled back: when stale lists began, and the content of the
/// latest one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Rollback {
    pub since: Time,
    pub revision: Revision,
    pub pods: Vec<(Name, Uid)>,
}

/// Returns the revision that a watch event or successful write shows the server to have reached.
pub(super) fn revision_of(input: &Input) -> Option<Revision> {
    match input {
        Input::Watched { event, .. } => event.revision(),
        Input::Answered {
            outcome: Outcome::Done { revision, .. },
            ..
        } => *revision,
        _ => None,
    }
}

/// The source of a pod observation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ViewSource {
    /// A watch event.
    Event,
    /// A list.
    Listed(ListBounds),
}

/// The coverage of a list: all changes up to its revision, and every write that was acknowledged
/// before the list was requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ListBounds {
    pub started: Time,
    pub revision: Revision,
    /// Whether this is the first list of an incarnation (LIVE-1).
    pub first: bool,
}
