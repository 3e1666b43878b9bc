//! Reads and edits the pod templates of other tools' objects.

use super::{document::ensure_map, input::Field, items};
use evenkeel_port::template::object;
use serde_json::{Value, json};

/// Reads a pod template, without the fields that a group's template may not have.
pub fn read(source: &Field<'_>) -> Value {
    mark_copied(source);
    let parts = json!({"metadata": source.peek()["metadata"], "spec": source.peek()["spec"]});
    clean(&parts)
}

/// Handles the fields that [`object::template_in`] copies or removes on purpose.
pub fn mark_copied(source: &Field<'_>) {
    for key in ["apiVersion", "kind"] {
        source.get(key).skip();
    }
    let (metadata, spec) = (source.get("metadata"), source.get("spec"));
    for map in ["labels", "annotations"].map(|key| metadata.get(key)) {
        if map.peek().is_object() {
            map.copy();
        }
    }
    let reason = "Evenkeel names the pods, and creates them in the fleet's namespace";
    metadata.unneeded_keys("name generateName namespace", reason);
    metadata.get("creationTimestamp").skip();
    mark_spec_copied(&spec);
}

/// Handles a pod spec that is copied without its restart policy.
pub fn mark_spec_copied(spec: &Field<'_>) {
    let reason = "executors are replaced, never restarted in place";
    spec.get("restartPolicy").unneeded(reason);
    if spec.peek().is_object() {
        spec.copy();
    }
}

/// Removes the fields that a group's template may not have.
pub fn clean(source: &Value) -> Value {
    let mut template = object::template_in(source).unwrap_or_default();
    ensure_map(&mut template["spec"]).remove("restartPolicy");
    template
}

/// Sets a label or an annotation. `map` is `labels` or `annotations`.
pub fn set_metadata(template: &mut Value, map: &str, key: &str, value: &str) {
    let metadata = ensure_map(&mut template["metadata"]);
    let map = ensure_map(metadata.entry(map).or_insert(Value::Null));
    map.insert(key.to_owned(), value.into());
}

/// Returns an environment variable with a literal value.
pub fn variable(name: &str, value: &str) -> Value {
    json!({"name": name, "value": value})
}

/// Adds the variables that the container does not define. They go first, so that the container's
/// own variables can refer to them.
pub fn add_variables(container: &mut Value, variables: &[Value]) {
    let existing = items(&container["env"]);
    let is_missing = |new: &&Value| existing.iter().all(|old| old["name"] != new["name"]);
    let missing = variables.iter().filter(is_missing);
    container["env"] = missing.chain(existing).cloned().collect();
}

/// Calls [`add_variables`] for every container of the template.
pub fn add_variables_to_all(template: &mut Value, variables: &[Value]) {
    for key in ["initContainers", "containers"] {
        let containers = template["spec"].get_mut(key).and_then(Value::as_array_mut);
        let containers = containers.into_iter().flatten();
        for container in containers.filter(|container| container.is_object()) {
            add_variables(container, variables);
        }
    }
}

/// Appends `item` to the list at `key`, unless the list has an item with the same name.
pub fn add_named(to: &mut Value, key: &str, item: Value) {
    if items(&to[key])
        .iter()
        .all(|old| old["name"] != item["name"])
    {
        merge_field(to, key, &json!([item]));
    }
}

/// Appends `value` to the list at `key` if it is an array, and otherwise sets `key` to it. Ignores
/// null and empty arrays.
pub fn merge_field(to: &mut Value, key: &str, value: &Value) {
    let merged = match value {
        Value::Null => return,
        Value::Array(more) if more.is_empty() => return,
        Value::Array(more) => items(&to[key]).iter().chain(more).cloned().collect(),
        value => value.clone(),
    };
    ensure_map(to).insert(key.to_owned(), merged);
}
