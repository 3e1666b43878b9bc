//! Checks that the driver reloads the CA file when the cluster's certificate authority changes, as
//! kubectl does.

use evenkeel::{
    core::input::Failure,
    kube::{KubeCluster, KubeOptions},
    port::{Cluster, LeaseError, LeaseRequest},
};
use rustls::{
    ServerConfig,
    pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer},
};
use serde_json::json;
use std::{
    path::Path,
    sync::{Arc, Mutex},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};
use tokio_rustls::TlsAcceptor;

/// Generates a self-signed server certificate and writes it to the CA file `authority`.
fn new_tls_acceptor(authority: &Path) -> TlsAcceptor {
    let generated = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]);
    let generated = generated.expect("a certificate");
    std::fs::write(authority, generated.cert.pem()).expect("written");
    let key = PrivatePkcs8KeyDer::from(generated.signing_key.serialize_der());
    let tls = ServerConfig::builder()
        .with_no_client_auth()
        .with_single_cert(vec![generated.cert.der().clone()], PrivateKeyDer::from(key));
    TlsAcceptor::from(Arc::new(tls.expect("a certificate and its key")))
}

/// Responds with 404 to one request per connection.
async fn serve(listener: TcpListener, tls: Arc<Mutex<TlsAcceptor>>) {
    while let Ok((stream, _)) = listener.accept().await {
        let acceptor = tls.lock().expect("no panic").clone();
        let Ok(mut stream) = acceptor.accept(stream).await else {
            continue;
        };
        let mut request = [0; 4096];
        let _ = stream.read(&mut request).await;
        let status = r#"{"kind":"Status","reason":"NotFound"}"#;
        let length = status.len();
        let not_found = format!(
            "HTTP/1.1 404 Not Found\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{status}"
        );
        let _ = stream.write_all(not_found.as_bytes()).await;
        let _ = stream.shutdown().await;
    }
}

#[tokio::test]
async fn ca_file_is_reloaded_after_a_connection_failure() {
    let _ = rustls::crypto::ring::default_provider().install_default();
    let dir = tempfile::tempdir().expect("a temporary directory");
    let authority = dir.path().join("ca.crt");
    let tls = Arc::new(Mutex::new(new_tls_acceptor(&authority)));
    let listener = TcpListener::bind(("127.0.0.1", 0)).await.expect("a port");
    let port = listener.local_addr().expect("its address").port();
    let server = tokio::spawn(serve(listener, tls.clone()));
    let kubeconfig = dir.path().join("kubeconfig");
    // A relative path is resolved against the kubeconfig's directory, as in kubectl.
    let text = json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "c",
        "clusters": [{"name": "c", "cluster": {
            "server": format!("https://127.0.0.1:{port}"), "certificate-authority": "ca.crt",
        }}],
        "users": [{"name": "u", "user": {"token": "t"}}],
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
    });
    std::fs::write(&kubeconfig, text.to_string()).expect("written");
    let options = KubeOptions {
        kubeconfig: Some(kubeconfig),
        ..KubeOptions::default()
    };
    let cluster = KubeCluster::connect(&options, "demo").await;
    let cluster = cluster.expect("a valid kubeconfig");
    assert_eq!(
        cluster.lease(LeaseRequest::Get).await,
        Err(LeaseError::Absent)
    );

    let changed = new_tls_acceptor(&authority);
    *tls.lock().expect("no panic") = changed;
    let unreachable = Err(LeaseError::Failed(Failure::Unreachable));
    assert_eq!(cluster.lease(LeaseRequest::Get).await, unreachable);
    assert_eq!(
        cluster.lease(LeaseRequest::Get).await,
        Err(LeaseError::Absent)
    );
    server.abort();
}
