//! A fleet that has started: its handle, its events, and a future for its completion.

use crate::{error::RunError, event::Events, handle::Handle};
use futures_util::{
    FutureExt,
    future::{BoxFuture, Shared},
};
use tokio::task::{AbortHandle, JoinHandle};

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
