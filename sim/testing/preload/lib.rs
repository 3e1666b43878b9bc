//! Redirects libc's clocks, random numbers and system calls to the simulation.
//!
//! No program links this library. The simulation names it in `LD_PRELOAD` for the processes that it
//! starts, and even there it changes nothing until it is given hooks.

#![cfg(seeded)]
#![allow(unsafe_code, reason = "it defines functions of libc")]

mod hooks;

use hooks::Hooks;
use std::{
    ffi::{CStr, c_char, c_int, c_long, c_uint, c_void},
    mem::transmute,
    ptr,
    sync::atomic::{AtomicPtr, Ordering},
};

const RTLD_NEXT: *mut c_void = ptr::without_provenance_mut(usize::MAX);

unsafe extern "C" {
    fn dlsym(handle: *mut c_void, name: *const c_char) -> *mut c_void;
}

/// The simulation finds this variable by its name, and stores a reference to a static in it.
#[unsafe(no_mangle)]
static EVENKEEL_HOOKS: AtomicPtr<Hooks> = AtomicPtr::new(ptr::null_mut());

fn hooks() -> Option<&'static Hooks> {
    // SAFETY: The pointer is null, or points to a static.
    unsafe { EVENKEEL_HOOKS.load(Ordering::Acquire).as_ref() }
}

/// Returns libc's own function. The cache has no lock, because a lock may call `syscall`.
fn next(name: &CStr, cache: &AtomicPtr<c_void>) -> *mut c_void {
    if cache.load(Ordering::Relaxed).is_null() {
        // SAFETY: `name` is a C string.
        let address = unsafe { dlsym(RTLD_NEXT, name.as_ptr()) };
        cache.store(address, Ordering::Relaxed);
    }
    cache.load(Ordering::Relaxed)
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(buffer: *mut u8, length: usize, flags: c_uint) -> isize {
    type Function = unsafe extern "C" fn(*mut u8, usize, c_uint) -> isize;
    static NEXT: AtomicPtr<c_void> = AtomicPtr::new(ptr::null_mut());
    // SAFETY: Both callees have the contract of this function.
    unsafe {
        if hooks().is_some_and(|hooks| (hooks.getrandom)(buffer, length)) {
            return length as isize;
        }
        transmute::<*mut c_void, Function>(next(c"getrandom", &NEXT))(buffer, length, flags)
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: c_int, time: *mut c_void) -> c_int {
    type Function = unsafe extern "C" fn(c_int, *mut c_void) -> c_int;
    static NEXT: AtomicPtr<c_void> = AtomicPtr::new(ptr::null_mut());
    // SAFETY: Both callees have the contract of this function.
    unsafe {
        if hooks().is_some_and(|hooks| (hooks.clock_gettime)(clock, time)) {
            return 0;
        }
        transmute::<*mut c_void, Function>(next(c"clock_gettime", &NEXT))(clock, time)
    }
}

#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(
    number: c_long,
    a: usize,
    b: usize,
    c: usize,
    d: usize,
    e: usize,
    f: usize,
) -> c_long {
    type Function = unsafe extern "C" fn(c_long, ...) -> c_long;
    static NEXT: AtomicPtr<c_void> = AtomicPtr::new(ptr::null_mut());
    let mut result = 0;
    // SAFETY: The supported targets pass variadic integers like named ones, and libc's own `syscall`
    // also reads six of them. Both callees have the contract of this function.
    unsafe {
        if hooks().is_some_and(|hooks| (hooks.syscall)(number, &[a, b, c, d, e, f], &mut result)) {
            return result;
        }
        transmute::<*mut c_void, Function>(next(c"syscall", &NEXT))(number, a, b, c, d, e, f)
    }
}
