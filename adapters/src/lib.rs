//! Evenkeel keeps a fleet of executor pods at the state that its engine requests.
//!
//! An engine starts a [`Fleet`] on a cluster, and runs its tasks through [`Workers`], whose page has a
//! complete example. An engine with its own scheduler instead reports on the executors through the
//! fleet's [`Handle`], and handles their [events](runtime) itself.
//!
//! An ordinary engine imports everything from this root. Any other item has one path, in the module
//! of its topic. Methods accept times as a
//! [`Duration`](std::time::Duration). The fields of a [`Config`] hold a [`Span`], which converts from
//! and to a `Duration` with `into()`.
//!
//! # Terms
//! - **Executor**: one worker, running in one pod. The [id](ExecutorId) `2-17` means the 17th
//!   executor that the fleet's second incarnation created. Ids are never reused.
//! - **Group**: a set of identical executors. It has a [template](PodTemplate), a
//!   [target](Handle::scale) and a [config](GroupConfig).
//! - **Notice**: a notification for the engine, such as [`Started`](Notice::Started),
//!   or [`Lost`](Notice::Lost) with its [cause](Cause).
//! - **Status**: the fleet's current state, with the [reasons](core::plan::Unmet) why a group is
//!   not at its target. [Findings](core::plan::Finding) are other detected problems.
//! - **Cluster**: where executors run; any implementation of [`Cluster`].
//! - **Lease, incarnation**: only the controller that holds the fleet's Lease acts. Each new holder
//!   is a new incarnation, and adopts the existing executors.
//!
//! Rules have names, such as GROW-3. They are listed in `docs/reference/rules.md` in the repository.
//!
//! # Features
//! No feature is enabled by default.
//!
//! | feature | what it adds |
//! | --- | --- |
//! | `kubernetes` | executors as pods, in Kubernetes |
//! | `kube` | like `kubernetes`, but builds only if your program selects a `k8s-openapi` version |
//! | `process` | executors as local processes; Unix only; includes `fake` |
//! | `backend` | executors as jobs of any system that can start, stop and list them, such as Slurm |
//! | `fake` | an in-memory Kubernetes with virtual time, for your tests |
//! | `metrics` | metrics for a recorder of the crate `metrics`; included in `kubernetes`, `kube`, `process`, `backend` and `http` |
//! | `file` | fleet files |
//! | `http` | a control API for engines in other languages, and metrics; includes `file` and `timeline` |
//! | `driver` | running a fleet file, as `evenkeel run` does; includes `fake` and `http` |
//! | `timeline` | flight records rendered as HTML pages |
//! | `openapi` | the generator of the control API's OpenAPI document; not a stable API |
//!
//! `core` makes the decisions, without side effects. An engine needs its types, but none of its
//! functions.

// Marks each item on docs.rs with the features that it requires.
#![cfg_attr(docsrs, feature(doc_cfg))]

#[cfg(all(feature = "process", not(unix)))]
compile_error!(
    "Evenkeel's `process` feature requires Unix. Disable it; the other features don't need it."
);

pub mod api;
pub mod autoscale;
#[cfg(feature = "backend")]
pub mod backend;
pub mod defaults;
#[cfg(feature = "driver")]
pub mod driver;
pub mod explanations;
#[cfg(feature = "fake")]
pub mod fake;
#[cfg(feature = "file")]
pub mod file;
#[cfg(feature = "http")]
pub mod http;
pub mod json;
#[cfg(feature = "kube")]
pub mod kube;
pub mod port;
#[cfg(all(feature = "process", unix))]
pub mod process;
pub mod runtime;
pub mod status;
pub mod template;
#[cfg(feature = "timeline")]
pub mod timeline;

pub use evenkeel_core as core;

#[cfg(feature = "fake")]
#[doc(no_inline)]
pub use self::fake::FakeCluster;
#[cfg(feature = "kube")]
#[doc(no_inline)]
pub use self::kube::{KubeCluster, KubeOptions};
#[cfg(all(feature = "process", unix))]
#[doc(no_inline)]
pub use self::process::ProcessCluster;
#[doc(no_inline)]
pub use self::{
    autoscale::{Autoscaler, Load, Needed},
    port::Cluster,
    status::BlockedReason,
    template::{PodTemplate, TemplateError},
};
#[doc(inline)]
pub use evenkeel_core::{
    Config, ConfigError, ExecutorId, Group, Span, Status, Time,
    config::{EngineMode, FailurePolicy, GroupConfig, Shrink},
    input::{EngineReport, Shutdown},
    output::{Cause, Notice, Why},
};
pub use evenkeel_runtime::{
    AddError, Attempt, Closed, DataId, Diagnostic, Disruption, Event, Events, Fleet, FleetBuilder,
    GroupSpec, Held, NotReached, RequestError, RunError, Running, ScaleError, StartError,
    TaskError, TaskErrorKind, WaitError, Warning,
};

