//! Tracks the cluster's explanations of why executors are not running. The core does not need them,
//! so the runtime keeps them.
//!
//! The cluster adapter already caches the reasons in each pod's status. This module adds the
//! messages of rejected creates, the reasons of executors that failed before starting, and reasons
//! from the Events of stuck pods whose status explains nothing.

use super::{
    blocked::BlockTracker, pool_waits::PoolWaits, stalls::Stalls, start_check::StartCheck,
};
use crate::{
    diagnostic::{Diagnostic, GANG_RELEASED},
    event::Event,
    group_filter::GroupFilter,
    message::{Message, query},
    reason_summary::{ReasonSummary, Reasons},
    status::{Blocked, FleetStatus, GroupView},
};
use evenkeel_api::waits::{PendingReason, is_pull, of_refusal};
use evenkeel_core::{
    ActionId, ExecutorId, Group, Name, Snapshot, Span, Status, Time, Uid,
    input::Failure,
    observed::{ClusterMetric, Input, Outcome, Refusal, Report},
    output::{Action, Cause, Notice},
    plan::{Class, GroupStatus, Reason, Unmet},
    verdict::Fact,
};
use evenkeel_port::{
    Cluster,
    util::{inspect, lock},
};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, sleep, timeout},
};

/// Interval between checks while any group is off target. Each check reads the Events of at most
/// one pod.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// A check visits every executor of those groups, so the interval grows with very large ones.
const POLL_INTERVAL_PER_EXECUTOR: Duration = Duration::from_micros(100);
/// A reason is reported once it has persisted for this long.
const REPORT_DELAY: Duration = Duration::from_secs(10);
/// Replaces `REPORT_DELAY` for image pulls in progress.
const PULL_REPORT_DELAY: Duration = Duration::from_secs(120);
/// Limit on the reasons remembered as already reported.
const MAX_REPORTED_REASONS: usize = 1000;
/// A pending pod is considered stuck if its status gives no reason for this long.
const STUCK_AFTER: Duration = Duration::from_secs(15);
/// Interval between reads of a stuck pod's Events.
const EVENTS_REREAD_INTERVAL: Duration = Duration::from_secs(60);
/// Delay before reading Events again after the request was forbidden.
const FORBIDDEN_RETRY_INTERVAL: Duration = Duration::from_secs(300);
/// Timeout for reading a pod's Events.
const EVENTS_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of distinct failure reasons stored per group.
const MAX_FAILURE_REASONS: usize = 8;

#[derive(Default)]
struct State {
    /// An executor that exits successfully within this time counts as short-lived (FAIL-2).
    short_life: Option<Span>,
    /// The group of each create in flight, and whether it creates a claim.
    creates: BTreeMap<ActionId, (Group, bool)>,
    /// The cluster's latest message for creates rejected by quota or permissions.
    refused: BTreeMap<(Group, Unmet), String>,
    /// Number of executors that failed to start, by group and reason.
    failed: BTreeMap<Group, BTreeMap<String, u64>>,
    /// The start time of each running executor.
    started: BTreeMap<ExecutorId, Time>,
    /// Number of executors in each group that exited successfully within `short_life`.
    short_lived: BTreeMap<Group, u64>,
    /// Executors that failed to start for an unknown reason, which their Events may explain. The
    /// flag is set if reading the Events has already failed once.
    unexplained: VecDeque<(Group, ExecutorId, Uid, bool)>,
    /// Reasons found in the executors' Events.
    from_events: BTreeMap<ExecutorId, PendingReason>,
    /// Number of executors in each group that are waiting in an admission queue.
    queued: BTreeMap<Group, u64>,
    blocks: BlockTracker,
    pool_waits: PoolWaits,
}

impl State {
    fn record_failure(&mut self, group: Group, message: String) {
        let group_reasons = self.failed.entry(group).or_default();
        if group_reasons.len() < MAX_FAILURE_REASONS || group_reasons.contains_key(&message) {
            *group_reasons.entry(message).or_default() += 1;
        }
    }
}

/// Stores the reasons why executors are not running. Clones share the same state.
#[derive(Clone)]
pub(crate) struct PendingReasons {
    fleet: Name,
    cluster: Arc<dyn Cluster>,
    state: Arc<Mutex<State>>,
}

