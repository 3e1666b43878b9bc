//! HTTPS. The handshake runs in the connection's own task, under the same slot and timeout as its
//! first request, so a client that stalls delays no other client.

use super::problem::Problem;
use axum::{http::StatusCode, serve::Listener};
use evenkeel_port::util::lock;
use futures::{FutureExt, future::BoxFuture};
use rustls::{
    ServerConfig,
    client::verify_server_name,
    crypto::ring,
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject},
    server::ParsedCertificate,
};
use std::{
    fmt, io,
    net::SocketAddr,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll, ready},
};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf, copy, sink},
    net::{TcpListener, TcpStream},
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};

/// The first byte of a TLS handshake record.
const HANDSHAKE_RECORD: u8 = 0x16;
/// How much of a plain HTTP request is read and discarded before the connection is closed.
const MAX_DISCARDED_BYTES: u64 = 2 << 20;

/// A server's certificate chain and its private key.
#[derive(Clone)]
pub struct Certificate {
    leaf: CertificateDer<'static>,
    config: Arc<ServerConfig>,
}

/// Why a [`Certificate`] could not be loaded. The messages never quote the input.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CertificateError {
    /// The chain is empty, truncated or malformed.
    #[error("expected one or more complete X.509 v3 certificates in PEM format")]
    Chain,
    /// The key is missing, truncated, encrypted or of an unsupported type.
    #[error(
        "expected an unencrypted private key in PEM format (RSA of 2048 to 4096 bits, ECDSA P-256 \
         or P-384, or Ed25519)"
    )]
    Key,
    /// The key does not belong to the first certificate of the chain.
    #[error("the private key does not belong to the first certificate")]
    Mismatch,
}

impl Certificate {
    /// Parses a certificate chain, which starts with the server's own certificate, and its key in
    /// PKCS #8, PKCS #1 or SEC 1 format.
    ///
    /// # Errors
    /// Fails if either is invalid, or if they do not belong together.
    pub fn from_pem(chain: &[u8], key: &[u8]) -> Result<Self, CertificateError> {
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(chain).collect();
        let chain = chain.map_err(|_| CertificateError::Chain)?;
        let leaf = chain.first().cloned().ok_or(CertificateError::Chain)?;
        ParsedCertificate::try_from(&leaf).map_err(|_| CertificateError::Chain)?;
        let key = PrivateKeyDer::from_pem_slice(key).map_err(|_| CertificateError::Key)?;
        let config = ServerConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()
            .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, key))
            .map_err(|error| match error {
                rustls::Error::InconsistentKeys(_) => CertificateError::Mismatch,
                _ => CertificateError::Key,
            })?;
        let config = Arc::new(config);
        Ok(Self { leaf, config })
    }

    /// Returns whether the certificate names `host`, which is a DNS name or an IP address.
    #[must_use]
    pub fn covers(&self, host: &str) -> bool {
        let leaf = ParsedCertificate::try_from(&self.leaf).ok();
        let pair = leaf.zip(ServerName::try_from(host).ok());
        pair.is_some_and(|(leaf, host)| verify_server_name(&leaf, &host).is_ok())
    }
}

impl fmt::Debug for Certificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Certificate").finish_non_exhaustive()
    }
}

/// A listener whose connections use the certificate that is current when they are accepted.
pub struct TlsListener {
    /// The socket that accepts connections.
    pub listener: TcpListener,
    /// The certificate for new connections.
    pub certificate: Arc<Mutex<Certificate>>,
}

impl Listener for TlsListener {
    type Io = TlsConnection;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        let (stream, address) = Listener::accept(&mut self.listener).await;
        // Otherwise the first response waits until the client acknowledges the session tickets.
        let _ = stream.set_nodelay(true);
        let config = lock(&self.certificate).config.clone();
        let connection = TlsConnection {
            local_address: stream.local_addr().ok(),
            state: State::Handshake(handshake(stream, config.into()).boxed()),
        };
        (connection, address)
    }

    fn local_addr(&self) -> io::Result<Self::Addr> {
        self.listener.local_addr()
    }
}

async fn handshake(stream: TcpStream, acceptor: TlsAcceptor) -> io::Result<TlsStream<TcpStream>> {
    let mut first_byte = [HANDSHAKE_RECORD];
    stream.peek(&mut first_byte).await?;
    if first_byte == [HANDSHAKE_RECORD] {
        return acceptor.accept(stream).await;
    }
    reject_plain_http(stream).await?;
    Err(io::ErrorKind::InvalidData.into())
}

/// Sends an error that an HTTP client can show, instead of a TLS alert.
async fn reject_plain_http(mut stream: TcpStream) -> io::Result<()> {
    let reason = "this port serves HTTPS; use https://";
    let body = serde_json::to_string(&Problem::new(StatusCode::BAD_REQUEST, reason))?;
    let response = format!(
        "HTTP/1.1 400 Bad Request\r\ncontent-type: application/problem+json\r\n\
         content-length: {}\r\nconnection: close\r\n\r\n{body}",
        body.len()
    );
    stream.write_all(response.as_bytes()).await?;
    stream.shutdown().await?;
    // Closing a socket with unread data resets the connection, which can discard the response.
    copy(&mut stream.take(MAX_DISCARDED_BYTES), &mut sink()).await?;
    Ok(())
}

/// A TLS connection that completes its handshake on the first read or write.
pub struct TlsConnection {
    /// The address that the client has connected to.
    pub local_address: Option<SocketAddr>,
    state: State,
}

enum State {
    Handshake(BoxFuture<'static, io::Result<TlsStream<TcpStream>>>),
    Established(Box<TlsStream<TcpStream>>),
    Failed,
}

impl TlsConnection {
    /// Drives the handshake, and then calls `poll` with the established stream.
    fn poll_established<T>(
        &mut self,
        context: &mut Context<'_>,
        poll: impl FnOnce(Pin<&mut TlsStream<TcpStream>>, &mut Context<'_>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        if let State::Handshake(handshake) = &mut self.state {
            self.state = match ready!(handshake.poll_unpin(context)) {
                Ok(stream) => State::Established(Box::new(stream)),
                Err(error) => {
                    tracing::debug!(target: "evenkeel::http::tls", why = %error, "TLS handshake failed");
                    State::Failed
                }
            };
        }
        match &mut self.state {
            State::Established(stream) => poll(Pin::new(&mut **stream), context),
            _ => Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into())),
        }
    }
}

impl AsyncRead for TlsConnection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.poll_established(context, |stream, context| stream.poll_read(context, buffer))
    }
}

impl AsyncWrite for TlsConnection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_established(context, |stream, context| stream.poll_write(context, bytes))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.state {
            // The server flushes even if it has written nothing.
            State::Handshake(_) => Poll::Ready(Ok(())),
            _ => self.poll_established(context, |stream, context| stream.poll_flush(context)),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.state {
            State::Handshake(_) => Poll::Ready(Ok(())),
            _ => self.poll_established(context, |stream, context| stream.poll_shutdown(context)),
        }
    }
}
