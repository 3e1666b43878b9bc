//! Values that the input types have no field for, and how they are encoded in those types.
//!
//! [`Refusal`], [`EngineReport`] and [`PodView`] cannot get new variants or fields, because programs
//! construct them and match on them, and flight records store them. Each type in this module is the
//! only code that reads or writes its encoding. The encodings are stable formats, not text for
//! people.
//!
//! | value | carried in |
//! | --- | --- |
//! | [`Denial`] | the message of [`Refusal::NotPermitted`] |
//! | [`ClusterMetric`] | an [`EngineReport::Metric`] with a reserved name |
//! | [`WorkReport`] | an [`EngineReport::Metric`] with a reserved name |
//! | [`PodFlag`] | an entry of [`PodView::waiting`] |

use crate::{
    details::Reason,
    input::{EngineReport, PodView, Refusal},
    types::{ExecutorId, Name},
    work::WorkState,
};
use serde::{Deserialize, Serialize};

/// The cause of a [`Refusal::NotPermitted`]. Each of them can end without a change to the request,
/// so the request is retried (FAIL-3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Denial {
    /// The driver lacks a permission (RBAC). A server that has just started also denies everyone
    /// but administrators until it has loaded its roles.
    Permission,
    /// The server has just started, or cannot evaluate its admission rules.
    ServerNotReady,
    /// An admission webhook is unreachable or returns a temporary error.
    WebhookFailing,
    /// The executors' owner no longer exists, so the request was not sent.
    OwnerMissing,
    /// The PriorityClass that the pod names does not exist.
    PriorityClassMissing,
    /// The RuntimeClass that the pod names does not exist.
    RuntimeClassMissing,
    /// Admission control changed the labels of the new claim, so the adapter deleted it again. For
    /// pods, see [`PodFlag::LabelsChanged`].
    LabelsChanged,
}

/// Precedes [`Refusal::NO_OWNER`], which programs expect at the end of that refusal.
const NO_OWNER_LEAD_IN: &str = "; nothing exists ";

impl Denial {
    const ALL: [Self; 7] = [
        Self::Permission,
        Self::ServerNotReady,
        Self::WebhookFailing,
        Self::OwnerMissing,
        Self::PriorityClassMissing,
        Self::RuntimeClassMissing,
        Self::LabelsChanged,
    ];

    /// Returns a refusal with this cause and any `message`. [`Refusal::denial`] returns both.
    #[must_use]
    pub fn refusal(self, message: &str) -> Refusal {
        let tag = self.tag();
        Refusal::NotPermitted(match self {
            Self::OwnerMissing => {
                format!("{tag}{message}{NO_OWNER_LEAD_IN}{}", Refusal::NO_OWNER).into()
            }
            // The server's own messages are stored verbatim if they imply the cause.
            _ if Self::decode(message) == (self, message) => message.into(),
            _ => format!("{tag}{message}").into(),
        })
    }

    /// Returns the reason that a group reports while this denial holds its creates.
    #[must_use]
    pub const fn reason(self) -> Reason {
        match self {
            Self::Permission => Reason::PermissionDenied,
            Self::ServerNotReady => Reason::ServerNotReady,
            Self::WebhookFailing => Reason::WebhookFailing,
            Self::OwnerMissing => Reason::OwnerMissing,
            Self::PriorityClassMissing => Reason::PriorityClassMissing,
            Self::RuntimeClassMissing => Reason::RuntimeClassMissing,
            Self::LabelsChanged => Reason::LabelsChanged,
        }
    }

    /// Returns the prefix that identifies this cause in an encoded message.
    const fn tag(self) -> &'static str {
        match self {
            Self::Permission => "[permission] ",
            Self::ServerNotReady => "[server_not_ready] ",
            Self::WebhookFailing => "[webhook_failing] ",
            Self::OwnerMissing => "[owner_missing] ",
            Self::PriorityClassMissing => "[priority_class_missing] ",
            Self::RuntimeClassMissing => "[runtime_class_missing] ",
            Self::LabelsChanged => "[labels_changed] ",
        }
    }

    /// Splits an encoded message into its cause and the text for people.
    pub(crate) fn decode(encoded: &str) -> (Self, &str) {
        for denial in Self::ALL {
            if let Some(message) = encoded.strip_prefix(denial.tag()) {
                let without_suffix = message
                    .strip_suffix(Refusal::NO_OWNER)
                    .and_then(|message| message.strip_suffix(NO_OWNER_LEAD_IN));
                return (denial, without_suffix.unwrap_or(message));
            }
        }
        // A message without a tag comes from the server, from an older flight record, or from an
        // adapter that constructs the refusal itself.
        let contains = |fragment: &&str| encoded.contains(fragment);
        let denial = if encoded.contains("webhook \"") {
            Self::WebhookFailing
        } else if encoded.ends_with(Refusal::NO_OWNER) {
            Self::OwnerMissing
        } else if Refusal::IN_TROUBLE.iter().any(contains) {
            Self::ServerNotReady
        } else {
            Self::Permission
        };
        (denial, encoded)
    }
}

/// A value that the shell observes in the cluster and reports for one executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ClusterMetric {
    /// The zone of the executor's node (SHRINK-2).
    Zone(ZoneId),
    /// Whether the executor's image is being pulled, if its pod's status does not show it (GROW-6).
    Pulling(bool),
    /// The pod's own disk limit that the executor exceeded, in bytes (MORE).
    DiskLimit(u64),
}

