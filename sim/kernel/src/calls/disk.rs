//! Reads, writes and syncs the content of real files.

use super::{
    Context, Result, Stop,
    memory::{Buffer, total},
    unsimulated,
};
use crate::sys::{link_to, status_flags};
use std::{
    fs::{self, File, Metadata},
    io::{Seek as _, Write as _},
    os::unix::fs::FileExt as _,
    path::Path,
};
use syscalls::Errno;

/// The directories of the system's own files, such as certificates and the libraries of an interpreter.
const SYSTEM: [&str; 4] = ["/etc", "/usr/lib", "/usr/local/lib", "/usr/share"];

pub(super) fn is_system_file(path: &Path) -> bool {
    SYSTEM.iter().any(|it| path.starts_with(it))
}

impl Context<'_> {
    /// Returns the open file of a real descriptor, which shares its position with the process.
    pub(super) fn real_file(&self, descriptor: i32) -> Result<File> {
        Ok(self.process.tracee.copy_file(descriptor)?)
    }

    pub(super) fn touch(&mut self, real: &Metadata) {
        self.machine.storage.inodes.get(real).modified = self.machine.time_of_day();
    }

    /// Records that a file has been given another length, which takes no space until it is written.
    pub(super) fn on_resize(&mut self, real: &Metadata) {
        self.touch(real);
        let volume = self.machine.storage.volume_of(real);
        self.machine.storage.usage(volume);
    }

    /// Without an `offset`, the call reads at the descriptor's position.
    pub(super) fn read_file(&mut self, fd: i32, length: usize, offset: Option<u64>) -> Result {
        self.require_seekable(fd, offset)?;
        let takes_time = self.process.speed.is_some() && self.process.is_loaded;
        if takes_time && !is_system_file(&self.path_of(fd)?) {
            // Only the process sees the result of the read.
            let mut file = self.real_file(fd)?;
            let offset = offset.or_else(|| file.stream_position().ok());
            let rest = file.metadata()?.len().saturating_sub(offset.unwrap_or(0));
            self.spend_time_on(rest.min(length as u64));
        }
        Err(Stop::Continue)
    }

    fn require_seekable(&self, descriptor: i32, offset: Option<u64>) -> Result<()> {
        i64::try_from(offset.unwrap_or(0)).or(Err(Errno::EINVAL))?;
        match self.simulated(descriptor) {
            Some(_) => Err(Errno::ESPIPE.into()),
            None => Ok(()),
        }
    }

    /// Without an `offset`, the call writes at the descriptor's position.
    pub(super) fn write_file(
        &mut self,
        fd: i32,
        buffers: &[Buffer],
        offset: Option<u64>,
    ) -> Result {
        self.require_seekable(fd, offset)?;
        let (file, length) = (self.real_file(fd)?, total(buffers));
        let admitted = self.admit(&file, length, offset)?;
        if admitted == length && status_flags(&file)? & libc::O_DSYNC == 0 {
            return Err(Stop::Continue);
        }
        let bytes = self.gather(buffers, admitted)?;
        self.write_admitted(&file, &bytes, offset)
    }

    /// Finds the space for a write, and returns how many of its bytes fit.
    pub(super) fn admit(
        &mut self,
        mut file: &File,
        length: usize,
        offset: Option<u64>,
    ) -> Result<usize> {
        let (real, flags) = (file.metadata()?, status_flags(file)?);
        let is_writable = flags & libc::O_ACCMODE != libc::O_RDONLY;
        let volume = self.machine.storage.volume_of(&real);
        let Some(volume) = volume.filter(|_| is_writable && length > 0) else {
            return Ok(length);
        };
        let start = match offset {
            _ if flags & libc::O_APPEND != 0 => real.len(),
            Some(offset) => offset,
            None => file.stream_position()?,
        };
        let end = (self.machine.storage).reserve(volume, real.len(), start + length as u64);
        if end <= start {
            return Err(Errno::ENOSPC.into());
        }
        self.touch(&real);
        Ok((end - start) as usize)
    }

    pub(super) fn write_admitted(
        &mut self,
        mut file: &File,
        bytes: &[u8],
        offset: Option<u64>,
    ) -> Result {
        let length = match offset {
            Some(offset) => file.write_at(bytes, offset)?,
            None => file.write(bytes)?,
        };
        if status_flags(file)? & libc::O_DSYNC != 0 {
            self.sync(file)?;
        }
        Ok(length as u64)
    }

    pub(super) fn ftruncate(&mut self, descriptor: i32, length: u64) -> Result {
        i64::try_from(length).or(Err(Errno::EINVAL))?;
        let file = self.real_file(descriptor)?;
        file.set_len(length)?;
        self.on_resize(&file.metadata()?);
        Ok(0)
    }

    pub(super) fn fallocate(&mut self, fd: i32, mode: i32, offset: u64, length: usize) -> Result {
        self.require_seekable(fd, Some(offset))?;
        let file = self.real_file(fd)?;
        let real = file.metadata()?;
        let volume = self.machine.storage.volume_of(&real);
        let end = offset.saturating_add(length as u64);
        if let Some(volume) = volume.filter(|_| mode & libc::FALLOC_FL_PUNCH_HOLE == 0)
            && end <= i64::MAX as u64
            && self.machine.storage.reserve(volume, real.len(), end) < end
        {
            return Err(Errno::ENOSPC.into());
        }
        self.touch(&real);
        Err(Stop::Continue)
    }

    pub(super) fn fsync(&mut self, descriptor: i32) -> Result {
        let file = self.real_file(descriptor)?;
        let kind = file.metadata()?.file_type();
        match kind.is_file() || kind.is_dir() {
            true => self.sync(&file),
            false => Err(Errno::EINVAL.into()),
        }
    }

    fn sync(&mut self, file: &File) -> Result {
        let link = link_to(file);
        self.machine.storage.sync(&link, &fs::read_link(&link)?)?;
        Ok(0)
    }

    /// Syncs the volume that holds a file or, without one, all volumes of the process.
    pub(super) fn syncfs(&mut self, descriptor: Option<i32>) -> Result {
        let real = descriptor.map(|it| self.metadata_of(it)).transpose()?;
        let storage = &mut self.machine.storage;
        for volume in self.process.mounts.volumes() {
            if (real.as_ref()).is_none_or(|it| storage.volume_of(it) == Some(volume)) {
                storage.sync_volume(volume)?;
            }
        }
        Ok(0)
    }

    /// Syncs each file that a range of memory shares.
    pub(super) fn msync(&mut self, start: u64, length: u64, flags: i32) -> Result {
        let maps = fs::read_to_string(self.process.tracee.path("maps"))?;
        for line in maps.lines().filter(|_| flags & libc::MS_SYNC != 0) {
            let mut bounds = line.split(['-', ' ']).map(|it| u64::from_str_radix(it, 16));
            let (Some(Ok(low)), Some(Ok(high))) = (bounds.next(), bounds.next()) else {
                return Err(unsimulated("`msync` for this mapping"));
            };
            let is_shared = line.split(' ').nth(1).is_some_and(|it| it.ends_with('s'));
            let path = line.find('/').map(|at| Path::new(&line[at..]));
            let overlaps = low < start.saturating_add(length) && start < high;
            if let Some(path) = path.filter(|it| is_shared && overlaps && it.is_file()) {
                self.machine.storage.sync(path, path)?;
            }
        }
        Err(Stop::Continue)
    }
}
