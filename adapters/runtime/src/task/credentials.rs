//! Gives executors their credentials. On Kubernetes, everyone with the role `view` can read a pod,
//! so its credentials are in a Secret that it owns.

use super::{Task, TaskResult};
#[cfg(feature = "tokens")]
use crate::token::{ExecutorTokens, TOKEN_ENV_VAR, token_digest};
use evenkeel_core::{
    ExecutorId, Name, Uid,
    input::Failure,
    observed::{Outcome, Refusal},
    secrets::{Attempt, PendingSecrets},
};
use evenkeel_port::{Cluster, Request, template::Extras};
use std::{sync::Arc, time::Duration};
use tokio::{
    sync::Semaphore,
    time::{sleep, timeout},
};

/// The environment variable with the secret that an engine shares with all its executors.
pub const SECRET_ENV_VAR: &str = "EVENKEEL_EXECUTOR_SECRET";

const MAX_CONCURRENT_CREATES: usize = 64;

/// The sources of the executors' credentials.
#[derive(Default)]
pub(crate) struct Credentials {
    /// Derives the executors' control API tokens, if the API requires a token.
    #[cfg(feature = "tokens")]
    pub tokens: Option<ExecutorTokens>,
    /// The value of [`SECRET_ENV_VAR`].
    pub shared: Option<String>,
}

/// The credentials of one executor.
struct Secret {
    name: Name,
    /// Each environment variable, with its key in the Secret and its value.
    entries: Vec<(&'static str, &'static str, String)>,
}

impl Credentials {
    fn of(&self, fleet: &str, executor: ExecutorId) -> Secret {
        let shared = self.shared.iter().cloned();
        let secret = Secret {
            name: format!("{}-secret", executor.pod_name(fleet)).into(),
            entries: shared.map(|it| (SECRET_ENV_VAR, "secret", it)).collect(),
        };
        #[cfg(feature = "tokens")]
        if let Some(tokens) = &self.tokens {
            let (token, mut entries) = (tokens.token_for(executor), secret.entries);
            // A recreated fleet reuses the names of pods, possibly with other tokens.
            let suffix = &token_digest(token.as_bytes())[..8];
            let name = format!("{}-{suffix}", executor.pod_name(fleet)).into();
            entries.push((TOKEN_ENV_VAR, "token", token));
            return Secret { name, entries };
        }
        secret
    }
}

impl Secret {
    fn into_request(self, pod: Option<(Name, Uid)>) -> Request {
        let entries = self.entries.into_iter();
        let data = entries.map(|(_, key, value)| (key.to_owned(), value));
        Request::CreateSecret {
            name: self.name,
            pod,
            data: data.collect(),
        }
    }
}

/// The state of a fleet whose pods have Secrets.
pub(crate) struct Secrets {
    pending: PendingSecrets,
    /// Whether the latest create has succeeded. Otherwise, a dry run precedes each new pod.
    are_accepted: bool,
    creates: Arc<Semaphore>,
}

impl Secrets {
    /// Returns `None` if the cluster has no Secrets, or the executors have no credentials.
    pub fn new(cluster: &dyn Cluster, credentials: &Credentials) -> Option<Self> {
        let sample = credentials.of(cluster.fleet(), ExecutorId::new(1, 1));
        (cluster.info().has_secrets && !sample.entries.is_empty()).then(|| Self {
            pending: PendingSecrets::default(),
            are_accepted: false,
            creates: Arc::new(Semaphore::new(MAX_CONCURRENT_CREATES)),
        })
    }
}

/// Sends the dry run of a Secret. Returns why its pod must not be created, since it could not start.
pub(super) async fn check_secret(cluster: &dyn Cluster, dry_run: Request) -> Option<Refusal> {
    match cluster.submit(dry_run).await {
        Outcome::Refused(Refusal::QuotaRace) => None,
        Outcome::Refused(refusal) => Some(refusal),
        Outcome::Unclear(error) => Some(Refusal::NotSent(error)),
        _ => None,
    }
}

impl Task {
    fn secret_of(&self, executor: ExecutorId) -> Secret {
        self.credentials.of(self.cluster.fleet(), executor)
    }

    /// Adds the executor's credentials to its new pod, or references to them.
    pub(super) fn add_credentials(&self, executor: ExecutorId, extras: &mut Extras) {
        let Secret { name, entries } = self.secret_of(executor);
        for (variable, key, value) in entries {
            match self.secrets {
                Some(_) => extras.secret_variables.push((variable, name.clone(), key)),
                None => extras.variables.push((variable, value)),
            }
        }
    }

    /// Records that a new pod needs its Secret. Returns the dry run for [`check_secret`], if it is
    /// in doubt whether the cluster accepts Secrets.
    pub(super) fn expect_secret(
        &mut self,
        executor: ExecutorId,
        manifest: &str,
    ) -> Option<Request> {
        self.secrets.as_ref()?;
        let secret = self.secret_of(executor);
        // A template can turn Evenkeel's variables off.
        let secrets = (self.secrets.as_mut()).filter(|_| manifest.contains(&*secret.name))?;
        secrets.pending.add(executor);
        (!secrets.are_accepted).then(|| secret.into_request(None))
    }

    /// Starts to create the Secrets that are due.
    pub(super) fn create_secrets(&mut self) {
        let Some(secrets) = &mut self.secrets else {
            return;
        };
        let (snapshot, creates) = (self.controller.snapshot(), secrets.creates.clone());
        for attempt in secrets.pending.take_due(snapshot) {
            let pod = attempt.executor.pod_name(self.cluster.fleet());
            let request =
                (self.secret_of(attempt.executor)).into_request(Some((pod, attempt.uid.clone())));
            let (permit, time_limit) = (self.write_permits.issue(snapshot), self.request_timeout());
            let (cluster, creates) = (self.cluster.clone(), creates.clone());
            self.tasks.spawn(async move {
                let _turn = creates.acquire().await;
                let outcome = match permit
                    .run(timeout(time_limit, cluster.submit(request)))
                    .await
                {
                    Some(Ok(outcome)) => outcome,
                    Some(Err(_)) => Outcome::Unclear(Failure::TimedOut.into()),
                    None => Outcome::Refused(Refusal::TooLate),
                };
                TaskResult::Secret(attempt, outcome)
            });
        }
    }

    pub(super) fn on_secret_result(&mut self, attempt: Attempt, outcome: &Outcome) {
        let is_accepted = matches!(outcome, Outcome::Done { .. } | Outcome::Exists(_));
        if let Some(secrets) = &mut self.secrets {
            secrets.are_accepted = is_accepted;
        }
        if !is_accepted && attempt.retries == 1 {
            let executor = attempt.executor;
            tracing::warn!(target: "evenkeel::runtime::task", %executor, ?outcome, "cannot create the Secret of a pod; retrying");
        }
        if let Some(delay) = attempt.retry_after(outcome) {
            self.tasks.spawn(async move {
                sleep(Duration::from_millis(delay.0)).await;
                TaskResult::RetrySecret(attempt)
            });
        }
    }

    pub(super) fn retry_secret(&mut self, attempt: &Attempt) {
        if let Some(secrets) = &mut self.secrets {
            secrets.pending.retry(self.controller.snapshot(), attempt);
        }
        self.create_secrets();
    }
}
