//! The named kinds of faults, as accepted by `--faults` and listed in the coverage table.

use std::{fmt, str::FromStr};

macro_rules! kinds {
    ($($(#[doc = $doc:literal])+ $kind:ident = $name:literal,)*) => {
        /// A kind of fault, or of demanding engine behavior.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Kind {
            $($(#[doc = $doc])+ $kind,)*
        }

        impl Kind {
            /// All kinds of faults.
            pub const ALL: &[Kind] = &[$(Kind::$kind),*];

            /// Returns the name that `--faults` accepts.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { $(Self::$kind => $name),* }
            }

            /// Returns a one-sentence description of the fault.
            #[must_use]
            pub const fn description(self) -> &'static str {
                match self { $(Self::$kind => concat!($($doc),+).trim_ascii()),* }
            }
        }
    };
}

kinds! {
    /// A request is applied, but its response is lost.
    ReplyLost = "reply-lost",
    /// A request is lost before it reaches the API server.
    RequestLost = "request-lost",
    /// A request times out on the client and is applied later.
    LandsLate = "lands-late",
    /// A request is slow.
    Slow = "slow",
    /// A request arrives twice, as if a proxy had retried it.
    Twice = "twice",
    /// The server responds with 500, 503 or 504, and may have applied the request.
    ServerError = "server-error",
    /// The server responds with 429.
    Throttled = "throttled",
    /// The server rejects a request permanently: 400, 422, or 403 from admission.
    Rejected = "rejected",
    /// Admission control rejects all creates for a while.
    Rejecting = "rejecting",
    /// A conflicting update to the quota's status causes a 409.
    QuotaRace = "quota-race",
    /// The token is rejected with 401.
    Unauthorized = "unauthorized",
    /// The API server is unreachable for a while.
    Outage = "outage",
    /// Many requests fail for a while, with random errors.
    Storm = "storm",
    /// Watch events are delayed.
    WatchSlow = "watch-slow",
    /// Watch events of different objects are reordered.
    WatchShuffle = "watch-shuffle",
    /// Only the last of several changes to an object is delivered.
    WatchCoalesce = "watch-coalesce",
    /// A watch event is never delivered.
    EventLost = "event-lost",
    /// The watch stays open but stops delivering events.
    WatchStall = "watch-stall",
    /// The watch is closed.
    WatchClose = "watch-close",
    /// The watch history is compacted, which causes a 410.
    WatchExpire = "watch-expire",
    /// A lagging replica delivers old watch events again.
    WatchReplay = "watch-replay",
    /// A list is served by a replica with stale data.
    ListStale = "list-stale",
    /// A page of a list fails.
    ListFails = "list-fails",
    /// A list silently omits some of the pods.
    ListPartial = "list-partial",
    /// Lists and watches are served by a replica that lags.
    ReplicaLag = "replica-lag",
    /// An executor's main container fails.
    PodFails = "pod-fails",
    /// An executor's main container exits with code 0.
    PodCompletes = "pod-completes",
    /// An executor exceeds its memory limit.
    OutOfMemory = "out-of-memory",
    /// A sidecar fails, or is the only container still running.
    Sidecar = "sidecar",
    /// A pod is evicted through the eviction API.
    Evicted = "evicted",
    /// A pod is evicted by its kubelet under memory pressure.
    EvictedByNode = "evicted-by-node",
    /// A pod terminates in one of the ways listed in the termination table.
    Ends = "ends",
    /// A pod is preempted by a pod with higher priority.
    Preempted = "preempted",
    /// A pod is evicted by a taint on its node.
    Tainted = "tainted",
    /// A node is lost with all of its pods.
    NodeLost = "node-lost",
    /// No pod can be scheduled.
    Unschedulable = "unschedulable",
    /// Images can't be pulled.
    PullError = "pull-error",
    /// Kubelets reject pods that the API server accepted.
    KubeletRejects = "kubelet-rejects",
    /// Pods start slowly.
    SlowStart = "slow-start",
    /// Pods terminate slowly.
    SlowStop = "slow-stop",
    /// A finalizer blocks the removal of a pod.
    Finalizer = "finalizer",
    /// A container is restarted in place.
    Restart = "restart",
    /// A webhook mutates new pods, and another webhook times out for one group.
    Webhook = "webhook",
    /// Another client deletes a pod.
    StrangerDeletes = "stranger-deletes",
    /// Another client force-deletes a pod.
    StrangerForces = "stranger-forces",
    /// Another client creates a pod with the fleet's labels or a future executor's name.
    StrangerCreates = "stranger-creates",
    /// Another client removes the fleet label from a pod, and may restore it later.
    StrangerRelabels = "stranger-relabels",
    /// The owner of the pods is deleted, and a new owner takes over.
    OwnerGone = "owner-gone",
    /// A webhook adds a second owner to pods, which is later deleted.
    SecondOwner = "second-owner",
    /// The controller process crashes and is replaced.
    Crash = "crash",
    /// The controller process crashes just before or just after one of its writes.
    CrashAtEffect = "crash-at-effect",
    /// A second controller starts while the first one is still running.
    SecondController = "second-controller",
    /// The controller process is paused and later resumed.
    Pause = "pause",
    /// The wall clock of the process jumps.
    ClockJump = "clock-jump",
    /// Another client takes the lease and does not renew it.
    LeaseTaken = "lease-taken",
    /// Another client deletes the lease.
    LeaseRemoved = "lease-removed",
    /// The engine is slow to send the desired state to a new controller.
    LateEngine = "late-engine",
    /// Another client deletes a persistent volume claim.
    ClaimDeleted = "claim-deleted",
    /// Registrations are delayed.
    LateRegistration = "late-registration",
    /// Registrations are reported twice.
    DoubleRegistration = "double-registration",
    /// The engine reports a registration for an unregistered, dead or unknown executor.
    FalseRegistration = "false-registration",
    /// An executor never registers.
    NeverRegisters = "never-registers",
    /// The engine loses contact with an executor and kills it as unhealthy.
    Silence = "silence",
    /// The engine is warned that an executor will be lost.
    Warning = "warning",
    /// Drain requests are never answered.
    DeafDrain = "deaf-drain",
    /// A pod quota is set and later removed.
    Quota = "quota",
    /// The permission for a verb is revoked and later restored.
    Forbidden = "forbidden",
    /// Creates are rejected as if the namespace were terminating.
    NamespaceEnding = "namespace-ending",
    /// Targets go up and down faster than pods start.
    Flapping = "flapping",
    /// All targets go to 0 for a while.
    ToZero = "to-zero",
    /// A group is removed, and usually added again.
    GroupRemoved = "group-removed",
    /// The fleet is suspended for a while.
    Suspended = "suspended",
    /// A group's pod template changes.
    Template = "template",
    /// The engine releases executors.
    Released = "released",
    /// The engine kills executors.
    Killed = "killed",
    /// One group's pods can never start, which must not affect the other groups.
    BrokenGroup = "broken-group",
    /// Config values are set to zero, one or extremely large values.
    AbsurdConfig = "absurd-config",
    /// Other workloads use all cluster capacity for a while.
    FullCluster = "full-cluster",
    /// Pods are held by a scheduling gate for a while.
    Gated = "gated",
    /// Pods wait in a queue whose quota shrinks.
    Queue = "queue",
    /// Executors repeatedly exit with code 0 soon after they start.
    ShortLives = "short-lives",
    /// One node type has no capacity for a while: its pods keep running, but no new ones fit.
    SoldOut = "sold-out",
    /// All nodes of one type are reclaimed, and become available again later.
    SpotWave = "spot-wave",
    /// The workload needs more memory than executors have, so they are OOM-killed soon after
    /// starting.
    Outgrown = "outgrown",
    /// All executors become idle in a fleet that is configured to suspend when idle.
    Resting = "resting",
    /// A template changes, and the pods that start afterward run but do not become Ready.
    NeverReady = "never-ready",
    /// A running pod fails its readiness probe for a while.
    Unready = "unready",
    /// Admission control replaces the labels of new pods and claims for a while.
    LabelsReplaced = "labels-replaced",
    /// All pods and claims lose their owner, as in a restore, until the driver adds it again.
    OwnersDropped = "owners-dropped",
    /// A node is cordoned for a while, and its pods are labeled as displaced.
    NodeDrain = "node-drain",
    /// A LimitRange or the nodes never again allow much more memory than the template has.
    MemoryCeiling = "memory-ceiling",
    /// A quota limits the total memory for a while.
    MemoryQuota = "memory-quota",
    /// Admission control delays, refuses or changes the pods, Secrets, Jobs or owning Leases.
    Admission = "admission",
    /// The driver's credentials are expired for a while.
    CredentialsExpire = "credentials-expire",
    /// The garbage collector takes its time.
    SlowCollector = "slow-collector",
    /// The API server and the controllers are down for up to 20 minutes.
    ControlPlaneDown = "control-plane-down",
    /// Another client deletes the Job with which the executors expire.
    TimerDeleted = "timer-deleted",
    /// The pods of earlier drivers are deleted.
    OldDriverPodsDeleted = "old-driver-pods-deleted",
    /// The driver is paused or gone for up to 20 minutes.
    LongAbsence = "long-absence",
    /// Operators run a Fleet through drains, deletions, restores, uninstalls and other faults.
    Fleets = "fleets",
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Kind {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = Self::ALL.iter().find(|kind| kind.name() == text);
        found.copied().ok_or_else(|| {
            format!("unknown fault kind {text:?}; use `--faults list` to see all kinds")
        })
    }
}
