//! Collects the facts for the verdict, and publishes the status with its assessment.

use super::state::Task;
use crate::verdict::VerdictView;
use evenkeel_core::{
    Status, Time,
    verdict::{Fact, Verdicts},
};
use evenkeel_port::util::lock;
use std::sync::Arc;

impl Task {
    fn facts(&mut self, now: Time) -> Vec<Fact> {
        if self.verdicts.tracker.is_due(now) {
            let snapshot = self.fleet.controller().snapshot();
            self.verdicts.pool_waits = self.pending_reasons.pool_facts(snapshot, now);
        }
        let mut facts = self.pending_reasons.request_facts();
        facts.extend(self.fleet.facts());
        facts.extend(self.verdicts.problems.values().cloned());
        facts.extend(self.verdicts.pool_waits.iter().cloned());
        facts
    }

    /// Publishes the status if it has changed, or if `is_forced`. The controller emits no status for
    /// a change of the reasons, the problems or the assessment.
    pub(super) fn publish_status(&mut self, is_forced: bool) {
        let now = self.clock.now();
        let facts = self.facts(now);
        let assessment = (self.verdicts.tracker).update(self.fleet.controller(), &facts, now);
        let (status, (last, last_assessment)) = (self.fleet.status(), &self.verdicts.published);
        let is_same = Arc::ptr_eq(&status, last) || status == *last;
        if is_forced || !is_same || assessment != *last_assessment {
            let mut published = Status::clone(&status);
            published.assessment = assessment;
            self.verdicts.published = (status, assessment);
            self.status.publish(Arc::new(published));
        }
    }

    /// Returns the current verdicts, and makes the published assessment agree with them.
    pub(super) fn current_verdicts(&mut self) -> Verdicts {
        self.verdicts.tracker.expire();
        self.publish_status(false);
        let now = self.clock.now();
        let facts = self.facts(now);
        Verdicts::of(self.fleet.controller(), &facts, now)
    }

    /// Keeps the fleet's verdict for the handles that outlive it.
    pub(super) fn save_last_verdict(&mut self) {
        let verdict = VerdictView::new(&self.current_verdicts().fleet, |_| Vec::new());
        lock(&self.handle.desired).last_verdict = Some(verdict);
    }
}
