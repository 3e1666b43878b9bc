//! The state of an executor's open write, and which write is due next.

use super::{Executor, Lifecycle, Pod};
use crate::{
    config::Config,
    observed::{Outcome, Refusal},
    rules::grow::{
        limiter::{INITIAL_RETRY_DELAY, retry_delay},
        start_deadline::StartDeadline,
    },
    types::{ActionId, Revision, Time},
};
use serde::{Deserialize, Serialize};

/// SEE-5: an executor's open write. There is at most one, and the next does not start until it has
/// closed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) enum Write {
    #[default]
    None,
    /// The request is awaiting a response.
    Sent(Sent),
    /// The request succeeded, but its result has not been observed yet. The write closes when the
    /// pod is observed at this revision or newer, or when a list at least that new is applied.
    /// Without a revision, it takes a list that was started after `at`.
    #[serde(rename = "Answered")]
    Acknowledged {
        #[serde(rename = "sort")]
        kind: WriteKind,
        at: Time,
        revision: Option<Revision>,
    },
    /// The write is to be retried at `at`, because the last attempt was refused or its outcome is
    /// unclear.
    #[serde(rename = "Again")]
    Retry {
        #[serde(rename = "sort")]
        kind: WriteKind,
        at: Time,
        tries: u8,
        unclear: bool,
    },
    /// A precondition failed. No write starts until the pod is observed at a revision newer than
    /// `beyond`, or a list that was started after `at` is applied.
    Stale { beyond: Revision, at: Time },
}

/// Every executor stores a `Write`, so its size is limited.
const _: () = assert!(size_of::<Write>() <= 24);

/// A write that is awaiting a response. It is packed so that the discriminant of [`Write`] fits
/// without growing the enum.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[repr(Rust, packed)]
pub(crate) struct Sent {
    pub action: ActionId,
    #[serde(rename = "sort")]
    pub kind: WriteKind,
    pub at: Time,
    pub tries: u8,
    /// Whether an earlier attempt may have taken effect.
    pub unclear: bool,
}

impl Sent {
    /// Returns the state that retries this write at `at`.
    pub fn retry_at(self, at: Time) -> Write {
        Write::Retry {
            kind: self.kind,
            at,
            tries: self.tries.saturating_add(1),
            unclear: self.unclear,
        }
    }

    /// Returns the state that retries this write with backoff, after a refusal or an unclear
    /// outcome.
    pub fn retry_after_failure(self, config: &Config, now: Time, outcome: &Outcome) -> Write {
        let wait = match outcome {
            Outcome::Refused(Refusal::TooLate) => INITIAL_RETRY_DELAY,
            _ => retry_delay(config, self.tries),
        };
        let unclear = !matches!(outcome, Outcome::Refused(_));
        Self { unclear, ..self }.retry_at(now.after(wait))
    }
}

impl Write {
    /// Records that a write of this kind is being sent, as a first attempt or a retry.
    pub fn send(&mut self, action: ActionId, kind: WriteKind, at: Time) {
        let (tries, unclear) = match *self {
            Self::Retry {
                kind: last,
                tries,
                unclear,
                ..
            } if last == kind => (tries, unclear),
            _ => (0, false),
        };
        *self = Self::Sent(Sent {
            action,
            kind,
            at,
            tries,
            unclear,
        });
    }

    /// Returns when the create that is awaiting a response was sent, unless an earlier attempt may
    /// have created the pod.
    pub fn create_sent_at(&self) -> Option<Time> {
        match *self {
            Self::Sent(Sent {
                kind: WriteKind::Create,
                unclear: false,
                at,
                ..
            }) => Some(at),
            _ => None,
        }
    }

    /// Returns when a delete, label or resize write is to be retried. Returns `None` for creates.
    pub fn non_create_retry_at(&self) -> Option<Time> {
        match *self {
            Self::Retry { kind, at, .. } if kind != WriteKind::Create => Some(at),
            _ => None,
        }
    }

    /// SEE-5: returns when the open write counts as stuck and is no longer waited for.
    pub fn stuck_at(&self, config: &Config) -> Option<Time> {
        match *self {
            Self::Sent(Sent { at, .. })
            | Self::Acknowledged { at, .. }
            | Self::Stale { at, .. } => Some(at.after(config.ending.stuck_after)),
            Self::None | Self::Retry { .. } => None,
        }
    }

    /// If a create is waiting to be retried, returns the retry time and whether an earlier attempt
    /// may have taken effect.
    pub fn failed_create(&self) -> Option<(Time, bool)> {
        match *self {
            Self::Retry {
                kind: WriteKind::Create,
                at,
                unclear,
                ..
            } => Some((at, unclear)),
            _ => None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum WriteKind {
    Create,
    Delete,
    #[serde(rename = "Mark")]
    MarkFinished,
    Resize,
}

impl Executor {
    /// Returns the delete, label or resize write to send as soon as writes are allowed.
    pub fn write_due(
        &self,
        config: &Config,
        now: Time,
        start_deadline: &StartDeadline,
    ) -> Option<WriteKind> {
        let due = self.needed_write(config, start_deadline)?;
        let not_before = self.final_phase_deadline(config).max(self.retained_until());
        if not_before.is_some_and(|at| now < at) {
            return None;
        }
        let ready = match &self.write {
            Write::None => true,
            Write::Retry {
                kind: WriteKind::Create,
                unclear,
                ..
            } => *unclear,
            // A resize that is waiting for a retry does not delay other kinds of write.
            Write::Retry { kind, at, .. } => {
                *at <= now || (*kind == WriteKind::Resize && due != *kind)
            }
            Write::Sent(_) | Write::Acknowledged { .. } | Write::Stale { .. } => false,
        };
        ready.then_some(due)
    }

    fn needed_write(&self, config: &Config, start_deadline: &StartDeadline) -> Option<WriteKind> {
        match (&self.lifecycle, &self.pod) {
            (Lifecycle::Ended { .. }, Pod::Seen(seen)) => {
                let finished = self.is_finished() && seen.deleting.is_none();
                // `keep_finished` does not keep a pod with a running sidecar or a restarting
                // container. Kept pods leave the watch, so its end would never be observed.
                let kind = if config.ending.keep_finished && seen.all_containers_done {
                    WriteKind::MarkFinished
                } else {
                    WriteKind::Delete
                };
                finished.then_some(kind)
            }
            (Lifecycle::MarkedForDeletion { .. }, Pod::Seen(seen)) => {
                seen.deleting.is_none().then_some(WriteKind::Delete)
            }
            (Lifecycle::MarkedForDeletion { .. }, Pod::Unseen { .. }) => Some(WriteKind::Delete),
            (Lifecycle::Wanted, Pod::Seen(_)) => match start_deadline {
                StartDeadline::Expired(_) => Some(WriteKind::Delete),
                _ => self.resize_due(config).map(|_| WriteKind::Resize),
            },
            _ => None,
        }
    }

    /// Returns when to retry a create that was refused or unclear, if the executor is still wanted.
    pub fn create_retry_at(&self) -> Option<Time> {
        let wanted =
            matches!(self.lifecycle, Lifecycle::Wanted) && self.termination_reason.is_none();
        let (at, _) = self.write.failed_create().filter(|_| wanted)?;
        Some(at)
    }
}
