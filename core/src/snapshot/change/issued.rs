//! Records the actions and notices of a plan as issued, so that the next plan does not repeat them
//! (SEE-5).

use crate::{
    output::{Action, Cause, Notice, Why},
    plan::{Decision, Plan},
    rules::{grow::start_deadline::StartDeadline, see::responses::Precondition},
    snapshot::{Lifecycle, Pod, Reducer, StartupPhase, WriteKind},
    types::{ActionId, ExecutorId},
};

impl Reducer<'_> {
    pub(crate) fn apply_issued(&mut self, plan: &Plan, first: ActionId) {
        for notice in &plan.notices {
            self.on_notice_sent(notice);
        }
        for id in &plan.withdrawn {
            self.drop_executor(*id);
        }
        for id in &plan.released {
            self.count_excess_delete();
            self.release(*id, Why::Shrink2, Cause::Shrunk);
        }
        for id in &plan.ghosts {
            self.drain_ghost(*id);
        }
        for group in &plan.quota_turns {
            self.grant_quota_turn(group);
        }
        for group in &plan.quota_waits {
            self.begin_quota_wait(group);
        }
        for (group, olds) in &plan.rolls {
            self.on_rollout_issued(group, olds);
        }
        for (id, group) in &plan.rolled {
            self.on_rolled(*id, group);
        }
        for (action, decision) in (first.0..).map(ActionId).zip(&plan.decisions) {
            self.newest_action = action;
            match &decision.action {
                Action::Create { .. } => self.on_create_issued(Some(action), decision),
                Action::Delete { .. } => self.on_delete_issued(action, decision),
                Action::Resize { executor, .. } => {
                    self.on_patch_issued(action, *executor, WriteKind::Resize);
                }
                Action::MarkFinished { executor, .. } => {
                    self.on_patch_issued(action, *executor, WriteKind::MarkFinished);
                }
                Action::CreateClaim { name, group } => {
                    self.on_claim_create_issued(action, name, group)
                }
                Action::DeleteClaim { name } => self.on_claim_delete_issued(action, name),
            }
        }
        for decision in &plan.deferred {
            self.on_create_issued(None, decision);
        }
        self.update_fairness(plan);
    }

    /// GROW-2, END-2: records which group and which kind of write got this plan's limited capacity,
    /// so that others go first next time.
    fn update_fairness(&mut self, plan: &Plan) {
        if plan.dealt.is_some() {
            self.last_allocated_group.clone_from(&plan.dealt);
        }
        let is_create = |decision: &&Decision| matches!(decision.action, Action::Create { .. });
        let mut others = plan
            .decisions
            .iter()
            .filter(|decision| !is_create(decision))
            .peekable();
        if others.peek().is_some() {
            let full = self.limiter.others_in_flight >= self.config.growing.max_in_flight;
            self.cleanup_goes_last = full && others.any(|decision| decision.why == Why::End2);
        }
    }

    fn on_notice_sent(&mut self, notice: &Notice) {
        match notice {
            Notice::Started { executor, .. } => {
                self.change(*executor, |_, executor| {
                    executor.started_reported = true;
                    let details = executor.details.take();
                    executor.details = details.filter(|details| details.disruption.is_some());
                });
            }
            Notice::Drain { executor, .. } => {
                self.change(*executor, |reducer, executor| {
                    if let Lifecycle::Draining { notified_at, .. } = &mut executor.lifecycle {
                        *notified_at = Some(reducer.now.into());
                    }
                });
            }
            Notice::Lost { executor: id, .. } => {
                if self.missing.remove(id).is_some() {
                    return;
                }
                let pod = self.change(*id, |_, executor| {
                    executor.lifecycle = Lifecycle::Ended { reported: true };
                    (executor.pod == Pod::Gone, executor.is_finished())
                });
                match pod {
                    Some((true, _)) => self.forget(*id),
                    // A finished pod uses no quota, however long it takes to delete.
                    Some((_, true)) if self.config.reuses_all_freed_quota() => {
                        self.reuse_freed_quota(*id);
                    }
                    _ => {}
                }
            }
            Notice::Refuse { executor } => {
                self.refused.remove(executor);
            }
            Notice::Raised(_) | Notice::Cleared(_) => {
                self.reported_findings = self.findings.clone()
            }
            Notice::Backoff { group, until } => {
                if let Some(state) = self.groups.get_mut(group) {
                    state.startup.reported_probe_at = *until;
                }
                self.refresh_group(group);
            }
            Notice::Halted => self.budget.halt_reported = true,
        }
    }

    fn on_delete_issued(&mut self, action: ActionId, decision: &Decision) {
        let Action::Delete {
            executor: id,
            uid,
            revision,
        } = &decision.action
        else {
            return;
        };
        let (id, rule, now) = (*id, decision.why, self.now);
        let precondition = match (uid, revision) {
            (_, Some(_)) => Precondition::Revision,
            (Some(_), None) => Precondition::Uid,
            (None, None) => Precondition::Name,
        };
        let orphan = rule == Why::See3;
        self.track_action(action, id, WriteKind::Delete, precondition, orphan);
        if orphan {
            return self
                .change_orphan_write(id, |write| write.send(action, WriteKind::Delete, now));
        }
        self.change(id, |reducer, executor| {
            executor.delete_issued = true;
            // The executor is still wanted, so this plan itself decided on the delete, as with
            // SHRINK-1 or a lowered target with `engine: none`.
            if matches!(executor.lifecycle, Lifecycle::Wanted) {
                let cannot_start = matches!(rule, Why::Claim | Why::Grow6);
                let cause = match executor.start_deadline(reducer.config, now) {
                    StartDeadline::Expired(cause) if rule == Why::Grow6 => cause,
                    _ if cannot_start => Cause::Released,
                    _ if rule == Why::Roll => Cause::Rolled,
                    _ => Cause::Shrunk,
                };
                let startup_phase = executor.seen().and_then(|seen| seen.startup_phase);
                // CLAIM: a pod that is pulling its image has already mounted its volumes, so its
                // claims are not suspect.
                if rule == Why::Grow6
                    && matches!(
                        startup_phase,
                        Some(StartupPhase::Starting | StartupPhase::VolumeNodeConflict)
                    )
                    && matches!(cause, Cause::StartTimeout | Cause::Released)
                {
                    reducer.mark_claims_suspect(executor.claims());
                }
                if rule == Why::Grow6
                    && startup_phase == Some(StartupPhase::NodesExcluded)
                    && cause == Cause::Released
                    && reducer.config.growing.avoided_node_timeout.is_some()
                {
                    reducer.nodes.lift_exclusions(now);
                }
                if !cannot_start && rule != Why::Roll {
                    reducer.count_excess_delete();
                }
                executor.lifecycle = Lifecycle::MarkedForDeletion {
                    rule,
                    cause,
                    precondition: *revision,
                    drained: false,
                    deferred: None,
                };
                if executor.lifecycle.reserves_slot()
                    && let Some(state) = reducer.groups.get_mut(&executor.group)
                {
                    state.reserved_slots += 1;
                }
            }
            executor.write.send(action, WriteKind::Delete, now);
        });
    }

    fn on_patch_issued(&mut self, action: ActionId, id: ExecutorId, kind: WriteKind) {
        self.track_action(action, id, kind, Precondition::Uid, false);
        self.change(id, |reducer, executor| {
            executor.write.send(action, kind, reducer.now);
        });
    }
}
