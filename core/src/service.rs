//! SERVICE: the config of self-reporting workers that are kept like the pods of a Deployment.

use crate::types::Span;
use serde::{Deserialize, Serialize};

/// The reason in the evidence of a worker that was deleted because its drain has timed out.
pub const BUSY_TIMEOUT: &str = "BusyTimeout";

/// A number of workers, either fixed or relative to the group's target.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Amount {
    /// This many workers.
    Count(u32),
    /// This percentage of the target.
    Percent(u32),
}

impl Amount {
    fn hundredths(self, target: u64) -> u64 {
        match self {
            Self::Count(count) => u64::from(count) * 100,
            Self::Percent(percent) => target.saturating_mul(percent.into()),
        }
    }
}

/// The config of a service. Start from [`Default`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Service {
    /// How far a rollout may exceed the target, not counting draining workers.
    pub max_surge: Amount,
    /// How far a rollout may take the available workers below the target.
    pub max_unavailable: Amount,
    /// While rollouts and moves are draining this many workers, they choose no further busy one.
    pub max_draining: Amount,
    /// How long a pod must have been Ready to be available.
    pub min_ready: Span,
    /// Whether new workers must report to be available, once any worker has reported.
    pub wait_for_reports: bool,
    /// Whether new pods restart their containers. The runtime sets their restart policy.
    pub restart_containers: bool,
    /// The hash of the last template that worked. Until a rollout has finished, it replaces the
    /// lost workers that the rollout still relies on.
    pub previous_template: Option<u64>,
    /// Whether a rollout stands still. The group still follows its target.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,
}

impl Default for Service {
    fn default() -> Self {
        Self {
            max_surge: Amount::Percent(25),
            max_unavailable: Amount::Count(0),
            max_draining: Amount::Percent(200),
            min_ready: Span(0),
            wait_for_reports: true,
            restart_containers: true,
            previous_template: None,
            paused: false,
        }
    }
}

impl Service {
    /// Returns `max_surge` for this target, rounded up.
    #[must_use]
    pub fn surge(&self, target: u64) -> u64 {
        self.max_surge.hundredths(target).div_ceil(100)
    }

    /// Returns `max_unavailable` for this target, rounded down. It is at least 1 without a surge,
    /// because the rollout could not begin otherwise.
    #[must_use]
    pub fn unavailable(&self, target: u64) -> u64 {
        let unavailable = self.max_unavailable.hundredths(target) / 100;
        unavailable.max(u64::from(self.surge(target) == 0))
    }

    /// Returns `max_draining` for this target, rounded up. It is at least 1.
    #[must_use]
    pub fn draining(&self, target: u64) -> u64 {
        self.max_draining.hundredths(target).div_ceil(100).max(1)
    }
}
