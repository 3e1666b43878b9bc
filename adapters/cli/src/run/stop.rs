//! What ends a run: Ctrl-C, SIGTERM, a terminal that goes away, and on a terminal in raw mode the keys that stand for them; and
//! the end of the program that started it.

use crossterm::event::{self, Event, KeyCode, KeyEventKind, KeyModifiers};
use std::{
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

/// How often it is looked whether the terminal is still there.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// A SIGHUP is of the terminal's end where they come so close to each other.
const HANGUP_WINDOW: Duration = Duration::from_secs(3);

/// Why a run is to end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// Somebody asks for it; the second time, for its end at once.
    Requested,
    /// Whoever started it is gone, and so is the engine.
    Orphaned,
}

/// Sends a message when standard input closes.
///
/// # Errors
/// It can't tell that: it is no pipe that somebody holds open.
pub fn on_parent_exit(stop: UnboundedSender<Stop>) -> Result<(), String> {
    let input = io::stdin();
    if input.is_terminal() {
        let reason = "standard input is a terminal, which outlives the program that started this; start this with a pipe there, and keep its other end open";
        return Err(reason.to_owned());
    }
    let metadata = input.as_fd().try_clone_to_owned();
    let metadata = metadata.and_then(|input| File::from(input).metadata());
    let metadata = metadata.map_err(|error| format!("standard input can't be read: {error}"))?;
    if !metadata.file_type().is_fifo() && !metadata.file_type().is_socket() {
        let reason = "start this with a pipe there, and keep its other end open";
        return Err(format!("standard input is no pipe; {reason}"));
    }
    thread::spawn(move || {
        // What comes is of no interest, only that nothing more will.
        let _ = io::copy(&mut input.lock(), &mut io::sink());
        let _ = stop.send(Stop::Orphaned);
    });
    Ok(())
}

/// Sends a message for each Ctrl-C and SIGTERM, and one when the terminal that this was started from goes with a SIGHUP. Any other
/// SIGHUP asks for the fleet file to be read again.
///
/// # Errors
/// The system does not let signals be handled.
pub fn on_signals(stop: UnboundedSender<Stop>, reload: Sender<()>) -> io::Result<()> {
    // With nohup it is to outlive its terminal.
    let is_attached = has_terminal() && !ignores_hangups();
    let mut terminal = Terminal {
        is_attached,
        last_seen: is_attached.then(Instant::now),
        last_sighup: None,
    };
    let interrupt = signal(SignalKind::interrupt())?;
    let terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    for received in [interrupt, terminate] {
        tokio::spawn(forward(received, stop.clone()));
    }
    tokio::spawn(async move {
        loop {
            let got_sighup = tokio::select! {
                Some(()) = hangup.recv() => true,
                () = sleep(CHECK_INTERVAL), if terminal.is_attached => false,
                else => return,
            };
            if got_sighup {
                // The system says so first, and takes the terminal away then.
                sleep(Duration::from_millis(100)).await;
            }
            if terminal.detect_hangup(Instant::now(), got_sighup, has_terminal()) {
                // The shell may say the same once more: that is no second wish.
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

/// The terminal that a run is to end with, if any.
#[derive(Default)]
struct Terminal {
    is_attached: bool,
    /// When it was there last.
    last_seen: Option<Instant>,
    /// When SIGHUP came last.
    last_sighup: Option<Instant>,
}

impl Terminal {
    /// Takes in a look at it, after a SIGHUP or not. Whether it has gone with one: a shell may send it before it goes, and one that
    /// comes long after is of somebody who wants the file read.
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

fn has_terminal() -> bool {
    File::open("/dev/tty").is_ok()
}

/// Whether whoever started this had it ignore SIGHUP; not known where there is no `/proc`.
fn ignores_hangups() -> bool {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
    mask.is_some_and(|mask| mask & 1 == 1)
}

async fn forward(mut received: Signal, stop: UnboundedSender<Stop>) {
    while received.recv().await.is_some() && stop.send(Stop::Requested).is_ok() {}
}

/// Sends a message for each Ctrl-C and each q that is typed: in raw mode they are no signals.
pub fn on_keys(stop: UnboundedSender<Stop>) {
    thread::spawn(move || {
        while !stop.is_closed() {
            // The wait is bounded, so that the thread ends with the run.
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
        // When SIGHUP comes, and when the terminal goes, in half seconds.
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
