//! The log files of processes. They are kept open, so that they can still be read and rotated if
//! they are moved or deleted.

use super::{
    kept_logs::KeptLogs, log_reader::LogReader, state_dir::private_file_options, supervisor,
};
use evenkeel_port::util::lock;
use std::{
    collections::BTreeMap,
    fs::{self, File, OpenOptions},
    io::{self, Read, Seek, SeekFrom},
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};

/// A log is rotated once it exceeds this size. About this much of its end is kept, replacing the
/// previous rotated file.
const MAX_LOG_BYTES: u64 = 16 << 20;
/// Number of bytes from the end of a log that go into the termination message. Matches Kubernetes.
const TAIL_BYTES: u64 = 2048;

#[derive(Debug)]
pub(super) struct Logs {
    /// The directory that contains each pod's directory.
    pods_dir: PathBuf,
    pub kept: KeptLogs,
    /// The open logs by pod name. The lock is held during rotation, so that readers do not miss
    /// output.
    open_logs: Mutex<BTreeMap<String, Log>>,
}

#[derive(Debug)]
struct Log {
    file: Arc<File>,
    /// Total number of bytes rotated out of this log so far.
    rotated_bytes: u64,
    /// The number of rotations during which the process was writing. What it writes between the
    /// copy and the truncation is lost.
    racy_rotations: u64,
    /// Whether the file has been moved or deleted. The warning is logged only when this becomes
    /// true.
    is_missing: bool,
}

impl Logs {
    pub fn new(state: &Path) -> Self {
        Self {
            pods_dir: state.join("pods"),
            kept: KeptLogs::new(state.join("failed-logs")),
            open_logs: Mutex::default(),
        }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.pods_dir.join(name).join("log")
    }

    fn rotated_path(&self, name: &str) -> PathBuf {
        self.pods_dir.join(name).join("log.1")
    }

    /// Keeps the complete log of a failed process beyond the deletion of its pod.
    pub fn keep(&self, name: &str) {
        if let Err(error) = self
            .kept
            .keep(name, &[self.path(name), self.rotated_path(name)])
        {
            tracing::warn!(target: "evenkeel::process::logs", %error, pod = name, "cannot keep the failed pod's log");
        }
    }

    /// Returns the directory from which to read the pod's log.
    fn dir_for_reading(&self, name: &str) -> PathBuf {
        let kept = Some(self.kept.dir(name)).filter(|dir| dir.join("log").exists());
        kept.unwrap_or_else(|| self.pods_dir.join(name))
    }

    /// Creates a log and returns the file for its writer.
    pub fn create(&self, name: &str) -> io::Result<File> {
        self.kept.remove(name);
        let log = private_file_options().append(true).open(self.path(name))?;
        // Open the file a second time, so that its offset is independent of the writer's.
        self.keep_open(name, &self.path(name))?;
        Ok(log)
    }

    /// Opens the log of a process started by another driver. If the supervisor is running, uses its
    /// file descriptor, which works even if the file was moved.
    pub fn adopt(&self, name: &str, supervisor_pid: Option<u32>) {
        let path = supervisor_pid.and_then(supervisor::log_path);
        let is_open = path.is_some_and(|path| self.keep_open(name, &path).is_ok());
        if !is_open {
            let _ = self.keep_open(name, &self.path(name));
        }
    }

    fn keep_open(&self, name: &str, path: &Path) -> io::Result<()> {
        let log = Log {
            file: Arc::new(OpenOptions::new().read(true).append(true).open(path)?),
            rotated_bytes: file_len(&self.rotated_path(name)),
            racy_rotations: 0,
            is_missing: false,
        };
        lock(&self.open_logs).insert(name.to_owned(), log);
        Ok(())
    }

    pub fn remove(&self, name: &str) {
        lock(&self.open_logs).remove(name);
    }

    fn file(&self, name: &str) -> io::Result<Arc<File>> {
        let open_file = lock(&self.open_logs)
            .get(name)
            .map(|log| Arc::clone(&log.file));
        let open = || File::open(self.dir_for_reading(name).join("log")).map(Arc::new);
        open_file.map_or_else(open, Ok)
    }

