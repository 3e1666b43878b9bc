//! The node of this machine: it starts the processes of pods, and says what became of them.

use super::{
    memory::MemoryLimits,
    pods, procfs,
    program::{Container, Program},
    state_dir::{Process, StateDir, StoredPod},
    supervisor::Supervisor,
    termination::{is_still_running, remaining_signaled, terminated_with},
};
use crate::{
    api::pod::Terminated,
    fake::{FakeCluster, World},
    lock::lock,
};
use evenkeel_core::Name;
use rustix::process::{Pid, Signal, WaitOptions, waitpid};
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::{Arc, Mutex, Weak},
    time::Duration,
};
use tokio::{task::spawn_blocking, time::sleep};

/// The name of the node.
pub(super) const NODE: &str = "this-machine";
/// What a container runtime says where there is nothing to start.
const START_ERROR_EXIT_CODE: i32 = 128;
/// How often it is looked at what processes use that have a limit.
const MEMORY_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// How often a process that is no child of this driver is looked for, and logs are measured.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(250);
const ROTATE_INTERVAL: Duration = Duration::from_secs(5);
/// How often it is looked whether the folder is there; every so many times, its files are made to look new.
const REPAIR_INTERVAL: Duration = Duration::from_secs(1);
const REFRESH_EVERY: u32 = 10;
/// What can't be started is tried again after so long, and later at most after so long.
const START_BACKOFF: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(5));

#[derive(Debug)]
pub(super) struct Node {
    pub(super) store: FakeCluster,
    pub state_dir: StateDir,
    cordoned: bool,
    /// The folder is this driver's, and what was in it is in the store.
    holds_lock: Mutex<bool>,
    /// The fleets whose leases are held.
    leased_fleets: Mutex<BTreeSet<Name>>,
    /// The processes that run, by pod.
    pub(super) processes: Mutex<BTreeMap<Name, RunningProcess>>,
    /// What they may use.
    pub(super) limits: Mutex<MemoryLimits>,
}

/// A pod's process that runs.
#[derive(Debug)]
pub(super) struct RunningProcess {
    pub process: Process,
    /// Why it is killed, where that is for its memory.
    pub oom_message: Option<String>,
    /// Who of its group was asked to end.
    pub signaled: Option<Vec<u32>>,
}

impl Node {
    pub fn new(store: FakeCluster, state_dir: StateDir, cordoned: bool) -> Self {
        Self {
            store,
            state_dir,
            cordoned,
            holds_lock: Mutex::new(false),
            leased_fleets: Mutex::default(),
            processes: Mutex::default(),
            limits: Mutex::default(),
        }
    }

    pub fn is_cordoned(&self) -> bool {
        self.cordoned
    }

    /// Takes the folder, and what the last driver left in it, unless another one has it. Whether this one has it now.
    ///
    /// # Errors
    /// Who has it can't be told.
    pub fn ensure_locked(self: &Arc<Self>) -> io::Result<bool> {
        let mut holds_lock = lock(&self.holds_lock);
        if !*holds_lock && self.state_dir.try_lock()? {
            if let Err(error) = self.load_state() {
                self.state_dir.unlock();
                return Err(error);
            }
            *holds_lock = true;
            tokio::spawn(maintain_state_dir(Arc::downgrade(self)));
        }
        Ok(*holds_lock)
    }

    /// Whether a fleet's lease is held. When none is any more, another driver may have the folder.
    pub fn set_lease_held(&self, fleet: &str, held: bool) {
        let mut leased_fleets = lock(&self.leased_fleets);
        if held {
            leased_fleets.insert(fleet.into());
        } else if leased_fleets.remove(fleet) && leased_fleets.is_empty() {
            *lock(&self.holds_lock) = false;
            self.state_dir.unlock();
        }
    }

    /// Makes again what somebody has taken away of the folder. Whether it still is this driver's.
    pub fn repair_state_dir(&self) -> bool {
        let mut holds_lock = lock(&self.holds_lock);
        if *holds_lock {
            match self.state_dir.repair() {
                Ok(is_ours) => *holds_lock = is_ours,
                Err(error) => tracing::warn!(%error, "the folder can't be made again"),
            }
            if !*holds_lock {
                self.state_dir.unlock();
            }
        }
        *holds_lock
    }

