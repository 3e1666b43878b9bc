//! Checks a Fleet manifest without a cluster.

use super::{
    budget::check_size,
    crd::{DURATION_PATTERN, is_plain_duration, spec_schema},
    settings::Spec,
    workload,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Returns whether a document is a Fleet.
#[must_use]
pub fn is_fleet(document: &Value) -> bool {
    let api_version = document["apiVersion"].as_str().unwrap_or_default();
    document["kind"] == "Fleet" && api_version.starts_with("evenkeel.dev/")
}

/// Checks a Fleet as the API server and the operator would.
///
/// # Errors
/// The message names the first invalid field, and its problem.
pub fn validate(fleet: &Value) -> Result<(), String> {
    let mut spec = fleet["spec"].clone();
    prune_nulls(&mut spec);
    let spec = &spec;
    let mut complete = spec.clone();
    if workload::reference(spec)?.is_some() {
        // Only the operator can check what depends on the Deployment's template.
        let ports = spec["probe"]["port"].as_str().into_iter();
        let ports = ports.chain(spec["probe"]["drain"]["port"].as_str());
        let ports: BTreeSet<_> = ports.collect();
        let ports = (1..).zip(ports);
        let ports: Vec<_> = ports
            .map(|(port, name)| json!({"name": name, "containerPort": port}))
            .collect();
        let container = json!({"name": "worker", "image": "worker:1", "ports": ports});
        complete["template"] = json!({"spec": {"containers": [container]}});
    } else if spec["template"].is_null() {
        return Err("spec.template: required field is missing".to_owned());
    }
    check_size(spec.to_string().len())?;
    let metadata = ObjectMeta {
        name: fleet["metadata"]["name"].as_str().map(str::to_owned),
        ..ObjectMeta::default()
    };
    // The fleet file's checks suggest the right spelling, so they go first.
    if let Some(mistake) = Spec::parse(&metadata, &complete)?.pod_mistake() {
        return Err(mistake);
    }
    check_fields(spec, &spec_schema(), "spec")
}

/// Describes the likely mistakes in a valid Fleet.
#[must_use]
pub fn warnings(fleet: &Value) -> Vec<String> {
    let spec = &fleet["spec"];
    let (probe, pod) = (&spec["probe"], &spec["template"]["spec"]);
    let is_signaled = spec["drainBy"] == "SIGTERM";
    let checks = [
        (
            !is_signaled && probe.is_object() && probe["drain"].is_null(),
            "nothing stops a probed worker from taking tasks, so an old release keeps taking them \
             until a poll finds it idle; set probe.drain, or drainBy: SIGTERM if the workers finish \
             their tasks on that signal",
        ),
        (
            is_signaled && pod.is_object() && pod["terminationGracePeriodSeconds"].is_null(),
            "with drainBy: SIGTERM, tasks get only the default grace period of 30 seconds; set \
             template.spec.terminationGracePeriodSeconds above the longest task",
        ),
        (
            is_signaled && !spec["busyTimeout"].is_null(),
            "busyTimeout has no effect on workers that are drained by SIGTERM; the template's \
             terminationGracePeriodSeconds limits their tasks",
        ),
    ];
    let found = checks.into_iter().filter(|(applies, _)| *applies);
    found.map(|(_, warning)| warning.to_owned()).collect()
}

/// Removes the fields that the API server would drop.
fn prune_nulls(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(prune_nulls),
        Value::Object(fields) => {
            fields.retain(|_, value| !value.is_null());
            fields.values_mut().for_each(prune_nulls);
        }
        _ => {}
    }
}

/// Describes a field that the schema does not have. People copy some from Deployments.
fn unknown_field(path: &str) -> String {
    let hint = match path {
        "spec.strategy" => "; use roll.maxSurge and roll.maxUnavailable",
        "spec.progressDeadlineSeconds" => "; use roll.progressTimeout",
        "spec.selector" | "spec.revisionHistoryLimit" => "; remove it, because a Fleet needs none",
        _ => "",
    };
    format!("{path}: unknown field{hint}")
}

/// Fails for the first field that the schema does not have, that has another type, or that repeats
/// the key of a list.
fn check_fields(value: &Value, schema: &Value, path: &str) -> Result<(), String> {
    let (has_type, expected) = match schema["type"].as_str() {
        Some("integer") => (value.is_i64(), "a whole number, without quotes"),
        Some("boolean") => (value.is_boolean(), "true or false, without quotes"),
        Some("string") if schema["pattern"] == DURATION_PATTERN => (
            value.as_str().is_some_and(is_plain_duration),
            "a duration in whole ms, s, m or h without spaces, such as 1h30m",
        ),
        Some("string") => (value.is_string(), "a string"),
        Some("object") => (value.is_object(), "a map"),
        _ => (true, ""),
    };
    if !has_type && !value.is_null() {
        return Err(format!("{path}: expected {expected}"));
    }
    let (key, mut keys) = (
        schema["x-kubernetes-list-map-keys"][0].as_str(),
        BTreeSet::new(),
    );
    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        if let Some(key) = key.and_then(|key| item[key].as_str())
            && !keys.insert(key)
        {
            return Err(format!("{path}[{index}]: {key:?} is already in this list"));
        }
        check_fields(item, &schema["items"], &format!("{path}[{index}]"))?;
    }
    let Some((fields, known)) = value.as_object().zip(schema["properties"].as_object()) else {
        return Ok(());
    };
    fields.iter().try_for_each(|(name, value)| {
        let path = format!("{path}.{name}");
        let schema = known.get(name).ok_or_else(|| unknown_field(&path))?;
        check_fields(value, schema, &path)
    })
}
