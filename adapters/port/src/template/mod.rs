//! Pod templates, and the pods created from them.

mod avoid;
mod check;
mod claim;
pub mod command;
mod extras;
mod grant;
pub mod known;
mod manifest;
mod many;
pub mod merge;
pub mod names;
pub mod object;
mod options;
mod parts;
pub mod path;
mod protection;
mod short;

pub use check::{TemplateError, TemplateProblem};
pub use claim::{CLAIM_PATH, ClaimMount, ClaimPathError};
pub use manifest::PodContext;
pub use many::{Template, Templates};
pub use path::FieldPath;
pub use short::{ShortResources, ShortTemplate};

// The other crates of Evenkeel use these.
pub use {
    avoid::{spreads_over_zones, with_deprioritized_nodes, with_excluded_nodes},
    claim::claim_manifest,
    extras::Extras,
    grant::with_grant,
    protection::autoscaler_annotations,
};

use evenkeel_api::{labels, quantity::Quantity};
use merge::merge;
use serde_json::Value;
use std::sync::Arc;

/// A validated PodTemplateSpec, from which a group's pods are created. Cheap to clone.
#[derive(Clone, Debug, PartialEq)]
pub struct PodTemplate {
    /// `metadata` and `spec`, with the annotation that names the main container, and
    /// `restartPolicy: Never`.
    pod: Arc<Value>,
    /// The variant that meets the `restricted` Pod Security Standard, if any. Both variants count
    /// as the same template.
    restricted: Option<Arc<Value>>,
    /// The hash of the restricted variant if there is one, otherwise of `pod`.
    hash: u64,
}

impl PodTemplate {
    /// Creates a template with one container, which runs the image's entrypoint. For environment
    /// variables and resources, use a [`ShortTemplate`].
    ///
    /// # Errors
    /// The image is empty.
    pub fn from_image(image: impl Into<String>) -> Result<Self, TemplateError> {
        Self::from_command(image, Vec::<String>::new())
    }

    /// Creates a template with one container, which runs `command`: a program and its arguments. A
    /// local process ignores the image.
    ///
    /// # Errors
    /// The image is empty.
    pub fn from_command(
        image: impl Into<String>,
        command: impl IntoIterator<Item = impl Into<String>>,
    ) -> Result<Self, TemplateError> {
        let short = ShortTemplate {
            image: image.into(),
            command: command.into_iter().map(Into::into).collect(),
            ..ShortTemplate::default()
        };
        short.ordinary()
    }

    /// Creates a template from a value of any version of `k8s-openapi`: a `PodTemplateSpec`, a
    /// `PodSpec`, a `Pod`, or a workload such as a `Deployment` or a `Job`.
    ///
    /// # Errors
    /// The value is none of these, or [`from_value`](Self::from_value) rejects its template.
    pub fn from_k8s(object: &impl serde::Serialize) -> Result<Self, TemplateError> {
        let value = serde_json::to_value(object).map_err(|_| TemplateError {
            field: FieldPath::default(),
            problem: TemplateProblem::NotAMap,
        })?;
        Self::from_value(match object::kind_of(&value) {
            Some(_) => object::template_in(&value).unwrap_or(value),
            None if value.get("containers").is_some() => serde_json::json!({"spec": value}),
            None => value,
        })
    }

    /// Validates a PodTemplateSpec given as JSON.
    ///
    /// # Errors
    /// The API server would reject the template, or Evenkeel can't manage its pods. The error names
    /// the field.
    pub fn from_value(value: Value) -> Result<Self, TemplateError> {
        check::validate(value).map(|pod| Self::from_variants(pod, None))
    }

    /// Returns this template with a different main container. An executor terminates when its main
    /// container exits.
    ///
    /// # Errors
    /// The template has no container with that name.
    pub fn with_main_container(&self, name: &str) -> Result<Self, TemplateError> {
        let named = self.annotated(main_container_key(&self.pod["metadata"]), name);
        check::validate(Value::clone(&named.pod))?;
        Ok(named)
    }

    /// Returns this template with `mark` in an annotation. This changes the hash, and so triggers a
    /// rollout.
    #[must_use]
    pub fn with_rollout_marker(&self, mark: &str) -> Self {
        self.annotated(labels::ROLLED, mark)
    }

    #[doc(hidden)]
    pub fn annotated(&self, key: &str, value: &str) -> Self {
        self.with_change(|pod| pod["metadata"]["annotations"][key] = value.into())
    }

    /// Applies `change` to both variants without validation. The change must keep the template
    /// valid.
    #[doc(hidden)]
    pub fn with_change(&self, change: impl Fn(&mut Value)) -> Self {
        let changed = |pod: &Arc<Value>| {
            let mut pod = Value::clone(pod);
            change(&mut pod);
            pod
        };
        Self::from_variants(changed(&self.pod), self.restricted.as_ref().map(changed))
    }

    /// Applies the differences between `before` and `after` to this template. Returns `None` if the
    /// result is invalid.
    #[doc(hidden)]
    pub fn merge_changes(&self, before: &Self, after: &Self) -> Option<Self> {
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
        // Sort the keys, so that the hash does not depend on serde_json's `preserve_order` feature.
        let mut canonical = restricted.as_ref().unwrap_or(&pod).clone();
        options::remove_annotation(&mut canonical, options::CLAIM_FIELDS);
        // Up to 0.3.0, an empty `inherit_env` added no annotation, and hashes must not change.
        if canonical["metadata"]["annotations"][labels::INHERIT_ENV] == "" {
            options::remove_annotation(&mut canonical, labels::INHERIT_ENV);
        }
        canonical.sort_all_objects();
        Self {
            hash: fnv1a(canonical.to_string().as_bytes()),
            pod: Arc::new(pod),
            restricted: restricted.map(Arc::new),
        }
    }

