//! Passes inputs to each process's [`FleetOperator`], and executes its commands.

use super::{NAMESPACE, wall};
use crate::{
    simulation::{
        Simulation,
        network::{failure_for, is_applied},
    },
    test_case::{Verb, Workers},
};
use evenkeel::{
    api::pod::OwnerReference,
    core::{
        ExecutorId, Snapshot, Span, Time, Uid,
        input::{DesiredChange, EngineReport},
        observed::{Input, Load, RecordedState, Reporter, Source, UrlId, WorkReport},
        operator::{
            Budgets, Command, Existence, FleetOperator, Listed, Method, Origin, Patch, Spec,
            Surroundings, Write, Written,
            probes::{self, Answer, Drain},
            takeover::{Capacity, Scaler, Takeover},
        },
        output::Notice,
        plan::Unmet,
        work::{WorkReply, WorkState},
    },
    fake::{self, Kind},
};
use evenkeel_api::{labels, operator as render};
use serde_json::Value;
use std::sync::Arc;

/// Something that is on its way. A number is that of the process that it belongs to.
#[derive(Debug)]
pub(in crate::simulation) enum Message {
    Tick,
    /// An input of the state machine reaches its controller.
    Input(u32, Box<Input>),
    /// A write reaches the API server, with whether it takes effect, and whether its sender learns that.
    Write(u32, Write, bool, bool),
    Written(u32, Write, Written),
    /// A probe reaches the pod that has its address by then.
    Probe(u32, probes::Request),
    Probed(u32, probes::Request, Answer, Option<Load>),
    /// A report reaches the operator, from the pod with this UID and its program with this number.
    Report(WorkReport, String, u64),
    Reply(WorkReport, u64, WorkReply),
    CopyReport(ExecutorId, WorkState),
    /// The webhook's write for an eviction reaches the API server.
    Evict(super::evictions::Eviction),
}

pub(super) struct Operator {
    pub machine: FleetOperator,
    spec: Spec,
    /// Since when the process has been acting without a pause.
    pub acts_since: Option<Time>,
    /// The templates that were known to report when it started.
    pub inherited_reporting: Vec<u64>,
    takeover: (Scaler, Takeover),
}

impl Simulation {
    fn operator_spec(&self, template: u64) -> Spec {
        let fleet = self.fleet.as_ref().expect("a Fleet");
        let plan = &fleet.plan;
        Spec {
            template,
            probe: (plan.workers == Workers::Probed).then_some(0),
            drains_on_sigterm: plan.handles_sigterm(self.version_of(template)),
            busy_timeout: plan.busy_timeout,
            eviction_timeout: plan.eviction_timeout,
            max_eviction_timeout: plan.max_eviction_timeout,
            method: match plan.has_standing_budget {
                true => Method::StandingBudget,
                false => Method::Webhook,
            },
            url: Some(UrlId(fleet.moves)),
            ..Spec::default()
        }
    }

    fn existence(&mut self) -> Existence {
        let uid = self.fleet().uid.as_deref();
        uid.map_or(Existence::Deleted, |uid| Existence::Present(uid.into()))
    }

    /// Gives a new process its state machine. Whoever starts an operator has installed it.
    pub(in crate::simulation) fn start_operator(&mut self, serial: u32) {
        let spec = self.operator_spec(self.desired.groups[&self.group()].template);
        let (name, existence) = (self.setup.fleet.clone(), self.existence());
        let fleet = self.fleet.as_mut().expect("a Fleet");
        if fleet.installation.is_none() {
            fleet.installation = Some(fleet.create_object("role", &mut self.world));
        }
        let operator = Operator {
            machine: FleetOperator::new(name, spec.clone(), existence, fleet.stored.clone()),
            spec,
            acts_since: None,
            inherited_reporting: fleet.stored.memory.reporting.iter().copied().collect(),
            takeover: (Scaler::default(), fleet.deployment.1.unwrap_or_default()),
        };
        fleet.operators.insert(serial, operator);
    }

    pub(in crate::simulation) fn stop_operator(&mut self, serial: u32) {
        self.fleet().operators.remove(&serial);
    }

