//! SERVICE: decides which chosen workers are deleted at once, because SIGTERM is their drain request.
//!
//! That is a property of a template. A release may add the signal handler and the grace period that
//! it needs, and the workers of earlier releases have neither.

use crate::{
    ExecutorState, Snapshot,
    observed::{Source, WorkReport},
    work::WorkState,
};
use std::collections::BTreeSet;

/// The declaration in one version of a Fleet's spec.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Declared {
    /// The hash of the template.
    pub template: u64,
    /// Whether the workers finish their tasks on SIGTERM.
    pub drains_on_sigterm: bool,
}

/// The templates of one Fleet whose workers finish their tasks on SIGTERM.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sigterm {
    /// Their hashes, which the Fleet's status stores.
    pub templates: BTreeSet<u64>,
    /// Whether the templates of the existing workers have yet to be added.
    adds_existing: bool,
}

impl Sigterm {
    /// Continues with the stored `templates`.
    #[must_use]
    pub fn new(templates: BTreeSet<u64>) -> Self {
        Self {
            templates,
            adds_existing: false,
        }
    }

    /// Applies a spec. An edit that changes the declaration but not the template applies to all
    /// workers, and any other edit only to those of the new template.
    pub fn on_spec(&mut self, before: Option<Declared>, after: Declared) {
        if before.is_some_and(|before| before.template == after.template && before != after) {
            self.templates.clear();
            self.adds_existing = after.drains_on_sigterm;
        }
        match after.drains_on_sigterm {
            true => self.templates.insert(after.template),
            false => self.templates.remove(&after.template),
        };
    }

    /// Keeps only the [`recent`](super::retention::RecentTemplates) templates.
    pub fn update(&mut self, recent: &BTreeSet<u64>) {
        if std::mem::take(&mut self.adds_existing) {
            self.templates.clone_from(recent);
        }
        self.templates.retain(|hash| recent.contains(hash));
    }

    /// Returns whether the worker finishes its tasks on SIGTERM.
    #[must_use]
    pub fn covers(&self, worker: ExecutorState<'_>) -> bool {
        self.templates.contains(&worker.template())
    }

    /// Returns the reports that make the controller delete the chosen workers.
    #[must_use]
    pub fn due(&self, snapshot: &Snapshot) -> Vec<WorkReport> {
        let is_due = |worker: ExecutorState<'_>| {
            self.covers(worker) && worker.record().lifecycle.drain_notified_at().is_some()
        };
        let due = snapshot.executors().filter(|(_, worker)| is_due(*worker));
        due.map(|(id, _)| {
            WorkReport::new(id, WorkState::Drained, None).with_source(Source::Sigterm)
        })
        .collect()
    }
}
