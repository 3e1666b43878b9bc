//! The state directory, which outlives a driver. It stores each pod's manifest, process and exit
//! code, and each fleet's lease. Files that are deleted while a driver is running are restored.

use super::{
    dir_lock::DirLock,
    logs::Logs,
    procfs,
    supervisor::{self, EXIT_CODE_PLACEHOLDER, MARKER_VARIABLE, Supervisor},
    table::ProcessTable,
    tree::ProcessTree,
    unidentified,
};
use evenkeel_api::labels;
use evenkeel_core::{ExecutorId, Revision, Uid};
use evenkeel_port::{
    Lease, LeaseError, LeaseRequest, LeaseSpec, NUMBERS_ANNOTATION,
    util::{
        host::{boot_id, host_and_boot, is_gone, is_own_procfs, pid_namespace, process_start},
        lock,
    },
};
use jiff::Timestamp;
use rustix::process::{Signal, geteuid};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, File, FileTimes, OpenOptions, Permissions},
    io::{self, Read, Write},
    os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt},
    path::{Path, PathBuf},
    sync::Mutex,
    time::{Duration, SystemTime},
};

/// A driver's state directory. Only one driver at a time holds its lock.
#[derive(Debug)]
pub(super) struct StateDir {
    path: PathBuf,
    dir_lock: DirLock,
    pub logs: Logs,
    /// The manifest and process of each started pod, kept so that deleted files can be restored.
    pods: Mutex<BTreeMap<String, (String, Process)>>,
    /// The essential fields of each fleet's lease, as last written to disk.
    leases: Mutex<BTreeMap<String, LeaseKey>>,
}

/// The lease fields that the next driver depends on: the holder, the incarnation, and the executor
/// numbering annotation.
type LeaseKey = (Option<String>, u32, Option<String>);

/// Identifies a supervisor process, so that a later driver can find and adopt it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Process {
    /// The host name and boot id when the process was started.
    machine: String,
    /// The supervisor's PID, which is also the id of its process group.
    pub pid: u32,
    /// The start time in clock ticks since boot, which guards against PID reuse.
    start: Option<String>,
    /// The PID namespace of `pid`. Version 0.1 did not record it.
    #[serde(default)]
    namespace: Option<String>,
    /// When the pod was created. Versions before 0.2 used the manifest file's modification time
    /// instead.
    #[serde(default)]
    #[serde(rename = "born")]
    created_at: Option<Timestamp>,
    /// The value of `MARKER_VARIABLE` in the supervisor's environment. Version 0.1 set none.
    #[serde(default)]
    pub marker: Option<String>,
    /// The PID and start time of the log writer, if it is known.
    #[serde(default)]
    log_writer: Option<(u32, String)>,
}

impl Process {
    /// Describes a supervisor that this driver has started.
    pub fn of(supervisor: &Supervisor) -> Self {
        let log_writer = supervisor.log_writer_pid();
        Self {
            marker: Some(supervisor.marker.clone()),
            log_writer: log_writer.and_then(|pid| Some((pid, process_start(pid)?))),
            ..Self::from_pid(supervisor.pid())
        }
    }

    /// Describes the process that currently has this PID.
    pub fn from_pid(pid: u32) -> Self {
        Self {
            machine: host_and_boot(),
            pid,
            start: process_start(pid),
            namespace: Some(pid_namespace()),
            created_at: Some(Timestamp::now()),
            marker: procfs::environment_variable(pid, MARKER_VARIABLE),
            log_writer: None,
        }
    }

    /// Makes the process visible if it is the running supervisor `found_pid`. That supervisor was
    /// found by its command line, so it belongs to this boot even if no boot id is available.
    fn confirmed_by(mut self, found_pid: Option<u32>) -> Self {
        // A driver without `/proc` records no start time.
        if self.start.is_none() && found_pid == Some(self.pid) {
            self.start = process_start(self.pid);
        }
        if found_pid != Some(self.pid) || !self.is_alive() {
            return self;
        }
        Self {
            machine: host_and_boot(),
            namespace: Some(pid_namespace()),
            ..self
        }
    }

