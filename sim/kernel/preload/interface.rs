//! The interface between the preloaded library and the kernel, which both compile this file.

use std::sync::atomic::AtomicU64;

/// The real-time signal that makes a thread print its backtrace to standard error.
pub const BACKTRACE: i32 = 61;

/// The seconds and nanoseconds of `CLOCK_REALTIME` and `CLOCK_MONOTONIC`. The kernel writes them while
/// no thread runs.
pub type Clocks = [[AtomicU64; 2]; 2];

/// A clock whose call returns the descriptor of a file that holds the [`Clocks`].
pub const CLOCK_FILE: i32 = 0x6b65_656c;

/// A clock that a thread reads when it starts to unwind from a panic. The call does not return.
pub const PANIC: i32 = CLOCK_FILE + 1;
