//! The request handlers for Leases, with compare-and-swap on revisions.

use super::{Answer, Kind, Server, Store, refusal};
use evenkeel_core::{Name, Revision, Uid};
use evenkeel_port::{Lease, LeaseSpec};
use std::sync::Arc;

const LEASES: &str = Kind::Leases.resource();
/// The kind as it appears in precondition error messages.
const LEASE: &str = "Lease.coordination.k8s.io";

/// Returns the name of a fleet's Lease (LIVE-1).
pub fn name_of(fleet: &str) -> Name {
    format!("evenkeel-{fleet}").into()
}

pub fn create(server: &mut impl Server, name: &str, spec: &LeaseSpec) -> Answer<Lease> {
    if server.store().leases.get(name).is_some() {
        return Err(refusal::already_exists(LEASES, name, false));
    }
    let uid = Uid::from(server.new_uid().as_str());
    Ok(server.store_mut().write_lease(name, uid, spec))
}

impl Store {
    pub fn get_lease(&self, name: &str) -> Answer<Lease> {
        let existing = self.leases.get(name).map(|lease| Lease::clone(lease));
        existing.ok_or_else(|| refusal::not_found(LEASES, name))
    }

    pub fn replace_lease(
        &mut self,
        namespace: &str,
        name: &str,
        uid: &Uid,
        revision: Revision,
        spec: &LeaseSpec,
    ) -> Answer<Lease> {
        // A PUT can create a Lease, but not if the request specifies a UID.
        let existing = self.get_lease(name).ok();
        let actual_uid = existing
            .as_ref()
            .map_or_else(String::new, |existing| existing.uid.to_string());
        let Some(existing) = existing.filter(|existing| existing.uid == *uid) else {
            let expected_uid = uid.to_string();
            return Err(refusal::uid_mismatch(
                LEASES,
                namespace,
                name,
                &expected_uid,
                &actual_uid,
            ));
        };
        if existing.revision != revision {
            return Err(refusal::modified(LEASES, name));
        }
        if existing.spec == *spec {
            return Ok(existing);
        }
        Ok(self.write_lease(name, existing.uid, spec))
    }

    pub fn delete_lease(&mut self, name: &str, uid: &Uid, revision: Revision) -> Answer<Lease> {
        let existing = self.get_lease(name)?;
        let (actual_uid, actual_revision) =
            (existing.uid.to_string(), existing.revision.to_string());
        refusal::preconditions(
            LEASE,
            name,
            (Some(uid), &actual_uid),
            (Some(revision), &actual_revision),
        )?;
        self.remove_lease(name)?;
        Ok(existing)
    }

    /// Deletes a Lease unconditionally.
    pub fn remove_lease(&mut self, name: &str) -> Answer<()> {
        let existing = Arc::new(self.get_lease(name)?);
        let revision = self.next_revision();
        self.leases.remove(revision, name, existing, false);
        Ok(())
    }

    /// Writes a Lease at the next revision, even if its spec is unchanged.
    pub fn write_lease(&mut self, name: &str, uid: Uid, spec: &LeaseSpec) -> Lease {
        let revision = self.next_revision();
        let lease = Lease {
            uid,
            revision: Revision::new(revision).unwrap_or(Revision(std::num::NonZeroU64::MIN)),
            spec: spec.clone(),
        };
        let stored = Arc::new(lease.clone());
        self.leases.write(revision, name.into(), stored, false);
        lease
    }
}
