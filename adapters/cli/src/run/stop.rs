//! The sources of stop requests: Ctrl-C, SIGTERM, a closed terminal, key presses in raw mode, and
//! the exit of the parent process.

use crossterm::event::{self, Event, KeyCode, KeyEventKind, KeyModifiers};
use evenkeel_driver::command::Stop;
use std::{
    env,
    fs::{self, File},
    io::{self, IsTerminal},
    os::{fd::AsFd, unix::fs::FileTypeExt},
    sync::mpsc::Sender,
    thread,
    time::{Duration, Instant},
};
use tokio::{
    signal::unix::{Signal, SignalKind, signal},
    sync::mpsc::UnboundedSender,
    time::sleep,
};

/// Interval between checks that the terminal still exists.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// A SIGHUP within this time of losing the terminal counts as a hangup, not as a reload request.
const HANGUP_WINDOW: Duration = Duration::from_secs(3);

/// The environment variable with which a parent process announces that it restarts this one. SIGINT
/// and SIGTERM then end the process immediately, and the executors keep running.
const SUPERVISED: &str = "EVENKEEL_SUPERVISED";

/// Sends `Stop::Orphaned` when standard input closes.
///
/// # Errors
/// Fails if standard input is not a pipe or socket, because the parent's exit cannot be detected
/// then.
pub fn on_parent_exit(stop: UnboundedSender<Stop>) -> Result<(), String> {
    let input = io::stdin();
    if input.is_terminal() {
        let reason = "standard input is a terminal, which outlives the parent process; connect it to a \
             pipe and keep the other end open";
        return Err(reason.to_owned());
    }
    let metadata = input.as_fd().try_clone_to_owned();
    let metadata = metadata.and_then(|input| File::from(input).metadata());
    let metadata = metadata.map_err(|error| format!("cannot read standard input: {error}"))?;
    if !metadata.file_type().is_fifo() && !metadata.file_type().is_socket() {
        let reason = "connect it to a pipe and keep the other end open";
        return Err(format!("standard input is not a pipe; {reason}"));
    }
    thread::spawn(move || {
        // Discard the input; only the end of file matters.
        let _ = io::copy(&mut input.lock(), &mut io::sink());
        let _ = stop.send(Stop::Orphaned);
    });
    Ok(())
}

/// Sends a stop request for each Ctrl-C and SIGTERM, and one for a SIGHUP caused by the terminal
/// closing. Any other SIGHUP requests a reload of the fleet file.
///
/// # Errors
/// Fails if the signal handlers cannot be installed.
pub fn on_signals(stop: UnboundedSender<Stop>, reload: Sender<()>) -> io::Result<()> {
    // Under nohup, the run must outlive its terminal.
    let is_attached = has_terminal() && !ignores_hangups();
    let mut terminal = Terminal {
        is_attached,
        last_seen: is_attached.then(Instant::now),
        last_sighup: None,
    };
    let mut hangup = signal(SignalKind::hangup())?;
    if env::var_os(SUPERVISED).is_none_or(|value| value != "1") {
        for kind in [SignalKind::interrupt(), SignalKind::terminate()] {
            tokio::spawn(forward(signal(kind)?, stop.clone()));
        }
    }
    tokio::spawn(async move {
        loop {
            let got_sighup = tokio::select! {
                Some(()) = hangup.recv() => true,
                () = sleep(CHECK_INTERVAL), if terminal.is_attached => false,
                else => return,
            };
            if got_sighup {
                // The kernel sends SIGHUP before it detaches the terminal.
                sleep(Duration::from_millis(100)).await;
            }
            if terminal.detect_hangup(Instant::now(), got_sighup, has_terminal()) {
                // Stop listening afterwards: the shell may send another SIGHUP, which must not
                // count as a second request.
                let _ = stop.send(Stop::Requested);
                return;
            }
            if got_sighup {
                let _ = reload.send(());
            }
        }
    });
    Ok(())
}

