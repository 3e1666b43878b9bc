//! `cluster: kube`: connects to the API server with the file's settings, and checks the owner.

use super::{Backend, CurrentState, list_error, probe};
use crate::{Definition, Error, Options};
use evenkeel_api::{
    expiry::{explain_cause, explain_refusal},
    owner::Owner,
};
use evenkeel_core::input::{Failure, Shutdown};
use evenkeel_kube::{self as kube, ConnectError, KubeCluster};
use evenkeel_port::{
    Cluster, LeaseError, LeaseRequest, ListParams,
    admission::{Admission as _, Report},
    util::lock,
};
use std::{
    pin::pin,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::timeout;

/// How long to wait for the cluster at startup before logging a waiting message.
const WAIT_MESSAGE_DELAY: Duration = Duration::from_secs(2);
/// The time limit for listing the obstacles, once the start has failed.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);
/// Default subject of the waiting message.
const DEFAULT_WAIT_SUBJECT: &str = "the cluster";

pub(super) async fn open(
    definition: &Definition,
    options: &Options,
) -> Result<(Backend, String), Error> {
    let startup = Startup::new(definition, options);
    startup.wait_for(startup.open()).await
}

pub(super) async fn inspect(
    definition: &Definition,
    options: &Options,
) -> Result<CurrentState, Error> {
    let startup = Startup::new(definition, options);
    let (cluster, location) = startup.wait_for(startup.connect()).await?;
    // Someone who may only read can still preview a run.
    if let Err(error) = startup.check_default_owner(&cluster).await {
        options.warn(&error.to_string());
    }
    let request = ListParams {
        all: false,
        claims: definition.file().config.uses_claims(),
    };
    let request_timeout = startup.request_timeout();
    let lease = timeout(request_timeout, cluster.lease(LeaseRequest::Get));
    let (listing, lease) = tokio::join!(cluster.list(request, request_timeout), lease);
    let lease = match lease {
        Ok(Ok(lease)) => Ok(lease),
        Ok(Err(LeaseError::Absent | LeaseError::Conflict)) => Ok(None),
        Ok(Err(LeaseError::Failed(reason))) => Err(reason),
        Err(_) => Err(Failure::TimedOut),
    };
    Ok(CurrentState {
        location,
        listing: listing.map_err(|reason| list_error(&reason.failure))?,
        lease,
    })
}

/// The requests that precede the start of a fleet.
struct Startup<'a> {
    definition: &'a Definition,
    options: &'a Options,
    /// The subject of the waiting message, or `None` once a more specific message has been logged.
    waiting_for: Mutex<Option<&'static str>>,
}

impl<'a> Startup<'a> {
    fn new(definition: &'a Definition, options: &'a Options) -> Self {
        Self {
            definition,
            options,
            waiting_for: Mutex::new(Some(DEFAULT_WAIT_SUBJECT)),
        }
    }

    fn request_timeout(&self) -> Duration {
        Duration::from_millis(self.definition.file().config.growing.request_timeout.0)
    }

    /// Fails if the executors need an owner that the cluster does not allow.
    async fn check_default_owner(&self, cluster: &KubeCluster) -> Result<(), Error> {
        let file = self.definition.file();
        if file.owner.is_some() || file.shutdown == Some(Shutdown::Leave) {
            return Ok(());
        }
        cluster.set_samples(self.definition.settings.builder().samples());
        match timeout(self.request_timeout(), cluster.check_default_owner()).await {
            Ok(Err(reason)) => Err(Error::Invalid(match self.obstacles(cluster).await {
                Some(report) => format!("{}\n{report}", explain_cause(&reason)),
                None => explain_refusal(&reason),
            })),
            _ => Ok(()),
        }
    }

    /// Lists all that keeps the fleet from starting, so that one attempt reveals it.
    async fn obstacles(&self, cluster: &KubeCluster) -> Option<Report> {
        let options = self.options;
        let is_reachable = options.advertise.is_some()
            || options
                .listen
                .is_some_and(|it| !it.ip().is_loopback() && !it.ip().is_unspecified());
        let has_credentials = options.token_file.is_some() && is_reachable
            || std::env::var_os(evenkeel_runtime::SECRET_ENV_VAR).is_some();
        let plan = self.definition.settings.plan(has_credentials);
        Some(cluster.check(&plan, CHECK_TIMEOUT).await).filter(Report::is_blocked)
    }

