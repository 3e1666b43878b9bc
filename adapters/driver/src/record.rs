//! The file that a driver writes its flight record to.

use super::{
    Log, Options,
    spool::{Overflow, Spool},
};
use evenkeel_runtime::Sink;
use serde_json::Value;
#[cfg(unix)]
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::{
    fs::{self, File, Metadata, OpenOptions, TryLockError},
    io::{self, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
};

/// How much of the record may wait for a slow disk or reader. Beyond that, recording stops, because
/// a record with a gap cannot be replayed.
const MAX_UNWRITTEN_BYTES: usize = 64 << 20;

/// How much of a record's end is searched for its last step.
const TAIL_BYTES: u64 = 1 << 20;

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
        let backup = with_infix(path, "before");
        keep_if_crashed(&backup, options).map_err(path_error)?;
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

/// Moves an earlier backup to the first free name such as `flight.before.1.jsonl`, unless its run has
/// ended with a complete shutdown.
fn keep_if_crashed(backup: &Path, options: &Options) -> Result<(), String> {
    if !backup.is_file() || has_finished(backup).unwrap_or(false) {
        return Ok(());
    }
    let mut paths = (1u64..).map(|number| with_infix(backup, &number.to_string()));
    let free = paths.find(|path| path.symlink_metadata().is_err());
    let (free, name) = (free.unwrap_or_default(), backup.display());
    fs::rename(backup, &free).map_err(|error| format!("cannot rename {name}: {error}"))?;
    let free = free.display();
    options.info(&format!("kept the record of an earlier crash as {free}"));
    Ok(())
}

/// Returns whether a record's last step has the output `Finished`.
fn has_finished(path: &Path) -> io::Result<bool> {
    let (mut file, mut tail) = (File::open(path)?, Vec::new());
    let start = file.metadata()?.len().saturating_sub(TAIL_BYTES);
    file.seek(SeekFrom::Start(start))?;
    file.read_to_end(&mut tail)?;
    let lines = tail.split(|byte| *byte == b'\n').rev();
    let mut lines = lines.filter_map(|line| serde_json::from_slice::<Value>(line).ok());
    let outputs = lines.find_map(|mut line| Some(line.get_mut("outputs")?.take()));
    let outputs = outputs.as_ref().and_then(Value::as_array);
    Ok(outputs.is_some_and(|outputs| outputs.iter().any(|it| it == "Finished")))
}

/// Returns a path such as `flight.before.jsonl` for `flight.jsonl`.
fn with_infix(path: &Path, infix: &str) -> PathBuf {
    let mut name = path.file_stem().unwrap_or_default().to_owned();
    name.push(".");
    name.push(infix);
    if let Some(extension) = path.extension() {
        name.push(".");
        name.push(extension);
    }
    path.with_file_name(name)
}