impl PendingReasons {
    pub fn new(fleet: Name, cluster: Arc<dyn Cluster>, short_life: Option<Span>) -> Self {
        let mut state = State {
            short_life,
            ..State::default()
        };
        state.blocks.start_check = StartCheck::new(cluster.admission().is_some());
        Self {
            fleet,
            cluster,
            state: Arc::new(Mutex::new(state)),
        }
    }

    /// Sets the time within which a successful exit counts as short-lived (FAIL-2).
    pub fn set_short_life(&self, short_life: Option<Span>) {
        lock(&self.state).short_life = short_life;
    }

    /// Records the group of a create, so that a rejection can be attributed to it.
    pub fn on_action_started(&self, id: ActionId, action: &Action) {
        if let Action::Create { group, .. } | Action::CreateClaim { group, .. } = action {
            let mut state = lock(&self.state);
            let is_claim = action.executor().is_none();
            state.creates.insert(id, (group.clone(), is_claim));
            state.blocks.on_action_started(action);
        }
    }

    /// Records the failure or the recovery of a cluster operation.
    pub fn on_diagnostic(&self, diagnostic: &Diagnostic) {
        lock(&self.state).blocks.on_diagnostic(diagnostic);
    }

    /// Calls `access` with the state of the start check.
    pub fn with_start_check<T>(&self, access: impl FnOnce(&mut StartCheck) -> T) -> T {
        access(&mut lock(&self.state).blocks.start_check)
    }

    /// Calls `access` with the executors' waits for their pools.
    pub fn with_pool_waits<T>(&self, access: impl FnOnce(&mut PoolWaits) -> T) -> T {
        access(&mut lock(&self.state).pool_waits)
    }

    /// Adds the failing operations, the pool waits and the blocks to a status that already has the
    /// cluster's messages.
    pub fn add_blocks(&self, status: &mut FleetStatus, snapshot: &Snapshot) {
        let state = lock(&self.state);
        status.failing_operations = state.blocks.failing_operations();
        let mut waiting = state.pool_waits.by_group(snapshot, status.now);
        for (group, view) in &mut status.groups {
            for (unmet, message) in state.blocks.prerequisite_errors() {
                if let Some(unmet) = view.unmet.get_mut(&unmet) {
                    unmet.says.push(ReasonSummary {
                        executors: 0,
                        failed: false,
                        says: message,
                    });
                }
            }
            let waiting = waiting.remove(group);
            view.blocked = state.blocks.decide(group, view, waiting.as_ref());
            view.pool_wait = waiting.map(|waiting| waiting.view);
        }
    }

    /// Returns the failing operations as facts for the verdict.
    pub fn request_facts(&self) -> Vec<Fact> {
        lock(&self.state).blocks.facts()
    }

    /// Returns the waits for pools as facts for the verdict.
    pub fn pool_facts(&self, snapshot: &Snapshot, now: Time) -> Vec<Fact> {
        let waits = lock(&self.state).pool_waits.by_group(snapshot, now);
        waits
            .into_iter()
            .map(|(group, it)| it.fact(group))
            .collect()
    }

    /// Returns a description of the driver that has most recently held the Lease instead of this one.
    pub fn lease_holder(&self) -> Option<String> {
        lock(&self.state).blocks.lease_holder.clone()
    }

    /// See [`BlockTracker::obstacle`].
    pub fn obstacle(&self, group: &Group, view: &GroupView, since: Time) -> Option<Blocked> {
        lock(&self.state).blocks.obstacle(group, view, since)
    }

    /// Returns the server's latest message about the group's creates of this category.
    pub fn refusal(&self, group: &Group, unmet: Unmet) -> Option<String> {
        lock(&self.state)
            .refused
            .get(&(group.clone(), unmet))
            .cloned()
    }

    /// Records the server's message if a create was rejected.
    pub fn on_action_completed(&self, id: ActionId, outcome: &Outcome) {
        let mut state = lock(&self.state);
        let Some((group, is_claim)) = state.creates.remove(&id) else {
            return;
        };
        (state.blocks.start_check).on_create_completed(is_claim, outcome);
        let Outcome::Refused(refusal) = outcome else {
            return;
        };
        let Some(message) = refusal.message().map(of_refusal) else {
            return;
        };
        let unmet = match refusal {
            Refusal::Quota(_) => Unmet::Quota,
            // A rejected pod is a failure, whereas a rejected claim holds its group.
            Refusal::Forbidden(_) | Refusal::Invalid(_) if !is_claim => {
                return state.record_failure(group, message);
            }
            _ => Unmet::NotPermitted,
        };
        state.refused.insert((group, unmet), message);
    }

