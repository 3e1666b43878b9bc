//! Reads the arguments of a call from its process's memory, and writes its results there.

use super::{Context, Result};
use std::{ffi::OsString, os::unix::ffi::OsStringExt as _, path::PathBuf};
use syscalls::Errno;

/// A buffer's address and length.
pub type Buffer = (u64, u64);

/// The most bytes that one call transfers.
const MAX_TRANSFER: usize = 0x7fff_f000;
/// The most buffers that one call takes.
const MAX_BUFFERS: u64 = 1024;

impl Context<'_> {
    pub(super) fn load<const N: usize>(&self, address: u64) -> Result<[u8; N]> {
        let mut bytes = [0; N];
        self.process.tracee.memory.read(address, &mut bytes)?;
        Ok(bytes)
    }

    pub(super) fn load_words<const N: usize>(&self, address: u64) -> Result<[u64; N]> {
        let mut words = [[0; 8]; N];
        (self.process.tracee.memory).read(address, words.as_flattened_mut())?;
        Ok(words.map(u64::from_ne_bytes))
    }

    pub(super) fn load_path(&self, address: u64) -> Result<PathBuf> {
        let mut bytes = vec![0; libc::PATH_MAX as usize];
        let length = self.process.tracee.memory.read_some(address, &mut bytes)?;
        let end = bytes[..length].iter().position(|byte| *byte == 0);
        bytes.truncate(end.ok_or(Errno::ENAMETOOLONG)?);
        Ok(OsString::from_vec(bytes).into())
    }

    /// Writes to memory, and returns 0. A null pointer means that the caller wants no result.
    pub(super) fn store(&self, address: u64, bytes: &[u8]) -> Result {
        if address != 0 {
            self.process.tracee.memory.write(address, bytes)?;
        }
        Ok(0)
    }

    pub(super) fn store_words<const N: usize>(&self, address: u64, words: [u64; N]) -> Result {
        self.store(address, words.map(u64::to_ne_bytes).as_flattened())
    }

    /// Writes as much as the length at `length` allows, and replaces that with the full length.
    pub(super) fn store_sized(&self, address: u64, length: u64, bytes: &[u8]) -> Result {
        if address == 0 {
            return Ok(0);
        }
        let capacity = u32::from_ne_bytes(self.load(length)?) as usize;
        self.store(address, &bytes[..bytes.len().min(capacity)])?;
        self.store(length, &(bytes.len() as u32).to_ne_bytes())
    }

    pub(super) fn zero(&self, address: u64, length: usize) -> Result {
        self.store(address, &vec![0; length])
    }

    /// Reads an array of `iovec`.
    pub(super) fn buffers(&self, address: u64, count: u64) -> Result<Vec<Buffer>> {
        if count > MAX_BUFFERS {
            return Err(Errno::EINVAL.into());
        }
        let mut words = self.process.tracee.memory.words_from(address);
        let mut next = || words.next().map(|(_, word)| word).ok_or(Errno::EFAULT);
        (0..count).map(|_| Ok((next()?, next()?))).collect()
    }

    /// Returns the first `limit` bytes of the buffers.
    pub(super) fn gather(&self, buffers: &[Buffer], limit: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; total(buffers).min(limit)];
        let mut rest = &mut bytes[..];
        for &(address, length) in buffers {
            let part;
            (part, rest) = rest.split_at_mut(rest.len().min(length as usize));
            self.process.tracee.memory.read(address, part)?;
        }
        Ok(bytes)
    }

    /// Fills the buffers, which have room for `bytes`, and returns the number of bytes.
    pub(super) fn scatter(&self, buffers: &[Buffer], bytes: &[u8]) -> Result {
        let mut rest = bytes;
        for &(address, length) in buffers {
            let part;
            (part, rest) = rest.split_at(rest.len().min(length as usize));
            self.process.tracee.memory.write(address, part)?;
        }
        Ok(bytes.len() as u64)
    }
}

/// Returns how many bytes a call with these buffers transfers at most.
pub fn total(buffers: &[Buffer]) -> usize {
    let lengths = buffers.iter().map(|(_, length)| *length as usize);
    lengths.fold(0, usize::saturating_add).min(MAX_TRANSFER)
}

/// Returns the buffers without their first `count` bytes.
pub fn skip(buffers: &[Buffer], count: usize) -> Vec<Buffer> {
    let mut count = count as u64;
    Vec::from_iter(buffers.iter().map(|&(address, length)| {
        let skipped = length.min(count);
        count -= skipped;
        (address + skipped, length - skipped)
    }))
}
