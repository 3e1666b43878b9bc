//! Spawns, signals and kills the real processes, and passes on what they do.

use super::{
    Programs, api,
    flight::Follower,
    output::{Output, unexpected_output},
    socket::Sockets,
};
use crate::{
    Simulation,
    cluster::{Connection, CurrentConnection},
    failure::{BACKTRACE_HEADING, output_directory},
    hosts::{DRIVER, Hosts, Program, links::HostFaults, lockstep::Lockstep},
    outcome::Exit,
    shared,
    state::{State, lock},
    trace::Entry,
};
use evenkeel::{Span, Time, fake::World};
use evenkeel_kernel::{Command, Config, Event, Kernel, Stream};
use futures::FutureExt as _;
use std::{
    cell::{OnceCell, RefCell},
    collections::{BTreeMap, BTreeSet},
    future::poll_fn,
    net::Ipv4Addr,
    pin::pin,
    rc::Rc,
    task::{Context, Poll, Waker},
    time::Duration,
};

/// An address outside the range of the fake cluster's pods.
pub(super) const DRIVER_ADDRESS: Ipv4Addr = Ipv4Addr::new(172, 16, 0, 2);
pub(super) const FLIGHT_PATH: &str = "/dev/flight";
/// The limits beyond which a thread counts as spinning.
const MAX_TURN: Duration = Duration::from_secs(10);
const MAX_CALLS: u64 = 1_000_000;

/// The hosts of a run with programs.
pub(crate) struct Machines {
    shared: Rc<Shared>,
    /// The futures that stand for the processes.
    mains: BTreeMap<Ipv4Addr, Program>,
    /// Runs the API server's connections.
    api: Lockstep,
    faults: HostFaults,
    now: Time,
    /// Whether a process may have to start, or to receive SIGTERM.
    needs_poll: bool,
}

/// The state that the hosts share with the futures that stand for their processes.
pub(super) struct Shared {
    pub programs: Programs,
    situations: Vec<String>,
    sockets: Rc<Sockets>,
    processes: RefCell<BTreeMap<Ipv4Addr, Process>>,
}

/// The run's instance of [`Shared`].
#[derive(Default)]
struct Current(OnceCell<Rc<Shared>>);

struct Process {
    output: Output,
    /// The flight record of each fleet that it has started.
    flights: BTreeMap<u32, Follower>,
    exit: Option<Exit>,
}

pub(super) fn current() -> Rc<Shared> {
    let current = shared::<Current>().0.get().cloned();
    current.expect("the hosts exist before their processes")
}

/// Returns the newest driver's connection. All processes start after the first driver.
pub(super) fn connection() -> Connection {
    let connection = lock(&shared::<CurrentConnection>().0).clone();
    connection.expect("a driver has started")
}

pub(super) fn address_of(host: &str) -> Ipv4Addr {
    match host {
        DRIVER => DRIVER_ADDRESS,
        pod => pod.parse().expect("the fake cluster has IPv4 addresses"),
    }
}

fn host_at(address: Ipv4Addr) -> String {
    match address {
        DRIVER_ADDRESS => DRIVER.to_owned(),
        pod => pod.to_string(),
    }
}

