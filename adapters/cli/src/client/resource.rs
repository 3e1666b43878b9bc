//! A blocking client for a Fleet resource, which is reached through the kubeconfig.

use crate::{
    args::path_parser,
    exit::{CliError, Exit},
    runtime::runtime,
};
use evenkeel::{
    kube::{KubeCluster, KubeOptions},
    operator::{FleetClient, FleetClientError},
    status::FleetStatus,
};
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
        if !self.is_set() {
            return Ok(None);
        }
        // Accept `fleet/NAME`, as kubectl does.
        let name = name.map(|name| name.strip_prefix("fleet/").unwrap_or(name));
        let name = name.filter(|name| super::local::is_name(name));
        let name = name.ok_or("the name of a Fleet is required; see `kubectl get fleets`")?;
        let runtime = runtime().map_err(|error| CliError(Exit::Failed, error.to_string()))?;
        let cluster = runtime.block_on(KubeCluster::connect(&options, name));
        let client = FleetClient::new(cluster.map_err(|error| error.to_string())?);
        Ok(Some(Resource { client, runtime }))
    }
}

/// A client for one Fleet.
pub struct Resource {
    client: FleetClient,
    runtime: Runtime,
}

impl Resource {
    pub fn status(&self) -> Result<FleetStatus, CliError> {
        Ok(self.runtime.block_on(self.client.status())?)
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
