//! Moves the messages between the operator, the API server and the pods, and checks the invariants.

use super::{
    RunResult,
    evictions::Evictions,
    faults::Outages,
    instance::{Instance, Message},
    plan::{FLEET, Plan, Quality, Workers},
    pod::Pod,
};
use crate::invariants::Violation;
use evenkeel::{
    api::labels,
    core::{
        ExecutorId, Span, Time, Uid,
        fleet::{self, SecretId},
        input::{DesiredGroup, Failure},
        observed::{
            Input, Outcome, RecordedState, Refusal, Reporter, Source, WatchEvent, WorkReport,
        },
        operator::{
            marks::Patch,
            probes::{self, Answer, Drain},
        },
        output::Why,
    },
    fake::{self, World, WorldConfig},
    port::{ListParams, Request},
};
use fastrand::Rng;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    hash::{Hash as _, Hasher as _},
};

const TICK: Span = Span(500);
/// When the faults stop, and the last edit is made.
pub(super) const HEALS_AT: Time = Time(300_000);
/// W2, W4: how long a pod that is evicted, or whose Fleet is scaled to 0, may stay without a task.
pub(super) const REMOVAL_BOUND: Span = Span::seconds(180);
/// W2: by when the Fleet must have exactly the pods that it wants.
const CONVERGES_BY: Time = Time(1_200_000);
/// W3: how long a chosen worker may wait for SIGTERM.
const SIGTERM_BOUND: Span = Span::seconds(15);
/// W3: how long an outage of the API server can delay a delete after its end.
const RECOVERY_BOUND: Span = Span::seconds(70);

pub(super) struct Simulation {
    pub now: Time,
    pub rng: Rng,
    pub plan: Plan,
    pub desired: DesiredGroup,
    pub pods: BTreeMap<ExecutorId, Pod>,
    /// The Secrets that have been created, with their owners.
    secrets: BTreeMap<SecretId, Vec<(ExecutorId, Uid)>>,
    pub instance: Option<Instance>,
    pub outages: Outages,
    /// `None` in a run without evictions.
    pub evictions: Option<Evictions>,
    /// Whether the faults include late copies of deleted pods.
    pub has_late_copies: bool,
    /// The faults to inject instead of random ones, each as its time and the state of `rng`.
    pub scripted_faults: Option<VecDeque<(Time, u64)>>,
    /// The faults so far, in the same form.
    pub injected_faults: Vec<(Time, u64)>,
    /// The API server. The pods above take the place of its scheduler and kubelets.
    pub world: World,
    incarnations: u32,
    /// The Fleet's status, as far as a new operator needs it.
    sigterm_templates: BTreeSet<u64>,
    /// When the operator's requests have recovered from the latest outage.
    recovers_at: Time,
    /// By arrival and then by the order of sending, each with the incarnation that it belongs to.
    messages: BTreeMap<(Time, u64), (u32, Message)>,
    sent: u64,
    has_timeline: bool,
    hasher: fnv::FnvHasher,
    result: RunResult,
}

fn id_of(name: &str) -> ExecutorId {
    let suffix = name
        .strip_prefix(FLEET)
        .and_then(|it| it.strip_prefix("-exec-"));
    suffix
        .and_then(|it| it.parse().ok())
        .expect("the name of a worker's pod")
}

impl Simulation {
    pub fn new(seed: u64, has_timeline: bool) -> Self {
        let mut rng = Rng::with_seed(seed);
        let config = WorldConfig {
            scheduler: false,
            kubelet: false,
            audit: 0,
            ..WorldConfig::default()
        };
        let mut world = World::new(config);
        world.add_node("node-0");
        world.add_node("node-1");
        Self {
            now: Time(0),
            plan: Plan::generate(&mut rng),
            desired: DesiredGroup {
                target: 3,
                maximum: None,
                template: 4,
            },
            rng,
            pods: BTreeMap::new(),
            secrets: BTreeMap::new(),
            instance: None,
            outages: Outages::default(),
            evictions: None,
            has_late_copies: false,
            scripted_faults: None,
            injected_faults: Vec::new(),
            world,
            incarnations: 0,
            sigterm_templates: BTreeSet::new(),
            recovers_at: Time(0),
            messages: BTreeMap::new(),
            sent: 0,
            has_timeline,
            hasher: fnv::FnvHasher::default(),
            result: RunResult::default(),
        }
    }

