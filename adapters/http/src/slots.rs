//! Connection slots. The owner, the executors, the pool's users and unauthenticated clients have
//! separate slots, so none of them can lock out the others. Executors and users share theirs fairly.

use evenkeel_core::{ExecutorId, Name};
use evenkeel_port::util::lock;
use futures::task::AtomicWaker;
use std::{
    collections::BTreeMap,
    fmt,
    mem::discriminant,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    task::{Context, Poll},
    time::Duration,
};
use tokio::time::Instant;

/// Maximum number of connections of the owner, and separately of all executors. The limit leaves
/// file descriptors for the fleet itself.
const MAX_AUTHENTICATED: usize = 256;
/// Maximum number of connections of all pool users together.
const MAX_USER_CONNECTIONS: usize = 512;
/// Maximum number of unauthenticated connections if file descriptors are scarce.
const MIN_UNAUTHENTICATED: usize = 64;
/// Maximum number of unauthenticated connections otherwise. Every connection is unauthenticated at
/// first, so this is the largest burst of slow TLS handshakes that is served in full.
const MAX_UNAUTHENTICATED: usize = 512;
/// A new connection is not evicted for this long, so that the server reads a request that has
/// already arrived. Further connections wait in the kernel's backlog in the meantime.
const MIN_LIFETIME: Duration = Duration::from_millis(50);

/// The authenticated client of a connection.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Client {
    /// The fleet's owner.
    Owner,
    /// One executor.
    Executor(ExecutorId),
    /// A user of a pool.
    User(Name),
}

impl Client {
    /// Returns the number of slots that all clients of this kind share.
    fn shared_slots(&self) -> usize {
        match self {
            Self::Owner | Self::Executor(_) => MAX_AUTHENTICATED,
            Self::User(_) => MAX_USER_CONNECTIONS,
        }
    }
}

#[derive(Debug)]
struct Entry {
    slot: Arc<Slot>,
    /// `None` until the connection has made an authorized request.
    client: Option<Client>,
    /// Whether a request is being processed or its response is still being sent.
    is_busy: bool,
    accepted_at: Instant,
}

/// The occupied slots.
#[derive(Debug)]
pub(super) struct SlotTable {
    /// Least recently active first.
    entries: Mutex<Vec<Entry>>,
    max_unauthenticated: usize,
}

/// The slot of one connection, held until the connection is dropped or evicted.
#[derive(Default)]
pub struct Slot {
    table: Arc<SlotTable>,
    authenticated: AtomicBool,
    requested: AtomicBool,
    evicted: AtomicBool,
    waker: AtomicWaker,
}

/// Guard that marks a slot as busy while a request is processed and its response is sent.
#[derive(Debug)]
pub struct ActiveRequest(Arc<Slot>);

impl Default for SlotTable {
    fn default() -> Self {
        Self {
            entries: Mutex::default(),
            max_unauthenticated: (open_file_limit() / 16)
                .clamp(MIN_UNAUTHENTICATED, MAX_UNAUTHENTICATED),
        }
    }
}

#[cfg(unix)]
fn open_file_limit() -> usize {
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile).current;
    let limit = limit.and_then(|limit| limit.try_into().ok());
    limit.unwrap_or(usize::MAX)
}

#[cfg(not(unix))]
fn open_file_limit() -> usize {
    usize::MAX
}

fn evict(entries: &mut Vec<Entry>, index: usize) {
    let slot = entries.remove(index).slot;
    slot.evicted.store(true, Relaxed);
    slot.waker.wake();
}

/// Makes sure that `client` can have one more slot. If all slots of its kind are taken, evicts the
/// connection that has been idle longest, or else the oldest one of the client that holds the most.
/// Returns `false` if `client` already has its fair share.
fn make_room(entries: &mut Vec<Entry>, client: &Client) -> bool {
    let same_kind = entries.iter().enumerate().filter_map(|(index, entry)| {
        let holder = entry.client.as_ref()?;
        (discriminant(holder) == discriminant(client)).then_some((index, holder, entry.is_busy))
    });
    if same_kind.clone().count() < client.shared_slots() {
        return true;
    }
    let idle = same_kind.clone().find(|(_, _, is_busy)| !is_busy);
    let victim = idle.map(|(index, ..)| index).or_else(|| {
        // Each client's number of slots, and the index of its oldest.
        let mut held = BTreeMap::<&Client, (usize, usize)>::new();
        for (index, holder, _) in same_kind {
            held.entry(holder).or_insert((0, index)).0 += 1;
        }
        let own = held.get(client).map_or(0, |(count, _)| *count);
        let (most, oldest) = held.into_values().max()?;
        (most > own + 1).then_some(oldest)
    });
    if let Some(index) = victim {
        evict(entries, index);
    }
    victim.is_some()
}

impl SlotTable {
    /// Returns the index of the unauthenticated connection that a new one would evict.
    fn next_to_evict(&self, entries: &[Entry]) -> Option<usize> {
        let mut unauthenticated = (0..entries.len()).filter(|at| entries[*at].client.is_none());
        let is_full = unauthenticated.clone().count() >= self.max_unauthenticated;
        unauthenticated.next().filter(|_| is_full)
    }

    /// Returns the time until which accepting a connection would evict one that is too young.
    pub fn full_until(&self) -> Option<Instant> {
        let entries = lock(&self.entries);
        let until = entries[self.next_to_evict(&entries)?].accepted_at + MIN_LIFETIME;
        (until > Instant::now()).then_some(until)
    }

