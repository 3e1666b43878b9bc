//! Reads and rewrites the environment variables in a pod's manifest.

use evenkeel_core::operator::Origin;
use serde_json::{Value, json};

const URL: &str = "EVENKEEL_URL";
/// The variables with which a report names its pod, each with its source.
const ORIGIN: [(&str, &str); 3] = [
    ("EVENKEEL_POD_NAME", "metadata.name"),
    ("EVENKEEL_POD_NAMESPACE", "metadata.namespace"),
    ("EVENKEEL_POD_UID", "metadata.uid"),
];

fn find<'a>(pod: &'a Value, name: &str) -> Option<&'a Value> {
    let containers = pod["spec"]["containers"].as_array()?.iter();
    let mut variables = containers.filter_map(|it| it["env"].as_array()).flatten();
    variables.find(|variable| variable["name"] == name)
}

/// Returns the literal value of a variable in the first container that has it.
pub(super) fn value<'a>(pod: &'a Value, name: &str) -> Option<&'a str> {
    find(pod, name)?["value"].as_str()
}

/// Returns the name of the Secret from which that container reads the variable.
pub(super) fn secret<'a>(pod: &'a Value, name: &str) -> Option<&'a str> {
    find(pod, name)?["valueFrom"]["secretKeyRef"]["name"].as_str()
}

/// Replaces a variable in each container with those that `new` returns for the container's name and
/// the old value.
pub(super) fn replace(pod: &mut Value, name: &str, new: impl Fn(&str, &str) -> Vec<Value>) {
    for list in ["initContainers", "containers"] {
        let containers = pod["spec"].get_mut(list).and_then(Value::as_array_mut);
        for container in containers.into_iter().flatten() {
            let container_name = container["name"].as_str().unwrap_or_default().to_owned();
            if let Some(variables) = container.get_mut("env").and_then(Value::as_array_mut)
                && let Some(at) = variables.iter().position(|it| it["name"] == name)
            {
                let old = variables[at]["value"].as_str().unwrap_or_default();
                let new = new(&container_name, old);
                variables.splice(at..=at, new);
            }
        }
    }
}

/// Makes each container's URL name the container and its pod, so that reports show where they come
/// from. The kubelet fills in the pod's name, namespace and UID, which differ in a copy of the pod.
pub(super) fn add_origin_to_urls(pod: &mut Value) {
    let origin = ORIGIN.map(|(name, _)| format!("$({name})")).join("_");
    replace(pod, URL, |container, url| {
        let sources = ORIGIN.map(
            |(name, path)| json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": path}}}),
        );
        let url = format!("{url}/pods/{origin}/containers/{container}");
        (sources
            .into_iter()
            .chain([json!({"name": URL, "value": url})]))
        .collect()
    });
}

/// Parses the part of such a URL that names the pod. A webhook that reorders variables can keep the
/// kubelet from filling them in.
pub(super) fn parse_origin(text: &str) -> Origin<'_> {
    let mut rest = text;
    let [name, namespace, uid] = ORIGIN.map(|(variable, _)| {
        let unfilled = rest
            .strip_prefix("$(")
            .and_then(|it| it.strip_prefix(variable)?.strip_prefix(')'));
        let (value, next) = match unfilled {
            Some(next) => ("", next.trim_start_matches('_')),
            None => rest.split_once('_').unwrap_or((rest, "")),
        };
        rest = next;
        Some(value).filter(|it| !it.is_empty())
    });
    Origin {
        name,
        namespace,
        uid,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn origin_omits_what_is_missing_or_was_not_filled_in() {
        for (text, expected) in [
            ("p_shop_u", [Some("p"), Some("shop"), Some("u")]),
            ("p", [Some("p"), None, None]),
            ("$(EVENKEEL_POD_NAME)", [None; 3]),
            (
                "p_$(EVENKEEL_POD_NAMESPACE)_u",
                [Some("p"), None, Some("u")],
            ),
        ] {
            let origin = parse_origin(text);
            assert_eq!(
                [origin.name, origin.namespace, origin.uid],
                expected,
                "{text}"
            );
        }
    }
}
