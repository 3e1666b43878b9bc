//! Lines to the user. That nobody reads them is no trouble; that they can't be written is.

use crate::exit::Exit;
use std::{
    fmt::Display,
    io::{self, Write},
    sync::atomic::{AtomicBool, Ordering::Relaxed},
};

/// What the log calls the lines on standard error, where they are part of it.
pub const TARGET: &str = "evenkeel::say";

static USE_JSON_LOG: AtomicBool = AtomicBool::new(false);

/// From now on what is said on standard error goes there by the log, which is JSON.
pub fn use_json_log() {
    USE_JSON_LOG.store(true, Relaxed);
}

/// A line of what was asked for.
#[must_use]
pub fn line(line: &str) -> Exit {
    text(&format!("{line}\n"))
}

/// Lines of what was asked for, each with its end. Says so where they can't be written.
#[must_use]
pub fn text(lines: &str) -> Exit {
    let mut out = io::stdout().lock();
    match out.write_all(lines.as_bytes()).and_then(|()| out.flush()) {
        Ok(()) => Exit::Success,
        // The reader has seen enough.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Exit::Success,
        Err(write_error) => {
            error(&format!("standard output can't be written: {write_error}"));
            Exit::Usage
        }
    }
}

/// What others have written, such as a server, is text, and never a command to the terminal.
fn sanitize(message: &impl Display) -> String {
    let is_unsafe = |c: char| c.is_control() && c != '\n' && c != '\t';
    message.to_string().replace(is_unsafe, " ")
}

/// A line about something that is probably not meant.
pub fn warning(message: &impl Display) {
    if USE_JSON_LOG.load(Relaxed) {
        tracing::warn!("{message}");
    } else {
        let _ = writeln!(io::stderr(), "warning: {}", sanitize(message));
    }
}

/// A line about why it can't be done.
pub fn error(message: &impl Display) {
    if USE_JSON_LOG.load(Relaxed) {
        tracing::error!("{message}");
    } else {
        let _ = writeln!(io::stderr(), "error: {}", sanitize(message));
    }
}

/// More about an error, or what is good to know.
pub fn info(message: &impl Display) {
    if USE_JSON_LOG.load(Relaxed) {
        tracing::info!("{message}");
    } else {
        let _ = writeln!(io::stderr(), "{}", sanitize(message));
    }
}
