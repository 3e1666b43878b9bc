//! Resolves the paths that a process names. The kernel executes each call with a path itself, because
//! Linux knows neither the process's mounts nor its working directory.

use super::{Context, Result, Stop};
use crate::{
    storage::{Location, VolumeId, rebase},
    sys,
};
use std::{
    fs,
    os::unix::ffi::OsStrExt as _,
    path::{Component, Path, PathBuf},
};
use syscalls::Errno;

/// The descriptor of the directory to which a path may be relative, and the path's address.
pub type PathAt = (u64, u64);

/// The entries of `/proc` that are the same in each run. The others, and `/sys`, don't exist.
const VISIBLE: [&str; 3] = ["/proc/self/exe", "/proc/self/fd", "/proc/self/maps"];

fn is_hidden(path: &Path) -> bool {
    let is_visible = |it: &&str| path.starts_with(it) || Path::new(it).starts_with(path);
    (path.starts_with("/proc") || path.starts_with("/sys")) && !VISIBLE.iter().any(is_visible)
}

impl Location {
    /// Fails as Linux does if the directory that holds the last component is missing.
    pub(super) fn require_parent(self) -> Result<Self> {
        match self.real.parent() {
            Some(parent) if !self.real.as_os_str().as_bytes().ends_with(b"/.") => {
                parent.join(".").metadata()
            }
            _ => self.real.metadata(),
        }?;
        Ok(self)
    }

    /// Returns the volume of a path that the process wants to change.
    pub(super) fn writable(&self) -> Result<VolumeId> {
        match self.volume {
            Some(_) if self.is_read_only => Err(Errno::EROFS.into()),
            Some(volume) => Ok(volume),
            None => Err(Stop::Fail(format!(
                "changes {}, but may write only to its own directory, which is $TMPDIR, and to its \
                 volumes",
                self.path.display()
            ))),
        }
    }
}

impl Context<'_> {
    /// Returns the link in `/proc` that leads to a descriptor's file.
    pub(super) fn link_of(&self, descriptor: i32) -> PathBuf {
        self.process.tracee.path(&format!("fd/{descriptor}"))
    }

    /// Returns the path under which the process knows the file of a descriptor.
    pub(super) fn path_of(&self, descriptor: i32) -> Result<PathBuf> {
        if descriptor == libc::AT_FDCWD {
            return Ok(self.process.working_directory.clone());
        }
        let real = fs::read_link(self.link_of(descriptor)).or(Err(Errno::EBADF))?;
        Ok(self.to_virtual(&real))
    }

    fn to_virtual(&self, real: &Path) -> PathBuf {
        let path = self.process.mounts.to_virtual(real);
        rebase(
            &path,
            &self.process.tracee.path(""),
            Path::new("/proc/self"),
        )
    }

    pub(super) fn resolve(&mut self, (directory, address): PathAt) -> Result<Location> {
        let path = self.load_path(address)?;
        self.resolve_path(directory as i32, &path)
    }

    pub(super) fn resolve_path(&mut self, directory: i32, given: &Path) -> Result<Location> {
        let text = given.as_os_str().as_bytes();
        let mut path = match text {
            [] => return Err(Errno::ENOENT.into()),
            [b'/', ..] => PathBuf::new(),
            _ if directory != libc::AT_FDCWD && !self.metadata_of(directory)?.is_dir() => {
                return Err(Errno::ENOTDIR.into());
            }
            _ => self.path_of(directory)?,
        };
        for component in given.components() {
            match component {
                Component::ParentDir => path = self.parent_of(path)?,
                Component::CurDir => {}
                component => path.push(component),
            }
        }
        let mut location = self.locate(path)?;
        // These endings require a directory.
        if let [.., b'/'] = text {
            location.real.push("");
        } else if let [b'.'] | [.., b'/', b'.'] = text {
            location.real.push(".");
        }
        Ok(location)
    }

    fn parent_of(&mut self, path: PathBuf) -> Result<PathBuf> {
        let Location { mut path, real, .. } = self.locate(path)?;
        if !real.metadata()?.is_dir() {
            return Err(Errno::ENOTDIR.into());
        } else if real == path && !self.process.mounts.leads_to_mount(&path) {
            // Only the machine has symbolic links.
            path = real.canonicalize()?;
        }
        path.pop();
        Ok(path)
    }

    pub(super) fn locate(&mut self, path: PathBuf) -> Result<Location> {
        let mut location = self.process.mounts.locate(path);
        let path = &location.path;
        if location.volume.is_some() || self.process.files.contains_key(path) {
        } else if is_hidden(path) {
            return Err(Errno::ENOENT.into());
        } else if path.starts_with("/proc/self") {
            location.real = rebase(path, Path::new("/proc/self"), &self.process.tracee.path(""));
        } else if self.process.mounts.leads_to_mount(path) && (path.is_symlink() || !path.is_dir())
        {
            location.real = self.machine.storage.empty_directory()?;
        }
        Ok(location)
    }

    pub(super) fn readlink(&mut self, path: PathAt, output: u64, capacity: i32) -> Result {
        let capacity = usize::try_from(capacity).ok().filter(|it| *it > 0);
        let capacity = capacity.ok_or(Errno::EINVAL)?;
        let target = fs::read_link(self.resolve(path)?.real)?;
        // A link's own text may end with a slash.
        let target = Some(self.to_virtual(&target))
            .filter(|it| *it != target)
            .unwrap_or(target);
        let bytes = target.as_os_str().as_bytes();
        self.scatter(
            &[(output, capacity as u64)],
            &bytes[..bytes.len().min(capacity)],
        )
    }

    pub(super) fn access(&mut self, path: PathAt, mode: i32, flags: i32) -> Result {
        let location = self.resolve(path)?;
        sys::access(&location.real, mode, flags)?;
        match location.is_read_only && mode & libc::W_OK != 0 {
            true => Err(Errno::EROFS.into()),
            false => Ok(0),
        }
    }

    pub(super) fn chdir(&mut self, address: u64) -> Result {
        let location = self.resolve((super::CWD, address))?;
        self.enter(location.path)
    }

    pub(super) fn enter(&mut self, path: PathBuf) -> Result {
        // Going to the parent and back checks the directory, and resolves its links.
        let parent = self.parent_of(path.clone())?;
        let location = self.locate(path)?;
        self.process.working_directory = match location.real.is_symlink() {
            true => location.real.canonicalize()?,
            false => parent.join(location.path.file_name().unwrap_or_default()),
        };
        Ok(0)
    }

    pub(super) fn getcwd(&mut self, output: u64, capacity: u64) -> Result {
        let location = self.locate(self.process.working_directory.clone())?;
        location.real.metadata()?;
        let bytes = [location.path.as_os_str().as_bytes(), b"\0"].concat();
        match bytes.len() as u64 <= capacity {
            true => self.scatter(&[(output, capacity)], &bytes),
            false => Err(Errno::ERANGE.into()),
        }
    }
}
