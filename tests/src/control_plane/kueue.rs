//! Runs Kueue on the control plane, where `tests/rig/kueue.py` installs it.

use super::{ControlPlane, TIMEOUT};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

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
        let (assets, directory) = (self.assets.display(), self.dir.path().display());
        let install = format!("python3 -B tests/rig/kueue.py '{assets}' $KUBECONFIG '{directory}'");
        let _ = self.shell(&install);
        let config = format!("--config={}", self.path("kueue.json").display());
        self.start_client("kueue", &[&config]);
        let (admin, deadline) = (self.admin(), Instant::now() + TIMEOUT);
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
