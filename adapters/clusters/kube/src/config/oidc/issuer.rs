//! Exchanges a refresh token at an OpenID Connect issuer. Errors never quote a response, which may
//! contain tokens.

use super::{REFRESH_TOKEN, Settings};
use crate::{
    config::{ConnectError, client::build_client, source::CONNECT_TIMEOUT, tls},
    proxy, transport,
};
use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use http::{
    Request, Response, Uri,
    header::{AUTHORIZATION, CONTENT_TYPE},
};
use http_body_util::{BodyExt, Limited};
use kube::Config;
use serde::{Deserialize, de::DeserializeOwned};

const MAX_RESPONSE_BYTES: usize = 1 << 20;

#[derive(Deserialize)]
struct Metadata {
    token_endpoint: String,
}

#[derive(Deserialize)]
pub struct Tokens {
    pub id_token: Option<String>,
    pub refresh_token: Option<String>,
}

pub async fn refresh(settings: &Settings) -> Result<Tokens, String> {
    let get = |name: &str| {
        settings
            .get(name)
            .ok_or_else(|| format!("{name} is not set"))
    };
    let issuer = get("idp-issuer-url")?.trim_end_matches('/');
    let discovery = Request::get(format!("{issuer}/.well-known/openid-configuration"));
    let metadata: Metadata = parse(&send(settings, discovery, String::new()).await?)?;

    let post = || {
        Request::post(&metadata.token_endpoint)
            .header(CONTENT_TYPE, "application/x-www-form-urlencoded")
    };
    let (id, secret) = (get("client-id")?, settings.get("client-secret"));
    let encode = |text: &str| String::from_iter(form_urlencoded::byte_serialize(text.as_bytes()));
    let token = encode(get(REFRESH_TOKEN)?);
    let mut form = format!("grant_type=refresh_token&refresh_token={token}");
    let (id, secret) = (encode(id), encode(secret.map_or("", String::as_str)));
    // Issuers take the client's credentials in a header or in the form, and kubectl tries both.
    let basic = format!("Basic {}", STANDARD.encode(format!("{id}:{secret}")));
    let mut response = send(settings, post().header(AUTHORIZATION, basic), form.clone()).await?;
    if !response.status().is_success() {
        form += &format!("&client_id={id}");
        if !secret.is_empty() {
            form += &format!("&client_secret={secret}");
        }
        response = send(settings, post(), form).await?;
    }
    parse(&response).map_err(|why| format!("{why}; log in again"))
}

fn parse<T: DeserializeOwned>(response: &Response<Bytes>) -> Result<T, String> {
    if !response.status().is_success() {
        return Err(format!("the issuer responded with {}", response.status()));
    }
    serde_json::from_slice(response.body()).map_err(|_| "the issuer's response is invalid".into())
}

async fn send(
    settings: &Settings,
    request: http::request::Builder,
    body: String,
) -> Result<Response<Bytes>, String> {
    const INVALID_URL: &str = "the issuer's URL is invalid";
    let request = request.body(body.into_bytes().into());
    let request = request.map_err(|_| INVALID_URL)?;
    // The client prefixes each request's path with that of its own URL.
    let mut origin = request.uri().clone().into_parts();
    origin.path_and_query = Some(http::uri::PathAndQuery::from_static("/"));
    let origin = Uri::from_parts(origin)
        .ok()
        .filter(|url| url.scheme().is_some());
    let mut config = Config::new(origin.ok_or(INVALID_URL)?);
    config.connect_timeout = Some(CONNECT_TIMEOUT);
    config.proxy_url =
        proxy::proxy_for(None, &config.cluster_url, |name| std::env::var(name).ok())?;
    config.root_cert = authority(settings)?.as_deref().map(tls::certificates);
    let client = build_client(config).map_err(|error| match error {
        ConnectError::Unusable { what } => what,
        error => error.to_string(),
    })?;
    let response = client.send(request).await.map_err(|error| {
        format!(
            "the issuer cannot be reached: {}",
            transport::describe_error(&error)
        )
    })?;
    let (head, body) = response.into_parts();
    let body = Limited::new(body, MAX_RESPONSE_BYTES).collect().await;
    let body = body.map_err(|error| format!("cannot read the issuer's response: {error}"))?;
    Ok(Response::from_parts(head, body.to_bytes()))
}

/// Returns the issuer's certificate authority in PEM format, or `None` for the system's trust store.
fn authority(settings: &Settings) -> Result<Option<Vec<u8>>, String> {
    if let Some(data) = settings.get("idp-certificate-authority-data") {
        let pem = STANDARD.decode(data).map(Some);
        return pem.map_err(|_| "idp-certificate-authority-data is not valid base64".into());
    }
    let read = |path| std::fs::read(path).map_err(|error| format!("cannot read {path}: {error}"));
    settings
        .get("idp-certificate-authority")
        .map(read)
        .transpose()
}
