//! The outputs of a [`FleetOperator`](super::FleetOperator).

use super::{inputs::Coverage, probes};
use crate::{
    observed::{RecordedState, Reporter, UrlId, WorkReport},
    types::{ExecutorId, Name, Revision, Time, Uid},
};
use std::collections::BTreeMap;

/// Something for the operator to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Pass this report to the controller.
    Report(WorkReport),
    /// Report to the controller, as its engine, that this worker is busy.
    Busy(ExecutorId),
    /// Make the controller drain and replace these workers.
    Release(Vec<ExecutorId>),
    /// Send a probe. Pass its result to [`on_probed`](super::FleetOperator::on_probed).
    Probe(probes::Request),
    /// Send a request, unless the leader's term has ended. Pass its result to
    /// [`on_written`](super::FleetOperator::on_written).
    Write(Write),
    /// Write an Event with this reason and note.
    Warn(&'static str, String),
    /// Write an Event about the latest exit of a container in this worker's pod.
    ReportCrash(ExecutorId),
    /// Stop the controller of the deleted Fleet, and delete its Lease.
    Finish,
}

/// A request that changes an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    /// Changes the metadata of a pod.
    Pod(Patch),
    /// Sets the readiness gate of a pod.
    Gate {
        /// The worker.
        executor: ExecutorId,
        /// The UID that the pod must have.
        uid: Uid,
        /// Whether the pod may be Ready.
        is_open: bool,
    },
    /// Adds these pods to the owners of the Secret with this name.
    Secret(Name, Vec<(ExecutorId, Uid)>),
    /// Sets the owners of the Fleet's Lease, and stores there what the drain of its workers needs.
    Lease {
        /// The UID that the Lease must have.
        uid: Uid,
        /// The Fleet, if it is to be an owner.
        fleet: Option<Uid>,
        /// The installation, if it is to be an owner.
        installation: Option<Uid>,
    },
    /// Creates or repairs the operator's budget, or deletes it.
    Budget(Option<Coverage>),
    /// Removes the finalizer with which version 0.3 kept a deleted Fleet.
    RemoveFinalizer,
}

/// A change to the metadata of one pod. A field that is `None` stays as it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Patch {
    /// The worker.
    pub executor: ExecutorId,
    /// The UID that the pod must have.
    pub uid: Uid,
    /// The revision that the pod must have, if a late patch could restore a removed record.
    pub revision: Option<Revision>,
    /// The state label.
    pub state: Option<RecordedState>,
    /// The records to set or remove. If this is present, the pod also notes that it has reporters.
    pub reporters: Option<BTreeMap<Reporter, Option<u32>>>,
    /// When the worker's drain began, if it drains.
    pub draining_since: Option<Option<Time>>,
    /// The run in which the worker has had a sample of its probe's metric.
    pub sampled_run: Option<u32>,
    /// Whether the pod has to leave its node.
    pub displaced: Option<bool>,
    /// Whether node autoscalers may evict the pod.
    pub allows_evictions: Option<bool>,
    /// The owners to set, and the UIDs of those to remove.
    pub owners: Option<(Owners, Vec<Uid>)>,
}

impl Patch {
    pub(super) fn empty(executor: ExecutorId, uid: Uid) -> Self {
        Self {
            executor,
            uid,
            revision: None,
            state: None,
            reporters: None,
            draining_since: None,
            sampled_run: None,
            displaced: None,
            allows_evictions: None,
            owners: None,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        *self == Self::empty(self.executor, self.uid.clone())
    }
}

/// The owners of a worker's pod. The first one that is present is the pod's controller.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Owners {
    /// The UID of the Fleet.
    pub fleet: Option<Uid>,
    /// The UID of the Fleet's Lease, which keeps the pod while a deleted Fleet drains.
    pub lease: Option<Uid>,
    /// Whether the pod may have a controller of the operator's choice.
    pub has_controller: bool,
}

/// The operator's additions to a new pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewPod {
    /// Whether the worker is probed, and so takes tasks without asking.
    pub is_probed: bool,
    /// Whether the worker finishes its tasks on SIGTERM.
    pub drains_on_sigterm: bool,
    /// Whether node autoscalers may evict the pod.
    pub allows_evictions: bool,
    /// The address to which the worker reports.
    pub url: Option<UrlId>,
    /// The pod's owners.
    pub owners: Owners,
}
