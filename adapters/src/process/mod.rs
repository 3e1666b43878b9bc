//! This machine as a cluster: each pod is a process.
//!
//! What an API server does is done by the fake's, in memory: revisions, watches, preconditions, deletion in its steps. What a
//! node does is done here, with real processes: each pod's one container is a program, started without a shell of its own,
//! whose output goes to a file. `SIGTERM` asks its main process to end. One that does nothing about that signal, as a plain shell
//! script, passes it on: what it has started is asked as well. When all who were asked have ended, or the pod's grace is over,
//! `SIGKILL` ends who is left of the process group. What has left that group, as by `setsid`, is not ended.
//!
//! What the machine lacks is nobody's failure: without room on the disk, open files or further processes, a pod waits as one that
//! no node has room for, and is started as soon as that works.
//!
//! Processes outlive their driver. Its state is in a folder: the next driver of the fleet finds them there, and adopts
//! them; one that comes while the first still lives waits for its lease. That works where there is `/proc`; elsewhere what a
//! driver leaves behind is not found again.
//!
//! ```no_run
//! use evenkeel::{Fleet, PodTemplate, process::ProcessCluster};
//! use std::{path::Path, sync::Arc};
//!
//! # async fn start(template: PodTemplate) -> Result<(), Box<dyn std::error::Error>> {
//! let cluster = ProcessCluster::open(Path::new("/var/lib/demo"), "demo")?;
//! let fleet = Fleet::builder("demo").group("workers", 3, template).start(Arc::new(cluster))?;
//! fleet.handle.wait_until_at_target().await?;
//! # Ok(())
//! # }
//! ```

mod dir_lock;
mod log_reader;
mod log_stream;
mod logs;
mod memory;
mod node;
mod pods;
mod procfs;
mod program;
mod state_dir;
mod supervisor;
mod termination;

use self::{node::Node, program::Program, state_dir::StateDir};
use crate::{
    api::waits::Waits,
    fake::{FakeCluster, Weather, World, WorldConfig},
    port::{
        Cluster, Lease, LeaseError, LeaseRequest, ListWish, LogError, LogText, LogWish, Request,
    },
    template::{FieldPath, PodTemplate, modify_manifest},
};
use async_trait::async_trait;
use evenkeel_core::{
    Revision, Span,
    input::{Failure, Listing, Outcome, Refusal, WatchEnd, WatchEvent},
};
use futures::stream::BoxStream;
use std::{collections::BTreeMap, io, path::Path, sync::Arc};

/// This machine, seen from one fleet. Clones are the same.
#[derive(Clone, Debug)]
pub struct ProcessCluster {
    store: FakeCluster,
    node: Arc<Node>,
}

impl ProcessCluster {
    /// The processes whose state is in that folder, which is made where it is not there. One driver at a time has the folder: where
    /// it keeps several fleets there, it opens the folder once, and has the others by [`for_fleet`](Self::for_fleet).
    ///
    /// # Errors
    /// The folder can't be made or written.
    pub fn open(state: &Path, fleet: &str) -> io::Result<Self> {
        Self::open_with(state, fleet, false)
    }

    /// The same, but pods are started by nobody, as on a node that is cordoned: for those who play the node themselves.
    ///
    /// # Errors
    /// The folder can't be made or written.
    pub fn cordoned(state: &Path, fleet: &str) -> io::Result<Self> {
        Self::open_with(state, fleet, true)
    }

    /// The processes that live, by what is written down in that folder, and the fleet's lease. Only looks: nothing is made,
    /// taken or changed there, whoever keeps the fleet.
    ///
    /// # Errors
    /// What is there makes no sense.
    pub async fn look(state: &Path, fleet: &str) -> Result<(Listing, Option<Lease>), Failure> {
        let store = Self::empty_store(fleet);
        let stored = state_dir::scan_pods(state).map_err(|_| Failure::Unreachable)?;
        let stored = stored.into_iter().flatten();
        for pod in
            stored.filter(|pod| pod.process.is_visible() && termination::is_still_running(pod))
        {
            let _ = pods::restore(&store, &pod);
        }
        let listing = store.list(ListWish::default()).await?;
        Ok((listing, state_dir::read_lease(state, fleet)))
    }

