//! The garbage collectors: PodGC for pods whose node was deleted, and the one for objects
//! whose owners were deleted.

use super::{
    DeleteOptions,
    audit::Kind,
    containers,
    objects::Object,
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

    /// Returns whether an object with this UID exists that can be an owner.
    #[must_use]
    pub fn has_owner(&self, uid: &str) -> bool {
        self.owners.contains(uid)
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

    pub(super) fn metadata(&self, kind: Kind, name: &str) -> Option<&Metadata> {
        match kind {
            Kind::Pods => self.store.pods.get(name).map(|pod| &pod.metadata),
            Kind::Claims => self.store.claims.get(name).map(|claim| &claim.metadata),
            _ => self.object(kind, name).map(|object| &object.metadata),
        }
    }

    /// Replaces the owners of an object, if it exists and has others.
    pub(super) fn set_owners(&mut self, kind: Kind, name: &str, owners: Vec<OwnerReference>) {
        let existing = self.metadata(kind, name);
        let Some(before) = existing.filter(|it| it.owner_references != owners).cloned() else {
            return;
        };
        self.unregister_dependent(kind, &before);
        let metadata = Metadata {
            owner_references: owners,
            ..before
        };
        self.register_dependent(kind, &metadata);
        if let (Kind::Pods, Some(pod)) = (kind, self.store.pods.get(name)) {
            self.write_pod(Pod {
                metadata,
                ..Pod::clone(pod)
            });
        } else if let (Kind::Claims, Some(claim)) = (kind, self.store.claims.get(name)) {
            self.store.write_claim(Claim {
                metadata,
                ..Claim::clone(claim)
            });
        } else if let Some(object) = self.object(kind, name) {
            self.write_object(
                kind,
                Object {
                    metadata,
                    ..Object::clone(object)
                },
            );
        }
    }

    /// Indexes a new object under its owners, and plans garbage collection if an owner does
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
        self.has_owner(&owner.uid)
    }

    fn plan_collection(&mut self, kind: Kind, key: ObjectKey) {
        let delay = self.overrides.collector_delay.unwrap_or(OWNER_GC_DELAY);
        self.set_timer(delay, Timer::CollectDependent(kind, key));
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
        if !remaining.is_empty() {
            return self.set_owners(kind, &key.name, remaining);
        }
        let deleted = match kind {
            Kind::Pods => self
                .delete_pod(&key.name, &DeleteOptions::default())
                .map(drop),
            Kind::Claims => self.delete_claim(&key.name).map(drop),
            _ => self.delete_object(kind, &key.name),
        };
        debug_assert!(deleted.is_ok(), "{deleted:?}");
    }
}
