//! Per-executor additions to a group's pod template.

use super::{
    avoid::exclude_nodes,
    grant::{apply_grant, set_main_env},
    protection::protect,
};
use evenkeel_api::labels;
use evenkeel_core::{
    ExecutorId, ExecutorState, Name, Snapshot, config::ResourceIncrease, input::Grant,
};
use serde_json::Value;

/// The additions to one executor's pod, from the controller's decisions and the fleet's config.
#[derive(Clone, Debug, Default)]
pub struct Extras {
    /// Raised memory and disk limits, after other executors ran out (MORE).
    pub grant: Grant,
    /// The main container's environment variables that go with the raised memory limit (MORE).
    pub memory_env: Vec<(String, String)>,
    /// The config that caps the raised disk limits.
    pub more_disk: Option<ResourceIncrease>,
    /// The nodes to exclude (GROW-7).
    pub avoid: Vec<Name>,
    /// Whether the pod is created with the annotations that protect it from autoscalers (SPOT).
    pub protect_from_autoscalers: bool,
    /// Whether the kubelet restarts the pod's containers (SERVICE).
    pub restart_containers: bool,
    /// The executor's number, if one was assigned.
    pub number: Option<u32>,
    /// Additional environment variables.
    pub variables: Vec<(&'static str, String)>,
    /// The environment variables that come from a Secret, each with that Secret's name and key.
    pub secret_variables: Vec<(&'static str, Name, String)>,
}

impl Extras {
    /// Collects the controller's decisions for `executor` from the snapshot.
    pub fn from_snapshot(
        snapshot: &Snapshot,
        executor: ExecutorId,
        more_disk: Option<ResourceIncrease>,
    ) -> Self {
        let state = snapshot.executor(executor);
        let excluded = snapshot.excluded_nodes();
        Self {
            grant: state.map_or(Grant::default(), |state| state.grant()),
            memory_env: (state.iter().flat_map(ExecutorState::memory_env))
                .map(|(name, value)| (name.clone(), value.clone()))
                .collect(),
            more_disk,
            avoid: excluded.map(|(node, _)| node.clone()).collect(),
            ..Self::default()
        }
    }

    /// Applies the additions to a pod, except for the number and the variables.
    pub(super) fn apply_to(&self, pod: &mut Value) {
        apply_grant(pod, self.grant, self.more_disk);
        set_main_env(pod, &self.memory_env);
        exclude_nodes(pod, &self.avoid);
        if self.protect_from_autoscalers {
            protect(pod);
        }
        // This is not part of the template, so that the template's hash does not depend on it.
        if self.restart_containers {
            pod["spec"]["restartPolicy"] = "Always".into();
            pod["metadata"]["annotations"][labels::RESTARTS] = "true".into();
        }
    }
}
