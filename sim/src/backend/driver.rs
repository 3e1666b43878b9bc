//! A simulated driver: a controller, its own wrapper, and the tasks that execute its requests.
//! Dropping it is a crash.

use super::{client::Client, plan::Plan};
use crate::search::FLEET;
use evenkeel::{
    backend::BackendCluster,
    core::{
        ActionId, Controller, RequestId, Revision, Span, Time,
        input::Failure,
        observed::{Input, Outcome, WatchEvent},
    },
    fake::World,
    port::{Cluster, Lease, LeaseError, ListParams, Request},
    runtime::Identity,
};
use evenkeel_backend::MemoryStorage;
use evenkeel_runtime::{LeaseKeeper, LeaseStep};
use futures::StreamExt as _;
use jiff::Timestamp;
use std::{collections::BTreeMap, sync::Arc, time::Duration};
use tokio::{
    sync::mpsc::UnboundedSender,
    task::{AbortHandle, JoinSet},
    time::{sleep, timeout},
};

/// A response for the driver with this serial number.
pub(super) type Message = (u32, Response);

pub(super) enum Response {
    Input(Box<Input>),
    Lease(Result<Option<Lease>, LeaseError>),
}

pub(super) struct Driver {
    pub serial: u32,
    /// The simulation time that is zero on this driver's clock.
    pub started: Time,
    pub controller: Controller,
    pub keeper: LeaseKeeper,
    pub lease_outage_until: Time,
    cluster: Arc<BackendCluster>,
    request_timeout: Duration,
    tasks: JoinSet<()>,
    /// The tasks of the open lists and watches.
    streams: BTreeMap<RequestId, AbortHandle>,
    messages: UnboundedSender<Message>,
}

impl Driver {
    /// Starts a driver. It takes the lease at once from a dead driver on the same `host`.
    pub fn start(
        plan: &Plan,
        client: Client,
        storage: MemoryStorage,
        host: u32,
        messages: UnboundedSender<Message>,
    ) -> Self {
        let (serial, config) = (client.driver, &plan.config);
        let identity = Identity::synthetic(&format!("host-{host}"), serial);
        Self {
            serial,
            started: client.scheduler.now(),
            controller: Controller::new(config.clone(), FLEET.into()),
            keeper: LeaseKeeper::new(identity, config.living.lease_duration),
            lease_outage_until: Time(0),
            cluster: Arc::new(BackendCluster::in_memory(
                client,
                FLEET,
                storage,
                plan.options.clone(),
            )),
            request_timeout: Duration::from_millis(config.growing.request_timeout.0),
            tasks: JoinSet::new(),
            streams: BTreeMap::new(),
            messages,
        }
    }

    /// Returns the driver's monotonic time and its wall-clock time.
    pub fn clocks(&self, now: Time) -> (Time, Timestamp) {
        (Time(now.since(self.started).0), World::wall(now))
    }

    pub fn wakes_at(&self) -> Option<Time> {
        let (at, _) = self.controller.wake_at()?;
        Some(self.started.after(Span(at.0)))
    }

    /// Returns a function that delivers an input to this driver.
    pub fn sender(&self) -> impl Fn(Input) + Send + Sync + use<> {
        let (serial, messages) = (self.serial, self.messages.clone());
        move |input| drop(messages.send((serial, Response::Input(Box::new(input)))))
    }

    fn spawn(&mut self, task: impl Future<Output = ()> + Send + 'static) -> AbortHandle {
        while let Some(result) = self.tasks.try_join_next() {
            if let Some(panic) = result.err().and_then(|error| error.try_into_panic().ok()) {
                std::panic::resume_unwind(panic);
            }
        }
        self.tasks.spawn(task)
    }

    pub fn submit(&mut self, action: ActionId, request: Request) {
        let (cluster, send, limit) = (self.cluster.clone(), self.sender(), self.request_timeout);
        self.spawn(async move {
            let outcome = timeout(limit, cluster.submit(request)).await;
            let outcome = outcome.unwrap_or(Outcome::Unclear(Failure::TimedOut.into()));
            send(Input::Answered { action, outcome });
        });
    }

    pub fn list(&mut self, request: RequestId, options: ListParams, started: Time) {
        let (cluster, send, limit) = (self.cluster.clone(), self.sender(), self.request_timeout);
        let task = self.spawn(async move {
            let outcome = cluster.list(options, limit).await;
            send(Input::Listed {
                request,
                started,
                outcome,
            });
        });
        self.streams.insert(request, task);
    }

    pub fn watch(&mut self, request: RequestId, from: Revision) {
        let (cluster, send) = (self.cluster.clone(), self.sender());
        let task = self.spawn(async move {
            let send = |event| send(Input::Watched { request, event });
            match cluster.watch(from).await {
                Ok(mut events) => {
                    while let Some(event) = events.next().await {
                        send(event);
                    }
                }
                Err(end) => send(WatchEvent::Ended(end)),
            }
        });
        self.streams.insert(request, task);
    }

    pub fn close(&mut self, request: RequestId) {
        if let Some(task) = self.streams.remove(&request) {
            task.abort();
        }
    }

    pub fn lease_step(&mut self, now: Time, step: LeaseStep) {
        let request = match step {
            LeaseStep::Say(result) => return self.sender()(self.keeper.to_input(result)),
            LeaseStep::Ask(request) => request,
        };
        let (cluster, serial, messages) =
            (self.cluster.clone(), self.serial, self.messages.clone());
        let is_reachable = now >= self.lease_outage_until;
        self.spawn(async move {
            sleep(Duration::from_millis(1)).await;
            let response = match is_reachable {
                true => cluster.lease(request).await,
                false => Err(LeaseError::Failed(Failure::Unreachable)),
            };
            let _ = messages.send((serial, Response::Lease(response)));
        });
    }
}
