//! Verifies a server's certificate against the certificate authority of a kubeconfig.

use super::p521;
use crate::config::error::{ConnectError, unusable};
use rustls::{
    CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    client::{
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_cert_signed_by_trust_anchor, verify_server_name,
    },
    crypto::{self, CryptoProvider, WebPkiSupportedAlgorithms},
    pki_types::{CertificateDer, ServerName, UnixTime},
    server::ParsedCertificate,
};

/// Differs from the verifier of rustls in that it supports P-521, and that a server may present
/// one of the trusted certificates itself.
#[derive(Debug)]
pub struct Verifier {
    trusted: Vec<Vec<u8>>,
    roots: RootCertStore,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    /// Like kubectl, this ignores malformed certificates as long as a valid one remains.
    pub fn new(trusted: &[Vec<u8>], provider: &CryptoProvider) -> Result<Self, ConnectError> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(trusted.iter().map(|der| der.as_slice().into()));
        if roots.is_empty() {
            return Err(unusable(
                "the certificate authority contains no valid PEM certificate",
            ));
        }
        Ok(Self {
            trusted: trusted.to_vec(),
            roots,
            algorithms: provider.signature_verification_algorithms,
        })
    }

    fn algorithms_for(&self, signed: &DigitallySignedStruct) -> &WebPkiSupportedAlgorithms {
        match signed.scheme {
            p521::SCHEME => &p521::ALGORITHMS,
            _ => &self.algorithms,
        }
    }
}

/// Returns whether no chain leads from a certificate to a root. webpki reports these errors only
/// for a certificate that is within its validity period.
fn lacks_issuer(error: &Error) -> bool {
    match error {
        Error::InvalidCertificate(CertificateError::UnknownIssuer) => true,
        Error::InvalidCertificate(CertificateError::Other(other)) => {
            other.0.downcast_ref() == Some(&webpki::Error::CaUsedAsEndEntity)
        }
        _ => false,
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let parsed = ParsedCertificate::try_from(end_entity)?;
        let algorithms = [self.algorithms.all, p521::ALGORITHMS.all].concat();
        let chain = verify_server_cert_signed_by_trust_anchor(
            &parsed,
            &self.roots,
            intermediates,
            now,
            &algorithms,
        );
        match chain {
            Err(error) if lacks_issuer(&error) => {
                if !self.trusted.iter().any(|der| **der == **end_entity) {
                    return Err(error);
                }
            }
            chain => chain?,
        }
        verify_server_name(&parsed, server_name)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signed, self.algorithms_for(signed))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, certificate, signed, self.algorithms_for(signed))
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        let mut schemes = self.algorithms.supported_schemes();
        if !schemes.contains(&p521::SCHEME) {
            schemes.push(p521::SCHEME);
        }
        schemes
    }
}
