//! The PodDisruptionBudget that the operator keeps for a Fleet.

use crate::pods::Pods;
use evenkeel_api::labels;
use evenkeel_kube::shared::objects::ObjectError;
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use kube::{
    Resource, ResourceExt,
    core::{Selector, SelectorExt},
};
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use std::collections::BTreeMap;

const MIN_AVAILABLE: u32 = 1_000_000;
const DESCRIPTION: &str = "Evenkeel's operator deletes these pods once their tasks have finished. To \
    end a task at once, delete its pod. If the operator is gone, delete this budget.";

/// The pods that a Fleet's budget covers.
#[derive(Clone, Copy)]
pub(crate) enum Coverage {
    /// All pods. This standing budget demands more pods than any Fleet has, because
    /// `maxUnavailable: 0` would count surplus and draining workers as spare.
    All,
    /// The pods that drain for an eviction. They have replacements, but Karpenter starts a node for
    /// them too unless their budget has `maxUnavailable: 0`.
    Evicted,
}

impl Coverage {
    fn spec(self, fleet: &str) -> Value {
        let mut spec = json!({"selector": {"matchLabels": {labels::FLEET: fleet}}});
        match self {
            Self::All => spec["minAvailable"] = MIN_AVAILABLE.into(),
            Self::Evicted => {
                spec["maxUnavailable"] = 0.into();
                spec["selector"]["matchLabels"][labels::EVICTED] = "true".into();
            }
        }
        spec
    }

    /// Returns a new budget for `fleet`, to which `owner` refers.
    pub fn manifest(
        self,
        fleet: &str,
        fleet_labels: &BTreeMap<String, String>,
        owner: &Value,
    ) -> Value {
        let mut metadata = json!({"name": name_for(fleet), "labels": fleet_labels,
            "annotations": {"kubernetes.io/description": DESCRIPTION}, "ownerReferences": [owner]});
        metadata["labels"][labels::FLEET] = fleet.into();
        metadata["labels"][labels::MANAGED_BY.0] = labels::MANAGED_BY.1.into();
        json!({"metadata": metadata, "spec": self.spec(fleet)})
    }
}

/// Returns the path of the budgets in a namespace, or in all namespaces.
pub(crate) fn collection(namespace: Option<&str>) -> String {
    PodDisruptionBudget::url_path(&(), namespace)
}

fn name_for(fleet: &str) -> String {
    format!("evenkeel-{fleet}")
}

/// The relevant fields of any PodDisruptionBudget.
#[derive(Clone, PartialEq)]
pub(crate) struct Summary {
    /// The Fleet for which the operator has created it.
    pub fleet: Option<String>,
    owner: Option<String>,
    spec: PodDisruptionBudgetSpec,
}

impl Summary {
    pub fn of(budget: PodDisruptionBudget) -> Self {
        let fleet = budget.labels().get(labels::FLEET);
        let fleet = fleet.filter(|fleet| name_for(fleet) == budget.name_any());
        Self {
            fleet: fleet.cloned(),
            owner: budget.owner_references().first().map(|it| it.uid.clone()),
            spec: budget.spec.unwrap_or_default(),
        }
    }

    /// Returns whether a budget of the operator covers all pods.
    pub fn is_standing(&self) -> bool {
        self.spec.min_available.is_some()
    }

    pub fn selects(&self, labels: &BTreeMap<String, String>) -> bool {
        let selector = self.spec.selector.clone().map(Selector::try_from);
        selector.is_some_and(|it| it.is_ok_and(|selector| selector.matches(labels)))
    }
}

pub(super) struct DisruptionBudget {
    pub pods: Pods,
    /// The reference to the Fleet.
    pub owner: Value,
}

impl DisruptionBudget {
    pub fn name(&self) -> String {
        name_for(&self.pods.fleet.1)
    }

    fn collection(&self) -> String {
        collection(Some(&self.pods.fleet.0))
    }

    fn path(&self) -> String {
        format!("{}/{}", self.collection(), self.name())
    }

    /// Creates the budget, or repairs the `existing` one.
    pub async fn ensure(
        &self,
        coverage: Coverage,
        existing: Option<&Summary>,
    ) -> Result<(), ObjectError> {
        let (namespace, fleet) = &self.pods.fleet;
        let objects = self.pods.context.lanes.budgets.turn(namespace).await;
        let spec = coverage.spec(fleet);
        let Some(existing) = existing else {
            let budget = coverage.manifest(fleet, &self.pods.cluster.object_labels(), &self.owner);
            // The watch may not show the last create yet.
            return unless(409, objects.create(&self.collection(), &budget).await);
        };
        if json!(existing.spec) == spec && existing.owner.as_deref() == self.owner["uid"].as_str() {
            return Ok(());
        }
        let patch = json!([
            {"op": "add", "path": "/spec", "value": spec},
            {"op": "add", "path": "/metadata/ownerReferences", "value": [self.owner]},
        ]);
        unless(404, objects.patch::<IgnoredAny>(&self.path(), &patch).await)
    }

    /// Deletes the budget, unless the one with its name is a user's.
    pub async fn delete(&self) -> Result<(), ObjectError> {
        let (namespace, fleet) = &self.pods.fleet;
        let objects = self.pods.context.lanes.budgets.turn(namespace).await;
        // The operator may list budgets, but not get them.
        let (collection, name) = (self.collection(), self.name());
        let path = format!("{collection}?fieldSelector=metadata.name%3D{name}");
        let list: Value = objects.get(&path).await?;
        if list["items"][0]["metadata"]["labels"][labels::FLEET] != **fleet {
            return Ok(());
        }
        unless(404, objects.delete(&self.path()).await)
    }
}

/// Treats an error with this status as a success.
fn unless<T>(code: u16, result: Result<T, ObjectError>) -> Result<(), ObjectError> {
    match result {
        Err(error) if error.code != Some(code) => Err(error),
        _ => Ok(()),
    }
}
