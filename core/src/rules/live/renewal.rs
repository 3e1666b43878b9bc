//! LIVE-1: schedules the requests that acquire and renew the lease.

use super::checkpoint::CheckpointFingerprint;
use crate::{
    config::{Config, LeaseConfig},
    controller::Controller,
    input::{Checkpoint, LeaseResult},
    output::{LeaseOperation, Output},
    plan::WakeReason,
    rules::grow::limiter::retry_delay,
    snapshot::Snapshot,
    types::{Span, Time},
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct LeaseScheduler {
    /// Whether a lease request is in flight. There is never more than one.
    #[serde(rename = "open")]
    pub in_flight: bool,
    /// The earliest time for the next request.
    after: Time,
    tries: u8,
    /// The fingerprint of the last saved checkpoint (LIVE-2), or `None` if none has been saved
    /// under this lease.
    written: Option<CheckpointFingerprint>,
    /// The fingerprint of the checkpoint in the in-flight request.
    writing: Option<CheckpointFingerprint>,
    /// The checkpoint in the in-flight request, without ages.
    #[serde(default, rename = "memory")]
    pub(super) pending_checkpoint: Option<Arc<Checkpoint>>,
    /// Whether the last response showed that another controller holds the lease.
    pub held_by_other: bool,
    /// When the last response arrived, if it showed that the other controller is alive.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub other_seen_at: Option<Time>,
}

impl LeaseScheduler {
    pub fn on_lease_event(&mut self, config: &Config, at: Time, event: &LeaseResult) {
        self.in_flight = false;
        let third = Span(config.living.lease_duration.0 / 3);
        let writing = self.writing.take();
        self.held_by_other = matches!(event, LeaseResult::HeldByOther | LeaseResult::Lost);
        self.other_seen_at = (*event == LeaseResult::HeldByOther).then_some(at);
        let delay = match event {
            LeaseResult::Held { .. } => {
                self.tries = 0;
                self.written = None;
                third
            }
            LeaseResult::Renewed { .. } => {
                self.tries = 0;
                self.written = writing.or(self.written.take());
                third
            }
            LeaseResult::HeldByOther => Span(config.living.lease_duration.0 / 5),
            LeaseResult::Lost | LeaseResult::Gone => retry_delay(config, 0),
            LeaseResult::Failed(_) => {
                // The write may have taken effect, so the checkpoint in the Lease is unknown.
                if writing.is_some() && config.saves_orders() {
                    self.written = None;
                }
                let delay = retry_delay(config, self.tries).min(third);
                self.tries = self.tries.saturating_add(1);
                delay
            }
        };
        self.after = at.after(delay);
        // Renew a third of the lease duration after the request was sent. Counting from a slow
        // response could let the lease expire first.
        if let LeaseResult::Held { until, .. } | LeaseResult::Renewed { until } = event {
            let due = until.before(third).before(third);
            self.after = self.after.min(due).max(at);
        }
    }

    /// Brings the next request forward.
    pub fn renew_at(&mut self, at: Time) {
        self.after = self.after.min(at);
    }

    pub fn wake_at(&self, snapshot: &Snapshot) -> Option<(Time, WakeReason)> {
        let until = snapshot.leadership.held_until;
        // Wake up when the safety margin begins and when the lease expires, because both change
        // what is allowed.
        let expiry = until.filter(|until| *until < Time::NEVER).map(|until| {
            let margin = until.before(LeaseConfig::MARGIN).after(Span(1));
            match margin > snapshot.now() {
                true => margin,
                false => until,
            }
        });
        let needs_request = until != Some(Time::NEVER) || snapshot.leadership.needs_write_back;
        let next = Some(self.after).filter(|_| !self.in_flight && needs_request);
        next.into_iter()
            .chain(expiry)
            .min()
            .map(|at| (at, WakeReason::LeaseRenew))
    }
}

impl Controller {
    /// Handles the response to the in-flight lease request.
    pub(crate) fn handle_lease_event(&mut self, at: Time, event: &LeaseResult) {
        self.lease.on_lease_event(&self.config, at, event);
        let checkpoint = self.lease.pending_checkpoint.take();
        if let (Some(checkpoint), LeaseResult::Renewed { .. }) = (checkpoint, event) {
            self.snapshot.leadership.checkpoint = checkpoint;
        }
    }

    pub(crate) fn run_lease(&mut self, at: Time) {
        let leadership = &self.snapshot.leadership;
        if self.lease.in_flight || self.shutdown.is_releasing_lease() {
            return;
        }
        let request = match leadership.held_until {
            None if self.lease.after <= at => LeaseOperation::Take,
            None => return,
            Some(until) => {
                // Write a raised incarnation, a fleet's failed first start (FAIL-1) and its first
                // task (SHRINK-2) immediately, but back off after a failed attempt.
                let is_unsaved = until < Time::NEVER
                    && (self.snapshot.has_unsaved_track_record(&self.config)
                        || self.snapshot.has_unsaved_task());
                let immediately =
                    (leadership.needs_write_back || is_unsaved) && self.lease.tries == 0;
                let renews = until < Time::NEVER || leadership.needs_write_back;
                if !(immediately || renews && self.lease.after <= at) {
                    return;
                }
                self.build_renewal()
            }
        };
        self.lease.in_flight = true;
        self.outputs.push_back(Output::Lease(request));
    }

    /// LIVE-2: builds a renewal request, which includes the checkpoint if it has changed since the
    /// last write.
    fn build_renewal(&mut self) -> LeaseOperation {
        let fingerprint = self.snapshot.checkpoint_fingerprint(&self.config);
        let changed = self.lease.written.as_ref() != Some(&fingerprint);
        let memory = changed.then(|| self.snapshot.checkpoint(&self.config));
        self.lease.writing = changed.then_some(fingerprint);
        let checkpoint = memory.as_ref().map(Checkpoint::without_ages);
        self.lease.pending_checkpoint = checkpoint.map(Arc::new);
        LeaseOperation::Renew {
            incarnation: self.snapshot.leadership.incarnation,
            memory,
        }
    }

    /// Builds a final renewal that saves the checkpoint. Returns `None` if the checkpoint is
    /// unchanged or the lease never needs renewing.
    pub(super) fn build_final_renewal(&mut self) -> Option<LeaseOperation> {
        let until = self.snapshot.leadership.held_until?;
        let request = (until < Time::NEVER).then(|| self.build_renewal())?;
        self.lease.writing.is_some().then_some(request)
    }
}
