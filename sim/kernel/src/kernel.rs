//! Starts, signals and ends the processes, and gives them their turns.

use crate::{
    Command, Millis, Network,
    calls::timespec,
    process::Process,
    storage::Storage,
    sys::{Alarm, OneCpu, SharedClocks},
};
use fastrand::Rng;
use std::{
    collections::{BTreeMap, VecDeque},
    fs::File,
    io,
    net::Ipv4Addr,
    path::PathBuf,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

/// The monotonic time at the start of a run. It is large, because programs subtract from an `Instant`.
const UPTIME: Duration = Duration::from_secs(1_000_000);

/// The settings of a [`Kernel`].
#[derive(Clone, Debug)]
pub struct Config {
    /// Determines the order of the threads, the latencies and all random bytes.
    pub seed: u64,
    /// The longest time that a packet takes between two hosts, which is at least 1.
    pub max_latency: Millis,
    /// The time of day at the start of the run.
    pub epoch: SystemTime,
    /// The real directory in which each run gets a directory for its volumes. It holds nothing else.
    pub directory: PathBuf,
    /// The names that all hosts can resolve.
    pub names: Vec<(String, Ipv4Addr)>,
    /// A virtual path. Each time that a process opens it, it gets a new [`Stream::Opened`].
    pub output_path: PathBuf,
    /// The real time for which a thread may compute or block without a simulated call.
    pub max_turn: Duration,
    /// The number of calls that a process may make while no time passes.
    pub max_calls: u64,
}

impl Config {
    fn start(&self) -> Duration {
        self.epoch.duration_since(UNIX_EPOCH).unwrap_or_default()
    }
}

/// Something that a process has done.
#[derive(Debug, PartialEq, Eq)]
pub enum Event {
    /// It has written to a stream, and has made no other call since.
    Output(Stream, Vec<u8>),
    /// It has ended.
    Exited {
        /// The exit code, or 128 plus the number of a fatal signal.
        code: i32,
    },
    /// It has panicked, crashed, or done something that cannot be simulated, and has ended.
    Failed {
        /// The cause, as the rest of a sentence that begins with the process's name.
        reason: String,
        /// The backtrace of the thread, or nothing if the thread could not print it.
        backtrace: String,
    },
}

/// An output of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stream {
    /// Its standard output.
    Stdout,
    /// Its standard error.
    Stderr,
    /// [`Config::output_path`], with a number that is unique in the run.
    Opened(u32),
}

/// A set of hosts, each of which runs at most one process. Dropping it kills them.
pub struct Kernel {
    // The processes must end before their volumes are deleted.
    processes: BTreeMap<Ipv4Addr, Process>,
    machine: Machine,
    _alarm: Alarm,
    _cpu: Option<OneCpu>,
}

/// The state that the calls of all processes share.
pub(crate) struct Machine {
    pub config: Config,
    pub now: Millis,
    pub clocks: SharedClocks,
    pub rng: Rng,
    pub network: Network,
    pub storage: Storage,
    /// The real file that stands behind each simulated descriptor.
    pub placeholder: File,
    pub events: VecDeque<(Ipv4Addr, Event)>,
    /// The number of [`Stream::Opened`] so far.
    pub streams: u32,
    /// A thread that could continue gives up its turn at one in this many calls.
    pub switch_interval: u32,
    /// A hash of all calls so far.
    pub digest: u64,
}

impl Machine {
    fn set_time(&mut self, now: Millis) {
        self.now = now;
        let ids = [libc::CLOCK_REALTIME, libc::CLOCK_MONOTONIC];
        self.clocks.set(ids.map(|id| timespec(self.clock(id))));
    }

    pub fn clock(&self, id: i32) -> Duration {
        match id {
            libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => {
                self.time_of_day()
            }
            _ => UPTIME + Duration::from_millis(self.now),
        }
    }

    /// Returns the time since the Unix epoch.
    pub fn time_of_day(&self) -> Duration {
        self.config.start() + Duration::from_millis(self.now)
    }
}

impl Kernel {
    /// Creates a kernel without processes, at time 0. Until the kernel is dropped, the current thread
    /// stays on its CPU, and a signal regularly interrupts its blocking calls.
    ///
    /// # Errors
    /// Fails if the process has reached its limit of timers, descriptors or memory.
    pub fn new(config: Config) -> io::Result<Self> {
        let mut rng = Rng::with_seed(config.seed);
        let mut machine = Machine {
            now: 0,
            clocks: SharedClocks::new()?,
            network: Network::new(rng.fork(), config.max_latency),
            storage: Storage::new(&config.directory, config.start())?,
            placeholder: File::open("/dev/null")?,
            events: VecDeque::new(),
            streams: 0,
            // Some races need frequent switches, and others need one thread to get far ahead.
            switch_interval: [2, 8, 64][rng.usize(..3)],
            digest: 0,
            rng,
            config,
        };
        machine.set_time(0);
        Ok(Self {
            processes: BTreeMap::new(),
            machine,
            _alarm: Alarm::start()?,
            _cpu: OneCpu::bind(),
        })
    }