    /// Calls a process's state machine unless that is paused or gone, and executes the commands.
    fn call_operator<T>(
        &mut self,
        serial: u32,
        call: impl FnOnce(&mut FleetOperator, Time, &Snapshot) -> T,
    ) -> Option<T> {
        let process = self.processes.iter().find(|it| it.serial == serial)?;
        let machine = &mut self.fleet.as_mut()?.operators.get_mut(&serial)?.machine;
        let result = call(
            machine,
            wall(self.world.now()),
            process.controller().snapshot(),
        );
        for command in Vec::from_iter(std::iter::from_fn(|| machine.poll())) {
            self.execute_for_operator(serial, command);
        }
        Some(result)
    }

    /// Returns whether a process may write, as the leader's term and the Fleet's Lease decide.
    fn is_acting(&self, serial: u32) -> bool {
        self.process(serial).is_some_and(|it| {
            let until = it.controller().snapshot().acts_until();
            it.paused_until.is_none()
                && until.is_some_and(|at| it.local_time(self.world.now()) <= at)
        })
    }

    /// Shows a state machine the current objects, as its watches do.
    fn sync_operator(&mut self, serial: u32) {
        let spec = self.operator_spec(self.desired.groups[&self.group()].template);
        let (existence, is_acting) = (self.existence(), self.is_acting(serial));
        let fleet = self.fleet.as_mut().expect("a Fleet");
        if is_acting && fleet.lease.is_none() && fleet.uid.is_some() {
            fleet.lease = Some(fleet.create_object("lease", &mut self.world));
        }
        let Some(operator) = fleet.operators.get_mut(&serial) else {
            return;
        };
        if operator.spec != spec {
            operator.spec = spec.clone();
            operator.machine.on_spec(spec);
        }
        let machine = &mut operator.machine;
        machine.on_fleet(existence, false);
        machine.on_lease(fleet.lease.as_deref().map(Uid::from));
        let marks = fleet
            .marks
            .iter()
            .map(|(node, (mark, _))| (node.clone(), *mark));
        machine.on_surroundings(Surroundings {
            nodes: Listed::Known(Arc::new(marks.collect())),
            budgets: Listed::Known(Budgets {
                own: fleet.budget,
                ..Budgets::default()
            }),
            webhook: Some(Ok(())),
            installation: fleet.installation.as_deref().map(Uid::from),
        });
    }

    pub(super) fn run_operator(&mut self, serial: u32) {
        let (now, is_acting) = (self.world.now(), self.is_acting(serial));
        if self
            .process(serial)
            .is_some_and(|it| it.paused_until.is_none())
        {
            self.sync_operator(serial);
            self.call_operator(serial, FleetOperator::run);
        }
        let fleet = self.fleet();
        let Some(operator) = fleet.operators.get_mut(&serial) else {
            return;
        };
        operator.acts_since = is_acting.then(|| operator.acts_since.unwrap_or(now));
        if is_acting {
            fleet.stored.memory.clone_from(operator.machine.memory());
            fleet.stored.declared = Some(operator.spec.declared());
            self.run_takeover(serial);
        }
    }

    /// Takes one step of the takeover. Its progress is stored only some time later.
    fn run_takeover(&mut self, serial: u32) {
        let status = self
            .process(serial)
            .map(|it| it.controller().status().clone());
        let Some(group) = status.as_ref().and_then(|it| it.groups.values().next()) else {
            return;
        };
        let capacity = Capacity {
            ready: group.serving,
            lacks_room: group.short_for(Unmet::Quota) > 0,
        };
        let (now, stores, fleet) = (wall(self.world.now()), self.rng.u8(..8) == 0, self.fleet());
        let (scaler, progress) = &mut fleet
            .operators
            .get_mut(&serial)
            .expect("an operator")
            .takeover;
        let (replicas, stored) = &mut fleet.deployment;
        // Without a stored step or a ready worker, the user may have scaled the Deployment down.
        if capacity.ready == 0 && stored.is_none_or(|it| it.scaled_to.is_none()) {
            fleet.plan.deployment = *replicas;
        }
        let (_, write) = scaler.advance(now, (progress, *stored), *replicas, Some(capacity));
        if stores {
            *stored = Some(*progress);
        }
        if let Some(new) = write {
            *replicas = new;
            scaler.on_written(now, progress, new, &Written::Done);
            self.check_takeover(new, capacity.ready);
        }
    }

