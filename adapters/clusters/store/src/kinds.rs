//! The kinds of objects in the store, and the verbs of requests.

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
    /// `jobs`. Like Secrets and Events, only the fake cluster's HTTP API serves them.
    Jobs,
    /// `secrets`.
    Secrets,
    /// `events`.
    Events,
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
            Self::Jobs => "jobs.batch",
            Self::Secrets => "secrets",
            Self::Events => "events.events.k8s.io",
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
