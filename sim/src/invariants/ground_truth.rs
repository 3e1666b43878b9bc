//! The ledger that all judges share: what is true in the cluster, and which controllers there are. It is kept from facts
//! alone, never from a controller's own view.

use super::{controller_model::ControllerModel, executor::ExecutorRecord, fact::Fact};
use evenkeel::core::{
    Config, ExecutorId, Group, Name, Output, Time, Uid,
    ends::{self, Told},
    input::{ContainerView, Outcome, Phase, PodView},
    output::{Action, LeaseWish},
};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Everything that judges may rely on.
#[derive(Clone, Debug, Serialize)]
pub struct GroundTruth {
    /// The world's clock.
    pub now: Time,
    /// The fleet.
    pub fleet: Name,
    /// Its knobs.
    #[serde(skip)]
    pub config: Arc<Config>,
    /// The pods that are there: the fleet's, and others under names of its executors.
    pub pods: BTreeMap<Name, ActualPod>,
    /// Those of them that are in view: of tens of thousands that ended and were kept, these are few.
    #[serde(skip)]
    in_view: BTreeSet<Name>,
    /// Those of them that live, and do not run yet.
    #[serde(skip)]
    pending: BTreeSet<Name>,
    /// How many of those in view live, by group.
    #[serde(skip)]
    alive: BTreeMap<Group, u64>,
    /// The controllers that live.
    pub processes: BTreeMap<u32, ControllerModel>,
    /// Each id that was ever asked for: by which process.
    pub ids: BTreeMap<ExecutorId, u32>,
    /// How each executor's pod truly ended first: the pod, and how.
    pub ends: BTreeMap<ExecutorId, (Uid, End)>,
    /// Since when all is well.
    #[serde(rename = "calm")]
    pub healed_at: Option<Time>,
    /// Claims were deleted: what waits for one may be given up for that, and only the controller knows when it saw it.
    pub claims_lost: bool,
    /// The same of single claims, whose delete landed late: the next controller may have given them to a pod by then.
    deleted_late: BTreeSet<Name>,
    /// Claims that were made by a create that landed after its controller had been told that it failed, and that nobody
    /// deleted since: none can know of them once the last pod is gone.
    pub late_claims: BTreeSet<Name>,
    /// Pods that were made by such a create after a controller had asked for the lease to be removed: it has looked for what
    /// was left behind by then (LIVE-4), and has no say for much longer.
    pub late_pods: BTreeSet<Name>,
}

/// A pod as it truly is.
#[derive(Clone, Debug, Serialize)]
pub struct ActualPod {
    /// The executor that it is of.
    pub executor: Option<ExecutorId>,
    /// As its newest revision shows it.
    pub view: PodView,
    /// Its containers have ended, or its main one, or a sidecar where that counts (SEE-1).
    pub finished: bool,
    /// It was without our label at some time, or lacked in a listing: a controller may have looked just then.
    pub was_out_of_view: bool,
    /// It waits in a queue, or did.
    pub was_queued: bool,
}

impl ActualPod {
    /// It carries the fleet's label, and is not one that ended and was kept.
    #[must_use]
    pub fn is_in_view(&self) -> bool {
        self.view.labels.executor.is_some() && !self.view.labels.finished
    }

    /// It neither ended nor is being deleted.
    #[must_use]
    pub fn is_alive(&self) -> bool {
        self.view.deleting.is_none() && !self.finished
    }

    /// It runs, and stays.
    #[must_use]
    pub fn is_running(&self) -> bool {
        self.view.phase == Phase::Running && self.is_alive()
    }
}

/// Whether a pod's containers, or its main one, have ended; `all`: a sidecar that ended otherwise than with 0 counts too.
pub(super) fn is_finished(view: &PodView, check_all_containers: bool) -> bool {
    matches!(view.phase, Phase::Succeeded | Phase::Failed)
        || matches!(view.main, Some(ContainerView::Terminated { .. }))
        || (check_all_containers && view.sidecar_failed)
}

/// How a pod's end began, by its own views.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum End {
    /// Its main container ended by itself with that exit code, or for want of memory.
    Failed {
        /// The exit code.
        exit_code: i32,
    },
    /// Its main container ended with 0, or it lived for as long as it was to.
    Completed,
    /// Its node or the cluster put it out, or somebody deleted it: no fault of its own.
    Voluntary,
    /// It failed in another way: no container of it was ever made.
    Refused,
}

/// The end of a pod that wrote more than its template allows.
pub(super) const OWN_DISK_LIMIT: &str = "own_disk_limit";

/// What a view says of a pod's end: None where it goes on.
pub(super) fn end_of(view: &PodView, gone: bool, check_all_containers: bool) -> Option<End> {
    let finished = is_finished(view, check_all_containers);
    if !finished && view.deleting.is_none() && !gone {
        return None;
    }
    // One that its node ended for its own disk limit has failed, whoever else meant to put it out.
    let evicted = view.disruption.is_some() && ends::shown(view).name != OWN_DISK_LIMIT;
    if !finished || view.deleting.is_some() || evicted {
        return Some(End::Voluntary);
    }
    let exit_code = match &view.main {
        Some(ContainerView::Terminated { exit_code, .. }) => Some(*exit_code),
        _ => None,
    };
    Some(match ends::shown(view).told {
        Told::Completed(_) => End::Completed,
        Told::AppFailed | Told::OomKilled | Told::StartFailed(_) => {
            exit_code.map_or(End::Refused, |exit_code| End::Failed { exit_code })
        }
        Told::Decision
        | Told::Report
        | Told::Evicted
        | Told::Preempted
        | Told::NodeLost
        | Told::DeletedByOther => End::Voluntary,
    })
}

