//! What is being written of an executor, and what is to be.

use super::{Executor, Lifecycle, Pod, StartDeadline};
use crate::{
    config::Config,
    input::{Outcome, Refusal},
    snapshot::limiter::{INITIAL_RETRY_DELAY, retry_delay},
    types::{ActionId, Revision, Time},
};
use serde::{Deserialize, Serialize};

/// SEE-5: at most one write of ours per executor is open, and a second is not begun before it closes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) enum Write {
    #[default]
    None,
    /// Not answered yet.
    Sent(Sent),
    /// Closes when the view has the object at this revision or newer, or a listing at least that new (no revision: a
    /// listing started later) was applied.
    #[serde(rename = "Answered")]
    Acknowledged {
        #[serde(rename = "sort")]
        kind: WriteKind,
        at: Time,
        revision: Option<Revision>,
    },
    /// Due again at `at`: the last try was refused without effect, or is unclear.
    #[serde(rename = "Again")]
    Retry {
        #[serde(rename = "sort")]
        kind: WriteKind,
        at: Time,
        tries: u8,
        unclear: bool,
    },
    /// A precondition failed: nothing is begun before the view is beyond this revision, or a listing started after
    /// `at` was applied.
    Stale { beyond: Revision, at: Time },
}

/// Each executor has one.
const _: () = assert!(size_of::<Write>() <= 24);

/// A write that is not answered yet. Packed, so that a [`Write`] has room beside it to say which one it is.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[repr(Rust, packed)]
pub(crate) struct Sent {
    pub action: ActionId,
    #[serde(rename = "sort")]
    pub kind: WriteKind,
    pub at: Time,
    pub tries: u8,
    /// An earlier try may have taken effect.
    pub unclear: bool,
}

impl Sent {
    /// It is due again then.
    pub fn retry_at(self, at: Time) -> Write {
        Write::Retry {
            kind: self.kind,
            at,
            tries: self.tries.saturating_add(1),
            unclear: self.unclear,
        }
    }

    /// The answer says that it had no effect, or not whether it had one.
    pub fn retry_after_failure(self, now: Time, outcome: &Outcome) -> Write {
        let wait = match outcome {
            Outcome::Refused(Refusal::TooLate) => INITIAL_RETRY_DELAY,
            _ => retry_delay(self.tries),
        };
        let unclear = !matches!(outcome, Outcome::Refused(_));
        Self { unclear, ..self }.retry_at(now.after(wait))
    }
}

impl Write {
    /// A write of that kind is sent now: for the first time, or again.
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

    /// From when on another write than a create is to be repeated.
    pub fn non_create_retry_at(&self) -> Option<Time> {
        match *self {
            Self::Retry { kind, at, .. } if kind != WriteKind::Create => Some(at),
            _ => None,
        }
    }

    /// SEE-5: nothing waits on an open write for longer.
    pub fn stuck_at(&self, config: &Config) -> Option<Time> {
        match *self {
            Self::Sent(Sent { at, .. })
            | Self::Acknowledged { at, .. }
            | Self::Stale { at, .. } => Some(at.after(config.ending.stuck_after)),
            Self::None | Self::Retry { .. } => None,
        }
    }

    /// A create that is to be repeated: from when on, and whether an earlier try may have taken effect.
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
    /// A delete, mark or resize that is to be sent as soon as effects may be.
    pub fn write_due(
        &self,
        config: &Config,
        now: Time,
        start_deadline: &StartDeadline,
    ) -> Option<WriteKind> {
        let due = self.needed_write(config, start_deadline)?;
        let ready = match &self.write {
            Write::None => true,
            Write::Retry {
                kind: WriteKind::Create,
                unclear,
                ..
            } => *unclear,
            // A resize that had no effect holds up nothing else.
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
                // One with a sidecar that goes on, or a container that is started again, is not kept: nobody would see it end.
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

    /// A create that is to be repeated: refused, or unclear, and still wanted.
    pub fn create_retry_at(&self) -> Option<Time> {
        let wanted =
            matches!(self.lifecycle, Lifecycle::Wanted) && self.termination_reason.is_none();
        let (at, _) = self.write.failed_create().filter(|_| wanted)?;
        Some(at)
    }
}
