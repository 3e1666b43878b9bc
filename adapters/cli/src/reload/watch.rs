//! Looks at the fleet file again and again while its fleet runs: people, scripts and deployment tools replace it in many ways, and some
//! take their time.

use crate::reload::{
    version::{Source, Version},
    work_dirs::WorkDirs,
};
use std::{
    sync::{
        Arc,
        mpsc::{Receiver, RecvTimeoutError},
    },
    time::{Duration, Instant},
};
use tokio::sync::mpsc::UnboundedSender;

/// How often it is looked at.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// What was seen.
pub enum Observation {
    /// The fleet file.
    File(FileSnapshot),
    /// Processes begin in another folder, in words.
    WorkDir(String),
}

/// The fleet file, at one look.
#[derive(Clone, Debug)]
pub struct FileSnapshot {
    /// What it says, or why that can't be told.
    pub version: Result<Arc<Version>, String>,
    /// How often it has changed so far.
    pub change: u64,
    /// For how long it has been the same.
    pub unchanged_for: Duration,
    /// Somebody wants it taken as it is.
    pub forced: bool,
}

/// Who looks at a file.
pub struct Poller {
    source: Source,
    text: Result<String, String>,
    last: FileSnapshot,
    since: Instant,
}

impl Poller {
    /// For the file that said this, when it was read first.
    pub fn new(source: Source, first: Version, now: Instant) -> Self {
        let text = match source.reread() {
            // It may have changed since, and then that is seen by the next look. What came through a pipe does not come again.
            Ok(_) => Ok(first.text.clone()),
            Err(reason) => Err(reason),
        };
        Self {
            source,
            text,
            last: FileSnapshot {
                version: Ok(Arc::new(first)),
                change: 0,
                unchanged_for: Duration::ZERO,
                forced: false,
            },
            since: now,
        }
    }

    /// What is there at that time.
    pub fn poll(&mut self, now: Instant, forced: bool) -> FileSnapshot {
        let text = self.source.reread();
        if text != self.text {
            self.last.version = text
                .clone()
                .and_then(|text| self.source.parse(text).map(Arc::new));
            self.last.change += 1;
            (self.text, self.since) = (text, now);
        }
        self.last.unchanged_for = now.saturating_duration_since(self.since);
        FileSnapshot {
            forced,
            ..self.last.clone()
        }
    }
}

/// Tells what is seen, for as long as somebody listens; at once where `asked` says so.
pub fn watch(
    mut poller: Poller,
    mut work_dirs: Option<WorkDirs>,
    reload_requests: &Receiver<()>,
    sender: &UnboundedSender<Observation>,
) {
    while !sender.is_closed() {
        let forced = match reload_requests.recv_timeout(POLL_INTERVAL) {
            Ok(()) => true,
            Err(RecvTimeoutError::Timeout) => false,
            Err(RecvTimeoutError::Disconnected) => return,
        };
        for moved in work_dirs.iter_mut().flat_map(WorkDirs::follow) {
            let _ = sender.send(Observation::WorkDir(moved));
        }
        let _ = sender.send(Observation::File(poller.poll(Instant::now(), forced)));
    }
}
