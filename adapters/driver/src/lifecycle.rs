//! The main loop of a run: it displays updates, decides when to shut down, and determines the
//! outcome.

use super::{
    Edit, Log,
    tally::Tally,
    totals::Totals,
    updates::{FleetControl, Update},
    view::{RunInfo, RunView},
};
use evenkeel_core::{Span, Status, fleet::StandIn, input::Shutdown};
use evenkeel_runtime::{Event, status_lines};
use std::{collections::BTreeSet, io, sync::Arc, time::Duration};
use tokio::{
    sync::mpsc::UnboundedReceiver,
    time::{Instant, interval, sleep_until},
};
use tracing::Level;

/// Interval between ticks of the view.
const TICK: Duration = Duration::from_millis(100);
/// After a shutdown has taken this long, a waiting message is shown.
const SLOW_SHUTDOWN: Duration = Duration::from_secs(2);
/// A stop request that follows another within this time is a copy of it. Programs such as `timeout`
/// signal both their child and its process group.
const DUPLICATE_STOP: Duration = Duration::from_millis(200);

/// The reason for a stop request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// The user requested a shutdown. A further request ends a drain by deleting the executors, and
    /// otherwise exits immediately.
    Requested,
    /// The parent process, which was also the engine, has exited.
    Orphaned,
}

/// How a run has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// The fleet was shut down.
    Success,
    /// The fleet halted, failed or did not reach its target in time.
    Failed,
    /// A further stop request ended the drain, and the executors were deleted.
    Killed,
    /// A further stop request aborted the shutdown.
    Interrupted,
}

/// The options of a run.
#[derive(Clone, Debug)]
pub struct RunOptions {
    /// The description shown at the start.
    pub info: RunInfo,
    /// Shut down after this duration.
    pub run_for: Option<Span>,
    /// Shut down as soon as the fleet reaches its target.
    pub until_converged: bool,
    /// The shutdown policy for the executors (LIVE-4), or `None` for the fleet's default.
    pub shutdown: Option<Shutdown>,
    /// When the fleet registers executors and confirms drains itself, if ever.
    pub stand_in: Option<StandIn>,
    /// Whether the fleet keeps running when the reader of its output is gone.
    pub is_service: bool,
    /// Receives the warning that the view has failed.
    pub log: Log,
}

/// The reasons for a shutdown, as shown to the user.
const TIME_LIMIT: &str = "time limit reached";
const CONVERGED: &str = "at target";
const HALTED: &str = "halted before reaching its target";
const STOPPED: &str = "stopped";
const API_REQUEST: &str = "stop requested";
const IDLE: &str = "idle for too long";
const ORPHANED: &str = "the parent process exited";

/// Returns the value of `why` in the JSON `stopping` line. Scripts match on these values, so they
/// do not change with the text that is shown to the user.
pub fn reason_in_json(reason: &str) -> &str {
    match reason {
        API_REQUEST => "asked over HTTP",
        TIME_LIMIT => "the time is over",
        HALTED => "halted, and will not get to its target",
        IDLE => "nobody had work",
        ORPHANED => "the program that started this is gone",
        unchanged => unchanged,
    }
}

/// The state of the run loop.
struct Run<'a> {
    /// The run's options. Editing the fleet file can change them.
    options: RunOptions,
    fleet: &'a mut dyn FleetControl,
    view: &'a mut dyn RunView,
    /// Whether writing output has failed. Nothing more is shown after that.
    output_failed: bool,
    tally: Tally,
    started: Instant,
    /// Number of further stop requests to ignore. An exiting parent may also close the terminal,
    /// and that signal must not abort the shutdown.
    stops_to_ignore: u32,
    /// When the shutdown began, and whether the fleet was at its target at that time.
    shutdown_started: Option<(Instant, bool)>,
    /// Whether the shutdown was triggered by the time limit.
    out_of_time: bool,
    /// Whether a signal, a key or the control API requested the shutdown.
    stop_requested: bool,
    /// The policy that the shutdown applies, or `None` if there is no shutdown or this run is a
    /// standby.
    policy: Option<Shutdown>,
    /// When the last stop request that had an effect arrived.
    last_stop: Option<Instant>,
    /// Whether a stop request has ended the drain.
    was_killed: bool,
    /// Whether the message about a slow shutdown has been shown.
    wait_reported: bool,
    /// The cluster operations that are currently failing.
    failing_operations: BTreeSet<&'static str>,
    /// The sums of the latest status. Unlike the tally, they include the shutdown.
    totals: Totals,
}

