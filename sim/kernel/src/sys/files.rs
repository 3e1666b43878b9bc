//! The calls on real files that std lacks.

use std::{
    ffi::CString,
    fs::File,
    io::{self, Write as _},
    os::{
        fd::{AsRawFd as _, FromRawFd as _},
        unix::ffi::OsStrExt as _,
    },
    path::{Path, PathBuf},
};
use syscalls::{Errno, Sysno, syscall};

/// Returns a file that exists only in memory.
pub fn file_with(content: &[u8]) -> io::Result<File> {
    // SAFETY: The name is a C string.
    let descriptor = unsafe { syscall!(Sysno::memfd_create, c"file".as_ptr(), libc::MFD_CLOEXEC) }?;
    // SAFETY: The descriptor is new, so nothing else owns it.
    let mut file = unsafe { File::from_raw_fd(descriptor as i32) };
    file.write_all(content)?;
    io::Seek::rewind(&mut file)?;
    Ok(file)
}

/// Returns the flags with which a file is open.
pub fn status_flags(file: &File) -> Result<i32, Errno> {
    // SAFETY: The call takes no pointers.
    unsafe { syscall!(Sysno::fcntl, file.as_raw_fd(), libc::F_GETFL) }.map(|it| it as i32)
}

/// Returns a path that leads to an open file, even if that has been deleted.
pub fn link_to(file: &File) -> PathBuf {
    format!("/proc/self/fd/{}", file.as_raw_fd()).into()
}

/// Executes `renameat2(2)`.
pub fn rename(from: &Path, to: &Path, flags: u32) -> Result<(), Errno> {
    let (from, to, cwd) = (c_path(from)?, c_path(to)?, libc::AT_FDCWD);
    // SAFETY: The pointers are to C strings.
    unsafe {
        syscall!(
            Sysno::renameat2,
            cwd,
            from.as_ptr(),
            cwd,
            to.as_ptr(),
            flags
        )
    }
    .map(drop)
}

/// Executes `faccessat2(2)`.
pub fn access(path: &Path, mode: i32, flags: i32) -> Result<(), Errno> {
    let path = c_path(path)?;
    // SAFETY: The pointer is to a C string.
    unsafe {
        syscall!(
            Sysno::faccessat2,
            libc::AT_FDCWD,
            path.as_ptr(),
            mode,
            flags
        )
    }
    .map(drop)
}

fn c_path(path: &Path) -> Result<CString, Errno> {
    CString::new(path.as_os_str().as_bytes()).or(Err(Errno::EINVAL))
}
