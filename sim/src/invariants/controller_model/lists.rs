//! What one controller was shown by listings, and what those leave in doubt: from outside it can't be told for sure which
//! of them it keeps aside (SHRINK-5), or takes for a cluster that has gone back (SEE-2).

use super::{ControllerModel, ObservedVia};
use crate::invariants::ground_truth::End;
use evenkeel::core::{
    Time, Uid,
    input::{Listing, PodView},
};
use std::collections::BTreeSet;

/// Whether a listing is kept aside, as far as can be told from outside.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Suspicion {
    None,
    Possible,
    Certain,
}

impl ControllerModel {
    /// Whether the last listing, which was suspicious, was kept aside: it says so at once, or never.
    pub(super) fn resolve_suspect_list(&mut self, set_aside: bool) {
        self.last_list_set_aside |= set_aside;
        if !std::mem::take(&mut self.has_unconfirmed_list) {
            return;
        }
        for id in &self.unsettled {
            let Some(record) = self.executors.get_mut(id) else {
                continue;
            };
            let before = record.before_suspect_list.take();
            let gone = std::mem::take(&mut record.gone_unconfirmed);
            if gone && set_aside {
                (record.gone, record.gone_by_list, record.end) = (false, false, None);
            }
            if let Some((observed, end)) = before
                && set_aside
            {
                (record.observed_revision, record.end, record.end_unconfirmed) =
                    (observed, end, false);
            }
        }
    }

    /// It is given a listing; `answered`: how many effects had been answered when it was asked for.
    pub(super) fn on_list(&mut self, now: Time, responses_at_request: u64, listing: &Listing) {
        let is_older = self.is_older_than_known(listing);
        let is_stale = self.should_ignore_list(now, listing);
        if is_older {
            self.stale_lists.record(now, listing);
        } else {
            self.stale_lists.reset();
        }
        if is_stale {
            return;
        }
        self.newest = self.newest.max(Some(listing.revision));
        let suspicion = match self.last_list_set_aside {
            _ if is_older => Suspicion::Possible,
            true => Suspicion::None,
            false => self.suspicion(&listing.pods),
        };
        self.last_list_set_aside = suspicion == Suspicion::Certain;
        if self.last_list_set_aside {
            return;
        }
        if is_older {
            // Revisions from before count for nothing any more.
            for record in self.executors.values_mut() {
                record.trusted_revision = None;
            }
        }
        self.listed = self.listed.max(Some(listing.revision));
        let mut present = BTreeSet::new();
        let maybe_set_aside = suspicion == Suspicion::Possible;
        for view in &listing.pods {
            if let Some(id) = self.observe_pod(view, ObservedVia::List { maybe_set_aside }) {
                present.insert(id);
            }
        }
        self.has_unconfirmed_list = maybe_set_aside;
        let executors = &mut self.executors;
        let incarnation = self.incarnation;
        self.unsettled.retain(|id| {
            let Some(record) = executors.get_mut(id) else {
                return false;
            };
            // Shown later than that, though not taken in then: it is there, whatever the listing says of it (SEE-2).
            record.adopted |= id.incarnation < incarnation
                && record
                    .observed_revision
                    .is_some_and(|observed| observed > listing.revision)
                && !record.gone;
            let newest = record.observed_revision.max(record.created_revision);
            let older = newest.is_none_or(|newest| newest <= listing.revision);
            let write_observed = record
                .awaited_revision
                .is_none_or(|revision| revision <= listing.revision);
            let absent = !present.contains(id) && record.uid.is_some();
            if older && absent {
                // Whatever was written to it since: it was gone by then, or the listing lies.
                record.awaited_revision = None;
                // One that it was not told lost may be none of its own: a second listing says no more.
                record.gone_by_list =
                    record.lost.is_none() && (record.gone_by_list || record.end.is_none());
                record.gone_unconfirmed = maybe_set_aside && !record.gone && record.end.is_none();
                record.gone = true;
                record.failed_write = None;
                record.end.get_or_insert(End::Voluntary);
            }
            if write_observed {
                record.awaited_revision = None;
            }
            if record.uid.is_none()
                && record.maybe_created
                && record.open_writes == 0
                && !present.contains(id)
            {
                record.omitted_after_create |= record.create_response_index <= responses_at_request;
            }
            !record.is_unaffected_by_lists()
        });
    }

    /// Whether a listing is older than what it was shown before it asked.
    fn is_older_than_known(&self, listing: &Listing) -> bool {
        let floor = self.listed.max(self.floor);
        floor.is_some_and(|floor| listing.revision < floor)
    }

    /// Whether a listing is to change nothing, for being older than what it was shown before it asked.
    pub(in crate::invariants) fn should_ignore_list(&self, now: Time, listing: &Listing) -> bool {
        self.is_older_than_known(listing) && !self.stale_lists.may_accept(now, listing)
    }

    /// How many of those that run a listing is to show, and how many it lacks: of all, and of those that are its own
    /// for sure.
    fn count_omitted(&self, listed_pods: &[PodView]) -> [(usize, usize); 2] {
        let listed_uids: BTreeSet<&Uid> = listed_pods.iter().map(|view| &view.uid).collect();
        let counted = self.unsettled().filter(|record| {
            record.observed_revision.is_some()
                && !record.gone
                && record.end.is_none()
                && !record.is_leaving()
        });
        let mut counts = [(0, 0); 2];
        for record in counted {
            let Some(uid) = &record.uid else { continue };
            let is_own = record.creates > 0 || record.adopted;
            for (expected, omitted) in &mut counts[..=usize::from(is_own)] {
                *expected += 1;
                *omitted += usize::from(!listed_uids.contains(uid));
            }
        }
        counts
    }

    /// SHRINK-5: whether a listing lacks far more of those that run than may be lost at once, or may at least be taken to.
    fn suspicion(&self, listed_pods: &[PodView]) -> Suspicion {
        let Some(percent) = self.suspicious_loss.filter(|_| self.listed.is_some()) else {
            return Suspicion::None;
        };
        let percent = percent as usize;
        let certain = |(expected, omitted): (usize, usize)| {
            expected >= 10 && omitted * 100 >= expected * percent && omitted * 100 >= expected * 80
        };
        let possible = |(expected, omitted): (usize, usize)| {
            omitted > 0 && omitted * 200 >= expected * percent
        };
        // Those of a later incarnation count only once they were taken in (SEE-3).
        let counts = self.count_omitted(listed_pods);
        if counts.into_iter().all(certain) {
            Suspicion::Certain
        } else if counts.into_iter().any(possible) {
            Suspicion::Possible
        } else {
            Suspicion::None
        }
    }
}
