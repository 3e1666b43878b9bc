//! One driver's connection to the simulated cluster.
//!
//! Unlike a `FakeCluster`, it takes the time from the run and not from its caller's runtime, and a
//! request that was sent arrives even if its sender has timed out or crashed.

#[cfg(any(feature = "link", programs))]
pub(crate) mod link;

use crate::{
    checks::Sent,
    inject::{Moment, REQUESTS, RESPONSES},
    state::{State, lock},
    trace::describe_input,
};
use async_trait::async_trait;
use evenkeel::{
    Cluster, Span,
    api::waits::{self, PendingReason},
    core::{
        Name, Output, Revision,
        input::Failure,
        observed::{Error, Input, Listing, Outcome, Report, WatchEnd, WatchEvent},
    },
    fake::{self, Kind, WatchId, World},
    port::{
        AvoidedNodes, ClusterInfo, Inspect, Lease, LeaseError, LeaseRequest, ListParams, Observer,
        Request, Simulated, Step,
    },
};
use evenkeel_sim::test_case::Verb;
use futures::stream::{self, BoxStream, StreamExt as _};
use std::{
    collections::BTreeMap,
    future::pending,
    io,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};
use tokio::{
    sync::oneshot,
    time::{sleep, timeout},
};

#[derive(Clone)]
pub(crate) struct Connection {
    pub state: Arc<Mutex<State>>,
    pub fleet: Name,
    pub driver: u32,
}

/// The connection of the running driver.
#[derive(Default)]
pub(crate) struct CurrentConnection(pub Mutex<Option<Connection>>);

/// Returns the driver's connection for another fleet on the same simulated cluster. All faults and
/// checks apply to that fleet too, and [`Pod::fleet`](crate::Pod::fleet) tells its workers apart.
///
/// # Panics
/// Panics if it is not called from a simulated driver.
#[must_use]
pub fn cluster_for(fleet: &str) -> Arc<dyn Cluster> {
    let current = lock(&crate::shared::<CurrentConnection>().0).clone();
    Arc::new(Connection {
        fleet: fleet.into(),
        ..current.expect("`cluster_for` must be called from a simulated driver")
    })
}

/// The type of a request, for the generator and for the fake cluster.
struct Target(Verb, Kind, fake::Verb);

impl Connection {
    /// Returns the state at the current time.
    pub fn state(&self) -> MutexGuard<'_, State> {
        let mut state = lock(&self.state);
        if let Some(now) = state.clock.and_then(|clock| clock()) {
            state.advance(now);
        }
        state
    }

    /// Returns the state, unless this driver has crashed and only awaits the end of its step.
    fn state_if_alive(&self) -> Option<MutexGuard<'_, State>> {
        Some(self.state()).filter(|state| state.driver == Some(self.driver))
    }

    /// Waits while this direction of the link to the API server is cut.
    async fn wait_for_link(&self, direction: &str) {
        let remaining = |state: &State| Some(state.end_of(direction)?.since(state.now()));
        while let Some(remaining) = { remaining(&self.state()) } {
            sleep(remaining.max(Span(1)).into()).await;
        }
    }

    /// Sends a request, which `handle` executes when it arrives. Its second argument is whether the
    /// sender has stopped waiting.
    async fn request<R: Send + 'static>(
        &self,
        Target(verb, kind, api_verb): Target,
        describe: impl Fn() -> String,
        handle: impl FnOnce(&mut State, bool) -> R + Send + 'static,
    ) -> R {
        self.wait_for_link(REQUESTS).await;
        let (reply_tx, reply_rx) = oneshot::channel();
        let round_trip = self.state_if_alive().map(|mut state| {
            let effect = state.intercept(verb, describe);
            let (there, back) = state.world.latency();
            let there = Span(there.0 + effect.delay.0);
            let arrival = state.now().after(there);
            state.set_timer(arrival, move |state| {
                match effect.error {
                    Some(fake::Fault::NotSent) => return,
                    Some(error) if state.is_api_reachable() => {
                        state.world.fail_next(kind, api_verb, error);
                    }
                    _ => {}
                }
                let response = handle(state, reply_tx.is_closed());
                drop(reply_tx.send(response));
            });
            Span(there.0 + back.0)
        });
        if let Some(round_trip) = round_trip {
            sleep(round_trip.into()).await;
            self.wait_for_link(RESPONSES).await;
            if self.state_if_alive().is_some()
                && let Ok(response) = reply_rx.await
            {
                return response;
            }
        }
        pending().await
    }

    /// Applies a write without latency. The only fault that affects it is an outage.
    fn write_immediately(&self, request: &Request) -> Outcome {
        let is_connected = |it: &State| it.is_api_reachable() && it.end_of(REQUESTS).is_none();
        let Some(mut state) = self.state_if_alive().filter(|it| is_connected(it)) else {
            return Outcome::Unclear(Failure::Unreachable.into());
        };
        let outcome = state.world.submit(&self.fleet, request);
        state.publish_changes();
        outcome
    }
}