    pub fn run(&mut self) -> RunResult {
        let plan = format!("{:?}", self.plan);
        self.note("run", || plan);
        while self.result.violation.is_none() && !self.has_converged() {
            self.now = self.now.after(TICK);
            self.world.advance(self.now);
            if self.now < HEALS_AT {
                self.maybe_inject_fault();
            } else if self.now == HEALS_AT {
                self.heal();
                match self.rng.bool() {
                    true => self.edit(0, self.desired.template),
                    false => self.release(Quality::Good),
                }
            }
            self.run_pods();
            self.run_operator();
            self.run_evictions();
            self.check_removals();
            self.check_signals();
        }
        RunResult {
            digest: self.hasher.finish().into(),
            virtual_ms: self.now.0,
            ..std::mem::take(&mut self.result)
        }
    }

    /// Counts something that has happened, and adds it to the timeline.
    pub fn note(&mut self, kind: &'static str, details: impl FnOnce() -> String) {
        (self.now, kind).hash(&mut self.hasher);
        *self.result.counts.entry(kind).or_default() += 1;
        if self.has_timeline {
            let line = format!("{:>8} {kind}: {}", self.now.0, details());
            self.result.timeline.push(line);
        }
    }

    pub fn edit(&mut self, target: u64, template: u64) {
        (self.desired.target, self.desired.template) = (target, template);
        self.note("edit", || {
            format!(
                "{target} of template {template}, {:?}",
                Quality::of(template)
            )
        });
        if let Some(instance) = &mut self.instance {
            instance.apply(self.now, &self.desired);
        }
    }

    fn instance(&mut self, incarnation: u32) -> Option<&mut Instance> {
        let instance = self.instance.as_mut();
        instance.filter(|instance| instance.incarnation == incarnation)
    }

    fn observe(&mut self, incarnation: u32, input: impl Into<fleet::Event>) {
        let now = self.now;
        if let Some(instance) = self.instance(incarnation) {
            instance.observe(now, input);
            self.result.inputs += 1;
        }
    }

    /// Plays the kubelets and the programs.
    fn run_pods(&mut self) {
        let (now, mut reports) = (self.now, Vec::new());
        let mut free: Vec<u8> = (1..=250).rev().collect();
        free.retain(|host| self.pods.values().all(|pod| pod.address != Some(*host)));
        self.pods.retain(|id, pod| {
            let (name, rng) = (id.pod_name(FLEET), &mut self.rng);
            if pod.is_deleted {
                if !self.plan.handles_sigterm(pod.template) || !pod.has_task(now) {
                    let _ = self.world.delete_by_force(&name);
                    return false;
                }
                pod.programs().for_each(|it| it.is_stopping = true);
            }
            if pod.address.is_none() && !pod.lacks_secret && rng.u8(..4) == 0 {
                pod.start(now, &self.plan, free.pop().expect("a free address"), rng);
            }
            for container in &mut pod.containers {
                for program in &mut container.programs {
                    if self.plan.workers == Workers::Probed {
                        program.step_unasked(now, rng);
                    } else if let Some(state) = program.step(now, rng) {
                        let name = program.is_named.then(|| program.serial.to_string());
                        let source =
                            Source::Reporter(Reporter::new(container.name, name.as_deref()));
                        let report = WorkReport::new(*id, state, Some(program.sequence));
                        let report = report.with_source(source).with_load(program.load(now));
                        reports.push(Message::Report(report, program.serial));
                    }
                }
            }
            pod.supervise(now, &self.plan, rng);
            if pod.has_task(now) {
                pod.busy_at = now;
            }
            let status = pod.status(&name, &self.plan);
            if status != pod.published {
                pod.published = status.clone();
                let written = self.world.api("kubelet").set_status(&name, status);
                written.expect("the pod exists");
            }
            true
        });
        for report in reports {
            self.send(self.incarnations, report);
        }
    }

