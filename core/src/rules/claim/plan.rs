//! CLAIM: assigns claims to new executors, creates missing claims, and deletes those that are no
//! longer needed.

use super::ClaimPhase;
use crate::{
    config::Config,
    input::Shutdown,
    output::{Action, Why},
    plan::WakeReason,
    reconcile::{GroupSummary, Planner},
    snapshot::{Lifecycle, Snapshot, Write},
    types::{ExecutorId, Group, Moment, Name},
};

/// The claims that are available to a group's new executors.
#[derive(Clone)]
pub(crate) struct ClaimSupply {
    /// The free claims, in order of preference, up to the requested limit.
    free: std::vec::IntoIter<Name>,
    /// Whether there are more free claims beyond the limit.
    has_more: bool,
}

impl ClaimSupply {
    /// Collects up to `limit` free claims for the group, or returns `None` if it does not use
    /// claims. Claims whose last executor never got a node come after the others, because the next
    /// executor would wait for the same capacity.
    pub fn new(snapshot: &Snapshot, config: &Config, group: &Group, limit: u32) -> Option<Self> {
        let claim_config = config.group(group).claims.as_ref()?;
        let limit = usize::try_from(limit).unwrap_or(usize::MAX);
        let claims = &snapshot.claims;
        let group_claims = claims.free_of(group);
        let group_claims = group_claims.filter_map(|name| Some((name, claims.all.get(name)?)));
        let reuse = config.reuses_claims(group);
        let mut group_claims = group_claims.filter(|(_, claim)| claim.fits(claim_config, reuse));
        let (mut free, mut unschedulable, mut suspect) = (Vec::new(), Vec::new(), Vec::new());
        while free.len() <= limit
            && let Some((name, claim)) = group_claims.next()
        {
            match claim.suspect_since {
                Some(since) => suspect.push((since, name)),
                None if claim.unschedulable => unschedulable.push(name.clone()),
                None => free.push(name.clone()),
            }
        }
        free.append(&mut unschedulable);
        if free.len() <= limit && !suspect.is_empty() && !claims.avoids_suspect(group, claim_config)
        {
            suspect.sort_by_key(|(since, _)| *since);
            free.extend(suspect.into_iter().map(|(_, name)| name.clone()));
        }
        let has_more = free.len() > limit;
        free.truncate(limit);
        let free = free.into_iter();
        Some(Self { free, has_more })
    }

    /// Returns the number of claims that are still available.
    pub fn remaining(&self) -> u64 {
        self.free.len() as u64
    }

    /// Returns whether there are too few free claims for `missing` new executors.
    pub fn is_short(&self, missing: u64) -> bool {
        !self.has_more && self.remaining() < missing
    }

    /// Takes the claim for the next new executor, or returns `None` if it has to wait for one.
    pub fn take(&mut self) -> Option<Name> {
        self.free.next()
    }
}

