//! The stream of JSON lines that informs a client about its request and its executors.

use super::{
    Api, User, messages,
    output::{Cursor, OutputReader, Piece},
};
use base64::{Engine, prelude::BASE64_STANDARD};
use evenkeel_core::{
    ExecutorId,
    input::Shutdown,
    output::{Cause, Notice},
};
use evenkeel_port::util::host::process_space;
use evenkeel_runtime::{
    Internals, json as to_json,
    pool::{EndReason, HireId, Step},
};
use futures::{
    FutureExt,
    future::AbortHandle,
    stream::{self, BoxStream, SelectAll, Stream, StreamExt},
};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use tokio::sync::{mpsc, oneshot};

/// What a client has asked to be sent.
pub(super) struct Subscription {
    pub user: Option<User>,
    /// Whether executors may get the client's directory and variables.
    pub accepts_caller: bool,
    /// Whether the request has an id, so that its client understands all notices.
    pub is_resumable: bool,
    /// Whether to send the executors' output.
    pub log: bool,
    /// How much of each kept executor's output the client already has.
    pub cursors: BTreeMap<ExecutorId, Cursor>,
}

struct HireEvents {
    api: Api,
    hire: HireId,
    subscription: Subscription,
    steps: mpsc::UnboundedReceiver<Step>,
    /// For each executor whose output is sent, that output and then its `lost` notice.
    outputs: SelectAll<BoxStream<'static, Value>>,
    /// For the executors in `outputs` that have not ended: a handle to abort the stream, and the
    /// sender of its `lost` notice.
    running: BTreeMap<ExecutorId, (AbortHandle, oneshot::Sender<Value>)>,
    is_done: bool,
}

/// Converts the pool's steps into response lines.
pub(super) fn lines(
    api: Api,
    hire: HireId,
    subscription: Subscription,
    steps: mpsc::UnboundedReceiver<Step>,
) -> impl Stream<Item = Value> {
    let events = HireEvents {
        api,
        hire,
        subscription,
        steps,
        outputs: SelectAll::new(),
        running: BTreeMap::new(),
        is_done: false,
    };
    stream::unfold(events, async |mut events| {
        let line = events.next().await?;
        if line["notice"] == "lost" {
            let hire = events.hire;
            events.api.pool.update(|pool| pool.end_was_read(hire));
        }
        Some((line, events))
    })
}

impl HireEvents {
    async fn next(&mut self) -> Option<Value> {
        loop {
            tokio::select! {
                biased;
                step = self.steps.recv(), if !self.is_done => {
                    if let Some(line) = self.on_step(step?) {
                        return Some(line);
                    }
                }
                Some(line) = self.outputs.next() => return Some(line),
                else => {
                    let is_expected = std::mem::take(&mut self.subscription.is_resumable);
                    return is_expected.then(|| json!({"notice": "done"}));
                }
            }
        }
    }

    fn on_step(&mut self, step: Step) -> Option<Value> {
        match step {
            Step::Reserved(_, executor, versions) => {
                let mut line = self.with_receipt("reserved", executor);
                line["versions"] = json!(*versions);
                if self.subscription.accepts_caller {
                    line["host"] = process_space().into();
                }
                Some(line)
            }
            Step::Start(_, executor) | Step::Confirmed(_, executor) => {
                self.follow(executor, Some(Cursor::START));
                Some(self.with_receipt("hired", executor))
            }
            Step::Kept(_, executor) => {
                // A client without an id cannot tell how much output it has, so it gets only new
                // output.
                let start = self.subscription.is_resumable.then_some(Cursor::START);
                let cursor = self.subscription.cursors.remove(&executor);
                self.follow(executor, cursor.or(start));
                Some(self.with_receipt("kept", executor))
            }
            Step::Requeued(_, executor) => {
                if let Some((output, _)) = self.running.remove(&executor) {
                    output.abort();
                }
                Some(messages::requeued(executor))
            }
            Step::Tell(_, notice) => self.on_notice(&notice, None),
            Step::Ended(_, notice, reason) => self.on_notice(&notice, Some(reason)),
            Step::Waiting(_, wait) => Some(messages::waiting(wait)),
            Step::Refused(_, refusal) => Some(messages::refused(refusal)),
            Step::Done(_) => {
                // Another request has reclaimed the executors that are still running.
                self.running.values().for_each(|(output, _)| output.abort());
                self.is_done = true;
                None
            }
            Step::Report(_)
            | Step::Kill(..)
            | Step::Scale(..)
            | Step::Send(..)
            | Step::Close(_) => None,
        }
    }

    fn with_receipt(&self, kind: &str, executor: ExecutorId) -> Value {
        let user = self.subscription.user.as_ref();
        let receipt = user.map(|user| user.receipts.token_for(executor));
        let receipt = receipt.unwrap_or_else(|| executor.to_string());
        json!({"notice": kind, "executor": executor.to_string(), "receipt": receipt})
    }

    /// Starts sending the executor's output after `cursor`, if the client has asked for output.
    fn follow(&mut self, executor: ExecutorId, cursor: Option<Cursor>) {
        if !self.subscription.log || self.running.contains_key(&executor) {
            return;
        }
        let (send_lost, lost) = oneshot::channel::<Value>();
        let lost = lost.shared();
        let ended = lost.clone().map(drop).boxed().shared();
        let reader = OutputReader::new(&self.api.handle, executor, cursor, ended);
        let pieces = stream::unfold(reader, async |mut reader| {
            Some((reader.next().await?, reader))
        });
        let (is_resumable, mut pending) = (self.subscription.is_resumable, Vec::new());
        let id = executor.to_string();
        let lines = pieces.map(move |piece| match piece {
            Piece::Bytes(bytes, cursor) if is_resumable => {
                let (data, cursor) = (BASE64_STANDARD.encode(bytes), cursor.to_string());
                json!({"notice": "output", "executor": id, "data": data, "cursor": cursor})
            }
            Piece::Bytes(bytes, _) => {
                pending.extend(bytes);
                json!({"notice": "log", "executor": id, "text": take_complete_text(&mut pending)})
            }
            Piece::Gap(reason) => json!({"notice": "gap", "executor": id, "message": reason}),
        });
        let lost = stream::once(lost).filter_map(async |lost| lost.ok());
        let (lines, abort) = stream::abortable(lines.chain(lost));
        self.outputs.push(lines.boxed());
        self.running.insert(executor, (abort, send_lost));
    }

    /// Returns the line for a notice, unless it must wait for the executor's output.
    fn on_notice(&mut self, notice: &Notice, reason: Option<EndReason>) -> Option<Value> {
        let mut line = to_json::notice(notice);
        line["at"] = self.api.handle.now().0.into();
        let Notice::Lost {
            executor, cause, ..
        } = notice
        else {
            return Some(line);
        };
        let discarded = Internals(&self.api.handle).discarded_files(*executor);
        if !discarded.is_empty() {
            line["discarded"] = discarded.into();
        }
        let shutdown = self.api.handle.requested_shutdown();
        let by_shutdown = matches!(cause, Cause::Killed | Cause::Released)
            && shutdown.is_some_and(|mode| mode != Shutdown::Leave);
        let explanation = reason.map(messages::end_reason);
        if let Some((reason, message)) = explanation.or(by_shutdown.then(messages::shutdown)) {
            (line["reason"], line["message"]) = (reason.into(), message.into());
        }
        match self.running.remove(executor) {
            Some((_, send_lost)) => send_lost.send(line).err(),
            None => Some(line),
        }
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
