//! One run: starts and stops the processes as the cluster and the faults demand.
//!
//! The faults come from the simulator's generator, and the invariants and the shrinking from its
//! search. The runtime shows each step through the port's hidden `Observer`. Each process has its
//! own paused tokio runtime, because only dropping a runtime ends tasks whose handles are unknown.
//! `hosts/lockstep.rs` keeps their clocks in order.

use crate::{
    Simulation,
    cluster::{Connection, CurrentConnection},
    expect::Observed,
    hosts::{DRIVER, Hosts},
    outcome::Exit,
    panics,
    record::{Detail, Job, Record},
    replay::Token,
    runner, shared,
    state::{HostCommand, Log, State, lock},
    trace::seconds,
    workers::Workers,
};
use evenkeel::{Span, Time};
use futures::future::LocalBoxFuture;
use std::{
    cell::RefCell,
    future::poll_fn,
    panic::{AssertUnwindSafe, catch_unwind},
    rc::Rc,
    sync::{Arc, Mutex},
    task::Poll,
    thread,
};

/// The stack size of a program's main thread.
const STACK_BYTES: usize = 8 << 20;
/// How long the end of `main` waits for the shutdown of a dropped fleet.
const DROP_TIMEOUT: Span = Span::seconds(60);
/// How long a service that has exited stays down, as in a kubelet's first backoff.
const SERVICE_BACKOFF: Span = Span::seconds(10);

/// Executes a job. A driver's result is compared with that of a second run, which has no faults.
pub(crate) fn run(simulation: &Simulation, Job { token, detail, .. }: &Job) -> Record {
    let log = Log {
        is_verbose: *detail == Detail::Verbose,
        flights: (*detail == Detail::Flights).then(Vec::new),
        ..Log::default()
    };
    let mut log = run_once(simulation, token, log);
    let needs_comparison = log.problem.is_none() && !token.faults.is_empty();
    if let Some(result) = log.observed.result.take().filter(|_| needs_comparison) {
        let without_faults = Token {
            faults: Vec::new(),
            ..*token
        };
        let expected = run_once(simulation, &without_faults, Log::default());
        if let Some(message) = result.difference(expected.observed.result.as_ref()) {
            log.fail(Time(log.duration.0), "result", message);
        }
    }
    Record::new(log, *detail)
}

