//! The way to the server: which client is used, and when another one is made. That happens beside the requests: one that waits
//! for it may be given up, and what has begun goes on.

use super::{
    config::{ConnectError, LoadedConfig},
    transport::TransportError,
};
use crate::lock::lock;
use evenkeel_core::input::Failure;
use jiff::Timestamp;
use kube::Client;
use std::{
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};
use tokio::sync::watch;

/// Where a plugin's credentials are not accepted, or can't be had, it is asked at most this often.
const PLUGIN_RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// The same while those before them are still good.
const EARLY_REFRESH_INTERVAL: Duration = Duration::from_secs(10);

/// Begins anew with other credentials after a 401, and with other connections after a request that nobody answered. Looks at
/// the configuration again where no connection can be made, or one breaks: the cluster may have another address or another
/// authority, and we another certificate.
pub(super) struct ClientManager {
    current: Mutex<ClientState>,
    /// Closes when what is under way has ended.
    refresh_done: Mutex<Option<watch::Receiver<()>>>,
}

#[derive(Clone)]
pub(super) struct ClientState {
    pub client: Client,
    /// Counts renewals: many requests may learn of the same expired token.
    pub generation: u64,
    /// What it was made from; None where it was given to us.
    config: Option<Arc<LoadedConfig>>,
    /// The credentials were refused.
    credentials_rejected: bool,
    /// A request was given up for want of an answer. All of its idle connections may be as dead, and each would cost
    /// another request its time.
    unresponsive: bool,
    /// No connection could be made, or it broke.
    connection_failed: bool,
    /// When the last try to make another one came to its end, or to this one.
    last_refresh: Option<Instant>,
}

/// What an access needs before it is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Refresh {
    NotNeeded,
    /// Others, which may come while it is used.
    Background,
    Required,
}

impl ClientState {
    fn new(client: Client, config: Option<LoadedConfig>, generation: u64) -> Self {
        Self {
            client,
            generation,
            config: config.map(Arc::new),
            credentials_rejected: false,
            unresponsive: false,
            connection_failed: false,
            last_refresh: None,
        }
    }

    fn needed_refresh(&self) -> Refresh {
        // It was given to us: its owner must see to it.
        let Some(config) = &self.config else {
            return Refresh::NotNeeded;
        };
        let now = Timestamp::now();
        let has_passed = |at: Option<Timestamp>| at.is_some_and(|at| at <= now);
        let (refresh, min_interval) =
            if self.credentials_rejected || has_passed(config.expires_at()) {
                // A file is read again at once: somebody may have logged in.
                match config.uses_plugin() {
                    true => (Refresh::Required, PLUGIN_RETRY_INTERVAL),
                    false => (Refresh::Required, Duration::ZERO),
                }
            } else if self.unresponsive || self.connection_failed {
                (Refresh::Required, Duration::ZERO)
            } else if has_passed(config.refresh_at()) {
                (Refresh::Background, EARLY_REFRESH_INTERVAL)
            } else {
                return Refresh::NotNeeded;
            };
        let tried_recently = self
            .last_refresh
            .is_some_and(|last_refresh| last_refresh.elapsed() < min_interval);
        if tried_recently {
            Refresh::NotNeeded
        } else {
            refresh
        }
    }

    fn check_usable(self) -> Result<Self, TransportError> {
        if self.credentials_rejected && self.config.is_some() {
            return Err(TransportError::NotSent(Failure::Unauthorized));
        }
        Ok(self)
    }
}

/// A request that waits for its answer. Whoever gives it up drops it.
pub(super) struct InFlightGuard<'a> {
    manager: &'a ClientManager,
    generation: u64,
    completed: bool,
}

impl InFlightGuard<'_> {
    pub(super) fn complete(mut self) {
        self.completed = true;
    }
}

impl Drop for InFlightGuard<'_> {
    fn drop(&mut self) {
        if !self.completed {
            self.manager
                .update_if_current(self.generation, |current| current.unresponsive = true);
        }
    }
}

