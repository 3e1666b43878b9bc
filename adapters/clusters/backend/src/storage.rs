//! The state that a fleet's drivers share: the Lease, and records of jobs.
//!
//! In a state directory, the Lease is `lease.json`, and each record is an empty file in `deleted` or
//! `live`. A job's record is named after its [`JobKey`], and that of a start `EXECUTOR.start`.

use super::tag::Tag;
use evenkeel_port::{
    Cluster, Lease, LeaseError, LeaseRequest, lease_file::LeaseFile, template::fnv1a, util::lock,
};
use evenkeel_store::{SharedStore, StoreClient};
use std::{
    collections::BTreeSet,
    fs,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard},
};

/// Identifies a job, even if the back end later reuses its id for another executor. It is also the
/// name of the job's records.
pub(super) type JobKey = String;

pub(super) fn job_key(tag: &Tag, id: &str) -> JobKey {
    // An id may be too long for a file name, or contain any character.
    format!("{}.{:016x}", tag.executor, fnv1a(id.as_bytes()))
}

const START_SUFFIX: &str = ".start";

/// Returns the name of the record of a start whose job id is not known.
pub(super) fn start_record(tag: &Tag) -> String {
    format!("{}{START_SUFFIX}", tag.executor)
}

pub(super) fn is_start_record(name: &str) -> bool {
    name.ends_with(START_SUFFIX)
}

/// Returns the executor id in the name of a record.
pub(super) fn record_executor(name: &str) -> &str {
    name.split_once('.').map_or(name, |(executor, _)| executor)
}

/// A kind of record.
#[derive(Clone, Copy, Debug)]
pub(super) enum RecordKind {
    /// A back end cannot delete a job, and may list it long after it has ended. Its tombstone keeps
    /// later drivers from adopting it or reporting it again.
    Deleted,
    /// The jobs that may run, each from before its start. A new driver waits for these, because its
    /// first list may lack them.
    Live,
}

impl RecordKind {
    fn dir_name(self) -> &'static str {
        match self {
            Self::Deleted => "deleted",
            Self::Live => "live",
        }
    }
}

/// The contents of a state directory in memory, for the simulator. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct MemoryStorage {
    leases: Arc<SharedStore>,
    records: Arc<[Mutex<BTreeSet<String>>; 2]>,
}

impl MemoryStorage {
    /// Returns the number of tombstones.
    #[must_use]
    pub fn tombstone_count(&self) -> usize {
        self.records(RecordKind::Deleted).len()
    }

    /// Returns the number of jobs and starts that are recorded as live.
    #[must_use]
    pub fn live_count(&self) -> usize {
        self.records(RecordKind::Live).len()
    }

    fn records(&self, kind: RecordKind) -> MutexGuard<'_, BTreeSet<String>> {
        lock(&self.records[kind as usize])
    }
}

#[derive(Clone, Debug)]
pub(super) enum Storage {
    Directory { lease: LeaseFile, dir: PathBuf },
    Memory(MemoryStorage),
}

impl Storage {
    /// Opens a state directory, and creates it if needed.
    pub fn open(dir: &Path, fleet: &str) -> io::Result<Self> {
        let dir = std::path::absolute(dir)?;
        let lease = LeaseFile::new(dir.join("lease.json"), "backend", fleet);
        lease.check()?;
        Ok(Self::Directory { lease, dir })
    }

    pub async fn lease(
        &self,
        fleet: &str,
        request: LeaseRequest,
    ) -> Result<Option<Lease>, LeaseError> {
        match self {
            Self::Directory { lease, .. } => lease.execute(request).await,
            Self::Memory(memory) => StoreClient::new(&memory.leases, fleet).lease(request).await,
        }
    }

    pub fn names(&self, kind: RecordKind) -> io::Result<Vec<String>> {
        let dir = match self {
            Self::Directory { dir, .. } => dir.join(kind.dir_name()),
            Self::Memory(memory) => return Ok(memory.records(kind).iter().cloned().collect()),
        };
        match fs::read_dir(dir) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            entries => entries?
                .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
                .collect(),
        }
    }

    pub fn add(&self, kind: RecordKind, name: &str) -> io::Result<()> {
        match self {
            Self::Directory { dir, .. } => {
                let dir = dir.join(kind.dir_name());
                fs::create_dir_all(&dir)?;
                fs::write(dir.join(name), "")?;
            }
            Self::Memory(memory) => drop(memory.records(kind).insert(name.to_owned())),
        }
        Ok(())
    }

    /// Removes a record. If that fails, a later poll or driver finds it and tries again.
    pub fn remove(&self, kind: RecordKind, name: &str) {
        match self {
            Self::Directory { dir, .. } => {
                drop(fs::remove_file(dir.join(kind.dir_name()).join(name)))
            }
            Self::Memory(memory) => drop(memory.records(kind).remove(name)),
        }
    }
}
