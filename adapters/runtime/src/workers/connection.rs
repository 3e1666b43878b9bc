//! The connection of one slot.

/// A connection of its own, or a clone of a shared client.
pub(super) struct Connection<C> {
    pub value: C,
    /// A clone that no task uses. Each slot has one, so that a task can clone it without a lock.
    original: Option<SharedClient<C>>,
}

struct SharedClient<C> {
    client: C,
    clone: fn(&C) -> C,
}

impl<C> Connection<C> {
    pub fn new(value: C) -> Self {
        let original = None;
        Self { value, original }
    }

    pub fn shared(client: &C) -> Self
    where
        C: Clone,
    {
        Self::of(client, C::clone)
    }

    fn of(client: &C, clone: fn(&C) -> C) -> Self {
        Self {
            value: clone(client),
            original: Some(SharedClient {
                client: clone(client),
                clone,
            }),
        }
    }

    /// Returns what takes the place of a connection whose message may be incomplete, if anything.
    pub fn replacement(&self) -> Option<Self> {
        let original = self.original.as_ref()?;
        Some(Self::of(&original.client, original.clone))
    }
}
