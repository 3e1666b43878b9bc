//! The schema of the `Fleet` resource. The settings come from the table of fleet-file keys.

use super::{
    pod_schema::template_schema,
    probe::MAX_TIMEOUT_SECONDS,
    resource::FleetResource,
    settings::{Setting, settings, with_spec_names},
};
use evenkeel_core::ID_PART_MAX;
use kube::CustomResourceExt;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Value, json};
use std::borrow::Cow;

/// The description of the fields that the webhook has replaced.
const DEPRECATED: &str = "Deprecated: it has no effect while the operator serves its webhook.";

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
            "description": "A set of worker pods. Scale-in, rollouts and evictions let busy workers finish their tasks.",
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

fn port_schema(description: &str) -> Value {
    json!({"x-kubernetes-int-or-string": true, "minimum": 1, "maximum": 65535,
        "pattern": "^[-a-z0-9]*[a-z][-a-z0-9]*$", "description": description})
}

fn probe_schema() -> Value {
    let secret_key = json!({
        "type": "object",
        "description": "A key of a Secret in the Fleet's namespace. The chart's value probeSecrets must list the Secret.",
        "required": ["name", "key"],
        "properties": {"name": field("string", "The Secret's name."), "key": field("string", "The key.")},
    });
    let header = json!({
        "type": "object",
        "required": ["name"],
        "properties": {
            "name": field("string", "The header's name."),
            "value": field("string", "The header's value."),
            "valueFrom": {
                "type": "object", "description": "The source of the value.",
                "required": ["secretKeyRef"], "properties": {"secretKeyRef": secret_key},
            },
        },
    });
    json!({
        "type": "object",
        "description": "For workers that cannot report: an HTTP endpoint that shows whether the worker \
            is busy, by default with the text busy or idle. It is polled every 5 seconds. No response, \
            or one that cannot be interpreted, counts as busy.",
        "required": ["port"],
        "properties": {
            "port": port_schema("The pod's port, as a number or as its name in the template."),
            "scheme": {"type": "string", "enum": ["HTTP", "HTTPS"], "description": "The protocol. As with the \
                kubelet's probes, the certificate is not verified. Default: HTTP."},
            "timeoutSeconds": {"type": "integer", "minimum": 1, "maximum": MAX_TIMEOUT_SECONDS,
                "description": "How long a request may take. Default: 3."},
            "path": {"type": "string", "pattern": "^/", "default": "/", "description": "The path to request."},
            "httpHeaders": {"type": "array", "items": header, "description": "Headers for the probe and the drain request."},
            "json": field("string", "A path in a JSON response, such as value.node.slots[*].session. The \
                worker is idle if every value there is null, false, 0, empty, or the word idle."),
            "metric": field("string", "A Prometheus metric with optional labels, such as \
                tasks{state=\"running\"}. The worker is idle if every matching sample is 0. Their sum is its load."),
            "idleValues": {
                "type": "array", "items": {"type": "string"},
                "description": "The texts or JSON values that mean idle, instead of the default ones. All others mean busy.",
            },
            "drain": {
                "type": "object",
                "description": "A request that makes the program take no more tasks. A chosen worker is \
                    deleted only if it is idle after this request has succeeded.",
                "required": ["path"],
                "properties": {
                    "path": {"type": "string", "pattern": "^/", "description": "The path to request."},
                    "port": port_schema("The pod's port. Default: that of the probe."),
                    "method": {"type": "string", "enum": ["GET", "POST", "PUT"], "description": "The HTTP method. Default: POST."},
                },
            },
        },
    })
}

fn amount_schema(description: &str) -> Value {
    json!({"x-kubernetes-int-or-string": true, "minimum": 0, "pattern": "^[0-9]{1,6}%$", "description": description})
}

