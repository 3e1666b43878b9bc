//! A blocking client for a Fleet resource, which is reached through the kubeconfig.

use crate::{
    args::path_parser,
    exit::{CliError, Exit},
    runtime::runtime,
};
use evenkeel::{
    core::{ExecutorId, Name, input::Phase, observed::PodView},
    kube::{KubeCluster, KubeOptions},
    port::LogParams,
    status::FleetStatus,
};
use evenkeel_operator::{FleetClient, FleetClientError, Release};
use futures::StreamExt;
use serde::Serialize;
use std::path::PathBuf;
use tokio::runtime::Runtime;

/// Options that select a Fleet resource instead of a local fleet. Any one of them does.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Options for a Fleet resource")]
pub struct ResourceArgs {
    /// Address the Fleet in this Kubernetes namespace
    #[arg(short, long, conflicts_with = "token_file")]
    namespace: Option<String>,
    /// Address the Fleet in this kubeconfig context
    #[arg(long, conflicts_with = "token_file")]
    context: Option<String>,
    /// Address the Fleet through this kubeconfig file
    #[arg(long, value_name = "FILE", value_parser = path_parser(), conflicts_with = "token_file")]
    kubeconfig: Option<PathBuf>,
}

impl ResourceArgs {
    /// Returns whether any option is set.
    pub fn is_set(&self) -> bool {
        self.namespace.is_some() || self.context.is_some() || self.kubeconfig.is_some()
    }

    /// Returns a client for the Fleet `name`, or `None` if no option is set.
    pub fn connect(&self, name: Option<&str>) -> Result<Option<Resource>, CliError> {
        let options = KubeOptions {
            kubeconfig: self.kubeconfig.clone(),
            context: self.context.clone(),
            namespace: self.namespace.clone(),
        };
        let connect = || Resource::connect(&options, name);
        self.is_set().then(connect).transpose()
    }
}

/// A worker of a Fleet, as its pod shows it.
#[derive(Serialize)]
pub struct Worker {
    pub id: ExecutorId,
    pub pod: Name,
    pub age_ms: u64,
    pub ready: bool,
    pub restarts: u32,
    /// The phase of a pod that is not running, and otherwise the label `evenkeel.dev/state`.
    pub state: String,
}

impl Worker {
    fn of(pod: PodView) -> Option<Self> {
        let state = match pod.phase {
            _ if pod.deleting.is_some() => "terminating".to_owned(),
            Phase::Running => pod.worker.recorded.name().to_owned(),
            phase => format!("{phase:?}").to_lowercase(),
        };
        Some(Self {
            id: pod.labels.executor?.parse().ok()?,
            pod: pod.name,
            age_ms: pod.age_ms,
            ready: pod.ready,
            restarts: pod.worker.restarts.unwrap_or(0),
            state,
        })
    }
}

/// A client for one Fleet.
pub struct Resource {
    client: FleetClient,
    runtime: Runtime,
}

impl Resource {
    /// Returns a client for the Fleet `name`.
    pub fn connect(options: &KubeOptions, name: Option<&str>) -> Result<Self, CliError> {
        // Accept `fleet/NAME`, as kubectl does.
        let name = name.map(|name| name.strip_prefix("fleet/").unwrap_or(name));
        let name = name.filter(|name| super::local::is_name(name));
        let name = name.ok_or("the name of a Fleet is required; see `kubectl get fleets`")?;
        let runtime = runtime().map_err(|error| CliError(Exit::Failed, error.to_string()))?;
        let cluster = runtime.block_on(KubeCluster::connect(options, name));
        let client = FleetClient::new(cluster.map_err(|error| error.to_string())?);
        Ok(Self { client, runtime })
    }

    pub fn status(&self) -> Result<FleetStatus, CliError> {
        Ok(self.runtime.block_on(self.client.status())?)
    }

    pub fn release(&self) -> Result<Release, CliError> {
        Ok(self.runtime.block_on(self.client.release())?)
    }

    /// Returns the workers, ordered by ID.
    pub fn workers(&self) -> Result<Vec<Worker>, CliError> {
        let pods = self.runtime.block_on(self.client.pods())?;
        let mut workers: Vec<_> = pods.into_iter().filter_map(Worker::of).collect();
        workers.sort_by_key(|worker| worker.id);
        Ok(workers)
    }

    /// Returns a function that returns the next part of a worker's log, or `None` at its end.
    pub fn log(
        &self,
        id: ExecutorId,
        options: LogParams,
    ) -> Result<impl FnMut() -> Result<Option<Vec<u8>>, CliError>, CliError> {
        let log = self.runtime.block_on(self.client.log(id, options));
        let mut log = log.map_err(|error| format!("worker {id}: {error}"))?;
        Ok(move || {
            let part = self.runtime.block_on(log.next()).transpose();
            part.map_err(|error| CliError(Exit::Unreachable, error.to_string()))
        })
    }

    pub fn replicas(&self) -> Result<u64, CliError> {
        Ok(self.runtime.block_on(self.client.replicas())?)
    }

    pub fn scale(&self, replicas: u64) -> Result<(), CliError> {
        Ok(self.runtime.block_on(self.client.scale(replicas))?)
    }
}

impl From<FleetClientError> for CliError {
    fn from(error: FleetClientError) -> Self {
        let exit = match error.code {
            None | Some(404 | 500..) => Exit::Unreachable,
            Some(_) => Exit::Usage,
        };
        Self(exit, error.to_string())
    }
}
