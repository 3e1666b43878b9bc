//! The interface between the preloaded library and the kernel, which both compile this file.

/// The real-time signal that makes a thread print its backtrace to standard error.
pub const BACKTRACE: i32 = 61;

/// A clock that stands for the pair of `CLOCK_REALTIME` and `CLOCK_MONOTONIC`. Reading it makes the
/// kernel keep both times up to date at the given address, as two `timespec`.
pub const SUBSCRIPTION: i32 = 0x6b65_656c;

/// A clock that a thread reads when it starts to unwind from a panic. The call does not return.
pub const PANIC: i32 = SUBSCRIPTION + 1;
