//! One run of the operator. It connects the production decisions as the real operator does, and turns
//! them into messages. Dropping it is a crash, which its messages outlive.

use super::plan::{FLEET, GROUP, Plan, Workers};
use evenkeel::{
    core::{
        ActionId, Controller, ExecutorId, RequestId, Revision, Time,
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
        secrets::{Attempt, PendingSecrets},
        work::WorkReply,
    },
    fake::WatchId,
    port::Request,
};
use std::collections::BTreeSet;

/// Something that is on its way.
#[derive(Debug)]
pub(super) enum Message {
    /// A write of the controller reaches the API server.
    Write(ActionId, Why, Request),
    List(RequestId, Time),
    Watch(RequestId, Revision),
    Patch(Patch),
    Secret(Attempt),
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
    controller: Controller,
    probes: Probes,
    marks: Marks,
    tokens: MissingTokens,
    secrets: PendingSecrets,
    /// The failed creates of Secrets, each with the time of its retry.
    secret_retries: Vec<(Time, Attempt)>,
    /// The pods with a patch in flight.
    patching: BTreeSet<ExecutorId>,
    next_poll: Time,
}

impl Instance {
    /// `stored` has the templates that, according to the Fleet's status, are drained by SIGTERM.
    pub fn start(plan: &Plan, incarnation: u32, stored: BTreeSet<u64>) -> Self {
        Self {
            incarnation,
            watch: None,
            outbox: Vec::new(),
            chosen: Vec::new(),
            recent: RecentTemplates::new(stored.iter().copied()),
            sigterm: Sigterm::new(stored),
            template: 0,
            plan: plan.clone(),
            controller: Controller::new(plan.config(), FLEET.into()),
            probes: Probes::default(),
            marks: Marks::default(),
            tokens: MissingTokens::default(),
            secrets: PendingSecrets::default(),
            secret_retries: Vec::new(),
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

    pub fn observe(&mut self, now: Time, input: Input) {
        self.controller.observe(now, input);
        while let Some(output) = self.controller.poll() {
            match output {
                Output::Execute {
                    id, action, why, ..
                } => {
                    let request = self.request(action);
                    self.outbox.push(Message::Write(id, why, request));
                }
                Output::List { request, .. } => self.outbox.push(Message::List(request, now)),
                Output::Watch { request, from } => self.outbox.push(Message::Watch(request, from)),
                Output::Lease(operation) => {
                    let result = self.lease(&operation);
                    self.controller.observe(now, Input::Lease(result));
                }
                Output::Notice(Notice::Drain { executor, .. }) => {
                    self.chosen.push(executor);
                    self.next_poll = now;
                }
                _ => {}
            }
        }
        self.send_secrets();
    }

    fn send_secrets(&mut self) {
        let attempts = self.secrets.take_due(self.controller.snapshot());
        if self.plan.uses_secrets() {
            self.outbox
                .extend(attempts.into_iter().map(Message::Secret));
        }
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

    fn request(&mut self, action: Action) -> Request {
        match action {
            Action::Create {
                executor, template, ..
            } => {
                self.secrets.add(executor);
                Request::Create {
                    name: executor.pod_name(FLEET),
                    manifest: self.plan.manifest(executor, template),
                }
            }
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
        for (_, attempt) in self.secret_retries.extract_if(.., |(at, _)| *at <= now) {
            self.secrets.retry(self.controller.snapshot(), &attempt);
        }
        self.send_secrets();
        if self.controller.wake_at().is_some_and(|(at, _)| at <= now) {
            self.observe(now, Input::Wake);
        }
        if now >= self.next_poll && self.controller.snapshot().is_acting() {
            self.next_poll = now.after(probes::INTERVAL);
            self.poll(now);
        }
    }

    fn poll(&mut self, now: Time) {
        let snapshot = self.controller.snapshot().clone();
        let templates = snapshot.executors().map(|(_, worker)| worker.template());
        let recent = self.recent.update(now, templates.chain([self.template]));
        self.sigterm.update(&recent);
        for report in self.sigterm.due(&snapshot) {
            self.observe(now, report.into());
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

    pub fn on_secret(&mut self, now: Time, attempt: Attempt, outcome: &Outcome) {
        if let Some(delay) = attempt.retry_after(outcome) {
            self.secret_retries.push((now.after(delay), attempt));
        }
    }

    pub fn on_probed(
        &mut self,
        now: Time,
        request: &probes::Request,
        answer: Answer,
        load: Option<Load>,
    ) {
        let snapshot = self.controller.snapshot();
        if let Some(report) = self.probes.finish(now, snapshot, request, answer) {
            self.observe(now, report.with_load(load).into());
        }
        let next = self.probes.resume(self.controller.snapshot());
        self.outbox.extend(next.into_iter().map(Message::Probe));
    }

    pub fn on_report(&mut self, now: Time, report: WorkReport, serial: u64) {
        self.observe(now, report.into());
        let snapshot = self.controller.snapshot();
        let reply = snapshot.reply_to(self.controller.config(), &report);
        let patch = Patch::before_reply(snapshot, report.executor, report.source.reporter());
        if let Some(patch) = patch.filter(|_| reply == WorkReply::Wait) {
            self.send_patch(patch);
        }
        self.outbox.push(Message::Reply(report, serial, reply));
    }
}