    /// Records executor starts, short-lived exits, failures to start and backoffs.
    pub fn on_notice(&self, notice: &Notice, snapshot: &Snapshot) {
        lock(&self.state).blocks.on_notice(notice, snapshot);
        match notice {
            Notice::Started { executor, .. } => {
                let now = snapshot.now();
                lock(&self.state).started.insert(*executor, now);
            }
            Notice::Lost {
                executor, cause, ..
            } => {
                let mut state = lock(&self.state);
                state.pool_waits.remove(*executor);
                let (started_at, short_life) = (state.started.remove(executor), state.short_life);
                let Some(record) = snapshot.executor(*executor) else {
                    return;
                };
                let group = record.group();
                match started_at {
                    Some(started_at) => {
                        let lifetime = snapshot.now().since(started_at);
                        let is_short_lived = short_life.is_some_and(|short| lifetime < short);
                        if is_short_lived && *cause == Cause::Completed {
                            *state.short_lived.entry(group.clone()).or_default() += 1;
                        }
                    }
                    // The rejection was already recorded by `on_action_completed`.
                    None if matches!(cause, Cause::CreateRejected { .. }) => {}
                    // The executor did run, but exited before this controller saw it running.
                    None if matches!(cause, Cause::AppFailed { .. } | Cause::OomKilled) => {}
                    None if cause.is_failure() => {
                        drop(state);
                        self.on_failed_to_start(group, *executor, record.uid());
                    }
                    None => {}
                }
            }
            _ => {}
        }
    }

    /// Records why an executor failed to start, or queues it for an Events lookup if the reason is
    /// unknown.
    fn on_failed_to_start(&self, group: &Group, executor: ExecutorId, uid: Option<&Uid>) {
        let reason = self.reason_for(executor);
        let mut state = lock(&self.state);
        match reason {
            Some(reason) => state.record_failure(group.clone(), reason.says),
            None if state.unexplained.len() < MAX_FAILURE_REASONS => {
                // Without a UID, the pod's Events cannot be told from an earlier pod's.
                let entry = uid.map(|uid| (group.clone(), executor, uid.clone(), false));
                state.unexplained.extend(entry);
            }
            None => {}
        }
    }

    /// Clears the recorded rejections and failures of groups that have reached their target.
    pub fn clear_converged_groups(&self, status: &Status) {
        let mut state = lock(&self.state);
        if state.refused.is_empty() && state.failed.is_empty() && state.short_lived.is_empty() {
            return;
        }
        let is_off_target = |group: &Group| {
            let group = status.groups.get(group);
            group.is_some_and(|group| !group.unmet.is_empty())
        };
        state.refused.retain(|(group, _), _| is_off_target(group));
        state.failed.retain(|group, _| is_off_target(group));
        state.short_lived.retain(|group, _| is_off_target(group));
    }

    /// Returns the server's latest message for each group whose creates are held.
    pub fn refusals(&self) -> BTreeMap<(Group, Unmet), String> {
        lock(&self.state).refused.clone()
    }

    /// Updates the number of executors waiting in an admission queue.
    pub fn update_queued(&self, snapshot: &Snapshot) {
        let queued = snapshot.queued();
        let queued = queued.map(|(group, count)| (group.clone(), count));
        lock(&self.state).queued = queued.collect();
    }

    /// Returns the number of executors in each group that are waiting in an admission queue.
    pub fn queued(&self) -> BTreeMap<Group, u64> {
        lock(&self.state).queued.clone()
    }

    /// Returns why `executor` is not running, from its pod's status or else from its Events.
    pub fn reason_for(&self, executor: ExecutorId) -> Option<PendingReason> {
        let from_status = inspect(&*self.cluster).waits_for(&executor.pod_name(&self.fleet));
        from_status.or_else(|| {
            let state = lock(&self.state);
            // A reason from Events is stale once the executor has started.
            let reason = state.from_events.get(&executor);
            reason
                .filter(|_| !state.started.contains_key(&executor))
                .cloned()
        })
    }

