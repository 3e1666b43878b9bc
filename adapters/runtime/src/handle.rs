//! The engine's interface for commands and queries to a running fleet.

use super::{
    clock::Clock,
    drop_guard::{DropGuard, Ownership},
    error::{Closed, ScaleError},
    groups::desired::DesiredState,
    lease::numbers::Numbers,
    message::Message,
    pool_pods::PoolPods,
    published::Published,
    reporting::pending_reasons::PendingReasons,
};
use evenkeel_core::{
    ExecutorId, Group, ID_PART_MAX, Name, Status,
    input::{DesiredChange, EngineReport, KillReason, Shutdown},
    observed::Input,
    output::Cause,
};
use evenkeel_port::{
    Cluster,
    util::{lock, wall_clock},
};
use serde::Deserialize;
use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::sync::mpsc;

/// Default time that an executor reported as failed is given to exit by itself. A kubelet takes a
/// second or two to report an exit.
const DEFAULT_EXIT_WAIT: Duration = Duration::from_secs(5);

/// Why an executor is about to be lost (SPOT). This becomes the cause of the loss unless a more
/// specific one is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Reason))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Disruption {
    /// The pod is being preempted, or its spot instance is being reclaimed.
    Preempted,
    /// The pod is being evicted by its node or through the eviction API.
    Evicted,
    /// The pod's node is being shut down or removed.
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

/// Clones of a handle control the same fleet. They do not keep it running once its
/// [`Running`](crate::Running) is [dropped](crate::FleetBuilder::on_drop).
#[derive(Clone)]
pub struct Handle {
    pub(super) fleet: Name,
    pub(super) inputs: mpsc::UnboundedSender<Message>,
    pub(super) status: Published<Arc<Status>>,
    pub(super) cluster: Arc<dyn Cluster>,
    pub(super) clock: Clock,
    pub(super) pending_reasons: PendingReasons,
    pub(super) numbers: Numbers,
    pub(super) desired: Arc<Mutex<DesiredState>>,
    pub(super) pool_pods: Arc<Mutex<PoolPods>>,
    /// Shuts the fleet down with the last handle. `None` in the handle of the fleet's own task.
    pub(super) _alive: Option<Arc<DropGuard>>,
    pub(super) _ownership: Ownership,
}

impl fmt::Debug for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Handle")
            .field("status", &self.status.get())
            .finish_non_exhaustive()
    }
}

/// # What every engine needs
impl Handle {
    /// Sets the desired number of executors in a group.
    ///
    /// A lower target removes registered executors once they have been [idle](Self::idle) for 60
    /// seconds, or for [`scale_down_idle`](crate::FleetBuilder::scale_down_idle). To choose them
    /// yourself, use [`scale_and_release`](Self::scale_and_release).
    ///
    /// # Errors
    /// Fails if the fleet has ended, the group does not exist, or the target is too large.
    pub fn scale(&self, group: impl Into<Group>, target: u64) -> Result<(), ScaleError> {
        self.update_with_target(group.into(), Some(target), DesiredChange::default())
    }

    /// Reports that an executor has connected or reconnected to the engine. If the executor is
    /// already being deleted, the engine receives
    /// [`Notice::Refuse`](evenkeel_core::output::Notice::Refuse).
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn registered(&self, executor: ExecutorId) -> Result<(), Closed> {
        self.send_input(Input::from(EngineReport::Registered(executor)))
    }

    /// Reports that an executor has work. Until it is reported as idle or drained, Evenkeel ends it
    /// only for a kill, a timeout that you have set, or the cluster's deadline.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn busy(&self, executor: ExecutorId) -> Result<(), Closed> {
        self.send_input(Input::from(EngineReport::Busy(executor)))
    }

    /// Reports that an executor has no work. When a scale-down removes idle executors, those with a
    /// higher `keep` are removed last.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn idle(&self, executor: ExecutorId, keep: i32) -> Result<(), Closed> {
        self.send_input(Input::from(EngineReport::Idle { executor, keep }))
    }

    /// Reports that an executor has finished its work after
    /// [`Notice::Drain`](evenkeel_core::output::Notice::Drain) and can be deleted.
    /// Call this immediately for an executor that has no work or is not connected; otherwise it is
    /// deleted only after 5 minutes, and never while it is [busy](Self::busy).
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn drained(&self, executor: ExecutorId) -> Result<(), Closed> {
        self.send_input(Input::from(EngineReport::Drained(executor)))
    }

    /// Reports that the engine has lost an executor because its connection broke or it hangs.
    ///
    /// If the executor has exited or exits within 5 seconds, its exit determines the cause, such as
    /// `oom_killed`. If it reconnects within that time ([`registered`](Self::registered)), it is
    /// kept. Otherwise it is killed and reported lost as `unhealthy` with `reason`, which counts as
    /// a failure.
    ///
    /// # Errors
    /// The fleet has ended.
    pub fn failed(&self, executor: ExecutorId, reason: impl Into<Name>) -> Result<(), Closed> {
        self.failed_within(executor, reason, DEFAULT_EXIT_WAIT)
    }

    /// Shuts the fleet down. `mode` determines what happens to its executors.
    ///
    /// # Errors
    /// The fleet has already ended.
    pub fn shutdown(&self, mode: Shutdown) -> Result<(), Closed> {
        self.update_with(|change| change.shutdown = Some(mode))
    }

    /// Submits a change that `edit` fills in.
    pub(super) fn update_with(&self, edit: impl FnOnce(&mut DesiredChange)) -> Result<(), Closed> {
        let mut change = DesiredChange::default();
        edit(&mut change);
        self.update(change)
    }

    /// Submits `change` together with the group's new target, if there is one.
    fn update_with_target(
        &self,
        group: Group,
        target: Option<u64>,
        mut change: DesiredChange,
    ) -> Result<(), ScaleError> {
        if let Some(target) = target.filter(|target| *target > u64::from(ID_PART_MAX)) {
            return Err(ScaleError::TooLarge(target));
        }
        let mut desired = lock(&self.desired);
        let Some(desired_group) = desired.groups.get(&group) else {
            return Err(ScaleError::NoSuchGroup(group.to_string()));
        };
        if let Some(target) = target {
            let mut desired_group = desired_group.clone();
            desired_group.target = target;
            desired
                .origins
                .record_set(&group, wall_clock(&*self.cluster));
            change.groups.insert(group, desired_group);
        }
        Ok(self.change(&mut desired, change)?)
    }

    /// Records `change` and sends it to the controller. The caller holds the lock, so changes are
    /// recorded and sent in the same order.
    pub(super) fn change(
        &self,
        desired: &mut DesiredState,
        change: DesiredChange,
    ) -> Result<(), Closed> {
        desired.apply(&change);
        self.send_input(Input::Desired(desired.rolls.apply_to_change(change)))
    }

    fn send_input(&self, input: Input) -> Result<(), Closed> {
        self.send(input.into())
    }

    pub(super) fn send(&self, message: Message) -> Result<(), Closed> {
        self.inputs.send(message).map_err(|_| Closed)
    }
}

/// Builds the `kill` map for executors whose deletion was explicitly requested.
pub fn kill_requests(
    executors: impl IntoIterator<Item = ExecutorId>,
) -> BTreeMap<ExecutorId, KillReason> {
    let executors = executors.into_iter();
    executors.map(|id| (id, KillReason::Asked)).collect()
}

// The documentation lists the groups of methods in the order of these declarations.
pub(super) mod wait;

mod removal;
mod reports;

mod executors;
mod lifecycle;

mod config;
mod targets;

mod groups;

pub(super) mod internals;
