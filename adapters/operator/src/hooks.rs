//! The operator's hooks into the creation of a Fleet's pod, and into its worker's reports.

use super::{
    credentials::{Credentials, Identity},
    drains::annotations,
    gates::Gates,
    pod_env,
    pods::Pods,
    recorder::Recorder,
};
use crate::worker_api::{Recorded, ReportHooks, Verdict};
use async_trait::async_trait;
use evenkeel_api::labels;
use evenkeel_core::{
    ExecutorId,
    observed::{Outcome, RecordedState, Reporter},
    operator::gates::Change,
};
use evenkeel_kube::shared::{CreateHooks, SendCreate};
use evenkeel_port::util::lock;
use evenkeel_runtime::Handle;
use futures::future::BoxFuture;
use serde_json::Value;
use std::{
    collections::BTreeSet,
    net::IpAddr,
    sync::{Arc, Mutex},
};

/// The settings for new pods that are not in their template.
#[derive(Default)]
pub(super) struct PodPolicy {
    /// The hashes of the templates whose workers are probed.
    pub probed: BTreeSet<u64>,
    pub identity: Identity,
}

pub(super) struct Hooks {
    pub pods: Pods,
    pub credentials: Credentials,
    pub recorder: Recorder,
    pub gates: Arc<Gates>,
    pub policy: Mutex<PodPolicy>,
}

impl Hooks {
    pub fn new(pods: Pods, key: &str) -> Arc<Self> {
        Arc::new(Self {
            credentials: Credentials::new(pods.clone(), key),
            recorder: Recorder::new(pods.clone()),
            gates: Gates::new(pods.clone()),
            pods,
            policy: Mutex::default(),
        })
    }

    /// Adds the operator's parts to a manifest.
    fn complete(&self, id: ExecutorId, mut pod: Value) -> String {
        let template = pod["metadata"]["labels"][labels::TEMPLATE].as_str();
        let template = template.and_then(labels::template_hash).unwrap_or_default();
        let policy = lock(&self.policy);
        // A probed worker takes tasks without asking.
        let state = if policy.probed.contains(&template) {
            pod["metadata"]["annotations"][labels::PROBED] = "true".into();
            RecordedState::Unknown
        } else {
            RecordedState::Silent
        };
        pod["metadata"]["labels"][labels::STATE] = state.name().into();
        pod_env::add_origin_to_urls(&mut pod);
        if self.pods.context.webhook.is_some() {
            annotations::allow_evictions(&mut pod);
        }
        if self.pods.context.options.url.is_some() {
            self.credentials.apply(policy.identity, id, &mut pod);
        }
        pod.to_string()
    }
}

#[async_trait]
impl CreateHooks for Hooks {
    async fn create(&self, executor: ExecutorId, mut pod: Value, send: SendCreate<'_>) -> Outcome {
        let is_gated = self.gates.add_to(&mut pod).await;
        let outcome = send(self.complete(executor, pod)).await;
        if is_gated && let Outcome::Done { uid: Some(uid), .. } = &outcome {
            self.gates.set(Change {
                executor,
                uid: uid.clone(),
                is_open: true,
            });
        }
        outcome
    }

    async fn create_secret(&self, send: BoxFuture<'_, Outcome>) -> Outcome {
        if lock(&self.policy).identity == Identity::PodAddress {
            return Outcome::Done {
                revision: None,
                uid: None,
            };
        }
        let _turn = self
            .pods
            .context
            .lanes
            .secrets
            .turn(&self.pods.fleet.0)
            .await;
        let outcome = send.await;
        if let Outcome::Refused(refusal) = &outcome
            && let Some(message) = refusal.message()
        {
            let note = format!("cannot create the Secret with a worker's token: {message}");
            self.pods.events.warn_rarely("SecretFailed", &note);
        }
        outcome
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
        let Some(snapshot) = handle.snapshot().await.ok().filter(|it| it.is_acting()) else {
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

    async fn record(
        &self,
        handle: &Handle,
        id: ExecutorId,
        reporter: Option<Reporter>,
    ) -> Recorded {
        self.recorder.before_reply(handle, id, reporter).await
    }
}
