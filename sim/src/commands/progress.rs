//! Displays the progress of a long-running command if stderr is a terminal.

use std::{
    io::{self, IsTerminal},
    sync::mpsc::{self, RecvTimeoutError, Sender},
    thread::{self, JoinHandle},
    time::Duration,
};

/// A terminal line that is updated periodically, and cleared when this value is dropped.
pub struct ProgressLine {
    stop: Option<Sender<()>>,
    thread: Option<JoinHandle<()>>,
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            drop(thread.join());
        }
    }
}

/// Displays the result of `line` on stderr a few times per second. Returns `None` if stderr is not
/// a terminal.
pub fn show(line: impl Fn() -> String + Send + 'static) -> Option<ProgressLine> {
    if !io::stderr().is_terminal() {
        return None;
    }
    let (stop, stopped) = mpsc::channel();
    let thread = thread::spawn(move || {
        let interval = Duration::from_millis(200);
        while stopped.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
            // Disable line wrapping, so that text wider than the terminal is truncated.
            eprint!("\r\x1b[?7l{}\x1b[K\x1b[?7h", line());
        }
        eprint!("\r\x1b[K");
    });
    Some(ProgressLine {
        stop: Some(stop),
        thread: Some(thread),
    })
}
