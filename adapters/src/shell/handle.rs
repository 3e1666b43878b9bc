//! What an engine holds of its fleet: a handle to say and ask, events to hear, and the end to wait for.

use super::{
    clock::Clock,
    desired::{DesiredState, GroupError},
    diagnostics::Trouble,
    message::Message,
    numbers::Numbers,
    pending_reasons::PendingReasons,
    rolls::Rolls,
};
use crate::{
    lock::lock,
    port::{Cluster, LogError, LogText, LogWish},
    template::Template,
};
use evenkeel_core::{
    ActionId, ExecutorId, Group, Input, Name, Span, Status, Time,
    input::{DesiredChange, EngineReport, GroupWish, KillReason, Outcome, Shutdown},
    output::{Action, Cause, Notice},
    types::ID_PART_MAX,
};
use futures::{
    FutureExt, Stream,
    future::{BoxFuture, Shared},
};
use serde::Deserialize;
use std::{
    collections::BTreeMap,
    fmt,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll},
    time::Duration,
};
use tokio::{
    sync::{mpsc, oneshot, watch},
    task::JoinHandle,
};

/// A running fleet.
#[derive(Debug)]
pub struct Running {
    /// Changes targets, reports on executors, and reads the status.
    pub handle: Handle,
    /// What happens to the fleet: every notice exactly once, in order.
    pub events: Events,
    end: Completion,
}

/// How the fleet ended, for any number of waiters.
type Completion = Shared<BoxFuture<'static, Result<(), RunError>>>;

impl Running {
    pub(super) fn new(
        handle: Handle,
        events: Events,
        task: JoinHandle<Result<(), RunError>>,
    ) -> Self {
        let end = task.map(|ended| {
            ended.unwrap_or_else(|error| Err(RunError::Panicked(panic_message(error))))
        });
        Self {
            handle,
            events,
            end: end.boxed().shared(),
        }
    }

    /// Waits until the fleet has ended, after a [`Handle::shutdown`]. Cancellation-safe.
    ///
    /// # Errors
    /// The controller stopped for another reason than a shutdown.
    pub async fn finished(&mut self) -> Result<(), RunError> {
        self.end.clone().await
    }

    /// Splits the fleet, so that one task can read events while another waits for the end. The future is that of
    /// [`finished`](Self::finished).
    pub fn split(
        self,
    ) -> (
        Handle,
        Events,
        impl Future<Output = Result<(), RunError>> + Send + 'static,
    ) {
        (self.handle, self.events, self.end)
    }
}

fn panic_message(error: tokio::task::JoinError) -> String {
    if !error.is_panic() {
        return "it was aborted".to_owned();
    }
    let payload = error.into_panic();
    let text = payload.downcast_ref::<&str>().map(ToString::to_string);
    text.or_else(|| payload.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "no message".to_owned())
}

/// What happened to the fleet.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// News for the engine.
    Notice(Notice),
    /// A request to the cluster begins; only with [`FleetBuilder::effects`](super::FleetBuilder::effects).
    Action {
        /// Its number.
        id: ActionId,
        /// What it does.
        action: Action,
    },
    /// The answer to a request; only with [`FleetBuilder::effects`](super::FleetBuilder::effects).
    Answer {
        /// Its number.
        id: ActionId,
        /// What is known of its effect.
        outcome: Outcome,
    },
    /// The connection to the cluster fails, or works again; or something else that a person should know.
    Trouble(Trouble),
}

/// The fleet's events, in order: a `Stream` that ends when the fleet has ended.
#[derive(Debug)]
pub struct Events(pub(super) mpsc::UnboundedReceiver<Event>);

impl Events {
    /// Waits for the next event; None: the fleet has ended. Cancellation-safe.
    pub async fn recv(&mut self) -> Option<Event> {
        self.0.recv().await
    }

    /// An event that has already arrived, without waiting.
    pub fn try_recv(&mut self) -> Option<Event> {
        self.0.try_recv().ok()
    }
}

impl Stream for Events {
    type Item = Event;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Event>> {
        self.0.poll_recv(context)
    }
}

