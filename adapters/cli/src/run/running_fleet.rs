//! The one place that touches a running fleet: what the rest of the command sees of it.

use crate::{
    reload::{
        watch::Observation,
        {Edit, Reloader},
    },
    run::{socket::ControlSocket, users::UsersFile},
};
use async_trait::async_trait;
pub use evenkeel::Event;
use evenkeel::{
    Running,
    core::{ExecutorId, Status, input::Shutdown},
    http::{Options, Server},
    kube::Reporter,
};
use std::{collections::BTreeMap, sync::Arc};
use tokio::{net::UnixListener, sync::watch};

/// What comes from a running fleet.
#[derive(Clone, Debug)]
pub enum Update {
    /// Something happened.
    Event(Event),
    /// The newest status.
    Status(Arc<Status>),
    /// The fleet file was edited.
    Edited(Edit),
    /// Something else that is good to know.
    Note(String),
    /// It has ended, well or not.
    Finished(Result<(), String>),
}

/// How far a fleet is known from here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncState {
    /// It was never led from here.
    NeverLed,
    /// It was, and its executors never seen.
    NotListed,
    /// So are its executors; or it has ended, and nobody waits for it.
    Synced,
}

/// A running fleet.
#[async_trait]
pub trait FleetControl: Send {
    /// What comes next. Nothing comes after `Finished`. May be dropped and asked again without loss.
    async fn next(&mut self) -> Update;

    /// End the fleet (LIVE-4).
    fn shutdown(&self, policy: Shutdown);

    /// How it is to end, where anybody has said so: others may by the control API.
    fn requested_shutdown(&self) -> Option<Shutdown>;

    /// Whether it ends by itself, since nobody had work.
    fn has_idled_out(&self) -> bool;

    /// How far the fleet is known from here.
    async fn sync_state(&self) -> SyncState;

    /// The executor has registered.
    fn registered(&self, executor: ExecutorId);

    /// The executor has drained.
    fn drained(&self, executor: ExecutorId);

    /// How many requests were sent so far, by verb.
    fn calls(&self) -> BTreeMap<&'static str, u64>;
}

/// The library's fleet.
pub struct RunningFleet {
    running: Running,
    /// Where others hear what happens, too.
    server: Option<Server>,
    /// Who may hire from its pools.
    users: Option<UsersFile>,
    /// By which users of this machine ask.
    socket: ControlSocket,
    /// Who tells the cluster why the fleet is not well.
    reporter: Option<Reporter>,
    reloader: Reloader,
    status: watch::Receiver<Arc<Status>>,
    /// Whether events, and whether statuses, may still come.
    open: (bool, bool),
}

impl RunningFleet {
    /// Drives a fleet that was just started, and passes on to the others what happens.
    pub fn new(
        running: Running,
        server: Option<Server>,
        users: Option<UsersFile>,
        mut socket: ControlSocket,
        reporter: Option<Reporter>,
        reloader: Reloader,
    ) -> Self {
        let listener = socket.take_listener();
        let mut fleet = Self {
            server,
            users,
            socket,
            reporter,
            reloader,
            status: running.handle.status(),
            running,
            open: (true, true),
        };
        if let Some(listener) = listener {
            fleet.serve(listener);
        }
        fleet
    }

    /// Serves on that socket, in place of the one before.
    fn serve(&mut self, listener: UnixListener) {
        match &mut self.server {
            Some(server) => server.replace_local(listener),
            None => {
                let (handle, options) = (self.running.handle.clone(), Options::default());
                self.server = Some(Server::start_local(listener, handle, options));
            }
        }
    }

    fn publish(&self, event: Event) -> Update {
        if let Some(server) = &self.server {
            server.tell(&event);
        }
        Update::Event(event)
    }

    /// Lets those who listen hear the end.
    pub async fn close(self) {
        if let Some(server) = self.server {
            server.close().await;
        }
    }
}

#[async_trait]
impl FleetControl for RunningFleet {
    async fn next(&mut self) -> Update {
        while self.open != (false, false) {
            tokio::select! {
                // What happened comes before the status that it led to, and all of it before the end.
                biased;
                event = self.running.events.recv(), if self.open.0 => match event {
                    Some(event) => {
                        if let Some(reporter) = &self.reporter {
                            reporter.tell(&event);
                        }
                        return self.publish(event);
                    }
                    None => self.open.0 = false,
                },
                Some(reason) = async { self.reporter.as_mut()?.trouble().await } => {
                    return self.publish(Event::Trouble(reason.into()));
                }
                Some(observation) = self.reloader.next() => match observation {
                    Observation::File(snapshot) => {
                        return Update::Edited(self.reloader.on_poll(&self.running.handle, snapshot));
                    }
                    Observation::WorkDir(message) => return Update::Note(message),
                },
                Some(hired) = async { self.server.as_mut()?.next_hire().await } => {
                    return Update::Note(hired);
                }
                Some(users) = async { Some(self.users.as_mut()?.changed().await) } => match users {
                    Ok(users) => {
                        let message = format!("the pool's users are read anew: {}", users.len());
                        self.server.iter().for_each(|server| server.set_users(users.clone()));
                        return Update::Note(message);
                    }
                    Err(reason) => {
                        let reason = format!("{reason}; the users stay as they were");
                        return self.publish(Event::Trouble(reason.into()));
                    }
                },
                rebound = self.socket.next_rebind() => {
                    if let Some(listener) = rebound.listener {
                        self.serve(listener);
                    }
                    if let Some(message) = rebound.message {
                        return Update::Note(message);
                    }
                }
                changed = self.status.changed(), if self.open.1 => match changed {
                    Ok(()) => return Update::Status(self.status.borrow_and_update().clone()),
                    Err(_) => self.open.1 = false,
                },
            }
        }
        let result = self.running.finished().await;
        Update::Finished(result.map_err(|error| error.to_string()))
    }

    // That the fleet has ended meanwhile is told by `next`.

    fn shutdown(&self, policy: Shutdown) {
        let _ = self.running.handle.shutdown(policy);
    }

    fn requested_shutdown(&self) -> Option<Shutdown> {
        self.running.handle.shutdown_asked()
    }

    fn has_idled_out(&self) -> bool {
        self.running.handle.has_idled_out()
    }

    async fn sync_state(&self) -> SyncState {
        match self.running.handle.snapshot().await {
            Ok(snapshot) if snapshot.incarnation() == 0 => SyncState::NeverLed,
            Ok(snapshot) if snapshot.listed_to().is_none() => SyncState::NotListed,
            _ => SyncState::Synced,
        }
    }

    fn registered(&self, executor: ExecutorId) {
        let _ = self.running.handle.registered(executor);
    }

    fn drained(&self, executor: ExecutorId) {
        let _ = self.running.handle.drained(executor);
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        self.running.handle.calls()
    }
}
