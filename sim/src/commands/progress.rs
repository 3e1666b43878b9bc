//! Displays the progress of a long-running command on stderr.

use std::{
    io::{self, IsTerminal, Write},
    sync::mpsc::{self, Receiver, RecvTimeoutError, Sender},
    thread::{self, JoinHandle},
    time::Duration,
};

/// Interval between updates of the progress line on a terminal.
const TERMINAL_INTERVAL: Duration = Duration::from_millis(200);
/// Interval between progress lines in a file or pipe. Short commands print none.
const LOG_INTERVAL: Duration = Duration::from_secs(30);

/// A progress display that is updated periodically until this value is dropped.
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

/// Displays the result of `line` on stderr. A terminal shows one line that is updated in place and
/// cleared at the end. Any other destination gets a new line at longer intervals.
pub fn show(line: impl Fn() -> String + Send + 'static) -> ProgressLine {
    let (stop, stopped) = mpsc::channel();
    let thread = thread::spawn(move || {
        // A closed stderr must not stop the command.
        drop(match io::stderr().is_terminal() {
            true => update_in_place(&mut io::stderr(), &stopped, line),
            false => append_lines(&mut io::stderr(), &stopped, LOG_INTERVAL, line),
        });
    });
    ProgressLine {
        stop: Some(stop),
        thread: Some(thread),
    }
}

fn update_in_place(
    out: &mut impl Write,
    stopped: &Receiver<()>,
    line: impl Fn() -> String,
) -> io::Result<()> {
    while stopped.recv_timeout(TERMINAL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
        // Disable line wrapping, so that text wider than the terminal is truncated.
        write!(out, "\r\x1b[?7l{}\x1b[K\x1b[?7h", line())?;
    }
    write!(out, "\r\x1b[K")
}

fn append_lines(
    out: &mut impl Write,
    stopped: &Receiver<()>,
    interval: Duration,
    line: impl Fn() -> String,
) -> io::Result<()> {
    while stopped.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
        writeln!(out, "{}", line())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    #[test]
    fn a_log_gets_one_plain_line_per_interval_until_the_command_ends() {
        let (stop, stopped) = mpsc::channel();
        let (mut out, done) = (Vec::new(), Cell::new(0));
        let line = || {
            done.set(done.get() + 1);
            if done.get() == 2 {
                stop.send(()).unwrap();
            }
            format!("{} of 2", done.get())
        };
        append_lines(&mut out, &stopped, Duration::from_millis(1), line).unwrap();
        assert_eq!(String::from_utf8(out).unwrap(), "1 of 2\n2 of 2\n");
    }
}
