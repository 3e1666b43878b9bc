//! A cluster that runs each pod as a process on the local machine. The pods are kept in
//! `evenkeel-store`, and this crate acts as their node. `evenkeel::process` documents its behavior.

// The facade explains that Unix is required.
#![cfg(unix)]

mod dir_lock;
mod discarded;
mod environment;
mod fake_view;
mod kept_logs;
mod log_reader;
mod log_stream;
mod log_writer;
mod logs;
mod memory;
mod node;
mod pods;
mod procfs;
mod program;
mod proxy;
mod shebang;
mod state_dir;
mod supervisor;
mod table;
mod termination;
mod tree;
mod unidentified;
mod watchdog;

use self::{
    node::{NODE, Node},
    program::Program,
    proxy::Proxy,
    state_dir::StateDir,
    table::ProcessTable,
};
use async_trait::async_trait;
use evenkeel_api::{pod::OwnerReference, waits::PendingReason};
use evenkeel_core::{
    Revision,
    input::Failure,
    observed::{Error, Listing, Outcome, Refusal, WatchEnd, WatchEvent},
};
use evenkeel_port::{
    Binding, Cluster, ClusterInfo, Inspect, Lease, LeaseError, LeaseRequest, Lifetime,
    LifetimeError, ListParams, LogError, LogParams, LogText, Ownership, PodFilter, Request,
    template::{FieldPath, PodTemplate, modify_manifest},
    util::inspect,
};
use evenkeel_store::{SharedStore, StoreClient};
use futures::stream::BoxStream;
use std::{
    collections::BTreeMap,
    io,
    path::Path,
    sync::{Arc, OnceLock},
    time::Duration,
};

/// A client that runs one fleet's pods as local processes. Clones share the same state.
#[derive(Clone, Debug)]
pub struct ProcessCluster {
    client: StoreClient,
    /// This fleet's client of the node's proxy, once there is one.
    proxy: OnceLock<Arc<dyn Proxy>>,
    node: Arc<Node>,
}

// The proxy's state is behind a mutex, but its trait object hides that.
impl std::panic::UnwindSafe for ProcessCluster {}
impl std::panic::RefUnwindSafe for ProcessCluster {}

impl ProcessCluster {
    /// Opens the state directory `state`, creating it if needed. Only one driver at a time can use
    /// a directory. To run several fleets in one directory, open it once and call
    /// [`for_fleet`](Self::for_fleet) for the others.
    ///
    /// # Process-wide effects
    /// The first call raises this process's soft limit on open files (`RLIMIT_NOFILE`) to the hard
    /// limit, because the driver keeps files open for every executor. The limit is never lowered
    /// again. Executors are started with the original soft limit.
    ///
    /// If this process is PID 1, as in a container, the cluster also periodically reaps exited
    /// children outside this process's own process group. Wait promptly for such children of your
    /// own, or their exit status is lost.
    ///
    /// # Errors
    /// Fails if the directory cannot be created, written or locked, or is owned by another user.
    /// Without `/proc`, fails with [`io::ErrorKind::ResourceBusy`] if an earlier driver has left
    /// processes running.
    pub fn open(state: &Path, fleet: &str) -> io::Result<Self> {
        Self::open_with(state, fleet, false)
    }

    /// Like [`open`](Self::open), but never starts pods, as on a cordoned node. For callers that
    /// simulate the node themselves. It has the same process-wide effects.
    ///
    /// # Errors
    /// Fails in the same cases as [`open`](Self::open).
    pub fn cordoned(state: &Path, fleet: &str) -> io::Result<Self> {
        Self::open_with(state, fleet, true)
    }

