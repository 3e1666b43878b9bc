//! Tests handshakes with the certificates and keys that rustls refuses by default.

use super::{certificates, p521};
use crate::config::test_server::{cluster, get, self_signed, serve};
use base64::{Engine, engine::general_purpose::STANDARD};
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair, date_time_ymd};
use rustls::{
    DigitallySignedStruct, DistinguishedName, Error, ServerConfig, SignatureScheme,
    SupportedProtocolVersion,
    client::danger::HandshakeSignatureValid,
    crypto::{ring, verify_tls13_signature_with_raw_key},
    pki_types::{CertificateDer, PrivateKeyDer, UnixTime, pem::PemObject},
    server::danger::{ClientCertVerified, ClientCertVerifier},
    sign::{CertifiedKey, SingleCertAndKey},
    version::{TLS12, TLS13},
};
use serde_json::{Value, json};
use std::sync::Arc;

const P521_CA: &str = include_str!("fixtures/p521-ca.pem");
const P521_CERTIFICATES: [&str; 3] = [
    include_str!("fixtures/p521-sha256.pem"),
    include_str!("fixtures/p521-sha384.pem"),
    include_str!("fixtures/p521-sha512.pem"),
];
const P521_PKCS8: &str = include_str!("fixtures/p521-pkcs8.pem");
const P521_SEC1: &str = include_str!("fixtures/p521-sec1.pem");
const VERSION_1: &str = include_str!("fixtures/version-1.pem");

/// Pairs a certificate with a key, which need not match it.
fn identity(certificate: &str, key: &str) -> CertifiedKey {
    let der = PrivateKeyDer::from_pem_slice(key.as_bytes()).expect("a key");
    let key = ring::sign::any_supported_type(&der)
        .ok()
        .or_else(|| p521::signing_key(&der));
    let chain = certificates(certificate.as_bytes())
        .into_iter()
        .map(Into::into);
    CertifiedKey::new(chain.collect(), key.expect("a supported key"))
}

/// Sends a request to a server with this identity, from a client that trusts `authority`.
async fn connect(
    server: CertifiedKey,
    authority: &str,
    version: &'static SupportedProtocolVersion,
) -> Result<String, String> {
    let _ = ring::default_provider().install_default();
    let tls = ServerConfig::builder_with_protocol_versions(&[version])
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(SingleCertAndKey::from(server)));
    let url = serve(tls, |_| (200, "ok".into())).await;
    get(&cluster(&url, authority), &json!({})).await
}

fn new_key() -> KeyPair {
    KeyPair::generate().expect("a key")
}

