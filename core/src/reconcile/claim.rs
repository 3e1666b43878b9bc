//! CLAIM: which executor uses which claim, which claims are made, and which are no longer needed.

use super::{GroupSummary, Planner};
use crate::{
    config::Config,
    input::Shutdown,
    output::{Action, Why},
    plan::WakeReason,
    snapshot::{
        Snapshot,
        claims::ClaimPhase,
        record::{Lifecycle, Write},
    },
    types::{ExecutorId, Group, Moment, Name},
};

/// The claims that a group's new executors may use.
#[derive(Clone)]
pub(super) struct ClaimSupply {
    /// The first of those that are free.
    free: std::vec::IntoIter<Name>,
    /// There are others.
    has_more: bool,
}

impl ClaimSupply {
    /// As many as `most` new executors may use; None where the group's executors use no claims. Those with which one got no node
    /// come last, or the next one would wait for the same room.
    pub fn new(snapshot: &Snapshot, config: &Config, group: &Group, limit: u32) -> Option<Self> {
        let claim_config = config.group(group).claims.as_ref()?;
        let limit = usize::try_from(limit).unwrap_or(usize::MAX);
        let claims = &snapshot.claims;
        let from = (group.clone(), Moment::FIRST, Name::from(""));
        let group_claims = claims.free.range(from..);
        let group_claims = group_claims.take_while(|(owner, _, _)| owner == group);
        let group_claims =
            group_claims.filter_map(|(_, _, name)| Some((name, claims.all.get(name)?)));
        let mut group_claims = group_claims.filter(|(_, claim)| claim.fits(claim_config));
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

    /// How many new executors need not wait for one now.
    pub fn remaining(&self) -> u64 {
        self.free.len() as u64
    }

    /// Whether it is for want of claims that fewer than so many executors are made.
    pub fn is_short(&self, missing: u64) -> bool {
        !self.has_more && self.remaining() < missing
    }

    /// The claim that the next new executor uses; None where it must wait for one.
    pub fn take(&mut self) -> Option<Name> {
        self.free.next()
    }
}

impl Planner<'_> {
    /// Decides to make claims for `waiting` executors of a group that got none, as far as effects may be begun; `made`: how many
    /// there are in this plan.
    pub(super) fn create_claims(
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
        // Those in the making will serve so many of them.
        let mut count = waiting.saturating_sub(claims.count_creating(group));
        if claim_config.wait && count > 0 {
            // No more claims than the group's target.
            let headroom = summary
                .surge_target()
                .saturating_sub(claims.count_usable(group, claim_config));
            count = count.min(headroom);
        }
        for _ in 0..count.min(u64::from(self.slots)) {
            let name = self.snapshot.claim_name(*created);
            *created += 1;
            let group = group.clone();
            self.push_action(Action::CreateClaim { name, group }, Why::Claim);
        }
    }

    /// Repeats what did not work, and deletes what nobody will use: claims of groups that are gone or never use one twice,
    /// and all of them at a shutdown.
    pub(super) fn clean_up_claims(&mut self) {
        let (config, desired, groups) = (self.config, self.desired, self.groups);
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
            let summary = groups.iter().find(|summary| summary.group == group);
            summary.is_none_or(|summary| summary.counting() >= summary.surge_target())
        };
        for name in &claims.busy {
            let Some(claim) = claims.all.get(name) else {
                continue;
            };
            // It may be there: made or not, that is settled before it is let be.
            let (at, retry_create) = match claim.phase {
                // FAIL-3: a repeat waits as its group's pods do: a refusal would make the hold longer.
                ClaimPhase::RetryCreate { at, .. } if claim_config(&claim.group).is_some() => {
                    let state = self.snapshot.groups.get(&claim.group);
                    let hold = state.and_then(|state| state.active_hold(self.gate.now));
                    (hold.map_or(at, |hold| hold.until.max(at)), true)
                }
                // GROW-3: one that is no longer wanted is deleted by its name: nobody may be able to make it any more.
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
        // Group by group: those whose free claims are of use are passed over as a whole.
        let free = &claims.free;
        let mut from = free.get_min().map(|(group, _, _)| group.clone());
        while let Some(group) = from.take() {
            let claim_config = claim_config(&group);
            if claim_config.is_none_or(|claim_config| !claim_config.reuse) {
                let group_claims = free.range((group.clone(), Moment::FIRST, Name::from(""))..);
                for (_, _, name) in group_claims.take_while(|(owner, _, _)| *owner == group) {
                    if self.slots == 0 {
                        return;
                    }
                    let claim = claims.all.get(name);
                    if claim_config.is_none()
                        || full(&group)
                        || claim.is_some_and(|claim| claim.used)
                    {
                        self.delete_claim(name);
                    }
                }
            }
            let next = (
                Group::from(format!("{group}\0")),
                Moment::FIRST,
                Name::from(""),
            );
            from = free.range(next..).next().map(|(group, _, _)| group.clone());
        }
    }

    fn delete_claim(&mut self, name: &Name) {
        if self.slots > 0 {
            self.push_action(Action::DeleteClaim { name: name.clone() }, Why::Claim);
        }
    }

    /// Where an executor of an earlier incarnation appeared late, its claim may be another's by now: of two, the older goes.
    pub(super) fn resolve_claim_conflicts(&mut self) {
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
