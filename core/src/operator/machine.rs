//! The operator's state machine for one Fleet.

use super::{
    command::{Command, NewPod, Patch, Write},
    contact::{SILENCE, Silence},
    deadlines::{Drain, End},
    inputs::{Existence, Inherited, Memory, Method, Spec, Surroundings, Written},
    is_live,
    owners::Ownership,
    probes::{self, Answer, Probes},
    protection::Protection,
    retention::RecentTemplates,
    sigterm,
    worker::{Recording, Worker, lacks_drain_record, wanted_gate},
    writes::Outbox,
};
use crate::{
    ExecutorState, Snapshot,
    observed::{Load, RecordedState, Reporter, Source, WorkReport},
    output::Notice,
    plan::Class,
    types::{ExecutorId, Name, Span, Time, Uid},
    work::{WorkReply, WorkState},
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The interval of the probes of a worker that has just started. Each step of a rollout waits for its
/// first answer, while the old release takes tasks.
const STARTUP_INTERVAL: Span = Span::seconds(1);
/// How long after a worker's start that interval applies.
const STARTUP_PERIOD: Span = Span::seconds(60);
/// A poll between the periodic ones keeps a millisecond from the previous poll for this many workers.
const WORKERS_PER_MILLISECOND: u64 = 20;
/// An operator that has not polled for this long may also have missed reports.
const MAX_POLL_GAP: Span = Span::seconds(15);
/// Maximum number of Events about crashes at one poll. A bad release would cause one for each worker.
const MAX_CRASH_EVENTS: usize = 3;
/// How long the status waits for the labels of the pods of version 0.1.
const MIGRATION_TIMEOUT: Span = Span::seconds(30);

/// The state machine that makes the operator's decisions about one Fleet.
///
/// It is the engine of the Fleet's controller, whose current [`Snapshot`] most methods need. After
/// each call, execute the commands from [`poll`](Self::poll), and call [`run`](Self::run) at
/// [`wake_at`](Self::wake_at). Times are milliseconds since the Unix epoch, because pods record some.
#[derive(Clone, Debug)]
pub struct FleetOperator {
    pub(super) fleet: Name,
    pub(super) spec: Spec,
    pub(super) memory: Memory,
    pub(super) workers: BTreeMap<ExecutorId, Worker>,
    pub(super) probes: Probes,
    pub(super) protection: Protection,
    /// Since when the operator has received reports without a gap.
    pub(super) listens_since: Time,
    surroundings: Surroundings,
    ownership: Ownership,
    recent: RecentTemplates,
    /// The interval at which the workers of each template repeat `idle`.
    idle_intervals: BTreeMap<u64, Option<Span>>,
    /// Whether the declaration about SIGTERM has yet to be applied to the existing workers.
    extends_sigterm: bool,
    /// See [`Inherited::legacy`]. The first poll replaces this with the templates that never report.
    legacy: Option<bool>,
    legacy_silent: BTreeSet<u64>,
    migrates_until: Time,
    /// The workers that were chosen since the last poll, and those whose gates cannot be opened.
    chosen: BTreeSet<ExecutorId>,
    stranded: BTreeSet<ExecutorId>,
    polled_at: Option<Time>,
    next_poll: Time,
    /// When a poll is due before the next periodic one.
    extra_poll: Option<Time>,
    /// When the newest worker has started, and its next probe, until all workers have answered.
    startup: Option<(Time, Time)>,
    outbox: Outbox,
}

impl FleetOperator {
    /// Creates the state machine of the Fleet with this name.
    #[must_use]
    pub fn new(fleet: Name, spec: Spec, existence: Existence, inherited: Inherited) -> Self {
        let mut memory = inherited.memory;
        let extends_sigterm =
            sigterm::apply(&mut memory.sigterm, inherited.declared, spec.declared());
        memory.probed.extend(spec.probe.map(|_| spec.template));
        let stored = memory.probed.iter().chain(&memory.reporting);
        Self {
            protection: Protection::new(fleet.clone(), inherited.may_have_budget),
            recent: RecentTemplates::new(stored.chain(&memory.sigterm).copied()),
            fleet,
            spec,
            memory,
            workers: BTreeMap::new(),
            probes: Probes::default(),
            listens_since: Time::NEVER,
            surroundings: Surroundings::default(),
            ownership: Ownership::new(existence),
            idle_intervals: BTreeMap::new(),
            extends_sigterm,
            legacy: inherited.legacy,
            legacy_silent: BTreeSet::new(),
            migrates_until: Time(0),
            chosen: BTreeSet::new(),
            stranded: BTreeSet::new(),
            polled_at: None,
            next_poll: Time(0),
            extra_poll: None,
            startup: None,
            outbox: Outbox::default(),
        }
    }

    /// Applies an edit of the Fleet.
    pub fn on_spec(&mut self, spec: Spec) {
        let before = Some(self.spec.declared());
        self.extends_sigterm |= sigterm::apply(&mut self.memory.sigterm, before, spec.declared());
        self.memory.probed.extend(spec.probe.map(|_| spec.template));
        (self.spec, self.next_poll) = (spec, Time(0));
    }

    /// Records whether the Fleet exists, and whether it has the finalizer of version 0.3.
    pub fn on_fleet(&mut self, existence: Existence, has_finalizer: bool) {
        self.ownership.has_finalizer = has_finalizer;
        if std::mem::replace(&mut self.ownership.existence, existence) != self.ownership.existence {
            self.ownership.check_lease(&mut self.outbox);
            self.request_poll();
        }
    }

    /// Records the UID of the Fleet's Lease, or that it does not exist.
    pub fn on_lease(&mut self, uid: Option<Uid>) {
        if self.ownership.lease.replace(uid) != self.ownership.lease {
            self.ownership.check_lease(&mut self.outbox);
            self.request_poll();
        }
    }

    /// Returns whether the Lease may be created. That of a deleted Fleet would own no pod.
    #[must_use]
    pub fn may_create_lease(&self) -> bool {
        matches!(self.ownership.existence, Existence::Present(_))
    }

    /// Records the state of the objects around the Fleet.
    pub fn on_surroundings(&mut self, surroundings: Surroundings) {
        if surroundings != self.surroundings {
            self.surroundings = surroundings;
            self.request_poll();
        }
    }

    /// Handles a notice of the controller.
    pub fn on_notice(&mut self, now: Time, notice: &Notice) {
        match notice {
            Notice::Drain { executor, .. } => {
                self.chosen.insert(*executor);
                self.request_poll();
            }
            Notice::Started { .. } if self.spec.probe.is_some() => {
                self.startup = Some((now, self.startup.map_or(now, |(_, next)| next)));
            }
            Notice::Lost { .. } if !self.may_create_lease() => self.request_poll(),
            _ => {}
        }
    }

    /// Handles the controller's new status. Its first list makes the first poll due.
    pub fn on_status(&mut self) {
        if self.polled_at.is_none() {
            self.next_poll = Time(0);
        }
    }

    fn request_poll(&mut self) {
        let distance = Span(self.workers.len() as u64 / WORKERS_PER_MILLISECOND);
        self.poll_at(self.polled_at.map_or(Time(0), |at| at.after(distance)));
    }

    fn poll_at(&mut self, at: Time) {
        self.extra_poll = Some(self.extra_poll.map_or(at, |other| other.min(at)));
    }

    /// Returns the additions to a new pod of this template. Without `has_controller`, the pod has to
    /// wait in a queue on its own.
    #[must_use]
    pub fn new_pod(&self, template: u64, has_controller: bool) -> NewPod {
        NewPod {
            is_probed: self.memory.probed.contains(&template),
            drains_on_sigterm: self.memory.sigterm.contains(&template),
            allows_evictions: self.spec.method == Method::Webhook,
            url: self.spec.url,
            owners: self.ownership.owners(has_controller),
        }
    }

    /// Opens the readiness gate of a pod that has just been created with one.
    pub fn on_gated_pod(&mut self, executor: ExecutorId, uid: Uid) {
        self.outbox.send(Write::Gate {
            executor,
            uid,
            is_open: true,
        });
    }

    fn worker(&mut self, now: Time, snapshot: &Snapshot, id: ExecutorId) -> Option<&mut Worker> {
        let state = snapshot.executor(id)?;
        let (uid, is_adopted) = (state.uid()?, id.incarnation < snapshot.incarnation());
        let new = || Worker::new(now, uid.clone(), state, is_adopted);
        let worker = self.workers.entry(id).or_insert_with(new);
        // SEE-3: a ghost has the id of an earlier pod.
        if worker.uid != *uid {
            *worker = new();
        }
        Some(worker)
    }

    /// Records a report that the controller has answered with `reply`.
    pub fn on_report(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        report: WorkReport,
        reply: WorkReply,
    ) {
        let Some(state) = snapshot.executor(report.executor) else {
            return;
        };
        let (template, times) = (state.template(), (now, self.listens_since));
        let mut interval = self.idle_intervals.get(&template).copied().flatten();
        let Some(worker) = self.worker(now, snapshot, report.executor) else {
            return;
        };
        worker.contact.observe_restarts(state.worker().restarts);
        let habit = (worker.contact).on_report(times, (report, reply), &mut interval);
        self.idle_intervals.insert(template, interval);
        self.memory.reporting.insert(template);
        if let Some(habit) = habit {
            let known = self.memory.habits.entry(template).or_insert(habit);
            *known = habit.max(*known);
        }
    }

    /// Writes the records for which a report has got the reply `wait`.
    pub fn record(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        id: ExecutorId,
        reporter: Option<Reporter>,
    ) -> Recording {
        let state = snapshot.executor(id).filter(|it| is_live(*it));
        let Some((state, worker)) = state.zip(self.worker(now, snapshot, id)) else {
            return Recording::Complete;
        };
        let patch = worker.patch_for_report(id, state, reporter);
        match worker.recorded.take().filter(|(sent, _)| *sent == patch) {
            _ if patch.is_empty() => return Recording::Complete,
            sent @ Some((_, Recording::Pending)) => worker.recorded = sent,
            Some((_, failure)) => return failure,
            None => {
                if self.outbox.send(Write::Pod(patch.clone()))
                    && let Some(worker) = self.workers.get_mut(&id)
                {
                    worker.recorded = Some((patch, Recording::Pending));
                }
            }
        }
        Recording::Pending
    }

    /// Handles the result of a probe. `request.drain` must say what has become of its drain request.
    pub fn on_probed(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        request: &probes::Request,
        (answer, load, has_sample): (Answer, Option<Load>, bool),
    ) {
        if let Some(worker) = self
            .workers
            .get_mut(&request.executor)
            .filter(|_| has_sample)
        {
            worker.sampled_run = Some(request.run);
        }
        if let Some(report) = self.probes.finish(now, snapshot, request, answer) {
            self.outbox.push(Command::Report(report.with_load(load)));
        }
        let requests = self.probes.resume(snapshot);
        self.send_probes(snapshot, requests);
    }

    /// Returns whether a chosen worker's drain request has to wait for its record. Without that, the
    /// next controller would keep a worker that takes no more tasks.
    fn awaits_drain_record(&self, snapshot: &Snapshot, id: ExecutorId) -> bool {
        let is_sent = self
            .workers
            .get(&id)
            .is_some_and(|it| it.has_sent_drain_record);
        !is_sent && snapshot.executor(id).is_some_and(lacks_drain_record)
    }

    fn send_probes(&mut self, snapshot: &Snapshot, requests: Vec<probes::Request>) {
        for mut request in requests {
            if self.awaits_drain_record(snapshot, request.executor) {
                request.drain = probes::Drain::NotNeeded;
            }
            let sampled_run = self
                .workers
                .get(&request.executor)
                .and_then(|it| it.sampled_run);
            request.had_sample |= sampled_run == Some(request.run);
            self.outbox.push(Command::Probe(request));
        }
    }

    fn start_probes(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        is_due: impl Fn(ExecutorId, ExecutorState<'_>) -> bool,
    ) {
        let (spec, memory) = (&self.spec, &self.memory);
        let requests = (self.probes).start(now, snapshot, |id, worker| {
            is_due(id, worker) && is_probed(spec, memory, worker)
        });
        self.send_probes(snapshot, requests);
    }

    /// Handles the result of a write.
    pub fn on_written(&mut self, now: Time, write: &Write, result: &Written) {
        self.outbox.on_written(write, result);
        self.ownership.on_written(now, write, result);
        let is_refused = matches!(result, Written::Refused(_));
        match write {
            Write::Pod(patch) => self.on_patched(now, patch, result),
            Write::Gate {
                executor, is_open, ..
            } if is_refused && *is_open => drop(self.stranded.insert(*executor)),
            Write::Budget(coverage) => self.protection.on_written(*coverage, result),
            _ => {}
        }
    }

    fn on_patched(&mut self, now: Time, patch: &Patch, result: &Written) {
        let worker = self.workers.get_mut(&patch.executor);
        let Some(worker) = worker.filter(|it| it.uid == patch.uid) else {
            return;
        };
        if let Some((owners, _)) = &patch.owners {
            worker.owners_backoff.on_written(now, result);
            worker.is_handed_over = owners.fleet.is_none() && *result == Written::Done;
        }
        let records_drain = (patch.state == Some(RecordedState::Draining)
            || matches!(patch.draining_since, Some(Some(_))))
            && matches!(result, Written::Done | Written::Refused(_))
            && !std::mem::replace(&mut worker.has_sent_drain_record, true);
        if *result == Written::Done {
            worker.is_annotated |= patch.allows_evictions.is_some();
            if patch.state.is_some() {
                worker.on_state_written(now);
            }
        } else if let Some((sent, _)) = worker.recorded.take_if(|(sent, _)| sent == patch) {
            worker.recorded = match result {
                Written::Refused(_) => Some((sent, Recording::Refused)),
                Written::Failed(_) => Some((sent, Recording::Failed)),
                Written::Done | Written::Outdated => None,
            };
        }
        if records_drain && !self.memory.probed.is_empty() {
            self.chosen.insert(patch.executor);
            self.request_poll();
        }
    }

    /// Returns when to call [`run`](Self::run).
    #[must_use]
    pub fn wake_at(&self) -> Time {
        let others = self
            .extra_poll
            .into_iter()
            .chain(self.startup.map(|it| it.1));
        match self.ownership.is_finished {
            true => Time::NEVER,
            false => others.fold(self.next_poll, Time::min),
        }
    }

    /// Makes the decisions that are due.
    pub fn run(&mut self, now: Time, snapshot: &Snapshot) {
        if now < self.wake_at() {
            return;
        }
        if !snapshot.is_acting() {
            (self.extra_poll, self.startup, self.polled_at) = (None, None, None);
            (self.next_poll, self.listens_since) = (now.after(probes::INTERVAL), Time::NEVER);
            return;
        }
        if let Some((started_at, _)) = self.startup.take_if(|(_, next)| *next <= now) {
            let is_new = |worker: ExecutorState<'_>| worker.counts() && !worker.is_registered();
            self.start_probes(now, snapshot, |_, worker| is_new(worker));
            let waits = snapshot.executors().any(|(_, worker)| is_new(worker));
            self.startup = (waits && now < started_at.after(STARTUP_PERIOD))
                .then(|| (started_at, now.after(STARTUP_INTERVAL)));
        }
        let is_periodic = self.next_poll <= now;
        if is_periodic || self.extra_poll.is_some_and(|at| at <= now) {
            self.poll_workers(now, snapshot, is_periodic);
        }
    }

    fn poll_workers(&mut self, now: Time, snapshot: &Snapshot, is_periodic: bool) {
        if self
            .polled_at
            .replace(now)
            .is_none_or(|at| now.since(at) > MAX_POLL_GAP)
        {
            self.listens_since = now;
        }
        if is_periodic {
            self.next_poll = now.after(probes::INTERVAL);
        }
        self.extra_poll = None;
        self.workers
            .retain(|id, _| snapshot.executor(*id).is_some());
        self.adopt_legacy_pods(now, snapshot);
        self.update_memory(now, snapshot);
        self.protection.observe_nodes(snapshot, &self.surroundings);
        let (mut released, mut writes) = (std::mem::take(&mut self.stranded), VecDeque::new());
        let mut crashes = 0;
        for (id, state) in snapshot.executors() {
            let is_doomed = self.protection.is_doomed(id, state);
            let Some(worker) = self.worker(now, snapshot, id) else {
                continue;
            };
            worker.contact.observe_restarts(state.worker().restarts);
            worker.drain = Drain::next(worker.drain, now, state);
            let has_crashed = worker.take_crash(state);
            if worker.is_stranded(now, state) || is_doomed && state.counts() {
                released.insert(id);
            }
            let gate = wanted_gate(state).filter(|_| !released.contains(&id));
            let gate = gate.map(|is_open| Write::Gate {
                executor: id,
                uid: worker.uid.clone(),
                is_open,
            });
            if has_crashed && crashes < MAX_CRASH_EVENTS {
                crashes += 1;
                self.outbox.push(Command::ReportCrash(id));
            }
            if !self.end_drain(now, id, state, is_doomed) {
                let patch = self.patch_for(now, id, state).map(Write::Pod);
                for write in patch.into_iter().chain(gate) {
                    match state.counts() {
                        true => writes.push_back(write),
                        false => writes.push_front(write),
                    }
                }
            }
        }
        self.outbox.replace_queue(writes);
        if !released.is_empty() {
            self.outbox.push(Command::Release(Vec::from_iter(released)));
        }
        let mut chosen = std::mem::take(&mut self.chosen);
        chosen.retain(|id| !self.awaits_drain_record(snapshot, *id));
        self.start_probes(now, snapshot, |id, _| is_periodic || chosen.contains(&id));
        if self.workers.values().all(|it| it.is_annotated) || self.spec.protects_busy {
            self.memory.allows_evictions = self.allows_evictions();
        }
        let (spec, surroundings) = (&self.spec, &self.surroundings);
        (self.protection).run(now, snapshot, (spec, surroundings), &mut self.outbox);
        let content = (spec, &self.memory, surroundings.installation.clone());
        self.ownership.run(now, snapshot, content, &mut self.outbox);
    }

    /// Returns whether the pods should allow evictions. That is safe only while the webhook turns
    /// evictions into drains.
    fn allows_evictions(&self) -> bool {
        let is_working = self.surroundings.webhook == Some(Ok(()));
        self.spec.method == Method::Webhook && (is_working || self.memory.allows_evictions)
    }

    fn patch_for(&mut self, now: Time, id: ExecutorId, state: ExecutorState<'_>) -> Option<Patch> {
        let allows_evictions = self.allows_evictions();
        let worker = self.workers.get_mut(&id)?;
        if !is_live(state) {
            worker.is_annotated = true;
            return None;
        }
        let is_changed =
            allows_evictions != self.memory.allows_evictions && !self.spec.protects_busy;
        let displaced = (self.protection).is_displaced((&self.spec, &self.surroundings), id, state);
        let is_silent = self.legacy_silent.contains(&state.template());
        let patch = Patch {
            displaced: displaced.filter(|it| state.counts() && *it != state.worker().displaced),
            allows_evictions: (is_changed && !worker.is_annotated).then_some(allows_evictions),
            owners: (self.ownership.change_for(state, worker.is_handed_over))
                .filter(|_| worker.owners_backoff.is_over(now)),
            ..worker.periodic_patch(now, (id, state), (&self.memory, is_silent))
        };
        (!patch.is_empty()).then_some(patch)
    }

    /// Interprets the silence of a worker that should report, or returns `None` if it is not one.
    pub(super) fn silence(
        &self,
        id: ExecutorId,
        state: ExecutorState<'_>,
    ) -> Option<(Time, Silence)> {
        let reports = state.reports_itself()
            || state.worker().recorded != RecordedState::Silent
                && !is_probed(&self.spec, &self.memory, state);
        let runs = state.class() == Some(Class::Running) && !state.record().is_stopped();
        let contact = &self.workers.get(&id).filter(|_| reports && runs)?.contact;
        let url = state.worker_pod().and_then(|it| it.url);
        let is_misdirected = url.is_some() && url != self.spec.url;
        let habit = self.memory.habits.get(&state.template()).copied();
        let silent_at = contact.silent_at(self.listens_since);
        let silence = contact.interpret(state.worker_pod(), habit, is_misdirected);
        Some((silent_at, silence))
    }

    /// Ends a worker's drain with SIGTERM if that is due. Returns whether it is.
    fn end_drain(
        &mut self,
        now: Time,
        id: ExecutorId,
        state: ExecutorState<'_>,
        is_doomed: bool,
    ) -> bool {
        let Some(drain) = self.workers.get(&id).and_then(|it| it.drain) else {
            return false;
        };
        let unreachable = self
            .silence(id, state)
            .filter(|it| it.1 == Silence::Unreachable);
        let is_request = self.memory.sigterm.contains(&state.template());
        let ends = [
            is_request.then_some((Time(0), End::Request)),
            is_doomed.then_some((Time(0), End::NodeDoomed)),
            unreachable.map(|(at, _)| (at.max(drain.since.after(SILENCE)), End::Unreachable)),
        ];
        let Some((at, end)) = ends
            .into_iter()
            .flatten()
            .chain(drain.limits(&self.spec))
            .min()
        else {
            return false;
        };
        if now < at {
            self.poll_at(at.max(now.after(STARTUP_INTERVAL)));
            return false;
        }
        if state.record().lifecycle.drain_notified_at().is_none() {
            return true;
        }
        let report = WorkReport::new(id, WorkState::Drained, None).with_source(Source::Sigterm);
        self.outbox.push(Command::Report(report));
        if let Some((reason, cause)) = end.describe().filter(|_| !drain.is_announced) {
            let note = format!(
                "pod {} is being deleted, because {cause}",
                id.pod_name(&self.fleet)
            );
            self.outbox.push(Command::Warn(reason, note));
        }
        if let Some(drain) = self.workers.get_mut(&id).and_then(|it| it.drain.as_mut()) {
            drain.is_announced = true;
        }
        true
    }

    /// Takes over what the status of version 0.1 says about its pods, which have no state label.
    fn adopt_legacy_pods(&mut self, now: Time, snapshot: &Snapshot) {
        let Some(were_all_ready) = self.legacy.take() else {
            return;
        };
        self.migrates_until = now.after(MIGRATION_TIMEOUT);
        for (id, worker) in snapshot.executors() {
            let template = &worker.template();
            if !self.memory.reporting.contains(template) && !self.memory.probed.contains(template) {
                self.legacy_silent.insert(*template);
            } else if were_all_ready && !worker.is_registered() {
                // A busy worker may not report for hours, and the Fleet would be unready until then.
                self.outbox.push(Command::Busy(id));
            }
        }
    }

    /// Returns whether the status has to wait, because the pods of version 0.1 are being labeled.
    #[must_use]
    pub fn is_migrating(&self, now: Time, snapshot: &Snapshot) -> bool {
        snapshot.is_acting()
            && (self.legacy.is_some()
                || now < self.migrates_until && self.outbox.has_queued_writes())
    }

    /// Records which templates report, and forgets those that have long been unused.
    fn update_memory(&mut self, now: Time, snapshot: &Snapshot) {
        let live = || snapshot.executors().filter(|(_, it)| !it.has_ended());
        // An operator may have created pods, and ended before it had stored their template.
        let declared = live()
            .filter(|(_, it)| it.worker_pod().is_some_and(|pod| pod.drains_on_sigterm))
            .map(|(_, worker)| worker.template());
        let unknown = Vec::from_iter(declared.filter(|it| !self.knows_template(*it)));
        self.memory.sigterm.extend(unknown);
        let in_spec = self
            .spec
            .previous_template
            .into_iter()
            .chain([self.spec.template]);
        let in_use = live().map(|(_, worker)| worker.template()).chain(in_spec);
        let (recent, memory) = (self.recent.update(now, in_use), &mut self.memory);
        if std::mem::take(&mut self.extends_sigterm) {
            memory.sigterm.clone_from(&recent);
            sigterm::apply(&mut memory.sigterm, None, self.spec.declared());
        }
        for templates in [
            &mut memory.reporting,
            &mut memory.probed,
            &mut memory.sigterm,
        ] {
            templates.retain(|hash| recent.contains(hash));
        }
        memory.habits.retain(|hash, _| recent.contains(hash));
        self.idle_intervals.retain(|hash, _| recent.contains(hash));
        let reporters = live().filter(|(_, worker)| worker.reports_itself());
        memory
            .reporting
            .extend(reporters.map(|(_, worker)| worker.template()));
    }

    /// Takes the next command.
    pub fn poll(&mut self) -> Option<Command> {
        self.outbox.commands.pop_front()
    }

    /// Returns the knowledge to store for the next operator.
    #[must_use]
    pub fn memory(&self) -> &Memory {
        &self.memory
    }

    /// Returns whether a template is in use, or was until recently.
    #[must_use]
    pub fn knows_template(&self, template: u64) -> bool {
        self.recent.contains(template) || template == self.spec.template
    }

    /// Returns whether a worker existed at the last poll, or has been heard of since.
    #[must_use]
    pub fn knows_worker(&self, id: ExecutorId) -> bool {
        self.workers.contains_key(&id)
    }

    /// Returns whether a worker is probed.
    #[must_use]
    pub fn is_probed(&self, snapshot: &Snapshot, id: ExecutorId) -> bool {
        (snapshot.executor(id)).is_some_and(|it| is_probed(&self.spec, &self.memory, it))
    }

    /// Returns whether a worker has been probed, and no server in its pod has ever responded.
    #[must_use]
    pub fn has_never_responded(&self, snapshot: &Snapshot, id: ExecutorId) -> bool {
        (snapshot.executor(id)).is_some_and(|it| self.probes.has_never_responded(id, it))
    }
}

/// An outdated pod serves the probe that its template had. If that record is lost, the spec's probe is
/// the best guess, except for a pod from before there was one.
pub(super) fn is_probed(spec: &Spec, memory: &Memory, worker: ExecutorState<'_>) -> bool {
    let may_guess = spec.probe.is_some() && worker.worker().recorded != RecordedState::Silent;
    let has_probe = may_guess || memory.probed.contains(&worker.template());
    has_probe && !worker.has_ended() && !worker.reports_itself()
}
