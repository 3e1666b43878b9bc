//! The timed events of a test case. They are plain data, so that a test case can be saved, loaded
//! and shrunk.

use super::{fleet::FleetFault, kinds::Kind, termination::Termination};
use evenkeel::{
    core::{Group, Span, Time},
    fake::{Admission, Subject},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// An event that is scheduled for a point in simulation time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Happening {
    /// Time of the event, in milliseconds since the start of the simulation.
    pub at: Time,
    /// The event to inject.
    #[serde(flatten)]
    pub what: Event,
}

/// An admission queue in which groups borrow the quota that others don't use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedQueue {
    /// Number of pods that the queue admits at a time.
    pub pods: u64,
    /// The part of that quota which each group can reclaim by preempting the others.
    pub shares: BTreeMap<Group, u64>,
}

/// The type of API request that a fault applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[allow(
    missing_docs,
    reason = "the variants are named after the Kubernetes verbs"
)]
pub enum Verb {
    Create,
    Delete,
    /// Label updates and resizes.
    Patch,
    /// Creation and deletion of claims.
    Claim,
    List,
    Watch,
    Lease,
}

impl Verb {
    pub(crate) const ALL: [Self; 7] = [
        Self::Create,
        Self::Delete,
        Self::Patch,
        Self::Claim,
        Self::List,
        Self::Watch,
        Self::Lease,
    ];
}

/// A fault that affects a single API request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RequestFault {
    /// The request is applied, but the connection breaks before the response arrives.
    ReplyLost,
    /// The connection breaks, and the request is not applied.
    RequestLost,
    /// The request is applied after this delay, by which time the client has timed out.
    LandsLate(Span),
    /// The request is delayed by this duration.
    Slow(Span),
    /// A duplicate of the request arrives after this delay.
    Twice(Span),
    /// The server responds with this status code and does not apply the request.
    ServerError(u16),
    /// The server applies the request, but responds with this error status code.
    ServerErrorAfter(u16),
    /// The server responds with 429 and an optional `Retry-After`, in milliseconds.
    Throttled(Option<u64>),
    /// The server rejects the request as invalid, for example with 400 or 422.
    Invalid,
    /// Admission control rejects the request with 403.
    Forbidden,
    /// The server responds with 409 because of a conflicting update to the quota's status.
    QuotaRace,
    /// The server responds with 401.
    Unauthorized,
    /// The connection is refused, so the request is never sent.
    NotSent,
}

/// A fault that affects a single pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[allow(
    missing_docs,
    reason = "each variant is documented by the matching `Kind`"
)]
pub enum PodFault {
    Fails(i32),
    Completes,
    OutOfMemory,
    Evicted,
    EvictedByNode,
    /// The pod terminates like one of the real-world examples in the core's termination table.
    Ends(Termination),
    Preempted,
    Tainted,
    StrangerDeletes,
    StrangerForces,
    /// The fleet label is removed. It is restored after this duration, or never if `None`.
    LosesLabel(Option<Span>),
    /// The pod's next change is not delivered to any watch.
    EventLost,
    /// A finalizer blocks the pod's removal for this duration.
    Finalizer(Span),
    /// The main container exits and is restarted in place.
    Restarts,
    /// The pod fails its readiness probe for this duration.
    Unready(Span),
}

/// A pod that is created by another client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ForeignPod {
    /// A pod with the fleet's labels and a valid executor id.
    Executor {
        /// Incarnation of the id, as an offset from the current incarnation.
        ahead: i32,
        /// Sequence number of the id.
        sequence: u32,
        /// Value of the pod's group label.
        group: Group,
    },
    /// A pod with the fleet's label and this malformed executor id.
    Malformed(String),
    /// An unlabeled pod that takes the name of a future executor, this many sequence numbers after
    /// the latest one.
    Name(u32),
}

/// A fault in the engine's behavior.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EngineFault {
    /// Registrations are delayed.
    Late {
        /// Additional delay of each registration.
        by: Span,
        /// Duration of the fault.
        lasts: Span,
    },
    /// Each registration is reported twice, for this duration.
    Twice(Span),
    /// Executors that start within this duration never register.
    Never(Span),
    /// Drain requests that are made within this duration are never answered.
    DeafDrain(Span),
}

