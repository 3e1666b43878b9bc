//! Validation of pod templates, before any pod is created from them.

use super::{
    main_container_key, names, object,
    path::{FieldPath, Step},
    to_plain_string,
};
use evenkeel_api::{claim::VOLUME, quantity::Quantity};
use serde_json::{Map, Value, json};

/// A validation error in a pod template.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {problem}")]
pub struct TemplateError {
    /// The path of the invalid field, from the template's root.
    pub field: FieldPath,
    /// The problem with the field.
    pub problem: TemplateProblem,
}

/// The reason why a field of a pod template is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TemplateProblem {
    /// The value is not a map.
    #[error("must be a map of keys to values")]
    NotAMap,
    /// The value is not a list.
    #[error("must be a list")]
    NotAList,
    /// The value is not a string. Holds only its type, because the value may be secret.
    #[error("expected a string, found {0}; put the value in quotes")]
    NotText(&'static str),
    /// A required key is missing.
    #[error("required key is missing")]
    Missing,
    /// The pod has no containers.
    #[error("a pod needs at least one container")]
    NoContainers,
    /// A key that a PodTemplateSpec does not have.
    #[error("a pod template has the keys metadata and spec only")]
    NotOfATemplate,
    /// The field is managed by Evenkeel and must not be set.
    #[error("Evenkeel sets this itself; remove it")]
    OursToSet,
    /// A volume uses the name reserved for the executor's claim (CLAIM).
    #[error(
        "the volume name evenkeel-claim is reserved for the executor's claim; rename this \
         volume, or remove it and keep only the mount"
    )]
    ClaimVolume,
    /// The pod would restart its containers.
    #[error(
        "{0} is not allowed: executors are replaced, never restarted in their pod; remove it or \
         set Never"
    )]
    RestartPolicy(String),
    /// A container name is invalid.
    #[error(
        "{0:?} is not a valid container name: use at most 63 lower case letters, digits and -, \
         with no - at either end"
    )]
    NotADnsLabel(String),
    /// Two containers have the same name.
    #[error("there is another container named {0:?}; names must be unique within a pod")]
    DuplicateContainer(String),
    /// A label or annotation key is invalid.
    #[error(
        "{0:?} is not a valid label or annotation key: use at most 63 letters, digits, -, _ and \
         ., optionally prefixed by a DNS name and /"
    )]
    NotALabelKey(String),
    /// A label value is invalid.
    #[error(
        "{0:?} is not a valid label value: use at most 63 letters, digits, -, _ and ., with a \
         letter or digit at both ends"
    )]
    NotALabelValue(String),
    /// An environment variable name is invalid.
    #[error("{0:?} is not a valid environment variable name: it must not be empty or contain =")]
    NotAnEnvName(String),
    /// A resource amount is not a valid quantity.
    #[error(
        "{0} is not a valid quantity; expected a number with an optional unit, such as 500m, 2 \
         or 1Gi"
    )]
    NotAQuantity(String),
    /// A resource amount is negative.
    #[error("{0} is negative; a resource amount must be 0 or more")]
    NegativeQuantity(String),
    /// A request exceeds its limit, which the server would reject.
    #[error("the request {request} is more than the limit {limit}; lower it or raise the limit")]
    RequestOverLimit {
        /// The request.
        request: String,
        /// The limit.
        limit: String,
    },
    /// The main container is not among the containers.
    #[error("there is no container {name:?} in this template; it has {}", has.join(", "))]
    NoSuchContainer {
        /// The requested container name.
        name: String,
        /// The names of the template's containers.
        has: Vec<String>,
    },
}

type Validated<T> = Result<T, TemplateError>;

/// Keys of `metadata` that a template may have.
const METADATA: [&str; 3] = ["labels", "annotations", "finalizers"];

