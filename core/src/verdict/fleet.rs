//! The conditions that concern a whole fleet.

use super::{Attention, Condition, Fact, State, Subject, Wait};
use crate::{
    controller::Controller,
    input::{Failure, Shutdown},
    plan::{Finding, Problem, Reason},
    reconcile::Gate,
};
use std::mem::discriminant;

/// Returns the conditions that keep every group from creating executors.
pub(super) fn restrictions(controller: &Controller) -> Vec<Condition> {
    let (snapshot, desired) = (controller.snapshot(), controller.desired());
    let mut conditions = Vec::new();
    let mut add = |subject, state, action| conditions.push(Condition::new(subject, state, action));
    if let Some(mode) = desired.shutdown {
        if controller.shutdown.is_finished() {
            let leaves_executors = mode == Shutdown::Leave || controller.lease.held_by_other;
            let subject = Subject::Stopped { leaves_executors };
            add(subject, State::Stopped, Attention::None);
            return conditions;
        }
        let subject = Subject::ShuttingDown(mode);
        add(subject, State::ShuttingDown, Attention::None);
    }
    match Gate::new(snapshot).closed {
        None => {}
        Some(Reason::NoLease) if controller.lease.held_by_other => {
            add(Subject::LeaseHeld, State::Standby, Attention::Advised);
        }
        Some(reason @ Reason::NamespaceGone) => {
            add(Subject::Reason(reason), State::Blocked, Attention::Required);
        }
        Some(reason) => add(Subject::Reason(reason), State::Progressing, Attention::None),
    }
    if desired.shutdown.is_some() {
        return conditions;
    }
    if snapshot.is_halted() {
        let probes = controller.config().probes_while_halted();
        add(
            Subject::Halted { probes },
            State::Halted,
            Attention::Required,
        );
    }
    if desired.suspended {
        let reason = match snapshot.is_asleep() {
            true => Reason::Idle,
            false => Reason::Suspended,
        };
        add(Subject::Reason(reason), State::Suspended, Attention::None);
    }
    if let Some((at, limit)) = snapshot.next_cost_limit(controller.config())
        && at <= snapshot.now()
    {
        add(Subject::Reason(limit), State::Blocked, Attention::Required);
    }
    conditions
}

/// Returns the fleet's other conditions.
pub(super) fn problems(controller: &Controller, facts: &[Fact]) -> Vec<Condition> {
    if controller.shutdown.is_finished() {
        return Vec::new();
    }
    let mut conditions = Vec::from_iter(facts.iter().filter_map(of_fact));
    let is_explained = (facts.iter()).any(|it| matches!(it, Fact::RequestsFail { .. }));
    if controller.snapshot().leadership.has_failed && !is_explained {
        let subject = Subject::LeaseFailing;
        conditions.push(Condition::new(subject, State::Blocked, Attention::Advised));
    }
    conditions.extend(findings(controller).map(of_finding));
    conditions
}

/// Returns the first finding of each kind. The kinds that grow with the fleet are skipped as a whole.
fn findings(controller: &Controller) -> impl Iterator<Item = &Finding> {
    use crate::snapshot::MAX_ID;
    use std::ops::Bound::{Excluded, Unbounded};

    let all = &controller.status().findings;
    std::iter::successors(all.get_min(), move |&first| {
        let last = match first {
            Finding::Stuck(_) => Finding::Stuck(MAX_ID),
            Finding::NodeUnreachable(_) => Finding::NodeUnreachable(MAX_ID),
            other => other.clone(),
        };
        let mut later = all.range((Excluded(last), Unbounded));
        later.find(|it| discriminant(*it) != discriminant(first))
    })
}

fn of_finding(finding: &Finding) -> Condition {
    let (state, action) = match finding {
        // The controller resolves these by itself.
        Finding::GhostPod(_)
        | Finding::StrayedPod(_)
        | Finding::UnknownGroup(_)
        | Finding::SuspiciousLoss
        | Finding::RevisionWentBack
        | Finding::StrayAnswer => (State::Healthy, Attention::None),
        Finding::Refused { .. } | Finding::TargetTooLarge(_) => {
            (State::Degraded, Attention::Required)
        }
        _ => (State::Degraded, Attention::Advised),
    };
    Condition::new(Subject::Finding(finding.clone()), state, action)
}

fn of_fact(fact: &Fact) -> Option<Condition> {
    let (state, action) = match fact {
        Fact::Owner(Problem::OwnerMissing { .. }, _) => (State::Blocked, Attention::Required),
        Fact::Owner(Problem::ExecutorsExpiring, _) => (State::Failing, Attention::Required),
        Fact::Owner(..) | Fact::NoTimer => (State::Degraded, Attention::Advised),
        Fact::RequestsFail { failure, .. } => match failure {
            Failure::Forbidden | Failure::Unauthorized | Failure::Storage => {
                (State::Blocked, Attention::Required)
            }
            _ => (State::Blocked, Attention::Advised),
        },
        Fact::Misconfigured { .. } => (State::Degraded, Attention::Required),
        Fact::PoolWait { .. } => return None,
    };
    let mut condition = Condition::new(Subject::Fact(fact.clone()), state, action);
    if let Fact::Owner(_, deadline) = fact {
        condition.wait = deadline.map(Wait::Deadline);
    }
    Some(condition)
}
