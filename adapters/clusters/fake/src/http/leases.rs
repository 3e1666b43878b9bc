//! The requests for Leases. The store holds a Lease's spec and annotations, and the world the rest
//! of its metadata.

use super::{ApiRequest, request::parse_number, response::Reply};
use crate::{
    Answer, Api, World,
    audit::{Kind, Verb},
    objects::Object,
};
use evenkeel_api::pod::Metadata;
use evenkeel_port::{Lease, LeaseSpec};
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::json;
use std::sync::Arc;

pub(super) fn handle(
    api: &mut Api<'_>,
    request: &ApiRequest,
    kind: Kind,
    verb: Verb,
) -> Answer<Reply> {
    let name = request.name();
    let result = match verb {
        Verb::Get => api.world.store.get_lease(name),
        Verb::Create => create(api.world, request),
        Verb::Update => replace(api.world, request),
        Verb::Delete => {
            let options = request.delete_options()?;
            let preconditions = options.uid.zip(options.revision);
            let (uid, revision) = preconditions.ok_or_else(|| request.unsupported())?;
            let deleted = api.delete_lease(name, &uid, revision)?;
            return Ok(Reply::Deleted(deleted.uid.to_string()));
        }
        _ => Err(request.unsupported()),
    };
    let result = result.map(|lease| render(api.world, name, lease));
    api.log_result(kind, verb, name, result, Reply::revision)
}

fn create(world: &mut World, request: &ApiRequest) -> Answer<Lease> {
    let (sent, spec) = parse(request)?;
    let lease = world.create_lease(request.name(), &spec)?;
    set_metadata(world, request.name(), &lease, sent);
    Ok(lease)
}

fn replace(world: &mut World, request: &ApiRequest) -> Answer<Lease> {
    let (name, (sent, spec)) = (request.name(), parse(request)?);
    let revision =
        Some(&*sent.resource_version).filter(|it| !it.is_empty() && !sent.uid.is_empty());
    let revision = parse_number("resourceVersion", revision)?;
    let revision = revision.ok_or_else(|| request.unsupported())?;
    let World { store, config, .. } = world;
    let mut lease = store.replace_lease(
        &config.namespace,
        name,
        &(*sent.uid).into(),
        revision,
        &spec,
    )?;
    let before = world
        .metadata(Kind::Leases, name)
        .cloned()
        .unwrap_or_default();
    if (&before.labels, &before.owner_references) != (&sent.labels, &sent.owner_references) {
        if lease.revision == revision {
            lease = world.store.write_lease(name, lease.uid, &spec);
        }
        set_metadata(world, name, &lease, sent);
    }
    Ok(lease)
}

fn set_metadata(world: &mut World, name: &str, lease: &Lease, sent: Metadata) {
    let metadata = Metadata {
        name: name.to_owned(),
        uid: lease.uid.to_string(),
        labels: sent.labels,
        owner_references: sent.owner_references,
        ..Metadata::default()
    };
    world.index_object(
        Kind::Leases,
        Object {
            metadata,
            ..Object::default()
        },
    );
}

fn parse(request: &ApiRequest) -> Answer<(Metadata, LeaseSpec)> {
    #[derive(Deserialize)]
    struct Sent {
        metadata: Metadata,
        #[serde(default)]
        spec: Spec,
    }
    #[derive(Default, Deserialize)]
    #[serde(rename_all = "camelCase", default)]
    struct Spec {
        holder_identity: Option<String>,
        lease_transitions: u32,
        lease_duration_seconds: u32,
        acquire_time: Option<Timestamp>,
        renew_time: Option<Timestamp>,
    }
    let Sent { mut metadata, spec } = request.json()?;
    let spec = LeaseSpec {
        holder: spec.holder_identity,
        transitions: spec.lease_transitions,
        duration_s: spec.lease_duration_seconds,
        acquired: spec.acquire_time,
        renewed: spec.renew_time,
        annotations: Arc::unwrap_or_clone(std::mem::take(&mut metadata.annotations)),
    };
    Ok((metadata, spec))
}

fn render(
    world: &World,
    name: &str,
    Lease {
        uid,
        revision,
        spec,
    }: Lease,
) -> Reply {
    let metadata = Metadata {
        name: name.to_owned(),
        namespace: world.config.namespace.clone(),
        uid: uid.to_string(),
        resource_version: revision.to_string(),
        annotations: Arc::new(spec.annotations),
        ..world
            .metadata(Kind::Leases, name)
            .cloned()
            .unwrap_or_default()
    };
    let micros = |time: Option<Timestamp>| time.map(|time| format!("{time:.6}"));
    // A duration must be positive, so 0 means that the Lease was written without one.
    let duration = Some(spec.duration_s).filter(|it| *it > 0);
    let mut spec = json!({
        "holderIdentity": spec.holder,
        "leaseDurationSeconds": duration,
        "leaseTransitions": duration.map(|_| spec.transitions),
        "acquireTime": micros(spec.acquired),
        "renewTime": micros(spec.renewed),
    });
    if let Some(fields) = spec.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    Reply::Object(json!({"metadata": metadata, "spec": spec}))
}
