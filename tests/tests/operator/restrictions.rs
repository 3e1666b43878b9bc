//! Admission policies and quotas that some shared clusters have, beyond the locked-down profile.

use crate::kit::Cluster;
use evenkeel_tests::compliant;
use serde_json::json;

const ADMISSION: &str = "/apis/admissionregistration.k8s.io/v1";

/// A rule that applies to the namespaces that have its name as a label.
#[derive(Clone, Copy, Debug)]
pub enum Policy {
    NoSecretVariables,
    /// Every object needs the label `app`.
    NeedsLabel,
    /// The operator may create pods, but not change them.
    NoPodUpdates,
}

impl Policy {
    fn name(self) -> &'static str {
        match self {
            Self::NoSecretVariables => "no-secret-variables",
            Self::NeedsLabel => "needs-label",
            Self::NoPodUpdates => "no-pod-updates",
        }
    }

    /// Creates the policy, and waits until it is enforced.
    pub async fn install(self, cluster: &Cluster) {
        let (name, resources, expression) = match self {
            Self::NoSecretVariables => (
                self.name(),
                json!(["pods"]),
                "!object.spec.containers.exists(c, c.?env.orValue([]).exists(e, e.?valueFrom.?secretKeyRef.hasValue()))",
            ),
            Self::NeedsLabel => (
                self.name(),
                json!([
                    "pods",
                    "secrets",
                    "leases",
                    "events",
                    "poddisruptionbudgets"
                ]),
                "'app' in object.metadata.?labels.orValue({})",
            ),
            // The create of the pod `a` shows when the policy is enforced.
            Self::NoPodUpdates => (
                self.name(),
                json!(["pods"]),
                "oldObject == null && object.metadata.name != 'a'",
            ),
        };
        let operations = match self {
            Self::NoPodUpdates => json!(["CREATE", "UPDATE"]),
            _ => json!(["CREATE"]),
        };
        let rule = json!({"apiGroups": ["*"], "apiVersions": ["*"], "operations": operations, "resources": resources});
        let constraints =
            json!({"namespaceSelector": {"matchLabels": {name: "true"}}, "resourceRules": [rule]});
        let validation =
            json!({"expression": expression, "message": format!("the rule {name} forbids this")});
        for (collection, spec) in [
            (
                "validatingadmissionpolicies",
                json!({"matchConstraints": constraints, "validations": [validation]}),
            ),
            (
                "validatingadmissionpolicybindings",
                json!({"policyName": name, "validationActions": ["Deny"]}),
            ),
        ] {
            let object = json!({"metadata": {"name": name}, "spec": spec});
            let created = cluster
                .admin
                .post(&format!("{ADMISSION}/{collection}"), &object)
                .await;
            created.expect("a policy");
        }
        cluster.admin.create_namespace(name).await;
        self.apply_to(cluster, name).await;
        let variable =
            json!({"name": "A", "valueFrom": {"secretKeyRef": {"name": "a", "key": "a"}}});
        let mut pod = compliant::pod("a");
        pod["spec"]["containers"][0]["env"] = json!([variable]);
        let path = format!("/api/v1/namespaces/{name}/pods?dryRun=All");
        let is_enforced = async || {
            format!("{:?}", cluster.admin.post(&path, &pod).await).contains("forbids this")
        };
        cluster.until("the policy is enforced", is_enforced).await;
    }

    pub async fn apply_to(self, cluster: &Cluster, namespace: &str) {
        let label = json!({"metadata": {"labels": {self.name(): "true"}}});
        let path = format!("/api/v1/namespaces/{namespace}");
        cluster
            .admin
            .merge(&path, &label)
            .await
            .expect("a namespace");
    }
}

/// Allows `count` more Secrets. No controller runs that would give the quota of deleted ones back.
pub async fn limit_secrets(cluster: &Cluster, namespace: &str, count: u32) {
    let (quotas, hard) = (
        format!("/api/v1/namespaces/{namespace}/resourcequotas"),
        json!({"secrets": count}),
    );
    let quota = json!({"metadata": {"name": "secrets"}, "spec": {"hard": hard}});
    cluster.admin.post(&quotas, &quota).await.expect("a quota");
    let status = json!({"status": {"hard": hard, "used": {"secrets": 0}}});
    let path = format!("{quotas}/secrets/status");
    cluster.admin.merge(&path, &status).await.expect("a status");
}
