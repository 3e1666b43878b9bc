//! Opens, creates, renames and deletes real files. A process may read those of the machine, but change
//! only those on its volumes.

use super::{Context, Result, Stop, paths::PathAt, unsimulated};
use crate::{
    Stream,
    descriptors::Object,
    storage::{BLOCK_BYTES, Location, rebase},
    sys::{self, file_with},
};
use libc::{O_ACCMODE, O_CREAT, O_EXCL, O_PATH, O_RDONLY, O_TMPFILE, O_TRUNC, O_WRONLY};
use std::{
    fs::{self, File, Permissions},
    os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _},
    path::Path,
};
use syscalls::Errno;

impl Context<'_> {
    pub(super) fn open(&mut self, (directory, address): PathAt, flags: i32, mode: u32) -> Result {
        let given = self.load_path(address)?;
        let location = self.resolve_path(directory as i32, &given)?;
        let object = match location.path.to_str().unwrap_or_default() {
            "/dev/null" => return self.give(&open_real(&location.path, flags)?, flags),
            "/dev/random" | "/dev/urandom" => Some(Object::Random),
            "/dev/stdout" | "/proc/self/fd/1" => Some(Object::Output(Stream::Stdout)),
            "/dev/stderr" | "/proc/self/fd/2" => Some(Object::Output(Stream::Stderr)),
            _ if location.path == self.machine.config.output_path => {
                self.machine.streams += 1;
                Some(Object::Output(Stream::Opened(self.machine.streams)))
            }
            _ => None,
        };
        if let Some(object) = object {
            self.open_object(object, flags)
        } else if flags & O_CREAT != 0 && is_name_with_slash(&given) {
            Err(Errno::EISDIR.into())
        } else if flags & (O_ACCMODE | O_CREAT | O_TRUNC) != 0 {
            self.open_for_writing(&location, flags, mode)
        } else if let Some(text) = self.process.files.get(&location.path) {
            self.give(&file_with(text.as_bytes())?, flags)
        } else if given == location.real {
            Err(Stop::Continue)
        } else {
            // Linux passes no descriptor with this flag to another process.
            self.give(&open_real(&location.real, flags & !O_PATH)?, flags)
        }
    }

    fn open_for_writing(&mut self, location: &Location, flags: i32, mode: u32) -> Result {
        let (volume, path) = (location.writable()?, &location.real);
        let is_anonymous = flags & O_TMPFILE == O_TMPFILE;
        let is_new = is_anonymous || flags & O_EXCL != 0 && flags & O_CREAT != 0 || !path.exists();
        let file = open_real(path, flags)?;
        if is_new {
            file.set_permissions(self.permissions(mode))?;
            let now = self.machine.time_of_day();
            (self.machine.storage.inodes).create(&file.metadata()?, volume, now);
        }
        if is_new && !is_anonymous {
            self.touch_parent(path);
        } else if flags & O_TRUNC != 0 {
            self.touch(&file.metadata()?);
        }
        self.give(&file, flags)
    }

    fn permissions(&self, mode: u32) -> Permissions {
        Permissions::from_mode(mode & 0o7777 & !self.process.umask)
    }

    pub(super) fn umask(&mut self, mask: u32) -> Result {
        Ok(std::mem::replace(&mut self.process.umask, mask & 0o777).into())
    }

    pub(super) fn mkdir(&mut self, path: PathAt, mode: u32) -> Result {
        let location = self.resolve(path)?;
        if location.real.exists() {
            return Err(Errno::EEXIST.into());
        }
        let (volume, path) = (location.writable()?, &location.real);
        let has_space = self.machine.storage.reserve(volume, 0, BLOCK_BYTES) > 0;
        if !has_space && path.parent().is_some_and(Path::is_dir) {
            return Err(Errno::ENOSPC.into());
        }
        fs::create_dir(path)?;
        fs::set_permissions(path, self.permissions(mode & 0o1777))?;
        let now = self.machine.time_of_day();
        (self.machine.storage.inodes).create(&path.metadata()?, volume, now);
        self.touch_parent(path);
        Ok(0)
    }

    pub(super) fn chmod(&mut self, path: PathAt, mode: u32) -> Result {
        let location = self.resolve(path)?;
        location.writable()?;
        fs::set_permissions(location.real, Permissions::from_mode(mode))?;
        Ok(0)
    }

    /// Lets Linux change the owner or the permissions of an open file.
    pub(super) fn change_attributes(&mut self, descriptor: i32) -> Result {
        if self.simulated(descriptor).is_some() {
            return Err(unsimulated("`fchmod` or `fchown` for a socket or a pipe"));
        }
        self.locate(self.path_of(descriptor)?)?.writable()?;
        Err(Stop::Continue)
    }

    pub(super) fn truncate(&mut self, path: PathAt, length: u64) -> Result {
        i64::try_from(length).or(Err(Errno::EINVAL))?;
        let location = self.resolve(path)?;
        location.writable()?;
        let file = open_real(&location.real, O_WRONLY)?;
        file.set_len(length)?;
        self.on_resize(&file.metadata()?);
        Ok(0)
    }

    pub(super) fn unlink(&mut self, path: PathAt, flags: i32) -> Result {
        let location = self.resolve(path)?;
        // Libraries delete files that may not exist, wherever those are.
        location.real.symlink_metadata()?;
        location.writable()?;
        match flags {
            0 => fs::remove_file(&location.real)?,
            libc::AT_REMOVEDIR if location.is_mount_point => return Err(Errno::EBUSY.into()),
            libc::AT_REMOVEDIR => fs::remove_dir(&location.real)?,
            _ => return Err(Errno::EINVAL.into()),
        }
        // A new directory with this path is not the working directory.
        if self.process.working_directory == location.path {
            self.process
                .working_directory
                .as_mut_os_string()
                .push(" (deleted)");
        }
        self.touch_parent(&location.real);
        Ok(0)
    }

    pub(super) fn rename(&mut self, from: PathAt, to: PathAt, flags: u32) -> Result {
        let (from, to) = (self.resolve(from)?.require_parent()?, self.resolve(to)?);
        if from.is_mount_point || to.is_mount_point {
            return Err(Errno::EBUSY.into());
        } else if from.writable()? != to.writable()? {
            return Err(Errno::EXDEV.into());
        }
        sys::rename(&from.real, &to.real, flags)?;
        let directory = &mut self.process.working_directory;
        *directory = rebase(directory, &from.path, &to.path);
        self.touch_parent(&from.real);
        self.touch_parent(&to.real);
        Ok(0)
    }

    pub(super) fn link(&mut self, from: PathAt, to: PathAt) -> Result {
        let from = self.resolve(from)?;
        from.real.symlink_metadata()?;
        let to = self.resolve(to)?;
        if from.volume.is_none() && from.path.starts_with("/proc/self/fd") {
            return Err(unsimulated("`linkat` for an open file"));
        } else if from.volume != Some(to.writable()?) {
            return Err(Errno::EXDEV.into());
        }
        fs::hard_link(&from.real, &to.real)?;
        self.touch_parent(&to.real);
        Ok(0)
    }

    fn touch_parent(&mut self, path: &Path) {
        if let Some(Ok(real)) = path.parent().map(Path::metadata) {
            self.touch(&real);
        }
    }
}

/// Returns whether a path is one name and a slash, which Linux refuses to create before any lookup.
fn is_name_with_slash(path: &Path) -> bool {
    let name = path
        .file_name()
        .map(|it| [it.as_encoded_bytes(), b"/"].concat());
    name.is_some_and(|it| it == path.as_os_str().as_encoded_bytes())
}

fn open_real(path: &Path, flags: i32) -> Result<File> {
    let (access, mut options) = (flags & O_ACCMODE, File::options());
    options.read(access != O_WRONLY).write(access != O_RDONLY);
    Ok(options.custom_flags(flags).mode(0o600).open(path)?)
}