#[async_trait]
impl Cluster for Connection {
    fn fleet(&self) -> &str {
        &self.fleet
    }

    async fn list(&self, options: ListParams, limit: Duration) -> Result<Listing, Error> {
        let target = Target(Verb::List, Kind::Pods, fake::Verb::List);
        let describe = || "a list of the pods".to_owned();
        let fleet = self.fleet.clone();
        let list = self.request(target, describe, move |state, _| {
            state.world.list_pods(&fleet, options)
        });
        let listed = timeout(limit, list).await;
        Ok(listed.unwrap_or(Err(Failure::TimedOut))?)
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        let target = Target(Verb::Watch, Kind::Pods, fake::Verb::Watch);
        let describe = || "a watch request".to_owned();
        let fleet = self.fleet.clone();
        let open = self.request(target, describe, move |state, _| {
            state.world.open_pod_watch(&fleet, from)
        });
        let watch = Watch(self.clone(), open.await?);
        Ok(stream::unfold(Some(watch), |watch| async { Some(watch?.next().await) }).boxed())
    }

    async fn submit(&self, request: Request) -> Outcome {
        let Some((target, what, name)) = classify(&request) else {
            return self.write_immediately(&request);
        };
        let describe = move || format!("the request to {what} {name}");
        let fleet = self.fleet.clone();
        self.state().of(&fleet).check_observed();
        let sent = self.state().of(&fleet).checks.take_sent();
        self.request(target, describe, move |state, is_late| {
            apply_write(state, &fleet, &request, sent, is_late)
        })
        .await
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        let (verb, what) = match request {
            LeaseRequest::Get => (fake::Verb::Get, "read"),
            LeaseRequest::Create(_) => (fake::Verb::Create, "create"),
            LeaseRequest::Replace { .. } => (fake::Verb::Update, "update"),
            LeaseRequest::Delete { .. } => (fake::Verb::Delete, "delete"),
        };
        let target = Target(Verb::Lease, Kind::Leases, verb);
        let describe = || format!("the request to {what} the Lease");
        let fleet = self.fleet.clone();
        if !matches!(request, LeaseRequest::Get) {
            self.state().of(&fleet).check_observed();
        }
        self.request(target, describe, move |state, _| {
            state.world.lease(&fleet, &request)
        })
        .await
    }

    fn info(&self) -> ClusterInfo {
        ClusterInfo::new("a simulated cluster")
    }

    async fn prepare(&self, request: Request, avoid: &AvoidedNodes) -> Request {
        self.state().world.prepare(request, avoid)
    }

    fn simulated(&self) -> Option<&dyn Simulated> {
        Some(self)
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }
}

impl Inspect for Connection {
    fn waits_for(&self, pod: &str) -> Option<PendingReason> {
        waits::of_status(self.state().world.pod(pod)?)
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        self.state().world.calls(&self.fleet)
    }
}

impl Simulated for Connection {
    fn wall_clock(&self) -> jiff::Timestamp {
        World::wall(self.state().now())
    }

    fn driver_name(&self) -> String {
        self.state().of(&self.fleet).checks.holder()
    }

    fn observer(&self) -> Arc<dyn Observer> {
        let controller = self.state().of(&self.fleet).checks.next_controller();
        Arc::new(ControllerObserver(self.clone(), controller))
    }
}

/// Returns a write's type, what it does, and the name of its object. Returns `None` for a write that
/// is not an action of the controller.
fn classify(request: &Request) -> Option<(Target, &'static str, Name)> {
    use fake::Verb::{Create, Delete, Patch};
    let (verb, kind, api_verb, what, name) = match request {
        Request::Create { name, .. } => (Verb::Create, Kind::Pods, Create, "create pod", name),
        Request::Delete { name, .. } => (Verb::Delete, Kind::Pods, Delete, "delete pod", name),
        Request::MarkFinished { name, .. } => (Verb::Patch, Kind::Pods, Patch, "label pod", name),
        Request::Resize { name, .. } => (Verb::Patch, Kind::PodResize, Patch, "resize pod", name),
        Request::CreateClaim { name, .. } => {
            (Verb::Claim, Kind::Claims, Create, "create claim", name)
        }
        Request::DeleteClaim { name } => (Verb::Claim, Kind::Claims, Delete, "delete claim", name),
        _ => return None,
    };
    Some((Target(verb, kind, api_verb), what, name.clone()))
}

