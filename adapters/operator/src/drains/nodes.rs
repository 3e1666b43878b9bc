//! Recognizes the nodes that are about to be drained or lost.

use evenkeel_core::operator::Mark;
use k8s_openapi::{
    api::core::v1::{Event, Node, NodeCondition, NodeSpec, ObjectReference},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use kube::Resource;
use serde::Deserialize;
use serde_json::Value;

/// The taints that Karpenter, its versions before 1.0, and the Cluster Autoscaler set before they evict.
const DRAIN_TAINTS: [&str; 3] = [
    "karpenter.sh/disrupted",
    "karpenter.sh/disruption",
    "ToBeDeletedByClusterAutoscaler",
];
const CORDON_TAINT: &str = "node.kubernetes.io/unschedulable";

/// The taints of a node that is lost within minutes, or has been shut down.
const DOOM_TAINTS: [&str; 6] = [
    "aws-node-termination-handler/spot-itn",
    "aks-node-termination-handler/preempt",
    "aks-node-termination-handler/terminate",
    "cloud.google.com/impending-node-termination",
    "node.cloudprovider.kubernetes.io/shutdown",
    "node.kubernetes.io/out-of-service",
];
/// The conditions of such a node, each with the beginning of its message: those of AKS, which also
/// uses it for advice, of Karpenter on Google Cloud, and of OpenShift.
const DOOM_CONDITIONS: [(&str, &str); 3] = [
    ("PreemptionScheduled", "Preempt "),
    ("GCESpotPreempting", ""),
    ("Terminating", ""),
];
/// The reasons of the Events about such a node. Karpenter on AWS, whose reasons are the first four,
/// leaves no other sign. Nor do the termination handlers for AWS and AKS, unless they set taints.
const DOOM_EVENTS: [&str; 6] = [
    "SpotInterrupted",
    "InstanceStopping",
    "InstanceTerminating",
    "CapacityReservationInstanceInterrupted",
    "SpotInterruption",
    "Preempt",
];

/// A Node without the rest of its status, which is most of its size.
#[derive(Clone, Debug, Deserialize, Resource)]
#[resource(inherit = Node)]
pub(crate) struct BareNode {
    metadata: ObjectMeta,
    #[serde(default)]
    spec: NodeSpec,
    #[serde(default)]
    status: BareStatus,
}

#[derive(Clone, Debug, Default, Deserialize)]
struct BareStatus {
    conditions: Option<Vec<NodeCondition>>,
}

impl BareNode {
    pub fn mark(&self) -> Option<Mark> {
        let has_taint = |keys: &[&str]| {
            let mut taints = self.spec.taints.iter().flatten();
            taints.any(|it| keys.contains(&&*it.key))
        };
        let announces_loss = |it: &NodeCondition| {
            let message = it.message.as_deref().unwrap_or_default();
            let matches =
                |(kind, start): &(&str, &str)| it.type_ == *kind && message.starts_with(start);
            it.status == "True" && DOOM_CONDITIONS.iter().any(matches)
        };
        if has_taint(&DOOM_TAINTS) || self.status.conditions.iter().flatten().any(announces_loss) {
            return Some(Mark::Doomed);
        }
        (self.spec.unschedulable == Some(true) || has_taint(&DRAIN_TAINTS))
            .then_some(Mark::Draining)
    }
}

/// An Event about a node.
#[derive(Clone, Debug, Deserialize, Resource)]
#[resource(inherit = Event)]
#[serde(rename_all = "camelCase")]
pub(super) struct NodeEvent {
    metadata: ObjectMeta,
    involved_object: ObjectReference,
    reason: Option<String>,
}

impl NodeEvent {
    /// Returns the node's name if the Event announces its loss.
    pub fn doomed_node(self) -> Option<String> {
        let is_notice = self.reason.is_some_and(|it| DOOM_EVENTS.contains(&&*it));
        self.involved_object.name.filter(|_| is_notice)
    }
}

/// Returns whether a pod of this template can start on a marked node.
pub(crate) fn ignores_marks(template: &Value) -> bool {
    let spec = &template["spec"];
    let mut tolerations = spec["tolerations"].as_array().into_iter().flatten();
    let has_node = spec["nodeName"].as_str().is_some_and(|it| !it.is_empty());
    has_node
        || tolerations.any(|toleration| {
            let key = toleration["key"].as_str().unwrap_or_default();
            let is_mark = key.is_empty() || key == CORDON_TAINT || DRAIN_TAINTS.contains(&key);
            is_mark && toleration["effect"] != "NoExecute"
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_cordon_a_decision_or_a_notice_marks_a_node() {
        let tainted = |key| json!({"spec": {"taints": [{"key": key, "effect": "NoSchedule"}]}});
        let preempted = |status, message| {
            let condition =
                json!({"type": "PreemptionScheduled", "status": status, "message": message});
            json!({"status": {"conditions": [condition]}})
        };
        let (draining, doomed) = (Some(Mark::Draining), Some(Mark::Doomed));
        for (mut node, expected) in [
            (json!({}), None),
            (json!({"spec": {"unschedulable": true}}), draining),
            (tainted("karpenter.sh/disrupted"), draining),
            (tainted("ToBeDeletedByClusterAutoscaler"), draining),
            (tainted("DeletionCandidateOfClusterAutoscaler"), None),
            (tainted("node.kubernetes.io/memory-pressure"), None),
            (tainted("aws-node-termination-handler/spot-itn"), doomed),
            (
                tainted("aws-node-termination-handler/rebalance-recommendation"),
                None,
            ),
            (preempted("True", "Preempt Scheduled: Mon, 4 Jan"), doomed),
            (preempted("False", "Preempt Scheduled: Mon, 4 Jan"), None),
            (
                preempted("True", "SpotRebalanceRecommendation Advisory"),
                None,
            ),
        ] {
            node["metadata"] = json!({});
            let mark = BareNode::deserialize(&node).expect("a node").mark();
            assert_eq!(mark, expected, "{node}");
        }
    }
}