/// Runs the fleet until it stops. The first message on `stops` starts a shutdown, and each
/// further one shortens it.
pub async fn run(
    options: &RunOptions,
    fleet: &mut dyn FleetControl,
    view: &mut dyn RunView,
    stops: &mut UnboundedReceiver<Stop>,
) -> Exit {
    let mut run = Run {
        options: options.clone(),
        fleet,
        view,
        output_failed: false,
        tally: Tally::default(),
        started: Instant::now(),
        stops_to_ignore: 0,
        shutdown_started: None,
        out_of_time: false,
        stop_requested: false,
        policy: None,
        last_stop: None,
        was_killed: false,
        wait_reported: false,
        failing_operations: BTreeSet::new(),
        totals: Totals::default(),
    };
    if let Some(mode) = options.stand_in {
        run.fleet.stand_in(mode);
    }
    run.display(|view| view.begin(&options.info));
    let mut ticks = interval(TICK);
    loop {
        let deadline = run.deadline();
        tokio::select! {
            // Updates come last, because only they can be ready all the time.
            biased;
            Some(stop) = stops.recv() => match stop {
                Stop::Orphaned => run.on_orphaned(),
                Stop::Requested if run.on_stop_request() => {}
                Stop::Requested => return Exit::Interrupted,
            },
            () = sleep_until(deadline.unwrap_or_else(Instant::now)), if deadline.is_some() => {
                run.out_of_time = true;
                run.begin_shutdown(TIME_LIMIT);
            }
            _ = ticks.tick() => {
                run.detect_shutdown();
                let (now, calls) = (run.now(), run.fleet.calls());
                run.display(|view| view.tick(now, &calls));
                if run.shutdown_started.is_some_and(|(since, _)| since.elapsed() >= SLOW_SHUTDOWN) {
                    run.report_wait();
                }
                // Leave time for updates even if the view is slow.
                ticks.reset();
            }
            update = run.fleet.next() => match update {
                Update::Event(event) => run.on_event(&event),
                Update::Status(status) => run.on_status(&status),
                Update::Edited(edit) => run.on_edit(edit),
                Update::Note(message) => {
                    let now = run.now();
                    run.display(|view| view.note(now, &message));
                }
                Update::Finished(result) => return run.finish(result),
            },
        }
    }
}