    /// Logs a warning, once, if the log file has been moved or deleted.
    pub fn warn_if_missing(&self, name: &str) {
        let path = self.path(name);
        if let Some(log) = lock(&self.open_logs).get_mut(name) {
            let is_same_file = |on_disk: fs::Metadata| {
                log.file
                    .metadata()
                    .is_ok_and(|metadata| metadata.ino() == on_disk.ino())
            };
            let is_missing = !fs::metadata(&path).is_ok_and(is_same_file);
            if is_missing && !log.is_missing {
                let path = path.display();
                tracing::warn!(target: "evenkeel::process::logs", %path, "the log file was moved or removed; new output is still rotated and \
                     available through `evenkeel logs`");
            }
            log.is_missing = is_missing;
        }
    }

    /// Returns the end of the log, or `None` if it is empty or unreadable.
    pub fn tail(&self, name: &str) -> Option<String> {
        let log = self.file(name).ok()?;
        let length = log.metadata().ok()?.len();
        let mut end = vec![0; usize::try_from(length.min(TAIL_BYTES)).ok()?];
        let read = log
            .read_at(&mut end, length.saturating_sub(TAIL_BYTES))
            .ok()?;
        let end = String::from_utf8_lossy(&end[..read]).trim().to_owned();
        Some(end).filter(|end| !end.is_empty())
    }

    /// Returns whether the pod's log exceeds `MAX_LOG_BYTES`.
    pub fn needs_rotation(&self, name: &str) -> bool {
        let log = self.file(name).and_then(|log| log.metadata());
        log.is_ok_and(|log| log.len() > MAX_LOG_BYTES)
    }

    /// Copies the end of the log to the rotated file and truncates the log. The process keeps
    /// writing to the same file throughout.
    ///
    /// # Errors
    /// Fails if the copy cannot be written, for example on a full disk. The log is truncated
    /// anyway; otherwise it would keep the disk full.
    pub fn rotate(&self, name: &str) -> io::Result<()> {
        let mut open_logs = lock(&self.open_logs);
        let Some(entry) = open_logs.get_mut(name) else {
            return Ok(());
        };
        let (mut log, rotated_path) = (&*entry.file, self.rotated_path(name));
        let mut length = log.metadata()?.len();
        let length_before = length;
        let start = length.saturating_sub(MAX_LOG_BYTES);
        log.seek(SeekFrom::Start(start))?;
        let copy = private_file_options()
            .write(true)
            .truncate(true)
            .open(&rotated_path);
        // Also copy output written during the copy, up to a limit so that the copy finishes.
        let copy = copy.and_then(|mut copy| io::copy(&mut log.take(2 * MAX_LOG_BYTES), &mut copy));
        match &copy {
            Ok(copied) => length = start + copied,
            // Remove the partial copy, which readers would mistake for the end of the rotated
            // output.
            Err(_) => drop(fs::remove_file(rotated_path)),
        }
        log.set_len(0)?;
        entry.rotated_bytes += length;
        entry.racy_rotations += u64::from(length > length_before);
        copy.map(drop)
    }

    /// Returns a reader positioned at the oldest retained output, or at the last `tail` lines.
    pub fn open_reader(&self, name: &str, tail: Option<u64>) -> io::Result<LogReader> {
        let log = self.file(name)?;
        let rotated_path = self.dir_for_reading(name).join("log.1");
        let open_logs = lock(&self.open_logs);
        let rotated_bytes = open_logs.get(name).map(|log| log.rotated_bytes);
        let rotated_bytes = rotated_bytes.unwrap_or_else(|| file_len(&rotated_path));
        let mut reader = LogReader {
            name: name.to_owned(),
            log,
            rotated_path,
            rotated_bytes,
            offset: 0,
            racy_rotations: open_logs.get(name).map_or(0, |log| log.racy_rotations),
            has_gap: false,
        };
        reader.offset = reader.first_offset()?;
        reader.has_gap = tail.is_none() && reader.offset > 0;
        if let Some(lines) = tail {
            reader.offset = reader.offset_of_last_lines(lines)?;
        }
        Ok(reader)
    }

    /// Returns the reader's next chunk, which is empty if there is no new output yet.
    pub fn read_next(&self, reader: &mut LogReader) -> io::Result<Vec<u8>> {
        let open_logs = lock(&self.open_logs);
        if let Some(log) = open_logs.get(&reader.name) {
            reader.rotated_bytes = log.rotated_bytes;
            reader.has_gap |= reader.racy_rotations != log.racy_rotations;
            reader.racy_rotations = log.racy_rotations;
        }
        let before = reader.offset;
        let text = reader.next()?;
        reader.has_gap |= reader.offset != before + text.len() as u64;
        Ok(text)
    }
}

fn file_len(path: &Path) -> u64 {
    fs::metadata(path).map_or(0, |file| file.len())
}