    /// Returns the running pods and the fleet's lease, as recorded in the state directory. This is
    /// read-only and takes no lock, so it is safe while another driver runs the fleet.
    ///
    /// # Errors
    /// Fails if the state directory cannot be read.
    pub async fn inspect(state: &Path, fleet: &str) -> Result<(Listing, Option<Lease>), Failure> {
        let store = Arc::new(SharedStore::default());
        let stored = state_dir::scan_pods(state).map_err(|_| Failure::Unreachable)?;
        let stored = stored.into_iter().flatten();
        let table = ProcessTable::read().map_err(|_| Failure::Unreachable)?;
        let running = stored.filter(|pod| {
            termination::is_still_running(pod, &table) || unidentified::may_be_running(pod)
        });
        for pod in running {
            let _ = pods::restore(&store, &pod);
        }
        let listing = StoreClient::new(&store, fleet)
            .list(ListParams::default(), Duration::MAX)
            .await
            .map_err(|error| error.failure)?;
        Ok((listing, state_dir::read_lease(state, fleet)))
    }

    fn open_with(state: &Path, fleet: &str, cordoned: bool) -> io::Result<Self> {
        // Raise the open-file limit before opening any files.
        supervisor::raise_nofile_limit();
        let node = Node::new(StateDir::open(state)?, cordoned);
        Ok(Self::on_node(Arc::new(node), fleet))
    }

    fn on_node(node: Arc<Node>, fleet: &str) -> Self {
        Self {
            client: StoreClient::new(&node.store, fleet),
            proxy: OnceLock::new(),
            node,
        }
    }

    /// Returns why pods with this template cannot currently run on this machine, such as a missing
    /// executable, or `None` if no problem is found.
    #[must_use]
    pub fn start_problem(template: &PodTemplate) -> Option<String> {
        match Program::from_manifest(&template.value().to_string()) {
            Ok(program) => program.start_problem(),
            Err(message) => Some(message),
        }
    }

    /// Returns the fields of `template` that have no effect on processes.
    #[must_use]
    pub fn ignored_fields(template: &PodTemplate) -> Vec<FieldPath> {
        Program::ignored_fields(template.value())
    }

    /// Returns the variables in the template's `env` that refer to a variable that is not set.
    #[doc(hidden)]
    #[must_use]
    pub fn unresolved_variables(template: &PodTemplate, is_pool: bool) -> Vec<String> {
        Program::unresolved_variables(template.value(), is_pool)
    }

    /// Returns a client for another fleet that shares this state directory.
    #[must_use]
    pub fn for_fleet(&self, fleet: &str) -> Self {
        Self::on_node(Arc::clone(&self.node), fleet)
    }

    /// Returns the path of the pod's log file.
    #[must_use]
    pub fn log(&self, pod: &str) -> std::path::PathBuf {
        self.node.state_dir.logs.path(pod)
    }
}

/// Raises a grace period of zero to one second. Otherwise the pod would disappear before its
/// process exits, and a new pod could reuse its name.
fn ensure_grace_period(manifest: String) -> String {
    modify_manifest(manifest, |pod| {
        let grace = pod.pointer_mut("/spec/terminationGracePeriodSeconds");
        if let Some(grace) = grace.filter(|seconds| **seconds == 0) {
            *grace = 1.into();
        }
    })
}

#[async_trait]
impl Cluster for ProcessCluster {
    fn fleet(&self) -> &str {
        self.client.fleet()
    }

    async fn list(&self, options: ListParams, timeout: Duration) -> Result<Listing, Error> {
        let _ = self.node.ensure_locked();
        self.api().list(options, timeout).await
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        self.api().watch(from).await
    }

    async fn submit(&self, mut request: Request) -> Outcome {
        if !self.node.ensure_locked().unwrap_or(false) {
            return Outcome::Refused(Refusal::NotSent(Failure::Unreachable.into()));
        }
        let program = match &request {
            Request::Create { manifest, .. } if !self.node.is_cordoned() => {
                Program::from_manifest(manifest).map(Some)
            }
            _ => Ok(None),
        };
        let program = match program {
            Ok(program) => program,
            Err(message) => return Outcome::Refused(Refusal::Invalid(message.into())),
        };
        if let Request::Create { manifest, .. } = &mut request {
            *manifest = ensure_grace_period(std::mem::take(manifest));
        }
        let outcome = self.api().submit(request.clone()).await;
        if let Outcome::Done { .. } = outcome {
            match (request, program) {
                (Request::Create { name, manifest }, Some(program)) => {
                    self.node.start(&name, &manifest, program);
                }
                (Request::Delete { name, .. }, _) => self.node.stop(&name),
                _ => {}
            }
        }
        outcome
    }

