//! State that all processes of one run share.

use std::{
    any::Any,
    cell::{Cell, RefCell},
    sync::Arc,
};

thread_local! {
    /// The values of the run on this thread, or `None` on any other thread.
    static VALUES: RefCell<Option<Vec<Box<dyn Any>>>> = const { RefCell::new(None) };
    static SEED: Cell<Option<u64>> = const { Cell::new(None) };
}

/// Returns the current run's seed, from which a test can derive its own random choices.
///
/// # Panics
/// Panics if it is not called from a simulated driver or worker.
#[must_use]
pub fn seed() -> u64 {
    let seed = SEED.get();
    seed.expect("`seed` must be called from a simulated driver or worker")
}

/// Returns the current run's instance of `T`, which stands for something outside the processes, such
/// as the driver's address or a database.
///
/// The driver and all workers get the same instance, and it survives their crashes. Each run starts
/// with a new `T::default()`. A `static` or a captured variable would instead mix the state of runs,
/// which execute in parallel.
///
/// # Panics
/// Panics if it is not called from a simulated driver or worker.
#[must_use]
pub fn shared<T: Default + 'static>() -> Arc<T> {
    let existing = VALUES.with_borrow(|values| {
        let values = values.as_ref();
        let values = values.expect("`shared` must be called from a simulated driver or worker");
        values.iter().find_map(|it| it.downcast_ref().cloned())
    });
    existing.unwrap_or_else(|| {
        let value = Arc::<T>::default();
        VALUES.with_borrow_mut(|values| {
            values.get_or_insert_default().push(Box::new(value.clone()));
        });
        value
    })
}

/// Calls `run` with a new set of shared values.
pub(crate) fn scope<R>(seed: u64, run: impl FnOnce() -> R) -> R {
    SEED.set(Some(seed));
    VALUES.set(Some(Vec::new()));
    let result = run();
    drop(VALUES.take());
    result
}
