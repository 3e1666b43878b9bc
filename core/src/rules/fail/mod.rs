//! FAIL-1 to FAIL-3: the failure budget, the backoff after startup failures, and refused creates.
//!
//! This file counts an executor's end against its group and the fleet's failure budget.

pub(crate) mod backoff;
pub(crate) mod budget;
pub(crate) mod hold;
pub(crate) mod track_record;

use self::{
    backoff::RestartBackoff,
    budget::{FailureBudget, RETAINED_FAILURES},
};
use crate::{
    config::{Config, EngineMode},
    input::LastFailure,
    observed::PodView,
    output::{Cause, Why},
    snapshot::{Executor, GroupState, Lifecycle, Reducer, Scope},
    types::{ExecutorId, Group, Span},
};
use std::sync::Arc;

/// FAIL-1: how long a fleet that has never worked may keep failing.
const FIRST_START_TIMEOUT: Span = Span::seconds(60);

impl Config {
    /// FAIL-1: returns whether a halt ends when its failures have left the window.
    pub(crate) fn halt_can_expire(&self) -> bool {
        self.failing.has_no_budget() && self.expires_halts()
    }

    /// FAIL-1: returns whether a halted fleet continues its backoffs, and recovers as soon as an
    /// executor has worked.
    pub(crate) fn probes_while_halted(&self) -> bool {
        self.failing.has_no_budget() && self.recovers_from_halts()
    }
}

