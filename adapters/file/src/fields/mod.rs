//! Checks a pod template against the fields that Kubernetes publishes. By default, pods are created
//! with strict field validation, so the API server rejects unknown fields.

use super::{FileError, check::Diagnostic, decode::closest, values::exact_integer};
use evenkeel_port::template::{
    FieldPath,
    known::{field, fields_of},
};
use serde_json::Value;

/// The start of the warning for a value of the wrong type.
const WRONG_TYPE: &str = "the API server will reject this value: expected";
/// The start of the warning for an unknown field that resembles a known one.
const MISSPELLED: &str = "unknown pod field, so the API server will reject the pod; did you mean";

impl FileError {
    /// Returns whether this warning is about a misspelled pod field or a value of the wrong type.
    /// An unknown field that resembles no known one may belong to a newer Kubernetes.
    #[must_use]
    pub fn is_pod_mistake(&self) -> bool {
        self.what.starts_with(WRONG_TYPE) || self.what.starts_with(MISSPELLED)
    }
}

/// Returns whether a warning is about a value of the wrong type, which the API server rejects even
/// without strict field validation.
pub(super) fn is_wrong_type((_, message): &Diagnostic) -> bool {
    message.starts_with(WRONG_TYPE)
}

/// Converts strings to integers and booleans in the pod fields that have those types, as YAML 1.1
/// and `kubectl` do. For example, `defaultMode: 0400` becomes 256.
pub(super) fn coerce_scalars(template: &mut Value) {
    coerce_fields(template, "PodTemplateSpec");
}

fn coerce_fields(value: &mut Value, type_name: &str) {
    let map = match value {
        Value::Array(items) => {
            return items
                .iter_mut()
                .for_each(|item| coerce_fields(item, type_name));
        }
        Value::Object(map) => map,
        _ => return,
    };
    for (key, value) in map {
        let Some(field) = fields_of(type_name).and_then(|known| field(known, key)) else {
            continue;
        };
        let (marker, type_name) = field.split_once(':').unwrap_or((field, ""));
        let coerced = match (marker, value.as_str()) {
            // An integer written as a float, such as `30.0`.
            ("#", None) => value.as_f64().and_then(exact_integer).map(Value::from),
            ("#", Some(text)) => {
                let octal = text.strip_prefix("0o").or_else(|| text.strip_prefix('0'));
                let number = match octal.filter(|digits| !digits.is_empty()) {
                    Some(digits) => i64::from_str_radix(digits, 8).ok(),
                    None => text.parse().ok(),
                };
                number.map(Value::from)
            }
            ("?", Some(text)) => text.parse::<bool>().ok().map(Value::from),
            _ => {
                coerce_fields(value, type_name);
                None
            }
        };
        if let Some(new_value) = coerced {
            *value = new_value;
        }
    }
}

/// Adds a warning for each unknown or mistyped field of `template`.
pub(super) fn check_template(template: &Value, path: &FieldPath, warnings: &mut Vec<Diagnostic>) {
    check_object(template, path, "PodTemplateSpec", warnings);
}

/// Adds a warning for each unknown or mistyped field of `tolerations`.
pub(super) fn check_tolerations(
    tolerations: &[Value],
    path: &FieldPath,
    warnings: &mut Vec<Diagnostic>,
) {
    check_field(&tolerations.into(), path, "*:Toleration", warnings);
}

fn check_object(value: &Value, path: &FieldPath, type_name: &str, warnings: &mut Vec<Diagnostic>) {
    let (Some(map), Some(known)) = (value.as_object(), fields_of(type_name)) else {
        return;
    };
    for (key, value) in map {
        let field_path = path.then(key.as_str());
        match field(known, key) {
            None => warnings.push((field_path, unknown_field_message(key, known))),
            Some(field) => check_field(value, &field_path, field, warnings),
        }
    }
}

/// Checks that the value of a known field has the type that the schema entry `field` describes.
fn check_field(value: &Value, path: &FieldPath, field: &str, warnings: &mut Vec<Diagnostic>) {
    let (marker, type_name) = field.split_once(':').unwrap_or((field, ""));
    let is_text = |value: &Value| value.is_string() || value.is_null();
    let (is_valid, expected) = match (marker, type_name) {
        ("*", _) => (value.is_array(), "a list; start each item with -"),
        ("%", _) => (
            value
                .as_object()
                .is_some_and(|map| map.values().all(is_text)),
            "a map of strings; put numbers and booleans in quotes",
        ),
        ("#", _) => (
            value.is_i64() || value.is_u64(),
            "a whole number, without quotes",
        ),
        ("?", _) => (value.is_boolean(), "true or false, without quotes"),
        ("~", _) => (
            value.is_string() || value.is_number(),
            "a string or a number",
        ),
        ("", "") => (value.is_string(), "a string; put the value in quotes"),
        _ => (value.is_object(), "a map of keys and values"),
    };
    if !is_valid && !value.is_null() {
        let message = format!("{WRONG_TYPE} {expected}");
        warnings.push((path.clone(), message));
    } else if let Some(items) = value.as_array() {
        let maps = items.iter().enumerate().filter(|_| !type_name.is_empty());
        for (index, item) in maps {
            check_field(item, &path.then(index), &format!(":{type_name}"), warnings);
        }
    } else {
        check_object(value, path, type_name, warnings);
    }
}

