//! The requests for Jobs, Secrets and Events, which are stored as they are sent.

use super::{ApiRequest, request::type_of, response::Reply};
use crate::{
    Admission, Answer, Api, Subject, World,
    audit::{Kind, Verb},
    objects::Object,
    refusal,
};
use evenkeel_api::pod::Metadata;
use evenkeel_store::Server as _;
use serde_json::{Value, json};
use std::sync::Arc;

/// The characters of the suffix that the server appends to a `generateName`.
const SUFFIX_ALPHABET: &[u8] = b"bcdfghjklmnpqrstvwxz2456789";

pub(super) fn handle(
    api: &mut Api<'_>,
    request: &ApiRequest,
    kind: Kind,
    verb: Verb,
) -> Answer<Reply> {
    let (world, name) = (&mut *api.world, request.name());
    let result = match verb {
        Verb::List => Ok(list(world, request, kind)),
        Verb::Get => get(world, kind, name).map(Reply::object),
        Verb::Create => create(world, request, kind).map(Reply::object),
        Verb::Patch if !request.is_strategic_patch => {
            patch(world, request, kind).map(Reply::object)
        }
        Verb::Delete => check_preconditions(world, request, kind).and_then(|uid| {
            world
                .delete_object(kind, name)
                .map(|()| Reply::Deleted(uid))
        }),
        _ => Err(request.unsupported()),
    };
    api.log_result(kind, verb, name, result, Reply::revision)
}

fn get(world: &World, kind: Kind, name: &str) -> Answer<Arc<Object>> {
    let existing = world.object(kind, name).cloned();
    existing.ok_or_else(|| refusal::not_found(kind.resource(), name))
}

/// Lists the objects that match the field selector, in one page.
fn list(world: &World, request: &ApiRequest, kind: Kind) -> Reply {
    let selector = request.parameter("fieldSelector").unwrap_or_default();
    let is_selected = |object: &Value| {
        let mut requirements = selector.split(',').filter_map(|it| it.split_once('='));
        requirements.all(|(path, value)| path.split('.').fold(object, |it, key| &it[key]) == value)
    };
    let objects = world.objects.iter().filter(|((it, _), _)| *it == kind);
    let objects = objects.map(|(_, object)| json!(object));
    Reply::List {
        revision: world.revision(),
        items: objects.filter(is_selected).collect(),
        next: None,
    }
}

fn create(world: &mut World, request: &ApiRequest, kind: Kind) -> Answer<Arc<Object>> {
    let mut object: Object = request.json()?;
    let metadata = &mut object.metadata;
    if metadata.name.is_empty() {
        let sent: Value = request.json()?;
        let prefix = sent["metadata"]["generateName"].as_str();
        let prefix = prefix.ok_or_else(|| request.unsupported())?;
        let mut draw = || world.rng.names.below(SUFFIX_ALPHABET.len() as u64) as usize;
        let suffix = (0..5).map(|_| char::from(SUFFIX_ALPHABET[draw()]));
        metadata.name = prefix.chars().take(58).chain(suffix).collect();
    }
    world.check_namespace(kind.resource(), &metadata.name)?;
    if world.object(kind, &metadata.name).is_some() {
        return Err(refusal::already_exists(
            kind.resource(),
            &metadata.name,
            false,
        ));
    }
    metadata.namespace.clone_from(&world.config.namespace);
    metadata.uid = world.new_uid();
    metadata.creation_timestamp = Some(world.wall_second());
    Ok(write(world, kind, object))
}

/// Applies a JSON merge patch.
fn patch(world: &mut World, request: &ApiRequest, kind: Kind) -> Answer<Arc<Object>> {
    let existing = get(world, kind, request.name())?;
    let mut object = json!(existing);
    merge(&mut object, request.json()?);
    let object: Object = serde_json::from_value(object).map_err(|_| request.unsupported())?;
    let identity = |it: &Metadata| (it.name.clone(), it.uid.clone());
    if identity(&object.metadata) != identity(&existing.metadata) {
        return Err(request.unsupported());
    }
    if object.metadata.resource_version != existing.metadata.resource_version {
        return Err(refusal::modified(kind.resource(), request.name()));
    }
    Ok(match object == *existing {
        true => existing,
        false => write(world, kind, object),
    })
}

fn merge(target: &mut Value, patch: Value) {
    match (target, patch) {
        (Value::Object(target), Value::Object(patch)) => {
            for (key, value) in patch {
                match value {
                    Value::Null => drop(target.remove(&key)),
                    value => merge(target.entry(key).or_insert(Value::Null), value),
                }
            }
        }
        (target, patch) => *target = patch,
    }
}

/// Applies a mutating policy to the spec of a Job.
fn mutate_job(spec: &mut Value, admission: Option<Admission>) {
    match admission {
        Some(Admission::TimeToLive(ttl)) => spec["ttlSecondsAfterFinished"] = json!(ttl.0 / 1000),
        Some(Admission::MaxDeadline(max)) => {
            let deadline = &mut spec["activeDeadlineSeconds"];
            *deadline = json!(deadline.as_u64().map(|it| it.min(max.0 / 1000)));
        }
        Some(Admission::Suspends) => spec["suspend"] = json!(true),
        _ => {}
    }
}

fn write(world: &mut World, kind: Kind, mut object: Object) -> Arc<Object> {
    if let (Kind::Jobs, Some(spec)) = (kind, object.content.get_mut("spec")) {
        mutate_job(spec, world.admission(Subject::Jobs));
    }
    let object = world.write_object(kind, object);
    if kind == Kind::Jobs {
        world.wake_job_controller(&object.metadata);
    }
    object
}

/// Checks that the object of a delete exists and meets its preconditions, and returns its UID.
pub(super) fn check_preconditions(
    world: &World,
    request: &ApiRequest,
    kind: Kind,
) -> Answer<String> {
    let (name, options) = (request.name(), request.delete_options()?);
    let existing = world.metadata(kind, name);
    let existing = existing.ok_or_else(|| refusal::not_found(kind.resource(), name))?;
    let qualified_kind = match kind.resource().split_once('.') {
        Some((_, group)) => format!("{}.{group}", type_of(kind).1),
        None => type_of(kind).1.to_owned(),
    };
    let uid = (options.uid.as_ref(), &*existing.uid);
    let revision = (options.revision, &*existing.resource_version);
    refusal::preconditions(&qualified_kind, name, uid, revision)?;
    Ok(existing.uid.clone())
}
