//! The Kubernetes adapter. It uses kube-rs only as an HTTP client; the core decides when to watch,
//! retry and wait.
//!
//! [`KubeCluster::connect`] locates the cluster as kubectl does, or uses the service account when
//! running in a pod. By default, the executors are deleted with the driver's pod, or within 10
//! minutes after the driver was killed. [`resolve_owner`](KubeCluster::resolve_owner) returns the
//! reference to another [owner](crate::FleetBuilder::owner).
//!
//! With the `kube` feature, the program must select a Kubernetes version by enabling a feature of
//! `k8s-openapi`, such as `latest`.
//!
//! ```no_run
//! use evenkeel::{KubeCluster, KubeOptions};
//!
//! # async fn connect() -> Result<(), Box<dyn std::error::Error>> {
//! let cluster = KubeCluster::connect(&KubeOptions::default(), "demo").await?;
//! println!("pods go to namespace {}", cluster.namespace());
//! # Ok(())
//! # }
//! ```
//!
//! # Use your own client and types
//! [`KubeCluster::from_client`] takes a [`Client`] of `kube` 5, which uses `k8s-openapi` 0.29.
//! [`PodTemplate::from_k8s`](crate::PodTemplate::from_k8s) takes the types of any version.
//!
//! ```no_run
//! use evenkeel::{Fleet, KubeCluster, PodTemplate};
//! use k8s_openapi::api::core::v1::PodTemplateSpec;
//!
//! # async fn start(spec: PodTemplateSpec) -> Result<(), Box<dyn std::error::Error>> {
//! let mut config = kube::Config::infer().await?;
//! config.default_retry = false; // Evenkeel retries requests itself
//! let cluster = KubeCluster::from_client(kube::Client::try_from(config)?, "engines", "demo");
//! let fleet = Fleet::builder("demo")
//!     .group("workers", 3, PodTemplate::from_k8s(&spec)?)
//!     .start(std::sync::Arc::new(cluster))?;
//! # Ok(())
//! # }
//! ```

pub use evenkeel_kube::{
    Client, ConnectError, KubeCluster, KubeOptions, OwnerError, Verdict, driver_pod,
    missing_features,
};
pub use evenkeel_kube_events::{EventIntervals, Reporter};
