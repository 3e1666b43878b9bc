//! The operator's hooks into the requests of a Fleet's controller, and into its workers' reports.

use super::{
    credentials::{Credentials, Identity},
    drains::annotations,
    gates, leader,
    machine::Machine,
    pod_env,
};
use crate::worker_api::{Recorded, ReportHooks, Verdict};
use async_trait::async_trait;
use evenkeel_api::labels;
use evenkeel_core::{
    ExecutorId, Snapshot,
    observed::{Outcome, Reporter, WorkReport},
    operator::Recording,
    work::WorkReply,
};
use evenkeel_kube::shared::{self, SendCreate};
use evenkeel_port::Lease;
use evenkeel_runtime::Handle;
use futures::future::BoxFuture;
use serde_json::Value;
use std::{net::IpAddr, sync::Arc, time::Duration};
use tokio::time::sleep;

/// How often, and at what interval, a report checks whether the controller has seen its record.
const CHECKS: (u32, Duration) = (50, Duration::from_millis(20));

pub(super) struct Hooks {
    machine: Arc<Machine>,
    credentials: Credentials,
    /// Lets one of the concurrent creates check the permission for gates.
    gate_check: tokio::sync::Mutex<()>,
}

impl Hooks {
    pub fn new(machine: Arc<Machine>, key: &str) -> Arc<Self> {
        Arc::new(Self {
            credentials: Credentials::new(machine.clone(), key),
            machine,
            gate_check: tokio::sync::Mutex::default(),
        })
    }

    fn identity(&self) -> Identity {
        (self.machine).read(|state| state.spec.identity.unwrap_or_default())
    }

    /// Adds the operator's parts to a manifest.
    fn complete(&self, id: ExecutorId, mut pod: Value) -> String {
        let template = pod["metadata"]["labels"][labels::TEMPLATE].as_str();
        let template = template.and_then(labels::template_hash).unwrap_or_default();
        let has_controller = !labels::is_queued_separately(&pod["metadata"]);
        let new = (self.machine).read(|state| state.operator.new_pod(template, has_controller));
        evenkeel_api::operator::complete(&mut pod, &self.machine.pods.fleet.1, &new);
        pod_env::add_origin_to_urls(&mut pod);
        if new.allows_evictions {
            annotations::allow_evictions(&mut pod);
        }
        if new.url.is_some() {
            self.credentials.apply(self.identity(), id, &mut pod);
        }
        pod.to_string()
    }
}

#[async_trait]
impl shared::Hooks for Hooks {
    async fn create(&self, executor: ExecutorId, mut pod: Value, send: SendCreate<'_>) -> Outcome {
        let is_gated = {
            let _turn = self.gate_check.lock().await;
            gates::are_usable(&self.machine).await
        };
        if is_gated {
            gates::add_to(&mut pod);
        }
        let outcome = send(self.complete(executor, pod)).await;
        if is_gated && let Outcome::Done { uid: Some(uid), .. } = &outcome {
            (self.machine).step(|state, _| state.operator.on_gated_pod(executor, uid.clone()));
        }
        outcome
    }

    async fn create_secret(&self, send: BoxFuture<'_, Outcome>) -> Outcome {
        if self.identity() == Identity::PodAddress {
            return Outcome::Done {
                revision: None,
                uid: None,
            };
        }
        let pods = &self.machine.pods;
        let _turn = pods.context.lanes.secrets.turn(&pods.fleet.0).await;
        let outcome = send.await;
        if let Outcome::Refused(refusal) = &outcome
            && let Some(message) = refusal.message()
        {
            let note = format!("cannot create the Secret with a worker's token: {message}");
            pods.events.warn_rarely("SecretFailed", &note);
        }
        outcome
    }

    fn may_create_lease(&self) -> bool {
        self.machine.read(|state| state.operator.may_create_lease())
    }

    async fn on_lease(&self, lease: Option<&mut Lease>) {
        let uid = lease.as_ref().map(|it| it.uid.clone());
        self.machine.step(|state, _| {
            state.lease.clone_from(&uid);
            state.operator.on_lease(uid);
        });
        if let Some(lease) = lease {
            leader::expire_abandoned(&self.machine.pods.context, &mut lease.spec).await;
        }
    }
}

#[async_trait]
impl ReportHooks for Hooks {
    async fn verify(
        &self,
        handle: &Handle,
        id: ExecutorId,
        token: &[u8],
        peer: Option<IpAddr>,
    ) -> Verdict {
        let Some(snapshot) = handle.snapshot().await.ok().filter(Snapshot::is_acting) else {
            return Verdict::Unavailable;
        };
        let Some(worker) = snapshot.executor(id) else {
            return Verdict::NoSuchWorker;
        };
        let address = worker.address().and_then(|it| it.parse::<IpAddr>().ok());
        match self.credentials.expected(id).await {
            Ok(expected) if !expected.matches(token) => Verdict::Invalid,
            Ok(expected) if !expected.is_bound_to_address => Verdict::Valid,
            Ok(_) if address.is_some() && address == peer.map(|it| it.to_canonical()) => {
                Verdict::Valid
            }
            Ok(_) if address.is_some() => Verdict::WrongAddress,
            _ => Verdict::Unavailable,
        }
    }

    fn on_report(&self, snapshot: &Snapshot, report: WorkReport, reply: WorkReply) {
        (self.machine).step(|state, now| state.operator.on_report(now, snapshot, report, reply));
    }

    async fn record(
        &self,
        handle: &Handle,
        id: ExecutorId,
        reporter: Option<Reporter>,
    ) -> Recorded {
        for check in 0..CHECKS.0 {
            let Ok(snapshot) = handle.snapshot().await else {
                break;
            };
            match (self.machine)
                .step(|state, now| state.operator.record(now, &snapshot, id, reporter))
            {
                Recording::Complete if check == 0 => break,
                Recording::Complete => return Recorded::Yes,
                Recording::Refused => return Recorded::Refused,
                Recording::Failed => break,
                Recording::Pending => drop(snapshot),
            }
            sleep(CHECKS.1).await;
        }
        Recorded::No
    }
}
