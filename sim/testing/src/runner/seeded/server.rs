//! The server's side: forks a process for each job.

use super::{READY, die_with_parent, overrides};
use crate::{
    Simulation,
    record::{Job, Record},
    run::run,
};
use std::{
    fs::File,
    io::{self, BufRead as _, BufReader, Write as _},
    os::{
        fd::{AsRawFd as _, FromRawFd as _, RawFd},
        unix::net::UnixStream,
    },
    panic::{AssertUnwindSafe, catch_unwind, resume_unwind},
};

/// The exit codes of a job's process, which differ from those that an engine would choose.
const ANSWERED: i32 = 113;
const DISCONNECTED: i32 = 114;

/// Answers the jobs that arrive on `sockets`, until the test closes them.
pub fn serve(simulation: &Simulation, sockets: &[RawFd]) -> ! {
    if !overrides::install() {
        eprintln!("the library with the seeded functions was not loaded");
        end_test();
    }
    // SAFETY: The test has passed these descriptors to this process, where nothing else owns them.
    let socket = |descriptor: &RawFd| unsafe { UnixStream::from_raw_fd(*descriptor) };
    let mut sockets = Vec::from_iter(sockets.iter().map(socket));
    drop(io::stdout().flush());
    eprint!("{READY}");
    // The harness's main thread could still change this process. The copy has no other thread.
    if let Some(copy) = fork() {
        sockets.clear();
        wait(copy);
        end_test();
    }
    let mut others = Vec::with_capacity(sockets.len());
    while sockets.len() > 1 {
        let Some(other) = fork() else {
            others.clear();
            break;
        };
        others.push(other);
        sockets.pop();
    }
    let socket = sockets.pop().expect("a check has a runner");
    sockets.clear();
    // This loop does not allocate, so each job starts with the same heap.
    loop {
        let Some(child) = fork() else {
            let code = catch_unwind(AssertUnwindSafe(|| answer(simulation, &socket)));
            exit(code.unwrap_or(101));
        };
        let status = wait(child);
        match libc::WIFEXITED(status).then(|| libc::WEXITSTATUS(status)) {
            Some(ANSWERED) => {}
            Some(DISCONNECTED) => {
                // The CPU time of a process counts for the test only if its parent waits for it.
                others.into_iter().for_each(|other| _ = wait(other));
                exit(0);
            }
            _ => drop(writeln!(&socket, r#"{{"Err":{status}}}"#)),
        }
    }
}

/// Executes one job, and returns the process's exit code.
fn answer(simulation: &Simulation, mut socket: &UnixStream) -> i32 {
    let request = BufReader::new(socket).lines().next().and_then(Result::ok);
    let Some::<Job>(job) = request.and_then(|line| serde_json::from_str(&line).ok()) else {
        return DISCONNECTED;
    };
    if job.is_repetition {
        discard_output();
    }
    let response: Result<Record, i32> = Ok(run(simulation, &job));
    let response = serde_json::to_string(&response).expect("a record is valid JSON") + "\n";
    drop(io::stdout().flush());
    let sent = socket.write_all(response.as_bytes());
    sent.map_or(DISCONNECTED, |()| ANSWERED)
}

/// Unwinds the test, whose destructors may have to remove files or to stop processes.
pub fn end_test() -> ! {
    discard_output();
    resume_unwind(Box::new(()))
}

fn discard_output() {
    let Ok(null) = File::options().write(true).open("/dev/null") else {
        return;
    };
    for descriptor in [libc::STDOUT_FILENO, libc::STDERR_FILENO] {
        // SAFETY: The call takes no pointers, and both descriptors stay open.
        unsafe { libc::dup2(null.as_raw_fd(), descriptor) };
    }
}

/// Returns the new process's id, or `None` in the new process.
fn fork() -> Option<libc::pid_t> {
    // SAFETY: The harness's thread only waits for this one, and glibc keeps its allocator usable. If a
    // thread of the test itself holds a lock, a run that takes the same lock waits forever.
    match unsafe { libc::fork() } {
        0 => {
            die_with_parent();
            None
        }
        -1 => {
            eprintln!("cannot fork: {}", io::Error::last_os_error());
            exit(1)
        }
        child => Some(child),
    }
}

fn wait(child: libc::pid_t) -> i32 {
    let mut status = 0;
    // SAFETY: `status` is valid for writing.
    while unsafe { libc::waitpid(child, &raw mut status, 0) } < 0
        && io::Error::last_os_error().kind() == io::ErrorKind::Interrupted
    {}
    status
}

/// Exits without the cleanup that belongs to the test's own process.
fn exit(code: i32) -> ! {
    // SAFETY: The call takes no pointers.
    unsafe { libc::_exit(code) }
}
