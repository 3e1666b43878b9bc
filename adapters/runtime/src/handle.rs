//! The engine's interface to a running fleet: a handle for commands and queries, a stream of
//! events, and a future for completion.

use super::{
    clock::Clock,
    diagnostic::{Diagnostic, Warning},
    drop_guard::{DropGuard, Ownership},
    groups::desired::{DesiredState, GroupError},
    lease::numbers::Numbers,
    message::Message,
    pool_pods::PoolPods,
    published::Published,
    reporting::pending_reasons::PendingReasons,
};
use crate::Internals;
use evenkeel_core::{
    ActionId, ExecutorId, Group, ID_PART_MAX, Name, Status,
    input::{DesiredChange, EngineReport, KillReason, Shutdown},
    observed::{Input, Outcome},
    output::{Action, Cause, Notice},
};
use evenkeel_port::Cluster;
use futures_util::{
    FutureExt, Stream,
    future::{BoxFuture, Shared},
};
use serde::Deserialize;
use std::{
    collections::BTreeMap,
    fmt,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll},
    time::Duration,
};
use tokio::{
    sync::mpsc,
    task::{AbortHandle, JoinHandle},
};

/// A running fleet. Dropping it deletes the executors, unless they are
/// [meant to outlive the driver](crate::FleetBuilder::on_drop).
#[derive(Debug)]
pub struct Running {
    /// Changes targets, reports on executors, and reads the status.
    pub handle: Handle,
    /// The fleet's events. Every notice is delivered exactly once, in order.
    pub events: Events,
    end: Completion,
    task: AbortHandle,
}

/// A future for the fleet's result, which any number of tasks can await.
type Completion = Shared<BoxFuture<'static, Result<(), RunError>>>;

impl Running {
    pub(super) fn new(
        handle: Handle,
        events: Events,
        task: JoinHandle<Result<(), RunError>>,
    ) -> Self {
        let abort_handle = task.abort_handle();
        let end = task.map(|ended| {
            ended.unwrap_or_else(|error| Err(RunError::Panicked(panic_message(error))))
        });
        Self {
            handle,
            events,
            end: end.boxed().shared(),
            task: abort_handle,
        }
    }

    /// Cancels the fleet's task without a shutdown, so that a simulation can crash a driver.
    #[doc(hidden)]
    pub fn abort(&self) {
        self.task.abort();
    }

    /// Waits until the fleet has ended, after a [`Handle::shutdown`]. Cancellation-safe.
    ///
    /// After a crash, the shutdown first waits for the previous driver's lease to expire. If another
    /// driver is alive and holds the lease, its executors stay, and the fleet ends with the warning
    /// [`LeftToOtherDriver`](crate::Diagnostic::LeftToOtherDriver).
    ///
    /// # Errors
    /// Fails if the controller stopped for a reason other than a shutdown.
    pub async fn finished(&mut self) -> Result<(), RunError> {
        self.end.clone().await
    }

    /// Splits the fleet into its parts, so that one task can read events while another waits for
    /// completion. The future behaves like [`finished`](Self::finished).
    pub fn split(
        self,
    ) -> (
        Handle,
        Events,
        impl Future<Output = Result<(), RunError>> + Send + 'static,
    ) {
        (self.handle, self.events, self.end)
    }
}

fn panic_message(error: tokio::task::JoinError) -> String {
    if !error.is_panic() {
        return "the task was aborted".to_owned();
    }
    let payload = error.into_panic();
    let text = payload.downcast_ref::<&str>().map(ToString::to_string);
    text.or_else(|| payload.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "no message".to_owned())
}

/// An event emitted by a running fleet. `Display` gives one line for a log, whose wording may change.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Event {
    /// A notice for the engine, for example that an executor started or was lost.
    Notice(Notice),
    /// A write to the cluster is starting. Emitted only with
    /// [`FleetBuilder::emit_actions`](super::FleetBuilder::emit_actions).
    Action {
        /// The action's id, repeated in the matching [`Event::Answer`].
        id: ActionId,
        /// The write to perform.
        action: Action,
    },
    /// The result of a write to the cluster. Emitted only with
    /// [`FleetBuilder::emit_actions`](super::FleetBuilder::emit_actions).
    Answer {
        /// The id of the matching [`Event::Action`].
        id: ActionId,
        /// Whether the write took effect, as far as that is known.
        outcome: Outcome,
    },
    /// A diagnostic for the operator, for example that the connection to the cluster failed or
    /// recovered. To match on it, use [`Event::warning`] or [`Event::diagnostic`].
    Trouble(Warning),
}

