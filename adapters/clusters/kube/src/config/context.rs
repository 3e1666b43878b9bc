//! Converts a kubeconfig context into a kube-rs `Config`.
//!
//! `Config::from_custom_kubeconfig` is not used, because it fails on values of `NO_PROXY` that
//! kubectl accepts, such as a list with a trailing comma.

use super::{
    error::{ConnectError, unusable},
    file, tls,
};
use crate::proxy;
use base64::{Engine, engine::general_purpose::STANDARD};
use http::{Uri, uri::Scheme};
use kube::{
    Config,
    config::{AuthInfo, Cluster, ExecAuthCluster, Kubeconfig},
};
use std::fs;

/// Builds the client config for the cluster and user of the context `name`.
pub fn read(kubeconfig: &Kubeconfig, name: &str) -> Result<Config, ConnectError> {
    let (context, cluster) = file::find_context(kubeconfig, name)?;
    let user = context
        .user
        .as_ref()
        .map(|name| file::find_user(kubeconfig, name));
    let mut user = user.transpose()?.unwrap_or_default();
    let mut config = Config::new(server_url(cluster, &user)?);
    config.proxy_url =
        proxy::proxy_for(cluster.proxy_url.as_deref(), &config.cluster_url, |name| {
            std::env::var(name).ok()
        })
        .map_err(unusable)?;
    config.accept_invalid_certs = cluster.insecure_skip_tls_verify == Some(true);
    config.disable_compression = cluster.disable_compression == Some(true);
    config.tls_server_name.clone_from(&cluster.tls_server_name);
    if let Some(namespace) = &context.namespace {
        config.default_namespace.clone_from(namespace);
    }
    // Like kubectl, don't send credentials over plain HTTP unless that scheme was given explicitly.
    let scheme_is_inferred = cluster
        .server
        .as_ref()
        .is_some_and(|server| !server.contains("://"));
    if scheme_is_inferred && config.cluster_url.scheme() == Some(&Scheme::HTTP) {
        return Ok(config);
    }
    let mut cluster = cluster.clone();
    if config.accept_invalid_certs {
        cluster.certificate_authority = None;
        cluster.certificate_authority_data = None;
    }
    // This conversion loads the certificate authority. Inline data takes precedence over a file.
    let info = ExecAuthCluster::try_from(&cluster).map_err(|error| unusable(error.to_string()))?;
    let authority = info.certificate_authority_data.as_deref();
    config.root_cert = authority.map(tls::certificates);
    if let Some(plugin) = &mut user.exec {
        plugin.cluster = plugin.provide_cluster_info.then_some(info);
    }
    load_client_certificate(&mut user)?;
    load_token_file(&mut user);
    config.auth_info = user;
    Ok(config)
}

/// Returns the server's URL. Like kubectl, defaults a missing scheme to HTTPS if any server or
/// client certificate option is set, and to HTTP otherwise.
fn server_url(cluster: &Cluster, user: &AuthInfo) -> Result<Uri, ConnectError> {
    let server = cluster.server.as_deref();
    let server = server.ok_or_else(|| unusable("the cluster has no server"))?;
    let has_scheme = server.contains("://");
    let secure = cluster.insecure_skip_tls_verify == Some(true)
        || cluster.certificate_authority.is_some()
        || cluster.certificate_authority_data.is_some()
        || user.client_certificate.is_some()
        || user.client_certificate_data.is_some();
    let url = match (has_scheme, secure) {
        (true, _) => server.to_owned(),
        (false, true) => format!("https://{server}"),
        (false, false) => format!("http://{server}"),
    };
    let url: Option<Uri> = url.parse().ok();
    let is_valid = |url: &Uri| {
        let is_http = [Some(&Scheme::HTTP), Some(&Scheme::HTTPS)].contains(&url.scheme());
        is_http
            && url.host().is_some_and(|host| !host.is_empty())
            && (has_scheme || url.path() == "/")
    };
    let what = "the cluster's server is not a valid URL (expected https://HOST:PORT)";
    url.filter(is_valid).ok_or_else(|| unusable(what))
}

/// Replaces the files of the client certificate and key with their contents, so that a reload
/// detects their rotation.
fn load_client_certificate(user: &mut AuthInfo) -> Result<(), ConnectError> {
    let read = |what: &str, path: String| match fs::read(&path) {
        Ok(bytes) => Ok(STANDARD.encode(bytes)),
        Err(error) => Err(unusable(format!(
            "cannot read the user's client {what} from {path}: {error}"
        ))),
    };
    let (certificate, key) = (user.client_certificate.take(), user.client_key.take());
    if let Some(path) = certificate.filter(|_| user.client_certificate_data.is_none()) {
        user.client_certificate_data = Some(read("certificate", path)?);
    }
    if user.client_certificate_data.is_none() {
        // kubectl ignores a key without a certificate.
        user.client_key_data = None;
    } else if user.client_key_data.is_none() {
        let what = "the user has a client certificate but no client key";
        user.client_key_data = Some(read("key", key.ok_or_else(|| unusable(what))?)?.into());
    }
    Ok(())
}

/// Replaces the inline token with the contents of the token file, which takes precedence in kubectl.
/// kube would prefer the inline token, and would keep the file's trailing newline.
fn load_token_file(user: &mut AuthInfo) {
    let path = user.token_file.as_ref();
    let text = path.and_then(|path| fs::read_to_string(path).ok());
    if let Some(token) = text.as_deref().map(str::trim).filter(|it| !it.is_empty()) {
        user.token = Some(token.into());
    }
}
