//! Describes files and lists directories, with results that depend only on the seed.

use super::{Context, Result, Stop, timespec, unsimulated};
use std::{
    collections::VecDeque,
    fs::{self, Metadata},
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
    io,
    os::unix::{ffi::OsStrExt as _, fs::MetadataExt as _},
    path::{Path, PathBuf},
    time::Duration,
};
use syscalls::Errno;

const BLOCK_BYTES: u64 = 4096;
/// The unit in which a file's blocks are counted.
const SECTOR_BYTES: u64 = 512;
/// The minor number of the one device that holds all files.
const DEVICE: u64 = 1;
/// The length of a `linux_dirent64` without its name.
const ENTRY_HEADER_BYTES: usize = 19;

/// The structure in which a call returns a file's metadata.
#[derive(Clone, Copy)]
pub enum Layout {
    Stat,
    Statx,
}

impl Context<'_> {
    /// Returns a path that leads the kernel to the process's file.
    fn locate(&self, directory: u64, path: &Path) -> PathBuf {
        match path.strip_prefix("/proc/self") {
            Ok(rest) => self.process.tracee.path("").join(rest),
            Err(_) => self.link_of(directory).join(path),
        }
    }

    /// Returns the real metadata of the file that a call such as `fstatat` names.
    fn metadata_at(&self, directory: u64, path: u64, flags: i32) -> Result<Metadata> {
        let path = self.load_path(path)?;
        let real = self.locate(directory, &path);
        match (path.as_os_str().is_empty(), flags) {
            (true, _) if flags & libc::AT_EMPTY_PATH != 0 => self.metadata_of(directory),
            (true, _) => Err(Errno::ENOENT.into()),
            (false, _) if flags & libc::AT_SYMLINK_NOFOLLOW != 0 => Ok(real.symlink_metadata()?),
            (false, _) => Ok(real.metadata()?),
        }
    }

    pub(super) fn metadata_of(&self, descriptor: u64) -> Result<Metadata> {
        Ok(fs::metadata(self.link_of(descriptor)).map_err(|_| Errno::EBADF)?)
    }

    pub(super) fn fstat(&mut self, descriptor: u64, output: u64) -> Result {
        let real = self.metadata_of(descriptor)?;
        self.store_metadata(&real, output, Layout::Stat)
    }

    pub(super) fn stat(
        &mut self,
        (directory, path): (u64, u64),
        flags: i32,
        output: u64,
        layout: Layout,
    ) -> Result {
        let real = self.metadata_at(directory, path, flags)?;
        self.store_metadata(&real, output, layout)
    }

    fn store_metadata(&mut self, real: &Metadata, output: u64, layout: Layout) -> Result {
        let inode = *self.machine.inodes.get(real);
        // Each file system has its own values for a directory.
        let (size, links) = match real.is_dir() {
            true => (BLOCK_BYTES, 1),
            false => (real.len(), real.nlink()),
        };
        let sectors = size.next_multiple_of(BLOCK_BYTES) / SECTOR_BYTES;
        let [mode, user, group] = [real.mode(), real.uid(), real.gid()].map(u64::from);
        let [created, modified] = [inode.created, inode.modified].map(timespec);
        // Two fields of 32 bits share a word. The times of access and change are that of modification.
        let pair = |low: u64, high: u64| low | high << 32;
        let fields: &[&[u64]] = match layout {
            Layout::Stat => &[
                &[DEVICE, inode.number, links, pair(mode, user), group],
                &[real.rdev(), size, BLOCK_BYTES, sectors],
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
                &[0, pair(0, DEVICE)],
                &[0; 14],
            ],
        };
        let bytes = fields.concat().into_iter().flat_map(u64::to_ne_bytes);
        self.store(output, &Vec::from_iter(bytes))
    }

    /// Sets the modification time of a file. Without a path, that is `directory` itself.
    pub(super) fn utimensat(&mut self, directory: u64, path: u64, times: u64) -> Result {
        let (resolved, real) = match path {
            0 => (self.path_of(directory)?, self.metadata_of(directory)?),
            _ => (
                self.resolve(directory, path)?,
                self.metadata_at(directory, path, 0)?,
            ),
        };
        self.require_own(&resolved)?;
        let [_, _, seconds, nanos] = match times {
            0 => [libc::UTIME_NOW as u64; 4],
            _ => self.load_words(times)?,
        };
        self.machine.inodes.get(&real).modified = match nanos as i64 {
            libc::UTIME_OMIT => return Ok(0),
            libc::UTIME_NOW => self.machine.time_of_day(),
            0..1_000_000_000 => Duration::new(seconds, nanos as u32),
            _ => return Err(Errno::EINVAL.into()),
        };
        Ok(0)
    }

    pub(super) fn getdents(&mut self, descriptor: i32, output: u64, capacity: u32) -> Result {
        if !self.process.listings.contains_key(&descriptor) {
            let entries = self.list(descriptor)?;
            self.process.listings.insert(descriptor, entries);
        }
        let entries = self.process.listings.entry(descriptor).or_default();
        let mut bytes = Vec::new();
        while (entries.front()).is_some_and(|it| bytes.len() + it.len() <= capacity as usize) {
            bytes.extend(entries.pop_front().unwrap_or_default());
        }
        match bytes.is_empty() && !entries.is_empty() {
            true => Err(Errno::EINVAL.into()),
            false => self.scatter(&[(output, capacity.into())], &bytes),
        }
    }

    /// Encodes the entries of a directory. As on ext4, the hash of their names decides their order.
    fn list(&mut self, descriptor: i32) -> io::Result<VecDeque<Vec<u8>>> {
        let mut entries = Vec::new();
        for entry in fs::read_dir(self.link_of(descriptor as u64))? {
            let entry = entry?;
            // Another program may be deleting one of the machine's files.
            entries.extend(entry.metadata().map(|real| (entry.file_name(), real)));
        }
        let (hasher, seed) = (
            BuildHasherDefault::<DefaultHasher>::new(),
            self.machine.config.seed,
        );
        entries.sort_by_cached_key(|(name, _)| hasher.hash_one((seed, name)));
        let encoded = entries.iter().zip(1_u64..).map(|((name, real), position)| {
            let length = (ENTRY_HEADER_BYTES + name.len() + 1).next_multiple_of(8);
            let mut bytes = [
                &self.machine.inodes.get(real).number.to_ne_bytes()[..],
                &position.to_ne_bytes(),
                &(length as u16).to_ne_bytes(),
                &[((real.mode() & libc::S_IFMT) >> 12) as u8],
                name.as_bytes(),
            ]
            .concat();
            bytes.resize(length, 0);
            bytes
        });
        Ok(encoded.collect())
    }

    pub(super) fn lseek(&mut self, descriptor: i32, offset: u64, whence: i32) -> Result {
        let was_listed = self.process.listings.remove(&descriptor).is_some();
        match was_listed && (offset, whence) != (0, libc::SEEK_SET) {
            true => Err(unsimulated("`lseek` within a directory")),
            false => Err(Stop::Continue),
        }
    }
}
