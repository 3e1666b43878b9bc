//! S10: a claim is used by at most one existing pod. A finished pod that is kept (END-2) holds no
//! claim. A running executor is never deleted because of a claim that exists and was never assigned
//! to another executor.
//!
//! No controller can foresee a create from a dead controller, a timed-out create that is applied
//! late, or a request that a proxy duplicated. Conflicts that these cause are allowed, but must be
//! resolved eventually. This also applies to a pod that lost the fleet label without the controller
//! observing it.

use super::{ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    ExecutorId, Name, Output,
    output::{Action, Why},
};
use std::collections::{BTreeMap, BTreeSet};

/// Checks invariant S10.
#[derive(Clone, Debug, Default)]
pub struct ExclusiveClaims {
    /// Executors whose create was applied late, or after its sender had died.
    late_creates: BTreeSet<ExecutorId>,
    /// For each claim, the executors whose creates referenced it.
    assignees: BTreeMap<Name, BTreeSet<ExecutorId>>,
    /// Claims that a controller tried to delete. A pod that appears late and uses one of them may
    /// be deleted too.
    deleted: BTreeSet<Name>,
}

impl Invariant for ExclusiveClaims {
    fn name(&self) -> &'static str {
        "S10"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[
            FactKind::PodChanged,
            FactKind::RequestArrived,
            FactKind::Output,
        ]
    }

    fn is_stateful(&self) -> bool {
        true
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        let (executor, view) = match fact {
            Fact::Output {
                output:
                    Output::Execute {
                        action, why: rule, ..
                    },
                ..
            } => return self.check_action(action, *rule, ground_truth),
            Fact::RequestArrived {
                process,
                action: Action::Create { executor, .. },
                late,
                ..
            } => {
                if *late || !ground_truth.processes.contains_key(process) {
                    self.late_creates.insert(*executor);
                }
                return Ok(());
            }
            Fact::PodChanged {
                executor: Some(executor),
                view,
                gone: false,
            } => (*executor, view),
            _ => return Ok(()),
        };
        if view.claims.is_empty()
            || ground_truth.pods.contains_key(&view.name)
            || self.late_creates.contains(&executor)
        {
            return Ok(());
        }
        for other in ground_truth.pods.values() {
            let mut claims = other.view.claims.iter();
            let Some(claim) = claims.find(|claim| view.claims.contains(claim)) else {
                continue;
            };
            let Some(id) = other.executor.filter(|id| !self.late_creates.contains(id)) else {
                continue;
            };
            let records = || {
                let models = ground_truth.processes.values();
                let records = models.filter_map(|model| model.executors.get(&id));
                records.filter(|record| record.uid.is_some())
            };
            // Only the controller that created the other pod can know that it still exists after it
            // left the watch.
            let creator = ground_truth.ids.get(&executor).copied();
            let record = creator.and_then(|process| ground_truth.executor_record(process, id));
            let left_view = other.is_alive()
                && record.is_some_and(|record| record.left_view && record.creates > 0);
            // The pod lost the fleet label while terminating, so every controller considers it
            // gone.
            let observed_gone = records().next().is_some() && records().all(|record| record.gone);
            // The pod was never observed, and a list wrongly omitted it.
            let omitted =
                record.is_some_and(|record| record.omitted_after_create && record.lost.is_some());
            let unseen = !other.is_in_view() || other.was_out_of_view || observed_gone || omitted;
            if !left_view && unseen {
                continue;
            }
            return violated(format!(
                "pods {} and {} both use claim {claim}",
                other.view.name, view.name
            ));
        }
        Ok(())
    }

    fn check_converged(
        &mut self,
        ground_truth: &GroundTruth,
        _converged: &ConvergedFleet<'_>,
    ) -> Result {
        let mut held = BTreeSet::new();
        let live = ground_truth
            .pods
            .values()
            .filter(|pod| pod.is_alive() && pod.is_in_view());
        for claim in live.flat_map(|pod| &pod.view.claims) {
            if !held.insert(claim) {
                return violated(format!("several pods use claim {claim} after convergence"));
            }
        }
        Ok(())
    }
}

impl ExclusiveClaims {
    fn check_action(&mut self, action: &Action, rule: Why, ground_truth: &GroundTruth) -> Result {
        match action {
            Action::Create {
                executor, claims, ..
            } => {
                for claim in claims {
                    let assignees = self.assignees.entry(claim.clone()).or_default();
                    assignees.insert(*executor);
                }
                Ok(())
            }
            Action::DeleteClaim { name } => {
                self.deleted.insert(name.clone());
                Ok(())
            }
            Action::Delete { executor, .. } if rule == Why::Claim && !ground_truth.claims_lost => {
                let pod = ground_truth
                    .pods
                    .get(&executor.pod_name(&ground_truth.fleet));
                let running_pod = pod.filter(|pod| pod.is_running());
                let is_exclusive = |claim: &Name| {
                    let assignees = self.assignees.get(claim);
                    assignees.is_some_and(|executors| executors.len() == 1)
                        && !self.deleted.contains(claim)
                };
                if running_pod.is_some_and(|pod| pod.view.claims.iter().all(is_exclusive)) {
                    return violated(format!(
                        "running executor {executor} was deleted because of a claim that no \
                         other executor was assigned"
                    ));
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }
}
