//! Controls a real process: receives its system calls, answers them, and accesses its memory.

#![allow(unsafe_code, reason = "std has no seccomp, ptrace or pidfd")]

mod affinity;
mod alarm;
mod clocks;
mod files;
mod filter;
#[path = "../../preload/interface.rs"]
mod interface;
mod memory;
mod spawn;

pub use affinity::OneCpu;
pub use alarm::Alarm;
pub use clocks::SharedClocks;
pub use files::{access, file_with, link_to, rename, status_flags};
pub use interface::{BACKTRACE, CLOCK_FILE, PANIC};

use memory::Memory;
use std::{
    fs::{self, File},
    mem,
    os::fd::{AsRawFd as _, FromRawFd as _, OwnedFd},
    path::PathBuf,
    thread,
    time::Duration,
};
use syscalls::{Errno, Sysno, syscall};

/// The unit of the CPU times in `/proc`.
const CLOCK_TICK: Duration = Duration::from_millis(10);

/// A process whose threads stop at their system calls. Dropping it kills the process.
pub struct Tracee {
    pid: i32,
    /// Becomes readable when the process has ended.
    pidfd: OwnedFd,
    listener: OwnedFd,
    pub memory: Memory,
    /// The auxiliary vector, as the process has received it.
    pub auxv: Vec<u8>,
    is_reaped: bool,
}

/// A system call at which a thread has stopped.
#[derive(Clone, Copy)]
pub struct Call {
    id: u64,
    /// The thread's real id.
    pub tid: u32,
    pub number: i32,
    pub args: [u64; 6],
}

#[derive(Clone, Copy)]
pub enum Reply {
    Return(Result<u64, Errno>),
    /// Linux executes the call.
    Continue,
}

/// The reason why no call has arrived.
pub enum Silence {
    /// The process has ended with this code, which is 128 plus the number of a fatal signal.
    Exited(i32),
    Spins,
    /// The thread waits in a call that Linux executes.
    Blocks,
}

impl Tracee {
    /// Waits for the next call of any thread. `tid` is the thread that is running. The current thread
    /// needs an [`Alarm`], without which the wait may never end.
    pub fn receive(&mut self, tid: u32, limit: Duration) -> Result<Call, Silence> {
        // The limits count CPU time and sleep, so that a busy machine exceeds neither.
        let (mut first_cpu_time, mut asleep) = (None, Duration::ZERO);
        loop {
            match self.take_call() {
                Ok(call) => return Ok(call),
                // Before Linux 6.11, the end of the process does not interrupt the wait.
                Err(_) if self.has_ended() => return Err(Silence::Exited(self.reap())),
                Err(Errno::EINTR) => {}
                // A signal has withdrawn the call.
                Err(_) => continue,
            }
            let (state, cpu_time) = self.activity(tid).unwrap_or_default();
            asleep += alarm::INTERVAL * u32::from(state == 'S');
            if cpu_time.saturating_sub(*first_cpu_time.get_or_insert(cpu_time)) >= limit {
                return Err(Silence::Spins);
            } else if asleep >= limit {
                return Err(Silence::Blocks);
            }
        }
    }

    fn has_ended(&self) -> bool {
        let mut entries = [&self.listener, &self.pidfd].map(|it| libc::pollfd {
            fd: it.as_raw_fd(),
            events: libc::POLLIN,
            revents: 0,
        });
        // SAFETY: The pointer is to two entries.
        unsafe { libc::poll(entries.as_mut_ptr(), 2, 0) };
        // The listener hangs up when the process ends, and may do so first.
        let [listener, pidfd] = entries.map(|it| it.revents);
        pidfd != 0 || listener & libc::POLLHUP != 0
    }

    fn take_call(&self) -> Result<Call, Errno> {
        // SAFETY: The structure consists of integers.
        let mut call: libc::seccomp_notif = unsafe { mem::zeroed() };
        let (listener, request) = (self.listener.as_raw_fd(), libc::SECCOMP_IOCTL_NOTIF_RECV);
        // SAFETY: The request takes this structure.
        unsafe { syscall!(Sysno::ioctl, listener, request, &raw mut call) }?;
        Ok(Call {
            id: call.id,
            tid: call.pid,
            number: call.data.nr,
            args: call.data.args,
        })
    }

    /// Lets a thread run. If its process has ended, the next [`receive`](Self::receive) says so.
    pub fn reply(&self, call: &Call, reply: Reply) {
        let (val, error, flags) = match reply {
            Reply::Return(Ok(value)) => (value as i64, 0, 0),
            Reply::Return(Err(error)) => (0, -error.into_raw(), 0),
            Reply::Continue => (0, 0, libc::SECCOMP_USER_NOTIF_FLAG_CONTINUE as u32),
        };
        let mut response = libc::seccomp_notif_resp {
            id: call.id,
            val,
            error,
            flags,
        };
        // SAFETY: The request takes this structure.
        _ = unsafe { self.request(libc::SECCOMP_IOCTL_NOTIF_SEND, &raw mut response) };
    }

