//! Real files. A process may read those of the machine, but change only its own.

use super::{CWD, Context, Result, Stop};
use crate::{Stream, descriptors::Object, directory::ROOT};
use std::{
    fs,
    os::unix::ffi::OsStrExt as _,
    path::{Path, PathBuf},
};
use syscalls::Errno;

/// The entries of `/proc` that are the same in each run. The others, and `/sys`, don't exist.
const VISIBLE: [&str; 3] = ["/proc/self/exe", "/proc/self/fd", "/proc/self/maps"];

fn is_hidden(path: &Path) -> bool {
    (path.starts_with("/proc") || path.starts_with("/sys"))
        && !VISIBLE.iter().any(|it| path.starts_with(it))
}

impl Context<'_> {
    /// Returns the real path that a descriptor refers to.
    fn path_of(&self, descriptor: u64) -> Result<PathBuf> {
        let entry = match descriptor as i32 {
            libc::AT_FDCWD => "cwd".to_owned(),
            number => format!("fd/{number}"),
        };
        Ok(fs::read_link(self.process.tracee.path(&entry)).map_err(|_| Errno::EBADF)?)
    }

    /// Returns the real path for the one at `address`, which may be relative to `directory`.
    fn resolve(&self, directory: u64, address: u64) -> Result<PathBuf> {
        let mut path = self.load_path(address)?;
        if path.is_relative() {
            path = self.path_of(directory)?.join(path);
        }
        Ok(self.process.directory.to_real(&path))
    }

    pub(super) fn open(&mut self, directory: u64, address: u64, flags: i32) -> Result {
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
        } else if flags & (libc::O_WRONLY | libc::O_RDWR | libc::O_CREAT | libc::O_TRUNC) != 0 {
            return self.change(&[(directory, address)]);
        }
        let call = self.thread().call;
        let text = self.process.files.get(&path).ok_or(Stop::Continue)?;
        Ok(self.process.tracee.add_file(&call, text.as_bytes())?)
    }

    pub(super) fn mkdir(&mut self, directory: u64, address: u64) -> Result {
        match self.resolve(directory, address)?.exists() {
            true => Err(Errno::EEXIST.into()),
            false => self.change(&[(directory, address)]),
        }
    }

    /// Lets a call change the files at these paths, each with the directory that it is relative to.
    pub(super) fn change(&mut self, paths: &[(u64, u64)]) -> Result {
        let (now, is_move) = (self.machine.time_of_day(), paths.len() > 1);
        if is_move {
            self.process.directory.set_times();
        }
        for &(directory, address) in paths {
            let path = self.resolve(directory, address)?;
            let own = &mut self.process.directory;
            if !own.contains(&path) {
                return Err(Stop::Unsimulated(format!(
                    "changes {}, but may write only to its working directory, which is also $TMPDIR",
                    path.display()
                )));
            }
            own.touch(path.parent().unwrap_or(&path), now);
            if !is_move {
                own.touch(&path, now);
            }
        }
        Err(Stop::Continue)
    }

    pub(super) fn write_file(&mut self, descriptor: i32) -> Result {
        let path = self.path_of(descriptor as u64)?;
        (self.process.directory).touch(&path, self.machine.time_of_day());
        Err(Stop::Continue)
    }

    pub(super) fn read_file(&mut self, descriptor: i32, length: u64) -> Result {
        if self.process.speed.is_some() && self.process.is_loaded {
            // Only the process sees the result of the read.
            let entry = |name: &str| self.process.tracee.path(&format!("{name}/{descriptor}"));
            let size = fs::metadata(entry("fd")).map_or(0, |it| it.len());
            let info = fs::read_to_string(entry("fdinfo")).unwrap_or_default();
            let position = info
                .split_whitespace()
                .nth(1)
                .and_then(|it| it.parse().ok());
            self.spend_time_on(length.min(size.saturating_sub(position.unwrap_or(0))));
        }
        Err(Stop::Continue)
    }

    pub(super) fn stat(&mut self) -> Result {
        self.process.directory.set_times();
        Err(Stop::Continue)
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
