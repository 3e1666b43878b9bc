//! Sends lists and watches, and forwards their results.

use super::state::{Task, TaskResult};
use crate::message::Message;
use evenkeel_core::{
    RequestId, Revision,
    input::Failure,
    observed::{Input, WatchEnd, WatchEvent},
};
use evenkeel_port::{Cluster, ListParams};
use futures_util::StreamExt;
use std::{sync::Arc, time::Duration};
use tokio::{sync::mpsc, task, time::timeout};

impl Task {
    pub(super) fn list(&mut self, request: RequestId, options: ListParams) {
        let started = self.clock.now();
        let (cluster, inputs) = (self.cluster.clone(), self.inputs.clone());
        let time_limit = self.request_timeout();
        let task = self.tasks.spawn(async move {
            let outcome = cluster.list(options, time_limit).await;
            let listed = Input::Listed {
                request,
                started,
                outcome,
            };
            let _ = inputs.send(listed.into());
            TaskResult::Stream(request, task::id())
        });
        self.streams.insert(request, task);
    }

    pub(super) fn watch(&mut self, request: RequestId, from: Revision) {
        let (cluster, inputs) = (self.cluster.clone(), self.inputs.clone());
        let time_limit = self.request_timeout();
        let task = self.tasks.spawn(async move {
            let end = forward_watch(cluster, request, from, time_limit, &inputs).await;
            let event = WatchEvent::Ended(end);
            let _ = inputs.send(Input::Watched { request, event }.into());
            TaskResult::Stream(request, task::id())
        });
        self.streams.insert(request, task);
    }
}

/// Opens a watch and forwards its events to the task until it ends.
async fn forward_watch(
    cluster: Arc<dyn Cluster>,
    request: RequestId,
    from: Revision,
    time_limit: Duration,
    inputs: &mpsc::UnboundedSender<Message>,
) -> WatchEnd {
    let opened = timeout(time_limit, cluster.watch(from)).await;
    let mut events = match opened.unwrap_or(Err(WatchEnd::Failed(Failure::TimedOut.into()))) {
        Ok(events) => events,
        Err(end) => return end,
    };
    // Report success now, because a healthy watch may deliver no events for a long time.
    let _ = inputs.send(Message::WatchOpened);
    while let Some(event) = events.next().await {
        match event {
            WatchEvent::Ended(end) => return end,
            event => {
                let watched = Input::Watched { request, event };
                if inputs.send(watched.into()).is_err() {
                    break;
                }
            }
        }
    }
    WatchEnd::Closed
}