impl FailureBudget {
    /// FAIL-1: returns whether a halt forbids all creates.
    pub fn forbids_creates(&self, config: &Config) -> bool {
        self.halted && !config.probes_while_halted()
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// FAIL-1, FAIL-2: accounts for an executor that ended with `cause`. Each executor is counted
    /// only once.
    pub(crate) fn count_end(&mut self, id: ExecutorId, executor: &mut Executor, cause: &Cause) {
        if executor.end_counted {
            return;
        }
        executor.end_counted = true;
        self.track_end(executor, cause);
        if matches!(cause, Cause::Evicted | Cause::Preempted | Cause::NodeLost) {
            self.count_disruption(executor);
        }
        if self.is_hired(executor) {
            return;
        }
        let group = executor.group.clone();
        if let Cause::CreateRejected { reason } = cause
            && self.config.retries_rejected_creates()
            && !self.record_rejection(id, &group, reason)
        {
            return;
        }
        // A task that fails on one executor after another is to blame, so it counts only once.
        let on_failing_node = !executor.runs_suspect && self.count_node_failure(executor, cause);
        let is_exempt = executor.runs_suspect || !executor.policy(self.config).counts_failures();
        if cause.is_failure() {
            self.count_failure(&group, cause, on_failing_node || is_exempt);
            self.remember_failure(id, executor, cause);
        }
        let (failing, now) = (&self.config.failing, self.now);
        // An outdated executor shows nothing about the current template.
        let is_local = is_exempt || executor.outdated && self.config.ties_backoff_to_template();
        self.groups.change(&group, |state| {
            let startup = &mut state.startup;
            if cause.is_failure() && !executor.was_healthy && !is_local {
                startup.record_failure(failing, now, id);
            } else {
                // A probe that ends like this does not show whether executors can start.
                startup.end_probe(id);
            }
            startup.on_end(failing, now, id, cause.is_failure());
        });
        self.count_early_end(executor, cause);
    }

    /// GROW-6: accounts for an executor that failed to start, once its delete has taken effect.
    /// Does nothing if it will be reported with a different cause (END-1).
    pub(crate) fn count_failed_start(&mut self, id: ExecutorId, executor: &mut Executor) {
        let Lifecycle::MarkedForDeletion {
            rule: Why::Grow6,
            cause,
            ..
        } = &executor.lifecycle
        else {
            return;
        };
        if executor.end_cause().is_none_or(|known| known == cause) {
            let cause = cause.clone();
            self.count_end(id, executor, &cause);
        }
    }

    /// FAIL-2: counts an executor that ends before a successful start, for an external cause such
    /// as an eviction, toward the replacement rate limit. This is called as soon as the pod is seen
    /// terminating, because its replacement is created then.
    pub(crate) fn count_early_end(&mut self, executor: &mut Executor, cause: &Cause) {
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
    pub(crate) fn mark_healthy(&mut self, id: ExecutorId, executor: &mut Executor) {
        executor.was_healthy = true;
        let (config, now) = (self.config, self.now);
        if let Some(state) = self.group_mut_if(&executor.group, |state| state.is_probe(id)) {
            state.templates.on_started(id);
            if state.startup.is_probed_by(id) {
                state.startup.end_backoff(config, now, id);
            }
        }
    }

    /// FAIL-2: clears the group's probe if it is this executor. The backoff itself continues.
    pub(crate) fn clear_probe(&mut self, id: ExecutorId, group: &Group) {
        self.end_template_probe(id, group);
        if let Some(state) = self.group_mut_if(group, |state| state.startup.is_probed_by(id)) {
            state.startup.end_probe(id);
        }
    }

    /// Returns a group's state for modification if it matches `predicate`. Checking first avoids
    /// cloning state that is shared with earlier snapshots.
    pub(crate) fn group_mut_if(
        &mut self,
        group: &Group,
        predicate: impl FnOnce(&GroupState) -> bool,
    ) -> Option<&mut GroupState> {
        self.groups.get(group).filter(|state| predicate(state))?;
        self.groups.get_mut(group)
    }

    /// FAIL-2: delays the replacement of an executor that completed after a `run_time` shorter than
    /// `short_life`.
    pub(crate) fn record_run_time(&mut self, executor: &Executor, run_time: Span) {
        let completed = executor.end_cause() == Some(&Cause::Completed);
        let (failing, now) = (&self.config.failing, self.now);
        let short = failing.short_life.is_some_and(|short| run_time < short);
        let counts_failures = executor.policy(self.config).counts_failures();
        if completed && short && !self.is_hired(executor) && counts_failures {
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

    /// Keeps a failure as the explanation of the group's state, and of a halt.
    fn remember_failure(&mut self, id: ExecutorId, executor: &Executor, cause: &Cause) {
        let reason = executor.termination_reason.as_ref();
        let failure = Arc::new(LastFailure {
            group: executor.group.clone(),
            executor: id,
            cause: cause.clone(),
            message: reason.and_then(|it| it.evidence.message.clone()),
            at: Some(self.now),
        });
        if self.budget.halted {
            self.budget.cause = Some(failure.clone());
        }
        (self.groups).change(&executor.group, |state| {
            state.startup.last_failure = Some(failure);
        });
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
        if !is_exempt {
            let is_over_budget = count > limit;
            let halts = is_over_budget && self.config.failing.halts_over_budget()
                || self.cannot_start(group, cause, is_over_budget);
            self.budget.halted |= halts;
            if is_over_budget && (!halts || self.config.probes_while_halted()) {
                self.groups.get_or_new(group).startup.back_off(now);
            }
        }
        if let Some((_, oldest)) = oldest {
            self.uncount_failure(&oldest);
        }
    }

    /// FAIL-1: returns whether this failure shows that a fleet without a budget cannot start. A
    /// program that keeps exiting shows that sooner than a problem of the cluster.
    fn cannot_start(&self, group: &Group, cause: &Cause, is_over_budget: bool) -> bool {
        let has_exited = match cause {
            Cause::StartFailed { reason } => &**reason == "exited",
            _ => matches!(cause, Cause::AppFailed { .. }),
        };
        let is_backing_off = |state: &GroupState| state.startup.backoff.is_some();
        let first = self.budget.failures.front();
        self.track_record.awaits_work(self.config)
            && first.is_some_and(|(at, _)| at.age(self.now) >= FIRST_START_TIMEOUT)
            && (is_over_budget || has_exited && self.groups.matches(group, is_backing_off))
            && !self.has_other_active_group(group)
            && !self.has_proven_template()
    }

    pub(crate) fn uncount_failure(&mut self, group: &Group) {
        if let Some(state) = self.groups.get_mut(group) {
            state.failures = state.failures.saturating_sub(1);
        }
    }

    /// Returns whether another group has a nonzero target and is not in backoff. If so, the
    /// failures of this group do not indicate a fleet-wide problem.
    fn has_other_active_group(&self, group: &Group) -> bool {
        let mut others = self.groups.iter().filter(|(name, _)| *name != group);
        others.any(|(_, state)| state.target() > 0 && state.startup.backoff.is_none())
    }

    fn max_failures(&self) -> u64 {
        let default = || self.groups.total_maximum().saturating_mul(2).max(3);
        self.config.failing.max_failures.unwrap_or_else(default)
    }

    /// FAIL-1: lifts the halt of a fleet without a budget, once its failures have left the window.
    pub(crate) fn lift_expired_halt(&mut self) {
        if self.config.halt_can_expire() && self.budget.failures.is_empty() {
            self.lift_halt();
        }
    }

    fn lift_halt(&mut self) {
        (self.budget.halted, self.budget.halt_reported) = (false, false);
    }

    /// FAIL-1: lifts the halt and forgets the failures that count against the budget.
    pub(crate) fn resume(&mut self) {
        self.budget = FailureBudget::default();
        self.change_groups(|_, state| state.failures = 0);
    }

    /// FAIL-2: decides whether the executor has started successfully. Unless the cluster reports a
    /// run time, this uses the previous state, because the observation may show a failure.
    pub(crate) fn update_health(
        &mut self,
        id: ExecutorId,
        executor: &mut Executor,
        view: &PodView,
    ) {
        let is_timed = self.config.engine == EngineMode::None && !executor.is_finished();
        match view.run_time.filter(|_| is_timed) {
            Some(time) if time < self.config.failing.healthy_after => executor.was_healthy = false,
            None if executor
                .started_successfully(self.config, self.now)
                .is_err() => {}
            _ => self.mark_healthy(id, executor),
        }
    }
}

impl GroupState {
    /// FAIL-1: returns the largest target to expect, which sizes the default failure budget. A
    /// removed group keeps its last maximum while its failures still count.
    pub fn maximum(&self) -> u64 {
        match &self.spec {
            Some(spec) => spec.maximum.unwrap_or(self.largest_target),
            None if self.failures > 0 => self.largest_target,
            None => 0,
        }
    }

    /// FAIL-2, FAIL-3: forgets the failures that the previous template may have caused.
    pub fn forget_template_failures(&mut self) {
        self.startup.clear();
        self.restart_backoff = RestartBackoff::default();
        self.rejections.forget_attempts();
    }
}

impl Reducer<'_> {
    /// FAIL-1: resumes the fleet at the engine's request. The user has probably corrected the
    /// cause, so every group tries again now.
    pub(crate) fn resume_and_retry(&mut self) {
        self.resume();
        if self.config.retries_on_resume() {
            self.change_groups(|_, state| state.forget_template_failures());
            self.end_holds();
        }
    }

    /// FAIL-2: clears backoff probes of an earlier incarnation whose executors no longer exist.
    pub(crate) fn clear_missing_probes(&mut self) {
        let executors = &self.executors;
        let probes = self.groups.iter().filter_map(|(group, state)| {
            let probe = state.startup.backoff?.probe?;
            (!executors.contains_key(&probe)).then(|| (probe, group.clone()))
        });
        for (probe, group) in probes.collect::<Vec<_>>() {
            self.clear_probe(probe, &group);
        }
    }
}
