//! Lists directories, in an order that depends only on the seed.

use super::{Context, Result, Stop, unsimulated};
use std::{
    collections::VecDeque,
    fs,
    hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher},
    os::unix::{ffi::OsStrExt as _, fs::MetadataExt as _},
};
use syscalls::Errno;

/// The length of a `linux_dirent64` without its name.
const ENTRY_HEADER_BYTES: usize = 19;

impl Context<'_> {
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
    fn list(&mut self, descriptor: i32) -> Result<VecDeque<Vec<u8>>> {
        let (link, own) = (self.link_of(descriptor), self.metadata_of(descriptor)?);
        let parent = link.join("..").metadata()?;
        let mut entries = vec![(".".into(), own), ("..".into(), parent)];
        for entry in fs::read_dir(link)? {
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
                &self.machine.storage.inodes.get(real).number.to_ne_bytes()[..],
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
        let file = self.simulated(descriptor);
        let kind = file.map(|it| it.borrow().object.mode() & libc::S_IFMT);
        if matches!(kind, Some(libc::S_IFSOCK | libc::S_IFIFO)) {
            return Err(Errno::ESPIPE.into());
        }
        let was_listed = self.process.listings.remove(&descriptor).is_some();
        match was_listed && (offset, whence) != (0, libc::SEEK_SET) {
            true => Err(unsimulated("`lseek` within a directory")),
            false => Err(Stop::Continue),
        }
    }
}
