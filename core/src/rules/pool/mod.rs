//! POOL: exempts hired executors from the failure rules. The runtime's pool implements the rest.

use crate::snapshot::{Executor, Reducer, Scope};

impl<S: Scope> Reducer<'_, S> {
    /// Returns whether the executor is hired, which means that it runs a client's program.
    pub(crate) fn is_hired(&self, executor: &Executor) -> bool {
        executor.is_registered()
            && executor.idle().is_none()
            && self.config.group(&executor.group).pool
    }
}
