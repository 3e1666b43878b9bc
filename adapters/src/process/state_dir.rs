//! What outlives a driver, in a folder: its pods with their processes and how they ended, and the lease of each fleet. What somebody
//! takes away of it while a driver lives is written again.

use super::{
    dir_lock::DirLock,
    logs::Logs,
    supervisor::{self, EXIT_CODE_PLACEHOLDER},
    termination::to_pid,
};
use crate::{
    api::labels,
    lock::lock,
    port::{Lease, LeaseError, LeaseRequest, LeaseSpec},
    shell::{NUMBERS_ANNOTATION, boot_id, host_and_boot, is_gone, pid_namespace, process_start},
};
use evenkeel_core::{ExecutorId, Revision, Uid};
use jiff::Timestamp;
use rustix::process::{Signal, geteuid, kill_process_group};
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

/// The folder of a driver's state. Only one driver at a time has it.
#[derive(Debug)]
pub(super) struct StateDir {
    path: PathBuf,
    dir_lock: DirLock,
    pub logs: Logs,
    /// What is written down of each pod that has a process.
    pods: Mutex<BTreeMap<String, (String, Process)>>,
    /// What the next driver would read of each lease.
    leases: Mutex<BTreeMap<String, LeaseKey>>,
}

/// Who has a lease, by which number, and how far the executors' numbers are given.
type LeaseKey = (Option<String>, u32, Option<String>);

/// A process that another driver may find again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Process {
    /// The machine's name then, and which of its boots.
    machine: String,
    /// The overseer, and its group.
    pub pid: u32,
    /// When it was started, in the kernel's own count: so that no other process is taken for it.
    start: Option<String>,
    /// Where its number was given. Version 0.1 did not say.
    #[serde(default)]
    namespace: Option<String>,
    /// When its pod was made. Before 0.2, the file with the manifest said it.
    #[serde(default)]
    #[serde(rename = "born")]
    created_at: Option<Timestamp>,
}

impl Process {
    /// The one that has that number now.
    pub fn from_pid(pid: u32) -> Self {
        Self {
            machine: host_and_boot(),
            pid,
            start: process_start(pid),
            namespace: Some(pid_namespace()),
            created_at: Some(Timestamp::now()),
        }
    }

    /// Whether its number says anything here: the machine has not been started anew since, and this driver runs in the
    /// same container as the one that started it. The machine may have got another name.
    pub fn is_visible(&self) -> bool {
        let recorded_boot = self.machine.rsplit_once(':').map(|(_, boot)| boot);
        let namespace = self.namespace.as_deref();
        recorded_boot == Some(&*boot_id())
            && namespace.is_none_or(|recorded| recorded == pid_namespace())
    }

    /// Whether it is still there. One that can't be looked at now is.
    pub fn is_alive(&self) -> bool {
        let start = self.start.as_deref();
        start.is_some_and(|start| !is_gone(self.pid, start))
    }
}

/// How much a process used, where that was too much.
const OOM_FILE: &str = "over";

/// Until when the process of a deleted pod may take.
const DEADLINE_FILE: &str = "ends-by";

/// Which processes were asked to end.
const SIGNALED_FILE: &str = "asked";

/// What was left of a pod.
pub(super) struct StoredPod {
    pub name: String,
    pub manifest: String,
    /// When it was made.
    pub created_at: Option<Timestamp>,
    pub process: Process,
    /// It was deleted, and its process may take until then.
    pub deadline: Option<Timestamp>,
    /// These were asked to end. Version 0.1 did not say, and asked all.
    pub signaled: Option<Vec<u32>>,
}

impl StateDir {
    /// Opens it; makes it where it is not there.
    pub fn open(path: &Path) -> io::Result<Self> {
        // Processes have folders of their own to begin in.
        let path = std::path::absolute(path)?;
        create_state_dir(&path)?;
        let state_dir = Self {
            dir_lock: DirLock::new(&path),
            logs: Logs::new(path.join("pods")),
            path,
            pods: Mutex::default(),
            leases: Mutex::default(),
        };
        // Some file systems have no locks: nobody would ever have it.
        if state_dir.dir_lock.try_acquire()? {
            state_dir.dir_lock.release();
        }
        Ok(state_dir)
    }

