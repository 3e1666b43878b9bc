//! TLS for the control API's client: which CAs it trusts, and errors that explain the usual
//! mistakes.

use crate::stdio;
use rustls::{
    CertificateError, ClientConfig, RootCertStore,
    client::verify_server_cert_signed_by_trust_anchor,
    crypto::ring,
    pki_types::{CertificateDer, ServerName, UnixTime, pem::PemObject},
    server::ParsedCertificate,
};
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

#[derive(Clone)]
struct CustomCas {
    /// The file or variable that contains them.
    source: String,
    roots: RootCertStore,
}

impl Trust {
    /// Trusts only the CAs in a PEM file.
    pub fn file(path: &Path) -> Result<Self, String> {
        Self::pem(&stdio::read_text(path)?, stdio::input_name(path))
    }

    /// Trusts only the CAs in `text`. Errors name `source`.
    pub fn pem(text: &str, source: String) -> Result<Self, String> {
        let mut roots = RootCertStore::empty();
        let certificates: Result<Vec<_>, _> =
            CertificateDer::pem_slice_iter(text.as_bytes()).collect();
        roots.add_parsable_certificates(certificates.unwrap_or_default());
        match roots.is_empty() {
            true => Err(format!(
                "{source}: expected one or more complete CA certificates in PEM format"
            )),
            false => Ok(Self(Some(CustomCas { source, roots }))),
        }
    }

    /// Returns why a client with these custom CAs would reject the PEM `chain` of a server,
    /// whatever its name.
    pub fn rejection_of(&self, chain: &str) -> Option<String> {
        let custom = self.0.as_ref()?;
        let chain = Vec::from_iter(CertificateDer::pem_slice_iter(chain.as_bytes()).flatten());
        let (leaf, intermediates) = chain.split_first()?;
        let result = verify_server_cert_signed_by_trust_anchor(
            &ParsedCertificate::try_from(leaf).ok()?,
            &custom.roots,
            intermediates,
            UnixTime::now(),
            ring::default_provider()
                .signature_verification_algorithms
                .all,
        );
        Some(explain(&result.err()?, "", Some(custom)))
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

const CA_HINT: &str = "pass the server's CA with --ca-file or EVENKEEL_CA_FILE";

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
        match cause.map(|cause| explain(cause, host, custom.as_ref())) {
            Some(reason) => TlsError(reason).into(),
            None => error.into(),
        }
    })
}

fn explain(error: &rustls::Error, host: &str, custom: Option<&CustomCas>) -> String {
    let problem = match error {
        rustls::Error::InvalidCertificate(problem) => problem,
        rustls::Error::InvalidMessage(_) => {
            return "the server does not use TLS; use http://, or start it with --tls-cert-file"
                .to_owned();
        }
        other => return format!("the TLS handshake failed: {other}"),
    };
    match (problem, custom) {
        // A CA that was replaced by one of the same name gives a bad signature.
        (CertificateError::UnknownIssuer | CertificateError::BadSignature, Some(custom)) => {
            let source = &custom.source;
            format!("the server's certificate is not signed by a CA in {source}")
        }
        (CertificateError::UnknownIssuer, None) => {
            format!("the server's certificate is signed by an unknown CA; {CA_HINT}")
        }
        (CertificateError::NotValidForNameContext { presented, .. }, _) => {
            // Each name has the form `DnsName("pool")` or `IpAddress(10.0.0.1)`.
            let names = presented.iter().map(|name| {
                let value = name.split_once('(').map_or(&**name, |(_, value)| value);
                value.trim_matches(['"', ')'])
            });
            let names = match Vec::from_iter(names).join(", ") {
                names if names.is_empty() => "it has no subjectAltName".to_owned(),
                names => format!("use one of its names in the URL: {names}"),
            };
            format!("the server's certificate is not valid for {host}; {names}")
        }
        (CertificateError::Expired | CertificateError::ExpiredContext { .. }, _) => {
            "the server's certificate has expired".to_owned()
        }
        // rustls has no variant for this error.
        (CertificateError::Other(other), _)
            if format!("{other:?}").contains("CaUsedAsEndEntity") =>
        {
            "the server uses a CA certificate as its own; it needs one with \
             basicConstraints=CA:FALSE"
                .to_owned()
        }
        (problem, _) => format!("the server's certificate is invalid: {problem}"),
    }
}