    pub(in crate::simulation) fn on_operator_notice(&mut self, serial: u32, notice: &Notice) {
        let now = self.world.now();
        if let (Notice::Drain { executor, .. }, fleet) = (notice, self.fleet()) {
            if let Some(pod) = fleet.pods.get_mut(executor) {
                pod.chosen_at.get_or_insert(now);
                pod.last_choice = Some((serial, now));
            } else {
                fleet.early_choices.entry(*executor).or_insert(now);
            }
        }
        self.call_operator(serial, |machine, now, _| machine.on_notice(now, notice));
    }

    pub(in crate::simulation) fn on_operator_status(&mut self, serial: u32) {
        self.call_operator(serial, |machine, _, _| machine.on_status());
    }

    /// Adds the operator's parts to the manifest of a new pod.
    pub(in crate::simulation) fn complete_pod(&mut self, serial: u32, manifest: &mut String) {
        self.sync_operator(serial);
        let mut pod: Value = serde_json::from_str(manifest).expect("a manifest");
        let template = pod["metadata"]["labels"][labels::TEMPLATE].as_str();
        let template = template.and_then(labels::template_hash).expect("a hash");
        let new = self.fleet().operators[&serial]
            .machine
            .new_pod(template, true);
        render::complete(&mut pod, &self.setup.fleet, &new);
        let variables = pod["spec"]["containers"][0]["env"]
            .as_array()
            .into_iter()
            .flatten();
        let mut secrets = variables.map(|it| &it["valueFrom"]["secretKeyRef"]["name"]);
        let secret = secrets.find(|it| it.is_string()).cloned();
        let annotations = &mut pod["metadata"]["annotations"];
        annotations[labels::GATE] = "gated".into();
        if let Some(secret) = secret {
            (
                annotations[labels::TOKEN_SECRET],
                annotations[labels::TOKEN_DIGEST],
            ) = (secret, "digest".into());
        }
        *manifest = pod.to_string();
    }

    pub(in crate::simulation) fn on_pod_created(&mut self, serial: u32, id: ExecutorId, uid: Uid) {
        self.call_operator(serial, |machine, _, _| machine.on_gated_pod(id, uid));
    }

    fn execute_for_operator(&mut self, serial: u32, command: Command) {
        let input = match command {
            Command::Report(report) => report.into(),
            Command::Busy(id) => EngineReport::Busy(id).into(),
            Command::Release(ids) => Input::Desired(DesiredChange {
                release: ids.into_iter().collect(),
                ..DesiredChange::default()
            }),
            Command::Probe(request) => return self.send_to_peer(Message::Probe(serial, request)),
            Command::Write(write) => return self.send_operator_write(serial, write),
            Command::Warn(reason, _) => return self.note(reason),
            Command::ReportCrash(_) => return self.note("ContainerCrashed"),
            Command::Finish => {
                self.note("finished Fleet");
                self.fleet().budget = None;
                return self.delete_fleet_lease();
            }
        };
        self.send_in_fleet(Span(0), Message::Input(serial, Box::new(input)));
    }

    fn send_operator_write(&mut self, serial: u32, write: Write) {
        let (fault, is_sent) = (
            self.next_fault(Verb::Patch),
            self.is_acting(serial) && !self.is_network_down(),
        );
        let (delay, _) = self.delays(fault);
        let (applies, succeeds) = (
            is_sent && is_applied(fault),
            is_sent && failure_for(fault).is_none(),
        );
        self.send_in_fleet(delay, Message::Write(serial, write, applies, succeeds));
    }

    /// Sends a message between a pod and the operator.
    pub(super) fn send_to_peer(&mut self, message: Message) {
        let is_slow = self.fleet().healed_at.is_none() && self.rng.u8(..10) == 0;
        // Clients give up after a few seconds.
        let delay = Span(self.rng.u64(1..if is_slow { 3000 } else { 100 }));
        self.send_in_fleet(delay, message);
    }

    fn is_lost(&mut self) -> bool {
        let (now, fleet) = (self.world.now(), self.fleet());
        now < fleet.partitioned_until || fleet.healed_at.is_none() && self.rng.u8(..20) == 0
    }