fn roll_schema() -> Value {
    let mut max_draining = amount_schema(
        "While rollouts have this many workers finishing their tasks, they choose no \
        more busy workers. A number, a percentage of replicas, or none for no limit. Default: 200%.",
    );
    max_draining["pattern"] = "^([0-9]{1,6}%|none)$".into();
    json!({
        "type": "object",
        "description": "How rollouts replace workers. With workloadRef, a Fleet that sets neither maxSurge \
            nor maxUnavailable takes both from the Deployment.",
        "properties": {
            "maxSurge": amount_schema("Maximum workers above the target, as a number or a percentage, \
                which is rounded up. Draining workers don't count. Default: 25%."),
            "maxUnavailable": amount_schema("Maximum workers below the target, as a number or a \
                percentage, which is rounded down. Default: 25%."),
            "maxDraining": max_draining,
            "waitForReports": field("boolean", "Whether a new worker must report before it replaces an \
                old one, if any worker reports, and before it replaces a pod of the Deployment in \
                workloadRef. Default: true."),
        },
        "x-kubernetes-validations": [{
            "rule": "!has(self.maxSurge) || self.maxSurge != 0 || !has(self.maxUnavailable) || self.maxUnavailable != 0",
            "message": "maxSurge may be 0 only if maxUnavailable is not",
        }],
    })
}

fn workload_schema() -> Value {
    json!({
        "type": "object",
        "description": "A Deployment in the Fleet's namespace that supplies the template. The operator scales it \
            to 0 once the Fleet's workers are ready. Needs the chart's value workloadRef.",
        "required": ["name"],
        "properties": {
            "apiVersion": {"type": "string", "enum": ["apps/v1"], "description": "Default: apps/v1."},
            "kind": {"type": "string", "enum": ["Deployment"], "description": "Default: Deployment."},
            "name": {"type": "string", "pattern": "^[a-z0-9][-.a-z0-9]*$", "description": "The Deployment's name."},
        },
    })
}

fn workload_status_schema() -> Value {
    json!({
        "type": "object",
        "description": "The Deployment that the Fleet uses.",
        "properties": {
            "name": field("string", "The Deployment's name."),
            "observedGeneration": field("integer", "The Deployment's generation that this status describes."),
            "takeover": {
                "type": "object",
                "description": "How far the operator has scaled the Deployment down.",
                "properties": {
                    "replicas": field("integer", "The Deployment's replicas before the takeover."),
                    "scaledTo": field("integer", "Its replicas since it was last scaled down."),
                },
            },
        },
    })
}

pub(super) fn spec_schema() -> Value {
    let mut template = template_schema();
    template["description"] =
        "The pod template, as in a Deployment. A change starts a rollout. With \
        restartPolicy: Never, a worker that exits is replaced by a new pod. With workloadRef, it \
        may only add labels and annotations."
            .into();
    let mut schema = json!({
        "type": "object",
        "description": "The desired state.",
        "x-kubernetes-validations": [
            {"rule": "(has(self.template) && has(self.template.spec)) != has(self.workloadRef)",
                "message": "exactly one of template.spec and workloadRef must be set"},
            {"rule": "has(self.workloadRef) || !has(self.templatePatch)", "message": "templatePatch needs workloadRef"},
            {"rule": "!has(self.drainBy) || self.drainBy != 'SIGTERM' || !has(self.probe) || !has(self.probe.drain)",
                "message": "drainBy: SIGTERM cannot be combined with probe.drain"},
        ],
        "properties": {
            "replicas": {
                "type": "integer", "format": "int32", "minimum": 0, "maximum": ID_PART_MAX, "default": 1,
                "description": "Desired number of workers. Busy workers above it finish their tasks first.",
            },
            "template": template,
            "workloadRef": workload_schema(),
            "templatePatch": schemaless("With workloadRef: changes to the Deployment's template, as in a \
                strategic merge patch. They apply only to the Fleet's pods."),
            "minReadySeconds": {
                "type": "integer", "format": "int32", "minimum": 0,
                "description": "How long a pod must have been Ready to count as available. Default: 0.",
            },
            "drainBy": {
                "type": "string", "enum": ["Request", "SIGTERM"],
                "description": "How a chosen worker is made to take no more tasks. Request: by the reply to its \
                    report or by probe.drain, and its pod is deleted after its tasks. SIGTERM: its pod is deleted \
                    at once, and terminationGracePeriodSeconds must cover its tasks. Default: Request.",
            },
            "evictionTimeout": {
                "type": "string", "pattern": DURATION_PATTERN,
                "description": "How long a worker's tasks may delay its eviction, as in the drain of a node. \
                    busyTimeout applies too. Takes a duration (90s, 1h30m), or never. Default: never.",
            },
            "probe": probe_schema(),
            "roll": roll_schema(),
            "workerIdentity": {
                "type": "string", "enum": ["Secret", "PodAddress"],
                "description": "How new pods authenticate their reports. Secret: with a token in a Secret. \
                    PodAddress: with a token in the pod, which is valid only from the pod's IP \
                    address. Default: Secret.",
            },
            "surviveDrains": field("boolean", DEPRECATED),
        },
    });
    for setting in settings().filter(|setting| !setting.is_amount()) {
        let steps = setting.in_spec.iter();
        let property = steps.fold(&mut schema, |parent, name| &mut parent["properties"][name]);
        *property = setting_schema(&setting);
    }
    schema
}

