//! SERVICE: the containers of a worker's pod, and the programs in them that report.

use crate::types::{Name, Time, Uid};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    str::FromStr,
};

/// The observed state of the programs in a pod of the operator.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct WorkerPod {
    /// The containers and the init containers that have a status.
    pub containers: Vec<ContainerRun>,
    /// Whether a container or a sidecar that should run does not.
    pub has_stopped_container: bool,
    /// Whether all containers are ready. The pod is Ready only once its gate is open too.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub are_containers_ready: bool,
    /// The container that the template names as the worker's.
    pub main: Option<ContainerId>,
    /// The reporters that may have been granted a task, each with the restart count that its
    /// container had when it was recorded. `None` if the pod has never recorded one.
    pub reporters: Option<BTreeMap<Reporter, u32>>,
    /// Whether the pod was created for a template with a probe.
    pub is_probed: bool,
    /// Whether the pod was created for a template whose workers finish their tasks on SIGTERM.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub drains_on_sigterm: bool,
    /// The digest of the pod's token, if the pod reads that token from a Secret.
    pub token_digest: Option<Name>,
    /// Whether a container cannot start because that Secret does not exist.
    pub lacks_token: bool,
    /// The [run](Self::run) in which the worker has last had a sample of its probe's metric.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sampled_run: Option<u32>,
    /// When the worker's drain began, in milliseconds since the Unix epoch.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub draining_since: Option<Time>,
    /// When the pod was first evicted, on the same clock.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub evicted_at: Option<Time>,
    /// The address to which the worker reports.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub url: Option<UrlId>,
    /// The name of the Secret with the worker's token.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub token_secret: Option<Name>,
    /// The UIDs of the owners that are the Fleet or its Lease.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub owners: BTreeSet<Uid>,
    /// Whether the pod has another owner, which may be its controller, or waits in a queue on its own.
    #[serde(skip_serializing_if = "crate::is_default")]
    pub refuses_controller: bool,
}

/// Identifies the host and the path of a URL by a hash. Its text form is stored in an annotation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct UrlId(pub u64);

impl UrlId {
    /// Returns the id of a URL. An operator serves both of its schemes, on different ports.
    #[must_use]
    pub fn of(url: &str) -> Self {
        let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        let host = authority
            .rsplit_once(':')
            .filter(|(_, port)| !port.contains(']'));
        Self(fnv(&format!(
            "{}/{path}",
            host.map_or(authority, |it| it.0)
        )))
    }
}

impl WorkerPod {
    /// Returns how often the worker's container has restarted, or 0 if the pod does not show which
    /// container that is.
    #[must_use]
    pub fn run(&self) -> u32 {
        match (self.main, &self.containers[..]) {
            (Some(main), _) => self.restarts(main),
            (None, [only]) => only.restarts,
            (None, _) => 0,
        }
    }

    pub(crate) fn container(&self, id: ContainerId) -> Option<&ContainerRun> {
        self.containers.iter().find(|container| container.id == id)
    }

    pub(crate) fn restarts(&self, id: ContainerId) -> u32 {
        self.container(id).map_or(0, |container| container.restarts)
    }

    /// Returns whether the pod has a record of `reporter` that is not outdated. A name belongs to
    /// one run of its container.
    pub(crate) fn records(&self, reporter: Reporter) -> bool {
        let restarts = self.reporters.as_ref().and_then(|all| all.get(&reporter));
        restarts.is_some_and(|at| !reporter.is_named() || *at == self.restarts(reporter.container))
    }
}

/// The current run of one container.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ContainerRun {
    /// Which container this is.
    pub id: ContainerId,
    /// How often it has restarted.
    pub restarts: u32,
    /// Whether it is running.
    pub is_running: bool,
}

impl ContainerRun {
    /// Describes the container with this name.
    #[must_use]
    pub fn new(name: &str, restarts: u32, is_running: bool) -> Self {
        Self {
            id: ContainerId::of(name),
            restarts,
            is_running,
        }
    }
}

/// Identifies a container of a pod by a hash of its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ContainerId(u64);

impl ContainerId {
    /// Returns the id of the container with this name.
    #[must_use]
    pub fn of(name: &str) -> Self {
        Self(fnv(name))
    }
}

/// Computes FNV-1a. Pods store these hashes, so the function must never change.
fn fnv(text: &str) -> u64 {
    let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    text.bytes().fold(0xcbf2_9ce4_8422_2325, step)
}

/// One of the programs that report from a pod. Its text form is stored in the pod's annotations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Reporter {
    pub(crate) container: ContainerId,
    name: Option<u64>,
}

impl Reporter {
    /// Returns the reporter in `container`. It needs a `name` if that container has several.
    #[must_use]
    pub fn new(container: &str, name: Option<&str>) -> Self {
        Self {
            container: ContainerId::of(container),
            name: name.map(fnv),
        }
    }

    /// Returns whether the reporter has a name. It then takes a task only after the reply `continue`.
    #[must_use]
    pub fn is_named(self) -> bool {
        self.name.is_some()
    }
}

impl fmt::Display for Reporter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.container.0)?;
        self.name.map_or(Ok(()), |name| write!(f, "-{name:016x}"))
    }
}

impl FromStr for Reporter {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let hex = |text| u64::from_str_radix(text, 16);
        let (container, name) = match text.split_once('-') {
            Some((container, name)) => (container, Some(hex(name)?)),
            None => (text, None),
        };
        let container = ContainerId(hex(container)?);
        Ok(Self { container, name })
    }
}

impl From<Reporter> for String {
    fn from(reporter: Reporter) -> Self {
        reporter.to_string()
    }
}

impl TryFrom<String> for Reporter {
    type Error = std::num::ParseIntError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}
