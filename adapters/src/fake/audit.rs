//! The audit log of requests and their responses, which lets tests verify what clients sent.

use evenkeel_core::{Name, Time};

/// Kinds of objects that the API server holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// `pods`.
    Pods,
    /// `pods/resize`, a subresource that only supports PATCH.
    PodResize,
    /// `persistentvolumeclaims`.
    Claims,
    /// `leases`.
    Leases,
}

impl Kind {
    /// Returns the Kubernetes resource name.
    #[must_use]
    pub const fn resource(self) -> &'static str {
        match self {
            Self::Pods => "pods",
            Self::PodResize => "pods/resize",
            Self::Claims => "persistentvolumeclaims",
            Self::Leases => "leases.coordination.k8s.io",
        }
    }
}

/// The verb of an API request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[allow(missing_docs, reason = "these are the standard Kubernetes verbs")]
pub enum Verb {
    Create,
    Delete,
    Get,
    List,
    Patch,
    Update,
    Watch,
}

impl Verb {
    /// Returns the verb as Kubernetes spells it, such as `create`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Delete => "delete",
            Self::Get => "get",
            Self::List => "list",
            Self::Patch => "patch",
            Self::Update => "update",
            Self::Watch => "watch",
        }
    }
}

/// An audit log entry: one request and the server's response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// When the server handled the request.
    pub at: Time,
    /// The client: a fleet's name, or the name passed to [`World::api`](super::World::api).
    pub by: Name,
    /// The kind of object.
    pub kind: Kind,
    /// The request's verb.
    pub verb: Verb,
    /// The object's name; empty for lists and watches.
    pub name: Name,
    /// The HTTP status code of the response, even if the response was lost.
    pub code: u16,
    /// The revision in the response.
    pub revision: Option<u64>,
    /// Whether the response reached the client.
    pub delivered: bool,
}
