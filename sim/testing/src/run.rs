//! One run: starts and stops the processes as the cluster and the faults demand.
//!
//! The faults come from the simulator's generator, and the invariants and the shrinking from its
//! search. The runtime shows each step through the port's hidden `Observer`. Each process has its
//! own paused tokio runtime, because only dropping a runtime ends tasks whose handles are unknown.
//! `hosts/lockstep.rs` keeps their clocks in order.

use crate::{
    Pod, Simulation,
    cluster::{Connection, CurrentConnection},
    expect::{DriverResult, Observed},
    fault::Injection,
    hosts::{DRIVER, Hosts},
    outcome::Exit,
    panics, shared,
    state::{DriverCommand, Log, State, lock},
    trace::seconds,
};
use evenkeel::{Span, Time};
use futures::future::LocalBoxFuture;
use std::{
    cell::RefCell,
    collections::BTreeMap,
    panic::{AssertUnwindSafe, catch_unwind},
    rc::Rc,
    sync::{Arc, Mutex, OnceLock},
    thread,
};

/// The stack size of a program's main thread.
const STACK_BYTES: usize = 8 << 20;
/// How long the end of `main` waits for the shutdown of a dropped fleet.
const DROP_TIMEOUT: Span = Span::seconds(60);

/// Everything that determines a run of a simulation.
#[derive(Clone)]
pub(crate) struct Plan {
    pub seed: u64,
    /// The time within which random faults start.
    pub period: Span,
    /// The faults, each with its index among all faults of the seed.
    pub faults: Vec<(usize, (Time, Injection))>,
    /// The driver's result in the seed's run without faults, once it was needed.
    expected: Arc<OnceLock<Option<DriverResult>>>,
}

impl Plan {
    pub fn new(seed: u64, period: Span, faults: Vec<(Time, Injection)>) -> Self {
        Self {
            seed,
            period,
            faults: faults.into_iter().enumerate().collect(),
            expected: Arc::default(),
        }
    }

    /// Returns the same plan with other faults.
    pub fn with_faults(&self, faults: &[(usize, (Time, Injection))]) -> Self {
        Self {
            faults: faults.to_vec(),
            ..self.clone()
        }
    }
}

/// Runs a plan. `log` says what to record, and is returned with the run's events and its duration.
pub(crate) fn run(simulation: &Simulation, plan: &Plan, log: Log) -> (Log, Span) {
    let (mut log, duration) = run_once(simulation, plan, log);
    let needs_comparison = log.problem.is_none() && !plan.faults.is_empty();
    if let Some(result) = log.observed.result.clone().filter(|_| needs_comparison) {
        let expected = plan.expected.get_or_init(|| {
            let (log, _) = run_once(simulation, &plan.with_faults(&[]), Log::default());
            log.observed.result
        });
        if let Some(message) = result.difference(expected.as_ref()) {
            log.fail(Time(duration.0), "result", message);
        }
    }
    (log, duration)
}

fn run_once(simulation: &Simulation, plan: &Plan, log: Log) -> (Log, Span) {
    let run = || {
        panics::capture(log.is_verbose);
        shared::scope(plan.seed, || Run::new(simulation, plan, log).finish())
    };
    // A new thread has no state of an earlier run, and is outside the test's own runtime.
    thread::scope(|scope| {
        let thread = thread::Builder::new().stack_size(STACK_BYTES);
        let thread = thread.spawn_scoped(scope, run).expect("a thread starts");
        thread.join().unwrap_or_else(|panic| {
            std::panic::resume_unwind(panic);
        })
    })
}

struct Run<'a> {
    simulation: &'a Simulation,
    hosts: Box<dyn Hosts>,
    state: Arc<Mutex<State>>,
    drivers: u32,
    /// The running workers and their hosts, by the UID of their pod.
    workers: BTreeMap<String, (String, Pod)>,
    /// The processes that have returned during the last step.
    exits: Rc<RefCell<Vec<(Process, Exit)>>>,
    /// When the driver returned, if it has.
    returned_at: Option<Time>,
    deadline: Time,
}

enum Process {
    Driver(u32),
    /// The worker in the pod with this UID.
    Worker(String),
}

