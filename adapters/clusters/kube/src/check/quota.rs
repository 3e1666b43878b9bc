//! Compares a namespace's ResourceQuotas with the objects that a fleet still has to create. A dry run
//! shows only whether there is room for one.

use super::purpose::Purpose;
use evenkeel_api::{
    quantity::{Quantity, binary},
    waits::one_line,
};
use evenkeel_port::admission::Obstacle;
use serde_json::Value;

/// A number of equal objects.
pub(super) struct Demand<'a> {
    /// The resource with its group, such as `jobs.batch`.
    pub resource: String,
    pub object: &'a Value,
    pub count: u64,
    pub purpose: Purpose,
    pub is_required: bool,
}

/// Amounts are in thousandths of their unit.
const ONE: i128 = 1000;

/// A resource of which a quota has too little.
pub(super) struct Shortage {
    pub quota: String,
    pub obstacle: Obstacle,
}

/// Returns the shortages in a list of ResourceQuotas.
pub(super) fn shortages(quotas: &Value, demands: &[Demand<'_>]) -> Vec<Shortage> {
    let mut shortages = Vec::new();
    for quota in items(&quotas["items"]) {
        let status = &quota["status"];
        for (key, hard) in status["hard"].as_object().into_iter().flatten() {
            let (hard, used) = (amount(hard), amount(&status["used"][key]));
            let shares = demands.iter().filter(|it| is_in_scope(&quota["spec"], it));
            let shares = shares.map(|it| (it, usage(it, key).saturating_mul(it.count.into())));
            let shares = Vec::from_iter(shares.filter(|(_, amount)| *amount > 0));
            let sum = |only_required: bool| {
                let shares = shares
                    .iter()
                    .filter(|(it, _)| it.is_required || !only_required);
                shares.fold(0_i128, |sum, (_, amount)| sum.saturating_add(*amount))
            };
            let exceeds = |needed: i128| needed > 0 && used.saturating_add(needed) > hard;
            let Some((last, _)) = shares.last().filter(|_| exceeds(sum(false))) else {
                continue;
            };
            let name = quota["metadata"]["name"].as_str().unwrap_or_default();
            let [hard, used, needed, total] =
                [hard, used, sum(false), used.saturating_add(sum(false))]
                    .map(|amount| display(key, amount));
            let alternative = match last.purpose {
                Purpose::Start => ", or lower the targets".to_owned(),
                purpose => purpose.alternative(),
            };
            let message = one_line(&format!(
                "quota {name} is too small: {key} is limited to {hard} with {used} in use, and the \
                 fleet needs {needed} more; raise it to {total}{alternative}"
            ));
            shortages.push(Shortage {
                quota: name.to_owned(),
                obstacle: Obstacle {
                    is_blocking: exceeds(sum(true)),
                    message,
                },
            });
        }
    }
    shortages
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// A template can also have numbers where the server has strings.
fn amount(value: &Value) -> i128 {
    let text = value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned);
    text.parse().map_or(0, Quantity::milli)
}

fn display(key: &str, amount: i128) -> String {
    let is_bytes = ["memory", "storage"].iter().any(|it| key.ends_with(it));
    match u64::try_from(amount / ONE) {
        Ok(bytes) if is_bytes && amount % ONE == 0 => binary(bytes),
        Ok(whole) if amount % ONE == 0 => whole.to_string(),
        _ => format!("{amount}m"),
    }
}

/// Returns how much one object uses of the quota's resource `key`.
fn usage(demand: &Demand<'_>, key: &str) -> i128 {
    let spec = &demand.object["spec"];
    // A key can be limited to a storage class.
    let key = match key.split_once(".storageclass.storage.k8s.io/") {
        Some((class, key)) if spec["storageClassName"] == class => key,
        _ => key,
    };
    match (&*demand.resource, key.split_once('.')) {
        (resource, _) if key.strip_prefix("count/").unwrap_or(key) == resource => ONE,
        ("persistentvolumeclaims", Some(("requests", "storage"))) => {
            amount(&spec["resources"]["requests"]["storage"])
        }
        ("pods", Some((kind @ ("requests" | "limits"), name))) => pod_usage(spec, kind, name),
        ("pods", _) => pod_usage(spec, "requests", key),
        _ => 0,
    }
}

/// Returns a pod's `requests` or `limits` of one resource. Init containers run one at a time, but
/// sidecars keep running.
fn pod_usage(spec: &Value, kind: &str, name: &str) -> i128 {
    let of = |container: &Value| match &container["resources"][kind][name] {
        // A request defaults to the limit.
        Value::Null => amount(&container["resources"]["limits"][name]),
        value => amount(value),
    };
    let (mut sidecars, mut peak) = (0_i128, 0);
    for container in items(&spec["initContainers"]) {
        let running = sidecars.saturating_add(of(container));
        peak = peak.max(running);
        if container["restartPolicy"] == "Always" {
            sidecars = running;
        }
    }
    let running = items(&spec["containers"])
        .map(of)
        .fold(sidecars, i128::saturating_add);
    let total = match amount(&spec["resources"][kind][name]) {
        0 => peak.max(running),
        for_pod => for_pod,
    };
    match (total, kind) {
        (0, "limits") => 0,
        _ => total.saturating_add(amount(&spec["overhead"][name])),
    }
}

/// Returns whether a quota applies to the objects. It is taken not to if it has an unknown scope.
fn is_in_scope(quota: &Value, demand: &Demand<'_>) -> bool {
    let spec = &demand.object["spec"];
    let is_best_effort = || {
        let names = ["cpu", "memory"].iter();
        names
            .map(|name| pod_usage(spec, "requests", name))
            .all(|it| it == 0)
    };
    let class = spec["priorityClassName"]
        .as_str()
        .filter(|it| !it.is_empty());
    let matches = |scope: &Value, selector: &Value| {
        let is_listed =
            || items(&selector["values"]).any(|it| class.is_some() && it.as_str() == class);
        demand.resource == "pods"
            && match (
                scope.as_str().unwrap_or_default(),
                selector["operator"].as_str(),
            ) {
                ("Terminating", _) => !spec["activeDeadlineSeconds"].is_null(),
                ("NotTerminating", _) => spec["activeDeadlineSeconds"].is_null(),
                ("BestEffort", _) => is_best_effort(),
                ("NotBestEffort", _) => !is_best_effort(),
                ("PriorityClass", Some("In")) => is_listed(),
                ("PriorityClass", Some("NotIn")) => !is_listed(),
                ("PriorityClass", Some("DoesNotExist")) => class.is_none(),
                ("PriorityClass", _) => class.is_some(),
                _ => false,
            }
    };
    items(&quota["scopes"]).all(|scope| matches(scope, &Value::Null))
        && items(&quota["scopeSelector"]["matchExpressions"])
            .all(|it| matches(&it["scopeName"], it))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Returns the messages for three objects under one quota, of which nothing is used.
    fn messages(resource: &str, spec: Value, scopes: Value, hard: Value) -> Vec<String> {
        let quota = json!({"metadata": {"name": "q"}, "spec": scopes, "status": {"hard": hard}});
        let demand = Demand {
            resource: resource.to_owned(),
            object: &json!({"spec": spec}),
            count: 3,
            purpose: Purpose::Start,
            is_required: true,
        };
        let found = shortages(&json!({"items": [quota]}), &[demand]);
        found.into_iter().map(|it| it.obstacle.message).collect()
    }

    #[test]
    fn pods_use_the_peak_of_their_containers() {
        let cpu = |cpu: &str| json!({"resources": {"limits": {"cpu": cpu}}});
        let mut sidecar = cpu("100m");
        sidecar["restartPolicy"] = "Always".into();
        let spec =
            json!({"initContainers": [sidecar, cpu("1")], "containers": [cpu("200m"), cpu("0.3")]});
        let under = |hard| messages("pods", spec.clone(), json!({}), hard);
        assert_eq!(
            under(json!({"cpu": "3300m", "pods": "3", "secrets": "0"})),
            [""; 0]
        );
        assert_eq!(
            under(json!({"requests.cpu": "3"})),
            [
                "quota q is too small: requests.cpu is limited to 3 with 0 in use, and the fleet needs \
              3300m more; raise it to 3300m, or lower the targets"
            ]
        );
    }

    #[test]
    fn scopes_select_pods() {
        let applies = |scopes| {
            let spec = json!({"priorityClassName": "low", "containers": [{}]});
            !messages("pods", spec, scopes, json!({"pods": "2"})).is_empty()
        };
        let class = |operator: &str, value: &str| {
            json!({"scopeSelector": {"matchExpressions": [
                {"scopeName": "PriorityClass", "operator": operator, "values": [value]}]}})
        };
        assert!(applies(json!({"scopes": ["BestEffort", "NotTerminating"]})));
        assert!(!applies(json!({"scopes": ["BestEffort", "Terminating"]})));
        assert!(applies(class("In", "low")) && applies(class("NotIn", "high")));
        assert!(!applies(class("In", "high")) && !applies(class("NotIn", "low")));
    }

    #[test]
    fn claims_count_toward_their_storage_class() {
        let spec =
            json!({"storageClassName": "fast", "resources": {"requests": {"storage": "1Gi"}}});
        let hard = json!({"fast.storageclass.storage.k8s.io/requests.storage": "2Gi",
            "slow.storageclass.storage.k8s.io/persistentvolumeclaims": "0"});
        let found = messages("persistentvolumeclaims", spec, json!({}), hard);
        assert!(
            matches!(&found[..], [one] if one.contains("raise it to 3Gi")),
            "{found:?}"
        );
    }
}
