//! Tracks the executors' owner (LIVE-3). The owner can be recreated under the same name, for
//! example by deleting a Deployment and applying it again. It then has a new UID, and the garbage
//! collector deletes every object that references the old one.
//!
//! Pods and claims can also lose their reference, for example in a restore from a backup. The
//! runtime then re-reads the owner and adds it again.

use crate::{
    diagnostic::Diagnostic,
    explanations,
    task::{Task, TaskResult},
};
use evenkeel_api::pod::OwnerReference;
use evenkeel_core::{
    input::Failure,
    observed::{Denial, Refusal},
    output::Action,
    plan::Problem,
};
use evenkeel_port::{Cluster, Ownership, PodFilter, util::lock};
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout};

/// Minimum interval between reads of the owner.
const RECHECK_INTERVAL: Duration = Duration::from_secs(10);

/// The known state of the executors' owner.
#[derive(Debug, Default)]
pub(crate) struct OwnerState {
    /// Whether all executors reference the owner, including those created by an earlier version.
    pub all_owned: bool,
    /// The progress of adding the owner to objects that were seen without one.
    repair: Repair,
    /// Why the last repair failed, until one succeeds.
    repair_failure: Option<Failure>,
    /// When the owner was last re-read.
    last_read: Option<Instant>,
    /// Whether a read is in flight or scheduled.
    is_reading: bool,
    /// Set while the owner does not exist. Creates are refused in the meantime.
    problem: Option<Problem>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Repair {
    #[default]
    NotNeeded,
    /// The repair starts once the owner has been re-read. A reference to an owner that no longer
    /// exists would make the garbage collector delete the executors.
    Due,
    Running,
    /// The repair failed, and is retried after the next list.
    Failed,
}

impl OwnerState {
    /// Makes the repair due again, for when the controller has regained the lease.
    pub fn on_repair_canceled(&mut self) {
        self.repair = Repair::Due;
    }

    /// Returns the current problems with the owner.
    pub fn problems(&self) -> impl Iterator<Item = Problem> {
        let not_set = self
            .repair_failure
            .clone()
            .map(|why| Problem::OwnerNotSet { why });
        self.problem.clone().into_iter().chain(not_set)
    }
}

async fn own(
    cluster: &dyn Cluster,
    owner: &OwnerReference,
    pods: &PodFilter,
) -> Result<(), Failure> {
    match cluster.ownership() {
        Some(ownership) => ownership.own(owner, pods).await,
        None => Ok(()),
    }
}

async fn owner_now(
    cluster: &dyn Cluster,
    owner: &OwnerReference,
) -> Result<Option<OwnerReference>, Failure> {
    match cluster.ownership() {
        Some(ownership) => ownership.owner_now(owner).await,
        None => Ok(Some(owner.clone())),
    }
}

impl Task {
    fn take_ownerless(&self) -> bool {
        self.cluster
            .ownership()
            .is_some_and(Ownership::take_ownerless)
    }

    /// Gives new executors the owner that the cluster has chosen.
    pub(super) fn set_default_owner(&mut self, owner: Option<OwnerReference>) {
        if self.requests().owner != owner {
            lock(&self.handle.desired).requests_mut().owner = owner;
            self.owner_state.problem = None;
            self.refresh_status();
        }
    }

    /// Starts a repair if the cluster has seen objects without an owner. `listed` is `true` if a
    /// list has just completed.
    pub(crate) fn check_ownerless(&mut self, listed: bool) {
        let is_due = match self.owner_state.repair {
            Repair::NotNeeded => self.take_ownerless() && self.requests().owner.is_some(),
            Repair::Due => true,
            Repair::Running => false,
            Repair::Failed => listed,
        };
        if is_due {
            self.owner_state.repair = Repair::Due;
            if !self.owner_state.is_reading {
                let since_read = self.owner_state.last_read.map(|at| at.elapsed());
                let delay = since_read.map(|elapsed| RECHECK_INTERVAL.saturating_sub(elapsed));
                self.read_owner(delay.unwrap_or_default());
            }
        }
    }

    fn start_owner_repair(&mut self, owner: OwnerReference) {
        self.owner_state.repair = Repair::Running;
        // The repair covers everything that has been seen so far.
        self.take_ownerless();
        let (cluster, pods) = (self.cluster.clone(), self.executor_pods.clone());
        let permit = self.write_permits.issue(self.controller.snapshot());
        self.tasks.spawn(async move {
            TaskResult::OwnerRepaired(permit.run(own(&*cluster, &owner, &*pods)).await)
        });
    }

