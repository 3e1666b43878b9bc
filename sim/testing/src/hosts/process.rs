//! One process: a tokio runtime with a paused clock, which runs in steps.
//!
//! A step runs all tasks until they are idle, and then finds the time of the next timer. In a seeded
//! process, it [peeks](runner::begin_peek) at that time. Otherwise it lets tokio advance the clock, by
//! a limited time, and ends before any task sees the new time.

#![allow(unexpected_cfgs, reason = "users set `tokio_unstable`")]

use super::Program;
use crate::{runner, state::lock};
use std::{
    future::poll_fn,
    pin::pin,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    task::{Context, Poll, Wake, Waker},
    time::Duration,
};
use tokio::{
    runtime::{Builder, Runtime},
    task::LocalSet,
    time::{Instant, advance, sleep},
};

pub(super) struct Process {
    local: LocalSet,
    runtime: Runtime,
    signals: Arc<Signals>,
}

/// How a step has ended.
pub(super) enum Stop {
    /// The clock has advanced by this time.
    Advanced(Duration),
    /// The clock has not moved, and no timer is due sooner than after this time.
    Asleep(Duration),
}

/// The state that a step shares with the runtime's callbacks. It is also the local tasks' waker.
#[derive(Default)]
struct Signals {
    step: Mutex<Step>,
    is_woken: AtomicBool,
    /// Cleared by `spawn_blocking`, for which only tokio's own clock waits.
    can_peek: AtomicBool,
}

#[derive(Default)]
struct Step {
    waker: Option<Waker>,
    start: Option<Instant>,
    next_timer: Option<Duration>,
}

impl Wake for Signals {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.is_woken.store(true, Relaxed);
        lock(&self.step).waker.iter().for_each(Waker::wake_by_ref);
    }
}

impl Process {
    #[allow(unused_variables, reason = "only `tokio_unstable` uses the seed")]
    pub fn new(program: Program, seed: &str) -> Self {
        let signals = Arc::<Signals>::default();
        signals.can_peek.store(runner::can_peek(), Relaxed);
        let [on_park, on_unpark, on_thread] = [(); 3].map(|()| signals.clone());
        let mut builder = Builder::new_current_thread();
        builder.enable_time().start_paused(true);
        builder.on_thread_park(move || {
            if on_park.can_peek.load(Relaxed) {
                runner::begin_peek();
            }
        });
        builder.on_thread_unpark(move || {
            let next_timer = runner::end_peek();
            let mut step = lock(&on_unpark.step);
            step.next_timer = next_timer;
            if next_timer.is_some() || step.start.is_some_and(|start| Instant::now() > start) {
                step.waker.iter().for_each(Waker::wake_by_ref);
            }
        });
        builder.thread_name_fn(move || {
            on_thread.can_peek.store(false, Relaxed);
            on_thread.wake_by_ref();
            "blocking".to_owned()
        });
        #[cfg(tokio_unstable)]
        builder.rng_seed(tokio::runtime::RngSeed::from_bytes(seed.as_bytes()));
        let local = LocalSet::new();
        local.spawn_local(program);
        // A runtime without any timer would wait forever.
        local.spawn_local(async {
            loop {
                sleep(Duration::from_secs(86_400)).await;
            }
        });
        let runtime = builder.build().expect("a runtime without I/O builds");
        Self {
            local,
            runtime,
            signals,
        }
    }

    /// Returns whether a task has been woken since the last step.
    pub fn is_woken(&self) -> bool {
        self.signals.is_woken.load(Relaxed) || self.runtime.metrics().global_queue_depth() > 0
    }

    /// Advances the clock by `lag`, and runs all tasks until they are idle. The clock may then advance
    /// by up to `limit`.
    pub fn step(&mut self, lag: Duration, limit: Duration) -> Stop {
        let signals = &self.signals;
        let mut step = pin!(self.local.run_until(async {
            if !lag.is_zero() {
                advance(lag).await;
            }
            let (start, mut limit) = (Instant::now(), pin!(sleep(limit)));
            lock(&signals.step).start = Some(start);
            // The runtime polls this future before any task that a timer has woken.
            poll_fn(|cx| {
                let (next_timer, elapsed) = (lock(&signals.step).next_timer, start.elapsed());
                match next_timer {
                    _ if !elapsed.is_zero() => Poll::Ready(Stop::Advanced(elapsed)),
                    Some(next_timer) => Poll::Ready(Stop::Asleep(next_timer)),
                    None if signals.can_peek.load(Relaxed) => Poll::Pending,
                    None => (limit.as_mut().poll(cx)).map(|()| Stop::Advanced(start.elapsed())),
                }
            })
            .await
        }));
        let waker = Waker::from(signals.clone());
        let stop = self.runtime.block_on(poll_fn(|cx| {
            (lock(&signals.step).waker).get_or_insert_with(|| cx.waker().clone());
            step.as_mut().poll(&mut Context::from_waker(&waker))
        }));
        *lock(&signals.step) = Step::default();
        signals.is_woken.store(false, Relaxed);
        stop
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The destructors of local tasks may use the runtime.
        let _context = self.runtime.enter();
        drop(std::mem::take(&mut self.local));
    }
}
