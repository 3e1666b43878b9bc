//! The fields of a persistent volume claim that a fleet uses (CLAIM).

use super::{
    labels,
    pod::{Metadata, Resources},
    quantity::Quantity,
};
use evenkeel_core::{Name, Uid, input::ClaimView, observed::Outcome};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The name of the volume through which an executor's pod uses its claim. Templates must not define
/// a volume with this name.
pub const VOLUME: &str = "evenkeel-claim";
/// The finalizer that keeps a deleted claim until no pod uses it.
pub const PROTECTION: &str = "kubernetes.io/pvc-protection";

/// A persistent volume claim.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Claim {
    /// The claim's metadata.
    pub metadata: Metadata,
    /// The claim's desired state.
    pub spec: ClaimSpec,
}

/// A claim's `spec`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
#[allow(missing_docs, reason = "the fields mirror the Kubernetes API")]
pub struct ClaimSpec {
    pub access_modes: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage_class_name: Option<String>,
    pub resources: Resources,
}

impl Claim {
    /// Returns `true` if the claim belongs to `fleet`.
    #[must_use]
    pub fn is_of(&self, fleet: &str) -> bool {
        let label = self.metadata.labels.get(labels::FLEET);
        label.is_some_and(|label| label == fleet)
    }

    /// Returns the outcome of a create that conflicted with this claim. It is `Done` if the claim
    /// belongs to `fleet` and is not being deleted; otherwise the name cannot be used.
    #[must_use]
    pub fn taken(&self, fleet: &str) -> Outcome {
        let meta = &self.metadata;
        if !self.is_of(fleet) || meta.deletion_timestamp.is_some() {
            return Outcome::Exists(None);
        }
        Outcome::Done {
            revision: meta.resource_version.parse().ok(),
            uid: Some(&*meta.uid)
                .filter(|uid| !uid.is_empty())
                .map(Uid::from),
        }
    }

    /// Converts the claim to the view that its fleet stores, or returns `None` if it has no name,
    /// group or size. `server_now` is the current time on the server's clock.
    #[must_use]
    pub fn view(&self, server_now: Timestamp) -> Option<ClaimView> {
        let meta = &self.metadata;
        let size = self.spec.resources.requests.get("storage")?;
        Some(ClaimView {
            name: Some(&*meta.name).filter(|name| !name.is_empty())?.into(),
            revision: meta.resource_version.parse().ok()?,
            group: meta.labels.get(labels::GROUP)?.as_str().into(),
            // An empty string means "no storage class", which is different from using the default
            // class.
            class: self.spec.storage_class_name.as_deref().map(Name::from),
            bytes: size.parse::<Quantity>().ok()?.bytes()?,
            age_ms: meta.age_ms(server_now),
            deleting: meta.deletion_timestamp.is_some(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn claim(json: serde_json::Value) -> Claim {
        serde_json::from_value(json).expect("a claim")
    }

    #[test]
    fn claim_is_converted_to_a_view() {
        let now: Timestamp = "2026-01-01T00:01:00Z".parse().expect("a time");
        let complete = claim(json!({
            "metadata": {
                "name": "c", "resourceVersion": "7", "uid": "u", "creationTimestamp": "2026-01-01T00:00:00Z",
                "deletionTimestamp": "2026-01-01T00:00:30Z",
                "labels": {"evenkeel.dev/fleet": "f", "evenkeel.dev/group": "g"},
            },
            "spec": {"storageClassName": "", "resources": {"requests": {"storage": "1.5Ki"}}},
            "status": {"phase": "Bound"},
        }));
        assert!(complete.is_of("f") && !complete.is_of("g"));
        assert_eq!(
            complete.taken("f"),
            Outcome::Exists(None),
            "the claim is being deleted"
        );
        let mut live = complete.clone();
        live.metadata.deletion_timestamp = None;
        assert_eq!(
            live.taken("g"),
            Outcome::Exists(None),
            "the claim belongs to another fleet"
        );
        let (revision, uid) = ("7".parse().ok(), Some("u".into()));
        assert_eq!(live.taken("f"), Outcome::Done { revision, uid });
        let view = complete.view(now).expect("a view");
        assert_eq!((&*view.name, view.revision.get()), ("c", 7));
        assert_eq!((&*view.group, view.class.as_deref()), ("g", Some("")));
        assert_eq!(
            (view.bytes, view.age_ms, view.deleting),
            (1536, 60_000, true)
        );
    }

    #[test]
    fn claim_without_group_or_size_has_no_view() {
        let labels = json!({"evenkeel.dev/fleet": "f"});
        let meta = |labels| json!({"name": "c", "resourceVersion": "7", "labels": labels});
        let size = json!({"resources": {"requests": {"storage": "1Gi"}}});
        let groupless = claim(json!({"metadata": meta(labels), "spec": size}));
        assert_eq!(groupless.view(Timestamp::UNIX_EPOCH), None);
        let labels = json!({"evenkeel.dev/fleet": "f", "evenkeel.dev/group": "g"});
        for size in [
            json!({}),
            json!({"resources": {"requests": {"storage": "much"}}}),
        ] {
            let odd = claim(json!({"metadata": meta(labels.clone()), "spec": size}));
            assert_eq!(odd.view(Timestamp::UNIX_EPOCH), None);
        }
    }
}
