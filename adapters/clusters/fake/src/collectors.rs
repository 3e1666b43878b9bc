//! The garbage collectors: PodGC for pods whose node was deleted, and the one for pods and claims
//! whose owners were deleted.

use super::{
    DeleteOptions,
    audit::Kind,
    containers,
    timers::{ObjectKey, PodStep, Timer},
    world::World,
};
use evenkeel_api::{
    claim::Claim,
    pod::{Metadata, OwnerReference, Pod},
};
use evenkeel_core::{Name, Span, Time};
use std::sync::Arc;

/// Interval between PodGC's scans of all pods.
const POD_GC_INTERVAL: Span = Span::seconds(20);
/// Approximate time the garbage collector takes to notice a deleted owner.
const OWNER_GC_DELAY: Span = Span(500);

impl World {
    pub(super) fn plan_orphan_collection(&mut self, node: &str) {
        let after = self.config.fault_profile.pod_gc;
        self.set_timer(after, Timer::CollectOrphans(node.into()));
    }

    /// PodGC: marks the pods of a deleted node as failed, without a reason or exit code, and then
    /// deletes them.
    pub(super) fn collect_orphans(&mut self, node: &str) {
        if self.nodes.contains_key(node) {
            return;
        }
        for pod in self.pods_on(node) {
            if !containers::is_finished(&pod) {
                self.update_pod(&pod, |pod| {
                    "Failed".clone_into(&mut pod.status.phase);
                    let message = "PodGC: node no longer exists";
                    containers::set_disrupted(&mut pod.status, "DeletionByPodGC", message);
                });
            }
            self.delete_immediately(&pod.metadata.name);
        }
    }

    /// Plans PodGC's next scan for a terminating pod that was never scheduled and is held by a
    /// finalizer.
    pub(super) fn plan_unscheduled_collection(&mut self, pod: &Pod) {
        let next = (self.now.0 / POD_GC_INTERVAL.0 + 1) * POD_GC_INTERVAL.0;
        self.plan_pod_step(Time(next).since(self.now), pod, PodStep::Collect);
    }

    /// PodGC: marks an unscheduled, terminating pod as failed, because no kubelet will.
    pub(super) fn collect_unscheduled(&mut self, pod: &Arc<Pod>) {
        if pod.spec.node_name.is_none() && !containers::is_finished(pod) {
            self.update_pod(pod, |pod| "Failed".clone_into(&mut pod.status.phase));
        }
    }

    /// Adds an object that can own pods and claims, such as a driver or a Deployment. Only its UID
    /// is stored.
    pub fn add_owner(&mut self, uid: &str) {
        self.owners.insert(uid.into());
    }

    /// Deletes an owner. Pods and claims that have no other owner are garbage-collected.
    pub fn delete_owner(&mut self, uid: &str) {
        self.owners.remove(uid);
        for (kind, name) in self.dependents.remove(uid).unwrap_or_default() {
            if let Some(object) = self.metadata(kind, &name) {
                let key = ObjectKey::of(object);
                self.plan_collection(kind, key);
            }
        }
    }

    fn metadata(&self, kind: Kind, name: &str) -> Option<&Metadata> {
        match kind {
            Kind::Claims => self.store.claims.get(name).map(|claim| &claim.metadata),
            _ => self.store.pods.get(name).map(|pod| &pod.metadata),
        }
    }

    /// Indexes a new pod or claim under its owners, and plans garbage collection if an owner does
    /// not exist.
    pub(super) fn register_dependent(&mut self, kind: Kind, object: &Metadata) {
        let owners = &object.owner_references;
        for owner in owners {
            let dependents = self.dependents.entry(owner.uid.as_str().into());
            let dependents = dependents.or_default();
            dependents.insert((kind, object.name.as_str().into()));
        }
        if !owners.iter().all(|owner| self.owner_exists(owner)) {
            self.plan_collection(kind, ObjectKey::of(object));
        }
    }

    /// Removes a deleted object from its owners' dependents.
    pub(super) fn unregister_dependent(&mut self, kind: Kind, object: &Metadata) {
        let name = (kind, Name::from(object.name.as_str()));
        for owner in &object.owner_references {
            if let Some(dependents) = self.dependents.get_mut(owner.uid.as_str()) {
                dependents.remove(&name);
                if dependents.is_empty() {
                    self.dependents.remove(owner.uid.as_str());
                }
            }
        }
    }

    fn owner_exists(&self, owner: &OwnerReference) -> bool {
        self.owners.contains(owner.uid.as_str())
    }

    fn plan_collection(&mut self, kind: Kind, key: ObjectKey) {
        self.set_timer(OWNER_GC_DELAY, Timer::CollectDependent(kind, key));
    }

    /// Removes an object's references to deleted owners, or deletes the object if none of its
    /// owners exists.
    pub(super) fn collect_dependent(&mut self, kind: Kind, key: &ObjectKey) {
        let existing = self.metadata(kind, &key.name);
        let is_live = |metadata: &&Metadata| {
            *metadata.uid == *key.uid && metadata.deletion_timestamp.is_none()
        };
        let Some(object) = existing.filter(is_live) else {
            return;
        };
        let existing = object.owner_references.iter();
        let existing = existing.filter(|owner| self.owner_exists(owner));
        let remaining: Vec<OwnerReference> = existing.cloned().collect();
        if remaining.len() == object.owner_references.len() {
            return;
        }
        if remaining.is_empty() {
            let deleted = match kind {
                Kind::Claims => self.delete_claim(&key.name).map(drop),
                _ => self
                    .delete_pod(&key.name, &DeleteOptions::default())
                    .map(drop),
            };
            debug_assert!(deleted.is_ok(), "{deleted:?}");
        } else if let Some(pod) = self.pod_by_key(key) {
            self.update_pod(&pod, |pod| pod.metadata.owner_references = remaining);
        } else if let Some(claim) = self.store.claims.get(&key.name) {
            let mut claim = Claim::clone(claim);
            claim.metadata.owner_references = remaining;
            self.store.write_claim(claim);
        }
    }
}
