//! Measures how many bytes a value keeps allocated, using a counting allocator.
#![allow(
    unsafe_code,
    reason = "wraps the allocator that the simulator uses; existing crates for this add more overhead \
         to the timings"
)]

use mimalloc::MiMalloc;
use std::{
    alloc::{GlobalAlloc, Layout},
    cell::Cell,
    hint::black_box,
};

thread_local! {
    /// Bytes that this thread has allocated, minus those that it has freed.
    static LIVE: Cell<isize> = const { Cell::new(0) };
}

struct Counting;

#[global_allocator]
static ALLOCATOR: Counting = Counting;

fn count(allocated: usize, freed: usize) {
    LIVE.set(LIVE.get() + allocated.cast_signed() - freed.cast_signed());
}

// SAFETY: every call is forwarded unchanged.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size(), 0);
        unsafe { MiMalloc.alloc(layout) }
    }

    unsafe fn dealloc(&self, ptr: *mut u8, layout: Layout) {
        count(0, layout.size());
        unsafe { MiMalloc.dealloc(ptr, layout) }
    }

    unsafe fn realloc(&self, ptr: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        count(size, layout.size());
        unsafe { MiMalloc.realloc(ptr, layout, size) }
    }
}

/// Returns the number of bytes allocated by `make` that remain allocated while its result is alive.
pub fn bytes<T>(make: impl FnOnce() -> T) -> f64 {
    let before = LIVE.get();
    let value = black_box(make());
    let live = LIVE.get() - before;
    drop(value);
    live as f64
}
