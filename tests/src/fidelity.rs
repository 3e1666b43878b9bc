//! The fake held against a real API server: both are asked the same, and must answer the same.
//!
//! [`Op`]s are what a client may ask, with objects by number; [`run`] plays them on a [`Server`] and gives what it said in a
//! form that two servers can be compared by: UIDs and revisions by the order in which they came, no clocks.
//!
//! [`Step`]s are what somebody does at a [`Site`], where scheduler, kubelets and controllers act as well: there is compared how
//! things stand once they have settled.
//!
//! [`history`] has written cases of a server that forgets.
//!
//! What is not compared:
//! - Races: deeds that come out differently are done once more, and count where they do so again. On a busy machine a pod
//!   whose owner never was may be collected before it is scheduled.
//! - Moments: whether a timestamp is there counts, not what it is.
//! - Fields that no fleet looks at, such as `managedFields` or `qosClass`.
//! - How often a cause stands in a refusal: the server checks a patch several times, and says each time what is wrong.
//! - Watches from revision 0, and lists in a watch: Evenkeel asks for neither.
//! - What a quota is charged for creates that meet an existing pod: a real one counts them until it counts anew, in up to
//!   5 minutes.
//! - Nodes that go: the conformance suite has them.

mod fake;
mod fake_site;
pub mod history;
mod kube;
mod kube_site;
mod op;
mod planted;
mod planted_site;
mod random;
mod session;
mod steps;

pub use self::{
    fake::FakeServer,
    fake_site::FakeSite,
    kube::KubeServer,
    kube_site::KubeSite,
    op::{Op, PodStage, PodVariant, Precondition},
    planted::{BuggyServer, ServerBug},
    planted_site::{BuggySite, SiteBug},
    random::ops,
    session::{Session, run},
    steps::{Site, Step, steps},
};

use async_trait::async_trait;
use evenkeel::{
    api::{answer::Refused, pod::PodStatus},
    fake::{DeleteOptions, ListOptions, Patch, Resize},
};
use serde_json::Value;

/// A request, as it is sent.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the requests are Kubernetes' own")]
pub enum Call {
    Create(Value),
    Get(String),
    Delete(String, DeleteOptions),
    Patch(String, Patch),
    Status(String, Box<PodStatus>),
    Bind(String, String),
    Evict(String),
    Resize(String, Resize),
    List(ListOptions),
    /// All events after that revision, up to the one that shows the pod of that name.
    Watch {
        selector: String,
        from: u64,
        until: String,
    },
    CreateClaim(Value),
    GetClaim(String),
    DeleteClaim(String),
    ListClaims(String),
    GetLease(String),
    CreateLease(String, String),
    ReplaceLease(String, Version, String),
    DeleteLease(String, Version),
}

/// An object's UID and revision.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version {
    /// `metadata.uid`.
    pub uid: String,
    /// `metadata.resourceVersion`.
    pub revision: u64,
}

/// What a request was answered with.
#[derive(Clone, Debug)]
pub enum Reply {
    /// That it was done.
    Empty,
    /// The object; only the fields that a fleet looks at.
    Object(Value),
    /// A page of a list.
    List {
        /// The revision of the whole list.
        revision: u64,
        /// The objects.
        items: Vec<Value>,
        /// The token for the next page.
        next: Option<String>,
    },
    /// The events of a watch: their type, and their object.
    Events(Vec<(String, Value)>),
}

/// An API server that has a namespace for us alone, and no controllers.
#[async_trait]
pub trait Server: Send {
    /// Asks it.
    async fn send(&mut self, call: Call) -> Result<Reply, Refused>;
}
