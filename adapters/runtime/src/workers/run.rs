//! The future of one task, which makes the attempts that the scheduler grants.

use super::{
    connection::Connection,
    error::{Attempt, BoxError, RequestError, TaskError, TaskErrorKind},
    held::{Data, DataId},
    state::{Shared, State},
};
use evenkeel_core::{
    ExecutorId,
    output::Cause,
    tasks::{AttemptError, Failure, Progress, Slot, TaskSpec, Ticket},
};
use futures_util::task::AtomicWaker;
use std::{
    future::poll_fn,
    pin::pin,
    sync::Arc,
    task::{Context, Poll},
};

/// A submitted task. Dropping it cancels the task.
pub(super) struct Run<'a, C> {
    shared: &'a Shared<C>,
    ticket: Ticket,
    waker: Arc<AtomicWaker>,
    /// The connection of the current attempt.
    lent: Option<(Slot, Connection<C>)>,
    is_complete: bool,
}

/// Why the scheduler has given a task up.
struct GivenUp {
    failure: Failure,
    rejection: Option<TaskErrorKind>,
    attempts: Vec<(ExecutorId, Option<Cause>)>,
}

impl<'a, C> Run<'a, C> {
    pub fn submit(shared: &'a Shared<C>, spec: TaskSpec) -> Self {
        let waker = Arc::new(AtomicWaker::new());
        let ticket = shared.update(|state| {
            let ticket = state.scheduler.submit(spec);
            state.wakers.insert(ticket, waker.clone());
            ticket
        });
        shared.activity.report();
        Self {
            shared,
            ticket,
            waker,
            lent: None,
            is_complete: false,
        }
    }

    /// Returns the task's result and, if it `leaves_data`, that data.
    pub async fn finish<F, R, E>(
        mut self,
        task: F,
        needs: &[Data],
        leaves_data: bool,
    ) -> Result<(R, Option<Data>), TaskError>
    where
        F: AsyncFnOnce(&mut C) -> Result<R, E> + Clone,
        E: Into<BoxError>,
    {
        let mut errors = Vec::new();
        loop {
            let lent = match poll_fn(|cx| self.poll_start(cx)).await {
                Ok(lent) => lent,
                Err(given_up) => return Err(given_up.into_error(errors, needs)),
            };
            let (_, connection) = self.lent.insert(lent);
            let outcome = {
                let mut running = pin!(task.clone()(&mut connection.value));
                poll_fn(|cx| {
                    if let Poll::Ready(result) = running.as_mut().poll(cx) {
                        return Poll::Ready(result.map_err(|error| Some(error.into())));
                    }
                    self.waker.register(cx.waker());
                    match (self.shared).with(|state| state.scheduler.is_running(self.ticket)) {
                        true => Poll::Pending,
                        false => Poll::Ready(Err(None)),
                    }
                })
                .await
            };
            let error = match outcome {
                Ok(result) => match self.complete(leaves_data) {
                    Some(data) => return Ok((result, data)),
                    None => None,
                },
                Err(error) => error,
            };
            self.fail(error.as_ref());
            errors.push(error);
        }
    }

    fn poll_start(&self, cx: &Context<'_>) -> Poll<Result<(Slot, Connection<C>), GivenUp>> {
        self.waker.register(cx.waker());
        (self.shared).with(|state| match state.scheduler.poll(self.ticket) {
            Progress::Pending => Poll::Pending,
            Progress::Start(slot) => Poll::Ready(Ok((slot, state.take_connection(slot)))),
            Progress::Failed(failure, attempts) => Poll::Ready(Err(GivenUp {
                failure,
                rejection: state.rejections.remove(&self.ticket),
                attempts,
            })),
        })
    }

    /// Ends the task, and returns any data that it leaves. Returns `None` if the attempt was
    /// interrupted in the meantime, and that data may therefore be gone.
    fn complete(&mut self, leaves_data: bool) -> Option<Option<Data>> {
        let (shared, ticket, lent) = (self.shared, self.ticket, &mut self.lent);
        let data = shared.update(|state| {
            let slot = give_back(state, ticket, lent);
            let data = match leaves_data {
                true => Some(Data {
                    id: DataId(ticket),
                    holder: state.holder(slot?.executor, &shared.releases),
                }),
                false => None,
            };
            state.scheduler.complete(ticket, leaves_data);
            state.wakers.remove(&ticket);
            Some(data)
        });
        self.is_complete = data.is_some();
        data
    }

    /// Ends an attempt that has failed or, without an error, was interrupted.
    fn fail(&mut self, error: Option<&BoxError>) {
        let ticket = self.ticket;
        let error = error.map(|error| match RequestError::is_in(&**error) {
            true => AttemptError::Request,
            false => AttemptError::Connection(error.to_string().into()),
        });
        let mut usable = match error {
            Some(AttemptError::Request) => self.lent.take(),
            Some(AttemptError::Connection(_)) => self.replacement(),
            None => None,
        };
        let broken = self.lent.take();
        self.shared.update(|state| {
            give_back(state, ticket, &mut usable);
            match error {
                Some(error) => state.scheduler.fail(ticket, error),
                None => state.scheduler.acknowledge_interruption(ticket),
            }
        });
        self.shared.activity.report();
        drop(broken);
    }

    fn replacement(&self) -> Option<(Slot, Connection<C>)> {
        let (slot, connection) = self.lent.as_ref()?;
        Some((*slot, connection.replacement()?))
    }
}

/// Returns a connection to its slot, unless the task has lost that. The caller then drops it.
fn give_back<C>(
    state: &mut State<C>,
    ticket: Ticket,
    lent: &mut Option<(Slot, Connection<C>)>,
) -> Option<Slot> {
    let (slot, connection) = lent.take_if(|_| state.scheduler.is_running(ticket))?;
    state.put_connection(slot, connection);
    Some(slot)
}

impl<C> Drop for Run<'_, C> {
    fn drop(&mut self) {
        if !self.is_complete {
            let (ticket, mut usable) = (self.ticket, self.replacement());
            self.shared.update(|state| {
                give_back(state, ticket, &mut usable);
                state.scheduler.remove(ticket);
                state.wakers.remove(&ticket);
                state.rejections.remove(&ticket);
            });
        }
        self.shared.activity.report();
    }
}

impl GivenUp {
    fn into_error(self, errors: Vec<Option<BoxError>>, needs: &[Data]) -> TaskError {
        let lost = |data: &Data| {
            Some(TaskErrorKind::DataLost {
                data: data.id,
                executor: data.holder.executor,
                cause: data.holder.loss()?,
            })
        };
        let kind = match self.failure {
            Failure::AttemptsExhausted => Some(TaskErrorKind::AttemptsExhausted),
            Failure::DataLost => needs.iter().find_map(lost),
            Failure::Rejected => self.rejection,
            Failure::Ended => Some(TaskErrorKind::Ended),
        };
        let attempts = self.attempts.into_iter().zip(errors);
        let attempts = attempts.map(|((executor, cause), error)| Attempt {
            executor,
            // Only a loss or a reconnection interrupts an attempt.
            error: error.or_else(|| cause.is_none().then(|| "it has reconnected".into())),
            cause,
        });
        TaskError {
            kind: kind.expect("the reason is recorded with the failure"),
            attempts: attempts.collect(),
        }
    }
}
