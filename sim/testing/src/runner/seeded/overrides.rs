//! The random numbers and the clocks of a run's thread. Other threads keep the real ones, because the
//! kernel measures their timeouts.

use super::hooks::Hooks;
use evenkeel::{Time, fake::World};
use std::{
    cell::Cell,
    ffi::{c_int, c_long, c_void},
    ptr,
    sync::atomic::{AtomicBool, AtomicPtr, Ordering},
    time::{Duration, Instant},
};
use tokio::runtime::Handle;

/// The least value of the monotonic clock, because programs subtract from an `Instant`.
const MIN_UPTIME: Duration = Duration::from_secs(1_000_000);

static HOOKS: Hooks = Hooks {
    getrandom,
    clock_gettime,
    syscall,
};
static IS_INSTALLED: AtomicBool = AtomicBool::new(false);

#[derive(Clone, Copy)]
struct Clock {
    /// The monotonic time at the start of the run.
    uptime: Duration,
    /// The time since the start of the run, for code outside a tokio runtime.
    elapsed: Duration,
    /// The start of the run. It is absent while tokio is asked, which may read this clock in turn.
    start: Option<Instant>,
}

#[derive(Clone, Copy)]
struct Peek {
    /// The monotonic time, which stands still until the thread waits.
    now: Duration,
    /// How long the thread would have waited.
    timeout: Option<Duration>,
}

thread_local! {
    static PEEK: Cell<Option<Peek>> = const { Cell::new(None) };
    static RANDOM: Cell<Option<u64>> = const { Cell::new(None) };
    static CLOCK: Cell<Option<Clock>> = const { Cell::new(None) };
}

/// Passes the hooks to the preloaded library, and returns whether that is loaded.
pub fn install() -> bool {
    // SAFETY: The name is a C string, and belongs to a static of this type.
    let slot = unsafe {
        let address = libc::dlsym(libc::RTLD_DEFAULT, c"EVENKEEL_HOOKS".as_ptr());
        address.cast::<AtomicPtr<Hooks>>().as_ref()
    };
    let hooks = ptr::from_ref(&HOOKS).cast_mut();
    slot.inspect(|slot| slot.store(hooks, Ordering::Release));
    IS_INSTALLED.store(slot.is_some(), Ordering::Relaxed);
    slot.is_some()
}

/// Starts the current thread's random numbers and clocks. Outside a server, nothing reads them.
pub fn seed_this_thread(seed: u64) {
    let mut rng = fastrand::Rng::with_seed(seed.rotate_left(32));
    // Some generators take their seed from the clock.
    let uptime = MIN_UPTIME + Duration::from_millis(rng.u32(..).into());
    RANDOM.set(Some(rng.u64(..)));
    let mut clock = Clock {
        uptime,
        elapsed: Duration::ZERO,
        start: None,
    };
    CLOCK.set(Some(clock));
    clock.start = Some(Instant::now());
    CLOCK.set(Some(clock));
}

/// Sets the time at which the clock of a new runtime starts.
pub fn set_clock(now: Time) {
    let elapsed = Duration::from_millis(now.0);
    CLOCK.set(CLOCK.get().map(|clock| Clock { elapsed, ..clock }));
}

pub fn can_peek() -> bool {
    IS_INSTALLED.load(Ordering::Relaxed)
}

/// Makes the current runtime, which is about to park, reveal its next timer to [`end_peek`].
///
/// tokio passes that time only to the kernel, as the timeout of a wait, and only while its clock is not
/// paused. That wait returns at once, and the clock is paused again before it can move.
pub fn begin_peek() {
    let now = CLOCK.get().expect("the thread is seeded").monotonic();
    PEEK.set(Some(Peek { now, timeout: None }));
    tokio::time::resume();
}

/// Returns the time until the runtime's next timer, unless it has not waited.
pub fn end_peek() -> Option<Duration> {
    let timeout = PEEK.get()?.timeout;
    if timeout.is_none() {
        tokio::time::pause();
    }
    PEEK.set(None);
    timeout
}

impl Clock {
    fn monotonic(self) -> Duration {
        if let Some(peek) = PEEK.get() {
            return peek.now + peek.timeout.unwrap_or_default();
        }
        // Each process has its own clock, which is that of its runtime.
        let Some(start) = self.start.filter(|_| Handle::try_current().is_ok()) else {
            return self.uptime + self.elapsed;
        };
        let start_is_hidden = Self {
            start: None,
            ..self
        };
        CLOCK.set(Some(start_is_hidden));
        let elapsed = tokio::time::Instant::now().into_std() - start;
        CLOCK.set(Some(self));
        self.uptime + elapsed
    }
}

unsafe extern "C" fn syscall(number: c_long, arguments: &[usize; 6], result: &mut c_long) -> bool {
    let [first, second, _, fourth, ..] = *arguments;
    match number {
        // Version 0.2 of the crate `getrandom` does not call libc's function.
        libc::SYS_getrandom => {
            *result = second as c_long;
            // SAFETY: The first two arguments are a buffer and its length.
            unsafe { getrandom(ptr::with_exposed_provenance_mut(first), second) }
        }
        libc::SYS_futex => {
            *result = -1;
            // SAFETY: The fourth argument of a wait is its timeout.
            unsafe { skip_wait(second as c_int, ptr::with_exposed_provenance(fourth)) }
        }
        _ => false,
    }
}

/// Lets the wait of a peek time out at once, and returns whether this `operation` is one.
unsafe fn skip_wait(operation: c_int, timeout: *const libc::timespec) -> bool {
    let Some(Peek { now, timeout: None }) = PEEK.get() else {
        return false;
    };
    let origin = match operation & libc::FUTEX_CMD_MASK {
        libc::FUTEX_WAIT => Duration::ZERO,
        libc::FUTEX_WAIT_BITSET => now,
        _ => return false,
    };
    // SAFETY: The caller passes null, or a pointer to a `timespec`.
    let Some(timeout) = (unsafe { timeout.as_ref() }) else {
        return false;
    };
    let timeout = Some(Duration::new(timeout.tv_sec as u64, timeout.tv_nsec as u32) - origin);
    tokio::time::pause();
    PEEK.set(Some(Peek { now, timeout }));
    // SAFETY: The pointer is to this thread's `errno`.
    unsafe { libc::__errno_location().write(libc::ETIMEDOUT) };
    true
}

unsafe extern "C" fn getrandom(buffer: *mut u8, length: usize) -> bool {
    let Some(mut rng) = RANDOM.get().map(fastrand::Rng::with_seed) else {
        return false;
    };
    for offset in 0..length {
        // SAFETY: The caller passes a buffer of this length.
        unsafe { buffer.add(offset).write(rng.u8(..)) };
    }
    RANDOM.set(Some(rng.get_seed()));
    true
}

unsafe extern "C" fn clock_gettime(id: c_int, output: *mut c_void) -> bool {
    let Some(clock) = CLOCK.get() else {
        return false;
    };
    let mut time = clock.monotonic();
    if matches!(id, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE) {
        time = time - clock.uptime + World::wall(Time(0)).as_duration().unsigned_abs();
    }
    let time = libc::timespec {
        tv_sec: time.as_secs() as libc::time_t,
        tv_nsec: time.subsec_nanos().into(),
    };
    // SAFETY: The caller passes a pointer to a `timespec`.
    unsafe { output.cast::<libc::timespec>().write(time) };
    true
}
