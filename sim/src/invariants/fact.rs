//! The facts that invariants check: every change in the cluster, and every input and output of the
//! controllers.

use evenkeel::api::pod::Metadata;
use evenkeel::core::{
    ActionId, ExecutorId, Output, Time,
    observed::{Input, Outcome, PodView},
    output::{Action, Why},
};

/// An event in the simulation. The [`GroundTruth`](super::GroundTruth) that is passed with it does
/// not include it yet.
#[derive(Debug)]
pub enum Fact<'a> {
    /// A controller process started. Processes are numbered from 1.
    ProcessStarted {
        /// Number of the process.
        process: u32,
    },
    /// A controller process died.
    ProcessDied {
        /// Number of the process.
        process: u32,
    },
    /// A controller is about to handle an input.
    Input {
        /// Number of the process.
        process: u32,
        /// Time on the process's local clock.
        at: Time,
        /// The input to be handled.
        input: &'a Input,
        /// Whether the controller's wake-up time has passed, so that its outputs may be caused by a
        /// timer and not by the input.
        wake_due: bool,
    },
    /// A controller produced an output in response to its most recent input.
    Output {
        /// Number of the process.
        process: u32,
        /// Time on the process's local clock.
        at: Time,
        /// The output that was produced.
        output: &'a Output,
    },
    /// A controller has produced all outputs for its most recent input.
    InputHandled {
        /// Number of the process.
        process: u32,
        /// State of the controller after the input.
        controller: &'a evenkeel::core::Controller,
    },
    /// The runtime sends the API request for an action.
    RequestSent {
        /// Number of the sending process.
        process: u32,
        /// Time on the process's local clock.
        at: Time,
        /// Id of the action.
        action: ActionId,
    },
    /// A request reached the API server. The sender does not necessarily receive the response.
    RequestArrived {
        /// Number of the sending process, which may have died since.
        process: u32,
        /// The requested action.
        action: &'a Action,
        /// The rule that caused the action.
        rule: Why,
        /// The actual outcome on the API server.
        outcome: &'a Outcome,
        /// Whether the sender had already timed out, or the request is a duplicate of an earlier
        /// one.
        late: bool,
    },
    /// The API server created an object for a controller.
    ObjectCreated {
        /// The action that requested the object.
        action: &'a Action,
        /// The object's metadata.
        metadata: &'a Metadata,
        /// UID of the object's only expected owner, or `None` if it should have no owner.
        owner: Option<&'a str>,
    },
    /// A pod changed in the cluster, regardless of whether a controller has observed the change.
    PodChanged {
        /// The executor id, if the pod's name or label contains one.
        executor: Option<ExecutorId>,
        /// Current state of the pod, or its last state if it was removed.
        view: &'a PodView,
        /// Whether the pod was removed.
        gone: bool,
    },
    /// Fault injection has ended, and all faults are healed.
    Healed,
}

/// The variants of [`Fact`] without their data. Invariants use them to subscribe to facts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(
    missing_docs,
    reason = "each variant is documented by the matching `Fact`"
)]
#[repr(u8)]
pub enum FactKind {
    ProcessStarted,
    ProcessDied,
    Input,
    Output,
    InputHandled,
    RequestSent,
    RequestArrived,
    ObjectCreated,
    PodChanged,
    Healed,
}

impl FactKind {
    /// Number of variants.
    pub const COUNT: usize = 10;
}

impl Fact<'_> {
    /// Returns the kind of this fact.
    #[must_use]
    pub fn kind(&self) -> FactKind {
        match self {
            Self::ProcessStarted { .. } => FactKind::ProcessStarted,
            Self::ProcessDied { .. } => FactKind::ProcessDied,
            Self::Input { .. } => FactKind::Input,
            Self::Output { .. } => FactKind::Output,
            Self::InputHandled { .. } => FactKind::InputHandled,
            Self::RequestSent { .. } => FactKind::RequestSent,
            Self::RequestArrived { .. } => FactKind::RequestArrived,
            Self::ObjectCreated { .. } => FactKind::ObjectCreated,
            Self::PodChanged { .. } => FactKind::PodChanged,
            Self::Healed => FactKind::Healed,
        }
    }
}
