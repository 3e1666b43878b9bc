//! Applies the users' PodDisruptionBudgets to an eviction.
//!
//! The API server checks them only after admission, so it never sees an eviction that starts a drain.
//! The webhook therefore reserves the disruption in the budget's status, as the API server would.
//! That write is conditional, so concurrent evictions cannot exceed the budget.

use crate::drains::disruption_budget::{Summary, collection};
use evenkeel_api::{labels, pod::Metadata};
use evenkeel_core::operator::evictions::Budget;
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use jiff::Timestamp;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::{ResourceExt, core::ObjectList};
use serde::de::IgnoredAny;
use serde_json::json;

/// The users' budgets that select one pod.
pub(super) struct Budgets<'a> {
    collection: String,
    pod: &'a str,
    items: Vec<PodDisruptionBudget>,
    /// Whether the operator has a budget for the pod's Fleet.
    pub has_own: bool,
}

fn status_of(budget: &PodDisruptionBudget, pod: &str) -> Budget {
    let status = budget.status.clone().unwrap_or_default();
    let spec = budget.spec.as_ref();
    let policy = spec.and_then(|it| it.unhealthy_pod_eviction_policy.as_deref());
    let is_healthy = status.desired_healthy > 0 && status.current_healthy >= status.desired_healthy;
    Budget {
        is_current: status.observed_generation >= budget.metadata.generation,
        disruptions_allowed: status.disruptions_allowed.try_into().unwrap_or(0),
        allows_unready: is_healthy || policy == Some("AlwaysAllow"),
        is_reserved: (status.disrupted_pods).is_some_and(|pods| pods.contains_key(pod)),
    }
}

impl<'a> Budgets<'a> {
    pub async fn of(
        objects: &Objects,
        namespace: &str,
        pod: &'a Metadata,
    ) -> Result<Self, ObjectError> {
        let collection = collection(Some(namespace));
        let ObjectList::<PodDisruptionBudget> { mut items, .. } = objects.get(&collection).await?;
        let (fleet, mut has_own) = (pod.labels.get(labels::FLEET), false);
        items.retain(|budget| {
            let summary = Summary::of(budget.clone());
            has_own |= summary.fleet.as_ref() == fleet;
            summary.fleet.is_none() && summary.selects(&pod.labels)
        });
        Ok(Self {
            collection,
            pod: &pod.name,
            items,
            has_own,
        })
    }

    pub fn statuses(&self) -> Vec<Budget> {
        let items = self.items.iter();
        items.map(|budget| status_of(budget, self.pod)).collect()
    }

    pub fn describe_refusal(&self) -> String {
        let names: Vec<_> = self.items.iter().map(ResourceExt::name_any).collect();
        match &names[..] {
            [name] => format!("the eviction would violate the disruption budget {name}"),
            _ => format!(
                "Kubernetes evicts no pod that has several disruption budgets: {}",
                names.join(", ")
            ),
        }
    }

    /// Counts the pod as disrupted. Its readiness gate closes before that record expires.
    pub async fn reserve(&self, objects: &Objects) -> Result<(), ObjectError> {
        for budget in &self.items {
            let allowed = status_of(budget, self.pod).disruptions_allowed;
            let patch = json!({
                "metadata": {"resourceVersion": budget.resource_version()},
                "status": {
                    "disruptionsAllowed": allowed.saturating_sub(1),
                    "disruptedPods": {self.pod: format!("{:.0}", Timestamp::now())},
                },
            });
            let path = format!("{}/{}/status", self.collection, budget.name_any());
            objects.patch::<IgnoredAny>(&path, &patch).await?;
        }
        Ok(())
    }
}
