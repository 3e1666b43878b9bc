//! Steps that controllers, the scheduler and kubelets react to. The resulting state is compared
//! once it has settled.

use async_trait::async_trait;
use evenkeel::{api::pod::Pod, fake::Answer};
use proptest::{collection::vec, option, prelude::*, sample::select};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// A change made in a namespace. Objects are identified by number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Creates a pod.
    Create {
        /// The pod's number.
        pod: u8,
        /// The pod's owner. If the owner does not exist, the pod is soon garbage collected.
        owner: Option<u8>,
        /// The claim that the pod mounts.
        claim: Option<u8>,
        /// Whether the pod requests more memory than any node has.
        huge: bool,
        /// Whether the pod has a finalizer.
        held: bool,
    },
    /// Deletes a pod.
    Delete {
        /// The pod's number.
        pod: u8,
        /// The grace period in seconds, or `None` for the pod's own.
        grace: Option<u32>,
    },
    /// Removes a pod's finalizers.
    Release(u8),
    /// The main container of a running pod exits with the given code.
    End(u8, i32),
    /// Creates an owner.
    Owner(u8),
    /// Deletes an owner.
    OwnerGone(u8),
    /// Creates a claim and a volume for it.
    Claim(u8),
    /// Deletes a claim.
    ClaimGone(u8),
    /// Sets the namespace's pod quota. `None` removes the quota.
    Quota(Option<u8>),
}

/// A namespace together with the scheduler, kubelets and controllers that act on it.
#[async_trait]
pub trait Site: Send {
    /// Applies `step`, and returns `done` or the server's error.
    async fn apply(&mut self, step: &Step) -> Value;
    /// Returns the current state of the namespace.
    async fn state(&mut self) -> Value;
}

/// Normalizes a response for comparison.
pub(super) fn normalize<T>(response: Answer<T>) -> Value {
    match response {
        Ok(_) => json!("done"),
        Err(refused) => json!({"code": refused.code, "message": refused.message}),
    }
}

/// Returns the fields of a pod that are compared.
pub(super) fn pod_state(pod: &Pod) -> Value {
    let scheduled = pod.status.conditions.iter();
    let mut scheduled = scheduled
        .filter(|condition| condition.kind == "PodScheduled" && condition.status == "False");
    json!({
        "phase": pod.status.phase,
        "placed": pod.spec.node_name.is_some(),
        "deleting": pod.metadata.deletion_timestamp.is_some(),
        "held": !pod.metadata.finalizers.is_empty(),
        "owners": pod.metadata.owner_references.len(),
        "waits": scheduled.next().and_then(|condition| condition.reason.clone()),
    })
}

/// Returns the pod manifest for a `Create` step. `uid_of` maps an owner's number to its UID.
pub(super) fn manifest(step: &Step, uid_of: impl Fn(u8) -> String) -> Option<Value> {
    let Step::Create {
        pod,
        owner,
        claim,
        huge,
        held,
    } = step
    else {
        return None;
    };
    let mut object = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": format!("pod-{pod}")},
        "spec": {"containers": [{"name": "main", "image": "registry.example/worker:1"}]},
    });
    if let Some(owner) = owner {
        object["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "v1", "kind": "ConfigMap", "name": format!("owner-{owner}"), "uid": uid_of(*owner),
        }]);
    }
    if *held {
        object["metadata"]["finalizers"] = json!(["example.org/hold"]);
    }
    if *huge {
        object["spec"]["containers"][0]["resources"] = json!({"requests": {"memory": "64Ti"}});
    }
    if let Some(claim) = claim {
        object["spec"]["volumes"] = json!([{
            "name": "data", "persistentVolumeClaim": {"claimName": format!("claim-{claim}")},
        }]);
    }
    Some(object)
}

/// Generates 4 to 12 steps.
pub fn steps() -> impl Strategy<Value = Vec<Step>> {
    let (pod, two) = (0..4u8, 0..2u8);
    let create = (
        pod.clone(),
        option::weighted(0.4, 0..3u8),
        option::weighted(0.3, two.clone()),
        prop::bool::weighted(0.1),
        prop::bool::weighted(0.15),
    );
    let create = create.prop_map(|(pod, owner, claim, huge, held)| Step::Create {
        pod,
        owner,
        // A pod with both would race between being bound and being collected with its owner.
        claim: claim.filter(|_| owner.is_none()),
        huge,
        held,
    });
    let step = prop_oneof![
        6 => create,
        3 => (pod.clone(), option::of(Just(0))).prop_map(|(pod, grace)| Step::Delete { pod, grace }),
        1 => pod.clone().prop_map(Step::Release),
        2 => (pod, select(vec![0, 137])).prop_map(|(pod, code)| Step::End(pod, code)),
        2 => two.clone().prop_map(Step::Owner),
        2 => two.clone().prop_map(Step::OwnerGone),
        2 => two.clone().prop_map(Step::Claim),
        1 => two.prop_map(Step::ClaimGone),
        1 => option::of(1..4u8).prop_map(Step::Quota),
    ];
    vec(step, 4..=12)
}
