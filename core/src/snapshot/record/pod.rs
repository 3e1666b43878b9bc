//! The observed state of an executor's pod.

use super::Executor;
use crate::{
    config::Config,
    input::ContainerView,
    plan::Class,
    types::{Moment, Name, Revision, Span, Stamp, Time, Uid},
};
use serde::{Deserialize, Serialize};

/// END-2: how long after the end of its main container a pod's phase may still be Running. The
/// kubelet first stops the native sidecars and the sandbox.
const FINAL_PHASE_TIMEOUT: Span = Span::seconds(15);

/// The known state of an executor's pod.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Pod {
    /// The pod has not appeared in a list or watch event yet.
    Unseen {
        /// The response to the create request, once it has arrived.
        #[serde(rename = "answered")]
        response: Option<CreateResponse>,
    },
    Seen(Seen),
    Gone,
}

impl Default for Pod {
    fn default() -> Self {
        Self::Unseen { response: None }
    }
}

/// The relevant parts of a successful create response.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct CreateResponse {
    pub at: Time,
    pub uid: Option<Uid>,
    pub revision: Option<Revision>,
}

/// A compact summary of the newest observation of a pod.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Seen {
    pub class: Class,
    /// When the pod entered its current class.
    pub since: Time,
    /// When the pod was created.
    #[serde(rename = "born")]
    pub created_at: Moment,
    pub uid: Uid,
    pub revision: Revision,
    /// The grace period in seconds, if the pod has a deletion timestamp.
    pub deleting: Option<u32>,
    pub on_node: bool,
    /// GROW-6: the startup phase of a pending pod, which determines its timeout.
    #[serde(default, rename = "tries")]
    pub startup_phase: Option<StartupPhase>,
    /// When the pod entered `startup_phase`.
    #[serde(default, rename = "tries_since")]
    pub startup_phase_since: Time,
    /// Whether the pod's phase is Succeeded or Failed, so that none of its containers runs or will
    /// run again.
    #[serde(rename = "over")]
    pub all_containers_done: bool,
    /// Whether the main container has terminated.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub main_ended: bool,
    /// ROLL: whether another container has exited, so that the pod can never be Ready again.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub sidecar_exited: bool,
    /// SEE-1: whether the control plane has lost contact with the pod's node.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub node_unreachable: bool,
    /// Whether the kubelet has reported a status for the main container.
    #[serde(default)]
    pub container: ContainerReport,
    /// ROLL: since when the pod has been running and Ready, or `None` if it is not.
    #[serde(default)]
    pub ready_since: Option<Stamp>,
}

/// Whether the kubelet has reported a status for a pod's main container.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ContainerReport {
    /// No status has been reported yet.
    #[default]
    Unknown,
    /// A status has been reported.
    #[serde(rename = "Told")]
    Reported,
    /// The status was reported and then disappeared. This is the first sign that a restarted
    /// kubelet is rejecting the pod.
    #[serde(rename = "TakenBack")]
    Withdrawn,
}

impl ContainerReport {
    /// Returns the state after an observation in which the main container has status `main`.
    pub fn after(self, main: Option<&ContainerView>) -> Self {
        match (self, main) {
            (Self::Unknown, None) => Self::Unknown,
            (_, None) | (Self::Withdrawn, Some(ContainerView::Terminated { .. })) => {
                Self::Withdrawn
            }
            (_, Some(_)) => Self::Reported,
        }
    }
}

/// GROW-6: the startup phase of a pending pod, which determines its timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum StartupPhase {
    /// The pod has a node and is starting there.
    #[serde(rename = "Starts")]
    Starting,
    /// The pod has a node, and its image is being pulled.
    #[serde(rename = "Pulls")]
    PullingImage,
    /// CLAIM: only the location of its volume keeps the pod from being scheduled.
    #[serde(rename = "VolumeElsewhere")]
    VolumeNodeConflict,
    /// GROW-7: the pod has no node, and was created with an affinity that excludes some nodes.
    #[serde(rename = "NodesLeftOut")]
    NodesExcluded,
    /// The pod is waiting in a scheduling queue. No timeout applies.
    Queued,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct PodDetails {
    pub node: Option<Name>,
    pub ip: Option<Name>,
    pub disruption: Option<Name>,
    /// The pod's Ready condition at the time the disruption was observed.
    pub ready: bool,
    #[serde(rename = "waiting")]
    pub container_error: Option<ContainerError>,
}

/// GROW-6: an error that keeps a container from being created.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct ContainerError {
    /// The waiting reason in the newest observation, or `None` if it currently shows no error.
    #[serde(rename = "shows")]
    pub reason: Option<Name>,
    /// When the first such error was observed.
    pub since: Time,
    /// Whether the error is permanent, so that waiting cannot fix it.
    #[serde(rename = "hopeless")]
    pub permanent: bool,
}

impl Executor {
    /// SEE-1: returns whether the executor may still be running on a node that does not respond.
    pub fn is_unreachable(&self) -> bool {
        self.seen().is_some_and(|seen| seen.node_unreachable) && !self.has_ended()
    }

    /// Returns when a terminating pod becomes overdue (END-1), or `None` if the pod is not
    /// terminating.
    pub fn overdue_at(&self, config: &Config) -> Option<Time> {
        let seen = self.seen()?;
        (seen.class == Class::Terminating).then(|| seen.overdue_at(config))?
    }

    /// END-2: returns until when the cleanup waits for the phase that lets it keep this pod.
    pub fn final_phase_deadline(&self, config: &Config) -> Option<Time> {
        let waits = config.ending.keep_finished && config.awaits_final_phase();
        let seen = self.seen().filter(|_| waits && self.is_finished())?;
        (seen.main_ended && !seen.all_containers_done && seen.deleting.is_none())
            .then(|| seen.since.after(FINAL_PHASE_TIMEOUT))
    }
}

impl Seen {
    /// Returns when a pod that is being deleted has exceeded its grace period by `overdue_after`.
    pub fn overdue_at(&self, config: &Config) -> Option<Time> {
        let grace = Span::seconds(u64::from(self.deleting?));
        Some(self.since.after(grace).after(config.ending.overdue_after))
    }
}

impl Class {
    /// GROW-2: returns whether an executor of this class counts toward `max_pending`.
    pub(crate) fn is_before_start(self) -> bool {
        matches!(self, Self::Requested | Self::Created | Self::Pending)
    }
}
