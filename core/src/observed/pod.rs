//! Observations of pods: single views, lists and watch events.

use super::{Error, WorkerPod, WorkerView};
use crate::{
    fleet::OwnerReference,
    input::{ClaimView, ContainerView, Labels, MemoryView, Phase},
    types::{ExecutorId, Group, Name, Revision, Span, Uid},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    num::NonZeroU64,
    sync::Arc,
};

/// The parts of a pod that decisions use. An adapter starts from
/// [`accepted`](Self::accepted), and sets the fields that it knows.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PodView {
    /// The pod's name.
    pub name: Name,
    /// The pod's Evenkeel labels. All are absent if the pod does not belong to this fleet.
    pub labels: Labels,
    /// The pod's UID.
    pub uid: Uid,
    /// The revision of this view.
    pub revision: Revision,
    /// The pod's age in milliseconds when it was observed. Both timestamps come from the server's
    /// clock (`Date` header minus `creationTimestamp`).
    pub age_ms: u64,
    /// The grace period in seconds, if the pod has a deletion timestamp.
    pub deleting: Option<u32>,
    /// The pod's phase.
    pub phase: Phase,
    /// The node that the pod is bound to.
    pub node: Option<Name>,
    /// The pod's IP address, once it has one.
    pub ip: Option<Name>,
    /// `status.reason`.
    pub reason: Option<Name>,
    /// The reason of the `DisruptionTarget` condition if it is true, otherwise that of Kueue's
    /// `TerminationTarget`.
    pub disruption: Option<Name>,
    /// Whether the `Ready` condition is true.
    pub ready: bool,
    /// The state of the main container, once it has a status.
    pub main: Option<ContainerView>,
    /// Whether another container exited with a non-zero code.
    pub sidecar_failed: bool,
    /// Why the pod is not running, and what else the adapter derives from its status.
    #[serde(default, rename = "waiting")]
    pub conditions: Conditions,
    /// The main container's memory limits, or `None` unless it has both a request and a limit
    /// (SIZE).
    pub memory: Option<MemoryView>,
    /// The claims that the controller assigned to the pod (CLAIM). Excludes claims that the
    /// template itself references.
    #[serde(default)]
    pub claims: Vec<Name>,
    /// `status.message`, or the main container's termination message.
    pub message: Option<Name>,
    /// The restarts and the recorded state of the pod's worker (SERVICE).
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub worker: WorkerView,
    /// The containers and the reporters, if the operator has created the pod (SERVICE).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub worker_pod: Option<Arc<WorkerPod>>,
    /// How long a finished pod's main container ran, if the cluster reports it. This replaces the
    /// time that the controller observed, which depends on how often the cluster is polled (FAIL-2).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run_time: Option<Span>,
    /// The grace period in seconds that the pod's deletion will have, if it has a disruption
    /// condition (SPOT).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disruption_grace: Option<u32>,
    /// Whether another container of a running pod has exited, with any code (ROLL).
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub sidecar_exited: bool,
    /// Whether the control plane has lost contact with the pod's node (SHRINK-2).
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub node_unreachable: bool,
}

impl PodView {
    /// Returns the id in the pod's label, if that is valid.
    pub(crate) fn executor_id(&self) -> Option<ExecutorId> {
        self.labels.executor.as_ref()?.parse().ok()
    }

    /// Returns the view of a pod that the server has just created: pending and unscheduled.
    #[must_use]
    pub fn accepted(name: Name, labels: Labels, uid: Uid, revision: Revision) -> Self {
        Self {
            name,
            labels,
            uid,
            revision,
            age_ms: 0,
            deleting: None,
            phase: Phase::Pending,
            node: None,
            ip: None,
            reason: None,
            disruption: None,
            ready: false,
            main: None,
            sidecar_failed: false,
            conditions: Conditions::default(),
            memory: None,
            claims: Vec::new(),
            message: None,
            worker: WorkerView::default(),
            worker_pod: None,
            run_time: None,
            disruption_grace: None,
            sidecar_exited: false,
            node_unreachable: false,
        }
    }

