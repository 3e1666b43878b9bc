//! What judges see: everything that truly happens, and everything that goes into and comes out of the controllers.

use evenkeel::api::pod::Metadata;
use evenkeel::core::{
    ActionId, ExecutorId, Input, Output, Time,
    input::{Outcome, PodView},
    output::{Action, Why},
};

/// One thing that happened. The [`GroundTruth`](super::GroundTruth) that comes beside it is as it was right before.
#[derive(Debug)]
pub enum Fact<'a> {
    /// A controller's process was started. Each has a number of its own, from 1.
    ProcessStarted {
        /// Which.
        process: u32,
    },
    /// It died.
    ProcessDied {
        /// Which.
        process: u32,
    },
    /// A controller is given an input.
    Input {
        /// Which.
        process: u32,
        /// By its own clock.
        at: Time,
        /// What it is given.
        input: &'a Input,
        /// It had asked to be woken by now: what it does may be for time alone.
        wake_due: bool,
    },
    /// A controller put something out, on the input that it was given last.
    Output {
        /// Which.
        process: u32,
        /// By its own clock.
        at: Time,
        /// What.
        output: &'a Output,
    },
    /// It has put out all that it had to say on that input.
    InputHandled {
        /// Which.
        process: u32,
        /// How it stands.
        controller: &'a evenkeel::core::Controller,
    },
    /// Its shell begins an effect: the request leaves.
    RequestSent {
        /// Whose.
        process: u32,
        /// By its own clock.
        at: Time,
        /// Its number.
        action: ActionId,
    },
    /// A request has reached the API server; whether anybody hears of the outcome is another matter.
    RequestArrived {
        /// Whose it was; it may be dead.
        process: u32,
        /// What was asked.
        action: &'a Action,
        /// The rule behind it.
        rule: Why,
        /// What truly came of it.
        outcome: &'a Outcome,
        /// Its sender had given up on it, or it is a copy of one that landed before.
        late: bool,
    },
    /// An object was made for us: what it carries.
    ObjectCreated {
        /// What was asked.
        action: &'a Action,
        /// The object's metadata.
        metadata: &'a Metadata,
        /// The UID of the only owner that it is to have; None: none.
        owner: Option<&'a str>,
    },
    /// A pod changed, in truth.
    PodChanged {
        /// Its id, where its name or label gives one.
        executor: Option<ExecutorId>,
        /// As it is now; where it is gone, as it was last.
        view: &'a PodView,
        /// It is gone.
        gone: bool,
    },
    /// Faults are over, and all is made well.
    Healed,
}

/// The kinds of facts, to say which ones matter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "named as the facts")]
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
    /// How many there are.
    pub const COUNT: usize = 10;
}

impl Fact<'_> {
    /// Its kind.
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
