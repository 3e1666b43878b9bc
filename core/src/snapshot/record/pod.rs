//! An executor's pod, as its views have shown it.

use super::Executor;
use crate::{
    config::Config,
    input::ContainerView,
    plan::Class,
    types::{Moment, Name, Revision, Span, Time, Uid},
};
use serde::{Deserialize, Serialize};

/// How long a node may take to let go of a pod that has finished.
const KUBELET_CLEANUP_TIME: Span = Span::seconds(5);

/// How far an executor's pod has come.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum Pod {
    /// Nobody has seen it.
    Unseen {
        /// What the answer to its create said, once there is one.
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

/// What the answer to a create said.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct CreateResponse {
    pub at: Time,
    pub uid: Option<Uid>,
    pub revision: Option<Revision>,
}

/// The newest view of a pod, compact.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Seen {
    pub class: Class,
    /// Since when it is of that class.
    pub since: Time,
    /// When it was made.
    #[serde(rename = "born")]
    pub created_at: Moment,
    pub uid: Uid,
    pub revision: Revision,
    /// Its grace in seconds, where it has a deletion timestamp.
    pub deleting: Option<u32>,
    pub on_node: bool,
    /// GROW-6: what it does, where it may not do that for ever.
    #[serde(default, rename = "tries")]
    pub startup_phase: Option<StartupPhase>,
    /// Since when it does that.
    #[serde(default)]
    #[serde(rename = "tries_since")]
    pub startup_phase_since: Time,
    /// None of its containers runs any more, nor will one.
    #[serde(rename = "over")]
    pub all_containers_done: bool,
    /// What its node has said of its main container.
    #[serde(default)]
    pub container: ContainerReport,
}

/// What a node has said of a main container.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum ContainerReport {
    /// Nothing yet.
    #[default]
    Unknown,
    /// How it is.
    #[serde(rename = "Told")]
    Reported,
    /// Nothing any more: a kubelet that was started anew, and won't have the pod any longer, begins its end so.
    #[serde(rename = "TakenBack")]
    Withdrawn,
}

impl ContainerReport {
    /// What is known after the next view.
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

/// GROW-6: what a pending pod may do for a while only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum StartupPhase {
    /// It has its node, and is to run there.
    #[serde(rename = "Starts")]
    Starting,
    /// The same, and its image is pulled.
    #[serde(rename = "Pulls")]
    PullingImage,
    /// CLAIM: it would have a node, were it not for its volume.
    #[serde(rename = "VolumeElsewhere")]
    VolumeNodeConflict,
    /// GROW-7: it has no node, and was made so that some are left out.
    #[serde(rename = "NodesLeftOut")]
    NodesExcluded,
    /// It may not be scheduled before its turn comes: that takes as long as it takes.
    Queued,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct PodDetails {
    pub node: Option<Name>,
    pub ip: Option<Name>,
    pub disruption: Option<Name>,
    /// Its condition Ready, when the disruption was seen.
    pub ready: bool,
    #[serde(rename = "waiting")]
    pub container_error: Option<ContainerError>,
}

/// GROW-6: a container can't be made.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct ContainerError {
    /// The reason that the newest view shows; None: none for now.
    #[serde(rename = "shows")]
    pub reason: Option<Name>,
    /// Since when there are such reasons.
    pub since: Time,
    /// Waiting can't mend it.
    #[serde(rename = "hopeless")]
    pub permanent: bool,
}

impl Executor {
    /// LIVE-4: from when on nobody waits for its pod to go, where what is left of that is the cluster's business: it is being
    /// deleted, and runs no more or is overdue. A node takes a moment to say that it has let go; a finalizer may take for ever.
    pub fn shutdown_wait_deadline(&self, config: &Config) -> Option<Time> {
        let seen = self.seen().filter(|_| self.has_ended())?;
        let overdue_at = seen.overdue_at(config)?;
        Some(match seen.class {
            Class::Terminating => seen.since,
            _ if seen.all_containers_done => seen.since.after(KUBELET_CLEANUP_TIME),
            // A sidecar may go on.
            _ => overdue_at,
        })
    }

    /// How long its pod has been waiting to go, and is allowed to (END-1).
    pub fn overdue_at(&self, config: &Config) -> Option<Time> {
        let seen = self.seen()?;
        (seen.class == Class::Terminating).then(|| seen.overdue_at(config))?
    }
}

impl Seen {
    /// When a pod that is being deleted outlives its grace.
    fn overdue_at(&self, config: &Config) -> Option<Time> {
        let grace = Span::seconds(u64::from(self.deleting?));
        Some(self.since.after(grace).after(config.ending.overdue_after))
    }
}
