//! Prints results and diagnostics. A closed pipe on standard output is not an error, but any other
//! write failure is. Control characters are escaped.

use crate::{escape, exit::Exit, streams};
use std::{
    fmt::Display,
    io::{self, Write},
    sync::atomic::{AtomicBool, Ordering::Relaxed},
};
use tracing::Level;

/// The log target of diagnostics when they are written through the JSON log. Log collectors
/// match on it, so it does not follow the name of this module.
pub const TARGET: &str = "evenkeel::say";

static USE_JSON_LOG: AtomicBool = AtomicBool::new(false);

/// Sends all later diagnostics through the JSON log instead of printing them as text.
pub fn use_json_log() {
    USE_JSON_LOG.store(true, Relaxed);
}

/// Prints one line to standard output.
#[must_use]
pub fn line(line: &str) -> Exit {
    text(&format!("{line}\n"))
}

/// Prints newline-terminated text to standard output. If the write fails, prints an error and
/// returns a failure status.
#[must_use]
pub fn text(lines: &str) -> Exit {
    let mut out = io::stdout().lock();
    match out
        .write_all(escape::controls(lines).as_bytes())
        .and_then(|()| out.flush())
    {
        Ok(()) => Exit::Success,
        // The reader closed the pipe, as `head` does.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Exit::Success,
        Err(write_error) => {
            error(&format!("cannot write to standard output: {write_error}"));
            Exit::Usage
        }
    }
}

fn diagnostic(prefix: &str, message: &impl Display) {
    streams::write_stderr(&escape::controls(&format!("{prefix}{message}\n")));
}

/// Prints a warning to standard error.
pub fn warning(message: &impl Display) {
    if USE_JSON_LOG.load(Relaxed) {
        tracing::warn!(target: TARGET, "{message}");
    } else {
        diagnostic("warning: ", message);
    }
}

/// Prints an error to standard error.
pub fn error(message: &impl Display) {
    if USE_JSON_LOG.load(Relaxed) {
        tracing::error!(target: TARGET, "{message}");
    } else {
        diagnostic("error: ", message);
    }
}

/// Prints an informational message, or details of an error, to standard error.
pub fn info(message: &impl Display) {
    if USE_JSON_LOG.load(Relaxed) {
        tracing::info!(target: TARGET, "{message}");
    } else {
        diagnostic("", message);
    }
}

/// Prints a message of the library's driver.
pub fn log(level: Level, message: &str) {
    match level <= Level::WARN {
        true => warning(&message),
        false => info(&message),
    }
}
