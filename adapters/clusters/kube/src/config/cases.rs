//! Loads the kubeconfig test cases in `cases.yaml` and writes them out as files.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde::Deserialize;
use std::{collections::BTreeMap, fs, os::unix::fs::PermissionsExt, path::Path};

#[derive(Deserialize)]
pub struct Table {
    pub cases: Vec<Case>,
    /// Proxy test cases: environment variables, plus the server URL (`to`) and the expected proxy
    /// (`of`).
    pub proxies: Vec<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Case {
    pub case: String,
    cluster: Option<String>,
    user: Option<String>,
    context: Option<String>,
    more: Option<String>,
    #[serde(default)]
    files: BTreeMap<String, String>,
    /// The value of `KUBECONFIG`, for cases with several files.
    pub list: Option<String>,
    pub kubectl: String,
    evenkeel: Option<String>,
}

/// Values substituted for the placeholders in a test case.
pub struct Placeholders<'a> {
    /// `https://HOST:PORT`.
    pub server: &'a str,
    pub token: &'a str,
    pub other_token: &'a str,
    /// The server's CA certificate, in PEM format.
    pub authority: &'a str,
}

pub fn table() -> Table {
    serde_saphyr::from_str(include_str!("cases.yaml")).expect("cases.yaml is valid")
}

impl Case {
    pub fn evenkeel(&self) -> &str {
        self.evenkeel.as_deref().unwrap_or(&self.kubectl)
    }

    /// Writes the case's files to `dir` and returns the value for `KUBECONFIG`.
    pub fn write(&self, dir: &Path, placeholders: &Placeholders<'_>) -> String {
        let data = STANDARD.encode(placeholders.authority);
        let lines: Vec<_> = data
            .as_bytes()
            .chunks(76)
            .map(String::from_utf8_lossy)
            .collect();
        let substitute = |text: &str| {
            text.replace("SERVER", placeholders.server)
                .replace(
                    "ADDRESS",
                    placeholders.server.trim_start_matches("https://"),
                )
                .replace("TOKEN", placeholders.token)
                .replace("OTHER", placeholders.other_token)
                .replace("WRAPPED", &lines.join("\\n"))
                .replace("DATA", &data)
                .replace("FOLDER", &dir.display().to_string())
        };
        let write = |name: &str, text: &str| {
            fs::write(dir.join(name), substitute(text)).expect("file is written")
        };
        fs::create_dir_all(dir.join("bin")).expect("directory is created");
        fs::create_dir_all(dir.join("with space")).expect("directory is created");
        write("tok", "TOKEN\n");
        let authority = dir.join("with space/ca é.crt");
        fs::write(authority, placeholders.authority).expect("file is written");
        // The sections are not a certificate, not base64, and not terminated.
        let (begin, end) = ("-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----");
        let malformed = format!("{begin}\nAAAA\n{end}\n{begin}\n%\n{end}\n{begin}\nAAAA\n");
        write("malformed.crt", &malformed);
        let bundle = [&malformed, placeholders.authority, &malformed].concat();
        fs::write(dir.join("bundle.crt"), bundle).expect("file is written");
        let plugin_script = |version: &str| {
            let api = format!("client.authentication.k8s.io/{version}");
            format!(
                r#"echo '{{"apiVersion": "{api}", "kind": "ExecCredential", "status": {{"token": "TOKEN", "expirationTimestamp": '"${{EXPIRY:-null}}"'}}}}'"#
            )
        };
        let cluster_info_script = r#"case "$KUBERNETES_EXEC_INFO" in *'"server":"SERVER"'*) exec FOLDER/bin/plug;; esac; exit 1"#;
        for (name, script) in [
            ("bin/plug", &*plugin_script("v1")),
            ("bin/plug-beta", &plugin_script("v1beta1")),
            ("bin/asks", cluster_info_script),
        ] {
            write(name, &format!("#!/bin/sh\n{script}\n"));
            let mode = fs::Permissions::from_mode(0o755);
            fs::set_permissions(dir.join(name), mode).expect("script is made executable");
        }
        for (name, text) in &self.files {
            write(name, text);
        }
        if self.files.is_empty() {
            let part =
                |part: &Option<String>, default: &str| part.clone().unwrap_or(default.to_owned());
            let cluster = part(
                &self.cluster,
                "server: 'SERVER', insecure-skip-tls-verify: true",
            );
            let (user, context) = (part(&self.user, "token: TOKEN"), part(&self.context, ""));
            let more = part(&self.more, "");
            write(
                "k",
                &format!(
                    "apiVersion: v1\nkind: Config\ncurrent-context: a\nclusters: [{{name: c, cluster: {{{cluster}}}}}]\n\
                users: [{{name: u, user: {{{user}}}}}]\ncontexts: [{{name: a, context: {{cluster: c, user: u, {context}}}}}]\n{more}\n"
                ),
            );
        }
        let list = self.list.as_deref().unwrap_or("k").split(':');
        let path = |name: &str| match name {
            "" => String::new(),
            name => dir.join(name).display().to_string(),
        };
        list.map(path).collect::<Vec<_>>().join(":")
    }
}
