//! A watched value whose subscribers wake in a fixed order.
//!
//! tokio wakes the receivers of one `watch` channel in a random order, so a simulated run would not
//! repeat. Each subscriber therefore gets a channel of its own.

use evenkeel_port::util::lock;
use std::sync::{Arc, Mutex};
use tokio::sync::watch;

struct State<T> {
    value: T,
    has_changed: bool,
    /// The senders in the order of subscription, or `None` after the publisher was dropped.
    subscribers: Option<Vec<watch::Sender<T>>>,
}

/// The reading side.
#[derive(Clone)]
pub(crate) struct Published<T>(Arc<Mutex<State<T>>>);

impl<T: Clone> Published<T> {
    pub fn get(&self) -> T {
        lock(&self.0).value.clone()
    }

    /// Returns a receiver that has seen only the initial value.
    pub fn subscribe(&self) -> watch::Receiver<T> {
        let mut state = lock(&self.0);
        let (sender, mut receiver) = watch::channel(state.value.clone());
        if state.has_changed {
            receiver.mark_changed();
        }
        if let Some(subscribers) = &mut state.subscribers {
            if subscribers.len() == subscribers.capacity() {
                subscribers.retain(|sender| !sender.is_closed());
            }
            subscribers.push(sender);
        }
        receiver
    }
}

/// The writing side. Dropping it closes all receivers.
pub(crate) struct Publisher<T>(Published<T>);

impl<T: Clone> Publisher<T> {
    pub fn channel(value: T) -> (Self, Published<T>) {
        let state = State {
            value,
            has_changed: false,
            subscribers: Some(Vec::new()),
        };
        let published = Published(Arc::new(Mutex::new(state)));
        (Self(published.clone()), published)
    }

    pub fn get(&self) -> T {
        self.0.get()
    }

    pub fn publish(&self, value: T) {
        let mut state = lock(&self.0.0);
        (state.value, state.has_changed) = (value.clone(), true);
        let subscribers = state.subscribers.get_or_insert_default();
        subscribers.retain(|sender| !sender.is_closed());
        let subscribers = subscribers.clone();
        // Sending waits for a subscriber's borrow, during which the subscriber may need this lock.
        drop(state);
        for sender in subscribers {
            sender.send_replace(value.clone());
        }
    }
}

impl<T> Drop for Publisher<T> {
    fn drop(&mut self) {
        lock(&self.0.0).subscribers = None;
    }
}
