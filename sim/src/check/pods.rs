//! The cluster state of a scenario: its pods, the views of them that the controller receives, and
//! the fleet's claims.

use super::file::{Pod, PodKeys};
use super::values::PodPhase;
use evenkeel::core::{
    ExecutorId, Group, Name, Revision, Time, Uid,
    input::{ClaimView, ContainerView, Labels, MemoryView, Phase},
    observed::PodView,
};
use std::collections::BTreeMap;

/// Gap between consecutive revisions, so that a scenario can refer to a revision between two
/// others.
const REVISION_GAP: u64 = 10;

/// The pods and claims in a scenario's cluster.
pub struct Cluster {
    pub fleet: Name,
    revision: u64,
    pub pods: BTreeMap<ExecutorId, PodRecord>,
    pub claims: BTreeMap<Name, ClaimView>,
    /// Creation time of each claim.
    pub claim_creation_times: BTreeMap<Name, Time>,
}

/// A pod that the controller created or that a scenario step introduced.
#[derive(Clone, Debug)]
pub struct PodRecord {
    pub group: Group,
    /// Hash of the template that the pod was created from.
    pub template: u64,
    pub created_at: Time,
    /// The latest view of the pod in a watch event or list, or `None` if there was none yet.
    pub last_view: Option<PodView>,
    /// Revision and controller time of the response to the create request.
    pub create_response: Option<(Revision, Time)>,
    /// Whether the pod currently exists.
    pub exists: bool,
    pub memory: Option<MemoryView>,
    pub claims: Vec<Name>,
}

/// Reasons that belong to a container's status rather than the pod's.
const CONTAINER_REASONS: [&str; 8] = [
    "OOMKilled",
    "Error",
    "Completed",
    "ContainerCannotRun",
    "ContainerStatusUnknown",
    "Init:Error",
    "StartError",
    "Unknown",
];

impl Cluster {
    pub fn new(fleet: Name) -> Self {
        Self {
            fleet,
            revision: REVISION_GAP,
            pods: BTreeMap::new(),
            claims: BTreeMap::new(),
            claim_creation_times: BTreeMap::new(),
        }
    }

    /// Returns the latest revision.
    pub fn revision(&self) -> Revision {
        to_revision(self.revision)
    }

    /// Advances to the next revision and returns it.
    pub fn next_revision(&mut self) -> Revision {
        self.revision += REVISION_GAP;
        to_revision(self.revision)
    }

    /// Builds the view of an executor's pod as observed at `now` with the given revision.
    pub fn view(
        &self,
        id: ExecutorId,
        record: &PodRecord,
        pod: &Pod,
        now: Time,
        revision: Revision,
    ) -> PodView {
        let keys = &pod.keys;
        let created_at = keys
            .created
            .map_or(record.created_at, |ago| now.before(ago.0.0));
        let base = record
            .last_view
            .clone()
            .unwrap_or_else(|| self.new_pod_view(id, record));
        let phase = match pod.phase {
            PodPhase::Pending => Phase::Pending,
            PodPhase::Running => Phase::Running,
            PodPhase::Succeeded => Phase::Succeeded,
            PodPhase::Failed => Phase::Failed,
            PodPhase::Unknown => Phase::Unknown,
            PodPhase::Terminating if base.phase == Phase::Pending => Phase::Pending,
            PodPhase::Terminating => Phase::Running,
            PodPhase::Gone => base.phase,
        };
        let grace = match keys.grace {
            Some(grace) => u32::try_from(grace.0.0 / 1000).unwrap_or(u32::MAX),
            None => base.deleting.unwrap_or(30),
        };
        let is_deleting = matches!(pod.phase, PodPhase::Terminating | PodPhase::Gone)
            || keys.deleting == Some(true);
        let on_node = keys.on_node.unwrap_or(true) || keys.node.is_some();
        let node = keys.node.clone().unwrap_or_else(|| "node-1".to_owned());
        let name = |text: &String| -> Name { text.as_str().into() };
        let container_reason = keys
            .reason
            .as_ref()
            .filter(|reason| CONTAINER_REASONS.contains(&reason.as_str()));
        let reason = keys.reason.as_ref().filter(|_| container_reason.is_none());
        let mut labels = Labels {
            executor: Some(id.to_string().into()),
            group: Some(keys.group.clone().unwrap_or_else(|| record.group.clone())),
            finished: false,
            template: Some(record.template),
        };
        for (label, value) in &keys.labels {
            let value = value.as_deref();
            match label.as_str() {
                "evenkeel.dev/executor" => labels.executor = value.map(Into::into),
                "evenkeel.dev/group" => labels.group = value.map(Into::into),
                "evenkeel.dev/finished" => labels.finished = value == Some("true"),
                "evenkeel.dev/template" => labels.template = value.map(parse_template_hash),
                _ => {}
            }
        }
        let uid = uid(id, keys.uid.as_deref());
        let mut view = PodView::accepted(base.name.clone(), labels, uid, revision);
        view.age_ms = now.since(created_at).0;
        view.deleting = is_deleting.then_some(grace);
        view.phase = phase;
        view.node = on_node.then(|| node.as_str().into());
        view.ip = (phase == Phase::Running).then(|| "10.0.0.1".into());
        view.reason = reason.map(name);
        view.disruption = keys.condition.as_ref().map(name);
        view.disruption_grace = view.disruption.as_ref().map(|_| grace);
        view.node_unreachable = keys.node_unreachable;
        view.sidecar_exited = !keys.sidecars.is_empty();
        view.ready = keys
            .ready
            .unwrap_or(phase == Phase::Running && !is_deleting);
        view.main = main(pod, phase, container_reason, reason.is_some(), &base);
        view.sidecar_failed = keys.sidecars.values().any(|exit| exit.exit_code != 0);
        // Scenario files name conditions as flight records do, among the waiting reasons.
        view.conditions = keys.waiting.iter().map(name).collect::<Vec<_>>().into();
        view.memory = record.memory.map(|memory| MemoryView {
            limit: keys.granted.map_or(memory.limit, |granted| granted.0),
            ..memory
        });
        view.claims = record.claims.clone();
        view.message = keys.message.as_ref().map(name);
        view.worker = keys.worker;
        view.run_time = keys.run_time.map(|time| time.0);
        view
    }

