//! WORK: executors that report on themselves. This file has their state and their deadlines.

mod reports;

use crate::{
    config::Config,
    reconcile::{GroupSummary, Planner},
    rules::service::worker::ServiceWorker,
    snapshot::Executor,
    types::Time,
};
use serde::{Deserialize, Serialize};

/// What the controller knows about an executor of a self-reporting group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Worker {
    /// When the last report was applied, or `None` if there was none.
    pub reported_at: Option<Time>,
    /// The highest sequence number of any report.
    pub sequence: u64,
    /// Whether the worker receives replies to its reports. If so, only its confirmation or a
    /// deadline ends its drain.
    pub confirms: bool,
    /// Whether the lease was acquired again after the executor was created. The worker may have
    /// reported to another controller in between.
    pub inherited: bool,
    pub service: ServiceWorker,
}

impl Executor {
    pub fn worker(&self) -> Worker {
        let extra = self.extra.as_deref();
        extra.map(|extra| extra.worker).unwrap_or_default()
    }

    pub fn is_self_reporting(&self, config: &Config) -> bool {
        config.self_reporting(&self.group).is_some()
    }

    /// Returns whether the executor has reported on itself, and is idle.
    pub fn is_idle_worker(&self) -> bool {
        self.idle().is_some() && self.worker().reported_at.is_some()
    }

    /// Returns whether an earlier incarnation may have granted the worker a task, so that its
    /// silence is not a startup failure.
    pub fn may_have_reported_elsewhere(&self, config: &Config) -> bool {
        (self.adopted || self.worker().inherited) && self.is_self_reporting(config)
    }

    /// Returns when the worker's `idle` report expires, or `None` if it is not idle.
    pub fn idle_expires_at(&self, config: &Config) -> Option<Time> {
        let since = self.idle()?.since;
        let timeout = config.self_reporting(&self.group)?.report_timeout;
        Some(self.worker().reported_at.unwrap_or(since).after(timeout))
    }

    /// Expires a stale `idle`, and ends the drain of a worker that cannot confirm.
    pub fn apply_worker_transitions(&mut self, config: &Config, now: Time) {
        self.expire_reporters(config, now);
        self.finish_service_drain(config, now);
        let Some(expires_at) = self.idle_expires_at(config) else {
            return;
        };
        let is_notified = self.lifecycle.drain_notified_at().is_some();
        if expires_at <= now {
            self.set_idle(now, None);
        } else if is_notified && self.is_idle_worker() && !self.worker().confirms {
            self.lifecycle.finish_drain();
        }
    }
}

impl Planner<'_> {
    /// WORK: returns how many excess workers stay to serve as replacements. A restarted driver would
    /// otherwise remove an idle replacement, because the old worker that it replaces is still busy.
    pub(crate) fn surplus_for_rollout(&self, summary: &GroupSummary<'_>) -> u64 {
        let roll = &self.config.group(summary.group).roll;
        let can_roll = roll.on_change && summary.target > 0 && self.stopped.is_none();
        if !can_roll || self.config.self_reporting(summary.group).is_none() {
            return 0;
        }
        let replacements = u64::from(summary.state.tally.outdated.min(roll.at_once));
        replacements.saturating_sub(summary.rolls.len() as u64)
    }
}