impl ClientManager {
    /// With a client that its owner made.
    pub(super) fn from_client(client: Client) -> Self {
        Self::new(ClientState::new(client, None, 0))
    }

    /// With the client that this configuration makes.
    pub(super) async fn from_config(from_config: LoadedConfig) -> Result<Self, ConnectError> {
        let state = ClientState::new(from_config.client().await?, Some(from_config), 0);
        Ok(Self::new(state))
    }

    fn new(state: ClientState) -> Self {
        Self {
            current: Mutex::new(state),
            refresh_done: Mutex::default(),
        }
    }

    /// The client to use. Waits for another one where the last can't be used.
    pub(super) async fn current_client(self: &Arc<Self>) -> Result<ClientState, TransportError> {
        let current = lock(&self.current).clone();
        match current.needed_refresh() {
            Refresh::NotNeeded => return current.check_usable(),
            Refresh::Background => {
                self.start_refresh();
                return Ok(current);
            }
            Refresh::Required => {}
        }
        // Nothing is ever said there, but that it is closed.
        let _ = self.start_refresh().changed().await;
        lock(&self.current).clone().check_usable()
    }

    /// Begins to make another client, if nobody does that already.
    fn start_refresh(self: &Arc<Self>) -> watch::Receiver<()> {
        let mut refresh_done = lock(&self.refresh_done);
        if let Some(in_progress) = refresh_done
            .as_ref()
            .filter(|receiver| receiver.has_changed().is_ok())
        {
            return in_progress.clone();
        }
        let (done_tx, done_rx) = watch::channel(());
        let manager = Arc::clone(self);
        tokio::spawn(async move {
            manager.refresh().await;
            drop(done_tx);
        });
        *refresh_done = Some(done_rx.clone());
        done_rx
    }

    async fn refresh(&self) {
        let last = lock(&self.current).clone();
        let Some(previous) = last.config.as_deref() else {
            return;
        };
        // Where only the way there is in doubt, credentials are used for as long as they are good.
        let connection_problem = last.unresponsive || last.connection_failed;
        let config = match previous
            .reload(!last.credentials_rejected, connection_problem)
            .await
        {
            Ok(config) => config,
            Err(error) => return self.on_refresh_failed(&last, &error),
        };
        if !last.unresponsive && !last.credentials_rejected && config.is_equivalent(previous) {
            let config = Arc::new(config);
            return self.update_if_current(last.generation, |current| {
                current.config = Some(Arc::clone(&config));
                current.connection_failed = false;
                current.last_refresh = Some(Instant::now());
            });
        }
        match config.client().await {
            Ok(client) => {
                let mut state = ClientState::new(client, Some(config), last.generation + 1);
                state.last_refresh = Some(Instant::now());
                *lock(&self.current) = state;
            }
            Err(error) => self.on_refresh_failed(&last, &error),
        }
    }

    /// What was there is used on, as long as it is accepted.
    fn on_refresh_failed(&self, last: &ClientState, error: &ConnectError) {
        tracing::warn!(%error, "the way to the cluster could not be read anew");
        self.update_if_current(last.generation, |current| {
            (current.unresponsive, current.connection_failed) = (false, false);
            current.last_refresh = Some(Instant::now());
        });
    }

    pub(super) fn track_request(&self, generation: u64) -> InFlightGuard<'_> {
        InFlightGuard {
            manager: self,
            generation,
            completed: false,
        }
    }

    /// The server, or the way there, did not accept the credentials.
    pub(super) fn mark_credentials_rejected(&self, generation: u64) {
        self.update_if_current(generation, |current| current.credentials_rejected = true);
    }

    /// No connection could be made, or it broke.
    pub(super) fn mark_connection_failed(&self, generation: u64) {
        self.update_if_current(generation, |current| current.connection_failed = true);
    }

    /// Says that of the client in use, if it is still the one of that generation.
    fn update_if_current(&self, generation: u64, update: impl Fn(&mut ClientState)) {
        let mut current = lock(&self.current);
        if current.generation == generation {
            update(&mut current);
        }
    }
}
