//! Chooses what the fleet's task handles next, and when it lets other tasks run.

use super::state::{Task, TaskResult};
use crate::message::Message;
use std::{
    future::poll_fn,
    pin::pin,
    task::{Context, Poll, ready},
    time::Duration,
};
use tokio::{
    task::{JoinError, yield_now},
    time::{Instant, sleep_until},
};

const SOURCES: u8 = 3;
/// How long the task works through a backlog before it yields.
const TIME_SLICE: Duration = Duration::from_millis(10);

/// Measures how long the task has worked since it last yielded.
///
/// By itself, tokio interrupts the task only after 128 messages, however long they take. A renewal of
/// the Lease needs several turns on the same thread, so it would time out behind slow steps. No time
/// passes during a step of a simulation, which therefore stays deterministic.
#[derive(Default)]
pub(super) struct TimeSlice {
    used: Duration,
    step_began: Option<Instant>,
}

impl TimeSlice {
    pub fn begin_step(&mut self) {
        self.step_began = Some(Instant::now());
    }

    pub async fn yield_if_used_up(&mut self) {
        self.used += self
            .step_began
            .take()
            .map_or(Duration::ZERO, |at| at.elapsed());
        if self.used >= TIME_SLICE {
            self.used = Duration::ZERO;
            yield_now().await;
        }
    }
}

#[allow(clippy::large_enum_variant, reason = "the value is matched at once")]
pub(super) enum Wakeup {
    Message(Message),
    TaskFinished(Result<TaskResult, JoinError>),
    Timer,
}

impl Task {
    /// Waits for a message, a finished background task or the state machine's timer. Ready sources take
    /// turns, starting with `turn`, so that none starves and the order repeats in a simulation.
    pub(super) async fn next_wakeup(&mut self, turn: &mut u8) -> Wakeup {
        let wake = self.fleet.wake_at();
        let wake = wake.and_then(|at| self.clock.instant_of(at));
        let mut timer = pin!(wake.map(sleep_until));
        poll_fn(|cx| {
            for _ in 0..SOURCES {
                let polled = match (*turn, timer.as_mut().as_pin_mut()) {
                    (0, _) => self
                        .inbox
                        .poll_recv(cx)
                        .map(|next| next.map(Wakeup::Message)),
                    (1, _) => self.poll_tasks(cx),
                    (_, Some(timer)) => timer.poll(cx).map(|()| Some(Wakeup::Timer)),
                    (_, None) => Poll::Pending,
                };
                *turn = (*turn + 1) % SOURCES;
                if let Poll::Ready(Some(wakeup)) = polled {
                    return Poll::Ready(wakeup);
                }
            }
            Poll::Pending
        })
        .await
    }

    /// Skips the tasks without a result. Otherwise each finished action would take a turn, and delay
    /// the result of a renewal by one message.
    fn poll_tasks(&mut self, cx: &mut Context<'_>) -> Poll<Option<Wakeup>> {
        loop {
            match ready!(self.tasks.poll_join_next(cx)) {
                Some(Ok(TaskResult::Nothing)) => {}
                next => return Poll::Ready(next.map(Wakeup::TaskFinished)),
            }
        }
    }
}
