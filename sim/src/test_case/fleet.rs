//! The shape of a Fleet that an operator runs, and the faults that only such a Fleet has.

use evenkeel::core::Span;
use serde::{Deserialize, Serialize};

/// The number of a Fleet's template versions. The last one is released when the faults end.
pub(crate) const RELEASES: usize = 8;
pub(crate) const SIDECAR: &str = "sidecar";

/// A Fleet's spec and its workers' programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[allow(clippy::struct_excessive_bools, reason = "the traits are independent")]
pub struct FleetPlan {
    /// How the operator learns whether the workers are busy.
    pub workers: Workers,
    /// The position of a sidecar among the containers, if there is one.
    pub sidecar: Option<usize>,
    /// Whether the sidecar is a proxy in front of the probed port.
    pub has_proxy: bool,
    /// Whether the template declares that only its first worker container runs tasks.
    pub names_main_container: bool,
    /// Whether the kubelet restarts the containers.
    pub restarts_containers: bool,
    /// How many tasks a program runs at a time.
    pub slots: u32,
    /// Whether a program neither reports nor responds during a task.
    pub is_single_threaded: bool,
    /// The interval of a program's reports.
    pub interval: Span,
    /// How the pods of each template version behave.
    pub releases: [Quality; RELEASES],
    /// The range of the versions that finish their tasks on SIGTERM, and whose spec says so.
    pub sigterm_versions: (usize, usize),
    /// The limit of every drain.
    pub busy_timeout: Option<Span>,
    /// The Fleet's limit of an eviction.
    pub eviction_timeout: Option<Span>,
    /// The administrator's limit of an eviction.
    pub max_eviction_timeout: Option<Span>,
    /// Whether the operator has a standing budget instead of the webhook.
    pub has_standing_budget: bool,
    /// The replicas of the Deployment that the Fleet takes over.
    pub deployment: u64,
    /// Whether the Fleet is scaled to 0 when the faults end, instead of getting its last release.
    pub ends_empty: bool,
}

/// How the operator learns whether the workers are busy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Workers {
    /// It probes them.
    Probed,
    /// One program in each of this many containers reports.
    Reporting(usize),
    /// A pool of two named programs reports.
    Pool {
        /// Whether the pool replaces the programs that exit.
        respawns: bool,
    },
}

/// How the pods of a template behave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Quality {
    /// The worker takes tasks.
    Good,
    /// The worker crashes at every start.
    Crashes,
    /// The worker hangs before it listens or reports, in a pod that is Ready.
    NeverListens,
    /// The worker hangs after it has opened its port, and its pod never becomes Ready.
    NeverReady,
}

impl FleetPlan {
    pub(crate) fn containers(&self) -> Vec<&'static str> {
        let mut containers = vec!["first"];
        containers.extend((self.workers == Workers::Reporting(2)).then_some("second"));
        if let Some(index) = self.sidecar {
            containers.insert(index.min(containers.len()), SIDECAR);
        }
        containers
    }

    pub(crate) fn handles_sigterm(&self, version: usize) -> bool {
        (self.sigterm_versions.0..self.sigterm_versions.1).contains(&version)
    }
}

/// A fault of a Fleet, or an administrator's action. Pods and nodes are given by an index, modulo
/// their number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FleetFault {
    /// One of all pods' containers exits.
    ContainerCrash {
        /// The container.
        container: usize,
        /// Whether it also crashes at every later start.
        is_lasting: bool,
    },
    /// A node restarts its pods, which exchange their addresses.
    Reboot(usize),
    /// A pool replaces one of its programs, as it does after a number of tasks.
    RecycledProgram(usize),
    /// No report or probe arrives for this duration.
    Partition(Span),
    /// A node is cordoned for this duration, and its pods are evicted until they are gone.
    Drain(usize, Span),
    /// A client evicts one pod after another, until an eviction is admitted.
    Descheduler,
    /// A node gets a notice, and is lost two minutes later.
    SpotNotice(usize),
    /// A pod is restored in another namespace, and reports with the original's URL and token.
    Copy(usize),
    /// The pods and the Secrets lose their owners, and the pods that have not started get the
    /// records of another pod, as in a restore.
    Restore,
    /// The Fleet is deleted.
    Delete,
    /// A Fleet of the same name is applied, if none exists.
    Apply,
    /// The operator is uninstalled, and is installed again later.
    Uninstall {
        /// The time until then.
        back: Span,
        /// Whether it then has another namespace, and so another URL.
        moves: bool,
    },
}