    /// Returns the start time in clock ticks since boot, or `None` on systems without `/proc`.
    pub fn start_ticks(&self) -> Option<u64> {
        self.start.as_ref()?.parse().ok()
    }

    /// Returns whether the log writer is known to be running.
    pub fn is_log_writer_alive(&self) -> bool {
        let log_writer = self.log_writer.as_ref();
        log_writer.is_some_and(|(pid, start)| !is_gone(*pid, start))
    }

    /// Returns whether `pid` is meaningful here: the machine has not rebooted, and this driver runs
    /// in the same PID namespace as the one that started the process. The host name may have
    /// changed.
    pub fn is_visible(&self) -> bool {
        let recorded_boot = self.machine.rsplit_once(':').map(|(_, boot)| boot);
        let namespace = self.namespace.as_deref();
        recorded_boot == Some(&*boot_id())
            && namespace.is_none_or(|recorded| recorded == pid_namespace())
    }

    /// Returns whether the process is still running. A process that exists but cannot be inspected
    /// counts as running.
    pub fn is_alive(&self) -> bool {
        let start = self.start.as_deref();
        start.is_some_and(|start| !is_gone(self.pid, start))
    }
}

/// The file to which the supervisor writes the exit code.
const EXIT_CODE_FILE: &str = "ended";

/// The file that stores the message for a process that exceeded its memory limit.
const OOM_FILE: &str = "over";

/// The file that stores the end of a deleted pod's grace period.
const DEADLINE_FILE: &str = "ends-by";

/// The file that stores the PIDs that were sent SIGTERM.
const SIGNALED_FILE: &str = "asked";

/// A pod loaded from the state directory.
pub(super) struct StoredPod {
    pub name: String,
    pub manifest: String,
    /// When the pod was created.
    pub created_at: Option<Timestamp>,
    pub process: Process,
    /// The path of the pod's log.
    pub log: PathBuf,
    /// The end of the grace period, if the pod was deleted.
    pub deadline: Option<Timestamp>,
    /// The processes that were sent SIGTERM. Version 0.1 did not record them and signaled the whole
    /// group.
    pub signaled: Option<Vec<u32>>,
}

impl StoredPod {
    /// Returns whether the supervisor has recorded that the program exited.
    pub fn has_exit_code(&self) -> bool {
        read_exit_code(&self.log.with_file_name(EXIT_CODE_FILE)).is_some()
    }
}

impl StateDir {
    /// Opens the state directory, creating it if needed.
    pub fn open(path: &Path) -> io::Result<Self> {
        // Use an absolute path, because executors run in other working directories.
        let path = std::path::absolute(path)?;
        create_state_dir(&path)?;
        let state_dir = Self {
            dir_lock: DirLock::new(&path),
            logs: Logs::new(&path),
            path,
            pods: Mutex::default(),
            leases: Mutex::default(),
        };
        // Fail early on a file system without lock support, where no driver could ever acquire the
        // lock.
        if state_dir.dir_lock.try_acquire()? {
            let checked = state_dir.ensure_adoptable();
            state_dir.dir_lock.release();
            checked?;
        }
        Ok(state_dir)
    }

    /// Fails if an earlier driver has left processes that cannot be adopted on this system.
    fn ensure_adoptable(&self) -> io::Result<()> {
        if is_own_procfs() {
            return Ok(());
        }
        unidentified::ensure_none_running(&self.path, scan_pods(&self.path)?.iter().flatten())
    }

    /// Tries to lock the directory. Returns `false` if another running driver holds the lock.
    pub fn try_lock(&self) -> io::Result<bool> {
        create_state_dir(&self.path)?;
        self.dir_lock.try_acquire()
    }