impl Event {
    /// Returns the warning that this event carries, or `None` for any other event.
    #[must_use]
    pub fn warning(&self) -> Option<&Warning> {
        match self {
            Self::Trouble(warning) => Some(warning),
            _ => None,
        }
    }

    /// Returns the diagnostic of a [warning](Self::warning), or `None` for any other event.
    #[must_use]
    pub fn diagnostic(&self) -> Option<&Diagnostic> {
        self.warning()?.diagnostic()
    }
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Notice(notice) => notice.fmt(f),
            Self::Action { id, action } => write!(f, "action {}: {action}", id.0),
            Self::Answer { id, outcome } => {
                let problem = crate::status_lines::outcome_error(outcome);
                write!(
                    f,
                    "action {}: {}",
                    id.0,
                    problem.as_deref().unwrap_or("done")
                )
            }
            Self::Trouble(warning) => warning.fmt(f),
        }
    }
}

/// The fleet's events, in order: a `Stream` that ends when the fleet has ended.
#[derive(Debug)]
pub struct Events {
    pub(super) receiver: mpsc::UnboundedReceiver<Event>,
    pub(super) _ownership: Ownership,
}

impl Events {
    /// Waits for the next event. Returns `None` once the fleet has ended. Cancellation-safe.
    pub async fn recv(&mut self) -> Option<Event> {
        self.receiver.recv().await
    }

    /// Returns the next event if one is already queued, without waiting.
    pub fn try_recv(&mut self) -> Option<Event> {
        self.receiver.try_recv().ok()
    }
}

impl Stream for Events {
    type Item = Event;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Event>> {
        self.receiver.poll_recv(context)
    }
}

/// Why the controller of a fleet stopped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RunError {
    /// The controller or an adapter panicked, which is a bug. The executors keep running until
    /// the next driver adopts them, or they expire.
    #[error("evenkeel panicked (this is a bug): {0}")]
    Panicked(String),
    /// The cluster allows no [owner](crate::FleetBuilder::owner) that ends with this driver, so the
    /// fleet has not started. The message names the remedies.
    #[error("{0}")]
    NoOwner(String),
    /// The shutdown has reached the limit that the driver or the command has set.
    #[error("{0}")]
    Abandoned(&'static str),
}

/// The error returned when the fleet has already ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the fleet has ended")]
pub struct Closed;

/// Why a group can't be scaled.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ScaleError {
    /// The fleet has ended.
    #[error(transparent)]
    Closed(#[from] Closed),
    /// The group does not exist. Add it first, for example with [`Handle::update`].
    #[error("there is no group {0:?}")]
    NoSuchGroup(String),
    /// The target exceeds the number of available executor ids.
    #[error("target {0} is too large; it must be an integer from 0 to {ID_PART_MAX}")]
    TooLarge(u64),
}

/// Why a group can't be added.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AddError {
    /// The fleet has ended.
    #[error(transparent)]
    Closed(#[from] Closed),
    /// The group is invalid.
    #[error(transparent)]
    Group(#[from] GroupError),
}

/// The fleet ended before the awaited status was reached.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the fleet ended before reaching the awaited status")]
pub struct NotReached;

/// Default time that an executor reported as failed is given to exit by itself. A kubelet takes a
/// second or two to report an exit.
const DEFAULT_EXIT_WAIT: Duration = Duration::from_secs(5);

/// Why an executor is about to be lost (SPOT). This becomes the cause of the loss unless a more
/// specific one is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Reason))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Disruption {
    /// The pod is being preempted, or its spot instance is being reclaimed.
    Preempted,
    /// The pod is being evicted by its node or through the eviction API.
    Evicted,
    /// The pod's node is being shut down or removed.
    NodeLost,
}

impl From<Disruption> for Cause {
    fn from(disruption: Disruption) -> Self {
        match disruption {
            Disruption::Preempted => Self::Preempted,
            Disruption::Evicted => Self::Evicted,
            Disruption::NodeLost => Self::NodeLost,
        }
    }
}

/// Clones of a handle control the same fleet. They do not keep it running once its [`Running`] is
/// [dropped](crate::FleetBuilder::on_drop).
#[derive(Clone)]
pub struct Handle {
    pub(super) fleet: Name,
    pub(super) inputs: mpsc::UnboundedSender<Message>,
    pub(super) status: Published<Arc<Status>>,
    pub(super) cluster: Arc<dyn Cluster>,
    pub(super) clock: Clock,
    pub(super) pending_reasons: PendingReasons,
    pub(super) numbers: Numbers,
    pub(super) desired: Arc<Mutex<DesiredState>>,
    pub(super) pool_pods: Arc<Mutex<PoolPods>>,
    /// Shuts the fleet down with the last handle. `None` in the handle of the fleet's own task.
    pub(super) _alive: Option<Arc<DropGuard>>,
    pub(super) _ownership: Ownership,
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle")
            .field("status", &self.status.get())
            .finish_non_exhaustive()
    }
}

