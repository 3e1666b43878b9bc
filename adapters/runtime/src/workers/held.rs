//! The values that stand for data on an executor.

use evenkeel_core::{ExecutorId, Time, output::Cause, tasks::Ticket};
use evenkeel_port::util::lock;
use std::{
    fmt,
    ops::Deref,
    sync::{Arc, Mutex},
};
use tokio::sync::{Notify, mpsc};

/// Notifies the monitor that an executor's [`Holder`] has been dropped.
pub(super) type ReleaseSender = mpsc::UnboundedSender<ExecutorId>;

/// The result of a task that has left data on its executor. It dereferences to that result.
///
/// [`Workers::run_and_hold`](super::Workers::run_and_hold) returns it. While it or a clone lives, no
/// lower target chooses the executor, and a rollout waits for it, up to any `drain_timeout` that you
/// have set. Dropping it does not delete the data, which is up to your protocol.
#[derive(Clone)]
pub struct Held<T> {
    pub(super) value: T,
    pub(super) data: Data,
}

/// Identifies the data of one [`Held`] and its clones, within one [`Workers`](super::Workers).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DataId(pub(super) Ticket);

/// A [`Held`] without its value.
#[derive(Clone)]
pub(super) struct Data {
    pub id: DataId,
    pub holder: Arc<Holder>,
}

/// An executor that holds data. It is kept until this is dropped.
pub(super) struct Holder {
    pub executor: ExecutorId,
    pub releases: ReleaseSender,
    status: Mutex<Status>,
    changed: Notify,
}

#[derive(Default)]
struct Status {
    leaves_by: Option<Time>,
    loss: Option<Cause>,
}

impl<T> Held<T> {
    /// Returns the id by which [`TaskErrorKind::DataLost`](super::TaskErrorKind::DataLost) names the
    /// data.
    #[must_use]
    pub fn id(&self) -> DataId {
        self.data.id
    }

    /// Returns the executor that holds the data.
    #[must_use]
    pub fn executor(&self) -> ExecutorId {
        self.data.holder.executor
    }

    /// Returns whether the data is [lost](Self::lost).
    #[must_use]
    pub fn is_lost(&self) -> bool {
        self.data.holder.loss().is_some()
    }

    /// Returns whether the executor is [leaving](Self::leaving), or the data is lost.
    #[must_use]
    pub fn is_leaving(&self) -> bool {
        lock(&self.data.holder.status).leaves_by.is_some()
    }

    /// Waits until the data is lost, and returns why: its executor has ended, is on an unreachable
    /// node or has not recovered from a failed connection, or the fleet has shut down.
    /// Cancellation-safe.
    pub async fn lost(&self) -> Cause {
        self.data.holder.wait_for(|it| it.loss.clone()).await
    }

    /// Waits until the executor has to leave, or the data is lost. Cancellation-safe.
    ///
    /// Returns the deadline on the clock of [`Handle::now`](crate::Handle::now), which has passed if
    /// the data is lost. It is [`Time::NEVER`] if the executor stays until you drop its data, as in a
    /// rollout. Until then, tasks that [require](super::Workers::on) it can move the data.
    pub async fn leaving(&self) -> Time {
        self.data.holder.wait_for(|it| it.leaves_by).await
    }
}

impl<T> Deref for Held<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T: fmt::Debug> fmt::Debug for Held<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Held")
            .field("id", &self.id())
            .field("executor", &self.executor())
            .field("value", &self.value)
            .finish()
    }
}

impl fmt::Display for DataId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Holder {
    pub fn new(executor: ExecutorId, releases: ReleaseSender) -> Self {
        Self {
            executor,
            releases,
            status: Mutex::default(),
            changed: Notify::new(),
        }
    }

    pub fn loss(&self) -> Option<Cause> {
        lock(&self.status).loss.clone()
    }

    pub fn set_leaving(&self, deadline: Time) {
        lock(&self.status).leaves_by = Some(deadline);
    }

    pub fn set_lost(&self, cause: Cause) {
        *lock(&self.status) = Status {
            leaves_by: Some(Time(0)),
            loss: Some(cause),
        };
    }

    /// Wakes those that wait for a change.
    pub fn notify(&self) {
        self.changed.notify_waiters();
    }

    async fn wait_for<R>(&self, read: impl Fn(&Status) -> Option<R>) -> R {
        loop {
            let changed = self.changed.notified();
            if let Some(value) = read(&lock(&self.status)) {
                return value;
            }
            changed.await;
        }
    }
}

impl Drop for Holder {
    fn drop(&mut self) {
        let _ = self.releases.send(self.executor);
    }
}
