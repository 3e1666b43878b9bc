//! Runs a kubeconfig's `exec` credential plugin as kubectl does. The plugin runs asynchronously and
//! is killed if it times out.

use super::config::ConnectError;
use base64::{Engine, engine::general_purpose::STANDARD};
use jiff::{SignedDuration, Timestamp, fmt::temporal::Pieces};
use kube::config::{AuthInfo, ExecConfig, ExecInteractiveMode};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    io::{self, IsTerminal},
    process::Stdio,
    time::Duration,
};
use tokio::{io::AsyncReadExt, process::Command, time::timeout};

/// Timeout for a non-interactive plugin.
pub(super) const PLUGIN_TIMEOUT: Duration = Duration::from_secs(60);
/// Timeout for an interactive plugin, which may wait for the user to log in.
const INTERACTIVE_TIMEOUT: Duration = Duration::from_secs(300);
/// How long before expiry credentials are refreshed. Short-lived credentials are refreshed after
/// half their lifetime instead.
const REFRESH_MARGIN: SignedDuration = SignedDuration::from_secs(120);
/// Maximum number of bytes read from a plugin's output.
const MAX_OUTPUT_BYTES: u64 = 1 << 20;
/// Maximum length of the install hint shown for a missing plugin.
const MAX_HINT_CHARS: usize = 1000;

/// Credentials returned by a plugin.
#[derive(Clone)]
pub(super) struct Credentials {
    /// The config of the plugin that returned them, used as a cache key.
    pub plugin_key: Value,
    pub token: Option<String>,
    /// A client certificate and its key, in PEM format.
    certificate: Option<(String, String)>,
    /// When the credentials expire. If `None`, they are used until the server rejects them.
    pub expires_at: Option<Timestamp>,
    /// When the credentials should be refreshed.
    pub refresh_at: Option<Timestamp>,
}

impl Credentials {
    /// Returns credentials without a certificate that were obtained at `now`.
    pub(super) fn new(
        plugin_key: Value,
        token: Option<String>,
        expires_at: Option<Timestamp>,
        now: Timestamp,
    ) -> Self {
        let refresh_at =
            |expires_at| expires_at - REFRESH_MARGIN.min(now.duration_until(expires_at) / 2);
        Self {
            plugin_key,
            token,
            certificate: None,
            expires_at,
            refresh_at: expires_at.map(refresh_at),
        }
    }
}

/// Adds the credentials from the user's plugin to `user`, unless it has no plugin or other
/// credentials take precedence. Reuses `cached` if it came from the same plugin.
pub(super) async fn resolve_credentials(
    user: &mut AuthInfo,
    cached: Option<Credentials>,
) -> Result<Option<Credentials>, ConnectError> {
    let has_other_credentials = user.token.is_some()
        || user.token_file.is_some()
        || user.auth_provider.is_some()
        || user.client_certificate_data.is_some();
    let has_basic_auth = user.username.is_some() && user.password.is_some();
    let Some(exec) = user
        .exec
        .take()
        .filter(|_| !has_other_credentials && !has_basic_auth)
    else {
        return Ok(None);
    };
    let plugin_key = json!([exec, exec.cluster]);
    let credentials = match cached.filter(|cached| cached.plugin_key == plugin_key) {
        Some(cached) => cached,
        None => run(&exec, plugin_key).await.map_err(|why| {
            let command = exec.command.clone().unwrap_or_default();
            ConnectError::CredentialPlugin { command, why }
        })?,
    };
    user.token = credentials.token.clone().map(Into::into);
    if let Some((certificate, key)) = &credentials.certificate {
        user.client_certificate_data = Some(STANDARD.encode(certificate));
        user.client_key_data = Some(STANDARD.encode(key).into());
    }
    Ok(Some(credentials))
}

