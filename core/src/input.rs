//! The inputs of a controller: time, the engine's requests and reports, the lease, and what the cluster shows and answers.

use crate::{
    output::Cause,
    types::{ActionId, ExecutorId, Group, Name, RequestId, Revision, Time, Uid},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{Hash, Hasher},
};

/// An input of a [`Controller`](crate::Controller). A flight record consists of these.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
#[allow(
    clippy::large_enum_variant,
    reason = "most inputs are the large one, a pod seen: boxing it would cost each an allocation"
)]
pub enum Input {
    /// Time has passed. One more than the controller asked for does no harm.
    Wake,
    /// List all pods now, whatever the timers say.
    Relist,
    /// The engine changes what it wants: a lower target and the executors to release are one change.
    Desired(DesiredChange),
    /// The engine reports something about one executor.
    Engine(EngineReport),
    /// The result of a request for the fleet's Lease (LIVE-1).
    Lease(LeaseNews),
    /// The result of a listing: all its pages, or the error.
    Listed {
        /// The request that this answers.
        request: RequestId,
        /// When the first page was asked for.
        started: Time,
        /// The listing, or why there is none.
        outcome: Result<Listing, Failure>,
    },
    /// One event of a watch.
    Watched {
        /// The request whose watch it is.
        request: RequestId,
        /// The event.
        event: WatchEvent,
    },
    /// The answer to an action: exactly one for each.
    Answered {
        /// The effect.
        action: ActionId,
        /// What is known of it.
        outcome: Outcome,
    },
}

/// One atomic change of what the engine wants. Empty fields change nothing.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct DesiredChange {
    /// All groups that are wanted: others are removed. A controller decides nothing until it has had such a change (LIVE-1).
    pub whole: Option<BTreeMap<Group, GroupWish>>,
    /// Groups to add or change.
    pub groups: BTreeMap<Group, GroupWish>,
    /// Groups to remove (SHRINK-4).
    pub remove: BTreeSet<Group>,
    /// Executors to drain, then delete (SHRINK-2). Changes no target.
    pub release: BTreeSet<ExecutorId>,
    /// Executors to delete now, with the pod's own grace (SHRINK-2). Changes no target.
    pub kill: BTreeMap<ExecutorId, KillReason>,
    /// Suspend the whole fleet, or undo that (SHRINK-4).
    pub suspend: Option<bool>,
    /// End the fleet (LIVE-4). Can't be undone; a later one may be harsher.
    pub shutdown: Option<Shutdown>,
    /// Lift a halt, and forget the failures that led to it (FAIL-1).
    pub resume_after_halt: bool,
}

/// The target of one group, and the template of its pods.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct GroupWish {
    /// How many executors.
    pub target: u64,
    /// The most that will be asked for; the largest target so far where it is not given (FAIL-1).
    pub maximum: Option<u64>,
    /// The hash of the pod template; the shell holds the template itself.
    pub template: u64,
}

/// Why the engine kills an executor.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum KillReason {
    /// The engine does not want the executor any more.
    Asked,
    /// The executor does not work as it should, for this reason. Counts as a failure, unlike `Asked`.
    Unhealthy(Name),
}

/// How a fleet ends (LIVE-4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Shutdown {
    /// Executors run on, for the next incarnation.
    Leave,
    /// Drain each executor, then delete it.
    Drain,
    /// Delete all.
    Delete,
}

/// A report of the engine about one executor.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum EngineReport {
    /// The executor has registered with the engine.
    Registered(ExecutorId),
    /// The executor has no work.
    Idle {
        /// Which.
        executor: ExecutorId,
        /// Higher stays longer (it holds shuffle data, say).
        keep: i32,
    },
    /// The executor has work again.
    Busy(ExecutorId),
    /// The executor was asked to drain, and has finished its work.
    Drained(ExecutorId),
    /// The executor will soon be lost for a reason outside it, such as a reclaimed spot node (SPOT).
    Disrupted {
        /// Which.
        executor: ExecutorId,
        /// `Preempted`, `Evicted` or `NodeLost`; anything else counts as `Preempted`.
        reason: Cause,
        /// When it will be gone, where that is known.
        deadline: Option<Time>,
    },
    /// A metric of the executor: `memory` in bytes (SIZE), `tasks` done so far, or any that a policy looks at (ROLL). Names that begin with
    /// [`CLUSTER`](Self::CLUSTER) are for what the cluster shows: an engine's own metrics never have one.
    Metric {
        /// Which.
        executor: ExecutorId,
        /// The metric's name.
        name: Name,
        /// Its newest value.
        value: i64,
    },
}