/// # What every engine needs
impl Handle {
    /// Sets the desired number of executors in a group.
    ///
    /// A lower target removes registered executors once they have been [idle](Self::idle) for 60
    /// seconds, or for [`scale_down_idle`](crate::FleetBuilder::scale_down_idle). To choose them
    /// yourself, use [`scale_and_release`](Self::scale_and_release).
    ///
    /// # Errors
    /// Fails if the fleet has ended, the group does not exist, or the target is too large.
    pub fn scale(&self, group: impl Into<Group>, target: u64) -> Result<(), ScaleError> {
        Internals(self).scale_with_removals(group.into(), Some(target), DesiredChange::default())
    }

    /// Reports that an executor has connected or reconnected to the engine. If the executor is
    /// already being deleted, the engine receives [`Notice::Refuse`].
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn registered(&self, executor: ExecutorId) -> Result<(), Closed> {
        self.send_input(Input::from(EngineReport::Registered(executor)))
    }

    /// Reports that an executor has work. Until it is reported as idle or drained, Evenkeel ends it
    /// only for a kill, a timeout that you have set, or the cluster's deadline.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn busy(&self, executor: ExecutorId) -> Result<(), Closed> {
        self.send_input(Input::from(EngineReport::Busy(executor)))
    }

    /// Reports that an executor has no work. When a scale-down removes idle executors, those with a
    /// higher `keep` are removed last.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn idle(&self, executor: ExecutorId, keep: i32) -> Result<(), Closed> {
        self.send_input(Input::from(EngineReport::Idle { executor, keep }))
    }

    /// Reports that an executor has finished its work after [`Notice::Drain`] and can be deleted.
    /// Call this immediately for an executor that has no work or is not connected; otherwise it is
    /// deleted only after 5 minutes, and never while it is [busy](Self::busy).
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn drained(&self, executor: ExecutorId) -> Result<(), Closed> {
        self.send_input(Input::from(EngineReport::Drained(executor)))
    }

    /// Reports that the engine has lost an executor because its connection broke or it hangs.
    ///
    /// If the executor has exited or exits within 5 seconds, its exit determines the cause, such as
    /// `oom_killed`. If it reconnects within that time ([`registered`](Self::registered)), it is
    /// kept. Otherwise it is killed and reported lost as `unhealthy` with `reason`, which counts as
    /// a failure.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn failed(&self, executor: ExecutorId, reason: impl Into<Name>) -> Result<(), Closed> {
        self.failed_within(executor, reason, DEFAULT_EXIT_WAIT)
    }

    /// Shuts the fleet down. `mode` determines what happens to its executors.
    ///
    /// # Errors
    /// The fleet has already ended.
    pub fn shutdown(&self, mode: Shutdown) -> Result<(), Closed> {
        self.update_with(|change| change.shutdown = Some(mode))
    }

    /// Submits a change that `edit` fills in.
    pub(super) fn update_with(&self, edit: impl FnOnce(&mut DesiredChange)) -> Result<(), Closed> {
        let mut change = DesiredChange::default();
        edit(&mut change);
        self.update(change)
    }

    /// Records `change` and sends it to the controller. The caller holds the lock, so changes are
    /// recorded and sent in the same order.
    pub(super) fn change(
        &self,
        desired: &mut DesiredState,
        change: DesiredChange,
    ) -> Result<(), Closed> {
        desired.apply(&change);
        self.send_input(Input::Desired(desired.rolls.apply_to_change(change)))
    }

    fn send_input(&self, input: Input) -> Result<(), Closed> {
        self.send(input.into())
    }

    pub(super) fn send(&self, message: Message) -> Result<(), Closed> {
        self.inputs.send(message).map_err(|_| Closed)
    }
}

/// Builds the `kill` map for executors whose deletion was explicitly requested.
pub fn kill_requests(
    executors: impl IntoIterator<Item = ExecutorId>,
) -> BTreeMap<ExecutorId, KillReason> {
    let executors = executors.into_iter();
    executors.map(|id| (id, KillReason::Asked)).collect()
}

// The documentation lists the groups of methods in the order of these declarations.
pub(super) mod wait;

mod removal;
mod reports;

mod executors;
mod lifecycle;
