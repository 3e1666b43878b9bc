//! Connection slots. Authenticated clients have slots that unauthenticated clients cannot take. A
//! new unauthenticated connection always gets a slot, if necessary by evicting the oldest one.

use crate::lock::lock;
use futures::task::AtomicWaker;
use std::{
    fmt,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    task::{Context, Poll},
};

/// Maximum number of authenticated connections, counted separately for executors and for other
/// clients. The limit leaves file descriptors for the fleet itself.
const MAX_AUTHENTICATED: usize = 256;
/// Maximum number of unauthenticated connections.
const MAX_UNAUTHENTICATED: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SlotState {
    Unauthenticated,
    Authenticated {
        /// Executors are counted separately, so that they cannot take slots from more privileged
        /// clients.
        is_executor: bool,
        /// Whether a request is being processed or its response is still being sent.
        is_busy: bool,
    },
}

/// The occupied slots, least recently active first.
#[derive(Debug, Default)]
pub(super) struct SlotTable(Mutex<Vec<(SlotState, Arc<Slot>)>>);

/// The slot of one connection, held until the connection is dropped or evicted.
#[derive(Default)]
pub(super) struct Slot {
    table: Arc<SlotTable>,
    authenticated: AtomicBool,
    requested: AtomicBool,
    evicted: AtomicBool,
    waker: AtomicWaker,
}

/// Guard that marks a slot as busy while a request is processed and its response is sent.
#[derive(Debug)]
pub(super) struct ActiveRequest(Arc<Slot>, SlotState);

/// Evicts the least recently active connection in state `target`. Returns `false` if there is none.
fn evict_oldest(taken: &mut Vec<(SlotState, Arc<Slot>)>, target: SlotState) -> bool {
    let oldest = taken.iter().position(|(state, _)| *state == target);
    let slot = oldest.map(|index| taken.remove(index).1);
    if let Some(slot) = &slot {
        slot.evicted.store(true, Relaxed);
        slot.waker.wake();
    }
    slot.is_some()
}

impl SlotTable {
    pub fn acquire(table: &Arc<Self>) -> Arc<Slot> {
        let slot = Arc::new(Slot {
            table: table.clone(),
            ..Slot::default()
        });
        let mut taken = lock(&table.0);
        let unauthenticated = taken
            .iter()
            .filter(|(state, _)| *state == SlotState::Unauthenticated);
        if unauthenticated.count() >= MAX_UNAUTHENTICATED {
            evict_oldest(&mut taken, SlotState::Unauthenticated);
        }
        taken.push((SlotState::Unauthenticated, slot.clone()));
        slot
    }
}

impl Slot {
    /// Whether the client has made an authorized request on this connection.
    pub fn is_authenticated(&self) -> bool {
        self.authenticated.load(Relaxed)
    }

    /// Records that a request has arrived, whether authorized or not.
    pub fn mark_requested(&self) {
        self.requested.store(true, Relaxed);
    }

    /// Returns whether a request has arrived since the last call, and clears the flag.
    pub fn take_requested(&self) -> bool {
        self.requested.swap(false, Relaxed)
    }

    /// Resolves when the slot has been evicted.
    pub fn poll_evicted(&self, context: &Context<'_>) -> Poll<()> {
        self.waker.register(context.waker());
        match self.evicted.load(Relaxed) {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    }

    /// Marks the slot as authenticated and busy. Returns `None` if the slot was evicted, or if the
    /// limit is reached and all other slots are busy.
    pub fn begin_request(self: &Arc<Self>, is_executor: bool) -> Option<ActiveRequest> {
        let mut taken = lock(&self.table.0);
        let index = taken.iter().position(|(_, slot)| Arc::ptr_eq(slot, self))?;
        let (before, slot) = taken.remove(index);
        let [idle, busy] = [false, true].map(|is_busy| SlotState::Authenticated {
            is_executor,
            is_busy,
        });
        let same_kind = taken
            .iter()
            .filter(|(state, _)| [idle, busy].contains(state));
        let has_capacity = same_kind.count() < MAX_AUTHENTICATED || evict_oldest(&mut taken, idle);
        let state = if has_capacity { busy } else { before };
        taken.push((state, slot));
        drop(taken);
        has_capacity.then(|| {
            self.authenticated.store(true, Relaxed);
            ActiveRequest(self.clone(), idle)
        })
    }

    /// Frees the slot.
    pub fn release(&self) {
        let mut taken = lock(&self.table.0);
        taken.retain(|(_, slot)| !std::ptr::eq(&raw const **slot, self));
    }
}

impl Drop for ActiveRequest {
    fn drop(&mut self) {
        let mut taken = lock(&self.0.table.0);
        let index = taken
            .iter()
            .position(|(_, slot)| Arc::ptr_eq(slot, &self.0));
        if let Some(index) = index {
            let (_, slot) = taken.remove(index);
            taken.push((self.1, slot));
        }
    }
}

impl fmt::Debug for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Slot").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unauthenticated_clients_cannot_evict_authenticated_ones() {
        let table = Arc::default();
        let connected: Vec<_> = (0..MAX_AUTHENTICATED)
            .map(|_| SlotTable::acquire(&table))
            .collect();
        let is_evicted = |slot: &Arc<Slot>| slot.evicted.load(Relaxed);
        // No connection is authenticated yet, so only the newest ones keep their slots.
        assert_eq!(
            connected.iter().filter(|slot| !is_evicted(slot)).count(),
            MAX_UNAUTHENTICATED
        );
        let connect_and_request = || {
            let slot = SlotTable::acquire(&table);
            let active = slot.begin_request(false);
            (slot, active)
        };
        let mut busy: Vec<_> = (0..MAX_AUTHENTICATED)
            .map(|_| connect_and_request())
            .collect();
        for _ in 0..1000 {
            SlotTable::acquire(&table);
        }
        assert!(
            busy.iter()
                .all(|(slot, active)| active.is_some() && !is_evicted(slot))
        );
        // All slots are busy. Once one request completes, its connection is evicted for the next
        // client.
        assert!(connect_and_request().1.is_none());
        assert!(SlotTable::acquire(&table).begin_request(true).is_some());
        busy[7].1 = None;
        assert!(connect_and_request().1.is_some());
        assert!(is_evicted(&busy[7].0));
        for (slot, _) in &busy {
            slot.release();
        }
        assert!(lock(&table.0).len() <= MAX_UNAUTHENTICATED + 3);
    }
}
