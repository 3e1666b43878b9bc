//! Runs `evenkeel` as a child process.

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use std::{
    ffi::{OsStr, OsString},
    path::{Path, PathBuf},
    process::{ExitStatus, Stdio},
    sync::{Arc, Mutex, OnceLock, PoisonError},
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncBufReadExt, AsyncRead, AsyncWriteExt, BufReader},
    process,
    task::JoinHandle,
};

/// Returns the path of the `evenkeel` binary. Unless `EVENKEEL_BIN` is set, it is built on first
/// use: with the `dist` profile for a benchmark, and otherwise with the same profile as this program.
///
/// # Panics
/// Panics if the build fails.
#[must_use]
pub fn binary() -> &'static Path {
    static BINARY: OnceLock<PathBuf> = OnceLock::new();
    BINARY.get_or_init(|| {
        if let Some(named) = std::env::var_os("EVENKEEL_BIN") {
            return named.into();
        }
        let build = cargo_build().package("evenkeel-cli").bin("evenkeel");
        // `cargo bench` passes this flag to each benchmark.
        let built = match std::env::args_os().any(|arg| arg == "--bench") {
            true => build.args(["--profile", "dist"]).run(),
            false => build.current_release().run(),
        };
        let built = built.unwrap_or_else(|error| panic!("failed to build evenkeel: {error}"));
        built.path().to_owned()
    })
}

/// Returns a workspace build with the environment that a shell would have. The package variables
/// that cargo sets for a test would cause other crates to be rebuilt.
#[must_use]
pub fn cargo_build() -> escargot::CargoBuild {
    let manifest = crate::control_plane::workspace().join("Cargo.toml");
    let cargo_prefixes = ["CARGO_PKG_", "CARGO_MANIFEST_"];
    let names = std::env::vars_os().filter_map(|(name, _)| name.into_string().ok());
    names
        .filter(|name| cargo_prefixes.iter().any(|start| name.starts_with(start)))
        .fold(
            escargot::CargoBuild::new(),
            escargot::CargoBuild::env_remove,
        )
        .manifest_path(manifest)
}

/// A builder for an invocation of `evenkeel` or another program.
#[derive(Clone, Debug, Default)]
pub struct Command {
    program: Option<PathBuf>,
    arguments: Vec<OsString>,
    environment: Vec<(&'static str, OsString)>,
}

/// A line of the command's output.
#[derive(Clone, Debug)]
pub struct Line {
    /// When the line was read.
    pub at: Instant,
    /// The text of the line.
    pub text: String,
    /// The line parsed as JSON, or null if it is not JSON.
    pub json: Value,
}

impl Line {
    /// Returns whether this is a JSON line of type `kind`.
    #[must_use]
    pub fn is(&self, kind: &str) -> bool {
        self.json["type"] == kind
    }

    /// Returns whether this line reports the given notice.
    #[must_use]
    pub fn notice(&self, notice: &str) -> bool {
        self.is("notice") && self.json["notice"] == notice
    }

    /// Returns the executor that the line refers to.
    #[must_use]
    pub fn executor(&self) -> &str {
        self.json["executor"].as_str().unwrap_or_default()
    }

    /// Returns whether this is a status line that reports the fleet at its target.
    #[must_use]
    pub fn at_target(&self) -> bool {
        self.is("status") && self.json["at_target"] == true
    }
}

type Lines = Arc<Mutex<Vec<Line>>>;

/// The exit status and complete output of a command.
#[derive(Clone, Debug)]
pub struct Output {
    /// The exit status.
    pub status: ExitStatus,
    /// The lines written to stdout.
    pub out: Vec<Line>,
    /// The lines written to stderr.
    pub err: Vec<Line>,
    /// How long the command ran.
    pub elapsed: Duration,
}

impl Output {
    /// Returns the exit code, or `None` if the command was killed by a signal.
    #[must_use]
    pub fn code(&self) -> Option<i32> {
        self.status.code()
    }

    /// Returns stderr as text.
    #[must_use]
    pub fn errors(&self) -> String {
        self.err
            .iter()
            .map(|line| format!("{}\n", line.text))
            .collect()
    }

    /// Returns stdout as text.
    #[must_use]
    pub fn text(&self) -> String {
        self.out
            .iter()
            .map(|line| format!("{}\n", line.text))
            .collect()
    }

