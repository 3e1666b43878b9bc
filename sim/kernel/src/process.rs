//! One process: chooses the thread that runs next, and takes it from one call to the next.

use crate::{
    Command, Event, Millis, Network, Stream,
    calls::{self, Stop},
    descriptors::{Description, Descriptors, File, Timer, release},
    kernel::Machine,
    storage::{HOME, Mounts},
    sys::{BACKTRACE, Call, Reply, Silence, Tracee},
};
use std::{
    cell::RefCell,
    collections::{BTreeMap, VecDeque},
    hash::{DefaultHasher, Hash as _, Hasher as _},
    io,
    net::Ipv4Addr,
    num::NonZeroU64,
    path::PathBuf,
    rc::{Rc, Weak},
    time::Duration,
};
use syscalls::{Errno, Sysno};

/// The id of each process, and of its main thread.
pub const PID: u32 = 1;
/// The limits for printing a backtrace, which reads the program's symbols.
const BACKTRACE_TURN: Duration = Duration::from_secs(60);
const BACKTRACE_CALLS: usize = 100_000;

pub struct Process {
    pub tracee: Tracee,
    pub mounts: Mounts,
    /// The path as the process sees it.
    pub working_directory: PathBuf,
    pub umask: u32,
    /// The encoded entries that remain to be read from each open directory.
    pub listings: BTreeMap<i32, VecDeque<Vec<u8>>>,
    pub host: Ipv4Addr,
    pub hostname: String,
    /// The text that replaces each of these files of the machine.
    pub files: BTreeMap<PathBuf, String>,
    pub speed: Option<NonZeroU64>,
    /// Whether the loader has read its libraries, which takes no time.
    pub is_loaded: bool,
    pub descriptors: Descriptors,
    /// The files that are timers.
    pub timers: Vec<Weak<RefCell<Description>>>,
    /// The timer that sends SIGALRM.
    pub alarm: Timer,
    /// The threads that have stopped at a call, in the order of their creation.
    pub threads: Vec<Thread>,
    pub is_frozen: bool,
    /// The id of the thread that ran last, unless it has given up its turn.
    pub current: Option<u32>,
    threads_created: u32,
    /// The time of the last call, and the number of calls at that time.
    calls: (Millis, u64),
}

pub struct Thread {
    /// The id that the program sees.
    pub id: u32,
    pub call: Call,
    /// The reply to the call, once that has been executed.
    pub reply: Option<Reply>,
    /// A thread that waits for nothing can run. Without a reply, its call is then executed again.
    pub wait: Option<Wait>,
    /// When the call's wait ends at the latest.
    pub deadline: Option<Millis>,
    /// The descriptor for which the call waits, and its file.
    pub held: Option<(i32, File)>,
    /// The bytes that the call has transferred before its wait.
    pub progress: usize,
    /// The signals that it handles after this call.
    pub signals: Vec<i32>,
    /// The address of the word that is cleared and woken when it exits, for `join`.
    pub exit_word: u64,
    /// The time that it has yet to spend on what it has read, in microseconds.
    pub backlog: u64,
    /// The number of its sleeps of 1 ms since it last did anything else but read a clock.
    pub naps: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Wait {
    /// A change of any descriptor, or a blocked signal.
    Io,
    Futex(u64),
    Time,
}

impl Process {
    pub fn spawn(command: &Command, machine: &mut Machine) -> io::Result<Self> {
        let mounts = machine.storage.mount(command, machine.time_of_day())?;
        let home = mounts.locate(HOME.into());
        let random = machine.rng.u128(..).to_ne_bytes();
        let mut process = Self {
            tracee: Tracee::spawn(command, &home.real, random)?,
            mounts,
            working_directory: command.working_directory.clone().unwrap_or(home.path),
            umask: 0o022,
            listings: BTreeMap::new(),
            host: command.host,
            hostname: command.hostname.clone(),
            files: command.system_files(&machine.config.names),
            speed: command.speed,
            is_loaded: false,
            descriptors: Descriptors::new(),
            timers: Vec::new(),
            alarm: Timer::default(),
            threads: Vec::new(),
            is_frozen: false,
            current: None,
            threads_created: 0,
            calls: (0, 0),
        };
        let started = process.receive(process.tracee.main_thread(), 0, machine.config.max_turn);
        started.map_err(|_| io::Error::other("it has made no system call"))?;
        Ok(process)
    }

    /// Kills the process, and closes its files.
    pub fn end(mut self, network: &mut Network) {
        for (_, file) in self.threads.drain(..).filter_map(|it| it.held) {
            release(file, network);
        }
        self.descriptors.close_all(network);
    }

