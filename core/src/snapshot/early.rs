//! What the engine says of executors before anything else is known of them (LIVE-1).

use super::{
    Reducer,
    record::{DeferredRequest, EarlyRegistration},
    view::ListBounds,
};
use crate::{plan::Finding, types::ExecutorId};

/// More than any fleet has: who names more names nobody.
const MAX_EARLY_REGISTRATIONS: usize = 1 << 17;

impl Reducer<'_> {
    /// It has registered, and nothing else is known of it.
    pub(super) fn put_early(&mut self, id: ExecutorId) {
        if self.early.len() >= MAX_EARLY_REGISTRATIONS {
            self.refused.insert(id);
            return;
        }
        if !self.early.contains_key(&id) {
            let at = self.now;
            let early = EarlyRegistration {
                at,
                ..EarlyRegistration::default()
            };
            self.early.insert(id, early);
            self.index.early.insert((at, id));
        }
    }

    /// Something else is known of it by now.
    pub(super) fn take_early(&mut self, id: ExecutorId) -> Option<EarlyRegistration> {
        let early = self.early.remove(&id)?;
        self.index.early.remove(&(early.at, id));
        Some(early)
    }

    /// What the engine said of an executor before it was seen holds from now on.
    pub(super) fn apply_early(&mut self, id: ExecutorId, early: EarlyRegistration) {
        for (name, value) in &early.metrics {
            self.apply_metric(id, name, *value);
        }
        if let Some((kind, until)) = early.disrupted {
            self.change(id, |reducer, executor| {
                reducer.disrupt(executor, kind, until);
            });
        }
        match early.deferred {
            Some(DeferredRequest::Release(rule, cause)) => self.release(id, rule, cause),
            Some(DeferredRequest::Delete(rule, cause)) => self.mark_for_deletion(id, rule, cause),
            None => {}
        }
    }

    /// After a listing: whose pod it did not show was never given out, or is missing by now (END-3).
    pub(super) fn resolve_early(&mut self, bounds: ListBounds) {
        if bounds.first {
            // The incarnation was not known when they came; by now it is: nobody gave out those ids.
            let from = ExecutorId::new(self.leadership.incarnation, 0);
            let unknown = self.early.range(from..).map(|(id, _)| *id);
            for id in unknown.collect::<Vec<_>>() {
                self.take_early(id);
                self.refused.insert(id);
                self.findings.raise(Finding::UnknownExecutor(id));
            }
        }
        if !self.leadership.synced {
            return;
        }
        let tolerance = self.config.ending.missing_tolerance;
        let oldest = self.index.early.iter();
        let missing = oldest.take_while(|(at, _)| at.after(tolerance) <= bounds.started);
        for (_, id) in missing.copied().collect::<Vec<_>>() {
            self.take_early(id);
            self.ended_adopted.insert(id);
            self.missing.insert(id);
        }
    }
}
