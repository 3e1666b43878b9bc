//! Which planted bug is there. One build has them all; each is there only while it is asked for.

use crate::bugs::Bug;
use std::{
    cell::Cell,
    sync::atomic::{AtomicU16, Ordering},
};

thread_local!(static HERE: Cell<u16> = const { Cell::new(0) });
static EVERYWHERE: AtomicU16 = AtomicU16::new(0);

/// Whether the bug of that number is there for this thread; what `PLANTED` stands for.
#[inline]
#[must_use]
pub fn is_on(number: u16) -> bool {
    HERE.get() == number || EVERYWHERE.load(Ordering::Relaxed) == number
}

/// Does something at its end, after a panic too.
struct OnDrop(fn());

impl Drop for OnDrop {
    fn drop(&mut self) {
        (self.0)();
    }
}

/// Does something with that bug there, for this thread alone.
pub fn with_bug_on_thread<T>(bug: &Bug, act: impl FnOnce() -> T) -> T {
    HERE.set(bug.number);
    let _off = OnDrop(|| HERE.set(0));
    act()
}

/// Does something with that bug there, for all threads.
pub fn with_bug_globally<T>(bug: &Bug, act: impl FnOnce() -> T) -> T {
    EVERYWHERE.store(bug.number, Ordering::Relaxed);
    let _off = OnDrop(|| EVERYWHERE.store(0, Ordering::Relaxed));
    act()
}