    fn run_operator(&mut self) {
        let now = self.now;
        if self.instance.is_none() && now >= self.outages.operator {
            self.incarnations += 1;
            let stored = self.sigterm_templates.clone();
            let instance = Instance::start(&self.plan, self.incarnations, stored);
            self.instance.insert(instance).apply(now, &self.desired);
        }
        while let Some(entry) = self.messages.first_entry().filter(|it| it.key().0 <= now) {
            let (incarnation, message) = entry.remove();
            self.deliver(incarnation, message);
        }
        let Some(instance) = &mut self.instance else {
            return;
        };
        while let Some((request, watch)) =
            instance.watch.filter(|_| now >= self.outages.stalled_watch)
            && let Some(event) = self.world.next_watch_event(FLEET, watch)
        {
            instance
                .watch
                .take_if(|_| matches!(event, WatchEvent::Ended(_)));
            instance.observe(now, Input::Watched { request, event });
        }
        instance.tick(now);
        self.sigterm_templates
            .clone_from(&instance.sigterm.templates);
        for id in instance.chosen.drain(..) {
            if let Some(pod) = self.pods.get_mut(&id) {
                pod.chosen_at.get_or_insert(now);
                pod.last_choice = Some((instance.incarnation, now));
            }
        }
        for message in std::mem::take(&mut instance.outbox) {
            self.send(self.incarnations, message);
        }
    }

    pub fn send(&mut self, incarnation: u32, message: Message) {
        let is_write = matches!(
            message,
            Message::Write(..) | Message::Patch(_) | Message::Secret(..) | Message::Evict(..)
        );
        let longest = match self.rng.u8(..10) {
            _ if is_write && self.now < self.outages.slow_writes => 25_000,
            // Clients give up after a few seconds.
            0 if self.now < HEALS_AT => 3000,
            _ => 400,
        };
        let arrives_at = self.now.after(Span(self.rng.u64(1..longest)));
        self.sent += 1;
        self.messages
            .insert((arrives_at, self.sent), (incarnation, message));
    }

    fn is_lost(&mut self) -> bool {
        self.now < self.outages.network || self.now < HEALS_AT && self.rng.u8(..20) == 0
    }

    fn deliver(&mut self, incarnation: u32, message: Message) {
        let now = self.now;
        self.note("message", || format!("{incarnation} {message:?}"));
        match message {
            Message::Write(id, why, request) => {
                let outcome = self.write(why, &request);
                if let Some(id) = id {
                    self.observe(incarnation, fleet::Event::Written(id, outcome));
                }
            }
            Message::List(request, started) => {
                let outcome = self.world.list_pods(FLEET, ListParams::default());
                let outcome = outcome.map_err(Into::into);
                self.observe(
                    incarnation,
                    Input::Listed {
                        request,
                        started,
                        outcome,
                    },
                );
            }
            Message::Watch(request, from) => {
                let watch = self
                    .world
                    .open_pod_watch(FLEET, from)
                    .expect("the watch opens");
                if let Some(instance) = self.instance(incarnation) {
                    instance.watch = Some((request, watch));
                }
            }
            Message::Patch(patch) => {
                self.patch(&patch);
                if let Some(instance) = self.instance(incarnation) {
                    instance.on_patched(patch.executor);
                }
            }
            Message::Secret(id, secret, owners) => {
                let outcome = self.create_secret(secret, owners);
                self.observe(incarnation, fleet::Event::Written(id, outcome));
            }
            Message::Evict(id, pod, removal) => self.remove_evicted(id, *pod, removal),
            Message::Probe(request) => self.probe(incarnation, request),
            Message::Probed(request, answer, load) => {
                if let Some(instance) = self.instance(incarnation) {
                    instance.on_probed(now, &request, answer, load);
                }
            }
            Message::Report(..) | Message::Reply(..) if self.is_lost() => {}
            Message::Report(report, serial) => {
                if let Some(instance) = self.instance(incarnation) {
                    instance.on_report(now, report, serial);
                }
            }
            Message::Reply(report, serial, reply) => {
                let pod = self.pods.get_mut(&report.executor);
                if let Some(program) =
                    pod.and_then(|it| it.programs().find(|it| it.serial == serial))
                {
                    program.on_reply(now, (report.state, report.sequence), reply, &mut self.rng);
                }
            }
        }
    }