/// Why the controller of a fleet stopped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RunError {
    /// The controller or an adapter panicked: a bug. The executors run on; the lease runs out.
    #[error("a bug: evenkeel panicked: {0}")]
    Panicked(String),
}

/// The fleet has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the fleet has ended")]
pub struct Closed;

/// Why a group can't be scaled.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ScaleError {
    /// The fleet has ended.
    #[error(transparent)]
    Closed(#[from] Closed),
    /// Nobody has said what its executors are made from: [`Handle::update`] can.
    #[error("there is no group {0:?}")]
    NoSuchGroup(String),
    /// More than ids can number.
    #[error("{0} is too large; a target is a whole number from 0 to {ID_PART_MAX}")]
    TooLarge(u64),
}

/// Why a group can't be added.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddError {
    /// The fleet has ended.
    #[error(transparent)]
    Closed(#[from] Closed),
    /// There can't be such a group.
    #[error(transparent)]
    Group(#[from] GroupError),
}

/// The fleet ended before the awaited status was reached.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the fleet ended before it was reached")]
pub struct NotReached;

/// How long an executor that the engine has lost may take to end by itself, where the engine doesn't say that: a kubelet needs a
/// second or two to tell of an end.
const DEFAULT_EXIT_WAIT: Duration = Duration::from_secs(5);

/// Why an executor will soon be lost (SPOT): what it ends by, where nothing better is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Reason))]
#[serde(rename_all = "snake_case")]
pub enum Disruption {
    /// Its place is needed, or its spot machine is taken back.
    Preempted,
    /// The node, or somebody by the eviction API, wants it away.
    Evicted,
    /// Its node goes.
    NodeLost,
}

impl From<Disruption> for Cause {
    fn from(disruption: Disruption) -> Self {
        match disruption {
            Disruption::Preempted => Self::Preempted,
            Disruption::Evicted => Self::Evicted,
            Disruption::NodeLost => Self::NodeLost,
        }
    }
}

/// Controls a running fleet: changes targets, reports on executors, reads the status. Clones control the same fleet. When the last
/// one is dropped, the controller stops, and the executors run on (`shutdown: leave`).
#[derive(Clone)]
pub struct Handle {
    pub(super) fleet: Name,
    pub(super) inputs: mpsc::UnboundedSender<Message>,
    pub(super) status: watch::Receiver<Arc<Status>>,
    pub(super) cluster: Arc<dyn Cluster>,
    pub(super) clock: Clock,
    pub(super) pending_reasons: PendingReasons,
    pub(super) numbers: Numbers,
    pub(super) desired: Arc<Mutex<DesiredState>>,
    /// Closes when the last handle goes.
    pub(super) _alive: Arc<oneshot::Sender<()>>,
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle")
            .field("status", &*self.status.borrow())
            .finish_non_exhaustive()
    }
}

impl Handle {
    /// The fleet's name.
    #[must_use]
    pub fn fleet(&self) -> &Name {
        &self.fleet
    }

    /// A description of the cluster for people: `namespace shop of https://10.0.0.1:6443`.
    #[must_use]
    pub fn place(&self) -> Option<String> {
        self.cluster.place()
    }

    /// The current time of the controller's clock, which all times in a status refer to.
    #[must_use]
    pub fn now(&self) -> Time {
        self.clock.now()
    }