    /// Unlocks the directory so that another driver can use it.
    pub fn unlock(&self) {
        self.dir_lock.release();
        lock(&self.pods).clear();
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    fn pod_dir(&self, name: &str) -> PathBuf {
        self.path.join("pods").join(name)
    }

    /// Returns the path to which the pod's supervisor writes the exit code.
    pub fn exit_code_path(&self, name: &str) -> PathBuf {
        self.pod_dir(name).join(EXIT_CODE_FILE)
    }

    /// Creates the files for a new pod and returns its log file.
    pub fn create_pod(&self, name: &str, manifest: &str) -> io::Result<File> {
        self.remove(name);
        create_private_dir(&self.pod_dir(name))?;
        write_atomically(&self.pod_dir(name).join("pod.json"), manifest)?;
        write_atomically(&self.exit_code_path(name), EXIT_CODE_PLACEHOLDER)?;
        self.logs.create(name)
    }

    /// Saves the identity of the pod's supervisor process.
    pub fn save_process(&self, name: &str, manifest: &str, process: &Process) -> io::Result<()> {
        let text = serde_json::to_string(process)?;
        write_atomically(&self.pod_dir(name).join("process"), &text)?;
        let entry = (manifest.to_owned(), process.clone());
        lock(&self.pods).insert(name.to_owned(), entry);
        Ok(())
    }

    /// Recreates the directory and its files if the lock file was moved or deleted. Returns whether
    /// this driver still holds the lock.
    pub fn repair(&self) -> io::Result<bool> {
        if self.dir_lock.is_intact() {
            return Ok(true);
        }
        let path = self.path.display();
        tracing::warn!(target: "evenkeel::process::state_dir", %path, "the process state directory or its lock file was moved or removed; recreating it");
        create_state_dir(&self.path)?;
        let is_ours = self.dir_lock.reacquire()?;
        if is_ours {
            self.refresh_files();
        }
        Ok(is_ours)
    }

    /// Updates the timestamps of all state files so that temp-file cleaners skip them, and restores
    /// any that were deleted.
    pub fn refresh_files(&self) {
        let names: Vec<_> = lock(&self.pods).keys().cloned().collect();
        for name in names {
            // Hold the lock, so that a pod that is removed concurrently is not written again.
            let pods = lock(&self.pods);
            let Some((manifest, process)) = pods.get(&name) else {
                continue;
            };
            if let Err(error) = self.restore_pod_files(&name, manifest, process) {
                tracing::warn!(target: "evenkeel::process::state_dir", %error, pod = name, "cannot restore the pod's deleted state files");
            }
            drop(pods);
            self.logs.warn_if_missing(&name);
        }
        touch(&self.path.join("lock"));
    }

    fn restore_pod_files(&self, name: &str, manifest: &str, process: &Process) -> io::Result<()> {
        let pod = self.pod_dir(name);
        for file in [
            "log",
            "log.1",
            "own",
            OOM_FILE,
            DEADLINE_FILE,
            SIGNALED_FILE,
        ] {
            touch(&pod.join(file));
        }
        if !pod.is_dir() {
            create_private_dir(&pod)?;
        }
        if !touch(&pod.join("pod.json")) {
            write_atomically(&pod.join("pod.json"), manifest)?;
        }
        if !touch(&pod.join("process")) {
            write_atomically(&pod.join("process"), &serde_json::to_string(process)?)?;
        }
        if !touch(&self.exit_code_path(name)) {
            // Use `create_new`, because the supervisor may write the exit code concurrently.
            let ended = private_file_options()
                .write(true)
                .create_new(true)
                .open(self.exit_code_path(name));
            ended?.write_all(EXIT_CODE_PLACEHOLDER.as_bytes())?;
        }
        Ok(())
    }

    /// Returns the path of the pod's private working directory.
    pub fn work_dir(&self, name: &str) -> PathBuf {
        self.pod_dir(name).join("own")
    }

    /// Creates a private working directory for the pod's process. It is deleted with the pod.
    pub fn create_work_dir(&self, name: &str) -> io::Result<PathBuf> {
        let work_dir = self.work_dir(name);
        fs::create_dir(&work_dir)?;
        Ok(work_dir)
    }

    fn write_best_effort(&self, name: &str, file: &str, text: &str) {
        if let Err(error) = write_atomically(&self.pod_dir(name).join(file), text) {
            tracing::warn!(target: "evenkeel::process::state_dir", %error, pod = name, file, "cannot write a state file for the next driver");
        }
    }

    /// Records that the pod's process is being killed for exceeding its memory limit.
    pub fn record_oom(&self, name: &str, message: &str) {
        self.write_best_effort(name, OOM_FILE, message);
    }

    /// Returns the recorded message if the pod's process was killed for exceeding its memory limit.
    pub fn oom_message(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.pod_dir(name).join(OOM_FILE)).ok()
    }

