//! What Evenkeel needs of a cluster: the trait [`Cluster`], which Kubernetes, the fake and local processes implement.
//!
//! To run executors elsewhere, implement it. Most important: never claim more than is known. An action that may have taken effect
//! is answered with `Unclear`, and the core finds out. The project's conformance suite (`tests/conformance`) tests an
//! implementation.
//!
//! ```
//! use evenkeel::{fake::{FakeCluster, World, WorldConfig}, port::{Cluster, ListWish}};
//!
//! # tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
//! let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
//! let listing = cluster.list(ListWish::default()).await.expect("the fake answers");
//! assert!(listing.pods.is_empty());
//! # });
//! # Ok::<(), std::io::Error>(())
//! ```

use crate::{
    api::{pod::OwnerReference, waits::Waits},
    template::{with_excluded_nodes, with_grant},
};
use async_trait::async_trait;
use evenkeel_core::{
    Name, Revision, Uid,
    config::GroupConfig,
    input::{Failure, Grant, Listing, Outcome, WatchEnd, WatchEvent},
};
use futures::stream::{self, BoxStream, StreamExt as _};
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, io, time::Duration};

/// A cluster, seen from one fleet.
///
/// Implementations repeat nothing by themselves: deciding what to repeat, and when, is the core's business. Dropping a
/// future may leave its effect unknown.
#[async_trait]
pub trait Cluster: Send + Sync + 'static {
    /// The name of the fleet.
    fn fleet(&self) -> &str;

    /// A description of the cluster for people: `namespace shop of https://10.0.0.1:6443`.
    fn place(&self) -> Option<String> {
        None
    }

    /// Whether executors are processes of this machine, which need a command but no image.
    fn runs_processes(&self) -> bool {
        false
    }

    /// Lists all pods of the fleet, at one revision, and what else `wish` asks for.
    async fn list(&self, options: ListWish) -> Result<Listing, Failure>;

    /// Like [`list`](Self::list), with a time limit for each request. By default a listing is one request; an implementation that
    /// reads pages applies the limit to each page.
    async fn list_within(&self, options: ListWish, timeout: Duration) -> Result<Listing, Failure> {
        let listed = tokio::time::timeout(timeout, self.list(options)).await;
        listed.unwrap_or(Err(Failure::TimedOut))
    }

    /// Streams the changes after `from`, in order, with bookmarks. The last event is `Ended`.
    ///
    /// # Errors
    /// The watch could not be opened.
    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd>;

    /// Waits until a request can be sent, for example until credentials are renewed. The lease is checked after that, so whatever
    /// may take long belongs here. Errors belong to [`execute`](Self::execute).
    async fn ready(&self) {}

    /// Sends one request, once, and returns what is known of its effect.
    async fn execute(&self, request: Request) -> Outcome;

    /// The container to resize, and its new memory request for this limit. None: take them from the group's template.
    async fn resize_of(&self, _pod: &str, _limit: u64) -> Option<(Name, u64)> {
        None
    }

    /// Sets or removes (None) annotations of the pod with this UID. By default does nothing, for clusters without annotations.
    async fn annotate(
        &self,
        _pod: &str,
        _uid: &Uid,
        _annotations: &[(&'static str, Option<&'static str>)],
    ) -> Outcome {
        Outcome::Done {
            revision: None,
            uid: None,
        }
    }

    /// Adds `owner` to every pod of the fleet as a plain owner, with `controller: false`. Needed for owners such as Deployments,
    /// which release pods that name them as their controller: the first version did that.
    ///
    /// # Errors
    /// Some may not name it yet.
    async fn own(&self, _owner: &OwnerReference) -> Result<(), Failure> {
        Ok(())
    }

    /// Reads the owner again: it may have been deleted and created anew, with another UID. None if it is gone. Called when pods
    /// are deleted that the fleet did not delete.
    ///
    /// # Errors
    /// That is not known.
    async fn owner_now(&self, owner: &OwnerReference) -> Result<Option<OwnerReference>, Failure> {
        Ok(Some(owner.clone()))
    }

    /// Reads or writes the fleet's Lease, and returns it as it is then; None after a delete.
    ///
    /// # Errors
    /// It did not take effect, or that is not known.
    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError>;

    /// Who prevents this driver from taking the Lease, for people, if the Lease itself doesn't say it.
    fn kept_by(&self) -> Option<String> {
        None
    }

    /// Why a pod doesn't run, as its status says it, without a request. Still known for a while after the pod is gone.
    fn waits_for(&self, _pod: &str) -> Option<Waits> {
        None
    }

    /// Why a pod doesn't run, as its Events say it: one request. Called for pods that have been stuck for a while and whose status
    /// gives no reason.
    ///
    /// # Errors
    /// There was no answer, or no right to one.
    async fn told_of(&self, _pod: &str) -> Result<Option<Waits>, Failure> {
        Ok(None)
    }

    /// The zone of a node, as far as the fleet's pods show it, without a request.
    fn zone_of(&self, _node: &str) -> Option<String> {
        None
    }

    /// The last lines of an executor's output, if they are available without a request.
    async fn log_tail(&self, _pod: &str) -> Option<String> {
        None
    }

    /// An executor's output. By default the lines of [`log_tail`](Self::log_tail), which can't be followed.
    ///
    /// # Errors
    /// There is none, or none yet; or the cluster does not give it.
    async fn log(&self, pod: &str, options: LogWish) -> Result<LogText, LogError> {
        let Some(text) = self.log_tail(pod).await else {
            return Err(LogError::None("no output of it is at hand".to_owned()));
        };
        if options.follow {
            return Err(LogError::NotFollowed);
        }
        let lines: Vec<&str> = text.lines().collect();
        let max_lines = options.tail.map_or(usize::MAX, |tail| {
            usize::try_from(tail).unwrap_or(usize::MAX)
        });
        let last = &lines[lines.len().saturating_sub(max_lines)..];
        let last: String = last.iter().map(|line| format!("{line}\n")).collect();
        Ok(stream::iter([Ok(last.into_bytes())]).boxed())
    }

    /// The number of requests sent so far, by Kubernetes' verbs (`create`, `delete`, `get`, `list`, `patch`, `update`, `watch`).
    fn calls(&self) -> BTreeMap<&'static str, u64>;
}

