//! LIVE-1, LIVE-2, LIVE-4: the lease, crash recovery and shutdown. `crate::fleet` implements LIVE-3.
//!
//! This file tracks whether the controller may act, and adopts earlier incarnations' executors.

mod checkpoint;
pub(crate) mod orders;
pub(crate) mod renewal;
pub(crate) mod shutdown;

use crate::{
    config::LeaseConfig,
    input::{Checkpoint, Failure, LeaseResult, Phase},
    observed::{PodView, RecordedState},
    output::{Cause, Why},
    plan::{Class, Finding},
    rules::see::{ListBounds, ViewSource, classify},
    snapshot::{EngineState, Executor, Lifecycle, Reducer},
    types::{ExecutorId, Group, Time},
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Leadership {
    /// The controller's incarnation number, or 0 if it has never held the lease.
    pub incarnation: u32,
    /// When this controller's lease expires, or `None` if it does not hold the lease.
    pub held_until: Option<Time>,
    /// When the lease was acquired.
    pub since: Time,
    /// Whether a list that was requested after acquiring the lease has been applied.
    pub synced: bool,
    /// Whether the incarnation is higher than the one in the Lease. It must be written there before
    /// any action is issued.
    #[serde(rename = "write_back")]
    pub needs_write_back: bool,
    /// LIVE-2: the checkpoint in the Lease when this controller last read or wrote it, without
    /// ages.
    #[serde(default, rename = "says")]
    pub checkpoint: Arc<Checkpoint>,
    /// Whether the Lease cannot exist because its namespace is missing, along with all of the
    /// fleet's objects.
    #[serde(default, rename = "nowhere")]
    pub namespace_missing: bool,
    /// Whether the last lease request has failed.
    #[serde(default, skip_serializing_if = "crate::is_default")]
    pub has_failed: bool,
}

impl Leadership {
    pub fn is_held(&self) -> bool {
        self.held_until.is_some()
    }

    pub fn may_act(&self, now: Time) -> bool {
        self.synced && !self.needs_write_back && now <= self.not_after() && self.is_held()
    }

    /// Returns the latest time at which an action may start: the lease's expiry minus a safety
    /// margin.
    pub fn not_after(&self) -> Time {
        self.held_until
            .unwrap_or_default()
            .before(LeaseConfig::MARGIN)
    }

    /// Returns whether another controller may have written the Lease since this one last held it,
    /// given that this one has now acquired it as `incarnation`.
    pub fn follows_other(&self, incarnation: u32) -> bool {
        self.incarnation == 0 || incarnation > self.incarnation.saturating_add(1)
    }

    pub fn advance(&mut self, now: Time) {
        if self.held_until.is_some_and(|until| until <= now) {
            self.lose();
        }
    }

    pub fn lose(&mut self) {
        self.held_until = None;
        self.synced = false;
    }
}

impl Reducer<'_> {
    pub(crate) fn apply_lease_event(&mut self, event: &LeaseResult) {
        self.leadership.namespace_missing = *event == LeaseResult::Failed(Failure::Server(404));
        let had_failed = self.leadership.has_failed;
        self.leadership.has_failed = matches!(event, LeaseResult::Failed(_));
        match event {
            LeaseResult::Held {
                incarnation,
                until,
                memory,
            } => {
                self.limiter.on_reachable();
                self.findings.clear(&Finding::Superseded);
                let before = self.leadership.incarnation;
                let follows_other = self.leadership.follows_other(*incarnation);
                self.begin_incarnation(
                    (*incarnation).max(self.leadership.incarnation.saturating_add(1)),
                );
                self.leadership.needs_write_back = self.leadership.incarnation > *incarnation;
                self.leadership.held_until = Some(*until);
                self.leadership.since = self.now;
                self.leadership.synced = false;
                // A controller that regains the lease keeps its own state, unless another
                // controller has run an incarnation in between and changed the checkpoint.
                let checkpoint = memory.without_ages();
                let changed_by_other = follows_other && checkpoint != *self.leadership.checkpoint;
                self.leadership.checkpoint = Arc::new(checkpoint);
                if before == 0 || changed_by_other {
                    self.restore_checkpoint(memory);
                }
            }
            LeaseResult::Renewed { until } => {
                self.limiter.on_lease_renewed(had_failed);
                if self.leadership.is_held() {
                    self.leadership.held_until = Some(*until);
                    self.leadership.needs_write_back = false;
                }
            }
            LeaseResult::HeldByOther | LeaseResult::Lost | LeaseResult::Gone => {
                self.leadership.lose()
            }
            LeaseResult::Failed(_) => {}
        }
        // The lease may have expired before this response arrived.
        let now = self.now;
        self.leadership.advance(now);
    }

    /// SEE-3: stops acting, because a later incarnation has taken over the fleet.
    pub(crate) fn on_superseded(&mut self) {
        self.leadership.lose();
        self.findings.raise(Finding::Superseded);
    }

    /// Prepares to apply a complete list that was requested at `started` and whose highest
    /// incarnation is `highest`. Returns whether it is the first list since the lease was acquired.
    pub(crate) fn sync(&mut self, started: Time, highest: u32) -> bool {
        if !self.leadership.is_held() || self.leadership.synced || started < self.leadership.since {
            return false;
        }
        if highest >= self.leadership.incarnation {
            self.begin_incarnation(highest.saturating_add(1));
            self.leadership.needs_write_back = true;
        }
        self.leadership.synced = true;
        true
    }

    /// Switches to a new incarnation and reindexes all executors, because their derived state
    /// depends on it.
    fn begin_incarnation(&mut self, incarnation: u32) {
        let before = self.collect_index_keys(self.executors.keys().copied());
        if self.leadership.incarnation > 0 && self.next_sequence > 1 {
            let (last, next) = (self.leadership.incarnation, self.next_sequence);
            self.issued.insert(last, next);
        }
        self.leadership.incarnation = incarnation;
        self.next_sequence = 1;
        self.reindex_all(before);
        self.inherit_workers();
    }

    /// LIVE-1: adopts an executor of an earlier incarnation.
    pub(crate) fn adopt(
        &mut self,
        id: ExecutorId,
        group: &Group,
        view: &PodView,
        source: ViewSource,
    ) {
        let group = self.groups.shared_key(group);
        let mut executor = Executor::new(group, view.labels.template.unwrap_or(0));
        executor.adopted = true;
        self.compare_template(&mut executor);
        let early = self.take_early(id);
        if let Some(early) = &early {
            executor.engine = EngineState::Registered {
                at: early.at,
                idle: early.idle,
            };
            (executor.was_healthy, executor.is_busy) = (true, early.is_busy);
        }
        let class = classify::class(self.config, view);
        executor.was_healthy |= class == Class::Running;
        let first = matches!(source, ViewSource::Listed(ListBounds { first: true, .. }));
        if first && matches!(class, Class::Failed | Class::Succeeded) {
            // A finished pod that is being deleted has already been handled. Any other may have
            // ended while no controller was running, so it is reported. It is not counted as a
            // failure, because the previous controller may have counted it.
            match view.deleting {
                Some(_) => executor.lifecycle = Lifecycle::Ended { reported: true },
                None => (executor.was_healthy, executor.end_counted) = (true, true),
            }
        }
        let runs = view.phase == Phase::Running && view.deleting.is_none();
        if runs && view.worker_pod.is_some() && self.config.expects_unasked_tasks() {
            executor.extra_mut().worker.service.adopted_at = Some(self.now);
        }
        self.add(id, executor);
        self.forget_unadopted(id);
        self.change(id, |reducer, executor| {
            reducer.update_from_view(id, executor, view)
        });
        self.snapshot.accrue_adopted_usage(self.config, id);
        if let Some(early) = early {
            self.apply_early(id, early);
        }
        self.resume_removal(id);
        // SERVICE: the worker may have received `stop`, so no other must be chosen in its place.
        let is_draining = view.worker.recorded == RecordedState::Draining
            || (view.worker_pod.as_ref()).is_some_and(|it| it.draining_since.is_some());
        if is_draining && self.config.fleet_policy().tracks_workers() {
            self.release(id, Why::Shrink2, Cause::Shrunk);
        }
        self.sync_lifecycle(id);
        self.delete_if_claim_is_gone(id, view, source);
    }
}
