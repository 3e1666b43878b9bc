//! Builds an executor's pod manifest from its group's template.

use super::{ClaimMount, PodTemplate, claim, extras::Extras};
use crate::environment::PRIVATE_DIR_ENV_VAR;
use evenkeel_api::{labels, pod::OwnerReference};
use evenkeel_core::{ExecutorId, Group, Name};
use serde_json::{Value, json};

/// The context in which a pod is created: its fleet, group, owner, engine URL and claim.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodContext {
    /// The fleet's name.
    pub fleet: Name,
    /// The group's name.
    pub group: Group,
    /// The executors' only owner, with which the cluster garbage-collects them (LIVE-3).
    pub owner: Option<OwnerReference>,
    /// The engine's URL, passed to executors as `EVENKEEL_URL`.
    pub url: Option<String>,
    /// The claim that the pod uses (CLAIM).
    pub claim: Option<ClaimMount>,
}

impl PodContext {
    /// Sets the owner reference in an object's metadata. A pod in a Kueue queue must not name the
    /// owner as its controller: Kueue would treat it as part of that controller's admitted
    /// workload, and let it bypass the queue and its quota, unless the template asks for that.
    pub(super) fn set_owner(&self, metadata: &mut Value) {
        if let Some(owner) = &self.owner {
            let is_queued = labels::is_queued_separately(metadata);
            metadata["ownerReferences"] = json!([{
                "apiVersion": owner.api_version,
                "kind": owner.kind,
                "name": owner.name,
                "uid": owner.uid,
                "controller": owner.may_be_controller() && !is_queued,
                "blockOwnerDeletion": false,
            }]);
        }
    }
}

impl PodTemplate {
    /// Returns the JSON manifest of the executor's pod.
    #[must_use]
    pub fn manifest(&self, context: &PodContext, executor: ExecutorId) -> String {
        self.render_manifest(context, self.hash(), executor, &Extras::default())
    }

    /// Like [`manifest`](Self::manifest), with `extras` applied and `hash` as the template label.
    pub(super) fn render_manifest(
        &self,
        context: &PodContext,
        hash: u64,
        executor: ExecutorId,
        extras: &Extras,
    ) -> String {
        let id = executor.to_string();
        // Only a running fleet assigns numbers. In its first incarnation, they equal the sequence.
        let mut pod = self.instantiate(extras.number.unwrap_or(executor.sequence));
        pod["apiVersion"] = "v1".into();
        pod["kind"] = "Pod".into();
        let metadata = &mut pod["metadata"];
        metadata["name"] = (*executor.pod_name(&context.fleet)).into();
        let managed_labels = [
            (labels::FLEET, &*context.fleet),
            (labels::GROUP, &*context.group),
            (labels::EXECUTOR, &id),
            (labels::TEMPLATE, &labels::template_value(hash)),
        ];
        for (key, value) in managed_labels {
            metadata["labels"][key] = value.into();
        }
        let managed_by = &mut metadata["labels"][labels::MANAGED_BY.0];
        if managed_by.is_null() {
            *managed_by = labels::MANAGED_BY.1.into();
        }
        context.set_owner(metadata);
        claim::attach(&mut pod, context.claim.as_ref());
        extras.apply_to(&mut pod);
        let mut variables = vec![
            ("EVENKEEL_FLEET", &*context.fleet),
            ("EVENKEEL_GROUP", &*context.group),
            ("EVENKEEL_EXECUTOR_ID", &id),
        ];
        variables.extend(context.url.as_deref().map(|url| ("EVENKEEL_URL", url)));
        let number = extras.number.map(|number| number.to_string());
        variables.extend(
            number
                .as_deref()
                .map(|text| ("EVENKEEL_EXECUTOR_NUMBER", text)),
        );
        variables.extend(extras.variables.iter().map(|(name, text)| (*name, &**text)));
        let plain = variables
            .iter()
            .map(|(name, value)| json!({"name": name, "value": value}));
        let secret = extras.secret_variables.iter().map(|(name, secret, key)| {
            json!({"name": name, "valueFrom": {"secretKeyRef": {"name": &**secret, "key": key}}})
        });
        let mut variables: Vec<Value> = plain.chain(secret).collect();
        if !self.injects_env() {
            // This variable isolates a pool's process, which never sees it.
            variables.retain(|variable| variable["name"] == PRIVATE_DIR_ENV_VAR);
        }
        add_variables(&mut pod, &variables);
        // This runs for every pod, and `Display` would pass each token through a formatter.
        serde_json::to_string(&pod).expect("a JSON value can be serialized")
    }
}

/// Adds `variables` to the environment of every container and init container.
fn add_variables(pod: &mut Value, variables: &[Value]) {
    for key in ["initContainers", "containers"] {
        let containers = pod["spec"].get_mut(key).and_then(Value::as_array_mut);
        for container in containers.into_iter().flatten() {
            configure_container(container, variables);
        }
    }
}

