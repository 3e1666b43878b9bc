//! Runs a Fleet's [`FleetOperator`]: wakes it, and executes its commands in the background.

use super::{
    drains::Watcher,
    incidents,
    pods::Pods,
    prober::{self, Prober},
    resource::FleetResource,
    settings::Spec,
    status::{Sources, Status},
    writes,
};
use evenkeel_core::{
    Time, Uid,
    operator::{Command, FleetOperator, Inherited},
};
use evenkeel_port::util::lock;
use evenkeel_runtime::{Handle, Internals};
use kube::ResourceExt;
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{sync::Notify, task::AbortHandle, time::sleep};
use tracing::Instrument;

pub(super) struct Machine {
    pub pods: Pods,
    /// The UID that the Fleet has or had.
    pub fleet_uid: String,
    state: Mutex<State>,
    /// Signals that the state machine wants an earlier wake-up.
    is_due: Notify,
    /// Signals that the Fleet's status may have changed, or that the Fleet has finished.
    pub has_changed: Notify,
}

pub(super) struct State {
    pub operator: FleetOperator,
    pub prober: Prober,
    pub spec: Spec,
    /// The UID of the Fleet's Lease.
    pub lease: Option<Uid>,
    /// Whether the operator can set a readiness gate, and when that was found.
    pub has_gates: Option<(bool, Time)>,
    /// Whether the workers of a deleted Fleet are gone.
    pub is_finished: bool,
    /// The controller, and the task that wakes the state machine.
    running: Option<(Handle, AbortHandle)>,
}

impl State {
    pub fn sources(&self) -> Sources {
        Sources {
            memory: self.operator.memory().clone(),
            probes: self.prober.probes.clone(),
            samples: self.prober.samples.clone(),
        }
    }
}

impl Machine {
    /// `stored` is the status that an earlier operator has left, with its sources and its spec.
    pub fn new(
        pods: Pods,
        fleet: &FleetResource,
        spec: &Spec,
        stored: &Status,
        (mut sources, before): (Sources, Option<Spec>),
    ) -> Arc<Self> {
        sources.memory.probed = sources.probes.keys().copied().collect();
        let inherited = Inherited {
            memory: sources.memory,
            declared: before.map(|it| it.for_operator(&pods).declared()),
            may_have_budget: stored.may_have_budget(),
            legacy: stored.is_legacy().then(|| stored.are_all_workers_ready()),
        };
        let name = pods.fleet.1.as_str().into();
        let mut operator =
            FleetOperator::new(name, spec.for_operator(&pods), fleet.existence(), inherited);
        operator.on_fleet(fleet.existence(), fleet.has_finalizer());
        let state = State {
            operator,
            prober: Prober::new(sources.probes, sources.samples, spec),
            spec: spec.clone(),
            lease: None,
            has_gates: None,
            is_finished: false,
            running: None,
        };
        Arc::new(Self {
            pods,
            fleet_uid: fleet.uid().unwrap_or_default(),
            state: Mutex::new(state),
            is_due: Notify::new(),
            has_changed: Notify::new(),
        })
    }

    pub fn start(self: &Arc<Self>, handle: Handle) {
        let task = tokio::spawn(self.clone().wake(handle.clone()).in_current_span());
        self.step(|state, _| state.running = Some((handle, task.abort_handle())));
    }

    /// Ends the wake-ups. Requests in flight finish, and cause no further ones.
    pub fn stop(&self) {
        if let Some((_, task)) = lock(&self.state).running.take() {
            task.abort();
        }
    }

    pub fn set_spec(self: &Arc<Self>, spec: &Spec) {
        self.step(|state, _| {
            state.operator.on_spec(spec.for_operator(&self.pods));
            state.prober.set_spec(spec);
            state.spec = spec.clone();
        });
    }

    pub fn read<T>(&self, read: impl FnOnce(&State) -> T) -> T {
        read(&lock(&self.state))
    }

    /// Passes an input to the state machine, and starts its commands.
    pub fn step<T>(self: &Arc<Self>, input: impl FnOnce(&mut State, Time) -> T) -> T {
        let state = &mut *lock(&self.state);
        let wake_at = state.operator.wake_at();
        let result = input(state, self.pods.context.now());
        while state.running.is_some()
            && let Some(command) = state.operator.poll()
        {
            self.execute(state, command);
        }
        if state.operator.wake_at() < wake_at {
            self.is_due.notify_one();
        }
        result
    }

    fn execute(self: &Arc<Self>, state: &mut State, command: Command) {
        let Some((handle, _)) = &state.running else {
            return;
        };
        let machine = self.clone();
        match command {
            Command::Report(report) => _ = Internals(handle).send_work(report),
            Command::Busy(id) => _ = handle.busy(id),
            Command::Release(ids) => _ = handle.release(ids),
            Command::Probe(request) => {
                let prepared = state.prober.prepare(&request);
                spawn(prober::run(machine, handle.clone(), request, prepared));
            }
            Command::Write(write) => spawn(async move {
                let result = writes::execute(&machine, &write).await;
                machine.step(|state, now| state.operator.on_written(now, &write, &result));
            }),
            Command::Warn(reason, note) => self.pods.events.warn(reason, &note),
            Command::ReportCrash(id) => spawn(incidents::report_crash(self.pods.clone(), id)),
            Command::Finish => {
                state.is_finished = true;
                self.has_changed.notify_one();
            }
        }
    }

    async fn wake(self: Arc<Self>, handle: Handle) {
        let (mut watcher, mut status) = (Watcher::new(self.pods.clone()), handle.status());
        while let Ok(snapshot) = handle.snapshot().await {
            let wait = self.step(|state, now| {
                state.operator.on_surroundings(watcher.surroundings(state));
                if state.operator.wake_at() <= now {
                    state.operator.run(now, &snapshot);
                    state.prober.forget_unused(&state.operator, &snapshot);
                    self.has_changed.notify_one();
                }
                state.operator.wake_at().since(now)
            });
            let awaits_list = !snapshot.is_acting();
            drop(snapshot);
            tokio::select! {
                () = sleep(Duration::from_millis(wait.0)) => {}
                () = self.is_due.notified() => {}
                () = watcher.changed() => {}
                Ok(()) = status.changed(), if awaits_list => {
                    self.step(|state, _| state.operator.on_status());
                }
            }
        }
    }
}

fn spawn(task: impl Future<Output = ()> + Send + 'static) {
    tokio::spawn(task.in_current_span());
}
