//! The requests for pods, and the patch of owners that claims share with them.

use super::{ApiRequest, Watch, request::parse_number, response::Reply};
use crate::{
    Answer, Api, ListOptions, Patch, Resize, World,
    audit::{Kind, Verb},
    refusal::{self, FieldError},
};
use evenkeel_api::{
    pod::{OwnerReference, Pod},
    quantity::Quantity,
};
use evenkeel_core::{Span, Uid};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) fn handle(
    api: &mut Api<'_>,
    request: &ApiRequest,
    kind: Kind,
    verb: Verb,
) -> Answer<Reply> {
    let name = request.name();
    match verb {
        Verb::List => list(api, request),
        Verb::Watch => watch(api, request),
        Verb::Get => get(api, request),
        Verb::Create => api.create(request.body()).map(Reply::object),
        Verb::Delete => api
            .delete(name, &request.delete_options()?)
            .map(Reply::object),
        Verb::Patch if kind == Kind::PodResize => {
            api.resize(name, &parse_resize(request)?).map(Reply::object)
        }
        Verb::Patch if request.is_strategic_patch => {
            let result = patch_owners(api.world, request, kind);
            let result = result.map(|()| Reply::object(api.world.pod(name)));
            api.log_result(kind, verb, name, result, Reply::revision)
        }
        Verb::Patch => api.patch(name, &parse_patch(request)?).map(Reply::object),
        Verb::Update => Err(request.unsupported()),
    }
}

fn list(api: &mut Api<'_>, request: &ApiRequest) -> Answer<Reply> {
    let list = api.list(&ListOptions {
        selector: request.selector().to_owned(),
        limit: request.number("limit")?,
        continue_token: request.parameter("continue").map(str::to_owned),
        resource_version: request.number("resourceVersion")?,
    })?;
    Ok(Reply::List {
        revision: list.revision,
        items: json!(list.items),
        next: list.next,
    })
}

fn watch(api: &mut Api<'_>, request: &ApiRequest) -> Answer<Reply> {
    // Without a revision, a watch would begin with the existing pods.
    let from = request.number("resourceVersion")?.filter(|from| *from > 0);
    let from = from.ok_or_else(|| request.unsupported())?;
    let timeout = request.number("timeoutSeconds")?.map(Span::seconds);
    let opened = api.world.open_watch(request.selector(), from, timeout);
    Ok(Reply::Watch(Watch {
        id: api.log_result(Kind::Pods, Verb::Watch, "", opened, |_| None)?,
        allows_bookmarks: request.parameter("allowWatchBookmarks") == Some("true"),
    }))
}

fn get(api: &mut Api<'_>, request: &ApiRequest) -> Answer<Reply> {
    let pod = api.get(request.name())?;
    if request.is_log {
        let message = "the fake cluster runs no containers, so there are no logs";
        return Err(refusal::bad_request(message.to_owned()));
    }
    let mut object = json!(pod);
    // The adapter recognizes a pod without labels by its environment, which the store omits.
    if let Some(manifest) = api.world.overrides.relabeled.get(pod.metadata.uid.as_str()) {
        object["spec"]["containers"] = manifest["spec"]["containers"].clone();
    }
    Ok(Reply::Object(object))
}

/// A patch that changes nothing but metadata.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct MetadataPatch<T> {
    metadata: T,
}

fn parse_patch(request: &ApiRequest) -> Answer<Patch> {
    #[derive(Default, Deserialize)]
    #[serde(rename_all = "camelCase", default, deny_unknown_fields)]
    struct Fields {
        uid: Option<String>,
        resource_version: Option<String>,
        labels: BTreeMap<String, Option<String>>,
        annotations: BTreeMap<String, Option<String>>,
        finalizers: Option<Vec<String>>,
    }
    let patch = request.json::<MetadataPatch<Fields>>();
    let fields = patch.map_err(|_| request.unsupported())?.metadata;
    Ok(Patch {
        uid: fields.uid.as_deref().map(Uid::from),
        revision: parse_number("resourceVersion", fields.resource_version.as_deref())?,
        labels: fields.labels,
        annotations: fields.annotations,
        finalizers: fields.finalizers,
    })
}

fn parse_resize(request: &ApiRequest) -> Answer<Resize> {
    let Pod { metadata, spec, .. } = request.json()?;
    let memory = |amounts: &BTreeMap<String, String>| {
        let bytes = amounts.get("memory").and_then(|it| it.parse().ok());
        bytes
            .and_then(Quantity::bytes)
            .ok_or_else(|| request.unsupported())
    };
    let [container] = &*spec.containers else {
        return Err(request.unsupported());
    };
    Ok(Resize {
        uid: (!metadata.uid.is_empty()).then(|| Uid::from(&*metadata.uid)),
        container: container.name.clone(),
        request: memory(&container.resources.requests)?,
        limit: memory(&container.resources.limits)?,
    })
}

/// Applies a strategic merge patch of the owner references, which are merged by UID.
pub(super) fn patch_owners(world: &mut World, request: &ApiRequest, kind: Kind) -> Answer<()> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase", deny_unknown_fields)]
    struct Fields {
        uid: Option<String>,
        owner_references: Vec<Value>,
    }
    let patch = request.json::<MetadataPatch<Fields>>();
    let patch = patch.map_err(|_| request.unsupported())?.metadata;
    let name = request.name();
    let existing = world.metadata(kind, name);
    let existing = existing.ok_or_else(|| refusal::not_found(kind.resource(), name))?;
    let uid = patch.uid.as_deref().map(Uid::from);
    if let Some(error) = FieldError::changed_uid(uid.as_ref(), existing) {
        return Err(refusal::invalid(
            super::request::type_of(kind).1,
            name,
            &[error],
        ));
    }
    let changes = patch.owner_references;
    let added = changes.iter().filter(|it| it["$patch"] != "delete");
    let added: Result<Vec<_>, _> = added.map(OwnerReference::deserialize).collect();
    let mut owners = added.map_err(|error| refusal::bad_request(error.to_string()))?;
    let is_kept = |owner: &&OwnerReference| changes.iter().all(|it| it["uid"] != *owner.uid);
    owners.extend(existing.owner_references.iter().filter(is_kept).cloned());
    world.set_owners(kind, name, owners);
    Ok(())
}
