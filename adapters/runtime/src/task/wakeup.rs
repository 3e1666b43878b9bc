//! Chooses what the fleet's task handles next.

use super::{Task, TaskResult, message::Message};
use std::{future::poll_fn, pin::pin, task::Poll};
use tokio::{task::JoinError, time::sleep_until};

const SOURCES: u8 = 3;

#[allow(clippy::large_enum_variant, reason = "the value is matched at once")]
pub(super) enum Wakeup {
    Message(Message),
    TaskFinished(Result<TaskResult, JoinError>),
    Timer,
}

impl Task {
    /// Waits for a message, a finished background task or the controller's timer. Ready sources take
    /// turns, starting with `turn`, so that none starves and the order repeats in a simulation.
    pub(super) async fn next_wakeup(&mut self, turn: &mut u8) -> Wakeup {
        let wake = self.controller.wake_at();
        let wake = wake.and_then(|(at, _)| self.clock.instant_of(at));
        let mut timer = pin!(wake.map(sleep_until));
        poll_fn(|cx| {
            for _ in 0..SOURCES {
                let polled = match (*turn, timer.as_mut().as_pin_mut()) {
                    (0, _) => self
                        .inbox
                        .poll_recv(cx)
                        .map(|next| next.map(Wakeup::Message)),
                    (1, _) => self
                        .tasks
                        .poll_join_next(cx)
                        .map(|next| next.map(Wakeup::TaskFinished)),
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
}
