//! The logs of processes: held open, so that each is read and kept short wherever somebody has moved it.

use super::{log_reader::LogReader, state_dir::private_file_options, supervisor};
use crate::lock::lock;
use std::{
    collections::BTreeMap,
    fs::{self, File, OpenOptions},
    io::{self, Read, Seek, SeekFrom},
    os::unix::fs::{FileExt, MetadataExt},
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};

/// A log that is longer is moved aside, as much of it as this, in the place of the one that was.
const MAX_LOG_BYTES: u64 = 16 << 20;
/// How much of a log's end is told with the end of its process: as much as Kubernetes tells.
const TAIL_BYTES: u64 = 2048;

#[derive(Debug)]
pub(super) struct Logs {
    /// Where each pod has a folder.
    pods_dir: PathBuf,
    /// Held while one is moved aside: who reads loses nothing by it.
    open_logs: Mutex<BTreeMap<String, Log>>,
}

#[derive(Debug)]
struct Log {
    file: Arc<File>,
    /// How much of it was ever moved aside.
    rotated_bytes: u64,
    /// Somebody has taken it from its place, and that was told.
    is_missing: bool,
}

impl Logs {
    pub fn new(pods_dir: PathBuf) -> Self {
        Self {
            pods_dir,
            open_logs: Mutex::default(),
        }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.pods_dir.join(name).join("log")
    }

    fn rotated_path(&self, name: &str) -> PathBuf {
        self.pods_dir.join(name).join("log.1")
    }

    /// A new one, for its process to write to.
    pub fn create(&self, name: &str) -> io::Result<File> {
        let log = private_file_options().append(true).open(self.path(name))?;
        // Its process moves the place where it writes, and this one has its own.
        self.keep_open(name, &self.path(name))?;
        Ok(log)
    }

    /// That of a program which another driver has started; `overseer`: who stands over it, if it is there.
    pub fn adopt(&self, name: &str, supervisor_pid: Option<u32>) {
        let path = supervisor_pid.map(supervisor::log_path);
        let is_open = path.is_some_and(|path| self.keep_open(name, &path).is_ok());
        if !is_open {
            let _ = self.keep_open(name, &self.path(name));
        }
    }

    fn keep_open(&self, name: &str, path: &Path) -> io::Result<()> {
        let log = Log {
            file: Arc::new(OpenOptions::new().read(true).append(true).open(path)?),
            rotated_bytes: file_len(&self.rotated_path(name)),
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
        open_file.map_or_else(|| File::open(self.path(name)).map(Arc::new), Ok)
    }

    /// Says it once where a log is not at its place any more.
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
                tracing::warn!(%path, "this log was moved or removed; what comes is still kept short, and told by `evenkeel logs`");
            }
            log.is_missing = is_missing;
        }
    }

    /// The end of what the process wrote.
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

    /// Whether the log of a pod's process has become too long.
    pub fn needs_rotation(&self, name: &str) -> bool {
        let log = self.file(name).and_then(|log| log.metadata());
        log.is_ok_and(|log| log.len() > MAX_LOG_BYTES)
    }

    /// Moves the end of a log aside. Its process goes on writing where it was, however fast it does.
    ///
    /// # Errors
    /// It can't be kept, as on a full disk. The log is shortened all the same: else it would fill the disk for good.
    pub fn rotate(&self, name: &str) -> io::Result<()> {
        let mut open_logs = lock(&self.open_logs);
        let Some(entry) = open_logs.get_mut(name) else {
            return Ok(());
        };
        let (mut log, rotated_path) = (&*entry.file, self.rotated_path(name));
        let mut length = log.metadata()?.len();
        let start = length.saturating_sub(MAX_LOG_BYTES);
        log.seek(SeekFrom::Start(start))?;
        let copy = private_file_options()
            .write(true)
            .truncate(true)
            .open(&rotated_path);
        // What is written meanwhile is copied too, unless that would never end.
        let copy = copy.and_then(|mut copy| io::copy(&mut log.take(2 * MAX_LOG_BYTES), &mut copy));
        match &copy {
            Ok(copied) => length = start + copied,
            // A part of it would be taken for its end.
            Err(_) => drop(fs::remove_file(rotated_path)),
        }
        log.set_len(0)?;
        entry.rotated_bytes += length;
        copy.map(drop)
    }

    /// What the pod's process wrote, to be read from there on: from all that is kept, or from so many last lines.
    pub fn open_reader(&self, name: &str, tail: Option<u64>) -> io::Result<LogReader> {
        let log = self.file(name)?;
        let (open_logs, rotated_path) = (lock(&self.open_logs), self.rotated_path(name));
        let rotated_bytes = open_logs.get(name).map(|log| log.rotated_bytes);
        let rotated_bytes = rotated_bytes.unwrap_or_else(|| file_len(&rotated_path));
        let mut reader = LogReader {
            name: name.to_owned(),
            log,
            rotated_path,
            rotated_bytes,
            offset: 0,
        };
        reader.offset = reader.first_offset()?;
        if let Some(lines) = tail {
            reader.offset = reader.offset_of_last_lines(lines)?;
        }
        Ok(reader)
    }

    /// What comes next; nothing where no more is there yet.
    pub fn read_next(&self, reader: &mut LogReader) -> io::Result<Vec<u8>> {
        let open_logs = lock(&self.open_logs);
        if let Some(log) = open_logs.get(&reader.name) {
            reader.rotated_bytes = log.rotated_bytes;
        }
        reader.next()
    }
}

fn file_len(path: &Path) -> u64 {
    fs::metadata(path).map_or(0, |file| file.len())
}
