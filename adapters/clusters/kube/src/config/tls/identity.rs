//! Loads a user's client certificate and its key.

use super::{certificates, p521};
use crate::config::error::{ConnectError, unusable};
use base64::{Engine, engine::general_purpose::STANDARD};
use kube::config::AuthInfo;
use rustls::{
    Error, InconsistentKeys,
    crypto::CryptoProvider,
    pki_types::{PrivateKeyDer, pem::PemObject},
    sign::CertifiedKey,
};

/// Returns the inline client certificate of `user`, if it has one.
pub fn load(
    user: &AuthInfo,
    provider: &CryptoProvider,
) -> Result<Option<CertifiedKey>, ConnectError> {
    if user.client_certificate_data.is_none() {
        return Ok(None);
    }
    let user = serde_json::to_value(user).unwrap_or_default();
    let decode = |field: &str| {
        let data = STANDARD.decode(user[field].as_str().unwrap_or_default());
        data.map_err(|_| unusable(format!("the user's {field} is not valid base64")))
    };
    let chain = certificates(&decode("client-certificate-data")?);
    if chain.is_empty() {
        return Err(unusable(
            "the user's client certificate is not in PEM format",
        ));
    }
    let key = PrivateKeyDer::from_pem_slice(&decode("client-key-data")?)
        .map_err(|_| unusable("the user's client key is not an unencrypted key in PEM format"))?;
    let loaded = provider.key_provider.load_private_key(key.clone_key());
    let key = loaded.ok().or_else(|| p521::signing_key(&key));
    let key = key.ok_or_else(|| {
        unusable(
            "the user's client key is malformed or of an unsupported type (expected RSA with 2048 \
             to 4096 bits, ECDSA with P-256, P-384 or P-521, or Ed25519)",
        )
    })?;
    let identity = CertifiedKey::new(chain.into_iter().map(Into::into).collect(), key);
    match identity.keys_match() {
        Err(Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) => Err(unusable(
            "the user's client key does not match the client certificate",
        )),
        // Only the server has to parse the certificate. rustls cannot if it is of X.509 version 1.
        _ => Ok(Some(identity)),
    }
}
