//! Helpers that run the CLI and check its output.

use std::{
    fs,
    io::Write,
    path::Path,
    process::{Command, Output, Stdio},
};
use tempfile::TempDir;

/// Returns the `evenkeel` command, isolated from this machine's kubeconfig and home directory.
pub fn evenkeel() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_evenkeel"));
    command.env_remove("KUBECONFIG").env("HOME", "/nonexistent");
    command
}

pub fn run_with_input(args: &[&str], input: &str) -> (i32, String, String) {
    run_in(Path::new("."), args, input)
}

/// Runs the CLI in `dir` with `input` on standard input. Returns the exit status, standard output
/// and standard error.
pub fn run_in(dir: &Path, args: &[&str], input: &str) -> (i32, String, String) {
    let mut command = evenkeel();
    let command = command.args(args).current_dir(dir).stdin(Stdio::piped());
    let command = command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("the process starts");
    // Ignore write errors: a command that fails before reading closes the pipe.
    let mut stdin = child.stdin.take().expect("it is piped");
    let _ = stdin.write_all(input.as_bytes());
    drop(stdin);
    decode_output(&child.wait_with_output().expect("the process exits"))
}

/// Returns the exit status, standard output and standard error.
pub fn decode_output(output: &Output) -> (i32, String, String) {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let status = output
        .status
        .code()
        .expect("the process was not killed by a signal");
    (status, text(&output.stdout), text(&output.stderr))
}

pub fn file(dir: &TempDir, name: &str, text: &str) -> String {
    let path = dir.path().join(name);
    fs::write(&path, text).expect("the file is writable");
    path.to_str().expect("text").to_owned()
}

/// Asserts that `text` contains `expected`.
#[track_caller]
pub fn assert_contains(text: &str, expected: &str) {
    assert!(text.contains(expected), "{expected:?} is not in\n{text}");
}
