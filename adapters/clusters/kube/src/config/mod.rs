//! Locates the cluster and its credentials as kubectl does, with errors that identify the cause of
//! a failure.

#[cfg(test)]
pub(super) mod cases;
mod client;
mod context;
mod document;
mod error;
mod file;
mod oidc;
mod source;
#[cfg(test)]
mod test_server;
#[cfg(test)]
mod tests;
mod tls;

pub use self::error::ConnectError;
pub(super) use self::source::{in_cluster, own_namespace};

use self::{
    client::build_client,
    source::{ConfigSource, Environment},
};
use super::plugin::{self, Credentials};
use jiff::{SignedDuration, Timestamp};
use kube::{Client, Config};
use std::path::PathBuf;

/// How long a token from a file is used before the file is reread. Matches kubectl.
const TOKEN_FILE_TTL: SignedDuration = SignedDuration::from_secs(60);

/// Options for locating the cluster. Fields that are `None` use kubectl's defaults.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KubeOptions {
    /// The kubeconfig file. Defaults to the files in `KUBECONFIG`, then `~/.kube/config`, then the
    /// pod's service account.
    pub kubeconfig: Option<PathBuf>,
    /// The kubeconfig context. Defaults to the current context.
    pub context: Option<String>,
    /// The namespace. Defaults to the context's namespace, the pod's own namespace, or `default`.
    pub namespace: Option<String>,
}

/// A client config with its credentials, and the source that it was loaded from.
pub(super) struct LoadedConfig {
    pub config: Config,
    source: ConfigSource,
    /// Set if the credentials came from a plugin.
    credentials: Option<Credentials>,
    loaded_at: Timestamp,
}

impl LoadedConfig {
    /// Loads the config that `options` select.
    pub(super) async fn load(options: &KubeOptions) -> Result<Self, ConnectError> {
        let source = ConfigSource::new(options, &Environment::current())?;
        Self::load_from(source, None).await
    }

    /// Reloads the config from the same source. If `accepted` is true, plugin credentials are
    /// reused until their refresh time, or with `keep_until_expiry` until they expire.
    pub(super) async fn reload(
        &self,
        accepted: bool,
        keep_until_expiry: bool,
    ) -> Result<Self, ConnectError> {
        let is_reusable = |credentials: &Credentials| {
            let end = if keep_until_expiry {
                credentials.expires_at
            } else {
                credentials.refresh_at
            };
            accepted && end.is_none_or(|end| end > Timestamp::now())
        };
        let cached = self.credentials.clone().filter(is_reusable);
        let mut loaded = Self::load_from(self.source.clone(), cached).await?;
        // Some setups delete the token file after it has been read, so keep the previous token.
        let (user, before) = (&mut loaded.config.auth_info, &self.config.auth_info);
        let same_file = user.token_file.is_some() && user.token_file == before.token_file;
        if accepted && same_file && user.token.is_none() {
            user.token.clone_from(&before.token);
        }
        Ok(loaded)
    }

    async fn load_from(
        mut source: ConfigSource,
        cached: Option<Credentials>,
    ) -> Result<Self, ConnectError> {
        let mut config = source.read()?;
        let credentials = if oidc::can_refresh(&config.auth_info) {
            // Another client of this process may be replacing the refresh token in the file.
            let _guard = oidc::REFRESH_LOCK.lock().await;
            config = source.read()?;
            oidc::resolve_credentials(&mut config.auth_info, cached, &source).await?
        } else {
            plugin::resolve_credentials(&mut config.auth_info, cached).await?
        };
        Ok(Self {
            config,
            source,
            credentials,
            loaded_at: Timestamp::now(),
        })
    }

    /// Returns whether the credentials came from a plugin.
    pub(super) fn uses_plugin(&self) -> bool {
        self.credentials.is_some()
    }

    /// Returns when the credentials expire, if known.
    pub(super) fn expires_at(&self) -> Option<Timestamp> {
        self.credentials.as_ref()?.expires_at
    }

    /// Returns when the credentials should be refreshed.
    pub(super) fn refresh_at(&self) -> Option<Timestamp> {
        if let Some(credentials) = &self.credentials {
            return credentials.refresh_at;
        }
        // An in-cluster config has only a token file and no `token`; the client rereads that file
        // itself.
        let user = &self.config.auth_info;
        let from_file = user.token_file.is_some() && user.token.is_some();
        from_file.then(|| self.loaded_at + TOKEN_FILE_TTL)
    }

    /// Returns whether both configs have the same server, TLS settings, proxy and credentials.
    pub(super) fn is_equivalent(&self, previous: &Self) -> bool {
        let (this, other) = (&self.config, &previous.config);
        let user = |config: &Config| serde_json::to_value(&config.auth_info).ok();
        this.cluster_url == other.cluster_url
            && this.root_cert == other.root_cert
            && this.tls_server_name == other.tls_server_name
            && this.accept_invalid_certs == other.accept_invalid_certs
            && this.proxy_url == other.proxy_url
            && user(this) == user(other)
    }

    pub(super) async fn client(&self) -> Result<Client, ConnectError> {
        let config = self.config.clone();
        if config.auth_info.auth_provider.is_none() {
            return build_client(config);
        }
        // An auth provider may run a command, and kube blocks the thread while waiting for it.
        let result = tokio::task::spawn_blocking(|| build_client(config));
        match tokio::time::timeout(plugin::PLUGIN_TIMEOUT, result).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) | Err(_) => Err(ConnectError::Credentials),
        }
    }
}

/// Returns the API server's scheme, host and port, without any user info or path.
pub(super) fn address(config: &Config) -> String {
    let url = &config.cluster_url;
    let host = url.host().unwrap_or("?");
    let scheme = url.scheme_str().unwrap_or("https");
    let port = url.port_u16().map(|port| format!(":{port}"));
    format!("{scheme}://{host}{}", port.unwrap_or_default())
}
