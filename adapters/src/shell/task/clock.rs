//! The shell's clock: from the controller's start, and it never stands still. Tokio's, so that a test may pause it, and beside
//! that the time for which the machine was suspended, which tokio's leaves out.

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

/// Suspensions count from this length on: two clocks are never read in the very same moment. Half of the lease's margin.
const MIN_SUSPENSION: Duration = Duration::from_secs(1);

#[derive(Clone, Debug)]
pub(in crate::shell) struct Clock {
    start: Instant,
    /// For how long the machine had been suspended by then, since its boot.
    suspended_before: Duration,
    /// For how long it was since then, in milliseconds: as far as that counts.
    suspended_ms: Arc<AtomicU64>,
}

impl Clock {
    pub fn start() -> Self {
        Self {
            start: Instant::now(),
            suspended_before: suspended(),
            suspended_ms: Arc::default(),
        }
    }

    pub fn now(&self) -> Time {
        let millis = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
        Time(millis(self.start.elapsed()).saturating_add(millis(self.suspended())))
    }

    /// When that moment is, if the machine stays awake; None where it is too far off to come.
    pub fn instant_of(&self, time: Time) -> Option<Instant> {
        let awake = Duration::from_millis(time.0).saturating_sub(self.suspended());
        self.start.checked_add(awake)
    }

    /// For how long the machine was suspended since the start. Never gets less.
    pub fn suspended(&self) -> Duration {
        let measured = suspended().saturating_sub(self.suspended_before);
        let counted = Duration::from_millis(self.suspended_ms.load(Ordering::Relaxed));
        if measured.saturating_sub(counted) < MIN_SUSPENSION {
            return counted;
        }
        let millis = u64::try_from(measured.as_millis()).unwrap_or(u64::MAX);
        let before = self.suspended_ms.fetch_max(millis, Ordering::Relaxed);
        Duration::from_millis(before.max(millis))
    }

    /// What comes of it; None where it is given up, because the machine was suspended meanwhile: what was about to be done is
    /// not done so much later.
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

    /// As if the machine had been suspended for so long just now.
    #[cfg(test)]
    pub fn suspend(&self, duration: Duration) {
        let millis = u64::try_from(duration.as_millis()).expect("not that long");
        self.suspended_ms.fetch_add(millis, Ordering::Relaxed);
    }
}

/// For how long the machine was suspended since its boot. Read in this order it is never too much, however long this thread
/// waits in between.
#[cfg(target_os = "linux")]
fn suspended() -> Duration {
    use rustix::time::{ClockId, Timespec, clock_gettime};
    let since_boot = |time: Timespec| Duration::try_from(time).unwrap_or_default();
    let including_suspend = since_boot(clock_gettime(ClockId::Boottime));
    including_suspend.saturating_sub(since_boot(clock_gettime(ClockId::Monotonic)))
}

/// Not known here.
#[cfg(not(target_os = "linux"))]
fn suspended() -> Duration {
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
        assert_eq!(clock.instant_of(Time(1)), Some(clock.start), "it is over");
    }
}