    /// Returns the known reasons why each group is below its target.
    pub fn reasons(&self, status: &Status, snapshot: &Snapshot) -> Reasons {
        let mut counted: BTreeMap<(Group, Unmet, String), u64> = BTreeMap::new();
        for (group, _) in status.groups.iter().filter(|(_, it)| has_pending(it)) {
            for executor in pending(snapshot, group) {
                let Some(reason) = self.reason_for(executor) else {
                    continue;
                };
                let unmet = match reason.unscheduled {
                    true => Unmet::WaitingForSchedule,
                    false => Unmet::Starting,
                };
                *counted
                    .entry((group.clone(), unmet, reason.says))
                    .or_default() += 1;
            }
        }
        // A worker can run while another container of its pod cannot start.
        let groups = status.groups.iter();
        for (group, _) in groups.filter(|(_, it)| it.reasons.contains_key(&Reason::PodNotReady)) {
            for reason in unready(snapshot, group).filter_map(|id| self.reason_for(id)) {
                let key = (group.clone(), Unmet::WaitingForRegistration, reason.says);
                *counted.entry(key).or_default() += 1;
            }
        }
        let mut reasons = Reasons::new();
        let mut add =
            |group: &Group, unmet: Unmet, executors: u64, failed: bool, message: String| {
                let group_reasons = reasons.entry(group.clone()).or_default();
                group_reasons.entry(unmet).or_default().push(ReasonSummary {
                    executors,
                    failed,
                    says: message,
                });
            };
        for ((group, unmet, message), executors) in counted {
            add(&group, unmet, executors, false, message);
        }
        let state = lock(&self.state);
        for ((group, unmet), message) in &state.refused {
            add(group, *unmet, 0, false, message.clone());
        }
        for (group, _) in snapshot.released_gangs() {
            add(group, Unmet::BackingOff, 0, false, GANG_RELEASED.to_owned());
        }
        for (group, executors) in &state.short_lived {
            let lifetime = state.short_life.unwrap_or_default().0 / 1000;
            let message = format!("exited with code 0 within {lifetime}s (short_life)");
            add(group, Unmet::BackingOff, *executors, false, message);
        }
        for (group, failures) in &state.failed {
            let Some(unmet) = status.groups.get(group).and_then(unmet_for_failures) else {
                continue;
            };
            for (message, executors) in failures {
                add(group, unmet, *executors, true, message.clone());
            }
        }
        drop(state);
        for (group, group_reasons) in &mut reasons {
            let unmet = status.groups.get(group).map(|group| &group.unmet);
            group_reasons.retain(|key, _| unmet.is_some_and(|unmet| unmet.contains_key(key)));
            for entries in group_reasons.values_mut() {
                entries.sort_by(|a, b| (b.executors, &a.says).cmp(&(a.executors, &b.says)));
            }
        }
        reasons.retain(|_, group_reasons| !group_reasons.is_empty());
        reasons
    }
}

fn has_pending(group: &GroupStatus) -> bool {
    let unmet = [Unmet::Starting, Unmet::WaitingForSchedule];
    unmet.iter().any(|reason| group.unmet.contains_key(reason))
}

/// Returns the `Unmet` category under which a group's failures to start are listed.
fn unmet_for_failures(group: &GroupStatus) -> Option<Unmet> {
    let first = [Unmet::Halted, Unmet::BackingOff];
    let held = first
        .into_iter()
        .find(|reason| group.unmet.contains_key(reason));
    held.or_else(|| group.unmet.keys().next().copied())
}

/// Returns the group's executors whose pods exist but are not running yet.
fn pending<'a>(snapshot: &'a Snapshot, group: &'a Group) -> impl Iterator<Item = ExecutorId> {
    snapshot.executors_in(group).filter_map(|(id, executor)| {
        matches!(executor.class()?, Class::Created | Class::Pending).then_some(id)
    })
}

/// Returns the group's running executors whose pods are not Ready.
fn unready<'a>(snapshot: &'a Snapshot, group: &'a Group) -> impl Iterator<Item = ExecutorId> {
    snapshot.executors_in(group).filter_map(|(id, executor)| {
        (executor.class()? == Class::Running && !executor.is_pod_ready()).then_some(id)
    })
}

