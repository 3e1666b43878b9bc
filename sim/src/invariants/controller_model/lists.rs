//! Applies lists to the model of a controller. From the outside, it is not always clear whether the
//! controller sets a list aside (SHRINK-5) or treats it as a cluster rollback (SEE-2), so the model
//! tracks that uncertainty.

use super::{ControllerModel, ObservedVia};
use crate::invariants::termination::{End, InjectedTerminations};
use evenkeel::core::{
    Time, Uid,
    observed::{Listing, PodView},
};
use std::collections::BTreeSet;

/// Whether the controller sets a list aside, as far as an outside observer can tell.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Suspicion {
    None,
    Possible,
    Certain,
}

impl ControllerModel {
    /// Confirms or reverts the changes from a suspicious list. The controller reports a list as set
    /// aside immediately or not at all.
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
            if let Some((observed, end, create_confirmed)) = before
                && set_aside
            {
                record.create_confirmed = create_confirmed;
                (record.observed_revision, record.end, record.end_unconfirmed) =
                    (observed, end, false);
            }
        }
    }

    /// Applies a list. `responses_at_request` is the number of action responses that had arrived
    /// when the list was requested.
    pub(super) fn on_list(
        &mut self,
        now: Time,
        responses_at_request: u64,
        listing: &Listing,
        injected: &InjectedTerminations,
    ) {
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
            // After a rollback, earlier revisions can no longer be compared with new ones.
            for record in self.executors.values_mut() {
                record.trusted_revision = None;
            }
        }
        self.listed = self.listed.max(Some(listing.revision));
        let mut present = BTreeSet::new();
        let maybe_set_aside = suspicion == Suspicion::Possible;
        for view in &listing.pods {
            if let Some(id) =
                self.observe_pod(view, ObservedVia::List { maybe_set_aside }, injected)
            {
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
            // A pod that was observed at a newer revision exists regardless of this list (SEE-2),
            // so adopt it if that has not happened yet.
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
                // Close any open write: either the pod was gone by then, or the list is wrong.
                record.awaited_revision = None;
                // An executor that was not reported lost may not belong to this controller, and a
                // second list does not confirm anything more.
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

    /// Returns whether the list is older than what the controller had observed before requesting
    /// it.
    fn is_older_than_known(&self, listing: &Listing) -> bool {
        let floor = self.listed.max(self.floor);
        floor.is_some_and(|floor| listing.revision < floor)
    }

    /// Returns whether the controller must ignore the list, because it is stale and does not yet
    /// indicate a rollback.
    pub(in crate::invariants) fn should_ignore_list(&self, now: Time, listing: &Listing) -> bool {
        self.is_older_than_known(listing) && !self.stale_lists.may_accept(now, listing)
    }

    /// Returns how many counted executors the list should contain and how many it omits. The first
    /// pair covers all of them, and the second only those that definitely belong to this
    /// controller.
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

    /// SHRINK-5: estimates whether the controller sets the list aside for omitting too many running
    /// executors at once.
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
        // Executors of a later incarnation only count once they are adopted (SEE-3).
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
