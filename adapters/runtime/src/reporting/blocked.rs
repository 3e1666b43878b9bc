//! Decides whether a group is blocked: it wants executors, has none, and none can start now.

use super::{pool_waits::Waiting, start_check::StartCheck};
use crate::{
    diagnostic::{Diagnostic, Operation},
    status::{Blocked, BlockedReason, FailingOperation, GroupView, ReasonView},
    variant_names::error_name,
};
use evenkeel_core::{
    Group, Snapshot, Time,
    input::Failure,
    output::{Action, Notice},
    plan::{Class, Reason, Unmet},
    verdict::Fact,
};
use std::collections::BTreeMap;

/// The operations without which the controller cannot act, each with the category under which the
/// status lists the missing executors meanwhile.
const PREREQUISITES: [(Operation, Unmet); 3] = [
    (Operation::List, Unmet::NotSynced),
    (Operation::Watch, Unmet::NotSynced),
    (Operation::Lease, Unmet::NoLease),
];

/// A group's backoff (FAIL-2), as its notices describe it.
#[derive(Clone, Copy, Debug)]
struct Backoff {
    /// When the backoff began, or when its latest probe ended.
    since: Time,
    next_probe: Time,
    failed_probes: u32,
    /// Whether a probe was created after the latest notice.
    is_probing: bool,
}

/// The history that the decision needs in addition to a group's status.
#[derive(Debug, Default)]
pub(crate) struct BlockTracker {
    backoffs: BTreeMap<Group, Backoff>,
    /// A description of the driver that has most recently held the Lease instead of this one.
    pub lease_holder: Option<String>,
    /// The error and the message of each failing operation.
    failing: BTreeMap<Operation, (Failure, String)>,
    pub start_check: StartCheck,
}

impl BlockTracker {
    /// Records backoffs.
    pub fn on_notice(&mut self, notice: &Notice, snapshot: &Snapshot) {
        if let Notice::Backoff { group, until } = notice {
            self.on_backoff(group, *until, snapshot.now());
        }
    }

    /// The core sends no backoff notice while a probe is in progress, so a notice that follows a
    /// create means that the probe has ended.
    fn on_backoff(&mut self, group: &Group, next_probe: Option<Time>, now: Time) {
        let Some(next_probe) = next_probe else {
            self.backoffs.remove(group);
            return;
        };
        let backoff = self.backoffs.entry(group.clone()).or_insert(Backoff {
            since: now,
            next_probe,
            failed_probes: 0,
            is_probing: false,
        });
        backoff.next_probe = next_probe;
        if std::mem::take(&mut backoff.is_probing) {
            backoff.failed_probes = backoff.failed_probes.saturating_add(1);
            backoff.since = now;
        }
    }

    /// Records the creation of a probe.
    pub fn on_action_started(&mut self, action: &Action) {
        if let Action::Create { group, .. } = action
            && let Some(backoff) = self.backoffs.get_mut(group)
        {
            backoff.is_probing = true;
        }
    }

    /// Records that an operation has started to fail, or has recovered.
    pub fn on_diagnostic(&mut self, diagnostic: &Diagnostic) {
        self.start_check.on_diagnostic(diagnostic);
        match diagnostic {
            Diagnostic::OperationFailed {
                operation, failure, ..
            } => {
                self.failing
                    .insert(*operation, (failure.clone(), diagnostic.to_string()));
            }
            Diagnostic::OperationRecovered { operation, .. } => {
                self.failing.remove(operation);
            }
            Diagnostic::StandingBy { holder } => self.lease_holder = Some(holder.clone()),
            _ => {}
        }
    }

    /// Returns the operations that are currently failing.
    pub fn failing_operations(&self) -> Vec<FailingOperation> {
        let view =
            |(operation, (failure, message)): (&Operation, &(Failure, String))| FailingOperation {
                operation: operation.name().to_owned(),
                error: error_name(failure),
                message: message.clone(),
            };
        self.failing.iter().map(view).collect()
    }

    /// Returns the failing operations as facts for the verdict.
    pub fn facts(&self) -> Vec<Fact> {
        let fact = |(failure, message): &(Failure, String)| Fact::RequestsFail {
            failure: failure.clone(),
            message: message.as_str().into(),
        };
        self.failing.values().map(fact).collect()
    }

    /// Returns the errors that keep the controller from acting, each with the category that it
    /// explains.
    pub fn prerequisite_errors(&self) -> impl Iterator<Item = (Unmet, String)> {
        PREREQUISITES
            .into_iter()
            .filter_map(|(operation, unmet)| Some((unmet, self.failing.get(&operation)?.1.clone())))
    }

    /// Returns why no executor of the group can start, or `None` if it is not blocked.
    pub fn decide(
        &self,
        group: &Group,
        view: &GroupView,
        waiting: Option<&Waiting>,
    ) -> Option<Blocked> {
        if view.desired == 0 || view.unmet.contains_key(&Unmet::Suspended) {
            return None;
        }
        let requested = view.by_class.get(&Class::Requested).copied();
        if view.current > requested.unwrap_or(0) {
            let waiting = waiting.filter(|waiting| waiting.view.executors >= view.current);
            return waiting.map(Waiting::blocked);
        }
        let holds = view.reasons.iter();
        let holds = holds.filter_map(|reason| by_hold(reason, view));
        let candidates = self.by_prerequisite(view).into_iter();
        // A requested executor may be the probe.
        let backoff = self.by_backoff(group, view).filter(|_| view.current == 0);
        let candidates = candidates.chain(backoff).chain(holds);
        // A permanent reason takes precedence. Otherwise the first one applies.
        self.with_obstacles(candidates.min_by_key(|blocked| !blocked.permanent)?)
    }