    fn load_state(self: &Arc<Self>) -> io::Result<()> {
        let pods = self.state_dir.load_pods()?;
        for (fleet, spec) in self.state_dir.load_leases(&pods)? {
            self.store.world(|world| {
                let name = World::lease_name(&fleet);
                let mut api = world.api(NODE);
                // It may have had the folder before, and another driver since.
                let _ = match api.get_lease(&name) {
                    Ok(known) => api.replace_lease(&name, &known.uid, known.revision, &spec),
                    Err(_) => api.create_lease(&name, &spec),
                };
            });
        }
        for stored in pods {
            // It may have had the folder before.
            let known = self.store.world(|world| world.api(NODE).get(&stored.name));
            if known.is_err() {
                self.adopt(stored);
            }
        }
        Ok(())
    }

    fn adopt(self: &Arc<Self>, stored: StoredPod) {
        let Some(container) = pods::restore(&self.store, &stored) else {
            tracing::warn!(pod = stored.name, "what was left of it makes no sense");
            return self.remove_pod_dir(&stored.name);
        };
        let is_running = is_still_running(&stored);
        // Those who were asked are not asked once more.
        let signaled = stored.signaled.is_some() || !stored.process.is_alive();
        let signaled = signaled.then(|| remaining_signaled(&stored));
        let (name, process, deadline) = (Name::from(stored.name), stored.process, stored.deadline);
        if !process.is_visible() {
            return self.report_exit(&name, &container.name, None);
        }
        self.track_process(&name, &process, &container, signaled);
        if !is_running {
            self.kill_leftovers(&name, &process);
            return self.report_exit(&name, &container.name, None);
        }
        if deadline.is_some() {
            self.stop(&name);
        }
        let node = Arc::clone(self);
        tokio::spawn(async move {
            while process.is_alive() {
                sleep(POLL_INTERVAL).await;
                node.rotate_log(&name).await;
            }
            node.on_supervisor_exit(&name, &process, &container.name, None)
                .await;
        });
    }

    pub(super) async fn rotate_log(self: &Arc<Self>, name: &Name) {
        if !self.state_dir.logs.needs_rotation(name) {
            return;
        }
        let (node, pod) = (Arc::clone(self), name.clone());
        let rotated = spawn_blocking(move || node.state_dir.logs.rotate(&pod)).await;
        if let Ok(Err(error)) = rotated {
            tracing::warn!(%error, pod = &**name, "its log can't be moved aside");
        }
    }

    fn track_process(
        self: &Arc<Self>,
        name: &Name,
        process: &Process,
        container: &Container,
        signaled: Option<Vec<u32>>,
    ) {
        let entry = RunningProcess {
            process: process.clone(),
            oom_message: None,
            signaled,
        };
        lock(&self.processes).insert(name.clone(), entry);
        if let Some(limit) = container.memory {
            let mut limits = lock(&self.limits);
            limits.add(process.pid, limit);
            if !std::mem::replace(&mut limits.is_monitored, true) {
                tokio::spawn(Arc::clone(self).enforce_memory_limits());
            }
        }
    }

    /// Ends those that use more memory than they may, as long as any process has a limit.
    async fn enforce_memory_limits(self: Arc<Self>) {
        loop {
            sleep(MEMORY_CHECK_INTERVAL).await;
            let node = Arc::clone(&self);
            let check = spawn_blocking(move || {
                let mut limits = lock(&node.limits);
                limits.is_monitored = !limits.is_empty();
                limits.is_monitored.then(|| limits.find_exceeded())
            });
            let Ok(Some(exceeded)) = check.await else {
                return;
            };
            for (pid, used, limit) in exceeded {
                let (used, limit) = (used >> 20, limit >> 20);
                let message =
                    format!("killed: it used {used} MiB of memory, and may use {limit} MiB");
                let mut processes = lock(&self.processes);
                let found = processes
                    .iter_mut()
                    .find(|(_, entry)| entry.process.pid == pid);
                let name = found.map(|(name, entry)| {
                    entry.oom_message = Some(message.clone());
                    name.clone()
                });
                drop(processes);
                if let Some(name) = name {
                    self.state_dir.record_oom(&name, &message);
                    self.signal(&name, Signal::KILL);
                }
                lock(&self.limits).remove(pid);
            }
        }
    }