/// Validates a template and returns it in normalized form, with the fields that Evenkeel relies on
/// set explicitly.
pub(super) fn validate(mut value: Value) -> Validated<Value> {
    // Accept a complete Pod object by extracting its template.
    if object::kind_of(&value) == Some("Pod")
        && let Some(template) = object::template_in(&value)
    {
        value = template;
    }
    let root = FieldPath::default();
    let keys = ["metadata", "spec"];
    normalize_map(&mut value, &root, &keys, TemplateProblem::NotOfATemplate)?;
    let path = root.then("spec");
    if value["spec"].is_null() {
        return invalid(path, TemplateProblem::Missing);
    }
    let containers = validate_spec(&mut value["spec"], &path)?;
    validate_metadata(&mut value["metadata"], &root.then("metadata"), &containers)?;
    Ok(value)
}

/// Removes the null entries that tools write for unset fields, such as `creationTimestamp: null`,
/// and rejects any key that is not in `keys`.
fn normalize_map(
    value: &mut Value,
    path: &FieldPath,
    keys: &[&str],
    unknown_key_problem: TemplateProblem,
) -> Validated<()> {
    let map = map(value, path)?;
    map.retain(|_, value| !value.is_null());
    match map.keys().find(|key| !keys.contains(&key.as_str())) {
        Some(key) => invalid(path.then(key.as_str()), unknown_key_problem),
        None => Ok(()),
    }
}

fn validate_metadata(
    metadata: &mut Value,
    path: &FieldPath,
    containers: &[String],
) -> Validated<()> {
    normalize_map(metadata, path, &METADATA, TemplateProblem::OursToSet)?;
    for list in ["labels", "annotations"] {
        let field_path = path.then(list);
        for (key, value) in map(&mut metadata[list], &field_path)?.iter() {
            let (field_path, is_label) = (field_path.then(key.as_str()), list == "labels");
            if !names::is_label_key(key) {
                return invalid(field_path, TemplateProblem::NotALabelKey(key.clone()));
            }
            if is_label && key.starts_with("evenkeel.dev/") {
                return invalid(field_path, TemplateProblem::OursToSet);
            }
            let value = text(value, &field_path)?;
            if is_label && !names::is_label_value(value) {
                return invalid(
                    field_path,
                    TemplateProblem::NotALabelValue(value.to_owned()),
                );
            }
        }
    }
    let key = main_container_key(metadata);
    let main = &mut metadata["annotations"][key];
    if main.is_null() {
        *main = containers.first().cloned().into();
    }
    if !containers.iter().any(|name| main == name) {
        let (name, has) = (to_plain_string(main), containers.to_vec());
        let field_path = path.then("annotations").then(key);
        return invalid(field_path, TemplateProblem::NoSuchContainer { name, has });
    }
    Ok(())
}

/// Validates a PodSpec and returns the names of its containers, excluding init containers.
fn validate_spec(spec: &mut Value, path: &FieldPath) -> Validated<Vec<String>> {
    map(spec, path)?;
    let policy = &mut spec["restartPolicy"];
    if policy.is_null() {
        *policy = "Never".into();
    } else if policy != "Never" {
        let problem = TemplateProblem::RestartPolicy(to_plain_string(policy));
        return invalid(path.then("restartPolicy"), problem);
    }
    for (field_path, volume) in list(spec, "volumes", path)? {
        if volume["name"] == VOLUME {
            return invalid(field_path.then("name"), TemplateProblem::ClaimVolume);
        }
    }
    let mut seen_names = Vec::new();
    for (field_path, container) in list(spec, "containers", path)? {
        validate_container(container, &field_path, &mut seen_names)?;
        validate_restart_policy(container, &field_path, false)?;
    }
    if seen_names.is_empty() {
        return invalid(path.then("containers"), TemplateProblem::NoContainers);
    }
    let container_names = seen_names.clone();
    for (field_path, container) in list(spec, "initContainers", path)? {
        validate_container(container, &field_path, &mut seen_names)?;
        validate_restart_policy(container, &field_path, true)?;
    }
    Ok(container_names)
}

