//! Persistent volume claims: create, list and delete, including PVC protection while a scheduled
//! pod uses the claim.

use super::{
    Answer, audit::Kind, checks, refusal, selector::Selector, timers::ObjectKey, timers::Timer,
    world::World,
};
use crate::api::{
    claim::{Claim, PROTECTION},
    pod::Pod,
};
use evenkeel_core::{Name, Span};
use std::sync::Arc;

const CLAIMS: &str = Kind::Claims.resource();
/// Approximate reaction time of the PVC protection controller.
const PROTECTION_DELAY: Span = Span(50);

/// A list of claims.
#[derive(Clone, Debug, PartialEq)]
pub struct ClaimList {
    /// The revision of the whole list.
    pub revision: u64,
    /// The claims, in order of name.
    pub items: Vec<Arc<Claim>>,
}

impl World {
    pub(super) fn create_claim(&mut self, mut claim: Claim) -> Answer<Arc<Claim>> {
        self.check_namespace(CLAIMS, &claim.metadata.name)?;
        checks::validate_claim(&mut claim, &self.config.namespace)?;
        self.check_claim_quota(&claim.metadata.name)?;
        let name: Name = claim.metadata.name.as_str().into();
        if let Some(existing) = self.claims.get(&name) {
            let deleting = existing.metadata.deletion_timestamp.is_some();
            return Err(refusal::already_exists(CLAIMS, &name, deleting));
        }
        self.init_metadata(&mut claim.metadata);
        let finalizers = &mut claim.metadata.finalizers;
        if !finalizers.iter().any(|finalizer| finalizer == PROTECTION) {
            finalizers.push(PROTECTION.to_owned());
        }
        let claim = self.write_claim(claim);
        self.register_dependent(Kind::Claims, &claim.metadata);
        let waits_for_claim =
            |pod: &&Name| self.store.pods.get(pod).is_some_and(|pod| uses(pod, &name));
        let waiting: Vec<Name> = self
            .parked
            .values()
            .filter(waits_for_claim)
            .cloned()
            .collect();
        for pod in waiting {
            self.unpark(&pod);
        }
        Ok(claim)
    }

    pub(super) fn write_claim(&mut self, mut claim: Claim) -> Arc<Claim> {
        let revision = self.store.next_revision();
        claim.metadata.resource_version = revision.to_string();
        let claim = Arc::new(claim);
        let name = claim.metadata.name.as_str().into();
        self.claims.write(revision, name, Arc::clone(&claim), false);
        claim
    }

    pub(super) fn get_claim(&self, name: &str) -> Answer<Arc<Claim>> {
        let existing = self.claims.get(name).cloned();
        existing.ok_or_else(|| refusal::not_found(CLAIMS, name))
    }

    /// Sets the claim's deletion timestamp. The claim is removed once no scheduled pod uses it.
    pub(super) fn delete_claim(&mut self, name: &str) -> Answer<Arc<Claim>> {
        let existing = self.get_claim(name)?;
        if existing.metadata.deletion_timestamp.is_some() {
            return Ok(existing);
        }
        let mut claim = Claim::clone(&existing);
        claim.metadata.deletion_timestamp = Some(self.wall_second());
        claim.metadata.deletion_grace_period_seconds = Some(0);
        let claim = self.write_claim(claim);
        self.plan_protection_check(name);
        Ok(claim)
    }

    pub(super) fn list_claims(&self, selector: &str) -> Answer<ClaimList> {
        let selector = Selector::parse(selector)?;
        let all = self.claims.current().values();
        let selected = all.filter(|claim| selector.matches(&claim.metadata.labels));
        Ok(ClaimList {
            revision: self.store.revision(),
            items: selected.cloned().collect(),
        })
    }

    /// Returns the scheduler's message if one of the pod's claims is missing or being deleted.
    pub(super) fn missing_claim_message(&self, pod: &Pod) -> Option<String> {
        claims_of(pod).find_map(|name| {
            let problem = match self.claims.get(name) {
                None => "not found",
                Some(claim) if claim.metadata.deletion_timestamp.is_some() => "is being deleted",
                Some(_) => return None,
            };
            Some(format!("persistentvolumeclaim {name:?} {problem}."))
        })
    }

    /// Rechecks the protection of the claims that a removed pod used.
    pub(super) fn forget_claim_user(&mut self, pod: &Pod) {
        for claim in claims_of(pod) {
            self.plan_protection_check(claim);
        }
    }

    fn plan_protection_check(&mut self, name: &str) {
        if let Some(claim) = self.claims.get(name)
            && claim.metadata.deletion_timestamp.is_some()
        {
            let key = ObjectKey::of(&claim.metadata);
            self.set_timer(PROTECTION_DELAY, Timer::Unprotect(key));
        }
    }

    /// Removes a terminating claim unless a scheduled pod uses it. A finished pod still counts as a
    /// user.
    pub(super) fn remove_claim_if_unused(&mut self, key: &ObjectKey) {
        let existing = self.claims.get(&key.name);
        let Some(claim) = existing
            .filter(|claim| *claim.metadata.uid == *key.uid)
            .cloned()
        else {
            return;
        };
        let mut pods = self.store.pods.current().values();
        let used = pods.any(|pod| pod.spec.node_name.is_some() && uses(pod, &key.name));
        let has_other_finalizers = claim
            .metadata
            .finalizers
            .iter()
            .any(|finalizer| finalizer != PROTECTION);
        if claim.metadata.deletion_timestamp.is_some() && !used && !has_other_finalizers {
            let revision = self.store.next_revision();
            self.unregister_dependent(Kind::Claims, &claim.metadata);
            self.claims.remove(revision, &key.name, claim, false);
        }
    }
}

/// Returns the names of the claims that the pod's volumes refer to.
fn claims_of(pod: &Pod) -> impl Iterator<Item = &str> {
    let volumes = pod.spec.volumes.iter();
    volumes.filter_map(|volume| Some(volume.persistent_volume_claim.as_ref()?.claim_name.as_str()))
}

fn uses(pod: &Pod, claim: &str) -> bool {
    claims_of(pod).any(|name| name == claim)
}
