//! What a process writes, as a stream: what is there, and on demand what comes until it ends.

use super::{log_reader::LogReader, node::Node};
use crate::port::{LogError, LogText, LogWish};
use evenkeel_core::Name;
use futures::stream::{self, StreamExt};
use std::{io, sync::Arc, time::Duration};
use tokio::time::sleep;

/// How often it is looked for more.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

struct LogStream {
    node: Arc<Node>,
    pod: Name,
    reader: LogReader,
    /// How much is still to be told, where no more is wished for than was there: one that writes all the time has an end, too.
    remaining: Option<u64>,
    /// It may write more.
    is_following: bool,
}

/// What that pod's process writes.
pub(super) fn open(node: &Arc<Node>, pod: &str, options: LogWish) -> Result<LogText, LogError> {
    let reader = node.state_dir.logs.open_reader(pod, options.tail);
    let reader = reader.map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => LogError::Gone,
        _ => LogError::Failed(error.to_string()),
    })?;
    let state = LogStream {
        node: Arc::clone(node),
        pod: pod.into(),
        remaining: (!options.follow).then(|| reader.remaining()),
        reader,
        is_following: options.follow,
    };
    let text = stream::unfold(Some(state), |state| async move {
        let mut state = state?;
        match state.next().await {
            Ok(text) if text.is_empty() => None,
            Ok(text) => Some((Ok(text), Some(state))),
            Err(error) => Some((Err(error), None)),
        }
    });
    Ok(text.boxed())
}

impl LogStream {
    /// The next piece; empty at the end.
    async fn next(&mut self) -> io::Result<Vec<u8>> {
        loop {
            let mut text = self.node.state_dir.logs.read_next(&mut self.reader)?;
            if let Some(remaining) = &mut self.remaining {
                text.truncate(usize::try_from(*remaining).unwrap_or(usize::MAX));
                *remaining -= text.len() as u64;
            }
            if !text.is_empty() || !self.is_following {
                return Ok(text);
            }
            // What it wrote last is read after its end.
            self.is_following = self.node.is_running(&self.pod);
            if self.is_following {
                sleep(POLL_INTERVAL).await;
            }
        }
    }
}