/// Tracks the controlling terminal, if the run should stop when it closes.
#[derive(Default)]
struct Terminal {
    is_attached: bool,
    /// When the terminal was last seen.
    last_seen: Option<Instant>,
    /// When the last SIGHUP arrived.
    last_sighup: Option<Instant>,
}

impl Terminal {
    /// Records a check of the terminal, and returns whether it was lost at about the same time as a
    /// SIGHUP. A shell may send the signal just before it exits; a much later signal is a reload
    /// request.
    fn detect_hangup(&mut self, now: Instant, got_sighup: bool, is_attached: bool) -> bool {
        if got_sighup {
            self.last_sighup = Some(now);
        }
        self.is_attached &= is_attached;
        if self.is_attached {
            self.last_seen = Some(now);
            return false;
        }
        let both = self.last_sighup.zip(self.last_seen);
        both.is_some_and(|(signal, last_seen)| {
            signal.max(last_seen) - signal.min(last_seen) < HANGUP_WINDOW
        })
    }
}

/// Returns whether this process has a controlling terminal.
pub fn has_terminal() -> bool {
    File::open("/dev/tty").is_ok()
}

/// Returns whether this process was started with SIGHUP ignored. Always false on systems without
/// `/proc`.
fn ignores_hangups() -> bool {
    let status = fs::read("/proc/self/status").unwrap_or_default();
    let status = String::from_utf8_lossy(&status);
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    mask.is_some_and(|mask| mask & 1 == 1)
}

async fn forward(mut received: Signal, stop: UnboundedSender<Stop>) {
    while received.recv().await.is_some() && stop.send(Stop::Requested).is_ok() {}
}

/// Sends a stop request for each Ctrl-C or `q` key press. In raw mode, Ctrl-C does not raise a
/// signal.
pub fn on_keys(stop: UnboundedSender<Stop>) {
    thread::spawn(move || {
        while !stop.is_closed() {
            // Poll with a timeout, so that the thread exits when the run ends.
            let typed = event::poll(Duration::from_millis(200))
                .and_then(|is_ready| is_ready.then(event::read).transpose());
            match typed {
                Ok(Some(event)) if is_stop_key(&event) => drop(stop.send(Stop::Requested)),
                Ok(_) => {}
                Err(_) => return,
            }
        }
    });
}

fn is_stop_key(event: &Event) -> bool {
    let Event::Key(key) = event else { return false };
    let control = key.modifiers.contains(KeyModifiers::CONTROL);
    key.kind == KeyEventKind::Press
        && match key.code {
            KeyCode::Char('c') => control,
            KeyCode::Char('q') => !control,
            _ => false,
        }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crossterm::event::KeyEvent;

    #[test]
    fn sighup_stops_run_only_when_terminal_closes() {
        let start = Instant::now();
        // The times of the SIGHUP and of the terminal closing, in half seconds.
        for (signal, closes, expected) in [
            (9, 9, true),
            (9, 13, true),
            (13, 9, true),
            (9, 30, false),
            (30, 9, false),
            (9, 99, false),
        ] {
            let mut terminal = Terminal {
                is_attached: true,
                last_seen: Some(start),
                last_sighup: None,
            };
            let ended = (1..50).any(|at| {
                terminal.detect_hangup(start + CHECK_INTERVAL * at, at == signal, at < closes)
            });
            assert_eq!(ended, expected, "{signal} {closes}");
        }
        assert!(!Terminal::default().detect_hangup(start, true, false));
    }

    #[test]
    fn only_ctrl_c_and_q_mean_stop() {
        let key = |c, modifiers| Event::Key(KeyEvent::new(KeyCode::Char(c), modifiers));
        assert!(is_stop_key(&key('c', KeyModifiers::CONTROL)));
        assert!(is_stop_key(&key('q', KeyModifiers::NONE)));
        assert!(!is_stop_key(&key('c', KeyModifiers::NONE)));
        assert!(!is_stop_key(&Event::FocusLost));
    }
}