/// Runs the plugin. Error messages never include its output, which may contain secrets.
async fn run(exec: &ExecConfig, plugin_key: Value) -> Result<Credentials, String> {
    let has_terminal = io::stdin().is_terminal();
    let interactive = match exec.interactive_mode {
        Some(ExecInteractiveMode::Never) => false,
        Some(ExecInteractiveMode::Always) if !has_terminal => {
            return Err(
                "it requires interactive input, but standard input is not a terminal".to_owned(),
            );
        }
        _ => has_terminal,
    };
    let mut spec = json!({"interactive": interactive});
    if exec.provide_cluster_info {
        spec["cluster"] = json!(exec.cluster);
    }
    let info = json!({"apiVersion": exec.api_version, "kind": "ExecCredential", "spec": spec});
    let name = exec.command.as_deref().ok_or("no command is configured")?;
    let mut command = Command::new(name);
    let input = if interactive {
        Stdio::inherit
    } else {
        Stdio::null
    };
    command
        .args(exec.args.iter().flatten())
        .env("KUBERNETES_EXEC_INFO", info.to_string())
        .stdin(input())
        .stdout(Stdio::piped())
        .kill_on_drop(true);
    for variable in exec.env.iter().flatten() {
        if let (Some(name), Some(value)) = (variable.get("name"), variable.get("value")) {
            command.env(name, value);
        }
    }
    let mut child = command.spawn().map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => not_found_message(exec.install_hint.as_deref()),
        _ => format!("cannot start it: {error}"),
    })?;
    let mut output = Vec::new();
    let stdout = child.stdout.take().ok_or("cannot capture its output")?;
    let finished = async {
        stdout
            .take(MAX_OUTPUT_BYTES)
            .read_to_end(&mut output)
            .await?;
        child.wait().await
    };
    let time_limit = if interactive {
        INTERACTIVE_TIMEOUT
    } else {
        PLUGIN_TIMEOUT
    };
    let status = timeout(time_limit, finished)
        .await
        .map_err(|_| {
            format!(
                "it was killed after a timeout of {} s",
                time_limit.as_secs()
            )
        })?
        .map_err(|error| format!("cannot read its output: {error}"))?;
    if !status.success() {
        return Err(format!("it failed: {status}"));
    }
    parse_output(&output, plugin_key, Timestamp::now())
}

/// Returns the message for a missing plugin executable, with the kubeconfig's `installHint` if
/// there is one.
fn not_found_message(hint: Option<&str>) -> String {
    let hint = hint.unwrap_or("install it, or add it to PATH");
    let hint: Vec<&str> = hint
        .split(|c: char| c.is_whitespace() || c.is_control())
        .collect();
    let hint: String = hint.join(" ").chars().take(MAX_HINT_CHARS).collect();
    format!("executable not found; {}", hint.trim())
}

