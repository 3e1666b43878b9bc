//! LIVE-1: cancels the writes that are still waiting to be sent when the controller loses the lease.
//!
//! Every write of the runtime needs a permit. A permit ends with the lease's safety margin, or
//! earlier if another client replaces or deletes the Lease.

use super::clock::Clock;
use evenkeel_core::{Snapshot, Time};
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
    /// The incarnation as which the controller may write, and until when.
    acting: Arc<Mutex<Option<(u32, Time)>>>,
    clock: Clock,
}

/// Allows a write for as long as the incarnation that has decided it is acting.
pub(crate) struct WritePermit {
    permits: WritePermits,
    incarnation: u32,
}

impl WritePermits {
    pub fn new(clock: Clock) -> Self {
        let acting = Arc::default();
        Self { acting, clock }
    }

    /// Follows the controller. Call this after each input, and before its actions are executed.
    pub fn update(&self, snapshot: &Snapshot) {
        let until = snapshot.acts_until();
        *lock(&self.acting) = until.map(|until| (snapshot.incarnation(), until));
    }

    pub fn issue(&self, snapshot: &Snapshot) -> WritePermit {
        WritePermit {
            permits: self.clone(),
            incarnation: snapshot.incarnation(),
        }
    }
}

impl WritePermit {
    /// The clock is read here, because a frozen process may run a write before its controller.
    pub fn is_valid(&self) -> bool {
        lock(&self.permits.acting).is_some_and(|(incarnation, until)| {
            incarnation == self.incarnation && self.permits.clock.now() <= until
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
