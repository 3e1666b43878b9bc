//! The numbers and times of the files that the processes see, because the real ones differ between runs.

use super::VolumeId;
use std::{collections::BTreeMap, fs::Metadata, os::unix::fs::MetadataExt as _, time::Duration};

/// The virtual part of a file's metadata. Its times count from the Unix epoch.
#[derive(Clone, Copy)]
pub struct Inode {
    pub number: u64,
    /// A file of the test's machine has no volume.
    pub volume: Option<VolumeId>,
    pub created: Duration,
    pub modified: Duration,
}

pub struct Inodes {
    /// The files that a process has used, by their real device and inode number.
    known: BTreeMap<(u64, u64), Inode>,
    count: u64,
    /// The time of all files that existed before the run.
    start: Duration,
}

impl Inodes {
    pub fn new(start: Duration) -> Self {
        Self {
            known: BTreeMap::new(),
            count: 0,
            start,
        }
    }

    /// Returns an inode that no real file has.
    pub fn allocate(&mut self) -> Inode {
        self.count += 1;
        Inode {
            number: self.count,
            volume: None,
            created: self.start,
            modified: self.start,
        }
    }

    pub fn get(&mut self, real: &Metadata) -> &mut Inode {
        let key = (real.dev(), real.ino());
        let known = self.known.get(&key).copied();
        let inode = known.unwrap_or_else(|| self.allocate());
        self.known.entry(key).or_insert(inode)
    }

    /// Records a new file, which may have the real number of a deleted one.
    pub fn create(&mut self, real: &Metadata, volume: VolumeId, now: Duration) {
        let mut inode = self.allocate();
        (inode.volume, inode.created, inode.modified) = (Some(volume), now, now);
        self.insert(real, inode);
    }

    pub fn insert(&mut self, real: &Metadata, inode: Inode) {
        self.known.insert((real.dev(), real.ino()), inode);
    }
}
