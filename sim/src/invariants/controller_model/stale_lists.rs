//! SEE-2: tracks lists that are older than the known state, and decides when two of them indicate
//! that the cluster was rolled back.

use evenkeel::core::{Revision, Span, Time, Uid, observed::Listing};
use serde::Serialize;
use std::collections::BTreeSet;

/// The current streak of lists that were older than the known state.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct StaleLists {
    /// How long the streak must last before a rollback is assumed.
    #[serde(rename = "silence")]
    min_duration: Span,
    last: Option<StaleList>,
}

#[derive(Clone, Debug, Serialize)]
struct StaleList {
    since: Time,
    revision: Revision,
    pods: BTreeSet<Uid>,
}

impl StaleLists {
    pub(super) fn new(min_duration: Span) -> Self {
        let last = None;
        Self { min_duration, last }
    }

    /// Ends the streak, because up-to-date data arrived.
    pub(super) fn reset(&mut self) {
        self.last = None;
    }

    /// Records a list that is older than the known state.
    pub(super) fn record(&mut self, now: Time, listing: &Listing) {
        let since = self.last.as_ref().map_or(now, |last| last.since);
        self.last = Some(StaleList {
            since,
            revision: listing.revision,
            pods: pod_uids(listing),
        });
    }

    /// Returns whether the controller may accept a stale list anyway, because it agrees with the
    /// previous one and the streak is long enough.
    pub(super) fn may_accept(&self, now: Time, listing: &Listing) -> bool {
        self.last.as_ref().is_some_and(|last| {
            now.since(last.since) >= self.min_duration
                && last.revision <= listing.revision
                && last.pods == pod_uids(listing)
        })
    }
}

fn pod_uids(listing: &Listing) -> BTreeSet<Uid> {
    listing.pods.iter().map(|pod| pod.uid.clone()).collect()
}
