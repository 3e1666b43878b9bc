//! The objects that only the HTTP API writes: Jobs, Secrets, Events, and the metadata of Leases,
//! whose specs are in the store. All of them can own objects and be garbage-collected.

use super::{Answer, audit::Kind, world::World};
use evenkeel_api::pod::Metadata;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::sync::Arc;

/// An object of any kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Object {
    #[serde(default)]
    pub metadata: Metadata,
    #[serde(flatten)]
    pub content: Map<String, Value>,
}

impl World {
    pub(super) fn object(&self, kind: Kind, name: &str) -> Option<&Arc<Object>> {
        self.objects.get(&(kind, name.into()))
    }

    /// Writes an object at the next revision.
    pub(super) fn write_object(&mut self, kind: Kind, mut object: Object) -> Arc<Object> {
        let name = &object.metadata.name;
        let revision = match (kind, self.store.get_lease(name)) {
            (Kind::Leases, Ok(lease)) => {
                let written = self.store.write_lease(name, lease.uid, &lease.spec);
                written.revision.get()
            }
            _ => self.store.next_revision(),
        };
        object.metadata.resource_version = revision.to_string();
        self.index_object(kind, object)
    }

    /// Stores an object without a new revision, and passes it to the garbage collector.
    pub(super) fn index_object(&mut self, kind: Kind, object: Object) -> Arc<Object> {
        let object = Arc::new(object);
        let key = (kind, object.metadata.name.as_str().into());
        if let Some(before) = self.objects.insert(key, Arc::clone(&object)) {
            self.unregister_dependent(kind, &before.metadata);
        }
        self.add_owner(&object.metadata.uid);
        self.register_dependent(kind, &object.metadata);
        object
    }

    /// Deletes an object unconditionally.
    pub(super) fn delete_object(&mut self, kind: Kind, name: &str) -> Answer<()> {
        if kind == Kind::Leases {
            return self.remove_lease(name);
        }
        self.store.next_revision();
        self.forget_object(kind, name);
        Ok(())
    }

    /// Removes a deleted object, and lets the garbage collector delete its dependents.
    pub(super) fn forget_object(&mut self, kind: Kind, name: &str) {
        if let Some(object) = self.objects.remove(&(kind, name.into())) {
            self.unregister_dependent(kind, &object.metadata);
            self.delete_owner(&object.metadata.uid);
        }
    }

    /// Indexes the objects again after a restore, which rolls back only the store.
    pub(super) fn reindex_objects(&mut self) {
        for ((kind, name), object) in self.objects.clone() {
            let lease = self.store.leases.get(&name);
            let is_restored = lease.is_some_and(|it| it.uid.to_string() == object.metadata.uid);
            match kind == Kind::Leases && !is_restored {
                true => self.forget_object(kind, &name),
                false => self.register_dependent(kind, &object.metadata),
            }
        }
    }
}
