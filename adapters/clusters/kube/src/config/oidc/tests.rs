//! Tests the refresh of ID tokens against an issuer with its own certificate authority.

use super::*;
use crate::config::{
    LoadedConfig,
    test_server::{kubeconfig, load, self_signed, serve},
};
use base64::engine::general_purpose::STANDARD;
use std::{
    fs,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering::SeqCst},
    },
};
use tempfile::NamedTempFile;

const EXPIRED: i64 = 1_000_000_000;
const VALID: i64 = 40_000_000_000;

fn jwt(expiry: i64) -> String {
    format!(
        "e30.{}.c2ln",
        URL_SAFE_NO_PAD.encode(json!({"exp": expiry}).to_string())
    )
}

/// Starts an issuer that accepts the refresh token `u` in requests that contain `client`, and
/// returns `next` as its successor. Returns the provider's settings and the number of refreshes.
async fn issuer(client: &'static str, next: &'static str) -> (Value, Arc<AtomicUsize>) {
    let (tls, authority) = self_signed();
    let refreshes = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&refreshes);
    let url = serve(tls, move |request| {
        let host = request.lines().find_map(|line| line.strip_prefix("host: "));
        if request.starts_with("GET /realm/.well-known/openid-configuration ") {
            let endpoint = format!("https://{}/token?tenant=a", host.expect("a host"));
            return (200, json!({"token_endpoint": endpoint}).to_string());
        }
        let expected = [
            "POST /token?tenant=a ",
            "grant_type=refresh_token&refresh_token=u",
            client,
        ];
        if !expected.iter().all(|part| request.contains(part)) {
            return (400, "very-secret".into());
        }
        count.fetch_add(1, SeqCst);
        (
            200,
            json!({"id_token": jwt(VALID), "refresh_token": next}).to_string(),
        )
    });
    let settings = json!({
        "idp-issuer-url": format!("{}/realm/", url.await),
        "idp-certificate-authority-data": STANDARD.encode(authority),
        "client-id": "app",
        ID_TOKEN: jwt(EXPIRED),
        // The kubeconfig contains this text in many other places.
        REFRESH_TOKEN: "u",
    });
    (settings, refreshes)
}

fn text(settings: &Value) -> String {
    let user = json!({"auth-provider": {"name": "oidc", "config": settings}});
    format!(
        "# A comment\n{}",
        kubeconfig(&json!({"server": "https://127.0.0.1:1"}), &user)
    )
}

fn write(settings: &Value) -> NamedTempFile {
    let file = NamedTempFile::new().expect("a file");
    fs::write(&file, text(settings)).expect("written");
    file
}

fn token(loaded: &LoadedConfig) -> Value {
    json!(loaded.config.auth_info)["token"].clone()
}

#[tokio::test]
async fn expired_or_missing_token_is_refreshed_once() {
    for (client, secret, id_token) in [
        ("Basic YXBwOmElMjZi", "a&b", jwt(EXPIRED)),
        ("&client_id=app&client_secret=a%26b", "a&b", jwt(EXPIRED)),
        ("&client_id=app", "", String::new()),
    ] {
        let (mut settings, refreshes) = issuer(client, "u").await;
        (settings["client-secret"], settings[ID_TOKEN]) = (secret.into(), id_token.into());
        let file = write(&settings);
        let loaded = load(file.path()).await.expect(client);
        assert_eq!(token(&loaded), jwt(VALID));
        assert_eq!(loaded.expires_at(), Timestamp::from_second(VALID).ok());
        let again = loaded.reload(true, false).await.expect("config reloads");
        assert_eq!((token(&again), refreshes.load(SeqCst)), (token(&loaded), 1));
        assert_eq!(fs::read_to_string(&file).expect("read"), text(&settings));
    }
}

#[tokio::test]
async fn valid_token_is_not_refreshed() {
    let (mut settings, refreshes) = issuer("", "next").await;
    settings[ID_TOKEN] = jwt(VALID + 1).into();
    let loaded = load(write(&settings).path()).await.expect("config loads");
    assert_eq!(
        (token(&loaded), refreshes.load(SeqCst)),
        (jwt(VALID + 1).into(), 0)
    );
}

#[tokio::test]
async fn replaced_refresh_token_is_saved_and_the_old_one_is_used_once() {
    let (mut settings, refreshes) = issuer("", "next").await;
    let file = write(&settings);
    for loaded in <[_; 2]>::from(tokio::join!(load(file.path()), load(file.path()))) {
        assert_eq!(token(&loaded.expect("config loads")), jwt(VALID));
    }
    assert_eq!(refreshes.load(SeqCst), 1);
    (settings[REFRESH_TOKEN], settings[ID_TOKEN]) = ("next".into(), jwt(VALID).into());
    assert_eq!(fs::read_to_string(&file).expect("read"), text(&settings));
    assert!(!fs::exists(format!("{}.lock", file.path().display())).expect("checked"));
}

#[tokio::test]
async fn file_that_kubectl_has_locked_is_not_written() {
    let (settings, _) = issuer("", "next").await;
    let file = write(&settings);
    let lock = format!("{}.lock", file.path().display());
    fs::write(&lock, "").expect("written");
    assert_eq!(
        token(&load(file.path()).await.expect("config loads")),
        jwt(VALID)
    );
    assert_eq!(fs::read_to_string(&file).expect("read"), text(&settings));
    fs::remove_file(lock).expect("the lock still exists");
}

#[tokio::test]
async fn failed_refresh_is_reported_with_its_cause() {
    let (settings, _) = issuer("", "u").await;
    for (setting, value, cause) in [
        (
            REFRESH_TOKEN,
            "revoked-secret".into(),
            "400 Bad Request; log in again",
        ),
        (
            "idp-certificate-authority-data",
            STANDARD.encode(self_signed().1),
            "invalid peer certificate",
        ),
        ("idp-issuer-url", String::new(), "idp-issuer-url is not set"),
        ("idp-issuer-url", "/realm".into(), "URL is invalid"),
    ] {
        let mut settings = settings.clone();
        settings[setting] = value.into();
        let message = load(write(&settings).path()).await.err().expect(cause);
        assert!(
            message.contains(cause) && !message.contains("secret"),
            "{message}"
        );
    }
}
