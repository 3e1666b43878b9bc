//! The requests that change a cluster's pods, claims and Secrets.

use crate::template::{with_deprioritized_nodes, with_excluded_nodes, with_grant};
use evenkeel_api::{pod::Pod, view::resized};
use evenkeel_core::{
    Name, Revision, Uid,
    config::GroupConfig,
    input::Grant,
    observed::{Outcome, Refusal},
};
use std::collections::BTreeMap;

/// A request that changes the cluster.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Request {
    /// Create a pod.
    Create {
        /// The pod's name.
        name: Name,
        /// The pod, as JSON.
        manifest: String,
    },
    /// Delete a pod, with its own grace period.
    Delete {
        /// The pod's name.
        name: Name,
        /// UID precondition.
        uid: Option<Uid>,
        /// Revision precondition.
        revision: Option<Revision>,
    },
    /// Label the pod `evenkeel.dev/finished=true`.
    MarkFinished {
        /// The pod's name.
        name: Name,
        /// UID precondition.
        uid: Uid,
    },
    /// Change a pod's annotations.
    Annotate {
        /// The pod's name.
        name: Name,
        /// UID precondition.
        uid: Uid,
        /// The annotations to set. A value of `None` removes the annotation.
        annotations: BTreeMap<String, Option<String>>,
    },
    /// Raise the memory of the pod's main container in place (SIZE). If the pod cannot be resized,
    /// the outcome must be `Refused`, and never `Absent` while the pod exists.
    Resize {
        /// The pod's name.
        name: Name,
        /// UID precondition.
        uid: Uid,
        /// The main container's name.
        container: Name,
        /// The new memory request, in bytes.
        request: u64,
        /// The new memory limit, in bytes.
        limit: u64,
    },
    /// Create a persistent volume claim (CLAIM). If the name is taken by one of the fleet's own
    /// claims that is not being deleted, the outcome is `Done`. If it is taken by any other claim,
    /// or the follow-up GET finds none, the outcome is `Exists(None)`.
    CreateClaim {
        /// The claim's name.
        name: Name,
        /// The claim, as JSON.
        manifest: String,
    },
    /// Delete a persistent volume claim if it belongs to the fleet; otherwise the outcome is
    /// `Absent`. The claim is removed once no pod uses it.
    DeleteClaim {
        /// The claim's name.
        name: Name,
    },
    /// Create a Secret from which pods read their credentials. Only a cluster that
    /// [has Secrets](crate::ClusterInfo::has_secrets) gets this request.
    CreateSecret {
        /// The Secret's name.
        name: Name,
        /// The names and the UIDs of the pods that own the Secret. Without any, the request is a dry
        /// run, which shows whether a new pod would get its Secret.
        owners: Vec<(Name, Uid)>,
        /// The Secret's keys and values.
        data: BTreeMap<String, String>,
    },
}

impl Request {
    /// Returns the outcome with which a cluster refuses a kind of request that it does not support.
    #[must_use]
    pub fn unsupported() -> Outcome {
        Outcome::Refused(Refusal::Invalid(
            "the cluster does not support this request".into(),
        ))
    }

    /// Returns the name of the pod that this request refers to, if any.
    #[doc(hidden)]
    pub fn pod_name_mut(&mut self) -> Option<&mut Name> {
        match self {
            Self::Create { name, .. }
            | Self::Delete { name, .. }
            | Self::MarkFinished { name, .. }
            | Self::Annotate { name, .. }
            | Self::Resize { name, .. } => Some(name),
            Self::CreateClaim { .. } | Self::DeleteClaim { .. } | Self::CreateSecret { .. } => None,
        }
    }

    /// Excludes these nodes for the pod that this request creates (GROW-7).
    #[must_use]
    pub fn with_excluded_nodes(mut self, nodes: &[Name]) -> Self {
        if let Self::Create { manifest, .. } = &mut self {
            *manifest = with_excluded_nodes(std::mem::take(manifest), nodes);
        }
        self
    }

    /// Makes the pod that this request creates prefer other nodes to these (GROW-7).
    #[must_use]
    pub fn with_deprioritized_nodes(mut self, nodes: &[Name]) -> Self {
        if let Self::Create { manifest, .. } = &mut self {
            *manifest = with_deprioritized_nodes(std::mem::take(manifest), nodes);
        }
        self
    }

    /// Bases a resize on the container and the memory request that `pod` has (SIZE). These can
    /// differ from the group's template, which may have changed since the pod was created.
    #[must_use]
    pub fn with_resources_of(mut self, pod: &Pod) -> Self {
        if let Self::Resize {
            container,
            request,
            limit,
            ..
        } = &mut self
            && let Some(actual) = resized(pod, *limit)
        {
            (*container, *request) = actual;
        }
        self
    }

    /// Overrides the template's limits with `grant` in the pod that this request creates (MORE).
    /// `config` is the group's config.
    #[must_use]
    pub fn with_grant(mut self, grant: Grant, config: &GroupConfig) -> Self {
        if let Self::Create { manifest, .. } = &mut self {
            *manifest = with_grant(std::mem::take(manifest), grant, config);
        }
        self
    }
}

/// The nodes that a new pod must stay off, because executors have failed on them (GROW-7).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct AvoidedNodes {
    /// The nodes' names. The list is empty unless the request creates a pod.
    pub nodes: Vec<Name>,
    /// Whether the pod replaces one that failed on one of these nodes.
    pub is_replacement: bool,
}

impl AvoidedNodes {
    /// Returns a value with these fields.
    #[must_use]
    pub fn new(nodes: Vec<Name>, is_replacement: bool) -> Self {
        Self {
            nodes,
            is_replacement,
        }
    }
}
