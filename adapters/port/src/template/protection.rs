//! The annotations that control whether node autoscalers may evict an executor (SPOT).

use serde_json::Value;

/// The Cluster Autoscaler evicts an executor only if this is `true`, because executors do not
/// belong to a kind of controller that it knows.
const SAFE_TO_EVICT: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict";
/// Karpenter evicts any pod unless this is `true` or a duration that has not elapsed.
const DO_NOT_DISRUPT: &str = "karpenter.sh/do-not-disrupt";

/// The descheduler spares a pod with this annotation, whatever its value is, if its policy says so.
const PREFER_NO_EVICTION: &str = "descheduler.alpha.kubernetes.io/prefer-no-eviction";

/// Each annotation's key, its value while an executor is busy, and its default while it is idle.
const ANNOTATIONS: [(&str, &str, Option<&str>); 3] = [
    (SAFE_TO_EVICT, "false", Some("true")),
    (DO_NOT_DISRUPT, "true", None),
    (PREFER_NO_EVICTION, "true", None),
];

/// Returns the annotations to set on a pod of `template`; `None` removes an annotation.
///
/// An idle pod gets the template's own values back. A value other than `true` or `false`, such as a
/// duration, is the user's own policy and is never changed.
pub fn autoscaler_annotations(
    template: &Value,
    busy: bool,
) -> Vec<(&'static str, Option<&'static str>)> {
    let annotation = |(key, while_busy, default): (&'static str, &'static str, _)| {
        let while_idle = match template["metadata"]["annotations"][key].as_str() {
            None => default,
            Some("true") => Some("true"),
            Some("false") => Some("false"),
            Some(_) => return None,
        };
        Some((key, if busy { Some(while_busy) } else { while_idle }))
    };
    ANNOTATIONS.into_iter().filter_map(annotation).collect()
}

/// Annotates a new pod as busy.
pub(super) fn protect(pod: &mut Value) {
    for (key, value) in autoscaler_annotations(pod, true) {
        pod["metadata"]["annotations"][key] = value.into();
    }
}
