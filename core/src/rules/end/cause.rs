//! END-1: determines why an executor ended, by matching the first observation of its end against
//! the table in [`ends`].

use crate::{
    config::Config,
    ends::{self, End, ReportedAs, Signals},
    input::{ContainerView, Phase},
    observed::PodView,
    output::{Cause, Evidence},
    rules::spot::Disruption,
    snapshot::{ContainerReport, Executor, Lifecycle, PodDetails, TerminationReason},
    types::Name,
};
use std::sync::Arc;

/// Returns the termination reason for a pod that `view` shows as finished or terminating.
pub(crate) fn from_view(
    config: &Config,
    executor: &Executor,
    view: &PodView,
    finished: bool,
) -> Arc<TerminationReason> {
    let deleting = !finished || view.deleting.is_some();
    let container = executor.seen().map(|seen| seen.container);
    let ran = executor.started_reported
        || executor.is_registered()
        || executor.was_healthy
        || view.run_time.is_some()
        || view.phase == Phase::Running
        || view.main == Some(ContainerView::Running);
    let signs = Signals {
        deleting: Some(deleting),
        decided: deleting && own_delete_cause(executor).is_some(),
        reported: executor.disruption.is_some(),
        ran: Some(ran),
        starting: Some(is_starting(executor, view)),
        status_withdrawn: Some(container == Some(ContainerReport::Withdrawn)),
        // SEE-1: a failed sidecar counts only with `check_all_containers`.
        other_failed: Some(config.seeing.check_all_containers && view.sidecar_failed),
        ..Signals::from_view(view)
    };
    let evidence = evidence(view);
    TerminationReason::new(cause(executor, &signs, &evidence), evidence)
}

/// Returns the termination reason for a pod that disappeared without being observed as finished or
/// terminating.
pub(crate) fn from_absence(executor: &Executor) -> Arc<TerminationReason> {
    let details = executor.details.as_deref();
    let disruption = details.and_then(|details: &PodDetails| details.disruption.clone());
    let signs = Signals {
        deleting: Some(true),
        decided: own_delete_cause(executor).is_some(),
        reported: executor.disruption.is_some(),
        disruption: disruption.as_deref(),
        ready: Some(details.is_some_and(|details| details.ready)),
        starting: Some(!executor.was_healthy && executor.is_on_node()),
        ..Signals::default()
    };
    let evidence = Evidence {
        disruption: disruption.clone(),
        ..Evidence::default()
    };
    TerminationReason::new(cause(executor, &signs, &evidence), evidence)
}

/// SHRINK-2: replaces the cause `unhealthy` if `view` shows that the cluster has ended the executor.
/// An engine sees a broken connection long before the control plane notices a lost node.
pub(crate) fn excuse_if_disrupted(config: &Config, executor: &mut Executor, view: &PodView) {
    let is_unhealthy = matches!(executor.end_cause(), Some(Cause::Unhealthy { .. }));
    if !is_unhealthy || executor.has_ended() || !config.excuses_disrupted_executors() {
        return;
    }
    let shown = view.disruption.as_ref();
    let kind = shown.and_then(|_| classify_disruption(executor, view).ok());
    let kind = kind.or(view.node_unreachable.then_some(Disruption::NodeLost));
    if let Some(kind) = kind.or(executor.disruption) {
        executor.termination_reason = Some(TerminationReason::new(kind.cause(), evidence(view)));
    }
}

/// Returns the cause of the controller's own delete, if one was issued.
fn own_delete_cause(executor: &Executor) -> Option<&Cause> {
    match &executor.lifecycle {
        Lifecycle::MarkedForDeletion { cause, .. } if executor.delete_issued => Some(cause),
        _ => None,
    }
}

fn cause(executor: &Executor, signs: &Signals<'_>, evidence: &Evidence) -> Cause {
    let end = ends::find(signs);
    let exit_code = evidence.exit_code;
    let by_decision = own_delete_cause(executor);
    match end.reported_as {
        ReportedAs::Decision => by_decision.cloned().unwrap_or(Cause::DeletedByOther),
        ReportedAs::Completed(early_exit_reason) => completion_cause(executor, early_exit_reason),
        ReportedAs::AppFailed => Cause::AppFailed { exit_code },
        ReportedAs::OomKilled => Cause::OomKilled,
        ReportedAs::StartFailed(reason) => Cause::StartFailed {
            reason: match (reason, &evidence.reason) {
                ("", Some(observed)) => observed.clone(),
                ("", None) => "Unknown".into(),
                (reason, _) => reason.into(),
            },
        },
        ReportedAs::DeletedByOther => Cause::DeletedByOther,
        ReportedAs::Report | ReportedAs::Evicted | ReportedAs::Preempted | ReportedAs::NodeLost => {
            let kind = disruption(end).or(executor.disruption);
            kind.map_or(Cause::DeletedByOther, Disruption::cause)
        }
    }
}

/// Returns the cause for a successful exit. If the executor was being drained, the exit is
/// attributed to the reason for the drain.
fn completion_cause(executor: &Executor, early_exit_reason: &str) -> Cause {
    match &executor.lifecycle {
        Lifecycle::Draining { cause, .. }
        | Lifecycle::MarkedForDeletion {
            cause,
            drained: true,
            ..
        } => cause.clone(),
        // FAIL-2: exiting before a successful start is a startup failure, even with exit code 0.
        _ if !executor.was_healthy => Cause::StartFailed {
            reason: early_exit_reason.into(),
        },
        Lifecycle::Wanted | Lifecycle::MarkedForDeletion { .. } | Lifecycle::Ended { .. } => {
            Cause::Completed
        }
    }
}

/// Classifies the DisruptionTarget or TerminationTarget condition in `view`. Returns the kind of
/// disruption, or `Err` with a cause if the condition indicates a startup failure (GROW-6).
pub(crate) fn classify_disruption(
    executor: &Executor,
    view: &PodView,
) -> Result<Disruption, Cause> {
    let signs = Signals {
        starting: Some(is_starting(executor, view)),
        ..Signals::from_view(view)
    };
    let end = ends::find(&signs);
    match end.reported_as {
        ReportedAs::StartFailed(reason) if !reason.is_empty() => Err(Cause::StartFailed {
            reason: reason.into(),
        }),
        _ => Ok(disruption(end).unwrap_or(Disruption::Evicted)),
    }
}

/// FAIL-2: returns whether the executor has a node but has not started successfully yet.
fn is_starting(executor: &Executor, view: &PodView) -> bool {
    !executor.was_healthy && view.node.is_some()
}

fn disruption(end: &End) -> Option<Disruption> {
    match end.reported_as {
        ReportedAs::Evicted => Some(Disruption::Evicted),
        ReportedAs::Preempted => Some(Disruption::Preempted),
        ReportedAs::NodeLost => Some(Disruption::NodeLost),
        _ => None,
    }
}

fn evidence(view: &PodView) -> Evidence {
    let (exit_code, container_reason) = match &view.main {
        Some(ContainerView::Terminated { exit_code, reason }) => (Some(*exit_code), Some(reason)),
        Some(ContainerView::Waiting(reason)) => (None, Some(reason)),
        Some(ContainerView::Running) | None => (None, None),
    };
    let is_non_empty = |reason: &&Name| !reason.is_empty();
    Evidence {
        phase: Some(view.phase),
        reason: view
            .reason
            .as_ref()
            .or(container_reason)
            .filter(is_non_empty)
            .cloned(),
        message: view.message.clone(),
        disruption: view.disruption.clone(),
        exit_code,
        cut: None,
    }
}