/// Identifies a zone by a hash of its name. The core only compares zones, so a collision would make
/// it treat two zones as one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ZoneId(pub(crate) i64);

impl ZoneId {
    /// Returns the id of the zone with this name.
    #[must_use]
    pub fn of(zone: &str) -> Self {
        let step = |hash: i64, byte: u8| hash.wrapping_mul(31).wrapping_add(byte.into());
        Self(zone.bytes().fold(0, step))
    }
}

impl ClusterMetric {
    /// Returns the report that carries this value for `executor`.
    #[must_use]
    pub fn report(self, executor: ExecutorId) -> EngineReport {
        let (name, value) = match self {
            Self::Zone(zone) => (EngineReport::ZONE, zone.0),
            Self::Pulling(pulling) => (EngineReport::PULLING, pulling.into()),
            Self::DiskLimit(bytes) => (
                EngineReport::DISK_LIMIT,
                bytes.try_into().unwrap_or(i64::MAX),
            ),
        };
        EngineReport::Metric {
            executor,
            name: name.into(),
            value,
        }
    }

    /// Decodes a metric. Returns `None` for the engine's own metrics.
    pub(crate) fn decode(name: &str, value: i64) -> Option<Self> {
        match name {
            EngineReport::ZONE => Some(Self::Zone(ZoneId(value))),
            EngineReport::PULLING => Some(Self::Pulling(value != 0)),
            EngineReport::DISK_LIMIT => value.try_into().ok().map(Self::DiskLimit),
            _ => None,
        }
    }

    /// Returns the disk limit among an executor's stored metrics, which `lookup` finds by name.
    pub(crate) fn disk_limit(lookup: impl FnOnce(&str) -> Option<i64>) -> Option<u64> {
        lookup(EngineReport::DISK_LIMIT)?.try_into().ok()
    }
}

/// The report of a self-reporting worker that receives a reply (WORK).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WorkReport {
    /// The worker's id.
    pub executor: ExecutorId,
    /// The reported state.
    pub state: WorkState,
    /// The report's position among the worker's reports, if the worker numbers them.
    pub sequence: Option<u64>,
}

impl WorkReport {
    /// The metric's name is this prefix and the state. Its value is the sequence number, or -1.
    const PREFIX: &str = "cluster/work/";

    /// Creates a report.
    #[must_use]
    pub fn new(executor: ExecutorId, state: WorkState, sequence: Option<u64>) -> Self {
        Self {
            executor,
            state,
            sequence,
        }
    }

    /// Returns the engine report that carries this report.
    #[must_use]
    pub fn encode(self) -> EngineReport {
        let signed = |sequence: u64| sequence.try_into().unwrap_or(i64::MAX);
        EngineReport::Metric {
            executor: self.executor,
            name: format!("{}{}", Self::PREFIX, self.state.name()).into(),
            value: self.sequence.map_or(-1, signed),
        }
    }

    /// Decodes an engine report. Returns `None` if it does not carry a worker's report.
    #[must_use]
    pub fn decode(report: &EngineReport) -> Option<Self> {
        let EngineReport::Metric {
            executor,
            name,
            value,
        } = report
        else {
            return None;
        };
        let state = WorkState::from_name(name.strip_prefix(Self::PREFIX)?)?;
        Some(Self::new(*executor, state, (*value).try_into().ok()))
    }
}

/// A condition of a pod that an adapter derives from its status. Test it with [`PodView::has`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum PodFlag {
    /// An image is being pulled, and the container needs nothing else (GROW-6).
    Pulling,
    /// Some nodes have capacity for the pod, but its claim's volume cannot be attached to them
    /// (CLAIM).
    VolumeNodeConflict,
    /// The pod is unscheduled, and was created with an affinity that excludes failing nodes
    /// (GROW-7).
    NodesExcluded,
    /// A scheduling gate holds the pod until it is admitted, as in a Kueue queue (GROW-6).
    Queued,
    /// The fleet created this pod, but its labels do not identify the executor (SEE-4). An adapter
    /// sets this only in the outcome of a create, which is then [`Outcome::Exists`] even if the
    /// create succeeded, because `Done` cannot carry a pod.
    ///
    /// [`Outcome::Exists`]: crate::input::Outcome::Exists
    LabelsChanged,
}

impl PodFlag {
    /// Returns the entry of [`PodView::waiting`] that sets this flag.
    #[must_use]
    pub fn entry(self) -> Name {
        self.encoding().into()
    }

    /// Returns the flag's encoding, which no kubelet uses as a waiting reason.
    const fn encoding(self) -> &'static str {
        match self {
            Self::Pulling => PodView::PULLING,
            Self::VolumeNodeConflict => PodView::VOLUME_ELSEWHERE,
            Self::NodesExcluded => PodView::NODES_LEFT_OUT,
            Self::Queued => PodView::QUEUED,
            Self::LabelsChanged => "LabelsChanged",
        }
    }
}

impl PodView {
    /// Returns whether `flag` is set for this pod.
    #[must_use]
    pub fn has(&self, flag: PodFlag) -> bool {
        self.waiting.iter().any(|entry| **entry == *flag.encoding())
    }
}