impl Run<'_> {
    fn now(&self) -> Span {
        Span(u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX))
    }

    /// Returns the time at which the time limit expires, unless the shutdown has begun.
    fn deadline(&self) -> Option<Instant> {
        let limit = self
            .options
            .run_for
            .filter(|_| self.shutdown_started.is_none())?;
        self.started.checked_add(Duration::from_millis(limit.0))
    }

    fn is_draining(&self) -> bool {
        self.policy == Some(Shutdown::Drain)
    }

    /// Starts or shortens the shutdown. Returns `false` if the run is to exit immediately.
    fn on_stop_request(&mut self) -> bool {
        let is_duplicate = (self.last_stop).is_some_and(|at| at.elapsed() < DUPLICATE_STOP);
        if self.shutdown_started.is_none() {
            self.stop_requested = true;
            self.begin_shutdown(STOPPED);
        } else if self.stops_to_ignore > 0 {
            self.stops_to_ignore -= 1;
        } else if is_duplicate && (self.is_draining() || self.was_killed) {
            return true;
        } else if self.is_draining() {
            self.was_killed = true;
            self.end_drain();
        } else {
            return false;
        }
        self.last_stop = Some(Instant::now());
        true
    }

    /// Takes over from the parent process. Unless the fleet file asks for a drain, the executors do
    /// not outlive that process for their tasks.
    fn on_orphaned(&mut self) {
        self.fleet.stand_in(StandIn::Always);
        self.stops_to_ignore = u32::from(self.shutdown_started.is_none());
        let policy = *self.options.shutdown.get_or_insert(Shutdown::Delete);
        self.begin_shutdown(ORPHANED);
        if self.is_draining() && policy == Shutdown::Delete && self.totals.busy > 0 {
            self.end_drain();
        }
    }

    /// Deletes the executors that the shutdown is draining.
    fn end_drain(&mut self) {
        self.fleet.shutdown(Shutdown::Delete);
        (self.policy, self.wait_reported) = (Some(Shutdown::Delete), false);
        let now = self.now();
        self.display(|view| view.note(now, "deleting the executors without waiting for tasks"));
    }

    fn display(&mut self, write: impl FnOnce(&mut dyn RunView) -> io::Result<()>) {
        if self.output_failed {
            return;
        }
        let Err(error) = write(self.view) else { return };
        self.output_failed = true;
        if error.kind() == io::ErrorKind::BrokenPipe && !self.options.is_service {
            return self.begin_shutdown(STOPPED);
        }
        (self.options.log)(
            Level::WARN,
            &format!("cannot write output ({error}); the fleet keeps running"),
        );
    }

    fn on_event(&mut self, event: &Event) {
        self.detect_shutdown();
        self.tally.record_event(event);
        let now = self.now();
        self.display(|view| view.event(now, event));
        if let Event::Trouble(warning) = event
            && let Some(operation) = warning.operation()
        {
            match warning.is_resolved() {
                true => self.failing_operations.remove(operation),
                false => self.failing_operations.insert(operation),
            };
        }
        if self.tally.halted && self.options.until_converged {
            self.begin_shutdown(HALTED);
        }
    }

    fn on_edit(&mut self, edit: Edit) {
        let now = self.now();
        for message in &edit.messages {
            self.display(|view| view.note(now, message));
        }
        for warning in edit.warnings {
            self.display(|view| view.event(now, &Event::Trouble(warning.into())));
        }
        if let (Some((shutdown, run_for)), None) = (edit.shutdown, self.shutdown_started) {
            (self.options.shutdown, self.options.run_for) = (shutdown, run_for);
        }
    }

    /// Shows what the shutdown is waiting for, at most once.
    fn report_wait(&mut self) {
        if !std::mem::replace(&mut self.wait_reported, true) {
            let (now, executor_count) = (self.now(), self.totals.executors);
            let terminates = self.policy.is_some_and(|policy| policy != Shutdown::Leave);
            let message = match terminates && executor_count > 0 {
                true if self.is_draining() && self.totals.busy > 0 => format!(
                    "waiting for the tasks of {}",
                    status_lines::executors(self.totals.busy)
                ),
                true => format!(
                    "waiting for {} to terminate",
                    status_lines::executors(executor_count)
                ),
                false if self.tally.is_standby && self.failing_operations.is_empty() => {
                    "waiting until the lease is renewed or expires".to_owned()
                }
                false => "waiting for pending cluster requests".to_owned(),
            };
            let effect = match self.is_draining() {
                true => "delete the executors immediately",
                false => "exit immediately without cleaning up",
            };
            let message = format!("{message}; press Ctrl-C to {effect}");
            self.display(|view| view.note(now, &message));
        }
    }

    fn on_status(&mut self, status: &Arc<Status>) {
        // The statuses of a shutdown must not count as the state before it.
        self.detect_shutdown();
        let now = self.now();
        self.totals.update(status);
        if self.shutdown_started.is_none() {
            self.tally.record_status(status, now);
        }
        self.display(|view| view.status(now, status));
        if status.at_target && self.options.until_converged {
            self.begin_shutdown(CONVERGED);
        }
    }

    /// Starts the shutdown unless it has already begun.
    fn begin_shutdown(&mut self, reason: &str) {
        self.detect_shutdown();
        if self.shutdown_started.is_none() {
            let policy = (self.options.shutdown).unwrap_or_else(|| self.fleet.default_shutdown());
            self.fleet.shutdown(policy);
            self.on_shutdown_started(policy, reason);
        }
    }

    /// Detects a shutdown that was requested through the control API or started by the idle
    /// timeout.
    fn detect_shutdown(&mut self) {
        if let Some(policy) = self.fleet.requested_shutdown() {
            let has_idled_out = self.fleet.has_idled_out();
            self.stop_requested |= self.shutdown_started.is_none() && !has_idled_out;
            let reason = if has_idled_out { IDLE } else { API_REQUEST };
            self.on_shutdown_started(policy, reason);
        }
    }

    /// Records and shows that the shutdown has begun.
    fn on_shutdown_started(&mut self, policy: Shutdown, reason: &str) {
        if self.shutdown_started.is_none() {
            self.shutdown_started = Some((Instant::now(), self.tally.so_far.at_target));
            let (now, policy) = (self.now(), (!self.tally.is_standby).then_some(policy));
            self.policy = policy;
            self.display(|view| view.stopping(now, policy, reason));
        } else if let Some(current) = &mut self.policy {
            // A client of the control API may have asked for a more forceful policy.
            *current = policy.max(*current);
        }
    }

    fn finish(&mut self, result: Result<(), String>) -> Exit {
        self.detect_shutdown();
        if let Err(reason) = &result {
            let now = self.now();
            self.display(|view| view.failed(now, reason));
        }
        let at_end = self.shutdown_started.map(|(_, at_target)| at_target);
        let at_target = at_end.unwrap_or(self.tally.so_far.at_target);
        let summary = self.tally.summary(at_target, self.fleet.calls());
        let now = self.now();
        self.display(|view| view.end(now, &summary));
        let target_required = self.options.until_converged || self.out_of_time;
        let missed = target_required && self.tally.so_far.seconds_to_target.is_none();
        // A requested stop succeeds even if the fleet is halted, or a service manager would restart
        // the fleet.
        let failed_by_halt = self.tally.halted && !self.stop_requested;
        match result {
            Ok(()) if self.was_killed => Exit::Killed,
            Ok(()) if !missed && !failed_by_halt => Exit::Success,
            _ => Exit::Failed,
        }
    }
}

#[cfg(test)]
mod tests;