/// Monitors pending executors until the fleet ends. Reports each persistent reason once, and reads
/// the Events of stuck pods.
pub(crate) async fn monitor_pending(
    pending_reasons: PendingReasons,
    mut status: watch::Receiver<Arc<Status>>,
    inputs: mpsc::UnboundedSender<Message>,
    events: mpsc::UnboundedSender<Event>,
) {
    let mut filter = GroupFilter::default();
    // Returns a status with only the groups that are off target, or `None` if there are none.
    let mut off_target = |status: &Arc<Status>| {
        let groups = filter.update(status, |_, group| !group.unmet.is_empty());
        let groups = groups
            .iter()
            .map(|it| (it.clone(), status.groups[it].clone()));
        let mut subset = Status::default();
        subset.groups = groups.collect();
        Some(subset).filter(|it| !it.groups.is_empty())
    };
    let mut monitor = Monitor::default();
    loop {
        let latest = off_target(&status.borrow_and_update());
        let Some(latest) = latest else {
            monitor = Monitor {
                forbidden_at: monitor.forbidden_at,
                ..Monitor::default()
            };
            lock(&pending_reasons.state).from_events.clear();
            match status.changed().await {
                Ok(()) => continue,
                Err(_) => return,
            }
        };
        let executors: u64 = latest.groups.values().map(|group| group.counting).sum();
        let executors = u32::try_from(executors).unwrap_or(u32::MAX);
        let interval = POLL_INTERVAL.max(POLL_INTERVAL_PER_EXECUTOR * executors);
        sleep(interval).await;
        let Ok(snapshot) = query(&inputs, Message::Snapshot).await else {
            return;
        };
        let status = off_target(&status.borrow()).unwrap_or_default();
        let reasons = pending_reasons.reasons(&status, &snapshot);
        let mut diagnostics = monitor.stalls.update(&status, &reasons, interval);
        diagnostics.extend(monitor.new_diagnostics(&status, reasons));
        let emit = |diagnostic: Diagnostic| {
            tracing::warn!(target: "evenkeel::runtime::reporting::pending_reasons", "{diagnostic}");
            let _ = events.send(Event::Trouble(diagnostic.into()));
        };
        diagnostics.into_iter().for_each(emit);
        let warning = monitor
            .read_events(&pending_reasons, (&status, &snapshot), &inputs)
            .await;
        warning.into_iter().for_each(emit);
    }
}

#[derive(Default)]
struct Monitor {
    /// When each reason first appeared, or `None` once it has been reported.
    known: BTreeMap<(Group, Unmet, bool, String), Option<Instant>>,
    /// For each pending executor whose status gives no reason: when it was first seen, and when its
    /// Events were last read.
    silent: BTreeMap<ExecutorId, (Instant, Option<Instant>)>,
    /// When a read of Events was last forbidden.
    forbidden_at: Option<Instant>,
    stalls: Stalls,
}

impl Monitor {
    /// Returns diagnostics for reasons that have persisted long enough and have not been reported
    /// since their group last converged.
    fn new_diagnostics(&mut self, status: &Status, reasons: Reasons) -> Vec<Diagnostic> {
        let is_off_target = |group: &GroupStatus| !group.unmet.is_empty();
        self.known
            .retain(|(group, ..), _| status.groups.get(group).is_some_and(is_off_target));
        let now = Instant::now();
        let (mut diagnostics, mut present) = (Vec::new(), BTreeSet::new());
        for (group, group_reasons) in reasons {
            for (unmet, entries) in group_reasons {
                for reason in entries {
                    let mut message = reason.says.clone();
                    // These messages contain counts that change constantly, so ignore digits when
                    // comparing them.
                    if matches!(unmet, Unmet::WaitingForSchedule | Unmet::Quota) {
                        message.retain(|c| !c.is_ascii_digit());
                    }
                    let key = (group.clone(), unmet, reason.failed, message);
                    let since = self.known.entry(key.clone()).or_insert(Some(now));
                    let delay = match is_pull(&reason.says) {
                        true => PULL_REPORT_DELAY,
                        false => REPORT_DELAY,
                    };
                    if since.is_some_and(|since| now - since >= delay) {
                        *since = None;
                        diagnostics.push(Diagnostic::ExecutorsPending {
                            group: group.clone(),
                            unmet,
                            reason,
                        });
                    }
                    present.insert(key);
                }
            }
        }
        let is_full = self.known.len() > MAX_REPORTED_REASONS;
        self.known
            .retain(|key, since| present.contains(key) || (since.is_none() && !is_full));
        diagnostics
    }

