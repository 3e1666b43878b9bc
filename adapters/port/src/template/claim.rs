//! Manifests for executors' persistent volume claims, and the mounts that attach them to pods
//! (CLAIM).

use super::{
    PodContext, PodTemplate,
    options::{CLAIM_FIELDS, remove_annotation},
};
use evenkeel_api::{claim::VOLUME, labels, quantity::binary};
use evenkeel_core::{
    Name,
    config::{Claims, GroupConfig},
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, path::Path};

/// The default path at which the main container mounts its claim.
pub const CLAIM_PATH: &str = "/data";

const DEFAULT_ACCESS_MODE: &str = "ReadWriteOnce";

/// A claim to mount in a pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimMount {
    /// The claim's name.
    pub claim: Name,
    /// The mount path in the main container.
    pub path: String,
}

/// Why pods of a template can't mount a claim at a path.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ClaimPathError {
    /// The path is not a valid mount path.
    #[error(
        "{0:?} is not a valid mount path for a claim; use an absolute path below /, such as /data"
    )]
    NotAbsolute(String),
    /// The template already mounts another volume at the path.
    #[error(
        "container {container:?} of the template already mounts {volume:?} at {path}; choose \
         another path"
    )]
    Taken {
        /// The mount path.
        path: String,
        /// The container's name.
        container: String,
        /// The volume that is already mounted there.
        volume: String,
    },
}

impl PodTemplate {
    /// Returns this template with `id` as the group that owns its volumes, so that a user other
    /// than root can write to its claim. This changes the hash.
    #[must_use]
    pub fn with_fs_group(&self, id: u32) -> Self {
        self.with_change(|pod| {
            let context = &mut pod["spec"]["securityContext"];
            // The server reports a malformed security context.
            if context.is_null() || context.is_object() {
                context["fsGroup"] = id.into();
                // By default, the kubelet visits every file of a reused volume at each start.
                if context["fsGroupChangePolicy"].is_null() {
                    context["fsGroupChangePolicy"] = "OnRootMismatch".into();
                }
            }
        })
    }

    /// Returns this template with its volume `name` referring to each executor's claim. Only the
    /// volume's `claimName` is replaced, and no mount is added. Returns `None` if the template has
    /// no `persistentVolumeClaim` volume with that name.
    #[must_use]
    pub fn with_claim_volume(&self, name: &str) -> Option<Self> {
        let template = self.annotated(labels::CLAIM_VOLUME, name);
        claim_volume_index(template.value()).map(|_| template)
    }

    /// Returns this template with annotations and an access mode for its group's new claims. This
    /// does not change the hash.
    #[doc(hidden)]
    pub fn with_claim_fields(
        &self,
        annotations: &BTreeMap<String, String>,
        access_mode: Option<&str>,
    ) -> Self {
        let mut fields = json!({});
        if !annotations.is_empty() {
            fields["annotations"] = json!(annotations);
        }
        if let Some(mode) = access_mode.filter(|mode| *mode != DEFAULT_ACCESS_MODE) {
            fields["accessModes"] = json!([mode]);
        }
        if fields == json!({}) {
            return self.clone();
        }
        self.annotated(CLAIM_FIELDS, &fields.to_string())
    }

    /// Adds the annotations and the access mode that the template has for new claims to a claim's
    /// manifest.
    #[doc(hidden)]
    #[must_use]
    pub fn complete_claim(&self, manifest: String) -> String {
        let Some(Ok(fields)) = self
            .annotation(CLAIM_FIELDS)
            .map(serde_json::from_str::<Value>)
        else {
            return manifest;
        };
        super::modify_manifest(manifest, |claim| {
            for (parent, key) in [("metadata", "annotations"), ("spec", "accessModes")] {
                if let Some(value) = fields.get(key) {
                    claim[parent][key] = value.clone();
                }
            }
        })
    }

