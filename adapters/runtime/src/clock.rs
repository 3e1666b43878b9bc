//! The runtime's monotonic clock, measured from the controller's start. It uses tokio's clock, so
//! that tests can pause it, and adds the time that the machine spent suspended, which tokio's clock
//! omits.

use evenkeel_core::Time;
use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    task::Poll,
    time::Duration,
};
use tokio::time::Instant;

/// Shorter suspensions are ignored as measurement noise, because two clocks cannot be read at the
/// same instant. This is half of the lease's safety margin.
const MIN_SUSPENSION: Duration = Duration::from_secs(1);

#[derive(Clone, Debug)]
pub(crate) struct Clock {
    start: Instant,
    /// Time that the machine spent suspended between boot and `start`.
    suspended_before: Duration,
    /// Time that the machine has spent suspended since `start`. Updated only in steps of at least
    /// `MIN_SUSPENSION`.
    suspended_ms: Arc<AtomicU64>,
}

impl Clock {
    pub fn start() -> Self {
        Self {
            start: Instant::now(),
            suspended_before: suspended_since_boot(),
            suspended_ms: Arc::default(),
        }
    }

    pub fn now(&self) -> Time {
        let millis = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        Time(millis(self.start.elapsed()).saturating_add(millis(self.suspended())))
    }

    /// Converts `time` to an `Instant`, assuming no further suspension. Returns `None` on overflow.
    pub fn instant_of(&self, time: Time) -> Option<Instant> {
        let awake = Duration::from_millis(time.0).saturating_sub(self.suspended());
        self.start.checked_add(awake)
    }

    /// Returns how long the machine has been suspended since the clock started. Never decreases.
    pub fn suspended(&self) -> Duration {
        let measured = suspended_since_boot().saturating_sub(self.suspended_before);
        let counted = Duration::from_millis(self.suspended_ms.load(Ordering::Relaxed));
        if measured.saturating_sub(counted) < MIN_SUSPENSION {
            return counted;
        }
        let millis = u64::try_from(measured.as_millis()).unwrap_or(u64::MAX);
        let before = self.suspended_ms.fetch_max(millis, Ordering::Relaxed);
        Duration::from_millis(before.max(millis))
    }

    /// Runs `work` and returns its value, or `None` if it fails. Also cancels it and returns `None`
    /// if the machine is suspended in the meantime, so that a stale request is not sent after
    /// resuming.
    pub async fn run_unless_suspended<T, E>(
        &self,
        work: impl Future<Output = Result<T, E>>,
    ) -> Option<T> {
        let before = self.suspended();
        let mut work = std::pin::pin!(work);
        std::future::poll_fn(|cx| match self.suspended() > before {
            true => Poll::Ready(None),
            false => work.as_mut().poll(cx).map(Result::ok),
        })
        .await
    }

    /// Simulates a machine suspension of the given duration.
    #[cfg(test)]
    pub fn suspend(&self, duration: Duration) {
        let millis = u64::try_from(duration.as_millis()).expect("duration fits in u64");
        self.suspended_ms.fetch_add(millis, Ordering::Relaxed);
    }
}

/// Returns how long the machine has been suspended since boot. Reading the clocks in this order
/// never overestimates, even if the thread is preempted between the reads.
#[cfg(target_os = "linux")]
fn suspended_since_boot() -> Duration {
    use nix::time::ClockId;
    let read = |clock: ClockId| clock.now().map(Duration::from).unwrap_or_default();
    let including_suspend = read(ClockId::CLOCK_BOOTTIME);
    including_suspend.saturating_sub(read(ClockId::CLOCK_MONOTONIC))
}

/// Returns zero, because this platform does not report suspended time.
#[cfg(not(target_os = "linux"))]
fn suspended_since_boot() -> Duration {
    Duration::ZERO
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn suspension_counts_as_elapsed_time() {
        let clock = Clock::start();
        tokio::time::advance(Duration::from_secs(3)).await;
        assert_eq!(clock.now(), Time(3000));
        clock.suspend(Duration::from_secs(60));
        assert_eq!(clock.now(), Time(63_000));
        let in_two_seconds = Instant::now() + Duration::from_secs(2);
        assert_eq!(clock.instant_of(Time(65_000)), Some(in_two_seconds));
        assert_eq!(
            clock.instant_of(Time(1)),
            Some(clock.start),
            "a past time maps to the start"
        );
    }
}