    /// Executes a write of a controller. One that fails may still have taken effect.
    fn write(&mut self, why: Why, request: &Request) -> Outcome {
        let (fails, unclear) = (self.now < self.outages.failing_writes, Failure::Unreachable);
        if fails && self.rng.bool() {
            return Outcome::Unclear(unclear.into());
        }
        let outcome = self.world.submit(FLEET, request);
        match (request, &outcome) {
            (Request::Create { name, .. }, Outcome::Done { .. }) => self.schedule(name),
            (Request::Delete { name, .. }, Outcome::Done { .. }) => {
                self.check_delete(id_of(name), why.rule())
            }
            (Request::Delete { .. }, _) => self.note("outdated delete", String::new),
            _ => {}
        }
        if fails {
            Outcome::Unclear(unclear.into())
        } else {
            outcome
        }
    }

    fn schedule(&mut self, name: &str) {
        let node = self.rng.usize(..2);
        let bound = self
            .world
            .api("scheduler")
            .bind(name, &format!("node-{node}"));
        let metadata = &bound.expect("the pod exists").metadata;
        let template = labels::template_hash(&metadata.labels[labels::TEMPLATE]);
        let lacks_secret = metadata.annotations.contains_key(labels::TOKEN_DIGEST)
            && !self.has_secret(SecretId::of(id_of(name)));
        let pod = Pod::new(template.expect("a hash"), node, lacks_secret);
        self.pods.insert(id_of(name), pod);
    }

    fn patch(&mut self, patch: &Patch) {
        if self.now < self.outages.failing_writes {
            return;
        }
        let mut change = fake::Patch {
            uid: Some(patch.uid.clone()),
            revision: patch.revision,
            ..fake::Patch::default()
        };
        let (state, name) = (
            patch.state.map(|it| it.name().to_owned()),
            patch.executor.pod_name(FLEET),
        );
        change
            .labels
            .extend(state.map(|it| (labels::STATE.to_owned(), Some(it))));
        change.annotations = evenkeel_api::labels::reporter_annotations(patch.reporters.as_ref());
        let is_written = self.world.api(FLEET).patch(&name, &change).is_ok();
        if let Some(pod) = self.pods.get_mut(&patch.executor) {
            pod.is_recorded |= is_written && patch.state.is_some_and(RecordedState::has_reported);
        }
    }

    /// The garbage collector deletes a Secret with its last owner.
    fn has_secret(&self, id: SecretId) -> bool {
        let mut owners = self.secrets.get(&id).into_iter().flatten();
        owners.any(|(_, uid)| self.world.has_owner(&uid.to_string()))
    }

    fn create_secret(&mut self, id: SecretId, owners: Vec<(ExecutorId, Uid)>) -> Outcome {
        if self.now < self.outages.secrets {
            return Outcome::Refused(Refusal::Quota("the quota is full".into()));
        }
        if self.now < self.outages.failing_writes {
            return Outcome::Unclear(Failure::Server(500).into());
        }
        if self.has_secret(id) {
            return Outcome::Exists(None);
        }
        self.secrets.insert(id, owners);
        if self.has_secret(id) {
            let pods = self
                .pods
                .iter_mut()
                .filter(|(it, _)| SecretId::of(**it) == id);
            pods.for_each(|(_, pod)| pod.lacks_secret = false);
        }
        Outcome::Done {
            revision: None,
            uid: None,
        }
    }

