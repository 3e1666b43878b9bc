//! Starts, parks and ends threads.

use super::{Context, ERESTARTSYS, Result, Stop, unsimulated};
use crate::process::{PID, Wait};
use std::time::Duration;
use syscalls::Errno;

impl Context<'_> {
    pub(super) fn clone(&mut self, flags: i32) -> Result {
        // A program that has no loader makes no call that marks its start.
        self.process.is_loaded = true;
        match flags & libc::CLONE_THREAD {
            0 => Err(unsimulated("`clone` for a new process")),
            _ => Err(Stop::Continue),
        }
    }

    pub(super) fn futex(&mut self, word: u64, operation: i32, value: u32, timeout: u64) -> Result {
        let start = match operation & libc::FUTEX_CMD_MASK {
            libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
                return Ok(self.process.wake_futex(word, value as usize, self.machine) as u64);
            }
            libc::FUTEX_WAIT => Duration::ZERO,
            libc::FUTEX_WAIT_BITSET => match operation & libc::FUTEX_CLOCK_REALTIME {
                0 => self.machine.clock(libc::CLOCK_MONOTONIC),
                _ => self.machine.time_of_day(),
            },
            other => return Err(unsimulated(&format!("`futex` with operation {other}"))),
        };
        if u32::from_ne_bytes(self.load(word)?) != value {
            return Err(Errno::EAGAIN.into());
        }
        let timeout = self.timeout_since(timeout, start)?;
        let interrupted = timeout.map_or(ERESTARTSYS, |_| Errno::EINTR);
        self.wait(Wait::Futex(word), timeout, interrupted)?;
        Err(Errno::ETIMEDOUT.into())
    }

    /// libc makes this call once, after it has loaded the program's libraries.
    pub(super) fn set_tid_address(&mut self) -> Result {
        self.process.is_loaded = true;
        Ok(self.thread().id.into())
    }

    pub(super) fn exit_thread(&mut self, code: i32) -> Result {
        match (self.thread().id, self.process.threads.len()) {
            (_, 1) => Err(Stop::Exit(code & 0xff)),
            (PID, _) => Err(unsimulated("`exit` on the main thread")),
            _ => Err(Stop::Continue),
        }
    }

    pub(super) fn give_up_turn(&mut self) -> Result {
        self.process.current = None;
        Ok(0)
    }
}
