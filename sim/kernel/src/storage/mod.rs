//! The volumes to which processes write. Each is a real directory with a simulated capacity.

mod directory;
mod durable;
mod inodes;
mod mounts;

pub use inodes::{Inode, Inodes};
pub use mounts::{HOME, Location, Mounts, rebase};

use self::{directory::Directory, durable::Durable, mounts::Mounted};
use crate::Command;
use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self, Metadata},
    io,
    net::Ipv4Addr,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    time::Duration,
};

pub const BLOCK_BYTES: u64 = 4096;
const DEFAULT_CAPACITY: u64 = 100 << 30;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct VolumeId(pub u64);

pub struct Storage {
    pub inodes: Inodes,
    directory: Directory,
    volumes: BTreeMap<VolumeId, Volume>,
    count: u64,
    /// Whether the next write that needs a new block finds its disk full.
    pub fills_next: bool,
    /// The host to which that has happened.
    pub filled: Option<Ipv4Addr>,
}

struct Volume {
    /// A volume without a name is deleted with its process.
    name: Option<String>,
    root: PathBuf,
    /// The host that has mounted it last, and whose memory holds what was not synced.
    host: Ipv4Addr,
    capacity: u64,
    /// The bytes that it can hold while something else fills its disk.
    limit: Option<u64>,
    /// An upper bound of its used bytes, which saves most counts of its files.
    max_used: u64,
    durable: Durable,
}

impl Storage {
    pub fn new(parent: &Path, start: Duration) -> io::Result<Self> {
        Directory::remove_abandoned(parent);
        Ok(Self {
            inodes: Inodes::new(start),
            directory: Directory::create(parent)?,
            volumes: BTreeMap::new(),
            count: 0,
            fills_next: false,
            filled: None,
        })
    }

    /// Prepares the volumes and the files of a new process.
    pub fn mount(&mut self, command: &Command, now: Duration) -> io::Result<Mounts> {
        let (mut mounts, host) = (Mounts::default(), command.host);
        let home = self.attach(command.home.as_deref(), DEFAULT_CAPACITY, host, now)?;
        let root = self.volumes[&home].root.clone();
        for (path, text) in &command.files {
            let path = root.join(path);
            self.create_directories(path.parent().unwrap_or(&root), home, now)?;
            fs::write(&path, text)?;
            self.inodes.create(&path.metadata()?, home, now);
        }
        mounts.0.push(Mounted {
            path: HOME.into(),
            real: root,
            volume: home,
            is_read_only: false,
        });
        for mount in &command.mounts {
            let capacity = mount.capacity.unwrap_or(DEFAULT_CAPACITY);
            let volume = self.attach(Some(&mount.volume), capacity, host, now)?;
            let inside = |path: &Path| {
                PathBuf::from_iter(path.iter().filter(|it| *it != "/" && *it != ".."))
            };
            let mut real = self.volumes[&volume].root.clone();
            real.extend(&inside(&mount.sub_path));
            self.create_directories(&real, volume, now)?;
            mounts.0.push(Mounted {
                path: Path::new("/").join(inside(&mount.path)),
                real,
                volume,
                is_read_only: mount.is_read_only,
            });
        }
        Ok(mounts)
    }

    fn attach(
        &mut self,
        name: Option<&str>,
        capacity: u64,
        host: Ipv4Addr,
        now: Duration,
    ) -> io::Result<VolumeId> {
        let mut named = self.volumes.iter_mut().filter(|_| name.is_some());
        if let Some((id, volume)) = named.find(|(_, it)| it.name.as_deref() == name) {
            // The previous host has unmounted the volume, which writes everything.
            if std::mem::replace(&mut volume.host, host) != host {
                volume.durable.save_tree(&volume.root, &mut self.inodes)?;
            }
            return Ok(*id);
        }
        self.count += 1;
        let (id, root) = (
            VolumeId(self.count),
            self.directory.path().join(self.count.to_string()),
        );
        self.create_directories(&root, id, now)?;
        let volume = Volume {
            name: name.map(str::to_owned),
            root,
            host,
            capacity,
            limit: None,
            max_used: 0,
            durable: Durable::default(),
        };
        self.volumes.insert(id, volume);
        Ok(id)
    }

    fn create_directories(
        &mut self,
        path: &Path,
        volume: VolumeId,
        now: Duration,
    ) -> io::Result<()> {
        let missing = Vec::from_iter(path.ancestors().take_while(|it| !it.exists()));
        for path in missing.into_iter().rev() {
            fs::create_dir(path)?;
            self.inodes.create(&path.metadata()?, volume, now);
        }
        Ok(())
    }

    /// Deletes the volumes that end with the host's process.
    pub fn unmount(&mut self, host: Ipv4Addr) {
        self.volumes.retain(|_, volume| {
            let is_deleted = volume.host == host && volume.name.is_none();
            if is_deleted {
                drop(fs::remove_dir_all(&volume.root));
            }
            !is_deleted
        });
    }

