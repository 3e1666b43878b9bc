//! Builds a kube-rs client from a config.

use super::{
    error::{ConnectError, unusable},
    tls,
};
use crate::transport;
use http::{HeaderValue, Uri, header::USER_AGENT};
use hyper::rt::{Read, Write};
use hyper_rustls::{FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder};
use hyper_timeout::TimeoutConnector;
use hyper_util::{
    client::{
        legacy::connect::{
            Connection, HttpConnector,
            proxy::{SocksV5, Tunnel},
        },
        proxy::matcher::Matcher,
    },
    rt::{TokioExecutor, TokioTimer},
};
use kube::{
    Client, Config,
    client::{AuthError, Body, ConfigExt},
};
use rustls::pki_types::ServerName;
use std::time::Duration;
use tower::{BoxError, Service, ServiceBuilder};

/// How long an unused connection stays open. This is long enough for a scale-up to reuse all of its
/// connections, and for lease renewals to keep using one.
const IDLE_TIMEOUT: Duration = Duration::from_secs(15);
/// Idle time after which TCP keep-alive probes are sent, and their interval. Matches client-go.
/// Without probes, load balancers drop quiet streams such as a followed log.
const TCP_KEEPALIVE: Duration = Duration::from_secs(30);
/// Identifies the program in audit logs.
const AGENT: &str = concat!("evenkeel/", env!("CARGO_PKG_VERSION"));

pub fn build_client(mut config: Config) -> Result<Client, ConnectError> {
    // kube panics on a token that is not a valid header value.
    let user = serde_json::to_value(&config.auth_info).unwrap_or_default();
    let token = user["token"].as_str().unwrap_or_default();
    if HeaderValue::from_bytes(token.as_bytes()).is_err() {
        let what = "the user's token contains a line break or another invalid character";
        return Err(unusable(what));
    }
    config
        .headers
        .push((USER_AGENT, HeaderValue::from_static(AGENT)));
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    tcp.set_keepalive(Some(TCP_KEEPALIVE));
    tcp.set_keepalive_interval(Some(TCP_KEEPALIVE));
    let Some(proxy) = &config.proxy_url else {
        return pooled_client(config, tcp);
    };
    // The matcher separates the proxy's address from its credentials.
    let matcher = Matcher::builder().all(proxy.to_string()).build();
    match (proxy.scheme_str(), matcher.intercept(&config.cluster_url)) {
        (Some("http" | "https"), Some(proxy)) => {
            // Like kubectl, connect to an HTTPS proxy with the cluster's TLS settings.
            let mut tunnel = Tunnel::new(proxy.uri().clone(), with_tls(&config, tcp)?);
            if let Some(credentials) = proxy.basic_auth() {
                tunnel = tunnel.with_auth(credentials.clone());
            }
            pooled_client(config, tunnel)
        }
        (Some("socks5"), Some(proxy)) => {
            let mut socks = SocksV5::new(proxy.uri().clone(), tcp);
            if let Some((user, password)) = proxy.raw_auth() {
                socks = socks.with_auth(user.into(), password.into());
            }
            pooled_client(config, socks)
        }
        // The message omits the URL, which may contain a password.
        _ => Err(unusable("the proxy protocol is not supported")),
    }
}

/// Adds TLS to the connections of `connector` whose URL has the scheme `https`.
fn with_tls<C>(config: &Config, connector: C) -> Result<HttpsConnector<C>, ConnectError> {
    let builder = HttpsConnectorBuilder::new().with_tls_config(tls::client_config(config)?);
    let mut builder = builder.https_or_http();
    if let Some(name) = config.tls_server_name.clone() {
        let name = ServerName::try_from(name)
            .map_err(|_| unusable("the cluster's tls-server-name is not a valid host name"))?;
        builder = builder.with_server_name_resolver(FixedServerNameResolver::new(name));
    }
    Ok(builder.enable_http1().wrap_connector(connector))
}