    /// Whether this driver has it from now on: no other one that lives does.
    pub fn try_lock(&self) -> io::Result<bool> {
        create_state_dir(&self.path)?;
        self.dir_lock.try_acquire()
    }

    /// Another driver may have it.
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

    /// Where its overseer writes how it ended.
    pub fn exit_code_path(&self, name: &str) -> PathBuf {
        self.pod_dir(name).join("ended")
    }

    /// A new pod is written down; its log.
    pub fn create_pod(&self, name: &str, manifest: &str) -> io::Result<File> {
        self.remove(name);
        create_private_dir(&self.pod_dir(name))?;
        write_atomically(&self.pod_dir(name).join("pod.json"), manifest)?;
        write_atomically(&self.exit_code_path(name), EXIT_CODE_PLACEHOLDER)?;
        self.logs.create(name)
    }

    /// Its process is written down.
    pub fn save_process(&self, name: &str, manifest: &str, process: &Process) -> io::Result<()> {
        let text = serde_json::to_string(process)?;
        write_atomically(&self.pod_dir(name).join("process"), &text)?;
        let entry = (manifest.to_owned(), process.clone());
        lock(&self.pods).insert(name.to_owned(), entry);
        Ok(())
    }

    /// Makes again what somebody has taken away. Whether the folder is still this driver's.
    pub fn repair(&self) -> io::Result<bool> {
        if self.dir_lock.is_intact() {
            return Ok(true);
        }
        let path = self.path.display();
        tracing::warn!(%path, "the folder with the state of processes was moved or removed, or its lock; it is made again");
        create_state_dir(&self.path)?;
        let is_ours = self.dir_lock.reacquire()?;
        if is_ours {
            self.refresh_files();
        }
        Ok(is_ours)
    }

    /// All that is written down looks new to those who remove old files; and what they have taken is written again.
    pub fn refresh_files(&self) {
        let names: Vec<_> = lock(&self.pods).keys().cloned().collect();
        for name in names {
            // Nothing is written of a pod that is gone meanwhile.
            let pods = lock(&self.pods);
            let Some((manifest, process)) = pods.get(&name) else {
                continue;
            };
            if let Err(error) = self.restore_pod_files(&name, manifest, process) {
                tracing::warn!(%error, pod = name, "what was taken away of it can't be written again");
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
            // Its overseer may be faster.
            let ended = private_file_options()
                .write(true)
                .create_new(true)
                .open(self.exit_code_path(name));
            ended?.write_all(EXIT_CODE_PLACEHOLDER.as_bytes())?;
        }
        Ok(())
    }

    /// The folder that its process may have for itself, until the pod is gone.
    pub fn create_work_dir(&self, name: &str) -> io::Result<PathBuf> {
        let work_dir = self.pod_dir(name).join("own");
        fs::create_dir(&work_dir)?;
        Ok(work_dir)
    }

    fn write_best_effort(&self, name: &str, file: &str, text: &str) {
        if let Err(error) = write_atomically(&self.pod_dir(name).join(file), text) {
            tracing::warn!(%error, pod = name, file, "this can't be written down for the next driver");
        }
    }

    /// Its process uses more memory than it may, and is killed for that.
    pub fn record_oom(&self, name: &str, message: &str) {
        self.write_best_effort(name, OOM_FILE, message);
    }

    /// Why its process was killed, where that was for its memory.
    pub fn oom_message(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.pod_dir(name).join(OOM_FILE)).ok()
    }

    /// The pod is deleted, and its process may take that long. What was said first stays.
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

    /// These processes of it were asked to end.
    pub fn record_signaled(&self, name: &str, signaled: &[u32]) {
        self.write_best_effort(name, SIGNALED_FILE, &Value::from(signaled).to_string());
    }

    /// With which code its process has ended; None where nobody has written that down.
    pub fn exit_code(&self, name: &str) -> Option<i32> {
        let text = fs::read_to_string(self.exit_code_path(name)).ok()?;
        text.trim().parse().ok()
    }

    /// Nothing is left of the pod.
    pub fn remove(&self, name: &str) {
        lock(&self.pods).remove(name);
        self.logs.remove(name);
        if let Err(error) = fs::remove_dir_all(self.pod_dir(name))
            && error.kind() != io::ErrorKind::NotFound
        {
            tracing::warn!(%error, pod = name, "its folder can't be removed");
        }
    }

