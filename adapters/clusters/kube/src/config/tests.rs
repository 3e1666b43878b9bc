//! Tests of kubeconfig loading: the cases in `cases.yaml`, and behavior that they do not cover.

use super::{
    cases::{Placeholders, table},
    *,
};
use std::path::Path;

/// A CA certificate whose private key was discarded.
const AUTHORITY: &str = "-----BEGIN CERTIFICATE-----
MIIBbzCCARWgAwIBAgIUFw1vl8Hgn/ZGOcikGdqohyIQErcwCgYIKoZIzj0EAwIw
DDEKMAgGA1UEAwwBYTAgFw0yNjEyMjExNjA5MDBaGA8yMTI2MTEyNzE2MDkwMFow
DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABDaWVLrxLDvy
mqMn+9E2IC5Dy07g0bN7+0RdR6M7qxVztgdHY1fH9LD/7BdRATI1O2jaxEntWI5Y
f+q7PenhyKKjUzBRMB0GA1UdDgQWBBSo0S6XOD3S+sKiFJs9fYAJvtxmjjAfBgNV
HSMEGDAWgBSo0S6XOD3S+sKiFJs9fYAJvtxmjjAPBgNVHRMBAf8EBTADAQH/MAoG
CCqGSM49BAMCA0gAMEUCIH7bmh7Zbe0juinV18rRzjx9bv2mwhBEE6BdKK7B/c0Y
AiEAmS0qVwjzW1Q2jR4txvGDvWxTKzKDge1kphttI0JbFrk=
-----END CERTIFICATE-----
";

/// Loads the config for the `KUBECONFIG` value `list`, and returns its namespace and user in the
/// notation of `cases.yaml`.
async fn outcome(list: String, server: &str) -> Result<String, ConnectError> {
    let env = Environment {
        kubeconfig: Some(list.into()),
        home: None,
        in_cluster: false,
    };
    let source = ConfigSource::new(&KubeOptions::default(), &env)?;
    let loaded = LoadedConfig::load_from(source, None).await?;
    loaded.client().await?;
    let config = &loaded.config;
    if config.cluster_url.scheme_str() == Some("http") {
        return Ok("http".to_owned());
    }
    assert_eq!(address(config), server);
    let user = serde_json::to_value(&config.auth_info).expect("JSON");
    let user_suffix = match user["token"].as_str() {
        Some("very-secret") => "",
        Some("other-secret") => " as other",
        token => panic!("{token:?}"),
    };
    Ok(format!("{}{user_suffix}", config.default_namespace))
}