/// A report or request from the engine about one executor. [`Event::Report`] selects the executor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ExecutorReport {
    /// The executor is idle. Executors with a higher value are kept longer.
    Idle(i32),
    /// The executor is busy.
    Busy,
    /// The executor is reported as registered, even if it never registered.
    Registered,
    /// The executor will be lost after this duration, or at an unknown time if `None`.
    Disrupted(Option<Span>),
    /// A metric of the executor.
    Metric {
        /// Name of the metric, such as `memory` or `tasks`.
        name: String,
        /// Value of the metric.
        value: i64,
    },
    /// The engine releases the executor.
    Release,
    /// The engine kills the executor.
    Kill,
    /// The engine kills the executor as unhealthy.
    Unhealthy,
}

/// A change that the engine makes to the desired state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SpecChange {
    /// Sets the target of a group.
    Target {
        /// The group to scale.
        group: Group,
        /// Desired number of executors.
        target: u64,
    },
    /// Removes a group.
    Remove(Group),
    /// Switches a group to another version of its pod template.
    Template {
        /// The group to update.
        group: Group,
        /// Index of the template version.
        version: u32,
    },
    /// Suspends the fleet (`true`) or lifts the suspension (`false`).
    Suspend(bool),
    /// Resumes the fleet after a halt.
    Resume,
    /// Resends the complete desired state.
    Whole,
}