/// Rejects container-level restart policies and rules, which override the pod's, if they could
/// restart the executor. An init container may be retried, and one with `Always` is a sidecar.
fn validate_restart_policy(container: &Value, path: &FieldPath, is_init: bool) -> Validated<()> {
    let refused = |key: &str, value: &Value| {
        invalid(
            path.then(key),
            TemplateProblem::RestartPolicy(to_plain_string(value)),
        )
    };
    let policy = &container["restartPolicy"];
    if !is_init && !policy.is_null() && policy != "Never" {
        return refused("restartPolicy", policy);
    }
    let mut rules = list(container, "restartPolicyRules", path)?;
    match rules.find(|(_, rule)| !is_init || rule["action"] != "Restart") {
        Some((_, rule)) => refused("restartPolicyRules", &rule["action"]),
        None => Ok(()),
    }
}

fn validate_container(
    container: &Value,
    path: &FieldPath,
    seen_names: &mut Vec<String>,
) -> Validated<()> {
    entries(container, path).map(drop)?;
    let required = |key: &str| match text(&container[key], &path.then(key))? {
        "" => invalid(path.then(key), TemplateProblem::Missing),
        text => Ok(text.to_owned()),
    };
    let name = required("name")?;
    if !names::is_dns_label(&name, 63) {
        return invalid(path.then("name"), TemplateProblem::NotADnsLabel(name));
    }
    if seen_names.contains(&name) {
        return invalid(path.then("name"), TemplateProblem::DuplicateContainer(name));
    }
    seen_names.push(name);
    required("image")?;
    for key in ["command", "args"] {
        for (field_path, argument) in list(container, key, path)? {
            text(argument, &field_path)?;
        }
    }
    for (field_path, entry) in list(container, "env", path)? {
        validate_env(entry, &field_path)?;
    }
    validate_resources(&container["resources"], &path.then("resources"))
}

fn validate_env(entry: &Value, path: &FieldPath) -> Validated<()> {
    entries(entry, path).map(drop)?;
    let field_path = path.then("name");
    let name = text(&entry["name"], &field_path)?;
    if !names::is_env_name(name) {
        // The text after an equals sign may be a secret.
        let name = name.split_inclusive('=').next().unwrap_or_default();
        return invalid(field_path, TemplateProblem::NotAnEnvName(name.to_owned()));
    }
    match &entry["value"] {
        Value::Null => Ok(()),
        value => text(value, &path.then("value")).map(drop),
    }
}

fn validate_resources(resources: &Value, path: &FieldPath) -> Validated<()> {
    entries(resources, path).map(drop)?;
    let (requests, limits) = (path.then("requests"), path.then("limits"));
    for (name, limit) in entries(&resources["limits"], &limits)? {
        quantity(limit, &limits.then(name.as_str()))?;
    }
    for (name, request) in entries(&resources["requests"], &requests)? {
        let field_path = requests.then(name.as_str());
        let amount = quantity(request, &field_path)?;
        let limit = &resources["limits"][name];
        if !limit.is_null() && amount > quantity(limit, &field_path)? {
            let (request, limit) = (to_plain_string(request), to_plain_string(limit));
            return invalid(
                field_path,
                TemplateProblem::RequestOverLimit { request, limit },
            );
        }
    }
    Ok(())
}

/// Parses a non-negative quantity, given as a string or a number.
fn quantity(value: &Value, path: &FieldPath) -> Validated<Quantity> {
    let text = to_plain_string(value);
    match text.parse::<Quantity>() {
        Err(_) => invalid(path.clone(), TemplateProblem::NotAQuantity(text)),
        Ok(amount) if amount.is_negative() => {
            invalid(path.clone(), TemplateProblem::NegativeQuantity(text))
        }
        Ok(amount) => Ok(amount),
    }
}

/// Returns `value` as a mutable map, creating an empty one if it is null.
fn map<'a>(value: &'a mut Value, path: &FieldPath) -> Validated<&'a mut Map<String, Value>> {
    if value.is_null() {
        *value = json!({});
    }
    match value {
        Value::Object(map) => Ok(map),
        _ => invalid(path.clone(), TemplateProblem::NotAMap),
    }
}

/// Iterates over the entries of the map `value`. Null counts as an empty map.
pub(super) fn entries<'a>(
    value: &'a Value,
    path: &FieldPath,
) -> Validated<impl Iterator<Item = (&'a String, &'a Value)>> {
    match value {
        Value::Null | Value::Object(_) => Ok(value.as_object().into_iter().flatten()),
        _ => invalid(path.clone(), TemplateProblem::NotAMap),
    }
}

