//! Crashes the driver, either now or when it next does something.

use crate::{
    Fault,
    hosts::DRIVER,
    state::{HostCommand, State},
    trace::seconds,
};
use evenkeel::Span;

/// The event at which a driver crashes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Moment {
    /// The controller sends a write to the API server.
    Write,
    /// The controller sends a notice to the engine.
    Notice,
    /// The controller receives a report of the engine.
    Report,
}

/// A crash that waits for its moment.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Crash {
    pub moment: Moment,
    /// The number of such moments that pass first.
    pub skipped: u32,
    /// Whether the write takes effect, or the engine's `main` sees the notice.
    pub is_after: bool,
    pub downtime: Span,
}

impl State {
    /// Returns `None` if no driver is running.
    pub fn crash_driver(&mut self, downtime: Span) -> Option<()> {
        self.end_driver(HostCommand::Kill(DRIVER.to_owned()), downtime)
    }

    /// Ends the driver's process with `command`, and starts the next one after `downtime`.
    pub(super) fn end_driver(&mut self, command: HostCommand, downtime: Span) -> Option<()> {
        self.driver.take()?;
        self.faults.ends.remove("pause");
        self.pods_changed = true;
        self.finishes_instant = false;
        self.each_fleet(|fleet| fleet.check_driver_ended());
        self.commands.push(command);
        self.set_timer(self.now().after(downtime), |state| {
            state.commands.push(HostCommand::StartDriver);
        });
        Some(())
    }

    /// Crashes the driver if a crash waits for this moment, which `describe` names.
    pub fn crash_if_due(&mut self, moment: Moment, describe: impl Fn() -> String) -> Option<Crash> {
        let waiting = self
            .faults
            .crash
            .as_mut()
            .filter(|it| it.moment == moment)?;
        if waiting.skipped > 0 {
            waiting.skipped -= 1;
            return None;
        }
        let crash = self.faults.crash.take()?;
        self.crash_driver(crash.downtime)?;
        self.finishes_instant = crash.is_after;
        let when = if crash.is_after { "after" } else { "before" };
        let (what, downtime) = (describe(), seconds(crash.downtime.0));
        let description =
            format!("the driver crashes just {when} {what}, and restarts after {downtime}");
        self.record_fault(Some(Fault::DriverCrash), description);
        Some(crash)
    }
}
