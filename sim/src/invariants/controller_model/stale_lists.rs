//! SEE-2: listings below what was known, and when two of them may be taken to say that the cluster itself has gone back.

use evenkeel::core::{Revision, Span, Time, Uid, input::Listing};
use serde::Serialize;
use std::collections::BTreeSet;

/// The listings below what was known, since the last one that was not.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct StaleLists {
    /// How long that has to go on.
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

    /// A listing is not below what was known.
    pub(super) fn reset(&mut self) {
        self.last = None;
    }

    /// A listing is below what was known.
    pub(super) fn record(&mut self, now: Time, listing: &Listing) {
        let since = self.last.as_ref().map_or(now, |last| last.since);
        self.last = Some(StaleList {
            since,
            revision: listing.revision,
            pods: pod_uids(listing),
        });
    }

    /// Whether one that is below may be believed all the same: it agrees with the one before, and it has been so for long.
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