    /// Records when a deleted pod's grace period ends. An existing deadline is kept.
    pub fn record_deadline(&self, name: &str, grace: Duration) {
        if !self.pod_dir(name).join(DEADLINE_FILE).exists() {
            let until = Timestamp::now().checked_add(grace);
            let until = until.unwrap_or(Timestamp::MAX);
            self.write_best_effort(
                name,
                DEADLINE_FILE,
                &Value::from(until.to_string()).to_string(),
            );
        }
    }

    /// Records the pod's processes that were sent SIGTERM.
    pub fn record_signaled(&self, name: &str, signaled: &[u32]) {
        self.write_best_effort(name, SIGNALED_FILE, &Value::from(signaled).to_string());
    }

    /// Returns the exit code of the pod's process, or `None` if none has been written.
    pub fn exit_code(&self, name: &str) -> Option<i32> {
        read_exit_code(&self.exit_code_path(name))
    }

    /// Removes all state of the pod.
    pub fn remove(&self, name: &str) {
        lock(&self.pods).remove(name);
        self.logs.remove(name);
        if let Err(error) = fs::remove_dir_all(self.pod_dir(name))
            && error.kind() != io::ErrorKind::NotFound
        {
            tracing::warn!(target: "evenkeel::process::state_dir", %error, pod = name, "cannot remove the pod's directory");
        }
    }

    /// Loads all pods that have a recorded process, and removes the state of any others.
    pub fn load_pods(&self, table: &ProcessTable) -> io::Result<Vec<StoredPod>> {
        let pods = scan_pods(&self.path)?.into_iter();
        let stored = pods.map(|pod| {
            pod.map_err(|(name, supervisor_pid)| {
                // A pod without state cannot be managed and will be replaced, so terminate its
                // processes.
                if let Some(pid) = supervisor_pid {
                    tracing::warn!(
                        target: "evenkeel::process::state_dir",
                        pod = name,
                        "the pod's state files are missing; terminating its processes"
                    );
                    let tree = ProcessTree::new(Process::from_pid(pid), &self.logs.path(&name));
                    tree.signal_supervisor(Signal::TERM);
                    tree.signal_members(table, Signal::TERM);
                }
                self.remove(&name);
            })
        });
        let stored: Vec<_> = stored.flatten().collect();
        for pod in &stored {
            let process = Process {
                created_at: pod.created_at,
                ..pod.process.clone()
            };
            let entry = (pod.manifest.clone(), process);
            lock(&self.pods).insert(pod.name.clone(), entry);
            let supervisor_pid = Some(pod.process.pid)
                .filter(|_| pod.process.is_visible() && pod.process.is_alive());
            self.logs.adopt(&pod.name, supervisor_pid);
        }
        Ok(stored)
    }

    /// Loads the last saved lease of each fleet. If a lease file was deleted, the incarnation is
    /// recovered from the ids of `pods`, so that it is not reused.
    pub fn load_leases(&self, pods: &[StoredPod]) -> io::Result<BTreeMap<String, LeaseSpec>> {
        let mut leases = BTreeMap::<String, LeaseSpec>::new();
        for pod in pods {
            let pod: Value = serde_json::from_str(&pod.manifest).unwrap_or_default();
            let label = |name| pod["metadata"]["labels"][name].as_str();
            let executor = label(labels::EXECUTOR).and_then(|id| id.parse::<ExecutorId>().ok());
            if let (Some(fleet), Some(executor)) = (label(labels::FLEET), executor) {
                let lease = leases.entry(fleet.to_owned()).or_insert_with(|| LeaseSpec {
                    holder: None,
                    transitions: 0,
                    duration_s: 0,
                    acquired: None,
                    renewed: None,
                    annotations: BTreeMap::new(),
                });
                lease.transitions = lease.transitions.max(executor.incarnation);
            }
        }
        for file in fs::read_dir(&self.path)? {
            let file = file?;
            let name = file.file_name();
            let fleet = name.to_str().and_then(|name| name.strip_prefix("lease-"));
            let fleet = fleet.and_then(|fleet| fleet.strip_suffix(".json"));
            if let Some(fleet) = fleet
                && let Some(spec) = read_json(&file.path())?
            {
                leases.insert(fleet.to_owned(), spec);
            }
        }
        Ok(leases)
    }

