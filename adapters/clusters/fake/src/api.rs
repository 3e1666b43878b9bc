//! A client for the fake API server. Every request is recorded in the audit log.

use super::{
    Answer, ClaimList, DeleteOptions, ListOptions, ListRefused, Patch, PodList, Resize,
    audit::{Entry, Kind, Verb},
    world::World,
};
use evenkeel_api::{
    claim::Claim,
    pod::{Pod, PodStatus},
};
use evenkeel_core::{Name, Revision, Uid};
use evenkeel_port::{Lease, LeaseSpec};
use evenkeel_store::{WatchId, checks};
use std::sync::Arc;

impl World {
    /// Returns an API client with the given name, for a test that acts as a user, another
    /// controller or a kubelet. Its requests have no latency, and no faults are injected into them.
    pub fn api(&mut self, client_name: &str) -> Api<'_> {
        self.client(client_name.into(), true)
    }

    pub(super) fn client(&mut self, client_name: Name, delivered: bool) -> Api<'_> {
        Api {
            world: self,
            client_name,
            delivered,
        }
    }
}

/// A client of the fake API server, returned by [`World::api`]. Errors have the status code, reason
/// and message that a real server would return.
#[allow(
    clippy::missing_errors_doc,
    reason = "every method fails as the API server does"
)]
#[derive(Debug)]
pub struct Api<'a> {
    pub(super) world: &'a mut World,
    client_name: Name,
    /// Whether responses reach the client. This is false while a lost response is simulated.
    pub(super) delivered: bool,
}