    /// Awaits `request` for at most the run's time limit. Logs a waiting message if it is slow.
    async fn wait_for<T>(
        &self,
        request: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let mut request = pin!(request);
        if let Ok(result) = timeout(WAIT_MESSAGE_DELAY, &mut request).await {
            return result;
        }
        let waiting_for = *lock(&self.waiting_for);
        if let Some(waiting_for) = waiting_for {
            self.options.info(&format!(
                "waiting for {waiting_for} to respond; press Ctrl-C to cancel"
            ));
        }
        let Some(run_for) = self.options.run_for.or(self.definition.file().run_for) else {
            return request.await;
        };
        let remaining = Duration::from_millis(run_for.0).saturating_sub(WAIT_MESSAGE_DELAY);
        timeout(remaining, request).await.unwrap_or_else(|_| {
            let reason = "time limit reached before the cluster responded";
            Err(Error::Unreachable(reason.to_owned()))
        })
    }

    /// Connects to Kubernetes. Also returns a description of the cluster.
    async fn connect(&self) -> Result<(KubeCluster, String), Error> {
        let (file, keys) = (
            self.definition.file(),
            &self.definition.settings.keys.config,
        );
        let mut kube_options = self.options.kube.clone();
        kube_options.namespace = kube_options.namespace.or_else(|| file.namespace.clone());
        // The credential plugin is the only slow part of this step; everything else is local.
        *lock(&self.waiting_for) = Some("the kubeconfig's credential plugin");
        let connected = KubeCluster::connect(&kube_options, &file.fleet).await;
        *lock(&self.waiting_for) = Some(DEFAULT_WAIT_SUBJECT);
        // No request has been sent yet, so errors are about local files. The exceptions are a failed
        // credential plugin and a missing cluster.
        let cluster = connected.map_err(|error| match error {
            ConnectError::Credentials
            | ConnectError::CredentialPlugin { .. }
            | ConnectError::NotConfigured { .. } => Error::Unreachable(error.to_string()),
            error => Error::Invalid(error.to_string()),
        })?;
        let cluster = self.definition.settings.configure(cluster);
        let report = |message: String| {
            *lock(&self.waiting_for) = None;
            self.options.info(&message);
        };
        let time_limit = self
            .options
            .connect_timeout
            .unwrap_or_else(probe::default_timeout);
        let version = probe::retry(time_limit, || cluster.probe(), report).await;
        let version = version.map_err(|error| Error::Unreachable(error.to_string()))?;
        let templates = file.groups.iter().flat_map(|(name, group)| {
            let all = std::iter::once(&group.template).chain(&group.fallbacks);
            all.map(move |template| (name, template))
        });
        // Without strict validation, the server accepts fields that it does not support.
        let templates = templates.filter(|_| keys.strict_fields);
        for warning in kube::missing_features(&version, &file.config, templates) {
            self.options.warn(&warning);
        }
        let description = format!("Kubernetes {version}, namespace {}", cluster.namespace());
        Ok((cluster, description))
    }

    async fn open(&self) -> Result<(Backend, String), Error> {
        let (cluster, description) = self.connect().await?;
        let lease_file = &self.definition.settings.keys.config.lease_file;
        if let (Some(path), Err(error)) = (lease_file, cluster.check_lease_file()) {
            return Err(Error::Invalid(format!(
                "config.lease_file: {path}: {error}"
            )));
        }
        if self.options.check_permissions {
            let check = cluster.check_permissions(self.definition.file().config.uses_claims());
            let result = timeout(self.request_timeout(), check).await;
            result.unwrap_or(Ok(())).map_err(Error::Invalid)?;
        }
        self.check_default_owner(&cluster).await?;
        let owner = self
            .definition
            .file()
            .owner
            .as_ref()
            .unwrap_or(&Owner::None);
        let owner = timeout(self.request_timeout(), cluster.resolve_owner(owner)).await;
        let timed_out = |_| Error::Unreachable("timed out reading the executors' owner".to_owned());
        let owner = match owner.map_err(timed_out)? {
            Ok(owner) => owner,
            // Such a caller quotes the error, and starts its executors in another way.
            Err(error) if self.options.check_permissions => {
                return Err(Error::Invalid(error.to_string()));
            }
            Err(error) => {
                let report = self.obstacles(&cluster).await;
                let report = report.map(|report| format!("\n{report}"));
                return Err(Error::Invalid(format!(
                    "{error}{}",
                    report.unwrap_or_default()
                )));
            }
        };
        let cluster = Arc::new(cluster);
        let backend = Backend {
            cluster: cluster.clone(),
            kube: Some(cluster),
            owner,
        };
        Ok((backend, description))
    }
}