    /// Returns when a thread can next run by itself.
    pub fn next_due(&self) -> Option<Millis> {
        let threads = self.threads.iter();
        let due = threads.filter_map(|it| it.wait.map_or(Some(0), |_| it.deadline));
        due.chain(self.next_expiration()).min()
    }

    /// Runs threads until there is an event, or all of them wait. The error ends the process.
    pub fn run(&mut self, machine: &mut Machine) -> Result<(), Event> {
        while machine.events.is_empty() {
            self.update_timers(machine.now);
            if machine.network.take_change(self.host) {
                self.wake_io();
            }
            let Some(index) = self.choose(machine) else {
                break;
            };
            let (thread, config) = (self.threads[index].id, &machine.config);
            if self.calls.0 != machine.now {
                self.calls = (machine.now, 0);
            }
            self.calls.1 += 1;
            let stepped = match self.calls.1 > config.max_calls {
                true => Err(End::Fail(format!(
                    "spins: it has made {} system calls without waiting",
                    config.max_calls
                ))),
                false => self.step(index, machine),
            };
            stepped.map_err(|end| self.explain(thread, end, machine))?;
        }
        Ok(())
    }

    fn choose(&mut self, machine: &mut Machine) -> Option<usize> {
        let Machine { now, rng, .. } = machine;
        let mut due = self.threads.iter().enumerate().filter(|(_, it)| {
            it.wait.is_none() || it.deadline.is_some_and(|deadline| deadline <= *now)
        });
        let current = due.clone().find(|(_, it)| Some(it.id) == self.current);
        let (index, thread) = match (current, due.clone().count()) {
            (_, 0) => return None,
            (Some(current), _) if rng.u32(..machine.switch_interval) > 0 => current,
            (_, count) => due.nth(rng.usize(..count))?,
        };
        self.current = Some(thread.id);
        Some(index)
    }

    /// Executes a thread's call and, unless it must wait, runs the thread until its next one.
    fn step(&mut self, index: usize, machine: &mut Machine) -> Result<(), End> {
        let (call, limit) = (self.threads[index].call, machine.config.max_turn);
        let mut hasher = DefaultHasher::new();
        let id = self.threads[index].id;
        (machine.digest, machine.now, self.host, id, call.number).hash(&mut hasher);
        machine.digest = hasher.finish();

        self.threads[index].wait = None;
        let reply = match self.threads[index].reply.take() {
            Some(reply) => reply,
            None => match calls::execute(self, index, machine) {
                Ok(value) => Reply::Return(Ok(value)),
                Err(Stop::Error(error)) => Reply::Return(Err(error)),
                Err(Stop::Continue) => Reply::Continue,
                Err(Stop::Wait) => return Ok(()),
                Err(Stop::Exit(code)) => return Err(End::Exit(code)),
                Err(Stop::Fail(reason)) => return Err(End::Fail(reason)),
            },
        };
        if let Some((_, file)) = self.threads[index].held.take() {
            let is_last = Rc::strong_count(&file) == 1;
            release(file, &mut machine.network);
            if is_last {
                self.wake_io();
            }
        }
        let thread = &mut self.threads[index];
        thread.progress = 0;
        if thread.backlog >= 1000 {
            thread.deadline = Some(machine.now + thread.backlog / 1000);
            (thread.wait, thread.reply) = (Some(Wait::Time), Some(reply));
            thread.backlog %= 1000;
            return Ok(());
        }
        thread.deadline = None;
        for signal in thread.signals.drain(..) {
            self.tracee.signal(call.tid, signal);
            self.tracee.wait_until_asleep(call.tid);
        }
        self.tracee.reply(&call, reply);

        match (Sysno::new(call.number as usize), reply) {
            (Some(Sysno::exit), _) => {
                let word = self.threads.remove(index).exit_word;
                self.tracee.wait_until_cleared(word);
                self.wake_futex(word, usize::MAX, machine);
                Ok(())
            }
            (Some(Sysno::clone), Reply::Continue) => self.receive_new_thread(call, limit),
            _ => self.receive(call.tid, 0, limit),
        }
    }

    /// Waits for the next calls of a thread that has called `clone`, and of the new thread, which makes
    /// one before it runs any of the program's code.
    fn receive_new_thread(&mut self, clone: Call, limit: Duration) -> Result<(), End> {
        let [flags, _, id_word, exit_word, ..] = clone.args;
        let has = |flag: i32| flags as i32 & flag != 0;
        let exit_word = exit_word * u64::from(has(libc::CLONE_CHILD_CLEARTID));
        self.receive(clone.tid, exit_word, limit)?;
        self.receive(clone.tid, exit_word, limit)?;
        // libc keeps the thread's id here, and the real one differs between runs.
        if let Some(thread) = self
            .threads
            .last()
            .filter(|_| has(libc::CLONE_PARENT_SETTID))
        {
            _ = self.tracee.memory.write(id_word, &thread.id.to_ne_bytes());
        }
        Ok(())
    }

