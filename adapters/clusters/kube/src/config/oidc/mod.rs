//! Refreshes the ID token of the auth provider `oidc`, as kubectl does.
//!
//! kube's feature `oidc` is not used. It ignores the issuer's certificate authority and proxies,
//! requires a client secret, and does not save a replaced refresh token.

mod issuer;
mod save;
#[cfg(test)]
mod tests;

use super::{error::ConnectError, source::ConfigSource};
use crate::plugin::{Credentials, PLUGIN_TIMEOUT};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use jiff::{SignedDuration, Timestamp};
use kube::config::AuthInfo;
use serde_json::{Value, json};
use std::collections::HashMap;
use tokio::{sync::Mutex, time::timeout};

/// The `config` of the auth provider.
type Settings = HashMap<String, String>;

const ID_TOKEN: &str = "id-token";
const REFRESH_TOKEN: &str = "refresh-token";
/// How long before its expiry the kubeconfig's ID token counts as expired. Matches kubectl.
const EXPIRY_MARGIN: SignedDuration = SignedDuration::from_secs(10);

/// Held from reading a refresh token until its successor is saved. An issuer may revoke all of a
/// user's tokens if one is used twice.
pub static REFRESH_LOCK: Mutex<()> = Mutex::const_new(());

/// Returns whether `user` has a refresh token. Otherwise kube sends its ID token as it is.
pub fn can_refresh(user: &AuthInfo) -> bool {
    let provider = user.auth_provider.as_ref();
    provider.is_some_and(|it| it.name == "oidc" && it.config.contains_key(REFRESH_TOKEN))
}

/// Replaces the auth provider of `user` with a valid ID token. Reuses `cached` if it came from the
/// same settings.
pub async fn resolve_credentials(
    user: &mut AuthInfo,
    cached: Option<Credentials>,
    source: &ConfigSource,
) -> Result<Option<Credentials>, ConnectError> {
    let refreshable = can_refresh(user);
    let Some(provider) = user.auth_provider.take_if(|_| refreshable) else {
        return Ok(None);
    };
    let settings = provider.config;
    let key = json!(["idp-issuer-url", "client-id", ID_TOKEN].map(|name| settings.get(name)));
    let credentials = match cached.filter(|cached| cached.plugin_key == key) {
        Some(cached) => cached,
        None => {
            let token = id_token(&settings, source).await.map_err(|why| {
                let why = format!("cannot refresh the ID token: {why}");
                ConnectError::CredentialPlugin {
                    command: provider.name,
                    why,
                }
            })?;
            let expires_at = expiry(&token);
            Credentials::new(key, Some(token), expires_at, Timestamp::now())
        }
    };
    user.token = credentials.token.clone().map(Into::into);
    Ok(Some(credentials))
}

/// Returns the kubeconfig's ID token, or a new one if that has expired.
async fn id_token(settings: &Settings, source: &ConfigSource) -> Result<String, String> {
    let is_valid =
        |token: &&String| expiry(token).is_none_or(|at| at > Timestamp::now() + EXPIRY_MARGIN);
    if let Some(token) = settings.get(ID_TOKEN).filter(is_valid) {
        return Ok(token.clone());
    }
    let tokens = timeout(PLUGIN_TIMEOUT, issuer::refresh(settings)).await;
    let tokens = tokens.map_err(|_| "the issuer did not respond in time")??;
    let is_new = |token: &String| !token.is_empty() && settings.get(REFRESH_TOKEN) != Some(token);
    // The issuer may have revoked the old refresh token, which kubectl and the next run would use.
    if let Some(refresh_token) = tokens.refresh_token.filter(is_new)
        && let Err(error) = save::tokens(source, &refresh_token, tokens.id_token.as_deref())
    {
        tracing::warn!(target: "evenkeel::kube::config", %error, "cannot save the new OIDC refresh token in the kubeconfig; you may have to log in again");
    }
    tokens
        .id_token
        .ok_or_else(|| "the issuer's response has no id_token".to_owned())
}

/// Returns the expiry that a JSON Web Token claims. The API server verifies the token.
fn expiry(token: &str) -> Option<Timestamp> {
    let claims = token.split('.').nth(1)?.trim_end_matches('=');
    let claims: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(claims).ok()?).ok()?;
    let since_epoch = SignedDuration::try_from_secs_f64(claims["exp"].as_f64()?).ok()?;
    Timestamp::from_duration(since_epoch).ok()
}