/// The durations that the API server accepts. Fleet files allow further forms.
pub(super) const DURATION_PATTERN: &str = "^(never|0+|([0-9]+(ms|s|m|h))+)$";

/// Returns whether a duration that a fleet file accepts also matches [`DURATION_PATTERN`].
pub(super) fn is_plain_duration(text: &str) -> bool {
    let mut units = text.split(|c: char| c.is_ascii_digit());
    units.all(|unit| matches!(unit, "" | "ms" | "s" | "m" | "h" | "never"))
}

fn setting_schema(setting: &Setting) -> Value {
    let (meaning, takes) = (setting.key.meaning, setting.key.takes);
    let default = match setting.key.path {
        "config.start_timeout" => "never".to_owned(),
        _ => setting.key.default_text().to_string(),
    };
    let description = format!("{meaning} Takes {takes}. Default: {default}.").replace('`', "");
    // The workers of a Fleet are always self-reporting.
    let description = description.replace("a duration", "a duration (90s, 1h30m)");
    let description = description.replace("With self_reporting, how", "How");
    let description = with_spec_names(&description).replace("executor", "worker");
    match takes {
        _ if setting.is_deprecated() => field("boolean", DEPRECATED),
        "`true` or `false`" => field("boolean", &description),
        "a whole number" => json!({"type": "integer", "minimum": 0, "description": description}),
        "a whole number, or `none`" => {
            json!({"x-kubernetes-int-or-string": true, "minimum": 0, "pattern": "^(none|[0-9]+)$", "description": description})
        }
        _ => json!({"type": "string", "pattern": DURATION_PATTERN, "description": description}),
    }
}

fn status_schema() -> Value {
    let condition = json!({
        "type": "object",
        "required": ["type", "status"],
        "properties": {
            "type": field("string", "Ready, Reconciling, Stalled, Reporting, TakenOver, WorkloadCompatible, DrainProtection or DelayingDrain."),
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
            "readyReplicas": field("integer", "Workers that have been Ready for minReadySeconds. If any worker reports, \
                those with the current template must have reported too."),
            "updatedReplicas": field("integer", "Workers with the current template."),
            "busyReplicas": field("integer", "Workers that have a task or have not reported recently."),
            "drainingReplicas": field("integer", "Workers that are finishing their tasks before they are \
                removed. No other count includes them."),
            "selector": field("string", "The label selector of the pods that are not draining."),
            "workload": workload_status_schema(),
            "reportingTemplates": {
                "type": "array", "items": {"type": "string"},
                "description": "Hashes of the templates whose workers report.",
            },
            "sigtermTemplates": {
                "type": "array", "items": {"type": "string"},
                "description": "Hashes of the templates whose workers are drained by SIGTERM.",
            },
            "reportingHabits": {
                "type": "object", "additionalProperties": {"type": "string", "enum": ["Steady", "Pauses"]},
                "description": "Whether the workers of each template report steadily during their tasks, by the \
                    template's hash.",
            },
            "sampledMetrics": {
                "type": "object", "additionalProperties": {"type": "array", "items": {"type": "string"}},
                "description": "For the metric of each probe, the hashes of the templates whose workers have had \
                    a sample of it.",
            },
            "allowsEvictions": field("boolean", "Whether the pods are annotated so that node autoscalers \
                may evict them, because the webhook protects their tasks."),
            "probedTemplates": {
                "type": "object", "additionalProperties": probe_schema(),
                "description": "The probe of each template, by the template's \
                    hash. Outdated workers keep it when spec.probe changes.",
            },
            "conditions": {
                "type": "array", "items": condition, "description": "The Fleet's conditions.",
                "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["type"],
            },
            "acceptedSpec": field("string", "The last valid spec as JSON, without replicas. It keeps \
                running while the spec is invalid."),
            "previousSpec": field("string", "The spec before the current rollout as JSON. Its template \
                replaces lost outdated workers until the new ones are ready."),
            "details": schemaless("The status that `evenkeel status` and `evenkeel explain` show."),
        },
    })
}
