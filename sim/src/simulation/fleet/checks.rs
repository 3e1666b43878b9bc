//! The invariants of a Fleet, which use what really runs in its pods.
//!
//! - **W1**: no pod is deleted during a task, unless a limit has passed, its node is about to be lost,
//!   its reports don't arrive, the operator is uninstalled, or it finishes its tasks on SIGTERM.
//! - **W2**: once the faults have ended, every unwanted pod without a task goes within a bound. No
//!   worker is kept after its drain request.
//! - **W3**: while requests succeed, each SIGTERM that is due comes within a bound, also after a failover.
//! - **W4**: once the faults have ended, every evicted pod without a task goes within a bound. A dry
//!   run removes none.
//! - **W5**: one pass of a descheduler stops at most a quarter of the workers, or one.
//! - **W6**: while requests succeed, a draining pod's gate closes, and the conditions say when a worker
//!   cannot reach the operator.
//! - **W7**: a converged Fleet's pods, Lease and Secrets have their owners, and its budget is right.
//! - **W8**: a takeover never leaves the Deployment and the Fleet with fewer workers than there were.

use super::{Fleet, pod::Pod, wall};
use crate::{simulation::Simulation, test_case::Workers};
use evenkeel::{
    core::{
        ExecutorId, Span, Time,
        operator::{Coverage, Errors, SILENCE},
    },
    fake::Kind,
};

/// W2, W4: how long a pod may stay without a task.
const REMOVAL_BOUND: Span = Span::seconds(180);
/// W3, W6: how long the operator may take.
const REACTION_BOUND: Span = Span::seconds(20);

/// The client that has deleted a pod.
#[derive(Clone, Copy, Debug)]
pub(in crate::simulation) enum Deleter {
    /// The process with this number.
    Controller(u32),
    /// The webhook, with whether it knew that the Fleet's workers report.
    Webhook(bool),
    GarbageCollector,
}

impl Fleet {
    /// Returns the earliest limit of a drain that began at `chosen_at`, and of an eviction at `evicted_at`.
    fn limit(&self, chosen_at: Option<Time>, evicted_at: Option<Time>) -> Option<Time> {
        let after = |since: Option<Time>, timeout: Option<Span>| Some(since?.after(timeout?));
        let limits = [
            after(chosen_at, self.plan.busy_timeout),
            after(evicted_at, self.plan.busy_timeout),
            after(evicted_at, self.plan.eviction_timeout),
            after(evicted_at, self.plan.max_eviction_timeout),
        ];
        limits.into_iter().flatten().min()
    }

    fn is_misdirected(&self, pod: &Pod) -> bool {
        pod.url != self.moves && pod.is_recorded && self.plan.workers != Workers::Probed
    }
}

impl Simulation {
    /// Records that a kubelet has seen a pod's deletion.
    pub(super) fn on_pod_deleted(&mut self, id: ExecutorId, is_collected: bool) {
        if is_collected {
            self.check_delete(id, Deleter::GarbageCollector);
        } else if let Some(pod) = self.fleet().pods.get_mut(&id) {
            pod.is_deleted = true;
        }
    }

    /// Checks W1.
    pub(in crate::simulation) fn check_delete(&mut self, id: ExecutorId, deleter: Deleter) {
        let now = self.world.now();
        let Some(pod) = self.fleet().pods.get_mut(&id) else {
            return;
        };
        let has_several = pod.programs().any(|it| it.tasks(now) > 1);
        let (was_deleted, has_task) = (
            std::mem::replace(&mut pod.is_deleted, true),
            pod.has_task(now),
        );
        if was_deleted {
            return;
        }
        let excuse = match (has_task, pod.handles_sigterm) {
            (false, _) => Some("delete"),
            (true, true) if has_several => Some("SIGTERM during several tasks"),
            (true, true) => Some("SIGTERM during a task"),
            (true, false) => self.excuse_for_cut(id, deleter),
        };
        match excuse {
            Some(situation) => self.note(situation),
            None => self.violate(
                "W1",
                format!("pod {id} was deleted during a task, by {deleter:?}"),
            ),
        }
    }

