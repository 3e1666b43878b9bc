//! Implements `fieldValidation=Strict` with the pod and claim fields of Kubernetes 1.34 to 1.38.
//! Fields are checked down to those of a container, but not deeper.

use evenkeel_port::template::known::{field, fields_of};
use serde_json::Value;

/// Returns the path of the first unknown field of `object`, whose spec has the type named `spec`.
pub(crate) fn unknown(object: &Value, spec: &str) -> Option<String> {
    let top = "apiVersion kind metadata spec status";
    let meta = fields_of("ObjectMeta")?;
    first_unknown_key(object, top, "")
        .or_else(|| first_unknown_key(&object["metadata"], meta, "metadata."))
        .or_else(|| first_unknown_key(&object["spec"], fields_of(spec)?, "spec."))
        .or_else(|| unknown_container_field(&object["spec"]))
}

fn unknown_container_field(spec: &Value) -> Option<String> {
    let known = fields_of("Container")?;
    ["containers", "initContainers"].iter().find_map(|list| {
        let containers = spec[list].as_array().into_iter().flatten();
        let mut containers = containers.enumerate();
        containers.find_map(|(index, container)| {
            first_unknown_key(container, known, &format!("spec.{list}[{index}]."))
        })
    })
}

/// Returns the first key of `map` that is not in `known`, prefixed with `path`.
fn first_unknown_key(map: &Value, known: &str, path: &str) -> Option<String> {
    let mut keys = map.as_object()?.keys();
    let key = keys.find(|key| field(known, key).is_none())?;
    Some(format!("{path}{key}"))
}

#[cfg(test)]
mod tests {
    use super::unknown;
    use serde_json::{Value, json};

    #[test]
    fn unknown_fields_are_reported_by_path() {
        let unknown = |pod: Value| unknown(&pod, "PodSpec");
        let pod = |spec| json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "a"}, "spec": spec});
        let valid = json!({"containers": [{"name": "a", "image": "i", "env": [{"whatever": 1}]}], "volumes": []});
        assert_eq!(unknown(pod(valid)), None);
        let found = |spec| unknown(pod(spec));
        assert_eq!(
            found(json!({"containres": []})).as_deref(),
            Some("spec.containres")
        );
        let deep = json!({"containers": [{"name": "a"}, {"imag": "i"}]});
        assert_eq!(found(deep).as_deref(), Some("spec.containers[1].imag"));
        assert_eq!(unknown(json!({"sepc": {}})).as_deref(), Some("sepc"));
        assert_eq!(
            unknown(json!({"metadata": {"nmae": "a"}})).as_deref(),
            Some("metadata.nmae")
        );
    }
}