/// An event in a test case: either an injected fault or normal engine activity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Event {
    /// Injects a fault into the next request with the given verb.
    Call {
        /// Type of the affected request.
        verb: Verb,
        /// The fault to inject.
        fate: RequestFault,
    },
    /// The API server is unreachable for this duration.
    Outage(Span),
    /// A share of all requests fails, each with a random fault.
    Storm {
        /// Percentage of requests that fail.
        percent: u8,
        /// Duration of the fault.
        lasts: Span,
    },
    /// Watch events are delayed.
    WatchSlow {
        /// Additional delay of each event.
        by: Span,
        /// Duration of the fault.
        lasts: Span,
    },
    /// Watch events of different objects are reordered by random delays.
    WatchShuffle {
        /// Maximum additional delay of an event.
        by: Span,
        /// Duration of the fault.
        lasts: Span,
    },
    /// For this duration, in-flight watch events of the same object are coalesced.
    WatchCoalesce(Span),
    /// All open watches stop delivering events, but stay open.
    WatchStall,
    /// All open watches are closed.
    WatchClose,
    /// The watch history is compacted, and the watch ends with 410 Gone.
    WatchExpire,
    /// This number of recent watch events is delivered again.
    WatchReplay(u32),
    /// The next list returns the state from this many revisions ago.
    ListStale(u32),
    /// The next list is truncated by this percentage of its pods.
    ListPartial(u8),
    /// Lists and watches are served by a lagging replica.
    ReplicaLag {
        /// Lag of the replica.
        by: Span,
        /// Duration of the fault.
        lasts: Span,
    },
    /// Injects a fault into one pod.
    Pod {
        /// Index of the pod among the fleet's pods, modulo their number.
        pod: u32,
        /// The fault to inject.
        fate: PodFault,
    },
    /// The sidecar container of a pod exits.
    Sidecar {
        /// Index of the pod among the fleet's pods, modulo their number.
        pod: u32,
        /// Exit code of the sidecar.
        exit_code: i32,
    },
    /// A node is lost.
    NodeLost {
        /// Index of the node, modulo the number of nodes.
        node: u32,
        /// Delay until a replacement node joins.
        back: Span,
    },
    /// The scheduler stops scheduling pods for this duration.
    Unschedulable(Span),
    /// Image pulls fail for pods that start while the fault is active.
    PullError {
        /// Percentage of pods that are affected.
        percent: u8,
        /// Duration of the fault.
        lasts: Span,
    },
    /// Kubelets reject this number of upcoming pods.
    KubeletRejects(u32),
    /// Pods take ten times as long to start.
    SlowStart {
        /// Percentage of pods that are affected.
        percent: u8,
        /// Duration of the fault.
        lasts: Span,
    },
    /// Pods terminate slowly.
    SlowStop {
        /// Time that a pod takes to terminate.
        stop: Span,
        /// Duration of the fault.
        lasts: Span,
    },
    /// For this duration, a webhook injects a sidecar into new pods. During the first half, creates
    /// in one group fail because a second webhook, which only matches that group, does not respond.
    Webhook(Span),
    /// Pods that are created within this duration get a second owner, which is deleted when the
    /// duration ends.
    SecondOwner(Span),
    /// For this duration, admission control replaces all labels of new pods and claims.
    LabelsReplaced(Span),
    /// All pods and claims lose their owner. The driver adds it again after this delay.
    OwnersDropped(Span),
    /// Another client creates a pod.
    Stranger(ForeignPod),
    /// The process dies and the pods' owner is deleted. A new process with a new owner starts after
    /// this delay.
    OwnerGone(Span),
    /// The controller process crashes and is replaced.
    Crash {
        /// Delay until the replacement process starts.
        back: Span,
        /// Whether the replacement runs in a different pod, so that it cannot tell that its
        /// predecessor is dead.
        elsewhere: bool,
    },
    /// The controller process crashes when one of its writes reaches the API server.
    CrashAtEffect {
        /// Number of writes to let through before the one that triggers the crash.
        nth: u32,
        /// Whether the crash happens after the write is applied, rather than before.
        after: bool,
        /// Delay until the replacement process starts.
        back: Span,
    },
    /// A second controller starts while the first one is still running.
    SecondController,
    /// The controller process is paused for this duration.
    Pause(Span),
    /// The process's wall clock jumps by this many milliseconds.
    ClockJump(i64),
    /// Another client takes the lease and does not renew it. The duration is only used for
    /// reporting.
    LeaseTaken(Span),
    /// Another client deletes the lease.
    LeaseRemoved,
    /// The engine misbehaves.
    Engine(EngineFault),
    /// The engine sends a report about an executor.
    Report {
        /// Index of the executor's pod among the fleet's pods, modulo their number.
        pod: u32,
        /// The report to send.
        report: ExecutorReport,
    },
    /// The engine reports the registration of an arbitrary executor id, which may never have been
    /// created.
    Unknown {
        /// Incarnation of the id.
        incarnation: u32,
        /// Sequence number of the id.
        sequence: u32,
    },
    /// A resource quota limits the number of pods.
    Quota {
        /// Maximum number of pods.
        pods: u64,
        /// Duration of the fault.
        lasts: Span,
    },
    /// The permission for a verb is revoked.
    Deny {
        /// The verb to deny.
        verb: Verb,
        /// Duration of the fault.
        lasts: Span,
    },
    /// Admission control rejects all pod creates for this duration.
    Rejecting(Span),
    /// Controllers that start while the fault is active receive the desired state late.
    LateEngine {
        /// Delay between the start of a controller and its first desired state.
        by: Span,
        /// Duration of the fault.
        lasts: Span,
    },
    /// Another client deletes the claim at this index, modulo the number of claims.
    ClaimDeleted(u32),
    /// For this duration, creates are rejected as if the namespace were terminating.
    NamespaceEnding(Span),
    /// The engine changes the desired state.
    Wish(SpecChange),
    /// Other workloads use all cluster capacity for this duration.
    Full(Span),
    /// Pods that are created within this duration have a scheduling gate until the duration ends.
    Gated(Span),
    /// Pods that are created while the fault is active wait in an admission queue.
    Queue {
        /// Number of pods that the queue admits at a time.
        pods: u64,
        /// Number of pods that the queue admits during the second half of the fault.
        then: u64,
        /// Duration of the fault.
        lasts: Span,
    },
    /// New pods wait in this queue, which stays when the other faults are healed.
    SharedQueue(SharedQueue),
    /// Executors that start while the fault is active exit successfully after a short time.
    ShortLives {
        /// Time that each executor runs before it exits.
        life: Span,
        /// Duration of the fault.
        lasts: Span,
    },
    /// A node is cordoned, and its pods are labeled as displaced, as the operator does (MOVE).
    NodeDrain {
        /// The index of the node, modulo the number of nodes.
        node: u32,
        /// Time until the node is uncordoned.
        lasts: Span,
    },
    /// Spot nodes (all nodes except the first) accept no new pods for this duration.
    SoldOut(Span),
    /// Like `SoldOut`, but the pods on the spot nodes are also preempted.
    SpotWave(Span),
    /// Executors that start while the fault is active are OOM-killed unless they have enough
    /// memory.
    Outgrown {
        /// Memory that an executor needs, in bytes.
        memory: u64,
        /// Duration of the fault.
        lasts: Span,
    },
    /// From now on, a LimitRange rejects containers with more than this many bytes. This fault is
    /// never healed.
    LimitRange(u64),
    /// From now on, no node has room for a pod with more than this many bytes, and resizes beyond
    /// that are deferred. This fault is never healed.
    LargestPod(u64),
    /// A resource quota limits the memory of all pods.
    MemoryQuota {
        /// The limit, in bytes.
        memory: u64,
        /// Duration of the fault.
        lasts: Span,
    },
    /// The engine reports every executor as idle.
    Resting,
    /// Pods that start within this duration run, but do not become Ready until all faults are
    /// healed.
    NeverReady(Span),
    /// From now on, this group's pods fail as soon as they run. Healing the cluster does not end
    /// this fault.
    Break(Group),
    /// Admission control affects one kind of object.
    Admission {
        /// The kind of object.
        subject: Subject,
        /// The effect on its creates and updates.
        admission: Admission,
        /// Duration of the fault.
        lasts: Span,
    },
    /// Every request fails with 401 for this duration.
    CredentialsExpire(Span),
    /// The garbage collector takes longer to notice that an owner is gone.
    SlowCollector {
        /// The time that it takes.
        by: Span,
        /// Duration of the fault.
        lasts: Span,
    },
    /// The API server, the garbage collector and the controllers of Jobs stop for this duration.
    ControlPlaneDown(Span),
    /// Another client deletes the Job with which the executors expire.
    TimerDeleted,
    /// The pods of the drivers that no longer run are deleted.
    OldDriverPodsDeleted,
    /// A fault that only a Fleet has.
    Fleet(FleetFault),
}

