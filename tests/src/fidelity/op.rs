//! Abstract client requests. Objects are identified by number, so that a request can be sent to two
//! servers and stored in a file.

use serde::{Deserialize, Serialize};

/// A request from a client, a scheduler or a kubelet to the API server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "the variants mirror Kubernetes requests")]
pub enum Op {
    Create {
        pod: u8,
        #[serde(rename = "like")]
        variant: PodVariant,
    },
    Get(u8),
    Delete {
        pod: u8,
        uid: Precondition,
        revision: Precondition,
        grace: Option<u32>,
    },
    /// A merge patch that sets a label, or removes it if `value` is `None`.
    Label {
        pod: u8,
        key: String,
        value: Option<String>,
        uid: Precondition,
        revision: Precondition,
    },
    Annotate {
        pod: u8,
        value: Option<String>,
    },
    /// A merge patch that sets the number of finalizers on the pod.
    Hold {
        pod: u8,
        finalizers: u8,
    },
    Bind {
        pod: u8,
        node: u8,
    },
    Status {
        pod: u8,
        stage: PodStage,
    },
    Evict(u8),
    Resize {
        pod: u8,
        mebibytes: u64,
        uid: Precondition,
    },
    List {
        selector: u8,
        limit: u8,
    },
    /// The next page of the last list that had one.
    More,
    /// Watches from the revision that is `back` revisions before the newest.
    Watch {
        selector: u8,
        back: u8,
    },
    CreateClaim {
        claim: u8,
        mebibytes: i32,
    },
    GetClaim(u8),
    DeleteClaim(u8),
    ListClaims,
    GetLease(u8),
    CreateLease(u8),
    ReplaceLease {
        lease: u8,
        uid: Precondition,
        revision: Precondition,
        holder: u8,
    },
    DeleteLease {
        lease: u8,
        uid: Precondition,
        revision: Precondition,
    },
}

/// The UID or revision precondition of a request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Precondition {
    /// No precondition.
    #[default]
    None,
    /// The value that the client last saw.
    Known,
    /// A value that never matches.
    Wrong,
}

/// The kind of manifest that a pod is created with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "the names are self-explanatory")]
pub enum PodVariant {
    #[default]
    Plain,
    /// `app=a`.
    LabelledA,
    /// `app=b, tier=x`.
    LabelledB,
    /// The pod has a finalizer.
    Held,
    /// The pod has its own grace period, in seconds.
    Grace(i64),
    /// The pod requests this many MiB of memory, and its limit is twice that.
    Memory(u64),
    NameInCapitals,
    NoContainers,
    NoImage,
    #[serde(rename = "two_of_one_name")]
    DuplicateContainerName,
    UnknownField,
    LabelWithSpaces,
    RequestAboveLimit,
    OtherNamespace,
    WithRevision,
}

/// The pod state that a kubelet reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "the names are self-explanatory")]
pub enum PodStage {
    #[serde(rename = "waits")]
    Waiting,
    #[serde(rename = "runs")]
    Running,
    /// The main container, and therefore the pod, has terminated with this exit code.
    #[serde(rename = "ends")]
    Terminated(i32),
}

/// The label selectors under test, each with a set of labels that it matches.
pub(super) const SELECTORS: [(&str, &[(&str, &str)]); 7] = [
    ("", &[]),
    ("app=a", &[("app", "a")]),
    ("app!=a", &[("app", "b")]),
    ("!app", &[]),
    ("app", &[("app", "a")]),
    ("app=b,tier=x", &[("app", "b"), ("tier", "x")]),
    ("tier==x", &[("tier", "x")]),
];
