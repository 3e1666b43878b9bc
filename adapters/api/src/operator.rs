//! Renders the operator's decisions about a Fleet's pods as Kubernetes metadata.

pub use super::worker::recorded_time;

use super::{labels, pod::OwnerReference};
use evenkeel_core::{
    Time, Uid,
    observed::RecordedState,
    operator::{NewPod, Owners, Patch},
};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const FLEET: (&str, &str) = ("evenkeel.dev/v1alpha1", "Fleet");
const LEASE: (&str, &str) = ("coordination.k8s.io/v1", "Lease");

/// Changes to labels or annotations. A value of `None` removes its key.
pub type Changes = BTreeMap<String, Option<String>>;

fn reference((api_version, kind): (&str, &str), name: String, uid: &Uid) -> OwnerReference {
    OwnerReference {
        api_version: api_version.to_owned(),
        kind: kind.to_owned(),
        name,
        uid: uid.to_string(),
    }
}

/// Returns the reference to a Fleet.
#[must_use]
pub fn fleet_reference(fleet: &str, uid: &Uid) -> OwnerReference {
    reference(FLEET, fleet.to_owned(), uid)
}

/// Returns the name of a Fleet's Lease.
#[must_use]
pub fn lease_name(fleet: &str) -> String {
    format!("evenkeel-{fleet}")
}

/// Returns the references to a pod's owners, the Fleet first.
#[must_use]
pub fn references(fleet: &str, owners: &Owners) -> Vec<OwnerReference> {
    let lease = (owners.lease.iter()).map(|uid| reference(LEASE, lease_name(fleet), uid));
    let fleets = owners.fleet.iter().map(|uid| fleet_reference(fleet, uid));
    fleets.chain(lease).collect()
}

/// Returns whether `owner` is the Fleet with this name, or its Lease.
#[must_use]
pub fn is_fleet_owner(owner: &OwnerReference, fleet: &str) -> bool {
    match (&*owner.api_version, &*owner.kind) {
        FLEET => owner.name == fleet,
        LEASE => owner.name.strip_prefix("evenkeel-") == Some(fleet),
        _ => false,
    }
}

/// Returns the `ownerReferences` of a manifest or of a strategic merge patch. `kubectl drain` refuses
/// a pod without a controller, so the Lease becomes that once the Fleet is gone.
#[must_use]
pub fn owner_references(fleet: &str, owners: &Owners, removed: &[Uid]) -> Value {
    let added = references(fleet, owners).into_iter().enumerate();
    let added = added.map(|(index, owner)| {
        let mut reference = json!(owner);
        reference["blockOwnerDeletion"] = false.into();
        if index > 0 || owners.has_controller {
            reference["controller"] = (index == 0).into();
        }
        reference
    });
    let removed = (removed.iter()).map(|uid| json!({"$patch": "delete", "uid": uid.to_string()}));
    added.chain(removed).collect()
}

/// Formats a time in milliseconds since the Unix epoch.
#[must_use]
pub fn timestamp(at: Time) -> String {
    let at = Timestamp::from_millisecond(at.0.try_into().unwrap_or(i64::MAX));
    at.unwrap_or(Timestamp::MAX).to_string()
}

/// Adds the state label, the annotations that the operator reads, and the owners to a manifest.
pub fn complete(pod: &mut Value, fleet: &str, new: &NewPod) {
    let metadata = &mut pod["metadata"];
    let state = match new.is_probed {
        true => RecordedState::Unknown,
        false => RecordedState::Silent,
    };
    metadata["labels"][labels::STATE] = state.name().into();
    if new.is_probed {
        metadata["annotations"][labels::PROBED] = "true".into();
    }
    if new.drains_on_sigterm {
        metadata["annotations"][labels::DRAINS_ON_SIGTERM] = "true".into();
    }
    if let Some(url) = new.url {
        metadata["annotations"][labels::REPORTS_TO] = format!("{:016x}", url.0).into();
    }
    metadata["ownerReferences"] = owner_references(fleet, &new.owners, &[]);
}

/// Returns a patch's changes to the labels.
#[must_use]
pub fn label_changes(patch: &Patch) -> Changes {
    let state = (patch.state).map(|it| (labels::STATE, Some(it.name())));
    let displaced = (patch.displaced).map(|it| (labels::DISPLACED, it.then_some("true")));
    let changes = state.into_iter().chain(displaced);
    (changes.map(|(key, value)| (key.to_owned(), value.map(str::to_owned)))).collect()
}

/// Returns a patch's changes to the annotations, apart from those for node autoscalers.
#[must_use]
pub fn annotation_changes(patch: &Patch) -> Changes {
    let mut changes = Changes::new();
    let mut set = |key: &str, value: Option<String>| changes.insert(key.to_owned(), value);
    if let Some(reporters) = &patch.reporters {
        set(labels::HAS_REPORTERS, Some("true".to_owned()));
        set(labels::RECORDED_FOR, Some(patch.uid.to_string()));
        for (reporter, restarts) in reporters {
            let key = format!("{}{reporter}", labels::REPORTER_PREFIX);
            set(&key, restarts.map(|it| it.to_string()));
        }
    }
    if let Some(since) = patch.draining_since {
        set(labels::DRAINING_SINCE, since.map(timestamp));
    }
    if let Some(run) = patch.sampled_run {
        set(labels::SAMPLED_RUN, Some(run.to_string()));
    }
    changes
}
