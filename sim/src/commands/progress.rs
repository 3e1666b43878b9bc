//! Shows how far a long command is, where somebody looks.

use std::{
    io::{self, IsTerminal},
    sync::mpsc::{self, RecvTimeoutError, Sender},
    thread::{self, JoinHandle},
    time::Duration,
};

/// A line on the terminal that is kept up to date; gone when dropped.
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

/// Shows what `line` says, a few times a second; None where nobody looks.
pub fn show(line: impl Fn() -> String + Send + 'static) -> Option<ProgressLine> {
    if !io::stderr().is_terminal() {
        return None;
    }
    let (stop, stopped) = mpsc::channel();
    let thread = thread::spawn(move || {
        let interval = Duration::from_millis(200);
        while stopped.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
            // What is longer than the terminal is wide is cut, not wrapped.
            eprint!("\r\x1b[?7l{}\x1b[K\x1b[?7h", line());
        }
        eprint!("\r\x1b[K");
    });
    Some(ProgressLine {
        stop: Some(stop),
        thread: Some(thread),
    })
}