impl EngineReport {
    /// How the names of metrics begin that the shell reports of the cluster.
    pub const CLUSTER: &str = "cluster/";
    /// The same number for all executors in one zone (SHRINK-2).
    pub const ZONE: &str = "cluster/zone";
    /// Not 0 while the image of an executor is pulled, where its pod's status does not say so (GROW-6).
    pub const PULLING: &str = "cluster/pulling";
    /// The disk limit of its own that an executor has gone over, in bytes (MORE).
    pub const DISK_LIMIT: &str = "cluster/disk_limit";
}

/// The result of a request for the fleet's Lease.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum LeaseNews {
    /// This controller has taken the Lease: a new incarnation begins.
    Held {
        /// Its number of transitions after we took it.
        incarnation: u32,
        /// It is ours until then, by our own clock.
        until: Time,
        /// What the last holder wrote down (LIVE-2).
        memory: Memory,
    },
    /// This controller has renewed the Lease.
    Renewed {
        /// It is ours until then, by our own clock.
        until: Time,
    },
    /// Another controller holds the Lease.
    HeldByOther,
    /// Another controller has taken the Lease from this one.
    Lost,
    /// The Lease was given up or removed, as requested.
    Gone,
    /// The request failed; whether it took effect is not known. By [`Failure::Server`] with 404 the namespace is missing.
    Failed(Failure),
}

/// What one incarnation passes on to the next, in annotations of the Lease (LIVE-2). To build one by hand, begin with
/// [`Default`]: new versions add fields.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Memory {
    /// The failures of the window, oldest first: their group, and how many milliseconds ago each was.
    pub failures: Vec<(Group, u64)>,
    /// The fleet is halted (FAIL-1).
    pub halted: bool,
    /// The startup failures that may still put a group in backoff, oldest first, as `failures` (FAIL-2).
    pub startup_failures: Vec<(Group, u64)>,
    /// The groups in backoff (FAIL-2).
    pub backoffs: BTreeMap<Group, BackoffMemory>,
    /// What else groups have come to.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub groups: BTreeMap<Group, GroupMemory>,
    /// The fleet sleeps, since nobody had work (COST): these are the targets above 0 that it has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asleep: Option<BTreeMap<Group, u64>>,
    /// COST: what executors of groups have used up that are not among `groups`.
    #[serde(skip_serializing_if = "Usage::is_none")]
    pub past: Usage,
    /// How many milliseconds ago it was counted what executors have used up; None: nobody has.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counted: Option<u64>,
}

impl Memory {
    /// The same but for how long ago all that was, which is more each time that it is read.
    pub(crate) fn without_ages(&self) -> Self {
        let mut memory = self.clone();
        let failures = memory.failures.iter_mut();
        for (_, age) in failures.chain(&mut memory.startup_failures) {
            *age = 0;
        }
        for backoff in memory.backoffs.values_mut() {
            backoff.since = 0;
        }
        for group in memory.groups.values_mut() {
            (group.lacks, group.rests) = (0, 0);
        }
        memory.counted = None;
        memory
    }
}

impl Hash for Memory {
    fn hash<H: Hasher>(&self, state: &mut H) {
        let first_fields = (&self.failures, self.halted);
        (first_fields, &self.startup_failures, &self.backoffs).hash(state);
        // Where there is nothing of it, the hash is that of versions that had none.
        if !self.groups.is_empty() {
            self.groups.hash(state);
        }
        if self.asleep.is_some() {
            self.asleep.hash(state);
        }
        if self.counted.is_some() {
            (self.past, self.counted).hash(state);
        }
    }
}

