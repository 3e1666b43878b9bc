//! Interrupts the wait for a call, which has no timeout of its own. A `poll` before each wait would
//! add about a twentieth to the cost of a run.

use std::{ffi::c_int, io, mem, ptr, time::Duration};

/// The time between two interruptions.
pub const INTERVAL: Duration = Duration::from_millis(100);
/// A real-time signal, which the test itself is unlikely to use.
const SIGNAL: c_int = 62;

/// Makes a blocking call of the current thread fail with `EINTR` once per [`INTERVAL`], until it is
/// dropped.
pub struct Alarm(libc::timer_t);

impl Alarm {
    pub fn start() -> io::Result<Self> {
        extern "C" fn ignore(_: c_int) {}
        // SAFETY: These structures consist of integers and optional pointers.
        let (mut action, mut set, mut event): (libc::sigaction, libc::sigset_t, libc::sigevent) =
            unsafe { mem::zeroed() };
        action.sa_sigaction = ignore as extern "C" fn(c_int) as usize;
        // SAFETY: The handler does nothing, and the pointers are to the expected structures.
        unsafe {
            libc::sigaction(SIGNAL, &raw const action, ptr::null_mut());
            libc::sigaddset(&raw mut set, SIGNAL);
            libc::pthread_sigmask(libc::SIG_UNBLOCK, &raw const set, ptr::null_mut());
            event.sigev_notify_thread_id = libc::gettid();
        }
        (event.sigev_notify, event.sigev_signo) = (libc::SIGEV_THREAD_ID, SIGNAL);
        let mut timer = ptr::null_mut();
        // SAFETY: The call reads `event` and writes `timer`.
        if unsafe { libc::timer_create(libc::CLOCK_MONOTONIC, &raw mut event, &raw mut timer) } < 0
        {
            return Err(io::Error::last_os_error());
        }
        let interval = libc::timespec {
            tv_sec: 0,
            tv_nsec: INTERVAL.subsec_nanos().into(),
        };
        let schedule = libc::itimerspec {
            it_interval: interval,
            it_value: interval,
        };
        // SAFETY: The timer exists, and the call only reads `schedule`.
        unsafe { libc::timer_settime(timer, 0, &raw const schedule, ptr::null_mut()) };
        Ok(Self(timer))
    }
}

impl Drop for Alarm {
    fn drop(&mut self) {
        // SAFETY: The timer exists until this call.
        unsafe { libc::timer_delete(self.0) };
    }
}
