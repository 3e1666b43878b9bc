//! Lists the operations that a fleet performs, and how much its start depends on each.

use super::{purpose::Purpose, rehearsal::PLACEHOLDER};
use crate::{KubeCluster, events::EventWriter, owner, transport::encode};
use evenkeel_api::pod::OwnerReference;
use evenkeel_core::{
    ExecutorId, Group, Revision, Span, Uid,
    fleet::{Anchor, ExpiryRequest, Parent, Response, SecretId, Timer, TimerState},
    input::Phase,
};
use evenkeel_port::{
    Cluster, LeaseRequest, LeaseSpec, ListParams, LogParams, Request,
    admission::{Plan, Planned},
};
use serde_json::json;
use std::{collections::BTreeMap, num::NonZeroU64, sync::Arc, time::Duration};

const REVISION: Revision = Revision(NonZeroU64::MIN);

/// The fleet's existing objects. Those that cannot be read count as absent.
#[derive(Default)]
pub(super) struct Existing {
    pods: BTreeMap<Group, u64>,
    claims: BTreeMap<Group, u64>,
    has_lease: bool,
    anchor: Option<Anchor>,
    /// Whether the driver's pod can finish, if there is such a pod.
    pod_can_finish: Option<bool>,
    owner_path: Option<String>,
}

impl Existing {
    /// Reads the objects through a copy of `cluster`, whose caches belong to a running fleet.
    pub async fn read(cluster: &KubeCluster, plan: &Plan, timeout: Duration) -> Self {
        let copy = cluster.for_fleet(&cluster.fleet);
        let mut existing = Self::default();
        if let Ok(listing) = copy.list(list_params(plan), timeout).await {
            let pods = listing.pods.into_iter().filter(|pod| {
                pod.deleting.is_none() && !matches!(pod.phase, Phase::Succeeded | Phase::Failed)
            });
            for group in pods.filter_map(|pod| pod.labels.group) {
                *existing.pods.entry(group).or_default() += 1;
            }
            for claim in listing.claims.into_iter().filter(|claim| !claim.deleting) {
                *existing.claims.entry(claim.group).or_default() += 1;
            }
        }
        if uses_lease(cluster, plan) {
            existing.has_lease = copy.lease(LeaseRequest::Get).await.is_ok();
        }
        if plan.expires {
            let pod = copy.driver_pod().await.ok().flatten();
            existing.pod_can_finish = pod.map(|pod| pod.can_finish);
            let anchor = copy.send_for_expiry(&ExpiryRequest::ReadAnchor, "").await;
            if let Response::Anchor(anchor) = anchor {
                existing.anchor = anchor;
            }
        }
        if let Some(owner) = &plan.owner {
            existing.owner_path = owner::path(&copy.transport, &copy.namespace, owner).await;
        }
        existing
    }
}

fn list_params(plan: &Plan) -> ListParams {
    let mut requests = plan.requests.iter();
    ListParams {
        all: false,
        claims: requests.any(|it| matches!(it.request, Request::CreateClaim { .. })),
    }
}

fn uses_lease(cluster: &KubeCluster, plan: &Plan) -> bool {
    plan.lease_timeout.is_some() && cluster.lease_file.is_none()
}

/// One call of the adapter.
#[derive(Clone, Debug)]
pub(super) enum Operation {
    Submit(Request),
    List(ListParams),
    Watch,
    Lease(LeaseRequest),
    Expiry(ExpiryRequest),
    /// A request with this verb and path.
    Read(&'static str, String),
    PatchClaim,
    Log,
    Events,
}

impl Operation {
    /// Calls `cluster`, which must be rehearsing. Only the requests matter, and not the result.
    pub async fn perform(self, cluster: Arc<KubeCluster>) {
        match self {
            Self::Submit(request) => drop(cluster.submit(request).await),
            Self::List(params) => drop(cluster.list(params, Duration::MAX).await),
            Self::Watch => drop(cluster.watch(REVISION).await),
            Self::Lease(request) => drop(cluster.lease(request).await),
            Self::Expiry(request) => drop(cluster.send_for_expiry(&request, "").await),
            Self::Read(verb, path) => drop(cluster.transport.read(verb, &path).await),
            Self::PatchClaim => {
                cluster
                    .patch(&cluster.claim_path(PLACEHOLDER), &json!({}))
                    .await;
            }
            Self::Log => drop(cluster.read_log(PLACEHOLDER, LogParams::default()).await),
            Self::Events => {
                let warnings = tokio::sync::mpsc::channel(1).0;
                let mut writer = EventWriter::new(cluster.clone(), None, warnings);
                // The second write continues the series of the first.
                for _ in 0..2 {
                    writer.write("Normal", "Check".into(), "check".into()).await;
                }
                let uid = Uid::from(PLACEHOLDER);
                drop(cluster.read_pod_events(PLACEHOLDER, &uid).await);
            }
        }
    }
}

/// An operation, and its place in the fleet's start.
pub(super) struct Step<'a> {
    pub operation: Operation,
    pub purpose: Purpose,
    /// Whether the fleet cannot reach its targets without the operation.
    pub is_required: bool,
    /// The number of objects that the fleet still has to create in this way.
    pub count: u64,
    pub planned: Option<&'a Planned>,
}

impl Step<'_> {
    fn new(purpose: Purpose, is_required: bool, operation: Operation) -> Self {
        Self {
            operation,
            purpose,
            is_required,
            count: 0,
            planned: None,
        }
    }

    fn creating(self, count: u64) -> Self {
        Self { count, ..self }
    }
}

