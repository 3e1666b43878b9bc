//! The schema of the `Fleet` resource. The settings come from the table of fleet-file keys.

use super::{
    resource::FleetResource,
    settings::{settings, with_spec_names},
};
use crate::file::keys::Key;
use evenkeel_core::types::ID_PART_MAX;
use kube::CustomResourceExt;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Value, json};
use std::borrow::Cow;

/// Returns the CustomResourceDefinition.
#[must_use]
pub fn definition() -> Value {
    json!(FleetResource::crd())
}

impl JsonSchema for FleetResource {
    fn schema_name() -> Cow<'static, str> {
        "Fleet".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "object",
            "description": "A set of worker pods. Scale-in and rollouts remove only idle workers.",
            "required": ["spec"],
            "properties": {
                "metadata": {"type": "object"},
                "spec": spec_schema(),
                "status": status_schema(),
            },
            "x-kubernetes-validations": [{
                "rule": "self.metadata.name.matches('^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$')",
                "message": "the name must be a DNS label of at most 40 characters that begins with a letter",
            }],
        })
    }
}

fn field(kind: &str, description: &str) -> Value {
    json!({"type": kind, "description": description})
}

/// An object whose fields the server neither checks nor prunes.
fn schemaless(description: &str) -> Value {
    json!({"type": "object", "description": description, "x-kubernetes-preserve-unknown-fields": true})
}

fn probe_schema() -> Value {
    json!({
        "type": "object",
        "description": "For workers that cannot report: an HTTP endpoint that responds with the \
            text busy or idle. It is polled every 5 seconds. No response counts as busy.",
        "required": ["port"],
        "properties": {
            "port": {"type": "integer", "minimum": 1, "maximum": 65535, "description": "The pod's port."},
            "path": {"type": "string", "pattern": "^/", "default": "/", "description": "The path to request."},
        },
    })
}

fn spec_schema() -> Value {
    let mut schema = json!({
        "type": "object",
        "description": "The desired state.",
        "required": ["template"],
        "properties": {
            "replicas": {
                "type": "integer", "format": "int32", "minimum": 0, "maximum": ID_PART_MAX, "default": 1,
                "description": "Desired number of workers. Busy workers above it stay until they are idle.",
            },
            // A full pod schema would exceed the size limit of `kubectl apply`.
            "template": schemaless("The pod template, as in a Deployment. A change starts a rollout. \
                A worker that exits is replaced by a new pod."),
            "probe": probe_schema(),
            "roll": field("object", "How rollouts replace workers."),
        },
    });
    for setting in settings() {
        let steps = setting.in_spec.iter();
        let property = steps.fold(&mut schema, |parent, name| &mut parent["properties"][name]);
        *property = setting_schema(setting.key);
    }
    schema
}

fn setting_schema(key: &Key) -> Value {
    let (meaning, takes, default) = (key.meaning, key.takes, key.default_text());
    let description = format!("{meaning} Takes {takes}. Default: {default}.").replace('`', "");
    // The workers of a Fleet are always self-reporting.
    let description = description.replace("a duration", "a duration in one unit (90s, 10m, 1h)");
    let description = description.replace("With self_reporting, how", "How");
    let description = with_spec_names(&description).replace("executor", "worker");
    match takes {
        "`true` or `false`" => field("boolean", &description),
        "a whole number" => json!({"type": "integer", "minimum": 0, "description": description}),
        "a whole number, or `none`" => {
            json!({"x-kubernetes-int-or-string": true, "description": description})
        }
        _ => field("string", &description),
    }
}

fn status_schema() -> Value {
    let condition = json!({
        "type": "object",
        "required": ["type", "status"],
        "properties": {
            "type": field("string", "Ready, Reconciling, Stalled or Reporting."),
            "status": field("string", "True or False."),
            "reason": field("string", "The cause, as one word."),
            "message": field("string", "The cause, as text."),
            "observedGeneration": field("integer", "The generation that the condition describes."),
            "lastTransitionTime": {"type": "string", "format": "date-time", "description": "When the status last changed."},
        },
    });
    json!({
        "type": "object",
        "description": "The observed state.",
        // Helm and Flux consider an object without a status healthy.
        "default": {"observedGeneration": -1},
        "properties": {
            "observedGeneration": field("integer", "The generation that this status describes."),
            "replicas": field("integer", "Workers that exist and are not being removed."),
            "readyReplicas": field("integer", "Workers that have reported, or that run a template \
                whose workers don't report. Pod readiness counts only during a rollout."),
            "updatedReplicas": field("integer", "Workers with the current template."),
            "busyReplicas": field("integer", "Workers that have a task or have not reported recently."),
            "selector": field("string", "The label selector of the pods."),
            "reportingTemplates": {
                "type": "array", "items": {"type": "string"},
                "description": "Hashes of the templates whose workers report. Silent workers of these \
                    templates count as busy, and those of other templates as idle.",
            },
            "probedTemplates": {
                "type": "object", "additionalProperties": probe_schema(),
                "description": "The probe to which the workers of each template respond, by the \
                    template's hash. Outdated workers keep it when spec.probe changes.",
            },
            "conditions": {
                "type": "array", "items": condition, "description": "The Fleet's conditions.",
                "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["type"],
            },
            "details": schemaless("The status that `evenkeel status` and `evenkeel explain` show."),
        },
    })
}
