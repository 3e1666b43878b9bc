//! The API server as one of its clients sees it: each request is answered and noted in the audit log.

use super::{
    Answer, ClaimList, DeleteOptions, ListOptions, ListRefused, Patch, PodList, Resize,
    audit::{Entry, Kind, Verb},
    checks,
    watch::WatchId,
    world::World,
};
use crate::{
    api::{
        claim::Claim,
        pod::{Pod, PodStatus},
    },
    port::{Lease, LeaseSpec},
};
use evenkeel_core::{Name, Revision, Uid};
use std::sync::Arc;

impl World {
    /// The API server, for a client of that name: a stranger, a test, a kubelet that a test plays. Its requests take
    /// no time and meet no weather.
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

/// One client of the API server; made by [`World::api`]. All answers are a server's: an error says with which code,
/// reason and message it refused.
#[allow(
    clippy::missing_errors_doc,
    reason = "each is refused as the API server refuses it"
)]
#[derive(Debug)]
pub struct Api<'a> {
    world: &'a mut World,
    client_name: Name,
    /// Whether it gets the answers.
    pub(super) delivered: bool,
}

impl Api<'_> {
    /// Notes a request: with the revision in its answer, or the code of the refusal.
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

    fn log_result<T>(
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

    /// DELETE of a pod. The answer is the pod as it was last written; where it went at once, at the revision of its
    /// going.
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

    /// POST of an eviction: the condition `DisruptionTarget`, and in the next revision the deletion timestamp.
    pub fn evict(&mut self, name: &str, options: &DeleteOptions) -> Answer<Arc<Pod>> {
        let (reason, message) = super::Disruption::Eviction.reason_and_message();
        let result = self.world.disrupt_pod(name, reason, message, options);
        self.log_result(Kind::Pods, Verb::Create, name, result, pod_revision)
    }

    /// GET of the pods: one page of them.
    pub fn list(&mut self, options: &ListOptions) -> Result<PodList, ListRefused> {
        let result = self.world.list_pods(options);
        let logged = result.as_ref().map(|list| Some(list.revision));
        let logged = logged.map_err(|refused| refused.answer.code);
        self.log(Kind::Pods, Verb::List, "", logged);
        result
    }

    /// Opens a watch on what changes after `from`. Too old a revision is not refused, but told as the first event;
    /// one that is still to come is waited for in silence. Read it with [`World::watch_event`].
    pub fn watch(&mut self, selector: &str, from: u64) -> Answer<WatchId> {
        let result = self.world.open_watch(selector, from);
        self.log_result(Kind::Pods, Verb::Watch, "", result, |_| None)
    }

    /// PATCH of a pod's subresource `resize`: of one container's memory.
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
        let result = self.world.get_claim(name);
        self.log_result(Kind::Claims, Verb::Get, name, result, claim_revision)
    }

    /// DELETE of a persistent volume claim. The answer is the claim on its way out.
    pub fn delete_claim(&mut self, name: &str) -> Answer<Arc<Claim>> {
        let result = self.world.delete_claim(name);
        self.log_result(Kind::Claims, Verb::Delete, name, result, claim_revision)
    }

    /// GET of the persistent volume claims, on one page.
    pub fn list_claims(&mut self, selector: &str) -> Answer<ClaimList> {
        let result = self.world.list_claims(selector);
        let revision = |list: &ClaimList| Some(list.revision);
        self.log_result(Kind::Claims, Verb::List, "", result, revision)
    }

    /// GET of a Lease.
    pub fn get_lease(&mut self, name: &str) -> Answer<Lease> {
        let result = self.world.get_lease(name);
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
        let result = self.world.replace_lease(name, uid, revision, spec);
        self.log_result(Kind::Leases, Verb::Update, name, result, lease_revision)
    }

    /// DELETE of a Lease with preconditions. The answer is the Lease as it was.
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