impl Api<'_> {
    /// Records a request in the audit log, with the revision of its response or its error code.
    pub(super) fn log(
        &mut self,
        kind: Kind,
        verb: Verb,
        name: &str,
        result: Result<Option<u64>, u16>,
    ) {
        self.world.record_request(Entry {
            at: self.world.now,
            by: self.client_name.clone(),
            kind,
            verb,
            name: name.into(),
            code: match result {
                Ok(_) if verb == Verb::Create => 201,
                Ok(_) => 200,
                Err(code) => code,
            },
            revision: result.ok().flatten(),
            delivered: self.delivered,
        });
    }

    pub(super) fn log_result<T>(
        &mut self,
        kind: Kind,
        verb: Verb,
        name: &str,
        result: Answer<T>,
        revision: fn(&T) -> Option<u64>,
    ) -> Answer<T> {
        let logged = result.as_ref().map(revision);
        self.log(kind, verb, name, logged.map_err(|refused| refused.code));
        result
    }

    /// POST of a pod, as JSON.
    pub fn create(&mut self, manifest: &str) -> Answer<Arc<Pod>> {
        let decoded = checks::decode::<Pod>(checks::POD, manifest);
        let name = decoded.as_ref().map(|(pod, _)| pod.metadata.name.clone());
        let name = name.unwrap_or_default();
        let result = decoded.and_then(|(pod, manifest)| self.world.create_pod(pod, &manifest));
        self.log_result(Kind::Pods, Verb::Create, &name, result, pod_revision)
    }

    /// GET of a pod.
    pub fn get(&mut self, name: &str) -> Answer<Arc<Pod>> {
        let result = self.world.get_pod(name);
        self.log_result(Kind::Pods, Verb::Get, name, result, pod_revision)
    }

    /// DELETE of a pod. Returns the pod as it was last written, with the revision of its removal if
    /// it was removed immediately.
    pub fn delete(&mut self, name: &str, options: &DeleteOptions) -> Answer<Arc<Pod>> {
        let result = self.world.delete_pod(name, options);
        self.log_result(Kind::Pods, Verb::Delete, name, result, pod_revision)
    }

    /// PATCH of a pod's metadata (merge patch).
    pub fn patch(&mut self, name: &str, patch: &Patch) -> Answer<Arc<Pod>> {
        let result = self.world.patch_pod(name, patch);
        self.log_result(Kind::Pods, Verb::Patch, name, result, pod_revision)
    }

    /// PUT of a pod's status, as a kubelet does.
    pub fn set_status(&mut self, name: &str, status: PodStatus) -> Answer<Arc<Pod>> {
        let result = self.world.write_status(name, status);
        self.log_result(Kind::Pods, Verb::Update, name, result, pod_revision)
    }

    /// POST of a binding, as a scheduler does.
    pub fn bind(&mut self, name: &str, node: &str) -> Answer<Arc<Pod>> {
        let result = self.world.bind_pod(name, node);
        self.log_result(Kind::Pods, Verb::Create, name, result, pod_revision)
    }

    /// POST of an eviction. Sets the `DisruptionTarget` condition, and the deletion timestamp in
    /// the next revision.
    pub fn evict(&mut self, name: &str, options: &DeleteOptions) -> Answer<Arc<Pod>> {
        let (reason, message) = super::Disruption::Eviction.reason_and_message();
        let result = self.world.disrupt_pod(name, reason, message, options);
        self.log_result(Kind::Pods, Verb::Create, name, result, pod_revision)
    }

    /// GET of one page of the pod list.
    pub fn list(&mut self, options: &ListOptions) -> Result<PodList, ListRefused> {
        let result = self.world.store.list_pods(options);
        let logged = result.as_ref().map(|list| Some(list.revision));
        let logged = logged.map_err(|refused| refused.answer.code);
        self.log(Kind::Pods, Verb::List, "", logged);
        result
    }

    /// Opens a watch for changes after the revision `from`. If `from` is too old, the request
    /// succeeds and the first event is an error. If it is in the future, the watch stays silent
    /// until that revision is reached. Read events with [`World::watch_event`].
    pub fn watch(&mut self, selector: &str, from: u64) -> Answer<WatchId> {
        let result = self.world.open_watch(selector, from, None);
        self.log_result(Kind::Pods, Verb::Watch, "", result, |_| None)
    }

    /// PATCH of a pod's `resize` subresource, which changes one container's memory.
    pub fn resize(&mut self, name: &str, resize: &Resize) -> Answer<Arc<Pod>> {
        let result = self.world.resize_pod(name, resize);
        self.log_result(Kind::PodResize, Verb::Patch, name, result, pod_revision)
    }

    /// POST of a persistent volume claim, as JSON.
    pub fn create_claim(&mut self, manifest: &str) -> Answer<Arc<Claim>> {
        let decoded = checks::decode::<Claim>(checks::CLAIM, manifest);
        let name = decoded
            .as_ref()
            .map(|(claim, _)| claim.metadata.name.clone());
        let name = name.unwrap_or_default();
        let result = decoded.and_then(|(claim, _)| self.world.create_claim(claim));
        self.log_result(Kind::Claims, Verb::Create, &name, result, claim_revision)
    }

    /// GET of a persistent volume claim.
    pub fn get_claim(&mut self, name: &str) -> Answer<Arc<Claim>> {
        let result = self.world.store.get_claim(name);
        self.log_result(Kind::Claims, Verb::Get, name, result, claim_revision)
    }

    /// DELETE of a persistent volume claim. Returns the terminating claim.
    pub fn delete_claim(&mut self, name: &str) -> Answer<Arc<Claim>> {
        let result = self.world.delete_claim(name);
        self.log_result(Kind::Claims, Verb::Delete, name, result, claim_revision)
    }

    /// GET of all persistent volume claims that match `selector`, in a single page.
    pub fn list_claims(&mut self, selector: &str) -> Answer<ClaimList> {
        let result = self.world.store.list_claims(selector);
        let revision = |list: &ClaimList| Some(list.revision);
        self.log_result(Kind::Claims, Verb::List, "", result, revision)
    }

    /// GET of a Lease.
    pub fn get_lease(&mut self, name: &str) -> Answer<Lease> {
        let result = self.world.store.get_lease(name);
        self.log_result(Kind::Leases, Verb::Get, name, result, lease_revision)
    }

    /// POST of a Lease.
    pub fn create_lease(&mut self, name: &str, spec: &LeaseSpec) -> Answer<Lease> {
        let result = self.world.create_lease(name, spec);
        self.log_result(Kind::Leases, Verb::Create, name, result, lease_revision)
    }

    /// PUT of a Lease with its UID and revision.
    pub fn replace_lease(
        &mut self,
        name: &str,
        uid: &Uid,
        revision: Revision,
        spec: &LeaseSpec,
    ) -> Answer<Lease> {
        let World { store, config, .. } = self.world;
        let result = store.replace_lease(&config.namespace, name, uid, revision, spec);
        self.log_result(Kind::Leases, Verb::Update, name, result, lease_revision)
    }

    /// DELETE of a Lease with preconditions. Returns the deleted Lease.
    pub fn delete_lease(&mut self, name: &str, uid: &Uid, revision: Revision) -> Answer<Lease> {
        let result = self.world.delete_lease(name, uid, revision);
        self.log_result(Kind::Leases, Verb::Delete, name, result, lease_revision)
    }
}

fn pod_revision(pod: &Arc<Pod>) -> Option<u64> {
    pod.metadata.resource_version.parse().ok()
}

fn claim_revision(claim: &Arc<Claim>) -> Option<u64> {
    claim.metadata.resource_version.parse().ok()
}

fn lease_revision(lease: &Lease) -> Option<u64> {
    Some(lease.revision.get())
}
