//! What is to happen later, in order of time, then of being planned.

use super::{audit::Kind, containers::Exit, overrides::Rejection, watch::WatchId};
use crate::api::pod::{Metadata, PodStatus};
use evenkeel_core::{Name, Time};
use im::OrdMap;

/// One pod or claim, not just whoever bears its name.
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

/// Something that is to happen.
#[derive(Clone, Debug)]
pub(super) enum Timer {
    /// The scheduler takes its next pod.
    Schedule,
    /// The queue looks at its pods.
    Queue,
    /// Something becomes of a pod.
    Pod(ObjectKey, PodStep),
    /// The controller that protects claims looks at one on its way out.
    Unprotect(ObjectKey),
    /// The garbage collector of pods finds those of a node that is gone.
    CollectOrphans(Name),
    /// The garbage collector finds a pod or a claim whose owners are gone.
    CollectDependent(Kind, ObjectKey),
    /// The control plane notices that a node says nothing, if it is still in that outage.
    Unreachable(Name, u64),
    /// Its pods tolerate that no longer.
    TolerationExpired(Name, u64),
    /// A new node takes the place of a lost one.
    NodeReturn,
    /// A watch gets a bookmark.
    Bookmark(WatchId),
    /// The server closes a watch.
    WatchEnd(WatchId),
    /// The weather strikes, if it is still that one.
    RandomFault(RandomFault, u64),
}

/// What becomes of a pod.
#[derive(Clone, Debug)]
pub(super) enum PodStep {
    /// The kubelet has heard of it, or tries to pull its image again.
    Prepare,
    /// The kubelet waits before it pulls again.
    BackOff,
    /// The containers start.
    Start,
    /// The kubelet rejects it.
    Reject(Rejection),
    /// A container ends.
    Exit(Exit),
    /// A container that has ended is started again.
    Restart(Name),
    /// The kubelet tells how it is, as far as it knows.
    ReportStatus(Box<PodStatus>),
    /// Its containers have ended, since it was deleted.
    Stop,
    /// The kubelet looks at what it asks for, and what it has.
    Resize,
    /// The garbage collector of pods finds it held on its way out, and it never was on a node.
    Collect,
}

/// What the weather brings by chance.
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

    /// Takes the first thing due at `until` or earlier.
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
