//! The transitions of the model.

use evenkeel::core::ExecutorId;
use serde::{Deserialize, Serialize};

/// A transition of the model. Each fault uses one unit of the fault budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Choice {
    /// A write request, identified by process and action ID, reaches the API server.
    #[serde(rename = "land")]
    ApplyRequest(u32, u64),
    /// The response to a write request reaches the controller.
    #[serde(rename = "answer")]
    DeliverResponse(u64),
    /// The server reads the pods for the pending list request.
    Read,
    /// The list response reaches the controller.
    List,
    /// The next watch event reaches the controller.
    Event,
    /// A delayed watch event reaches the controller.
    LateEvent,
    /// A pod starts.
    Start(ExecutorId),
    /// A terminating pod exits and is removed.
    #[serde(rename = "end")]
    FinishDeletion(ExecutorId),
    /// An executor registers with the engine, which reports this to the controller.
    Register(ExecutorId),
    /// An executor finishes draining, and the engine reports this to the controller.
    Drain(ExecutorId),
    /// The engine sets its next target.
    #[serde(rename = "wish")]
    NextTarget,
    /// With nothing in flight, time advances to the controller's next wake-up.
    Wait,
    /// The controller process crashes and a new one starts.
    Crash,
    /// Fault: time advances to the controller's next wake-up although messages are in flight.
    Delay,
    /// Fault: a write request is applied, but its response is delayed.
    #[serde(rename = "land-slowly")]
    ApplyRequestSlowly(u32, u64),
    /// Fault: the server reads the pods for the pending list, but the response is delayed.
    ReadSlowly,
    /// Fault: a write request times out before it is applied. It may still be applied at any later
    /// time.
    Unclear(u32, u64),
    /// Fault: a write request is throttled (429).
    Refuse(u32, u64),
    /// Fault: the list request fails.
    FailListing,
    /// Fault: the server closes the watch.
    Close,
    /// Fault: the watch expires because its history was compacted (410).
    Expire,
    /// Fault: the first queued watch event is dropped. If events are delivered immediately, the
    /// next one that occurs is dropped.
    #[serde(rename = "lose")]
    DropEvent,
    /// Fault: the next watch event is delayed, so events of other pods overtake it.
    #[serde(rename = "hold")]
    DelayEvent,
    /// Fault: a pod's main container fails.
    Fail(ExecutorId),
    /// Fault: another client deletes a pod.
    #[serde(rename = "stranger")]
    ExternalDelete(ExecutorId),
    /// Fault: a pod is scheduled on a node but never starts.
    #[serde(rename = "stick")]
    StuckPending(ExecutorId),
}

impl Choice {
    /// Returns whether the transition counts against the fault budget.
    #[must_use]
    pub fn is_fault(self) -> bool {
        matches!(
            self,
            Self::Delay
                | Self::ApplyRequestSlowly(..)
                | Self::ReadSlowly
                | Self::Unclear(..)
                | Self::Refuse(..)
                | Self::FailListing
                | Self::Close
                | Self::Expire
                | Self::DropEvent
                | Self::DelayEvent
                | Self::Fail(_)
                | Self::ExternalDelete(_)
                | Self::StuckPending(_)
        )
    }

    /// Returns whether the transition may change a pod and so cause a watch event.
    pub(super) fn may_cause_event(self) -> bool {
        matches!(
            self,
            Self::ApplyRequest(..) | Self::Start(_) | Self::FinishDeletion(_)
        )
    }

    /// Returns whether the transition happens promptly by itself. Time cannot advance before it,
    /// except as a fault.
    pub(super) fn is_immediate(self) -> bool {
        matches!(
            self,
            Self::ApplyRequest(..)
                | Self::DeliverResponse(_)
                | Self::Read
                | Self::List
                | Self::Event
                | Self::LateEvent
                | Self::Start(_)
                | Self::FinishDeletion(_)
                | Self::Register(_)
                | Self::Drain(_)
        )
    }
}
