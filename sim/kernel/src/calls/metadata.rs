//! Describes files and file systems, with results that depend only on the seed.

use super::{Context, Result, disk::is_system_file, paths::PathAt, timespec};
use crate::storage::{BLOCK_BYTES, Inode, VolumeId};
use std::{
    fs::{self, Metadata},
    os::unix::fs::MetadataExt as _,
    path::Path,
    time::Duration,
};
use syscalls::Errno;

/// The unit in which a file's blocks are counted.
const SECTOR_BYTES: u64 = 512;
/// The flag of `statfs` that says that the other flags are set.
const ST_VALID: u64 = 0x20;

/// Returns the minor number of the device that holds a volume, or the machine's files.
fn device(volume: Option<VolumeId>) -> u64 {
    1 + volume.map_or(0, |it| it.0)
}

/// The structure in which a call returns a file's metadata.
#[derive(Clone, Copy)]
pub enum Layout {
    Stat,
    Statx,
}

impl Context<'_> {
    pub(super) fn metadata_of(&self, descriptor: i32) -> Result<Metadata> {
        Ok(fs::metadata(self.link_of(descriptor)).or(Err(Errno::EBADF))?)
    }

    pub(super) fn fstat(&mut self, descriptor: i32, output: u64, layout: Layout) -> Result {
        let real = self.metadata_of(descriptor)?;
        match self.simulated(descriptor) {
            Some(file) => {
                let inodes = &mut self.machine.storage.inodes;
                let inode = *file
                    .borrow_mut()
                    .inode
                    .get_or_insert_with(|| inodes.allocate());
                self.store_metadata(&real, (inode, file.borrow().object.mode()), output, layout)
            }
            None => self.describe(&real, &self.path_of(descriptor)?, output, layout),
        }
    }

    pub(super) fn stat(
        &mut self,
        (directory, path): PathAt,
        flags: i32,
        output: u64,
        layout: Layout,
    ) -> Result {
        let may_be_empty = flags & libc::AT_EMPTY_PATH != 0;
        let mut path = match path {
            0 if may_be_empty => Default::default(),
            address => self.load_path(address)?,
        };
        if may_be_empty && path.as_os_str().is_empty() {
            match directory as i32 {
                libc::AT_FDCWD => path.push("."),
                descriptor => return self.fstat(descriptor, output, layout),
            }
        }
        let location = self.resolve_path(directory as i32, &path)?;
        let real = match flags & libc::AT_SYMLINK_NOFOLLOW {
            0 => location.real.metadata()?,
            _ => location.real.symlink_metadata()?,
        };
        self.describe(&real, &location.path, output, layout)
    }

    fn describe(&mut self, real: &Metadata, path: &Path, output: u64, layout: Layout) -> Result {
        let mut inode = *self.machine.storage.inodes.get(real);
        // Python compares this time with the one in its compiled files.
        if inode.volume.is_none() && is_system_file(path) {
            inode.modified = Duration::from_secs(real.mtime().max(0) as u64);
        }
        self.store_metadata(real, (inode, real.mode()), output, layout)
    }

    fn store_metadata(
        &self,
        real: &Metadata,
        (inode, mode): (Inode, u32),
        output: u64,
        layout: Layout,
    ) -> Result {
        let (device, special) = (
            device(inode.volume),
            real.rdev() * u64::from(mode == real.mode()),
        );
        // Each file system has its own values for a directory.
        let (size, links) = match real.is_dir() {
            true => (BLOCK_BYTES, 1),
            false => (real.len(), real.nlink()),
        };
        let sectors = size.next_multiple_of(BLOCK_BYTES) / SECTOR_BYTES;
        let [mode, user, group] = [mode, real.uid(), real.gid()].map(u64::from);
        let [created, modified] = [inode.created, inode.modified].map(timespec);
        // Two fields of 32 bits share a word. The times of access and change are that of modification.
        let pair = |low: u64, high: u64| low | high << 32;
        let fields: &[&[u64]] = match layout {
            Layout::Stat => &[
                &[device, inode.number, links, pair(mode, user), group],
                &[special, size, BLOCK_BYTES, sectors],
                &modified,
                &modified,
                &modified,
                &[0; 3],
            ],
            Layout::Statx => &[
                &[pair(libc::STATX_ALL.into(), BLOCK_BYTES), 0],
                &[pair(links, user), pair(group, mode)],
                &[inode.number, size, sectors, 0],
                &modified,
                &created,
                &modified,
                &modified,
                &[0, pair(0, device)],
                &[0; 14],
            ],
        };
        let bytes = fields.concat().into_iter().flat_map(u64::to_ne_bytes);
        self.store(output, &Vec::from_iter(bytes))
    }

    /// Sets the modification time of a file. Without a path, that is `directory` itself.
    pub(super) fn utimensat(&mut self, directory: u64, path: u64, times: u64) -> Result {
        let location = match path {
            0 => self.locate(self.path_of(directory as i32)?)?,
            _ => self.resolve((directory, path))?,
        };
        let real = match path {
            0 => self.metadata_of(directory as i32)?,
            _ => location.real.metadata()?,
        };
        location.writable()?;
        let [_, _, seconds, nanos] = match times {
            0 => [libc::UTIME_NOW as u64; 4],
            _ => self.load_words(times)?,
        };
        self.machine.storage.inodes.get(&real).modified = match nanos as i64 {
            libc::UTIME_OMIT => return Ok(0),
            libc::UTIME_NOW => self.machine.time_of_day(),
            0..1_000_000_000 => Duration::new(seconds, nanos as u32),
            _ => return Err(Errno::EINVAL.into()),
        };
        Ok(0)
    }

    pub(super) fn statfs(&mut self, path: PathAt, output: u64) -> Result {
        let location = self.resolve(path)?;
        self.describe_volume(&location.real.metadata()?, location.is_read_only, output)
    }

    pub(super) fn fstatfs(&mut self, descriptor: i32, output: u64) -> Result {
        let is_read_only = self.locate(self.path_of(descriptor)?)?.is_read_only;
        self.describe_volume(&self.metadata_of(descriptor)?, is_read_only, output)
    }

    fn describe_volume(&mut self, real: &Metadata, is_read_only: bool, output: u64) -> Result {
        let volume = self.machine.storage.volume_of(real);
        let (capacity, free) = self.machine.storage.usage(volume);
        let [blocks, free] = [capacity, free].map(|it| it / BLOCK_BYTES);
        let flags = ST_VALID | (libc::ST_RDONLY * u64::from(is_read_only));
        // The type, the blocks, the inodes, the id, the longest name, and the flags.
        let fields: [&[u64]; 5] = [
            &[libc::EXT4_SUPER_MAGIC as u64, BLOCK_BYTES],
            &[blocks, free, free],
            &[blocks, blocks],
            &[device(volume), 255, BLOCK_BYTES, flags],
            &[0; 4],
        ];
        let bytes = fields.concat().into_iter().flat_map(u64::to_ne_bytes);
        self.store(output, &Vec::from_iter(bytes))
    }
}
