//! The ground truth that all invariants share: the actual state of the cluster, and a model of each
//! running controller. It is built only from facts, never from a controller's internal state.

pub use super::termination::End;

use super::{
    controller_model::ControllerModel,
    executor::ExecutorRecord,
    fact::Fact,
    termination::{InjectedTerminations, is_finished},
};
use evenkeel::core::{
    Config, ExecutorId, Group, Name, Output, Time, Uid,
    input::Phase,
    observed::{Outcome, PodView},
    output::{Action, LeaseOperation},
};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The state that invariants are checked against.
#[derive(Clone, Debug, Serialize)]
pub struct GroundTruth {
    /// Current simulation time.
    pub now: Time,
    /// Name of the fleet.
    pub fleet: Name,
    /// The fleet's config.
    #[serde(skip)]
    pub config: Arc<Config>,
    /// The existing pods: those of the fleet, and foreign pods that have an executor's name.
    pub pods: BTreeMap<Name, ActualPod>,
    /// Index of the pods that are in view. These are few compared to the tens of thousands of
    /// finished pods that may be kept.
    #[serde(skip)]
    in_view: BTreeSet<Name>,
    /// Index of the pods in view that are alive and still pending.
    #[serde(skip)]
    pending: BTreeSet<Name>,
    /// Number of pods that are in view and alive, by group.
    #[serde(skip)]
    alive: BTreeMap<Group, u64>,
    /// The model of each running controller, by process number.
    pub processes: BTreeMap<u32, ControllerModel>,
    /// Every executor id for which a create was issued, and the first process that issued it.
    pub ids: BTreeMap<ExecutorId, u32>,
    /// The first actual termination of each executor: the pod's UID and how it ended.
    pub ends: BTreeMap<ExecutorId, (Uid, End)>,
    #[serde(skip)]
    pub(super) injected: InjectedTerminations,
    /// Time at which all faults were healed.
    #[serde(rename = "calm")]
    pub healed_at: Option<Time>,
    /// Whether a fault deleted claims. A pod that waits for a claim may then be abandoned, at a
    /// time that only the controller knows.
    pub claims_lost: bool,
    /// Like `claims_lost`, for individual claims whose delete was applied late. The next controller
    /// may have assigned them to a pod by then.
    deleted_late: BTreeSet<Name>,
    /// Claims whose create was applied after the controller had seen it fail, and that were not
    /// deleted since. No controller can discover them once the last pod is gone.
    pub late_claims: BTreeSet<Name>,
    /// Pods whose create was applied late, after a controller had requested the removal of the
    /// lease. By then, the controller has already checked for leftovers (LIVE-4) and is about to
    /// lose its right to write.
    pub late_pods: BTreeSet<Name>,
}

/// The actual state of a pod in the cluster.
#[derive(Clone, Debug, Serialize)]
pub struct ActualPod {
    /// The executor that the pod belongs to.
    pub executor: Option<ExecutorId>,
    /// The pod at its newest revision.
    pub view: PodView,
    /// Whether the pod or its main container has terminated, or a sidecar has failed if sidecars
    /// are checked (SEE-1).
    pub finished: bool,
    /// Whether the pod ever lacked the fleet label or was omitted from a list. A controller may
    /// then have concluded that it is gone.
    pub was_out_of_view: bool,
    /// Whether the pod is or was waiting in an admission queue.
    pub was_queued: bool,
}

impl ActualPod {
    /// Returns whether the fleet's watch covers the pod: it has the fleet's labels and is not
    /// marked as finished.
    #[must_use]
    pub fn is_in_view(&self) -> bool {
        self.view.labels.executor.is_some() && !self.view.labels.finished
    }

    /// Returns whether the pod has not terminated and is not being deleted.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        self.view.deleting.is_none() && !self.finished
    }

    /// Returns whether the pod is running and alive.
    #[must_use]
    pub fn is_running(&self) -> bool {
        self.view.phase == Phase::Running && self.is_alive()
    }
}

