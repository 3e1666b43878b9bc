//! The methods of [`Handle`] that suspend and resume a fleet, and prepare its shutdown.

use super::Handle;
use crate::error::Closed;
use evenkeel_core::input::Shutdown;
use evenkeel_port::util::lock;

/// # Suspend, resume and stop
impl Handle {
    /// With `true`, releases all executors and creates no new ones. The targets are kept, and apply
    /// again after `suspend(false)`. [`resume`](Self::resume) does not end a suspension, and
    /// neither does a restart of the driver.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn suspend(&self, suspend: bool) -> Result<(), Closed> {
        self.update_with(|change| change.suspend = Some(suspend))
    }

    /// Resumes creating executors after too many failures have halted the fleet. This does not undo
    /// [`suspend`](Self::suspend); call `suspend(false)` for that.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn resume(&self) -> Result<(), Closed> {
        self.update_with(|change| change.resume_after_halt = true)
    }

    /// Returns the shutdown mode that `evenkeel stop` uses when no mode is given. Unless it has been
    /// [set](crate::FleetBuilder::default_shutdown), it is `Drain` once an executor has been reported
    /// as busy or idle, and `Delete` before that.
    #[must_use]
    pub fn default_shutdown(&self) -> Shutdown {
        let desired = lock(&self.desired);
        match desired.default_shutdown {
            Some(mode) => mode,
            None if desired.reports_tasks => Shutdown::Drain,
            None => Shutdown::Delete,
        }
    }

    /// Sets or clears the shutdown mode that `evenkeel stop` uses when no mode is given.
    pub fn set_default_shutdown(&self, mode: impl Into<Option<Shutdown>>) {
        lock(&self.desired).default_shutdown = mode.into();
    }

    /// Returns the mode of the shutdown in progress, regardless of what requested it, or `None` if
    /// the fleet is not shutting down.
    #[must_use]
    pub fn requested_shutdown(&self) -> Option<Shutdown> {
        lock(&self.desired).shutdown
    }

    /// Returns whether the fleet is shutting down because no executor had work for `max_idle`.
    #[must_use]
    pub fn has_idled_out(&self) -> bool {
        lock(&self.desired).idled_out
    }

    pub(crate) fn record_task_reports(&self) {
        lock(&self.desired).reports_tasks = true;
    }

    pub(crate) fn record_idle_shutdown(&self, mode: Option<Shutdown>) {
        let mut desired = lock(&self.desired);
        desired.idled_out = desired.shutdown.is_none();
        desired.shutdown = desired.shutdown.max(mode);
    }
}
