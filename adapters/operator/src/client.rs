//! Reads and scales a Fleet through the API server, for the command line.

use super::{
    release::Release,
    resource::{Lenient, path},
    status::{INVALID_SPEC, READY, STALLED},
    workload::deployment_path,
};
use evenkeel_core::{
    ExecutorId,
    observed::PodView,
    operator::TAKES_TASKS,
    plan::{Assessment, Attention, State},
};
use evenkeel_kube::{
    KubeCluster,
    shared::objects::{ObjectError, Objects},
};
use evenkeel_port::{Cluster, Inspect as _, ListParams, LogError, LogParams, LogText};
use evenkeel_runtime::status::{FleetStatus, ProblemView};
use serde::{Deserialize, de::IgnoredAny};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};

/// Why a request for a Fleet has failed.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{message}")]
#[non_exhaustive]
pub struct FleetClientError {
    /// The HTTP status, if the server responded with an error.
    pub code: Option<u16>,
    message: String,
}

/// A client for one Fleet object.
pub struct FleetClient {
    cluster: Arc<KubeCluster>,
    objects: Objects,
    name: String,
    namespace: String,
}

impl FleetClient {
    /// Returns a client for the Fleet with the name and the namespace of `cluster`'s fleet.
    #[must_use]
    pub fn new(cluster: KubeCluster) -> Self {
        let cluster = Arc::new(cluster);
        Self {
            name: cluster.fleet().to_owned(),
            namespace: cluster.namespace().to_owned(),
            objects: Objects::new(cluster.clone()),
            cluster,
        }
    }

    /// Returns the status that the operator has last written. Its problems include a spec that is
    /// invalid or has not been applied yet.
    ///
    /// # Errors
    /// Fails if the Fleet cannot be read.
    pub async fn status(&self) -> Result<FleetStatus, FleetClientError> {
        let object = self.objects.get(&self.path()).await;
        let Lenient(resource) = object.map_err(|error| self.error(error))?;
        let generation = resource.generation();
        let status = resource.status.unwrap_or_default();
        let mut fleet = FleetStatus::deserialize(&status.details).unwrap_or_default();
        fleet.fleet = self.name.as_str().into();
        let invalid = status.condition(STALLED);
        let unready = status.unmet_condition(READY);
        let (problem, message, remedy) = match invalid.or(unready) {
            _ if status.observed_generation != generation => (
                "not_observed",
                "the operator has not applied the latest spec yet",
                "check that an operator runs for this namespace",
            ),
            Some(it) if it.reason == TAKES_TASKS => (
                "old_release_takes_tasks",
                &*it.message,
                "give the workers a way to stop taking tasks, or delete their pods",
            ),
            Some(invalid) if invalid.reason == INVALID_SPEC => (
                "invalid_spec",
                &*invalid.message,
                "correct the Fleet's spec",
            ),
            _ => return Ok(fleet),
        };
        let implied = match problem {
            "invalid_spec" => Assessment::new(State::Degraded, Attention::Required),
            _ => Assessment::new(State::Waiting, Attention::Advised),
        };
        fleet.verdict.add(implied, [problem, message, remedy]);
        fleet.at_target = false;
        fleet
            .problems
            .push(ProblemView::new(problem, message, remedy));
        Ok(fleet)
    }

    /// Returns the state of the latest release of the Fleet, or of the Deployment that it refers to.
    ///
    /// # Errors
    /// Fails if either cannot be read.
    pub async fn release(&self) -> Result<Release, FleetClientError> {
        let object = self.objects.get(&self.path()).await;
        let Lenient(resource) = object.map_err(|error| self.error(error))?;
        let (name, generation) = (resource.workload(), resource.generation());
        let deployment = match &name {
            Some(name) => self.deployment(name).await?,
            None => None,
        };
        let workload = name.as_deref().map(|name| (name, deployment.as_ref()));
        let status = resource.status.unwrap_or_default();
        Ok(Release::of(generation, &status, workload))
    }

    /// Returns the objects that a takeover of this Deployment can affect: the Deployment itself, and
    /// the HorizontalPodAutoscalers of the namespace. The Fleet need not exist.
    ///
    /// # Errors
    /// Fails if they cannot be read.
    pub async fn takeover_objects(&self, deployment: &str) -> Result<Vec<Value>, FleetClientError> {
        let namespace = &self.namespace;
        let path = format!("/apis/autoscaling/v2/namespaces/{namespace}/horizontalpodautoscalers");
        let list: Value = self.objects.get(&path).await.map_err(plain_error)?;
        // The items of a list have no kind.
        let items = list["items"].as_array().into_iter().flatten().map(|it| {
            json!({"kind": "HorizontalPodAutoscaler", "metadata": it["metadata"], "spec": it["spec"]})
        });
        Ok(items.chain(self.deployment(deployment).await?).collect())
    }

    async fn deployment(&self, name: &str) -> Result<Option<Value>, FleetClientError> {
        let path = deployment_path(&(self.namespace.clone(), name.to_owned()));
        match self.objects.get(&path).await {
            Err(error) if error.code == Some(404) => Ok(None),
            result => result.map(Some).map_err(plain_error),
        }
    }

    /// Returns the Fleet's pods.
    ///
    /// # Errors
    /// Fails if the pods cannot be listed.
    pub async fn pods(&self) -> Result<Vec<PodView>, FleetClientError> {
        let listing = self
            .cluster
            .list(ListParams::default(), Duration::from_secs(30));
        let listing = listing.await.map_err(|error| FleetClientError {
            code: None,
            message: format!(
                "cannot list pods: {}",
                evenkeel_runtime::status_lines::failure(&error.failure)
            ),
        })?;
        Ok(listing.pods)
    }

    /// Returns the log of a worker's main container.
    ///
    /// # Errors
    /// Fails if the pod does not exist, or its log cannot be read.
    pub async fn log(&self, id: ExecutorId, options: LogParams) -> Result<LogText, LogError> {
        self.cluster.log(&id.pod_name(&self.name), options).await
    }

    /// Returns `spec.replicas`, from the scale subresource.
    ///
    /// # Errors
    /// Fails if the subresource cannot be read.
    pub async fn replicas(&self) -> Result<u64, FleetClientError> {
        let scale = self.objects.get(&format!("{}/scale", self.path())).await;
        let scale: Value = scale.map_err(|error| self.error(error))?;
        // The server omits a zero.
        Ok(scale["spec"]["replicas"].as_u64().unwrap_or(0))
    }

    /// Sets `spec.replicas` through the scale subresource.
    ///
    /// # Errors
    /// Fails if the server rejects the change.
    pub async fn scale(&self, replicas: u64) -> Result<(), FleetClientError> {
        let path = format!("{}/scale", self.path());
        let patch = json!({"spec": {"replicas": replicas}});
        let result = self.objects.patch(&path, &patch).await;
        result
            .map(|IgnoredAny| ())
            .map_err(|error| self.error(error))
    }

    fn path(&self) -> String {
        path(&(self.namespace.clone(), self.name.clone()))
    }

    fn error(&self, ObjectError { code, message, .. }: ObjectError) -> FleetClientError {
        let message = match code {
            Some(404) => format!("no Fleet {} in namespace {}", self.name, self.namespace),
            _ => message,
        };
        FleetClientError { code, message }
    }
}

fn plain_error(ObjectError { code, message, .. }: ObjectError) -> FleetClientError {
    FleetClientError { code, message }
}
