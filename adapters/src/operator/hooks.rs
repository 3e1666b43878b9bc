//! The operator's hooks into the creation of a Fleet's pod, and into its worker's reports.

use super::{credentials::Credentials, pods::Pods};
use crate::{
    Handle,
    api::labels,
    http::worker_api::{ReportHooks, Verdict},
    kube::shared::CreateHooks,
    lock::lock,
};
use async_trait::async_trait;
use evenkeel_core::{ExecutorId, Uid, observed::RecordedState};
use serde_json::Value;
use std::{collections::BTreeSet, sync::Mutex, time::Duration};
use tokio::time::sleep;

/// How often, and at what interval, a first report checks whether the controller has seen its label.
const LABEL_CHECKS: (u32, Duration) = (50, Duration::from_millis(20));

pub(super) struct Hooks {
    pub pods: Pods,
    pub credentials: Credentials,
    /// The hashes of the templates whose workers are probed.
    pub probed: Mutex<BTreeSet<u64>>,
}

#[async_trait]
impl CreateHooks for Hooks {
    async fn before_create(&self, id: ExecutorId, pod: &mut Value) {
        let template = pod["metadata"]["labels"][labels::TEMPLATE].as_str();
        let template = template.and_then(labels::template_hash).unwrap_or_default();
        // A probed worker takes tasks without asking.
        let state = match lock(&self.probed).contains(&template) {
            true => RecordedState::Unknown,
            false => RecordedState::Silent,
        };
        pod["metadata"]["labels"][labels::STATE] = state.name().into();
        self.credentials.hide_token(id, pod).await;
    }

    async fn after_create(&self, id: ExecutorId, uid: &Uid) {
        self.credentials.store_token(id, uid).await;
    }
}

#[async_trait]
impl ReportHooks for Hooks {
    async fn verify(&self, handle: &Handle, id: ExecutorId, token: &[u8]) -> Verdict {
        let Some(snapshot) = handle.snapshot().await.ok().filter(|it| it.is_acting()) else {
            return Verdict::Unavailable;
        };
        if snapshot.executor(id).is_none() {
            return Verdict::NoSuchWorker;
        }
        match self.credentials.verify(id, token).await {
            Ok(true) => Verdict::Valid,
            Ok(false) => Verdict::Invalid,
            Err(_) => Verdict::Unavailable,
        }
    }

    async fn record_first_report(&self, handle: &Handle, id: ExecutorId) -> bool {
        let unrecorded = async || {
            let snapshot = handle.snapshot().await.ok()?;
            let worker = snapshot
                .executor(id)
                .filter(|it| it.is_registered() && it.counts())?;
            let state = match worker.is_idle() {
                true => RecordedState::Idle,
                false => RecordedState::Busy,
            };
            let is_silent = worker.worker().recorded == RecordedState::Silent;
            Some((worker.uid().filter(|_| is_silent)?.clone(), state))
        };
        let Some((uid, state)) = unrecorded().await else {
            return false;
        };
        if !self.pods.record_state(id, &uid, state).await {
            return false;
        }
        for _ in 0..LABEL_CHECKS.0 {
            if unrecorded().await.is_none() {
                break;
            }
            sleep(LABEL_CHECKS.1).await;
        }
        true
    }
}
