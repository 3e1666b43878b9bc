//! FAIL-3, GROW-3: holds a group after a refused create, decides which rejections are failures, and
//! ends a quota hold early once one of the fleet's pods has freed some of that quota.

use crate::{
    config::Config,
    observed::{Denial, Refusal},
    output::Cause,
    plan::Reason,
    rules::grow::{limiter::INITIAL_RETRY_DELAY, rejected},
    snapshot::{GroupSet, GroupState, Reducer, Scope, Sent, Snapshot, Write, keys_where},
    types::{ActionId, ExecutorId, Group, Span, Time},
};
use serde::{Deserialize, Serialize};

/// Time for Kubernetes to lower a quota's usage after a pod is gone, which it does asynchronously.
pub(crate) const QUOTA_UPDATE_DELAY: Span = Span::seconds(1);

/// The reason of a create that was rejected because a foreign pod has its name.
pub(crate) const NAME_TAKEN: &str = "name_taken";

/// How long a group is held after a rejection.
const REJECTION_PAUSE: Span = Span::seconds(1);
/// Number of taken names that a group skips between two pauses.
const NAMES_PER_PAUSE: u32 = 100;

/// FAIL-3: a temporary stop of one group's creates.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hold {
    pub until: Time,
    pub tries: u8,
    /// The newest action when the hold began. Responses to this or earlier creates do not extend
    /// the hold.
    #[serde(rename = "paid")]
    pub last_covered_action: ActionId,
    #[serde(rename = "why")]
    pub reason: HoldReason,
    /// Whether a create has succeeded since the hold began, or a pod has freed quota. If so,
    /// the next hold starts at the shortest delay again.
    #[serde(rename = "anew")]
    pub succeeded_since: bool,
}

