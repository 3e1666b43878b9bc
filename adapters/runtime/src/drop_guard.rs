//! Shuts a fleet down when the engine drops it.

use crate::{groups::desired::DesiredState, message::Message};
use evenkeel_port::util::lock;
use std::{
    convert::Infallible,
    fmt,
    sync::{
        Arc, Mutex,
        mpsc::{Receiver, RecvTimeoutError},
    },
    time::Duration,
};
use tokio::sync::mpsc::UnboundedSender;

/// How long a drop may block. This is twice a pod's default grace period.
const MAX_WAIT: Duration = Duration::from_secs(60);

/// Requests a shutdown when it is dropped.
pub(crate) struct DropGuard {
    pub inputs: UnboundedSender<Message>,
    pub desired: Arc<Mutex<DesiredState>>,
    /// Whether every handle shares this guard.
    pub is_shared_by_clones: bool,
    /// Disconnects when the fleet's task ends. `None` if the drop must not wait for that.
    pub ended: Option<Mutex<Receiver<Infallible>>>,
}

impl fmt::Debug for DropGuard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("DropGuard").finish_non_exhaustive()
    }
}

impl Drop for DropGuard {
    fn drop(&mut self) {
        let _ = self.inputs.send(Message::Dropped);
        if self.is_shared_by_clones {
            let _ = self.inputs.send(Message::LastHandleDropped);
        }
        // Outside a task, this is usually the end of `main`, and the runtime is about to cancel the
        // fleet's task. Such a thread runs no tasks, so blocking it does not delay the shutdown.
        if let Some(ended) = &self.ended
            && tokio::task::try_id().is_none()
            && !lock(&self.desired).is_abandoned
            && lock(ended).recv_timeout(MAX_WAIT) == Err(RecvTimeoutError::Timeout)
        {
            tracing::warn!(target: "evenkeel::runtime::task", "the dropped fleet has not shut down within {MAX_WAIT:?}");
        }
    }
}

/// A share of the guard that waits. The original handle and the events each have one. A clone is
/// empty, so that a handle in a forgotten task does not keep the executors running.
#[derive(Debug, Default)]
pub(crate) struct Ownership {
    pub _guard: Option<Arc<DropGuard>>,
}

impl Clone for Ownership {
    fn clone(&self) -> Self {
        Self::default()
    }
}
