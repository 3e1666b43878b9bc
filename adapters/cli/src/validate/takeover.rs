//! Finds what a Fleet's takeover of its Deployment would break, before the Fleet is applied.

use super::cluster_check::{TIMEOUT, print_skipped};
use crate::{args::ValidateArgs, runtime::runtime};
use evenkeel::kube::{ConnectError, KubeCluster};
use evenkeel_operator::{FleetClient, takeover_warnings};
use serde_json::Value;
use std::sync::mpsc::channel;

/// Returns the warnings about the `documents` of the manifest, and about the cluster's other objects.
pub fn warnings(args: &ValidateArgs, fleet: &Value, documents: &[Value]) -> Vec<String> {
    let deployment = fleet["spec"]["workloadRef"]["name"].as_str();
    let mut objects = Vec::new();
    if let Some(deployment) = deployment.filter(|_| !args.offline) {
        match read(args, fleet, deployment) {
            Ok(found) => objects = found,
            Err(reason) => print_skipped(&reason),
        }
    }
    // The manifest may already have the fix, also for the ScaledObject that owns an autoscaler.
    let is_replaced = |kind: &Value, name: &Value| {
        (documents.iter()).any(|it| it["kind"] == *kind && it["metadata"]["name"] == *name)
    };
    objects.retain(|it| {
        let (metadata, owner) = (&it["metadata"], &it["metadata"]["ownerReferences"][0]);
        let has_new_owner = owner.is_object() && is_replaced(&owner["kind"], &owner["name"]);
        !is_replaced(&it["kind"], &metadata["name"]) && !has_new_owner
    });
    // These objects are in the Fleet's namespace, even if a flag has overridden that.
    for object in &mut objects {
        object["metadata"]["namespace"] = Value::Null;
    }
    objects.extend_from_slice(documents);
    takeover_warnings(fleet, &objects)
}

/// Reads the Deployment and the autoscalers. Without a configured cluster, there are none.
fn read(args: &ValidateArgs, fleet: &Value, deployment: &str) -> Result<Vec<Value>, String> {
    let text = |key: &str| fleet["metadata"][key].as_str().map(str::to_owned);
    let (mut options, name) = (args.kube.flags(), text("name").unwrap_or_default());
    options.namespace = options.namespace.or(text("namespace"));
    let deployment = deployment.to_owned();
    let read = async move {
        let client = match KubeCluster::connect(&options, &name).await {
            Ok(cluster) => FleetClient::new(cluster),
            Err(ConnectError::NotConfigured { .. }) => return Ok(Vec::new()),
            Err(error) => return Err(error.to_string()),
        };
        let objects = client.takeover_objects(&deployment).await;
        objects.map_err(|error| error.to_string())
    };
    // A kubeconfig credential plugin can block its thread indefinitely.
    let runtime = runtime().map_err(|error| error.to_string())?;
    let (sender, receiver) = channel();
    runtime.spawn(async move { drop(sender.send(read.await)) });
    let result = receiver.recv_timeout(TIMEOUT);
    runtime.shutdown_background();
    result.map_err(|_| format!("no response within {} s", TIMEOUT.as_secs()))?
}
