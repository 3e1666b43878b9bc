//! What a client may ask, with objects by number, so that the same can be asked of two servers, and be kept in a file.

use serde::{Deserialize, Serialize};

/// One thing that a client, a scheduler or a kubelet asks of the API server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "the requests are Kubernetes' own")]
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
    /// A merge patch that sets a label or, without a value, takes it away.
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
    /// A merge patch after which so many finalizers hold it.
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
    /// All events since the revision that was the newest so many revisions ago.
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

/// What a request says of the UID or the revision of its object.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Precondition {
    /// Nothing.
    #[default]
    None,
    /// What it was last told.
    Known,
    /// What is certainly wrong.
    Wrong,
}

/// What a new pod is like.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "each says what it is")]
pub enum PodVariant {
    #[default]
    Plain,
    /// `app=a`.
    LabelledA,
    /// `app=b, tier=x`.
    LabelledB,
    /// A finalizer holds it.
    Held,
    /// A grace of its own, of so many seconds.
    Grace(i64),
    /// So many MiB are its request; twice as many its limit.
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

/// What a kubelet says of a pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "each says what it is")]
pub enum PodStage {
    #[serde(rename = "waits")]
    Waiting,
    #[serde(rename = "runs")]
    Running,
    /// Its main container has ended with that code, and the pod with it.
    #[serde(rename = "ends")]
    Terminated(i32),
}

/// The label selectors, each with labels that it selects.
pub(super) const SELECTORS: [(&str, &[(&str, &str)]); 7] = [
    ("", &[]),
    ("app=a", &[("app", "a")]),
    ("app!=a", &[("app", "b")]),
    ("!app", &[]),
    ("app", &[("app", "a")]),
    ("app=b,tier=x", &[("app", "b"), ("tier", "x")]),
    ("tier==x", &[("tier", "x")]),
];