    /// Starts the process of a new pod; as soon as this machine can, if it can't now.
    pub fn start(self: &Arc<Self>, name: &Name, manifest: &str, program: Program) {
        let (node, name, manifest) = (Arc::clone(self), name.clone(), manifest.to_owned());
        tokio::spawn(async move {
            let (mut delay, max_delay) = START_BACKOFF;
            let mut last_logged = String::new();
            loop {
                let started = node.try_to_start(&name, &manifest, &program).await;
                let Err(error) = started else { return };
                // What was left of this try is in nobody's way.
                node.remove_pod_dir(&name);
                let why = error.to_string();
                if is_program_error(&error) {
                    let _ = node.store.world(|world| world.api(NODE).bind(&name, NODE));
                    let terminated = Terminated {
                        reason: "StartError".to_owned(),
                        ..terminated_with(
                            START_ERROR_EXIT_CODE,
                            Some(format!("it can't be started: {why}")),
                        )
                    };
                    return node.report_terminated(&name, &program.container.name, terminated);
                }
                if !pods::set_unschedulable(&node.store, &name, &why) {
                    return;
                }
                if last_logged != why {
                    tracing::warn!(why, pod = &*name, "it can't be started now, and waits");
                    last_logged = why;
                }
                sleep(delay).await;
                delay = max_delay.min(delay * 2);
            }
        });
    }

    /// Starts it, and stays with it until its end.
    ///
    /// # Errors
    /// The machine can't now, or never will.
    async fn try_to_start(
        self: &Arc<Self>,
        name: &Name,
        manifest: &str,
        program: &Program,
    ) -> io::Result<()> {
        let state_dir = &self.state_dir;
        let log = state_dir.create_pod(name, manifest)?;
        let work_dir = program
            .has_private_dir
            .then(|| state_dir.create_work_dir(name));
        let mut supervisor = program.start(
            &state_dir.exit_code_path(name),
            log,
            work_dir.transpose()?.as_deref(),
        )?;
        supervisor.wait_until_ready().await?;
        let process = Process::from_pid(supervisor.pid());
        state_dir.save_process(name, manifest, &process)?;
        self.track_process(name, &process, &program.container, None);
        let bound = self.store.world(|world| world.api(NODE).bind(name, NODE));
        if bound.is_err() {
            // It is deleted already, and does not begin.
            self.signal(name, Signal::KILL);
            lock(&self.processes).remove(name);
            lock(&self.limits).remove(process.pid);
            self.remove_pod_dir(name);
            return Ok(());
        }
        let container = &program.container.name;
        pods::set_running(&self.store, name, container);
        let code = self.run_to_exit(&mut supervisor, name).await;
        self.on_supervisor_exit(name, &process, container, code)
            .await;
        Ok(())
    }

    /// Lets the program begin, and waits for its end.
    async fn run_to_exit(
        self: &Arc<Self>,
        supervisor: &mut Supervisor,
        name: &Name,
    ) -> Option<i32> {
        supervisor.release_program().await;
        let mut exit = std::pin::pin!(supervisor.wait_for_exit());
        loop {
            tokio::select! {
                code = &mut exit => return code,
                () = sleep(ROTATE_INTERVAL) => self.rotate_log(name).await,
            }
        }
    }

    /// Whether a process of that pod is known to run.
    pub fn is_running(&self, name: &Name) -> bool {
        self.process(name).is_some()
    }

    pub(super) fn process(&self, name: &Name) -> Option<Process> {
        let processes = lock(&self.processes);
        processes.get(name).map(|entry| entry.process.clone())
    }
}

/// Whether a program can't be started anywhere. All else is the machine's trouble, and nobody's failure.
fn is_program_error(error: &io::Error) -> bool {
    use io::ErrorKind::{ArgumentListTooLong, InvalidInput};
    matches!(error.kind(), ArgumentListTooLong | InvalidInput)
}

/// Looks after the folder, as long as it is this driver's.
async fn maintain_state_dir(node: Weak<Node>) {
    let mut zombies = Vec::new();
    for tick in 1_u32.. {
        sleep(REPAIR_INTERVAL).await;
        let Some(node) = node.upgrade() else { return };
        let result = spawn_blocking(move || {
            let is_ours = node.repair_state_dir();
            if is_ours && tick.is_multiple_of(REFRESH_EVERY) {
                node.state_dir.refresh_files();
            }
            if std::process::id() == 1 {
                zombies = reap_zombies(&zombies);
            }
            (is_ours, zombies)
        });
        match result.await {
            Ok((true, remaining)) => zombies = remaining,
            _ => return,
        }
    }
}

/// The first process of a container has all orphans for its children, and is to hear of their ends. Those that were there at the last
/// look are not waited for by anybody else. The others.
fn reap_zombies(seen: &[u32]) -> Vec<u32> {
    let (old, new): (Vec<_>, _) = procfs::orphaned_zombies()
        .into_iter()
        .partition(|pid| seen.contains(pid));
    for pid in old {
        let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
        let _ = waitpid(pid, WaitOptions::NOHANG);
    }
    new
}
