//! Marks each pod with the token that it expects, and verifies the tokens that the operator's key
//! does not explain.
//!
//! The runtime keeps a worker's token in a Secret. The pod has the token's digest, which still
//! identifies the worker after the Fleet was recreated or the operator's key was lost. With
//! [`Identity::PodAddress`], the token is in the pod, and is valid only from the pod's address.

use super::{machine::Machine, pod_env};
use evenkeel_api::labels;
use evenkeel_core::ExecutorId;
use evenkeel_kube::shared::objects::ObjectError;

use evenkeel_runtime::token::{ExecutorTokens, TOKEN_ENV_VAR, constant_time_eq, token_digest};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};
use tokio::sync::Mutex as AsyncMutex;

/// The annotation that is `true` on a pod whose token is valid only from its own address.
const BOUND_ANNOTATION: &str = "evenkeel.dev/token-bound-to-address";

/// How a worker proves that a report is its own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub(super) enum Identity {
    #[default]
    Secret,
    PodAddress,
}

/// The token that a pod expects.
#[derive(Clone)]
pub(super) struct Expected {
    digest: Option<String>,
    pub is_bound_to_address: bool,
}

impl Expected {
    fn of(pod: &Value) -> Self {
        let annotations = &pod["metadata"]["annotations"];
        let annotated = annotations[labels::TOKEN_DIGEST]
            .as_str()
            .map(str::to_owned);
        let token = || pod_env::value(pod, TOKEN_ENV_VAR).map(|it| token_digest(it.as_bytes()));
        Self {
            digest: annotated.or_else(token),
            is_bound_to_address: annotations[BOUND_ANNOTATION] == "true",
        }
    }

    pub fn matches(&self, token: &[u8]) -> bool {
        let digest = self.digest.as_ref();
        digest.is_some_and(|it| constant_time_eq(it.as_bytes(), token_digest(token).as_bytes()))
    }
}

pub(super) struct Credentials {
    machine: Arc<Machine>,
    tokens: ExecutorTokens,
    /// These differ from `tokens`, which the listener accepts from any address.
    bound_tokens: ExecutorTokens,

    expected: AsyncMutex<BTreeMap<ExecutorId, Expected>>,
}

impl Credentials {
    pub fn new(machine: Arc<Machine>, key: &str) -> Self {
        let fleet = machine.pods.fleet.1.as_str().into();
        Self {
            tokens: ExecutorTokens::new(&fleet, key),
            bound_tokens: ExecutorTokens::new(&fleet, &format!("{key}/address")),
            machine,
            expected: AsyncMutex::default(),
        }
    }

    /// Completes a new pod that refers to the Secret with its token.
    pub fn apply(&self, identity: Identity, id: ExecutorId, pod: &mut Value) {
        match identity {
            Identity::Secret => {
                let digest = token_digest(self.tokens.token_for(id).as_bytes());
                pod["metadata"]["annotations"][labels::TOKEN_DIGEST] = digest.into();
                if let Some(name) = pod_env::secret(pod, TOKEN_ENV_VAR).map(Value::from) {
                    pod["metadata"]["annotations"][labels::TOKEN_SECRET] = name;
                }
            }
            Identity::PodAddress => {
                let token = self.bound_tokens.token_for(id);
                pod_env::replace(pod, TOKEN_ENV_VAR, |_, _| {
                    vec![json!({"name": TOKEN_ENV_VAR, "value": token})]
                });
                pod["metadata"]["annotations"][BOUND_ANNOTATION] = "true".into();
            }
        }
    }

    /// Returns what a worker's pod says about its token. Each pod is read once.
    pub async fn expected(&self, id: ExecutorId) -> Result<Expected, ObjectError> {
        let mut known = self.expected.lock().await;
        if let Some(expected) = known.get(&id) {
            return Ok(expected.clone());
        }
        let expected = Expected::of(&self.machine.pods.get(id).await?);
        // Each time that the map doubles, it forgets the workers that are gone.
        if known.len().is_power_of_two() {
            (self.machine).read(|state| known.retain(|id, _| state.operator.knows_worker(*id)));
        }
        Ok(known.entry(id).or_insert(expected).clone())
    }
}
