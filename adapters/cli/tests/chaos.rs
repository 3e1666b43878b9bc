//! Chaos test for a fleet of processes: randomly removes the files and resources that it depends
//! on, and kills its driver. Afterwards, exactly the target number of executors must run, only
//! killed executors may count as failures, and no process may remain after shutdown. The
//! workers include ones that change their process group or session, and one that starts a daemon.
//!
//! `CHAOS_SECONDS=3600 CHAOS_SEED=7 cargo test -p evenkeel -p evenkeel-cli --test command --
//! --ignored --nocapture chaos`

use rustix::process::{Pid, Resource, Rlimit, Signal, getrlimit, kill_process, prlimit};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    fs::{self, File},
    io::Write,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    thread::sleep,
    time::{Duration, Instant, SystemTime},
};
use tempfile::TempDir;

/// The commands of the groups, which have one executor each. Every executor has one worker,
/// `sleep MARKER`, and fails when that is killed. The last one also starts a daemon.
const COMMANDS: [&str; 6] = [
    "sleep",
    "timeout, 1d, sleep",
    "setsid, sleep",
    "sh, -c, 'timeout 1d sleep $0; exit'",
    "sh, -c, 'setsid sleep $0 & wait $!'",
    "sh, -c, '(setsid env -i sleep $0 0 >/dev/null 2>&1 &); exec sleep $0'",
];
const TARGET: usize = COMMANDS.len();
/// Time within which the fleet must recover after the last fault.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(120);

/// A seeded pseudo-random number generator (SplitMix64).
struct Rng(u64);

impl Rng {
    fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % end
    }

    fn choose<T: Clone>(&mut self, all: &[T]) -> Option<T> {
        let nth = self.below(all.len().max(1) as u64);
        all.get(usize::try_from(nth).ok()?).cloned()
    }
}

struct Machine {
    dir: TempDir,
    /// The workers' `sleep` argument, which is unique on this machine and identifies them.
    marker: String,
    /// Whether the state directories are on their own small tmpfs.
    has_disk: bool,
    driver: Option<Child>,
    drivers: usize,
    killed: BTreeSet<String>,
}

impl Machine {
    fn new() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let marker = format!("7{:07}", std::process::id());
        for name in ["states", "run", "out"] {
            fs::create_dir(dir.path().join(name)).expect("created");
        }
        let states = dir.path().join("states");
        let mut mount = Command::new("mount");
        mount
            .args(["-t", "tmpfs", "-o", "size=1m", "none"])
            .arg(states);
        let mounted = mount.stderr(Stdio::null()).status();
        let has_disk = mounted.is_ok_and(|status| status.success());
        if !has_disk {
            crate::skip::skip("the disk-full faults need permission to mount a tmpfs");
        }
        let groups = COMMANDS.iter().enumerate().map(|(index, command)| {
            format!(
                "  g{index}: {{target: 1, grace_period: 5s, command: [{command}, '{marker}']}}\n"
            )
        });
        let groups: String = groups.collect();
        let fleet = format!(
            "fleet: chaos\ncluster: process\nconfig: {{engine: none, healthy_after: 200ms, max_failures: 1000000, backoff_first: 1s, backoff_max: 2s}}\n\
             groups:\n{groups}"
        );
        fs::write(dir.path().join("fleet.yaml"), fleet).expect("written");
        Self {
            dir,
            marker,
            has_disk,
            driver: None,
            drivers: 0,
            killed: BTreeSet::new(),
        }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn state(&self) -> PathBuf {
        self.path("states/evenkeel/chaos")
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
        command
            .args(args)
            .current_dir(self.dir.path())
            .env("XDG_RUNTIME_DIR", self.path("run"))
            .env("XDG_STATE_HOME", self.path("states"))
            .env("TMPDIR", self.path("out"))
            .stdin(Stdio::null());
        command
    }

    /// Starts a new driver unless one is running. The previous one may have failed to start on a
    /// full disk.
    fn start(&mut self) {
        let has_ended = |driver: &mut Child| driver.try_wait().is_ok_and(|status| status.is_some());
        if self.driver.as_mut().is_none_or(has_ended) {
            let file = |kind| File::create(self.path(&format!("out/{}.{kind}", self.drivers)));
            let mut run = self.command(&["run", "fleet.yaml", "--format", "json"]);
            let run = run
                .stdout(file("json").expect("created"))
                .stderr(file("err").expect("created"));
            self.driver = Some(run.spawn().expect("the process starts"));
            self.drivers += 1;
        }
    }

    fn kill_driver(&mut self) {
        if let Some(mut driver) = self.driver.take() {
            driver.kill().expect("the test owns the process");
            driver.wait().expect("the process exits");
        }
    }

