//! Generates the notices about lost, refused, draining and started executors, and about findings.

use super::Planner;
use crate::{
    output::{Cause, Notice, Why},
    snapshot::{Lifecycle, iter_sparse},
    types::{Span, Time},
};
use std::sync::Arc;

impl Planner<'_> {
    pub(super) fn emit_notices(&mut self) {
        let (snapshot, index) = (self.snapshot, &self.snapshot.index);
        let quiet = index.notify.is_empty() && index.drain.is_empty();
        if !(quiet && snapshot.missing.is_empty() && snapshot.refused.is_empty()) {
            self.emit_executor_notices();
        }
        let (raised, cleared) = snapshot.findings.changes_since(&snapshot.reported_findings);
        let notices = &mut self.plan.notices;
        notices.extend(raised.into_iter().map(Notice::Raised));
        notices.extend(cleared.into_iter().map(Notice::Cleared));
        if snapshot.budget.halted && !snapshot.budget.halt_reported {
            notices.push(Notice::Halted);
        }
    }

    fn emit_executor_notices(&mut self) {
        let snapshot = self.snapshot;
        let notices = &mut self.plan.notices;
        let mut started = Vec::new();
        for id in iter_sparse(&snapshot.missing) {
            notices.push(Notice::Lost {
                executor: *id,
                cause: Cause::Missing,
                evidence: Arc::default(),
            });
        }
        for id in iter_sparse(&snapshot.index.notify) {
            let Some(executor) = snapshot.executors.get(id) else {
                continue;
            };
            match (&executor.lifecycle, &executor.termination_reason) {
                (Lifecycle::Ended { .. }, Some(termination_reason)) => notices.push(Notice::Lost {
                    executor: *id,
                    cause: termination_reason.cause.clone(),
                    evidence: termination_reason.evidence.clone(),
                }),
                _ => {
                    let details = executor.details.as_deref();
                    started.push(Notice::Started {
                        executor: *id,
                        group: executor.group.clone(),
                        node: details.and_then(|details| details.node.clone()),
                        ip: details.and_then(|details| details.ip.clone()),
                        adopted: executor.adopted,
                    });
                }
            }
        }
        let refused = iter_sparse(&snapshot.refused);
        notices.extend(refused.map(|id| Notice::Refuse { executor: *id }));
        self.emit_drain_notices();
        self.plan.notices.append(&mut started);
    }

    fn emit_drain_notices(&mut self) {
        for id in iter_sparse(&self.snapshot.index.drain) {
            let Some(executor) = self.snapshot.executors.get(id) else {
                continue;
            };
            let Lifecycle::Draining { rule, until, .. } = &executor.lifecycle else {
                continue;
            };
            let now = self.gate.now;
            let timed_out = match (*rule, executor.seen().and_then(|seen| seen.deleting)) {
                // Another client is deleting the pod, so notify the engine whether or not this
                // controller holds the lease.
                (Why::End1, grace) => now.after(Span::seconds(u64::from(grace.unwrap_or(0)))),
                _ if self.gate.is_open() => executor.drain_deadline(self.config, now),
                _ => continue,
            };
            // SPOT: a disruption may end the executor before the drain timeout.
            let known_end = match self.config.limits_deadline_to_known_end() {
                true => executor.ends_by(),
                false => until.map(Time::from),
            };
            let deadline = known_end.map_or(timed_out, |end| end.min(timed_out));
            self.plan.notices.push(Notice::Drain {
                executor: *id,
                why: *rule,
                deadline,
            });
        }
    }
}
