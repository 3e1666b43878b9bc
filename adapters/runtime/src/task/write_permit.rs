//! LIVE-1: cancels the writes that are still waiting to be sent when the controller loses the lease.
//!
//! Every write of the runtime needs a permit. A permit ends with the lease's safety margin, or
//! earlier if another client replaces or deletes the Lease.

use crate::clock::Clock;
use evenkeel_core::Time;
use evenkeel_port::util::lock;
use std::{
    future::poll_fn,
    pin::pin,
    sync::{Arc, Mutex},
    task::Poll,
};

/// Issues the permits of one controller.
#[derive(Clone)]
pub(crate) struct WritePermits {
    /// The number of the term in which writes are allowed, and until when.
    term: Arc<Mutex<Option<(u32, Time)>>>,
    clock: Clock,
}

/// Allows a write for as long as the term lasts in which it was decided.
pub(crate) struct WritePermit {
    permits: WritePermits,
    number: Option<u32>,
}

impl WritePermits {
    pub fn new(clock: Clock) -> Self {
        let term = Arc::default();
        Self { term, clock }
    }

    /// Follows the state machine. Call this before its commands are executed.
    pub fn update(&self, term: Option<(u32, Time)>) {
        *lock(&self.term) = term;
    }

    pub fn issue(&self) -> WritePermit {
        WritePermit {
            permits: self.clone(),
            number: lock(&self.term).map(|(number, _)| number),
        }
    }
}

impl WritePermit {
    /// The clock is read here, because a frozen process may run a write before its controller.
    pub fn is_valid(&self) -> bool {
        lock(&self.permits.term).is_some_and(|(number, until)| {
            Some(number) == self.number && self.permits.clock.now() <= until
        })
    }

    /// Runs `writes`, which may send several requests. Cancels it and returns `None` if the permit
    /// ends first.
    pub async fn run<T>(&self, writes: impl Future<Output = T>) -> Option<T> {
        let mut writes = pin!(writes);
        poll_fn(|context| match self.is_valid() {
            true => writes.as_mut().poll(context).map(Some),
            false => Poll::Ready(None),
        })
        .await
    }
}
