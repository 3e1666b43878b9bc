//! Gives executors their credentials. On Kubernetes, everyone with the role `view` can read a pod,
//! so its credentials are in a Secret, of which it refers only to its own keys.

#[cfg(feature = "tokens")]
use crate::token::{ExecutorTokens, TOKEN_ENV_VAR, token_digest};
use evenkeel_core::{ExecutorId, Name, Uid, fleet::SecretId};
use evenkeel_port::{Request, template::Extras};

/// The environment variable with the secret that an engine shares with all its executors.
pub const SECRET_ENV_VAR: &str = "EVENKEEL_EXECUTOR_SECRET";

/// The sources of the executors' credentials.
#[derive(Clone, Default)]
pub struct Credentials {
    /// Derives the executors' control API tokens, if the API requires a token.
    #[cfg(feature = "tokens")]
    pub tokens: Option<ExecutorTokens>,
    /// The value of [`SECRET_ENV_VAR`].
    pub shared: Option<String>,
    /// Whether the cluster has Secrets.
    pub has_secrets: bool,
}

impl Credentials {
    /// Returns each of an executor's environment variables, with its key in the Secret and its value.
    fn entries(&self, executor: ExecutorId) -> Vec<(&'static str, String, String)> {
        let shared = self.shared.iter().cloned();
        let entries = shared.map(|it| (SECRET_ENV_VAR, "secret".to_owned(), it));
        #[cfg(feature = "tokens")]
        let entries = entries.chain(self.tokens.iter().map(|tokens| {
            let key = format!("token-{executor}");
            (TOKEN_ENV_VAR, key, tokens.token_for(executor))
        }));
        #[cfg(not(feature = "tokens"))]
        let _ = executor;
        entries.collect()
    }

    /// Returns whether pods refer to Secrets.
    #[must_use]
    pub fn need_secrets(&self) -> bool {
        self.has_secrets && !self.entries(ExecutorId::new(1, 1)).is_empty()
    }

    fn secret_name(&self, fleet: &str, SecretId { incarnation, index }: SecretId) -> Name {
        let name = format!("{fleet}-exec-{incarnation}-secret-{index}");
        // A recreated fleet reuses ids, possibly with other credentials. The token keeps the digest
        // from revealing the shared secret.
        #[cfg(feature = "tokens")]
        if self.tokens.is_some() {
            let entries = self.entries(ExecutorId::new(incarnation, 0));
            let values: String = entries.into_iter().map(|(.., value)| value).collect();
            return format!("{name}-{}", &token_digest(values.as_bytes())[..8]).into();
        }
        name.into()
    }

    /// Adds the executor's credentials to its new pod, or references to them.
    pub fn add_to(&self, extras: &mut Extras, fleet: &str, executor: ExecutorId) {
        for (variable, key, value) in self.entries(executor) {
            if self.has_secrets {
                let name = self.secret_name(fleet, SecretId::of(executor));
                extras.secret_variables.push((variable, name, key));
            } else {
                extras.variables.push((variable, value));
            }
        }
    }

    /// Builds the request that creates a Secret.
    #[must_use]
    pub fn secret(&self, fleet: &str, id: SecretId, owners: &[(ExecutorId, Uid)]) -> Request {
        let executors = (id.sequences()).map(|it| ExecutorId::new(id.incarnation, it));
        let entries = executors.flat_map(|executor| self.entries(executor));
        let owners = owners.iter();
        Request::CreateSecret {
            name: self.secret_name(fleet, id),
            owners: owners
                .map(|(it, uid)| (it.pod_name(fleet), uid.clone()))
                .collect(),
            data: entries.map(|(_, key, value)| (key, value)).collect(),
        }
    }
}
