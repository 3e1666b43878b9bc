//! A simulated controller process: its clock, lease and watches, and how it starts, pauses and
//! dies.

use super::{Simulation, network::ScheduledEvent, protections::DriverHistory};
use crate::invariants::Fact;
use evenkeel::{
    core::{
        Controller, RequestId, Span, Time,
        fleet::{
            Event, FleetController, LifetimePolicy, OwnerChoice, OwnerReference, OwnerSupport,
            Settings,
        },
        input::DesiredChange,
        observed::{Input, WatchEvent},
    },
    fake::{WatchId, World},
    port::{Lease, LeaseError},
    runtime::Identity,
};
use evenkeel_api::stored::is_ownerless;
use evenkeel_runtime::{Credentials, LeaseKeeper, RequestMaker};
use jiff::Timestamp;
use std::collections::{BTreeMap, VecDeque};

/// How long a supervisor waits before it restarts a driver that has failed.
pub(super) const RESTART_DELAY: Span = Span::seconds(60);

/// A running controller process.
pub(super) struct Process {
    /// Number of the process, starting at 1.
    pub serial: u32,
    pub fleet: FleetController,
    pub requests: RequestMaker,
    pub credentials: Credentials,
    /// The pod that the process runs in, unless it runs outside the cluster.
    pub pod: OwnerReference,
    /// Whether the cluster has shown the process a pod without an owner.
    pub sees_ownerless: bool,
    pub history: DriverHistory,
    /// Cached simulation time of the controller's next wake-up. It only changes on inputs, and is
    /// read far more often.
    wake: Option<Time>,
    /// Simulation time at which the process started, which is zero on its local clock.
    pub started: Time,
    pub keeper: LeaseKeeper,
    pub watches: BTreeMap<RequestId, OpenWatch>,
    /// Time until which the process is paused, if it is.
    pub paused_until: Option<Time>,
    /// Events that arrived while the process was paused.
    pub buffered_events: Vec<Event>,
    /// A lease response that arrived while the process was paused.
    pub buffered_lease_response: Option<Result<Option<Lease>, LeaseError>>,
    /// Offset of the process's wall clock from the true time.
    pub wall_offset_ms: i64,
    /// The incarnation in which the process last received a list.
    pub last_list_incarnation: Option<u32>,
}

/// An open watch.
pub(super) struct OpenWatch {
    pub id: WatchId,
    /// Latest delivery time of any scheduled event, used to keep events in order.
    pub last_delivery: Time,
    /// Event queue key of the last event for each object, used when only the order per object is
    /// preserved.
    pub last_per_object: BTreeMap<evenkeel::core::Name, (Time, u64)>,
    /// Delivery time of the last bookmark or fully ordered event. No later event may overtake it.
    pub barrier: Time,
    /// The most recent events, kept for replay faults.
    pub history: VecDeque<WatchEvent>,
}

impl Process {
    /// Converts a simulation time to the process's local clock.
    pub fn local_time(&self, now: Time) -> Time {
        Time(now.since(self.started).0)
    }

    /// Returns the simulation time of the next wake-up, or `None` if there is none or the process
    /// is paused.
    pub fn wakes_at(&self) -> Option<Time> {
        self.wake.filter(|_| self.paused_until.is_none())
    }

    pub fn controller(&self) -> &Controller {
        self.fleet.controller()
    }

    pub fn update_wake(&mut self) {
        let wake = self.fleet.wake_at().filter(|at| *at != Time::NEVER);
        self.wake = wake.map(|at| self.started.after(Span(at.0)));
    }

    pub fn take_ownerless(&mut self) -> bool {
        self.fleet.has_owner() && std::mem::take(&mut self.sees_ownerless)
    }

    /// Returns the time on the process's wall clock, including any injected offset.
    pub fn wall_time(&self, now: Time) -> Timestamp {
        let true_millis = World::wall(now).as_millisecond();
        Timestamp::from_millisecond(true_millis.saturating_add(self.wall_offset_ms))
            .unwrap_or(Timestamp::MAX)
    }
}

impl Simulation {
    /// Starts a process and connects the engine to it. With `in_new_pod`, it runs in a different
    /// pod than its predecessors, so it cannot tell whether they are dead.
    pub(super) fn start_process(&mut self, in_new_pod: bool) {
        self.process_count += 1;
        let serial = self.process_count;
        if in_new_pod {
            self.network.driver_pods += 1;
        }
        let (now, pod) = (self.world.now(), driver_pod(self.network.driver_pods));
        let (setup, protections) = (&self.setup, self.setup.protections);
        let settings = Settings {
            owners: match protections.lifetime {
                true => OwnerSupport::Timers {
                    has_lease_object: true,
                },
                false => OwnerSupport::None,
            },
            policy: self.policy(),
            has_secrets: protections.secrets,
            has_annotations: protections.annotations,
        };
        let mut credentials = Credentials::default();
        (credentials.has_secrets, credentials.shared) =
            (true, protections.secrets.then(String::new));
        self.world.add_owner(&pod.uid);
        let mut process = Process {
            serial,
            fleet: FleetController::new(setup.config.clone(), setup.fleet.clone(), settings),
            requests: RequestMaker {
                fleet: setup.fleet.clone(),
                config: setup.config.clone(),
                templates: setup.templates.clone(),
                claim_paths: BTreeMap::new(),
                owner: self.owner.clone(),
                url: None,
            },
            credentials,
            sees_ownerless: protections.lifetime
                && self.world.pods().any(|it| is_ownerless(&it.metadata)),
            history: match protections.lifetime {
                true => DriverHistory::new(&self.world),
                false => DriverHistory::default(),
            },
            wake: None,
            started: now,
            keeper: LeaseKeeper::new(
                match self.fleet {
                    Some(_) => Identity::of_operator(&pod.name, serial),
                    None => Identity::synthetic(&pod.name, serial),
                },
                self.setup.config.living.lease_duration,
            ),
            watches: BTreeMap::new(),
            paused_until: None,
            buffered_events: Vec::new(),
            buffered_lease_response: None,
            wall_offset_ms: 0,
            last_list_incarnation: None,
            pod,
        };
        if protections.shutdown_limit {
            process
                .fleet
                .observe(Time(0), Event::LimitShutdown(Span::AUTO));
        }
        process.update_wake();
        self.processes.push(process);
        if self.fleet.is_some() {
            self.start_operator(serial);
        }
        self.report.controllers += 1;
        if let Some(recorder) = &mut self.recorder {
            recorder.record_start(serial, now);
        }
        self.observe(&Fact::ProcessStarted { process: serial });
        self.connect_engine(serial);
    }