    /// All pods that had a process; of others nothing is kept.
    pub fn load_pods(&self) -> io::Result<Vec<StoredPod>> {
        let pods = scan_pods(&self.path)?.into_iter();
        let stored = pods.map(|pod| {
            pod.map_err(|(name, supervisor_pid)| {
                // Nobody could tend it, and there will be another in its place.
                if let Some(group) = supervisor_pid.and_then(to_pid) {
                    tracing::warn!(
                        pod = name,
                        "nothing is left that tells of it, and it is asked to end"
                    );
                    let _ = kill_process_group(group, Signal::TERM);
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

    /// What the lease of each fleet said last. Where somebody has removed one, no number of a driver that has started any of these
    /// pods is given again.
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

    /// Writes the lease down, or that there is none.
    ///
    /// # Errors
    /// It can't be, and another driver would not know what it must. While this one has the folder, nobody else has the lease: a
    /// mere renewal needs no room on the disk.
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
                tracing::warn!(%error, "the lease can't be written down");
            }
            written => {
                written?;
                leases.insert(fleet.to_owned(), key);
            }
        }
        Ok(())
    }

    /// What is answered where another driver has the folder: its lease can be read, and not be had.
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

/// Makes the folder with that of its pods. What is written there says which processes to end, so nobody else is to write it.
fn create_state_dir(path: &Path) -> io::Result<()> {
    create_private_dir(path)?;
    let current_uid = geteuid().as_raw();
    let owned_by_other = |owner: u32| {
        let message = format!("this folder belongs to another account, whose number is {owner}");
        Err(io::Error::new(io::ErrorKind::PermissionDenied, message))
    };
    // Root has shorter ways. A volume is its own.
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

fn create_private_dir(path: &Path) -> io::Result<()> {
    fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(path)
}

/// What is found of a pod; where nothing tells of it, its name, and its overseer if that lives.
pub(super) type ScannedPod = Result<StoredPod, (String, Option<u32>)>;

/// The pods whose state is in that folder, by name. Those whose files somebody has removed are told by their overseers; those of
/// version 0.1 know nothing.
///
/// # Errors
/// Something there can't be read now.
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
            deadline: read_json(&dir.join(DEADLINE_FILE))?,
            signaled: read_json(&dir.join(SIGNALED_FILE))?,
            name,
        }))
    });
    pods.collect()
}

/// A fleet's lease as a driver wrote it down there.
pub(super) fn read_lease(state: &Path, fleet: &str) -> Option<Lease> {
    let spec: LeaseSpec = read_json(&lease_file(state, fleet)).ok()??;
    // Whether it changes is told by when it was renewed.
    let renewed_ms = spec.renewed.map_or(0, Timestamp::as_millisecond);
    let revision = u64::try_from(renewed_ms).ok().and_then(Revision::new);
    Some(Lease {
        uid: Uid::from("another driver's"),
        revision: revision?,
        spec,
    })
}

fn lease_file(state: &Path, fleet: &str) -> PathBuf {
    state.join(format!("lease-{fleet}.json"))
}

/// For a file that only we may read.
pub(super) fn private_file_options() -> OpenOptions {
    let mut options = OpenOptions::new();
    options.create(true).mode(0o600);
    options
}

/// None: it is not there.
fn ignore_not_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

/// None: there is none, or it makes no sense.
fn read_json<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    let text = ignore_not_found(fs::read(path))?;
    Ok(text.and_then(|text| serde_json::from_slice(&text).ok()))
}

/// Makes a file look new; false where it is not there.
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

/// Writes all of it, or nothing.
fn write_atomically(path: &Path, text: &str) -> io::Result<()> {
    let temp_path = path.with_extension("new");
    let written = private_file_options()
        .write(true)
        .truncate(true)
        .open(&temp_path);
    let written = written.and_then(|mut file| file.write_all(text.as_bytes()));
    written
        .and_then(|()| fs::rename(&temp_path, path))
        .map_err(|error| {
            // On a full disk the part that was written would keep others from their room.
            let _ = fs::remove_file(&temp_path);
            let message = format!("{}: {error}", path.display());
            io::Error::new(error.kind(), message)
        })
}
