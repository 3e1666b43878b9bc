//! Converts a [`Snapshot`] to and from its form in flight records, which is one flat object.
//!
//! `#[serde(flatten)]` cannot do this, because it fails to read maps with integer keys.

use super::{FleetState, Lookup, Snapshot, record::Executor, records::Records};
use crate::types::ExecutorId;
use serde::{Deserialize, Serialize};

/// Carries the executor records while a snapshot is serialized or deserialized, and is empty at all
/// other times. No other module can access its content.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct StoredExecutors(Records<ExecutorId, Executor>);

#[doc(hidden)]
impl From<Snapshot> for FleetState {
    fn from(snapshot: Snapshot) -> Self {
        Self {
            stored_executors: StoredExecutors(snapshot.executors),
            ..snapshot.state
        }
    }
}

#[doc(hidden)]
impl From<FleetState> for Snapshot {
    fn from(mut state: FleetState) -> Self {
        let StoredExecutors(executors) = std::mem::take(&mut state.stored_executors);
        let mut snapshot = Self {
            executors,
            state,
            lookup: Lookup::default(),
        };
        // The queries need only indices that are the same under any config.
        snapshot.refresh_lookup(&crate::defaults::config());
        snapshot.lookup.is_built = false;
        snapshot
    }
}