#[derive(Deserialize)]
struct ExecCredential {
    status: Option<Status>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Status {
    expiration_timestamp: Option<String>,
    token: Option<String>,
    client_certificate_data: Option<String>,
    client_key_data: Option<String>,
}

/// Parses the plugin's output. Like kubectl, this accepts YAML as well as JSON.
fn parse_output(output: &[u8], plugin_key: Value, now: Timestamp) -> Result<Credentials, String> {
    let parsed = serde_saphyr::from_slice::<ExecCredential>(output);
    // Omit the parser's message, because it quotes the output.
    let credential = parsed.map_err(|_| "its output is not a valid ExecCredential")?;
    let status = credential.status.ok_or("its output has no status field")?;
    let non_empty = |text: Option<String>| text.filter(|text| !text.is_empty());
    let token = non_empty(status.token);
    let certificate =
        non_empty(status.client_certificate_data).zip(non_empty(status.client_key_data));
    if token.is_none() && certificate.is_none() {
        return Err("its output has neither a token nor a certificate and key".to_owned());
    }
    let expiry = status.expiration_timestamp.as_deref().map(parse_expiry);
    let expires_at = expiry.transpose()?.flatten();
    Ok(Credentials {
        certificate,
        ..Credentials::new(plugin_key, token, expires_at, now)
    })
}

/// Returns `None` for the times that mean "never": Go's zero time in the year 1, and the year 9999,
/// whose end is beyond the range of `Timestamp`.
fn parse_expiry(text: &str) -> Result<Option<Timestamp>, &'static str> {
    match Pieces::parse(text).map(|pieces| pieces.date().year()) {
        Ok(1 | 9999) => Ok(None),
        _ => (text.parse().map(Some)).map_err(|_| "its expirationTimestamp is not a valid time"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: i64) -> Timestamp {
        Timestamp::from_second(1_900_000_000 + seconds).expect("timestamp is valid")
    }

    fn parse_status(status: &Value) -> Result<Credentials, String> {
        let output = json!({"kind": "ExecCredential", "status": status}).to_string();
        parse_output(output.as_bytes(), Value::Null, at(0))
    }

    #[test]
    fn credentials_are_refreshed_before_they_expire() {
        for (lifetime, refresh_at) in [(3600, 3480), (100, 50), (4, 2)] {
            let status = json!({"token": "t", "expirationTimestamp": at(lifetime).to_string()});
            let actual = parse_status(&status)
                .ok()
                .and_then(|credentials| credentials.refresh_at);
            assert_eq!(actual, Some(at(refresh_at)), "{lifetime}");
        }
        let lasting = parse_status(&json!({"token": "t"})).expect("a token");
        assert!(lasting.refresh_at.is_none() && lasting.expires_at.is_none());
    }

    #[test]
    fn first_and_last_year_mean_no_expiry() {
        let expiry = |text: &str| {
            let status = json!({"token": "t", "expirationTimestamp": text});
            parse_status(&status).map(|credentials| credentials.expires_at)
        };
        for text in [
            "9999-12-31T23:59:59Z",
            "9999-12-31T23:59:59.999999999-08:00",
            "0001-01-01T00:00:00Z",
        ] {
            assert_eq!(expiry(text), Ok(None), "{text}");
        }
        assert!(expiry("9999-13-01T00:00:00Z").is_err());
    }

    #[test]
    fn invalid_output_is_not_quoted_in_errors() {
        let key_alone = json!({"clientKeyData": "very-secret", "token": ""});
        let nonsense = parse_output(b"very-secret: [", Value::Null, at(0));
        for refused in [
            parse_status(&key_alone),
            parse_status(&Value::Null),
            nonsense,
        ] {
            let message = refused.err().expect("no credentials");
            assert!(!message.contains("secret"), "{message}");
        }
        let yaml = b"status:\n  token: t\n";
        assert!(parse_output(yaml, Value::Null, at(0)).is_ok());
    }

    #[tokio::test]
    async fn plugin_gets_exec_info_and_its_result_is_cached() {
        let dir = tempfile::tempdir().expect("temp directory is created");
        let runs = dir.path().join("runs");
        let script = r#"echo >> "$RUNS"; echo "{status: {token: '$KUBERNETES_EXEC_INFO'}}""#;
        let user = || AuthInfo {
            exec: Some(ExecConfig {
                api_version: Some("client.authentication.k8s.io/v1".into()),
                command: Some("sh".into()),
                args: Some(vec!["-c".into(), script.into()]),
                env: Some(vec![
                    [
                        ("name".into(), "RUNS".into()),
                        ("value".into(), runs.display().to_string()),
                    ]
                    .into(),
                ]),
                interactive_mode: Some(ExecInteractiveMode::Never),
                ..ExecConfig::default()
            }),
            ..AuthInfo::default()
        };
        let first = resolve_credentials(&mut user(), None)
            .await
            .expect("plugin succeeds");
        let token = first.as_ref().and_then(|first| first.token.clone());
        let exec_info: Value = serde_json::from_str(&token.expect("a token")).expect("JSON");
        assert_eq!(exec_info["spec"], json!({"interactive": false}));
        let mut again = user();
        resolve_credentials(&mut again, first)
            .await
            .expect("cached credentials are reused");
        assert!(again.token.is_some() && again.exec.is_none());
        assert_eq!(std::fs::read_to_string(&runs).expect("plugin ran"), "\n");

        let mut failing = user();
        failing.exec.as_mut().expect("a plugin").args = Some(vec!["-c".into(), "exit 3".into()]);
        let refused = resolve_credentials(&mut failing, None).await.err();
        let message = refused.expect("plugin fails").to_string();
        assert!(
            message.contains("\"sh\"") && message.contains("exit status: 3"),
            "{message}"
        );

        let exec = ExecConfig {
            command: Some("no-such-cloud".into()),
            install_hint: Some("Get it from\n\u{1b}[1mthe cloud".into()),
            ..ExecConfig::default()
        };
        let mut absent = AuthInfo {
            exec: Some(exec),
            ..AuthInfo::default()
        };
        let refused = resolve_credentials(&mut absent, None).await.err();
        let message = refused.expect("plugin is missing").to_string();
        let hint = "\"no-such-cloud\" returned no credentials: executable not found; Get it \
             from  [1mthe cloud";
        assert!(message.ends_with(hint), "{message}");
    }
}
