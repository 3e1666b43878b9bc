//! Real files. A process may read those of the machine, but change only its own.

use super::{CWD, Context, Result, Stop};
use crate::{Stream, descriptors::Object, directory::ROOT, sys::file_with};
use libc::{O_ACCMODE, O_CREAT, O_RDONLY, O_TMPFILE, O_TRUNC, O_WRONLY};
use std::{
    fs::{self, DirBuilder, File},
    os::unix::{
        ffi::OsStrExt as _,
        fs::{DirBuilderExt as _, OpenOptionsExt as _},
    },
    path::{Path, PathBuf},
};
use syscalls::Errno;

/// The entries of `/proc` that are the same in each run. The others, and `/sys`, don't exist.
const VISIBLE: [&str; 3] = ["/proc/self/exe", "/proc/self/fd", "/proc/self/maps"];

/// The directories of the system's own files, such as certificates. Reading those takes no time.
const SYSTEM: [&str; 3] = ["/etc", "/usr/lib", "/usr/share"];

fn is_hidden(path: &Path) -> bool {
    (path.starts_with("/proc") || path.starts_with("/sys"))
        && !VISIBLE.iter().any(|it| path.starts_with(it))
}

impl Context<'_> {
    /// Returns the link in `/proc` that leads to a descriptor's file.
    pub(super) fn link_of(&self, descriptor: u64) -> PathBuf {
        match descriptor as i32 {
            libc::AT_FDCWD => self.process.tracee.path("cwd"),
            number => self.process.tracee.path(&format!("fd/{number}")),
        }
    }

    /// Returns the real path that a descriptor refers to.
    pub(super) fn path_of(&self, descriptor: u64) -> Result<PathBuf> {
        Ok(fs::read_link(self.link_of(descriptor)).map_err(|_| Errno::EBADF)?)
    }

    /// Returns the real path for the one at `address`, which may be relative to `directory`.
    pub(super) fn resolve(&self, directory: u64, address: u64) -> Result<PathBuf> {
        let mut path = self.load_path(address)?;
        if path.is_relative() {
            path = self.path_of(directory)?.join(path);
        }
        Ok(self.process.directory.to_real(&path))
    }

    pub(super) fn open(&mut self, directory: u64, address: u64, flags: i32, mode: u32) -> Result {
        let path = self.resolve(directory, address)?;
        let object = match path.to_str().unwrap_or_default() {
            "/dev/null" => return Err(Stop::Continue),
            "/dev/random" | "/dev/urandom" => Some(Object::Random),
            "/dev/stdout" => Some(Object::Output(Stream::Stdout)),
            "/dev/stderr" => Some(Object::Output(Stream::Stderr)),
            _ if path == self.machine.config.output_path => {
                self.machine.streams += 1;
                Some(Object::Output(Stream::Opened(self.machine.streams)))
            }
            _ => None,
        };
        if let Some(object) = object {
            return Ok(self.process.descriptors.open(object, false) as u64);
        } else if is_hidden(&path) && !self.process.files.contains_key(&path) {
            return Err(Errno::ENOENT.into());
        } else if flags & (O_ACCMODE | O_CREAT | O_TRUNC) != 0 {
            return self.open_for_writing(&path, flags, mode);
        }
        let text = self.process.files.get(&path).ok_or(Stop::Continue)?;
        let file = file_with(text.as_bytes())?;
        self.give(&file)
    }

    /// The kernel creates a new file itself, so that it knows the file's inode from the start.
    fn open_for_writing(&mut self, path: &Path, flags: i32, mode: u32) -> Result {
        self.require_own(path)?;
        let is_anonymous = flags & O_TMPFILE == O_TMPFILE;
        if !is_anonymous && path.exists() {
            if flags & O_TRUNC != 0 {
                self.touch(path);
            }
            return Err(Stop::Continue);
        }
        let access = flags & O_ACCMODE;
        let mut options = File::options();
        options.read(access != O_WRONLY).write(access != O_RDONLY);
        let file = options.custom_flags(flags).mode(mode).open(path)?;
        let now = self.machine.time_of_day();
        self.machine.inodes.create(&file.metadata()?, now);
        if !is_anonymous {
            self.touch_parent(path);
        }
        self.give(&file)
    }

    /// Returns a new descriptor of the process for a real file.
    pub(super) fn give(&self, file: &File) -> Result {
        let call = &self.process.threads[self.index].call;
        Ok(self.process.tracee.add_file(call, file)?)
    }

    pub(super) fn mkdir(&mut self, directory: u64, address: u64, mode: u32) -> Result {
        let path = self.resolve(directory, address)?;
        if path.exists() {
            return Err(Errno::EEXIST.into());
        }
        self.require_own(&path)?;
        DirBuilder::new().mode(mode).create(&path)?;
        let now = self.machine.time_of_day();
        self.machine.inodes.create(&path.metadata()?, now);
        self.touch_parent(&path);
        Ok(0)
    }

    pub(super) fn chmod(&self, directory: u64, address: u64) -> Result {
        self.require_own(&self.resolve(directory, address)?)?;
        Err(Stop::Continue)
    }

    pub(super) fn truncate(&mut self, address: u64) -> Result {
        let path = self.resolve(CWD, address)?;
        self.require_own(&path)?;
        self.touch(&path);
        Err(Stop::Continue)
    }

    /// Lets a call add or remove these paths, each with the directory that it is relative to.
    pub(super) fn change_entries(&mut self, paths: &[(u64, u64)]) -> Result {
        for &(directory, address) in paths {
            let path = self.resolve(directory, address)?;
            self.require_own(&path)?;
            self.touch_parent(&path);
        }
        Err(Stop::Continue)
    }

    pub(super) fn require_own(&self, path: &Path) -> Result<()> {
        match self.process.directory.contains(path) {
            true => Ok(()),
            false => Err(Stop::Fail(format!(
                "changes {}, but may write only to its working directory, which is also $TMPDIR",
                path.display()
            ))),
        }
    }

    /// Sets the modification time of a file, if it exists.
    fn touch(&mut self, path: &Path) {
        if let Ok(real) = path.metadata() {
            self.machine.inodes.get(&real).modified = self.machine.time_of_day();
        }
    }

    fn touch_parent(&mut self, path: &Path) {
        self.touch(path.parent().unwrap_or(path));
    }

    pub(super) fn write_file(&mut self, descriptor: i32) -> Result {
        self.touch(&self.link_of(descriptor as u64));
        Err(Stop::Continue)
    }

    /// Without an `offset`, the call reads at the descriptor's position.
    pub(super) fn read_file(
        &mut self,
        descriptor: i32,
        length: u64,
        offset: Option<u64>,
    ) -> Result {
        if self.process.speed.is_none() || !self.process.is_loaded {
            return Err(Stop::Continue);
        }
        let path = self.path_of(descriptor as u64)?;
        if !SYSTEM.iter().any(|it| path.starts_with(it)) {
            // Only the process sees the result of the read.
            let size = self.metadata_of(descriptor as u64)?.len();
            let offset = offset.or_else(|| self.position(descriptor));
            self.spend_time_on(length.min(size.saturating_sub(offset.unwrap_or(0))));
        }
        Err(Stop::Continue)
    }

    fn position(&self, descriptor: i32) -> Option<u64> {
        let info = self.process.tracee.path(&format!("fdinfo/{descriptor}"));
        let info = fs::read_to_string(info).ok()?;
        info.split_whitespace().nth(1)?.parse().ok()
    }

    pub(super) fn readlink(&self, directory: u64, address: u64) -> Result {
        // If its links were visible, a canonical path would name the real directory.
        if Path::new(ROOT).starts_with(self.load_path(address)?) {
            return Err(Errno::EINVAL.into());
        }
        match is_hidden(&self.resolve(directory, address)?) {
            true => Err(Errno::ENOENT.into()),
            false => Err(Stop::Continue),
        }
    }

    pub(super) fn getcwd(&self, output: u64, capacity: u64) -> Result {
        let path = self.process.directory.to_virtual(&self.path_of(CWD)?);
        let bytes = [path.as_os_str().as_bytes(), b"\0"].concat();
        match bytes.len() as u64 <= capacity {
            true => self.scatter(&[(output, capacity)], &bytes),
            false => Err(Errno::ERANGE.into()),
        }
    }
}
