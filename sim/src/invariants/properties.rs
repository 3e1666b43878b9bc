//! Properties of the core that must hold after every input, whatever the input was. Scenarios check
//! them at each step, and S12 checks them periodically.

use super::{Result, violated};
use evenkeel::{
    core::{
        Controller, ExecutorId, Revision, Snapshot, Span, Time,
        config::TerminationConfig,
        observed::{Input, PodView, WatchEvent},
        output::Notice,
        plan::Class,
        reconcile,
    },
    defaults,
};
use std::collections::BTreeSet;

/// Controllers with more executors than this are skipped, because the checks visit every executor
/// and would be too slow.
const MAX_EXECUTORS: usize = 200;

/// Checks all properties on a controller that has just handled `last_input`.
///
/// # Errors
/// Returns a description of the first property that does not hold.
pub fn check_all(controller: &Controller, last_input: &Input) -> Result {
    let snapshot = controller.snapshot();
    if snapshot.executors().nth(MAX_EXECUTORS).is_some() {
        return Ok(());
    }
    check_settled(controller, snapshot)?;
    snapshot.check_indices(controller.config())?;
    check_status_is_current(controller)?;
    check_status_is_explained(controller)?;
    check_stable_until_wake(controller)?;
    check_idempotent(controller, last_input)
}

/// Checks that reconciling `snapshot` produces no further actions or notices.
fn check_settled(controller: &Controller, snapshot: &Snapshot) -> Result {
    let plan = reconcile(snapshot, controller.desired(), controller.config());
    if plan.is_settled() {
        return Ok(());
    }
    violated(format!(
        "the plan is not settled at {:?}: {plan:?}",
        snapshot.now()
    ))
}

/// Checks that the status of the groups that the controller has skipped is still right.
fn check_status_is_current(controller: &Controller) -> Result {
    let plan = reconcile(
        controller.snapshot(),
        controller.desired(),
        controller.config(),
    );
    let status = controller.status();
    if plan.groups.iter().eq(&status.groups) {
        return Ok(());
    }
    violated(format!(
        "the status is {status:?}, but a plan for all groups gives {plan:?}"
    ))
}

/// Checks that a running fleet that is not at its target shows a reason or a rollout.
fn check_status_is_explained(controller: &Controller) -> Result {
    let status = controller.status();
    let is_running = controller.desired().shutdown.is_none() && !status.groups.is_empty();
    let is_explained = status
        .groups
        .values()
        .any(|group| !group.reasons.is_empty() || group.rolling > 0);
    if is_running && !status.at_target && !is_explained {
        return violated(format!(
            "the fleet is not at its target, and gives no reason: {status:?}"
        ));
    }
    Ok(())
}

fn snapshot_after(controller: &Controller, at: Time, input: &Input) -> Snapshot {
    let mut after = controller.snapshot().clone();
    after.observe(controller.config(), at, input);
    after
}

/// Checks that the passage of time alone causes no action before the controller's next wake-up, as
/// long as it holds the lease.
fn check_stable_until_wake(controller: &Controller) -> Result {
    let snapshot = controller.snapshot();
    let now = snapshot.now();
    let wake = controller.plan_wake().map_or(Time::NEVER, |(at, _)| at);
    let last = wake.min(now.after(Span(1 << 40))).before(Span(1));
    for at in [now.after(Span(1)), Time(now.0 / 2 + last.0 / 2), last] {
        let later = snapshot_after(controller, at.max(now), &Input::Wake);
        if at <= last && later.is_acting() == snapshot.is_acting() {
            check_settled(controller, &later)?;
        }
    }
    Ok(())
}

/// Returns whether the pod's name matches its executor id. Every observation of a mismatched pod
/// raises a finding.
fn has_executor_name(view: &PodView) -> bool {
    let id = view.labels.executor.as_deref().map(str::parse);
    matches!(id, Some(Ok::<ExecutorId, _>(id)) if view.name.ends_with(&*id.pod_name("")))
}

/// Checks that repeating the last observation, or delivering an older one, changes nothing.
fn check_idempotent(controller: &Controller, last_input: &Input) -> Result {
    let snapshot = controller.snapshot();
    match last_input {
        Input::Watched {
            request,
            event: event @ (WatchEvent::Seen(view) | WatchEvent::Left(view)),
        } if has_executor_name(view) => {
            let older = Revision::new(view.revision.get() - 1).map(|revision| {
                let mut view = view.clone();
                view.revision = revision;
                WatchEvent::Seen(view)
            });
            // First run any timers that are due now, so that they don't affect the comparison.
            let mut before = controller.clone();
            before.observe(snapshot.now(), Input::Wake);
            let mut replayed = before.clone();
            for event in [event.clone()].into_iter().chain(older) {
                let request = *request;
                replayed.observe(snapshot.now(), Input::Watched { request, event });
            }
            if replayed.snapshot() != before.snapshot() {
                let [old_text, new_text] =
                    [&before, &replayed].map(|controller| format!("{:#?}", controller.snapshot()));
                let old_lines: BTreeSet<&str> = old_text.lines().collect();
                let changed_lines: Vec<&str> = new_text
                    .lines()
                    .filter(|line| !old_lines.contains(line))
                    .collect();
                return violated(format!(
                    "repeating the input {last_input:?} changed the snapshot: {changed_lines:?}"
                ));
            }
        }
        Input::Listed {
            outcome: Ok(listing),
            ..
        } if snapshot.listed_to() == Some(listing.revision) => {
            // A distorted list may name an id that was issued only in response to it. The second
            // list is then the first to show that executor.
            let ids = listing
                .pods
                .iter()
                .filter_map(|pod| pod.labels.executor.as_deref());
            let mut executors = ids.filter_map(|id| snapshot.executor(id.parse().ok()?));
            if executors.any(|it| it.class() == Some(Class::Requested)) {
                return Ok(());
            }
            let replayed = snapshot_after(controller, snapshot.now(), last_input);
            let mut plan = reconcile(&replayed, controller.desired(), controller.config());
            // Findings that are not about a specific object are cleared by any list, so ignore
            // those notices.
            plan.notices
                .retain(|notice| !matches!(notice, Notice::Cleared(_)));
            if !plan.is_settled() {
                return violated(format!(
                    "repeating the same list produced a new plan: {plan:?}"
                ));
            }
        }
        _ => {}
    }
    Ok(())
}

/// Checks that a config change immediately updates all derived state.
///
/// # Errors
/// Returns a description of the index that is inconsistent.
pub fn check_reconfigure(controller: &Controller) -> Result {
    let (mut copy, mut config, soon) = (controller.clone(), defaults::config(), Span(1));
    config.growing.register_timeout = Some(soon);
    config.growing.start_timeout = Some(soon);
    config.shrinking.drain_timeout = soon;
    config.ending = TerminationConfig {
        keep_finished: !controller.config().ending.keep_finished,
        stuck_after: soon,
        overdue_after: soon,
        missing_tolerance: soon,
    };
    copy.reconfigure(config);
    copy.snapshot().check_indices(copy.config())?;
    copy.observe(copy.snapshot().now(), Input::Wake);
    copy.snapshot().check_indices(copy.config())
}
