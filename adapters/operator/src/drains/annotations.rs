//! The annotations that let node autoscalers and the descheduler choose a worker. That is safe only
//! while the webhook turns their evictions into drains.

use evenkeel_api::operator::Changes;
use evenkeel_port::template::autoscaler_annotations;
use serde_json::Value;

/// The descheduler counts a refused eviction of such a pod toward its limits.
const EVICTS_IN_BACKGROUND: &str = "descheduler.alpha.kubernetes.io/request-evict-only";
/// The descheduler then keeps counting it for as long as the pod exists.
pub(crate) const EVICTION_IN_PROGRESS: &str =
    "descheduler.alpha.kubernetes.io/eviction-in-progress";

/// Annotates the manifest of a new pod. The values of its template stay.
pub(crate) fn allow_evictions(pod: &mut Value) {
    for (key, value) in changes(pod, true) {
        if let Some(value) = value {
            pod["metadata"]["annotations"][key] = value.into();
        }
    }
}

/// Returns the changes that give an existing pod the annotations of a new one.
pub(crate) fn changes(template: &Value, allows_evictions: bool) -> Changes {
    let change = |(key, value): (&str, Option<&str>)| {
        let own = template["metadata"]["annotations"][key].as_str();
        let value = if allows_evictions { value } else { own };
        (key.to_owned(), value.map(str::to_owned))
    };
    let annotations = autoscaler_annotations(template, false).into_iter();
    (annotations
        .chain([(EVICTS_IN_BACKGROUND, Some("true"))])
        .map(change))
    .collect()
}