/// Returns the controller's record of `pod`, if the controller is responsible for that pod.
fn responsible_record<'a>(
    model: &'a ControllerModel,
    pod: &ActualPod,
) -> Option<&'a ExecutorRecord> {
    let id = pod.executor?;
    let record = model.executors.get(&id)?;
    // An unanswered create of an earlier incarnation may still be applied, but the controller
    // cannot know about the pod until it observes it.
    let requested = record.open_writes > 0 || record.maybe_created;
    let current = requested && id.incarnation == model.incarnation;
    let issued = record.creates > 0 && (current || record.create_confirmed);
    // A pod that left the watch before it could be adopted may have returned without the controller
    // knowing.
    let past = id.incarnation < model.incarnation && (record.adopted || !record.gone);
    let observed = record.observed_revision.is_some() && (record.creates > 0 || past);
    Some(record).filter(|record| (issued || observed) && record.matches_pod(&pod.view))
}

impl GroundTruth {
    /// Creates the ground truth for the start of a run.
    #[must_use]
    pub fn new(fleet: Name, config: Arc<Config>) -> Self {
        Self {
            now: Time(0),
            fleet,
            config,
            pods: BTreeMap::new(),
            in_view: BTreeSet::new(),
            pending: BTreeSet::new(),
            alive: BTreeMap::new(),
            processes: BTreeMap::new(),
            ids: BTreeMap::new(),
            ends: BTreeMap::new(),
            injected: InjectedTerminations::default(),
            healed_at: None,
            claims_lost: false,
            deleted_late: BTreeSet::new(),
            late_claims: BTreeSet::new(),
            late_pods: BTreeSet::new(),
        }
    }