    /// Lets the pod that has the request's address respond, which may be another one than was meant.
    fn probe(&mut self, incarnation: u32, mut request: probes::Request) {
        let template = self.pods.get(&request.executor).map(|pod| pod.template);
        if request.drain == Drain::Due && template.is_some_and(|it| self.plan.handles_sigterm(it)) {
            request.drain = Drain::Unsupported;
        }
        let (now, is_lost, drains) = (self.now, self.is_lost(), request.drain == Drain::Due);
        let address = Some(&*request.target.address);
        let mut pods = self.pods.iter_mut();
        let reached = pods.find(|(_, pod)| pod.published.pod_ip.as_deref() == address && !is_lost);
        let is_misdirected = reached
            .as_ref()
            .is_some_and(|(id, _)| **id != request.executor);
        // Before a drain request, the operator reads the pod's address from the API server.
        let reached = reached.filter(|_| !drains || !is_misdirected);
        let (answer, load) = reached.map_or((Answer::Missing, None), |(_, pod)| {
            let answer = pod.respond(now, &self.plan, drains);
            (answer, pod.programs().find_map(|it| it.load(now)))
        });
        if answer == Answer::NoUpstream {
            self.note("proxy without worker", String::new);
        }
        if is_misdirected {
            self.note("misdirected probe", String::new);
        }
        let is_discarded = is_misdirected && request.needs_confirmation(answer);
        let answer = if is_discarded {
            Answer::Missing
        } else {
            answer
        };
        if drains && matches!(answer, Answer::Idle | Answer::Busy) {
            request.drain = Drain::Accepted;
            self.send(incarnation, Message::Probe(request));
        } else {
            let load = load.filter(|_| answer == Answer::Busy);
            self.send(incarnation, Message::Probed(request, answer, load));
        }
    }

    pub fn violate(&mut self, invariant: &'static str, what: String) {
        let at = self.now;
        self.result.violation.get_or_insert(Violation {
            invariant,
            at,
            what,
        });
    }

    /// Checks W1.
    pub fn check_delete(&mut self, id: ExecutorId, reason: &str) {
        let Some(pod) = self.pods.get_mut(&id) else {
            return;
        };
        pod.is_deleted = true;
        let deadline = pod.chosen_at.zip(self.plan.busy_timeout);
        let has_timed_out = deadline.is_some_and(|(at, timeout)| self.now >= at.after(timeout));
        let has_several = pod.programs().any(|it| it.tasks(self.now) > 1);
        match pod.has_task(self.now) {
            true if self.plan.handles_sigterm(pod.template) => match has_several {
                true => self.note("SIGTERM during several tasks", String::new),
                false => self.note("SIGTERM during a task", String::new),
            },
            true if has_timed_out => self.note("busy timeout", String::new),
            true => self.violate(
                "W1",
                format!("pod {id} was deleted under {reason} during a task"),
            ),
            false => self.note("delete", String::new),
        }
    }

    fn has_converged(&self) -> bool {
        self.has_wanted_pods() && self.evictions.as_ref().is_none_or(Evictions::are_finished)
    }

    pub fn has_wanted_pods(&self) -> bool {
        let is_wanted = |pod: &Pod| pod.template == self.desired.template && pod.address.is_some();
        self.now >= HEALS_AT
            && self.pods.len() as u64 == self.desired.target
            && self.pods.values().all(is_wanted)
    }

    /// Checks W3.
    fn check_signals(&mut self) {
        let outages = &self.outages;
        let outage_ends = [
            outages.failing_writes,
            outages.slow_writes,
            outages.stalled_watch,
        ];
        if outage_ends.into_iter().any(|end| self.now < end) {
            self.recovers_at = self.now.after(RECOVERY_BOUND);
        }
        let incarnation = self.instance.as_ref().map(|it| it.incarnation);
        let is_overdue = |pod: &Pod| {
            let choice = pod.last_choice.filter(|(by, _)| Some(*by) == incarnation);
            let deadline = choice.map(|(_, at)| at.after(SIGTERM_BOUND).max(self.recovers_at));
            self.plan.handles_sigterm(pod.template)
                && !pod.is_deleted
                && deadline.is_some_and(|deadline| self.now > deadline)
        };
        if let Some((id, _)) = self.pods.iter().find(|(_, pod)| is_overdue(pod)) {
            self.violate(
                "W3",
                format!("pod {id} was chosen, but has not got SIGTERM"),
            );
        }
    }

    /// Checks W2.
    fn check_removals(&mut self) {
        let is_overdue = |pod: &Pod| self.now > pod.busy_at.max(HEALS_AT).after(REMOVAL_BOUND);
        let overdue = self
            .pods
            .iter()
            .find(|(_, pod)| self.desired.target == 0 && is_overdue(pod));
        if let Some((id, pod)) = overdue {
            self.violate("W2", format!("pod {id} stays without a task: {pod:?}"));
        } else if self.now > CONVERGES_BY {
            self.violate(
                "W2",
                format!("the Fleet has not converged: {:?}", self.pods),
            );
        }
    }
}
