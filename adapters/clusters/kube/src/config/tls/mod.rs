//! Builds the TLS settings of a client. They accept the certificates and keys that kubectl does,
//! some of which the defaults of kube and rustls refuse.

mod identity;
mod p521;
#[cfg(test)]
mod tests;
mod verifier;

use super::error::{ConnectError, unusable};
use crate::transport;
use kube::{Config, client::ConfigExt};
use rustls::{
    ClientConfig,
    pki_types::{CertificateDer, pem::PemObject},
    sign::SingleCertAndKey,
};
use std::sync::Arc;

/// Returns the TLS settings for the server and the client certificate of `config`.
pub fn client_config(config: &Config) -> Result<ClientConfig, ConnectError> {
    // rustls needs an explicit default if a program links several crypto providers. This does
    // nothing if one is already installed.
    #[allow(
        deprecated,
        reason = "newer rustls versions prefer another provider, which kube is not built with"
    )]
    let _ = rustls::crypto::ring::default_provider().install_default();
    // kube supplies the verifiers for the system's trust store and for `insecure-skip-tls-verify`.
    // It fails if there is no trust store, so it gets an empty list unless it needs that store.
    let mut base = Config::new(config.cluster_url.clone());
    base.accept_invalid_certs = config.accept_invalid_certs;
    let urls = [Some(&config.cluster_url), config.proxy_url.as_ref()];
    let uses_tls = (urls.into_iter().flatten()).any(|url| url.scheme_str() == Some("https"));
    if !uses_tls || config.accept_invalid_certs || config.root_cert.is_some() {
        base.root_cert = Some(Vec::new());
    }
    let tls = base.rustls_client_config();
    let mut tls = tls.map_err(|error| unusable(transport::describe_error(&error)))?;
    let provider = Arc::clone(tls.crypto_provider());
    if let Some(trusted) = &config.root_cert {
        let verifier = verifier::Verifier::new(trusted, &provider)?;
        tls.dangerous().set_certificate_verifier(Arc::new(verifier));
    }
    if let Some(identity) = identity::load(&config.auth_info, &provider)? {
        tls.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(identity));
    }
    Ok(tls)
}

/// Returns the DER certificates in a PEM bundle. Like kubectl, this skips malformed sections.
pub fn certificates(pem: &[u8]) -> Vec<Vec<u8>> {
    // The PEM reader cannot resume after an error, so it gets each section separately.
    const BEGIN: &str = "-----BEGIN ";
    let text = String::from_utf8_lossy(pem);
    let sections = text.split(BEGIN).skip(1);
    sections
        .filter_map(|rest| CertificateDer::from_pem_slice(format!("{BEGIN}{rest}").as_bytes()).ok())
        .map(|der| der.to_vec())
        .collect()
}
