//! The state of a fleet's task, and how it publishes its status and events.

use super::{target_saver::TargetSaver, write_permit::WritePermits};
use crate::{
    clock::Clock,
    credentials::Credentials,
    diagnostic::Diagnostic,
    event::Event,
    groups::request::RequestMaker,
    handle::Handle,
    lease::{LeaseKeeper, numbers::Numbers},
    message::Message,
    published::Publisher,
    record::flight::Recorder,
    reporting::{meter::Meter, pending_reasons::PendingReasons, tracker::DiagnosticTracker},
};
use evenkeel_core::{
    Controller, Group, Name, RequestId, Status,
    fleet::{FleetController, LifetimeError},
    input::{Failure, LeaseResult},
    plan::Assessment,
    verdict::{Fact, Tracker},
};
use evenkeel_port::{Cluster, Observer, Step, admission::Report, util::lock};
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::{mpsc, watch},
    task::{self, AbortHandle, JoinSet},
};

/// Whether the fleet uses a Lease.
pub(crate) enum Lease {
    On(Box<LeaseKeeper>),
    /// Leasing is disabled because no other process uses the cluster.
    Off,
}

pub(crate) struct Task {
    pub clock: Clock,
    pub fleet: FleetController,
    pub cluster: Arc<dyn Cluster>,
    /// A handle like the engine's, except that it does not keep the fleet alive.
    pub handle: Handle,
    pub credentials: Credentials,
    /// The CA certificates with which executors verify the control API.
    pub api_ca: Option<watch::Receiver<String>>,
    pub numbers: Numbers,
    /// Selects the executors' pods. Malformed pods must not get an owner.
    pub executor_pods: Arc<evenkeel_port::PodFilter>,
    /// The groups that have left the status, and whose state has not been dropped yet.
    pub gone_groups: BTreeSet<Group>,
    /// The zone last reported to the core for each node.
    pub zones: BTreeMap<Name, String>,
    /// `None` while a lease operation is in flight, because its task owns the value.
    pub lease: Option<Lease>,
    /// Allows the requests that need a controller that acts.
    pub write_permits: WritePermits,
    /// Allows the requests that need only the lease.
    pub lease_permits: WritePermits,
    pub target_saver: TargetSaver,
    pub recorder: Recorder,
    /// Checks the fleet in a simulation.
    pub observer: Option<Arc<dyn Observer>>,
    pub emit_actions: bool,
    pub inputs: mpsc::UnboundedSender<Message>,
    pub inbox: mpsc::UnboundedReceiver<Message>,
    pub status: Publisher<Arc<Status>>,
    pub events: mpsc::UnboundedSender<Event>,
    /// Dropped with this task, which ends the wait of a `DropGuard`.
    pub _running: std::sync::mpsc::Sender<std::convert::Infallible>,
    pub tasks: JoinSet<TaskResult>,
    /// The lists and watches in flight, which `Output::Close` can abort.
    pub streams: BTreeMap<RequestId, AbortHandle>,
    pub diagnostics: DiagnosticTracker,
    pub verdicts: VerdictState,
    pub meter: Meter,
    pub pending_reasons: PendingReasons,
    /// Whether the fleet uses a Lease. `lease` is `None` during an operation.
    pub has_lease: bool,
    /// Why the cluster allows no owner, once that has ended the fleet.
    pub owner_error: Option<LifetimeError>,
}

/// The result of a background task.
#[expect(
    clippy::large_enum_variant,
    reason = "only a few of these exist at a time"
)]
pub(crate) enum TaskResult {
    Nothing,
    Stream(RequestId, task::Id),
    Lease(Lease, LeaseResult),
    Checked(Report),
}

impl Task {
    pub fn controller(&self) -> &Controller {
        self.fleet.controller()
    }

    /// Returns the current templates and config used to build requests.
    pub(super) fn requests(&self) -> Arc<RequestMaker> {
        lock(&self.handle.desired).requests.clone()
    }

    /// Shows a step to the simulation, if the fleet runs in one.
    pub fn observe(&self, step: Step<'_>) {
        if let Some(observer) = &self.observer {
            observer.observe(step);
        }
    }

    pub(super) fn request_timeout(&self) -> Duration {
        Duration::from_millis(self.controller().config().growing.request_timeout.0)
    }

    pub(super) fn flush_record(&mut self) {
        let written = self.recorder.flush();
        self.report_record_error(written);
    }

    pub(super) fn report_record_error(&self, written: io::Result<()>) {
        self.emit_diagnostics(written.err().map(|error| Diagnostic::RecordingStopped {
            kind: error.kind(),
            error: error.to_string(),
        }));
    }

    pub(super) fn emit_diagnostics(&self, diagnostics: impl IntoIterator<Item = Diagnostic>) {
        for diagnostic in diagnostics {
            self.pending_reasons.on_diagnostic(&diagnostic);
            // A missing permission ends `wait_until_ready`, even if the status stays the same.
            if let Diagnostic::OperationFailed {
                failure: Failure::Forbidden,
                ..
            } = diagnostic
            {
                self.status.publish(self.status.get());
            }
            self.emit(Event::Trouble(diagnostic.into()));
        }
    }

    /// Logs an event and sends it to the engine, unless the engine has dropped its receiver.
    pub(super) fn emit(&self, event: Event) {
        match &event {
            Event::Notice(notice) => {
                self.meter.notice(notice);
                tracing::info!(target: "evenkeel::runtime::task", ?notice, "notice emitted");
            }
            Event::Trouble(diagnostic) => {
                tracing::warn!(target: "evenkeel::runtime::task", "{diagnostic}")
            }
            Event::Action { .. } | Event::Answer { .. } => {}
        }
        let _ = self.events.send(event);
    }
}

/// The state that the task keeps between two assessments.
#[derive(Default)]
pub(crate) struct VerdictState {
    pub tracker: Tracker,
    /// The problems that front ends have reported, by name.
    pub problems: BTreeMap<&'static str, Fact>,
    /// The waits for pools as of the tracker's last refresh, because collecting them visits each one.
    pub pool_waits: Vec<Fact>,
    /// The state machine's status that was published last, and its assessment.
    pub published: (Arc<Status>, Assessment),
}