impl Planner<'_> {
    /// Plans claim creates for the `waiting` executors of a group that got no claim, within the
    /// write window. `created` counts the new claims in this plan.
    pub(crate) fn create_claims(
        &mut self,
        summary: &GroupSummary<'_>,
        waiting: u64,
        created: &mut u32,
    ) {
        let (group, claims) = (summary.group, &self.snapshot.claims);
        let claim_config = self.config.group(group).claims.as_ref();
        let Some(claim_config) = claim_config.filter(|_| waiting > 0) else {
            return;
        };
        // Claims that are already being created will cover some of the waiting executors.
        let mut count = waiting.saturating_sub(claims.count_creating(group));
        if claim_config.wait && count > 0 {
            // With `wait`, a group gets no more claims than its target.
            let usable = claims.count_usable(group, claim_config, self.config.reuses_claims(group));
            let headroom = summary.surge_target().saturating_sub(usable);
            count = count.min(headroom);
        }
        for _ in 0..count.min(u64::from(self.slots)) {
            let name = self.snapshot.claim_name(*created);
            *created += 1;
            let group = group.clone();
            self.push_action(Action::CreateClaim { name, group }, Why::Claim);
        }
    }

    /// Retries failed claim actions and deletes claims that will not be used: those that are lost,
    /// no longer match their group's config, belong to a removed group or cannot be reused, and all
    /// claims at shutdown.
    pub(crate) fn clean_up_claims(&mut self) {
        let (config, desired, snapshot) = (self.config, self.desired, self.snapshot);
        let claims = &self.snapshot.claims;
        if claims.all.is_empty() || !self.gate.is_open() || self.check_paused() {
            return;
        }
        let shutting_down = matches!(desired.shutdown, Some(Shutdown::Drain | Shutdown::Delete));
        let claim_config = |group: &Group| {
            let claims = config.group(group).claims.as_ref();
            claims.filter(|_| !shutting_down && desired.groups.contains_key(group))
        };
        let full = |group: &Group| {
            let summary = GroupSummary::new(snapshot, desired, config, group);
            summary.is_none_or(|summary| summary.counting() >= summary.surge_target())
        };
        for name in &claims.busy {
            let Some(claim) = claims.all.get(name) else {
                continue;
            };
            // After an unclear create the claim may exist, so either retry the create or delete the
            // claim.
            let (at, retry_create) = match claim.phase {
                // FAIL-3: the retry waits for the group's hold, like its pods, because another
                // refusal would extend the hold.
                ClaimPhase::RetryCreate { at, .. } if claim_config(&claim.group).is_some() => {
                    let state = self.snapshot.groups.get(&claim.group);
                    let hold = state.and_then(|state| state.active_hold(self.gate.now));
                    (hold.map_or(at, |hold| hold.until.max(at)), true)
                }
                // GROW-3: an unwanted claim is deleted by name instead, because creating it may no
                // longer be possible.
                ClaimPhase::RetryCreate { at, .. } | ClaimPhase::RetryDelete { at, .. } => {
                    (at, false)
                }
                ClaimPhase::Exists | ClaimPhase::Creating { .. } | ClaimPhase::Deleting { .. } => {
                    continue;
                }
            };
            if at > self.gate.now {
                self.wake_at(at, WakeReason::Retry);
            } else if !retry_create {
                self.delete_claim(name);
            } else if self.slots > 0 {
                let (name, group) = (name.clone(), claim.group.clone());
                self.push_action(Action::CreateClaim { name, group }, Why::Claim);
            }
        }
        for name in &claims.lost {
            self.delete_claim(name);
        }
        // Iterate by group, so that groups that reuse their free claims are skipped without
        // visiting each claim.
        let free = &claims.free;
        let mut from = free.get_min().map(|(group, _, _)| group.clone());
        while let Some(group) = from.take() {
            let claim_config = claim_config(&group);
            if claim_config.is_none() || !config.reuses_claims(&group) {
                for name in claims.free_of(&group) {
                    if self.slots == 0 {
                        return;
                    }
                    let is_used = claims.all.get(name).is_some_and(|claim| claim.used);
                    if claim_config.is_none() || full(&group) || is_used {
                        self.delete_claim(name);
                    }
                }
            }
            let next = (format!("{group}\0").into(), Moment::FIRST, "".into());
            from = free.range(next..).next().map(|(group, _, _)| group.clone());
        }
    }

    fn delete_claim(&mut self, name: &Name) {
        if self.slots > 0 {
            self.push_action(Action::DeleteClaim { name: name.clone() }, Why::Claim);
        }
    }

    /// Resolves claims that several executors hold by deleting all but the newest. This happens
    /// when an executor of an earlier incarnation appears late, after its claim was reassigned.
    pub(crate) fn resolve_claim_conflicts(&mut self) {
        let shared = &self.snapshot.claims.shared;
        if shared.is_empty() || !self.gate.is_open() || self.gate.hold.is_some() {
            return;
        }
        for name in shared {
            let holders: Vec<ExecutorId> = self.snapshot.holders(name).collect();
            for id in &holders[..holders.len().saturating_sub(1)] {
                let Some(executor) = self.snapshot.executors.get(id) else {
                    continue;
                };
                let can_delete =
                    executor.lifecycle == Lifecycle::Wanted && executor.write == Write::None;
                if can_delete
                    && !self.is_deleted_by_plan(*id)
                    && executor.seen().is_some()
                    && self.slots > 0
                {
                    self.delete(*id, executor, None, Why::Claim);
                }
            }
        }
    }
}