/// Returns all steps, ordered by their purposes.
pub(super) fn steps<'a>(
    cluster: &KubeCluster,
    plan: &'a Plan,
    existing: &Existing,
) -> Vec<Step<'a>> {
    let params = list_params(plan);
    let get_pod = Operation::Read("get", cluster.pod_path(PLACEHOLDER));
    let quotas = Operation::Read("list", quotas_path(cluster));
    let mut steps = vec![
        Step::new(Purpose::Observe, true, Operation::List(params)),
        Step::new(Purpose::Observe, true, Operation::Watch),
        Step::new(Purpose::Recover, false, get_pod),
        Step::new(Purpose::Logs, false, Operation::Log),
        Step::new(Purpose::Quotas, false, quotas),
    ];
    steps.extend(plan.requests.iter().map(|it| planned_step(it, existing)));
    if params.claims {
        steps.push(Step::new(Purpose::Update, false, Operation::PatchClaim));
    }
    if uses_lease(cluster, plan) {
        steps.extend(lease_steps(existing));
    }
    // A pod that never finishes owns the executors itself.
    if plan.expires && existing.pod_can_finish != Some(false) {
        steps.extend(expiry_steps(existing));
    }
    if let Some(path) = existing.owner_path.clone() {
        let read = Operation::Read("get", path);
        steps.push(Step::new(Purpose::Owner, plan.resolves_owner, read));
    }
    if cluster.reads_pod_events {
        steps.push(Step::new(Purpose::Events, false, Operation::Events));
    }
    steps.sort_by_key(|step| step.purpose);
    steps
}

pub(super) fn quotas_path(cluster: &KubeCluster) -> String {
    let namespace = encode(&cluster.namespace);
    format!("/api/v1/namespaces/{namespace}/resourcequotas")
}

fn planned_step<'a>(planned: &'a Planned, existing: &Existing) -> Step<'a> {
    let missing = |present: &BTreeMap<Group, u64>| -> u64 {
        let groups = planned.groups.iter();
        let present = |group| present.get(group).copied().unwrap_or(0);
        groups
            .map(|(group, target)| target.saturating_sub(present(group)))
            .sum()
    };
    let (purpose, count) = match planned.request {
        Request::Create { .. } => (Purpose::Start, missing(&existing.pods)),
        Request::CreateClaim { .. } => (Purpose::Start, missing(&existing.claims)),
        Request::CreateSecret { .. } => {
            let pods = u32::try_from(missing(&existing.pods)).unwrap_or(u32::MAX);
            let last = SecretId::of(ExecutorId::new(1, pods));
            (Purpose::Credentials, u64::from(last.index + pods.min(1)))
        }
        Request::Delete { .. } | Request::DeleteClaim { .. } => (Purpose::Remove, 0),
        Request::Resize { .. } => (Purpose::Resize, 0),
        _ => (Purpose::Update, 0),
    };
    Step {
        operation: Operation::Submit(planned.request.clone()),
        purpose,
        is_required: planned.groups.iter().any(|(_, target)| *target > 0),
        count,
        planned: Some(planned),
    }
}

fn lease_steps(existing: &Existing) -> [Step<'static>; 4] {
    let step =
        |is_required, request| Step::new(Purpose::Lock, is_required, Operation::Lease(request));
    let (uid, revision, is_new) = (Uid::from(PLACEHOLDER), REVISION, !existing.has_lease);
    let spec = LeaseSpec {
        holder: Some(PLACEHOLDER.to_owned()),
        transitions: 1,
        duration_s: 15,
        acquired: None,
        renewed: None,
        annotations: BTreeMap::new(),
    };
    let delete = LeaseRequest::Delete {
        uid: uid.clone(),
        revision,
    };
    [
        step(true, LeaseRequest::Get),
        step(is_new, LeaseRequest::Create(spec.clone())).creating(is_new.into()),
        // Without renewals, the fleet stops acting a few seconds after its start.
        step(
            true,
            LeaseRequest::Replace {
                uid,
                revision,
                spec,
            },
        ),
        step(false, delete),
    ]
}

fn expiry_steps(existing: &Existing) -> [Step<'static>; 8] {
    use ExpiryRequest::*;
    let step =
        |is_required, request| Step::new(Purpose::Expiry, is_required, Operation::Expiry(request));
    let parent = existing.anchor.as_ref().map(|anchor| &anchor.parent);
    let (is_new, has_timer) = (parent.is_none(), matches!(parent, Some(Parent::Timer(_))));
    // Otherwise, the fleet starts with a warning (LIVE-3).
    let is_required = existing.pod_can_finish.is_none() && !has_timer;
    let reference = OwnerReference {
        api_version: "batch/v1".to_owned(),
        kind: "Job".to_owned(),
        name: PLACEHOLDER.to_owned(),
        uid: PLACEHOLDER.to_owned(),
    };
    let parent = Parent::Timer(reference.clone());
    let anchor = Anchor {
        reference: reference.clone(),
        revision: REVISION.to_string(),
        parent: parent.clone(),
    };
    let timer = Timer {
        reference: reference.clone(),
        revision: REVISION.to_string(),
        state: TimerState::Running,
        age: Span(0),
        deadline: None,
        time_to_live: None,
    };
    [
        step(is_required, ReadAnchor),
        step(is_required && is_new, WriteAnchor(None, parent.clone())).creating(is_new.into()),
        step(
            is_required && !is_new,
            WriteAnchor(Some(anchor.clone()), parent),
        ),
        step(false, DeleteAnchor(anchor)),
        step(false, ReadTimer(reference.clone())),
        // A new timer replaces the old one if the quota has no room for both.
        step(is_required, CreateTimer(None)).creating((!has_timer).into()),
        step(false, ExtendTimer(timer, Span(0))),
        step(false, DeleteTimer(reference)),
    ]
}
