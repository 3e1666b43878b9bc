//! Who stands over a program: a shell that outlives the driver, and says how the program ended to whoever is left to hear it.

use super::procfs;
use rustix::process::{Resource, Rlimit, geteuid, getrlimit, setrlimit};
use std::{
    ffi::{OsStr, OsString},
    fs::{self, File},
    io,
    os::unix::{
        ffi::{OsStrExt, OsStringExt},
        fs::MetadataExt,
    },
    path::{Path, PathBuf},
    process::Stdio,
    sync::OnceLock,
};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines},
    process::{Child, ChildStdin, ChildStdout, Command},
};

/// `$1`: where the exit code is written. `$2`: the soft limit of open files. `$3`: names for `env`. Then the program's words.
///
/// Its output is for the driver: a line when the program's process is there, and its exit code. That one waits for a line, and does
/// not begin where the driver is gone by then; nor is it written down any more. Nothing in the shell's memory has a name before
/// the program begins, since that could be the name of a variable of the program's.
///
/// The exit code overwrites what is there, which needs no room on a disk. Where no driver hears of it and there is no folder, one
/// may come and make it again.
///
/// What the program leaves behind in its group goes with it. But where others were asked to end, they have their pod's grace, and
/// the node looks after them: the overseer hears SIGTERM then. It keeps the pod's manifest open, for a driver that finds no folder.
const SCRIPT: &str = r#"
exec 3<"${1%ended}pod.json" || exit
end_others() { kill -s KILL -- "-$$"; }
trap 'end_others() { :; }' TERM
trap : INT HUP PIPE
program() {
  echo
  read -r _ || { command -p rm -f "${1%ended}process"; end_others; }
  ulimit -S -n "$2"
  if [ -n "$3" ] && /usr/bin/env -S true; then
    shift 2
    set -- /usr/bin/env -S "$@"
  else
    shift 3
  fi
  exec "$@" </dev/null >&2 3<&-
}
(program "$@")
code=$?
echo "$code" 2>/dev/null && tries=1 || tries=60
until { echo "$code" 1<>"$1"; } 2>/dev/null || [ $((tries -= 1)) = 0 ]; do command -p sleep 1; done
end_others
"#;

/// What an overseer is called, in its own words.
const NAME: &str = "evenkeel";

/// What a file for the exit code has in it before there is one: as much as the longest.
pub(super) const EXIT_CODE_PLACEHOLDER: &str = "        \n";

/// A program's overseer, as the driver that started it has it.
#[derive(Debug)]
pub(super) struct Supervisor {
    child: Child,
    stdin: Option<ChildStdin>,
    stdout: Lines<BufReader<ChildStdout>>,
}

impl Supervisor {
    /// Starts one, in a group of its own with its program.
    pub fn start(
        argv: &[OsString],
        env: impl Iterator<Item = (OsString, OsString)>,
        dir: Option<&Path>,
        exit_code_path: &Path,
        log: File,
    ) -> io::Result<Self> {
        let (env, env_args) = escape_env(env);
        let mut command = Command::new("/bin/sh");
        command
            .args(["-c", SCRIPT, NAME])
            .arg(exit_code_path)
            .arg(raise_nofile_limit())
            .arg(env_args)
            .args(argv)
            .env_clear()
            .envs(env)
            .process_group(0)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(log);
        if let Some(dir) = dir {
            command.current_dir(dir);
        }
        let mut child = command.spawn()?;
        let pipes = child.stdin.take().zip(child.stdout.take());
        let (stdin, stdout) = pipes.ok_or(io::ErrorKind::BrokenPipe)?;
        Ok(Self {
            child,
            stdin: Some(stdin),
            stdout: BufReader::new(stdout).lines(),
        })
    }

    pub fn pid(&self) -> u32 {
        self.child.id().unwrap_or_default()
    }

    /// Its program's process is there, and waits.
    ///
    /// # Errors
    /// The machine has none for it.
    pub async fn wait_until_ready(&mut self) -> io::Result<()> {
        match self.stdout.next_line().await? {
            Some(_) => Ok(()),
            None => Err(io::Error::other("no more processes can be started")),
        }
    }

    /// Lets the program begin.
    pub async fn release_program(&mut self) {
        if let Some(mut stdin) = self.stdin.take() {
            let _ = stdin.write_all(b"\n").await;
        }
    }

    /// Waits for the end, and says with which code; None: it was killed before it could tell.
    pub async fn wait_for_exit(&mut self) -> Option<i32> {
        let code = self.stdout.next_line().await.ok().flatten();
        let _ = self.child.wait().await;
        code?.parse().ok()
    }
}

/// Variables that a shell has for itself, and does not hand on as they were. (Where it is, it knows better.)
fn is_mangled_by_shell(name: &[u8]) -> bool {
    const SHELL_VARIABLES: [&str; 18] = [
        "DIRSTACK",
        "EPOCHREALTIME",
        "EPOCHSECONDS",
        "EUID",
        "FUNCNAME",
        "GROUPS",
        "HISTCMD",
        "IFS",
        "LINENO",
        "OPTARG",
        "OPTIND",
        "PPID",
        "PS4",
        "RANDOM",
        "SECONDS",
        "SHELLOPTS",
        "SRANDOM",
        "UID",
    ];
    let is_identifier_byte = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    SHELL_VARIABLES
        .iter()
        .any(|variable| variable.as_bytes() == name)
        || name.starts_with(b"BASH")
        || !name.iter().all(is_identifier_byte)
        || name.first().is_none_or(u8::is_ascii_digit)
}

