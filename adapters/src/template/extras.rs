//! What one executor's pod has that its group's template doesn't say.

use super::{avoid::exclude_nodes, grant::apply_grant, manifest::add_variables};
use evenkeel_core::{ExecutorId, Name, Snapshot, config::More, input::Grant};
use serde_json::Value;

/// The marks by which the Cluster Autoscaler and Karpenter leave a pod's node alone.
pub(crate) const AUTOSCALER_ANNOTATIONS: [(&str, &str); 2] = [
    ("cluster-autoscaler.kubernetes.io/safe-to-evict", "false"),
    ("karpenter.sh/do-not-disrupt", "true"),
];

/// What the controller has decided for one executor, and what its fleet gives it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Extras {
    /// More memory and disk, after others ran out of it (MORE).
    pub grant: Grant,
    /// How much disk that may be.
    pub more_disk: Option<More>,
    /// The nodes that it is not to go to (GROW-7).
    pub avoid: Vec<Name>,
    /// Whether it begins with the marks for autoscalers (SPOT).
    pub protect_from_autoscalers: bool,
    /// Its number, where it has one, and others: variables of its environment.
    pub variables: Vec<(&'static str, String)>,
}

impl Extras {
    /// What the controller has decided for that executor.
    pub fn from_snapshot(
        snapshot: &Snapshot,
        executor: ExecutorId,
        more_disk: Option<More>,
    ) -> Self {
        let state = snapshot.executor(executor);
        let excluded = snapshot.nodes_left_out();
        Self {
            grant: state.map_or(Grant::default(), |state| state.grant()),
            more_disk,
            avoid: excluded.map(|(node, _)| node.clone()).collect(),
            ..Self::default()
        }
    }

    /// Writes it into a pod.
    pub(super) fn apply_to(&self, pod: &mut Value) {
        let variables = self.variables.iter();
        let variables: Vec<_> = variables.map(|(name, value)| (*name, &**value)).collect();
        add_variables(pod, &variables);
        apply_grant(pod, self.grant, self.more_disk);
        exclude_nodes(pod, &self.avoid);
        let annotations = &mut pod["metadata"]["annotations"];
        for (key, value) in AUTOSCALER_ANNOTATIONS
            .into_iter()
            .filter(|_| self.protect_from_autoscalers)
        {
            if annotations[key].is_null() {
                annotations[key] = value.into();
            }
        }
    }
}
