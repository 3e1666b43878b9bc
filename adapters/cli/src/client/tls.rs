//! TLS for the control API's client: which CAs it trusts, and the handshake.

use crate::stdio;
use evenkeel_driver::command::{CA_HINT, CustomCas, explain_tls_error};
use rustls::{ClientConfig, crypto::ring, pki_types::ServerName};
use rustls_platform_verifier::BuilderVerifierExt;
use std::{env, error::Error, fmt, path::Path, sync::Arc};
use tokio::net::TcpStream;
use tokio_rustls::{TlsConnector, client::TlsStream};

/// A TLS error that repeating the request would not fix.
#[derive(Debug)]
pub struct TlsError(pub String);

impl fmt::Display for TlsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Error for TlsError {}

/// The CAs that a client trusts. By default, these are the ones in the file `$EVENKEEL_CA_FILE`,
/// or else those in `$EVENKEEL_CA_PEM`, or else the system's.
#[derive(Clone, Default)]
pub struct Trust(Option<CustomCas>);

impl Trust {
    /// Trusts only the CAs in a PEM file.
    pub fn file(path: &Path) -> Result<Self, String> {
        Self::pem(&stdio::read_text(path)?, stdio::input_name(path))
    }

    /// Trusts only the CAs in `text`. Errors name `source`.
    fn pem(text: &str, source: String) -> Result<Self, String> {
        CustomCas::from_pem(text, source).map(|custom| Self(Some(custom)))
    }

    /// Returns the custom CAs, or `None` for the system's.
    fn custom(&self) -> Result<Option<CustomCas>, String> {
        let variable = |name| env::var_os(name).filter(|value| !value.is_empty());
        let trust = match (variable("EVENKEEL_CA_FILE"), variable("EVENKEEL_CA_PEM")) {
            _ if self.0.is_some() => self.clone(),
            (Some(path), _) => Self::file(Path::new(&path))
                .map_err(|reason| format!("EVENKEEL_CA_FILE: {reason}"))?,
            (None, Some(text)) => Self::pem(&text.to_string_lossy(), "EVENKEEL_CA_PEM".to_owned())?,
            (None, None) => Self::default(),
        };
        Ok(trust.0)
    }
}

fn client_config(custom: Option<&CustomCas>) -> Result<ClientConfig, rustls::Error> {
    let builder = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()?;
    let builder = match custom {
        Some(custom) => builder.with_root_certificates(custom.roots.clone()),
        None => builder.with_platform_verifier()?,
    };
    Ok(builder.with_no_client_auth())
}

/// Performs the handshake with `host`, as written in a URL. Errors other than network errors are a
/// [`TlsError`].
pub async fn connect(
    stream: TcpStream,
    host: &str,
    trust: &Trust,
) -> Result<TlsStream<TcpStream>, Box<dyn Error + Send + Sync>> {
    let host = host.trim_matches(['[', ']']);
    let custom = trust.custom().map_err(TlsError)?;
    let config = client_config(custom.as_ref())
        .map_err(|error| TlsError(format!("cannot load the system's CAs ({error}); {CA_HINT}")))?;
    let name = ServerName::try_from(host.to_owned())
        .map_err(|_| TlsError(format!("{host} is not a valid host name")))?;
    // Otherwise the request waits until the server acknowledges the end of the handshake.
    stream.set_nodelay(true)?;
    let connecting = TlsConnector::from(Arc::new(config)).connect(name, stream);
    connecting.await.map_err(|error| {
        let cause = error.get_ref().and_then(|cause| cause.downcast_ref());
        match cause.map(|cause| explain_tls_error(cause, host, custom.as_ref())) {
            Some(reason) => TlsError(reason).into(),
            None => error.into(),
        }
    })
}