/// The ordinary crashes and pauses are no longer than this.
const LONG_ABSENCE: Span = Span::seconds(600);

impl Event {
    /// Returns the kind of fault, or `None` if the event is routine engine activity.
    #[must_use]
    pub fn kind(&self) -> Option<Kind> {
        Some(match self {
            Self::Call {
                verb: Verb::List, ..
            } => Kind::ListFails,
            Self::Call { fate, .. } => match fate {
                RequestFault::ReplyLost => Kind::ReplyLost,
                RequestFault::RequestLost | RequestFault::NotSent => Kind::RequestLost,
                RequestFault::LandsLate(_) => Kind::LandsLate,
                RequestFault::Slow(_) => Kind::Slow,
                RequestFault::Twice(_) => Kind::Twice,
                RequestFault::ServerError(_) | RequestFault::ServerErrorAfter(_) => {
                    Kind::ServerError
                }
                RequestFault::Throttled(_) => Kind::Throttled,
                RequestFault::Invalid | RequestFault::Forbidden => Kind::Rejected,
                RequestFault::QuotaRace => Kind::QuotaRace,
                RequestFault::Unauthorized => Kind::Unauthorized,
            },
            Self::Outage(_) => Kind::Outage,
            Self::Storm { .. } => Kind::Storm,
            Self::WatchSlow { .. } => Kind::WatchSlow,
            Self::WatchShuffle { .. } => Kind::WatchShuffle,
            Self::WatchCoalesce(_) => Kind::WatchCoalesce,
            Self::WatchStall => Kind::WatchStall,
            Self::WatchClose => Kind::WatchClose,
            Self::WatchExpire => Kind::WatchExpire,
            Self::WatchReplay(_) => Kind::WatchReplay,
            Self::ListStale(_) => Kind::ListStale,
            Self::ListPartial(_) => Kind::ListPartial,
            Self::ReplicaLag { .. } => Kind::ReplicaLag,
            Self::Pod { fate, .. } => match fate {
                PodFault::Fails(_) => Kind::PodFails,
                PodFault::Completes => Kind::PodCompletes,
                PodFault::OutOfMemory => Kind::OutOfMemory,
                PodFault::Evicted => Kind::Evicted,
                PodFault::EvictedByNode => Kind::EvictedByNode,
                PodFault::Ends(_) => Kind::Ends,
                PodFault::Preempted => Kind::Preempted,
                PodFault::Tainted => Kind::Tainted,
                PodFault::StrangerDeletes => Kind::StrangerDeletes,
                PodFault::StrangerForces => Kind::StrangerForces,
                PodFault::LosesLabel(_) => Kind::StrangerRelabels,
                PodFault::EventLost => Kind::EventLost,
                PodFault::Finalizer(_) => Kind::Finalizer,
                PodFault::Restarts => Kind::Restart,
                PodFault::Unready(_) => Kind::Unready,
            },
            Self::Sidecar { .. } => Kind::Sidecar,
            Self::NodeLost { .. } => Kind::NodeLost,
            Self::Unschedulable(_) => Kind::Unschedulable,
            Self::PullError { .. } => Kind::PullError,
            Self::KubeletRejects(_) => Kind::KubeletRejects,
            Self::SlowStart { .. } => Kind::SlowStart,
            Self::SlowStop { .. } => Kind::SlowStop,
            Self::Webhook(_) => Kind::Webhook,
            Self::SecondOwner(_) => Kind::SecondOwner,
            Self::Stranger(_) => Kind::StrangerCreates,
            Self::OwnerGone(_) => Kind::OwnerGone,
            Self::Pause(lasts) | Self::Crash { back: lasts, .. } if *lasts > LONG_ABSENCE => {
                Kind::LongAbsence
            }
            Self::Crash { .. } => Kind::Crash,
            Self::CrashAtEffect { .. } => Kind::CrashAtEffect,
            Self::SecondController => Kind::SecondController,
            Self::Pause(_) => Kind::Pause,
            Self::ClockJump(_) => Kind::ClockJump,
            Self::LeaseTaken(_) => Kind::LeaseTaken,
            Self::LeaseRemoved => Kind::LeaseRemoved,
            Self::Engine(fault) => match fault {
                EngineFault::Late { .. } => Kind::LateRegistration,
                EngineFault::Twice(_) => Kind::DoubleRegistration,
                EngineFault::Never(_) => Kind::NeverRegisters,
                EngineFault::DeafDrain(_) => Kind::DeafDrain,
            },
            Self::Report { report, .. } => match report {
                ExecutorReport::Registered => Kind::FalseRegistration,
                ExecutorReport::Disrupted(_) => Kind::Warning,
                ExecutorReport::Unhealthy => Kind::Silence,
                ExecutorReport::Release => Kind::Released,
                ExecutorReport::Kill => Kind::Killed,
                ExecutorReport::Idle(_) | ExecutorReport::Busy | ExecutorReport::Metric { .. } => {
                    return None;
                }
            },
            Self::Unknown { .. } => Kind::FalseRegistration,
            Self::Quota { .. } => Kind::Quota,
            Self::Deny { .. } => Kind::Forbidden,
            Self::NamespaceEnding(_) => Kind::NamespaceEnding,
            Self::Rejecting(_) => Kind::Rejecting,
            Self::LateEngine { .. } => Kind::LateEngine,
            Self::ClaimDeleted(_) => Kind::ClaimDeleted,
            Self::Wish(change) => match change {
                SpecChange::Target { target: 0, .. } => Kind::ToZero,
                SpecChange::Target { .. } => Kind::Flapping,
                SpecChange::Whole | SpecChange::Resume => return None,
                SpecChange::Remove(_) => Kind::GroupRemoved,
                SpecChange::Template { .. } => Kind::Template,
                SpecChange::Suspend(_) => Kind::Suspended,
            },
            Self::Break(_) => Kind::BrokenGroup,
            Self::Full(_) => Kind::FullCluster,
            Self::Gated(_) => Kind::Gated,
            Self::Queue { .. } | Self::SharedQueue(_) => Kind::Queue,
            Self::ShortLives { .. } => Kind::ShortLives,
            Self::NodeDrain { .. } => Kind::NodeDrain,
            Self::SoldOut(_) => Kind::SoldOut,
            Self::SpotWave(_) => Kind::SpotWave,
            Self::Outgrown { .. } => Kind::Outgrown,
            Self::LimitRange(_) | Self::LargestPod(_) => Kind::MemoryCeiling,
            Self::MemoryQuota { .. } => Kind::MemoryQuota,
            Self::Resting => Kind::Resting,
            Self::NeverReady(_) => Kind::NeverReady,
            Self::LabelsReplaced(_) => Kind::LabelsReplaced,
            Self::OwnersDropped(_) => Kind::OwnersDropped,
            Self::Admission { .. } => Kind::Admission,
            Self::CredentialsExpire(_) => Kind::CredentialsExpire,
            Self::SlowCollector { .. } => Kind::SlowCollector,
            Self::ControlPlaneDown(_) => Kind::ControlPlaneDown,
            Self::TimerDeleted => Kind::TimerDeleted,
            Self::Fleet(_) => Kind::Fleets,
            Self::OldDriverPodsDeleted => Kind::OldDriverPodsDeleted,
        })
    }

