//! Pod templates, and the pods made from them.
//!
//! A [`PodTemplate`] is a PodTemplateSpec of yours. It is checked when it is made, so that a mistake is found before a
//! pod is. Each executor's pod is that template with a name, the fleet's labels, an owner, and `EVENKEEL_FLEET`,
//! `EVENKEEL_GROUP`, `EVENKEEL_EXECUTOR_ID`, `EVENKEEL_EXECUTOR_NUMBER`, `EVENKEEL_EXECUTOR_TOKEN` and `EVENKEEL_URL` in the environment of its containers.
//! `restartPolicy` is always `Never`: an executor ends once, and is replaced.
//!
//! Templates are told apart by their hash. After one has changed, executors of the older one are replaced, one at a
//! time (ROLL).
//!
//! ```
//! use evenkeel::PodTemplate;
//! use serde_json::json;
//!
//! let good = json!({"spec": {"containers": [{"name": "worker", "image": "worker:1"}]}});
//! assert_eq!(PodTemplate::from_value(good)?.main_container(), "worker");
//! let without_image = json!({"spec": {"containers": [{"name": "worker"}]}});
//! assert!(PodTemplate::from_value(without_image).is_err());
//! # Ok::<(), evenkeel::template::TemplateError>(())
//! ```

mod avoid;
mod check;
mod claim;
mod extras;
mod grant;
#[cfg(any(feature = "fake", feature = "file", feature = "kube"))]
pub(crate) mod known;
mod manifest;
mod many;
#[doc(hidden)]
pub mod names;
#[doc(hidden)]
pub mod object;
mod parts;
pub mod path;
mod short;

pub use check::{TemplateError, TemplateProblem};
pub use claim::{CLAIM_PATH, ClaimMount, ClaimPathError};
pub use manifest::Place;
pub use many::{Template, Templates};
pub use path::FieldPath;
pub use short::{ShortResources, ShortTemplate};

pub(crate) use avoid::{spreads_over_zones, with_excluded_nodes};
pub(crate) use claim::claim_manifest;
pub(crate) use extras::{AUTOSCALER_ANNOTATIONS, Extras};
pub(crate) use grant::with_grant;

use crate::{
    api::{labels, quantity::Quantity},
    merge::merge,
};
use serde_json::Value;
use std::sync::Arc;

/// A checked PodTemplateSpec, from which a group's pods are created. Cheap to clone.
#[derive(Clone, Debug, PartialEq)]
pub struct PodTemplate {
    /// `metadata` and `spec`, with the annotation that names the main container, and `restartPolicy: Never`.
    pod: Arc<Value>,
    /// The same as Pod Security's `restricted` asks, where both forms count as one template.
    restricted: Option<Arc<Value>>,
    /// Of the restricted form, where there is one.
    hash: u64,
}

impl PodTemplate {
    /// Checks a PodTemplateSpec given as JSON.
    ///
    /// # Errors
    /// The API server would reject it, or Evenkeel can't manage such pods; the error names the field.
    pub fn from_value(value: Value) -> Result<Self, TemplateError> {
        check::validate(value).map(|pod| Self::from_variants(pod, None))
    }

    /// This template with another main container, whose end is the executor's.
    ///
    /// # Errors
    /// It has no container of that name.
    pub fn with_main_container(&self, name: &str) -> Result<Self, TemplateError> {
        let named = self.annotated(labels::MAIN_CONTAINER, name);
        check::validate(Value::clone(&named.pod))?;
        Ok(named)
    }

    /// This template with a mark in its annotations, and so with another hash.
    #[must_use]
    pub fn anew(&self, mark: &str) -> Self {
        self.annotated(labels::ROLLED, mark)
    }

    pub(crate) fn annotated(&self, key: &str, value: &str) -> Self {
        self.with_change(|pod| pod["metadata"]["annotations"][key] = value.into())
    }

    /// This template with a change that makes no bad one of it.
    pub(crate) fn with_change(&self, change: impl Fn(&mut Value)) -> Self {
        let changed = |pod: &Arc<Value>| {
            let mut pod = Value::clone(pod);
            change(&mut pod);
            pod
        };
        Self::from_variants(changed(&self.pod), self.restricted.as_ref().map(changed))
    }

    /// This template with what differs between those two; None: that makes no good one.
    pub(crate) fn merge_changes(&self, before: &Self, after: &Self) -> Option<Self> {
        let merged = |variant: fn(&Self) -> Option<&Arc<Value>>| {
            let pod = merge(variant(before)?, variant(after)?, variant(self)?);
            Some(check::validate(pod))
        };
        let pod = merged(|template| Some(&template.pod))?.ok()?;
        let restricted = merged(|template| template.restricted.as_ref())
            .transpose()
            .ok()?;
        Some(Self::from_variants(pod, restricted))
    }

    fn from_variants(pod: Value, restricted: Option<Value>) -> Self {
        // With its keys in order, whatever serde_json was built with.
        let mut canonical = restricted.as_ref().unwrap_or(&pod).clone();
        canonical.sort_all_objects();
        Self {
            hash: fnv1a(canonical.to_string().as_bytes()),
            pod: Arc::new(pod),
            restricted: restricted.map(Arc::new),
        }
    }