    /// Starts a process, after it has killed the host's previous one.
    ///
    /// # Errors
    /// Fails if the program cannot be executed, or if Linux lacks or forbids a feature.
    pub fn spawn(&mut self, command: &Command) -> io::Result<()> {
        self.kill(command.host);
        self.machine.network.add_host(command.host);
        let process = Process::spawn(command, &mut self.machine)?;
        self.processes.insert(command.host, process);
        Ok(())
    }

    /// Kills the host's process, closes its sockets, and deletes its directory unless that has a name.
    pub fn kill(&mut self, host: Ipv4Addr) {
        self.remove(host);
        self.machine.events.retain(|(source, _)| *source != host);
    }

    /// Ends the host's process as the loss of its machine does. Its peers receive nothing, and its volumes
    /// lose what was not synced. The host answers no packet until it gets a new process.
    ///
    /// # Errors
    /// Fails if the real files cannot be restored.
    pub fn power_off(&mut self, host: Ipv4Addr) -> io::Result<()> {
        self.machine.network.power_off(host);
        self.kill(host);
        let in_use = self.processes.values().flat_map(|it| it.mounts.volumes());
        self.machine.storage.power_off(host, &in_use.collect())
    }

    fn remove(&mut self, host: Ipv4Addr) {
        if let Some(process) = self.processes.remove(&host) {
            process.end(&mut self.machine.network);
            self.machine.storage.unmount(host);
        }
    }

    /// Leaves no free space on the volumes of some hosts, except what they free themselves. The volumes
    /// of the others get their capacity back.
    pub fn fill_disks(&mut self, is_full: impl Fn(Ipv4Addr) -> bool) {
        self.machine.storage.fill(is_full);
    }

    /// Sets whether the next host that needs a new block finds its disks full. They stay full until
    /// [`fill_disks`](Self::fill_disks) leaves that host out.
    pub fn fill_next_disk(&mut self, is_due: bool) {
        self.machine.storage.fills_next = is_due;
    }

    /// Returns the host that [`fill_next_disk`](Self::fill_next_disk) has hit since the last call.
    pub fn take_filled_disk(&mut self) -> Option<Ipv4Addr> {
        self.machine.storage.filled.take()
    }

    /// Sends SIGTERM. Like the first process of a container, one without a handler ignores it.
    pub fn terminate(&mut self, host: Ipv4Addr) {
        if let Some(process) = self.processes.get_mut(&host) {
            process.signal(None, libc::SIGTERM);
        }
    }

    /// Stops the threads of some hosts, and lets the others run. All sockets still receive.
    pub fn freeze(&mut self, is_frozen: impl Fn(Ipv4Addr) -> bool) {
        for (host, process) in &mut self.processes {
            process.is_frozen = is_frozen(*host);
        }
    }

    /// Returns the network, in which the caller can run a host of its own.
    pub fn network(&mut self) -> &mut Network {
        &mut self.machine.network
    }

    /// Returns a hash of all calls so far and of their order, which is the same if a run repeats.
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.machine.digest
    }

    /// Returns when a thread can next run, or a packet arrives.
    #[must_use]
    pub fn next_due(&self) -> Option<Millis> {
        let Machine { now, network, .. } = &self.machine;
        let processes = self.processes.iter().filter(|(_, it)| !it.is_frozen);
        let processes = processes.filter_map(|(host, process)| match network.has_change(*host) {
            true => Some(*now),
            false => process.next_due(),
        });
        let event = self.machine.events.front().map(|_| *now);
        let next = processes.chain(network.next_due()).chain(event).min();
        next.map(|at| at.max(*now))
    }

    /// Sets the time, unless it is already later.
    pub fn advance(&mut self, now: Millis) {
        if now > self.machine.now {
            self.machine.set_time(now);
        }
        self.machine.network.advance(self.machine.now);
    }

    /// Runs threads until the next event. Returns `None` once all of them wait.
    pub fn run(&mut self) -> Option<(Ipv4Addr, Event)> {
        // Packets take time, so processes cannot affect each other, and their order does not matter.
        for (host, process) in self.processes.iter_mut().filter(|(_, it)| !it.is_frozen) {
            if let Err(end) = process.run(&mut self.machine) {
                let host = *host;
                self.remove(host);
                self.machine.events.push_back((host, end));
                break;
            }
        }
        self.machine.events.pop_front()
    }
}
