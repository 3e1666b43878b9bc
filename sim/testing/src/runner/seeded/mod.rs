//! Gives each run a process whose random numbers and clocks follow the seed.
//!
//! tokio's task ids and its choices in `select!` depend on counters of the whole process, which other
//! tests change. A check therefore starts the test's binary again, for this test alone, and with the
//! library in `preload/`. When that *server* reaches the same check, it has the same `Simulation`, and
//! it forks once for each run. Earlier checks of the test return their recorded results there.

#![allow(unsafe_code, reason = "std cannot fork, or replace libc's functions")]

mod client;
#[path = "../../../preload/hooks.rs"]
mod hooks;
mod overrides;
mod server;

pub use client::{Connection, Server};
pub use overrides::{begin_peek, can_peek, end_peek, seed_this_thread, set_clock};

use crate::{Failure, Simulation, Summary};
use serde::{Deserialize, Serialize};
use std::{cell::RefCell, env, fs, os::fd::RawFd, panic::Location, sync::LazyLock, thread};

/// Holds the process id of the test, and the descriptor of the file with the server's [`Setup`].
const VARIABLE: &str = "EVENKEEL_TESTING_SERVER";
/// The line that a server prints once it has reached its check.
const READY: &str = "evenkeel-testing: ready\n";

/// The check that a server must reach.
#[derive(Serialize, Deserialize)]
struct Setup {
    thread: String,
    location: String,
    /// The JSON of each earlier result on that thread, or `None` for a check that has panicked.
    earlier: Vec<Option<String>>,
    sockets: Vec<RawFd>,
}

/// Exists if this process is a server. The processes that its test starts inherit the variable too.
static SETUP: LazyLock<Option<Setup>> = LazyLock::new(|| {
    let value = env::var(VARIABLE).ok()?;
    let descriptor = value.strip_prefix(&format!("{}:", std::os::unix::process::parent_id()))?;
    serde_json::from_slice(&fs::read(format!("/proc/self/fd/{descriptor}")).ok()?).ok()
});

thread_local! {
    /// The results of this thread's checks, including the current one.
    static RESULTS: RefCell<Vec<Option<String>>> = const { RefCell::new(Vec::new()) };
}

/// Counts a check. In a server, this returns the result of an earlier check, and does not return from
/// the one that it serves.
#[track_caller]
pub fn begin_check(simulation: &Simulation) -> Option<Result<Summary, Failure>> {
    let index = RESULTS.with_borrow_mut(|results| {
        results.push(None);
        results.len() - 1
    });
    let setup = SETUP.as_ref();
    let setup = setup.filter(|setup| thread::current().name() == Some(&setup.thread))?;
    match setup.earlier.get(index) {
        Some(result) => {
            let result = result.as_ref().expect("this check panicked in the test");
            Some(serde_json::from_str(result).expect("the same binary wrote it"))
        }
        None if index == setup.earlier.len()
            && Location::caller().to_string() == setup.location =>
        {
            server::serve(simulation, &setup.sockets)
        }
        None => server::end_test(),
    }
}

/// Records the result of the current check for the servers of later ones.
pub fn end_check(result: &Result<Summary, Failure>) {
    RESULTS.with_borrow_mut(|results| {
        results.pop();
        results.push(serde_json::to_string(result).ok());
    });
}

/// Kills this process when the thread that has started it ends.
fn die_with_parent() {
    // SAFETY: The call takes no pointers.
    unsafe { libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL) };
}