    /// The variant for namespaces that enforce Pod Security's `restricted`; None if there is none. Both have the same hash, so
    /// executors of one are not replaced by the other.
    #[must_use]
    pub fn where_restricted(&self) -> Option<Self> {
        Some(Self {
            pod: self.restricted.clone()?,
            restricted: None,
            hash: self.hash,
        })
    }

    /// Identifies the template: the same in every process and version, whatever the order of keys.
    #[must_use]
    pub fn hash(&self) -> u64 {
        self.hash
    }

    /// The PodTemplateSpec.
    #[must_use]
    pub fn value(&self) -> &Value {
        &self.pod
    }

    /// The name of the main container, whose end is the executor's.
    #[must_use]
    pub fn main_container(&self) -> &str {
        self.pod["metadata"]["annotations"][labels::MAIN_CONTAINER]
            .as_str()
            .unwrap_or_default()
    }

    /// The difference between the main container's memory limit and request, in bytes; 0 if the template doesn't set both.
    #[must_use]
    pub fn memory_to_spare(&self) -> u64 {
        let containers = self.pod["spec"]["containers"].as_array();
        let mut main = containers.into_iter().flatten();
        let main = main.find(|container| container["name"] == self.main_container());
        let amount = |side: &str| parse_bytes(&main?["resources"][side]["memory"]);
        match (amount("requests"), amount("limits")) {
            (Some(request), Some(limit)) => limit.saturating_sub(request),
            _ => 0,
        }
    }
}

/// A plain value as it is written in a text.
fn to_plain_string(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

/// How many bytes a quantity is; None where it is none.
fn parse_bytes(amount: &Value) -> Option<u64> {
    to_plain_string(amount).parse::<Quantity>().ok()?.bytes()
}

/// That pod with a change; one that is no JSON stays as it is.
pub(crate) fn modify_manifest(manifest: String, change: impl FnOnce(&mut Value)) -> String {
    match serde_json::from_str(&manifest) {
        Ok(mut pod) => {
            change(&mut pod);
            pod.to_string()
        }
        Err(_) => manifest,
    }
}

/// The 64-bit hash FNV-1a: its definition will not change under us.
fn fnv1a(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn template(value: Value) -> PodTemplate {
        PodTemplate::from_value(value).expect("a good template")
    }

    #[test]
    fn fnv1a_matches_reference_values() {
        assert_eq!(fnv1a(b""), 0xcbf2_9ce4_8422_2325);
        assert_eq!(fnv1a(b"foobar"), 0x8594_4171_f739_67e8);
    }

    #[test]
    fn hash_is_stable_across_versions() {
        let one = template(json!({"spec": {"containers": [{"name": "a", "image": "b"}]}}));
        assert_eq!(one.hash(), HASH_OF_THE_FIRST_VERSION);
    }

    /// Of the template above. Should this change, every pod of every fleet would look outdated after an upgrade.
    const HASH_OF_THE_FIRST_VERSION: u64 = 0xae586a1c10433a2f;

    #[test]
    fn hash_ignores_explicit_defaults() {
        let container = json!({"name": "a", "image": "b"});
        let plain = template(json!({"spec": {"containers": [container]}}));
        let explicit = template(
            json!({"spec": {"restartPolicy": "Never", "containers": [container]},
            "metadata": {"annotations": {labels::MAIN_CONTAINER: "a"}}}),
        );
        let other = template(json!({"spec": {"containers": [{"name": "a", "image": "c"}]}}));
        assert_eq!(plain.hash(), explicit.hash());
        assert_ne!(plain.hash(), other.hash());
    }

    #[test]
    fn memory_to_spare_uses_main_container() {
        let spare = |resources: Value| {
            let side =
                json!({"name": "a", "image": "i", "resources": {"limits": {"memory": "9Gi"}}});
            let main = json!({"name": "b", "image": "i", "resources": resources});
            template(json!({"spec": {"containers": [side, main]},
                "metadata": {"annotations": {labels::MAIN_CONTAINER: "b"}}}))
            .memory_to_spare()
        };
        let spare_between = |request: Value, limit: Value| {
            spare(json!({"requests": {"memory": request}, "limits": {"memory": limit}}))
        };
        assert_eq!(spare_between(json!("1Gi"), json!("1Gi")), 0);
        assert_eq!(spare_between(json!("1Gi"), json!("3Gi")), 2 << 30);
        assert_eq!(spare_between(json!(1000), json!(3000)), 2000);
        assert_eq!(spare(json!({"limits": {"memory": "3Gi"}})), 0);
        assert_eq!(spare(json!({})), 0);
    }

    #[test]
    fn main_container_is_first_annotated_or_explicit() {
        let containers = json!([{"name": "a", "image": "i"}, {"name": "b", "image": "i"}]);
        let first = template(json!({"spec": {"containers": containers}}));
        assert_eq!(first.main_container(), "a");
        let annotated = template(json!({"spec": {"containers": containers},
            "metadata": {"annotations": {labels::MAIN_CONTAINER: "b"}}}));
        assert_eq!(annotated.main_container(), "b");
        let given = annotated.with_main_container("a").expect("it has an a");
        assert_eq!(given.main_container(), "a");
        assert_ne!(given.hash(), annotated.hash());
        let missing = annotated.with_main_container("c").expect_err("it has no c");
        assert_eq!(
            missing.to_string(),
            r#"metadata.annotations["kubectl.kubernetes.io/default-container"]: there is no container "c" in this template; it has a, b"#
        );
    }
}
