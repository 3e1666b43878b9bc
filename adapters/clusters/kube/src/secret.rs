//! Creates the Secrets from which pods read their credentials.

use super::{KubeCluster, transport::encode};
use evenkeel_api::answer::Write;
use evenkeel_core::{Name, Uid, observed::Outcome};
use serde_json::json;
use std::collections::BTreeMap;

impl KubeCluster {
    /// Creates a Secret that these pods own, so the garbage collector deletes it, and the driver needs
    /// no permission but `create`. Without owners, this is a dry run.
    pub(super) async fn create_secret(
        &self,
        name: &str,
        owners: &[(Name, Uid)],
        data: &BTreeMap<String, String>,
    ) -> Outcome {
        let collection = format!("/api/v1/namespaces/{}/secrets", encode(&self.namespace));
        let dry_run = if owners.is_empty() { "&dryRun=All" } else { "" };
        let owners = owners.iter().map(|(name, uid)| {
            json!({"apiVersion": "v1", "kind": "Pod", "name": &**name, "uid": uid.to_string()})
        });
        let mut secret = json!({
            "metadata": {
                "name": name,
                "ownerReferences": Vec::from_iter(owners),
            },
            // The kubelet does not watch an immutable Secret.
            "immutable": true,
            "stringData": data,
        });
        self.lease.complete(&mut secret["metadata"]);
        let path = self.create_path(&collection) + dry_run;
        self.write(Write::Create, &path, secret.to_string()).await
    }
}
