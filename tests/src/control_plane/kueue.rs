//! Installs Kueue on the control plane from its own manifests. A local process stands in for the
//! pod of its Deployment.

use super::{ControlPlane, TIMEOUT};
use crate::free_port;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

const NAMESPACE: &str = "/api/v1/namespaces/kueue-system";
const KINDS: [&str; 5] = [
    "CustomResourceDefinition",
    "MutatingWebhookConfiguration",
    "Namespace",
    "Secret",
    "ValidatingWebhookConfiguration",
];

impl ControlPlane {
    /// Returns whether Kueue was built along with the control plane:
    /// `tests/control-plane/build.sh DIR kueue`.
    #[must_use]
    pub fn has_kueue() -> bool {
        super::assets().is_some_and(|dir| dir.join("kueue").exists())
    }

    /// Starts Kueue with the plain pod integration, and waits until it accepts requests.
    ///
    /// # Panics
    /// Panics if Kueue does not start in time or rejects a queue.
    pub async fn start_kueue(&mut self) {
        let (port, health, admin) = (free_port(), free_port(), self.admin());
        let all =
            std::fs::read_to_string(self.assets.join("kueue.yaml")).expect("Kueue's manifests");
        let wanted = |document: &&str| {
            let kinds = document
                .lines()
                .filter_map(|line| line.strip_prefix("kind: "));
            kinds.into_iter().any(|kind| KINDS.contains(&kind))
        };
        let all: Vec<_> = all.split("\n---\n").filter(wanted).collect();
        // The webhook Service points to this machine, where port 443 may be in use.
        let name = "name: kueue-webhook-service\n";
        let manifests = all.join("\n---\n");
        let lines = manifests.split_inclusive('\n').map(|line| {
            let indent = &line[..line.len() - line.trim_start().len()];
            match line.ends_with(name) {
                true => format!("{line}{indent}port: {port}\n"),
                false => line.to_owned(),
            }
        });
        std::fs::write(self.path("kueue.yaml"), lines.collect::<String>()).expect("a file");
        let file = self.path("kueue.yaml");
        let _ = self.shell(&format!("kubectl create -f {}", file.display()));
        let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "kueue-webhook-service"},
            "spec": {"type": "ExternalName", "externalName": "localhost"}});
        let created = admin.post(&format!("{NAMESPACE}/services"), &service).await;
        created.expect("created");
        let certificates = self.path("kueue-certificates");
        let config = json!({
            "apiVersion": "config.kueue.x-k8s.io/v1beta2", "kind": "Configuration",
            "health": {"healthProbeBindAddress": format!("127.0.0.1:{health}")},
            "metrics": {"bindAddress": "0"},
            "webhook": {"host": "127.0.0.1", "port": port, "certDir": certificates},
            "leaderElection": {"leaderElect": false},
            "clientConnection": {"qps": 500, "burst": 1000},
            "integrations": {"frameworks": ["pod"]},
        });
        std::fs::write(self.path("kueue.json"), config.to_string()).expect("a file");
        let config = format!("--config={}", self.path("kueue.json").display());
        self.start_client(
            "kueue",
            &[&config, "--feature-gates=VisibilityOnDemand=false"],
        );
        // Write the certificates to disk, where a kubelet would mount them.
        let deadline = Instant::now() + TIMEOUT;
        let secret = loop {
            let path = format!("{NAMESPACE}/secrets/kueue-webhook-server-cert");
            let secret = admin.get(&path).await.unwrap_or_default();
            if secret["data"]["tls.crt"].is_string() {
                break secret;
            }
            self.pause(deadline, "Kueue has its certificates").await;
        };
        std::fs::create_dir_all(&certificates).expect("a directory");
        for name in ["tls.key", "tls.crt"] {
            let content = secret["data"][name].as_str().unwrap_or_default();
            let content = STANDARD.decode(content).expect("base64");
            std::fs::write(certificates.join(name), content).expect("a file");
        }
        let flavor = json!({"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "ResourceFlavor", "metadata": {"name": "any"}});
        let flavors = "/apis/kueue.x-k8s.io/v1beta2/resourceflavors";
        while admin.post(flavors, &flavor).await.is_err() {
            self.pause(deadline, "Kueue accepts a flavor").await;
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }

    /// Creates a LocalQueue and a ClusterQueue with a quota of `cpu` CPUs, and returns the
    /// ClusterQueue's API path.
    ///
    /// # Panics
    /// Panics if Kueue rejects a queue.
    pub async fn add_queue(&self, namespace: &str, name: &str, cpu: u32) -> String {
        let (admin, group) = (self.admin(), "/apis/kueue.x-k8s.io/v1beta2");
        let object = |kind: &str, spec: Value| json!({"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": kind, "metadata": {"name": name}, "spec": spec});
        let resources = json!([{"name": "cpu", "nominalQuota": cpu}]);
        let spec = json!({
            "namespaceSelector": {}, "preemption": {"withinClusterQueue": "LowerPriority"},
            "resourceGroups": [{"coveredResources": ["cpu"], "flavors": [{"name": "any", "resources": resources}]}],
        });
        let path = format!("{group}/clusterqueues");
        let created = admin.post(&path, &object("ClusterQueue", spec)).await;
        created.expect("created");
        let local = object("LocalQueue", json!({"clusterQueue": name}));
        let queues = format!("{group}/namespaces/{namespace}/localqueues");
        admin.post(&queues, &local).await.expect("created");
        format!("{path}/{name}")
    }
}
