//! The places of those who are connected. Who has shown that they may ask have places that others can't take; of the others the newest
//! always gets one.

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

/// Of those who may ask, and again of executors, which may report on themselves: a fleet needs its open files itself.
const MAX_AUTHENTICATED: usize = 256;
/// Of all others.
const MAX_UNAUTHENTICATED: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SlotState {
    Unauthenticated,
    Authenticated {
        /// So it takes no place from those who may do more.
        is_executor: bool,
        /// It waits for an answer, or is still given it.
        is_busy: bool,
    },
}

/// Who sits there; who has done nothing for longest comes first.
#[derive(Debug, Default)]
pub(super) struct SlotTable(Mutex<Vec<(SlotState, Arc<Slot>)>>);

/// The place of one connection, until that is dropped or another one needs it.
#[derive(Default)]
pub(super) struct Slot {
    table: Arc<SlotTable>,
    authenticated: AtomicBool,
    requested: AtomicBool,
    evicted: AtomicBool,
    waker: AtomicWaker,
}

/// Whoever sits there waits for an answer, or is still given it.
#[derive(Debug)]
pub(super) struct ActiveRequest(Arc<Slot>, SlotState);

/// Takes the seat of the one of that standing who has done nothing for longest; false: there is none.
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
    /// Whether it has shown that it may ask.
    pub fn is_authenticated(&self) -> bool {
        self.authenticated.load(Relaxed)
    }

    /// Somebody asks for something there, whoever it is.
    pub fn mark_requested(&self) {
        self.requested.store(true, Relaxed);
    }

    /// Whether somebody has, since this was looked at last.
    pub fn take_requested(&self) -> bool {
        self.requested.swap(false, Relaxed)
    }

    /// Comes back when the seat is another's.
    pub fn poll_evicted(&self, context: &Context<'_>) -> Poll<()> {
        self.waker.register(context.waker());
        match self.evicted.load(Relaxed) {
            true => Poll::Ready(()),
            false => Poll::Pending,
        }
    }

    /// Begins to answer one who may ask. None: there are as many already, and all wait for answers.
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

    /// The connection is over.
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
        f.debug_struct("Seat").finish_non_exhaustive()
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
        // Nobody has asked yet: the newest are there.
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
        // All are waiting for answers. Then one has got it, and goes when another one asks.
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