fn run_once(simulation: &Simulation, token: &Token, log: Log) -> Log {
    let run = || {
        runner::seed_this_thread(token.seed);
        panics::capture(log.is_verbose);
        shared::scope(token.seed, || Run::new(simulation, token, log).finish())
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
    workers: Workers,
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
    Service(usize),
}

impl<'a> Run<'a> {
    fn new(simulation: &'a Simulation, token: &Token, log: Log) -> Self {
        let hosts = simulation.hosts(token.seed);
        let mut state = State::new(simulation, token.seed, hosts.clock(), log);
        let mut end = Time(token.period.0);
        let faults = simulation.draw(token.seed, token.period).into_iter();
        let faults = faults.enumerate();
        for (index, (at, injection)) in faults.filter(|(index, _)| token.faults.contains(index)) {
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
            workers: Workers::default(),
            exits: Rc::default(),
            returned_at: None,
            deadline: end.after(simulation.time_limit),
        }
    }

    fn finish(mut self) -> Log {
        // A custom fault may panic, and so does turmoil after a task's panic.
        if catch_unwind(AssertUnwindSafe(|| while self.step() {})).is_err() {
            self.fail_with_panic(None, panics::take().unwrap_or_default());
        }
        let mut state = lock(&self.state);
        state.driver = None;
        state.log.problem = state.log.problem.take().or(state.log.omission.take());
        state.log.observed = Observed::take();
        state.log.duration = Span(state.now().0);
        std::mem::take(&mut state.log)
    }

    /// Advances to the next event, and returns whether the run continues.
    fn step(&mut self) -> bool {
        let mut state = lock(&self.state);
        self.hosts.schedule_woken(state.now());
        if state.commands.is_empty() && !state.pods_changed {
            let next = self.hosts.next_step().into_iter().chain(state.next_due());
            let duties = state.checks.values();
            let duties = duties.filter_map(|checks| checks.duties.next_due(state.now()));
            let next = next.chain(duties).fold(self.deadline, Time::min);
            state.advance(next);
        }
        if self.returned_at.is_none() {
            state.each_fleet(|fleet| fleet.check_duties());
        }
        let (now, commands) = (state.now(), std::mem::take(&mut state.commands));
        let pods_changed = std::mem::take(&mut state.pods_changed);
        drop(state);
        runner::set_clock(now);
        self.hosts.set_time(now);
        for command in commands {
            match command {
                HostCommand::StartDriver => self.start_driver(now),
                HostCommand::StartService(index) => self.start_service(now, index),
                HostCommand::Kill(host) => self.kill(&host),
                HostCommand::PowerOff(host) => {
                    self.hosts.power_off(&host);
                    panics::take();
                }
                HostCommand::Reset(host) => {
                    self.hosts.reset_connections(&host);
                    self.workers.reset_connections(&host);
                }
            }
        }
        if pods_changed {
            self.sync_workers(now);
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

    fn start_service(&mut self, now: Time, index: usize) {
        let mut state = lock(&self.state);
        let service = &mut state.services[index];
        service.is_running = true;
        let (host, event) = (
            service.host.clone(),
            format!("service {} starts", service.name),
        );
        state.record(event);
        drop(state);
        self.start(
            &host,
            now,
            Process::Service(index),
            self.simulation.service_main(index),
        );
    }

    fn start_driver(&mut self, now: Time) {
        // The channels of a driver whose machine was lost close only now.
        if self.drivers > 0 {
            self.kill(DRIVER);
        }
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
        let mut main = self.simulation.driver_main(Arc::new(connection));
        let state = self.state.clone();
        let until_crash = poll_fn(move |cx| {
            let may_run = |state: &State| state.driver == Some(driver) || state.finishes_instant;
            let may_run = may_run(&lock(&state));
            match may_run {
                true => main.as_mut().poll(cx),
                false => Poll::Pending,
            }
        });
        self.start(DRIVER, now, Process::Driver(driver), Box::pin(until_crash));
    }

    fn sync_workers(&mut self, now: Time) {
        // Destructors may use the cluster, so the lock must not be held below.
        let changes = self.workers.sync(&mut lock(&self.state));
        for (uid, host, pod) in changes.started {
            let main = self.simulation.worker_main(pod);
            self.start(&host, now, Process::Worker(uid), main);
        }
        self.hosts.set_faults(now, changes.faults);
        for host in changes.powered_off {
            self.hosts.power_off(&host);
        }
        for host in changes.killed {
            self.hosts.kill(&host);
        }
        // These programs would not have run their destructors, so their panics don't count.
        panics::take();
    }

    fn on_exit(&mut self, process: Process, exit: Exit) {
        match process {
            Process::Driver(driver) => {
                let mut state = lock(&self.state);
                if state.driver != Some(driver) {
                    return;
                }
                if let Some(end) = state
                    .silences
                    .full_disks
                    .get(DRIVER)
                    .filter(|_| exit.code != 0)
                {
                    let downtime = end.since(state.now());
                    state.record(format!(
                        "the driver {exit}, and restarts when its disk has space"
                    ));
                    state.crash_driver(downtime);
                    return;
                }
                state.record(match exit.code {
                    0 => "the driver returns".to_owned(),
                    code => format!("the driver exits with code {code}"),
                });
                self.returned_at = Some(state.now());
                if exit.code != 0 {
                    let error = exit.error.unwrap_or(format!("exit code {}", exit.code));
                    // The numbers in a message depend on the other faults.
                    let key = error.replace(|it: char| it.is_ascii_digit(), "");
                    state.fail(key, format!("the driver failed: {error}"));
                }
            }
            Process::Service(index) => {
                let mut state = lock(&self.state);
                let service = &state.services[index];
                let (host, event) = (
                    service.host.clone(),
                    format!("service {} {exit}", service.name),
                );
                state.record(event.clone());
                if !state.services[index].is_disturbed {
                    state.fail("service", event);
                }
                let restart = state.now().after(SERVICE_BACKOFF);
                state.excuse_until(restart);
                state.stop_service(index, HostCommand::Kill(host), restart);
            }
            Process::Worker(uid) => {
                let host = self.workers.on_exit(&mut lock(&self.state), &uid, exit);
                if let Some(host) = host {
                    self.kill(&host);
                }
            }
        }
    }

    fn fail_with_panic(&self, host: Option<&str>, panic: panics::Panic) {
        let process = match host.and_then(|host| self.workers.on_host(host)) {
            Some(pod) => lock(&self.state).name_of(pod),
            None if host == Some(DRIVER) => "the driver".to_owned(),
            None => "the test".to_owned(),
        };
        let panics::Panic { location, message } = panic;
        let message = format!("{process} panicked at {location}:\n{message}");
        lock(&self.state).fail(location, message);
    }
}
