//! GROW-2: orders the creates of groups that may compete for a quota. A group's first executor and its
//! replacements are tried before another group grows.
//!
//! The controller knows neither the quota's size nor whether two groups need the same resource. It
//! therefore reserves nothing, and only lets the preferred create go first.
//!
//! A turn is an exception to FAIL-3's delays, so it has two limits. A create waits for at most one
//! turn of each preferred group, and a group whose own creates fail causes ever fewer turns.

use crate::{
    plan::{Reason, WakeReason},
    reconcile::{GroupSummary, Planner},
    rules::fail::hold::{HoldReason, QUOTA_UPDATE_DELAY},
    snapshot::{GroupState, Reducer},
    types::{ExecutorId, Group, Span, Time},
};
use serde::{Deserialize, Serialize};

/// How long other groups wait for the response to a preferred create, and how long its refusal lets
/// them go ahead.
const TURN: Span = Span::seconds(2);

/// The values that decide a group's turn.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct QuotaTurn {
    /// The highest number of pods so far, limited to the target. Creates below it are replacements.
    peak: u64,
    /// Since when the group has had creates in flight.
    created_at: Option<Time>,
    /// When a quota last refused a create.
    pub refused_at: Option<Time>,
    /// Since when the group's next create has waited for preferred groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    waiting_since: Option<Time>,
    /// When the group sent the first create after its last successful one.
    #[serde(skip_serializing_if = "Option::is_none")]
    trying_since: Option<Time>,
}

impl QuotaTurn {
    /// Records that the group sends a create. Only a group with rivals needs the times.
    pub fn on_create_sent(&mut self, now: Time, has_rivals: bool) {
        let now = has_rivals.then_some(now);
        self.created_at = self.created_at.or(now);
        self.trying_since = self.trying_since.or(now);
        self.waiting_since = None;
    }

    /// Records that one of the group's creates has succeeded.
    pub fn on_created(&mut self) {
        self.trying_since = None;
    }
}

impl GroupState {
    /// Returns the number of current executors whose pods exist.
    fn pods(&self) -> u64 {
        let requested = self.tally.create_in_flight + self.tally.create_retrying;
        u64::from(self.tally.counting - requested)
    }

    /// Must be called after each change to the tally or the target.
    pub fn update_quota_turn(&mut self) {
        self.quota_turn.peak = self.quota_turn.peak.max(self.pods()).min(self.target());
        if self.tally.create_in_flight == 0 {
            self.quota_turn.created_at = None;
        }
        let pods = self.pods();
        if pods >= self.target() && pods == u64::from(self.tally.counting) {
            (self.quota_turn.waiting_since, self.quota_turn.trying_since) = (None, None);
        }
    }
}

impl GroupSummary<'_> {
    /// Returns whether the group is wanted, and has neither a pod nor a create in flight.
    pub(crate) fn lacks_first_create(&self) -> bool {
        self.target > 0 && self.state.pods() == 0 && self.state.tally.create_in_flight == 0
    }

    /// Returns until when other groups wait for the response to this group's first create.
    pub(crate) fn first_turn_end(&self) -> Option<Time> {
        let state = self.state;
        let is_first = self.target > 0 && state.pods() == 0 && state.tally.create_in_flight > 0;
        let is_preferred = is_first && state.single_create_reason().is_none();
        Some(
            state
                .quota_turn
                .created_at
                .filter(|_| is_preferred)?
                .after(TURN),
        )
    }
}

/// A group whose create goes before the growth of other groups.
pub(super) struct Claimant {
    pods: u64,
    /// The reason that the waiting groups report.
    pub reason: Reason,
    /// When the others must be planned again, even without a response.
    until: Option<Time>,
    /// Whether the group has to be given a turn, because it would not retry by itself now.
    needs_turn: bool,
    /// When a quota last refused the group, unless a pod has ended or a create has succeeded since.
    refused_at: Option<Time>,
}

impl Claimant {
    /// Returns whether the claimant has had its turn before the next create of `rival`.
    fn has_yielded_to(&self, rival: &GroupState, now: Time) -> bool {
        let since = rival.quota_turn.waiting_since.unwrap_or(now);
        self.refused_at.is_some_and(|at| at.after(TURN) > since)
    }

    /// Returns from when `rival` may have the claimant's create sent early. The delay after a
    /// refusal equals the time for which the rival had been failing, so it doubles.
    fn turn_at(&self, rival: &GroupState) -> Option<Time> {
        let (refused_at, since) = self.refused_at.zip(rival.quota_turn.trying_since)?;
        Some(refused_at.after(refused_at.since(since)))
    }
}

