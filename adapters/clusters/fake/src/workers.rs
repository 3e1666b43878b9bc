//! Simulated workers for tests, because the fake cluster starts no programs.

use super::{FakeCluster, World, timers::PodStep};
use evenkeel_api::{labels, pod::Pod, view::main_container};
use evenkeel_core::ExecutorId;
use evenkeel_port::Cluster as _;
use futures_util::FutureExt;
use std::{collections::BTreeMap, panic::AssertUnwindSafe, sync::Arc, time::Duration};
use tokio::{task::JoinSet, time::sleep};

/// Interval at which the set of running executors is polled.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The exit code of a program that panicked.
const PANIC_EXIT_CODE: i32 = 101;

impl FakeCluster {
    /// Simulates this fleet's workers for as long as the returned future is polled, typically in
    /// its own task. `worker` is called for each running executor and returns a future. That future
    /// is dropped when the executor's main container exits, or its node is lost or falls silent. If
    /// it completes first, its output becomes the container's exit code, which is 101 after a panic.
    ///
    /// For workers that get their environment and SIGTERM, and whose panic fails the test, use the
    /// crate `evenkeel-testing`.
    pub async fn play<W>(self, worker: impl Fn(ExecutorId) -> W)
    where
        W: Future<Output = i32> + Send + 'static,
    {
        let mut abort_handles = BTreeMap::new();
        let mut workers = JoinSet::new();
        loop {
            let running = self.world(|world| running_executors(world, self.fleet()));
            abort_handles.retain(|pod, worker: &mut tokio::task::AbortHandle| {
                let is_running = running.contains_key(pod);
                if !is_running {
                    worker.abort();
                }
                is_running
            });
            for ((name, uid), executor) in running {
                abort_handles.entry((name.clone(), uid)).or_insert_with(|| {
                    let worker = AssertUnwindSafe(worker(executor)).catch_unwind();
                    workers.spawn(async move { (name, worker.await.unwrap_or(PANIC_EXIT_CODE)) })
                });
            }
            tokio::select! {
                biased;
                Some(Ok((name, exit_code))) = workers.join_next() => {
                    // Ignore the error if the pod has been removed in the meantime.
                    let _ = self.world(|world| world.kill_container(&name, exit_code, None));
                }
                () = sleep(POLL_INTERVAL) => {}
            }
        }
    }
}

impl World {
    /// Returns whether the pod's main container is running on a node that is up.
    #[doc(hidden)]
    #[must_use]
    pub fn is_main_running(&self, pod: &Pod) -> bool {
        let node = pod.spec.node_name.as_deref();
        let node = node.and_then(|node| self.nodes().get(node));
        let main = main_container(pod);
        let mut statuses = pod.status.container_statuses.iter();
        pod.status.phase == "Running"
            && node.is_some_and(|node| !node.silent)
            && statuses.any(|status| Some(&*status.name) == main && status.state.running.is_some())
    }

    /// Makes the remaining containers of a terminating pod exit now, so that its kubelet removes it.
    #[doc(hidden)]
    pub fn finish_termination(&mut self, name: &str) {
        let now = self.now;
        let runtime = self.runtimes.get_mut(name);
        let stop_at = runtime.and_then(|runtime| runtime.stop_at.as_mut());
        if let Some(stop_at) = stop_at.filter(|at| **at > now) {
            *stop_at = now;
            if let Some(pod) = self.pod(name).cloned() {
                self.run_pod_step(&pod, PodStep::Stop);
            }
        }
    }
}

/// Returns the fleet's running executors, keyed by pod name and UID.
fn running_executors(world: &World, fleet: &str) -> BTreeMap<(String, String), ExecutorId> {
    let is_running = |pod: &&Arc<Pod>| {
        pod.metadata.labels.get(labels::FLEET).map(String::as_str) == Some(fleet)
            && world.is_main_running(pod)
    };
    let pods = world.pods().filter(is_running).filter_map(|pod| {
        let meta = &pod.metadata;
        let executor = meta.labels.get(labels::EXECUTOR)?.parse().ok()?;
        Some(((meta.name.clone(), meta.uid.clone()), executor))
    });
    pods.collect()
}
