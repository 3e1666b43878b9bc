//! The requests for the Job and the Lease that make up an owner which expires (LIVE-3), and their
//! responses. The core decides which to send.

use crate::{
    answer::{self, Refused},
    companion,
    pod::OwnerReference,
};
use evenkeel_core::{
    Span,
    fleet::{
        Anchor, DEADLINE, ExpiryRequest, LifetimeError, Parent, Response, TIME_TO_LIVE, Timer,
        TimerState,
    },
    input::Failure,
};
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The anchor's annotation that says whether its owner is a timer.
const HAS_TIMER: &str = "evenkeel.dev/has-timer";
/// The anchor's annotation with the revision that its last write replaced. The API server would
/// keep the revision if a write changed nothing.
const REPLACES: &str = "evenkeel.dev/replaces";
const DESCRIPTION: &str = "kubernetes.io/description";

/// An HTTP request for an object in the fleet's namespace.
#[derive(Clone, Debug)]
pub struct HttpRequest {
    /// The verb, as RBAC names it.
    pub verb: &'static str,
    /// The HTTP method.
    pub method: &'static str,
    /// The API group with its version, and the resource.
    resource: (&'static str, &'static str),
    name: Option<String>,
    /// The content type and the body.
    pub content: Option<(&'static str, String)>,
}

impl HttpRequest {
    /// Returns the path and the query. `encode` percent-encodes a segment.
    pub fn path(&self, namespace: &str, encode: impl Fn(&str) -> String) -> String {
        let (group, resource) = self.resource;
        let name = self.name.as_ref().map(|name| format!("/{}", encode(name)));
        let query = match self.verb {
            "get" | "delete" => "",
            _ => "?fieldManager=evenkeel",
        };
        let (namespace, name) = (encode(namespace), name.unwrap_or_default());
        format!("/apis/{group}/namespaces/{namespace}/{resource}{name}{query}")
    }
}

/// Returns the name of the fleet's anchor. No fleet's name has a dot, so this is not the name of
/// another fleet's Lease.
#[must_use]
pub fn anchor_name(fleet: &str) -> String {
    format!("evenkeel-{fleet}.owner")
}

/// Builds a request. A new object gets `labels`, and is otherwise derived from the pod `sample`.
#[must_use]
pub fn build(
    request: &ExpiryRequest,
    fleet: &str,
    labels: &BTreeMap<String, String>,
    sample: &Value,
) -> HttpRequest {
    const LEASES: (&str, &str) = ("coordination.k8s.io/v1", "leases");
    const JOBS: (&str, &str) = ("batch/v1", "jobs");
    let anchor = Some(anchor_name(fleet));
    let name_of = |timer: &OwnerReference| Some(timer.name.clone());
    let (verb, resource, name, body) = match request {
        ExpiryRequest::ReadAnchor => ("get", LEASES, anchor, None),
        ExpiryRequest::WriteAnchor(current, parent) => {
            let lease = Some(anchor_manifest(
                fleet,
                labels,
                sample,
                current.as_ref(),
                parent,
            ));
            match current {
                None => ("create", LEASES, None, lease),
                Some(_) => ("update", LEASES, anchor, lease),
            }
        }
        ExpiryRequest::DeleteAnchor(current) => {
            let same = json!({"uid": current.reference.uid, "resourceVersion": current.revision});
            ("delete", LEASES, anchor, Some(delete_options(&same)))
        }
        ExpiryRequest::CreateTimer(pod) => {
            let job = timer_manifest(fleet, labels, sample, pod.as_ref());
            ("create", JOBS, None, Some(job))
        }
        ExpiryRequest::ReadTimer(timer) => ("get", JOBS, name_of(timer), None),
        ExpiryRequest::ExtendTimer(timer, deadline) => {
            let time_to_live = timer.time_to_live.max(Some(TIME_TO_LIVE)).map(seconds);
            let patch = json!({
                "metadata": {"resourceVersion": timer.revision},
                "spec": {"activeDeadlineSeconds": seconds(*deadline), "ttlSecondsAfterFinished": time_to_live},
            });
            ("patch", JOBS, name_of(&timer.reference), Some(patch))
        }
        ExpiryRequest::DeleteTimer(timer) => {
            let options = delete_options(&json!({"uid": timer.uid}));
            ("delete", JOBS, name_of(timer), Some(options))
        }
    };
    let (method, content_type) = match verb {
        "get" => ("GET", ""),
        "patch" => ("PATCH", "application/merge-patch+json"),
        "create" => ("POST", "application/json"),
        "update" => ("PUT", "application/json"),
        _ => ("DELETE", "application/json"),
    };
    HttpRequest {
        verb,
        method,
        resource,
        name,
        content: body.map(|body| (content_type, body.to_string())),
    }
}

fn seconds(span: Span) -> u64 {
    span.0 / 1000
}

/// Without the propagation policy, a Job orphans its dependents.
fn delete_options(preconditions: &Value) -> Value {
    json!({
        "apiVersion": "v1", "kind": "DeleteOptions",
        "preconditions": preconditions, "propagationPolicy": "Background",
    })
}

fn anchor_manifest(
    fleet: &str,
    labels: &BTreeMap<String, String>,
    sample: &Value,
    current: Option<&Anchor>,
    parent: &Parent,
) -> Value {
    let (has_timer, owner) = match parent {
        Parent::Timer(timer) => (true, Some(timer)),
        Parent::Fixed(owner) => (false, owner.as_ref()),
    };
    let description = format!("Deleting this Lease deletes all executors of the fleet {fleet}.");
    let mut metadata = json!({
        "name": anchor_name(fleet),
        "annotations": {HAS_TIMER: has_timer.to_string(), DESCRIPTION: description},
        "ownerReferences": Vec::from_iter(owner),
    });
    companion::complete(&mut metadata, labels, std::slice::from_ref(sample));
    if let Some(current) = current {
        metadata["uid"] = json!(current.reference.uid);
        metadata["resourceVersion"] = json!(current.revision);
        metadata["annotations"][REPLACES] = json!(current.revision);
    }
    json!({"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata})
}

fn timer_manifest(
    fleet: &str,
    labels: &BTreeMap<String, String>,
    sample: &Value,
    pod: Option<&OwnerReference>,
) -> Value {
    let description = format!(
        "Deleting this Job deletes all executors of the fleet {fleet}, even busy ones. It is not \
         stuck: it starts no pod, and expires 10 minutes after the fleet's driver is gone."
    );
    let mut metadata = json!({
        "generateName": format!("evenkeel-{fleet}-owns-executors-"),
        "annotations": {DESCRIPTION: description},
        "ownerReferences": Vec::from_iter(pod),
    });
    companion::complete(&mut metadata, labels, std::slice::from_ref(sample));
    json!({
        "apiVersion": "batch/v1", "kind": "Job", "metadata": metadata,
        "spec": {
            "parallelism": 0,
            "activeDeadlineSeconds": seconds(DEADLINE),
            "ttlSecondsAfterFinished": seconds(TIME_TO_LIVE),
            "template": companion::job_template(sample),
        },
    })
}

/// Interprets a successful response, which the server sent at `now` by its own clock.
#[must_use]
pub fn on_success(request: &ExpiryRequest, body: &[u8], now: Timestamp) -> Response {
    let object: Value = serde_json::from_slice(body).unwrap_or_default();
    // An object that is being deleted cannot be saved, and an anchor blocks a new one until it is gone.
    let exists = object["metadata"]["deletionTimestamp"].is_null();
    let response = match request {
        ExpiryRequest::DeleteAnchor(_) | ExpiryRequest::DeleteTimer(_) => Some(Response::Done),
        ExpiryRequest::ReadAnchor if !exists => Some(Response::Anchor(None)),
        ExpiryRequest::ReadTimer(timer) if !exists || object["metadata"]["uid"] != *timer.uid => {
            Some(Response::Timer(None))
        }
        ExpiryRequest::ReadAnchor | ExpiryRequest::WriteAnchor(..) => {
            parse_anchor(&object).map(|it| Response::Anchor(Some(it)))
        }
        _ => parse_timer(&object, now).map(|it| Response::Timer(Some(it))),
    };
    response.unwrap_or(Response::Failed(Failure::Undecodable.into()))
}

/// Interprets an error response. It distinguishes a refusal by RBAC, a quota or a policy from an error
/// that a retry can overcome.
#[must_use]
pub fn on_error(request: &ExpiryRequest, refused: &Refused) -> Response {
    match (request, answer::failure(refused)) {
        (ExpiryRequest::ReadAnchor, _) if refused.is_absent() => Response::Anchor(None),
        (ExpiryRequest::ReadTimer(_), _) if refused.is_absent() => Response::Timer(None),
        (ExpiryRequest::DeleteAnchor(_) | ExpiryRequest::DeleteTimer(_), _)
            if refused.is_absent() =>
        {
            Response::Done
        }
        (_, Failure::Forbidden | Failure::Server(400 | 422)) => {
            Response::Failed(LifetimeError::Refused(refused.message.clone()))
        }
        (_, failure) => Response::Failed(failure.into()),
    }
}

/// The ways to run without a timer.
pub const ALTERNATIVES: &str = "name an owner with `config.owner` (FleetBuilder::owner), or let the \
     executors outlive the driver with `owner: none` (FleetBuilder::without_owner)";

/// Explains why executors would outlive a crashed driver.
#[must_use]
pub fn explain_cause(reason: &str) -> String {
    format!("cannot keep the Job that deletes the executors if this driver is killed: {reason}")
}

/// Like [`explain_cause`], with the remedies.
#[must_use]
pub fn explain_refusal(reason: &str) -> String {
    format!(
        "{}. Let the namespace's quotas and policies admit that Job, and allow the driver to get, \
         create, patch and delete jobs.batch, and to get, create, update and delete leases; or \
         {ALTERNATIVES}",
        explain_cause(reason)
    )
}

/// Returns the first owner of an object.
#[must_use]
pub fn owner_of(object: &Value) -> Option<OwnerReference> {
    OwnerReference::deserialize(&object["metadata"]["ownerReferences"][0]).ok()
}

/// Returns a reference to an object, and its revision. The result of a dry run has no revision.
fn identify(object: &Value) -> Option<(OwnerReference, String)> {
    let (metadata, text) = (&object["metadata"], |it: &Value| {
        it.as_str().map(str::to_owned)
    });
    let reference = OwnerReference {
        api_version: text(&object["apiVersion"])?,
        kind: text(&object["kind"])?,
        name: text(&metadata["name"])?,
        uid: text(&metadata["uid"])?,
    };
    Some((
        reference,
        text(&metadata["resourceVersion"]).unwrap_or_default(),
    ))
}

fn parse_anchor(lease: &Value) -> Option<Anchor> {
    let (reference, revision) = identify(lease)?;
    let parent = match owner_of(lease) {
        Some(timer) if lease["metadata"]["annotations"][HAS_TIMER] == "true" => {
            Parent::Timer(timer)
        }
        owner => Parent::Fixed(owner),
    };
    Some(Anchor {
        reference,
        revision,
        parent,
    })
}

fn parse_timer(job: &Value, now: Timestamp) -> Option<Timer> {
    let (spec, status) = (&job["spec"], &job["status"]);
    let mut conditions = status["conditions"].as_array().into_iter().flatten();
    let is_end = |condition: &Value| {
        let kind = condition["type"].as_str();
        matches!(kind, Some("FailureTarget" | "Failed" | "Complete"))
            && condition["status"] == "True"
    };
    let state = match conditions.any(is_end) {
        true => TimerState::Finished,
        false if spec["suspend"] == true => TimerState::Suspended,
        false => TimerState::Running,
    };
    let started_at = Timestamp::deserialize(&status["startTime"]).ok();
    let age = started_at.and_then(|at| now.duration_since(at).as_millis().try_into().ok());
    let (reference, revision) = identify(job)?;
    Some(Timer {
        reference,
        revision,
        state,
        age: Span(age.unwrap_or(0)),
        deadline: spec["activeDeadlineSeconds"].as_u64().map(Span::seconds),
        time_to_live: spec["ttlSecondsAfterFinished"].as_u64().map(Span::seconds),
    })
}