/// The part of [`Memory`] about one group. To build one by hand, begin with [`Default`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GroupMemory {
    /// MORE: executors that are made from the template of this hash…
    #[serde(skip_serializing_if = "is_zero")]
    pub template: u64,
    /// …get this beyond what it says.
    #[serde(flatten)]
    pub grant: Grant,
    /// FAIL-1: the largest target that it had, while its failures count.
    #[serde(skip_serializing_if = "is_zero")]
    pub largest: u64,
    /// COST: what its executors have used up.
    #[serde(flatten)]
    pub usage: Usage,
    /// GANG: for how many milliseconds it has had too few executors…
    #[serde(skip_serializing_if = "is_zero")]
    pub lacks: u64,
    /// …and in how many it is tried again, where all were let go for that.
    #[serde(skip_serializing_if = "is_zero")]
    pub rests: u64,
}

impl Hash for GroupMemory {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.template, self.grant, self.usage).hash(state);
        (self.lacks, self.rests).hash(state);
        // As for `Memory`.
        if self.largest > 0 {
            self.largest.hash(state);
        }
    }
}

/// How long executors have run, and what that cost (COST).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Usage {
    /// For how many milliseconds they have held a place on a node, all together.
    #[serde(skip_serializing_if = "is_zero")]
    pub used: u64,
    /// What that has cost, in millionths, by the prices of the time.
    #[serde(skip_serializing_if = "is_zero")]
    pub cost: u64,
}

impl Usage {
    /// Whether nothing was used.
    #[must_use]
    pub fn is_none(&self) -> bool {
        *self == Self::default()
    }

    /// Adds another usage to this one.
    pub fn add(&mut self, other: Self) {
        self.used = self.used.saturating_add(other.used);
        self.cost = self.cost.saturating_add(other.cost);
    }
}

/// Memory and disk limits of an executor that differ from its template's (MORE).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Grant {
    /// The memory limit of its main container, in bytes; None: its template's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory: Option<u64>,
    /// Its disk limits, in percent of its template's; None: its template's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk: Option<u32>,
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes what it may skip so"
)]
fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// The state of a group's backoff (FAIL-2).
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
pub struct BackoffMemory {
    /// How many milliseconds ago the last probe was asked for, or the backoff entered.
    pub since: u64,
    /// How many probes there were.
    pub probes: u32,
    /// The last probe, where its fate is not known yet.
    pub probe: Option<ExecutorId>,
}

/// All pods of the fleet, read at one revision.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct Listing {
    /// The revision of the whole.
    pub revision: Revision,
    /// The pods with the fleet's label that are not labelled finished (unless that was asked for).
    pub pods: Vec<PodView>,
    /// The fleet's claims, read after the pods, where that was asked for (CLAIM).
    #[serde(default)]
    pub claims: Vec<ClaimView>,
    /// Names of those that did not decode.
    pub undecodable: Vec<Name>,
}

/// The parts of a persistent volume claim that decisions use (CLAIM).
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct ClaimView {
    /// Its name.
    pub name: Name,
    /// Its revision.
    pub revision: Revision,
    /// `evenkeel.dev/group`.
    pub group: Group,
    /// `spec.storageClassName`; None: the cluster's default.
    pub class: Option<Name>,
    /// `spec.resources.requests.storage`; 0 where the claim's volume is gone for good (phase Lost).
    pub bytes: u64,
    /// Age in milliseconds when this was seen, as [`PodView::age_ms`].
    pub age_ms: u64,
    /// It has a deletion timestamp.
    pub deleting: bool,
}

/// One event of a watch.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum WatchEvent {
    /// A pod was added or changed.
    Seen(PodView),
    /// The object left the watch, at this view's revision. `PodView::deleting` is None where it only lost our label.
    Left(PodView),
    /// Nothing changed up to this revision.
    Bookmark(Revision),
    /// An object that did not decode.
    Undecodable(Name),
    /// The watch is over.
    Ended(WatchEnd),
}

impl WatchEvent {
    /// The revision that it shows; None where it says of none.
    #[must_use]
    pub fn revision(&self) -> Option<Revision> {
        match self {
            Self::Seen(view) | Self::Left(view) => Some(view.revision),
            Self::Bookmark(revision) => Some(*revision),
            Self::Undecodable(_) | Self::Ended(_) => None,
        }
    }
}

/// Why a watch ended.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum WatchEnd {
    /// The server closed it, as it does now and then.
    Closed,
    /// 410: the history from that revision is forgotten.
    Expired,
    /// It could not be opened, or broke.
    Failed(Failure),
}