    /// Records the result of a repair, and reports it unless it repeats the last failure.
    pub(crate) fn on_owner_repaired(&mut self, result: Result<(), Failure>) {
        let failure = result.err();
        self.owner_state.repair = match failure {
            Some(_) => Repair::Failed,
            None => Repair::NotNeeded,
        };
        if let Some(why) = failure
            .clone()
            .filter(|_| failure != self.owner_state.repair_failure)
        {
            self.emit_diagnostics([Diagnostic::OwnerNotSet { why }]);
        }
        self.owner_state.repair_failure = failure;
        self.refresh_status();
    }

    /// Corrects the references to an owner that must not be a controller. Runs once if it succeeds; otherwise it is
    /// retried after the next list.
    pub(crate) fn set_owner_references(&mut self) {
        let owner = self.requests().owner.clone();
        let is_non_controller = |owner: &OwnerReference| !owner.may_be_controller();
        let Some(owner) = owner.filter(is_non_controller) else {
            return;
        };
        if !std::mem::replace(&mut self.owner_state.all_owned, true) {
            // This call also covers the objects that have been seen without an owner.
            self.take_ownerless();
            let (cluster, pods) = (self.cluster.clone(), self.executor_pods.clone());
            let permit = self.write_permits.issue(self.controller.snapshot());
            self.tasks.spawn(async move {
                let owned = permit.run(own(&*cluster, &owner, &*pods)).await;
                if let Some(Err(why)) = &owned {
                    tracing::warn!(target: "evenkeel::runtime::task::owner", ?why, "cannot set the owner reference on all executors");
                }
                TaskResult::OwnerSet(owned == Some(Ok(())))
            });
        }
    }

    /// Re-reads the owner after another client deleted an executor. That client may be the garbage
    /// collector, if the owner is gone.
    pub(crate) fn recheck_owner(&mut self) {
        let read_recently = self
            .owner_state
            .last_read
            .is_some_and(|at| at.elapsed() < RECHECK_INTERVAL);
        if !self.owner_state.is_reading && !read_recently {
            self.read_owner(Duration::ZERO);
        }
    }

    fn read_owner(&mut self, delay: Duration) {
        let Some(owner) = self.requests().owner.clone() else {
            return;
        };
        (self.owner_state.last_read, self.owner_state.is_reading) = (Some(Instant::now()), true);
        let (cluster, time_limit) = (self.cluster.clone(), self.request_timeout());
        self.tasks.spawn(async move {
            sleep(delay).await;
            let found = timeout(time_limit, owner_now(&*cluster, &owner)).await;
            TaskResult::OwnerFetched(found.unwrap_or(Err(Failure::TimedOut)))
        });
    }

    /// Handles the result of re-reading the owner.
    pub(crate) fn on_owner_fetched(&mut self, found: Result<Option<OwnerReference>, Failure>) {
        self.owner_state.is_reading = false;
        let Some(known) = self.requests().owner.clone() else {
            return;
        };
        let is_repair_due = self.owner_state.repair == Repair::Due;
        match found {
            Ok(Some(owner)) => {
                if is_repair_due && self.controller.snapshot().is_acting() {
                    self.start_owner_repair(owner.clone());
                }
                if owner != known {
                    self.emit_diagnostics([Diagnostic::OwnerRecreated {
                        owner: owner.clone(),
                    }]);
                    lock(&self.handle.desired).requests_mut().owner = Some(owner);
                    self.owner_state.all_owned = false;
                }
                self.owner_state.problem = None;
            }
            Ok(None) if self.owner_state.problem.is_none() => {
                self.owner_state.problem = Some(Problem::OwnerMissing {
                    kind: known.kind.as_str().into(),
                    name: known.name.as_str().into(),
                });
                self.emit_diagnostics([Diagnostic::OwnerMissing { owner: known }]);
            }
            Ok(None) => {}
            Err(why) if is_repair_due => self.on_owner_repaired(Err(why)),
            Err(why) => {
                tracing::warn!(target: "evenkeel::runtime::task::owner", ?why, "cannot re-read the executors' owner")
            }
        }
        self.refresh_status();
        if self.owner_state.problem.is_some() {
            self.read_owner(RECHECK_INTERVAL);
        }
    }

    /// Refuses creates while the owner is missing, because the garbage collector would delete the
    /// new objects immediately.
    pub(crate) fn check_owner_exists(&self, action: &Action) -> Result<(), Refusal> {
        match (&self.owner_state.problem, action) {
            (Some(problem), Action::Create { .. } | Action::CreateClaim { .. }) => {
                Err(Refusal::NotPermitted(
                    Denial::OwnerMissing,
                    explanations::problem(problem).0.into(),
                ))
            }
            _ => Ok(()),
        }
    }
}
