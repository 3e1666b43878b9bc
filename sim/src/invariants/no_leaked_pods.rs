//! S2: some time after the last fault, the fleet has no unwanted pods left, including finished
//! ones.
//!
//! A pod whose labels were replaced at admission is in no list. A controller that has been informed
//! of one must therefore delete it before it creates another pod in that group.

use super::{ConvergedFleet, Fact, FactKind, GroundTruth, Invariant, Result, violated};
use evenkeel::core::{
    ActionId, Group, Name, Output, Uid,
    observed::{Input, Outcome},
    output::Action,
};
use std::collections::BTreeMap;

/// Checks invariant S2.
#[derive(Clone, Debug, Default)]
pub struct NoLeakedPods {
    /// The group of each executor pod that was requested and has no response yet, by process.
    creates: BTreeMap<(u32, ActionId), Group>,
    /// The pods with replaced labels that each process knows about, by group.
    relabeled: BTreeMap<(u32, Group), Vec<(Name, Uid)>>,
}

impl Invariant for NoLeakedPods {
    fn name(&self) -> &'static str {
        "S2"
    }

    fn fact_kinds(&self) -> &'static [FactKind] {
        &[FactKind::Input, FactKind::Output]
    }

    fn check(&mut self, fact: &Fact<'_>, ground_truth: &GroundTruth) -> Result {
        match fact {
            Fact::Input {
                process,
                input: Input::Answered { action, outcome },
                ..
            } => {
                if let Some(group) = self.creates.remove(&(*process, *action))
                    && let Outcome::Exists(Some(pod)) = outcome
                    && pod.conditions.labels_changed
                {
                    let pods = self.relabeled.entry((*process, group)).or_default();
                    pods.push((pod.name.clone(), pod.uid.clone()));
                }
            }
            Fact::Output {
                process,
                output:
                    Output::Execute {
                        id,
                        action: Action::Create { group, .. },
                        ..
                    },
                ..
            } => {
                self.creates.insert((*process, *id), group.clone());
                let pods = self.relabeled.remove(&(*process, group.clone()));
                for (name, uid) in pods.unwrap_or_default() {
                    let pod = ground_truth.pods.get(&name);
                    if pod.is_some_and(|pod| pod.view.uid == uid && pod.view.deleting.is_none()) {
                        return violated(format!(
                            "a pod was created in group {group}, although pod {name}, whose labels \
                             were replaced, has not been deleted"
                        ));
                    }
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_converged(
        &mut self,
        ground_truth: &GroundTruth,
        converged: &ConvergedFleet<'_>,
    ) -> Result {
        let Some(model) = ground_truth.processes.get(&converged.process) else {
            return Ok(());
        };
        for pod in ground_truth.pods.values() {
            let view = &pod.view;
            let Some(id) = pod.executor.filter(|_| pod.is_in_view()) else {
                continue;
            };
            // A pod of the current incarnation that no controller requested is foreign. It is
            // reported, but never modified.
            let issued = ground_truth.ids.contains_key(&id) || id.incarnation < model.incarnation;
            let Some(group) = view.labels.group.as_ref().filter(|_| issued) else {
                continue;
            };
            if converged.broken_groups.contains(group)
                || view.name != id.pod_name(&ground_truth.fleet)
            {
                continue;
            }
            if pod.finished || view.deleting.is_some() {
                return violated(format!("pod {} has terminated but still exists", view.name));
            }
            if !model.groups.contains_key(group) {
                return violated(format!(
                    "pod {} belongs to group {group}, which is not in the desired state",
                    view.name
                ));
            }
        }
        Ok(())
    }
}
