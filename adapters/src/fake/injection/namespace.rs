//! A namespace that is ending or gone, and one without its service account.

use super::super::{Answer, overrides::Namespace, refusal, world::World};

impl World {
    /// Changes how the namespace is. That it ends does not delete what is in it: a test deletes what it means to go.
    pub fn set_namespace(&mut self, state: Namespace) {
        self.overrides.namespace = state;
    }

    /// Whether the namespace has its service account `default`: that of a new one is made a moment after it, and until
    /// then no pods can be.
    pub fn set_service_account(&mut self, exists: bool) {
        self.overrides.no_service_account = !exists;
    }

    /// Whether the namespace takes an object.
    pub(in crate::fake) fn check_namespace(&self, resource: &str, name: &str) -> Answer<()> {
        let namespace = &self.config.namespace;
        match self.overrides.namespace {
            Namespace::Active => Ok(()),
            Namespace::Terminating => Err(refusal::terminating(resource, name, namespace)),
            Namespace::Missing => Err(refusal::not_found("namespaces", namespace)),
        }
    }

    pub(in crate::fake) fn check_service_account(&self, resource: &str, name: &str) -> Answer<()> {
        if !self.overrides.no_service_account {
            return Ok(());
        }
        let namespace = &self.config.namespace;
        let message = format!(
            "error looking up service account {namespace}/default: serviceaccount \"default\" not found"
        );
        Err(refusal::forbidden(resource, name, &message))
    }
}