    /// Adds the result of the start check. A block is withheld while that is pending, because an
    /// engine may give up as soon as it sees one.
    fn with_obstacles(&self, blocked: Blocked) -> Option<Blocked> {
        let obstacles = self.start_check.obstacles().cloned();
        (!self.start_check.is_pending()).then_some(Blocked {
            obstacles,
            ..blocked
        })
    }

    /// Returns why a wait for the group's executors that began at `since` should be given up. Unlike
    /// a block, this also applies to a group that has some of its executors.
    pub fn obstacle(&self, group: &Group, view: &GroupView, since: Time) -> Option<Blocked> {
        self.with_obstacles(self.find_obstacle(group, view, since)?)
    }

    fn find_obstacle(&self, group: &Group, view: &GroupView, since: Time) -> Option<Blocked> {
        if let Some((Failure::Forbidden, message)) = self.failing.get(&Operation::Lease)
            && view.unmet.contains_key(&Unmet::NoLease)
        {
            return Some(Blocked::new(
                BlockedReason::PermissionDenied,
                message.clone(),
            ));
        }
        let holds = view.reasons.iter();
        let holds = holds.filter(|reason| reason.executors > 0 || view.rolling > 0);
        let holds = holds.filter_map(|reason| by_hold(reason, view));
        let mut candidates = self.by_prerequisite(view).into_iter().chain(holds);
        let Some(mut blocked) = candidates.find(|blocked| blocked.permanent) else {
            // The cause of an earlier probe's failure may have been corrected since.
            return self.by_backoff(group, view).filter(|blocked| {
                blocked.reason == BlockedReason::ProbeFailed && blocked.since > Some(since)
            });
        };
        if blocked.reason == BlockedReason::Halted && cluster_message(view, Unmet::Halted).is_none()
        {
            blocked.message = with_detail(&blocked.message, last_cause(view));
        }
        Some(blocked)
    }

    fn by_prerequisite(&self, view: &GroupView) -> Option<Blocked> {
        let (operation, (failure, message)) = PREREQUISITES
            .into_iter()
            .filter(|(_, unmet)| view.unmet.contains_key(unmet))
            .find_map(|(operation, _)| Some((operation, self.failing.get(&operation)?)))?;
        let message = message.clone();
        Some(match (operation, failure) {
            (Operation::List | Operation::Watch, Failure::Forbidden) => {
                let remedy = "The driver's Role must allow list and watch on pods";
                Blocked::new(BlockedReason::ListDenied, format!("{message}. {remedy}"))
            }
            (_, Failure::Forbidden) if self.start_check.obstacles().is_some() => {
                Blocked::new(BlockedReason::PermissionDenied, message)
            }
            _ => Blocked::new(BlockedReason::ClusterUnavailable, message),
        })
    }

    fn by_backoff(&self, group: &Group, view: &GroupView) -> Option<Blocked> {
        let backoff = self.backoffs.get(group)?;
        let reason = match backoff.failed_probes {
            0 => BlockedReason::Backoff,
            _ => BlockedReason::ProbeFailed,
        };
        let cause = cluster_message(view, Unmet::BackingOff).or_else(|| last_cause(view));
        Some(Blocked {
            since: Some(backoff.since),
            until: Some(backoff.next_probe),
            failed_probes: Some(backoff.failed_probes),
            ..Blocked::new(reason, with_detail("executors fail to start", cause))
        })
    }
}

/// Returns the block that `reason` implies for a group without pods, if any.
fn by_hold(reason: &ReasonView, view: &GroupView) -> Option<Blocked> {
    let unmet = reason.unmet?;
    let kind = match (reason.reason, unmet) {
        (Reason::PermissionDenied, _) => BlockedReason::PermissionDenied,
        (Reason::MaxCost | Reason::MaxExecutorHours | Reason::IdsExhausted, _) => {
            BlockedReason::LimitReached
        }
        (_, Unmet::Halted) => BlockedReason::Halted,
        (_, Unmet::Quota) => BlockedReason::Quota,
        (Reason::CreateRejected, _) | (_, Unmet::NotPermitted | Unmet::NamespaceGone) => {
            BlockedReason::CreateRefused
        }
        (Reason::ServerErrors, _) | (_, Unmet::Unreachable) => BlockedReason::ClusterUnavailable,
        _ => return None,
    };
    let message = with_detail(&reason.message, cluster_message(view, unmet));
    Some(Blocked {
        until: reason.until,
        ..Blocked::new(kind, message)
    })
}

/// Returns the cluster's message for `unmet`. A message about the whole group is preferred to the
/// error of an earlier executor.
fn cluster_message(view: &GroupView, unmet: Unmet) -> Option<&str> {
    let messages = view.unmet.get(&unmet)?.says.iter();
    Some(&messages.min_by_key(|message| message.executors > 0)?.says)
}

fn last_cause(view: &GroupView) -> Option<&str> {
    Some(&view.verdict.as_ref()?.last_failure.as_ref()?.cause)
}

fn with_detail(summary: &str, detail: Option<&str>) -> String {
    match detail {
        Some(detail) => format!("{summary}: {detail}"),
        None => summary.to_owned(),
    }
}
