//! The programs that really run in a pod, and the status that its kubelet derives from them.

use super::program::Program;
use crate::test_case::{FleetPlan as Plan, Quality, SIDECAR, Workers};
use evenkeel::{
    api::pod::{
        Condition, ContainerState, ContainerStatus, Metadata, PodStatus, Running, Terminated,
        Waiting,
    },
    core::{Name, Span, Time, operator::probes::Answer},
};
use evenkeel_api::labels;
use fastrand::Rng;

/// A container that has run for this long is restarted without a delay.
const BACKOFF_RESET: Span = Span::seconds(120);
const MAX_BACKOFF: Span = Span::seconds(80);

#[derive(Debug)]
pub(super) struct Container {
    pub name: &'static str,
    pub programs: Vec<Program>,
    /// Whether every run crashes at its start.
    pub is_broken: bool,
    restarts: u32,
    started_at: Time,
    backoff: Span,
    /// The exit code, and when the kubelet would restart the container.
    exit: Option<(i32, Time)>,
}

impl Container {
    pub fn exit(&mut self, now: Time, code: i32) {
        if self.exit.is_none() {
            if now.since(self.started_at) >= BACKOFF_RESET {
                self.backoff = Span(0);
            }
            self.exit = Some((code, now.after(self.backoff).after(Span(500))));
            self.backoff = Span(self.backoff.0 * 2).clamp(Span::seconds(10), MAX_BACKOFF);
            self.programs.clear();
        }
    }

    pub fn has_exited_since(&self, at: Time) -> bool {
        self.exit.is_some() || self.started_at > at
    }

    fn start(&mut self, now: Time, plan: &Plan, quality: Quality, rng: &mut Rng) {
        (self.exit, self.started_at) = (None, now);
        let is_pool = matches!(plan.workers, Workers::Pool { .. });
        if self.name != SIDECAR && quality == Quality::Good && !self.is_broken {
            let count = 1 + usize::from(is_pool);
            self.programs = (0..count)
                .map(|_| Program::start(now, is_pool, plan, rng))
                .collect();
        }
    }

    fn status(&self) -> ContainerStatus {
        let terminated = |(exit_code, _)| Terminated {
            exit_code,
            ..Terminated::default()
        };
        ContainerStatus {
            name: self.name.to_owned(),
            restart_count: self.restarts,
            state: ContainerState {
                running: self.exit.is_none().then(Running::default),
                terminated: self.exit.map(terminated),
                waiting: None,
            },
            ..ContainerStatus::default()
        }
    }
}

#[derive(Debug)]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct Pod {
    pub uid: String,
    pub version: usize,
    pub quality: Quality,
    pub handles_sigterm: bool,
    /// The operator's URL that the pod was created with.
    pub url: u64,
    pub node: Option<Name>,
    pub address: Option<u8>,
    /// Empty until the pod has started.
    pub containers: Vec<Container>,
    /// Whether the readiness gate is open, once it has been set.
    pub gate: Option<bool>,
    pub is_deleted: bool,
    pub created_at: Time,
    /// When a container last started or exited.
    pub changed_at: Time,
    /// When a controller first chose the pod for removal, and when its label first said so.
    pub chosen_at: Option<Time>,
    pub recorded_drain_at: Option<Time>,
    /// The latest process that has chosen it, and when.
    pub last_choice: Option<(u32, Time)>,
    /// When a client began to evict the pod, and its next attempt.
    pub eviction: Option<(Time, Time)>,
    /// When the webhook labeled the pod.
    pub evicted_at: Option<Time>,
    pub was_on_marked_node: bool,
    /// When its node got a notice.
    pub doomed_at: Option<Time>,
    /// Whether its label says that its worker has reported or has answered a probe.
    pub is_recorded: bool,
    /// When one of its reports last failed to reach an operator.
    pub missed_report_at: Time,
    /// When a program in it last had a task.
    pub busy_at: Time,
    /// The status that the API server has.
    pub published: PodStatus,
}

impl Pod {
    pub fn new(now: Time, metadata: &Metadata, version: usize, plan: &Plan) -> Self {
        let url = metadata.annotations.get(labels::REPORTS_TO);
        Self {
            uid: metadata.uid.clone(),
            version,
            quality: plan.releases[version],
            handles_sigterm: plan.handles_sigterm(version),
            url: url
                .and_then(|it| u64::from_str_radix(it, 16).ok())
                .unwrap_or(0),
            node: None,
            address: None,
            containers: Vec::new(),
            gate: None,
            is_deleted: false,
            created_at: now,
            changed_at: now,
            chosen_at: None,
            recorded_drain_at: None,
            last_choice: None,
            eviction: None,
            evicted_at: None,
            was_on_marked_node: false,
            doomed_at: None,
            is_recorded: false,
            missed_report_at: Time(0),
            busy_at: Time(0),
            published: PodStatus::default(),
        }
    }

    pub fn is_running(&self) -> bool {
        !self.containers.is_empty() && self.containers.iter().all(|it| it.exit.is_none())
    }

    /// Returns when a program last sent a report.
    pub fn last_report_at(&self) -> Time {
        let programs = self.containers.iter().flat_map(|it| &it.programs);
        programs.map(|it| it.reported_at).max().unwrap_or_default()
    }

