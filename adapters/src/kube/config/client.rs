//! Builds a kube-rs client from a config.

use super::error::ConnectError;
use crate::kube::transport;
use http::HeaderValue;
use hyper_timeout::TimeoutConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use kube::{
    Client, Config,
    client::{AuthError, Body, ConfigExt},
};
use tower::{BoxError, ServiceBuilder};

/// Maximum number of idle connections kept in the pool.
const MAX_IDLE_CONNECTIONS: usize = 16;

pub fn build_client(config: Config) -> Result<Client, ConnectError> {
    // rustls needs an explicit default if a program links several crypto providers. This does
    // nothing if one is already installed.
    #[allow(
        deprecated,
        reason = "newer rustls versions prefer another provider, which kube is not built with"
    )]
    let _ = rustls::crypto::ring::default_provider().install_default();
    // kube panics on a token that is not a valid header value.
    let user = serde_json::to_value(&config.auth_info).unwrap_or_default();
    let token = user["token"].as_str().unwrap_or_default();
    if HeaderValue::from_bytes(token.as_bytes()).is_err() {
        let what = "the user's token contains a line break or another invalid character";
        return Err(ConnectError::Unusable { what: what.into() });
    }
    pooled_client(config).map_err(|error| {
        let what = match error {
            kube::Error::Auth(AuthError::ReadTokenFile(source, path)) => {
                format!(
                    "cannot read the user's token from {}: {source}",
                    path.display()
                )
            }
            kube::Error::Auth(_) => return ConnectError::Credentials,
            // This error's message includes the proxy URL, which may contain a password.
            kube::Error::ProxyProtocolUnsupported { .. } => {
                "the proxy protocol is not supported".into()
            }
            error => transport::describe_error(&error),
        };
        ConnectError::Unusable { what }
    })
}

/// Builds a client like kube's default one, but with a limit on idle connections. The default keeps
/// every connection opened during a scale-up, and each uses about 40 kB of buffers on both the
/// client and the server.
fn pooled_client(config: Config) -> kube::Result<Client> {
    if config.proxy_url.is_some() {
        // Leave proxy connections to kube's default client.
        return Client::try_from(config);
    }
    let mut connector = TimeoutConnector::new(config.rustls_https_connector()?);
    connector.set_connect_timeout(config.connect_timeout);
    let pool: hyper_util::client::legacy::Client<_, Body> =
        hyper_util::client::legacy::Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_max_idle_per_host(MAX_IDLE_CONNECTIONS)
            .build(connector);
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .map_err(BoxError::from)
        .service(pool);
    Ok(Client::new(service, config.default_namespace))
}
