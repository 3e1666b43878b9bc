//! Returns the hired executor to the pool when the command ends early. Otherwise the pool would
//! keep the executor while it waits for this client to reconnect.

use super::Args;
use crate::runtime::runtime;
use http::Method;
use serde_json::Value;
use std::{
    io,
    sync::{Arc, Mutex, PoisonError},
    thread,
};
use tokio::signal::unix::{SignalKind, signal};

/// A handle to release the executor that this command holds.
#[derive(Clone)]
pub struct Release {
    args: Args,
    executor: Arc<Mutex<Option<String>>>,
}

impl Release {
    /// Returns a handle, and makes SIGINT and SIGTERM release the executor and exit.
    pub fn on_signal(args: Args) -> io::Result<Self> {
        let runtime = runtime()?;
        let (mut term, mut interrupt) = {
            let _guard = runtime.enter();
            let (term, interrupt) = (SignalKind::terminate(), SignalKind::interrupt());
            (signal(term)?, signal(interrupt)?)
        };
        let executor = Arc::default();
        let handle = Self { args, executor };
        let release = handle.clone();
        thread::spawn(move || {
            let status = runtime.block_on(async {
                tokio::select! {
                    _ = term.recv() => 143,
                    _ = interrupt.recv() => 130,
                }
            });
            // Hold the lock until the exit, so that the main thread cannot report the loss of the
            // executor and exit with its status first.
            let executor = release.executor.lock();
            release.kill(executor.as_ref().ok().and_then(|id| id.as_deref()));
            std::process::exit(status);
        });
        Ok(handle)
    }

    /// Sets the executor to release, and returns the previous one.
    pub fn set(&self, executor: Option<String>) -> Option<String> {
        let mut current = self.executor.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut current, executor)
    }

    /// Releases the executor, if there is one.
    pub fn now(&self) {
        self.kill(self.set(None).as_deref());
    }

    /// Errors are ignored, because the pool also deletes an executor whose client is gone.
    fn kill(&self, executor: Option<&str>) {
        if let Some(id) = executor
            && let Ok(api) = self.args.api()
        {
            let _ = api.send_json(Method::POST, &format!("executors/{id}/kill"), &Value::Null);
        }
    }
}
