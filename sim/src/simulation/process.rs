//! One controller's process: its clock, its lease, its watches, and how it starts and dies.

use super::{Simulation, network::ScheduledEvent};
use crate::invariants::Fact;
use evenkeel::{
    core::{
        Controller, Input, RequestId, Span, Time,
        input::{DesiredChange, WatchEvent},
    },
    fake::{WatchId, World},
    port::{Lease, LeaseError},
    shell::{Identity, LeaseKeeper},
};
use jiff::Timestamp;
use std::collections::{BTreeMap, VecDeque};

/// A process that lives.
pub(super) struct Process {
    /// Its number, from 1.
    pub serial: u32,
    pub controller: Controller,
    /// When the controller is to be woken, by the world's clock: it changes with inputs only, and is asked for far more often.
    wake: Option<Time>,
    /// When it was started: its clock begins there.
    pub started: Time,
    pub keeper: LeaseKeeper,
    pub watches: BTreeMap<RequestId, OpenWatch>,
    /// Until when it stands still.
    pub paused_until: Option<Time>,
    /// What came while it stood still.
    pub buffered_inputs: Vec<Input>,
    /// An answer about the lease that came while it stood still.
    pub buffered_lease_response: Option<Result<Option<Lease>, LeaseError>>,
    /// How far its wall clock is off, in milliseconds.
    pub wall_offset_ms: i64,
    /// The incarnation in which it was last given a listing.
    pub last_list_incarnation: Option<u32>,
}

/// An open watch.
pub(super) struct OpenWatch {
    pub id: WatchId,
    /// Until when its last event is under way: order is kept.
    pub last_delivery: Time,
    /// Until when the last event of each object is under way, where only their order is kept.
    pub last_per_object: BTreeMap<evenkeel::core::Name, (Time, u64)>,
    /// Until when a bookmark is under way, or an event that kept the order of all: nothing overtakes those.
    pub barrier: Time,
    /// What it showed last.
    pub history: VecDeque<WatchEvent>,
}

impl Process {
    /// Its own time.
    pub fn local_time(&self, now: Time) -> Time {
        Time(now.since(self.started).0)
    }

    /// When it is to be woken, by the world's clock.
    pub fn wakes_at(&self) -> Option<Time> {
        self.wake.filter(|_| self.paused_until.is_none())
    }

    /// Gives its controller an input, by its own clock.
    pub fn handle(&mut self, at: Time, input: Input) {
        self.controller.handle(at, input);
        self.wake = wake_time(&self.controller, self.started);
    }

    /// Its wall clock.
    pub fn wall_time(&self, now: Time) -> Timestamp {
        let true_millis = World::wall(now).as_millisecond();
        Timestamp::from_millisecond(true_millis.saturating_add(self.wall_offset_ms))
            .unwrap_or(Timestamp::MAX)
    }
}

impl Simulation {
    /// Starts a process, to which the engine talks from now on. `elsewhere`: in another pod, so that it can't tell
    /// whether those before it are dead.
    pub(super) fn start_process(&mut self, in_new_pod: bool) {
        self.process_count += 1;
        let serial = self.process_count;
        if in_new_pod {
            self.network.driver_pods += 1;
        }
        let pod = format!("driver-{}", self.network.driver_pods);
        let now = self.world.now();
        let controller = Controller::new(self.setup.config.clone(), self.setup.fleet.clone());
        let process = Process {
            serial,
            wake: wake_time(&controller, now),
            controller,
            started: now,
            keeper: LeaseKeeper::new(
                Identity::made_up(&pod, serial),
                self.setup.config.living.lease_duration,
            ),
            watches: BTreeMap::new(),
            paused_until: None,
            buffered_inputs: Vec::new(),
            buffered_lease_response: None,
            wall_offset_ms: 0,
            last_list_incarnation: None,
        };
        self.processes.push(process);
        self.report.controllers += 1;
        if let Some(recorder) = &mut self.recorder {
            recorder.record_start(serial, now);
        }
        self.observe(&Fact::ProcessStarted { process: serial });
        self.connect_engine(serial);
    }

    /// The process that the engine talks to dies. What it had sent is under way still.
    pub(super) fn kill_newest(&mut self) {
        if let Some(process) = self.processes.pop() {
            self.clean_up_process(&process);
        }
        // Where an older one lives on, the engine talks to that again.
        if let Some(serial) = self.processes.last().map(|process| process.serial) {
            self.connect_engine(serial);
        }
    }

    /// A process that has finished exits, while a newer one lives on.
    pub(super) fn exit(&mut self, serial: u32) {
        let index = self
            .processes
            .iter()
            .position(|process| process.serial == serial);
        if let Some(index) = index {
            let process = self.processes.remove(index);
            self.clean_up_process(&process);
        }
    }

    /// The engine begins to talk to that process: it says what it wants, and repeats what it knows.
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
            suspend: Some(self.desired.suspended),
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
        self.event_queue.retain(|_, event| event.outlives(serial));
        self.observe(&Fact::ProcessDied { process: serial });
        let now = self.world.now();
        if let Some(recorder) = &mut self.recorder {
            recorder.record_death(serial, now);
        }
    }

    /// The newest process stands still until then.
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

    /// A process that stood still goes on: what came meanwhile is there at once.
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
        for input in std::mem::take(&mut process.buffered_inputs) {
            self.handle(serial, input);
        }
        if let Some(response) = lease {
            self.on_lease_response(serial, response);
        }
    }
}

/// When that controller is to be woken, by the world's clock.
fn wake_time(controller: &Controller, started: Time) -> Option<Time> {
    let (at, _) = controller.wake_at()?;
    (at != Time::NEVER).then(|| started.after(Span(at.0)))
}