    /// The summary: the last line of `--format json`.
    ///
    /// # Panics
    /// Panics if the last line is not a summary.
    #[must_use]
    pub fn summary(&self) -> &Value {
        let last = self.out.last().filter(|line| line.is("summary"));
        &last
            .unwrap_or_else(|| panic!("no summary at the end: {}{}", self.text(), self.errors()))
            .json
    }
}

impl Command {
    /// Returns an invocation of `evenkeel` without arguments.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns an invocation of another program, with piped stdin: see [`Child::write_line`].
    #[must_use]
    pub fn with_program(program: impl Into<PathBuf>) -> Self {
        Self {
            program: Some(program.into()),
            ..Self::default()
        }
    }

    /// Adds an argument.
    #[must_use]
    pub fn arg(mut self, argument: impl AsRef<OsStr>) -> Self {
        self.arguments.push(argument.as_ref().to_owned());
        self
    }

    /// Adds several arguments.
    #[must_use]
    pub fn args<S: AsRef<OsStr>>(mut self, arguments: impl IntoIterator<Item = S>) -> Self {
        for argument in arguments {
            self = self.arg(argument);
        }
        self
    }

    /// Sets an environment variable.
    #[must_use]
    pub fn env(mut self, name: &'static str, value: impl AsRef<OsStr>) -> Self {
        self.environment.push((name, value.as_ref().to_owned()));
        self
    }

    /// Runs the command in its own PID namespace, like a container: it sees only its own processes,
    /// but has the host's name. Returns `None` if this machine does not allow creating the
    /// namespace.
    #[must_use]
    pub fn in_a_container(mut self) -> Option<Self> {
        const UNSHARE_FLAGS: [&str; 4] = ["--pid", "--fork", "--mount-proc", "--kill-child"];
        let with_flags =
            |extra_flags: &'static [&str]| extra_flags.iter().chain(&UNSHARE_FLAGS).copied();
        let works = |extra_flags: &&[&str]| {
            let mut tried = std::process::Command::new("unshare");
            let tried = tried
                .args(extra_flags.iter().chain(&UNSHARE_FLAGS))
                .arg("true");
            let tried = tried.stderr(Stdio::null()).status();
            tried.is_ok_and(|status| status.success())
        };
        let flag_sets: [&[&str]; 2] = [&[], &["--user", "--map-root-user"]];
        let extra_flags = flag_sets.into_iter().find(works)?;
        let program = self.program.take().unwrap_or_else(|| binary().to_owned());
        let unshared = with_flags(extra_flags).map(OsString::from);
        let unshared = unshared.chain([program.into_os_string()]);
        self.arguments = unshared.chain(self.arguments).collect();
        self.program = Some("unshare".into());
        Some(self)
    }

    /// Starts the command. The process is killed when the `Child` is dropped.
    ///
    /// # Panics
    /// Panics if the command cannot be started.
    #[must_use]
    pub fn start(self) -> Child {
        let input = match self.program {
            Some(_) => Stdio::piped(),
            None => Stdio::null(),
        };
        let program = self.program.as_deref().unwrap_or_else(|| binary());
        let mut command = process::Command::new(program);
        let child = command
            .args(&self.arguments)
            // Use a separate process group, so that signals from the terminal don't reach the
            // child.
            .process_group(0)
            .env("NO_PROXY", "127.0.0.1")
            .env_remove("KUBECONFIG")
            .envs(self.environment)
            .stdin(input)
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn();
        let mut child =
            child.unwrap_or_else(|error| panic!("failed to start {}: {error}", program.display()));
        let (out, err) = (Lines::default(), Lines::default());
        let readers = vec![
            tokio::spawn(read(child.stdout.take().expect("piped"), out.clone())),
            tokio::spawn(read(child.stderr.take().expect("piped"), err.clone())),
        ];
        Child {
            child,
            out,
            err,
            readers,
            started: Instant::now(),
        }
    }

    /// Starts the command and waits for it to exit.
    ///
    /// # Panics
    /// Panics on timeout.
    pub async fn run(self, timeout: Duration) -> Output {
        self.start().wait_with_output(timeout).await
    }
}

async fn read(from: impl AsyncRead + Unpin, into: Lines) {
    let mut lines = BufReader::new(from).lines();
    while let Ok(Some(text)) = lines.next_line().await {
        let json = serde_json::from_str(&text).unwrap_or_default();
        let at = Instant::now();
        lock(&into).push(Line { at, text, json });
    }
}

fn lock(lines: &Lines) -> std::sync::MutexGuard<'_, Vec<Line>> {
    lines.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The running command.
pub struct Child {
    child: process::Child,
    out: Lines,
    err: Lines,
    readers: Vec<JoinHandle<()>>,
    started: Instant,
}

impl Child {
    /// Returns the time at which the command was started.
    #[must_use]
    pub fn started(&self) -> Instant {
        self.started
    }

