//! The webhook's self-signed certificate and its secret path, which all operators of a namespace
//! share through their Secret.

use crate::token_key::{SECRET, random_key};
use base64::prelude::{BASE64_STANDARD, Engine};
use evenkeel_http::Certificate;
use evenkeel_kube::shared::objects::{ObjectError, Objects};
use serde_json::{Value, json};

const CERTIFICATE: &str = "webhook-certificate";
const KEY: &str = "webhook-key";
const TOKEN: &str = "webhook-token";

#[derive(Clone)]
pub(super) struct Identity {
    pub certificate: Certificate,
    /// The certificate as PEM in base64, which is the encoding of a `caBundle`.
    pub ca_bundle: String,
    /// The path of the webhook's URL, without the slash. It authenticates the API server, which
    /// sends no client certificate by default.
    pub token: String,
}

fn path(namespace: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/secrets/{SECRET}")
}

impl Identity {
    fn from_secret(secret: &Value) -> Option<Self> {
        let field = |name: &str| BASE64_STANDARD.decode(secret["data"][name].as_str()?).ok();
        let chain = field(CERTIFICATE)?;
        Some(Self {
            certificate: Certificate::from_pem(&chain, &field(KEY)?).ok()?,
            ca_bundle: BASE64_STANDARD.encode(chain),
            token: String::from_utf8(field(TOKEN)?).ok()?,
        })
    }

    /// Returns the stored identity, or `None` if there is none or it cannot be read.
    pub async fn load(objects: &Objects, namespace: &str) -> Option<Self> {
        Self::from_secret(&objects.get(&path(namespace)).await.ok()?)
    }

    /// Returns the stored identity, and generates one first unless it is valid for all `hosts`.
    pub async fn load_or_generate(
        objects: &Objects,
        namespace: &str,
        hosts: &[String],
    ) -> Result<Self, String> {
        let describe = |error: ObjectError| format!("cannot use the Secret {SECRET}: {error}");
        let is_valid = |it: &Self| hosts.iter().all(|host| it.certificate.covers(host));
        loop {
            let secret: Value = objects.get(&path(namespace)).await.map_err(describe)?;
            if let Some(identity) = Self::from_secret(&secret).filter(is_valid) {
                return Ok(identity);
            }
            let pair = rcgen::generate_simple_self_signed(hosts);
            let pair = pair.map_err(|error| format!("cannot generate a certificate: {error}"))?;
            let patch = json!({
                "metadata": {"resourceVersion": secret["metadata"]["resourceVersion"]},
                "stringData": {
                    CERTIFICATE: pair.cert.pem(),
                    KEY: pair.signing_key.serialize_pem(),
                    TOKEN: random_key(),
                },
            });
            match objects.patch(&path(namespace), &patch).await {
                // Another operator has generated one in the meantime.
                Err(error) if error.code == Some(409) => {}
                result => {
                    let identity = Self::from_secret(&result.map_err(describe)?);
                    return identity.ok_or_else(|| format!("the Secret {SECRET} has no {KEY}"));
                }
            }
        }
    }
}