    /// Checks that pods of this template can mount a claim at `path`. Conflicts are not checked if
    /// the template mounts the volume `evenkeel-claim` itself, or has
    /// [its own volume](Self::with_claim_volume) for the claim.
    ///
    /// # Errors
    /// The path is invalid, or the main container already mounts another volume there.
    pub fn check_claim_path(&self, path: &str) -> Result<(), ClaimPathError> {
        let below_root = path
            .strip_prefix('/')
            .is_some_and(|rest| rest.bytes().any(|byte| byte != b'/'));
        if !below_root || path.contains(':') {
            return Err(ClaimPathError::NotAbsolute(path.to_owned()));
        }
        if mounts_claim(self.value()) || claim_volume_index(self.value()).is_some() {
            return Ok(());
        }
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let mut main = containers(self.value(), "containers")
            .filter(|container| container["name"] == self.main_container())
            .flat_map(mounts);
        // Compare as paths, so that `/data/` equals `/data`.
        let is_same_path = |at: &str| Path::new(at) == Path::new(path);
        match main.find(|mount| mount["mountPath"].as_str().is_some_and(is_same_path)) {
            None => Ok(()),
            Some(mount) => Err(ClaimPathError::Taken {
                path: path.to_owned(),
                container: self.main_container().to_owned(),
                volume: text(&mount["name"]),
            }),
        }
    }
}

impl PodContext {
    /// Returns the JSON manifest of the claim in [`claim`](Self::claim), or `None` if there is none
    /// or the group's `config` has no claims.
    #[must_use]
    pub fn claim_manifest(&self, config: &GroupConfig) -> Option<String> {
        let (name, claims) = (&self.claim.as_ref()?.claim, config.claims.as_ref()?);
        Some(claim_manifest(self, name, claims, &config.claim_labels))
    }
}

/// Returns the index of the volume that the template designates for the executor's claim.
fn claim_volume_index(pod: &Value) -> Option<usize> {
    let name = pod["metadata"]["annotations"][labels::CLAIM_VOLUME].as_str()?;
    let mut volumes = pod["spec"]["volumes"].as_array()?.iter();
    volumes.position(|volume| volume["name"] == name && volume["persistentVolumeClaim"].is_object())
}

/// Makes the pod use the executor's claim, if it has one.
pub(super) fn attach(pod: &mut Value, claim: Option<&ClaimMount>) {
    if let (Some(mount), Some(index)) = (claim, claim_volume_index(pod)) {
        let source = &mut pod["spec"]["volumes"][index]["persistentVolumeClaim"];
        source["claimName"] = (*mount.claim).into();
        return;
    }
    // The annotation would make a claim that the template itself names look managed.
    remove_annotation(pod, labels::CLAIM_VOLUME);
    if let Some(claim) = claim {
        mount(pod, claim);
    }
}

/// Adds the claim's volume to the pod, and mounts it in the main container unless the template
/// mounts it itself.
fn mount(pod: &mut Value, mount: &ClaimMount) {
    let main = super::main_container_of(pod).clone();
    let template_mounts_claim = mounts_claim(pod);
    let spec = &mut pod["spec"];
    let volume = json!({"name": VOLUME, "persistentVolumeClaim": {"claimName": &*mount.claim}});
    push(&mut spec["volumes"], volume);
    let containers = spec["containers"].as_array_mut();
    for container in containers.into_iter().flatten() {
        if !template_mounts_claim && container["name"] == main {
            let claim_mount = json!({"name": VOLUME, "mountPath": mount.path});
            push(&mut container["volumeMounts"], claim_mount);
        }
    }
}

/// Returns the JSON manifest of the claim called `name`. The fleet and group labels take precedence
/// over `extra_labels`.
pub fn claim_manifest(
    context: &PodContext,
    name: &str,
    claims: &Claims,
    extra_labels: &BTreeMap<String, String>,
) -> String {
    let mut claim = json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": {
            "name": name,
            "labels": {
                labels::FLEET: &*context.fleet, labels::GROUP: &*context.group,
                labels::MANAGED_BY.0: labels::MANAGED_BY.1,
            },
        },
        "spec": {
            "accessModes": [DEFAULT_ACCESS_MODE],
            "resources": {"requests": {"storage": binary(claims.bytes)}},
        },
    });
    for (key, value) in extra_labels {
        let label = &mut claim["metadata"]["labels"][key];
        if label.is_null() || key == labels::MANAGED_BY.0 {
            *label = value.as_str().into();
        }
    }
    if let Some(class) = &claims.class {
        claim["spec"]["storageClassName"] = (**class).into();
    }
    context.set_owner(&mut claim["metadata"]);
    claim.to_string()
}