    fn pid(&self) -> Option<Pid> {
        let id = self.driver.as_ref()?.id();
        Pid::from_raw(id.cast_signed())
    }

    /// Returns all processes whose command line satisfies `predicate`.
    fn processes(predicate: impl Fn(&[&str]) -> bool) -> Vec<Pid> {
        let all = fs::read_dir("/proc").expect("the path exists").flatten();
        let all = all.filter_map(|entry| {
            let pid = entry.file_name().to_str()?.parse().ok()?;
            let argv = fs::read_to_string(entry.path().join("cmdline")).ok()?;
            let argv: Vec<_> = argv.trim_end_matches('\0').split('\0').collect();
            predicate(&argv).then(|| Pid::from_raw(pid))?
        });
        all.collect()
    }

    fn workers(&self) -> Vec<Pid> {
        Self::processes(|argv| *argv == ["sleep", &*self.marker])
    }

    fn daemons(&self) -> Vec<Pid> {
        Self::processes(|argv| *argv == ["sleep", &*self.marker, "0"])
    }

    /// Returns all processes started for the fleet, including supervisors and log writers.
    fn all_processes(&self) -> Vec<Pid> {
        let pods = self.state().join("pods");
        let is_ours = |arg: &&str| **arg == self.marker || Path::new(arg).starts_with(&pods);
        Self::processes(|argv| argv.iter().any(is_ours))
    }

    fn kill_worker(&mut self, rng: &mut Rng) {
        let Some(worker) = rng.choose(&self.workers()) else {
            return;
        };
        let environment = fs::read(format!("/proc/{worker}/environ")).unwrap_or_default();
        let environment = String::from_utf8_lossy(&environment);
        let mut variables = environment.split('\0');
        let id = variables.find_map(|variable| variable.strip_prefix("EVENKEEL_EXECUTOR_ID="));
        self.killed.extend(id.map(str::to_owned));
        let _ = kill_process(worker, Signal::KILL);
    }

    /// Injects one random fault, and returns its description.
    fn inject_fault(&mut self, rng: &mut Rng) -> &'static str {
        let pods = self.state().join("pods");
        match rng.below(12) {
            0..=2 => {
                self.kill_worker(rng);
                "a worker is killed"
            }
            3 => {
                let _ = fs::remove_dir_all(self.state());
                "the state directory is removed"
            }
            4 => {
                let old = Duration::from_secs(rng.below(15));
                remove_old(&self.state(), SystemTime::now() - old);
                "old files are removed"
            }
            5 => {
                let aside = self.path(&format!("states/aside-{}", rng.below(1 << 40)));
                let _ = fs::rename(self.state(), &aside);
                sleep(Duration::from_millis(rng.below(1500)));
                let _ = fs::remove_dir_all(aside);
                "the state directory is moved and then removed"
            }
            6 => {
                for pod in fs::read_dir(pods).into_iter().flatten().flatten() {
                    let log = pod.path().join("log");
                    let _ = match rng.below(2) {
                        0 => fs::remove_file(log),
                        _ => fs::rename(&log, log.with_extension("old")),
                    };
                }
                "logs are removed and moved"
            }
            7 => {
                let _ = fs::remove_dir_all(self.path("run/evenkeel"));
                "the socket directory is removed"
            }
            8 if self.has_disk => {
                let big = self.path("states/big");
                let deadline = Instant::now() + Duration::from_millis(rng.below(8000));
                while Instant::now() < deadline {
                    let file = File::options().create(true).append(true).open(&big);
                    let _ = file.map(|mut file| while file.write_all(&[0; 1024]).is_ok() {});
                    if rng.below(8) == 0 {
                        self.kill_worker(rng);
                    }
                    sleep(Duration::from_millis(200));
                }
                if rng.below(3) == 0 {
                    self.kill_driver();
                    self.start();
                    sleep(Duration::from_secs(2));
                }
                let _ = fs::remove_file(big);
                "the disk was full"
            }
            9 => {
                let all = getrlimit(Resource::Nofile);
                let few = Rlimit {
                    current: Some(rng.below(40)),
                    ..all
                };
                let pid = self.pid().filter(|pid| {
                    // A process that is still being loaded cannot cope without file descriptors.
                    let files = fs::read_dir(format!("/proc/{pid}/fd"));
                    files.is_ok_and(|files| files.count() > 8)
                });
                if let Some(Ok(before)) = pid.map(|_| prlimit(pid, Resource::Nofile, few)) {
                    self.kill_worker(rng);
                    sleep(Duration::from_millis(rng.below(8000)));
                    let _ = prlimit(pid, Resource::Nofile, before);
                }
                "the open file limit was lowered"
            }
            10 => {
                let second = self.command(&["run", "fleet.yaml", "--for", "1s"]).output();
                assert!(second.is_ok());
                "a second driver started and exited"
            }
            _ => {
                self.kill_driver();
                if rng.below(2) == 0 {
                    self.inject_fault(rng);
                }
                sleep(Duration::from_millis(rng.below(3000)));
                "the driver was killed"
            }
        }
    }

    /// Returns the executors that any driver reported as failed, although this test did not kill
    /// them.
    fn false_failures(&self) -> BTreeMap<String, Value> {
        let mut false_failures = BTreeMap::new();
        for driver in 0..self.drivers {
            let events = fs::read_to_string(self.path(&format!("out/{driver}.json")));
            let events = events.unwrap_or_default();
            let events = events
                .lines()
                .filter_map(|line| serde_json::from_str::<Value>(line).ok());
            for event in events.filter(|event| event["notice"] == "lost") {
                let executor = event["executor"].as_str().unwrap_or_default();
                let is_failure = event["cause"].is_object() || event["cause"] == "oom_killed";
                if is_failure && !self.killed.contains(executor) {
                    false_failures.insert(executor.to_owned(), event.clone());
                }
            }
        }
        false_failures
    }

    fn errors(&self) -> String {
        let last = self.drivers.saturating_sub(1);
        let errors = fs::read_to_string(self.path(&format!("out/{last}.err")));
        let errors = errors.unwrap_or_default();
        let lines: Vec<_> = errors.lines().rev().take(30).collect();
        lines.into_iter().rev().collect::<Vec<_>>().join("\n")
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.kill_driver();
        for pid in self.all_processes() {
            let _ = kill_process(pid, Signal::KILL);
        }
        if self.has_disk {
            let _ = Command::new("umount")
                .arg("-l")
                .arg(self.path("states"))
                .status();
        }
    }
}