    /// Returns the process ID.
    ///
    /// # Panics
    /// Panics if the process has exited.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.child.id().expect("the child is running")
    }

    /// Writes a line to the child's stdin.
    ///
    /// # Panics
    /// Panics if stdin is not piped or the process has exited.
    pub async fn write_line(&mut self, line: &str) {
        let input = self.child.stdin.as_mut().expect("stdin is piped");
        let written = input.write_all(format!("{line}\n").as_bytes()).await;
        written.unwrap_or_else(|error| panic!("{error}\n{}", self.tail()));
    }

    /// Closes the child's stdin.
    pub fn close_stdin(&mut self) {
        self.child.stdin = None;
    }

    /// Returns the lines written to stdout so far.
    #[must_use]
    pub fn out(&self) -> Vec<Line> {
        lock(&self.out).clone()
    }

    /// Returns whether any line so far matches `predicate`.
    pub fn wrote(&self, predicate: impl Fn(&Line) -> bool) -> bool {
        lock(&self.out).iter().any(predicate)
    }

    /// Returns the last line that matches `predicate`.
    pub fn last(&self, predicate: impl Fn(&Line) -> bool) -> Option<Line> {
        lock(&self.out)
            .iter()
            .rev()
            .find(|line| predicate(line))
            .cloned()
    }

    /// Waits for a line that matches `predicate`.
    ///
    /// # Panics
    /// Panics on timeout, or if the process exits without writing such a line.
    pub async fn wait_for_line(
        &mut self,
        what: &str,
        timeout: Duration,
        predicate: impl Fn(&Line) -> bool,
    ) -> Line {
        self.wait_for_line_from(0, what, timeout, predicate).await
    }

    /// Waits for a line that matches `predicate`, skipping the first `from` lines.
    ///
    /// # Panics
    /// Panics on timeout, or if the process exits without writing such a line.
    pub async fn wait_for_line_from(
        &mut self,
        from: usize,
        what: &str,
        timeout: Duration,
        predicate: impl Fn(&Line) -> bool,
    ) -> Line {
        let deadline = Instant::now() + timeout;
        loop {
            let exited = self.child.try_wait().expect("a status").is_some();
            let found = lock(&self.out)
                .iter()
                .skip(from)
                .find(|line| predicate(line))
                .cloned();
            if let Some(line) = found {
                return line;
            }
            assert!(
                !exited && Instant::now() < deadline,
                "gave up waiting until {what} (exited: {exited})\n{}",
                self.tail()
            );
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Returns the last lines of stdout and stderr, for failure messages.
    #[must_use]
    pub fn tail(&self) -> String {
        let tail_of = |lines: &Lines| {
            let lines = lock(lines);
            let from = lines.len().saturating_sub(12);
            let texts: Vec<_> = lines[from..].iter().map(|line| line.text.clone()).collect();
            texts.join("\n")
        };
        format!("{}\n{}", tail_of(&self.out), tail_of(&self.err))
    }

    /// Sends a signal.
    ///
    /// # Panics
    /// Panics if the process has exited.
    pub fn signal(&self, signal: Signal) {
        let pid = Pid::from_raw(self.pid().cast_signed());
        kill_process(pid.expect("the child is running"), signal)
            .expect("failed to signal the child");
    }

    /// Returns whether the process has exited.
    pub fn has_exited(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(Some(_)))
    }

    /// Sends SIGKILL and waits for the process to exit.
    pub async fn kill(&mut self) {
        self.child.kill().await.expect("failed to kill the child");
    }

    /// Waits for the process to exit. Use [`wait_with_output`](Self::wait_with_output) to get the
    /// result.
    pub async fn wait(&mut self) {
        self.child
            .wait()
            .await
            .expect("failed to wait for the child");
    }

    /// Waits for the process to exit, and returns its status and output.
    ///
    /// # Panics
    /// Panics on timeout.
    pub async fn wait_with_output(mut self, timeout: Duration) -> Output {
        let status = match tokio::time::timeout(timeout, self.child.wait()).await {
            Ok(status) => status.expect("a status"),
            Err(_) => panic!(
                "timed out after {timeout:?} waiting for the child to exit\n{}",
                self.tail()
            ),
        };
        let elapsed = self.started.elapsed();
        for reader in self.readers {
            reader.await.expect("the output reader finishes");
        }
        let (out, err) = (lock(&self.out).clone(), lock(&self.err).clone());
        Output {
            status,
            out,
            err,
            elapsed,
        }
    }
}
