//! The test's side: starts a server, sends it jobs, and prints its output.

use super::{READY, RESULTS, SETUP, Setup, VARIABLE, die_with_parent};
use crate::{
    record::{Job, Record},
    replay,
};
use std::{
    env,
    fs::File,
    io::{self, BufRead, BufReader, PipeReader, Write as _},
    os::{
        fd::{AsRawFd as _, FromRawFd as _, RawFd},
        unix::{
            net::UnixStream,
            process::{CommandExt as _, ExitStatusExt as _},
        },
    },
    panic::Location,
    process::{self, Child, Command, ExitStatus, Stdio},
    thread::{self, JoinHandle},
};

const LIBRARY: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/preload.so"));

/// A running server. It exits when its connections are closed, and dropping it waits for that.
pub struct Server {
    process: Child,
    printer: Option<JoinHandle<()>>,
}

/// A connection to a server, which executes one job at a time.
pub struct Connection(BufReader<UnixStream>);

impl Server {
    /// Starts a server for the current check, or returns why that is not possible.
    #[track_caller]
    pub fn start(connections: usize) -> Result<(Self, Vec<Connection>), String> {
        let thread = thread::current();
        let name = thread.name().filter(|_| SETUP.is_none());
        let name = name.ok_or("the check is not called on the test's own thread")?;
        let spawned = spawn(name, Location::caller(), connections);
        let (process, mut output, connections) =
            spawned.map_err(|error| format!("the test cannot be started again: {error}"))?;
        let printer = None;
        let mut server = Self { process, printer };
        let mut earlier_output = String::new();
        loop {
            match read_line(&mut output) {
                Some(line) if line.ends_with(READY) => break,
                Some(line) => earlier_output += &line,
                None => {
                    return Err(format!(
                        "the test's code before this check failed when it ran a second time. Let it \
                         use a new temporary directory or port each time.\n{}\n",
                        earlier_output.trim()
                    ));
                }
            }
        }
        // The test harness captures what this thread prints.
        server.printer = Some(thread::spawn(move || {
            while let Some(line) = read_line(&mut output) {
                eprint!("{line}");
            }
        }));
        Ok((server, connections))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        drop(self.process.wait());
        // The test's code may have started processes there.
        // SAFETY: The call takes no pointers.
        unsafe { libc::killpg(self.process.id() as libc::pid_t, libc::SIGKILL) };
        drop(self.printer.take().map(JoinHandle::join));
    }
}

impl Connection {
    pub fn run(&mut self, job: &Job) -> Record {
        let request = serde_json::to_string(job).expect("a job is valid JSON") + "\n";
        let sent = self.0.get_mut().write_all(request.as_bytes());
        let response = sent.ok().and_then(|()| read_line(&mut self.0));
        let response = response.and_then(|line| serde_json::from_str(&line).ok());
        let response: Result<Record, i32> = response.expect("the test's second process was killed");
        response.unwrap_or_else(|status| Record::of_dead_process(ExitStatus::from_raw(status)))
    }
}

fn read_line(reader: &mut impl BufRead) -> Option<String> {
    let mut line = Vec::new();
    let length = reader.read_until(b'\n', &mut line).ok()?;
    (length > 0).then(|| String::from_utf8_lossy(&line).into_owned())
}

fn spawn(
    thread: &str,
    location: &Location<'_>,
    connections: usize,
) -> io::Result<(Child, BufReader<PipeReader>, Vec<Connection>)> {
    let pairs = (0..connections).map(|_| UnixStream::pair());
    let (ours, theirs): (Vec<_>, Vec<_>) = pairs.collect::<io::Result<_>>()?;
    let setup = Setup {
        thread: thread.to_owned(),
        location: location.to_string(),
        earlier: RESULTS.with_borrow(|results| results[..results.len() - 1].to_vec()),
        sockets: theirs.iter().map(UnixStream::as_raw_fd).collect(),
    };
    let files = [
        file_with(LIBRARY)?,
        file_with(&serde_json::to_vec(&setup)?)?,
    ];
    let [library, setup_file] = files.each_ref().map(File::as_raw_fd);
    let inherited = [&setup.sockets[..], &[library, setup_file]].concat();
    let preload = env::var("LD_PRELOAD").unwrap_or_default();
    let (output, writer) = io::pipe()?;

    let mut command = Command::new("/proc/self/exe");
    let mut arguments = env::args_os();
    command.arg0(arguments.next().unwrap_or_default());
    // The test harness names each thread after its test.
    match thread {
        "main" => command.args(arguments),
        test => command.args([test, "--exact", "--include-ignored", "--nocapture"]),
    };
    command.env(VARIABLE, format!("{}:{setup_file}", process::id()));
    command.env("LD_PRELOAD", format!("{preload}:/proc/self/fd/{library}"));
    command.env_remove(replay::VARIABLE);
    command.stdin(Stdio::null()).process_group(0);
    command.stdout(writer.try_clone()?).stderr(writer);
    // SAFETY: `prepare` makes only system calls.
    unsafe { command.pre_exec(move || prepare(&inherited)) };
    let connections = ours.into_iter().map(|it| Connection(BufReader::new(it)));
    Ok((
        command.spawn()?,
        BufReader::new(output),
        connections.collect(),
    ))
}

/// Runs between `fork` and `exec`.
fn prepare(inherited: &[RawFd]) -> io::Result<()> {
    die_with_parent();
    // Some hashers take their seed from addresses. A container may forbid this call, and a replay of
    // such code may then differ.
    // SAFETY: The call takes no pointers.
    unsafe { libc::personality(libc::ADDR_NO_RANDOMIZE as libc::c_ulong) };
    for &descriptor in inherited {
        // SAFETY: The call takes no pointers.
        if unsafe { libc::fcntl(descriptor, libc::F_SETFD, 0) } < 0 {
            return Err(io::Error::last_os_error());
        }
    }
    Ok(())
}

/// Returns a file that exists only in memory.
fn file_with(content: &[u8]) -> io::Result<File> {
    // SAFETY: The name is a C string.
    let descriptor = unsafe { libc::memfd_create(c"evenkeel".as_ptr(), libc::MFD_CLOEXEC) };
    if descriptor < 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: The descriptor is new, so nothing else owns it.
    let mut file = unsafe { File::from_raw_fd(descriptor) };
    file.write_all(content)?;
    Ok(file)
}
