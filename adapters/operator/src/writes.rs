//! Builds and sends the request for each [`Write`] of a Fleet's state machine.

use super::{
    drains::{annotations, disruption_budget},
    finalizer, gates,
    machine::Machine,
    pod_env,
    pods::{Pods, written},
    record,
    settings::GROUP,
};
use evenkeel_api::{labels, operator};
use evenkeel_core::{
    ExecutorId, Uid,
    operator::{Patch, Write, Written},
};
use evenkeel_runtime::token::TOKEN_ENV_VAR;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::sync::Arc;

pub(super) async fn execute(machine: &Arc<Machine>, write: &Write) -> Written {
    let pods = &machine.pods;
    if !pods.context.term.is_active() {
        return Written::Failed("this operator no longer leads".to_owned());
    }
    match write {
        Write::Pod(patch) => patch_pod(machine, patch).await,
        Write::Gate {
            executor,
            uid,
            is_open,
        } => gates::set(machine, (*executor, uid), *is_open).await,
        Write::Secret(name, owners) => own_secret(pods, name, owners).await,
        Write::Lease {
            uid,
            fleet,
            installation,
        } => {
            let result = record::write(machine, uid, (fleet.as_ref(), installation.as_ref())).await;
            warn(
                pods,
                "LeaseUpdateFailed",
                "update the Fleet's Lease",
                result,
            )
        }
        Write::Budget(Some(coverage)) => disruption_budget::ensure(machine, *coverage).await,
        Write::Budget(None) => {
            let objects = pods.context.lanes.budgets.turn(&pods.fleet.0).await;
            written(disruption_budget::delete(&objects, &pods.fleet).await)
        }
        Write::RemoveFinalizer => {
            let objects = pods.context.lanes.statuses.turn(&pods.fleet.0).await;
            let result = written(finalizer::remove(&objects, &pods.fleet).await);
            warn(
                pods,
                "FinalizerFailed",
                "remove the Fleet's finalizer",
                result,
            )
        }
    }
}

fn warn(pods: &Pods, reason: &'static str, action: &str, result: Written) -> Written {
    if let Some(error) = result.error() {
        (pods.events).warn_rarely(reason, &format!("cannot {action}: {error}"));
    }
    result
}

async fn patch_pod(machine: &Machine, patch: &Patch) -> Written {
    let (pods, id) = (&machine.pods, patch.executor);
    let mut changes = operator::annotation_changes(patch);
    if let Some(allows_evictions) = patch.allows_evictions {
        changes.extend(machine.read(|state| {
            let template = &state.spec.settings.file.groups[GROUP].template;
            annotations::changes(template.value(), allows_evictions)
        }));
    }
    let mut metadata = json!({"uid": patch.uid.to_string(), "annotations": changes,
        "labels": operator::label_changes(patch)});
    if let Some(revision) = patch.revision {
        metadata["resourceVersion"] = revision.to_string().into();
    }
    if let Some((owners, removed)) = &patch.owners {
        metadata["ownerReferences"] = operator::owner_references(&pods.fleet.1, owners, removed);
    }
    let result = pods.patch(id, "", &json!({"metadata": metadata})).await;
    if let Some(name) = result
        .as_ref()
        .ok()
        .filter(|_| patch.owners.is_some())
        .and_then(own_secret_of)
    {
        own_secret(pods, name, &[(id, patch.uid.clone())]).await;
    }
    written(result)
}

/// Returns the Secret of a pod of version 0.3, which has one of its own, and no annotation with its
/// name. A restore leaves that Secret without an owner too.
fn own_secret_of(pod: &Value) -> Option<&str> {
    let is_named = pod["metadata"]["annotations"][labels::TOKEN_SECRET].is_string();
    pod_env::secret(pod, TOKEN_ENV_VAR).filter(|_| !is_named)
}

async fn own_secret(pods: &Pods, name: &str, owners: &[(ExecutorId, Uid)]) -> Written {
    let (namespace, fleet) = &pods.fleet;
    // The name comes from a pod, whose author must not choose among the namespace's Secrets.
    let suffix = name
        .strip_prefix(fleet)
        .and_then(|it| it.strip_prefix("-exec-"));
    if !suffix.is_some_and(|it| {
        it.bytes()
            .all(|it| it.is_ascii_alphanumeric() || it == b'-')
    }) {
        return Written::Done;
    }
    let owners = owners.iter().map(|(id, uid)| {
        json!({"apiVersion": "v1", "kind": "Pod", "name": pods.name(*id), "uid": uid.to_string()})
    });
    let patch = json!({"metadata": {"ownerReferences": Vec::from_iter(owners)}});
    let path = format!("/api/v1/namespaces/{namespace}/secrets/{name}");
    let objects = pods.context.lanes.secrets.turn(namespace).await;
    let result = objects
        .patch_strategically::<IgnoredAny>(&path, &patch)
        .await;
    warn(
        pods,
        "SecretFailed",
        &format!("add owners to Secret {name}"),
        written(result),
    )
}
