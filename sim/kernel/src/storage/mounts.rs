//! Translates between the paths that a process uses and the real ones.

use super::VolumeId;
use std::path::{Path, PathBuf};

/// The path of each process's own directory. The process inherits that directory as this descriptor, so
/// no other file can have the path.
pub const HOME: &str = "/proc/self/fd/3";

/// The volumes of one process.
#[derive(Default)]
pub struct Mounts(pub(super) Vec<Mounted>);

pub(super) struct Mounted {
    pub path: PathBuf,
    pub real: PathBuf,
    pub volume: VolumeId,
    pub is_read_only: bool,
}

/// A path that a process has named.
pub struct Location {
    /// The absolute path as the process sees it, without `..`.
    pub path: PathBuf,
    pub real: PathBuf,
    /// A file of the test's machine has no volume.
    pub volume: Option<VolumeId>,
    pub is_read_only: bool,
    pub is_mount_point: bool,
}

impl Mounts {
    pub fn locate(&self, path: PathBuf) -> Location {
        let mounts = self.0.iter().filter(|it| path.starts_with(&it.path));
        let mount = mounts.max_by_key(|it| it.path.components().count());
        Location {
            real: mount.map_or_else(|| path.clone(), |it| rebase(&path, &it.path, &it.real)),
            volume: mount.map(|it| it.volume),
            is_read_only: mount.is_some_and(|it| it.is_read_only),
            is_mount_point: mount.is_some_and(|it| it.path == path),
            path,
        }
    }

    /// Returns the path under which the process knows a real one.
    pub fn to_virtual(&self, real: &Path) -> PathBuf {
        let mount = self.0.iter().find(|it| real.starts_with(&it.real));
        mount.map_or_else(|| real.to_owned(), |it| rebase(real, &it.real, &it.path))
    }

    /// Returns whether a mount point lies at or below `path`.
    pub fn leads_to_mount(&self, path: &Path) -> bool {
        self.0.iter().any(|it| it.path.starts_with(path))
    }

    pub fn volumes(&self) -> impl Iterator<Item = VolumeId> {
        self.0.iter().map(|it| it.volume)
    }
}

/// Replaces the prefix `from` of a path, if it has that prefix.
pub fn rebase(path: &Path, from: &Path, to: &Path) -> PathBuf {
    match path.strip_prefix(from) {
        Ok(rest) => to.components().chain(rest.components()).collect(),
        Err(_) => path.to_owned(),
    }
}
