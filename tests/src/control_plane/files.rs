//! Generates the control plane's input files: keys, certificates, tokens, the audit policy and
//! kubeconfigs.

use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use serde_json::{Value, json};
use std::{
    io::Write,
    path::{Path, PathBuf},
};

const ADMIN: &str = "admin";

/// Logs requests for pods, claims and leases with their user, time and result, but without bodies.
const AUDIT_POLICY: &str = "
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- level: Metadata
  resources:
  - {group: '', resources: [pods, pods/*, persistentvolumeclaims]}
  - {group: coordination.k8s.io, resources: [leases]}
- {level: Metadata, users: [nobody-much]}
- level: None
";

/// Users that tests may grant permissions to.
pub(crate) const USERS: [&str; 4] = ["fleet-controller", "nobody-much", "no-create", "no-delete"];

/// File stem of the certificate that the API server gets on rotation.
const NEXT_CERT: &str = "server-next";

pub(super) fn write(dir: &Path, port: u16) {
    let key = || KeyPair::generate().expect("a key");
    let mut authority = CertificateParams::new(Vec::<String>::new()).expect("no names");
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let authority_key = key();
    let certificate = authority
        .self_signed(&authority_key)
        .expect("a certificate");
    write_private(&dir.join("ca.crt"), &certificate.pem());

    let issuer = Issuer::new(authority, authority_key);
    for name in ["server", NEXT_CERT] {
        let server_key = key();
        let server = CertificateParams::new(["127.0.0.1".to_owned(), "localhost".to_owned()])
            .expect("plain names");
        let server = server
            .signed_by(&server_key, &issuer)
            .expect("a certificate");
        write_private(&dir.join(format!("{name}.crt")), &server.pem());
        write_private(
            &dir.join(format!("{name}.key")),
            &server_key.serialize_pem(),
        );
    }
    let accounts = key();
    write_private(&dir.join("service-accounts.key"), &accounts.serialize_pem());
    write_private(
        &dir.join("service-accounts.pub"),
        &accounts.public_key_pem(),
    );

    let mut tokens = format!("{ADMIN},{ADMIN},{ADMIN},system:masters\n");
    for user in USERS {
        let user_token = format!("secret-of-{user}");
        tokens.push_str(&format!("{user_token},{user},{user}\n"));
        write_private(&token_path(dir, user), &user_token);
    }
    write_private(&dir.join("tokens.csv"), &tokens);
    write_private(&dir.join("audit.yaml"), AUDIT_POLICY);
    write_private(
        &dir.join("kubeconfig"),
        &kubeconfig_json(dir, port, json!({"token": ADMIN})).to_string(),
    );
}

/// Replaces the API server's certificate with another from the same CA, and issues a new token for
/// `user`.
pub(super) fn rotate(dir: &Path, user: &str) {
    for extension in ["crt", "key"] {
        let next = dir.join(format!("{NEXT_CERT}.{extension}"));
        std::fs::copy(next, dir.join(format!("server.{extension}"))).expect("a copy");
    }
    let path = dir.join("tokens.csv");
    let tokens = std::fs::read_to_string(&path).expect("the tokens");
    let old = std::fs::read_to_string(token_path(dir, user)).expect("the user's token");
    let new = format!("{old}-next");
    let line = |token: &str| format!("{token},{user},{user}\n");
    write_private(&path, &tokens.replace(&line(&old), &line(&new)));
    write_private(&token_path(dir, user), &new);
}

fn token_path(dir: &Path, user: &str) -> PathBuf {
    dir.join(format!("token-{user}"))
}

pub(super) fn kubeconfig_for(dir: &Path, port: u16, user: &str) -> PathBuf {
    assert!(USERS.contains(&user), "users are {USERS:?}");
    let path = dir.join(format!("kubeconfig-{user}-{port}"));
    let credentials = json!({"tokenFile": token_path(dir, user)});
    write_private(&path, &kubeconfig_json(dir, port, credentials).to_string());
    path
}

/// Returns the content of a kubeconfig as JSON, which is also valid YAML.
fn kubeconfig_json(dir: &Path, port: u16, credentials: Value) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "test",
        "clusters": [{"name": "test", "cluster": {
            "server": format!("https://127.0.0.1:{port}"), "certificate-authority": dir.join("ca.crt"),
        }}],
        "users": [{"name": "test", "user": credentials}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
    })
}

/// Returns the administrator's client config. It is built by hand so that proxy settings in the
/// environment are ignored.
pub(super) fn config(dir: &Path, port: u16) -> kube::Config {
    let url = format!("https://127.0.0.1:{port}").parse().expect("a URL");
    let mut config = kube::Config::new(url);
    let pem = std::fs::read(dir.join("ca.crt")).expect("the authority's certificate");
    config.root_cert = Some(vec![der(&pem)]);
    config.auth_info.token = Some(ADMIN.to_owned().into());
    config.default_retry = false;
    config
}

fn der(pem: &[u8]) -> Vec<u8> {
    use rustls::pki_types::{CertificateDer, pem::PemObject};
    CertificateDer::from_pem_slice(pem)
        .expect("a certificate")
        .to_vec()
}

/// Writes a file that only its owner can read.
fn write_private(path: &Path, text: &str) {
    use std::os::unix::fs::OpenOptionsExt;
    let mut options = std::fs::File::options();
    let file = options
        .create(true)
        .write(true)
        .truncate(true)
        .mode(0o600)
        .open(path);
    file.and_then(|mut file| file.write_all(text.as_bytes()))
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
}
