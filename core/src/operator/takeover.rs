//! Decides how far to scale down the Deployment whose workers a Fleet takes over.
//!
//! The Deployment goes to zero in one step, which also disables its autoscaler. Only a Fleet that lacks
//! room takes one replica at a time. If another client raises the replicas after a step, the operator
//! writes nothing more, so two controllers never fight.

use super::Written;
use crate::types::{Span, Time};
use serde::{Deserialize, Serialize};

/// Delay before a failed write is repeated.
const RETRY_DELAY: Span = Span::seconds(10);

/// The progress of a takeover, which the Fleet's status stores.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Takeover {
    /// The number of workers that the Fleet and the Deployment must keep together.
    pub replicas: u64,
    /// The Deployment's replicas since it was last scaled down, or `None` before that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scaled_to: Option<u64>,
}

/// The state of the Fleet's workers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Capacity {
    /// The number of workers that can replace a pod of the Deployment.
    pub ready: u64,
    /// Whether further workers exceed a quota or get no node.
    pub lacks_room: bool,
}

/// The operator's next step in a takeover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// The Deployment has no replicas.
    Complete,
    /// The Fleet needs more ready workers, or its status has not been stored yet.
    Wait,
    /// Set the Deployment's replicas, provided that it has not changed since it was read.
    Scale(u64),
    /// Another client has raised the replicas again.
    Overridden,
}

impl Takeover {
    /// Returns the progress after observing the Deployment's `replicas` and the Fleet's `ready` workers.
    #[must_use]
    pub fn observe(self, replicas: u64, ready: u64) -> Self {
        match self.scaled_to {
            _ if replicas == 0 => self.scaled(0),
            Some(scaled_to) => self.scaled(scaled_to.min(replicas)),
            // With ready workers, a lower number may be the work of an operator that has crashed.
            None if ready > 0 && replicas < self.replicas => self.scaled(replicas),
            None => Self { replicas, ..self },
        }
    }

    /// Returns the progress after the Deployment was scaled down to `replicas`.
    #[must_use]
    pub fn scaled(self, replicas: u64) -> Self {
        let scaled_to = Some(replicas);
        Self { scaled_to, ..self }
    }

    /// Returns the next step for an observation that [`observe`](Self::observe) has applied. Nothing
    /// is written until the progress is `stored`, because a restart would otherwise count the ready
    /// workers twice.
    #[must_use]
    pub fn next(self, stored: Option<Self>, replicas: u64, fleet: Capacity) -> Step {
        let wanted = self.replicas.saturating_sub(fleet.ready);
        let is_due = wanted == 0 || wanted < replicas && fleet.lacks_room;
        match self.scaled_to {
            _ if replicas == 0 => Step::Complete,
            Some(scaled_to) if replicas > scaled_to => Step::Overridden,
            _ if is_due && stored == Some(self) => Step::Scale(wanted),
            _ => Step::Wait,
        }
    }
}

/// The writes of one takeover.
#[derive(Clone, Debug, Default)]
pub struct Scaler {
    is_writing: bool,
    /// Why the latest write has failed, and when.
    error: Option<(String, Time)>,
}

impl Scaler {
    /// Advances `progress` for a Deployment with these `replicas`. `fleet` describes the Fleet's
    /// workers, if they are known. Returns the step, and the replicas to write now, if any.
    pub fn advance(
        &mut self,
        now: Time,
        (progress, stored): (&mut Takeover, Option<Takeover>),
        replicas: u64,
        fleet: Option<Capacity>,
    ) -> (Step, Option<u64>) {
        if let Some(ready) = fleet.map(|it| it.ready).or((replicas == 0).then_some(0)) {
            *progress = progress.observe(replicas, ready);
        }
        let stored = stored.filter(|_| fleet.is_some());
        let step = progress.next(stored, replicas, fleet.unwrap_or_default());
        let is_due = (self.error.as_ref()).is_none_or(|(_, at)| now >= at.after(RETRY_DELAY));
        let write = match step {
            Step::Scale(replicas) if is_due && !self.is_writing => Some(replicas),
            _ => None,
        };
        self.is_writing |= write.is_some();
        (step, write)
    }

    /// Handles the result of the write of `replicas`.
    pub fn on_written(
        &mut self,
        now: Time,
        progress: &mut Takeover,
        replicas: u64,
        result: &Written,
    ) {
        self.is_writing = false;
        self.error = result.error().map(|error| (error.to_owned(), now));
        if *result == Written::Done {
            *progress = progress.scaled(replicas);
        }
    }

    /// Returns why the latest write has failed, if it has.
    #[must_use]
    pub fn error(&self) -> Option<&str> {
        self.error.as_ref().map(|(error, _)| &**error)
    }
}
