//! Captures the panics on a run's thread. tokio catches those of spawned tasks, so only the panic
//! hook sees them all.

use std::{
    cell::{Cell, RefCell},
    panic::{self, PanicHookInfo},
    sync::Once,
};

#[derive(Default)]
pub(crate) struct Panic {
    pub location: String,
    pub message: String,
}

thread_local! {
    /// Whether a captured panic is also printed, or `None` if this thread captures none.
    static IS_VERBOSE: Cell<Option<bool>> = const { Cell::new(None) };
    static FIRST: RefCell<Option<Panic>> = const { RefCell::new(None) };
}

/// Captures all later panics of this thread. Other threads keep the previous hook.
pub(crate) fn capture(is_verbose: bool) {
    static INSTALL: Once = Once::new();
    INSTALL.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            let is_verbose = IS_VERBOSE.get();
            if is_verbose.is_some() {
                // This fails only while the thread exits, after the run.
                let _ = FIRST.try_with(|first| {
                    first.borrow_mut().get_or_insert_with(|| describe(info));
                });
            }
            if is_verbose != Some(false) {
                previous(info);
            }
        }));
    });
    IS_VERBOSE.set(Some(is_verbose));
}

/// Returns the first panic since the last call.
pub(crate) fn take() -> Option<Panic> {
    FIRST.take()
}

fn describe(info: &PanicHookInfo<'_>) -> Panic {
    let payload = info.payload();
    let message = payload.downcast_ref::<&str>().copied();
    let message = message.or_else(|| payload.downcast_ref::<String>().map(String::as_str));
    Panic {
        location: info.location().map(ToString::to_string).unwrap_or_default(),
        message: message.unwrap_or("no message").to_owned(),
    }
}
