//! Reads a Fleet's `workloadRef`, and completes its spec with the Deployment's template and
//! rollout limits.

use super::{
    conflicts,
    deployment::Deployment,
    template::{adapt_template, apply_patch},
};
use crate::budget::check_size;
use serde_json::Value;

/// The key that says in a completed spec that the Deployment is paused. A Fleet has no such field.
pub(crate) const PAUSED: &str = "workloadIsPaused";

/// Returns the name of the Deployment that a Fleet's spec refers to, if it does.
pub(crate) fn reference(spec: &Value) -> Result<Option<&str>, String> {
    let reference = &spec["workloadRef"];
    let is_unset_or = |field, value: &str| reference[field].is_null() || reference[field] == value;
    let is_name = |name: &&str| {
        let is_allowed = |it: char| matches!(it, 'a'..='z' | '0'..='9' | '-' | '.');
        name.starts_with(|it: char| it.is_ascii_alphanumeric()) && name.chars().all(is_allowed)
    };
    let error = match reference["name"].as_str().filter(is_name) {
        _ if reference.is_null() && spec["templatePatch"].is_null() => return Ok(None),
        _ if reference.is_null() => "spec.templatePatch: needs workloadRef",
        _ if !spec["template"]["spec"].is_null() => {
            "spec.template.spec: cannot be combined with workloadRef; use templatePatch"
        }
        _ if !is_unset_or("kind", "Deployment") => "spec.workloadRef.kind: expected Deployment",
        _ if !is_unset_or("apiVersion", "apps/v1") => {
            "spec.workloadRef.apiVersion: expected apps/v1"
        }
        None => "spec.workloadRef.name: expected the name of a Deployment",
        name => return Ok(name),
    };
    Err(error.to_owned())
}

/// Replaces the reference in `spec` with the Deployment's template. While the Deployment is paused,
/// the Fleet keeps its `current` template.
pub(super) fn complete(
    mut spec: Value,
    deployment: &Deployment,
    current: Value,
) -> Result<Value, String> {
    let name = deployment.metadata.name.as_deref().unwrap_or_default();
    // Kustomize creates `template.metadata` for its common labels and annotations.
    let patches = [spec["template"].take(), spec["templatePatch"].take()];
    if let Some(fields) = spec.as_object_mut() {
        fields.retain(|key, _| key != "workloadRef" && key != "templatePatch");
    }
    if deployment.spec.is_recreate() {
        let (_, message) = conflicts::recreate(name);
        return Err(format!("spec.workloadRef: {message}"));
    }
    inherit_rollout_limits(&mut spec["roll"], deployment);
    if deployment.spec.paused {
        if current.is_null() {
            return Err(format!(
                "spec.workloadRef: Deployment {name} is paused, so its template may not be the one \
                 that runs; resume it with kubectl rollout resume"
            ));
        }
        (spec["template"], spec[PAUSED]) = (current, true.into());
        return Ok(spec);
    }
    let text = deployment.spec.template.get();
    let in_deployment = |error| format!("spec.workloadRef: Deployment {name}: {error}");
    check_size(text.len()).map_err(in_deployment)?;
    let template = serde_json::from_str(text);
    let mut template = template.map_err(|error| in_deployment(error.to_string()))?;
    adapt_template(&mut template);
    for patch in patches.iter().filter(|it| !it.is_null()) {
        apply_patch(&mut template, patch);
    }
    spec["template"] = template;
    Ok(spec)
}

/// Gives `roll` the Deployment's limits, unless it has one of its own. The two depend on each other:
/// a mix could allow neither an extra worker nor an unavailable one.
fn inherit_rollout_limits(roll: &mut Value, deployment: &Deployment) {
    const LIMITS: [&str; 2] = ["maxSurge", "maxUnavailable"];
    // Validation reports a `roll` of any other type.
    let is_valid = roll.is_null() || roll.is_object();
    if is_valid && LIMITS.iter().all(|name| roll[name].is_null()) {
        for name in LIMITS {
            roll[name] = deployment.spec.rollout_limit(name).clone();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::{GROUP, Spec};
    use evenkeel_core::service::Amount::{Count, Percent};
    use kube::core::ObjectMeta;
    use serde_json::json;

    #[test]
    fn fleet_without_rollout_limits_takes_those_of_its_deployment() {
        let in_place = json!({"maxSurge": 0, "maxUnavailable": 1});
        let in_percent = json!({"maxSurge": "0%", "maxUnavailable": "10%"});
        for (roll, limits, expected) in [
            (json!(null), &in_place, (Count(0), Count(1))),
            (
                json!({"every": "1h"}),
                &in_percent,
                (Percent(0), Percent(10)),
            ),
            (
                json!({"maxUnavailable": 0}),
                &in_place,
                (Percent(25), Count(0)),
            ),
            (json!(null), &json!(null), (Percent(25), Percent(25))),
        ] {
            let template = json!({"spec": {"containers": [{"name": "a", "image": "a:1"}]}});
            let deployment = json!({"metadata": {"name": "web"}, "spec": {
                "strategy": {"rollingUpdate": limits}, "template": template}});
            let deployment = serde_json::from_str(&deployment.to_string()).expect("a Deployment");
            let spec = json!({"replicas": 2, "roll": roll, "workloadRef": {"name": "web"}});
            let spec = complete(spec, &deployment, Value::Null).expect("a complete spec");
            let metadata = ObjectMeta {
                name: Some("tasks".to_owned()),
                ..ObjectMeta::default()
            };
            let config = Spec::parse(&metadata, &spec)
                .expect("valid")
                .settings
                .file
                .config;
            let service = config.service(GROUP).expect("a service");
            assert_eq!(
                (service.max_surge, service.max_unavailable),
                expected,
                "{spec}"
            );
        }
    }
}
