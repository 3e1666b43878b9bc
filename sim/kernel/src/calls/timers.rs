//! Sets the timers of a process.

use super::{Context, Result, clock::rounded_up, unsimulated};
use crate::{
    Millis,
    descriptors::{self, Object, Timer},
};
use std::{rc::Rc, time::Duration};
use syscalls::Errno;

/// The units of the second word of a `timespec` and of a `timeval`, in nanoseconds.
pub(super) const NANOS: u32 = 1;
pub(super) const MICROS: u32 = 1000;

impl Context<'_> {
    pub(super) fn timerfd_create(&mut self, clock: i32, flags: i32) -> Result {
        if ![
            libc::CLOCK_REALTIME,
            libc::CLOCK_MONOTONIC,
            libc::CLOCK_BOOTTIME,
        ]
        .contains(&clock)
        {
            return Err(Errno::EINVAL.into());
        }
        let file = descriptors::open(
            Object::Timer(Timer::new(clock)),
            flags & libc::O_NONBLOCK != 0,
        );
        self.process.timers.push(Rc::downgrade(&file));
        self.install(file, None, flags)
    }

    /// Stores a timer's setting at `old`, and replaces it with the one at `new`. Either may be 0.
    pub(super) fn timerfd(&mut self, descriptor: i32, flags: i32, new: u64, old: u64) -> Result {
        let file = self.file(descriptor)?;
        let Object::Timer(timer) = &mut file.borrow_mut().object else {
            return Err(Errno::EINVAL.into());
        };
        let start =
            self.machine.clock(timer.clock) * u32::from(flags & libc::TFD_TIMER_ABSTIME != 0);
        self.exchange(timer, start, (new, old), NANOS)
    }

    pub(super) fn itimer(&mut self, which: i32, new: u64, old: u64) -> Result {
        if which != libc::ITIMER_REAL {
            return Err(unsimulated("`setitimer` or `getitimer` for CPU time"));
        }
        let mut timer = std::mem::take(&mut self.process.alarm);
        let result = self.exchange(&mut timer, Duration::ZERO, (new, old), MICROS);
        self.process.alarm = timer;
        result
    }

    pub(super) fn alarm(&mut self, seconds: u32) -> Result {
        let (now, alarm) = (self.machine.now, &mut self.process.alarm);
        let [_, rest] = alarm.setting(now);
        alarm.set((seconds > 0).then(|| now + 1000 * Millis::from(seconds)), 0);
        Ok(((rest + 500) / 1000).max((rest > 0).into()))
    }

    /// The first expiration of the new setting counts from `start`.
    fn exchange(
        &self,
        timer: &mut Timer,
        start: Duration,
        (new, old): (u64, u64),
        unit: u32,
    ) -> Result {
        let (now, previous) = (self.machine.now, timer.setting(self.machine.now));
        if new != 0 {
            let (interval, first) = (
                self.load_duration(new, unit)?,
                self.load_duration(new + 16, unit)?,
            );
            let next = now.saturating_add(rounded_up(first.saturating_sub(start)));
            timer.set((!first.is_zero()).then_some(next), rounded_up(interval));
        }
        for (address, millis) in [old, old + 16]
            .into_iter()
            .zip(previous)
            .filter(|_| old != 0)
        {
            self.store_duration(address, Duration::from_millis(millis), unit)?;
        }
        Ok(0)
    }
}
