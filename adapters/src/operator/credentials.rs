//! Keeps the workers' tokens out of their pods, which everyone with the role `view` can read.
//!
//! Each token is in a Secret that its pod owns, so the operator needs no permission but `create`.
//! The pod has the token's digest, which still identifies the worker after the Fleet was recreated or
//! the operator's key was lost.

use super::pods::Pods;
use crate::{
    kube::shared::objects::ObjectError,
    lock::lock,
    token::{ExecutorTokens, TOKEN_ENV_VAR, constant_time_eq},
};
use evenkeel_core::{ExecutorId, Uid};
use ring::digest::{SHA256, digest};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    sync::Mutex,
    time::Duration,
};
use tokio::{sync::Mutex as AsyncMutex, time::Instant};

const DIGEST_ANNOTATION: &str = "evenkeel.dev/token-sha256";
const SECRET_KEY: &str = "token";
/// How long the answer to whether Secrets may be created is reused.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

pub(super) struct Credentials {
    pods: Pods,
    tokens: ExecutorTokens,
    /// When it was last checked whether Secrets may be created, and the result.
    permission: AsyncMutex<Option<(Instant, bool)>>,
    /// Why a token was last written into its pod instead, until that has been reported.
    exposure: Mutex<Option<String>>,
    /// The workers whose Secret exists, or that need none.
    stored: Mutex<BTreeSet<ExecutorId>>,
    /// When each worker that cannot start is next checked for a lost Secret.
    next_checks: Mutex<BTreeMap<ExecutorId, Instant>>,
    /// The digests that were read from pods. `None` means that a pod has no token.
    digests: AsyncMutex<BTreeMap<ExecutorId, Option<String>>>,
}

fn sha256(token: &[u8]) -> String {
    let digest = digest(&SHA256, token);
    digest
        .as_ref()
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect::<Vec<_>>()
        .concat()
}

/// Returns the digest of a pod's token. Pods of version 0.1 have only the token itself.
fn digest_of(pod: &Value) -> Option<String> {
    let annotation = pod["metadata"]["annotations"][DIGEST_ANNOTATION].as_str();
    annotation.map(str::to_owned).or_else(|| {
        let containers = pod["spec"]["containers"].as_array()?.iter();
        let mut variables = containers.filter_map(|it| it["env"].as_array()).flatten();
        let variable = variables.find(|variable| variable["name"] == TOKEN_ENV_VAR)?;
        Some(sha256(variable["value"].as_str()?.as_bytes()))
    })
}

impl Credentials {
    pub fn new(pods: Pods, key: &str) -> Self {
        Self {
            tokens: ExecutorTokens::new(&pods.fleet.1.as_str().into(), key),
            pods,
            permission: AsyncMutex::default(),
            exposure: Mutex::default(),
            stored: Mutex::default(),
            next_checks: Mutex::default(),
            digests: AsyncMutex::default(),
        }
    }

    /// Replaces the token in a new pod with a reference to its Secret. If Secrets may not be created,
    /// the token stays, because the worker could not start otherwise.
    pub async fn hide_token(&self, id: ExecutorId, pod: &mut Value) {
        let Some(digest) = digest_of(pod) else {
            lock(&self.stored).insert(id);
            return;
        };
        if !self.may_create_secrets(id).await {
            lock(&self.stored).insert(id);
            return;
        }
        pod["metadata"]["annotations"][DIGEST_ANNOTATION] = digest.into();
        let source = json!({"secretKeyRef": {"name": self.secret_name(id), "key": SECRET_KEY}});
        for list in ["initContainers", "containers"] {
            let containers = pod["spec"].get_mut(list).and_then(Value::as_array_mut);
            let variables = containers.into_iter().flatten();
            let variables = variables.filter_map(|it| it.get_mut("env")?.as_array_mut());
            for variable in variables.flatten().filter(|it| it["name"] == TOKEN_ENV_VAR) {
                *variable = json!({"name": TOKEN_ENV_VAR, "valueFrom": source});
            }
        }
    }

    /// Creates the Secret of a pod, unless that is done. Returns `false` if the server refuses it, so
    /// that the pod can never start. After other errors, the next call tries again.
    pub async fn store_token(&self, id: ExecutorId, uid: &Uid) -> bool {
        if lock(&self.stored).contains(&id) {
            return true;
        }
        let owner = json!({"apiVersion": "v1", "kind": "Pod", "name": self.pods.name(id), "uid": uid.to_string()});
        let result = self.create_secret(id, json!([owner]), "").await;
        match result.as_ref().map_err(|error| error.code) {
            Ok(_) | Err(Some(409)) => drop(lock(&self.stored).insert(id)),
            Err(Some(400 | 403 | 422)) => {
                *self.permission.lock().await = Some((Instant::now(), self.is_allowed(result)));
                return false;
            }
            Err(_) => {}
        }
        true
    }