fn apply_write(
    state: &mut State,
    fleet: &Name,
    request: &Request,
    sent: Option<Sent>,
    is_late: bool,
) -> Outcome {
    let mut manifest = serde_json::Value::Null;
    if let Request::Create { manifest: text, .. } | Request::CreateClaim { manifest: text, .. } =
        request
    {
        manifest = serde_json::from_str(text).unwrap_or_default();
    }
    // The owner is outside the simulation. Without this, the garbage collector would delete the object.
    let owners = manifest["metadata"]["ownerReferences"].as_array();
    for owner in owners.into_iter().flatten() {
        state
            .world
            .add_owner(owner["uid"].as_str().unwrap_or_default());
    }
    let created = match request {
        Request::Create { name, .. } => Some((&**name, manifest)),
        _ => None,
    };
    let write = |world: &mut World| world.submit(fleet, request);
    observe_write(state, fleet, created, sent, is_late, write)
}

/// Executes and checks a write. `created` has the name and the manifest of the pod that it creates.
fn observe_write<R>(
    state: &mut State,
    fleet: &Name,
    created: Option<(&str, serde_json::Value)>,
    sent: Option<Sent>,
    is_late: bool,
    write: impl FnOnce(&mut World) -> R,
) -> R {
    let before = state.world.revision();
    let outcome = write(&mut state.world);
    let created_name = created.as_ref().map(|(name, _)| *name);
    // An error may hide that the write took effect.
    let is_applied = state.world.revision() != before;
    if let Some((name, manifest)) = created
        && let Some(pod) = state.world.pod(name).filter(|_| is_applied)
    {
        state.manifests.insert(pod.metadata.uid.clone(), manifest);
    }
    if let Some(sent) = sent.filter(|_| is_applied) {
        state.of(fleet).check_write(&sent, created_name, is_late);
    }
    outcome
}

/// An open watch. Dropping it closes the watch.
struct Watch(Connection, WatchId);

impl Watch {
    /// Returns the next event, and the watch unless it has ended.
    async fn next(self) -> (WatchEvent, Option<Self>) {
        let poll = |world: &mut World| world.next_watch_event(&self.0.fleet, self.1);
        match self.wait_for(poll).await {
            event @ WatchEvent::Ended(_) => (event, None),
            event => (event, Some(self)),
        }
    }

    /// Calls `poll` whenever the watch may have a new event, until it returns one.
    async fn wait_for<T>(&self, poll: impl Fn(&mut World) -> Option<T>) -> T {
        let connection = &self.0;
        let changes = connection.state().watches.clone();
        loop {
            connection.wait_for_link(RESPONSES).await;
            let changed = changes.notified();
            let event = connection
                .state_if_alive()
                .and_then(|mut state| poll(&mut state.world));
            match event {
                Some(event) => return event,
                None => changed.await,
            }
        }
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        lock(&self.0.state).world.watch_close(self.1);
    }
}

/// Passes the steps of the controller with this number to the checks.
struct ControllerObserver(Connection, u32);

impl Observer for ControllerObserver {
    fn observe(&self, step: Step<'_>) {
        let Some(mut state) = self.0.state_if_alive() else {
            return;
        };
        state.of(&self.0.fleet).check_step(self.1, step);
        match step {
            Step::Input(_, _, input @ Input::Report(Report::Engine(_))) => {
                state.crash_if_due(Moment::Report, || describe_input(input));
            }
            Step::Outputs(_, _, outputs) => {
                for output in outputs {
                    if let Output::Notice(notice) = output {
                        state.crash_if_due(Moment::Notice, || format!("the notice \"{notice}\""));
                    }
                }
            }
            _ => {}
        }
    }

    fn flight_sink(&self) -> Option<Box<dyn io::Write + Send>> {
        let buffer = Arc::<Mutex<Vec<u8>>>::default();
        self.0.state().log.flights.as_mut()?.push(buffer.clone());
        Some(Box::new(FlightSink(buffer)))
    }
}

struct FlightSink(Arc<Mutex<Vec<u8>>>);

impl io::Write for FlightSink {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        lock(&self.0).write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
