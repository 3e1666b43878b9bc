//! The fake cluster with its scheduler, kubelets and controllers. Simulated time advances by
//! minutes after each step.

use super::steps::{Site, Step, manifest, normalize, pod_state};
use async_trait::async_trait;
use evenkeel::{
    api::pod::Pod,
    core::Span,
    fake::{DeleteOptions, Endings, FaultProfile, Patch, Quota, World, WorldConfig},
};
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// A fake cluster whose kubelets behave like KWOK.
pub struct FakeSite {
    world: World,
    limit: Option<u64>,
    /// How many times each owner has been created.
    owners: [u32; 3],
}

impl Default for FakeSite {
    fn default() -> Self {
        let profile = FaultProfile {
            start: Span(10),
            stop: Span(10),
            ..FaultProfile::default()
        };
        Self {
            world: World::new(
                WorldConfig {
                    endings: Endings::Kwok,
                    ..WorldConfig::default()
                }
                .with_fault_profile(profile),
            ),
            limit: None,
            owners: [0; 3],
        }
    }
}

fn uid(owner: u8, generation: u32) -> String {
    format!("owner-{owner}-{generation}")
}

#[async_trait]
impl Site for FakeSite {
    async fn apply(&mut self, step: &Step) -> Value {
        let owners = self.owners;
        let world = &mut self.world;
        let response = match step {
            Step::Create { .. } => {
                let pod = manifest(step, |owner| uid(owner, owners[usize::from(owner)]));
                normalize(world.api("client").create(&pod.expect("a pod").to_string()))
            }
            Step::Delete { pod, grace } => {
                let options = DeleteOptions {
                    grace: *grace,
                    ..DeleteOptions::default()
                };
                let name = format!("pod-{pod}");
                normalize(world.api("client").delete(&name, &options))
            }
            Step::Release(pod) => {
                let patch = Patch {
                    finalizers: Some(Vec::new()),
                    ..Patch::default()
                };
                normalize(world.api("client").patch(&format!("pod-{pod}"), &patch))
            }
            Step::End(pod, code) => {
                let name = format!("pod-{pod}");
                let not_deleting = |pod: &Arc<Pod>| pod.metadata.deletion_timestamp.is_none();
                if world.pod(&name).is_some_and(not_deleting) {
                    // A pod that is not running is left unchanged.
                    let _ = world.kill_container(&name, *code, None);
                }
                json!("done")
            }
            Step::Owner(owner) => {
                let generation = &mut self.owners[usize::from(*owner)];
                *generation += 1;
                world.add_owner(&uid(*owner, *generation));
                json!("done")
            }
            Step::OwnerGone(owner) => {
                world.delete_owner(&uid(*owner, owners[usize::from(*owner)]));
                json!("done")
            }
            Step::Claim(claim) => {
                let claim = json!({
                    "metadata": {"name": format!("claim-{claim}")},
                    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}},
                });
                normalize(world.api("client").create_claim(&claim.to_string()))
            }
            Step::ClaimGone(claim) => {
                normalize(world.api("client").delete_claim(&format!("claim-{claim}")))
            }
            Step::Quota(pods) => {
                self.limit = pods.map(u64::from);
                world.set_quota(self.limit.map(|pods| Quota {
                    name: "few".to_owned(),
                    pods: Some(pods),
                    ..Quota::default()
                }));
                json!("done")
            }
        };
        let later = world.now().after(Span::seconds(300));
        world.advance(later);
        response
    }

    async fn state(&mut self) -> Value {
        let pods = self.world.pods();
        let pods: Map<_, _> = pods
            .map(|pod| (pod.metadata.name.clone(), pod_state(pod)))
            .collect();
        let claims = self.world.claims();
        let claims: Map<_, _> = claims
            .map(|claim| {
                let deleting = claim.metadata.deletion_timestamp.is_some();
                (claim.metadata.name.clone(), json!({"deleting": deleting}))
            })
            .collect();
        // A pod that is still terminating by now is stuck, and no longer counts against the quota.
        let is_live = |pod: &&Value| {
            let finished = ["Failed", "Succeeded"]
                .iter()
                .any(|phase| pod["phase"] == *phase);
            !finished && pod["deleting"] == false
        };
        let used = self.limit.map(|_| pods.values().filter(is_live).count());
        json!({"pods": pods, "claims": claims, "used": used})
    }
}
