//! Opens the cluster that a fleet file names, or reads its state for a dry run.

#[cfg(feature = "kube")]
mod kube;
#[cfg(feature = "kube")]
mod probe;
#[cfg(all(feature = "process", unix))]
pub mod process;

use super::{Definition, Error, Options};
use evenkeel_api::pod::OwnerReference;
use evenkeel_core::{input::Failure, observed::Listing};
use evenkeel_fake::{FakeCluster, World, WorldConfig};
use evenkeel_file::{ClusterKind, FleetFile};
use evenkeel_http::TokenReviewer;
use evenkeel_port::{Cluster, Lease, ListParams};
use evenkeel_runtime::status_lines;
use std::{sync::Arc, time::Duration};

/// The cluster that a fleet runs on.
pub struct Backend {
    /// The adapter that the fleet file selects.
    pub cluster: Arc<dyn Cluster>,
    /// The connection for Events and token reviews, if the cluster is Kubernetes.
    #[cfg(feature = "kube")]
    pub kube: Option<Arc<evenkeel_kube::KubeCluster>>,
    /// The executors' owner, if one was chosen explicitly.
    pub owner: Option<OwnerReference>,
}

impl Backend {
    fn local(cluster: impl Cluster) -> Self {
        Self {
            cluster: Arc::new(cluster),
            #[cfg(feature = "kube")]
            kube: None,
            owner: None,
        }
    }

    /// Returns the verifier of service account tokens, if the cluster has one.
    pub(super) fn token_reviewer(&self) -> Option<Arc<dyn TokenReviewer>> {
        #[cfg(feature = "kube")]
        if let Some(kube) = &self.kube {
            return Some(kube.clone());
        }
        None
    }
}

/// Opens the file's cluster. Also returns a description of it.
#[cfg_attr(
    not(any(feature = "kube", all(feature = "process", unix))),
    allow(unused_variables)
)]
pub(super) async fn open(
    definition: &Definition,
    options: &Options,
) -> Result<(Backend, String), Error> {
    let file = definition.file();
    match file.cluster {
        ClusterKind::Fake => {
            let mut faults = file.fault_profile().cloned().unwrap_or_default();
            faults.seed = options.seed.unwrap_or(faults.seed);
            let config = WorldConfig::default().with_fault_profile(faults);
            let cluster = FakeCluster::new(World::new(config), &file.fleet);
            Ok((Backend::local(cluster), "the fake cluster".to_owned()))
        }
        #[cfg(feature = "kube")]
        ClusterKind::Kube => kube::open(definition, options).await,
        #[cfg(all(feature = "process", unix))]
        ClusterKind::Process => process::open(file, options),
        #[cfg(not(all(feature = "kube", feature = "process", unix)))]
        _ => Err(missing_feature(definition)),
    }
}

#[cfg(not(all(feature = "kube", feature = "process", unix)))]
fn missing_feature(definition: &Definition) -> Error {
    let (cluster, feature) = match definition.file().cluster {
        ClusterKind::Kube => ("kube", "kubernetes"),
        _ => ("process", "process"),
    };
    Error::Invalid(format!(
        "{}: `cluster: {cluster}` requires the `{feature}` feature of the evenkeel crate",
        definition.source.name
    ))
}

/// The current state of the fleet in the cluster.
pub struct CurrentState {
    /// Human-readable description of the cluster.
    pub location: String,
    /// The fleet's executors.
    pub listing: Listing,
    /// The fleet's Lease if it exists, or the error from reading it.
    pub lease: Result<Option<Lease>, Failure>,
}

/// Reads the fleet's current state without changing anything. Also returns the file, with the targets
/// that a driver would restore from the Lease.
pub async fn inspect(
    definition: Definition,
    options: &Options,
) -> Result<(FleetFile, CurrentState), Error> {
    let (settings, file) = (&definition.settings, definition.file());
    let mut state = match file.cluster {
        ClusterKind::Fake => {
            let fake = FakeCluster::new(World::new(WorldConfig::default()), &file.fleet);
            let listing = fake.list(ListParams::default(), Duration::MAX).await;
            CurrentState {
                location: "a new fake cluster".to_owned(),
                listing: listing.map_err(|reason| list_error(&reason.failure))?,
                lease: Ok(None),
            }
        }
        #[cfg(feature = "kube")]
        ClusterKind::Kube => kube::inspect(&definition, options).await?,
        #[cfg(all(feature = "process", unix))]
        ClusterKind::Process => process::inspect(file, options).await?,
        #[cfg(not(all(feature = "kube", feature = "process", unix)))]
        _ => return Err(missing_feature(&definition)),
    };
    if let Some(prefix) = &settings.keys.config.pod_name_prefix {
        state.listing =
            evenkeel_runtime::with_default_pod_names(state.listing, &file.fleet, prefix);
    }
    let mut file = file.clone();
    if let (Ok(Some(lease)), false) = (&state.lease, options.reset_targets) {
        for (group, target) in evenkeel_runtime::kept_targets(lease, |group| settings.target(group))
        {
            file.groups
                .entry(group)
                .and_modify(|group| group.desired_mut().target = target);
        }
    }
    Ok((file, state))
}

fn list_error(reason: &Failure) -> Error {
    let reason = status_lines::failure(reason);
    Error::Unreachable(format!("cannot list the existing executors: {reason}"))
}
