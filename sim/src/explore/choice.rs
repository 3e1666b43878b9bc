//! What may happen next.

use evenkeel::core::ExecutorId;
use serde::{Deserialize, Serialize};

/// One thing that may happen next; those that are faults cost one of the budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Choice {
    /// An effect, by its process and number, reaches the API server.
    #[serde(rename = "land")]
    ApplyRequest(u32, u64),
    /// The answer to an effect reaches the controller.
    #[serde(rename = "answer")]
    DeliverResponse(u64),
    /// The listing under way is read.
    Read,
    /// The listing that was read reaches the controller.
    List,
    /// The next event of the watch reaches the controller.
    Event,
    /// An event that is late reaches the controller.
    LateEvent,
    /// A pod starts.
    Start(ExecutorId),
    /// A pod that is deleted ends, and is gone.
    #[serde(rename = "end")]
    FinishDeletion(ExecutorId),
    /// An executor registers with the engine, which says so.
    Register(ExecutorId),
    /// An executor has drained, and the engine says so.
    Drain(ExecutorId),
    /// The engine wants what it wants next.
    #[serde(rename = "wish")]
    NextTarget,
    /// Nothing is under way: time passes to when the controller wants to be woken.
    Wait,
    /// The process dies, and another one starts in its place.
    Crash,
    /// Fault: time passes to when the controller wants to be woken, though something is under way.
    Delay,
    /// Fault: an effect lands, and its answer is late.
    #[serde(rename = "land-slowly")]
    ApplyRequestSlowly(u32, u64),
    /// Fault: the listing under way is read, and is late.
    ReadSlowly,
    /// Fault: an effect's answer is lost before it lands: it may still, whenever it likes.
    Unclear(u32, u64),
    /// Fault: an effect is refused for the moment (429).
    Refuse(u32, u64),
    /// Fault: the listing fails.
    FailListing,
    /// Fault: the server closes the watch.
    Close,
    /// Fault: the watch ends, since its history is forgotten (410).
    Expire,
    /// Fault: the next event of the watch is lost for good; where events are shown at once, the one that comes next is.
    #[serde(rename = "lose")]
    DropEvent,
    /// Fault: that event is late: those of other pods overtake it.
    #[serde(rename = "hold")]
    DelayEvent,
    /// Fault: a pod's main container fails.
    Fail(ExecutorId),
    /// Fault: somebody else deletes a pod.
    #[serde(rename = "stranger")]
    ExternalDelete(ExecutorId),
    /// Fault: a pod has its node, and will never start there.
    #[serde(rename = "stick")]
    StuckPending(ExecutorId),
}

impl Choice {
    /// Whether it costs one of the budget of faults.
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

    /// Whether it may change a pod, and so lead to an event.
    pub(super) fn may_cause_event(self) -> bool {
        matches!(
            self,
            Self::ApplyRequest(..) | Self::Start(_) | Self::FinishDeletion(_)
        )
    }

    /// Whether it is on its way by itself, within moments: time does not pass before it, but for a fault.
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