    /// Returns the pods that count toward a target: they are alive, this controller is responsible
    /// for them, and it has not decided to remove them.
    pub fn counted_pods<'a>(
        &'a self,
        model: &'a ControllerModel,
    ) -> impl Iterator<Item = &'a ActualPod> {
        self.pods_named(&self.in_view)
            .filter(|pod| self.counts(model, pod))
    }

    /// Returns the subset of [`counted_pods`](Self::counted_pods) that is still pending.
    pub fn pending_pods<'a>(
        &'a self,
        model: &'a ControllerModel,
    ) -> impl Iterator<Item = &'a ActualPod> {
        self.pods_named(&self.pending)
            .filter(|pod| self.counts(model, pod))
    }

    fn pods_named<'a>(&'a self, names: &'a BTreeSet<Name>) -> impl Iterator<Item = &'a ActualPod> {
        names.iter().filter_map(|name| self.pods.get(name))
    }

    fn any_claim_maybe_deleted(&self, claims: &[Name]) -> bool {
        let lost = |claim| self.claims_lost || self.deleted_late.contains(claim);
        claims.iter().any(lost)
    }

    fn counts(&self, model: &ControllerModel, pod: &ActualPod) -> bool {
        let claim_lost =
            pod.view.phase == Phase::Pending && self.any_claim_maybe_deleted(&pod.view.claims);
        let is_staying =
            |record: &ExecutorRecord| !record.is_leaving() && !record.was_observed_terminated();
        let alive = pod.is_alive() && pod.view.disruption.is_none();
        alive && !claim_lost && responsible_record(model, pod).is_some_and(is_staying)
    }

    /// Returns a cheap upper bound on the group's counted pods plus its creates in flight.
    #[must_use]
    pub fn group_upper_bound(&self, model: &ControllerModel, group: &Group) -> u64 {
        let creates = model.open_actions.values().filter(
            |pending| matches!(&pending.action, Action::Create { group: create_group, .. } if create_group == group),
        );
        self.alive.get(group).copied().unwrap_or(0) + creates.count() as u64
    }

    /// Returns a constant-time upper bound on the fleet's pods plus its creates in flight.
    #[must_use]
    pub fn fleet_upper_bound(&self, model: &ControllerModel) -> u64 {
        (self.in_view.len() + model.open_actions.len()) as u64
    }

    /// Returns the existing pods that this controller is responsible for, because it requested or
    /// observed them.
    pub fn responsible_pods<'a>(
        &'a self,
        model: &'a ControllerModel,
    ) -> impl Iterator<Item = &'a ActualPod> {
        let in_view = self.pods_named(&self.in_view);
        in_view.filter(|pod| responsible_record(model, pod).is_some())
    }

    /// Returns the pod's group if the pod is in view and a controller of `incarnation` treats it as
    /// an executor. That is the case if some controller requested the pod, or if it has the labels
    /// of an earlier incarnation.
    #[must_use]
    pub fn group_of<'a>(&self, pod: &'a ActualPod, incarnation: u32) -> Option<&'a Group> {
        let id = pod.executor?;
        let is_ours = self.ids.contains_key(&id) || id.incarnation < incarnation;
        let name_matches = pod.view.name == id.pod_name(&self.fleet);
        pod.view
            .labels
            .group
            .as_ref()
            .filter(|_| is_ours && name_matches && pod.is_in_view())
    }

    /// Records that a faulty list omitted these pods.
    pub(super) fn mark_omitted(&mut self, names: &[Name]) {
        for name in names {
            if let Some(pod) = self.pods.get_mut(name) {
                pod.was_out_of_view = true;
            }
        }
    }

    /// Returns this controller's creates that are in flight and, as far as it can know, have not
    /// produced a pod yet. Missing executors (END-3) are excluded, because their registration
    /// implied that the pod was created.
    pub fn creates_in_flight<'a>(
        &'a self,
        model: &'a ControllerModel,
    ) -> impl Iterator<Item = (ExecutorId, &'a Group, &'a [Name])> {
        model
            .open_actions
            .values()
            .filter_map(|pending| match &pending.action {
                Action::Create {
                    executor,
                    group,
                    claims,
                    ..
                } => {
                    let record = model.executors.get(executor);
                    let observed = record.is_some_and(|record| record.observed_revision.is_some());
                    let exists =
                        observed || self.pods.contains_key(&executor.pod_name(&self.fleet));
                    let missing = record.is_some_and(ExecutorRecord::is_missing);
                    (!exists && !missing).then_some((*executor, group, &claims[..]))
                }
                _ => None,
            })
    }

    /// Returns the group of each create in flight whose executor counts toward the target, as far
    /// as this controller can know.
    pub fn counted_creates_in_flight<'a>(
        &'a self,
        model: &'a ControllerModel,
    ) -> impl Iterator<Item = &'a Group> {
        let counting = self
            .creates_in_flight(model)
            .filter(move |(id, _, claims)| {
                // An executor that the engine killed before its pod existed no longer counts.
                let released = model
                    .executors
                    .get(id)
                    .is_some_and(|record| record.released);
                // An executor of an earlier incarnation does not count either if its claim was missing
                // from the first list. It will be deleted, but the delete is only issued after its
                // create gets a response (CLAIM).
                let past = id.incarnation < model.incarnation;
                let claimless = past && self.any_claim_maybe_deleted(claims);
                !released && !claimless
            });
        counting.map(|(_, group, _)| group)
    }

    /// Returns the record of `executor` in the model of the controller `process`.
    #[must_use]
    pub fn executor_record(&self, process: u32, executor: ExecutorId) -> Option<&ExecutorRecord> {
        self.processes.get(&process)?.executors.get(&executor)
    }

    /// Updates the ground truth with a fact.
    pub(super) fn apply(&mut self, fact: &Fact<'_>) {
        match fact {
            Fact::ProcessStarted { process } => {
                let model = ControllerModel::new(self.now, &self.config);
                self.processes.insert(*process, model);
            }
            Fact::ProcessDied { process } => {
                self.processes.remove(process);
            }
            Fact::Input {
                process, input, at, ..
            } => {
                let now = self.now;
                if let Some(model) = self.processes.get_mut(process)
                    && model.awaits(input)
                {
                    model.on_input(now, *at, input, &self.injected);
                }
            }
            Fact::Output {
                process, output, ..
            } => self.on_output(*process, output),
            Fact::PodChanged {
                executor,
                view,
                gone,
            } => self.on_pod_changed(*executor, view, *gone),
            Fact::Healed => self.healed_at = Some(self.now),
            Fact::RequestArrived {
                action,
                late,
                outcome: Outcome::Done { .. },
                ..
            } => match action {
                Action::CreateClaim { name, .. } if *late => {
                    self.late_claims.insert(name.clone());
                }
                Action::Create { executor, .. }
                    if *late && self.processes.values().any(|model| model.removed_lease) =>
                {
                    self.late_pods.insert(executor.pod_name(&self.fleet));
                }
                Action::DeleteClaim { name } => {
                    self.late_claims.remove(name);
                    self.deleted_late.extend(late.then(|| name.clone()));
                }
                _ => {}
            },
            Fact::InputHandled { .. }
            | Fact::RequestSent { .. }
            | Fact::RequestArrived { .. }
            | Fact::ObjectCreated { .. } => {}
        }
    }

    fn on_pod_changed(&mut self, executor: Option<ExecutorId>, view: &PodView, gone: bool) {
        let check_all_containers = self.config.seeing.check_all_containers;
        let ended = self.injected.end_of(view, gone, check_all_containers);
        let ended = ended.filter(|_| view.labels.executor.is_some());
        if let (Some(executor), Some(end)) = (executor, ended) {
            let known = self.ends.entry(executor);
            let (uid, first) = known.or_insert_with(|| (view.uid.clone(), end.clone()));
            if *uid == view.uid && end != End::Voluntary && self.injected.erases_earlier_end(view) {
                *first = end;
            }
        }
        let before = self.pods.remove(&view.name);
        if let Some(before) = &before {
            self.update_alive_count(before, |alive| alive - 1);
        }
        self.in_view.remove(&view.name);
        self.pending.remove(&view.name);
        if !gone {
            let was_queued = before
                .as_ref()
                .is_some_and(|pod| pod.was_queued && pod.view.uid == view.uid);
            let was_out_of_view =
                before.is_some_and(|pod| pod.was_out_of_view && pod.view.uid == view.uid);
            let pod = ActualPod {
                executor,
                view: view.clone(),
                finished: is_finished(view, check_all_containers),
                was_out_of_view: was_out_of_view || view.labels.executor.is_none(),
                was_queued: was_queued || view.conditions.queued,
            };
            if pod.is_in_view() {
                self.in_view.insert(view.name.clone());
                if pod.is_alive() && view.phase == Phase::Pending {
                    self.pending.insert(view.name.clone());
                }
            }
            self.update_alive_count(&pod, |alive| alive + 1);
            self.pods.insert(view.name.clone(), pod);
        }
    }

    fn update_alive_count(&mut self, pod: &ActualPod, update: impl Fn(u64) -> u64) {
        if let Some(group) = &pod.view.labels.group
            && pod.is_in_view()
            && pod.is_alive()
        {
            let alive = self.alive.entry(group.clone()).or_default();
            *alive = update(*alive);
        }
    }

    fn on_output(&mut self, process: u32, output: &Output) {
        let now = self.now;
        let Some(model) = self.processes.get_mut(&process) else {
            return;
        };
        match output {
            Output::Execute {
                id,
                action,
                why: rule,
                ..
            } => {
                if let Action::Create { executor, .. } = action {
                    self.ids.entry(*executor).or_insert(process);
                }
                model.on_action_issued(now, *id, action, *rule);
            }
            Output::Notice(notice) => model.on_notice(now, notice),
            Output::List { request, .. } => model.on_list_requested(*request),
            Output::Watch { request, .. } => {
                model.requests.insert(*request);
            }
            Output::Close { request } => {
                model.requests.remove(request);
            }
            Output::Lease(LeaseOperation::Renew {
                incarnation,
                memory,
            }) => {
                model.incarnation = *incarnation;
                model.pending_suspension = memory.as_ref().map(|memory| memory.suspended);
            }
            Output::Lease(LeaseOperation::Remove) => model.removed_lease = true,
            _ => {}
        }
    }
}
