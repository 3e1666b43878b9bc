//! An HTTPS server on loopback, and helpers that connect to it through a kubeconfig.

use super::{KubeOptions, LoadedConfig};
use crate::transport;
use base64::{Engine, engine::general_purpose::STANDARD};
use rustls::{
    ServerConfig,
    pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer},
};
use serde_json::{Value, json};
use std::{io, path::Path, sync::Arc};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};
use tokio_rustls::TlsAcceptor;

/// Returns the settings of a server with a new self-signed certificate, and that certificate.
pub fn self_signed() -> (ServerConfig, String) {
    let _ = rustls::crypto::ring::default_provider().install_default();
    let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
    let key = PrivateKeyDer::from(PrivatePkcs8KeyDer::from(own.signing_key.serialize_der()));
    let tls = ServerConfig::builder().with_no_client_auth();
    let tls = tls.with_single_cert(vec![own.cert.der().clone()], key);
    (tls.expect("the key matches"), own.cert.pem())
}

/// Starts a server and returns its URL. `respond` maps a request's text to a status and a body.
pub async fn serve(
    tls: ServerConfig,
    respond: impl Fn(&str) -> (u16, String) + Send + 'static,
) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("https://{}", listener.local_addr().expect("an address"));
    let acceptor = TlsAcceptor::from(Arc::new(tls));
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let Ok(mut stream) = acceptor.accept(stream).await else {
                continue;
            };
            let Ok(request) = read_request(&mut stream).await else {
                continue;
            };
            let (status, body) = respond(&request);
            let head = format!("HTTP/1.1 {status} -\r\nconnection: close\r\n\r\n");
            let _ = stream.write_all((head + &body).as_bytes()).await;
            let _ = stream.shutdown().await;
        }
    });
    url
}

pub async fn read_request(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<String> {
    let mut text = String::new();
    while !text.ends_with("\r\n\r\n") {
        text.push(stream.read_u8().await?.into());
    }
    let length = text
        .lines()
        .find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    stream
        .take(length.unwrap_or(0))
        .read_to_string(&mut text)
        .await?;
    Ok(text)
}

/// Returns the entry of a cluster that trusts `authority`.
pub fn cluster(server: &str, authority: &str) -> Value {
    json!({"server": server, "certificate-authority-data": STANDARD.encode(authority)})
}

pub fn kubeconfig(cluster: &Value, user: &Value) -> String {
    let document = json!({
        "current-context": "a",
        "clusters": [{"name": "c", "cluster": cluster}],
        "contexts": [{"name": "a", "context": {"cluster": "c", "user": "u"}}],
        "users": [{"name": "u", "user": user}],
    });
    document.to_string()
}

pub async fn load(path: &Path) -> Result<LoadedConfig, String> {
    let options = KubeOptions {
        kubeconfig: Some(path.to_owned()),
        ..KubeOptions::default()
    };
    LoadedConfig::load(&options)
        .await
        .map_err(|error| error.to_string())
}

/// Sends a request with this cluster and user, and returns the response's body.
pub async fn get(cluster: &Value, user: &Value) -> Result<String, String> {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, kubeconfig(cluster, user)).expect("written");
    let client = load(file.path())
        .await?
        .client()
        .await
        .map_err(|error| error.to_string())?;
    let request = http::Request::get("/").body(Vec::new()).expect("a request");
    client
        .request_text(request)
        .await
        .map_err(|error| transport::describe_error(&error))
}