fn unknown_field_message(key: &str, known: &str) -> String {
    let names = known.split(' ').map(|field| {
        let end = field.find(|c: char| !c.is_ascii_alphanumeric());
        &field[..end.unwrap_or(field.len())]
    });
    let names: Vec<_> = names.collect();
    let suggestion = names
        .iter()
        .find(|name| name.eq_ignore_ascii_case(key))
        .copied();
    let suggestion = suggestion.or_else(|| closest(key, &names));
    match suggestion {
        Some(suggestion) => format!("{MISSPELLED} {suggestion}?"),
        None => "unknown pod field, so the API server will reject the pod; remove it or move it \
                 to the correct level"
            .to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn messages(template: &Value) -> Vec<String> {
        let mut warnings = Vec::new();
        check_template(template, &FieldPath::default(), &mut warnings);
        warnings
            .iter()
            .map(|(path, message)| format!("{path}: {message}"))
            .collect()
    }

    #[test]
    fn valid_template_has_no_warnings() {
        let valid = json!({"metadata": {"labels": {"any": "thing"}, "annotations": null}, "spec": {
            "nodeSelector": {"disk": "ssd"}, "tolerations": [{"key": "a", "operator": "Exists"}], "hostNetwork": true,
            "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [{"matchExpressions": [
                {"key": "a", "operator": "In", "values": ["b"]}]}]}}},
            "volumes": [{"name": "a", "emptyDir": {"sizeLimit": "1Gi"}}, {"name": "b", "configMap": {"items": [{"key": "a", "path": "b"}]}}],
            "containers": [{"name": "a", "image": "b", "args": ["c"], "resources": {"limits": {"cpu": 1, "example.com/x": "2"}},
                "env": [{"name": "A", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}],
                "livenessProbe": {"httpGet": {"port": "http"}}}]}});
        assert!(messages(&valid).is_empty(), "{:?}", messages(&valid));
    }

    #[test]
    fn quoted_numbers_are_coerced_and_modes_are_octal() {
        let mut template = json!({"spec": {"terminationGracePeriodSeconds": "30", "activeDeadlineSeconds": 60.0, "hostNetwork": "true", "hostname": "7",
            "volumes": [{"name": "a", "secret": {"defaultMode": "0400", "items": [{"key": "k", "path": "p", "mode": "0o644"}]}}]}});
        coerce_scalars(&mut template);
        assert_eq!(
            template,
            json!({"spec": {"terminationGracePeriodSeconds": 30, "activeDeadlineSeconds": 60, "hostNetwork": true, "hostname": "7",
            "volumes": [{"name": "a", "secret": {"defaultMode": 256, "items": [{"key": "k", "path": "p", "mode": 420}]}}]}})
        );
    }

    #[test]
    fn free_form_maps_are_only_checked_for_type() {
        let entry = json!({"manager": "m", "fieldsV1": {"f:metadata": {}}});
        assert!(messages(&json!({"metadata": {"managedFields": [entry]}})).is_empty());
        let limits = json!({"spec": {"containers": [{"resources": {"limits": [1]}}]}});
        assert_eq!(
            messages(&limits),
            [
                "spec.containers[0].resources.limits: the API server will reject this value: \
                 expected a map of keys and values"
            ]
        );
    }

    #[test]
    fn list_items_are_checked() {
        let faulty = json!({"spec": {"volumes": ["data"], "securityContext": {"supplementalGroups": [1]},
            "containers": [{"name": "a", "args": ["b"], "ports": [8080]}]}});
        let consequence =
            "the API server will reject this value: expected a map of keys and values";
        assert_eq!(
            messages(&faulty),
            [
                format!("spec.containers[0].ports[0]: {consequence}"),
                format!("spec.volumes[0]: {consequence}")
            ]
        );
    }

    #[test]
    fn unknown_and_mistyped_fields_are_reported() {
        let faulty = json!({"spec": {"nodeselector": {}, "toleration": [], "replicas": 2, "hostNetwork": "yes", "tolerations": {"key": "a"},
            "containers": [{"name": "a", "resource": {}, "env": [{"name": "A", "valuefrom": {}}]}]}});
        let consequence = "so the API server will reject the pod";
        assert_eq!(
            messages(&faulty),
            [
                format!(
                    "spec.containers[0].env[0].valuefrom: unknown pod field, {consequence}; did you \
                 mean valueFrom?"
                ),
                format!(
                    "spec.containers[0].resource: unknown pod field, {consequence}; did you mean \
                 resources?"
                ),
                "spec.hostNetwork: the API server will reject this value: expected true or false, \
             without quotes"
                    .to_owned(),
                format!(
                    "spec.nodeselector: unknown pod field, {consequence}; did you mean nodeSelector?"
                ),
                format!(
                    "spec.replicas: unknown pod field, {consequence}; remove it or move it to the \
                 correct level"
                ),
                format!(
                    "spec.toleration: unknown pod field, {consequence}; did you mean tolerations?"
                ),
                "spec.tolerations: the API server will reject this value: expected a list; start \
             each item with -"
                    .to_owned(),
            ]
        );
    }
}
