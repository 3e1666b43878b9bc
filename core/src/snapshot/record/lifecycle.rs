//! What was decided on an executor, and why it ends.

use crate::{
    output::{Cause, Evidence, Why},
    types::{Revision, Stamp},
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What was decided on an executor.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) enum Lifecycle {
    #[default]
    Wanted,
    /// The engine is to drain it, then it is deleted.
    Draining {
        #[serde(rename = "why")]
        rule: Why,
        cause: Cause,
        /// When the engine was asked; None: it is to be.
        #[serde(rename = "asked")]
        notified_at: Option<Stamp>,
        /// When it will be lost in any case, where that is known (SPOT).
        until: Option<Stamp>,
    },
    /// Its deletion is decided.
    #[serde(rename = "Condemned")]
    MarkedForDeletion {
        #[serde(rename = "why")]
        rule: Why,
        cause: Cause,
        /// SHRINK-1: only the pod at this revision; let live if that has changed.
        precondition: Option<Revision>,
        /// It was drained first: ended well, it ended by that.
        drained: bool,
        /// What the engine asked meanwhile, for when it is let live.
        #[serde(rename = "then")]
        deferred: Option<Box<DeferredRequest>>,
    },
    /// It is seen finished or gone, or as good as.
    Ended {
        #[serde(rename = "told")]
        reported: bool,
    },
}

/// What is to be done with an executor that is let live.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum DeferredRequest {
    Release(Why, Cause),
    Delete(Why, Cause),
}

impl Lifecycle {
    /// GROW-2: it is given up so that its group may try others, and they come in its place.
    pub fn reserves_slot(&self) -> bool {
        matches!(
            self,
            Self::MarkedForDeletion {
                rule: Why::Grow6,
                cause: Cause::Released,
                ..
            }
        )
    }

    /// Its deletion is decided, whatever its pod comes to meanwhile.
    pub fn marked_for_deletion(rule: Why, cause: Cause, drained: bool) -> Self {
        Self::MarkedForDeletion {
            rule,
            cause,
            precondition: None,
            drained,
            deferred: None,
        }
    }

    /// It was drained, or has had its time for that.
    pub fn finish_drain(&mut self) {
        if let Self::Draining { rule, cause, .. } = self {
            *self = Self::marked_for_deletion(*rule, cause.clone(), true);
        }
    }

    /// SHRINK-2: drained first, where `drains`.
    pub fn released(rule: Why, cause: Cause, needs_drain: bool) -> Self {
        if !needs_drain {
            return Self::marked_for_deletion(rule, cause, false);
        }
        Self::Draining {
            rule,
            cause,
            notified_at: None,
            until: None,
        }
    }
}

/// END-1: why an executor ended, and what was seen of it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct TerminationReason {
    pub cause: Cause,
    pub evidence: Arc<Evidence>,
}

impl TerminationReason {
    pub fn new(cause: Cause, evidence: Evidence) -> Arc<Self> {
        let evidence = Arc::new(evidence);
        Arc::new(Self { cause, evidence })
    }
}

/// SPOT: why an executor will soon be lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Disruption {
    Preempted,
    Evicted,
    NodeLost,
}

impl Disruption {
    pub fn cause(self) -> Cause {
        match self {
            Self::Preempted => Cause::Preempted,
            Self::Evicted => Cause::Evicted,
            Self::NodeLost => Cause::NodeLost,
        }
    }

    pub fn from_cause(cause: &Cause) -> Self {
        match cause {
            Cause::Evicted => Self::Evicted,
            Cause::NodeLost => Self::NodeLost,
            _ => Self::Preempted,
        }
    }
}
