//! Why there is no way to a cluster.

use std::path::PathBuf;

/// Why there is no connection to a cluster: whose fault that is, and the way out. Holds no credentials.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConnectError {
    /// Nothing says where the cluster is.
    #[error(
        "no cluster is configured: there is no {looked_at}, and this is no pod with a service account; \
         give a kubeconfig by --kubeconfig or KUBECONFIG"
    )]
    NotConfigured {
        /// What was looked for.
        looked_at: String,
    },
    /// A kubeconfig can't be read.
    #[error("kubeconfig {} cannot be read: {why}", path.display())]
    Unreadable {
        /// Which.
        path: PathBuf,
        /// The system's reason.
        why: String,
    },
    /// A kubeconfig, or what it refers to, is not as it should be.
    #[error("the kubeconfig is not usable: {what}; `kubectl config view` shows what it says")]
    Unusable {
        /// What is wrong.
        what: String,
    },
    /// There is no such context.
    #[error("the kubeconfig has no context {name:?}; `kubectl config get-contexts` lists them")]
    NoSuchContext {
        /// Which.
        name: String,
    },
    /// No context was given, and the kubeconfig has no current one.
    #[error(
        "the kubeconfig has no current context; name one, or set it by `kubectl config use-context`"
    )]
    NoContext,
    /// The pod's service account can't be used.
    #[error("the pod's service account is not usable: {what}; is its token mounted?")]
    ServiceAccount {
        /// What is wrong.
        what: String,
    },
    /// The credential plugin, token file or auth provider of the kubeconfig's user gave nothing.
    #[error(
        "the kubeconfig's user gives no credentials: its plugin, token file or provider failed; `kubectl auth whoami` shows more"
    )]
    Credentials,
    /// No connection, or no credentials from the kubeconfig's plugin.
    #[error("{}", unreachable_message(server, why))]
    Unreachable {
        /// The API server's address, or the plugin's command.
        server: String,
        /// The reason given by network or TLS, or what is wrong with the plugin: nothing of what it printed.
        why: String,
    },
    /// No answer in time.
    #[error("{server} did not answer within {seconds} s; is that the right cluster, and is it up?")]
    TimedOut {
        /// The API server's address.
        server: String,
        /// How long was waited.
        seconds: u64,
    },
    /// The server does not know us.
    #[error(
        "{server} does not accept the credentials (401): they have expired or are for another cluster; log in anew"
    )]
    Unauthorized {
        /// The API server's address.
        server: String,
    },
    /// Something answers, but not as an API server does.
    #[error("{server} answers, but not as a Kubernetes API server does (HTTP {code})")]
    NotKubernetes {
        /// Its address.
        server: String,
        /// Its status code.
        code: u16,
    },
}

fn unreachable_message(server: &str, reason: &str) -> String {
    match server.contains("://") {
        true => {
            format!(
                "{server} cannot be reached: {reason}; is that the right cluster, and is it up?"
            )
        }
        false => {
            format!("the kubeconfig's credential plugin {server:?} gives no credentials: {reason}")
        }
    }
}