    /// Returns the open file of one of the process's descriptors.
    pub fn copy_file(&self, descriptor: i32) -> Result<File, Errno> {
        // SAFETY: The call takes no pointers.
        let copy = unsafe { syscall!(Sysno::pidfd_getfd, self.pidfd.as_raw_fd(), descriptor, 0) }?;
        // SAFETY: The descriptor is new, so nothing else owns it.
        Ok(unsafe { File::from_raw_fd(copy as i32) })
    }

    /// Gives an open file to the process that has stopped at `call`, and returns its descriptor there,
    /// which is `number` or else the lowest free one. Of the `flags`, only `O_CLOEXEC` counts.
    pub fn add_file(
        &self,
        call: &Call,
        file: &File,
        number: Option<i32>,
        flags: i32,
    ) -> Result<u64, Errno> {
        let mut request = libc::seccomp_notif_addfd {
            id: call.id,
            flags: number.map_or(0, |_| libc::SECCOMP_ADDFD_FLAG_SETFD as u32),
            srcfd: file.as_raw_fd() as u32,
            newfd: number.unwrap_or(0) as u32,
            newfd_flags: (flags & libc::O_CLOEXEC) as u32,
        };
        // SAFETY: The request takes this structure.
        unsafe { self.request(libc::SECCOMP_IOCTL_NOTIF_ADDFD, &raw mut request) }
    }

    /// # Safety
    /// `argument` must be what the listener expects for `request`.
    unsafe fn request<T>(&self, request: libc::Ioctl, argument: *mut T) -> Result<u64, Errno> {
        loop {
            // SAFETY: The caller guarantees it.
            match unsafe { syscall!(Sysno::ioctl, self.listener.as_raw_fd(), request, argument) } {
                Err(Errno::EINTR) => {}
                result => return result.map(|it| it as u64),
            }
        }
    }

    /// Sends a signal, which a stopped thread handles after its reply.
    pub fn signal(&self, tid: u32, signal: i32) {
        // SAFETY: The call takes no pointers. The id is this process's until it is reaped.
        _ = unsafe { syscall!(Sysno::tgkill, self.pid, tid, signal) };
    }

    /// Sends a signal that all threads block.
    pub fn signal_process(&self, signal: i32) {
        // SAFETY: The call takes no pointers. The id is this process's until it is reaped.
        _ = unsafe { syscall!(Sysno::kill, self.pid, signal) };
    }

    /// Waits until a stopped thread that a signal has woken sleeps again. Before commit cce436aafc2a,
    /// Linux would repeat the thread's call if the reply came earlier.
    pub fn wait_until_asleep(&self, tid: u32) {
        while self.activity(tid).is_some_and(|(state, _)| state == 'R') {
            thread::yield_now();
        }
    }

    /// Returns one of a thread's sets of signals, such as `SigBlk`.
    pub fn signals(&self, tid: u32, set: &str) -> u64 {
        let status = fs::read_to_string(self.path(&format!("task/{tid}/status")));
        let status = status.unwrap_or_default();
        let mask = status.lines().find_map(|line| line.strip_prefix(set));
        let mask = mask.and_then(|it| u64::from_str_radix(it[1..].trim(), 16).ok());
        mask.unwrap_or(0)
    }

    /// Waits until Linux has cleared the word at `address`, as it does when a thread has exited.
    pub fn wait_until_cleared(&self, address: u64) {
        let mut word = [0; 4];
        while self.memory.read(address, &mut word).is_ok() && word != [0; 4] {
            thread::yield_now();
        }
    }

    pub fn main_thread(&self) -> u32 {
        self.pid as u32
    }

    /// Returns the path of an entry of the process in `/proc`.
    pub fn path(&self, entry: &str) -> PathBuf {
        format!("/proc/{}/{entry}", self.pid).into()
    }

    /// Returns the letter of a thread's state, and its CPU time.
    fn activity(&self, tid: u32) -> Option<(char, Duration)> {
        let stat = fs::read_to_string(self.path(&format!("task/{tid}/stat"))).ok()?;
        let fields = Vec::from_iter(stat.rsplit_once(") ")?.1.split(' '));
        let ticks = |index: usize| fields.get(index)?.parse::<u32>().ok();
        Some((
            fields[0].chars().next()?,
            CLOCK_TICK * (ticks(11)? + ticks(12)?),
        ))
    }

    fn reap(&mut self) -> i32 {
        self.is_reaped = true;
        let status = wait(self.pid);
        match libc::WIFEXITED(status) {
            true => libc::WEXITSTATUS(status),
            false => 128 + libc::WTERMSIG(status),
        }
    }
}

impl Drop for Tracee {
    fn drop(&mut self) {
        if !self.is_reaped {
            kill(self.pid);
        }
    }
}

/// Kills and reaps a child.
fn kill(pid: i32) {
    // SAFETY: The call takes no pointers.
    unsafe { libc::kill(pid, libc::SIGKILL) };
    wait(pid);
}

/// Returns the next status of a child.
fn wait(pid: i32) -> i32 {
    let mut status = 0;
    // SAFETY: `status` is valid for writing.
    while unsafe { syscall!(Sysno::wait4, pid, &raw mut status, 0, 0) } == Err(Errno::EINTR) {}
    status
}

/// Returns a signal's bit in a set.
pub fn signal_bit(signal: i32) -> u64 {
    1 << (signal - 1)
}