    /// Changes targets, groups and executors in one atomic step.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn update(&self, change: DesiredChange) -> Result<(), Closed> {
        self.change(&mut lock(&self.desired), change)
    }

    /// Sets how many executors a group is to have.
    ///
    /// # Errors
    /// The fleet has ended, or has no such group; or no fleet can have that many.
    pub fn scale(&self, group: impl Into<Group>, target: u64) -> Result<(), ScaleError> {
        self.scale_with_removals(group.into(), Some(target), DesiredChange::default())
    }

    /// Adds a group, or gives an existing one another target and template. Executors of the older template are replaced, one after
    /// another. Other settings stay; [`set_group`](Self::set_group) changes them.
    ///
    /// # Errors
    /// The fleet has ended, or there can't be such a group.
    pub fn add_group(
        &self,
        group: impl Into<Group>,
        target: u64,
        template: impl Into<Template>,
    ) -> Result<(), AddError> {
        let (group, template) = (group.into(), template.into());
        let mut desired = lock(&self.desired);
        desired.requests.validate(&group, &template)?;
        if !desired.groups.contains_key(&group) {
            // The controller may know one of that name that is gone, and forgotten here.
            let requests = &desired.requests;
            let group_config = requests.config.group(&group).clone();
            let path = requests.claim_paths.get(&group).cloned();
            self.set_group_config(&mut desired, &group, group_config, path)?;
        }
        let desired_group = GroupWish {
            target,
            maximum: desired
                .groups
                .get(&group)
                .and_then(|desired_group| desired_group.maximum),
            template: template.hash(),
        };
        self.derive_fallbacks(&mut desired, &group, &template)?;
        Ok(self.submit_group(&mut desired, group, template, desired_group)?)
    }

    /// Replaces all executors of a group by new ones of the same template, one after another.
    ///
    /// # Errors
    /// The fleet has ended, or has no such group.
    pub fn roll(&self, group: impl Into<Group>) -> Result<(), ScaleError> {
        let group = group.into();
        let mut desired = lock(&self.desired);
        let Some(primary) = desired.template(&group).cloned() else {
            return Err(ScaleError::NoSuchGroup(group.to_string()));
        };
        let fallbacks = desired.fallbacks(&group);
        let fallbacks = fallbacks.iter().map(|(_, template)| template);
        desired
            .rolls
            .begin(group.clone(), fallbacks.chain([&primary]));
        Ok(self.resubmit_group(&mut desired, group)?)
    }

    /// The Lease is ours: what another controller has rolled goes on.
    pub(super) fn resume_rollouts(&self, rolls: Rolls) -> Result<(), Closed> {
        let mut desired = lock(&self.desired);
        let DesiredState {
            rolls: own_rolls,
            groups: desired_groups,
            ..
        } = &mut *desired;
        let mut groups = own_rolls.merge_newer(rolls, desired_groups).into_iter();
        groups.try_for_each(|group| self.resubmit_group(&mut desired, group))
    }

    pub(super) fn rolls(&self) -> Rolls {
        lock(&self.desired).rolls.clone()
    }

    /// Says again what a group is made from, which was rolled since.
    fn resubmit_group(&self, desired: &mut DesiredState, group: Group) -> Result<(), Closed> {
        self.map_fallbacks(desired, &group, Template::clone)?;
        let desired_group = desired.groups.get(&group).cloned();
        match desired_group.zip(desired.template(&group).cloned()) {
            Some((desired_group, template)) => {
                self.submit_group(desired, group, template, desired_group)
            }
            None => Ok(()),
        }
    }

    fn submit_group(
        &self,
        desired: &mut DesiredState,
        group: Group,
        template: Template,
        mut desired_group: GroupWish,
    ) -> Result<(), Closed> {
        desired_group.template = desired.add_template(&group, template);
        let mut change = DesiredChange::default();
        change.groups.insert(group, desired_group);
        self.change(desired, change)
    }

    /// A change of one thing.
    fn update_with(&self, edit: impl FnOnce(&mut DesiredChange)) -> Result<(), Closed> {
        let mut change = DesiredChange::default();
        edit(&mut change);
        self.update(change)
    }

    /// Says it with the wishes locked: they are kept in the order in which they are said.
    pub(super) fn change(
        &self,
        desired: &mut DesiredState,
        change: DesiredChange,
    ) -> Result<(), Closed> {
        desired.apply(&change);
        self.send_input(Input::Desired(desired.rolls.apply_to_change(change)))
    }

    /// Drains these executors, then deletes them. The target stays, so they are replaced; to lower it in the same step, use
    /// [`scale_and_release`](Self::scale_and_release).
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn release(&self, executors: impl IntoIterator<Item = ExecutorId>) -> Result<(), Closed> {
        self.update_with(|change| change.release.extend(executors))
    }

    /// Deletes these executors now, with their pods' own grace period. The target stays, so they are replaced; to lower it in the same
    /// step, use [`scale_and_kill`](Self::scale_and_kill).
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn kill(&self, executors: impl IntoIterator<Item = ExecutorId>) -> Result<(), Closed> {
        self.update_with(|change| change.kill = kill_requests(executors))
    }

    /// Reports that the engine has lost an executor: its connection broke, or it hangs. If it has ended, or does within 5 seconds, its own end
    /// tells the cause, such as `oom_killed`. If it calls in again by then ([`registered`](Self::registered)), it stays. Otherwise it
    /// is killed, and is lost as `unhealthy`, for this reason: a failure.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn failed(&self, executor: ExecutorId, reason: impl Into<Name>) -> Result<(), Closed> {
        self.failed_within(executor, reason, DEFAULT_EXIT_WAIT)
    }

    /// Like [`failed`](Self::failed), with another time limit than 5 seconds. With 0, the executor is killed at once.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn failed_within(
        &self,
        executor: ExecutorId,
        reason: impl Into<Name>,
        within: Duration,
    ) -> Result<(), Closed> {
        self.send(Message::Lost {
            executor,
            reason: reason.into(),
            within,
        })
    }

    /// Removes a group. Its executors are drained, then deleted.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn remove_group(&self, group: impl Into<Group>) -> Result<(), Closed> {
        self.update_with(|change| change.remove.extend([group.into()]))
    }

    /// Suspends the fleet, which releases all executors, or resumes it.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn suspend(&self, suspend: bool) -> Result<(), Closed> {
        self.update_with(|change| change.suspend = Some(suspend))
    }

    /// Creates executors again after too many failures have halted the fleet.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn resume(&self) -> Result<(), Closed> {
        self.update_with(|change| change.resume_after_halt = true)
    }

    /// Ends the fleet. `how` says what happens to its executors.
    ///
    /// # Errors
    /// It has ended already.
    pub fn shutdown(&self, mode: Shutdown) -> Result<(), Closed> {
        self.update_with(|change| change.shutdown = Some(mode))
    }

    /// What `evenkeel stop` does with the executors unless told otherwise
    /// ([`usual_shutdown`](super::FleetBuilder::usual_shutdown)).
    #[must_use]
    pub fn usual_shutdown(&self) -> Option<Shutdown> {
        lock(&self.desired).default_shutdown
    }

    /// Changes what `evenkeel stop` does with the executors unless told otherwise.
    pub fn set_usual_shutdown(&self, mode: Shutdown) {
        lock(&self.desired).default_shutdown = Some(mode);
    }

    /// How the fleet is ending, whoever asked for that; None: it is not ending.
    #[must_use]
    pub fn shutdown_asked(&self) -> Option<Shutdown> {
        lock(&self.desired).shutdown
    }

    /// Whether the fleet is ending because no executor had work for `max_idle`.
    #[must_use]
    pub fn has_idled_out(&self) -> bool {
        lock(&self.desired).idled_out
    }

    pub(super) fn record_idle_shutdown(&self, mode: Option<Shutdown>) {
        let mut desired = lock(&self.desired);
        desired.idled_out = desired.shutdown.is_none();
        desired.shutdown = desired.shutdown.max(mode);
    }

    /// Reports on many executors in one call.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn report(&self, reports: impl IntoIterator<Item = EngineReport>) -> Result<(), Closed> {
        let is_allowed = |report: &EngineReport| match report {
            EngineReport::Metric { name, .. } => !name.starts_with(EngineReport::CLUSTER),
            _ => true,
        };
        let mut reports = reports.into_iter().filter(is_allowed);
        reports.try_for_each(|report| self.send_input(Input::Engine(report)))
    }

    /// Reports that an executor has connected to the engine, for the first time or again. If it is too late, since the executor is
    /// being deleted, the engine gets [`Notice::Refuse`].
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn registered(&self, executor: ExecutorId) -> Result<(), Closed> {
        self.send_input(Input::Engine(EngineReport::Registered(executor)))
    }

    /// Reports that an executor has no work. Where a smaller target takes idle ones, those with a higher `keep` stay longer.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn idle(&self, executor: ExecutorId, keep: i32) -> Result<(), Closed> {
        self.send_input(Input::Engine(EngineReport::Idle { executor, keep }))
    }

    /// Reports that an executor has work again.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn busy(&self, executor: ExecutorId) -> Result<(), Closed> {
        self.send_input(Input::Engine(EngineReport::Busy(executor)))
    }

    /// Reports that an executor has finished its work after [`Notice::Drain`], so that it can be deleted. Call it at once for an
    /// executor without work or connection: otherwise it is deleted only after `drain_timeout`.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn drained(&self, executor: ExecutorId) -> Result<(), Closed> {
        self.send_input(Input::Engine(EngineReport::Drained(executor)))
    }

    /// Reports a metric of an executor: `memory` in bytes for `resize`, `tasks` done so far, or one that the group's `roll.policy`
    /// names. Others have no effect.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn metric(
        &self,
        executor: ExecutorId,
        name: impl Into<Name>,
        value: i64,
    ) -> Result<(), Closed> {
        self.report([EngineReport::Metric {
            executor,
            name: name.into(),
            value,
        }])
    }

    /// Reports that an executor will soon be lost, for example with its spot machine. It is drained at once. `within` is the time
    /// left, if known.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn disrupted(
        &self,
        executor: ExecutorId,
        reason: Disruption,
        within: Option<Duration>,
    ) -> Result<(), Closed> {
        let deadline = within.map(|within| {
            let millis = u64::try_from(within.as_millis()).unwrap_or(u64::MAX);
            self.clock.now().after(Span(millis))
        });
        self.send_input(Input::Engine(EngineReport::Disrupted {
            executor,
            reason: reason.into(),
            deadline,
        }))
    }

    /// The last lines of an executor's output, if they are available without a request, as for processes of this machine.
    pub async fn log_tail(&self, executor: ExecutorId) -> Option<String> {
        let pod = executor.pod_name(&self.fleet);
        self.cluster.log_tail(&pod).await
    }

    /// Reads an executor's output; with [`LogWish::follow`] until the executor ends.
    ///
    /// # Errors
    /// There is no output yet, or the cluster refuses it.
    pub async fn log(&self, executor: ExecutorId, options: LogWish) -> Result<LogText, LogError> {
        let pod = executor.pod_name(&self.fleet);
        self.cluster.log(&pod, options).await
    }

    /// The executor's number, below 2^31: `EVENKEEL_EXECUTOR_NUMBER` in its environment. No other executor of a fleet of this name
    /// ever gets it. For that, the fleet's Lease is kept after the fleet's end, once this was called. None: the executor is not created
    /// yet, or an older version created it.
    #[must_use]
    pub fn number_of(&self, executor: ExecutorId) -> Option<u32> {
        self.numbers.mark_in_use();
        self.numbers.number_of(executor)
    }

    /// Like [`number_of`](Self::number_of), for display only: the Lease is not kept after the fleet's end.
    #[must_use]
    pub fn number_to_tell(&self, executor: ExecutorId) -> Option<u32> {
        self.numbers.number_of(executor)
    }

    /// The executor with this number.
    #[must_use]
    pub fn executor_of(&self, number: u32) -> Option<ExecutorId> {
        self.numbers.mark_in_use();
        self.numbers.executor(number)
    }

    fn send_input(&self, input: Input) -> Result<(), Closed> {
        self.send(input.into())
    }

    pub(super) fn send(&self, message: Message) -> Result<(), Closed> {
        self.inputs.send(message).map_err(|_| Closed)
    }
}

/// Those are deleted, since somebody wants it.
pub(crate) fn kill_requests(
    executors: impl IntoIterator<Item = ExecutorId>,
) -> BTreeMap<ExecutorId, KillReason> {
    let executors = executors.into_iter();
    executors.map(|id| (id, KillReason::Asked)).collect()
}
