//! What a fleet's task is told and asked, in one order.

use crate::shell::{Closed, Flight};
use evenkeel_core::{
    Config, ExecutorId, Group, Input, Name, Snapshot, Status, config::GroupConfig,
};
use std::{sync::Arc, time::Duration};
use tokio::sync::{mpsc, oneshot};

#[allow(
    clippy::large_enum_variant,
    reason = "nearly all are inputs, and none is kept for long"
)]
pub(in crate::shell) enum Message {
    /// For the controller.
    Input(Input),
    /// The engine has lost this one, and gives it up after that time.
    Lost {
        executor: ExecutorId,
        reason: Name,
        within: Duration,
    },
    /// A group has these knobs from now on; a wish follows.
    GroupConfig(Group, Box<GroupConfig>),
    /// The fleet has these knobs from now on; an input follows.
    Config(Box<Config>),
    /// A watch is open.
    WatchOpened,
    /// What does the controller know?
    Snapshot(oneshot::Sender<Snapshot>),
    /// The same, with the status that goes with it.
    SnapshotAndStatus(oneshot::Sender<(Snapshot, Arc<Status>)>),
    /// What was recorded?
    Flight(oneshot::Sender<Option<Flight>>),
}

impl From<Input> for Message {
    fn from(input: Input) -> Self {
        Self::Input(input)
    }
}

/// Asks the fleet's task for something.
pub(in crate::shell) async fn query<T>(
    task: &mpsc::UnboundedSender<Message>,
    make_message: impl FnOnce(oneshot::Sender<T>) -> Message,
) -> Result<T, Closed> {
    let (reply_tx, reply_rx) = oneshot::channel();
    task.send(make_message(reply_tx)).map_err(|_| Closed)?;
    reply_rx.await.map_err(|_| Closed)
}
