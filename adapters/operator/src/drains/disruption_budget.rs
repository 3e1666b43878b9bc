//! The PodDisruptionBudget that the operator keeps for a Fleet.

use crate::{
    machine::{Machine, State},
    pods::{Pods, written},
    resource::Key,
    settings::GROUP,
};
use evenkeel_api::{labels, operator, pod::OwnerReference};
use evenkeel_core::operator::{Budgets, Coverage, Method, Owners, Written, budget_name};
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use k8s_openapi::api::policy::v1::{PodDisruptionBudget, PodDisruptionBudgetSpec};
use kube::{
    Resource, ResourceExt,
    core::{ObjectList, Selector, SelectorExt},
};
use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// A standing budget demands more pods than any Fleet has, because `maxUnavailable: 0` would count
/// surplus and draining workers as spare.
const MIN_AVAILABLE: u32 = 1_000_000;
const DESCRIPTION: &str = "Evenkeel's operator deletes these pods once their tasks have finished. To \
    end a task at once, delete its pod. If the operator is gone, delete this budget.";

fn spec(coverage: Coverage, fleet: &str) -> Value {
    let mut spec = json!({"selector": {"matchLabels": {labels::FLEET: fleet}}});
    match coverage {
        Coverage::All => spec["minAvailable"] = MIN_AVAILABLE.into(),
        Coverage::Evicted => {
            spec["maxUnavailable"] = 0.into();
            spec["selector"]["matchLabels"][labels::EVICTED] = "true".into();
        }
    }
    spec
}

/// Returns a new budget for `fleet`.
pub(crate) fn manifest(
    coverage: Coverage,
    (fleet, fleet_labels): (&str, &BTreeMap<String, String>),
    owner: Option<OwnerReference>,
) -> Value {
    let mut metadata = json!({"name": budget_name(fleet), "labels": fleet_labels,
        "annotations": {"kubernetes.io/description": DESCRIPTION}, "ownerReferences": owner.as_slice()});
    metadata["labels"][labels::FLEET] = fleet.into();
    metadata["labels"][labels::MANAGED_BY.0] = labels::MANAGED_BY.1.into();
    json!({"metadata": metadata, "spec": spec(coverage, fleet)})
}

/// Returns the path of the budgets in a namespace, or in all namespaces.
pub(crate) fn collection(namespace: Option<&str>) -> String {
    PodDisruptionBudget::url_path(&(), namespace)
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
        let fleet = fleet.filter(|fleet| budget_name(fleet) == budget.name_any());
        Self {
            fleet: fleet.cloned(),
            owner: budget.owner_references().first().map(|it| it.uid.clone()),
            spec: budget.spec.unwrap_or_default(),
        }
    }

    pub fn selects(&self, labels: &BTreeMap<String, String>) -> bool {
        let selector = self.spec.selector.clone().map(Selector::try_from);
        selector.is_some_and(|it| it.is_ok_and(|selector| selector.matches(labels)))
    }
}

/// Returns the owner of a Fleet's budget, which would block drains after an uninstall.
fn owner(pods: &Pods, state: &State) -> Option<OwnerReference> {
    let lease = Owners {
        lease: state.lease.clone(),
        ..Owners::default()
    };
    let installation = pods.context.installation.current();
    installation.or_else(|| operator::references(&pods.fleet.1, &lease).pop())
}

/// Describes the budgets that concern a Fleet.
pub(super) fn describe(all: &BTreeMap<Key, Summary>, pods: &Pods, state: &State) -> Budgets {
    let ((namespace, fleet), name) = (&pods.fleet, budget_name(&pods.fleet.1));
    let named = all.get(&(namespace.clone(), name.clone()));
    let own = named.filter(|it| it.fleet.is_some());
    let coverage = |own: &Summary| match own.spec.min_available {
        Some(_) => Coverage::All,
        None => Coverage::Evicted,
    };
    let find_other = || {
        let template = state.spec.settings.file.groups[GROUP].template.value();
        let mut pod_labels =
            BTreeMap::deserialize(&template["metadata"]["labels"]).unwrap_or_default();
        pod_labels.insert(labels::FLEET.to_owned(), fleet.clone());
        pod_labels.insert(labels::GROUP.to_owned(), GROUP.to_owned());
        let local = all.range((namespace.clone(), String::new())..);
        let mut local = local.take_while(|((other, _), _)| other == namespace);
        let found =
            local.find(|((_, other), budget)| *other != name && budget.selects(&pod_labels));
        found.map(|((_, other), _)| other.clone())
    };
    Budgets {
        own: own.map(coverage),
        is_altered: own.is_some_and(|own| {
            json!(own.spec) != spec(coverage(own), fleet)
                || own.owner != owner(pods, state).map(|it| it.uid)
        }),
        is_name_taken: named.is_some() && own.is_none(),
        other: (state.spec.method(&pods.context) == Method::StandingBudget)
            .then(find_other)
            .flatten(),
    }
}

/// Creates a Fleet's budget, or repairs it.
pub(crate) async fn ensure(machine: &Machine, coverage: Coverage) -> Written {
    let (pods, (namespace, fleet)) = (&machine.pods, &machine.pods.fleet);
    let owner = machine.read(|state| owner(pods, state));
    let budget = manifest(coverage, (fleet, &pods.cluster.object_labels()), owner);
    let objects = pods.context.lanes.budgets.turn(namespace).await;
    let collection = collection(Some(namespace));
    match objects.create(&collection, &budget).await {
        Err(error) if error.code == Some(409) => {}
        result => return written(result),
    }
    let patch = json!([
        {"op": "test", "path": "/metadata/labels/evenkeel.dev~1fleet", "value": fleet},
        {"op": "add", "path": "/spec", "value": budget["spec"]},
        {"op": "add", "path": "/metadata/ownerReferences", "value": budget["metadata"]["ownerReferences"]},
    ]);
    let path = format!("{collection}/{}", budget_name(fleet));
    written(objects.patch::<IgnoredAny>(&path, &patch).await)
}

/// Returns the Fleets that have a budget of the operator, in `namespace` or in all namespaces.
pub(crate) async fn list_fleets(
    objects: &Objects,
    namespace: Option<&str>,
) -> Result<Vec<Key>, ObjectError> {
    let path = format!("{}?labelSelector={}", collection(namespace), labels::FLEET);
    let budgets: ObjectList<PodDisruptionBudget> = objects.get(&path).await?;
    let fleet_of =
        |budget: PodDisruptionBudget| Some((budget.namespace()?, Summary::of(budget).fleet?));
    Ok(budgets.into_iter().filter_map(fleet_of).collect())
}

/// Deletes a Fleet's budget, unless the one with its name is a user's.
pub(crate) async fn delete(objects: &Objects, key: &Key) -> Result<(), ObjectError> {
    if !list_fleets(objects, Some(&key.0)).await?.contains(key) {
        return Ok(());
    }
    let path = format!("{}/{}", collection(Some(&key.0)), budget_name(&key.1));
    unless(404, objects.delete(&path).await)
}

/// Treats an error with this status as a success.
fn unless<T>(code: u16, result: Result<T, ObjectError>) -> Result<(), ObjectError> {
    match result {
        Err(error) if error.code != Some(code) => Err(error),
        _ => Ok(()),
    }
}