    /// Saves the fleet's lease, or deletes its file if `spec` is `None`.
    ///
    /// # Errors
    /// Fails if the write fails and the next driver would miss an essential change. A failed write
    /// of a plain renewal is only logged, so renewals work on a full disk: the directory lock
    /// already excludes other drivers.
    pub fn save_lease(&self, fleet: &str, spec: Option<&LeaseSpec>) -> io::Result<()> {
        let path = lease_file(&self.path, fleet);
        let mut leases = lock(&self.leases);
        let Some(spec) = spec else {
            leases.remove(fleet);
            return match fs::remove_file(&path) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
                _ => Ok(()),
            };
        };
        let numbers = spec.annotations.get(NUMBERS_ANNOTATION).cloned();
        let key = (spec.holder.clone(), spec.transitions, numbers);
        match write_atomically(&path, &serde_json::to_string(spec)?) {
            Err(error) if leases.get(fleet) == Some(&key) => {
                tracing::warn!(target: "evenkeel::process::state_dir", %error, "cannot save the lease");
            }
            written => {
                written?;
                leases.insert(fleet.to_owned(), key);
            }
        }
        Ok(())
    }

    /// Handles a lease request while another driver holds the directory lock. The lease can be
    /// read, but writes return a conflict.
    pub fn handle_lease_while_locked_out(
        &self,
        fleet: &str,
        request: &LeaseRequest,
    ) -> Result<Option<Lease>, LeaseError> {
        let is_get = *request == LeaseRequest::Get;
        let lease = is_get.then(|| read_lease(&self.path, fleet)).flatten();
        lease.map(Some).ok_or(LeaseError::Conflict)
    }
}

/// Creates the state directory and its `pods` subdirectory, and checks their ownership. Other users
/// must not be able to write there, because the files determine which processes are killed.
fn create_state_dir(path: &Path) -> io::Result<()> {
    create_private_dir(path)?;
    let current_uid = geteuid().as_raw();
    let owned_by_other = |owner: u32| {
        let message = format!("the directory is owned by another user (UID {owner})");
        Err(io::Error::new(io::ErrorKind::PermissionDenied, message))
    };
    // Trust root-owned directories, such as mounted volumes: root can kill any process anyway.
    match fs::metadata(path)?.uid() {
        0 => {}
        owner if owner == current_uid => {}
        owner => return owned_by_other(owner),
    }
    let pods = path.join("pods");
    create_private_dir(&pods)?;
    let metadata = fs::metadata(&pods)?;
    if metadata.uid() != current_uid {
        return owned_by_other(metadata.uid());
    }
    if metadata.mode() & 0o077 != 0 {
        fs::set_permissions(&pods, Permissions::from_mode(0o700))?;
    }
    Ok(())
}

pub(super) fn create_private_dir(path: &Path) -> io::Result<()> {
    fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(path)
}

/// A pod found on disk or, if its state is incomplete, its name and the PID of its supervisor if
/// that is running.
pub(super) type ScannedPod = Result<StoredPod, (String, Option<u32>)>;