    pub(in crate::simulation) fn deliver_in_fleet(&mut self, message: Message) {
        match message {
            Message::Tick => self.tick_fleet(),
            Message::Input(serial, input) => self.handle(serial, *input),
            Message::Write(serial, write, applies, succeeds) => {
                let result = applies.then(|| self.apply_operator_write(&write));
                let result = result.filter(|_| succeeds);
                let result = result.unwrap_or_else(|| Written::Failed("injected fault".to_owned()));
                let (_, delay) = self.world.latency();
                self.send_in_fleet(delay, Message::Written(serial, write, result));
            }
            Message::Written(serial, write, result) => {
                self.call_operator(serial, |machine, now, _| {
                    machine.on_written(now, &write, &result)
                });
            }
            Message::Probe(serial, request) => self.probe(serial, request),
            Message::Probed(serial, request, answer, load) => {
                self.call_operator(serial, |machine, now, snapshot| {
                    machine.on_probed(now, snapshot, &request, (answer, load, false));
                });
            }
            Message::Report(report, uid, program) => self.deliver_report(report, &uid, program),
            Message::Reply(..) if self.is_lost() => {}
            Message::Reply(report, serial, reply) => {
                let (now, fleet) = (self.world.now(), self.fleet.as_mut().expect("a Fleet"));
                let pod = fleet.pods.get_mut(&report.executor);
                if let Some(program) =
                    pod.and_then(|it| it.programs().find(|it| it.serial == serial))
                {
                    program.on_reply(now, (report.state, report.sequence), reply, &mut self.rng);
                }
            }
            Message::CopyReport(id, state) => {
                let source = Source::Reporter(Reporter::new("first", None));
                let report = WorkReport::new(id, state, None).with_source(source);
                let origin = Origin {
                    namespace: Some("staging"),
                    ..Origin::default()
                };
                let reply = self.leader().and_then(|it| self.answer(it, report, origin));
                if reply == Some(WorkReply::Stop) && state != WorkState::Drained {
                    self.send_to_peer(Message::CopyReport(id, WorkState::Drained));
                }
            }
            Message::Evict(eviction) => self.remove_evicted(&eviction),
        }
    }

    /// Returns the process to which the operator's Service sends reports.
    pub(super) fn leader(&self) -> Option<u32> {
        self.processes
            .iter()
            .map(|it| it.serial)
            .rfind(|it| self.is_acting(*it))
    }

    fn deliver_report(&mut self, report: WorkReport, uid: &str, program: u64) {
        let (now, leader, is_lost) = (self.world.now(), self.leader(), self.is_lost());
        let fleet = self.fleet();
        let (url, has_lease) = (fleet.moves, fleet.lease.is_some());
        let pod = fleet
            .pods
            .get_mut(&report.executor)
            .filter(|it| it.uid == uid);
        let is_reachable = !is_lost && has_lease && pod.as_ref().is_none_or(|it| it.url == url);
        let leader = leader.filter(|_| is_reachable);
        if let Some(pod) = pod.filter(|_| leader.is_none()) {
            pod.missed_report_at = now;
        }
        let origin = Origin {
            name: None,
            namespace: Some(NAMESPACE),
            uid: Some(uid),
        };
        if let Some(reply) = leader.and_then(|it| self.answer(it, report, origin)) {
            self.send_to_peer(Message::Reply(report, program, reply));
        }
    }

    fn answer(&mut self, serial: u32, report: WorkReport, origin: Origin<'_>) -> Option<WorkReply> {
        let id = report.executor;
        if origin.is_copy((NAMESPACE, &self.setup.fleet), id) {
            return Some(WorkReply::Continue);
        }
        if origin.is_namesake(self.process(serial)?.controller().snapshot(), id) {
            return Some(WorkReply::Wait);
        }
        self.handle(serial, report.into());
        let controller = self.process(serial)?.controller();
        let reply = controller.snapshot().reply_to(controller.config(), &report);
        self.call_operator(serial, |machine, now, snapshot| {
            machine.on_report(now, snapshot, report, reply);
            if reply == WorkReply::Wait {
                machine.record(now, snapshot, id, report.source.reporter());
            }
            reply
        })
    }