/// Adds `variables` to a container, replacing any of the same name, and sets the default
/// termination message policy.
fn configure_container(container: &mut Value, variables: &[Value]) {
    // Evenkeel's variables come first, so that the user's can refer to them, as in
    // $(EVENKEEL_GROUP).
    let user_env = container["env"].as_array().into_iter().flatten();
    let kept = user_env.filter(|entry| variables.iter().all(|it| entry["name"] != it["name"]));
    if !variables.is_empty() {
        container["env"] = variables.iter().chain(kept).cloned().collect();
    }
    let policy = &mut container["terminationMessagePolicy"];
    if policy.is_null() {
        *policy = "FallbackToLogsOnError".into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(template: Value, context: &PodContext) -> Value {
        let template = PodTemplate::from_value(template).expect("the template should be valid");
        let text = template.manifest(context, ExecutorId::new(2, 17));
        serde_json::from_str(&text).expect("JSON")
    }

    fn context() -> PodContext {
        PodContext {
            fleet: "demo".into(),
            group: "small".into(),
            owner: None,
            url: None,
            claim: None,
        }
    }

    #[test]
    fn managed_by_label_of_the_template_is_kept() {
        let template = json!({"metadata": {"labels": {labels::MANAGED_BY.0: "Helm"}},
            "spec": {"containers": [{"name": "a", "image": "i"}]}});
        let pod = pod(template, &context());
        assert_eq!(pod["metadata"]["labels"][labels::MANAGED_BY.0], "Helm");
    }

    #[test]
    fn pod_is_template_plus_managed_fields() {
        let template = json!({
            "metadata": {"labels": {"team": "blue"}, "annotations": {"note": "x"}},
            "spec": {"containers": [{"name": "a", "image": "i"}], "priorityClassName": "low"},
        });
        let hash = PodTemplate::from_value(template.clone())
            .expect("good")
            .hash();
        assert_eq!(
            pod(template, &context()),
            json!({"apiVersion": "v1", "kind": "Pod",
            "metadata": {
                "name": "demo-exec-2-17",
                "labels": {"team": "blue", "evenkeel.dev/fleet": "demo", "evenkeel.dev/group": "small",
                    "evenkeel.dev/executor": "2-17", "evenkeel.dev/template": format!("{hash:016x}"),
                    "app.kubernetes.io/managed-by": "evenkeel"},
                "annotations": {"note": "x", "kubectl.kubernetes.io/default-container": "a"},
            },
            "spec": {"restartPolicy": "Never", "priorityClassName": "low", "containers": [{
                "name": "a", "image": "i", "terminationMessagePolicy": "FallbackToLogsOnError",
                "env": [{"name": "EVENKEEL_FLEET", "value": "demo"}, {"name": "EVENKEEL_GROUP", "value": "small"},
                    {"name": "EVENKEEL_EXECUTOR_ID", "value": "2-17"}],
            }]}})
        );
    }

    #[test]
    fn managed_variables_override_and_user_variables_are_kept() {
        let env = json!([{"name": "EVENKEEL_GROUP", "value": "mine"}, {"name": "A", "value": "b"},
            {"name": "EVENKEEL_URL", "value": "http://other"}]);
        let container = |name| json!({"name": name, "image": "i", "env": env, "terminationMessagePolicy": "File"});
        let template = json!({"spec": {"containers": [container("a"), container("b")], "initContainers": [container("c")]}});
        let context = PodContext {
            url: Some("http://engine:1".to_owned()),
            ..context()
        };
        let pod = pod(template, &context);
        for at in [
            "/spec/containers/0",
            "/spec/containers/1",
            "/spec/initContainers/0",
        ] {
            let container = pod.pointer(at).expect("the container should exist");
            assert_eq!(container["terminationMessagePolicy"], "File");
            let env: Vec<_> = container["env"]
                .as_array()
                .expect("a list")
                .iter()
                .map(|entry| {
                    format!(
                        "{}={}",
                        entry["name"].as_str().unwrap_or("?"),
                        entry["value"].as_str().unwrap_or("?")
                    )
                })
                .collect();
            assert_eq!(
                env,
                [
                    "EVENKEEL_FLEET=demo",
                    "EVENKEEL_GROUP=small",
                    "EVENKEEL_EXECUTOR_ID=2-17",
                    "EVENKEEL_URL=http://engine:1",
                    "A=b"
                ]
            );
        }
    }

    #[test]
    fn pod_has_exactly_one_owner_reference() {
        for (api_version, kind, controller) in [
            ("v1", "Pod", true),
            ("apps/v1", "Deployment", true),
            // These kinds may manage their own pods, and would release others that name them as
            // controller.
            ("batch/v1", "Job", false),
            ("apps/v1", "StatefulSet", false),
            ("example.org/v1", "Application", false),
        ] {
            let owner = OwnerReference {
                api_version: api_version.to_owned(),
                kind: kind.to_owned(),
                name: "driver".to_owned(),
                uid: "u-1".to_owned(),
            };
            let context = PodContext {
                owner: Some(owner),
                ..context()
            };
            let template = json!({"spec": {"containers": [{"name": "a", "image": "i"}]}});
            assert_eq!(
                pod(template, &context)["metadata"]["ownerReferences"],
                json!([{"apiVersion": api_version, "kind": kind, "name": "driver", "uid": "u-1",
                    "controller": controller, "blockOwnerDeletion": false}])
            );
            let in_a_queue = json!({"metadata": {"labels": {"kueue.x-k8s.io/queue-name": "team"}},
                "spec": {"containers": [{"name": "a", "image": "i"}]}});
            let owner = &pod(in_a_queue, &context)["metadata"]["ownerReferences"][0];
            assert_eq!(
                (&owner["uid"], &owner["controller"]),
                (&json!("u-1"), &json!(false))
            );
        }
    }
}
