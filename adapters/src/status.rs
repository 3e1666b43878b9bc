//! The fleet status as one serializable value, sent by the control API and read by commands and
//! programs.
//!
//! ```
//! # fn read(answer: &str) -> Result<(), serde_json::Error> {
//! // The response of `GET /v1/fleet`.
//! let fleet: evenkeel::status::FleetStatus = serde_json::from_str(answer)?;
//! for (name, group) in &fleet.groups {
//!     println!("{name}: {} of {}", group.current, group.desired);
//! }
//! # Ok(())
//! # }
//! ```

pub use evenkeel_runtime::pool::{PoolGroupStats, PoolStats, PoolUserStats};
pub use evenkeel_runtime::status::{
    Blocked, BlockedReason, FailingOperation, FallbackView, FleetStatus, GroupView, PoolWait,
    ProblemView, ReasonView, SpentView, UnmetView,
};
pub use evenkeel_runtime::verdict::{ConditionView, FailureView, VerdictView, WaitKind};
