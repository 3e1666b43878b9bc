//! The watchdog: a shell process that terminates a fleet's executors if their driver is gone and no
//! other has taken over in time (LIVE-3).
//!
//! It learns of the driver's end from a pipe, so a driver that is merely stopped, or whose machine is
//! suspended, loses nothing. It finds the supervisors in `/proc`, including those that the driver has
//! adopted and those whose state was deleted.
//!
//! The next driver kills the watchdog, which needs no disk space. A termination that has begun by
//! then continues in a subshell, by which that driver recognizes the executor. A watchdog also exits
//! if its token in the state directory is replaced, which is all that drivers of version 0.3 do.

use super::{procfs, state_dir::write_atomically, tree};
use evenkeel_port::{Binding, Lifetime, util::host::is_own_procfs};
use rustix::process::Signal;
use std::{
    collections::{BTreeMap, BTreeSet},
    ffi::OsStr,
    fs,
    hash::{BuildHasher, RandomState},
    io,
    os::unix::{ffi::OsStrExt, fs::MetadataExt},
    path::Path,
    process::Stdio,
    time::{Duration, SystemTime},
};
use tokio::process::{Child, Command};

/// The watchdog's `$0`, by which drivers recognize it in `/proc`.
const NAME: &str = "evenkeel-watchdog";
/// How long executors wait for the next driver.
const TIMEOUT: Duration = Duration::from_secs(120);
/// How often the driver checks that its watchdog is running.
const CHECK_INTERVAL: Duration = Duration::from_secs(15);

/// The watchdogs of this driver, by fleet. Dropping one closes its pipe, as the driver's end does.
#[derive(Debug)]
pub(super) struct Watchdogs {
    running: BTreeMap<String, Child>,
    timeout: Duration,
}

impl Default for Watchdogs {
    fn default() -> Self {
        Self {
            running: BTreeMap::new(),
            timeout: TIMEOUT,
        }
    }
}

impl Watchdogs {
    /// Starts or stops this driver's watchdog for the fleet.
    pub fn set_lifetime(
        &mut self,
        state: &Path,
        fleet: &str,
        lifetime: &Lifetime,
        takes_over: bool,
    ) -> io::Result<Binding> {
        let token_file = state.join(format!("watchdog-{fleet}"));
        if *lifetime != Lifetime::Driver || !is_own_procfs() {
            self.replace(fleet, None);
            if *lifetime == Lifetime::Ended {
                let _ = fs::remove_file(token_file);
            } else if takes_over || token_file.exists() {
                replace_token(&token_file, "none".to_owned());
            }
            return Ok(Binding::default());
        }
        let watchdog = self.running.get_mut(fleet);
        let is_running = watchdog.is_some_and(|child| matches!(child.try_wait(), Ok(None)));
        if takes_over || !is_running {
            let token = format!("{:016x}", RandomState::new().hash_one(SystemTime::now()));
            let child = self.spawn(state, fleet, &replace_token(&token_file, token))?;
            self.replace(fleet, Some(child));
        }
        Ok(Binding {
            renew_after: Some(CHECK_INTERVAL),
            ..Binding::default()
        })
    }

    /// Returns the PIDs of the watchdogs that earlier drivers have left for the fleet.
    pub fn inherited(&self, state: &Path, fleet: &str) -> Vec<u32> {
        let own = self.running.get(fleet).and_then(Child::id);
        let is_inherited = |pid: &u32| Some(*pid) != own && procfs::group_of(*pid) == Some(*pid);
        find_shells(state, fleet).filter(is_inherited).collect()
    }

    /// Kills the watchdogs of earlier drivers. Returns the PIDs of the supervisors whose termination
    /// one of them has begun. No other executor is terminated afterward.
    pub fn dismiss_inherited(&self, state: &Path, fleet: &str) -> BTreeSet<u32> {
        for pid in self.inherited(state, fleet) {
            tree::send(pid, Signal::KILL);
        }
        // A process with a pending SIGKILL cannot fork, so this scan misses no subshell.
        let is_subshell = |pid: &u32| procfs::group_of(*pid).is_some_and(|group| group != *pid);
        let supervisor_of = |pid: u32| {
            let dir = fs::read_link(format!("/proc/{pid}/cwd")).ok()?;
            dir.strip_prefix("/proc").ok()?.to_str()?.parse().ok()
        };
        let subshells = find_shells(state, fleet).filter(is_subshell);
        subshells.filter_map(supervisor_of).collect()
    }

    fn replace(&mut self, fleet: &str, new: Option<Child>) {
        if let Some(mut old) = self.running.remove(fleet) {
            // This fails only if the watchdog has already exited.
            let _ = old.start_kill();
        }
        self.running.extend(new.map(|new| (fleet.to_owned(), new)));
    }