impl Planner<'_> {
    /// Returns the number of pods below which a group's creates are preferred. Replacements are
    /// preferred only once a quota has refused a create.
    fn entitlement(summary: &GroupSummary<'_>, is_contended: bool) -> u64 {
        let peak = if is_contended {
            summary.state.quota_turn.peak
        } else {
            0
        };
        peak.max(1).min(summary.target)
    }

    pub(super) fn is_quota_contended(&self) -> bool {
        self.groups.iter().any(|it| it.state.slow_start.is_some())
    }

    /// Returns the indexes of the groups that lack their first executor or a replacement.
    pub(super) fn preferred_groups(&self, is_contended: bool) -> Vec<usize> {
        if self.groups.len() < 2 || !self.config.shares_quota() {
            return Vec::new();
        }
        let groups = self.groups.iter().enumerate();
        let preferred = groups.filter(|(_, summary)| {
            // Such a group's creates fail for another reason than a quota.
            summary.state.single_create_reason().is_none()
                && summary.state.pods() < Self::entitlement(summary, is_contended)
        });
        preferred.map(|(index, _)| index).collect()
    }

    /// Returns why others must wait for a preferred group, if they must. `sends` is whether this plan
    /// begins its turn.
    pub(super) fn claimant(&self, index: usize, sends: bool) -> Option<Claimant> {
        let (summary, now) = (&self.groups[index], self.gate.now);
        let state = summary.state;
        let is_refused = (state.hold)
            .is_some_and(|it| it.reason == HoldReason::Quota && !it.succeeded_since)
            && self.config.paces_quota_turns();
        let claimant = |until, needs_turn| Claimant {
            pods: state.pods(),
            reason: state.slow_start.map_or(Reason::Ramp, |_| Reason::Quota),
            until,
            needs_turn,
            refused_at: state.quota_turn.refused_at.filter(|_| is_refused && !sends),
        };
        if sends {
            return Some(claimant(None, false));
        }
        if state.tally.create_in_flight > 0 {
            let until = state.quota_turn.created_at?.after(TURN);
            return (until > now).then(|| claimant(Some(until), false));
        }
        let refused_at = state.quota_turn.refused_at?;
        // A pod has ended since the refusal, so the group is about to retry.
        let updated_at = (state.quota_updated_at)
            .filter(|at| *at > now && *at > refused_at.after(QUOTA_UPDATE_DELAY));
        let is_stale = updated_at.is_some() || refused_at.after(TURN) <= now;
        (is_stale && self.waits_for_quota(summary))
            .then(|| claimant(updated_at, updated_at.is_none()))
    }

    /// Returns whether only the delay after a quota's refusal keeps a group from creating an executor.
    fn waits_for_quota(&self, summary: &GroupSummary<'_>) -> bool {
        let (snapshot, state) = (self.snapshot, summary.state);
        let is_for_quota = state.hold.is_none_or(|it| it.reason == HoldReason::Quota);
        if !is_for_quota || state.slow_start.is_none() || state.startup.backoff.is_some() {
            return false;
        }
        let mut due = snapshot.index.create.iter();
        // The create of an earlier incarnation is never retried.
        let can_retry = |id: ExecutorId| id.incarnation == snapshot.incarnation();
        state.active_hold(self.gate.now).is_some()
            || !due.any(|id| snapshot.group_of(*id) == Some(summary.group))
                && (snapshot.oldest_refused(summary.group, self.gate.now)).is_some_and(can_retry)
    }

    /// Returns how many creates a group may send before `claimant` has had its turn. Among preferred
    /// creates, those of the group with fewer pods go first.
    pub(super) fn creates_before(
        summary: &GroupSummary<'_>,
        claimant: &Claimant,
        is_contended: bool,
        now: Time,
    ) -> u32 {
        if claimant.has_yielded_to(summary.state, now) {
            return u32::MAX;
        }
        let limit = Self::entitlement(summary, is_contended);
        let used = summary.state.pods() + u64::from(summary.state.tally.create_in_flight);
        let allowance = limit.min(claimant.pods + 1).saturating_sub(used);
        u32::try_from(allowance).unwrap_or(u32::MAX)
    }

    /// Plans the turn of the group at `index`, for which the groups at `rivals` wait.
    pub(super) fn plan_turn(&mut self, index: usize, claimant: &Claimant, rivals: &[usize]) {
        let groups = self.groups;
        let rivals = rivals.iter().map(|index| &groups[*index]);
        let Some(turn_at) = rivals.clone().map(|it| claimant.turn_at(it.state)).min() else {
            return;
        };
        self.wake_at(claimant.until, WakeReason::Quota);
        if claimant.needs_turn && (turn_at.is_none() || self.check_due(turn_at, WakeReason::Quota))
        {
            self.plan.quota_turns.push(groups[index].group.clone());
        }
        if claimant.reason == Reason::Quota && self.config.paces_quota_turns() {
            let new = rivals.filter(|it| it.state.quota_turn.waiting_since.is_none());
            self.plan.quota_waits.extend(new.map(|it| it.group.clone()));
        }
    }
}

impl Reducer<'_> {
    /// Records that a group's next create begins to wait for the turns of preferred groups.
    pub(crate) fn begin_quota_wait(&mut self, group: &Group) {
        let now = self.now;
        if let Some(state) = self.groups.get_mut(group) {
            state.quota_turn.waiting_since = Some(now);
        }
    }

    /// Lets a group that waits for quota try one create now.
    pub(crate) fn grant_quota_turn(&mut self, group: &Group) {
        let now = self.now;
        let hold = self.groups.get_mut(group).and_then(|it| it.hold.as_mut());
        if let Some(hold) = hold {
            hold.until = hold.until.min(now);
        }
        self.retry_oldest_refused(group, now);
    }
}