    /// Returns a slot for a new connection, if necessary by evicting the oldest unauthenticated one.
    pub fn acquire(table: &Arc<Self>) -> Arc<Slot> {
        let slot = Arc::new(Slot {
            table: table.clone(),
            authenticated: AtomicBool::new(false),
            requested: AtomicBool::new(false),
            evicted: AtomicBool::new(false),
            waker: AtomicWaker::new(),
        });
        let mut entries = lock(&table.entries);
        if let Some(index) = table.next_to_evict(&entries) {
            evict(&mut entries, index);
        }
        entries.push(Entry {
            slot: slot.clone(),
            client: None,
            is_busy: false,
            accepted_at: Instant::now(),
        });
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

    /// Marks the slot as busy with a request of `client`. Returns `None` if the slot was evicted,
    /// or if all slots are busy and the client already has its share of them.
    pub fn begin_request(self: &Arc<Self>, client: Client) -> Option<ActiveRequest> {
        let mut entries = lock(&self.table.entries);
        let mut entry = self.remove_from(&mut entries)?;
        let has_room = make_room(&mut entries, &client);
        if has_room {
            (entry.client, entry.is_busy) = (Some(client), true);
            self.authenticated.store(true, Relaxed);
        }
        entries.push(entry);
        has_room.then(|| ActiveRequest(self.clone()))
    }

    /// Closes the connection, even if its slot was released.
    pub fn close(&self) {
        self.evicted.store(true, Relaxed);
        self.waker.wake();
    }

    /// Frees the slot.
    pub fn release(&self) {
        self.remove_from(&mut lock(&self.table.entries));
    }

    fn remove_from(&self, entries: &mut Vec<Entry>) -> Option<Entry> {
        let is_own = |entry: &Entry| std::ptr::eq(&raw const *entry.slot, self);
        Some(entries.remove(entries.iter().position(is_own)?))
    }
}

impl Drop for ActiveRequest {
    fn drop(&mut self) {
        let mut entries = lock(&self.0.table.entries);
        if let Some(mut entry) = self.0.remove_from(&mut entries) {
            entry.is_busy = false;
            entries.push(entry);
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

    fn small_table() -> Arc<SlotTable> {
        Arc::new(SlotTable {
            entries: Mutex::default(),
            max_unauthenticated: MIN_UNAUTHENTICATED,
        })
    }

    fn is_evicted(slot: &Arc<Slot>) -> bool {
        slot.evicted.load(Relaxed)
    }

    fn request(table: &Arc<SlotTable>, client: &Client) -> (Arc<Slot>, Option<ActiveRequest>) {
        let slot = SlotTable::acquire(table);
        let active = slot.begin_request(client.clone());
        (slot, active)
    }

    fn executor(id: &str) -> Client {
        Client::Executor(id.parse().expect("a valid id"))
    }

    #[test]
    fn unauthenticated_clients_cannot_evict_authenticated_ones() {
        let table = small_table();
        let connected: Vec<_> = (0..MAX_AUTHENTICATED)
            .map(|_| SlotTable::acquire(&table))
            .collect();
        // No connection is authenticated yet, so only the newest ones keep their slots.
        assert_eq!(
            connected.iter().filter(|slot| !is_evicted(slot)).count(),
            MIN_UNAUTHENTICATED
        );
        let mut busy: Vec<_> = (0..MAX_AUTHENTICATED)
            .map(|_| request(&table, &Client::Owner))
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
        assert!(request(&table, &Client::Owner).1.is_none());
        assert!(request(&table, &executor("1-1")).1.is_some());
        busy[7].1 = None;
        assert!(request(&table, &Client::Owner).1.is_some());
        assert!(is_evicted(&busy[7].0));
        for (slot, _) in &busy {
            slot.release();
        }
        assert!(lock(&table.entries).len() <= MIN_UNAUTHENTICATED + 3);
    }

    #[test]
    fn greedy_user_or_executor_keeps_only_a_fair_share() {
        let users = [Client::User("ada".into()), Client::User("bob".into())];
        for [greedy, other] in [users, [executor("1-1"), executor("1-2")]] {
            let (table, slots) = (small_table(), greedy.shared_slots());
            let fill = |client| (0..slots).map(|_| request(&table, client)).collect();
            let (first, second): (Vec<_>, Vec<_>) = (fill(&greedy), fill(&other));
            for connections in [&first, &second] {
                let served = connections
                    .iter()
                    .filter(|(slot, active)| active.is_some() && !is_evicted(slot));
                assert_eq!(served.count(), slots / 2);
            }
            assert!(request(&table, &greedy).1.is_none());
            assert!(request(&table, &Client::Owner).1.is_some());
        }
    }

    #[tokio::test(start_paused = true)]
    async fn full_table_delays_accepting_until_the_oldest_connection_had_its_turn() {
        let table = small_table();
        let slots: Vec<_> = (0..MIN_UNAUTHENTICATED)
            .map(|_| SlotTable::acquire(&table))
            .collect();
        assert_eq!(table.full_until(), Some(Instant::now() + MIN_LIFETIME));
        let _active = slots[5].begin_request(Client::Owner);
        assert_eq!(table.full_until(), None);
        SlotTable::acquire(&table);
        tokio::time::advance(MIN_LIFETIME).await;
        assert_eq!(table.full_until(), None);
        assert!(!slots.iter().any(is_evicted));
    }
}