    /// Drops what a host has not synced, except on the volumes that other hosts still use.
    pub fn power_off(&mut self, host: Ipv4Addr, in_use: &BTreeSet<VolumeId>) -> io::Result<()> {
        for (id, volume) in &mut self.volumes {
            if volume.host == host && !in_use.contains(id) {
                volume.durable.restore(&volume.root, &mut self.inodes)?;
                volume.count_used();
            }
        }
        Ok(())
    }

    /// Returns an empty directory, which stands for a missing parent of a mount point.
    pub fn empty_directory(&mut self) -> io::Result<PathBuf> {
        let path = self.directory.path().join("empty");
        if !path.exists() {
            fs::create_dir(&path)?;
            let inode = self.inodes.allocate();
            self.inodes.insert(&path.metadata()?, inode);
        }
        Ok(path)
    }

    /// Returns the volume that holds a file, unless the file is the machine's.
    pub fn volume_of(&mut self, real: &Metadata) -> Option<VolumeId> {
        let volume = self.inodes.get(real).volume;
        volume.filter(|id| self.volumes.contains_key(id))
    }

    /// Saves the file that `link` leads to, and the real `path` if the file still has one.
    pub fn sync(&mut self, link: &Path, path: &Path) -> io::Result<()> {
        let real = link.metadata()?;
        let volume = self
            .volume_of(&real)
            .and_then(|id| self.volumes.get_mut(&id));
        if let Some(Volume { durable, root, .. }) = volume.filter(|it| it.name.is_some()) {
            durable.save(link, &mut self.inodes)?;
            if path.metadata().is_ok_and(|it| it.ino() == real.ino()) {
                durable.save_path(root, path, &mut self.inodes)?;
            }
        }
        Ok(())
    }

    pub fn sync_volume(&mut self, id: VolumeId) -> io::Result<()> {
        match self.volumes.get_mut(&id).filter(|it| it.name.is_some()) {
            Some(volume) => volume.durable.save_tree(&volume.root, &mut self.inodes),
            None => Ok(()),
        }
    }

    /// Takes the free space of the volumes of some hosts, and returns it to the others.
    pub fn fill(&mut self, is_full: impl Fn(Ipv4Addr) -> bool) {
        for volume in self.volumes.values_mut() {
            volume.limit = match volume.limit {
                _ if !is_full(volume.host) => None,
                None => Some(volume.count_used()),
                limit => limit,
            };
        }
    }

    /// Returns the length up to `wanted` to which a file of `length` bytes can grow.
    pub fn reserve(&mut self, id: VolumeId, length: u64, wanted: u64) -> u64 {
        let (allocated, needed) = (in_blocks(length), in_blocks(wanted));
        let Some(volume) = self.volumes.get_mut(&id).filter(|_| needed > allocated) else {
            return wanted;
        };
        if volume.limit.is_none() && std::mem::take(&mut self.fills_next) {
            let host = *self.filled.insert(volume.host);
            for volume in self.volumes.values_mut().filter(|it| it.host == host) {
                volume.limit = Some(volume.count_used());
            }
            return allocated;
        }
        if volume.free_at_least() < needed - allocated {
            volume.count_used();
        }
        let granted = volume.free_at_least().min(needed - allocated);
        volume.max_used += granted;
        wanted.min(allocated + granted)
    }

    /// Returns the capacity and the free bytes of a volume, or of the test's machine.
    pub fn usage(&mut self, id: Option<VolumeId>) -> (u64, u64) {
        let Some(volume) = id.and_then(|id| self.volumes.get_mut(&id)) else {
            return (DEFAULT_CAPACITY, DEFAULT_CAPACITY);
        };
        volume.count_used();
        (volume.capacity, volume.free_at_least())
    }
}

impl Volume {
    fn count_used(&mut self) -> u64 {
        self.max_used = bytes_below(&self.root, &mut BTreeSet::new());
        self.max_used
    }

    fn free_at_least(&self) -> u64 {
        let limit = self.limit.unwrap_or(self.capacity).min(self.capacity);
        limit.saturating_sub(self.max_used) / BLOCK_BYTES * BLOCK_BYTES
    }
}

fn in_blocks(length: u64) -> u64 {
    length.div_ceil(BLOCK_BYTES).saturating_mul(BLOCK_BYTES)
}

/// A directory takes one block, and a file with several names counts once.
fn bytes_below(directory: &Path, seen: &mut BTreeSet<u64>) -> u64 {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let sizes = entries.map(|entry| match entry.metadata() {
        Ok(real) if real.is_dir() => BLOCK_BYTES + bytes_below(&entry.path(), seen),
        Ok(real) if seen.insert(real.ino()) => in_blocks(real.len()),
        _ => 0,
    });
    sizes.sum()
}