    fn apply_operator_write(&mut self, write: &Write) -> Written {
        let (name, fleet) = (self.setup.fleet.clone(), self.fleet());
        let is_done = match write {
            Write::Pod(patch) => self.patch_pod(patch),
            Write::Gate {
                executor,
                uid,
                is_open,
            } => {
                let pod = self.world.pod(&executor.pod_name(&name)).cloned();
                let pod = pod.filter(|it| *uid == it.metadata.uid.as_str().into());
                self.run_cluster();
                let pod = pod.and(self.fleet().pods.get_mut(executor));
                pod.map(|it| it.gate = Some(*is_open)).is_some()
            }
            Write::Secret(secret, pods) => {
                let owner = |(id, uid): &(ExecutorId, Uid)| OwnerReference {
                    api_version: "v1".to_owned(),
                    kind: "Pod".to_owned(),
                    name: id.pod_name(&name).to_string(),
                    uid: uid.to_string(),
                };
                let owners = Vec::from_iter(pods.iter().map(owner));
                self.world
                    .change_owners(Kind::Secrets, secret, &owners, &[])
            }
            Write::Lease {
                uid,
                fleet: owner,
                installation,
            } => {
                let exists = fleet.lease.as_deref().map(Uid::from).as_ref() == Some(uid);
                if exists {
                    fleet.lease_owners = owner
                        .iter()
                        .chain(installation)
                        .map(Uid::to_string)
                        .collect();
                    // Only a write of an operator that has been uninstalled since may name another.
                    let current = fleet.installation.as_deref().map(Uid::from);
                    fleet.is_lease_stale =
                        current.is_none() || installation.is_some() && *installation != current;
                }
                exists
            }
            Write::Budget(coverage) => {
                fleet.budget = *coverage;
                true
            }
            Write::RemoveFinalizer => true,
        };
        self.sync_pod_changes();
        if is_done {
            Written::Done
        } else {
            Written::Outdated
        }
    }

    fn patch_pod(&mut self, patch: &Patch) -> bool {
        let (now, fleet) = (self.world.now(), self.setup.fleet.clone());
        let change = fake::Patch {
            uid: Some(patch.uid.clone()),
            revision: patch.revision,
            labels: render::label_changes(patch),
            annotations: render::annotation_changes(patch),
            finalizers: None,
        };
        let name = patch.executor.pod_name(&fleet);
        if self.world.api(&fleet).patch(&name, &change).is_err() {
            return false;
        }
        if let Some((owners, removed)) = &patch.owners {
            let owners = render::references(&fleet, owners);
            self.world
                .change_owners(Kind::Pods, &name, &owners, removed);
        }
        if let Some(pod) = self.fleet().pods.get_mut(&patch.executor) {
            pod.is_recorded |= patch.state.is_some_and(RecordedState::has_reported);
            if patch.state == Some(RecordedState::Draining) {
                pod.recorded_drain_at.get_or_insert(now);
            }
        }
        true
    }

    /// Lets the pod that has the request's address respond, which may be another one than was meant.
    fn probe(&mut self, serial: u32, mut request: probes::Request) {
        let (now, is_lost, fleet) = (self.world.now(), self.is_lost(), self.fleet());
        let target = fleet.pods.get(&request.executor);
        if request.drain == Drain::Due && target.is_some_and(|it| it.handles_sigterm) {
            request.drain = Drain::Unsupported;
        }
        let (drains, address) = (request.drain == Drain::Due, Some(&*request.target.address));
        let mut pods = fleet.pods.iter_mut();
        let reached = pods.find(|(_, pod)| pod.published.pod_ip.as_deref() == address && !is_lost);
        let is_misdirected = reached
            .as_ref()
            .is_some_and(|(id, _)| **id != request.executor);
        // Before a drain request, the operator reads the pod's address from the API server.
        let reached = reached.filter(|_| !drains || !is_misdirected);
        let (answer, load) = reached.map_or((Answer::Missing, None), |(_, pod)| {
            let answer = pod.respond(now, &fleet.plan, drains);
            (answer, pod.programs().find_map(|it| it.load(now)))
        });
        if answer == Answer::NoUpstream {
            self.note("proxy without worker");
        }
        if is_misdirected {
            self.note("misdirected probe");
        }
        let is_discarded = is_misdirected && request.needs_confirmation(answer);
        let answer = if is_discarded {
            Answer::Missing
        } else {
            answer
        };
        if drains && matches!(answer, Answer::Idle | Answer::Busy) {
            request.drain = Drain::Accepted;
            self.send_to_peer(Message::Probe(serial, request));
        } else {
            let load = load.filter(|_| answer == Answer::Busy);
            self.send_to_peer(Message::Probed(serial, request, answer, load));
        }
    }
}
