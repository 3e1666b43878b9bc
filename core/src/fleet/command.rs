//! The outputs of a [`FleetController`](super::FleetController).

use super::owner::port::{LifetimeError, OwnerReference, Request};
use crate::{
    input::{Failure, Shutdown},
    observed::{Input, Outcome, Refusal},
    output::{Action, Output, Why},
    types::{ActionId, ExecutorId, Revision, Span, Time, Uid},
};
use serde::Serialize;
use std::{collections::VecDeque, ops::RangeInclusive};

/// Matches a request with its result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct CommandId(u64);

/// Something for the runtime to do.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum Command {
    /// An output of the [`Controller`](crate::Controller), other than [`Output::Execute`].
    Output(Output),
    /// Send one request, unless the controller stops acting first. Its result is
    /// [`Event::Written`](super::Event::Written).
    Write(CommandId, Write),
    /// Send one request, unless the lease is lost first. Its result is
    /// [`Event::Owner`](super::Event::Owner).
    Owner(CommandId, Request),
    /// Give new pods and claims this owner.
    SetOwner(Option<OwnerReference>),
    /// Restrict new pods wherever their templates allow it (FAIL-3).
    RestrictPods,
    /// Apply the targets that were found in the Lease, and then send
    /// [`Event::TargetsRestored`](super::Event::TargetsRestored).
    RestoreTargets,
    /// Replace the targets that were found in the Lease with the engine's.
    DiscardTargets,
    /// Request this shutdown on behalf of the engine.
    ShutDown(Shutdown),
    /// Warn the user.
    Warn(Warning),
    /// End the fleet, because the cluster allows no owner, for this reason.
    Fail(LifetimeError),
    /// End the fleet, although its shutdown has not finished.
    Abandon(Abandoned),
}

/// Why a shutdown was abandoned.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Abandoned {
    /// The controller has never held the lease, and cannot reach the cluster.
    NeverLed,
    /// The controller cannot find out which executors exist.
    NeverListed,
    /// The shutdown has reached its limit.
    TimedOut,
}

/// A request that changes a pod, a claim or a Secret.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum Write {
    /// Executes an action of the [`Controller`](crate::Controller).
    Action(ActionWrite),
    /// Creates a Secret. Without owners, the request is a dry run.
    Secret(SecretId, Vec<(ExecutorId, Uid)>),
    /// Sets whether cluster autoscalers may remove an executor's node (SPOT).
    Annotate {
        /// The executor.
        executor: ExecutorId,
        /// The UID of its pod.
        uid: Uid,
        /// Whether the node must stay.
        is_protected: bool,
    },
    /// Deletes a pod whose owner is gone, as the garbage collector is about to (LIVE-3). This is the
    /// only write that needs just the lease, and not a controller that acts.
    Collect {
        /// The pod's executor.
        executor: ExecutorId,
        /// The pod's UID.
        uid: Uid,
        /// The revision at which the pod had that owner.
        revision: Revision,
    },
}

/// One attempt at an action.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ActionWrite {
    /// The action's id.
    pub id: ActionId,
    /// The request must not be sent after this time.
    pub not_after: Time,
    /// The action.
    pub action: Action,
    /// The rule that decided it.
    pub why: Why,
    /// Whether the new pod replaces one that failed on an avoided node (GROW-7).
    pub is_replacement: bool,
    /// If present, the new pod must be restricted. If it cannot be, this is the outcome (FAIL-3).
    pub restrict_or: Option<Refusal>,
    /// If present, the Secret cannot be created. This is the outcome if the new pod refers to it.
    pub secret_refusal: Option<Refusal>,
}

impl ActionWrite {
    /// Returns whether the write is just what the controller has decided.
    #[must_use]
    pub fn is_unchanged(&self) -> bool {
        !self.is_replacement && self.restrict_or.is_none() && self.secret_refusal.is_none()
    }
}

/// Identifies the Secret that holds the credentials of a range of executors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct SecretId {
    /// The executors' incarnation.
    pub incarnation: u32,
    /// The Secret's position among those of the incarnation.
    pub index: u32,
}

impl SecretId {
    /// A kubelet reads the whole Secret, in which a token takes about 100 bytes.
    const EXECUTORS: u32 = 256;

    /// Returns the Secret of `executor`.
    #[must_use]
    pub const fn of(executor: ExecutorId) -> Self {
        Self {
            incarnation: executor.incarnation,
            index: executor.sequence / Self::EXECUTORS,
        }
    }

    /// Returns the sequence numbers of the Secret's executors.
    #[must_use]
    pub const fn sequences(self) -> RangeInclusive<u32> {
        let first = self.index * Self::EXECUTORS;
        first..=first + (Self::EXECUTORS - 1)
    }
}

/// A condition that the user should know of. Each is reported when it begins.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum Warning {
    /// The executors have no timer, so they outlive a driver that is killed.
    Detached(LifetimeError),
    /// The cluster allows no timer, so the driver's pod owns the executors.
    OwnedByPod(LifetimeError),
    /// The lifetime could not be set.
    LifetimeNotSet(LifetimeError),
    /// The cluster's own explanation of why the lifetime is not fully enforced.
    Lifetime {
        /// The explanation.
        message: String,
    },
    /// Some objects could not be moved away from this pod, and are deleted with it.
    StillOwnedBy(OwnerReference),
    /// The driver can neither extend the timer nor detach the executors from it.
    Expiring {
        /// The timer.
        timer: OwnerReference,
        /// The time until the executors are deleted, if it is known.
        within: Option<Span>,
        /// Why the latest request has failed, unless it has had no response.
        cause: Option<LifetimeError>,
    },
    /// The executors have their lifetime again, after one of the warnings above.
    LifetimeRestored,
    /// The timer is gone, and the cluster has deleted the executors with it.
    TimerGone {
        /// The timer.
        timer: OwnerReference,
        /// Whether its time had run out. Otherwise, someone has deleted it or the anchor.
        has_expired: bool,
    },
    /// The owner does not exist.
    OwnerMissing(OwnerReference),
    /// The owner has a new UID.
    OwnerRecreated(OwnerReference),
    /// The owner could not be added to objects that have none.
    OwnerNotSet(Failure),
    /// A Secret could not be created.
    SecretNotCreated(Outcome),
}

/// Collects the decisions of one step.
#[derive(Clone, Debug, Default)]
pub(super) struct Outbox {
    pub commands: VecDeque<Command>,
    /// The inputs that the controller has not handled yet.
    pub inputs: VecDeque<Input>,
    next_id: u64,
}

impl Outbox {
    pub fn push(&mut self, command: Command) {
        self.commands.push_back(command);
    }

    pub fn warn(&mut self, warning: Warning) {
        self.push(Command::Warn(warning));
    }

    pub fn write(&mut self, write: Write) -> CommandId {
        let id = self.new_id();
        self.push(Command::Write(id, write));
        id
    }

    pub fn request(&mut self, request: Request) -> CommandId {
        let id = self.new_id();
        self.push(Command::Owner(id, request));
        id
    }

    fn new_id(&mut self) -> CommandId {
        self.next_id += 1;
        CommandId(self.next_id)
    }
}