/// What that controller has of a pod, where it has to answer for it.
fn responsible_record<'a>(
    model: &'a ControllerModel,
    pod: &ActualPod,
) -> Option<&'a ExecutorRecord> {
    let id = pod.executor?;
    let record = model.executors.get(&id)?;
    // What an earlier incarnation asked for without an answer may land, and is not known before it is shown.
    let requested = record.open_writes > 0 || record.maybe_created;
    let current = requested && id.incarnation == model.incarnation;
    let issued = record.creates > 0 && (current || record.create_confirmed);
    // One that was shown leaving before it could be taken in may be back, and is not known then.
    let past = id.incarnation < model.incarnation && (record.adopted || !record.gone);
    let observed = record.observed_revision.is_some() && (record.creates > 0 || past);
    Some(record).filter(|record| (issued || observed) && record.matches_pod(&pod.view))
}

impl GroundTruth {
    /// Before anything has happened.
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
            healed_at: None,
            claims_lost: false,
            deleted_late: BTreeSet::new(),
            late_claims: BTreeSet::new(),
            late_pods: BTreeSet::new(),
        }
    }

    /// The pods that truly live, that this controller has to answer for, and that it has not said will go.
    pub fn counted_pods<'a>(
        &'a self,
        model: &'a ControllerModel,
    ) -> impl Iterator<Item = &'a ActualPod> {
        self.pods_named(&self.in_view)
            .filter(|pod| self.counts(model, pod))
    }

    /// Those of them that do not run yet.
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

    /// The most that those of a group which count can be, and those under way: that costs little to tell.
    #[must_use]
    pub fn group_upper_bound(&self, model: &ControllerModel, group: &Group) -> u64 {
        let creates = model.open_actions.values().filter(
            |pending| matches!(&pending.action, Action::Create { group: create_group, .. } if create_group == group),
        );
        self.alive.get(group).copied().unwrap_or(0) + creates.count() as u64
    }

    /// The most that all that are there can be, and those under way: that costs nothing to tell.
    #[must_use]
    pub fn fleet_upper_bound(&self, model: &ControllerModel) -> u64 {
        (self.in_view.len() + model.open_actions.len()) as u64
    }

    /// The pods that are truly there and that this controller has to answer for: it asked for them, or was shown them.
    pub fn responsible_pods<'a>(
        &'a self,
        model: &'a ControllerModel,
    ) -> impl Iterator<Item = &'a ActualPod> {
        let in_view = self.pods_named(&self.in_view);
        in_view.filter(|pod| responsible_record(model, pod).is_some())
    }

    /// The group of a pod in view that a controller of that incarnation has as an executor: some controller asked for
    /// it, or it carries an earlier incarnation's labels.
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

    /// A listing lacks these pods, and should not.
    pub(super) fn mark_omitted(&mut self, names: &[Name]) {
        for name in names {
            if let Some(pod) = self.pods.get_mut(name) {
                pod.was_out_of_view = true;
            }
        }
    }

    /// The creates of that controller that are under way, and have made no pod yet, as far as it can know: whose
    /// executor is missing (END-3) had made one, by the engine's word.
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

    /// The groups of those creates under way whose executors count, as far as that controller can know.
    pub fn counted_creates_in_flight<'a>(
        &'a self,
        model: &'a ControllerModel,
    ) -> impl Iterator<Item = &'a Group> {
        let counting = self
            .creates_in_flight(model)
            .filter(move |(id, _, claims)| {
                // One that the engine killed before it was there does not count any more.
                let released = model
                    .executors
                    .get(id)
                    .is_some_and(|record| record.released);
                // Nor does one of an earlier incarnation whose claim the first listing lacked: it is to be deleted, and that is
                // said only once its create is answered (CLAIM).
                let past = id.incarnation < model.incarnation;
                let claimless = past && self.any_claim_maybe_deleted(claims);
                !released && !claimless
            });
        counting.map(|(_, group, _)| group)
    }

    /// What that controller was told and has said.
    #[must_use]
    pub fn executor_record(&self, process: u32, executor: ExecutorId) -> Option<&ExecutorRecord> {
        self.processes.get(&process)?.executors.get(&executor)
    }

    /// Takes a fact in.
    pub(super) fn apply(&mut self, fact: &Fact<'_>) {
        match fact {
            Fact::ProcessStarted { process } => {
                let model = ControllerModel::new(self.now, &self.config);
                self.processes.insert(*process, model);
            }
            Fact::ProcessDied { process } => {
                self.processes.remove(process);
            }
            Fact::Input { process, input, .. } => {
                let now = self.now;
                if let Some(model) = self.processes.get_mut(process)
                    && model.awaits(input)
                {
                    model.on_input(now, input);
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
        let ended =
            end_of(view, gone, check_all_containers).filter(|_| view.labels.executor.is_some());
        if let (Some(executor), Some(end)) = (executor, ended) {
            let uid = view.uid.clone();
            self.ends.entry(executor).or_insert((uid, end));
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
                was_queued: was_queued
                    || view
                        .waiting
                        .iter()
                        .any(|reason| **reason == *PodView::QUEUED),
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
            Output::Lease(LeaseWish::Renew { incarnation, .. }) => model.incarnation = *incarnation,
            Output::Lease(LeaseWish::Remove) => model.removed_lease = true,
            _ => {}
        }
    }
}
