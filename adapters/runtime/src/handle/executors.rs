//! The methods of [`Handle`] that inspect one executor.

use super::Handle;
use evenkeel_core::ExecutorId;
use evenkeel_port::{LogError, LogParams, LogText, util::inspect};

/// # Inspect an executor
impl Handle {
    /// Returns the cluster's explanation of why an executor is not running, such as an image pull
    /// error. Returns `None` if the executor is running or no reason is known.
    #[must_use]
    pub fn waits_for(&self, executor: ExecutorId) -> Option<String> {
        self.pending_reasons
            .reason_for(executor)
            .map(|reason| reason.says)
    }

    /// Reads an executor's output. With [`LogParams::follow`], streams it until the executor exits.
    ///
    /// # Errors
    /// Fails if there is no output yet or the cluster rejects the request.
    pub async fn log(&self, executor: ExecutorId, options: LogParams) -> Result<LogText, LogError> {
        let pod = executor.pod_name(&self.fleet);
        inspect(&*self.cluster).log(&pod, options).await
    }

    /// Returns the last lines of an executor's output if they are available without an API request,
    /// as they are for local processes.
    pub async fn log_tail(&self, executor: ExecutorId) -> Option<String> {
        let pod = executor.pod_name(&self.fleet);
        inspect(&*self.cluster).log_tail(&pod).await
    }

    /// Returns the executor's number: an integer below 2^31, also set as `EVENKEEL_EXECUTOR_NUMBER`
    /// in its environment. Returns `None` if the executor has not been created yet or was created
    /// by an older version.
    ///
    /// A number is never reused by any fleet with this name. To guarantee that, calling this method
    /// causes the fleet's Lease to be kept after the fleet ends.
    #[must_use]
    pub fn number_of(&self, executor: ExecutorId) -> Option<u32> {
        self.numbers.mark_in_use();
        self.numbers.number_of(executor)
    }

    /// Like [`number_of`](Self::number_of), but for display only: it does not cause the Lease to be
    /// kept after the fleet ends.
    #[must_use]
    pub fn display_number(&self, executor: ExecutorId) -> Option<u32> {
        self.numbers.number_of(executor)
    }

    /// Returns the executor with this number. Like [`number_of`](Self::number_of), this causes the
    /// Lease to be kept after the fleet ends.
    #[must_use]
    pub fn executor_of(&self, number: u32) -> Option<ExecutorId> {
        self.numbers.mark_in_use();
        self.numbers.executor(number)
    }
}
