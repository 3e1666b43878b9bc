//! Differential tests of the fake cluster against a real API server: both get the same requests and
//! must return the same responses.
//!
//! An [`Op`] is a client request that refers to objects by number. [`run`] executes a sequence of
//! them on a [`Server`] and normalizes the responses for comparison: UIDs and revisions are
//! numbered in order of appearance, and timestamps are removed.
//!
//! A [`Step`] is a change made in a [`Site`], a namespace in which the scheduler, kubelets and
//! controllers also act. Sites are compared by their state once it has settled.
//!
//! [`history`] contains fixed cases in which the server loses its history.
//!
//! [`ServedFake`] sends the requests through the fake's HTTP API. [`adapter`] has fixed cases for
//! the requests of the Kubernetes adapter that an `Op` cannot express.
//!
//! The following are not compared:
//! - Races. Steps with differing results are run again, and only count if they differ again. On a
//!   busy machine, a pod whose owner never existed may be garbage collected before it is scheduled.
//! - Timestamp values. Only the presence of a timestamp is compared.
//! - Fields that no fleet reads, such as `managedFields` or `qosClass`.
//! - Duplicate causes in an error. The server validates a patch several times and reports the
//!   problem each time.
//! - Watches from revision 0, and streaming lists. Evenkeel uses neither.
//! - Quota usage of creates that conflict with an existing pod. A real quota counts them until its
//!   next resync, up to 5 minutes later.
//! - Node removal, which the conformance suite covers.

pub mod adapter;
mod fake;
mod fake_site;
pub mod history;
mod kube;
mod kube_site;
mod op;
mod planted;
mod planted_site;
mod random;
mod served;
mod session;
mod steps;
mod versions;

pub use self::{
    fake::FakeServer,
    fake_site::FakeSite,
    kube::KubeServer,
    kube_site::KubeSite,
    op::{Op, PodStage, PodVariant, Precondition},
    planted::{BuggyServer, ServerBug},
    planted_site::{BuggySite, SiteBug},
    random::ops,
    served::ServedFake,
    session::{Session, run},
    steps::{Site, Step, steps},
};
pub use versions::portable_message;

use async_trait::async_trait;
use evenkeel::{
    api::{answer::Refused, pod::PodStatus},
    fake::{DeleteOptions, ListOptions, Patch, Resize},
};
use serde_json::Value;

/// A concrete API request.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the variants mirror Kubernetes requests")]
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
    /// Watches from revision `from` until the first event for the pod named `until`.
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

/// A successful response.
#[derive(Clone, Debug)]
pub enum Reply {
    /// Success without a body.
    Empty,
    /// An object, reduced to the fields that a fleet reads.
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
    /// The events of a watch, each with its type and object.
    Events(Vec<(String, Value)>),
}

/// An API server with a dedicated namespace and no controllers.
#[async_trait]
pub trait Server: Send {
    /// Sends a request and returns the response.
    async fn send(&mut self, call: Call) -> Result<Reply, Refused>;
}