/// The parts of a pod that decisions use. An adapter fills it in.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct PodView {
    /// Its name.
    pub name: Name,
    /// Its labels, as far as they are ours; all absent on a pod that is not of this fleet.
    pub labels: Labels,
    /// Its UID.
    pub uid: Uid,
    /// The revision of this view.
    pub revision: Revision,
    /// Age in milliseconds when this was seen, by the server's own clock on both ends (`Date` header minus
    /// `creationTimestamp`).
    pub age_ms: u64,
    /// Set when it has a deletion timestamp: its grace in seconds.
    pub deleting: Option<u32>,
    /// Its phase.
    pub phase: Phase,
    /// The node that it is bound to.
    pub node: Option<Name>,
    /// The address of the pod, once it has one.
    pub ip: Option<Name>,
    /// `status.reason`.
    pub reason: Option<Name>,
    /// The reason of a condition `DisruptionTarget` that is true, or else of `TerminationTarget`, which is Kueue's.
    pub disruption: Option<Name>,
    /// Its condition `Ready` is true.
    pub ready: bool,
    /// Its main container, once there is a status of it.
    pub main: Option<ContainerView>,
    /// Another container ended with an exit code other than 0.
    pub sidecar_failed: bool,
    /// Why containers and init containers wait, each reason once, the main container's first (GROW-6); and
    /// beside these [`Self::PULLING`], [`Self::VOLUME_ELSEWHERE`], [`Self::NODES_LEFT_OUT`] and [`Self::QUEUED`].
    #[serde(default)]
    pub waiting: Vec<Name>,
    /// The main container's memory in bytes; None where it has not both a request and a limit (SIZE).
    pub memory: Option<MemoryView>,
    /// The claims that it was given (CLAIM); not those that its template names for itself.
    #[serde(default)]
    pub claims: Vec<Name>,
    /// `status.message`, or what the main container left as its termination message.
    pub message: Option<Name>,
}

impl PodView {
    /// Among [`waiting`](Self::waiting): an image is pulled, and all else that its container needs is there (GROW-6).
    pub const PULLING: &str = "Pulling";
    /// Among [`waiting`](Self::waiting): there are nodes with room for it, and the volume of its claim can't come to them
    /// (CLAIM).
    pub const VOLUME_ELSEWHERE: &str = "VolumeElsewhere";
    /// Among [`waiting`](Self::waiting): it has no node, and was made so that some are left out (GROW-7).
    pub const NODES_LEFT_OUT: &str = "NodesLeftOut";
    /// Among [`waiting`](Self::waiting): a scheduling gate holds it until its turn comes, as in a queue of Kueue's (GROW-6).
    pub const QUEUED: &str = "Queued";

    /// A pod that the server has just created: pending, without a node.
    #[must_use]
    pub fn accepted(name: Name, labels: Labels, uid: Uid, revision: Revision) -> Self {
        Self {
            name,
            labels,
            uid,
            revision,
            age_ms: 0,
            deleting: None,
            phase: Phase::Pending,
            node: None,
            ip: None,
            reason: None,
            disruption: None,
            ready: false,
            main: None,
            sidecar_failed: false,
            waiting: Vec::new(),
            memory: None,
            claims: Vec::new(),
            message: None,
        }
    }
}

/// The memory of a main container that has a request and a limit (SIZE).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct MemoryView {
    /// The limit in force, in bytes: the container's status, where that says so, else the spec.
    pub limit: u64,
    /// The limit that the spec asks for, in bytes: higher while a resize is under way.
    pub asked: u64,
    /// The node can't grant what is asked for (condition `PodResizePending`, reason `Infeasible`).
    pub infeasible: bool,
}

/// Evenkeel's own labels of a pod.
#[derive(Clone, Debug, Default, PartialEq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct Labels {
    /// `evenkeel.dev/executor`: the executor's id.
    pub executor: Option<Name>,
    /// `evenkeel.dev/group`.
    pub group: Option<Name>,
    /// `evenkeel.dev/finished=true`: ended and kept (END-2).
    pub finished: bool,
    /// `evenkeel.dev/template`: the hash of the template that it was made from.
    pub template: Option<u64>,
}

