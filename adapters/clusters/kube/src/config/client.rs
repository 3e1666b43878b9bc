//! Builds a kube-rs client from a config.

use super::error::ConnectError;
use crate::transport;
use http::{HeaderValue, header::USER_AGENT};
use hyper_timeout::TimeoutConnector;
use hyper_util::{
    client::legacy::connect::HttpConnector,
    rt::{TokioExecutor, TokioTimer},
};
use kube::{
    Client, Config,
    client::{AuthError, Body, ConfigExt},
};
use std::time::Duration;
use tower::{BoxError, ServiceBuilder};

/// How long an unused connection stays open. This is long enough for a scale-up to reuse all of its
/// connections, and for lease renewals to keep using one.
const IDLE_TIMEOUT: Duration = Duration::from_secs(15);
/// Idle time after which TCP keep-alive probes are sent, and their interval. Matches client-go.
/// Without probes, load balancers drop quiet streams such as a followed log.
const TCP_KEEPALIVE: Duration = Duration::from_secs(30);
/// Identifies the program in audit logs.
const AGENT: &str = concat!("evenkeel/", env!("CARGO_PKG_VERSION"));

pub fn build_client(mut config: Config) -> Result<Client, ConnectError> {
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
    config
        .headers
        .push((USER_AGENT, HeaderValue::from_static(AGENT)));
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

/// Builds a client like kube's default one, but with TCP keep-alive and a short idle timeout.
///
/// Each idle connection uses about 40 kB of buffers on both the client and the server, so they are
/// closed soon. Their number is not limited: responses arrive in bursts, and closing connections
/// between bursts would cost the server a TLS handshake for each of the next requests.
fn pooled_client(mut config: Config) -> kube::Result<Client> {
    if config.proxy_url.is_some() {
        // Leave proxy connections to kube's default client.
        return Client::try_from(config);
    }
    if config.cluster_url.scheme_str() == Some("http") {
        // Otherwise kube reads the system's trust store, and fails if there is none.
        config.root_cert.get_or_insert_default();
    }
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    tcp.set_keepalive(Some(TCP_KEEPALIVE));
    tcp.set_keepalive_interval(Some(TCP_KEEPALIVE));
    let mut connector = TimeoutConnector::new(config.rustls_https_connector_with_connector(tcp)?);
    connector.set_connect_timeout(config.connect_timeout);
    let pool: hyper_util::client::legacy::Client<_, Body> =
        hyper_util::client::legacy::Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .build(connector);
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer()?)
        .layer(config.extra_headers_layer()?)
        .map_err(BoxError::from)
        .service(pool);
    Ok(Client::new(service, config.default_namespace))
}
