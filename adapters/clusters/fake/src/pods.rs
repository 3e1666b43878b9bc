//! The API server's handlers for pods: the store's, plus admission control and the simulated
//! controllers.

use super::{
    Answer, DeleteOptions, Patch, audit::Kind, containers, placement::Placement, queue, refusal,
    world::World,
};
use evenkeel_api::{
    pod::{Pod, PodStatus},
    waits::ZONE,
};
use evenkeel_core::ends;
use evenkeel_store::{checks, pods};
use serde_json::Value;
use std::sync::Arc;

const PODS: &str = Kind::Pods.resource();

/// Returns whether the manifest is an executor's, judging by its environment.
fn is_executor(manifest: &Value) -> bool {
    let containers = manifest["spec"]["containers"]
        .as_array()
        .into_iter()
        .flatten();
    let mut variables = containers
        .filter_map(|container| container["env"].as_array())
        .flatten();
    variables.any(|variable| variable["name"] == "EVENKEEL_EXECUTOR_ID")
}

impl World {
    /// Creates a pod. `pod` is the decoded form of `manifest`.
    pub(super) fn create_pod(&mut self, mut pod: Pod, manifest: &Value) -> Answer<Arc<Pod>> {
        let name = pod.metadata.name.clone();
        let mut placement = Placement::of(manifest);
        if self.has_queue() {
            queue::mark_managed(&mut pod);
        }
        if self.overrides.gating || self.has_queue() {
            Arc::make_mut(placement.get_or_insert_default()).gated = true;
        }
        self.check_namespace(PODS, &name)?;
        self.apply_default_memory(&mut pod);
        self.check_service_account(PODS, &name)?;
        if let Some(webhook) = &self.overrides.webhook {
            webhook.mutate(&mut pod);
        }
        let is_relabeled = self.apply_label_policy(&mut pod.metadata);
        checks::validate_pod(&mut pod, &self.config.namespace)?;
        self.check_limit_range(&pod)?;
        self.check_pod_quota(&pod, None)?;
        let is_gated = placement.as_ref().is_some_and(|placement| placement.gated);
        pods::init(self, &mut pod, is_gated)?;
        if is_relabeled && is_executor(manifest) {
            let (uid, manifest) = (pod.metadata.uid.as_str(), Arc::new(manifest.clone()));
            self.overrides.relabeled.insert(uid.into(), manifest);
        }
        self.placement = placement;
        Ok(self.write_pod(pod))
    }

    /// Applies `change` to the pod and writes it. If nothing changed, no new revision is created.
    pub(super) fn update_pod(
        &mut self,
        existing: &Arc<Pod>,
        change: impl FnOnce(&mut Pod),
    ) -> Arc<Pod> {
        pods::update(self, existing, change)
    }

    pub(super) fn get_pod(&self, name: &str) -> Answer<Arc<Pod>> {
        self.store.get_pod(name)
    }

    /// Deletes a pod. Returns the pod as it was last written, with the revision of its removal if it
    /// was removed immediately.
    pub(super) fn delete_pod(&mut self, name: &str, options: &DeleteOptions) -> Answer<Arc<Pod>> {
        let before = self.store.revision();
        let pod = pods::delete(self, name, options)?;
        let is_held_by_finalizer = pod.metadata.deletion_grace_period_seconds == Some(0)
            && !pod.metadata.finalizers.is_empty();
        if self.store.revision() != before && is_held_by_finalizer && pod.spec.node_name.is_none() {
            self.plan_unscheduled_collection(&pod);
        }
        Ok(pod)
    }

    /// Deletes an existing pod with a grace period of zero.
    pub(super) fn delete_immediately(&mut self, name: &str) {
        let deleted = self.delete_pod(name, &DeleteOptions::immediate());
        debug_assert!(deleted.is_ok(), "{deleted:?}");
    }

    pub(super) fn patch_pod(&mut self, name: &str, patch: &Patch) -> Answer<Arc<Pod>> {
        pods::patch(self, name, patch)
    }

    pub(super) fn write_status(&mut self, name: &str, status: PodStatus) -> Answer<Arc<Pod>> {
        let existing = self.get_pod(name)?;
        Ok(self.update_pod(&existing, |pod| pod.status = status))
    }

    pub(super) fn bind_pod(&mut self, name: &str, node: &str) -> Answer<Arc<Pod>> {
        let mut pod = self.store.bound_pod(name, node)?;
        let zone = self
            .nodes
            .get(node)
            .and_then(|node_state| node_state.zone.as_ref());
        if let Some(zone) = zone {
            let labels = Arc::make_mut(&mut pod.metadata.labels);
            labels.insert(ZONE.to_owned(), zone.to_string());
        }
        Ok(self.write_pod(pod))
    }

    /// Sets the disruption condition that belongs to `reason`, and the deletion timestamp in the
    /// next revision.
    pub(super) fn disrupt_pod(
        &mut self,
        name: &str,
        reason: &str,
        message: &str,
        options: &DeleteOptions,
    ) -> Answer<Arc<Pod>> {
        let existing = self.get_pod(name)?;
        let uid = (options.uid.as_ref(), &*existing.metadata.uid);
        refusal::preconditions(pods::POD, name, uid, (None, ""))?;
        let kind = match ends::is_by_queue(reason) {
            true => "TerminationTarget",
            false => "DisruptionTarget",
        };
        self.update_pod(&existing, |pod| {
            let status = &mut pod.status;
            containers::set_condition(status, kind, "True", Some(reason), Some(message));
        });
        let options = DeleteOptions {
            revision: None,
            ..options.clone()
        };
        self.delete_pod(name, &options)
    }
}
