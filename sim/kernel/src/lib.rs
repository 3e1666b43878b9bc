//! Runs unmodified Linux programs with simulated threads, clocks, random numbers, disks and TCP, so that a run
//! repeats from its seed. It serves the crate `evenkeel-testing`, and is not a stable API.
//!
//! Each program is a real process under a seccomp filter. The filter lets through the system calls for
//! memory and signal handlers, and stops a thread at every other call until the [`Kernel`] answers it. The
//! kernel answers one thread at a time, and then waits for that thread's next call, so no two threads
//! run at once. A call that the kernel does not know ends the process with [`Event::Failed`].
//!
//! The kernel hides the vDSO from a new process, which therefore reads its clocks with system calls too.
//! The library in `preload/` saves most of those calls. All other `unsafe` code is in the module `sys`.

#![cfg(supported)]

mod calls;
mod command;
mod descriptors;
mod kernel;
mod network;
mod process;
mod signals;
mod storage;
mod sys;

pub use command::{Command, Mount};
pub use kernel::{Config, Event, Kernel, Stream};
pub use network::{Network, SocketId};
pub use syscalls::Errno;

/// A virtual time since the start of the run, or a duration, in milliseconds.
pub type Millis = u64;
