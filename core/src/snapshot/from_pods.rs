//! Builds a snapshot directly from a list of pods, for programs that call `reconcile` themselves.

use super::{Snapshot, classify};
use crate::{
    config::Config,
    input::{Checkpoint, LeaseResult},
    observed::{Input, Listing, PodView},
    reconcile::Desired,
    types::{Name, RequestId, Revision, Time},
};
use std::num::NonZeroU64;

impl Snapshot {
    /// Returns the snapshot of a controller that has just taken over a fleet with these pods. It
    /// meets all preconditions of [`reconcile`](crate::reconcile()): its lease never expires, and it
    /// has received the list and `desired`.
    ///
    /// The snapshot's time is 0. Its incarnation follows the highest one among the pods, so new
    /// executors get unused ids.
    #[must_use]
    pub fn from_pods(
        config: &Config,
        fleet: impl Into<Name>,
        desired: &Desired,
        pods: Vec<PodView>,
    ) -> Self {
        let (fleet, now) = (fleet.into(), Time(0));
        let ids = pods.iter();
        let ids = ids.filter_map(|pod| classify::id_by_name(&fleet, &pod.name));
        let previous = ids.map(|id| id.incarnation).max().unwrap_or(0);
        let revision = pods.iter().map(|pod| pod.revision).max();
        let revision = revision.unwrap_or(Revision(NonZeroU64::MIN));
        let inputs = [
            Input::Desired(desired.to_change()),
            Input::Lease(LeaseResult::Held {
                incarnation: previous.saturating_add(1),
                until: Time::NEVER,
                memory: Checkpoint::default(),
            }),
            Input::Listed {
                request: RequestId(1),
                started: now,
                outcome: Ok(Listing::new(revision, pods)),
            },
        ];
        let mut snapshot = Self::new(config, fleet);
        for input in &inputs {
            snapshot.observe(config, now, input);
        }
        snapshot
    }
}