/// An executor's output as it arrives, in pieces that may end within a line or a character.
pub type LogText = BoxStream<'static, io::Result<Vec<u8>>>;

/// Which part of an executor's output to read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogWish {
    /// Go on with new output until the executor ends.
    pub follow: bool,
    /// Begin with so many last lines. Without it, with all that is kept.
    pub tail: Option<u64>,
}

/// Why there is no log of an executor.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LogError {
    /// There is no such pod, or none any more.
    #[error("its pod is gone, and its log with it")]
    Gone,
    /// There is none as things stand, for this reason.
    #[error("{0}")]
    None(String),
    /// The cluster does not give it, for this reason.
    #[error("its log can't be read: {0}")]
    Failed(String),
    /// There is one, but not with [`LogWish::follow`].
    #[error("its log can't be followed")]
    NotFollowed,
}

/// What to list beside the fleet's pods.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ListWish {
    /// The pods labelled finished (END-2) too.
    pub all: bool,
    /// The fleet's claims too, read after the pods (CLAIM). Without it nothing is asked about claims, so that a fleet that
    /// uses none needs no rights to them.
    pub claims: bool,
}

/// A request that changes the cluster.
#[derive(Clone, Debug, PartialEq)]
pub enum Request {
    /// Make this pod.
    Create {
        /// Its name.
        name: Name,
        /// The pod, as JSON.
        manifest: String,
    },
    /// Delete the pod, with its own grace.
    Delete {
        /// Its name.
        name: Name,
        /// Only the object with this UID.
        uid: Option<Uid>,
        /// Only at this revision.
        revision: Option<Revision>,
    },
    /// Label the pod `evenkeel.dev/finished=true`.
    MarkFinished {
        /// Its name.
        name: Name,
        /// Only the object with this UID.
        uid: Uid,
    },
    /// Give the pod's main container more memory where it runs (SIZE). Not possible for this pod: `Refused`, and never
    /// `Absent` while it is there.
    Resize {
        /// Its name.
        name: Name,
        /// Only the object with this UID.
        uid: Uid,
        /// The main container's name.
        container: Name,
        /// What it is to request, in bytes.
        request: u64,
        /// What it is to be limited to, in bytes.
        limit: u64,
    },
    /// Make this persistent volume claim (CLAIM). One of the fleet's own under that name, and not on its way out, is
    /// `Done`; any other one there, or none when looked for, is `Exists(None)`.
    CreateClaim {
        /// Its name.
        name: Name,
        /// The claim, as JSON.
        manifest: String,
    },
    /// Delete the persistent volume claim, if it is the fleet's own; else it is `Absent`. It goes when no pod uses it any more.
    DeleteClaim {
        /// Its name.
        name: Name,
    },
}

impl Request {
    /// Keeps the request's new pod off these nodes (GROW-7).
    #[must_use]
    pub fn keep_from(mut self, nodes: &[Name]) -> Self {
        if let Self::Create { manifest, .. } = &mut self {
            *manifest = with_excluded_nodes(std::mem::take(manifest), nodes);
        }
        self
    }

    /// Gives the request's new pod these limits in place of its template's (MORE). `knobs` are the group's settings.
    #[must_use]
    pub fn with_grant(mut self, grant: Grant, config: &GroupConfig) -> Self {
        if let Self::Create { manifest, .. } = &mut self {
            *manifest = with_grant(std::mem::take(manifest), grant, config);
        }
        self
    }
}

/// A read or a compare-and-swap write of the fleet's Lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LeaseRequest {
    /// Read it; `Absent` where there is none.
    Get,
    /// Make it; `Conflict` where there is one.
    Create(LeaseSpec),
    /// Write it; `Conflict` where it is not at this revision any more.
    Replace {
        /// Only the object with this UID.
        uid: Uid,
        /// Only at this revision.
        revision: Revision,
        /// What to write.
        spec: LeaseSpec,
    },
    /// Delete it; `Conflict` where it is not at this revision any more. Answered with None.
    Delete {
        /// Only the object with this UID.
        uid: Uid,
        /// Only at this revision.
        revision: Revision,
    },
}

/// The fleet's Lease, as it was read or written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lease {
    /// Its UID.
    pub uid: Uid,
    /// Its revision.
    pub revision: Revision,
    /// What it says.
    pub spec: LeaseSpec,
}

/// What a Lease says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseSpec {
    /// `spec.holderIdentity`; None where it was given up.
    pub holder: Option<String>,
    /// `spec.leaseTransitions`: the incarnation.
    pub transitions: u32,
    /// `spec.leaseDurationSeconds`.
    pub duration_s: u32,
    /// `spec.acquireTime`.
    pub acquired: Option<Timestamp>,
    /// `spec.renewTime`, by the holder's wall clock.
    pub renewed: Option<Timestamp>,
    /// `metadata.annotations`.
    pub annotations: BTreeMap<String, String>,
}

/// Why a request for the Lease failed, or may have.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LeaseError {
    /// It is there already, or is not at that revision any more: certainly no effect.
    #[error("the lease was changed by another")]
    Conflict,
    /// There is none.
    #[error("there is no such lease")]
    Absent,
    /// Anything else; the effect is not known.
    #[error("the lease request failed: {0:?}")]
    Failed(Failure),
}