/// An environment that passes a shell whole, and what `env -S` is told to make of it. Values stay in the environment, which is
/// nobody else's to read, as a process's words are.
fn escape_env(
    env: impl Iterator<Item = (OsString, OsString)>,
) -> (Vec<(OsString, OsString)>, OsString) {
    let (mut passed_env, mut unset, mut set) = (Vec::new(), Vec::new(), Vec::new());
    for (name, value) in env {
        if !is_mangled_by_shell(name.as_bytes()) {
            passed_env.push((name, value));
            continue;
        }
        let alias = format!("EVENKEEL_PASSED_{}", passed_env.len());
        unset.extend(format!("-u {alias} ").bytes());
        set.push(b'"');
        for byte in name.as_bytes() {
            if br#"\"$"#.contains(byte) {
                set.push(b'\\');
            }
            set.push(*byte);
        }
        set.extend(format!("\"=${{{alias}}} ").bytes());
        passed_env.push((alias.into(), value));
    }
    unset.extend(set);
    (passed_env, OsString::from_vec(unset))
}

/// The soft limit of open files that the user has given, which executors get. This process has one more of them for each
/// executor than for anything else: it takes as many as it may.
pub(super) fn raise_nofile_limit() -> &'static str {
    static ORIGINAL_LIMIT: OnceLock<String> = OnceLock::new();
    ORIGINAL_LIMIT.get_or_init(|| {
        let limit = getrlimit(Resource::Nofile);
        let raised = Rlimit {
            current: limit.maximum,
            ..limit
        };
        // Some systems have a limit beyond which they allow none.
        let _ = setrlimit(Resource::Nofile, raised);
        let soft = limit.current.map(|files| files.to_string());
        soft.unwrap_or_else(|| "unlimited".to_owned())
    })
}

/// The overseers of this user's whose pods are written down in that folder, whether or not they still are there.
///
/// # Errors
/// It can't be told now.
pub(super) fn find_all(pods: &Path) -> io::Result<Vec<(String, u32)>> {
    let mut all = Vec::new();
    for pid in procfs::processes() {
        let argv = match fs::read(format!("/proc/{pid}/cmdline")) {
            Ok(argv) => argv,
            Err(error) if procfs::is_gone_or_hidden(&error) => continue,
            Err(error) => return Err(error),
        };
        let mut argv = argv.split(|byte| *byte == 0).skip(3);
        let is_supervisor = argv.next() == Some(NAME.as_bytes());
        let exit_code_path = argv.next().filter(|_| is_supervisor).unwrap_or_default();
        let exit_code_path = PathBuf::from(OsStr::from_bytes(exit_code_path));
        let Some(pod) = exit_code_path
            .parent()
            .filter(|pod| pod.parent() == Some(pods))
        else {
            continue;
        };
        let owner = fs::metadata(format!("/proc/{pid}")).map(|metadata| metadata.uid());
        let is_same_user = owner.is_ok_and(|owner| owner == geteuid().as_raw());
        // Its program is called so for a moment, too.
        if let (Some(name), true) = (
            pod.file_name(),
            is_same_user && procfs::group_of(pid) == Some(pid),
        ) {
            all.push((name.to_string_lossy().into_owned(), pid));
        }
    }
    Ok(all)
}

/// The manifest of its pod, which an overseer keeps open.
pub(super) fn open_manifest(supervisor_pid: u32) -> io::Result<File> {
    File::open(format!("/proc/{supervisor_pid}/fd/3"))
}

/// What its program writes to, wherever that is by now.
pub(super) fn log_path(supervisor_pid: u32) -> PathBuf {
    format!("/proc/{supervisor_pid}/fd/2").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn any_environment_variable_reaches_the_program_unchanged() {
        let dir = tempfile::tempdir().expect("a folder");
        let path = |name: &str| dir.path().join(name);
        fs::write(path("pod.json"), "{}").expect("written");
        let value = OsStr::from_bytes(b" caf\xe9 \"$HOME\" ' \\ \n");
        let names = [
            "PATH",
            "IFS",
            "PPID",
            "a.b",
            "a-b c",
            "code",
            "tries",
            "BASH_FUNC_f%%",
            "1",
            "q\"$x\\",
        ];
        let env = names.map(|name| match name {
            "PATH" => (name.into(), "/bin:/usr/bin".into()),
            _ => (name.into(), value.to_owned()),
        });
        let log = File::create(path("log")).expect("made");
        let argv = ["env", "-0"].map(OsString::from);
        let all = env.clone().into_iter();
        let started = Supervisor::start(&argv, all, None, &path("ended"), log);
        let mut supervisor = started.expect("it starts");
        supervisor
            .wait_until_ready()
            .await
            .expect("there is a process");
        supervisor.release_program().await;
        assert_eq!(supervisor.wait_for_exit().await, Some(0));
        let output = fs::read(path("log")).expect("written");
        let output: Vec<_> = output.split(|byte| *byte == 0).collect();
        for (name, value) in env {
            let line = [name.as_bytes(), value.as_bytes()].join(&b'=');
            let is_present = output.contains(&&*line);
            assert!(
                is_present,
                "{name:?}: {}",
                String::from_utf8_lossy(&output.join(&b'\n'))
            );
        }
        assert!(
            !output
                .iter()
                .any(|line| line.starts_with(b"EVENKEEL_PASSED"))
        );
    }
}
