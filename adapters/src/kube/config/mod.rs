//! Finding the cluster and the credentials, as kubectl does; saying whose fault it is when that fails.

#[cfg(test)]
pub(super) mod cases;
mod client;
mod context;
mod error;
mod file;
mod source;
#[cfg(test)]
mod tests;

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

/// For how long a token from a file is used before the file is read again, as by kubectl.
const TOKEN_FILE_TTL: SignedDuration = SignedDuration::from_secs(60);

/// Where to look for the cluster. Each that is None is found as kubectl finds it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KubeOptions {
    /// The kubeconfig file; else those that `KUBECONFIG` lists, `~/.kube/config`, or the pod's service account.
    pub kubeconfig: Option<PathBuf>,
    /// The context in it; else its current one.
    pub context: Option<String>,
    /// The namespace; else the context's, the pod's own, or `default`.
    pub namespace: Option<String>,
}

/// A configuration with its credentials, and what they are of.
pub(super) struct LoadedConfig {
    pub config: Config,
    source: ConfigSource,
    /// Where a plugin gave them.
    credentials: Option<Credentials>,
    loaded_at: Timestamp,
}

impl LoadedConfig {
    /// Where these options lead.
    pub(super) async fn load(options: &KubeOptions) -> Result<Self, ConnectError> {
        let source = ConfigSource::new(options, &Environment::current())?;
        Self::load_from(source, None).await
    }

    /// What is there by now. Credentials that a plugin gave are kept where they are accepted, until it is time for others; with
    /// `to_the_end` until they have run out.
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
        // Some remove the file with their token once it was read.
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
        let credentials = plugin::resolve_credentials(&mut config.auth_info, cached).await?;
        Ok(Self {
            config,
            source,
            credentials,
            loaded_at: Timestamp::now(),
        })
    }

    /// Whether a plugin gave the credentials.
    pub(super) fn uses_plugin(&self) -> bool {
        self.credentials.is_some()
    }

    /// When its credentials run out, as far as that is known.
    pub(super) fn expires_at(&self) -> Option<Timestamp> {
        self.credentials.as_ref()?.expires_at
    }

    /// When it is time for others.
    pub(super) fn refresh_at(&self) -> Option<Timestamp> {
        if let Some(credentials) = &self.credentials {
            return credentials.refresh_at;
        }
        // In a pod, there is none but in the file: the client reads that itself.
        let user = &self.config.auth_info;
        let from_file = user.token_file.is_some() && user.token.is_some();
        from_file.then(|| self.loaded_at + TOKEN_FILE_TTL)
    }

    /// Whether it leads to the same server in the same way.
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
        // It may run a command, and kube waits for that on the spot.
        let result = tokio::task::spawn_blocking(|| build_client(config));
        match tokio::time::timeout(plugin::PLUGIN_TIMEOUT, result).await {
            Ok(Ok(result)) => result,
            Ok(Err(_)) | Err(_) => Err(ConnectError::Credentials),
        }
    }
}

/// The API server's address, without what a URL may hold besides.
pub(super) fn address(config: &Config) -> String {
    let url = &config.cluster_url;
    let host = url.host().unwrap_or("?");
    let scheme = url.scheme_str().unwrap_or("https");
    let port = url.port_u16().map(|port| format!(":{port}"));
    format!("{scheme}://{host}{}", port.unwrap_or_default())
}
