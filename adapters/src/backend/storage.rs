//! The state that a fleet's drivers share: the Lease, and a tombstone for each deleted job.
//!
//! A back end cannot delete a job, and may list it long after it has ended. Its tombstone keeps
//! later drivers from adopting it or reporting it again. In a state directory, the Lease is
//! `lease.json`, and each tombstone is an empty file in `deleted`.

use super::tag::Tag;
use crate::{
    lease_file::LeaseFile,
    lock::lock,
    port::{Cluster, Lease, LeaseError, LeaseRequest},
    store::{SharedStore, StoreClient},
    template::fnv1a,
};
use std::{
    collections::BTreeSet,
    fs,
    io::{self, ErrorKind},
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};

/// Identifies a job, even if the back end later reuses its id for another executor. It is also the
/// name of the job's tombstone.
pub(super) type JobKey = String;

pub(super) fn job_key(tag: &Tag, id: &str) -> JobKey {
    // An id may be too long for a file name, or contain any character.
    format!("{}.{:016x}", tag.executor, fnv1a(id.as_bytes()))
}

/// The contents of a state directory in memory, for the simulator. Clones share them.
#[derive(Clone, Debug)]
pub struct MemoryStorage {
    leases: Arc<SharedStore>,
    tombstones: Arc<Mutex<BTreeSet<JobKey>>>,
}

impl Default for MemoryStorage {
    fn default() -> Self {
        Self {
            leases: Arc::new(SharedStore::new()),
            tombstones: Arc::default(),
        }
    }
}

impl MemoryStorage {
    /// Returns the number of tombstones.
    #[must_use]
    pub fn tombstone_count(&self) -> usize {
        lock(&self.tombstones).len()
    }
}

#[derive(Clone, Debug)]
pub(super) enum Storage {
    Directory {
        lease: LeaseFile,
        tombstones: PathBuf,
    },
    Memory(MemoryStorage),
}

impl Storage {
    /// Opens a state directory, and creates it if needed.
    pub fn open(dir: &Path, fleet: &str) -> io::Result<Self> {
        let dir = std::path::absolute(dir)?;
        let lease = LeaseFile::new(dir.join("lease.json"), "backend", fleet);
        lease.check()?;
        let tombstones = dir.join("deleted");
        Ok(Self::Directory { lease, tombstones })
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

    pub fn tombstones(&self) -> io::Result<Vec<JobKey>> {
        let dir = match self {
            Self::Directory { tombstones, .. } => tombstones,
            Self::Memory(memory) => return Ok(lock(&memory.tombstones).iter().cloned().collect()),
        };
        match fs::read_dir(dir) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            entries => entries?
                .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
                .collect(),
        }
    }

    pub fn add_tombstone(&self, key: &JobKey) -> io::Result<()> {
        match self {
            Self::Directory { tombstones, .. } => {
                fs::create_dir_all(tombstones)?;
                fs::write(tombstones.join(key), "")?;
            }
            Self::Memory(memory) => drop(lock(&memory.tombstones).insert(key.clone())),
        }
        Ok(())
    }

    /// Removes a tombstone. If that fails, a later poll finds it and tries again.
    pub fn remove_tombstone(&self, key: &JobKey) {
        match self {
            Self::Directory { tombstones, .. } => drop(fs::remove_file(tombstones.join(key))),
            Self::Memory(memory) => drop(lock(&memory.tombstones).remove(key)),
        }
    }
}
