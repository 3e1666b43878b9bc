//! The annotations that let node autoscalers choose a worker's node. That is safe only while the
//! webhook turns their evictions into drains.

use evenkeel_port::template::autoscaler_annotations;
use serde_json::{Map, Value, json};

/// Annotates the manifest of a new pod. The values of its template stay.
pub(crate) fn allow_evictions(pod: &mut Value) {
    for (key, value) in autoscaler_annotations(pod, false) {
        if let Some(value) = value {
            pod["metadata"]["annotations"][key] = value.into();
        }
    }
}

/// Returns the merge patch that gives an existing pod the annotations of a new one.
pub(super) fn patch(template: &Value, allows_evictions: bool) -> Value {
    let value_of = |(key, value): (&str, Option<&str>)| match allows_evictions {
        true => (key.to_owned(), json!(value)),
        false => (key.into(), template["metadata"]["annotations"][key].clone()),
    };
    let annotations = autoscaler_annotations(template, false).into_iter();
    json!({"metadata": {"annotations": Map::from_iter(annotations.map(value_of))}})
}