impl<'a> Run<'a> {
    fn new(simulation: &'a Simulation, plan: &Plan, log: Log) -> Self {
        let hosts = simulation.hosts(plan.seed);
        let mut state = State::new(simulation, plan.seed, hosts.clock(), log);
        let mut end = Time(plan.period.0);
        for (index, (at, injection)) in plan.faults.iter().cloned() {
            end = end.max(at.after(injection.duration()));
            if let Some(name) = injection.scripted_name() {
                let description = format!("{name} at {}", seconds(at.0));
                state.faults.scripted.insert(index, description);
            }
            state.set_timer(at, move |state| state.inject(index, injection));
        }
        state.faults.is_patient = !simulation.random_faults().is_empty();
        state.set_timer(end, State::discard_waiting_faults);
        Self {
            simulation,
            hosts,
            state: Arc::new(Mutex::new(state)),
            drivers: 0,
            workers: BTreeMap::new(),
            exits: Rc::default(),
            returned_at: None,
            deadline: end.after(simulation.time_limit),
        }
    }

    fn finish(mut self) -> (Log, Span) {
        // A custom fault may panic, and so does turmoil after a task's panic.
        if catch_unwind(AssertUnwindSafe(|| while self.step() {})).is_err() {
            self.fail_with_panic(None, panics::take().unwrap_or_default());
        }
        let mut state = lock(&self.state);
        state.driver = None;
        state.log.observed = Observed::take();
        (std::mem::take(&mut state.log), Span(state.now().0))
    }

    /// Advances to the next event, and returns whether the run continues.
    fn step(&mut self) -> bool {
        let mut state = lock(&self.state);
        if state.commands.is_empty() && !state.pods_changed {
            let next = self.hosts.next_step().into_iter().chain(state.next_due());
            state.advance(next.fold(self.deadline, Time::min));
        }
        let (now, commands) = (state.now(), std::mem::take(&mut state.commands));
        let pods_changed = std::mem::take(&mut state.pods_changed);
        drop(state);
        for command in commands {
            match command {
                DriverCommand::Start => self.start_driver(now),
                DriverCommand::Kill => self.kill(DRIVER),
                DriverCommand::Pause(duration) => self.hosts.pause(DRIVER, duration),
            }
        }
        if pods_changed {
            self.sync_workers();
        }
        if self.hosts.next_step().is_some_and(|at| at <= now) {
            let host = self.hosts.step();
            if let Some(panic) = panics::take() {
                let host = host.map(str::to_owned);
                self.fail_with_panic(host.as_deref(), panic);
            }
            for (process, exit) in self.exits.take() {
                self.on_exit(process, exit);
            }
        }
        self.continues(now)
    }

    fn continues(&mut self, now: Time) -> bool {
        let mut state = lock(&self.state);
        // A driver may crash while the end of its `main` waits for a shutdown.
        self.returned_at = self.returned_at.filter(|_| state.driver.is_some());
        if let Some(at) = self.returned_at {
            if !state.checks.values().any(|it| it.is_drop_pending())
                || now >= at.after(DROP_TIMEOUT)
            {
                state.each_fleet(|fleet| fleet.check_leftovers());
                state.check_script();
                return false;
            }
        } else if now >= self.deadline {
            state.fail_with_timeout(self.simulation.time_limit);
        } else {
            state.each_fleet(|fleet| fleet.check_duties());
        }
        state.log.problem.is_none()
    }

    fn start(
        &mut self,
        host: &str,
        now: Time,
        process: Process,
        main: LocalBoxFuture<'static, Exit>,
    ) {
        let exits = self.exits.clone();
        let program = async move {
            let exit = main.await;
            exits.borrow_mut().push((process, exit));
        };
        self.hosts.start(host, now, Box::pin(program));
    }

    fn kill(&mut self, host: &str) {
        self.hosts.kill(host);
        // A killed program would not have run its destructors, so their panics don't count.
        panics::take();
    }

