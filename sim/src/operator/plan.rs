//! The shape of a simulated Fleet, which a seed chooses.

use evenkeel::{
    api::labels,
    core::{
        Config, ExecutorId, Span,
        config::SelfReporting,
        defaults,
        observed::RecordedState,
        operator::sigterm::Declared,
        service::{Amount, Service},
    },
};
use fastrand::Rng;
use serde_json::json;
use std::ops::Range;

pub(super) const FLEET: &str = "tasks";
pub(super) const GROUP: &str = "workers";
pub(super) const SIDECAR: &str = "sidecar";
/// How long a worker may be silent before its `idle` expires.
pub(super) const REPORT_TIMEOUT: Span = Span::seconds(30);

/// The grace period of a pod that finishes its tasks on SIGTERM, which covers the longest task.
const GRACE_SECONDS: u32 = 150;

/// How the operator learns whether the workers are busy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Workers {
    Probed,
    /// One program in each of this many containers reports.
    Reporting(usize),
    /// A pool of two named programs reports. It may replace those that exit.
    Pool {
        respawns: bool,
    },
}

/// How the pods of a template behave. The hash of a template is its version times 4, plus this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Quality {
    Good,
    Crashes,
    /// The worker hangs before it listens or reports, in a pod that is Ready.
    NeverListens,
    /// The worker hangs after it has opened its port, and its pod never becomes Ready.
    NeverReady,
}

impl Quality {
    pub const ALL: [Self; 4] = [
        Self::Good,
        Self::Crashes,
        Self::NeverListens,
        Self::NeverReady,
    ];

    pub fn of(template: u64) -> Self {
        Self::ALL[(template % 4) as usize]
    }
}

#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub workers: Workers,
    pub containers: Vec<&'static str>,
    pub names_main_container: bool,
    pub restarts_containers: bool,
    pub busy_timeout: Option<Span>,
    /// How many tasks a program runs at a time.
    pub slots: u32,
    /// Whether the sidecar is a proxy in front of the probed port.
    pub has_proxy: bool,
    /// The versions of the template that finish their tasks on SIGTERM, and whose spec says so.
    sigterm_versions: Range<u64>,
    max_unavailable: u32,
    max_draining: Amount,
}

impl Plan {
    pub fn generate(rng: &mut Rng) -> Self {
        let workers = match rng.u8(..8) {
            0..3 => Workers::Probed,
            3..6 => Workers::Reporting(rng.usize(1..=2)),
            _ => Workers::Pool {
                respawns: rng.bool(),
            },
        };
        let mut containers = vec!["first"];
        containers.extend((workers == Workers::Reporting(2)).then_some("second"));
        if rng.u8(..3) > 0 {
            containers.insert(rng.usize(..=containers.len()), SIDECAR);
        }
        Self {
            workers,
            containers,
            // The annotation declares that no other container runs tasks.
            names_main_container: rng.u8(..4) == 0 && workers != Workers::Reporting(2),
            restarts_containers: rng.u8(..4) > 0,
            busy_timeout: (rng.u8(..6) == 0).then(|| Span::seconds(rng.u64(5..90))),
            slots: 1,
            has_proxy: false,
            sigterm_versions: 0..0,
            max_unavailable: rng.u32(..2),
            max_draining: Service::default().max_draining,
        }
    }

    /// Chooses the slots, the proxy, the releases that handle SIGTERM, and `max_draining`.
    pub fn vary(&mut self, rng: &mut Rng) {
        if rng.bool() {
            self.slots = rng.u32(2..=8);
        }
        let may_have_proxy = self.workers == Workers::Probed
            && self.containers.contains(&SIDECAR)
            && self.restarts_containers;
        self.has_proxy = may_have_proxy && rng.bool();
        self.sigterm_versions = match rng.u8(..8) {
            0 => 0..u64::MAX,
            1 => rng.u64(2..4)..u64::MAX,
            2 => 0..rng.u64(2..4),
            _ => 0..0,
        };
        match rng.u8(..4) {
            0 => self.max_draining = Amount::Count(1),
            1 => self.max_draining = Amount::Count(u32::MAX),
            _ => {}
        }
    }

    pub fn handles_sigterm(&self, template: u64) -> bool {
        self.sigterm_versions.contains(&(template / 4))
    }

    /// Returns what the spec with this template says about SIGTERM.
    pub fn declared(&self, template: u64) -> Declared {
        Declared {
            template,
            drains_on_sigterm: self.handles_sigterm(template),
        }
    }

    /// Returns the config that the operator derives from such a Fleet.
    pub fn config(&self) -> Config {
        let mut service = Service::default();
        service.restart_containers = self.restarts_containers;
        service.max_unavailable = Amount::Count(self.max_unavailable);
        service.max_draining = self.max_draining;
        let mut workers = SelfReporting::new(REPORT_TIMEOUT, self.busy_timeout);
        workers.service = Some(service);
        let (mut config, mut group) = (defaults::config(), defaults::group());
        group.self_reporting = Some(workers);
        config.groups.insert(GROUP.into(), group);
        config.seeing.check_all_containers = true;
        config.growing.start_timeout = None;
        config.shrinking.drain_timeout = Span::NEVER;
        config.failing.backoff_first = Span::seconds(2);
        config.failing.backoff_max = Span::seconds(30);
        config
    }

    /// The probed workers stand for those with `workerIdentity: PodAddress`.
    pub fn uses_secrets(&self) -> bool {
        self.workers != Workers::Probed
    }

    /// Returns the manifest of a pod, with the labels and annotations that the operator sets.
    pub fn manifest(&self, id: ExecutorId, template: u64) -> String {
        let is_probed = self.workers == Workers::Probed;
        let state = if is_probed {
            RecordedState::Unknown
        } else {
            RecordedState::Silent
        };
        let mut metadata = json!({"name": &*id.pod_name(FLEET), "labels": {
            labels::FLEET: FLEET, labels::GROUP: GROUP, labels::EXECUTOR: id.to_string(),
            labels::TEMPLATE: labels::template_value(template), labels::STATE: state.name(),
        }});
        for (key, value, is_set) in [
            (labels::PROBED, "true", is_probed),
            (labels::RESTARTS, "true", self.restarts_containers),
            (
                labels::MAIN_CONTAINER_OVERRIDE,
                "first",
                self.names_main_container,
            ),
            (labels::TOKEN_DIGEST, "digest", self.uses_secrets()),
        ] {
            if is_set {
                metadata["annotations"][key] = value.into();
            }
        }
        let containers = self.containers.iter();
        let containers: Vec<_> = containers
            .map(|name| json!({"name": name, "image": "i"}))
            .collect();
        let mut spec = json!({"containers": containers});
        if self.handles_sigterm(template) {
            spec["terminationGracePeriodSeconds"] = GRACE_SECONDS.into();
        }
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}).to_string()
    }
}
