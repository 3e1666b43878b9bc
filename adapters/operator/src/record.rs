//! The record in a Fleet's Lease, with which any operator can drain the workers of a deleted Fleet.

use super::{
    Context,
    machine::Machine,
    pods::written,
    resource::{FleetResource, FleetSpec, Key},
    status::Status,
};
use evenkeel_api::operator::{fleet_reference, lease_name};
use evenkeel_core::{Uid, operator::Written};
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use k8s_openapi::api::coordination::v1::Lease;
use kube::{Resource, ResourceExt, core::ObjectList};
use serde::{Deserialize, Serialize, de::IgnoredAny};
use serde_json::json;

/// The label that marks the Lease of a Fleet, and the annotation with its [`Record`].
const KEY: &str = "evenkeel.dev/fleet-resource";

#[derive(Serialize, Deserialize)]
struct Record {
    uid: String,
    /// A status with the sources, and with a spec that has only the settings for drains.
    status: Status,
}

impl Record {
    fn of(lease: &Lease) -> Option<Self> {
        serde_json::from_str(lease.annotations().get(KEY)?).ok()
    }
}

/// Returns the status in the Lease that an earlier Fleet of this name has left.
pub(super) async fn inherit(context: &Context, key: &Key) -> Option<Status> {
    let lease = context
        .lanes
        .leases
        .turn(&key.0)
        .await
        .get(&path(key))
        .await;
    Some(Record::of(&lease.ok()?)?.status)
}

pub(super) fn path((namespace, name): &Key) -> String {
    format!(
        "{}/{}",
        Lease::url_path(&(), Some(namespace)),
        lease_name(name)
    )
}

/// Writes the record and the owners of the Lease with this `uid`.
pub(super) async fn write(
    machine: &Machine,
    uid: &Uid,
    (fleet, installation): (Option<&Uid>, Option<&Uid>),
) -> Written {
    let (context, key) = (&machine.pods.context, &machine.pods.fleet);
    let record = machine.read(|state| {
        let mut status = Status::default();
        status.set_sources(&state.sources());
        status.accepted_spec.clone_from(&state.spec.for_drains);
        let uid = machine.fleet_uid.clone();
        json!(Record { uid, status }).to_string()
    });
    let fleet = fleet.map(|uid| fleet_reference(&key.1, uid));
    let installation = installation.map(|uid| context.installation.reference(uid));
    let patch = json!({"metadata": {
        "uid": uid.to_string(),
        "labels": {KEY: "true"},
        "annotations": {KEY: record},
        "ownerReferences": Vec::from_iter(fleet.into_iter().chain(installation)),
    }});
    let objects = context.lanes.leases.turn(&key.0).await;
    written(objects.patch::<IgnoredAny>(&path(key), &patch).await)
}

/// Returns the Fleets whose Leases are in `namespace`, or in any namespace, as if they were deleted.
pub(super) async fn list(
    objects: &Objects,
    namespace: Option<&str>,
) -> Result<Vec<FleetResource>, ObjectError> {
    let path = format!("{}?labelSelector={KEY}", Lease::url_path(&(), namespace));
    let leases: ObjectList<Lease> = objects.get(&path).await?;
    let fleet_of = |lease: &Lease| {
        let Record { uid, status } = Record::of(lease)?;
        let name = lease.name_any().strip_prefix("evenkeel-")?.to_owned();
        let mut fleet = FleetResource::new(&name, FleetSpec::default());
        (fleet.metadata.namespace, fleet.metadata.uid) = (lease.namespace(), Some(uid));
        fleet.status = Some(status);
        Some(fleet.into_deleted())
    };
    // The garbage collector may still be removing such a Lease from the pods of an orphaned Fleet.
    let remains = |lease: &&Lease| lease.metadata.deletion_timestamp.is_none();
    Ok(leases.iter().filter(remains).filter_map(fleet_of).collect())
}

/// Deletes the Lease of a deleted Fleet. The garbage collector then deletes the pods that are left,
/// or with `orphans` only removes their references to it.
pub(super) async fn delete(context: &Context, key: &Key, orphans: bool) -> Result<(), ObjectError> {
    let (objects, path) = (context.lanes.leases.turn(&key.0).await, path(key));
    let lease: Lease = objects.get(&path).await?;
    // A driver may have a fleet of this name.
    if !lease.labels().contains_key(KEY) {
        return Ok(());
    }
    let policy = if orphans { "Orphan" } else { "Background" };
    let options = json!({"propagationPolicy": policy, "preconditions": {"uid": lease.uid()}});
    objects.delete_with(&path, &options).await.map(drop)
}
