//! The methods of [`Handle`] that query a fleet's status.

use super::{
    error::Closed,
    handle::Handle,
    message::{Message, query},
    reason_summary::Reasons,
    record::buffer::Flight,
    reporting::costs,
};
use crate::{
    Internals,
    status::{FleetStatus, GroupView, SpentView, group_views},
    verdict::{ConditionView, VerdictView},
};
use evenkeel_core::{
    ExecutorId, Group, Name, Snapshot, Spent, Status, Time,
    plan::{Reason, Unmet},
    verdict::{Subject, Verdict, Verdicts},
};
use evenkeel_port::util::{inspect, lock};
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::watch;

/// # Read the status
impl Handle {
    /// Returns a receiver for the latest status and its updates. Even the first status includes
    /// every configured group.
    ///
    /// Receivers wake in the order of these calls. tokio wakes the clones of one receiver in a random
    /// order, so call this once for each task if a simulated run must repeat.
    #[must_use]
    pub fn status(&self) -> watch::Receiver<Arc<Status>> {
        self.status.subscribe()
    }

    /// Returns the full fleet status, including the verdict and costs, as served by the control
    /// API. After the fleet has ended, returns the last status without those details.
    pub async fn fleet_status(&self) -> FleetStatus {
        let response = query(&self.inputs, Message::SnapshotAndStatus).await.ok();
        let status = match &response {
            Some((_, status, _)) => status.clone(),
            None => self.status.get(),
        };
        let mut fleet_status = FleetStatus {
            fleet: self.fleet.clone(),
            place: self.place(),
            now: self.now(),
            at_target: status.at_target,
            shutdown: Some(self.default_shutdown()),
            groups: group_views(&status, &self.queued()),
            problems: status.problems.iter().map(Into::into).collect(),
            findings: status.findings.iter().cloned().collect(),
            ..FleetStatus::default()
        };
        match response {
            Some((snapshot, _, verdicts)) => {
                self.add_snapshot_details(&mut fleet_status, &status, &snapshot);
                self.add_verdicts(&mut fleet_status, &verdicts);
                (self.pending_reasons).add_blocks(&mut fleet_status, &snapshot);
            }
            None => fleet_status.verdict = Internals(self).last_verdict().unwrap_or_default(),
        }
        fleet_status
    }

    /// Returns the fleet's name.
    #[must_use]
    pub fn fleet(&self) -> &Name {
        &self.fleet
    }

    /// Returns a human-readable description of the cluster, such as
    /// `namespace shop of https://10.0.0.1:6443`.
    #[must_use]
    pub fn place(&self) -> Option<String> {
        self.cluster.info().place
    }

    /// Returns the current time on the controller's clock. All times in a status refer to this
    /// clock.
    #[must_use]
    pub fn now(&self) -> Time {
        self.clock.now()
    }

    /// Returns the groups of a recent `status` with their queued executors.
    /// Unlike [`fleet_status`](Self::fleet_status), this does not wait, and omits the cluster's
    /// messages, blocks, pool waits, costs and the numbers of busy and idle workers.
    #[must_use]
    pub fn group_views(&self, status: &Status) -> BTreeMap<Group, GroupView> {
        group_views(status, &self.queued())
    }

    /// Returns the number of executors in each group that are waiting in an admission queue, such
    /// as Kueue's.
    #[must_use]
    pub fn queued(&self) -> BTreeMap<Group, u64> {
        self.pending_reasons.queued()
    }

    /// Adds pending reasons, costs, excluded nodes and active fallbacks from `snapshot` to
    /// `fleet_status`.
    fn add_snapshot_details(
        &self,
        fleet_status: &mut FleetStatus,
        status: &Status,
        snapshot: &Snapshot,
    ) {
        for (group, reasons) in self.compute_reasons(status, snapshot) {
            let Some(view) = fleet_status.groups.get_mut(&group) else {
                continue;
            };
            for (unmet, messages) in reasons {
                if let Some(unmet) = view.unmet.get_mut(&unmet) {
                    unmet.says = messages;
                }
            }
        }
        for (group, view) in &mut fleet_status.groups {
            let config = &lock(&self.desired).requests.config;
            (view.busy, view.idle) = snapshot.workers(config, group).unwrap_or_default();
            view.keeps_outdated = !config.group(group).roll.on_change;
        }
        let (spent, removed_groups, until) = self.compute_spending(snapshot);
        for (group, spent) in &spent {
            if let Some(view) = fleet_status.groups.get_mut(group) {
                view.spent = Some((*spent).into());
            }
        }
        if !spent.is_empty() || removed_groups != Spent::default() {
            let total = spent.into_values().fold(removed_groups, Spent::plus);
            fleet_status.spent = Some(SpentView {
                until,
                ..total.into()
            });
        }
        let excluded = snapshot.excluded_nodes();
        fleet_status.nodes_left_out = excluded.map(|(node, at)| (node.clone(), at)).collect();
        let in_use = snapshot.fallbacks_in_use();
        let in_use = in_use.map(|(group, in_use)| (group.clone(), in_use.into()));
        fleet_status.fallbacks_in_use = in_use.collect();
    }

