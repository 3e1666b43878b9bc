//! Reads the virtual clocks, and sleeps.

use super::{Context, Result, Stop, timers::NANOS};
use crate::{
    Millis,
    process::Wait,
    sys::{CLOCK_FILE, PANIC},
};
use std::time::Duration;
use syscalls::Errno;

/// Some libraries keep a clock with a thread that wakes each millisecond, which would take most of a
/// run's time. After this many such sleeps in a row, each one lasts `LONG_NAP`.
const MAX_NAPS: u32 = 1000;
const LONG_NAP: Millis = 50;

impl Context<'_> {
    pub(super) fn clock_gettime(&mut self, id: i32, output: u64) -> Result {
        match id {
            CLOCK_FILE => self.give(&self.machine.clocks.file, 0),
            PANIC => Err(Stop::Fail("has panicked".to_owned())),
            _ => self.write_time(output, self.machine.clock(id)),
        }
    }

    pub(super) fn gettimeofday(&self, output: u64) -> Result {
        let time = self.machine.time_of_day();
        self.store_words(output, [time.as_secs(), time.subsec_micros().into()])
    }

    pub(super) fn time(&self, output: u64) -> Result {
        let seconds = self.machine.time_of_day().as_secs();
        self.store_words(output, [seconds]).map(|_| seconds)
    }

    pub(super) fn write_time(&self, output: u64, time: Duration) -> Result {
        self.store_words(output, timespec(time))
    }

    /// Reads seconds, and a fraction in units of `unit` nanoseconds.
    pub(super) fn load_duration(&self, address: u64, unit: u32) -> Result<Duration> {
        let [seconds, fraction] = self.load_words(address)?;
        match fraction.saturating_mul(unit.into()) {
            nanos @ ..1_000_000_000 if seconds as i64 >= 0 => {
                Ok(Duration::new(seconds, nanos as u32))
            }
            _ => Err(Errno::EINVAL.into()),
        }
    }

    pub(super) fn store_duration(&self, address: u64, time: Duration, unit: u32) -> Result {
        self.store_words(
            address,
            [time.as_secs(), (time.subsec_nanos() / unit).into()],
        )
    }

    /// Reads an optional `timespec` that holds a duration.
    pub(super) fn timeout(&self, address: u64) -> Result<Option<Millis>> {
        self.timeout_since(address, Duration::ZERO)
    }

    /// Reads an optional `timespec`, and returns how long after `start` it is.
    pub(super) fn timeout_since(&self, address: u64, start: Duration) -> Result<Option<Millis>> {
        if address == 0 {
            return Ok(None);
        }
        let time = self.load_duration(address, NANOS)?;
        Ok(Some(rounded_up(time.saturating_sub(start))))
    }

    pub(super) fn sleep(&mut self, id: i32, flags: i32, time: u64, remaining: u64) -> Result {
        let is_absolute = flags & libc::TIMER_ABSTIME != 0;
        let timeout = self.timeout_since(time, self.machine.clock(id) * u32::from(is_absolute))?;
        let thread = self.thread();
        if thread.deadline.is_none() {
            thread.naps = thread.naps.saturating_add(1) * u32::from(timeout <= Some(1));
        }
        let timeout = timeout.max((thread.naps > MAX_NAPS).then_some(LONG_NAP));
        let result = self.wait(Wait::Time, timeout, Errno::EINTR);
        if let (Err(Stop::Error(_)), Some(deadline)) = (&result, self.thread().deadline)
            && !is_absolute
        {
            self.write_time(
                remaining,
                Duration::from_millis(deadline - self.machine.now),
            )?;
        }
        result
    }
}

/// Returns the two words of a `timespec`.
pub fn timespec(time: Duration) -> [u64; 2] {
    [time.as_secs(), time.subsec_nanos().into()]
}

pub(super) fn rounded_up(duration: Duration) -> Millis {
    let millis = duration.as_nanos().div_ceil(1_000_000);
    millis.try_into().unwrap_or(Millis::MAX)
}