    /// Builds the view of a newly created pod.
    pub fn new_pod_view(&self, id: ExecutorId, record: &PodRecord) -> PodView {
        let labels = Labels {
            executor: Some(id.to_string().into()),
            group: Some(record.group.clone()),
            finished: false,
            template: Some(record.template),
        };
        let mut view = PodView::accepted(
            id.pod_name(&self.fleet),
            labels,
            uid(id, None),
            to_revision(1),
        );
        view.memory = record.memory;
        view.claims = record.claims.clone();
        view
    }

    /// Returns the claims as they appear in a list response at `now`.
    pub fn claim_views(&self, now: Time) -> Vec<ClaimView> {
        let view = |(name, claim): (&Name, &ClaimView)| ClaimView {
            age_ms: self
                .claim_creation_times
                .get(name)
                .map_or(0, |created_at| now.since(*created_at).0),
            ..claim.clone()
        };
        self.claims.iter().map(view).collect()
    }
}

/// Parses a template label as a hexadecimal hash. Any other text is hashed, so it stands for a
/// template that differs from the group's.
fn parse_template_hash(label: &str) -> u64 {
    u64::from_str_radix(label, 16).unwrap_or_else(|_| {
        use std::hash::Hasher;
        let mut hasher = fnv::FnvHasher::default();
        hasher.write(label.as_bytes());
        hasher.finish()
    })
}

/// Returns whether the scenario overrides the fleet label, which removes the pod from the fleet's
/// watch.
pub fn leaves_fleet(keys: &PodKeys) -> bool {
    keys.labels.contains_key("evenkeel.dev/fleet")
}

fn main(
    pod: &Pod,
    phase: Phase,
    reason: Option<&String>,
    has_pod_reason: bool,
    base: &PodView,
) -> Option<ContainerView> {
    let keys = &pod.keys;
    let terminated = |exit_code: i32, default_reason: &str| ContainerView::Terminated {
        exit_code,
        reason: reason.map_or(default_reason, String::as_str).into(),
    };
    if let Some(exit) = &keys.main {
        let default_reason = if exit.exit_code == 0 {
            "Completed"
        } else {
            "Error"
        };
        return Some(ContainerView::Terminated {
            exit_code: exit.exit_code,
            reason: exit.reason.as_deref().unwrap_or(default_reason).into(),
        });
    }
    match pod.phase {
        PodPhase::Gone => base.main.clone(),
        PodPhase::Succeeded => Some(terminated(keys.exit_code.unwrap_or(0), "Completed")),
        // A pod-level reason without an exit code means that no container ever started.
        PodPhase::Failed if has_pod_reason && keys.exit_code.is_none() => {
            waiting_container_view(keys)
        }
        PodPhase::Failed if keys.waiting.is_some() => waiting_container_view(keys),
        PodPhase::Failed => {
            let default_exit_code = if reason.is_some_and(|reason| reason == "OOMKilled") {
                137
            } else {
                1
            };
            Some(terminated(
                keys.exit_code.unwrap_or(default_exit_code),
                "Error",
            ))
        }
        PodPhase::Running | PodPhase::Unknown => Some(ContainerView::Running),
        PodPhase::Terminating if phase == Phase::Running => Some(ContainerView::Running),
        PodPhase::Terminating | PodPhase::Pending => waiting_container_view(keys),
    }
}

fn waiting_container_view(keys: &PodKeys) -> Option<ContainerView> {
    let reason = keys.waiting.as_deref()?;
    Some(ContainerView::Waiting(reason.into()))
}

/// Returns the UID of an executor's pod or, if `other` is set, of a different pod with the same
/// name.
pub fn uid(id: ExecutorId, other: Option<&str>) -> Uid {
    Uid::from(
        format!(
            "{id}{}",
            other.map(|other| format!("-{other}")).unwrap_or_default()
        )
        .as_str(),
    )
}

/// Converts a number to a revision, clamped to a minimum of 1.
pub fn to_revision(revision: u64) -> Revision {
    Revision::new(revision.max(1)).unwrap_or(Revision(std::num::NonZeroU64::MIN))
}