/// A pod's phase, as Kubernetes gives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Phase {
    /// Accepted; a container has yet to start.
    Pending,
    /// A container runs, or did, and will again.
    Running,
    /// All containers ended with 0.
    Succeeded,
    /// All containers ended, one of them otherwise.
    Failed,
    /// The node can't be asked.
    Unknown,
}

/// The state of the main container.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum ContainerView {
    /// It waits, with this reason.
    Waiting(Name),
    /// It runs.
    Running,
    /// It ended.
    Terminated {
        /// Its exit code.
        exit_code: i32,
        /// The reason given, as `OOMKilled`.
        reason: Name,
    },
}

/// The answer to an action: what is known of its effect.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Outcome {
    /// It took effect.
    Done {
        /// The one that the effect has in the watch. A delete that removed the object at once answers with the
        /// revision of its going; removing the last finalizer does not.
        revision: Option<Revision>,
        /// The object's UID.
        uid: Option<Uid>,
    },
    /// 409 AlreadyExists, and what one GET of the name then showed (None: nothing there, or for a claim: nothing that is
    /// ours to use). If the GET itself fails, the answer is `Unclear`.
    Exists(Option<Box<PodView>>),
    /// 404: the object is not there. Deletes are decided by the store, so this counts as seeing it gone.
    Absent,
    /// 409 Conflict: the object is not what the precondition says. No effect.
    Changed,
    /// Certainly no effect.
    Refused(Refusal),
    /// May or may not have taken effect: 500, 502, 503, 504, time-out, connection lost after the first byte was sent.
    Unclear(Failure),
}

/// Why an action certainly had no effect.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Refusal {
    /// The request never left: connection refused, TLS, DNS.
    NotSent(Failure),
    /// `not_after` had passed.
    TooLate,
    /// 429, or 503 with `Retry-After`.
    Throttled {
        /// The `Retry-After` header.
        retry_after_ms: Option<u64>,
    },
    /// A quota is full; the server's message.
    Quota(Name),
    /// Two servers settled a quota at once, or a PATCH met other writes: worth a repeat.
    QuotaRace,
    /// Nobody lets us create, now; the server's message. By RBAC (403): a server that has just started says so to all but
    /// administrators until it has read its roles. Or the server is in trouble itself ([`Self::IN_TROUBLE`]), or a webhook that
    /// has a say in it can't be asked, or puts us off.
    NotPermitted(Name),
    /// Any other 403; the server's message.
    Forbidden(Name),
    /// 400, 413, 422; the server's message.
    Invalid(Name),
    /// The namespace is ending or missing, or its service account is not there yet.
    NamespaceGone,
    /// 401: the token is no longer good.
    Unauthorized,
}

impl Refusal {
    /// The end of the reason that the shell gives when the executors' owner is gone.
    pub const NO_OWNER: &str = "any more to own new executors";

    /// Messages of a server that refuses a request for its own trouble: it has just started, or can't read its rules.
    pub const IN_TROUBLE: [&str; 3] = [
        "not yet ready to handle request",
        "error looking up service account",
        "error enforcing limit ranges",
    ];

    /// Whether it is for want of rights, which somebody can grant.
    pub(crate) fn is_permission_error(&self) -> bool {
        match self {
            Self::NotPermitted(message) => {
                let is_server_error = Self::IN_TROUBLE
                    .iter()
                    .any(|fragment| message.contains(fragment));
                !message.ends_with(Self::NO_OWNER)
                    && !is_server_error
                    && !self.is_by_failing_webhook()
            }
            Self::Forbidden(_) => true,
            _ => false,
        }
    }

    /// Whether a failing webhook caused the refusal, and not missing rights.
    #[must_use]
    pub fn is_by_failing_webhook(&self) -> bool {
        matches!(self, Self::NotPermitted(message) if message.contains("webhook \""))
    }
}

/// Why a request failed.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Failure {
    /// No connection, or one that broke.
    Unreachable,
    /// No answer in time.
    TimedOut,
    /// The server's own trouble, with its status code.
    Server(u16),
    /// 403.
    Forbidden,
    /// 401.
    Unauthorized,
    /// 429.
    Throttled,
    /// The answer made no sense.
    Undecodable,
    /// The server's view is older than the revision asked for (504, cause ResourceVersionTooLarge).
    RevisionTooNew,
    /// 410: what was asked for is forgotten.
    Expired,
}