    /// Like [`store_token`](Self::store_token), for a pending pod that an earlier operator may have
    /// created.
    pub async fn repair_token(&self, id: ExecutorId, uid: &Uid) -> bool {
        if lock(&self.stored).contains(&id) {
            return true;
        }
        let Ok(pod) = self.pods.get(id).await else {
            return true;
        };
        let digest = sha256(self.tokens.token_for(id).as_bytes());
        if pod["metadata"]["annotations"][DIGEST_ANNOTATION] != *digest {
            lock(&self.stored).insert(id);
        }
        self.store_token(id, uid).await
    }

    /// Returns whether a container of the pod cannot start because its token's Secret is gone. Each pod
    /// is read at most once per [`CHECK_INTERVAL`], and only after it has waited for half of that.
    pub async fn has_lost_token(&self, id: ExecutorId) -> bool {
        {
            let (now, mut checks) = (Instant::now(), lock(&self.next_checks));
            let next = checks.entry(id).or_insert(now + CHECK_INTERVAL / 2);
            if now < *next {
                return false;
            }
            *next = now + CHECK_INTERVAL;
        }
        let pod = self.pods.get(id).await.unwrap_or_default();
        let missing = format!("secret \"{}-", self.pods.name(id));
        let lists = ["initContainerStatuses", "containerStatuses"].into_iter();
        let mut statuses = lists
            .filter_map(|list| pod["status"][list].as_array())
            .flatten();
        statuses.any(|status| {
            let message = status["state"]["waiting"]["message"].as_str();
            message.is_some_and(|it| it.starts_with(&missing) && it.ends_with("not found"))
        })
    }

    /// Returns whether `token` is the one that the worker's pod was created with.
    pub async fn verify(&self, id: ExecutorId, token: &[u8]) -> Result<bool, ObjectError> {
        let mut digests = self.digests.lock().await;
        let expected = match digests.entry(id) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(unknown) => unknown.insert(digest_of(&self.pods.get(id).await?)),
        };
        let expected = expected.as_ref();
        Ok(expected.is_some_and(|it| constant_time_eq(it.as_bytes(), sha256(token).as_bytes())))
    }

    /// Forgets the workers for which `exists` is false.
    pub fn retain(&self, exists: impl Fn(&ExecutorId) -> bool) {
        lock(&self.stored).retain(&exists);
        lock(&self.next_checks).retain(|id, _| exists(id));
        if let Ok(mut digests) = self.digests.try_lock() {
            digests.retain(|id, _| exists(id));
        }
    }

    /// Returns why tokens have been written into pods since the last call, if they have.
    pub fn take_exposure(&self) -> Option<String> {
        lock(&self.exposure).take()
    }

    async fn may_create_secrets(&self, id: ExecutorId) -> bool {
        let mut permission = self.permission.lock().await;
        if let Some((_, is_allowed)) = permission.filter(|(at, _)| at.elapsed() < CHECK_INTERVAL) {
            return is_allowed;
        }
        let is_allowed = self.is_allowed(self.create_secret(id, json!([]), "?dryRun=All").await);
        *permission = Some((Instant::now(), is_allowed));
        is_allowed
    }

    fn is_allowed(&self, result: Result<Value, ObjectError>) -> bool {
        let refusal = result
            .err()
            .filter(|it| matches!(it.code, Some(400 | 403 | 422)));
        let is_allowed = refusal.is_none();
        *lock(&self.exposure) = refusal.map(|error| error.message);
        is_allowed
    }

    /// The name contains part of the digest, because a recreated Fleet reuses the names of pods.
    fn secret_name(&self, id: ExecutorId) -> String {
        let digest = sha256(self.tokens.token_for(id).as_bytes());
        format!("{}-{}", self.pods.name(id), &digest[..8])
    }

    async fn create_secret(
        &self,
        id: ExecutorId,
        owners: Value,
        query: &str,
    ) -> Result<Value, ObjectError> {
        let secret = json!({
            "metadata": {"name": self.secret_name(id), "ownerReferences": owners},
            // The kubelet does not watch an immutable Secret.
            "immutable": true,
            "stringData": {SECRET_KEY: self.tokens.token_for(id)},
        });
        let collection = format!("/api/v1/namespaces/{}/secrets{query}", self.pods.fleet.0);
        let objects = self.pods.context.connection.objects();
        objects.create(&collection, &secret).await
    }
}
