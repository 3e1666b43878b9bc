//! Standard output and standard error of the commands that run fleets. Both are spooled, so that a
//! reader that stalls delays no decision.

use crate::print;
use evenkeel_driver::command::{Overflow, Spool};
use std::{
    fs::File,
    io::{self, Write},
    os::{fd::AsFd, unix::fs::MetadataExt},
    sync::OnceLock,
};

/// How much of each stream may wait for its reader.
const MAX_UNREAD_BYTES: usize = 16 << 20;

static STREAMS: OnceLock<Streams> = OnceLock::new();

struct Streams {
    out: Spool,
    /// `None` if both streams are the same file. They then share a spool, which keeps their order.
    err: Option<Spool>,
}

impl Streams {
    fn get() -> &'static Self {
        STREAMS.get_or_init(|| {
            let out = Overflow::DropOldest(|lines| warn_dropped(lines, "standard output"));
            let err = Overflow::DropOldest(|lines| warn_dropped(lines, "standard error"));
            Self {
                out: Spool::new("stdout", io::stdout(), MAX_UNREAD_BYTES, out),
                err: (!are_same_file())
                    .then(|| Spool::new("stderr", io::stderr(), MAX_UNREAD_BYTES, err)),
            }
        })
    }

    fn err(&self) -> &Spool {
        self.err.as_ref().unwrap_or(&self.out)
    }
}

fn warn_dropped(lines: u64, stream: &str) {
    print::warning(&format!(
        "dropped {lines} lines of {stream}, because they were not read fast enough"
    ));
}

/// Waits for the readers of both streams when it is dropped.
pub struct DrainGuard(&'static Streams);

impl Drop for DrainGuard {
    fn drop(&mut self) {
        if let lines @ 1.. = self.0.out.drain() {
            warn_dropped(lines, "standard output");
        }
        self.0.err().drain();
    }
}

/// Starts to spool both streams.
pub fn spool() -> DrainGuard {
    DrainGuard(Streams::get())
}

/// Exports the counters of dropped lines, if metrics are served.
pub fn export_metrics() {
    Streams::get().out.export_metric();
    Streams::get().err().export_metric();
}

/// Waits for the readers of both streams until `cancel` resolves.
pub async fn drain_until(cancel: impl Future) {
    let (streams, cancel) = (
        Streams::get(),
        futures::FutureExt::shared(async {
            cancel.await;
        }),
    );
    streams.out.drain_until(cancel.clone()).await;
    streams.err().drain_until(cancel).await;
}

/// Returns the spool of standard output.
pub fn stdout() -> &'static Spool {
    &Streams::get().out
}

/// Writes whole lines to standard error, through its spool if it has one. Errors are ignored,
/// because there is nowhere to report them.
pub fn write_stderr(lines: &str) {
    let _ = match STREAMS.get() {
        Some(streams) => streams.err().send(lines.as_bytes()),
        None => io::stderr().write_all(lines.as_bytes()),
    };
}

/// Returns whether standard output and standard error are the same file, such as a terminal.
pub fn are_same_file() -> bool {
    file_id(io::stdout()) == file_id(io::stderr())
}

/// Returns the device and inode of an open file.
fn file_id(file: impl AsFd) -> Option<(u64, u64)> {
    let file = File::from(file.as_fd().try_clone_to_owned().ok()?);
    let metadata = file.metadata().ok()?;
    Some((metadata.dev(), metadata.ino()))
}
