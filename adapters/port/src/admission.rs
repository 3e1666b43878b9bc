//! The capability of a cluster that has permissions, quotas and policies to find out what these
//! allow a fleet.

use crate::Request;
use async_trait::async_trait;
use evenkeel_api::owner::Owner;
use evenkeel_core::Group;
use serde_json::Value;
use std::{fmt, sync::Arc, time::Duration};

/// Returns some of the pods that a fleet would create now, each from another template.
pub type Samples = Arc<dyn Fn() -> Vec<Value> + Send + Sync>;

/// A cluster that can refuse a fleet's requests.
#[async_trait]
pub trait Admission: Send + Sync {
    /// Tries each kind of request in `plan` without changing anything. The report names what is
    /// still unchecked after `timeout`.
    async fn check(&self, plan: &Plan, timeout: Duration) -> Report;
}

/// The requests that a fleet is going to make.
#[derive(Clone)]
pub struct Plan {
    /// One request of each kind, and a create for each distinct pod and claim.
    pub requests: Vec<Planned>,
    /// The pods from which other objects are derived.
    pub samples: Samples,
    /// How long the fleet waits for a response.
    pub request_timeout: Duration,
    /// How long it waits for a write of its Lease, or `None` if it acts without one.
    pub lease_timeout: Option<Duration>,
    /// Whether the executors end with their driver (LIVE-3).
    pub expires: bool,
    /// The owner that the user has chosen.
    pub owner: Option<Owner>,
    /// Whether the fleet starts only after it has read that owner.
    pub resolves_owner: bool,
}

/// A request that stands for all of its kind.
#[derive(Clone, Debug)]
pub struct Planned {
    /// The request.
    pub request: Request,
    /// The request that replaces it if the namespace admits only restricted pods (FAIL-3).
    pub restricted: Option<Request>,
    /// The groups that need the request, each with the number of executors that depend on it.
    pub groups: Vec<(Group, u64)>,
    /// The position of the pod's template among the groups' fallbacks.
    pub fallback: Option<usize>,
}

/// The result of a [check](Admission::check). `Display` lists the obstacles, followed by the Role.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The obstacles, beginning with those that block the fleet.
    pub obstacles: Vec<Obstacle>,
    /// The Role that allows all of the fleet's requests, as a YAML document.
    pub role: String,
}

/// A request that the cluster would refuse, or has a warning about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Obstacle {
    /// Whether the fleet cannot reach its targets.
    pub is_blocking: bool,
    /// The cause and the remedy, in one line.
    pub message: String,
}

impl Report {
    /// Returns whether the fleet cannot reach its targets.
    #[must_use]
    pub fn is_blocked(&self) -> bool {
        self.obstacles.iter().any(|obstacle| obstacle.is_blocking)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "a check of the cluster found these obstacles:")?;
        for obstacle in &self.obstacles {
            let level = if obstacle.is_blocking {
                "error"
            } else {
                "warning"
            };
            writeln!(f, "{level}: {}", obstacle.message)?;
        }
        f.write_str(self.role.trim_end())
    }
}