/// Iterates over the items of the list under `key`, each with its path. A missing list counts as
/// empty.
fn list<'a>(
    value: &'a Value,
    key: &str,
    path: &FieldPath,
) -> Validated<impl Iterator<Item = (FieldPath, &'a Value)> + use<'a>> {
    let (list, path) = (&value[key], path.then(key));
    if !list.is_null() && !list.is_array() {
        return invalid(path, TemplateProblem::NotAList);
    }
    let values = list.as_array().into_iter().flatten().enumerate();
    Ok(values.map(move |(index, value)| (path.then(index), value)))
}

fn text<'a>(value: &'a Value, path: &FieldPath) -> Validated<&'a str> {
    let found_type = match value {
        Value::String(text) => return Ok(text),
        Value::Null => return invalid(path.clone(), TemplateProblem::Missing),
        Value::Array(_) | Value::Object(_) => "a list or map",
        Value::Number(_) => "a number",
        Value::Bool(_) => "a boolean",
    };
    invalid(path.clone(), TemplateProblem::NotText(found_type))
}

fn invalid<T>(field: FieldPath, problem: TemplateProblem) -> Validated<T> {
    Err(TemplateError { field, problem })
}

impl TemplateError {
    /// Prefixes the error's path with `parent`, for a template that is nested in a larger document.
    #[must_use]
    pub fn below(self, parent: &FieldPath) -> Self {
        Self {
            field: self.field.below(parent),
            problem: self.problem,
        }
    }

