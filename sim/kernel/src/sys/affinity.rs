//! Keeps a run on one CPU. Its threads take turns, so a second CPU would only add wake-ups and cache
//! misses.

use std::mem;
use syscalls::{Sysno, syscall};

/// Binds the current thread, and the processes that it starts, to its current CPU until it is dropped.
pub struct OneCpu {
    thread: libc::pid_t,
    previous: libc::cpu_set_t,
}

impl OneCpu {
    /// Returns `None` if Linux refuses, which only makes the run slower.
    pub fn bind() -> Option<Self> {
        // SAFETY: A set consists of integers.
        let [mut previous, mut one]: [libc::cpu_set_t; 2] = unsafe { mem::zeroed() };
        // SAFETY: The only pointer is to a set of the given size.
        let (thread, cpu) = unsafe {
            let size = size_of_val(&previous);
            syscall!(Sysno::sched_getaffinity, 0, size, &raw mut previous).ok()?;
            (libc::gettid(), usize::try_from(libc::sched_getcpu()).ok()?)
        };
        // SAFETY: Linux has accepted the size of a set, so each of its CPUs fits into one.
        unsafe { libc::CPU_SET(cpu, &mut one) };
        set_affinity(thread, &one).then(|| Self { thread, previous })
    }
}

impl Drop for OneCpu {
    fn drop(&mut self) {
        set_affinity(self.thread, &self.previous);
    }
}

fn set_affinity(thread: libc::pid_t, cpus: &libc::cpu_set_t) -> bool {
    // SAFETY: The pointer is to a set of the given size.
    unsafe { libc::sched_setaffinity(thread, size_of_val(cpus), cpus) == 0 }
}
