//! Gives new pods a readiness gate, and sets it.

use super::{machine::Machine, pods::written};
use evenkeel_api::labels;
use evenkeel_core::{ExecutorId, Span, Uid, operator::Written};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::sync::Arc;

/// How long it is remembered whether the operator can set a gate.
const CHECK_INTERVAL: Span = Span::seconds(300);
const REVIEWS: &str = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

pub(super) fn add_to(pod: &mut Value) {
    pod["metadata"]["annotations"][labels::GATE] = "gated".into();
    let gate = json!({"conditionType": labels::GATE});
    match &mut pod["spec"]["readinessGates"] {
        Value::Array(gates) => gates.push(gate),
        gates => *gates = json!([gate]),
    }
}

/// Returns whether the operator can open a gate. A pod could otherwise never be Ready.
pub(super) async fn are_usable(machine: &Arc<Machine>) -> bool {
    let (pods, known) = (&machine.pods, machine.read(|state| state.has_gates));
    let is_fresh = |(_, at): &(bool, _)| pods.context.now().since(*at) < CHECK_INTERVAL;
    if let Some((is_usable, _)) = known.filter(is_fresh) {
        return is_usable;
    }
    let namespace = &pods.fleet.0;
    let request = json!({"namespace": namespace, "verb": "patch", "resource": "pods", "subresource": "status"});
    let review = json!({"spec": {"resourceAttributes": request}});
    let objects = pods.context.lanes.reviews.turn(namespace).await;
    let Ok(review) = objects.create(REVIEWS, &review).await else {
        return known.is_some_and(|(is_usable, _)| is_usable);
    };
    let is_usable = review["status"]["allowed"] == true;
    if !is_usable && known.is_none() {
        let note = "draining workers stay in their Services, because the operator may not patch \
                    pods/status";
        pods.events.warn("NoReadinessGate", note);
    }
    machine.step(|state, now| state.has_gates = Some((is_usable, now)));
    is_usable
}

pub(super) async fn set(
    machine: &Arc<Machine>,
    (id, uid): (ExecutorId, &Uid),
    is_open: bool,
) -> Written {
    let now = format!("{:.0}", Timestamp::now());
    let condition = |kind, status, reason| json!({"type": kind, "status": status, "reason": reason, "lastTransitionTime": now});
    let conditions = match is_open {
        true => vec![condition(labels::GATE, "True", "TakesTasks")],
        // The kubelet would derive the second condition, but later.
        false => vec![
            condition(labels::GATE, "False", "Draining"),
            condition("Ready", "False", "ReadinessGatesNotReady"),
        ],
    };
    let patch = json!({"metadata": {"uid": uid.to_string()}, "status": {"conditions": conditions}});
    let result = written(machine.pods.patch(id, "/status", &patch).await);
    if is_open && matches!(result, Written::Refused(_)) {
        machine.step(|state, now| state.has_gates = Some((false, now)));
    }
    result
}