    fn open_with(state: &Path, fleet: &str, cordoned: bool) -> io::Result<Self> {
        // Before any file is opened.
        supervisor::raise_nofile_limit();
        let store = Self::empty_store(fleet);
        let node = Node::new(store.clone(), StateDir::open(state)?, cordoned);
        Ok(Self {
            store,
            node: Arc::new(node),
        })
    }

    /// A server that knows of this machine, and of nothing else.
    fn empty_store(fleet: &str) -> FakeCluster {
        let faults = Weather {
            nodes: 0,
            api_latency: Span(0),
            ..Weather::default()
        };
        let mut world = World::new(WorldConfig {
            scheduler: false,
            kubelet: false,
            weather: faults,
            ..WorldConfig::default()
        });
        // Pods of a node that is not there would be collected.
        world.add_node(node::NODE);
        FakeCluster::new(world, fleet)
    }

    /// Why a template's pods can't be started here, as things stand; None: nothing speaks against it.
    #[must_use]
    pub fn lacks(template: &PodTemplate) -> Option<String> {
        match Program::from_manifest(&template.value().to_string()) {
            Ok(program) => program.start_problem(),
            Err(message) => Some(message),
        }
    }

    /// The fields of a template that have no effect on processes.
    #[must_use]
    pub fn ignores(template: &PodTemplate) -> Vec<FieldPath> {
        Program::ignored_fields(template.value())
    }

    /// The same machine and folder, seen from another fleet.
    #[must_use]
    pub fn for_fleet(&self, fleet: &str) -> Self {
        Self {
            store: self.store.for_fleet(fleet),
            node: Arc::clone(&self.node),
        }
    }

    /// What the API server has: to look at, and for tests to change.
    #[must_use]
    pub fn store(&self) -> &FakeCluster {
        &self.store
    }

    /// Where the output of that pod's process is.
    #[must_use]
    pub fn log(&self, pod: &str) -> std::path::PathBuf {
        self.node.state_dir.logs.path(pod)
    }
}

/// A pod without any grace would be gone before its process is, and another could come under its name.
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
        self.store.fleet()
    }

    fn runs_processes(&self) -> bool {
        true
    }

    fn place(&self) -> Option<String> {
        let state = self.node.state_dir.path().display();
        Some(format!("this machine, with its state in {state}"))
    }

    async fn list(&self, options: ListWish) -> Result<Listing, Failure> {
        let _ = self.node.ensure_locked();
        self.store.list(options).await
    }

    async fn watch(&self, from: Revision) -> Result<BoxStream<'static, WatchEvent>, WatchEnd> {
        self.store.watch(from).await
    }

    async fn execute(&self, mut request: Request) -> Outcome {
        if !self.node.ensure_locked().unwrap_or(false) {
            return Outcome::Refused(Refusal::NotSent(Failure::Unreachable));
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
        let outcome = self.store.execute(request.clone()).await;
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
            Err(error) => {
                tracing::warn!(%error, "who has the state can't be told");
                return Err(LeaseError::Failed(Failure::Unreachable));
            }
        }
        let lease = self.store.lease(request).await?;
        let spec = lease.as_ref().map(|lease| &lease.spec);
        let write = || self.node.state_dir.save_lease(self.fleet(), spec);
        // The folder may have been taken away just now.
        let written = write().or_else(|error| match self.node.repair_state_dir() {
            true => write(),
            false => Err(error),
        });
        if let Err(error) = written {
            tracing::warn!(%error, "the lease can't be written down");
            return Err(LeaseError::Failed(Failure::Unreachable));
        }
        let held = spec.is_some_and(|spec| spec.holder.is_some());
        self.node.set_lease_held(self.fleet(), held);
        Ok(lease)
    }

    fn kept_by(&self) -> Option<String> {
        let is_locked_by_other = self.node.ensure_locked().is_ok_and(|ours| !ours);
        let state = self.node.state_dir.path().display();
        is_locked_by_other.then(|| format!("another driver, which has the folder {state},"))
    }

    fn waits_for(&self, pod: &str) -> Option<Waits> {
        self.store.waits_for(pod)
    }

    async fn log_tail(&self, pod: &str) -> Option<String> {
        self.node.state_dir.logs.tail(pod)
    }

    async fn log(&self, pod: &str, options: LogWish) -> Result<LogText, LogError> {
        log_stream::open(&self.node, pod, options)
    }

    fn calls(&self) -> BTreeMap<&'static str, u64> {
        self.store.calls()
    }
}
