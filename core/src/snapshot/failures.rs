//! FAIL-1, FAIL-2, GROW-7: counts an executor's end against its group, its node and the fleet's
//! failure budget.

use super::{
    Reducer, Scope, Snapshot,
    budget::{FailureBudget, RETAINED_FAILURES},
    groups::GroupState,
    record::{EngineState, Executor, Lifecycle},
    startup::StartupFingerprint,
};
use crate::{
    config::{Config, FailurePolicy},
    input::{Checkpoint, Phase},
    output::{Cause, Why},
    types::{ExecutorId, Group, Moment, Span},
};
use serde::{Deserialize, Serialize};

/// Changes whenever the content of [`Snapshot::checkpoint`] changes, ignoring the ages of failures
/// and backoffs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct CheckpointFingerprint {
    budget: (Moment, usize, bool),
    startup: Vec<(Group, StartupFingerprint)>,
    /// The parts of the checkpoint other than failures and backoffs.
    #[serde(default)]
    #[serde(rename = "facts")]
    other: Checkpoint,
}

impl<S: Scope> Reducer<'_, S> {
    /// FAIL-1, FAIL-2: accounts for an executor that ended with `cause`. Each executor is counted
    /// only once.
    pub(super) fn count_end(&mut self, id: ExecutorId, executor: &mut Executor, cause: &Cause) {
        if executor.end_counted {
            return;
        }
        executor.end_counted = true;
        if matches!(cause, Cause::Evicted | Cause::Preempted | Cause::NodeLost) {
            self.count_disruption(executor);
        }
        if self.is_hired(executor) {
            return;
        }
        let group = executor.group.clone();
        if let Cause::CreateRejected { reason } = cause
            && !self.config.has_original_rules()
            && !self.record_rejection(id, &group, reason)
        {
            return;
        }
        let on_failing_node = self.count_node_failure(executor, cause);
        // SERVICE: a failure delays only its own replacement.
        let is_service = executor.is_in_service(self.config);
        if cause.is_failure() {
            self.count_failure(&group, cause, on_failing_node || is_service);
        }
        let (failing, now) = (&self.config.failing, self.now);
        // An outdated executor shows nothing about the current template.
        let is_local = is_service || executor.outdated && !self.config.has_original_rules();
        self.groups.change(&group, |state| {
            let startup = &mut state.startup;
            if cause.is_failure() && !executor.was_healthy && !is_local {
                startup.record_failure(failing, now, id);
            } else if let Some(backoff) = startup
                .backoff
                .as_mut()
                .filter(|backoff| backoff.probe == Some(id))
            {
                // The probe ended without showing whether executors can start, so allow another
                // one.
                backoff.probe = None;
            }
        });
        self.count_early_end(executor, cause);
    }

    /// POOL: returns whether the executor is hired, which means that it runs a client's program.
    fn is_hired(&self, executor: &Executor) -> bool {
        matches!(executor.engine, EngineState::Registered { idle: None, .. })
            && self.config.group(&executor.group).pool
    }

    /// GROW-6: accounts for an executor that failed to start, once its delete has taken effect.
    /// Does nothing if it will be reported with a different cause (END-1).
    pub(super) fn count_failed_start(&mut self, id: ExecutorId, executor: &mut Executor) {
        let Lifecycle::MarkedForDeletion {
            rule: Why::Grow6,
            cause,
            ..
        } = &executor.lifecycle
        else {
            return;
        };
        let termination_reason = executor.termination_reason.as_ref();
        if termination_reason.is_none_or(|termination_reason| termination_reason.cause == *cause) {
            let cause = cause.clone();
            self.count_end(id, executor, &cause);
        }
    }

    /// FAIL-2: counts an executor that ends before a successful start, for an external cause such
    /// as an eviction, toward the replacement rate limit. This is called as soon as the pod is seen
    /// terminating, because its replacement is created then.
    pub(super) fn count_early_end(&mut self, executor: &mut Executor, cause: &Cause) {
        let is_external = matches!(
            cause,
            Cause::Evicted
                | Cause::Preempted
                | Cause::NodeLost
                | Cause::DeletedByOther
                | Cause::Missing
        );
        if !is_external || executor.was_healthy || executor.early_end_counted {
            return;
        }
        executor.early_end_counted = true;
        let group = self.groups.get_or_new(&executor.group);
        group.startup.pending_replacements = group.startup.pending_replacements.saturating_add(1);
    }

    /// FAIL-2: records that an executor has started successfully. If it is the group's probe, the
    /// backoff ends.
    pub(super) fn mark_healthy(&mut self, id: ExecutorId, executor: &mut Executor) {
        executor.was_healthy = true;
        if let Some(state) = self.group_mut_if(&executor.group, |state| state.is_probe(id)) {
            state.templates.on_started(id);
            if state.startup.is_probed_by(id) {
                state.startup.backoff = None;
            }
        }
    }

    /// FAIL-2: clears the group's probe if it is this executor. The backoff itself continues.
    pub(super) fn clear_probe(&mut self, id: ExecutorId, group: &Group) {
        self.end_template_probe(id, group);
        if let Some(state) = self.group_mut_if(group, |state| state.startup.is_probed_by(id))
            && let Some(backoff) = &mut state.startup.backoff
        {
            backoff.probe = None;
        }
    }

    /// Returns a group's state for modification if it matches `predicate`. Checking first avoids
    /// cloning state that is shared with earlier snapshots.
    pub(super) fn group_mut_if(
        &mut self,
        group: &Group,
        predicate: impl FnOnce(&GroupState) -> bool,
    ) -> Option<&mut GroupState> {
        self.groups.get(group).filter(|state| predicate(state))?;
        self.groups.get_mut(group)
    }

    /// GROW-7: counts an executor's end against its node if the executor failed or the kubelet
    /// rejected it. Returns `true` if the node was known to fail, and was used only because no other
    /// node had room.
    fn count_node_failure(&mut self, executor: &Executor, cause: &Cause) -> bool {
        let node = executor.node.as_ref();
        let Some((node, avoid)) = node.zip(self.config.growing.avoid_nodes) else {
            return false;
        };
        let failed = cause.is_failure() && !self.is_application_error(cause);
        let termination_reason = executor.termination_reason.as_ref();
        let refused = termination_reason.is_some_and(|termination_reason| {
            let evidence = &termination_reason.evidence;
            let no_other_cause = evidence.disruption.is_none() && evidence.exit_code.is_none();
            evidence.phase == Some(Phase::Failed) && no_other_cause && !executor.started_reported
        });
        if failed || refused {
            let now = self.now;
            return self.nodes.record_failure(&avoid, now, node);
        }
        false
    }

    /// GROW-7: returns whether the failure would have happened on any node.
    fn is_application_error(&self, cause: &Cause) -> bool {
        match cause {
            Cause::OomKilled => true,
            Cause::AppFailed {
                exit_code: Some(code),
            } => self.config.growing.application_exit_codes.contains(code),
            _ => false,
        }
    }

    /// FAIL-2: delays the replacement of an executor that completed after a `run_time` shorter than
    /// `short_life`.
    pub(super) fn record_run_time(&mut self, executor: &Executor, run_time: Span) {
        let termination_reason = executor.termination_reason.as_ref();
        let completed = termination_reason
            .is_some_and(|termination_reason| termination_reason.cause == Cause::Completed);
        let (failing, now) = (&self.config.failing, self.now);
        let short = failing.short_life.is_some_and(|short| run_time < short);
        if completed && short && !self.is_hired(executor) && !executor.is_in_service(self.config) {
            let group = self.groups.get_or_new(&executor.group);
            group
                .restart_backoff
                .record_exit(failing, now, executor.quick_exits);
            // The tally still includes this executor, because the indices are updated afterward.
            let others = u64::from(group.tally.counting).saturating_sub(1);
            group
                .restart_backoff
                .truncate(group.target().saturating_sub(others));
        }
    }

    fn count_failure(&mut self, group: &Group, cause: &Cause, is_exempt: bool) {
        let (limit, now) = (self.max_failures(), self.now);
        self.groups.change(group, |state| state.failures += 1);
        let is_exempt = is_exempt
            || matches!(cause, Cause::CreateRejected { .. }) && self.has_other_active_group(group);
        let budget = &mut self.budget;
        let (history, max_kept) = match is_exempt {
            true => (&mut budget.exempt, RETAINED_FAILURES as u64),
            false => (
                &mut budget.failures,
                limit.saturating_add(1).max(RETAINED_FAILURES as u64),
            ),
        };
        history.push_back((now.into(), group.clone()));
        let count = history.len() as u64;
        let oldest = (count > max_kept).then(|| history.pop_front()).flatten();
        if !is_exempt && count > limit {
            match self.config.failing.on_max_failures {
                FailurePolicy::Halt => self.budget.halted = true,
                FailurePolicy::BackOff => {
                    let state = self.groups.get_or_new(group);
                    state.startup.back_off(now);
                }
            }
        }
        if let Some((_, oldest)) = oldest {
            self.uncount_failure(&oldest);
        }
    }

    pub(super) fn uncount_failure(&mut self, group: &Group) {
        if let Some(state) = self.groups.get_mut(group) {
            state.failures = state.failures.saturating_sub(1);
        }
    }

    /// Returns whether another group has a nonzero target and is not in backoff. If so, rejected
    /// creates in this group do not indicate a fleet-wide problem.
    fn has_other_active_group(&self, group: &Group) -> bool {
        let mut others = self.groups.iter().filter(|(name, _)| *name != group);
        others.any(|(_, state)| state.target() > 0 && state.startup.backoff.is_none())
    }

    fn max_failures(&self) -> u64 {
        self.config.failing.max_failures.unwrap_or_else(|| {
            let maxima = self.groups.values().map(GroupState::maximum);
            maxima.fold(0, u64::saturating_add).saturating_mul(2).max(3)
        })
    }

    /// FAIL-1: lifts the halt at the engine's request and forgets all failures.
    pub(super) fn resume(&mut self) {
        self.budget = FailureBudget::default();
        self.change_groups(|_, state| state.failures = 0);
    }
}

impl Snapshot {
    /// LIVE-2: returns the state to save in the Lease for the next incarnation.
    pub(crate) fn checkpoint(&self, config: &Config) -> Checkpoint {
        let mut checkpoint = self.budget.checkpoint(self.now);
        for (group, state) in self.groups.iter() {
            let startup = &state.startup;
            startup.save(self.now, &config.failing, group, &mut checkpoint);
        }
        self.save_groups(config, &mut checkpoint);
        checkpoint
    }

    pub(crate) fn checkpoint_fingerprint(&self, config: &Config) -> CheckpointFingerprint {
        let mut other = Checkpoint::default();
        self.save_groups(config, &mut other);
        let groups = self.groups.iter();
        let startup = groups.map(|(group, state)| (group.clone(), state.startup.fingerprint()));
        CheckpointFingerprint {
            budget: self.budget.fingerprint(),
            startup: startup
                .filter(|(_, fingerprint)| *fingerprint != StartupFingerprint::default())
                .collect(),
            other,
        }
    }
}
