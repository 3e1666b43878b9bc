//! The parts of a fleet that protect its executors with other objects than pods.

use super::FleetPlan;
use serde::{Deserialize, Serialize};

/// The protections of a test case. Without any, the fleet uses only pods, claims and its Lease.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Protections {
    /// Whether the fleet maintains its executors' owner, which expires unless the test case has an
    /// `owner` (LIVE-3).
    pub lifetime: bool,
    /// Where the driver runs.
    pub driver: DriverPlace,
    /// Whether pods need Secrets to start.
    pub secrets: bool,
    /// Whether busy pods are annotated for cluster autoscalers (SPOT).
    pub annotations: bool,
    /// Whether the templates have a restricted variant (FAIL-3).
    pub restriction: bool,
    /// Whether a driver abandons a shutdown that takes too long, and is then restarted (LIVE-4).
    pub shutdown_limit: bool,
    /// If present, the fleet is this Fleet, and each process is an operator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fleet: Option<FleetPlan>,
}

/// Where a driver runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DriverPlace {
    /// Outside the cluster.
    #[default]
    Outside,
    /// In a pod that can finish.
    Job,
    /// In a pod that restarts its containers.
    Deployment,
}
