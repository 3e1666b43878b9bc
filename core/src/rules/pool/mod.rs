//! POOL: exempts hired executors from the failure rules, and retains their finished pods. The
//! runtime's pool implements the rest.

use crate::{
    input::Shutdown,
    snapshot::{Executor, Reducer, Scope},
    types::{ExecutorId, Span, Time},
};

/// How long a finished pod stays after its end, or after its log was last in use. The pod is the only
/// record of a hire's output and exit status that survives a crash of the driver.
const RETENTION: Span = Span::seconds(20);

impl<S: Scope> Reducer<'_, S> {
    /// Returns whether the executor is hired, which means that it runs a client's program.
    pub(crate) fn is_hired(&self, executor: &Executor) -> bool {
        executor.is_registered()
            && executor.idle().is_none()
            && self.config.group(&executor.group).pool
    }

    /// Postpones the cleanup of an executor that has just ended, if it belongs to a pool.
    pub(crate) fn retain_pod(&self, executor: &mut Executor) {
        let group = self.config.group(&executor.group);
        // A finished pod would keep its claim, with the user's files, from being deleted.
        if group.pool && group.claims.is_none() && self.retains_pods() && executor.is_finished() {
            executor.extra_mut().retained_until = Some(self.now.after(RETENTION));
        }
    }

    fn retains_pods(&self) -> bool {
        self.config.retains_pool_pods() && self.shutdown.is_none_or(|it| it == Shutdown::Leave)
    }
}

impl Reducer<'_> {
    pub(crate) fn set_log_in_use(&mut self, id: ExecutorId, is_in_use: bool) {
        self.change(id, |reducer, executor| {
            let extra = executor.extra_mut();
            extra.is_log_in_use = is_in_use;
            extra.retained_until = extra.retained_until.and(Some(reducer.now.after(RETENTION)));
        });
    }

    /// Lets a shutdown that removes the executors clean up their pods at once.
    pub(crate) fn end_retention(&mut self) {
        if !self.retains_pods() {
            for id in self.ids_where(Executor::is_retained) {
                self.change(id, |_, executor| executor.extra_mut().retained_until = None);
            }
        }
    }
}

impl Executor {
    /// Returns whether the pod remains only for a client, so that the group does not wait for it.
    pub fn is_retained(&self) -> bool {
        self.retained_until().is_some()
    }

    /// Returns the time before which the finished pod is not cleaned up.
    pub fn retained_until(&self) -> Option<Time> {
        let extra = self.extra.as_deref()?;
        let until = extra.retained_until?;
        Some(if extra.is_log_in_use {
            Time::NEVER
        } else {
            until
        })
    }
}