    /// Returns whether the event is an intentional action of the engine rather than a fault. Such
    /// events are kept in the fault-free reference run.
    #[must_use]
    pub fn is_wanted(&self) -> bool {
        matches!(
            self,
            Self::Wish(_)
                | Self::Report {
                    report: ExecutorReport::Idle(_)
                        | ExecutorReport::Busy
                        | ExecutorReport::Metric { .. }
                        | ExecutorReport::Release
                        | ExecutorReport::Kill,
                    ..
                }
        )
    }

    /// Returns the duration that reports and coverage attribute to the event; zero for events
    /// without one.
    #[must_use]
    pub fn lasts(&self) -> Span {
        match self {
            Self::Outage(lasts)
            | Self::Storm { lasts, .. }
            | Self::Admission { lasts, .. }
            | Self::CredentialsExpire(lasts)
            | Self::SlowCollector { lasts, .. }
            | Self::ControlPlaneDown(lasts)
            | Self::WatchSlow { lasts, .. }
            | Self::WatchShuffle { lasts, .. }
            | Self::WatchCoalesce(lasts)
            | Self::ReplicaLag { lasts, .. }
            | Self::Unschedulable(lasts)
            | Self::PullError { lasts, .. }
            | Self::SlowStart { lasts, .. }
            | Self::SlowStop { lasts, .. }
            | Self::Webhook(lasts)
            | Self::SecondOwner(lasts)
            | Self::LabelsReplaced(lasts)
            | Self::OwnersDropped(lasts)
            | Self::Pause(lasts)
            | Self::LeaseTaken(lasts)
            | Self::Engine(
                EngineFault::Late { lasts, .. }
                | EngineFault::Twice(lasts)
                | EngineFault::Never(lasts)
                | EngineFault::DeafDrain(lasts),
            )
            | Self::Quota { lasts, .. }
            | Self::MemoryQuota { lasts, .. }
            | Self::Deny { lasts, .. }
            | Self::NamespaceEnding(lasts)
            | Self::Rejecting(lasts)
            | Self::LateEngine { lasts, .. }
            | Self::OwnerGone(lasts)
            | Self::NeverReady(lasts)
            | Self::Crash { back: lasts, .. }
            | Self::CrashAtEffect { back: lasts, .. }
            | Self::Pod {
                fate:
                    PodFault::Finalizer(lasts)
                    | PodFault::Unready(lasts)
                    | PodFault::LosesLabel(Some(lasts)),
                ..
            } => *lasts,
            Self::Break(_) | Self::LimitRange(_) | Self::LargestPod(_) | Self::SharedQueue(_) => {
                Span(u64::MAX)
            }
            _ => Span(0),
        }
    }
}
