//! SEE-5, FAIL-3: folds in what is known of an effect.

use super::{
    InFlightAction, Precondition, Reducer, classify,
    classify::Ownership,
    groups::{GroupState, HoldReason},
    limiter::{INITIAL_RETRY_DELAY, RequestSource, Response, Verb, retry_delay},
    observe::close_write,
    orphans::{OrphanKind, OrphanPod},
    record::{CreateResponse, Executor, Lifecycle, Pod, Sent, TerminationReason, Write, WriteKind},
};
use crate::{
    input::{Failure, Outcome, PodView, Refusal},
    output::{Cause, Evidence},
    plan::{Class, Finding},
    types::{ActionId, ExecutorId, Name, Revision, Time, Uid},
};

impl Reducer<'_> {
    pub(super) fn apply_response(&mut self, action: ActionId, outcome: &Outcome) {
        if self.apply_claim_response(action, outcome) {
            return;
        }
        let Some(in_flight) = self.actions.remove(&action) else {
            return self.findings.raise(Finding::StrayAnswer);
        };
        self.record_response(action, in_flight, outcome);
        let (id, kind) = (in_flight.executor, in_flight.kind);
        let write = match in_flight.orphan {
            true => self.orphans.get(&id).map(|orphan| &orphan.write),
            false => self.executors.get(&id).map(|executor| &executor.write),
        };
        let failed = matches!(outcome, Outcome::Refused(_) | Outcome::Unclear(_));
        let sent = match write {
            Some(Write::Sent(sent)) if { sent.action } == action => *sent,
            // It went out of view and came back meanwhile: what failed just now is not repeated at once.
            Some(Write::None) if in_flight.orphan && failed => Sent {
                action,
                kind,
                at: in_flight.at,
                tries: 0,
                unclear: false,
            },
            // Anything else has been settled meanwhile.
            _ => return,
        };
        match kind {
            _ if in_flight.orphan => self.apply_orphan_response(id, sent, outcome),
            WriteKind::Create => self.apply_create_response(id, sent, outcome),
            WriteKind::Delete | WriteKind::MarkFinished | WriteKind::Resize => {
                self.apply_write_response(in_flight, sent, outcome);
            }
        }
    }

    /// An effect on a pod was answered: the governor is told (GROW-4), and a verb that is forbidden is a finding until it works.
    pub(super) fn record_response(
        &mut self,
        action: ActionId,
        in_flight: InFlightAction,
        outcome: &Outcome,
    ) {
        let (verb, name) = match in_flight.kind {
            WriteKind::Create => (Verb::Create, "create"),
            WriteKind::Delete => (Verb::Delete, "delete"),
            WriteKind::MarkFinished | WriteKind::Resize => (Verb::Patch, "patch"),
        };
        let executor = self.executors.get(&in_flight.executor);
        let group = executor.map_or_else(|| "".into(), |executor| executor.group.clone());
        let state = self.groups.get(&group);
        let response = Response {
            action,
            group_already_failing: state
                .is_some_and(|state| state.single_create_reason().is_some()),
            source: RequestSource { verb, group },
            outcome,
        };
        self.notify_limiter(&response);
        match outcome {
            Outcome::Refused(refusal) if refusal.is_permission_error() => {
                self.set_refused_finding(name, true)
            }
            Outcome::Done { .. } => self.set_refused_finding(name, false),
            _ => {}
        }
    }

    pub(super) fn notify_limiter(&mut self, response: &Response<'_>) {
        let (config, now, newest) = (self.config, self.now, self.newest_action);
        self.limiter.on_response(config, now, response, newest);
    }

    pub(super) fn set_refused_finding(&mut self, verb: &str, refused: bool) {
        let finding = Finding::Refused {
            verb: verb.into(),
            why: Failure::Forbidden,
        };
        self.findings.set(finding, refused);
    }

    fn apply_create_response(&mut self, id: ExecutorId, sent: Sent, outcome: &Outcome) {
        match outcome {
            Outcome::Done { revision, uid } => {
                let claims = self.executors.get(&id).map(Executor::claims);
                let claims = claims.unwrap_or_default().to_vec();
                let ours = self.on_created(id, *revision, uid.as_ref());
                if let (false, Some(uid), Some(revision)) = (ours, uid, *revision) {
                    // SEE-3: it was made under a name that another one of ours had until then.
                    let ghost = OrphanPod {
                        uid: uid.clone(),
                        revision,
                        kind: OrphanKind::Ghost,
                        deleting: false,
                        write: Write::None,
                        claims,
                    };
                    self.upsert_orphan(id, ghost);
                }
            }
            Outcome::Exists(Some(view)) => self.on_already_exists(id, view),
            Outcome::Exists(None) => self.on_create_failed(id, Cause::Vanished, None),
            Outcome::Refused(refusal) => self.on_create_refused(id, sent, refusal),
            // The store answers neither to a create.
            Outcome::Absent | Outcome::Changed => {
                self.on_create_refused(id, sent, &Refusal::QuotaRace);
            }
            Outcome::Unclear(failure) => {
                let (now, newest) = (self.now, self.newest_action);
                let at = now.after(retry_delay(sent.tries));
                let held_until = match failure {
                    Failure::Server(_) | Failure::Throttled => Some(at),
                    // One answer that is lost says nothing yet.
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

    /// Whether ours is there; otherwise what was made is another (SEE-3).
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
            // SEE-3: its name was free again, so ours is gone; what was made now is a ghost.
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
            if let Some(state) = reducer.groups.get_mut(&executor.group) {
                state.reset_hold_backoff(now);
            }
        });
        true
    }

    /// GROW-3: the name was taken. By our own pod, of an earlier try; or by a stranger's.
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
            return self.on_create_failed(id, rejected("name_taken"), None);
        }
        if !self.on_created(id, Some(view.revision), Some(&view.uid)) {
            return self.add_orphan(id, view, OrphanKind::Ghost);
        }
        // SEE-2: the watch may have shown it meanwhile, as it is or as it was.
        let seen = self.executors.get(&id).and_then(Executor::seen);
        if seen.is_none_or(|seen| seen.uid == view.uid && seen.revision < view.revision) {
            self.apply_view(id, view);
        }
    }

    fn on_create_refused(&mut self, id: ExecutorId, sent: Sent, refusal: &Refusal) {
        let (config, now, newest) = (self.config, self.now, self.newest_action);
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
            Refusal::Quota(_) => HoldReason::Quota,
            Refusal::NotPermitted(_) => HoldReason::NotPermitted,
            Refusal::NamespaceGone => HoldReason::NamespaceGone,
        };
        let at = self.hold_group(id, now, |state| {
            state.extend_hold(config, now, sent.action, newest, reason);
        });
        self.schedule_create_retry(id, at, sent);
    }

    /// FAIL-3, GROW-4: the group of that executor is held so; when its create is due again, and no sooner than then.
    fn hold_group(
        &mut self,
        id: ExecutorId,
        earliest: Time,
        hold: impl FnOnce(&mut GroupState),
    ) -> Time {
        let now = self.now;
        let group = self
            .executors
            .get(&id)
            .map(|executor| executor.group.clone());
        let state = group.and_then(|group| self.groups.get_mut(&group));
        let held_until = state.and_then(|state| {
            hold(state);
            Some(state.active_hold(now)?.until)
        });
        held_until.map_or(earliest, |until| until.max(earliest))
    }

    /// The same create is tried again at `at`, unless what it is for is settled, or no longer wanted.
    pub(super) fn schedule_create_retry(&mut self, id: ExecutorId, at: Time, sent: Sent) {
        let unwanted = self.change(id, |_, executor| {
            let pod_exists = !executor.is_unconfirmed() || executor.is_registered();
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

    /// The server will not have it. Where an earlier try is unclear, its pod may be there all the same: the verdict
    /// waits for a listing, and falls if the pod shows (GROW-3).
    fn on_create_rejected(&mut self, id: ExecutorId, sent: Sent, cause: Cause, message: &Name) {
        if !sent.unclear {
            return self.on_create_failed(id, cause, Some(message));
        }
        self.schedule_create_retry(id, self.now, sent);
        self.change(id, |_, executor| {
            if matches!(executor.write, Write::Retry { .. }) {
                executor.termination_reason = Some(TerminationReason::new(
                    cause,
                    evidence_from_message(Some(message)),
                ));
            }
        });
    }

    /// There is no pod, and there will be none. Nothing of the sort where a view or the engine knows better.
    fn on_create_failed(&mut self, id: ExecutorId, cause: Cause, message: Option<&Name>) {
        let was_wanted = self.change(id, |_, executor| {
            executor.write = Write::None;
            if executor.is_unconfirmed() && !executor.is_registered() {
                executor.termination_reason = Some(TerminationReason::new(
                    cause,
                    evidence_from_message(message),
                ));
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

    fn apply_write_response(&mut self, in_flight: InFlightAction, sent: Sent, outcome: &Outcome) {
        let (now, id, kind) = (self.now, in_flight.executor, in_flight.kind);
        let write = match outcome {
            Outcome::Done { revision, .. } => Write::Acknowledged {
                kind,
                at: now,
                revision: *revision,
            },
            // Its create may have landed after this delete: what was seen since is deleted by its UID.
            Outcome::Absent
                if in_flight.precondition == Precondition::Name && self.has_seen(id) =>
            {
                Write::None
            }
            Outcome::Changed if in_flight.precondition == Precondition::Revision => {
                return self.on_precondition_failed(id, sent);
            }
            Outcome::Absent | Outcome::Changed => return self.on_write_target_gone(id),
            // SIZE: left alone from then on.
            Outcome::Refused(
                Refusal::Forbidden(_)
                | Refusal::NotPermitted(_)
                | Refusal::Invalid(_)
                | Refusal::Quota(_),
            ) if kind == WriteKind::Resize => {
                self.change(id, |_, executor| {
                    executor.write = Write::None;
                    executor.with_extra(|extra| extra.no_resize = true);
                });
                return;
            }
            outcome => sent.retry_after_failure(now, outcome),
        };
        let done = matches!(outcome, Outcome::Done { .. });
        self.change(id, |reducer, executor| {
            executor.write = write;
            executor.cancel_unneeded_resize(reducer.config);
            if done {
                // The view may have been ahead of the answer.
                close_write(executor, false);
                reducer.count_failed_start(id, executor);
            }
        });
    }

    /// Whether a view has shown that executor's pod.
    fn has_seen(&self, id: ExecutorId) -> bool {
        let executor = self.executors.get(&id);
        executor.is_some_and(|executor| executor.seen().is_some())
    }

    /// NotFound, and Conflict where the UID was the only precondition: our pod is gone (END-2).
    fn on_write_target_gone(&mut self, id: ExecutorId) {
        let never_created = self.executors.get(&id).is_some_and(|executor| {
            executor.is_unconfirmed()
                && !executor.is_registered()
                && executor.termination_reason.is_none()
        });
        match never_created {
            // GROW-3: the create that was unclear had no effect.
            true => self.drop_executor(id),
            false => self.end_gone(id, None),
        }
    }

    /// SHRINK-1: it has changed since the view: let live, and decided anew.
    fn on_precondition_failed(&mut self, id: ExecutorId, sent: Sent) {
        let at = self.now;
        self.change(id, |reducer, executor| {
            let Lifecycle::MarkedForDeletion {
                precondition: Some(beyond),
                ..
            } = executor.lifecycle
            else {
                executor.write = Write::None;
                return;
            };
            let ahead = executor.seen().is_some_and(|seen| seen.revision > beyond);
            // Where an earlier try may have worked, it may be that very change: the view tells.
            let still_alive = ahead && executor.class() != Some(Class::Terminating);
            if !sent.unclear || still_alive {
                reducer.cancel_deletion(executor);
            }
            executor.write = match ahead {
                true => Write::None,
                false => Write::Stale { beyond, at },
            };
        });
        self.sync_lifecycle(id);
    }
}

fn rejected(reason: &str) -> Cause {
    Cause::CreateRejected {
        reason: reason.into(),
    }
}

/// What the server said.
fn evidence_from_message(message: Option<&Name>) -> Evidence {
    Evidence {
        message: message.cloned(),
        ..Evidence::default()
    }
}