    /// Gives the template this variant for [`where_restricted`](Self::where_restricted).
    #[doc(hidden)]
    #[must_use]
    pub fn with_restricted_variant(self, restricted: &Self) -> Self {
        Self::from_variants(Value::clone(&self.pod), Some(Value::clone(&restricted.pod)))
    }

    /// Returns the variant for namespaces that enforce the `restricted` Pod Security Standard, if
    /// there is one. Both variants have the same hash, so switching between them replaces no
    /// executors.
    #[must_use]
    pub fn where_restricted(&self) -> Option<Self> {
        Some(Self {
            pod: self.restricted.clone()?,
            restricted: None,
            hash: self.hash,
        })
    }

    /// Returns the hash that identifies the template. It is stable across processes and versions,
    /// and independent of key order.
    #[must_use]
    pub fn hash(&self) -> u64 {
        self.hash
    }

    /// Returns the PodTemplateSpec as JSON.
    #[must_use]
    pub fn value(&self) -> &Value {
        &self.pod
    }

    /// Returns the name of the main container. An executor terminates when its main container
    /// exits.
    #[must_use]
    pub fn main_container(&self) -> &str {
        main_container_of(&self.pod).as_str().unwrap_or_default()
    }

    /// Returns the names of the variables that the containers' `env` sets.
    #[doc(hidden)]
    pub fn variable_names(&self) -> impl Iterator<Item = &str> {
        let containers = self.pod["spec"]["containers"]
            .as_array()
            .into_iter()
            .flatten();
        let variables = containers.filter_map(|container| container["env"].as_array());
        variables
            .flatten()
            .filter_map(|variable| variable["name"].as_str())
    }

    /// Returns the difference between the main container's memory limit and request, in bytes, or 0
    /// unless the template sets both.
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

/// Returns the annotation that names the main container of the pod or template with this `metadata`.
fn main_container_key(metadata: &Value) -> &'static str {
    match metadata["annotations"][labels::MAIN_CONTAINER_OVERRIDE] {
        Value::Null => labels::MAIN_CONTAINER,
        _ => labels::MAIN_CONTAINER_OVERRIDE,
    }
}

/// Returns the name in the main container's annotation of a pod or template, or null.
pub fn main_container_of(pod: &Value) -> &Value {
    let metadata = &pod["metadata"];
    &metadata["annotations"][main_container_key(metadata)]
}

/// Formats a JSON value as text, without quotes around a string.
pub fn to_plain_string(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

/// Parses a quantity as a number of bytes. Returns `None` if it is invalid.
fn parse_bytes(amount: &Value) -> Option<u64> {
    to_plain_string(amount).parse::<Quantity>().ok()?.bytes()
}

/// Applies `change` to a pod manifest. A manifest that is not valid JSON is returned unchanged.
pub fn modify_manifest(manifest: String, change: impl FnOnce(&mut Value)) -> String {
    match serde_json::from_str(&manifest) {
        Ok(mut pod) => {
            change(&mut pod);
            pod.to_string()
        }
        Err(_) => manifest,
    }
}

/// Computes the 64-bit FNV-1a hash. Unlike the standard library's hasher, its definition never
/// changes.
pub fn fnv1a(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn template(value: Value) -> PodTemplate {
        PodTemplate::from_value(value).expect("the template should be valid")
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

    /// The hash of the template above. If it changed, every pod of every fleet would look outdated
    /// after an upgrade.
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
    fn override_leaves_the_annotation_of_kubectl_alone() {
        let containers = json!([{"name": "a", "image": "i"}, {"name": "b", "image": "i"}]);
        for annotations in [
            json!({labels::MAIN_CONTAINER_OVERRIDE: "b"}),
            json!({labels::MAIN_CONTAINER_OVERRIDE: "b", labels::MAIN_CONTAINER: "injected"}),
        ] {
            let template = template(
                json!({"metadata": {"annotations": annotations}, "spec": {"containers": containers}}),
            );
            assert_eq!(template.main_container(), "b");
            assert_eq!(template.value()["metadata"]["annotations"], annotations);
            let pod = serde_json::from_value(template.value().clone()).expect("a pod");
            assert_eq!(evenkeel_api::view::main_container(&pod), Some("b"));
            let changed = template.with_main_container("a").expect("a container");
            assert_eq!(changed.main_container(), "a");
        }
    }

    #[test]
    fn main_container_is_first_annotated_or_explicit() {
        let containers = json!([{"name": "a", "image": "i"}, {"name": "b", "image": "i"}]);
        let first = template(json!({"spec": {"containers": containers}}));
        assert_eq!(first.main_container(), "a");
        let annotated = template(json!({"spec": {"containers": containers},
            "metadata": {"annotations": {labels::MAIN_CONTAINER: "b"}}}));
        assert_eq!(annotated.main_container(), "b");
        let given = annotated
            .with_main_container("a")
            .expect("container a should exist");
        assert_eq!(given.main_container(), "a");
        assert_ne!(given.hash(), annotated.hash());
        let missing = annotated
            .with_main_container("c")
            .expect_err("container c should not exist");
        assert_eq!(
            missing.to_string(),
            r#"metadata.annotations["kubectl.kubernetes.io/default-container"]: there is no container "c" in this template; it has a, b"#
        );
    }
}