    async fn lease(&self, request: LeaseRequest) -> Result<Option<Lease>, LeaseError> {
        match self.node.ensure_locked() {
            Ok(true) => {}
            Ok(false) => {
                return self
                    .node
                    .state_dir
                    .handle_lease_while_locked_out(self.fleet(), &request);
            }
            // `lease_blocker` explains the conflict.
            Err(error) if error.kind() == io::ErrorKind::ResourceBusy => {
                return Err(LeaseError::Conflict);
            }
            Err(error) => {
                tracing::warn!(target: "evenkeel::process", %error, "cannot lock the state directory");
                return Err(LeaseError::Failed(Failure::Unreachable));
            }
        }
        let lease = self.api().lease(request).await?;
        let spec = lease.as_ref().map(|lease| &lease.spec);
        let write = || self.node.state_dir.save_lease(self.fleet(), spec);
        // The directory may have just been deleted, so repair it and retry once.
        let written = write().or_else(|error| match self.node.repair_state_dir() {
            true => write(),
            false => Err(error),
        });
        if let Err(error) = written {
            tracing::warn!(target: "evenkeel::process", %error, "cannot save the lease");
            self.node.inherit_watchdog(self.fleet());
            return Err(LeaseError::Failed(Failure::Storage));
        }
        let held = spec.is_some_and(|spec| spec.holder.is_some());
        self.node.set_lease_held(self.fleet(), held);
        Ok(lease)
    }

    fn info(&self) -> ClusterInfo {
        let state = self.node.state_dir.path().display();
        let mut info = ClusterInfo::new(format!("this machine, with its state in {state}"));
        info.runs_processes = true;
        info
    }

    fn inspect(&self) -> Option<&dyn Inspect> {
        Some(self)
    }

    fn ownership(&self) -> Option<&dyn Ownership> {
        Some(self)
    }
}

/// Processes have no owners. A watchdog ties them to their driver.
#[async_trait]
impl Ownership for ProcessCluster {
    async fn set_lifetime(
        &self,
        lifetime: &Lifetime,
        takes_over: bool,
    ) -> Result<Binding, LifetimeError> {
        let result = self.node.set_lifetime(self.fleet(), lifetime, takes_over);
        result.map_err(|error| {
            tracing::warn!(target: "evenkeel::process", %error, "cannot update the watchdog");
            Failure::Unreachable.into()
        })
    }

    fn take_ownerless(&self) -> bool {
        false
    }

    async fn own(&self, _: &OwnerReference, _: &PodFilter) -> Result<(), Failure> {
        Ok(())
    }
}

#[async_trait]
impl Inspect for ProcessCluster {
    fn waits_for(&self, pod: &str) -> Option<PendingReason> {
        self.api().inspect()?.waits_for(pod)
    }

    fn lease_blocker(&self) -> Option<String> {
        let state = self.node.state_dir.path().display();
        match self.node.ensure_locked() {
            Ok(false) => Some(format!(
                "another driver (using the state directory {state})"
            )),
            Err(error) if error.kind() == io::ErrorKind::ResourceBusy => {
                Some(format!("a leftover process ({error})"))
            }
            _ => None,
        }
    }

    async fn log(&self, pod: &str, options: LogParams) -> Result<LogText, LogError> {
        log_stream::open(&self.node, pod, options)
    }

    async fn log_tail(&self, pod: &str) -> Option<String> {
        self.node.state_dir.logs.tail(pod)
    }

    fn discarded_files(&self, pod: &str) -> Vec<String> {
        self.node.discarded.of(pod)
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        inspect(self.api()).calls()
    }
}