    pub fn programs(&mut self) -> impl Iterator<Item = &mut Program> {
        self.containers.iter_mut().flat_map(|it| &mut it.programs)
    }

    pub fn has_task(&mut self, now: Time) -> bool {
        self.programs().any(|program| program.has_task(now))
    }

    pub fn start(&mut self, now: Time, plan: &Plan, address: u8, rng: &mut Rng) {
        self.address = Some(address);
        for name in plan.containers() {
            let mut container = Container {
                name,
                programs: Vec::new(),
                is_broken: name != SIDECAR && self.quality == Quality::Crashes,
                restarts: 0,
                started_at: now,
                backoff: Span(0),
                exit: None,
            };
            container.start(now, plan, self.quality, rng);
            self.containers.push(container);
        }
    }

    /// Ends the containers whose programs have exited, and restarts those that are due and have their Secret.
    pub fn supervise(&mut self, now: Time, plan: &Plan, has_secret: bool, rng: &mut Rng) {
        let quality = self.quality;
        for container in &mut self.containers {
            if plan.workers == (Workers::Pool { respawns: true }) {
                for program in container.programs.iter_mut().filter(|it| it.has_exited) {
                    *program = Program::start(now, true, plan, rng);
                }
            }
            let programs = &container.programs;
            if container.is_broken && now > container.started_at.after(Span(1000)) {
                container.exit(now, 1);
            } else if !programs.is_empty() && programs.iter().all(|it| it.has_exited) {
                container.exit(now, 0);
            }
            if container.exit.is_some() || container.started_at == now {
                self.changed_at = now;
            }
            if plan.restarts_containers
                && has_secret
                && container.exit.is_some_and(|(_, at)| at <= now)
            {
                container.restarts += 1;
                container.start(now, plan, quality, rng);
            }
        }
    }

    /// Answers a request to the probed port. With `drains`, it is the drain request.
    pub fn respond(&mut self, now: Time, plan: &Plan, drains: bool) -> Answer {
        let is_down = |it: &Container| it.name == SIDECAR && it.exit.is_some();
        match self.quality {
            Quality::Crashes if plan.has_proxy => return Answer::NoUpstream,
            // Before a worker's first answer, the operator cannot distinguish the two crashes.
            Quality::Good if plan.has_proxy && self.containers.iter().any(is_down) => {
                return match self.is_recorded {
                    true => Answer::NoUpstream,
                    false => Answer::Missing,
                };
            }
            _ => {}
        }
        let mut workers = self.containers.iter().filter(|it| it.name != SIDECAR);
        if workers.any(|it| it.exit.is_none()) && self.quality == Quality::NeverReady {
            return Answer::Missing;
        }
        let Some(program) = self.programs().find(|it| !it.has_exited) else {
            return Answer::Refused;
        };
        let answer = program.answer(now);
        program.is_stopping |= drains && matches!(answer, Answer::Idle | Answer::Busy);
        answer
    }

    pub fn status(&self, missing_secret: Option<&str>, plan: &Plan) -> PodStatus {
        let mut statuses: Vec<_> = self.containers.iter().map(Container::status).collect();
        let codes: Vec<_> = self.containers.iter().filter_map(|it| it.exit).collect();
        let phase = match codes.len() {
            _ if statuses.is_empty() => "Pending",
            count if plan.restarts_containers || count < statuses.len() => "Running",
            _ if codes.iter().all(|(code, _)| *code == 0) => "Succeeded",
            _ => "Failed",
        };
        if let Some(secret) = missing_secret {
            let waiting = Waiting {
                reason: "CreateContainerConfigError".to_owned(),
                message: Some(format!("secret \"{secret}\" not found")),
            };
            if statuses.is_empty() {
                statuses.push(ContainerStatus {
                    name: plan.containers()[0].to_owned(),
                    ..ContainerStatus::default()
                });
            }
            let is_due = |it: &&mut ContainerStatus| {
                it.state.running.is_none() && (plan.restarts_containers || phase == "Pending")
            };
            for status in statuses.iter_mut().filter(is_due) {
                (status.state.waiting, status.state.terminated) = (Some(waiting.clone()), None);
            }
        }
        let are_containers_ready =
            phase == "Running" && codes.is_empty() && self.quality != Quality::NeverReady;
        let is_ready = are_containers_ready && self.gate == Some(true);
        let condition = |kind: &str, is_true| Condition {
            kind: kind.to_owned(),
            status: if is_true { "True" } else { "False" }.to_owned(),
            ..Condition::default()
        };
        let ready = Condition {
            reason: (are_containers_ready && !is_ready)
                .then(|| "ReadinessGatesNotReady".to_owned()),
            ..condition("Ready", is_ready)
        };
        let gate = self.gate.map(|is_open| condition(labels::GATE, is_open));
        PodStatus {
            phase: phase.to_owned(),
            pod_ip: self.address.map(|host| format!("10.0.0.{host}")),
            conditions: gate
                .into_iter()
                .chain([condition("ContainersReady", are_containers_ready), ready])
                .collect(),
            container_statuses: statuses,
            ..PodStatus::default()
        }
    }
}
