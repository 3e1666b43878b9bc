//! One run of the operator. It connects the production decisions as the real operator does, and turns
//! them into messages. Dropping it is a crash, which its messages outlive.

use super::plan::{FLEET, GROUP, Plan, Workers};
use evenkeel::{
    core::{
        ExecutorId, RequestId, Revision, Time, Uid,
        fleet::{Command, CommandId, Event, FleetController, SecretId, Settings, Write},
        input::{Checkpoint, DesiredChange, DesiredGroup, LeaseResult},
        observed::{Input, Load, Outcome, PodView, WorkReport},
        operator::{
            evictions::Removal,
            marks::{Marks, Patch, Templates},
            probes::{self, Answer, Probes},
            retention::RecentTemplates,
            sigterm::Sigterm,
            tokens::MissingTokens,
        },
        output::{Action, LeaseOperation, Notice, Output, Why},
        work::WorkReply,
    },
    fake::WatchId,
    port::Request,
};
use std::collections::BTreeSet;

/// Something that is on its way.
#[derive(Debug)]
pub(super) enum Message {
    /// A write of the controller reaches the API server. A late copy has no id.
    Write(Option<CommandId>, Why, Request),
    List(RequestId, Time),
    Watch(RequestId, Revision),
    Patch(Patch),
    Secret(CommandId, SecretId, Vec<(ExecutorId, Uid)>),
    /// A write of the webhook, for a pod as it was read, reaches the API server.
    Evict(ExecutorId, Box<PodView>, Removal),
    /// A probe reaches the pod that has its address by then.
    Probe(probes::Request),
    Probed(probes::Request, Answer, Option<Load>),
    /// A report of the program with this serial number reaches the operator.
    Report(WorkReport, u64),
    Reply(WorkReport, u64, WorkReply),
}

pub(super) struct Instance {
    pub incarnation: u32,
    pub watch: Option<(RequestId, WatchId)>,
    /// The messages that the simulation has not sent yet.
    pub outbox: Vec<Message>,
    /// The workers that were chosen for removal since the simulation last looked.
    pub chosen: Vec<ExecutorId>,
    pub sigterm: Sigterm,
    recent: RecentTemplates,
    /// The hash of the spec's template.
    template: u64,
    plan: Plan,
    fleet: FleetController,
    probes: Probes,
    marks: Marks,
    tokens: MissingTokens,
    /// The pods with a patch in flight.
    patching: BTreeSet<ExecutorId>,
    next_poll: Time,
}

impl Instance {
    /// `stored` has the templates that, according to the Fleet's status, are drained by SIGTERM.
    pub fn start(plan: &Plan, incarnation: u32, stored: BTreeSet<u64>) -> Self {
        let settings = Settings {
            has_secrets: plan.uses_secrets(),
            ..Settings::default()
        };
        Self {
            incarnation,
            watch: None,
            outbox: Vec::new(),
            chosen: Vec::new(),
            recent: RecentTemplates::new(stored.iter().copied()),
            sigterm: Sigterm::new(stored),
            template: 0,
            plan: plan.clone(),
            fleet: FleetController::new(plan.config(), FLEET.into(), settings),
            probes: Probes::default(),
            marks: Marks::default(),
            tokens: MissingTokens::default(),
            patching: BTreeSet::new(),
            next_poll: Time(0),
        }
    }

    /// Applies the Fleet's spec.
    pub fn apply(&mut self, now: Time, desired: &DesiredGroup) {
        let before = std::mem::replace(&mut self.template, desired.template);
        let [before, after] = [before, desired.template].map(|it| self.plan.declared(it));
        self.sigterm.on_spec(Some(before), after);
        let change = DesiredChange {
            whole: Some([(GROUP.into(), desired.clone())].into()),
            ..DesiredChange::default()
        };
        self.observe(now, Input::Desired(change));
    }

    pub fn observe(&mut self, now: Time, event: impl Into<Event>) {
        self.fleet.observe(now, event.into());
        loop {
            let input = self.fleet.next_input();
            let mut is_done = input.is_none();
            while let Some(command) = self.fleet.poll() {
                is_done = false;
                self.execute(now, command);
            }
            match input {
                Some(input) => drop(self.fleet.step(input)),
                None if is_done => return,
                None => {}
            }
        }
    }