    /// Returns the last map key in the field's path.
    #[must_use]
    pub fn key(&self) -> Option<&str> {
        self.field.0.iter().rev().find_map(|step| match step {
            Step::Key(key) => Some(key.as_str()),
            Step::Index(_) => None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(value: Value) -> String {
        validate(value)
            .expect_err("the template should be invalid")
            .to_string()
    }

    fn container(extra: Value) -> Value {
        let mut container = json!({"name": "a", "image": "i"});
        for (key, value) in extra.as_object().expect("a map") {
            container[key] = value.clone();
        }
        json!({"spec": {"containers": [container]}})
    }

    /// One case per line: a template fragment, the path of the invalid field, and a substring of
    /// the expected error.
    const INVALID_TEMPLATES: &str = r#"
whole "pod" |  | must be a map
whole {} | spec | missing
whole {"kind": "Deployment", "spec": {}} | kind | metadata and spec only
spec [] | spec | must be a map
spec {} | spec.containers | at least one
spec {"containers": []} | spec.containers | at least one
spec {"containers": {}} | spec.containers | must be a list
spec {"containers": [1]} | spec.containers[0] | must be a map
spec {"containers": [{"image": "i"}]} | spec.containers[0].name | missing
spec {"containers": [{"name": "a"}]} | spec.containers[0].image | missing
spec {"containers": [{"name": "A", "image": "i"}]} | spec.containers[0].name | not a valid container name
spec {"containers": [GOOD], "initContainers": [GOOD]} | spec.initContainers[0].name | another container named
spec {"restartPolicy": "Always", "containers": [GOOD]} | spec.restartPolicy | Always is not allowed
metadata {"name": "x"} | metadata.name | sets this itself
metadata {"labels": {"evenkeel.dev/group": "x"}} | metadata.labels["evenkeel.dev/group"] | sets this itself
metadata {"labels": {"a": "b c"}} | metadata.labels.a | not a valid label value
metadata {"labels": {"a": 1}} | metadata.labels.a | expected a string, found a number
metadata {"labels": {"-": "b"}} | metadata.labels.- | not a valid label or annotation key
metadata {"annotations": {"a": true}} | metadata.annotations.a | expected a string
container {"command": "run"} | spec.containers[0].command | must be a list
container {"args": [5]} | spec.containers[0].args[0] | expected a string, found a number
container {"env": [{"name": "A=B"}]} | spec.containers[0].env[0].name | "A=" is not a valid environment
container {"env": [{"name": "A", "value": 5}]} | spec.containers[0].env[0].value | expected a string, found a number
container {"resources": {"limits": {"cpu": "much"}}} | spec.containers[0].resources.limits.cpu | much is not a valid quantity
spec {"containers": [GOOD], "volumes": [{"name": "a"}, {"name": "evenkeel-claim"}]} | spec.volumes[1].name | the volume name evenkeel-claim is reserved
spec {"containers": [GOOD], "volumes": {}} | spec.volumes | must be a list
container {"resources": {"requests": {"cpu": -1}}} | spec.containers[0].resources.requests.cpu | -1 is negative
container {"resources": {"requests": {"cpu": 2}, "limits": {"cpu": "1500m"}}} | spec.containers[0].resources.requests.cpu | request 2 is more than the limit 1500m
"#;

    #[test]
    fn every_error_names_its_field() {
        let spec = |spec: Value| json!({ "spec": spec });
        let metadata = |metadata: Value| json!({"metadata": metadata, "spec": {"containers": [{"name": "a", "image": "i"}]}});
        let good = json!({"name": "a", "image": "i"});
        for row in INVALID_TEMPLATES.trim().lines() {
            let [value, field, expected] = row.split(" | ").collect::<Vec<_>>()[..] else {
                panic!("{row}");
            };
            let (part, value) = value
                .split_once(' ')
                .expect("each row should start with the template part");
            let value = value.replace("GOOD", &good.to_string());
            let value: Value = serde_json::from_str(&value).expect("JSON");
            let value = match part {
                "spec" => spec(value),
                "metadata" => metadata(value),
                "container" => container(value),
                _ => value,
            };
            let line = error(value);
            assert!(line.starts_with(&format!("{field}: ")), "{line}");
            assert!(line.contains(expected), "{line}");
        }
    }

    #[test]
    fn container_restart_policies_are_rejected() {
        let rule = |action: &str| json!([{"action": action, "exitCodes": {"operator": "In", "values": [42]}}]);
        let both = |policy: &str, action: &str| json!({"restartPolicy": policy, "restartPolicyRules": rule(action)});
        let with = |list: &str, extra: Value| {
            let mut pod = container(json!({}));
            let mut other = json!({"name": "b", "image": "i"});
            for (key, value) in extra.as_object().expect("a map") {
                other[key] = value.clone();
            }
            let all = pod["spec"][list].take();
            let all = all.as_array().cloned().unwrap_or_default();
            pod["spec"][list] = all.into_iter().chain([other]).collect();
            pod
        };
        for (list, extra, refused) in [
            (
                "containers",
                json!({"restartPolicy": "OnFailure"}),
                Some("restartPolicy: OnFailure"),
            ),
            (
                "containers",
                both("Never", "Restart"),
                Some("restartPolicyRules: Restart"),
            ),
            ("containers", json!({"restartPolicy": "Never"}), None),
            (
                "containers",
                json!({"restartPolicy": null, "restartPolicyRules": null}),
                None,
            ),
            ("initContainers", json!({"restartPolicy": "Always"}), None),
            ("initContainers", both("Never", "Restart"), None),
            (
                "initContainers",
                both("Never", "RestartAllContainers"),
                Some("restartPolicyRules: RestartAllContainers"),
            ),
        ] {
            let found = validate(with(list, extra))
                .err()
                .map(|error| error.to_string());
            match refused {
                Some(refused) => {
                    let found = found.expect("the template should be rejected");
                    assert!(
                        found.contains(&format!("{refused} is not allowed")),
                        "{found}"
                    );
                }
                None => assert_eq!(found, None),
            }
        }
    }

    #[test]
    fn null_fields_written_by_tools_are_accepted() {
        let value = json!({"metadata": {"creationTimestamp": null, "labels": null},
            "spec": {"containers": [{"name": "a", "image": "i", "resources": {}, "env": null}]}});
        let normalized = validate(value).expect("the template should be valid");
        assert_eq!(normalized["spec"]["restartPolicy"], "Never");
        assert!(normalized["metadata"].get("creationTimestamp").is_none());
    }
}
