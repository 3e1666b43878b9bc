//! The programs that really run in a pod, and the status that its kubelet derives from them.

use super::{
    plan::{Plan, Quality, SIDECAR, Workers},
    program::Program,
};
use evenkeel::{
    api::pod::{
        Condition, ContainerState, ContainerStatus, PodStatus, Running, Terminated, Waiting,
    },
    core::{Span, Time, operator::probes::Answer},
};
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

    fn start(&mut self, now: Time, plan: &Plan, quality: Quality, rng: &mut Rng) {
        (self.exit, self.started_at) = (None, now);
        let is_pool = matches!(plan.workers, Workers::Pool { .. });
        if self.name != SIDECAR && quality == Quality::Good && !self.is_broken {
            let count = 1 + usize::from(is_pool);
            self.programs = (0..count)
                .map(|_| Program::start(now, is_pool, plan.slots, rng))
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
pub(super) struct Pod {
    pub template: u64,
    pub node: usize,
    pub address: Option<u8>,
    /// Empty until the pod has started.
    pub containers: Vec<Container>,
    /// Whether the pod refers to a Secret that does not exist.
    pub lacks_secret: bool,
    pub is_deleted: bool,
    /// When a controller first chose the pod for removal.
    pub chosen_at: Option<Time>,
    /// The latest incarnation that has chosen it, and when.
    pub last_choice: Option<(u32, Time)>,
    /// Whether its label says that its worker has reported or has answered a probe.
    pub is_recorded: bool,
    /// When a program in it last had a task.
    pub busy_at: Time,
    /// The status that the API server has.
    pub published: PodStatus,
}

impl Pod {
    pub fn new(template: u64, node: usize, lacks_secret: bool) -> Self {
        Self {
            template,
            node,
            address: None,
            containers: Vec::new(),
            lacks_secret,
            is_deleted: false,
            chosen_at: None,
            last_choice: None,
            is_recorded: false,
            busy_at: Time(0),
            published: PodStatus::default(),
        }
    }

    pub fn quality(&self) -> Quality {
        Quality::of(self.template)
    }

    pub fn programs(&mut self) -> impl Iterator<Item = &mut Program> {
        self.containers.iter_mut().flat_map(|it| &mut it.programs)
    }

    pub fn has_task(&mut self, now: Time) -> bool {
        self.programs().any(|program| program.has_task(now))
    }

    pub fn start(&mut self, now: Time, plan: &Plan, address: u8, rng: &mut Rng) {
        self.address = Some(address);
        for &name in &plan.containers {
            let mut container = Container {
                name,
                programs: Vec::new(),
                is_broken: name != SIDECAR && self.quality() == Quality::Crashes,
                restarts: 0,
                started_at: now,
                backoff: Span(0),
                exit: None,
            };
            container.start(now, plan, self.quality(), rng);
            self.containers.push(container);
        }
    }

    /// Ends the containers whose programs have exited, and restarts those that are due.
    pub fn supervise(&mut self, now: Time, plan: &Plan, rng: &mut Rng) {
        let quality = self.quality();
        for container in &mut self.containers {
            if plan.workers == (Workers::Pool { respawns: true }) {
                for program in container.programs.iter_mut().filter(|it| it.has_exited) {
                    *program = Program::start(now, true, plan.slots, rng);
                }
            }
            let programs = &container.programs;
            if container.is_broken && now > container.started_at.after(Span(1000)) {
                container.exit(now, 1);
            } else if !programs.is_empty() && programs.iter().all(|it| it.has_exited) {
                container.exit(now, 0);
            }
            if plan.restarts_containers && container.exit.is_some_and(|(_, at)| at <= now) {
                container.restarts += 1;
                container.start(now, plan, quality, rng);
            }
        }
    }

    /// Answers a request to the probed port. With `drains`, it is the drain request.
    pub fn respond(&mut self, now: Time, plan: &Plan, drains: bool) -> Answer {
        let is_down = |it: &Container| it.name == SIDECAR && it.exit.is_some();
        match self.quality() {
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
        if workers.any(|it| it.exit.is_none()) && self.quality() == Quality::NeverReady {
            return Answer::Missing;
        }
        let Some(program) = self.programs().find(|it| !it.has_exited) else {
            return Answer::Refused;
        };
        let answer = program.answer(now);
        program.is_stopping |= drains && matches!(answer, Answer::Idle | Answer::Busy);
        answer
    }

    pub fn status(&self, name: &str, plan: &Plan) -> PodStatus {
        let mut statuses: Vec<_> = self.containers.iter().map(Container::status).collect();
        let codes: Vec<_> = self.containers.iter().filter_map(|it| it.exit).collect();
        let phase = match codes.len() {
            _ if statuses.is_empty() => "Pending",
            count if plan.restarts_containers || count < statuses.len() => "Running",
            _ if codes.iter().all(|(code, _)| *code == 0) => "Succeeded",
            _ => "Failed",
        };
        if self.lacks_secret {
            let mut status = ContainerStatus::default();
            plan.containers[0].clone_into(&mut status.name);
            status.state.waiting = Some(Waiting {
                reason: "CreateContainerConfigError".to_owned(),
                message: Some(format!("secret \"{name}-token\" not found")),
            });
            statuses.push(status);
        }
        let is_ready =
            phase == "Running" && codes.is_empty() && self.quality() != Quality::NeverReady;
        let ready = Condition {
            kind: "Ready".to_owned(),
            status: if is_ready { "True" } else { "False" }.to_owned(),
            ..Condition::default()
        };
        PodStatus {
            phase: phase.to_owned(),
            pod_ip: self.address.map(|host| format!("10.0.0.{host}")),
            conditions: vec![ready],
            container_statuses: statuses,
            ..PodStatus::default()
        }
    }
}