fn containers<'a>(pod: &'a Value, list: &str) -> impl Iterator<Item = &'a Value> {
    pod["spec"][list].as_array().into_iter().flatten()
}

fn mounts(container: &Value) -> impl Iterator<Item = &Value> {
    container["volumeMounts"].as_array().into_iter().flatten()
}

fn mounts_claim(pod: &Value) -> bool {
    let mut all = ["containers", "initContainers"]
        .into_iter()
        .flat_map(|list| containers(pod, list))
        .flat_map(mounts);
    all.any(|mount| mount["name"] == VOLUME)
}

fn push(list: &mut Value, item: Value) {
    match list {
        Value::Array(items) => items.push(item),
        other => *other = json!([item]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_api::pod::OwnerReference;
    use evenkeel_core::ExecutorId;

    fn template(spec: Value) -> PodTemplate {
        PodTemplate::from_value(json!({ "spec": spec })).expect("the template should be valid")
    }

    fn context() -> PodContext {
        PodContext {
            fleet: "demo".into(),
            group: "small".into(),
            owner: None,
            url: None,
            claim: Some(ClaimMount {
                claim: "demo-claim-1-1".into(),
                path: "/scratch".into(),
            }),
        }
    }

    fn pod(spec: Value) -> Value {
        let text = template(spec).manifest(&context(), ExecutorId::new(1, 1));
        serde_json::from_str(&text).expect("JSON")
    }

    fn claim_volume() -> Value {
        json!({"name": "evenkeel-claim", "persistentVolumeClaim": {"claimName": "demo-claim-1-1"}})
    }

    #[test]
    fn the_main_container_mounts_the_claim() {
        let pod = pod(json!({
            "containers": [
                {"name": "main", "image": "i", "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}]},
                {"name": "side", "image": "i"},
            ],
            "volumes": [{"name": "tmp", "emptyDir": {}}],
        }));
        let spec = &pod["spec"];
        assert_eq!(
            spec["volumes"],
            json!([{"name": "tmp", "emptyDir": {}}, claim_volume()])
        );
        assert_eq!(
            spec["containers"][0]["volumeMounts"],
            json!([{"name": "tmp", "mountPath": "/tmp"}, {"name": "evenkeel-claim", "mountPath": "/scratch"}])
        );
        assert_eq!(spec["containers"][1].get("volumeMounts"), None);
    }

    #[test]
    fn explicit_mount_in_template_takes_precedence() {
        let explicit_mount =
            json!([{"name": "evenkeel-claim", "mountPath": "/shuffle", "subPath": "a"}]);
        for list in ["containers", "initContainers"] {
            let mut spec = json!({"containers": [{"name": "main", "image": "i"}]});
            let mut other = json!({"name": "other", "image": "i"});
            other["volumeMounts"] = explicit_mount.clone();
            push(&mut spec[list], other);
            assert_eq!(template(spec.clone()).check_claim_path("/a"), Ok(()));
            let pod = pod(spec);
            assert_eq!(pod["spec"]["volumes"], json!([claim_volume()]));
            assert_eq!(pod["spec"]["containers"][0].get("volumeMounts"), None);
            let last = pod["spec"][list].as_array().and_then(|all| all.last());
            assert_eq!(
                last.map(|container| &container["volumeMounts"]),
                Some(&explicit_mount)
            );
        }
    }

    #[test]
    fn own_volume_gets_only_the_claim_name() {
        let spec = |claim: &str| {
            json!({
                "containers": [{"name": "main", "image": "i", "terminationMessagePolicy": "File",
                    "volumeMounts": [{"name": "spill", "mountPath": "/data"}]}],
                "restartPolicy": "Never",
                "volumes": [
                    {"name": "tmp", "emptyDir": {}},
                    {"name": "shared", "persistentVolumeClaim": {"claimName": "shared"}},
                    {"name": "spill", "persistentVolumeClaim": {"claimName": claim, "readOnly": false}},
                ],
            })
        };
        let template = template(spec("OnDemand")).without_injected_env();
        assert_eq!(template.with_claim_volume("tmp"), None);
        let template = template.with_claim_volume("spill").expect("a volume");
        assert_eq!(template.check_claim_path("/data"), Ok(()));
        let managed_claims = |context: &PodContext, claim: &str| {
            let text = template.manifest(context, ExecutorId::new(1, 1));
            let mut pod: Value = serde_json::from_str(&text).expect("JSON");
            assert_eq!(pod["spec"], spec(claim));
            pod["metadata"]["uid"] = "u".into();
            pod["metadata"]["resourceVersion"] = "1".into();
            let pod = serde_json::from_value(pod).expect("a pod");
            let view = evenkeel_api::view::pod_view(&pod, "demo", jiff::Timestamp::UNIX_EPOCH);
            view.expect("a view").claims
        };
        let name = "demo-claim-1-1";
        assert_eq!(managed_claims(&context(), name), [Name::from(name)]);
        let claim = None;
        assert!(managed_claims(&PodContext { claim, ..context() }, "OnDemand").is_empty());
    }

    #[test]
    fn a_path_must_be_absolute_and_free() {
        let mounts = json!([{"name": "tmp", "mountPath": "/data"}]);
        let template = template(json!({
            "containers": [{"name": "main", "image": "i", "volumeMounts": mounts}, {"name": "side", "image": "i"}],
            "volumes": [{"name": "tmp", "emptyDir": {}}],
        }));
        for path in ["", "data", "./data", "/", "//", "/a:b"] {
            let error = template
                .check_claim_path(path)
                .expect_err("the path should be invalid");
            assert!(error.to_string().contains("absolute path"), "{error}");
        }
        let error = template
            .check_claim_path("/data")
            .expect_err("the path should be taken");
        let line = r#"container "main" of the template already mounts "tmp" at /data; choose another path"#;
        assert_eq!(error.to_string(), line);
        assert!(template.check_claim_path("/data/").is_err());
        assert_eq!(template.check_claim_path("/data/claim"), Ok(()));
        let side = template
            .with_main_container("side")
            .expect("the container should exist");
        assert_eq!(side.check_claim_path("/data"), Ok(()));
    }

    #[test]
    fn claim_follows_config_and_has_the_pods_owner() {
        let claims = Claims {
            bytes: 10 << 30,
            class: None,
            reuse: true,
            wait: false,
        };
        let manifest = |context: &PodContext, claims: &Claims| -> Value {
            let labels = [("team", "data"), (labels::FLEET, "other")];
            let labels = labels.map(|(key, value)| (key.to_owned(), value.to_owned()));
            let text = claim_manifest(context, "demo-claim-1-1", claims, &labels.into());
            serde_json::from_str(&text).expect("JSON")
        };
        let labels = json!({"evenkeel.dev/fleet": "demo", "evenkeel.dev/group": "small",
            "app.kubernetes.io/managed-by": "evenkeel", "team": "data"});
        assert_eq!(
            manifest(&context(), &claims),
            json!({
                "apiVersion": "v1", "kind": "PersistentVolumeClaim",
                "metadata": {"name": "demo-claim-1-1", "labels": labels},
                "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "10Gi"}}},
            })
        );
        let owner = OwnerReference {
            api_version: "v1".to_owned(),
            kind: "Pod".to_owned(),
            name: "driver".to_owned(),
            uid: "u-1".to_owned(),
        };
        let owned = PodContext {
            owner: Some(owner),
            ..context()
        };
        let class = Some("fast".into());
        let claim = manifest(&owned, &Claims { class, ..claims });
        assert_eq!(claim["spec"]["storageClassName"], "fast");
        assert_eq!(claim["metadata"]["ownerReferences"][0]["uid"], "u-1");
    }
}
