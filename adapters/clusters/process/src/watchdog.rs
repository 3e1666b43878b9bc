//! The watchdog: a shell process that terminates a fleet's executors if their driver is gone and no
//! other has taken over in time (LIVE-3).
//!
//! It learns of the driver's end from a pipe, so a driver that is merely stopped, or whose machine is
//! suspended, loses nothing. It finds the supervisors in `/proc`, including those that the driver has
//! adopted and those whose state was deleted. A file in the state directory holds the token of the
//! watchdog in charge, and any other one exits.

use super::state_dir::write_atomically;
use evenkeel_port::{Binding, Lifetime, util::host::is_own_procfs};
use std::{
    collections::BTreeMap,
    fs,
    hash::{BuildHasher, RandomState},
    io,
    path::Path,
    process::Stdio,
    time::{Duration, SystemTime},
};
use tokio::process::{Child, Command};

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
    /// Starts or stops the fleet's watchdog, and dismisses that of an earlier driver.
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
                write_atomically(&token_file, "none\n")?;
            }
            return Ok(Binding::default());
        }
        let watchdog = self.running.get_mut(fleet);
        let is_running = watchdog.is_some_and(|child| matches!(child.try_wait(), Ok(None)));
        if takes_over || !is_running {
            let token = format!("{:016x}", RandomState::new().hash_one(SystemTime::now()));
            let mut child = self.spawn(state, fleet, &token)?;
            if let Err(error) = write_atomically(&token_file, &format!("{token}\n")) {
                let _ = child.start_kill();
                return Err(error);
            }
            self.replace(fleet, Some(child));
        }
        Ok(Binding {
            renew_after: Some(CHECK_INTERVAL),
            ..Binding::default()
        })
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
            .args(["-c", r#"eval "$SCRIPT""#, "evenkeel-watchdog"])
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

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;
    use crate::supervisor::Supervisor;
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
        let pod = state.join(format!("pods/{fleet}-exec-1-1"));
        fs::create_dir_all(&pod).expect("a directory");
        let manifest = json!({"metadata": {"labels": {"evenkeel.dev/fleet": fleet}}});
        fs::write(pod.join("pod.json"), manifest.to_string()).expect("a manifest");
        let log = File::create(pod.join("log")).expect("a log");
        let argv = ["sh", "-c", script].map(OsString::from);
        let env = [("PATH".into(), "/bin:/usr/bin".into())].into_iter();
        let started = Supervisor::start(&argv, env, Some(out), 3, &pod.join("ended"), log);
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
}
