//! The local machine as a node: starts the processes of pods and reports their status.

use super::{
    discarded::DiscardedFiles,
    memory::MemoryLimits,
    pods, procfs,
    program::{Container, Program},
    proxy::Proxy,
    state_dir::{Process, StateDir, StoredPod},
    supervisor::{LOG_WRITER_TIMEOUT, Supervisor},
    table::{ProcessTable, Scanner},
    termination::{EXIT_POLL_INTERVAL, is_still_running, remaining_signaled, terminated_with},
    tree::ProcessTree,
    unidentified,
    watchdog::Watchdogs,
};
use evenkeel_api::pod::Terminated;
use evenkeel_core::Name;
use evenkeel_port::{
    Binding, Lifetime,
    util::{host::is_own_procfs, lock},
};
use evenkeel_store::{NAMESPACE, SharedStore, leases};
use rustix::process::{Pid, Signal, WaitOptions, waitpid};
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::{Arc, Mutex, OnceLock, Weak},
    time::{Duration, SystemTime},
};
use tokio::{
    task::spawn_blocking,
    time::{Instant, sleep},
};

/// The name of the node.
pub(crate) const NODE: &str = "this-machine";
/// The exit code that container runtimes report when a container cannot be started.
const START_ERROR_EXIT_CODE: i32 = 128;
/// Interval between memory checks of processes that have a limit.
const MEMORY_CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Interval for polling processes that are not children of this driver, and for checking their log
/// sizes.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(250);
const ROTATE_INTERVAL: Duration = Duration::from_secs(5);
/// Interval between checks that the state directory still exists. File timestamps are refreshed, and
/// old logs are removed, every `REFRESH_EVERY` checks.
const REPAIR_INTERVAL: Duration = Duration::from_secs(1);
const REFRESH_EVERY: u32 = 10;
/// Initial and maximum delay between attempts to start a process.
const START_BACKOFF: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(5));

#[derive(Debug)]
pub(super) struct Node {
    pub(super) store: Arc<SharedStore>,
    pub(super) proxy: OnceLock<Arc<dyn Proxy>>,
    pub state_dir: StateDir,
    cordoned: bool,
    /// Whether this driver holds the directory lock and has loaded the directory's contents into
    /// the store.
    holds_lock: Mutex<bool>,
    /// The fleets whose leases this driver holds.
    leased_fleets: Mutex<BTreeSet<Name>>,
    /// The running processes, by pod name.
    pub(super) processes: Mutex<BTreeMap<Name, RunningProcess>>,
    /// The memory limits of the running processes.
    limits: Mutex<MemoryLimits>,
    pub(super) discarded: DiscardedFiles,
    pub(super) scanner: Scanner,
    pub(super) watchdogs: Mutex<Watchdogs>,
}

/// A pod's running process.
#[derive(Debug)]
pub(super) struct RunningProcess {
    pub tree: Arc<ProcessTree>,
    /// Set when the process is being killed for exceeding its memory limit.
    pub oom_message: Option<String>,
    /// The processes that were sent SIGTERM.
    pub signaled: Option<Vec<u32>>,
}

impl Node {
    pub fn new(state_dir: StateDir, cordoned: bool) -> Self {
        Self {
            store: Arc::default(),
            proxy: OnceLock::new(),
            state_dir,
            cordoned,
            holds_lock: Mutex::new(false),
            leased_fleets: Mutex::default(),
            processes: Mutex::default(),
            limits: Mutex::default(),
            discarded: DiscardedFiles::default(),
            scanner: Scanner::default(),
            watchdogs: Mutex::default(),
        }
    }

    pub fn is_cordoned(&self) -> bool {
        self.cordoned
    }

    /// Locks the state directory and loads the previous driver's state, unless that is already
    /// done. Returns `false` if another driver holds the lock.
    ///
    /// # Errors
    /// Fails if the directory cannot be locked or read because of an I/O error, or while it has
    /// running processes that cannot be adopted.
    pub fn ensure_locked(self: &Arc<Self>) -> io::Result<bool> {
        let mut holds_lock = lock(&self.holds_lock);
        if !*holds_lock && self.state_dir.try_lock()? {
            if let Err(error) = self.load_state() {
                self.state_dir.unlock();
                return Err(error);
            }
            *holds_lock = true;
            self.state_dir.logs.kept.prune(SystemTime::now());
            tokio::spawn(maintain_state_dir(Arc::downgrade(self)));
        }
        Ok(*holds_lock)
    }

