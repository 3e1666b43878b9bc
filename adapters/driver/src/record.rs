//! The file that a driver writes its flight record to.

use super::{
    Log, Options,
    spool::{Overflow, Spool},
};
use evenkeel_runtime::Sink;
#[cfg(unix)]
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::{
    fs::{self, File, Metadata, OpenOptions, TryLockError},
    io,
    path::{Path, PathBuf},
};

/// How much of the record may wait for a slow disk or reader. Beyond that, recording stops, because
/// a record with a gap cannot be replayed.
const MAX_UNWRITTEN_BYTES: usize = 64 << 20;

/// An open flight record. Dropping it waits until the record is written.
pub(super) struct RecordFile {
    spool: Spool,
    log: Log,
}

impl RecordFile {
    pub fn open(path: &Path, options: &Options) -> Result<Self, String> {
        let file = open(path, options)?;
        let spool = Spool::new("record", file, MAX_UNWRITTEN_BYTES, Overflow::Fail);
        let log = options.log;
        Ok(Self { spool, log })
    }

    pub fn sink(&self) -> Sink {
        Box::new(self.spool.writer())
    }

    /// Waits until the record is written, or until `cancel` resolves.
    pub async fn close(self, cancel: impl Future) {
        self.spool.drain_until(cancel).await;
    }
}

impl Drop for RecordFile {
    fn drop(&mut self) {
        let reason = match (self.spool.drain(), self.spool.send([])) {
            (0, Ok(())) => return,
            (_, Err(error)) => error.to_string(),
            (lines, _) => format!("its last {lines} lines were not written in time"),
        };
        let message = format!("the flight record is incomplete: {reason}");
        (self.log)(tracing::Level::WARN, &message);
    }
}

/// Opens the flight record file with mode 0600, because it contains names and messages from the
/// cluster. An existing record may show the crash that led to this run, so it is renamed. Any other
/// existing file is left untouched.
fn open(path: &Path, options: &Options) -> Result<File, String> {
    // Resolve symlinks, so that the target is renamed and the link stays in place.
    let path = &path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let path_error = |reason: String| format!("{}: {reason}", path.display());
    let metadata = path.metadata().ok();
    let is_regular = metadata.as_ref().is_none_or(Metadata::is_file);
    let has_content = metadata.is_some_and(|metadata| metadata.is_file() && metadata.len() > 0);
    if has_content && !evenkeel_runtime::is_record(path) {
        let reason = "the file exists and is not a flight record; choose another file for --record";
        return Err(path_error(reason.to_owned()));
    }
    if is_regular && File::open(path).is_ok_and(|file| is_locked(&file)) {
        let reason = "another run is recording to this file; choose another file for --record";
        return Err(path_error(reason.to_owned()));
    }
    if has_content {
        let backup = backup_path(path);
        let name = backup.display();
        fs::rename(path, &backup).map_err(|error| {
            path_error(format!(
                "cannot rename the previous flight record to {name}: {error}"
            ))
        })?;
        options.info(&format!("renamed the previous flight record to {name}"));
    }
    let open = || -> io::Result<File> {
        let mut file = OpenOptions::new();
        #[cfg(unix)]
        file.mode(0o600);
        let file = file.write(true).create(true).truncate(true).open(path)?;
        if is_regular {
            // `mode` only applies to new files, so set the permissions of an existing one too.
            #[cfg(unix)]
            file.set_permissions(fs::Permissions::from_mode(0o600))?;
            // The lock shows other runs that the file is in use. Some file systems do not support
            // locks.
            let _ = file.try_lock();
        }
        Ok(file)
    };
    open().map_err(|error| path_error(format!("cannot write the flight record: {error}")))
}

fn is_locked(file: &File) -> bool {
    matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock))
}

/// Returns the backup path of a record: `flight.before.jsonl` for `flight.jsonl`.
fn backup_path(path: &Path) -> PathBuf {
    let mut name = path.file_stem().unwrap_or_default().to_owned();
    name.push(".before");
    if let Some(extension) = path.extension() {
        name.push(".");
        name.push(extension);
    }
    path.with_file_name(name)
}