/// Runs tasks on a fleet's executors, through connections of any type `C`.
///
/// The engine adds each executor's connection, and runs a task by borrowing
/// one. `Workers` reports the executors as registered, busy, idle, drained or failed, and runs a task
/// elsewhere if its connection fails or its executor is lost. **A task may run more than once.**
/// A task can also [leave data](Workers::run_and_hold) on its executor, for later tasks to use.
///
/// # Example
/// These executors are tasks in the same process, and a connection is a channel.
///
/// ```
/// use evenkeel::{FakeCluster, Fleet, PodTemplate, Shutdown, Workers, fake::World};
/// use std::{error::Error, sync::Arc};
/// use tokio::sync::{mpsc, oneshot};
///
/// type Connection = mpsc::Sender<(u64, oneshot::Sender<u64>)>;
///
/// async fn square(executor: &Connection, number: u64) -> Result<u64, Box<dyn Error + Send + Sync>> {
///     let (reply, response) = oneshot::channel();
///     executor.send((number, reply)).await?;
///     Ok(response.await?)
/// }
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> Result<(), Box<dyn Error>> {
/// let cluster = FakeCluster::new(World::new(Default::default()), "demo");
/// let mut fleet = Fleet::builder("demo")
///     .group("workers", 3, PodTemplate::from_image("worker:1")?)
///     .start(Arc::new(cluster.clone()))?;
/// let workers = Workers::<Connection>::new(&mut fleet);
///
/// let registry = workers.clone();
/// tokio::spawn(cluster.play(move |id| {
///     let (connection, mut tasks) = mpsc::channel(1);
///     registry.add(id, connection);
///     async move {
///         while let Some((number, reply)) = tasks.recv().await {
///             let _ = reply.send(number * number);
///         }
///         0
///     }
/// }));
///
/// let result = workers.run(async |executor| square(executor, 7).await).await?;
/// assert_eq!(result, 49);
/// fleet.handle.shutdown(Shutdown::Delete)?;
/// fleet.finished().await?;
/// # Ok(())
/// # }
/// ```
///
/// # Clones
pub use evenkeel_runtime::Workers;

/// Controls a running fleet: changes targets, reports on executors, and reads the status.
///
/// | task | main methods |
/// | --- | --- |
/// | [What every engine needs](#what-every-engine-needs) | `scale`, `registered`, `busy`, `idle`, `drained`, `failed`, `shutdown` |
/// | [Wait for executors](#wait-for-executors) | `wait_until_ready` |
/// | [Remove executors](#remove-executors) | `scale_and_release`, `kill`, `leaving` |
/// | [Report more about executors](#report-more-about-executors) | `disrupted`, `metric` |
/// | [Inspect an executor](#inspect-an-executor) | `log`, `waits_for`, `number_of` |
/// | [Suspend, resume and stop](#suspend-resume-and-stop) | `suspend`, `resume` |
/// | [Change groups](#change-groups) | `add_group`, `remove_group`, `roll` |
/// | [Change the config](#change-the-config) | `configure` |
/// | [Read the status](#read-the-status) | `status`, `fleet_status` |
///
/// # Example
/// This engine loses its first executor, runs a task on the replacement, and then scales to zero.
///
/// ```
/// use evenkeel::{Cause, Event, FakeCluster, Fleet, Notice, PodTemplate, Shutdown};
/// use evenkeel::fake::{World, WorldConfig};
/// use std::{sync::Arc, time::Duration};
///
/// # #[tokio::main(flavor = "current_thread", start_paused = true)]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let cluster = FakeCluster::new(World::new(WorldConfig::default()), "demo");
/// let (handle, mut events, finished) = Fleet::builder("demo")
///     .group("workers", 0, PodTemplate::from_image("worker:1")?)
///     .scale_down_idle(Duration::from_secs(10))
///     .start(Arc::new(cluster))?
///     .split();
/// handle.scale("workers", 1)?;
/// let mut losses = Vec::new();
/// while let Some(event) = events.recv().await {
///     println!("{event}");
///     match event {
///         Event::Notice(Notice::Started { executor, .. }) => {
///             handle.registered(executor)?; // the executor has connected
///             handle.busy(executor)?; // it got the task
///             if executor.sequence == 1 {
///                 handle.failed(executor, "the connection broke")?;
///             } else {
///                 handle.idle(executor, 0)?; // it has finished the task
///                 handle.scale("workers", 0)?;
///             }
///         }
///         Event::Notice(Notice::Drain { executor, .. }) => {
///             handle.drained(executor)?; // it has no task left
///             handle.shutdown(Shutdown::Delete)?;
///         }
///         Event::Notice(Notice::Lost { cause, .. }) => losses.push(cause),
///         _ => {}
///     }
/// }
/// finished.await?;
/// assert_eq!(losses.len(), 2);
/// assert!(losses.iter().any(|cause| matches!(cause, Cause::Unhealthy { .. })));
/// # Ok(())
/// # }
/// ```
///
/// # Clones
pub use evenkeel_runtime::Handle;