fn authority_for(host: &str) -> CertificateParams {
    let mut params = CertificateParams::new([host.to_owned()]).expect("a name");
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

#[track_caller]
fn assert_refused(result: Result<String, String>, cause: &str) {
    let message = result.expect_err(cause);
    assert!(message.contains(cause), "{message}");
}

#[tokio::test]
async fn server_may_be_its_own_authority_only_with_the_trusted_certificate_and_its_key() {
    let key = new_key();
    let sign = |params: CertificateParams| params.self_signed(&key).expect("signed").pem();
    let own = sign(authority_for("127.0.0.1"));
    // This one has the same name and key as `own`.
    let reissued = sign(authority_for("127.0.0.1"));
    let misnamed = sign(authority_for("127.0.0.2"));
    let (mut expired, mut early) = (authority_for("127.0.0.1"), authority_for("127.0.0.1"));
    expired.not_after = date_time_ymd(2001, 1, 1);
    early.not_before = date_time_ymd(4000, 1, 1);
    let (expired, early) = (sign(expired), sign(early));
    let (key, other_key) = (key.serialize_pem(), new_key().serialize_pem());
    for version in [&TLS12, &TLS13] {
        assert_eq!(
            connect(identity(&own, &key), &own, version).await,
            Ok("ok".into())
        );
        for (presented, key, trusted, cause) in [
            (&reissued, &key, &own, "CaUsedAsEndEntity"),
            (&own, &other_key, &own, "BadSignature"),
            (&misnamed, &key, &misnamed, "not valid for name"),
            (&expired, &key, &expired, "expired"),
            (&early, &key, &early, "not valid yet"),
        ] {
            assert_refused(
                connect(identity(presented, key), trusted, version).await,
                cause,
            );
        }
    }
}

#[tokio::test]
async fn server_certificate_is_trusted_through_its_issuer_or_itself() {
    let (params, issuer_key, key) = (authority_for("ca"), new_key(), new_key());
    let authority = params.self_signed(&issuer_key).expect("signed").pem();
    let issuer = Issuer::new(params, issuer_key);
    let issue = |host: &str| {
        let mut params = CertificateParams::new([host.to_owned()]).expect("a name");
        params
            .distinguished_name
            .push(rcgen::DnType::CommonName, host);
        params.signed_by(&key, &issuer).expect("signed").pem()
    };
    let server = |certificate| identity(certificate, &key.serialize_pem());
    let (leaf, misnamed) = (issue("127.0.0.1"), issue("127.0.0.2"));
    for trusted in [&authority, &leaf] {
        assert_eq!(
            connect(server(&leaf), trusted, &TLS13).await,
            Ok("ok".into())
        );
    }
    assert_refused(
        connect(server(&leaf), P521_CA, &TLS13).await,
        "UnknownIssuer",
    );
    assert_refused(
        connect(server(&misnamed), &authority, &TLS13).await,
        "not valid for name",
    );
}

#[tokio::test]
async fn server_and_authority_may_use_p521() {
    for certificate in P521_CERTIFICATES {
        for version in [&TLS12, &TLS13] {
            let result = connect(identity(certificate, P521_PKCS8), P521_CA, version).await;
            assert_eq!(result, Ok("ok".into()));
        }
        let mut altered = identity(certificate, P521_PKCS8);
        let mut der = altered.cert[0].to_vec();
        *der.last_mut().expect("a signature") ^= 1;
        altered.cert[0] = der.into();
        assert_refused(connect(altered, P521_CA, &TLS13).await, "BadSignature");
    }
    let other = ::p521::SecretKey::from_slice(&[1; 66]).expect("a key");
    let other = other.to_sec1_der().expect("encoded");
    let mut without_its_key = identity(P521_CERTIFICATES[0], P521_PKCS8);
    without_its_key.key =
        p521::signing_key(&PrivateKeyDer::Sec1(other.to_vec().into())).expect("a key");
    assert_refused(
        connect(without_its_key, P521_CA, &TLS13).await,
        "BadSignature",
    );
}

/// Requires a client to present this certificate, and to sign with this key.
#[derive(Debug)]
struct ExpectedClient(CertifiedKey);

impl ClientCertVerifier for ExpectedClient {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        assert_eq!(*certificate, self.0.cert[0]);
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        unreachable!("both peers prefer TLS 1.3")
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        _: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = match signed.scheme {
            p521::SCHEME => p521::ALGORITHMS,
            _ => ring::default_provider().signature_verification_algorithms,
        };
        let key = self.0.key.public_key().expect("a public key");
        verify_tls13_signature_with_raw_key(message, &key, signed, &algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ECDSA_NISTP256_SHA256, p521::SCHEME]
    }
}

fn user(certificate: &str, key: &str) -> Value {
    json!({
        "client-certificate-data": STANDARD.encode(certificate),
        "client-key-data": STANDARD.encode(key),
    })
}

#[tokio::test]
async fn client_certificate_may_be_of_version_1_or_use_p521() {
    let p521 = P521_CERTIFICATES[0];
    for (certificate, key) in [
        (VERSION_1, VERSION_1),
        (p521, P521_PKCS8),
        (p521, P521_SEC1),
    ] {
        let (server, authority) = self_signed();
        let tls = ServerConfig::builder()
            .with_client_cert_verifier(Arc::new(ExpectedClient(identity(certificate, key))))
            .with_cert_resolver(server.cert_resolver);
        let cluster = cluster(&serve(tls, |_| (200, "ok".into())).await, &authority);
        assert_eq!(
            get(&cluster, &user(certificate, key)).await,
            Ok("ok".into())
        );
        assert!(get(&cluster, &json!({})).await.is_err());
    }
}

#[tokio::test]
async fn unusable_client_certificates_are_reported_with_their_cause() {
    let (tls, authority) = self_signed();
    let cluster = cluster(&serve(tls, |_| (200, "ok".into())).await, &authority);
    let p521 = P521_CERTIFICATES[0];
    let unsupported = p521.replace("CERTIFICATE", "PRIVATE KEY");
    for (certificate, key, cause) in [
        (P521_CA, P521_PKCS8, "does not match"),
        (p521, VERSION_1, "does not match"),
        (p521, &unsupported, "unsupported type"),
        (p521, "text", "not an unencrypted key"),
        ("text", P521_PKCS8, "certificate is not in PEM format"),
    ] {
        assert_refused(get(&cluster, &user(certificate, key)).await, cause);
    }
}
