//! What controllers, scheduler and kubelets make of what is done: compared once they have settled.

use async_trait::async_trait;
use evenkeel::{api::pod::Pod, fake::Answer};
use proptest::{collection::vec, option, prelude::*, sample::select};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Something that somebody does in a namespace; things have numbers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Step {
    /// Makes a pod.
    Create {
        /// Which.
        pod: u8,
        /// Its owner; one that is not there has it collected soon.
        owner: Option<u8>,
        /// The claim that it uses.
        claim: Option<u8>,
        /// It asks for more memory than any node has.
        huge: bool,
        /// A finalizer holds it.
        held: bool,
    },
    /// Deletes a pod, with its own grace or with so many seconds.
    Delete {
        /// Which.
        pod: u8,
        /// The seconds.
        grace: Option<u32>,
    },
    /// Takes a pod's finalizers away.
    Release(u8),
    /// The main container of a pod that runs ends with that code.
    End(u8, i32),
    /// Makes an owner.
    Owner(u8),
    /// Deletes an owner.
    OwnerGone(u8),
    /// Makes a claim, and a volume for it.
    Claim(u8),
    /// Deletes a claim.
    ClaimGone(u8),
    /// The namespace may have so many pods; None: as many as there is room for.
    Quota(Option<u8>),
}

/// A namespace with all that acts in it.
#[async_trait]
pub trait Site: Send {
    /// Does it, and gives the answer: `done`, or the server's refusal.
    async fn apply(&mut self, step: &Step) -> Value;
    /// How things stand.
    async fn state(&mut self) -> Value;
}

/// An answer, as it is compared.
pub(super) fn normalize<T>(response: Answer<T>) -> Value {
    match response {
        Ok(_) => json!("done"),
        Err(refused) => json!({"code": refused.code, "message": refused.message}),
    }
}

/// The fields of the state that a pod has.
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

/// A pod's manifest, where its owner has that UID.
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

/// 4 to 12 deeds.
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
        // Whether it is bound first, or collected with its owner, is a race.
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
