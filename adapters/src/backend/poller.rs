//! The task that lists the back end's jobs, and stops those that are deleted.
//!
//! Only this task calls `list`, so concurrent requests share one call, and `min_poll_interval`
//! always holds.

use super::{Error, shared::Shared};
use crate::{lock::lock, store::Verb};
use futures::{StreamExt as _, stream};
use std::{
    pin::pin,
    sync::{Arc, Mutex, OnceLock},
};
use tokio::{
    sync::Notify,
    task::AbortHandle,
    time::{Instant, sleep_until, timeout, timeout_at},
};
use tracing::Instrument as _;

/// Maximum number of concurrent stops that the task sends.
const MAX_CONCURRENT_STOPS: usize = 16;

#[derive(Default)]
pub(super) struct PollState {
    task: OnceLock<AbortHandle>,
    progress: Mutex<Progress>,
    /// Notified when `progress` changes.
    changed: Notify,
}

#[derive(Default)]
struct Progress {
    /// The number of the newest poll that a request needs.
    wanted: u64,
    /// The number of the last finished poll.
    finished: u64,
    /// That poll's error, if it failed.
    error: Option<Error>,
}

impl PollState {
    fn update(&self, change: impl FnOnce(&mut Progress)) {
        change(&mut lock(&self.progress));
        self.changed.notify_waiters();
    }

    /// Waits until `check` returns a value.
    async fn wait_for<T>(&self, check: impl Fn(&Progress) -> Option<T>) -> T {
        loop {
            // Register before checking, so that no change in between is missed.
            let mut changed = pin!(self.changed.notified());
            changed.as_mut().enable();
            if let Some(value) = check(&lock(&self.progress)) {
                return value;
            }
            changed.await;
        }
    }

    /// Returns the error of the last poll, as soon as it has one.
    pub async fn failure(&self) -> Error {
        self.wait_for(|progress| progress.error.clone()).await
    }

    pub fn abort(&self) {
        if let Some(task) = self.task.get() {
            task.abort();
        }
    }
}

impl Shared {
    /// Starts the task, unless it is running. A driver that never needs a list never polls.
    pub fn start_polling(self: &Arc<Self>) {
        let spawn = || tokio::spawn(Arc::clone(self).run().in_current_span()).abort_handle();
        self.polls.task.get_or_init(spawn);
    }

    /// Requests a poll that begins after this call, and returns its number.
    pub fn request_poll(self: &Arc<Self>) -> u64 {
        let next = self.tracker().polls + 1;
        let raise = |progress: &mut Progress| progress.wanted = progress.wanted.max(next);
        self.polls.update(raise);
        self.start_polling();
        next
    }

    /// Waits for a poll that begins after this call.
    pub async fn refresh(self: &Arc<Self>) -> Result<(), Error> {
        let wanted = self.request_poll();
        let result = |progress: &Progress| {
            (progress.finished >= wanted).then(|| progress.error.clone().map_or(Ok(()), Err))
        };
        self.polls.wait_for(result).await
    }

    async fn run(self: Arc<Self>) {
        loop {
            let poll = self.tracker().begin_poll();
            let jobs = self.call(Verb::List, self.backend.list()).await;
            let listed_at = Instant::now();
            let result =
                jobs.and_then(|jobs| self.tracker().apply_list(poll, jobs, self.is_leader()));
            self.polls.update(|progress| {
                (progress.finished, progress.error) = (poll.number, result.err());
            });
            let _ = timeout(self.options.call_timeout, self.send_due_stops()).await;
            sleep_until(listed_at + self.options.min_poll_interval).await;
            let is_wanted = |progress: &Progress| (progress.wanted > poll.number).then_some(());
            let next = listed_at + self.options.poll_interval;
            let _ = timeout_at(next, self.polls.wait_for(is_wanted)).await;
        }
    }

    async fn send_due_stops(&self) {
        let due = self.tracker().due_stops();
        let stop = |key| async move {
            let id = self.tracker().begin_stop(&key);
            if let Some(id) = id {
                self.stop(&key, &id).await;
            }
        };
        let stops = stream::iter(due);
        stops.for_each_concurrent(MAX_CONCURRENT_STOPS, stop).await;
    }
}