    /// Records whether this driver holds a fleet's lease. Unlocks the directory when the last lease
    /// is released.
    pub fn set_lease_held(&self, fleet: &str, held: bool) {
        let mut leased_fleets = lock(&self.leased_fleets);
        if held {
            leased_fleets.insert(fleet.into());
        } else if leased_fleets.remove(fleet) && leased_fleets.is_empty() {
            *lock(&self.holds_lock) = false;
            // Without executors, no driver may follow that would remove the logs.
            if lock(&self.processes).is_empty() {
                self.state_dir.logs.kept.clear();
            }
            self.state_dir.unlock();
        }
    }

    /// Restores the state directory if it was moved or deleted. Returns whether this driver still
    /// holds its lock.
    pub fn repair_state_dir(&self) -> bool {
        let mut holds_lock = lock(&self.holds_lock);
        if *holds_lock {
            match self.state_dir.repair() {
                Ok(is_ours) => *holds_lock = is_ours,
                Err(error) => {
                    tracing::warn!(target: "evenkeel::process::node", %error, "cannot recreate the state directory")
                }
            }
            if !*holds_lock {
                self.state_dir.unlock();
            }
        }
        *holds_lock
    }

    /// Sets how long the fleet's executors outlive this driver (LIVE-3). A driver that `takes_over`
    /// replaces the watchdogs of earlier ones.
    ///
    /// # Errors
    /// Fails if the watchdog cannot be started, or the state or the process table cannot be read.
    pub fn set_lifetime(
        self: &Arc<Self>,
        fleet: &str,
        lifetime: &Lifetime,
        takes_over: bool,
    ) -> io::Result<Binding> {
        // Without the lock, another watchdog may belong to a running driver.
        let dismisses = takes_over && self.ensure_locked()?;
        let (state, mut watchdogs) = (self.state_dir.path(), lock(&self.watchdogs));
        let binding = watchdogs.set_lifetime(state, fleet, lifetime, takes_over)?;
        if dismisses {
            self.adopt_terminations(&watchdogs.dismiss_inherited(state, fleet))?;
        }
        Ok(binding)
    }

    /// Ties the executors of an earlier driver to this one, before it has acquired the lease.
    /// Otherwise the earlier driver's watchdog would terminate them while the disk is full.
    pub fn inherit_watchdog(self: &Arc<Self>, fleet: &str) {
        let inherited = lock(&self.watchdogs).inherited(self.state_dir.path(), fleet);
        if !inherited.is_empty()
            && let Err(error) = self.set_lifetime(fleet, &Lifetime::Driver, true)
        {
            tracing::warn!(target: "evenkeel::process::node", %error, "cannot replace the watchdog");
        }
    }

    fn load_state(self: &Arc<Self>) -> io::Result<()> {
        let table = ProcessTable::read()?;
        let pods = self.state_dir.load_pods(&table)?;
        let is_inherited = |pod: &&StoredPod| !self.is_running(&Name::from(pod.name.as_str()));
        unidentified::ensure_none_running(self.state_dir.path(), pods.iter().filter(is_inherited))?;
        for (fleet, spec) in self.state_dir.load_leases(&pods)? {
            self.store.transact(|server| {
                let name = leases::name_of(&fleet);
                // The store may have a stale lease if this driver held the directory before another
                // driver did.
                let _ = match server.store.get_lease(&name) {
                    Ok(known) => server.store.replace_lease(
                        NAMESPACE,
                        &name,
                        &known.uid,
                        known.revision,
                        &spec,
                    ),
                    Err(_) => leases::create(server, &name, &spec),
                };
            });
        }
        for stored in pods {
            // The pod may already be in the store if this driver held the directory before.
            if pods::get(&self.store, &stored.name).is_none() {
                self.adopt(&stored, &table);
            }
        }
        Ok(())
    }