    fn execute(&mut self, now: Time, command: Command) {
        let message = match command {
            Command::Write(id, Write::Action(write)) => match write.secret_refusal {
                Some(refusal) => {
                    return self
                        .fleet
                        .observe(now, Event::Written(id, Outcome::Refused(refusal)));
                }
                None => Message::Write(Some(id), write.why, self.request(write.action)),
            },
            Command::Write(id, Write::Secret(secret, owners)) => {
                Message::Secret(id, secret, owners)
            }
            Command::Output(Output::List { request, .. }) => Message::List(request, now),
            Command::Output(Output::Watch { request, from }) => Message::Watch(request, from),
            Command::Output(Output::Lease(operation)) => {
                return self
                    .fleet
                    .observe(now, Input::Lease(self.lease(&operation)).into());
            }
            Command::Output(Output::Notice(Notice::Drain { executor, .. })) => {
                self.chosen.push(executor);
                self.next_poll = now;
                return;
            }
            _ => return,
        };
        self.outbox.push(message);
    }

    /// The leader's own Lease already excludes other operators.
    fn lease(&self, operation: &LeaseOperation) -> LeaseResult {
        let until = Time::NEVER;
        match operation {
            LeaseOperation::Take => LeaseResult::Held {
                incarnation: self.incarnation,
                until,
                memory: Checkpoint::default(),
            },
            _ => LeaseResult::Renewed { until },
        }
    }

    fn request(&self, action: Action) -> Request {
        match action {
            Action::Create {
                executor, template, ..
            } => Request::Create {
                name: executor.pod_name(FLEET),
                manifest: self.plan.manifest(executor, template),
            },
            Action::Delete {
                executor,
                uid,
                revision,
            } => Request::Delete {
                name: executor.pod_name(FLEET),
                uid,
                revision,
            },
            other => unreachable!("a Fleet has no action {other:?}"),
        }
    }

    pub fn tick(&mut self, now: Time) {
        if self.fleet.wake_at().is_some_and(|at| at <= now) {
            self.observe(now, Input::Wake);
        }
        if now >= self.next_poll && self.fleet.controller().snapshot().is_acting() {
            self.next_poll = now.after(probes::INTERVAL);
            self.poll(now);
        }
    }

    fn poll(&mut self, now: Time) {
        let snapshot = self.fleet.controller().snapshot().clone();
        let templates = snapshot.executors().map(|(_, worker)| worker.template());
        let recent = self.recent.update(now, templates.chain([self.template]));
        self.sigterm.update(&recent);
        for report in self.sigterm.due(&snapshot) {
            self.observe(now, Input::from(report));
        }
        let is_probed = self.plan.workers == Workers::Probed;
        let probes = self.probes.start(now, &snapshot, |_, _| is_probed);
        self.outbox.extend(probes.into_iter().map(Message::Probe));
        let none = &BTreeSet::new();
        let templates = Templates {
            probed: none,
            silent: none,
        };
        for patch in self.marks.due(now, &snapshot, templates) {
            self.send_patch(patch);
        }
        let release: BTreeSet<_> = self.tokens.stranded(now, &snapshot).into_iter().collect();
        if !release.is_empty() {
            let change = DesiredChange {
                release,
                ..DesiredChange::default()
            };
            self.observe(now, Input::Desired(change));
        }
    }

    fn send_patch(&mut self, patch: Patch) {
        if self.patching.insert(patch.executor) {
            self.outbox.push(Message::Patch(patch));
        }
    }

    pub fn on_patched(&mut self, id: ExecutorId) {
        self.patching.remove(&id);
    }

    pub fn on_probed(
        &mut self,
        now: Time,
        request: &probes::Request,
        answer: Answer,
        load: Option<Load>,
    ) {
        let snapshot = self.fleet.controller().snapshot();
        if let Some(report) = self.probes.finish(now, snapshot, request, answer) {
            self.observe(now, Input::from(report.with_load(load)));
        }
        let next = self.probes.resume(self.fleet.controller().snapshot());
        self.outbox.extend(next.into_iter().map(Message::Probe));
    }

    pub fn on_report(&mut self, now: Time, report: WorkReport, serial: u64) {
        self.observe(now, Input::from(report));
        let snapshot = self.fleet.controller().snapshot();
        let reply = snapshot.reply_to(self.fleet.controller().config(), &report);
        let patch = Patch::before_reply(snapshot, report.executor, report.source.reporter());
        if let Some(patch) = patch.filter(|_| reply == WorkReply::Wait) {
            self.send_patch(patch);
        }
        self.outbox.push(Message::Reply(report, serial, reply));
    }
}
