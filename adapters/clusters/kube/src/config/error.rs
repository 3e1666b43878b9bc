//! Errors from connecting to a cluster.

use std::path::PathBuf;

/// Why connecting to a cluster failed. Messages name the cause, suggest a fix, and never contain
/// credentials.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ConnectError {
    /// No kubeconfig or service account was found.
    #[error(
        "no cluster is configured: found no {looked_at} and no pod service account; specify a \
         kubeconfig with --kubeconfig or KUBECONFIG"
    )]
    NotConfigured {
        /// A description of the location that was searched.
        looked_at: String,
    },
    /// A kubeconfig can't be read.
    #[error("cannot read kubeconfig {}: {why}", path.display())]
    Unreadable {
        /// The file's path.
        path: PathBuf,
        /// The underlying error.
        why: String,
    },
    /// A kubeconfig, or a file that it refers to, is invalid.
    #[error("invalid kubeconfig: {what}; inspect it with `kubectl config view`")]
    Unusable {
        /// A description of the problem.
        what: String,
    },
    /// The requested context does not exist.
    #[error(
        "the kubeconfig has no context {name:?}; list the contexts with `kubectl config \
         get-contexts`"
    )]
    NoSuchContext {
        /// The context's name.
        name: String,
    },
    /// No context was given, and the kubeconfig has no current one.
    #[error(
        "the kubeconfig has no current context; specify a context, or set one with `kubectl \
         config use-context`"
    )]
    NoContext,
    /// The pod's service account can't be used.
    #[error("the pod's service account is not usable: {what}; is its token mounted?")]
    ServiceAccount {
        /// A description of the problem.
        what: String,
    },
    /// The credential plugin, token file or auth provider of the kubeconfig's user returned no
    /// credentials.
    #[error(
        "cannot get credentials for the kubeconfig's user: its plugin, token file or auth \
         provider failed; run `kubectl auth whoami` for details"
    )]
    Credentials,
    /// The kubeconfig's credential plugin failed.
    #[error("the kubeconfig's credential plugin {command:?} returned no credentials: {why}")]
    CredentialPlugin {
        /// The plugin's command.
        command: String,
        /// How the plugin failed. Never includes the plugin's output.
        why: String,
    },
    /// No connection to the API server could be established, or it was lost.
    #[error("{server} cannot be reached: {why}; is that the right cluster, and is it up?")]
    Unreachable {
        /// The API server's address.
        server: String,
        /// The network or TLS error.
        why: String,
    },
    /// The server did not respond in time.
    #[error(
        "{server} did not respond within {seconds} s; is that the right cluster, and is it up?"
    )]
    TimedOut {
        /// The API server's address.
        server: String,
        /// The timeout, in seconds.
        seconds: u64,
    },
    /// The server rejected the credentials.
    #[error(
        "{server} rejected the credentials (401): they have expired or are for another cluster; \
         log in again"
    )]
    Unauthorized {
        /// The API server's address.
        server: String,
    },
    /// The server responded, but is not a Kubernetes API server.
    #[error("{server} responded, but does not appear to be a Kubernetes API server (HTTP {code})")]
    NotKubernetes {
        /// The server's address.
        server: String,
        /// The HTTP status code of the response.
        code: u16,
    },
}

impl ConnectError {
    /// Returns `true` if the server, or a proxy in front of it, may just not be up yet. A service
    /// mesh sidecar refuses connections or responds with 503 until it has started.
    #[must_use]
    pub fn is_transient(&self) -> bool {
        matches!(
            self,
            Self::Unreachable { .. }
                | Self::TimedOut { .. }
                | Self::NotKubernetes {
                    code: 502..=504,
                    ..
                }
        )
    }
}

pub(super) fn unusable(what: impl Into<String>) -> ConnectError {
    ConnectError::Unusable { what: what.into() }
}
