//! Where a pod may go by its own spec: scheduling gates, node selector and node affinity.

use serde_json::Value;
use std::sync::Arc;

const HOSTNAME: &str = "kubernetes.io/hostname";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

/// What a pod's spec says of it. Of a node's labels there is only that of its name.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Placement {
    pub gated: bool,
    node_selector: Value,
    node_selector_terms: Value,
}

/// The entries of a list that may not be there.
fn entries(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Whether a requirement of an affinity holds, where what it is about has that value.
fn is_satisfied(requirement: &Value, value: Option<&str>) -> bool {
    let is_listed =
        || value.is_some_and(|value| entries(&requirement["values"]).any(|entry| entry == value));
    match requirement["operator"].as_str() {
        Some("In") => is_listed(),
        Some("NotIn") => !is_listed(),
        Some("Exists") => value.is_some(),
        Some("DoesNotExist") => value.is_none(),
        // Names are no numbers.
        _ => false,
    }
}

impl Placement {
    /// That of a pod's manifest; None where it may go anywhere, and at once.
    pub fn of(manifest: &Value) -> Option<Arc<Self>> {
        let spec = &manifest["spec"];
        let affinity = &spec["affinity"]["nodeAffinity"][REQUIRED];
        let placement = Self {
            gated: entries(&spec["schedulingGates"]).next().is_some(),
            node_selector: spec["nodeSelector"].clone(),
            node_selector_terms: affinity["nodeSelectorTerms"].clone(),
        };
        (placement != Self::default()).then(|| Arc::new(placement))
    }

    /// Whether the pod may be on that node.
    pub fn allows_node(&self, node: &str) -> bool {
        let label = |key: &str| (key == HOSTNAME).then_some(node);
        let selector = self.node_selector.as_object();
        let mut selector = selector.into_iter().flatten();
        let fits = |term: &Value| {
            let value =
                |requirement: &Value, key: &str| (requirement["key"] == key).then_some(node);
            let labels = entries(&term["matchExpressions"])
                .map(|requirement| is_satisfied(requirement, value(requirement, HOSTNAME)));
            let fields = entries(&term["matchFields"])
                .map(|requirement| is_satisfied(requirement, value(requirement, "metadata.name")));
            let mut results = labels.chain(fields).peekable();
            // A term without requirements is no node's.
            results.peek().is_some() && results.all(|satisfied| satisfied)
        };
        selector.all(|(key, value)| label(key).is_some_and(|label| value == label))
            && (self.node_selector_terms.is_null() || entries(&self.node_selector_terms).any(fits))
    }
}
