//! GROW-1 to GROW-8: creates missing executors within the limits, and times out their startup.
//!
//! This file follows one create from its request to its outcome (GROW-3).

pub(crate) mod fair_quota;
pub(crate) mod gate_window;
pub(crate) mod limiter;
pub(crate) mod nodes;
mod plan;
pub(crate) mod start_deadline;

use self::limiter::retry_delay;
use crate::{
    config::{Config, GroupConfig, Replace},
    input::{Failure, Grant},
    observed::{Outcome, PodView, Refusal},
    output::{Action, Cause, Why},
    plan::{Class, Decision, Finding},
    rules::{
        fail::hold::NAME_TAKEN,
        see::{
            classify::{self, Ownership},
            orphans::{OrphanKind, OrphanPod},
            responses::Precondition,
        },
    },
    snapshot::{
        CreateResponse, Executor, Lifecycle, Pod, Reducer, Sent, TerminationReason, Write,
        WriteKind,
    },
    types::{ActionId, ExecutorId, Name, Revision, Time, Uid},
};

impl Reducer<'_> {
    /// Records a create that is sent as `action`. Without one, it is deferred like a retry that is due.
    pub(crate) fn on_create_issued(&mut self, action: Option<ActionId>, decision: &Decision) {
        let Action::Create {
            executor: id,
            group,
            template,
            claims,
        } = &decision.action
        else {
            return;
        };
        let (id, template, now, config) = (*id, *template, self.now, self.config);
        let known = self.executors.get(&id).map(|executor| &executor.write);
        let is_new = known.is_none();
        let unclear = matches!(known, Some(Write::Retry { unclear: true, .. }));
        let was_deferred = matches!(
            known,
            Some(Write::Retry {
                tries: 0,
                unclear: false,
                ..
            })
        ) && config.sizes_deferred_creates();
        let kind = WriteKind::Create;
        if let Some(action) = action {
            self.track_action(action, id, kind, Precondition::Name, false);
        }
        let start = |write: &mut Write| match action {
            Some(action) => write.send(action, kind, now),
            None => {
                *write = Write::Retry {
                    kind,
                    at: now,
                    tries: 0,
                    unclear: false,
                };
            }
        };
        if is_new {
            self.next_sequence = self.next_sequence.max(id.sequence.saturating_add(1));
            let mut executor = Executor::new(self.groups.shared_key(group), template);
            self.compare_template(&mut executor);
            executor.is_restored = executor.outdated;
            if let Some(state) = self.groups.get_mut(group) {
                executor.quick_exits = state.restart_backoff.take(now);
                let group_config = config.group(group);
                executor.set_grant(group_config, now, state.grant(group_config, template));
            }
            if !claims.is_empty() {
                executor.extra_mut().claims.clone_from(claims);
            }
            start(&mut executor.write);
            self.add(id, executor);
        } else {
            self.change(id, |reducer, executor| {
                let group_config = config.group(group);
                let current =
                    (reducer.groups.get(group)).map(|it| it.grant(group_config, template));
                // MORE: a retry never gets more than an earlier attempt, which may have succeeded.
                let retried = |current: Grant| {
                    let memory = current.memory.min(Some(executor.revocable_memory(config)?));
                    Some(Grant {
                        memory,
                        ..executor.grant()
                    })
                };
                if let Some(grant) = if was_deferred {
                    current
                } else {
                    current.and_then(retried)
                } {
                    executor.set_grant(group_config, now, grant);
                }
                start(&mut executor.write);
            });
        }
        let has_rivals = self.groups.len() > 1;
        let Some(state) = self.groups.get_mut(group) else {
            return;
        };
        if action.is_some() {
            state.count_batch_create(config, now);
            state.quota_turn.on_create_sent(now, has_rivals);
        }
        // A retry of an unclear create is not a probe, because its pod may already exist.
        if !unclear {
            state
                .startup
                .on_create_issued(&config.failing, now, id, is_new);
        }
        if is_new {
            state.reserved_slots = state.reserved_slots.saturating_sub(1);
            state.record_template_probe(config.group(group), id, template);
        }
        if decision.why == Why::Roll {
            self.assign_replacement(group, id);
        }
    }

    pub(crate) fn apply_create_response(&mut self, id: ExecutorId, sent: Sent, outcome: &Outcome) {
        match outcome {
            Outcome::Done { revision, uid } => {
                let claims = self.executors.get(&id).map(Executor::claims);
                let claims = claims.unwrap_or_default().to_vec();
                let needs_drain =
                    (self.group_of(id)).is_some_and(|it| self.config.drains_ghosts(it));
                let ours = self.on_created(id, *revision, uid.as_ref());
                if let (false, Some(uid), Some(revision)) = (ours, uid, *revision) {
                    // SEE-3: the create made a second pod under a name that the executor's own pod
                    // had before.
                    let mut ghost = OrphanPod::new(OrphanKind::Ghost, uid, revision, claims);
                    ghost.needs_drain = needs_drain;
                    self.upsert_orphan(id, ghost);
                }
            }
            Outcome::Exists(Some(view)) => self.on_already_exists(id, view),
            Outcome::Exists(None) => self.on_create_failed(id, Cause::Vanished, None),
            Outcome::Refused(refusal) => self.on_create_refused(id, sent, refusal),
            // The API server never responds to a create with either of these.
            Outcome::Absent | Outcome::Conflict => {
                self.on_create_refused(id, sent, &Refusal::QuotaRace);
            }
            Outcome::Unclear(error) => {
                let (now, newest) = (self.now, self.newest_action);
                let at = now.after(retry_delay(self.config, sent.tries));
                let held_until = match error.failure {
                    Failure::Server(_) | Failure::Throttled => Some(at),
                    // A single lost response does not justify holding the group.
                    Failure::TimedOut | Failure::Unreachable if sent.tries > 0 => Some(now),
                    _ => None,
                };
                let at = held_until.map_or(at, |until| {
                    self.hold_group(id, at, |state| {
                        state.hold_after_server_error(now, until, sent.action, newest);
                    })
                });
                let sent = Sent {
                    unclear: true,
                    ..sent
                };
                self.schedule_create_retry(id, at, sent);
            }
        }
    }

    /// Records a successful create. Returns `false` if it produced a different pod than the one
    /// already observed for this executor (SEE-3).
    fn on_created(
        &mut self,
        id: ExecutorId,
        revision: Option<Revision>,
        uid: Option<&Uid>,
    ) -> bool {
        let now = self.now;
        let seen = self.executors.get(&id).and_then(Executor::seen);
        let is_different_pod = seen.is_some_and(|seen| {
            uid.is_some_and(|uid| *uid != seen.uid) && revision > Some(seen.revision)
        });
        if is_different_pod {
            // SEE-3: the name was free again, so the executor's pod is gone and the new pod is a
            // ghost.
            self.end_gone(id, None);
            return false;
        }
        self.change(id, |reducer, executor| {
            executor.write = Write::None;
            if executor.seen().is_none() {
                let response = Some(CreateResponse {
                    at: now,
                    uid: uid.cloned(),
                    revision,
                });
                executor.pod = Pod::Unseen { response };
            }
            let config = reducer.config;
            if let Some(state) = reducer.groups.get_mut(&executor.group) {
                state.on_created(config, now);
                state.quota_turn.on_created();
                let index = state.template_index(config.group(&executor.group), executor.template);
                if let Some(index) = index {
                    state.templates.forget_refusals(index);
                }
            }
        });
        true
    }

    /// GROW-3: handles `AlreadyExists`. The existing pod is either from an earlier attempt of this
    /// create, or a foreign pod.
    fn on_already_exists(&mut self, id: ExecutorId, view: &PodView) {
        let executor = self.executors.get(&id);
        let ours = match classify::ownership(&self.fleet, view) {
            Ownership::Ours { id: pod_id, group } => {
                pod_id == id && executor.is_none_or(|executor| executor.group == *group)
            }
            Ownership::Malformed => false,
        };
        if !ours {
            self.findings.raise(Finding::NameTaken(view.name.clone()));
            return self.on_create_failed(id, rejected(NAME_TAKEN), None);
        }
        if !self.on_created(id, Some(view.revision), Some(&view.uid)) {
            return self.add_orphan(id, view, OrphanKind::Ghost);
        }
        // SEE-2: the watch may have delivered this or another revision of the pod in the meantime.
        // Apply only a newer one.
        let seen = self.executors.get(&id).and_then(Executor::seen);
        if seen.is_none_or(|seen| seen.uid == view.uid && seen.revision < view.revision) {
            self.apply_view(id, view);
        }
    }

    /// Schedules a retry of the create at `at`, unless the pod is known to exist or the executor is
    /// no longer wanted.
    pub(crate) fn schedule_create_retry(&mut self, id: ExecutorId, at: Time, sent: Sent) {
        let unwanted = self.change(id, |_, executor| {
            let pod_exists = !executor.is_requested();
            executor.write = match pod_exists {
                true => Write::None,
                false => sent.retry_at(at),
            };
            !pod_exists && !sent.unclear && !matches!(executor.lifecycle, Lifecycle::Wanted)
        });
        if unwanted == Some(true) {
            self.drop_executor(id);
        }
    }

    /// Handles a permanent rejection of a create. If an earlier attempt was unclear, the pod may
    /// exist anyway. The termination reason then stays provisional until the next list, and is
    /// dropped if the pod appears (GROW-3).
    pub(crate) fn on_create_rejected(
        &mut self,
        id: ExecutorId,
        sent: Sent,
        cause: Cause,
        message: &Name,
    ) {
        if !sent.unclear {
            return self.on_create_failed(id, cause, Some(message));
        }
        self.schedule_create_retry(id, self.now, sent);
        self.change(id, |_, executor| {
            if matches!(executor.write, Write::Retry { .. }) {
                executor.termination_reason =
                    Some(TerminationReason::unobserved(cause, Some(message)));
            }
        });
    }

    /// Ends an executor whose create has failed for good, unless an observation or a registration
    /// shows that its pod exists.
    fn on_create_failed(&mut self, id: ExecutorId, cause: Cause, message: Option<&Name>) {
        let was_wanted = self.change(id, |_, executor| {
            executor.write = Write::None;
            if executor.is_requested() {
                executor.termination_reason = Some(TerminationReason::unobserved(cause, message));
            }
            let never_created = executor.termination_reason.is_some() && executor.seen().is_none();
            never_created.then_some(matches!(executor.lifecycle, Lifecycle::Wanted))
        });
        match was_wanted.flatten() {
            Some(true) => self.end_gone(id, None),
            Some(false) => self.drop_executor(id),
            None => {}
        }
    }
}

