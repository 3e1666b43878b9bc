//! The numbers and times of the files that the processes see, because the real ones differ between runs.

use std::{collections::BTreeMap, fs::Metadata, os::unix::fs::MetadataExt as _, time::Duration};

/// The virtual part of a file's metadata. Its times count from the Unix epoch.
#[derive(Clone, Copy)]
pub struct Inode {
    pub number: u64,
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

    pub fn get(&mut self, real: &Metadata) -> &mut Inode {
        let entry = self.known.entry((real.dev(), real.ino()));
        entry.or_insert_with(|| {
            self.count += 1;
            Inode {
                number: self.count,
                created: self.start,
                modified: self.start,
            }
        })
    }

    /// Records a new file, which may have the real number of a deleted one.
    pub fn create(&mut self, real: &Metadata, now: Duration) {
        self.known.remove(&(real.dev(), real.ino()));
        let inode = self.get(real);
        (inode.created, inode.modified) = (now, now);
    }
}