    fn excuse_for_cut(&self, id: ExecutorId, deleter: Deleter) -> Option<&'static str> {
        let (now, fleet) = (self.world.now(), self.fleet.as_ref()?);
        let pod = &fleet.pods[&id];
        let programs = pod.containers.iter().flat_map(|it| &it.programs);
        // The time since which all its tasks have run without the operator's permission.
        let unasked = programs
            .filter(|it| it.has_task(now))
            .map(|it| it.unasked_at)
            .min()
            .flatten();
        let serial = match deleter {
            Deleter::GarbageCollector => {
                return fleet.is_lease_stale.then_some("task without an operator");
            }
            Deleter::Webhook(expects_reports) => {
                return (unasked.is_some() && !expects_reports).then_some("unasked task");
            }
            Deleter::Controller(serial) => serial,
        };
        let evicted_at = match fleet.plan.has_standing_budget {
            true => pod.chosen_at.filter(|_| pod.was_on_marked_node),
            false => pod.evicted_at,
        };
        if fleet
            .limit(pod.chosen_at, evicted_at)
            .is_some_and(|at| at <= now)
        {
            return Some("task beyond a limit");
        }
        if pod.doomed_at.is_some() {
            return Some("task on a doomed node");
        }
        let is_overdue = pod.chosen_at.is_some_and(|at| now >= at.after(SILENCE));
        let has_missed_report =
            pod.missed_report_at.after(Span::seconds(5)) >= pod.last_report_at();
        let is_cut_off = now < fleet.partitioned_until || pod.url != fleet.moves;
        if is_overdue && (has_missed_report || is_cut_off) {
            return Some("task of an unreachable worker");
        }
        // Only an operator that has started since, and that hears the worker, can protect such a task.
        let (since, operator) = (unasked?, fleet.operators.get(&serial));
        let has_returned = self.process(serial).is_some_and(|it| it.started > since);
        let is_heard = operator
            .and_then(|it| it.acts_since)
            .is_some_and(|at| pod.missed_report_at < at);
        let template = self.setup.versions[&self.group()][pod.version];
        let can_assume = operator.is_some_and(|it| it.inherited_reporting.contains(&template))
            && fleet.plan.workers == Workers::Reporting(1)
            && fleet.disturbed_until < since
            && pod.containers.iter().all(|it| !it.has_exited_since(since));
        let is_protected =
            has_returned && is_heard && (can_assume || !fleet.plan.is_single_threaded);
        (!is_protected).then_some("unasked task")
    }

    pub(super) fn check_pace(&mut self, stopped: u64) {
        let limit = (self.desired.groups[&self.group()].target / 4).max(1);
        if stopped > limit {
            self.violate(
                "W5",
                format!("one pass of a descheduler has stopped {stopped} workers"),
            );
        }
    }

    pub(super) fn check_takeover(&mut self, replicas: u64, ready: u64) {
        self.note("scaled Deployment");
        if replicas + ready < self.fleet().plan.deployment {
            let what =
                format!("the Deployment was scaled to {replicas}, with {ready} ready workers");
            self.violate("W8", what);
        }
    }

    pub(super) fn has_wanted_pods(&self) -> bool {
        let fleet = self.fleet.as_ref().expect("a Fleet");
        let desired = &self.desired.groups[&self.group()];
        let version = self.version_of(desired.template);
        let is_wanted =
            |pod: &Pod| pod.version == version && pod.address.is_some() && pod.eviction.is_none();
        fleet.healed_at.is_some()
            && fleet.pods.len() as u64 == desired.target
            && fleet.pods.values().all(is_wanted)
    }

    /// Returns the invariant that keeps a Fleet from having converged, if there is one.
    pub(in crate::simulation) fn unconverged_fleet(&self) -> Option<(&'static str, String)> {
        let fleet = self.fleet.as_ref()?;
        if !self.has_wanted_pods() || !fleet.has_drained_all || !fleet.marks.is_empty() {
            return Some((
                "W2",
                format!("the Fleet has not converged: {:?}", fleet.pods),
            ));
        }
        let owners = [&fleet.uid, &fleet.lease].map(Option::as_deref);
        let mut pods = self.world.pods().map(|it| &it.metadata);
        let enough = fleet.pods.len().min(8);
        let users = |name: &str| {
            self.secret_history
                .references
                .iter()
                .filter(|(pod, secret)| ***secret == *name && self.world.pod(pod).is_some())
                .count()
        };
        let mut secrets = self.world.objects(Kind::Secrets);
        let problem = if pods.any(|pod| {
            owners
                .iter()
                .any(|uid| pod.owner_references.iter().all(|it| Some(&*it.uid) != *uid))
        }) {
            "a pod lacks an owner"
        } else if !fleet
            .lease_owners
            .iter()
            .eq(fleet.uid.iter().chain(&fleet.installation))
        {
            "the Lease has the wrong owners"
        } else if secrets.any(|it| it.owner_references.len() < users(&it.name).min(enough)) {
            "a Secret lacks owners"
        } else if fleet.budget != fleet.plan.has_standing_budget.then_some(Coverage::All) {
            "the budget is wrong"
        } else {
            return None;
        };
        Some(("W7", problem.to_owned()))
    }

    pub(super) fn check_fleet(&mut self) {
        if !self.network.queued_faults.is_empty() {
            let (now, fleet) = (self.world.now(), self.fleet());
            fleet.disturbed_until = fleet.disturbed_until.max(now.after(REMOVAL_BOUND));
        }
        if let Some((invariant, what)) = self.find_overdue_pod() {
            self.violate(invariant, what);
        }
    }

    /// Returns whether a process counts on a probed worker that takes no more tasks.
    fn keeps_drained(&self, serial: u32, id: ExecutorId) -> bool {
        let fleet = self.fleet.as_ref().expect("a Fleet");
        let mut programs = fleet.pods[&id]
            .containers
            .iter()
            .flat_map(|it| &it.programs);
        let snapshot = self.process(serial).map(|it| it.controller().snapshot());
        fleet.plan.workers == Workers::Probed
            && programs.any(|it| it.is_stopping)
            && snapshot.is_some_and(|it| it.executor(id).is_some_and(|it| it.counts()))
    }

    fn find_overdue_pod(&self) -> Option<(&'static str, String)> {
        let (now, fleet, serial) = (self.world.now(), self.fleet.as_ref()?, self.leader()?);
        let operator = fleet
            .operators
            .get(&serial)
            .filter(|_| fleet.lease.is_some())?;
        let able_at = operator.acts_since?.max(fleet.disturbed_until);
        let is_late =
            |due: Option<Time>, bound| due.is_some_and(|at| now > at.max(able_at).after(bound));
        let is_empty = self.desired.groups[&self.group()].target == 0;
        let pods = fleet.pods.iter().filter(|(_, pod)| !pod.is_deleted);
        pods.into_iter().find_map(|(id, pod)| {
            let idle_since = fleet
                .healed_at
                .map(|at| at.max(pod.busy_at).max(pod.created_at));
            let chosen_at = pod.last_choice.filter(|it| it.0 == serial).map(|it| it.1);
            let is_misdirected = fleet.is_misdirected(pod) && pod.is_running();
            let silent_at = is_misdirected.then(|| able_at.max(pod.changed_at).after(SILENCE));
            let signals = [
                chosen_at.filter(|_| pod.handles_sigterm),
                fleet.limit(pod.recorded_drain_at, pod.evicted_at),
                pod.doomed_at,
                chosen_at
                    .zip(silent_at)
                    .map(|(at, silent_at)| at.after(SILENCE).max(silent_at)),
            ];
            let says_so = || {
                let snapshot = self
                    .process(serial)
                    .expect("the leader")
                    .controller()
                    .snapshot();
                let conditions =
                    operator
                        .machine
                        .conditions(wall(now), snapshot, &Errors::default());
                conditions.reporting.1 == "WorkersUnreachable"
            };
            let (invariant, what) = if is_empty && is_late(idle_since, REMOVAL_BOUND) {
                ("W2", "stays without a task")
            } else if is_late(Some(able_at), REACTION_BOUND) && self.keeps_drained(serial, *id) {
                ("W2", "has had its drain request, but is kept")
            } else if is_late(
                idle_since.zip(pod.eviction).map(|(at, it)| at.max(it.0)),
                REMOVAL_BOUND,
            ) {
                ("W4", "was evicted, but stays without a task")
            } else if is_late(signals.into_iter().flatten().min(), REACTION_BOUND) {
                ("W3", "has not got the SIGTERM that is due")
            } else if pod.gate == Some(true)
                && pod.is_running()
                && is_late(
                    pod.recorded_drain_at.map(|at| at.max(pod.changed_at)),
                    REACTION_BOUND,
                )
            {
                ("W6", "drains with an open gate")
            } else if is_late(silent_at, REACTION_BOUND) && !says_so() {
                ("W6", "cannot reach the operator, but no condition says so")
            } else {
                return None;
            };
            Some((invariant, format!("pod {id} {what}: {pod:?}")))
        })
    }
}
