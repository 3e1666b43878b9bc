//! Timers for future simulated events, ordered by due time and then by insertion order.

use super::{WatchId, audit::Kind, containers::Exit, overrides::Rejection};
use evenkeel_api::pod::{Metadata, PodStatus};
use evenkeel_core::{Name, Time};
use im::OrdMap;

/// Identifies one object by name and UID, so that a later object with the same name does not
/// match.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ObjectKey {
    pub name: Name,
    pub uid: Name,
}

impl ObjectKey {
    pub fn of(object: &Metadata) -> Self {
        Self {
            name: object.name.as_str().into(),
            uid: object.uid.as_str().into(),
        }
    }
}

/// An event that fires at a planned time.
#[derive(Clone, Debug)]
pub(super) enum Timer {
    /// The scheduler processes its next pod.
    Schedule,
    /// The admission queue reconciles its pods.
    Queue,
    /// The next step in a pod's lifecycle.
    Pod(ObjectKey, PodStep),
    /// The PVC protection controller checks whether a terminating claim is still in use.
    Unprotect(ObjectKey),
    /// PodGC collects the pods of a deleted node.
    CollectOrphans(Name),
    /// The garbage collector processes an object whose owners were deleted.
    CollectDependent(Kind, ObjectKey),
    /// The control plane marks a silent node unreachable, if it is still in the outage with this
    /// number.
    Unreachable(Name, u64),
    /// The pods' toleration of the unreachable node expires.
    TolerationExpired(Name, u64),
    /// The Job controller and the TTL controller process a Job.
    #[cfg(feature = "http")]
    SyncJob(ObjectKey),
    /// A new node replaces a lost one.
    NodeReturn,
    /// The server sends a bookmark on a watch.
    Bookmark(WatchId),
    /// The server closes a watch.
    WatchEnd(WatchId),
    /// A random fault is injected, unless the fault profile with this generation has been replaced.
    RandomFault(RandomFault, u64),
}

/// A step in a pod's lifecycle.
#[derive(Clone, Debug)]
pub(super) enum PodStep {
    /// The kubelet starts setting up the pod, or retries the image pull.
    Prepare,
    /// The kubelet reports `ImagePullBackOff` until the next pull.
    BackOff,
    /// The containers start.
    Start,
    /// The kubelet rejects the pod.
    Reject(Rejection),
    /// A container exits.
    Exit(Exit),
    /// An exited container is restarted.
    Restart(Name),
    /// The kubelet reports this status, which it knows from before an etcd restore.
    ReportStatus(Box<PodStatus>),
    /// The containers of a deleted pod have exited.
    Stop,
    /// The kubelet compares the pod's requested resources with its allocated ones.
    Resize,
    /// PodGC processes a terminating pod that a finalizer holds and that was never scheduled.
    Collect,
}

/// The kinds of faults that are injected at random.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RandomFault {
    Crash,
    NodeLoss,
    Eviction,
    WatchDrop,
    Expiry,
}

#[derive(Clone, Debug, Default)]
pub(super) struct TimerQueue {
    timers: OrdMap<(Time, u64), Timer>,
    sequence: u64,
}

impl TimerQueue {
    pub fn plan(&mut self, at: Time, timer: Timer) {
        if at == Time::NEVER {
            return;
        }
        self.sequence += 1;
        self.timers.insert((at, self.sequence), timer);
    }

    /// Removes and returns the earliest timer that is due at or before `until`.
    pub fn pop_due(&mut self, until: Time) -> Option<(Time, Timer)> {
        let key = *self.timers.get_min().map(|(key, _)| key)?;
        if key.0 > until {
            return None;
        }
        self.timers.remove(&key).map(|timer| (key.0, timer))
    }

    pub fn next_due(&self) -> Option<Time> {
        self.timers.get_min().map(|((at, _), _)| *at)
    }
}