#[tokio::test]
async fn kubeconfig_cases_match_kubectl() {
    let server = "https://127.0.0.1:6443";
    let placeholders = Placeholders {
        server,
        token: "very-secret",
        other_token: "other-secret",
        authority: AUTHORITY,
    };
    let mut mismatches = Vec::new();
    for case in table().cases {
        let dir = tempfile::tempdir().expect("temp directory is created");
        let outcome = outcome(case.write(dir.path(), &placeholders), server).await;
        let message = outcome.unwrap_or_else(|error| {
            let message = error.to_string();
            assert!(!message.contains("secret"), "{}: {message}", case.case);
            format!("no ({message})")
        });
        if message.split(" (").next() != Some(case.evenkeel()) {
            mismatches.push(format!("{}: {message}, not {}", case.case, case.evenkeel()));
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

const FILE: &str = "
apiVersion: v1
kind: Config
current-context: one
clusters:
- {name: here, cluster: {server: 'https://127.0.0.1:1'}}
users:
- {name: me, user: {token: very-secret}}
contexts:
- {name: one, context: {cluster: here, user: me, namespace: work}}
- {name: two, context: {cluster: here, user: me}}
- {name: lost, context: {cluster: nowhere, user: me}}
- {name: orphan, context: {cluster: here, user: gone}}
- {name: anonymous, context: {cluster: here, user: ''}}
";

fn env_outside_cluster(kubeconfig: Option<&Path>, home: &Path) -> Environment {
    Environment {
        kubeconfig: kubeconfig.map(|path| path.as_os_str().to_owned()),
        home: Some(home.to_owned()),
        in_cluster: false,
    }
}

fn read(options: &KubeOptions, env: &Environment) -> Result<Config, ConnectError> {
    ConfigSource::new(options, env)?.read()
}

fn temp_kubeconfig(text: &str) -> (tempfile::TempDir, PathBuf) {
    let dir = tempfile::tempdir().expect("temp directory is created");
    let path = dir.path().join("k");
    std::fs::write(&path, text).expect("written");
    (dir, path)
}

#[test]
fn namespace_comes_from_options_then_context_then_default() {
    let (dir, path) = temp_kubeconfig(FILE);
    let env = env_outside_cluster(Some(&path), dir.path());
    let namespace_for = |context: Option<&str>, namespace: Option<&str>| {
        let options = KubeOptions {
            kubeconfig: None,
            context: context.map(str::to_owned),
            namespace: namespace.map(str::to_owned),
        };
        let config = read(&options, &env).expect("config loads");
        assert!(!config.default_retry && config.read_timeout.is_none());
        config.default_namespace
    };
    assert_eq!(namespace_for(None, None), "work");
    assert_eq!(namespace_for(None, Some("mine")), "mine");
    assert_eq!(namespace_for(Some("two"), None), "default");
}

#[test]
fn errors_name_the_cause_without_leaking_secrets() {
    let (dir, path) = temp_kubeconfig(FILE);
    let env = env_outside_cluster(Some(&path), dir.path());
    let with = |context: &str| KubeOptions {
        context: Some(context.into()),
        ..KubeOptions::default()
    };
    let error = read(&with("three"), &env).expect_err("missing");
    assert_eq!(
        error,
        ConnectError::NoSuchContext {
            name: "three".into()
        }
    );
    let error = read(&with("lost"), &env).expect_err("missing");
    assert!(matches!(error, ConnectError::Unusable { .. }), "{error}");
    let error = read(&with("orphan"), &env)
        .expect_err("missing")
        .to_string();
    assert!(error.contains(r#"user "gone" is not defined"#), "{error}");
    assert!(read(&with("anonymous"), &env).is_ok());

    let empty_env = env_outside_cluster(None, dir.path());
    let error = read(&KubeOptions::default(), &empty_env).expect_err("none");
    assert!(
        error.to_string().contains(".kube/config") && error.to_string().contains("KUBECONFIG"),
        "{error}"
    );

    let missing = KubeOptions {
        kubeconfig: Some(dir.path().join("gone")),
        ..KubeOptions::default()
    };
    let error = read(&missing, &env).expect_err("missing");
    assert!(matches!(error, ConnectError::Unreadable { .. }), "{error}");

    std::fs::write(&path, "users: [{name: me, user: {token: very-secret: x").expect("written");
    let error = read(&KubeOptions::default(), &env).expect_err("broken");
    assert!(!format!("{error} {error:?}").contains("very-secret"));
    assert!(
        error.to_string().contains("not a valid kubeconfig"),
        "{error}"
    );
}

#[test]
fn invalid_files_are_reported_with_the_location() {
    let (dir, path) = temp_kubeconfig(FILE);
    let env = env_outside_cluster(Some(&path), dir.path());
    let malformed = FILE.replace("token: very-secret", "token: 'very-secret' b");
    let mistyped = FILE.replace("token: very-secret", "exec: {interactiveMode: very-secret}");
    for (bytes, expected) in [
        (malformed.as_bytes(), "(line 8)"),
        (mistyped.as_bytes(), "at users[0].user.exec.interactiveMode"),
        (b"kind: Config\n# gr\xfcn\n", "line 2: invalid byte"),
        (b"\xff\xfea\0b", "line 1: invalid byte"),
    ] {
        std::fs::write(&path, bytes).expect("written");
        let error = read(&KubeOptions::default(), &env).expect_err("invalid");
        let message = error.to_string();
        assert!(message.contains(&*path.to_string_lossy()), "{message}");
        assert!(message.contains(expected), "{message}");
        assert!(!message.contains("secret"), "{message}");
    }
}

#[tokio::test]
async fn rotated_certificate_changes_the_config() {
    let (dir, path) = temp_kubeconfig(
        &FILE.replace("token: very-secret", "client-certificate: c, client-key: c"),
    );
    let options = KubeOptions {
        kubeconfig: Some(path),
        ..KubeOptions::default()
    };
    let renew = |text: &str| std::fs::write(dir.path().join("c"), text).expect("written");
    renew("first");
    let original = LoadedConfig::load(&options).await.expect("config loads");
    let is_same = async || {
        let loaded = original.reload(true, true).await;
        loaded.expect("config reloads").is_equivalent(&original)
    };
    assert!(is_same().await);
    renew("second");
    assert!(!is_same().await);
}

#[tokio::test]
async fn token_file_takes_precedence_and_is_reread() {
    let user = FILE.replace("token: very-secret", "token: expired, tokenFile: t");
    let (dir, path) = temp_kubeconfig(&user);
    let options = KubeOptions {
        kubeconfig: Some(path.clone()),
        ..KubeOptions::default()
    };
    let token = |loaded: &LoadedConfig| {
        let user = serde_json::to_value(&loaded.config.auth_info).expect("JSON");
        user["token"].as_str().map(str::to_owned)
    };
    let file = dir.path().join("t");
    std::fs::write(&file, "first\n").expect("written");
    let first = LoadedConfig::load(&options).await.expect("config loads");
    assert_eq!(token(&first).as_deref(), Some("first"));
    let due = first.refresh_at().expect("a refresh is scheduled") - first.loaded_at;
    assert_eq!((due.get_seconds(), first.expires_at()), (60, None));

    std::fs::write(&file, "second\n").expect("written");
    let second = first.reload(true, false).await.expect("config reloads");
    assert_eq!(token(&second).as_deref(), Some("second"));
    // Some setups delete the token file after it has been read.
    std::fs::write(&path, user.replace("token: expired, ", "")).expect("written");
    std::fs::remove_file(&file).expect("token file is removed");
    let kept = second.reload(true, false).await.expect("config reloads");
    assert!(kept.is_equivalent(&second) && kept.client().await.is_ok());
    let refused = second.reload(false, false).await.expect("config reloads");
    let message = refused.client().await.err().expect("no token").to_string();
    assert!(
        message.contains("cannot read the user's token from"),
        "{message}"
    );
}

#[tokio::test]
async fn token_with_invalid_header_characters_is_an_error() {
    let user = FILE.replace("token: very-secret", r#"token: "very-secret\n""#);
    let (_folder, path) = temp_kubeconfig(&user);
    let options = KubeOptions {
        kubeconfig: Some(path),
        ..KubeOptions::default()
    };
    let loaded = LoadedConfig::load(&options).await.expect("config loads");
    let error = loaded.client().await.err().expect("no client");
    let message = error.to_string();
    assert!(
        message.contains("line break") && !message.contains("secret"),
        "{message}"
    );
}

#[test]
fn reload_uses_the_original_source() {
    let (dir, path) = temp_kubeconfig(FILE);
    let env = Environment {
        in_cluster: true,
        ..env_outside_cluster(Some(&path), dir.path())
    };
    let new_source = || ConfigSource::new(&KubeOptions::default(), &env);
    let mut in_file = new_source().expect("source is found");
    let namespace = |source: &mut ConfigSource| {
        let config = source.read();
        config.map(|config| config.default_namespace)
    };
    assert_eq!(namespace(&mut in_file), Ok("work".to_owned()));
    std::fs::write(
        &path,
        FILE.replace("current-context: one", "current-context: two"),
    )
    .expect("written");
    assert_eq!(namespace(&mut in_file), Ok("work".to_owned()));

    std::fs::remove_file(&path).expect("kubeconfig is removed");
    let missing = namespace(&mut in_file);
    assert!(
        matches!(missing, Err(ConnectError::Unreadable { .. })),
        "{missing:?}"
    );
    let mut in_pod = new_source().expect("source is found");
    std::fs::write(&path, FILE).expect("written");
    let none = namespace(&mut in_pod);
    assert!(
        matches!(none, Err(ConnectError::ServiceAccount { .. })),
        "{none:?}"
    );
}
