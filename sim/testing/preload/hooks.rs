//! The interface between the preloaded library and the simulation, which both compile this file.

use std::ffi::{c_int, c_long, c_void};

/// The simulation's versions of libc's functions. Each returns `false` to leave the call to libc.
#[repr(C)]
pub struct Hooks {
    /// Fills a buffer of this length.
    pub getrandom: unsafe extern "C" fn(*mut u8, usize) -> bool,
    /// Writes a clock's time to a `timespec`.
    pub clock_gettime: unsafe extern "C" fn(c_int, *mut c_void) -> bool,
    /// Makes the system call with this number and these arguments, and stores its result.
    pub syscall: unsafe extern "C" fn(c_long, &[usize; 6], &mut c_long) -> bool,
}
