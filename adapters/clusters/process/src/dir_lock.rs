//! An exclusive lock on a state directory. It admits one driver at a time, even if the directory is
//! deleted while that driver runs.

use super::state_dir::private_file_options;
use evenkeel_port::util::lock;
#[cfg(target_os = "linux")]
use rustix::process::geteuid;
use std::{
    fs::{self, File, TryLockError},
    io,
    os::unix::{fs::MetadataExt, net::UnixListener},
    path::{Path, PathBuf},
    sync::Mutex,
};

/// The lock on a state directory.
#[derive(Debug)]
pub(super) struct DirLock {
    path: PathBuf,
    held: Mutex<Option<LockGuard>>,
}

#[derive(Debug)]
struct LockGuard {
    file: File,
    /// An abstract Unix socket, which cannot be deleted like a file. A driver that recreates the
    /// directory uses it to detect that this one is still running.
    _socket: Option<UnixListener>,
}

impl DirLock {
    pub fn new(dir: &Path) -> Self {
        Self {
            path: dir.join("lock"),
            held: Mutex::default(),
        }
    }

    /// Tries to acquire the lock. Returns `false` if another running driver holds it.
    pub fn try_acquire(&self) -> io::Result<bool> {
        let mut held = lock(&self.held);
        // Bind the socket first. Even briefly holding the file lock could stop a running driver
        // from relocking a directory that it has just recreated.
        let Some(socket) = take_name(&self.path) else {
            return Ok(false);
        };
        let Some(file) = self.try_lock_file()? else {
            return Ok(false);
        };
        *held = Some(LockGuard {
            file,
            _socket: socket,
        });
        Ok(true)
    }

    /// Opens and locks the file currently at the lock path. Returns `None` if another process holds
    /// it or it was replaced concurrently.
    fn try_lock_file(&self) -> io::Result<Option<File>> {
        let file = private_file_options().append(true).open(&self.path)?;
        let is_ours = was_acquired(file.try_lock())? && self.is_current_lock_file(&file);
        Ok(is_ours.then_some(file))
    }

    fn is_current_lock_file(&self, file: &File) -> bool {
        let file_id = |file: fs::Metadata| (file.dev(), file.ino());
        let on_disk = fs::metadata(&self.path).map(file_id);
        on_disk.is_ok_and(|on_disk| file.metadata().is_ok_and(|file| file_id(file) == on_disk))
    }

    /// Returns whether the file that this driver locked is still in the directory.
    pub fn is_intact(&self) -> bool {
        let held = lock(&self.held);
        held.as_ref()
            .is_some_and(|held| self.is_current_lock_file(&held.file))
    }

    /// Locks the directory again after it was recreated. Returns `false` if another driver locked
    /// it first.
    pub fn reacquire(&self) -> io::Result<bool> {
        let mut held = lock(&self.held);
        let file = self.try_lock_file()?;
        let is_ours = file.is_some();
        if let (Some(held), Some(file)) = (held.as_mut(), file) {
            held.file = file;
        }
        Ok(is_ours)
    }

    /// Releases the lock so that another driver can acquire it.
    pub fn release(&self) {
        // Unlock explicitly, because a newly forked child may briefly share the file descriptor.
        if let Some(held) = lock(&self.held).take()
            && let Err(error) = held.file.unlock()
        {
            tracing::warn!(target: "evenkeel::process::dir_lock", %error, path = %self.path.display(), "cannot unlock the state directory");
        }
    }
}

fn was_acquired(lock: Result<(), TryLockError>) -> io::Result<bool> {
    match lock {
        Ok(()) => Ok(true),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => {
            let message = format!("cannot lock files in this directory: {error}");
            Err(io::Error::new(error.kind(), message))
        }
    }
}

/// Binds an abstract socket name derived from `path`. Returns `None` if another driver of the same
/// user has bound it, and `Some(None)` if no socket is available and only the file lock applies.
#[cfg(target_os = "linux")]
fn take_name(path: &Path) -> Option<Option<UnixListener>> {
    use std::{
        hash::{DefaultHasher, Hash, Hasher},
        os::{linux::net::SocketAddrExt, unix::net::SocketAddr},
    };
    let mut hash = DefaultHasher::new();
    path.hash(&mut hash);
    let name = format!("evenkeel-{}-{:x}", geteuid().as_raw(), hash.finish());
    let listener = SocketAddr::from_abstract_name(&name);
    match listener.and_then(|name| UnixListener::bind_addr(&name)) {
        Err(error) if error.kind() == io::ErrorKind::AddrInUse && is_bound_by_same_user(&name) => {
            None
        }
        // Any user can bind an abstract name. Continue without the socket, so that other users
        // cannot block this driver.
        listener => Some(listener.ok()),
    }
}

#[cfg(not(target_os = "linux"))]
fn take_name(_: &Path) -> Option<Option<UnixListener>> {
    Some(None)
}

/// Returns whether a process of the current user has bound the abstract socket `name`.
#[cfg(target_os = "linux")]
fn is_bound_by_same_user(name: &str) -> bool {
    use super::procfs;
    use evenkeel_port::util::proc_stat::read_lossy;
    // `/proc/net` does not exist under `ProcSubset=pid`.
    let sockets = read_lossy("/proc/self/net/unix").unwrap_or_default();
    let mut sockets = sockets.lines().map(|line| line.split_whitespace().skip(6));
    let found = sockets.find_map(|mut socket| {
        let inode = socket.next()?;
        (socket.next()?.strip_prefix('@')? == name).then(|| format!("socket:[{inode}]"))
    });
    let Some(socket) = found else { return false };
    let holds_socket = |pid: u32| {
        let is_same_user = fs::metadata(format!("/proc/{pid}")).ok()?.uid() == geteuid().as_raw();
        let mut files = fs::read_dir(format!("/proc/{pid}/fd")).ok()?.flatten();
        let mut is_socket = |file: fs::DirEntry| {
            fs::read_link(file.path()).is_ok_and(|target| target.as_os_str() == &*socket)
        };
        (is_same_user && files.any(&mut is_socket)).then_some(())
    };
    procfs::processes().any(|pid| holds_socket(pid).is_some())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_lock_support_is_an_error_not_contention() {
        assert!(was_acquired(Ok(())).expect("a free lock is not an error"));
        assert!(!was_acquired(Err(TryLockError::WouldBlock)).expect("contention is not an error"));
        // NFS returns this error when its lock daemon is not running.
        let no_locks = io::Error::from_raw_os_error(rustix::io::Errno::NOLCK.raw_os_error());
        let error = was_acquired(Err(TryLockError::Error(no_locks))).expect_err("no locks");
        assert!(error.to_string().contains("cannot lock files"), "{error}");
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn deleting_the_lock_file_does_not_admit_a_second_driver() {
        let dir = tempfile::tempdir().expect("temp directory is created");
        let (first, second) = (DirLock::new(dir.path()), DirLock::new(dir.path()));
        assert!(first.try_acquire().expect("locking works"));
        fs::remove_file(dir.path().join("lock")).expect("lock file is removed");
        assert!(!first.is_intact());
        assert!(!second.try_acquire().expect("locking works"));
        assert!(
            !dir.path().join("lock").exists(),
            "the second driver must not recreate the lock file"
        );
        assert!(first.reacquire().expect("locking works") && first.is_intact());
        first.release();
        // A child that another test has just forked shares the socket until it executes.
        let is_acquired = (0..500).any(|_| {
            std::thread::sleep(std::time::Duration::from_millis(10));
            second.try_acquire().expect("locking works")
        });
        assert!(is_acquired);
    }
}