/// Removes files older than `before` one by one, as temp file cleaners do.
fn remove_old(dir: &Path, before: SystemTime) {
    for entry in fs::read_dir(dir).into_iter().flatten().flatten() {
        let changed = entry.metadata().and_then(|metadata| metadata.modified());
        if entry.path().is_dir() {
            remove_old(&entry.path(), before);
            let _ = fs::remove_dir(entry.path());
        } else if changed.is_ok_and(|changed| changed < before) {
            let _ = fs::remove_file(entry.path());
        }
    }
}

#[test]
#[ignore = "runs for CHAOS_SECONDS and depends on timing"]
fn chaos_on_processes() {
    let number = |name: &str, default: u64| {
        let text = env::var(name).ok();
        text.map_or(default, |text| text.parse().expect("a number"))
    };
    let (seconds, seed) = (number("CHAOS_SECONDS", 60), number("CHAOS_SEED", 1));
    let (mut rng, mut machine) = (Rng(seed), Machine::new());
    let began = Instant::now();
    let mut faults = BTreeMap::<_, u32>::new();
    let mut round = 0;
    while began.elapsed() < Duration::from_secs(seconds) {
        round += 1;
        // Inject several faults in a row, then give the fleet time to recover.
        for _ in 0..=rng.below(6) {
            machine.start();
            let at = began.elapsed().as_secs();
            let fault = machine.inject_fault(&mut rng);
            eprintln!("{at:5} s  {fault}");
            *faults.entry(fault).or_default() += 1;
            sleep(Duration::from_millis(rng.below(2500)));
        }
        machine.start();
        let deadline = Instant::now() + RECOVERY_TIMEOUT;
        let mut stable_polls = 0;
        while stable_polls < 4 {
            machine.start();
            let (workers, daemons) = (machine.workers().len(), machine.daemons().len());
            stable_polls = if (workers, daemons) == (TARGET, 1) {
                stable_polls + 1
            } else {
                0
            };
            let errors = || machine.errors();
            assert!(
                Instant::now() < deadline,
                "{workers} workers, {daemons} daemons, seed {seed}, round {round}\n{}",
                errors()
            );
            sleep(Duration::from_millis(500));
        }
        let false_failures = machine.false_failures();
        assert!(
            false_failures.is_empty(),
            "seed {seed}, round {round}: {false_failures:#?}\n{}",
            machine.errors()
        );
    }
    let mut driver = machine.driver.take().expect("the process runs");
    let pid = Pid::from_raw(driver.id().cast_signed()).expect("a process");
    kill_process(pid, Signal::INT).expect("the test owns the process");
    let status = driver.wait().expect("the process exits");
    assert!(status.success(), "{status}: {}", machine.errors());
    let remaining = machine.all_processes();
    assert!(remaining.is_empty(), "{remaining:?} are still running");
    let (drivers, killed) = (machine.drivers, machine.killed.len());
    eprintln!(
        "seed {seed}: {round} rounds, {drivers} drivers, {killed} workers killed, {faults:#?}"
    );
}
