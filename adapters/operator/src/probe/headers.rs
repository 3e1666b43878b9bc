//! The headers of a probe, and the credentials among them.

use crate::pods::Pods;
use base64::{Engine, prelude::BASE64_STANDARD};
use http::{HeaderName, HeaderValue};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{collections::BTreeMap, time::Duration};
use tokio::{sync::Mutex, time::Instant};

/// How long the value of a Secret, or the failure to read it, is used.
const SECRET_LIFETIME: Duration = Duration::from_secs(30);
/// A header whose name contains one of these words is taken to be a credential.
const CREDENTIAL_WORDS: [&str; 6] = ["auth", "cookie", "key", "password", "secret", "token"];

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Header {
    pub name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value_from: Option<Source>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Source {
    secret_key_ref: SecretKey,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct SecretKey {
    name: String,
    key: String,
}

impl Header {
    pub fn check(&self) -> Result<(), &'static str> {
        let value = self.value.as_deref().unwrap_or_default();
        let secret = self.value_from.as_ref().map(|it| &it.secret_key_ref.name);
        let is_name = |it: char| matches!(it, 'a'..='z' | '0'..='9' | '-' | '.');
        if self.name.parse::<HeaderName>().is_err() || value.parse::<HeaderValue>().is_err() {
            Err("httpHeaders: a name or a value has a character that HTTP does not allow")
        } else if secret.is_some() && !value.is_empty() {
            Err("httpHeaders: value cannot be combined with valueFrom")
        } else if secret
            .is_some_and(|it| it.trim_matches('.').is_empty() || !it.chars().all(is_name))
        {
            Err("httpHeaders: valueFrom.secretKeyRef.name is not the name of a Secret")
        } else {
            Ok(())
        }
    }

    /// Returns whether the header is a credential, or takes its value from a Secret.
    pub fn is_secret(&self) -> bool {
        self.value_from.is_some() || self.is_credential()
    }

    pub fn is_credential(&self) -> bool {
        let name = self.name.to_lowercase();
        CREDENTIAL_WORDS.iter().any(|word| name.contains(word))
    }
}

/// Reads the Secrets that one Fleet's probes refer to.
#[derive(Default)]
pub(crate) struct Secrets {
    values: Mutex<BTreeMap<SecretKey, Cached>>,
}

struct Cached {
    value: Result<String, String>,
    read_at: Instant,
}

impl Secrets {
    pub(super) async fn value(&self, pods: &Pods, source: &Source) -> Result<String, String> {
        let (mut values, secret) = (self.values.lock().await, &source.secret_key_ref);
        values.retain(|_, it| it.read_at.elapsed() < SECRET_LIFETIME);
        if let Some(cached) = values.get(secret) {
            return cached.value.clone();
        }
        let value = read(pods, secret).await;
        let read_at = Instant::now();
        let entry = values.entry(secret.clone());
        entry.or_insert(Cached { value, read_at }).value.clone()
    }
}

async fn read(pods: &Pods, SecretKey { name, key }: &SecretKey) -> Result<String, String> {
    let namespace = &pods.fleet.0;
    let objects = pods.context.lanes.reviews.turn(namespace).await;
    let path = format!("/api/v1/namespaces/{namespace}/secrets/{name}");
    let secret: Value = objects.get(&path).await.map_err(|error| match error.code {
        Some(403) => format!("{error}; add {name} to the chart's value probeSecrets"),
        _ => format!("cannot read Secret {name}: {error}"),
    })?;
    let encoded = secret["data"][key].as_str();
    let encoded = encoded.ok_or_else(|| format!("Secret {name} has no key {key}"))?;
    let bytes = BASE64_STANDARD.decode(encoded).unwrap_or_default();
    // A value that was read from a file usually ends with a line break.
    let text = String::from_utf8(bytes).ok();
    let text = text.map(|text| text.trim().to_owned());
    text.filter(|text| text.parse::<HeaderValue>().is_ok())
        .ok_or_else(|| format!("the key {key} of Secret {name} is not a valid header value"))
}
