//! The interface between the run loop and a running fleet. It merges all event sources into one
//! stream of updates.

use super::{
    Edit,
    api::{access::AccessFiles, socket::ControlSocket},
    reload::{Reloader, watch::Observation},
    reported::{Report, ReportedFleet},
};
use async_trait::async_trait;
use evenkeel_core::{Status, fleet::StandIn, input::Shutdown};
use evenkeel_http::Server;
use evenkeel_runtime::{Event, Handle, Internals};
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::watch;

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

/// The operations that the run loop needs from a fleet. Tests implement it with a script.
#[async_trait]
pub trait FleetControl: Send {
    /// Waits for the next update. `Finished` is the last one. Cancellation-safe.
    async fn next(&mut self) -> Update;

    /// Starts shutting down the fleet (LIVE-4).
    fn shutdown(&self, policy: Shutdown);

    /// Returns the policy for a fleet file that names none.
    fn default_shutdown(&self) -> Shutdown;

    /// Returns the policy of a requested shutdown, if any. The request may have come through the
    /// control API.
    fn requested_shutdown(&self) -> Option<Shutdown>;

    /// Returns whether the fleet is shutting itself down because it was idle for too long.
    fn has_idled_out(&self) -> bool;

    /// Makes the fleet register executors and confirm drains in place of an engine.
    fn stand_in(&self, mode: StandIn);

    /// Returns the number of requests sent so far, by verb.
    fn calls(&self) -> BTreeMap<&'static str, u64>;
}

/// A running fleet, together with the services around it.
pub struct RunningFleet {
    fleet: ReportedFleet,
    /// The control API server, which forwards events to its clients.
    server: Option<Server>,
    /// The files with the control API's users and certificate.
    access: Option<AccessFiles>,
    /// The Unix socket through which local commands reach the fleet.
    socket: Option<ControlSocket>,
    reloader: Reloader,
    status: watch::Receiver<Arc<Status>>,
    /// Whether the event channel and the status channel, in that order, are still open.
    open: (bool, bool),
}

impl RunningFleet {
    /// Wraps a fleet that has just started, and serves its control API on the local socket.
    pub fn new(
        fleet: ReportedFleet,
        mut server: Option<Server>,
        access: Option<AccessFiles>,
        mut socket: Option<ControlSocket>,
        reloader: Reloader,
    ) -> Self {
        if let Some(socket) = &mut socket {
            socket.serve(&mut server, fleet.handle());
        }
        Self {
            server,
            access,
            socket,
            reloader,
            status: fleet.handle().status(),
            fleet,
            open: (true, true),
        }
    }

    pub fn handle(&self) -> &Handle {
        self.fleet.handle()
    }

    /// Returns the reloader, and the handle that it applies edits to.
    pub fn reloader(&mut self) -> (&mut Reloader, &Handle) {
        (&mut self.reloader, self.fleet.handle())
    }

    /// Shows in the status whether the fleet file's latest version was rejected.
    fn show_rejection(&self) {
        let remedy = "correct the fleet file, or restart the driver if the message says so";
        let problem = self.reloader.rejection.as_deref();
        if let Some(server) = &self.server {
            server.set_problem("fleet_file", problem.map(|message| (message, remedy)));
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
                report = self.fleet.next(), if self.open.0 => match report {
                    Some(Report::Event(event)) => return self.publish(event),
                    Some(Report::Warning(reason)) => return self.publish(Event::Trouble(reason.into())),
                    None => self.open.0 = false,
                },
                Some(observation) = self.reloader.next() => match observation {
                    Observation::File(snapshot) => {
                        let edit = self.reloader.on_poll(self.fleet.handle(), snapshot);
                        self.show_rejection();
                        return Update::Edited(edit);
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
                Some(message) = async { Some(self.socket.as_mut()?.next_rebind().await) } => {
                    if let Some(socket) = &mut self.socket {
                        socket.serve(&mut self.server, self.fleet.handle());
                    }
                    if let Some(message) = message {
                        return Update::Note(message);
                    }
                }
                changed = self.status.changed(), if self.open.1 => match changed {
                    Ok(()) => return Update::Status(self.status.borrow_and_update().clone()),
                    Err(_) => self.open.1 = false,
                },
            }
        }
        let result = self.fleet.finished().await;
        Update::Finished(result.map_err(|error| error.to_string()))
    }

    // The methods below ignore errors: they only fail if the fleet has stopped, which `next`
    // reports.

    fn shutdown(&self, policy: Shutdown) {
        let _ = self.handle().shutdown(policy);
    }

    fn default_shutdown(&self) -> Shutdown {
        self.handle().default_shutdown()
    }

    fn requested_shutdown(&self) -> Option<Shutdown> {
        self.handle().requested_shutdown()
    }

    fn has_idled_out(&self) -> bool {
        self.handle().has_idled_out()
    }

    fn stand_in(&self, mode: StandIn) {
        Internals(self.handle()).stand_in(mode);
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        self.handle().calls()
    }
}
