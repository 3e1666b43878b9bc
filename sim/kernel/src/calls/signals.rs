//! Sends signals, and waits for them.

use super::{Context, Result, Stop, unsimulated};
use crate::{
    process::{PID, Wait},
    sys::signal_bit,
};
use syscalls::Errno;

impl Context<'_> {
    /// A process sees no other one.
    pub(super) fn kill(&mut self, pid: i32, thread: Option<u32>, signal: i32) -> Result {
        // A thread may have read the real id of a new one, before the kernel has replaced that.
        let threads = &self.process.threads;
        let find = |id| {
            let index = threads.iter().position(|it| it.id == id);
            index.or_else(|| threads.iter().position(|it| it.call.tid == id))
        };
        let index = thread.map(|id| find(id).ok_or(Errno::ESRCH)).transpose()?;
        if pid != 0 && pid != PID as i32 {
            return Err(Errno::ESRCH.into());
        } else if !(0..=libc::SIGRTMAX()).contains(&signal) {
            return Err(Errno::EINVAL.into());
        } else if signal != 0 {
            self.process.signal(index, signal);
        }
        Ok(0)
    }

    fn signal_set(&self, name: &str) -> u64 {
        let tid = self.process.threads[self.index].call.tid;
        self.process.tracee.signals(tid, name)
    }

    /// Returns the blocked signals that wait for the thread.
    fn pending(&self) -> u64 {
        self.signal_set("SigPnd") | self.signal_set("ShdPnd")
    }

    pub(super) fn sigtimedwait(&mut self, set: u64, timeout: u64) -> Result {
        let ([set], timeout) = (self.load_words(set)?, self.timeout(timeout)?);
        if self.pending() & set != 0 {
            return Err(Stop::Continue);
        }
        self.wait(Wait::Io, timeout, Errno::EINTR)?;
        Err(Errno::EAGAIN.into())
    }

    pub(super) fn sigsuspend(&mut self, mask: u64) -> Result {
        let [mask] = self.load_words(mask)?;
        match self.pending() & !mask & self.signal_set("SigCgt") {
            0 => self.wait(Wait::Io, None, Errno::EINTR),
            _ => Err(Stop::Continue),
        }
    }

    /// Fails the run if a call would wait with another signal mask than the thread has.
    pub(super) fn require_same_mask(&self, call: &str, address: u64) -> Result<()> {
        let unblockable = signal_bit(libc::SIGKILL) | signal_bit(libc::SIGSTOP);
        match address == 0
            || self.load_words::<1>(address)?[0] & !unblockable == self.signal_set("SigBlk")
        {
            true => Ok(()),
            false => Err(unsimulated(&format!("`{call}` with another signal mask"))),
        }
    }
}
