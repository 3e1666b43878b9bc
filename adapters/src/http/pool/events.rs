//! The stream of JSON lines that informs a client about its hired executors.

use super::{Api, User};
use crate::{json as to_json, pool::Step, port::LogWish};
use evenkeel_core::{ExecutorId, output::Notice};
use futures::{
    FutureExt,
    future::{AbortHandle, ready},
    stream::{self, BoxStream, Stream, StreamExt},
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, time::Duration};
use tokio::{
    sync::{mpsc, oneshot},
    time::timeout,
};

/// How long a `lost` notice waits for the rest of the executor's output. A dead node never closes
/// the log stream.
const LOG_FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

type Lines = BoxStream<'static, Value>;

struct HireEvents {
    api: Api,
    user: Option<User>,
    /// The logs being followed, each with a handle to abort it and a receiver that resolves when it
    /// ends. `None` if the client did not request logs.
    logs: Option<BTreeMap<ExecutorId, (AbortHandle, oneshot::Receiver<()>)>>,
}

/// Converts the pool's steps into response lines. If `log` is set, also streams the executors'
/// output.
pub(super) fn lines(
    api: Api,
    user: Option<User>,
    log: bool,
    mut steps: mpsc::UnboundedReceiver<Step>,
) -> impl Stream<Item = Value> {
    let logs = log.then(BTreeMap::new);
    let mut events = HireEvents { api, user, logs };
    let steps = stream::poll_fn(move |context| steps.poll_recv(context));
    steps.flat_map_unordered(None, move |step| match step {
        Step::Start(_, executor) => events.hired("hired", executor, None),
        // Earlier output was already sent over the previous connection.
        Step::Kept(_, executor) => events.hired("kept", executor, Some(0)),
        Step::Tell(_, notice) => events.notice(&notice),
        Step::Report(_) | Step::Kill(..) | Step::Done(_) => stream::empty().boxed(),
    })
}

impl HireEvents {
    fn hired(&mut self, kind: &str, executor: ExecutorId, tail: Option<u64>) -> Lines {
        let receipt = self
            .user
            .as_ref()
            .map(|user| user.receipts.token_for(executor));
        let receipt = receipt.unwrap_or_else(|| executor.to_string());
        let line = json!({"notice": kind, "executor": executor.to_string(), "receipt": receipt});
        let line = stream::once(ready(line));
        let Some(logs) = &mut self.logs else {
            return line.boxed();
        };
        let handle = self.api.handle.clone();
        let log = async move { handle.log(executor, LogWish { follow: true, tail }).await };
        // If the log cannot be read, the `lost` notice still contains the last lines.
        let log = log.map(|log| log.unwrap_or_else(|_| stream::empty().boxed()));
        let (log, abort) = stream::abortable(log.flatten_stream());
        let (alive, ended) = oneshot::channel();
        logs.insert(executor, (abort, ended));
        let mut pending = Vec::new();
        let log = log.map(move |chunk| {
            let _ = &alive;
            pending.extend(chunk.unwrap_or_default());
            json!({"notice": "log", "executor": executor.to_string(), "text": take_complete_text(&mut pending)})
        });
        line.chain(log).boxed()
    }

    fn notice(&mut self, notice: &Notice) -> Lines {
        let log = match (notice, &mut self.logs) {
            (Notice::Lost { executor, .. }, Some(logs)) => logs.remove(executor),
            _ => None,
        };
        let mut line = to_json::notice(notice);
        line["at"] = self.api.handle.now().0.into();
        let line = async move {
            if let Some((abort, ended)) = log {
                let _ = timeout(LOG_FLUSH_TIMEOUT, ended).await;
                abort.abort();
            }
            line
        };
        stream::once(line).boxed()
    }
}

/// Removes and returns the text in `bytes`, leaving an incomplete trailing UTF-8 character for the
/// next chunk.
fn take_complete_text(bytes: &mut Vec<u8>) -> String {
    let last = bytes.utf8_chunks().last();
    let incomplete = bytes.split_off(bytes.len() - last.map_or(0, |last| last.invalid().len()));
    String::from_utf8_lossy(&std::mem::replace(bytes, incomplete)).into_owned()
}

#[cfg(test)]
mod tests {
    #[test]
    fn character_split_across_chunks_is_reassembled() {
        let mut bytes = b"\xffgr\xc3".to_vec();
        assert_eq!(super::take_complete_text(&mut bytes), "\u{fffd}gr");
        bytes.extend(b"\xbcn");
        assert_eq!(super::take_complete_text(&mut bytes), "ün");
    }
}
