//! Selects the enabled planted bug. One build contains all bugs, and each is active only while it
//! is enabled.

use crate::bugs::Bug;
use std::{
    cell::Cell,
    sync::atomic::{AtomicU16, Ordering},
};

thread_local!(static HERE: Cell<u16> = const { Cell::new(0) });
static EVERYWHERE: AtomicU16 = AtomicU16::new(0);

/// Returns whether bug `number` is enabled for this thread. `PLANTED` expands to a call of this
/// function.
#[inline]
#[must_use]
pub fn is_on(number: u16) -> bool {
    HERE.get() == number || EVERYWHERE.load(Ordering::Relaxed) == number
}

/// Runs a function on drop, including during a panic.
struct OnDrop(fn());

impl Drop for OnDrop {
    fn drop(&mut self) {
        (self.0)();
    }
}

/// Runs `act` with `bug` enabled for the current thread only.
pub fn with_bug_on_thread<T>(bug: &Bug, act: impl FnOnce() -> T) -> T {
    HERE.set(bug.number);
    let _off = OnDrop(|| HERE.set(0));
    act()
}

/// Runs `act` with `bug` enabled for all threads.
pub fn with_bug_globally<T>(bug: &Bug, act: impl FnOnce() -> T) -> T {
    EVERYWHERE.store(bug.number, Ordering::Relaxed);
    let _off = OnDrop(|| EVERYWHERE.store(0, Ordering::Relaxed));
    act()
}