impl Hold {
    /// Returns a first hold, which covers the actions up to `newest`.
    pub fn new(until: Time, newest: ActionId, reason: HoldReason) -> Self {
        Self {
            until,
            tries: 0,
            last_covered_action: newest,
            reason,
            succeeded_since: false,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum HoldReason {
    Quota,
    NamespaceGone,
    Denied(Denial),
    ClaimRejected,
    /// Either of the previous two. Occurs only in the flight records of earlier versions.
    NotPermitted,
    /// The server rejects the group's pods.
    CreateRejected,
    /// The server fails the group's creates or does not respond to them (GROW-4).
    Failing,
    /// The server is throttling or failing all requests.
    Throttled,
    Unreachable,
}

impl HoldReason {
    pub fn reason(self) -> Reason {
        match self {
            Self::Quota => Reason::Quota,
            Self::NamespaceGone => Reason::NamespaceGone,
            Self::Denied(denial) => denial.reason(),
            Self::ClaimRejected => Reason::ClaimRejected,
            Self::NotPermitted => Reason::NotPermitted,
            Self::CreateRejected => Reason::CreateRejected,
            Self::Failing => Reason::ServerErrors,
            Self::Throttled => Reason::Throttled,
            Self::Unreachable => Reason::Unreachable,
        }
    }
}

impl GroupState {
    /// FAIL-3: returns the group's hold, if it is active at `now`.
    pub fn active_hold(&self, now: Time) -> Option<&Hold> {
        self.hold.as_ref().filter(|hold| hold.until > now)
    }

    /// FAIL-3: returns the hold's reason if the group is limited to one create at a time. This
    /// applies after a hold for server errors, denials or rejections until a create succeeds, so
    /// that hanging or failing creates do not take capacity from other groups.
    pub fn single_create_reason(&self) -> Option<HoldReason> {
        let hold = self.hold.as_ref().filter(|hold| !hold.succeeded_since)?;
        let may_hang = matches!(
            hold.reason,
            HoldReason::Failing
                | HoldReason::Denied(_)
                | HoldReason::ClaimRejected
                | HoldReason::NotPermitted
                | HoldReason::CreateRejected
        );
        may_hang.then_some(hold.reason)
    }

    /// FAIL-3: returns the group's own limit on creates in flight, if it has one, and the reason to
    /// report for the creates that it delays.
    pub fn create_limit(&self) -> Option<(u32, Reason)> {
        if let Some(reason) = self.single_create_reason() {
            return Some((1, reason.reason()));
        }
        let limit = self.slow_start?;
        let reason = self.hold.map_or(Reason::Ramp, |hold| hold.reason.reason());
        Some((limit, reason))
    }

    /// FAIL-3: records a successful create.
    pub fn on_created(&mut self, config: &Config, now: Time) {
        self.rejections = Rejections::default();
        self.reset_hold_backoff(now);
        if self.hold.is_none() {
            let limit = self.slow_start.map(|limit| limit + 1);
            self.slow_start = limit.filter(|limit| *limit < config.growing.max_in_flight);
        }
    }

    /// FAIL-3: resets the hold's backoff after a successful create. An active hold is not
    /// shortened, because a request sent before the hold says nothing about the current quota.
    fn reset_hold_backoff(&mut self, now: Time) {
        match &mut self.hold {
            Some(hold) if hold.until > now => hold.succeeded_since = true,
            _ => self.hold = None,
        }
    }

    /// FAIL-3: starts a hold after a refused create. The delay doubles with each consecutive hold.
    pub fn extend_hold(
        &mut self,
        config: &Config,
        now: Time,
        action: ActionId,
        newest: ActionId,
        reason: HoldReason,
    ) {
        if matches!(reason, HoldReason::Quota | HoldReason::NamespaceGone)
            && config.starts_slowly_after_hold()
        {
            self.slow_start = Some(1);
        }
        if reason == HoldReason::Quota {
            self.quota_turn.refused_at = Some(now);
        }
        let tries = match &self.hold {
            Some(hold) if hold.reason == HoldReason::Failing => 0,
            Some(hold) if hold.reason == HoldReason::CreateRejected => 0,
            Some(hold) if action <= hold.last_covered_action && hold.until > now => return,
            Some(hold) if hold.succeeded_since => 0,
            Some(hold) => hold.tries.saturating_add(1),
            None => 0,
        };
        let failing = &config.failing;
        let until = now.after(failing.quota_retry.doubled(tries, failing.quota_retry_max));
        let first = Hold::new(until, newest, reason);
        self.hold = Some(Hold { tries, ..first });
    }

    /// GROW-4: holds the group until `until` after a server error or timeout on one of its creates.
    /// Afterward the group sends one create at a time. Requests that were in flight when the hold
    /// began do not extend it.
    pub fn hold_after_server_error(
        &mut self,
        now: Time,
        until: Time,
        action: ActionId,
        newest: ActionId,
    ) {
        let is_covered = |hold: &Hold| {
            hold.until > now && (action <= hold.last_covered_action || hold.until >= until)
        };
        if !self.hold.as_ref().is_some_and(is_covered) {
            self.hold = Some(Hold::new(until, newest, HoldReason::Failing));
        }
    }

    /// Counts a taken name. The next name is tried immediately, but the pauses keep a server that
    /// reports every name as taken from causing a tight loop.
    fn skip_taken_name(&mut self, now: Time, newest: ActionId) {
        self.rejections.taken_names = (self.rejections.taken_names + 1) % NAMES_PER_PAUSE;
        if self.rejections.taken_names == 0 {
            self.hold_for_rejection(now, newest);
        }
    }

    /// Starts the pause after a rejected attempt. Returns `false` if that pause has already begun.
    fn pause_after_rejection(&mut self, now: Time, newest: ActionId) -> bool {
        if self.rejections.paused_until > Some(now) {
            return false;
        }
        self.rejections.attempts += 1;
        self.rejections.paused_until = Some(now.after(REJECTION_PAUSE));
        self.hold_for_rejection(now, newest);
        true
    }

    /// Holds the group for the pause after a rejection.
    pub fn hold_for_rejection(&mut self, now: Time, newest: ActionId) {
        let until = now.after(REJECTION_PAUSE);
        if self.hold.is_none_or(|hold| hold.until < until) {
            self.hold = Some(Hold::new(until, newest, HoldReason::CreateRejected));
        }
    }
}

impl Snapshot {
    /// Returns the group's oldest executor whose create was refused, and is retried later than `time`.
    pub(crate) fn oldest_refused(&self, group: &Group, time: Time) -> Option<ExecutorId> {
        let retrying = self.groups.get(group)?.tally.create_retrying as usize;
        // Refused creates are among the newest executors, so this search ends early.
        let newest_first = self.members(group).rev();
        let waiting = newest_first
            .filter(|(_, it)| it.create_retry_at().is_some())
            .take(retrying)
            .filter(|(_, it)| matches!(it.write.failed_create(), Some((at, false)) if at > time));
        waiting.map(|(id, _)| *id).min()
    }
}

impl Reducer<'_> {
    /// Handles an executor whose pod has finished or is gone. A quota covers the whole namespace, so
    /// the quota holds of all groups end.
    pub(crate) fn reuse_freed_quota(&mut self, id: ExecutorId) {
        let Some(executor) = self.executors.get(&id) else {
            return;
        };
        let cause = executor.end_cause();
        let frees_quota = if self.config.reuses_all_freed_quota() {
            !matches!(cause, Some(Cause::CreateRejected { .. }))
        } else {
            let roll = &self.config.group(&executor.group).roll;
            cause == Some(&Cause::Rolled) && (roll.wait_for_ready || roll.max_unavailable > 0)
        };
        if !frees_quota {
            return;
        }
        let own = executor.group.clone();
        self.end_quota_hold(&own);
        if self.groups.len() > 1 {
            let config = self.config;
            self.refresh_lookup(config);
            let slowed = self.groups_in(GroupSet::Slowed);
            for group in keys_where(slowed, |name, _| *name != own) {
                self.end_quota_hold(&group);
            }
        }
    }

    /// Ends the group's quota hold once the quota's usage is up to date, and retries one refused
    /// create then. The others keep their retry times, because one pod frees the quota for only one
    /// more.
    pub(crate) fn end_quota_hold(&mut self, group: &Group) {
        let retry_at = self.now.after(QUOTA_UPDATE_DELAY);
        let Some(state) = self.groups.get_mut(group) else {
            return;
        };
        match &mut state.hold {
            Some(hold) if hold.reason != HoldReason::Quota => return,
            Some(hold) => (hold.until, hold.succeeded_since) = (hold.until.min(retry_at), true),
            // Another create has succeeded since, but refused ones may still be waiting.
            None => {}
        }
        state.quota_updated_at = Some(retry_at);
        self.retry_oldest_refused(group, retry_at);
    }

    /// Ends the active holds of all groups, and makes their refused creates due. Each group still
    /// starts with a single create.
    pub(super) fn end_holds(&mut self) {
        let now = self.now;
        for group in keys_where(self.groups.iter(), |_, it| it.active_hold(now).is_some()) {
            self.groups.change(&group, |state| {
                (state.hold.iter_mut()).for_each(|hold| hold.until = now);
            });
            for id in self.member_ids(&group) {
                self.change(id, |_, executor| {
                    let is_refused = matches!(executor.write.failed_create(), Some((_, false)));
                    if is_refused && let Write::Retry { at, .. } = &mut executor.write {
                        *at = now.min(*at);
                    }
                });
            }
        }
    }

    /// Moves the retry of one of the group's refused creates forward to `retry_at`.
    pub(crate) fn retry_oldest_refused(&mut self, group: &Group, retry_at: Time) {
        if let Some(oldest) = self.oldest_refused(group, retry_at) {
            self.change(oldest, |_, executor| {
                if let Write::Retry { at, .. } = &mut executor.write {
                    *at = retry_at;
                }
            });
        }
    }

    /// Returns whether a create that was sent at `sent_at` may have been checked against a quota
    /// usage that still included a pod that is gone now.
    fn may_have_raced_quota(&self, id: ExecutorId, sent_at: Time) -> bool {
        let state = self.group_of(id).and_then(|group| self.groups.get(group));
        state.is_some_and(|state| state.quota_updated_at > Some(sent_at))
    }

    /// Retries such a create as soon as the usage is up to date. The group is held until then, so
    /// that pods which keep ending do not turn off the pacing.
    fn retry_after_quota_update(&mut self, id: ExecutorId, sent: Sent) {
        let (now, newest) = (self.now, self.newest_action);
        let mut at = now.after(QUOTA_UPDATE_DELAY);
        if self.config.starts_slowly_after_hold() {
            let hold = Hold {
                succeeded_since: true,
                ..Hold::new(at, newest, HoldReason::Quota)
            };
            at = self.hold_group(id, at, |state: &mut GroupState| {
                (state.slow_start, state.quota_turn.refused_at) = (Some(1), Some(now));
                if state.active_hold(now).is_none() {
                    state.hold = Some(hold);
                }
            });
        }
        self.schedule_create_retry(id, at, sent);
    }

    pub(crate) fn on_create_refused(&mut self, id: ExecutorId, sent: Sent, refusal: &Refusal) {
        let (config, now, newest) = (self.config, self.now, self.newest_action);
        if let Refusal::Forbidden(message) | Refusal::Invalid(message) = refusal
            && self.refuse_rejected_memory(id, message)
        {
            let at = self.hold_group(id, now, |state| state.hold_for_rejection(now, newest));
            return self.schedule_create_retry(id, at, sent);
        }
        let reason = match refusal {
            Refusal::Forbidden(message) => {
                return self.on_create_rejected(id, sent, rejected("forbidden"), message);
            }
            Refusal::Invalid(message) => {
                return self.on_create_rejected(id, sent, rejected("invalid"), message);
            }
            Refusal::QuotaRace | Refusal::TooLate => {
                return self.schedule_create_retry(id, now.after(INITIAL_RETRY_DELAY), sent);
            }
            Refusal::Throttled { .. } | Refusal::NotSent(_) | Refusal::Unauthorized => {
                let held_until = self.limiter.active_hold(now).map_or(now, |hold| hold.until);
                return self.schedule_create_retry(id, held_until, sent);
            }
            Refusal::Quota(_) if self.may_have_raced_quota(id, sent.at) => {
                return self.retry_after_quota_update(id, sent);
            }
            Refusal::Quota(message) => {
                self.refuse_memory_over_quota(id, message);
                self.take_quota_back(id, message);
                HoldReason::Quota
            }
            Refusal::NotPermitted(Denial::NoCapacity, _) if self.can_choose_template(id) => {
                return self.on_no_capacity(id, sent);
            }
            Refusal::NotPermitted(denial, _) => HoldReason::Denied(*denial),
            Refusal::NamespaceGone => HoldReason::NamespaceGone,
        };
        let at = self.hold_group(id, now, |state| {
            state.extend_hold(config, now, sent.action, newest, reason);
        });
        self.schedule_create_retry(id, at, sent);
    }

    /// FAIL-3, GROW-4: applies `hold` to the executor's group. Returns when to retry the create: at
    /// the end of the hold, but not before `earliest`.
    pub(crate) fn hold_group(
        &mut self,
        id: ExecutorId,
        earliest: Time,
        hold: impl FnOnce(&mut GroupState),
    ) -> Time {
        let now = self.now;
        let group = self.group_of(id).cloned();
        let state = group.and_then(|group| self.groups.get_mut(&group));
        let held_until = state.and_then(|state| {
            hold(state);
            Some(state.active_hold(now)?.until)
        });
        held_until.map_or(earliest, |until| until.max(earliest))
    }
}

/// A group's rejected creates since its last successful one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rejections {
    /// Number of rejected attempts. Creates that are rejected during one pause were sent together,
    /// and are one attempt.
    attempts: u64,
    /// When the pause after the last attempt ends.
    paused_until: Option<Time>,
    /// Number of taken names since the last pause for them.
    taken_names: u32,
}

impl Rejections {
    /// Starts the count again, without ending a pause.
    pub fn forget_attempts(&mut self) {
        self.attempts = 0;
    }
}

impl<S: Scope> Reducer<'_, S> {
    /// Handles a create that was rejected for `reason`. Returns whether it counts as a failure.
    pub(super) fn record_rejection(&mut self, id: ExecutorId, group: &Group, reason: &str) -> bool {
        let (failing, now, newest) = (&self.config.failing, self.now, self.newest_action);
        let state = self.groups.get_or_new(group);
        let is_failure = if reason == NAME_TAKEN {
            state.skip_taken_name(now, newest);
            false
        } else {
            let is_new_attempt = state.pause_after_rejection(now, newest);
            let retries = failing.rejection_retries;
            is_new_attempt && retries.is_some_and(|retries| state.rejections.attempts > retries)
        };
        if !is_failure {
            state.startup.cancel_probe(failing, now, id);
        }
        is_failure
    }
}