    fn adopt(self: &Arc<Self>, stored: &StoredPod, table: &ProcessTable) {
        let Some(container) = pods::restore(&self.store, stored) else {
            tracing::warn!(
                target: "evenkeel::process::node",
                pod = stored.name,
                "the pod's stored state is invalid; removing it"
            );
            return self.remove_pod_dir(&stored.name);
        };
        let (node, name) = (Arc::clone(self), Name::from(stored.name.as_str()));
        let tree = Arc::new(ProcessTree::of_stored(stored));
        if !is_still_running(stored, table) {
            let has_leftovers = tree.signal_members(table, Signal::KILL) > 0;
            self.report_exit(&name, &container, None);
            if has_leftovers {
                tokio::spawn(async move { node.kill_tree(&name, &tree).await });
            }
            return;
        }
        // Don't send SIGTERM again to processes that have already received it.
        let signaled = stored.signaled.is_some() || !stored.process.is_alive();
        let signaled = signaled.then(|| remaining_signaled(stored, table));
        self.track(&name, &tree, &container, signaled);
        if self.state_dir.oom_message(&name).is_some() {
            // The previous driver exited while it was killing the pod.
            self.kill(&name);
        }
        if stored.deadline.is_some() {
            self.stop(&name);
        }
        tokio::spawn(async move {
            node.wait_for_adopted(&name, &tree).await;
            node.report_exit(&name, &container, None);
        });
    }

    /// Waits until an adopted pod's processes have exited and its log is complete.
    async fn wait_for_adopted(self: &Arc<Self>, name: &Name, tree: &Arc<ProcessTree>) {
        while tree.supervisor.is_alive() && self.state_dir.exit_code(name).is_none() {
            sleep(POLL_INTERVAL).await;
            self.rotate_log(name).await;
        }
        self.kill_remaining(name, tree).await;
        let deadline = Instant::now() + LOG_WRITER_TIMEOUT;
        while tree.supervisor.is_log_writer_alive() && Instant::now() < deadline {
            sleep(EXIT_POLL_INTERVAL).await;
        }
    }

    pub(super) async fn rotate_log(self: &Arc<Self>, name: &Name) {
        if !self.state_dir.logs.needs_rotation(name) {
            return;
        }
        let (node, pod) = (Arc::clone(self), name.clone());
        let rotated = spawn_blocking(move || node.state_dir.logs.rotate(&pod)).await;
        if let Ok(Err(error)) = rotated {
            tracing::warn!(target: "evenkeel::process::node", %error, pod = &**name, "cannot rotate the pod's log");
        }
    }

    fn track(
        self: &Arc<Self>,
        name: &Name,
        tree: &Arc<ProcessTree>,
        container: &Container,
        signaled: Option<Vec<u32>>,
    ) {
        let entry = RunningProcess {
            tree: Arc::clone(tree),
            oom_message: None,
            signaled,
        };
        lock(&self.processes).insert(name.clone(), entry);
        if let Some(limit) = container.memory {
            let mut limits = lock(&self.limits);
            limits.add(name, tree, limit);
            if !std::mem::replace(&mut limits.is_monitored, true) {
                if !is_own_procfs() {
                    tracing::warn!(
                        target: "evenkeel::process::node",
                        "memory limits are not enforced, because /proc is not available"
                    );
                }
                tokio::spawn(Arc::clone(self).enforce_memory_limits());
            }
        }
    }

    pub(super) fn untrack(&self, name: &Name) {
        lock(&self.processes).remove(name);
        lock(&self.limits).remove(name);
    }