    /// Waits for a call, which may be the first of a new thread with this `exit_word`.
    fn receive(&mut self, running: u32, exit_word: u64, limit: Duration) -> Result<(), End> {
        let call = self.tracee.receive(running, limit).map_err(End::Silence)?;
        if let Some(thread) = self.threads.iter_mut().find(|it| it.call.tid == call.tid) {
            thread.call = call;
            return Ok(());
        }
        self.threads.push(Thread {
            id: PID + self.threads_created,
            call,
            reply: None,
            wait: None,
            deadline: None,
            held: None,
            progress: 0,
            signals: Vec::new(),
            exit_word,
            backlog: 0,
            naps: 0,
        });
        self.threads_created += 1;
        Ok(())
    }

    /// Lets the threads that wait for descriptors check them again.
    pub fn wake_io(&mut self) {
        for thread in &mut self.threads {
            thread.wait.take_if(|wait| *wait == Wait::Io);
        }
    }

    /// Wakes up to `limit` threads that wait for a futex, and returns their number.
    pub fn wake_futex(&mut self, address: u64, limit: usize, machine: &mut Machine) -> usize {
        let threads = self.threads.iter_mut();
        let mut waiters =
            Vec::from_iter(threads.filter(|it| it.wait == Some(Wait::Futex(address))));
        machine.rng.shuffle(&mut waiters);
        waiters.truncate(limit);
        for waiter in &mut waiters {
            (waiter.wait, waiter.reply) = (None, Some(Reply::Return(Ok(0))));
        }
        waiters.len()
    }

    fn explain(&mut self, thread: u32, end: End, machine: &mut Machine) -> Event {
        let limit = machine.config.max_turn;
        let (reason, is_stopped) = match end {
            End::Exit(code) => return Event::Exited { code },
            End::Silence(Silence::Exited(code)) => return on_fatal_signal(code),
            End::Silence(Silence::Spins) => {
                let reason = format!("spins: it has computed for {limit:?} without a system call");
                (reason, false)
            }
            End::Silence(Silence::Blocks) => {
                let reason = format!("has waited for {limit:?} in a call that is not simulated");
                (reason, false)
            }
            End::Fail(reason) => (reason, true),
        };
        let index = self.threads.iter().position(|it| it.id == thread);
        let backtrace = index.map(|index| self.backtrace(index, is_stopped, machine));
        let backtrace = backtrace.unwrap_or_default();
        Event::Failed { reason, backtrace }
    }

    /// Makes a thread print its backtrace, while no other one runs.
    fn backtrace(&mut self, index: usize, is_stopped: bool, machine: &mut Machine) -> String {
        let (call, earlier) = (self.threads[index].call, machine.events.len());
        self.tracee.signal(call.tid, BACKTRACE);
        if is_stopped {
            self.tracee.reply(&call, Reply::Return(Err(Errno::ENOSYS)));
        }
        self.speed = None;
        machine.config.max_turn = BACKTRACE_TURN;
        if self.receive(call.tid, 0, BACKTRACE_TURN).is_ok() {
            let thread = &mut self.threads[index];
            (thread.reply, thread.backlog, thread.progress) = (None, 0, 0);
            for _ in 0..BACKTRACE_CALLS {
                if self.step(index, machine).is_err() || machine.events.len() > earlier {
                    break;
                }
            }
        }
        match machine.events.drain(earlier..).next() {
            Some((_, Event::Output(Stream::Stderr, text))) => String::from_utf8_lossy(&text).into(),
            _ => String::new(),
        }
    }
}

/// Distinguishes a crash from a signal with which a process has chosen to end, such as SIGTERM.
fn on_fatal_signal(code: i32) -> Event {
    let name = match code - 128 {
        libc::SIGABRT => "SIGABRT",
        libc::SIGBUS => "SIGBUS",
        libc::SIGFPE => "SIGFPE",
        libc::SIGILL => "SIGILL",
        libc::SIGSEGV => "SIGSEGV",
        _ => return Event::Exited { code },
    };
    Event::Failed {
        reason: format!("has crashed with {name}"),
        backtrace: String::new(),
    }
}

/// The reason why a process cannot continue.
enum End {
    Exit(i32),
    Silence(Silence),
    Fail(String),
}