    fn spawn(&self, state: &Path, fleet: &str, token: &str) -> io::Result<Child> {
        // The script is in the environment, which keeps the output of `ps` short.
        Command::new("/bin/sh")
            .args(["-c", r#"eval "$SCRIPT""#, NAME])
            .arg(state)
            .args([fleet, token, &self.timeout.as_secs().to_string()])
            .env_clear()
            .env("SCRIPT", include_str!("watchdog.sh"))
            .current_dir("/")
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
    }
}

/// Writes `token` to the file. Returns the token that is valid afterward, which on a full disk is
/// the previous one.
fn replace_token(file: &Path, token: String) -> String {
    let Err(error) = write_atomically(file, &format!("{token}\n")) else {
        return token;
    };
    tracing::warn!(target: "evenkeel::process::watchdog", %error, "cannot save the watchdog's token");
    fs::read_to_string(file).map_or(token, |previous| previous.trim_end().to_owned())
}

/// Returns the PIDs of the fleet's watchdogs and of their subshells.
fn find_shells(state: &Path, fleet: &str) -> impl Iterator<Item = u32> {
    let file_id = |path: &Path| fs::metadata(path).map(|file| (file.dev(), file.ino())).ok();
    let state = file_id(state).filter(|_| is_own_procfs());
    let matches = move |pid: u32| {
        let argv = fs::read(format!("/proc/{pid}/cmdline")).ok()?;
        let mut argv = argv.split(|byte| *byte == 0).skip(3).map(OsStr::from_bytes);
        let (name, dir, its_fleet) = (argv.next()?, argv.next()?, argv.next()?);
        if name != NAME || its_fleet != fleet {
            return None;
        }
        // In a container, the same path may name another directory.
        let dir = Path::new(dir).strip_prefix("/").ok()?;
        Some(file_id(&Path::new(&format!("/proc/{pid}/root")).join(dir))? == state?)
    };
    procfs::processes().filter(move |pid| matches(*pid) == Some(true))
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use crate::{ProcessCluster, supervisor::Supervisor};
    use evenkeel_core::input::Failure;
    use evenkeel_port::{
        Cluster, LeaseError, LeaseRequest, LeaseSpec, ListParams, Ownership, util::lock,
    };
    use serde_json::json;
    use std::{ffi::OsString, fs::File};
    use tempfile::TempDir;
    use tokio::time::{sleep, timeout};

    const PATIENCE: Duration = Duration::from_secs(60);

    fn driver(state: &Path, lifetime: &Lifetime) -> Watchdogs {
        let mut watchdogs = Watchdogs {
            timeout: Duration::from_secs(2),
            ..Watchdogs::default()
        };
        let set = watchdogs.set_lifetime(state, "demo", lifetime, true);
        set.expect("the lifetime is set");
        watchdogs
    }

    /// Runs `script` in `out` as an executor of `fleet`, until it has created the file `ready`.
    async fn executor(state: &Path, fleet: &str, out: &Path, script: &str) -> Supervisor {
        start_pod(state, fleet, 1, 3, out, script).await
    }

    /// Like `executor`, with the executor's sequence number and its grace period in seconds.
    async fn start_pod(
        state: &Path,
        fleet: &str,
        sequence: u32,
        grace: u32,
        out: &Path,
        script: &str,
    ) -> Supervisor {
        let name = format!("{fleet}-exec-1-{sequence}");
        let pod = state.join("pods").join(&name);
        fs::create_dir_all(&pod).expect("a directory");
        let manifest = json!({
            "metadata": {"name": name, "labels": {"evenkeel.dev/fleet": fleet}},
            "spec": {
                "containers": [{"name": "main", "image": "none"}],
                "terminationGracePeriodSeconds": grace,
            },
        });
        fs::write(pod.join("pod.json"), manifest.to_string()).expect("a manifest");
        let log = File::create(pod.join("log")).expect("a log");
        let argv = ["sh", "-c", script].map(OsString::from);
        let env = [("PATH".into(), "/bin:/usr/bin".into())].into_iter();
        let started = Supervisor::start(&argv, env, Some(out), grace, &pod.join("ended"), log);
        let mut supervisor = started.expect("the supervisor starts");
        supervisor.wait_until_ready().await.expect("a process");
        supervisor.release_program().await;
        while fs::remove_file(out.join("ready")).is_err() {
            sleep(Duration::from_millis(20)).await;
        }
        supervisor
    }

    fn directories() -> [TempDir; 2] {
        ["a state", "out"].map(|name| TempDir::with_prefix(name).expect("a directory"))
    }

    const UNTIL_DONE: &str = "touch ready; until [ -e done ] || [ ! -d $PWD ]; do sleep 0.1; done";

    #[tokio::test]
    async fn executors_get_sigterm_and_their_grace_period_and_no_descendant_remains() {
        let [state, out] = directories();
        let (state, out) = (state.path(), out.path());
        let driver = driver(state, &Lifetime::Driver);
        let script =
            "(setsid sh -c 'trap \"\" TERM; echo $$ >daemon; touch ready; exec sleep 100' &)
            trap 'sleep 1; touch saved' TERM; for _ in $(seq 1000); do sleep 0.1; done";
        let mut stubborn = executor(state, "demo", out, script).await;
        let mut other = executor(state, "demo-exec", out, UNTIL_DONE).await;
        sleep(Duration::from_secs(4)).await;
        assert!(!out.join("saved").exists(), "the driver is still alive");
        fs::remove_dir_all(state).expect("the state is deleted");
        drop(driver);
        let code = timeout(PATIENCE, stubborn.wait_for_exit()).await;
        assert_eq!(code, Ok(Some(137)));
        stubborn.reap().await;
        assert!(out.join("saved").exists());
        let daemon = fs::read_to_string(out.join("daemon")).expect("a PID");
        assert!(!Path::new(&format!("/proc/{}/fd/0", daemon.trim())).exists());
        fs::write(out.join("done"), "").expect("a file");
        assert_eq!(other.wait_for_exit().await, Some(0));
    }

    #[tokio::test]
    async fn next_driver_decides_how_long_adopted_executors_live() {
        let adopt = async |lifetime: Lifetime| {
            let [state, out] = directories();
            let (state, out) = (state.path(), out.path());
            let first = driver(state, &Lifetime::Driver);
            let mut executor = executor(state, "demo", out, UNTIL_DONE).await;
            drop(first);
            let second = driver(state, &lifetime);
            let wait = Duration::from_secs(6);
            assert!(timeout(wait, executor.wait_for_exit()).await.is_err());
            drop(second);
            let wait = if lifetime == Lifetime::Driver {
                PATIENCE
            } else {
                wait
            };
            timeout(wait, executor.wait_for_exit()).await.ok()
        };
        let ends = tokio::join!(adopt(Lifetime::Driver), adopt(Lifetime::Unlimited));
        assert_eq!(ends, (Some(Some(143)), None));
    }

    fn next_driver(state: &Path) -> ProcessCluster {
        let cluster = ProcessCluster::open(state, "demo").expect("a state directory");
        lock(&cluster.node.watchdogs).timeout = Duration::from_secs(2);
        cluster
    }

    #[tokio::test]
    async fn next_driver_lists_only_the_executors_that_got_sigterm_as_terminating() {
        let [state, out] = directories();
        let (state, out) = (state.path(), out.path());
        let first = driver(state, &Lifetime::Driver);
        let script = format!("trap 'echo >>signals' TERM; {UNTIL_DONE}");
        let mut doomed = start_pod(state, "demo", 1, 300, out, &script).await;
        drop(first);
        let signaled = async {
            while !out.join("signals").exists() {
                sleep(Duration::from_millis(20)).await;
            }
        };
        timeout(PATIENCE, signaled).await.expect("SIGTERM arrives");
        let mut spared = start_pod(state, "demo", 2, 300, out, &script).await;

        let second = next_driver(state);
        let set = second.set_lifetime(&Lifetime::Driver, true).await;
        set.expect("the lifetime is set");
        let listing = second.list(ListParams::default(), PATIENCE).await;
        let pods = listing.expect("a list").pods;
        let pods = pods.iter().map(|pod| (&*pod.name, pod.deleting.is_some()));
        let expected = [("demo-exec-1-1", true), ("demo-exec-1-2", false)];
        assert_eq!(Vec::from_iter(pods), expected);

        sleep(Duration::from_secs(2)).await;
        let signals = fs::read_to_string(out.join("signals")).expect("a file");
        assert_eq!(signals, "\n", "SIGTERM is not repeated");
        fs::write(out.join("done"), "").expect("a file");
        assert_eq!(doomed.wait_for_exit().await, Some(0));
        assert_eq!(spared.wait_for_exit().await, Some(0));
    }

    #[tokio::test]
    async fn driver_that_cannot_save_its_lease_keeps_the_executors_while_it_lives() {
        let [state, out] = directories();
        let (state, out) = (state.path(), out.path());
        let first = driver(state, &Lifetime::Driver);
        let mut executor = executor(state, "demo", out, UNTIL_DONE).await;
        // A directory in the place of each temporary file has the effect of a full disk.
        for file in ["lease-demo.new", "watchdog-demo.new"] {
            fs::create_dir(state.join(file)).expect("a directory");
        }

        let second = next_driver(state);
        let spec = LeaseSpec {
            holder: Some("second".to_owned()),
            transitions: 2,
            duration_s: 15,
            acquired: None,
            renewed: None,
            annotations: BTreeMap::new(),
        };
        let saved = second.lease(LeaseRequest::Create(spec)).await;
        assert_eq!(saved, Err(LeaseError::Failed(Failure::Storage)));
        drop(first);
        let wait = Duration::from_secs(6);
        assert!(timeout(wait, executor.wait_for_exit()).await.is_err());

        *lock(&second.node.watchdogs) = Watchdogs::default();
        let code = timeout(PATIENCE, executor.wait_for_exit()).await;
        assert_eq!(code, Ok(Some(143)));
    }
}