    /// Kills the pods that exceed their memory limit. Returns once no pod has a limit.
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
            for (name, used, limit) in exceeded {
                let message = oom_message(used, limit);
                lock(&self.limits).remove(&name);
                match lock(&self.processes).get_mut(&name) {
                    Some(entry) => entry.oom_message = Some(message.clone()),
                    None => continue,
                }
                self.state_dir.record_oom(&name, &message);
                self.kill(&name);
            }
        }
    }

    /// Starts a new pod's process in the background, retrying with backoff while the machine is
    /// short of resources.
    pub fn start(self: &Arc<Self>, name: &Name, manifest: &str, program: Program) {
        let (node, name, manifest) = (Arc::clone(self), name.clone(), manifest.to_owned());
        tokio::spawn(async move {
            let (mut delay, max_delay) = START_BACKOFF;
            let mut last_logged = String::new();
            loop {
                let started = node.try_to_start(&name, &manifest, &program).await;
                let Err(error) = started else { return };
                // Clean up the files of the failed attempt.
                node.remove_pod_dir(&name);
                let why = error.to_string();
                if is_program_error(&error) {
                    let _ = node.store.transact(|server| server.bind_pod(&name, NODE));
                    let terminated = Terminated {
                        reason: "StartError".to_owned(),
                        ..terminated_with(
                            START_ERROR_EXIT_CODE,
                            Some(format!("cannot start the process: {why}")),
                        )
                    };
                    return node.report_terminated(&name, &program.container.name, terminated);
                }
                if !pods::set_unschedulable(&node.store, &name, &why) {
                    return;
                }
                if last_logged != why {
                    tracing::warn!(
                        target: "evenkeel::process::node",
                        why,
                        pod = &*name,
                        "cannot start the pod's process yet; retrying"
                    );
                    last_logged = why;
                }
                sleep(delay).await;
                delay = max_delay.min(delay * 2);
            }
        });
    }

    /// Starts the pod's process and waits until it exits.
    ///
    /// # Errors
    /// Fails if the process cannot be started. `is_program_error` distinguishes permanent errors
    /// from temporary ones.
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
        let process = Process::of(&supervisor);
        state_dir.save_process(name, manifest, &process)?;
        let tree = Arc::new(ProcessTree::new(process, &state_dir.logs.path(name)));
        self.track(name, &tree, &program.container, None);
        let bound = self.store.transact(|server| server.bind_pod(name, NODE));
        if bound.is_err() {
            // The pod was deleted in the meantime, so don't run its program.
            tree.signal_group(Signal::KILL);
            self.untrack(name);
            self.remove_pod_dir(name);
            return Ok(());
        }
        let container = &program.container;
        pods::set_running(&self.store, name, &container.name);
        let code = self.run_to_exit(&mut supervisor, name).await;
        self.kill_remaining(name, &tree).await;
        supervisor.reap().await;
        self.report_exit(name, container, code);
        Ok(())
    }

    /// Lets the program start and waits for its exit code, rotating its log periodically.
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

    /// Returns whether the pod has a tracked running process.
    pub fn is_running(&self, name: &Name) -> bool {
        self.tree(name).is_some()
    }

    pub(super) fn tree(&self, name: &Name) -> Option<Arc<ProcessTree>> {
        let processes = lock(&self.processes);
        processes.get(name).map(|entry| Arc::clone(&entry.tree))
    }
}

/// Returns whether `error` means that the program itself is invalid. Other errors are problems of
/// the machine and do not count as executor failures.
fn is_program_error(error: &io::Error) -> bool {
    use io::ErrorKind::{ArgumentListTooLong, InvalidInput};
    matches!(error.kind(), ArgumentListTooLong | InvalidInput)
}

/// Periodically repairs the state directory for as long as this driver holds its lock.
async fn maintain_state_dir(node: Weak<Node>) {
    let mut zombies = Vec::new();
    for tick in 1_u32.. {
        sleep(REPAIR_INTERVAL).await;
        let Some(node) = node.upgrade() else { return };
        let result = spawn_blocking(move || {
            let is_ours = node.repair_state_dir();
            if is_ours && tick.is_multiple_of(REFRESH_EVERY) {
                node.state_dir.refresh_files();
                node.state_dir.logs.kept.prune(SystemTime::now());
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

/// Reaps orphaned zombies, which PID 1 of a container inherits. Reaps only those in `seen` from the
/// previous check, because nothing else is waiting for them. Returns the new ones.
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

/// Explains an OOM kill. A limit below 1 MiB is shown in bytes, because it probably lacks its unit.
fn oom_message(used: u64, limit: u64) -> String {
    let limit = match limit >> 20 {
        0 => format!("{limit} bytes"),
        mebibytes => format!("{mebibytes} MiB"),
    };
    let used = used >> 20;
    format!("killed: memory use of {used} MiB exceeded the limit of {limit}")
}

#[cfg(test)]
mod tests {
    #[test]
    fn limit_without_a_unit_is_shown_in_bytes() {
        assert_eq!(
            super::oom_message(35 << 20, 400),
            "killed: memory use of 35 MiB exceeded the limit of 400 bytes"
        );
    }
}