    /// Returns the view of an executor's pod that is running and Ready on the node `node`, at
    /// revision 1. Its UID is its name, and it has no template label.
    #[must_use]
    pub fn running(fleet: &str, executor: ExecutorId, group: impl Into<Group>) -> Self {
        let name = executor.pod_name(fleet);
        let labels = Labels {
            executor: Some(executor.to_string().into()),
            group: Some(group.into()),
            ..Labels::default()
        };
        let uid = Uid::from(&*name);
        Self {
            phase: Phase::Running,
            node: Some("node".into()),
            ready: true,
            main: Some(ContainerView::Running),
            ..Self::accepted(name, labels, uid, Revision(NonZeroU64::MIN))
        }
    }
}

/// The waiting reasons of a pod's containers, and the conditions that an adapter derives from the
/// pod's status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "Vec<Name>", into = "Vec<Name>")]
#[non_exhaustive]
pub struct Conditions {
    /// The distinct waiting reasons of containers and init containers, the main container's first
    /// (GROW-6).
    pub waiting: Vec<Name>,
    /// An image is being pulled, and the container needs nothing else (GROW-6).
    pub pulling: bool,
    /// A scheduling gate holds the pod until it is admitted, as in a Kueue queue (GROW-6).
    pub queued: bool,
    /// The gate admits the pod independently of other pods (GROW-8).
    pub queued_separately: bool,
    /// The gate admits the pod only together with others, as in a pod group of Kueue (GROW-8).
    pub queued_together: bool,
    /// A gate has admitted the pod after it had requested a node for it (GROW-8).
    pub provisioned: bool,
    /// Some nodes have capacity for the pod, but its claim's volume cannot be attached to them
    /// (CLAIM).
    pub volume_node_conflict: bool,
    /// The pod is unscheduled, and was created with an affinity that excludes failing nodes
    /// (GROW-7).
    pub nodes_excluded: bool,
    /// The fleet created this pod, but its labels do not identify the executor (SEE-4). An adapter
    /// sets this only in the outcome of a create, which is then
    /// [`Outcome::Exists`](super::Outcome::Exists) even if the create succeeded.
    pub labels_changed: bool,
}

/// All pods of the fleet, read at one revision.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Listing {
    /// The revision at which the list was read.
    pub revision: Revision,
    /// The pods with the fleet's label. Pods labeled as finished are included only on request.
    pub pods: Vec<PodView>,
    /// The fleet's claims, if requested. They are read after the pods (CLAIM).
    #[serde(default)]
    pub claims: Vec<ClaimView>,
    /// Names of the objects that could not be decoded.
    pub undecodable: Vec<Name>,
    /// The UIDs of the pods that have exactly one owner, by that owner (LIVE-3). The controller
    /// does not read this, and flight records omit it.
    #[doc(hidden)]
    #[serde(skip)]
    pub owners: BTreeMap<OwnerReference, BTreeSet<Uid>>,
}

impl Listing {
    /// Returns a list of these pods at `revision`, without claims.
    #[must_use]
    pub fn new(revision: Revision, pods: Vec<PodView>) -> Self {
        Self {
            revision,
            pods,
            claims: Vec::new(),
            undecodable: Vec::new(),
            owners: BTreeMap::new(),
        }
    }

    /// Adds a pod that has these owners.
    #[doc(hidden)]
    pub fn push_pod(&mut self, pod: PodView, owners: &[OwnerReference]) {
        if let [owner] = owners {
            let pods = self.owners.entry(owner.clone()).or_default();
            pods.insert(pod.uid.clone());
        }
        self.pods.push(pod);
    }
}

/// One event of a watch.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WatchEvent {
    /// A pod was added or changed.
    Seen(PodView),
    /// The pod was removed from the watch (a `DELETED` event), at this view's revision.
    /// `PodView::deleting` is `None` if the pod only lost the fleet's label.
    Left(PodView),
    /// Nothing changed up to this revision.
    Bookmark(Revision),
    /// The name of an object that could not be decoded.
    Undecodable(Name),
    /// The watch has ended.
    Ended(WatchEnd),
}

impl WatchEvent {
    /// Returns the event's revision, if it has one.
    #[must_use]
    pub fn revision(&self) -> Option<Revision> {
        match self {
            Self::Seen(view) | Self::Left(view) => Some(view.revision),
            Self::Bookmark(revision) => Some(*revision),
            Self::Undecodable(_) | Self::Ended(_) => None,
        }
    }
}

/// Why a watch ended.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum WatchEnd {
    /// The server closed the watch, as it does periodically.
    Closed,
    /// 410 Gone: the requested revision is too old.
    Expired,
    /// The watch could not be opened, or its connection failed.
    Failed(Error),
}
