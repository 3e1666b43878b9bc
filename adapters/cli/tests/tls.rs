//! The control API over HTTPS: the server, the subcommands as its clients, and renewals.

use crate::{
    kit::{Driver, assert_contains},
    pool_access::start_with_owner,
};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use std::{
    io::{Read, Write},
    net::TcpStream,
};

const FLEET: &str = "fleet: warm
cluster: process
config: {engine: none}
groups: {main: {target: 1, command: [sh, -c, 'printf %s \"$EVENKEEL_URL $EVENKEEL_CA_PEM end\"; exec sleep 600']}}
";
const TLS: &str = "--tls-cert-file tls.crt --tls-key-file tls.key --tls-ca-file ca.crt";

struct Ca(CertifiedIssuer<'static, KeyPair>);

impl Ca {
    fn new(name: &str) -> Self {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().expect("a key");
        Self(CertifiedIssuer::self_signed(params, key).expect("a certificate"))
    }

    /// Returns a certificate for `host` and its key.
    fn issue(&self, host: &str) -> (String, String) {
        let params = CertificateParams::new([host.to_owned()]).expect("a valid name");
        let key = KeyPair::generate().expect("a key");
        let certificate = params.signed_by(&key, &self.0).expect("a certificate");
        (certificate.pem(), key.serialize_pem())
    }
}

fn start(ca: &Ca) -> Driver {
    let (certificate, key) = ca.issue("127.0.0.1");
    // Executors must receive only the certificates of this file.
    let bundle = ca.0.pem() + &key;
    let files = [
        ("tls.crt", &*certificate),
        ("tls.key", &key),
        ("ca.crt", &bundle),
    ];
    start_with_owner(FLEET, &files, TLS)
}

/// Runs `evenkeel status`, and returns its exit status and all its output.
fn status(driver: &Driver, url: &str, ca: Option<(&str, &str)>) -> (i32, String) {
    let mut command = driver
        .machine
        .command(&["status", url, "--token-file", "owner"]);
    match ca {
        Some(("--ca-file", file)) => command.args(["--ca-file", file]),
        Some((variable, value)) => command.env(variable, value),
        None => &mut command,
    };
    let output = command.output().expect("the process starts");
    let (code, out, err) = crate::kit::decode_output(&output);
    (code, out + &err)
}

#[test]
fn subcommands_and_executors_trust_a_custom_ca() {
    let ca = Ca::new("first");
    let driver = start(&ca);
    let (url, pem) = (&*driver.url, ca.0.pem());
    for source in [
        ("--ca-file", "ca.crt"),
        ("EVENKEEL_CA_FILE", "ca.crt"),
        ("EVENKEEL_CA_PEM", &pem),
    ] {
        let (code, output) = status(&driver, url, Some(source));
        assert_eq!(code, 0, "{output}");
    }
    let access = ["--token-file", "owner", "--ca-file", "ca.crt"];
    let logs = [&["logs", url, "1-1"][..], &access].concat();
    let output = driver.machine.until(&logs, |out| out.contains(" end"));
    assert_eq!(output.trim_end(), format!("{url} {pem} end"));
    for subcommand in [
        &["explain", url][..],
        &["scale", url, "main=0"],
        &["stop", url],
    ] {
        let (code, _, err) = driver.machine.run(&[subcommand, &access].concat());
        assert_eq!(code, 0, "{subcommand:?}: {err}");
    }
}

#[test]
fn usual_mistakes_are_explained() {
    let driver = start(&Ca::new("first"));
    let plain = start_with_owner(FLEET, &[], "");
    driver.machine.write("other.crt", &Ca::new("other").0.pem());
    let (url, ca) = (&*driver.url, Some(("--ca-file", "ca.crt")));
    let http = url.replace("https:", "http:");
    let by_name = url.replace("127.0.0.1", "localhost");
    let not_tls = plain.url.replace("http:", "https:");
    for (url, ca, expected_code, expected) in [
        (&*http, None, 2, "this port serves HTTPS; use https://"),
        (&http, ca, 2, "--ca-file requires an https:// URL"),
        (url, None, 3, "pass the server's CA with --ca-file"),
        (
            url,
            Some(("--ca-file", "other.crt")),
            3,
            "not signed by a CA in other.crt",
        ),
        (
            url,
            Some(("--ca-file", "tls.key")),
            2,
            "tls.key: expected one or more complete CA certificates",
        ),
        (
            &by_name,
            ca,
            3,
            "not valid for localhost; use one of its names in the URL: 127.0.0.1",
        ),
        (&not_tls, ca, 3, "the server does not use TLS; use http://"),
    ] {
        let (code, output) = status(&driver, url, ca);
        assert_contains(&output, expected);
        assert_eq!(code, expected_code, "{output}");
    }
    let run = "run fleet.yaml --state other --listen 127.0.0.1:0 --tls-cert-file other.crt --tls-key-file tls.key";
    let (code, _, err) = driver.machine.run(&Vec::from_iter(run.split(' ')));
    assert_contains(&err, "tls.key: the private key does not belong to");
    assert_eq!(code, 2);
}

#[test]
fn driver_reports_mismatched_files_and_a_usable_url() {
    let (certificate, key) = Ca::new("first").issue("localhost");
    let other = Ca::new("other").0.pem();
    let files = [
        ("tls.crt", &*certificate),
        ("tls.key", &key),
        ("ca.crt", &other),
    ];
    let driver = start_with_owner(
        FLEET,
        &files,
        &format!("{TLS} --advertise https://localhost"),
    );
    assert_eq!(driver.url, "https://localhost");
    driver
        .run
        .wait_for_output("the server's certificate is not signed by a CA in ca.crt");
    let run = "run fleet.yaml --state other --listen 127.0.0.1:0 --tls-cert-file tls.key --tls-key-file tls.crt";
    let (_, _, err) = driver.machine.run(&Vec::from_iter(run.split(' ')));
    assert_contains(&err, "swapped?");
}

#[test]
fn renewal_applies_only_once_the_pair_is_complete() {
    let (old, new) = (Ca::new("old"), Ca::new("new"));
    let driver = start(&old);
    let is_signed_by = |ca: &Ca| {
        let (code, _) = status(&driver, &driver.url, Some(("EVENKEEL_CA_PEM", &ca.0.pem())));
        code == 0
    };
    let (certificate, key) = new.issue("127.0.0.1");
    let chain = certificate + &new.0.pem();
    for (text, problem) in [
        (
            &chain[..chain.len() - 100],
            "complete X.509 v3 certificates",
        ),
        (&chain[..], "does not belong to the first certificate"),
    ] {
        driver.machine.write("tls.crt", text);
        driver.wait_for_status(|status| status.contains(problem));
        assert!(is_signed_by(&old));
    }
    driver.machine.write("tls.key", &key);
    driver.wait_for_status(|status| !status.contains("Problem"));
    assert!(is_signed_by(&new) && !is_signed_by(&old));

    driver.machine.write("ca.crt", &new.0.pem());
    driver.run.wait_for_output("reloaded the CA");
    assert_eq!(driver.machine.run(&["kill", "warm", "1-1"]).0, 0);
    let has_new_ca = |out: &str| out.contains(&new.0.pem());
    driver.machine.until(&["logs", "warm", "1-2"], has_new_ca);
    let log = driver.run.output();
    assert!(
        !log.contains("BEGIN") && !log.contains("will reject"),
        "{log}"
    );
}

#[test]
fn stalled_handshakes_delay_no_other_client_and_are_closed() {
    let driver = start(&Ca::new("first"));
    let stall = |number: usize| {
        let mut stream = TcpStream::connect(driver.address()).expect("connected");
        // Nothing, or a part of the header of a handshake record.
        let start = &[0x16, 3, 1][..number % 4];
        stream.write_all(start).expect("sent");
        stream
    };
    let stalled: Vec<_> = (0..100).map(stall).collect();
    // If each stalled handshake took its 5 s in turn, this request would time out.
    let (code, output) = status(&driver, &driver.url, Some(("--ca-file", "ca.crt")));
    assert_eq!(code, 0, "{output}");
    for mut stream in stalled {
        assert!(!matches!(stream.read(&mut [0]), Ok(1)));
    }
}
