//! Leases: the store's handlers, plus admission control.

use super::{Answer, audit::Kind, world::World};
use evenkeel_core::{Name, Revision, Uid};
use evenkeel_port::{Lease, LeaseSpec};
use evenkeel_store::leases;

impl World {
    /// Returns the name of a fleet's Lease (LIVE-1).
    #[must_use]
    pub fn lease_name(fleet: &str) -> Name {
        leases::name_of(fleet)
    }

    pub(super) fn create_lease(&mut self, name: &str, spec: &LeaseSpec) -> Answer<Lease> {
        self.check_namespace(Kind::Leases.resource(), name)?;
        leases::create(self, name, spec)
    }

    pub(super) fn delete_lease(
        &mut self,
        name: &str,
        uid: &Uid,
        revision: Revision,
    ) -> Answer<Lease> {
        let deleted = self.store.delete_lease(name, uid, revision)?;
        self.forget_object(Kind::Leases, name);
        Ok(deleted)
    }

    /// Deletes a Lease unconditionally, as another client might.
    ///
    /// # Errors
    /// Returns 404 if the Lease does not exist.
    pub fn remove_lease(&mut self, name: &str) -> Answer<()> {
        self.store.remove_lease(name)?;
        self.forget_object(Kind::Leases, name);
        Ok(())
    }
}
