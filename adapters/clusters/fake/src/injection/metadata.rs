//! Faults that make an object's metadata differ from what its fleet sent.

use super::super::{audit::Kind, world::World};
use evenkeel_api::{
    labels,
    pod::{Metadata, OwnerReference},
    stored::is_ownerless,
};
use evenkeel_core::Uid;
use std::sync::Arc;

impl World {
    /// Sets whether admission control replaces all labels of new pods and claims, like a policy
    /// that was meant to add one label.
    pub fn set_replacing_labels(&mut self, replacing: bool) {
        self.overrides.replaces_labels = replacing;
    }

    /// Removes the owner references of all pods and claims, as a restore from a backup does.
    pub fn drop_owners(&mut self) {
        let has_owner = |_, object: &Metadata| !object.owner_references.is_empty();
        self.overrides.dropped_owners |= self.replace_owners(has_owner, &[]);
    }

    /// Adds `owner` to the fleet's pods and claims that have no owner, as the fleet's driver does.
    pub fn restore_owner(&mut self, fleet: &str, owner: &OwnerReference) {
        self.restore_selected_owners(fleet, owner, &|_| true);
    }

    /// Like [`restore_owner`](Self::restore_owner), but changes only the selected `pods`.
    pub(crate) fn restore_selected_owners(
        &mut self,
        fleet: &str,
        owner: &OwnerReference,
        pods: &dyn Fn(&Metadata) -> bool,
    ) {
        let needs_owner = |kind, object: &Metadata| {
            let label = object.labels.get(labels::FLEET);
            is_ownerless(object)
                && label.is_some_and(|label| label == fleet)
                && (kind == Kind::Claims || pods(object))
        };
        self.replace_owners(needs_owner, std::slice::from_ref(owner));
    }

    /// Gives the pods and claims that only `from` owns to `to`, or to no owner.
    pub fn move_dependents(&mut self, from: &OwnerReference, to: Option<&OwnerReference>) {
        let is_selected =
            |_, object: &Metadata| object.owner_references == std::slice::from_ref(from);
        self.replace_owners(is_selected, to.cloned().as_slice());
    }

    /// Adds and removes owners of an object, as a strategic merge patch does. Returns whether the
    /// object exists.
    pub fn change_owners(
        &mut self,
        kind: Kind,
        name: &str,
        added: &[OwnerReference],
        removed: &[Uid],
    ) -> bool {
        let Some(mut owners) = self
            .metadata(kind, name)
            .map(|it| it.owner_references.clone())
        else {
            return false;
        };
        owners.retain(|it| !added.contains(it) && !removed.contains(&it.uid.as_str().into()));
        owners.extend_from_slice(added);
        self.set_owners(kind, name, owners);
        true
    }

    /// Returns whether objects have lost their owners since the last call.
    pub(crate) fn take_dropped_owners(&mut self) -> bool {
        std::mem::take(&mut self.overrides.dropped_owners)
    }

    /// Replaces the labels of a new object if that fault is active, and returns whether it is.
    pub(crate) fn apply_label_policy(&self, object: &mut Metadata) -> bool {
        if self.overrides.replaces_labels {
            object.labels = Arc::new([("team".to_owned(), "data".to_owned())].into());
        }
        self.overrides.replaces_labels
    }

    /// Sets the owners of the selected pods and claims, and returns whether there were any.
    fn replace_owners(
        &mut self,
        is_selected: impl Fn(Kind, &Metadata) -> bool,
        owners: &[OwnerReference],
    ) -> bool {
        let pods = self.pods().map(|pod| (Kind::Pods, &pod.metadata));
        let claims = self.claims().map(|claim| (Kind::Claims, &claim.metadata));
        let selected = pods
            .chain(claims)
            .filter(|(kind, it)| is_selected(*kind, it));
        let selected = Vec::from_iter(selected.map(|(kind, it)| (kind, it.name.clone())));
        for (kind, name) in &selected {
            self.set_owners(*kind, name, owners.to_vec());
        }
        !selected.is_empty()
    }
}