    /// Adds the verdicts to a status that already has the cluster's messages.
    fn add_verdicts(&self, status: &mut FleetStatus, verdicts: &Verdicts) {
        let view = |verdict: &Verdict, group: Option<&Group>| {
            let mut view = VerdictView::new(verdict, |condition| {
                let group = condition.group.as_ref().or(group);
                let group = group.or(verdict.last_failure.as_ref().map(|it| &it.group));
                self.details(&condition.subject, group.map(|it| (it, &*status)))
            });
            if Internals(self).runs_processes() {
                view.conditions.iter_mut().for_each(for_processes);
            }
            view
        };
        let fleet = view(&verdicts.fleet, None);
        let groups = verdicts.groups.iter();
        let groups = Vec::from_iter(groups.map(|(name, it)| (name, view(it, Some(name)))));
        status.verdict = fleet;
        for (name, verdict) in groups {
            if let Some(group) = status.groups.get_mut(name) {
                group.verdict = Some(verdict);
            }
        }
    }

    /// Returns the cluster's messages about a condition of a group.
    fn details(&self, subject: &Subject, group: Option<(&Group, &FleetStatus)>) -> Vec<String> {
        let unmet = match subject {
            Subject::LeaseHeld => return Vec::from_iter(self.pending_reasons.lease_holder()),
            // For these, the message only repeats the reason.
            Subject::Reason(Reason::MaxCost | Reason::MaxExecutorHours) => None,
            Subject::Reason(reason) => reason.unmet(),
            Subject::Halted { .. } => Some(Unmet::Halted),
            _ => None,
        };
        let Some((unmet, (name, status))) = unmet.zip(group) else {
            return Vec::new();
        };
        match status.groups.get(name).and_then(|it| it.unmet.get(&unmet)) {
            Some(view) => view.says.iter().map(ToString::to_string).collect(),
            // The status omits a refusal while the next attempt is in progress.
            None => Vec::from_iter(self.pending_reasons.refusal(name, unmet)),
        }
    }

    fn compute_reasons(&self, status: &Status, snapshot: &Snapshot) -> Reasons {
        if status.groups.values().all(|group| group.unmet.is_empty()) {
            return Reasons::new();
        }
        let mut reasons = self.pending_reasons.reasons(status, snapshot);
        let wanted = lock(&self.desired);
        costs::explain(&mut reasons, status, snapshot, &wanted.requests.config);
        reasons
    }

    fn compute_spending(
        &self,
        snapshot: &Snapshot,
    ) -> (BTreeMap<Group, Spent>, Spent, Option<Time>) {
        let wanted = lock(&self.desired);
        let config = &wanted.requests.config;
        let spent = snapshot.spent(config, self.clock.now());
        (
            spent,
            snapshot.spent_before(),
            snapshot.spent_out_at(config),
        )
    }

    /// Returns the number of requests sent to the cluster so far, by Kubernetes verb.
    #[must_use]
    pub fn calls(&self) -> BTreeMap<&'static str, u64> {
        inspect(&*self.cluster).calls()
    }

    /// Returns the controller's current state. This is cheap because the data is shared, not
    /// copied.
    ///
    /// # Errors
    /// The fleet has ended.
    pub async fn snapshot(&self) -> Result<Snapshot, Closed> {
        query(&self.inputs, Message::Snapshot).await
    }

    /// Returns the most recent part of the flight record, or `None` unless
    /// [`record_in_memory`](super::FleetBuilder::record_in_memory) is enabled.
    ///
    /// # Errors
    /// The fleet has ended.
    pub async fn flight(&self) -> Result<Option<Flight>, Closed> {
        query(&self.inputs, Message::Flight).await
    }
}

/// Rewords a condition for local processes, which need no node.
fn for_processes(condition: &mut ConditionView) {
    if condition.status_reason() == Some(Reason::WaitingForSchedule) {
        "the process has not been started yet".clone_into(&mut condition.message);
        "if a cause is given, correct it; the driver keeps trying"
            .clone_into(&mut condition.remedy);
    }
}

impl Internals<'_> {
    /// Records the report of an executor that is an `evenkeel hire` process. Ignores the report of
    /// an executor that has ended.
    pub async fn report_hire(
        &self,
        executor: ExecutorId,
        report: super::HireReport,
    ) -> Result<(), Closed> {
        let snapshot = self.snapshot().await?;
        let known = snapshot.executor(executor);
        if known.is_some_and(|executor| !executor.has_ended()) {
            self.pending_reasons
                .with_pool_waits(|waits| waits.report(executor, report, self.now()));
        }
        Ok(())
    }

    /// Returns the executors in `snapshot` that wait for their pool.
    pub fn waiting_for_pool(&self, snapshot: &Snapshot) -> std::collections::BTreeSet<ExecutorId> {
        self.pending_reasons
            .with_pool_waits(|waits| waits.executors(snapshot, self.now()))
    }

    /// Returns a function that reads the server's latest message for each group whose creates are
    /// held. Unlike a handle, it does not keep the fleet running.
    pub fn refusals(&self) -> impl Fn() -> BTreeMap<(Group, Unmet), String> + Send + use<> {
        let pending_reasons = self.pending_reasons.clone();
        move || pending_reasons.refusals()
    }
}
