//! The interface between the run loop and a running fleet. It merges all event sources into one
//! stream of updates.

use crate::{
    reload::{
        watch::Observation,
        {Edit, Reloader},
    },
    run::{access::AccessFiles, socket::ControlSocket},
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

/// An update from a running fleet.
#[derive(Clone, Debug)]
pub enum Update {
    /// An event from the fleet.
    Event(Event),
    /// The latest status.
    Status(Arc<Status>),
    /// The fleet file was edited.
    Edited(Edit),
    /// An informational message.
    Note(String),
    /// The fleet has stopped, successfully or with an error.
    Finished(Result<(), String>),
}

/// How far this controller has got in taking over the fleet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncState {
    /// The controller has never held the lease.
    NeverLed,
    /// The controller has held the lease but has never listed the executors.
    NotListed,
    /// The controller has listed the executors, or has already stopped so that there is nothing to
    /// wait for.
    Synced,
}

/// The operations that the run loop needs from a fleet. Tests implement it with a script.
#[async_trait]
pub trait FleetControl: Send {
    /// Waits for the next update. `Finished` is the last one. Cancellation-safe.
    async fn next(&mut self) -> Update;

    /// Starts shutting down the fleet (LIVE-4).
    fn shutdown(&self, policy: Shutdown);

    /// Returns the policy of a requested shutdown, if any. The request may have come through the
    /// control API.
    fn requested_shutdown(&self) -> Option<Shutdown>;

    /// Returns whether the fleet is shutting itself down because it was idle for too long.
    fn has_idled_out(&self) -> bool;

    /// Returns how far this controller has got in taking over the fleet.
    async fn sync_state(&self) -> SyncState;

    /// Reports that the executor has registered.
    fn registered(&self, executor: ExecutorId);

    /// Reports that the executor has drained.
    fn drained(&self, executor: ExecutorId);

    /// Returns the number of requests sent so far, by verb.
    fn calls(&self) -> BTreeMap<&'static str, u64>;
}

/// A fleet run by the library, together with the services around it.
pub struct RunningFleet {
    running: Running,
    /// The control API server, which forwards events to its clients.
    server: Option<Server>,
    /// The files with the control API's users and certificate.
    access: Option<AccessFiles>,
    /// The Unix socket through which local commands reach the fleet.
    socket: ControlSocket,
    /// Reports the fleet's problems as Kubernetes Events.
    reporter: Option<Reporter>,
    reloader: Reloader,
    status: watch::Receiver<Arc<Status>>,
    /// Whether the event channel and the status channel, in that order, are still open.
    open: (bool, bool),
}

impl RunningFleet {
    /// Wraps a fleet that has just started, and serves its control API on the local socket.
    pub fn new(
        running: Running,
        server: Option<Server>,
        access: Option<AccessFiles>,
        mut socket: ControlSocket,
        reporter: Option<Reporter>,
        reloader: Reloader,
    ) -> Self {
        let listener = socket.take_listener();
        let mut fleet = Self {
            server,
            access,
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

    /// Serves the control API on `listener`, replacing the previous local socket.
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
            server.publish(&event);
        }
        Update::Event(event)
    }

    /// Closes the server, letting its clients receive the final notices.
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
                // Deliver events before the status that they caused, and both before `Finished`.
                biased;
                event = self.running.events.recv(), if self.open.0 => match event {
                    Some(event) => {
                        if let Some(reporter) = &self.reporter {
                            reporter.observe(&event);
                        }
                        return self.publish(event);
                    }
                    None => self.open.0 = false,
                },
                Some(reason) = async { self.reporter.as_mut()?.next_warning().await } => {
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
                Some(()) = async { self.access.as_mut()?.changed().await } => {
                    let access = self.access.as_mut().zip(self.server.as_ref());
                    match access.and_then(|(access, server)| access.apply(server)) {
                        Some(Ok(message)) => return Update::Note(message),
                        Some(Err(reason)) => return self.publish(Event::Trouble(reason.into())),
                        None => {}
                    }
                }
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

    // The methods below ignore errors: they only fail if the fleet has stopped, which `next`
    // reports.

    fn shutdown(&self, policy: Shutdown) {
        let _ = self.running.handle.shutdown(policy);
    }

    fn requested_shutdown(&self) -> Option<Shutdown> {
        self.running.handle.requested_shutdown()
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