impl Shared {
    pub async fn run(
        &self,
        command: Command,
        name: String,
        sigterm: impl Future<Output = ()>,
    ) -> Exit {
        if let Err(error) = self.sockets.kernel().spawn(&command) {
            let message = format!("{} cannot be started: {error}", command.program.display());
            connection().state().fail("start", message);
        }
        let process = Process {
            output: Output::new(name, command.host != DRIVER_ADDRESS),
            flights: BTreeMap::new(),
            exit: None,
        };
        self.processes.borrow_mut().insert(command.host, process);
        let mut sigterm = pin!(sigterm.fuse());
        poll_fn(|cx| {
            if sigterm.as_mut().poll(cx).is_ready() {
                self.sockets.kernel().terminate(command.host);
            }
            let mut processes = self.processes.borrow_mut();
            let exit = (processes.get_mut(&command.host)).and_then(|it| it.exit.take());
            exit.map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }

    /// Runs the processes until they wait, or the run has failed. Returns whether one has exited.
    fn run_processes(&self) -> bool {
        let (connection, mut kernel) = (connection(), self.sockets.kernel());
        let mut processes = self.processes.borrow_mut();
        loop {
            kernel.fill_next_disk(connection.state().awaits_write());
            let next = kernel.run();
            if let Some(host) = kernel.take_filled_disk() {
                let name = processes.get(&host).map_or("a pod", |it| it.output.name());
                connection.state().on_disk_filled(host_at(host), name);
            }
            let Some((host, event)) = next else { break };
            let process = processes.get_mut(&host).expect("the process was started");
            if let Event::Output(Stream::Opened(number), bytes) = &event {
                let follower = process.flights.entry(*number).or_default();
                follower.receive(&connection, bytes);
            }
            let state = &mut *connection.state();
            let has_returned = host == DRIVER_ADDRESS && matches!(event, Event::Exited { .. });
            self.on_event(state, host, process, event);
            if has_returned {
                // Two runs may differ in nothing that their processes print.
                let digest = kernel.digest();
                let event = format!("the order of all system calls has the hash {digest:016x}");
                state.log.record_as(Entry::Detail, state.now(), &event);
            }
            if state.driver.is_none() && !state.finishes_instant {
                kernel.kill(DRIVER_ADDRESS);
            }
            if state.log.problem.is_some() {
                break;
            }
        }
        let state = &mut *connection.state();
        (processes.values_mut()).for_each(|it| it.output.check_for_panic(state));
        processes.values().any(|it| it.exit.is_some())
    }

    fn on_event(&self, state: &mut State, host: Ipv4Addr, process: &mut Process, event: Event) {
        let output = &mut process.output;
        match event {
            Event::Output(stream, bytes) => output.receive(state, stream, &bytes, &self.situations),
            Event::Exited { code } => {
                output.finish(state, &self.situations);
                let expected = self.programs.output.as_deref();
                let expected = expected.filter(|_| host == DRIVER_ADDRESS && code == 0);
                if let Some(message) = expected.and_then(|it| unexpected_output(output, it)) {
                    state.fail("result", message);
                }
                let error = output.last_error(code);
                process.exit = Some(Exit { code, error });
            }
            Event::Failed { reason, backtrace } => {
                // The message of a panic says more than the kernel knows.
                output.finish(state, &self.situations);
                let mut message = format!("{} {reason}", output.name());
                if !backtrace.is_empty() {
                    message.extend([BACKTRACE_HEADING, &backtrace]);
                }
                state.fail(reason, message);
            }
        }
    }
}

impl Machines {
    pub fn new(simulation: &Simulation, programs: &Programs, seed: u64, latency: Span) -> Self {
        let suffixes = ["", ".default", ".default.svc", ".default.svc.cluster.local"];
        let services = programs.services.iter().map(|name| (name, DRIVER_ADDRESS));
        let services = services.chain(programs.supporting.iter().map(|it| (&it.name, it.address)));
        let names =
            services.flat_map(|(name, ip)| suffixes.map(|suffix| (format!("{name}{suffix}"), ip)));
        let kernel = Kernel::new(Config {
            seed,
            max_latency: latency.0,
            epoch: World::wall(Time(0)).into(),
            directory: output_directory().join("processes"),
            names: names.collect(),
            output_path: FLIGHT_PATH.into(),
            max_turn: MAX_TURN,
            max_calls: MAX_CALLS,
        });
        let kernel = kernel.expect("the test can create a timer and files");
        let shared = Rc::new(Shared {
            programs: programs.clone(),
            situations: simulation.sometimes.clone(),
            sockets: Rc::new(Sockets::new(kernel, api::ADDRESS)),
            processes: RefCell::default(),
        });
        drop(crate::shared::<Current>().0.set(shared.clone()));
        let mut api = Lockstep::new(seed, latency);
        api.start("api", Time(0), Box::pin(api::serve(shared.sockets.clone())));
        Self {
            shared,
            mains: BTreeMap::new(),
            api,
            faults: HostFaults::default(),
            now: Time(0),
            needs_poll: false,
        }
    }

    fn poll_mains(&mut self) {
        let mut context = Context::from_waker(Waker::noop());
        (self.mains).retain(|_, main| main.as_mut().poll(&mut context).is_pending());
    }

    /// Unlike a cut or a dead machine, a frozen process still acknowledges what it is sent.
    fn apply_faults(&mut self) {
        let mut kernel = self.shared.sockets.kernel();
        let frozen = BTreeSet::from_iter(self.faults.frozen.iter().map(|it| address_of(it)));
        kernel.freeze(|host| frozen.contains(&host));
        let full = BTreeSet::from_iter(self.faults.full_disks.iter().map(|it| address_of(it)));
        kernel.fill_disks(|host| full.contains(&host));
        let named = |address| (address, host_at(address));
        let hosts = kernel.network().hosts();
        let hosts = Vec::from_iter(hosts.filter(|it| it != api::ADDRESS.ip()).map(named));
        let cut_off = self.faults.cuts.iter().flat_map(|cut| &cut.hosts);
        let victims = cut_off.map(|it| address_of(it));
        let mut cuts = BTreeSet::new();
        for victim in victims.map(named) {
            for (from, to) in hosts.iter().flat_map(|it| [(&victim, it), (it, &victim)]) {
                if self.faults.is_cut(&from.1, &to.1) {
                    cuts.insert((from.0, to.0));
                }
            }
        }
        kernel.network().set_cuts(cuts);
    }
}

impl Hosts for Machines {
    fn start(&mut self, host: &str, _: Time, program: Program) {
        self.mains.insert(address_of(host), program);
        self.needs_poll = true;
    }

    fn kill(&mut self, host: &str) {
        let host = address_of(host);
        self.mains.remove(&host);
        self.shared.processes.borrow_mut().remove(&host);
        self.shared.sockets.kernel().kill(host);
    }

    fn power_off(&mut self, host: &str) {
        let restored = self.shared.sockets.kernel().power_off(address_of(host));
        restored.expect("the test can write to its own directory");
        self.kill(host);
    }

    fn reset_connections(&mut self, host: &str) {
        self.shared
            .sockets
            .kernel()
            .network()
            .reset_connections(address_of(host));
    }

    fn set_faults(&mut self, _: Time, faults: HostFaults) {
        self.faults = faults;
        self.needs_poll = true;
        self.apply_faults();
        let is_reachable = connection().state().is_api_reachable();
        self.shared.sockets.set_listening(is_reachable);
    }

    fn set_time(&mut self, now: Time) {
        self.now = now;
        self.shared.sockets.kernel().advance(now.0);
    }

    fn schedule_woken(&mut self, now: Time) {
        self.shared.sockets.wake();
        self.api.schedule_woken(now);
    }

    fn next_step(&self) -> Option<Time> {
        let kernel = self.shared.sockets.kernel().next_due().map(Time);
        let poll = self.needs_poll.then_some(self.now);
        [poll, kernel, self.api.next_step()]
            .into_iter()
            .flatten()
            .min()
    }

    fn step(&mut self) -> Option<&str> {
        if std::mem::take(&mut self.needs_poll) {
            self.poll_mains();
            // A new process may be a fault's victim already.
            self.apply_faults();
        } else if self.api.next_step().is_some_and(|at| at <= self.now) {
            self.api.step();
        } else if self.shared.run_processes() {
            self.poll_mains();
        }
        None
    }
}