impl Executor {
    /// GROW-6: returns whether the executor is being deleted to try another placement, but the
    /// server may still answer that its pod has found a node. A replacement would then be excess.
    /// After a failed attempt, the replacement no longer waits.
    fn may_still_start(&self) -> bool {
        self.lifecycle.reserves_slot()
            && self.lifecycle.has_conditional_delete()
            && matches!(self.write, Write::Sent(Sent { tries: 0, .. }))
    }

    /// GROW-1: returns whether a leaving executor is *waiting*, so that it is not replaced yet.
    pub fn blocks_replacement(&self, config: &Config, group: &GroupConfig) -> bool {
        group.replace == Replace::AfterTermination
            || (self.may_still_start() && config.awaits_placement_delete())
            || (self.disruption.is_some() && !group.before_loss)
    }
}

pub(crate) fn rejected(reason: &str) -> Cause {
    Cause::CreateRejected {
        reason: reason.into(),
    }
}

pub(crate) fn is_released_pending(
    config: &Config,
    executor: &Executor,
    class: Option<Class>,
) -> bool {
    executor.lifecycle.is_deleted()
        && executor.lifecycle.rule() == Some(Why::Shrink4)
        && class.is_some_and(Class::is_before_start)
        && !executor.delete_issued
        && (config.growing.max_pending_counts_queued || !executor.is_queued())
}
