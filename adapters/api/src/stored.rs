//! Compares a stored object with the manifest that created it. Admission control can change an
//! object in any way, and a fleet finds its objects only by their labels (SEE-4).

use super::{labels, pod::Metadata};
use evenkeel_core::observed::{Denial, Outcome, PodView, Refusal};
use serde::Deserialize;
use serde_json::Value;

/// The labels that determine whether an object is listed, and which executor or group it belongs
/// to. A changed template hash is harmless: at worst, the next driver replaces the executor.
const IDENTIFYING_LABELS: [&str; 4] = [
    labels::FLEET,
    labels::GROUP,
    labels::EXECUTOR,
    labels::FINISHED,
];

/// Decodes only the metadata of an object.
#[must_use]
pub fn metadata(json: &[u8]) -> Option<Metadata> {
    #[derive(Deserialize)]
    struct Object {
        metadata: Metadata,
    }
    let object = serde_json::from_slice::<Object>(json).ok()?;
    Some(object.metadata)
}

/// Returns the identifying labels that differ between `manifest` and the `stored` object.
#[must_use]
pub fn changed_labels(manifest: &str, stored: &Metadata) -> Vec<&'static str> {
    let Some(sent) = metadata(manifest.as_bytes()) else {
        return Vec::new();
    };
    let differs = |key: &&str| sent.labels.get(*key) != stored.labels.get(*key);
    IDENTIFYING_LABELS.into_iter().filter(differs).collect()
}

/// Returns whether `pod` was created from `manifest`, judging by the environment variables that
/// identify an executor. Used after `AlreadyExists`, when the labels cannot tell.
#[must_use]
pub fn has_same_identity(manifest: &str, pod: &[u8]) -> bool {
    let identity = |json: &[u8]| {
        let pod: Value = serde_json::from_slice(json).ok()?;
        let containers = pod["spec"]["containers"].as_array()?;
        let variable = |name: &str| {
            let mut all = containers
                .iter()
                .filter_map(|container| container["env"].as_array())
                .flatten();
            Some(all.find(|variable| variable["name"] == name)?["value"].clone())
        };
        variable("EVENKEEL_FLEET").zip(variable("EVENKEEL_EXECUTOR_ID"))
    };
    identity(manifest.as_bytes()).is_some_and(|sent| identity(pod) == Some(sent))
}

/// Returns the outcome of a create whose pod was stored with changed labels. The core deletes it.
#[must_use]
pub fn altered_pod(mut view: PodView) -> Outcome {
    view.conditions.labels_changed = true;
    Outcome::Exists(Some(Box::new(view)))
}

/// Returns the outcome of a create whose claim was stored with `changed` labels, and deleted again.
#[must_use]
pub fn altered_claim(changed: &[&str]) -> Outcome {
    let message = format!(
        "admission control removed or changed these labels of a new claim: {}",
        changed.join(", ")
    );
    Outcome::Refused(Refusal::NotPermitted(Denial::LabelsChanged, message.into()))
}

/// Returns whether the object has no owner and is not being deleted, as after a restore from a
/// backup (LIVE-3).
#[must_use]
pub fn is_ownerless(object: &Metadata) -> bool {
    object.owner_references.is_empty() && object.deletion_timestamp.is_none()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn pod(labels: &Value, id: &str) -> String {
        let env = json!([{"name": "EVENKEEL_FLEET", "value": "f"}, {"name": "EVENKEEL_EXECUTOR_ID", "value": id}]);
        json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "proxy"}, {"env": env}]}}).to_string()
    }

    #[test]
    fn only_identifying_labels_are_compared() {
        let sent = pod(
            &json!({labels::FLEET: "f", labels::GROUP: "g", "team": "a"}),
            "1-1",
        );
        for (stored, expected) in [
            (
                json!({labels::FLEET: "f", labels::GROUP: "g", "added": "x"}),
                &[][..],
            ),
            (
                json!({labels::FLEET: "f", labels::GROUP: "other"}),
                &[labels::GROUP],
            ),
            (json!(null), &[labels::FLEET, labels::GROUP]),
        ] {
            let stored = metadata(pod(&stored, "1-1").as_bytes()).expect("valid metadata");
            assert_eq!(changed_labels(&sent, &stored), expected);
        }
    }

    #[test]
    fn pod_without_labels_is_recognized_by_its_environment() {
        let sent = pod(&json!({labels::FLEET: "f"}), "1-1");
        assert!(has_same_identity(&sent, pod(&json!({}), "1-1").as_bytes()));
        assert!(!has_same_identity(&sent, pod(&json!({}), "1-2").as_bytes()));
        let foreign = r#"{"spec": {"containers": [{"name": "main"}]}}"#;
        assert!(!has_same_identity(foreign, foreign.as_bytes()));
    }
}