    /// Reads the Events of one executor: an unexplained failure if there is one, otherwise the most
    /// overdue stuck pod. Returns a warning the first time that reading is forbidden.
    async fn read_events(
        &mut self,
        pending_reasons: &PendingReasons,
        (status, snapshot): (&Status, &Snapshot),
        inputs: &mpsc::UnboundedSender<Message>,
    ) -> Option<Diagnostic> {
        let now = Instant::now();
        let pod = |executor: &ExecutorId| executor.pod_name(&pending_reasons.fleet);
        let has_no_status_reason = |executor: &ExecutorId| {
            inspect(&*pending_reasons.cluster)
                .waits_for(&pod(executor))
                .is_none()
        };
        let silent = status
            .groups
            .keys()
            .flat_map(|group| pending(snapshot, group));
        let silent: BTreeSet<_> = silent.filter(has_no_status_reason).collect();
        self.silent.retain(|executor, _| silent.contains(executor));
        lock(&pending_reasons.state)
            .from_events
            .retain(|executor, _| {
                silent.contains(executor) || snapshot.executor(*executor).is_some()
            });
        for executor in silent {
            self.silent.entry(executor).or_insert((now, None));
        }
        if self
            .forbidden_at
            .is_some_and(|at| now - at < FORBIDDEN_RETRY_INTERVAL)
        {
            return None;
        }
        let unexplained = lock(&pending_reasons.state).unexplained.pop_front();
        let (failed, executor, uid) = match unexplained {
            Some((group, executor, uid, is_retry)) => (Some((group, is_retry)), executor, uid),
            None => {
                let due = self.silent.iter_mut().filter(|(_, (since, read_at))| {
                    now - *since >= STUCK_AFTER
                        && read_at.is_none_or(|at| now - at >= EVENTS_REREAD_INTERVAL)
                });
                let (executor, (_, read_at)) =
                    due.min_by_key(|(_, (since, read_at))| (*read_at, *since))?;
                *read_at = Some(now);
                (
                    None,
                    *executor,
                    snapshot.executor(*executor)?.uid()?.clone(),
                )
            }
        };
        let reason = match timeout(
            EVENTS_TIMEOUT,
            inspect(&*pending_reasons.cluster).reason_from_events(&pod(&executor), &uid),
        )
        .await
        {
            Ok(Ok(reason)) => reason,
            Ok(Err(Failure::Forbidden)) => return self.on_forbidden(now),
            Ok(Err(_)) | Err(_) => {
                // A stuck pod is retried after the others. A failed executor is retried only once.
                let failed = failed.filter(|(_, is_retry)| !is_retry);
                let failed = failed.map(|(group, _)| (group, executor, uid, true));
                lock(&pending_reasons.state).unexplained.extend(failed);
                return None;
            }
        };
        let mut state = lock(&pending_reasons.state);
        if let Some((group, _)) = failed {
            if let Some(found) = reason {
                state.record_failure(group, found.says);
            }
            return None;
        }
        // GROW-6: before Kubernetes 1.36, the kubelet reports an image pull in progress only in an
        // Event.
        let is_pulling = reason.as_ref().is_some_and(PendingReason::is_pull);
        let was_pulling = state
            .from_events
            .get(&executor)
            .is_some_and(PendingReason::is_pull);
        // Resend the flag on every read, because a pod update may have cleared it in the core. The
        // core ignores duplicates.
        if is_pulling || was_pulling {
            let report = Report::Cluster(executor, ClusterMetric::Pulling(is_pulling));
            let _ = inputs.send(Input::Report(report).into());
        }
        match reason {
            Some(found) => drop(state.from_events.insert(executor, found)),
            None if was_pulling => drop(state.from_events.remove(&executor)),
            None => {}
        }
        None
    }

    /// Records that reading Events is forbidden. Returns a warning the first time.
    fn on_forbidden(&mut self, now: Instant) -> Option<Diagnostic> {
        let is_first = self.forbidden_at.replace(now).is_none();
        is_first.then_some(Diagnostic::ListEventsForbidden)
    }
}
