//! Copies bytes from a real file to another descriptor.

use super::{Context, Result};
use crate::sys::status_flags;
use std::{
    io::{Seek as _, SeekFrom},
    os::unix::fs::FileExt as _,
};
use syscalls::Errno;

/// The most bytes that one call copies. Each of these calls may copy fewer than it was asked to.
const MAX_COPY: u64 = 16 << 20;

/// A descriptor, and the address of the offset that replaces its position, or 0.
type Side = (i32, u64);

impl Context<'_> {
    pub(super) fn copy_file_range(&mut self, from: Side, to: Side, length: u64) -> Result {
        let files = [self.metadata_of(from.0)?, self.metadata_of(to.0)?];
        let [source, target] = files
            .each_ref()
            .map(|it| self.machine.storage.volume_of(it));
        if files.iter().any(|it| it.is_dir()) {
            Err(Errno::EISDIR.into())
        } else if files.iter().any(|it| !it.is_file()) {
            Err(Errno::EINVAL.into())
        } else if self.appends(from.0, to.0)? {
            Err(Errno::EBADF.into())
        } else if source != target {
            Err(Errno::EXDEV.into())
        } else {
            self.copy(from, to, length)
        }
    }

    pub(super) fn sendfile(&mut self, from: Side, to: i32, length: u64) -> Result {
        match !self.appends(from.0, to)? && self.metadata_of(from.0)?.is_file() {
            true => self.copy(from, (to, 0), length),
            false => Err(Errno::EINVAL.into()),
        }
    }

    /// Checks that the descriptors are open for a copy, and returns whether the target appends.
    fn appends(&self, from: i32, to: i32) -> Result<bool> {
        let flags = |descriptor| -> Result<i32> {
            match self.simulated(descriptor) {
                Some(file) => Ok(file.borrow().object.access()),
                None => Ok(status_flags(&self.real_file(descriptor)?)?),
            }
        };
        let (source, target) = (flags(from)?, flags(to)?);
        match (source & libc::O_ACCMODE, target & libc::O_ACCMODE) {
            (libc::O_WRONLY, _) | (_, libc::O_RDONLY) => Err(Errno::EBADF.into()),
            _ => Ok(target & libc::O_APPEND != 0),
        }
    }

    fn offset(&self, (_, address): Side) -> Result<Option<u64>> {
        let offset = (address != 0).then(|| self.load_words(address));
        match offset.transpose()? {
            Some([offset]) if offset > i64::MAX as u64 => Err(Errno::EINVAL.into()),
            offset => Ok(offset.map(|[offset]| offset)),
        }
    }

    fn copy(&mut self, from: Side, to: Side, length: u64) -> Result {
        let (mut source, given) = (self.real_file(from.0)?, self.offset(from)?);
        let start = given.map_or_else(|| source.stream_position(), Ok)?;
        let rest = source.metadata()?.len().saturating_sub(start);
        let read = |length: usize| -> Result<Vec<u8>> {
            let mut bytes = vec![0; length];
            source.read_exact_at(&mut bytes, start)?;
            Ok(bytes)
        };
        let (length, offset) = (length.min(rest).min(MAX_COPY) as usize, self.offset(to)?);
        let copied = match self.simulated(to.0) {
            _ if length == 0 => 0,
            Some(file) => match self.send(&file, length, 0, |_, length| read(length)) {
                Ok(length) => length as u64,
                Err(stop) => {
                    return Err(self.wait_for(stop, (to.0, &file), (0, libc::SO_SNDTIMEO)));
                }
            },
            None => {
                let target = self.real_file(to.0)?;
                let length = self.admit(&target, length, offset)?;
                self.write_admitted(&target, &read(length)?, offset)?
            }
        };
        if given.is_none() {
            source.seek(SeekFrom::Start(start + copied))?;
        }
        self.store_words(from.1, [start + copied])?;
        self.store_words(to.1, [offset.unwrap_or(0) + copied])?;
        self.spend_time_on(copied);
        Ok(copied)
    }
}