/// Builds a client like kube's default one, but with a short idle timeout.
///
/// Each idle connection uses about 40 kB of buffers on both the client and the server, so they are
/// closed soon. Their number is not limited: responses arrive in bursts, and closing connections
/// between bursts would cost the server a TLS handshake for each of the next requests.
fn pooled_client<C>(config: Config, connector: C) -> Result<Client, ConnectError>
where
    C: Service<Uri> + Clone + Send + Sync + 'static,
    C::Response: Read + Write + Connection + Send + Unpin + 'static,
    C::Future: Send + 'static,
    C::Error: Into<BoxError>,
{
    let mut connector = TimeoutConnector::new(with_tls(&config, connector)?);
    connector.set_connect_timeout(config.connect_timeout);
    let pool: hyper_util::client::legacy::Client<_, Body> =
        hyper_util::client::legacy::Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .build(connector);
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer().map_err(describe)?)
        .layer(config.extra_headers_layer().map_err(describe)?)
        .map_err(BoxError::from)
        .service(pool);
    Ok(Client::new(service, config.default_namespace))
}

fn describe(error: kube::Error) -> ConnectError {
    match error {
        kube::Error::Auth(AuthError::ReadTokenFile(source, path)) => unusable(format!(
            "cannot read the user's token from {}: {source}",
            path.display()
        )),
        kube::Error::Auth(_) => ConnectError::Credentials,
        error => unusable(transport::describe_error(&error)),
    }
}

#[cfg(test)]
mod tests {
    use crate::config::test_server::{cluster, get, read_request, self_signed, serve};
    use serde_json::json;
    use std::io;
    use tokio::{
        io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, copy_bidirectional},
        net::{TcpListener, TcpStream},
    };
    use tokio_rustls::TlsAcceptor;

    /// Acts as a proxy that requires the credentials `me:p@ss`, and forwards only to `server`.
    async fn forward(
        mut client: impl AsyncRead + AsyncWrite + Unpin,
        scheme: &str,
        server: &str,
    ) -> io::Result<()> {
        if scheme == "socks5" {
            let port = server
                .rsplit(':')
                .next()
                .and_then(|it| it.parse::<u16>().ok());
            let connect = [
                &[5, 1, 0, 1, 127, 0, 0, 1],
                &port.expect("a port").to_be_bytes()[..],
            ]
            .concat();
            for (expected, response) in [
                (&[5, 1, 2][..], &[5, 2][..]),
                (b"\x01\x02me\x04p@ss", &[1, 0]),
                (&connect, &[5, 0, 0, 1, 0, 0, 0, 0, 0, 0]),
            ] {
                let mut request = vec![0; expected.len()];
                client.read_exact(&mut request).await?;
                assert_eq!(request, expected);
                client.write_all(response).await?;
            }
        } else {
            let request = read_request(&mut client).await?;
            assert!(
                request.starts_with(&format!("CONNECT {server} ")),
                "{request}"
            );
            assert!(request.contains("Basic bWU6cEBzcw=="), "{request}");
            client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
        }
        let _ = copy_bidirectional(&mut client, &mut TcpStream::connect(server).await?).await;
        Ok(())
    }

    #[tokio::test]
    async fn proxies_get_their_credentials_and_use_the_same_tls_settings() {
        let (tls, authority) = self_signed();
        let url = serve(tls.clone(), |_| (200, "ok".into())).await;
        // kube's own TLS settings refuse this bundle.
        let bundle =
            format!("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n{authority}");
        let (mut cluster, user) = (cluster(&url, &bundle), json!({}));
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let (server, acceptor) = (
            &url["https://".len()..],
            TlsAcceptor::from(std::sync::Arc::new(tls)),
        );
        for scheme in ["http", "https", "socks5"] {
            cluster["proxy-url"] = format!("{scheme}://me:p%40ss@{address}").into();
            let proxy = async {
                let (client, _) = listener.accept().await?;
                match scheme {
                    "https" => forward(acceptor.accept(client).await?, scheme, server).await,
                    _ => forward(client, scheme, server).await,
                }
            };
            let proxy = tokio::time::timeout(std::time::Duration::from_secs(30), proxy);
            let (response, forwarded) = tokio::join!(get(&cluster, &user), proxy);
            assert_eq!(response, Ok("ok".into()), "{scheme}");
            forwarded
                .expect("the proxy is used")
                .expect("the proxy forwards");
        }
        cluster["proxy-url"] = format!("socks4://me:very-secret@{address}").into();
        let message = get(&cluster, &user).await.expect_err("unsupported");
        assert!(
            message.contains("proxy protocol") && !message.contains("secret"),
            "{message}"
        );
    }
}
