//! Reports tests that cannot run on this machine. The tests of the CLI and the cluster suites
//! include this file too.

use std::{env, fs::OpenOptions, io, io::Write, panic::Location, thread};

/// Reports that the running test is skipped, in whole or in part. `reason` names what is missing.
#[track_caller]
pub fn skip(reason: &str) {
    // The standard harness names each thread after its test. Other harnesses do not.
    let caller = Location::caller().file();
    let thread = thread::current();
    let test = thread.name().filter(|name| *name != "main");
    skip_named(test.unwrap_or(caller), reason);
}

/// Prints that `name` is skipped, and appends that to the file `EVENKEEL_SKIP_LOG`, if set. CI
/// fails on every entry of that file that `.ci/expected-skips` does not list.
///
/// # Panics
/// Panics if the file cannot be written, because the skip would go unnoticed.
pub fn skip_named(name: &str, reason: &str) {
    let line = format!("{name}: {}\n", reason.trim().replace('\n', "; "));
    // The harness would hide the output of `eprint!`, because the test passes.
    let _ = io::stderr().write_all(format!("SKIPPED {line}").as_bytes());
    if let Some(path) = env::var_os("EVENKEEL_SKIP_LOG") {
        let log = OpenOptions::new().create(true).append(true).open(path);
        log.and_then(|mut log| log.write_all(line.as_bytes()))
            .expect("failed to write to EVENKEEL_SKIP_LOG");
    }
}
