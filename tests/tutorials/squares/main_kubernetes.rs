//! Runs the engine on Kubernetes.

mod engine;
#[cfg(test)]
mod simulation;

use evenkeel::{KubeCluster, KubeOptions, PodTemplate};
use serde_json::json;
use std::{env, error::Error, sync::Arc};

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    // Evenkeel sets these variables in every executor that it starts.
    if let Ok(id) = env::var("EVENKEEL_EXECUTOR_ID") {
        return Ok(engine::executor(&id, &env::var("EVENKEEL_URL")?).await?);
    }
    let cluster = KubeCluster::connect(&KubeOptions::default(), "squares").await?;
    let template = PodTemplate::from_value(json!({
        "metadata": {"labels": {"app.kubernetes.io/name": "squares"}},
        "spec": {
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [{
                "name": "executor",
                "image": "registry.example/squares:1",
                "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "128Mi"}},
                "livenessProbe": {"exec": {"command": ["true"]}},
                "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
            }],
        },
    }))?;
    let sum = engine::driver(Arc::new(cluster), template, &env::var("POD_IP")?).await?;
    println!("the sum is {sum}");
    Ok(())
}
