//! Keeps the paused clocks of several tokio runtimes in step.
//!
//! tokio cannot abort tasks without their handles, so each process needs a runtime that can be
//! dropped. A step runs the process with the earliest clock until it is idle. tokio then advances that
//! clock to the next timer, and the step ends before any task sees the new time. Tasks therefore run
//! in the order of virtual time across all processes.
//!
//! A clock cannot go back, so a process that is woken by another one runs only when the simulation
//! has reached its clock. `max_latency` limits how far that clock is ahead.

#![allow(unexpected_cfgs, reason = "users set `tokio_unstable`")]

use super::{Hosts, Program};
use crate::state::lock;
use evenkeel::{Span, Time};
use std::{
    collections::BTreeMap,
    future::poll_fn,
    pin::pin,
    rc::Rc,
    sync::{Arc, Mutex},
    task::{Poll, Waker},
    time::Duration,
};
use tokio::{
    runtime::{Builder, Runtime},
    task::LocalSet,
    time::{Instant, advance, sleep},
};

pub(crate) struct Lockstep {
    /// The processes by the time of their next step, and then in the order of their insertion.
    queue: BTreeMap<(Time, u64), Box<Process>>,
    insertions: u64,
    last_host: Rc<str>,
    max_latency: Span,
    #[allow(dead_code, reason = "only `tokio_unstable` uses it")]
    seed: u64,
}

struct Process {
    host: Rc<str>,
    local: LocalSet,
    runtime: Runtime,
    started: Time,
    /// The time to add to the clock before the next step.
    paused: Span,
    /// The start of the current step, and the waker that ends the step.
    current_step: Arc<Mutex<Option<(Instant, Waker)>>>,
}

impl Lockstep {
    pub fn new(seed: u64, max_latency: Span) -> Self {
        Self {
            queue: BTreeMap::new(),
            insertions: 0,
            last_host: "".into(),
            max_latency,
            seed,
        }
    }

    fn insert(&mut self, at: Time, process: Box<Process>) {
        self.insertions += 1;
        self.queue.insert((at, self.insertions), process);
    }

    fn remove(&mut self, host: &str) -> Option<(Time, Box<Process>)> {
        let (&key, _) = self.queue.iter().find(|(_, it)| *it.host == *host)?;
        Some((key.0, self.queue.remove(&key)?))
    }
}

impl Hosts for Lockstep {
    fn start(&mut self, host: &str, now: Time, program: Program) {
        let current_step = Arc::new(Mutex::new(None::<(Instant, Waker)>));
        let step = current_step.clone();
        let mut builder = Builder::new_current_thread();
        builder.enable_time().start_paused(true);
        builder.on_thread_unpark(move || {
            let ended = lock(&step).take_if(|(start, _)| Instant::now() > *start);
            if let Some((_, waker)) = ended {
                waker.wake();
            }
        });
        #[cfg(tokio_unstable)]
        builder.rng_seed(tokio::runtime::RngSeed::from_bytes(
            format!("{} {host} {}", self.seed, now.0).as_bytes(),
        ));
        let local = LocalSet::new();
        local.spawn_local(program);
        let process = Process {
            host: host.into(),
            local,
            runtime: builder.build().expect("a runtime without I/O builds"),
            started: now,
            paused: Span(0),
            current_step,
        };
        self.insert(now, Box::new(process));
    }

    fn kill(&mut self, host: &str) {
        self.remove(host);
    }

    fn pause(&mut self, host: &str, duration: Span) {
        if let Some((at, mut process)) = self.remove(host) {
            process.paused.0 += duration.0;
            self.insert(at.after(duration), process);
        }
    }

    fn next_step(&self) -> Option<Time> {
        self.queue.first_key_value().map(|((at, _), _)| *at)
    }

    fn step(&mut self) -> Option<&str> {
        let ((now, _), mut process) = self.queue.pop_first()?;
        // tokio also stops at each multiple of 64 ms before a timer, so aligned limits save steps.
        let limit = self.max_latency.0 - now.since(process.started).0 % self.max_latency.0;
        let elapsed = process.step(Duration::from_millis(limit));
        self.last_host = process.host.clone();
        self.insert(now.after(elapsed.into()), process);
        Some(&self.last_host)
    }
}

impl Process {
    /// Runs all tasks until they are idle, and returns how far the clock has then advanced.
    fn step(&mut self, limit: Duration) -> Duration {
        let paused = std::mem::replace(&mut self.paused, Span(0));
        self.runtime.block_on(self.local.run_until(async {
            if paused.0 > 0 {
                advance(paused.into()).await;
            }
            let (start, mut limit) = (Instant::now(), pin!(sleep(limit)));
            // The runtime polls this future before any task that a timer has woken.
            poll_fn(|cx| match start.elapsed() {
                Duration::ZERO => {
                    *lock(&self.current_step) = Some((start, cx.waker().clone()));
                    limit.as_mut().poll(cx).map(|()| start.elapsed())
                }
                elapsed => Poll::Ready(elapsed),
            })
            .await
        }))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The destructors of local tasks may use the runtime.
        let _context = self.runtime.enter();
        drop(std::mem::take(&mut self.local));
    }
}