/// Returns the pods in the state directory, sorted by name. Pods whose files were deleted are
/// recovered from their running supervisors, except those started by version 0.1.
///
/// # Errors
/// Fails if the directory or one of its files cannot be read.
pub(super) fn scan_pods(state: &Path) -> io::Result<Vec<ScannedPod>> {
    let pods = std::path::absolute(state)?.join("pods");
    let supervisors: BTreeMap<_, _> = supervisor::find_all(&pods)?.into_iter().collect();
    let mut names: BTreeSet<_> = supervisors.keys().cloned().collect();
    for dir in ignore_not_found(fs::read_dir(&pods))?.into_iter().flatten() {
        names.insert(dir?.file_name().to_string_lossy().into_owned());
    }
    let pods = names.into_iter().map(|name| {
        let (dir, supervisor_pid) = (pods.join(&name), supervisors.get(&name).copied());
        let mut manifest = ignore_not_found(File::open(dir.join("pod.json")))?;
        if manifest.is_none() {
            manifest = supervisor_pid.and_then(|pid| supervisor::open_manifest(pid).ok());
        }
        let process = read_json::<Process>(&dir.join("process"))?;
        let process = process.map(|process| process.confirmed_by(supervisor_pid));
        let process = process.or_else(|| supervisor_pid.map(Process::from_pid));
        let (Some(mut manifest), Some(process)) = (manifest, process) else {
            return Ok(Err((name, supervisor_pid)));
        };
        let modified = manifest.metadata()?.modified().ok();
        let mut text = String::new();
        manifest.read_to_string(&mut text)?;
        Ok(Ok(StoredPod {
            manifest: text,
            created_at: process.created_at.or_else(|| modified?.try_into().ok()),
            process,
            log: dir.join("log"),
            deadline: read_json(&dir.join(DEADLINE_FILE))?,
            signaled: read_json(&dir.join(SIGNALED_FILE))?,
            name,
        }))
    });
    pods.collect()
}

/// Reads a fleet's lease from the state directory.
pub(super) fn read_lease(state: &Path, fleet: &str) -> Option<Lease> {
    let spec: LeaseSpec = read_json(&lease_file(state, fleet)).ok()??;
    // Use the renewal time as the revision, so that it changes on every renewal.
    let renewed_ms = spec.renewed.map_or(0, Timestamp::as_millisecond);
    let revision = u64::try_from(renewed_ms).ok().and_then(Revision::new);
    Some(Lease {
        uid: Uid::from("another driver's"),
        revision: revision?,
        spec,
    })
}

fn read_exit_code(path: &Path) -> Option<i32> {
    fs::read_to_string(path).ok()?.trim().parse().ok()
}

fn lease_file(state: &Path, fleet: &str) -> PathBuf {
    state.join(format!("lease-{fleet}.json"))
}

/// Returns options that create a file accessible only to the current user.
pub(super) fn private_file_options() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.create(true).mode(0o600);
    options
}

/// Converts a `NotFound` error to `None`.
fn ignore_not_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// Reads a JSON file. Returns `None` if it is missing or invalid.
fn read_json<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    let text = ignore_not_found(fs::read(path))?;
    Ok(text.and_then(|text| serde_json::from_slice(&text).ok()))
}

/// Sets a file's timestamps to now. Returns `false` if it does not exist.
fn touch(path: &Path) -> bool {
    let now = SystemTime::now();
    let times = FileTimes::new().set_accessed(now).set_modified(now);
    match File::open(path) {
        Ok(file) => {
            let _ = file.set_times(times);
            true
        }
        Err(error) => error.kind() != io::ErrorKind::NotFound,
    }
}

/// Writes a file atomically, by renaming a temporary file.
pub(super) fn write_atomically(path: &Path, text: &str) -> io::Result<()> {
    let temp_path = path.with_extension("new");
    let written = private_file_options()
        .write(true)
        .truncate(true)
        .open(&temp_path);
    let written = written.and_then(|mut file| file.write_all(text.as_bytes()));
    written
        .and_then(|()| fs::rename(&temp_path, path))
        .map_err(|error| {
            // Remove the partial file, which would waste space on a full disk.
            let _ = fs::remove_file(&temp_path);
            let message = format!("{}: {error}", path.display());
            io::Error::new(error.kind(), message)
        })
}
