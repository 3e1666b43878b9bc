//! The API server's handlers for pods, one per verb.

use super::{
    Answer, DeleteOptions, ListOptions, ListRefused, Patch, PodList, audit::Kind, checks,
    containers, placement::Placement, queue, refusal, refusal::FieldError, selector::Selector,
    world::World,
};
use crate::api::{
    answer::Refused,
    pod::{Metadata, Pod, PodStatus},
    waits::ZONE,
};
use evenkeel_core::ends;
use serde_json::Value;
use std::{collections::BTreeMap, sync::Arc};

const PODS: &str = Kind::Pods.resource();
/// The kind as it appears in validation and precondition error messages.
const POD: &str = "Pod";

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
        checks::validate_pod(&mut pod, &self.config.namespace)?;
        self.check_limit_range(&pod)?;
        self.check_pod_quota(&pod, None)?;
        if let Some(existing) = self.store.pods.get(&name) {
            let deleting = existing.metadata.deletion_timestamp.is_some();
            return Err(refusal::already_exists(PODS, &name, deleting));
        }
        self.init_metadata(&mut pod.metadata);
        pod.status = PodStatus {
            phase: "Pending".to_owned(),
            ..PodStatus::default()
        };
        if placement.as_ref().is_some_and(|placement| placement.gated) {
            let message = "Scheduling is blocked due to non-empty scheduling gates";
            let (reason, message) = (Some("SchedulingGated"), Some(message));
            containers::set_condition(&mut pod.status, "PodScheduled", "False", reason, message);
        }
        self.placement = placement;
        Ok(self.write_pod(pod))
    }

    /// Sets the metadata that the server assigns to a new object.
    pub(super) fn init_metadata(&mut self, meta: &mut Metadata) {
        meta.uid = self.rng.names.uuid();
        meta.creation_timestamp = Some(self.wall_second());
        meta.deletion_timestamp = None;
        meta.deletion_grace_period_seconds = None;
    }

    /// Sets the pod's creation time to `seconds` ago, for a pod that is older than this world.
    #[cfg(feature = "process")]
    pub(crate) fn backdate_pod(&mut self, name: &str, seconds: i64) {
        let created = self.wall_second_in(-seconds);
        if let Ok(existing) = self.get_pod(name) {
            self.update_pod(&existing, |pod| {
                pod.metadata.creation_timestamp = Some(created)
            });
        }
    }

    /// Applies `change` to the pod and writes it. If nothing changed, no new revision is created.
    pub(super) fn update_pod(
        &mut self,
        existing: &Arc<Pod>,
        change: impl FnOnce(&mut Pod),
    ) -> Arc<Pod> {
        let mut pod = Pod::clone(existing);
        change(&mut pod);
        match pod == **existing {
            true => Arc::clone(existing),
            false => self.write_pod(pod),
        }
    }

    pub(super) fn get_pod(&self, name: &str) -> Answer<Arc<Pod>> {
        self.store
            .pods
            .get(name)
            .cloned()
            .ok_or_else(|| refusal::not_found(PODS, name))
    }

    /// Deletes a pod, following the steps of Kubernetes' `rest.BeforeDelete`. Returns the pod as it
    /// was last written, with the revision of its removal if it was removed immediately.
    pub(super) fn delete_pod(&mut self, name: &str, options: &DeleteOptions) -> Answer<Arc<Pod>> {
        let existing = self.get_pod(name)?;
        let meta = &existing.metadata;
        let revision = (options.revision, &*meta.resource_version);
        refusal::preconditions(POD, name, (options.uid.as_ref(), &meta.uid), revision)?;
        let (until, grace) = match meta.deletion_timestamp {
            None => {
                let default_grace = existing.spec.termination_grace_period_seconds.unwrap_or(0);
                let requested = options.grace.map_or(default_grace, i64::from).max(0);
                let immediate =
                    existing.spec.node_name.is_none() || containers::is_finished(&existing);
                let grace = if immediate { 0 } else { requested };
                (self.wall_second_in(grace), grace)
            }
            Some(until) => {
                let grace = meta.deletion_grace_period_seconds.unwrap_or(0);
                let shorter = options.grace.map(i64::from);
                let Some(shorter) = shorter.filter(|shorter| *shorter < grace) else {
                    // Only a shorter grace period changes a deletion in progress.
                    return Ok(existing);
                };
                let now = self.wall_second();
                let moved = until.as_second() - grace + shorter;
                match jiff::Timestamp::from_second(moved) {
                    Ok(moved) if moved >= now => (moved, shorter),
                    // The new deadline has already passed, so use the shortest grace period that is
                    // still graceful.
                    _ => (now, shorter.min(1)),
                }
            }
        };
        let mut pod = Pod::clone(&existing);
        pod.metadata.deletion_timestamp = Some(until);
        pod.metadata.deletion_grace_period_seconds = Some(grace);
        let pod = self.write_pod(pod);
        if grace == 0 && pod.metadata.finalizers.is_empty() {
            return Ok(self.drop_pod(name).unwrap_or(pod));
        }
        if grace == 0 && pod.spec.node_name.is_none() {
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
        let existing = self.get_pod(name)?;
        let meta = &existing.metadata;
        if let Some(revision) = patch.revision.map(|revision| revision.to_string())
            && revision != meta.resource_version
        {
            return Err(refusal::modified(PODS, name));
        }
        let mut pod = Pod::clone(&existing);
        merge(&mut pod.metadata.labels, &patch.labels);
        merge(&mut pod.metadata.annotations, &patch.annotations);
        let mut errors = checks::label_errors(&pod.metadata);
        errors.extend(FieldError::changed_uid(patch.uid.as_ref(), meta));
        if let Some(finalizers) = &patch.finalizers {
            let new = finalizers.iter().filter(|f| !meta.finalizers.contains(f));
            let new: Vec<String> = new.map(|finalizer| format!("{finalizer:?}")).collect();
            if !new.is_empty() && meta.deletion_timestamp.is_some() {
                let message = format!(
                    "no new finalizers can be added if the object is being deleted, found new finalizers []string{{{}}}",
                    new.join(", ")
                );
                errors.push(FieldError::forbidden("metadata.finalizers", &message));
            }
            pod.metadata.finalizers.clone_from(finalizers);
        }
        if !errors.is_empty() {
            return Err(refusal::invalid(POD, name, &errors));
        }
        let is_removable = meta.deletion_timestamp.is_some()
            && meta.deletion_grace_period_seconds.unwrap_or(0) == 0
            && pod.metadata.finalizers.is_empty();
        if is_removable {
            // Removing the last finalizer removes the pod. The response has the revision from
            // before the removal.
            self.drop_pod(name);
            return Ok(Arc::new(pod));
        }
        if pod == *existing {
            // A write that changes nothing creates no revision.
            return Ok(existing);
        }
        Ok(self.write_pod(pod))
    }

    pub(super) fn write_status(&mut self, name: &str, status: PodStatus) -> Answer<Arc<Pod>> {
        let existing = self.get_pod(name)?;
        Ok(self.update_pod(&existing, |pod| pod.status = status))
    }

    pub(super) fn bind_pod(&mut self, name: &str, node: &str) -> Answer<Arc<Pod>> {
        let existing = self.get_pod(name)?;
        let refused = |message: &str| {
            let message = format!("pod {name} {message}");
            Err(refusal::conflict("pods/binding", name, &message))
        };
        if existing.metadata.deletion_timestamp.is_some() {
            return refused("is being deleted, cannot be assigned to a host");
        }
        if let Some(node) = &existing.spec.node_name {
            return refused(&format!("is already assigned to node {node:?}"));
        }
        let mut pod = Pod::clone(&existing);
        Arc::make_mut(&mut pod.spec).node_name = Some(node.to_owned());
        let zone = self
            .nodes
            .get(node)
            .and_then(|node_state| node_state.zone.as_ref());
        if let Some(zone) = zone {
            let labels = Arc::make_mut(&mut pod.metadata.labels);
            labels.insert(ZONE.to_owned(), zone.to_string());
        }
        containers::set_condition(&mut pod.status, "PodScheduled", "True", None, None);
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
        refusal::preconditions(POD, name, uid, (None, ""))?;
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

    pub(super) fn list_pods(&self, options: &ListOptions) -> Result<PodList, ListRefused> {
        let selector = Selector::parse(&options.selector)?;
        let newest = self.store.revision();
        if let Some(requested) = options.resource_version
            && requested > newest
        {
            return Err(refusal::too_new(requested, newest).into());
        }
        let (revision, after) = match &options.continue_token {
            None => (newest, None),
            Some(token) => match token.split_once('/') {
                Some(("now", after)) => (newest, Some(after)),
                Some((revision, after)) => {
                    let revision = revision.parse().map_err(|_| bad_token(token))?;
                    (revision, Some(after))
                }
                None => return Err(bad_token(token).into()),
            },
        };
        let Some(pods) = self.store.at(revision) else {
            return Err(ListRefused {
                answer: refusal::continue_expired(),
                fresh: after.map(|after| format!("now/{after}")),
            });
        };
        let mut pods = pods
            .iter()
            .skip_while(|(name, _)| after.is_some_and(|after| &***name <= after));
        let limit = options.limit.filter(|limit| *limit > 0);
        let items: Vec<_> = pods
            .by_ref()
            .filter(|(_, pod)| selector.matches(&pod.metadata.labels))
            .map(|(_, pod)| Arc::clone(pod))
            .take(limit.unwrap_or(usize::MAX))
            .collect();
        // Any remaining pod means that there is another page. Whether it matches the selector is
        // only checked for that page.
        let has_more = pods.next().is_some();
        let next = items
            .last()
            .filter(|_| has_more)
            .map(|last| format!("{revision}/{}", last.metadata.name));
        Ok(PodList {
            revision,
            items,
            next,
        })
    }
}

fn bad_token(token: &str) -> Refused {
    refusal::bad_request(format!("continue key is not valid: {token:?}"))
}

fn merge(into: &mut Arc<BTreeMap<String, String>>, patch: &BTreeMap<String, Option<String>>) {
    if patch.is_empty() {
        return;
    }
    let into = Arc::make_mut(into);
    for (key, value) in patch {
        match value {
            Some(value) => into.insert(key.clone(), value.clone()),
            None => into.remove(key),
        };
    }
}
