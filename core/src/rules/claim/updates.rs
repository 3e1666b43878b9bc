//! CLAIM: applies actions, responses and lists to the state of claims, and tracks which executors
//! hold them.

use super::{Claim, ClaimPhase};
use crate::{
    input::ClaimView,
    observed::{Outcome, PodView, Refusal},
    output::{Cause, Why},
    plan::Class,
    rules::{
        fail::hold::HoldReason,
        grow::limiter::{Verb, retry_delay},
        see::ViewSource,
    },
    snapshot::{Executor, FleetState, Reducer, Scope, keys_where, set_membership},
    types::{ActionId, ExecutorId, Group, Moment, Name, Span, Time},
};
use im::OrdSet;
use std::collections::BTreeSet;

fn holders(index: &OrdSet<(Name, ExecutorId)>, name: &Name) -> impl Iterator<Item = ExecutorId> {
    let held = index.range((name.clone(), ExecutorId::new(0, 0))..);
    held.take_while(move |(held, _)| held == name)
        .map(|(_, id)| *id)
}

impl Reducer<'_> {
    pub(crate) fn on_claim_create_issued(&mut self, action: ActionId, name: &Name, group: &Group) {
        let now = self.now;
        let (tries, unclear) = match self.claims.all.get(name).map(|claim| claim.phase) {
            Some(ClaimPhase::RetryCreate { tries, .. }) => (tries, true),
            _ => {
                self.claims.next = self.claims.next.saturating_add(1);
                (0, false)
            }
        };
        let claim_config = self.config.group(group).claims.as_ref();
        let claim = Claim {
            group: group.clone(),
            class: claim_config.and_then(|claim_config| claim_config.class.clone()),
            bytes: claim_config.map_or(0, |claim_config| claim_config.bytes),
            created_at: now.into(),
            since: now,
            phase: ClaimPhase::Creating { tries, unclear },
            untried: true,
            ..Claim::default()
        };
        self.claims.all.insert(name.clone(), claim);
        self.track_claim_action(action, name);
    }

    pub(crate) fn on_claim_delete_issued(&mut self, action: ActionId, name: &Name) {
        if let Some(claim) = self.claims.all.get_mut(name) {
            let tries = match claim.phase {
                ClaimPhase::RetryDelete { tries, .. } => tries,
                _ => 0,
            };
            claim.phase = ClaimPhase::Deleting { tries };
        }
        self.track_claim_action(action, name);
    }

    fn track_claim_action(&mut self, action: ActionId, name: &Name) {
        self.claims.actions.insert(action, name.clone());
        self.claims.busy.insert(name.clone());
        self.limiter.others_in_flight += 1;
        self.refresh_claim(name);
    }

    /// Applies the response to an action on a claim. Returns `false` if `action` was not a claim
    /// action.
    pub(crate) fn apply_claim_response(&mut self, action: ActionId, outcome: &Outcome) -> bool {
        let Some(name) = self.claims.actions.remove(&action) else {
            return false;
        };
        let claim = self.claims.all.get(&name).cloned();
        let group = claim.as_ref().map(|claim| claim.group.clone());
        self.notify_limiter(action, Verb::Claim, group, outcome);
        let Some(claim) = claim else {
            return true;
        };
        let next_retry = |tries: u8| {
            (
                self.now.after(retry_delay(self.config, tries)),
                tries.saturating_add(1),
            )
        };
        match (claim.phase, outcome) {
            (ClaimPhase::Creating { .. }, Outcome::Done { .. }) => {
                self.set_refused_finding("create claim", false);
                self.set_claim_phase(&name, ClaimPhase::Exists);
            }
            // The name is taken, so the next claim uses the next number. If the existing claim came
            // from an earlier attempt, it has the fleet's labels and the next list finds it.
            (ClaimPhase::Creating { .. }, Outcome::Exists(_)) => self.drop_claim(&name),
            (ClaimPhase::Creating { tries, unclear }, _) => {
                let (at, tries) = next_retry(tries);
                let refused = matches!(outcome, Outcome::Refused(_));
                if let Outcome::Refused(refusal) = outcome {
                    self.on_claim_refused(&claim.group, action, refusal);
                }
                if refused && !unclear {
                    self.drop_claim(&name);
                } else {
                    self.set_claim_phase(&name, ClaimPhase::RetryCreate { at, tries });
                }
            }
            (ClaimPhase::Deleting { .. }, Outcome::Done { .. } | Outcome::Absent) => {
                self.set_refused_finding("delete claim", false);
                self.drop_claim(&name);
            }
            (ClaimPhase::Deleting { tries }, _) => {
                let (at, tries) = next_retry(tries);
                let denied = matches!(
                    outcome,
                    Outcome::Refused(Refusal::Forbidden(_) | Refusal::NotPermitted(..))
                );
                if matches!(outcome, Outcome::Refused(refusal) if refusal.is_permission_error()) {
                    self.set_refused_finding("delete claim", true);
                }
                // A fleet that no longer uses claims may have lost the permission to delete them.
                // Do not block the shutdown on that.
                if denied && self.shutdown.is_some() && !self.config.uses_claims() {
                    self.drop_claim(&name);
                } else {
                    self.set_claim_phase(&name, ClaimPhase::RetryDelete { at, tries });
                }
            }
            (
                ClaimPhase::Exists
                | ClaimPhase::RetryCreate { .. }
                | ClaimPhase::RetryDelete { .. },
                _,
            ) => {}
        }
        true
    }

    /// FAIL-3: holds the group after a refused claim create.
    fn on_claim_refused(&mut self, group: &Group, action: ActionId, refusal: &Refusal) {
        let reason = match refusal {
            Refusal::NamespaceGone => HoldReason::NamespaceGone,
            Refusal::Quota(_) | Refusal::QuotaRace => HoldReason::Quota,
            Refusal::NotPermitted(..) | Refusal::Forbidden(_) | Refusal::Invalid(_) => {
                if refusal.is_permission_error() || matches!(refusal, Refusal::Invalid(_)) {
                    self.set_refused_finding("create claim", true);
                }
                match refusal {
                    Refusal::NotPermitted(denial, _) => HoldReason::Denied(*denial),
                    _ => HoldReason::ClaimRejected,
                }
            }
            // The concurrency limiter or the lease already pauses all writes in these cases.
            Refusal::TooLate
            | Refusal::NotSent(_)
            | Refusal::Throttled { .. }
            | Refusal::Unauthorized => return,
        };
        let (config, now, newest) = (self.config, self.now, self.newest_action);
        if let Some(state) = self.groups.get_mut(group) {
            state.extend_hold(config, now, action, newest, reason);
        }
        // After a quota conflict, the next attempt may well succeed.
        if *refusal != Refusal::QuotaRace {
            self.clear_suspect_claims(group);
        }
    }

    /// Makes the group's suspect claims usable again, because no new claim can be created.
    fn clear_suspect_claims(&mut self, group: &Group) {
        let names = keys_where(&self.claims.all, |_, claim| {
            claim.group == *group && claim.suspect_since.is_some()
        });
        self.change_claims(&names, |claim| claim.suspect_since = None);
    }

    fn set_claim_phase(&mut self, name: &Name, phase: ClaimPhase) {
        let snapshot = &mut self.snapshot.state;
        if let Some(claim) = snapshot.claims.all.get_mut(name) {
            claim.phase = phase;
            if phase == ClaimPhase::Exists {
                claim.since = snapshot.now;
                snapshot.claims.busy.remove(name);
            }
        }
        self.refresh_claim(name);
    }

    fn drop_claim(&mut self, name: &Name) {
        self.claims.lost.remove(name);
        if let Some(claim) = self.claims.all.remove(name) {
            self.claims
                .free
                .remove(&(claim.group, claim.created_at, name.clone()));
        }
        self.claims.busy.remove(name);
    }

    /// Applies the claims from a list that was requested at `started`. The list's pods must be
    /// applied first.
    pub(crate) fn apply_claim_list(&mut self, started: Time, listed: &[ClaimView]) {
        let listed_names: BTreeSet<&Name> = listed.iter().map(|view| &view.name).collect();
        let gone = keys_where(&self.claims.all, |name, claim| {
            let is_conclusive = match claim.phase {
                ClaimPhase::Exists => claim.since < started,
                ClaimPhase::RetryDelete { .. } => true,
                // The retry is overdue and the claim may no longer be needed. Keeping it would
                // block its group for no reason.
                ClaimPhase::RetryCreate { at, .. } => at <= started,
                ClaimPhase::Creating { .. } | ClaimPhase::Deleting { .. } => false,
            };
            is_conclusive && !listed_names.contains(name)
        });
        for name in gone {
            self.drop_claim(&name);
        }
        for view in listed {
            self.observe_claim(view);
        }
    }

    fn observe_claim(&mut self, view: &ClaimView) {
        let now = self.now;
        let claims = &mut self.claims;
        let claim = claims.all.entry(view.name.clone());
        let claim = claim.or_insert_with(|| Claim {
            group: view.group.clone(),
            created_at: Moment::from(now).before(Span(view.age_ms)),
            since: now,
            used: true,
            ..Claim::default()
        });
        claim.deleting = view.deleting;
        claim.bytes = view.bytes;
        claim.class = view.class.clone().or(claim.class.take());
        if let ClaimPhase::RetryCreate { .. } = claim.phase {
            claim.phase = ClaimPhase::Exists;
            claim.since = now;
            claims.busy.remove(&view.name);
        }
        self.refresh_claim(&view.name);
    }

    /// CLAIM: deletes executors that can never start because their claim is missing or being
    /// deleted.
    pub(crate) fn delete_executors_without_claims(&mut self, first: bool) {
        if !self.config.uses_claims() {
            return;
        }
        let claims = &self.claims.all;
        let cannot_start = |executor: &Executor| {
            let lookup = || executor.claims().iter().map(|claim| claims.get(claim));
            let absent = lookup().any(|claim| claim.is_none());
            let deleting = lookup().flatten().any(|claim| claim.deleting);
            let pending = executor.class() == Some(Class::Pending);
            // The registration may come from an earlier pod with this name. A pod that is still
            // pending and whose claim is missing is not running.
            let registered = executor.is_registered();
            let unseen = first && !executor.is_running() && !registered;
            absent && (pending || unseen) || deleting && pending && !registered
        };
        for id in self.ids_where(cannot_start) {
            self.mark_for_deletion(id, Why::Claim, Cause::Released);
        }
    }

    /// CLAIM: deletes an executor that appears late if one of its claims has been deleted in the
    /// meantime.
    pub(crate) fn delete_if_claim_is_gone(
        &mut self,
        id: ExecutorId,
        view: &PodView,
        source: ViewSource,
    ) {
        if view.claims.is_empty() || !self.config.uses_claims() {
            return;
        }
        // The next plan detects claims that another executor has taken over. Only watch events
        // after the first list are checked here: a list's claims are applied after its pods, and
        // before this incarnation's first list there may be claims that are not known yet.
        let late = source == ViewSource::Event && self.leadership.synced;
        let gone = |claim: &Name| late && !self.claims.all.contains_key(claim);
        if view.claims.iter().any(gone) {
            self.mark_for_deletion(id, Why::Claim, Cause::Released);
        }
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// CLAIM: recomputes whether a claim is free, shared or lost. A claim is free if no existing
    /// pod and no in-flight executor holds it.
    pub(crate) fn refresh_claim(&mut self, name: &Name) {
        let held = self.is_held(name);
        let shared = self.holders(name).nth(1).is_some();
        set_membership(&mut self.claims.shared, name.clone(), shared);
        let config = self.config;
        let claims = &mut self.claims;
        let Some(claim) = claims.all.get_mut(name) else {
            return;
        };
        claim.used |= held;
        let key = (claim.group.clone(), claim.created_at, name.clone());
        let free = !held && claim.phase == ClaimPhase::Exists && !claim.deleting;
        let group = config.group(&claim.group);
        let is_unusable = group
            .claims
            .as_ref()
            .is_some_and(|wanted| !claim.matches(wanted));
        let lost =
            claim.bytes == 0 || claim.abandoned || (is_unusable && !group.keep_unusable_claims);
        set_membership(&mut claims.free, key, free && !lost);
        set_membership(&mut claims.lost, name.clone(), free && lost);
    }

    /// Clears the problem flags of claims with which an executor has started running.
    pub(crate) fn mark_claims_working(&mut self, names: &[Name]) {
        self.change_claims(names, |claim| {
            (claim.suspect_since, claim.untried, claim.unschedulable) = (None, false, false);
        });
    }

    /// Marks the claims of an executor that ended without ever getting a node.
    pub(crate) fn mark_claims_unschedulable(&mut self, names: &[Name]) {
        self.change_claims(names, |claim| claim.unschedulable = true);
    }

    /// Marks claims as suspect because their executor timed out while waiting with them.
    pub(crate) fn mark_claims_suspect(&mut self, names: &[Name]) {
        let now = self.now;
        self.change_claims(names, |claim| claim.suspect_since = Some(now.into()));
    }

    /// Marks the claims of a pod that may still exist, but whose removal is no longer awaited.
    /// Deleting them is safe, because Kubernetes keeps a claim while a scheduled pod uses it.
    pub(crate) fn abandon_claims(&mut self, names: &[Name]) {
        self.change_claims(names, |claim| claim.abandoned = true);
    }

    fn change_claims(&mut self, names: &[Name], change: impl Fn(&mut Claim)) {
        for name in names {
            if let Some(claim) = self.claims.all.get_mut(name) {
                change(claim);
            }
        }
    }
}

impl FleetState {
    /// Returns the name of the `n`th new claim in a plan, counting from 0.
    pub(super) fn claim_name(&self, n: u32) -> Name {
        let number = self.claims.next.saturating_add(n).saturating_add(1);
        let incarnation = self.leadership.incarnation;
        format!("{}-claim-{incarnation}-{number}", self.fleet).into()
    }

    /// Returns the executors that hold the claim, ordered by ID.
    pub(crate) fn holders(&self, name: &Name) -> impl Iterator<Item = ExecutorId> {
        holders(&self.index.claims, name)
    }

    pub(crate) fn is_held(&self, name: &Name) -> bool {
        let orphans = &self.index.orphan_claims;
        self.holders(name)
            .chain(holders(orphans, name))
            .next()
            .is_some()
    }
}