    pub(super) fn policy(&self) -> LifetimePolicy {
        LifetimePolicy {
            owner: match self.owner.is_none() && self.setup.protections.lifetime {
                true => OwnerChoice::Default,
                false => OwnerChoice::Explicit(self.owner.clone()),
            },
            ..LifetimePolicy::default()
        }
    }

    /// Kills the process that the engine is connected to. Requests that it has already sent stay in
    /// flight.
    pub(super) fn kill_newest(&mut self) {
        if let Some(process) = self.processes.pop() {
            self.clean_up_process(&process);
        }
        // If an older process is still running, the engine reconnects to it.
        if let Some(serial) = self.processes.last().map(|process| process.serial) {
            self.connect_engine(serial);
        }
    }

    /// Removes a process that has failed, or has finished while a newer one keeps running.
    pub(super) fn exit(&mut self, serial: u32) {
        let index = self
            .processes
            .iter()
            .position(|process| process.serial == serial);
        if let Some(index) = index {
            if index + 1 == self.processes.len() {
                return self.kill_newest();
            }
            let process = self.processes.remove(index);
            self.clean_up_process(&process);
        }
    }

    /// Connects the engine to a process. The engine sends its state immediately, unless a fault
    /// delays it.
    fn connect_engine(&mut self, serial: u32) {
        let now = self.world.now();
        if let Some((delay, _)) = self.network.engine_delay.filter(|(_, until)| now < *until) {
            let timer = super::inject::FaultTimer::SendEngineState(serial);
            return self.schedule(
                now.after(delay),
                super::network::ScheduledEvent::FaultTimer(timer),
            );
        }
        self.send_engine_state(serial);
    }

    pub(super) fn send_engine_state(&mut self, serial: u32) {
        let whole = DesiredChange {
            whole: Some(self.desired.groups.clone()),
            // LIVE-2: every other process learns of a suspension only from the checkpoint.
            suspend: Some(self.desired.suspended).filter(|on| !on || serial % 2 == 1),
            shutdown: self.desired.shutdown,
            ..DesiredChange::default()
        };
        self.handle(serial, Input::Desired(whole));
        if serial > 1 {
            self.call_engine(|engine, ctx| engine.restarted(ctx));
        }
    }

    pub(super) fn clean_up_process(&mut self, process: &Process) {
        let serial = process.serial;
        for watch in process.watches.values() {
            self.world.watch_close(watch.id);
        }
        if self.fleet.is_some() {
            self.stop_operator(serial);
        }
        self.event_queue.retain(|_, event| event.outlives(serial));
        self.observe(&Fact::ProcessDied { process: serial });
        let now = self.world.now();
        if let Some(recorder) = &mut self.recorder {
            recorder.record_death(serial, now);
        }
    }

    /// Pauses the newest process for `duration`.
    pub(super) fn pause(&mut self, duration: Span) {
        let until = self.world.now().after(duration);
        let Some(process) = self.processes.last_mut() else {
            return;
        };
        let was_running = process.paused_until.is_none();
        process.paused_until = process.paused_until.max(Some(until));
        let serial = process.serial;
        if was_running {
            self.schedule(until, ScheduledEvent::Resume(serial));
        }
    }

    /// Resumes a paused process, and delivers everything that arrived during the pause.
    pub(super) fn resume(&mut self, serial: u32) {
        let now = self.world.now();
        let Some(index) = self.process_index(serial) else {
            return;
        };
        let process = &mut self.processes[index];
        if let Some(until) = process.paused_until.filter(|until| *until > now) {
            return self.schedule(until, ScheduledEvent::Resume(serial));
        }
        process.paused_until = None;
        let lease = process.buffered_lease_response.take();
        process.history.resumed_at = now;
        for event in std::mem::take(&mut process.buffered_events) {
            self.handle_event(serial, event);
        }
        if let Some(response) = lease {
            self.on_lease_response(serial, response);
        }
    }
}

/// Returns the driver's pod with this number.
pub(super) fn driver_pod(number: u32) -> OwnerReference {
    OwnerReference {
        api_version: "v1".to_owned(),
        kind: "Pod".to_owned(),
        name: format!("driver-{number}"),
        uid: format!("driver-pod-{number}"),
    }
}
