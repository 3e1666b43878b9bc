//! Faults of single pods and claims, and pods that other clients create.

use crate::{
    cluster_fault::{ClusterFault, OTHER_CLIENT},
    simulation::Simulation,
    test_case::{Event, ForeignPod, PodFault, Termination},
};
use evenkeel::{
    api::labels,
    core::{ExecutorId, Group, Name, Revision, Span, observed::PodView},
    fake::Exit,
};
use std::collections::BTreeMap;

/// Time from an executor's start until it runs out of memory, if it has too little.
pub(in crate::simulation) const OOM_DELAY: Span = Span::seconds(15);

impl Simulation {
    /// Returns `false` if the event belongs to another topic.
    pub(super) fn apply_pod_event(&mut self, event: &Event) -> bool {
        let now = self.world.now();
        match *event {
            Event::Pod { pod, fate } => {
                if let Some(name) = self.nth_pod_name(pod) {
                    self.inject_pod_fault(name, fate);
                }
            }
            Event::Sidecar { pod, exit_code } => self.end_sidecar(pod, exit_code),
            Event::Break(ref group) => self.break_group(group),
            Event::ShortLives { life, lasts } => {
                self.short_lifetime = Some((life, now.after(lasts)));
            }
            Event::Outgrown { memory, lasts } => {
                self.required_memory = Some((memory, now.after(lasts)));
            }
            Event::Stranger(ref foreign) => self.create_foreign_pod(foreign),
            Event::ClaimDeleted(index) => {
                self.delete_claim(index);
                self.note_claims_lost();
            }
            _ => return false,
        }
        true
    }

    /// Returns the name of the fleet's pod at `index`, in name order and modulo the number of pods.
    pub(super) fn nth_pod_name(&self, index: u32) -> Option<Name> {
        let prefix = format!("{}-exec-", self.setup.fleet);
        let names: Vec<&str> = self
            .world
            .pods()
            .map(|pod| &*pod.metadata.name)
            .filter(|name| name.starts_with(&prefix))
            .collect();
        let index = (index as usize).checked_rem(names.len())?;
        names.get(index).map(|name| (*name).into())
    }

    fn inject_pod_fault(&mut self, name: Name, fault: PodFault) {
        let duration = match fault {
            PodFault::Ends(termination) => return self.terminate_pod(&name, termination),
            PodFault::LosesLabel(duration) => duration,
            PodFault::Finalizer(duration) | PodFault::Unready(duration) => Some(duration),
            _ => None,
        };
        self.start_fault(ClusterFault::Pod(name, fault), duration);
    }

    /// Terminates a pod as in an example of the termination table. If that had an effect, the
    /// invariants are told what really happened.
    fn terminate_pod(&mut self, name: &Name, termination: Termination) {
        let outcome = |view: &PodView| (view.reason.clone(), view.main.clone());
        let before = self.pod_view(name);
        let fault = ClusterFault::Pod(name.clone(), PodFault::Ends(termination));
        self.start_fault(fault, None);
        if let (Some(before), Some(after)) = (before, self.pod_view(name))
            && outcome(&before) != outcome(&after)
            && let (Some(checker), Some(injected)) = (&mut self.checker, termination.injected())
        {
            let since = Revision(before.revision.0.saturating_add(1));
            checker.mark_terminated(after.uid, since, injected);
        }
    }

    fn pod_view(&mut self, name: &Name) -> Option<PodView> {
        let pod = self.world.pod(name)?.clone();
        self.world.pod_view(&pod, &self.setup.fleet).ok()
    }

    fn end_sidecar(&mut self, index: u32, exit_code: i32) {
        if let Some(name) = self.nth_pod_name(index) {
            let exit = Exit {
                container: Some("sidecar".to_owned()),
                ..Exit::with_code(exit_code)
            };
            self.try_world(|world| world.end_container(&name, &exit));
        }
    }

    fn break_group(&mut self, group: &Group) {
        self.broken_groups.insert(group.clone());
        let running: Vec<Name> = self
            .world
            .pods()
            .filter(|pod| {
                pod.metadata
                    .labels
                    .get(labels::GROUP)
                    .is_some_and(|label| **label == **group)
            })
            .map(|pod| (*pod.metadata.name).into())
            .collect();
        for name in running {
            self.try_world(|world| world.kill_container(&name, 1, None));
        }
    }

    pub(in crate::simulation) fn note_claims_lost(&mut self) {
        if let Some(checker) = &mut self.checker {
            checker.mark_claims_lost();
        }
    }

    /// Deletes the claim at `index`, modulo the number of claims, as another client.
    fn delete_claim(&mut self, index: u32) {
        let names: Vec<Name> = self
            .world
            .claims()
            .map(|claim| claim.metadata.name.as_str().into())
            .collect();
        if let Some(index) = (index as usize).checked_rem(names.len()) {
            self.try_world(|world| world.api(OTHER_CLIENT).delete_claim(&names[index]));
        }
    }

    fn create_foreign_pod(&mut self, foreign: &ForeignPod) {
        let fleet = self.setup.fleet.clone();
        let newest = self
            .processes
            .last()
            .map_or(1, |process| process.controller().snapshot().incarnation());
        let (name, id, group) = match foreign {
            ForeignPod::Executor {
                ahead,
                sequence,
                group,
            } => {
                let incarnation = newest.saturating_add_signed(*ahead).max(1);
                let id = ExecutorId::new(incarnation, *sequence);
                (
                    id.pod_name(&fleet),
                    Some(id.to_string()),
                    Some(group.clone()),
                )
            }
            ForeignPod::Malformed(id) => {
                let name = format!("{fleet}-exec-odd-{}", self.next_sequence);
                (name.as_str().into(), Some(id.clone()), None)
            }
            ForeignPod::Name(ahead) => {
                let newest = self.newest_id();
                let id = ExecutorId::new(newest.incarnation, newest.sequence + ahead);
                (id.pod_name(&fleet), None, None)
            }
        };
        let mut labels = BTreeMap::new();
        if let Some(id) = &id {
            labels.insert(labels::FLEET, &*fleet);
            labels.insert(labels::EXECUTOR, id);
        }
        if let Some(group) = &group {
            labels.insert(labels::GROUP, group);
        }
        let manifest = serde_json::json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": &*name, "labels": labels},
            "spec": {"containers": [{"name": "main", "image": "stranger:1"}]},
        });
        self.try_world(|world| world.create_as_other_client(&manifest.to_string()));
    }

    /// Returns the highest executor id that the newest process has in its current incarnation.
    fn newest_id(&self) -> ExecutorId {
        let newest = self
            .processes
            .last()
            .map(|process| process.controller().snapshot());
        let incarnation = newest.map_or(1, |snapshot| snapshot.incarnation().max(1));
        let ids = newest.into_iter().flat_map(|snapshot| snapshot.executors());
        let ids = ids
            .map(|(id, _)| id)
            .filter(|id| id.incarnation == incarnation);
        ids.max().unwrap_or(ExecutorId::new(incarnation, 0))
    }
}
