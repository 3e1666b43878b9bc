//! Commands and queries for a fleet's task. They share one channel, so they are handled in order.

use crate::{error::Closed, record::buffer::Flight};
use evenkeel_core::{
    Config, Group, Snapshot, Status,
    config::GroupConfig,
    fleet::Event,
    observed::Input,
    verdict::{Fact, Request, Verdicts},
};
use std::sync::Arc;
use tokio::sync::{mpsc, oneshot};

#[allow(
    clippy::large_enum_variant,
    reason = "nearly all messages are inputs, and they are short-lived"
)]
pub(crate) enum Message {
    /// An event for the state machine.
    Event(Event),
    /// The engine has dropped the fleet. Shut down, unless a shutdown has begun.
    Dropped,
    /// The engine has dropped its last handle, so it can make no more reports.
    LastHandleDropped,
    /// Sets a group's config. A desired-state change follows.
    GroupConfig(Group, Box<GroupConfig>),
    /// Sets the fleet's config. An input follows.
    Config(Box<Config>),
    /// A watch was opened successfully.
    WatchOpened,
    /// The sender is dropped once the current targets and orders are saved, or cannot be.
    FlushTargets(oneshot::Sender<()>),
    /// Requests the controller's snapshot.
    Snapshot(oneshot::Sender<Snapshot>),
    /// Requests the controller's snapshot together with the matching status and verdicts.
    SnapshotAndStatus(oneshot::Sender<(Snapshot, Arc<Status>, Verdicts)>),
    /// Asks what a request would do, or why it can have no effect.
    Effect(Request, oneshot::Sender<Result<String, String>>),
    /// Sets or clears a front end's problem of this name.
    Problem(&'static str, Option<Fact>),
    /// Requests the in-memory flight record.
    Flight(oneshot::Sender<Option<Flight>>),
}

impl From<Input> for Message {
    fn from(input: Input) -> Self {
        Self::Event(input.into())
    }
}

/// Sends a query to the fleet's task and waits for the reply.
pub(crate) async fn query<T>(
    task: &mpsc::UnboundedSender<Message>,
    make_message: impl FnOnce(oneshot::Sender<T>) -> Message,
) -> Result<T, Closed> {
    let (reply_tx, reply_rx) = oneshot::channel();
    task.send(make_message(reply_tx)).map_err(|_| Closed)?;
    reply_rx.await.map_err(|_| Closed)
}
