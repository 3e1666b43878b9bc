//! Reads the virtual clocks without a system call, and reports panics and backtraces to the kernel.
//!
//! No program links this library. The kernel names it in `LD_PRELOAD` for the processes that it starts.
//! A program that ignores it, such as a static one, is slower, has no backtraces, and reveals a
//! panic only through its output.

#![cfg(supported)]
#![allow(
    unsafe_code,
    reason = "it defines functions of libc and of the unwinder, and handles a signal"
)]

mod interface;

use interface::Clocks;
use std::{
    arch::naked_asm,
    backtrace::Backtrace,
    ffi::{c_char, c_int, c_long, c_void},
    io::{self, Write as _},
    sync::{
        OnceLock,
        atomic::{AtomicU32, Ordering::Relaxed},
    },
};

const SYS_CLOSE: c_long = 3;
const SYS_CLOCK_GETTIME: c_long = 228;
const PROT_READ: c_int = 1;
const MAP_SHARED: c_int = 1;
const MAP_FAILED: isize = -1;
const CLOCK_MONOTONIC: c_int = 1;
const CLOCK_BOOTTIME: c_int = 7;
const RTLD_NEXT: isize = -1;
/// The first field of the exception with which a panic unwinds.
const RUST_EXCEPTION: &[u8; 8] = b"MOZ\0RUST";
/// One in this many reads of a clock is a system call, so that a loop on the clock gives up its turn.
const CALL_INTERVAL: u32 = 256;

/// The mapping of the kernel's clocks.
static CLOCKS: OnceLock<&Clocks> = OnceLock::new();

unsafe extern "C" {
    fn dlsym(handle: isize, name: *const c_char) -> *const c_void;
    fn mmap(at: usize, size: usize, access: c_int, flags: c_int, fd: c_int, offset: i64) -> isize;
    fn signal(number: c_int, handler: extern "C" fn(c_int)) -> usize;
    fn syscall(number: c_long, ...) -> c_long;
    safe fn _exit(code: c_int) -> !;
}

/// The loader calls this function before the program's `main`.
#[used]
#[unsafe(link_section = ".init_array")]
static INSTALL: extern "C" fn() = install;

extern "C" fn install() {
    // SAFETY: The kernel writes no result for this clock.
    let file = unsafe { syscall(SYS_CLOCK_GETTIME, interface::CLOCK_FILE, 0_usize) };
    let size = size_of::<Clocks>();
    // SAFETY: The mapping is new, so it replaces nothing.
    let address = unsafe { mmap(0, size, PROT_READ, MAP_SHARED, file as c_int, 0) };
    // SAFETY: The call takes no pointers.
    unsafe { syscall(SYS_CLOSE, file) };
    if address != MAP_FAILED {
        // SAFETY: The mapping is aligned, and is never removed. A relaxed load needs no write access.
        _ = CLOCKS.set(unsafe { &*(address as *const Clocks) });
    }
    // SAFETY: The handler allocates, which may deadlock or crash a thread that it interrupts in the
    // allocator. The kernel sends the signal only to a process that has failed, and then kills it.
    unsafe { signal(interface::BACKTRACE, print_backtrace) };
}

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(id: c_int, output: *mut [u64; 2]) -> c_int {
    static READS: AtomicU32 = AtomicU32::new(0);
    // A simulated machine is never suspended.
    let index = match id {
        CLOCK_BOOTTIME => CLOCK_MONOTONIC,
        _ => id,
    };
    // Another library may read a clock before `install` has run.
    let clock = CLOCKS.get().and_then(|it| it.get(index as usize));
    match clock.filter(|_| !READS.fetch_add(1, Relaxed).is_multiple_of(CALL_INTERVAL)) {
        Some(clock) => {
            let time = clock.each_ref().map(|it| it.load(Relaxed));
            // SAFETY: The caller passes a pointer to a `timespec`.
            unsafe { output.write(time) };
            0
        }
        // SAFETY: The call has the contract of this function.
        None => unsafe { syscall(SYS_CLOCK_GETTIME, id, output) as c_int },
    }
}

/// Every panic that unwinds calls this function, whatever its hook has printed. The jump leaves no frame
/// of this library for another language's exception to unwind through.
#[unsafe(naked)]
#[unsafe(no_mangle)]
unsafe extern "C" fn _Unwind_RaiseException() {
    naked_asm!(
        ".cfi_startproc",
        "push rdi",
        ".cfi_adjust_cfa_offset 8",
        "call {}",
        "pop rdi",
        ".cfi_adjust_cfa_offset -8",
        "jmp rax",
        ".cfi_endproc",
        sym report_panic,
    )
}

/// Reports an exception if it is a panic, and otherwise returns the function that raises it.
extern "C" fn report_panic(class: &[u8; 8]) -> *const c_void {
    if class == RUST_EXCEPTION {
        // SAFETY: The kernel writes no result for this clock.
        unsafe { syscall(SYS_CLOCK_GETTIME, interface::PANIC, 0_usize) };
    }
    // SAFETY: The name is a C string.
    unsafe { dlsym(RTLD_NEXT, c"_Unwind_RaiseException".as_ptr()) }
}

extern "C" fn print_backtrace(_: c_int) {
    let backtrace = Backtrace::force_capture().to_string();
    drop(io::stderr().write_all(backtrace.as_bytes()));
    _exit(1)
}
