//! The cluster's explanations of pending executors, as the status and the diagnostics report them.

use evenkeel_core::{Group, plan::Unmet};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt};

/// A reason why executors are pending or failed to start, with the number of executors it affects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = SaidView))]
pub struct ReasonSummary {
    /// Number of executors affected, or 0 if the reason applies to the whole group.
    pub executors: u64,
    /// Whether the executors failed before they started running.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(required))]
    pub failed: bool,
    /// The cluster's message, at most 240 characters long.
    pub says: String,
}

impl fmt::Display for ReasonSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.executors, self.failed) {
            (0, _) => f.write_str(&self.says),
            (count, true) => write!(f, "{count} failed to start: {}", self.says),
            (count, false) => write!(f, "{count}: {}", self.says),
        }
    }
}

/// Detailed reasons for each group, keyed by the [`Unmet`] category that they explain.
pub type Reasons = BTreeMap<Group, BTreeMap<Unmet, Vec<ReasonSummary>>>;