    fn start_driver(&mut self, now: Time) {
        self.drivers += 1;
        self.returned_at = None;
        let driver = self.drivers;
        let mut state = lock(&self.state);
        state.driver = Some(driver);
        state.record("the driver starts".to_owned());
        let connection = Connection {
            state: self.state.clone(),
            fleet: state.fleet.clone(),
            driver,
        };
        drop(state);
        *lock(&shared::shared::<CurrentConnection>().0) = Some(connection.clone());
        let main = self.simulation.driver_main(Arc::new(connection));
        self.start(DRIVER, now, Process::Driver(driver), main);
    }

    /// Starts, signals and kills workers, so that they match their containers.
    fn sync_workers(&mut self) {
        let shared_state = self.state.clone();
        let mut state = lock(&shared_state);
        let mut running = BTreeMap::new();
        for pod in Vec::from_iter(state.world.pods().cloned()) {
            if state.world.is_main_running(&pod) {
                running.insert(pod.metadata.uid.clone(), pod);
            } else if pod.metadata.deletion_timestamp.is_some() {
                state.world.finish_termination(&pod.metadata.name);
            }
        }
        state.publish_changes();
        let mut killed = Vec::new();
        self.workers.retain(|uid, (host, worker)| {
            if !running.contains_key(uid) {
                state.record_worker(worker, "is killed");
                state
                    .of(&worker.fleet().into())
                    .checks
                    .duties
                    .forget(worker.id());
                killed.push(host.clone());
            }
            running.contains_key(uid)
        });
        let now = state.now();
        for (uid, pod) in running {
            if !self.workers.contains_key(&uid)
                && let Some(worker) = state.manifests.get(&uid).and_then(|it| Pod::new(&pod, it))
            {
                state.record_worker(&worker, "starts");
                state
                    .of(&worker.fleet().into())
                    .checks
                    .duties
                    .on_worker_started(worker.id());
                let host = pod.status.pod_ip.clone().unwrap_or_default();
                let main = self.simulation.worker_main(worker.clone());
                self.start(&host, now, Process::Worker(uid.clone()), main);
                self.workers.insert(uid.clone(), (host, worker));
            }
            if let Some((_, worker)) = self.workers.get(&uid)
                && pod.metadata.deletion_timestamp.is_some()
                && !worker.is_terminating()
            {
                state.record_worker(worker, "receives SIGTERM");
                worker.send_sigterm();
            }
        }
        // Destructors may use the cluster.
        drop(state);
        for host in killed {
            self.kill(&host);
        }
    }

    fn on_exit(&mut self, process: Process, exit: Exit) {
        match process {
            Process::Driver(driver) => {
                let mut state = lock(&self.state);
                if state.driver != Some(driver) {
                    return;
                }
                state.record("the driver returns".to_owned());
                self.returned_at = Some(state.now());
                if exit.code != 0 {
                    let error = exit.error.unwrap_or(format!("exit code {}", exit.code));
                    // The numbers in a message depend on the other faults.
                    let key = error.replace(|it: char| it.is_ascii_digit(), "");
                    state.fail(key, format!("the driver failed: {error}"));
                }
            }
            Process::Worker(uid) => {
                let Some((host, worker)) = self.workers.remove(&uid) else {
                    return;
                };
                self.kill(&host);
                let mut state = lock(&self.state);
                let (id, code) = (worker.id(), exit.code);
                let error = exit.error.map(|it| format!(": {it}")).unwrap_or_default();
                state.record_worker(&worker, &format!("exits with code {code}{error}"));
                state.of(&worker.fleet().into()).checks.duties.forget(id);
                // With turmoil, the pod may have been removed earlier in the same step.
                drop(state.world.kill_container(worker.name(), code, None));
                state.publish_changes();
            }
        }
    }

    fn fail_with_panic(&self, host: Option<&str>, panic: panics::Panic) {
        let worker = self.workers.values().find(|(it, _)| Some(&**it) == host);
        let process = match worker {
            Some((_, pod)) => lock(&self.state).name_of(pod),
            None if host == Some(DRIVER) => "the driver".to_owned(),
            None => "the test".to_owned(),
        };
        let panics::Panic { location, message } = panic;
        let message = format!("{process} panicked at {location}:\n{message}");
        lock(&self.state).fail(location, message);
    }
}
