//! Decides when to create the Secrets from which pods read their credentials.
//!
//! A pod owns its Secret, which therefore can't outlive it, but can be created only once the pod's
//! UID is known. A driver may crash in between, so the next one repeats the create for every pod
//! that is still pending.
//!
//! This module serves the runtime and the simulator, and is not a stable API.

use crate::{
    ExecutorState, Snapshot,
    observed::Outcome,
    plan::Class,
    types::{ExecutorId, Span, Uid},
};
use std::collections::BTreeMap;

const FIRST_RETRY_DELAY: Span = Span(250);
const MAX_RETRY_DELAY: Span = Span::seconds(8);
/// The number of retries for a pod that is shown as running, although its executor has not
/// registered. A virtual kubelet may report that phase before it has read the Secret.
const MAX_RETRIES_WHILE_RUNNING: u32 = 16;

/// One attempt to create a Secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Attempt {
    /// The executor.
    pub executor: ExecutorId,
    /// The UID of its pod.
    pub uid: Uid,
    /// The number of earlier attempts.
    pub retries: u32,
    is_adopted: bool,
}

impl Attempt {
    /// Returns the delay until the [retry](PendingSecrets::retry), or `None` if the pod has its
    /// Secret.
    #[must_use]
    pub fn retry_after(&self, outcome: &Outcome) -> Option<Span> {
        let is_settled = match outcome {
            Outcome::Done { .. } => true,
            // The Secret of an earlier pod with the same name may still await the garbage collector.
            Outcome::Exists(_) => self.is_adopted,
            _ => false,
        };
        let delay = Span(FIRST_RETRY_DELAY.0 << self.retries.min(16));
        (!is_settled).then_some(delay.min(MAX_RETRY_DELAY))
    }
}

/// The Secrets of one fleet whose next attempt is due as soon as their pods exist.
#[derive(Clone, Debug, Default)]
pub struct PendingSecrets {
    /// The number of earlier attempts for each executor.
    due: BTreeMap<ExecutorId, u32>,
    /// The last incarnation whose adopted pods were added.
    incarnation: Option<u32>,
}

fn is_starting(executor: ExecutorState<'_>) -> bool {
    executor.counts() && matches!(executor.class(), Some(Class::Created | Class::Pending))
}

impl PendingSecrets {
    /// Adds an executor whose pod is being created.
    pub fn add(&mut self, executor: ExecutorId) {
        self.due.insert(executor, 0);
    }

    /// Repeats a failed attempt, unless the executor has started.
    pub fn retry(&mut self, snapshot: &Snapshot, attempt: &Attempt) {
        let may_wait = |executor: ExecutorState<'_>| {
            is_starting(executor)
                || !executor.is_registered() && attempt.retries < MAX_RETRIES_WHILE_RUNNING
        };
        if snapshot.executor(attempt.executor).is_some_and(may_wait) {
            self.due
                .insert(attempt.executor, attempt.retries.saturating_add(1));
        }
    }

    /// Returns the attempts to make now.
    pub fn take_due(&mut self, snapshot: &Snapshot) -> Vec<Attempt> {
        let mut attempts = Vec::new();
        if !snapshot.is_acting() {
            return attempts;
        }
        let incarnation = snapshot.incarnation();
        if self.incarnation.replace(incarnation) != Some(incarnation) {
            let pending = snapshot.executors().filter(|(_, it)| is_starting(*it));
            self.due.extend(pending.map(|(id, _)| (id, 0)));
        }
        self.due.retain(|id, retries| {
            let Some(executor) = snapshot.executor(*id).filter(ExecutorState::counts) else {
                return false;
            };
            attempts.extend(executor.uid().map(|uid| Attempt {
                executor: *id,
                uid: uid.clone(),
                retries: *retries,
                is_adopted: id.incarnation != incarnation,
            }));
            executor.uid().is_none()
        });
        attempts
    }
}
