//! What Ballista knows of its executors, and what Evenkeel hears of that.

use ballista_core::serde::{protobuf::ExecutorHeartbeat, scheduler::*};
use ballista_core::{JobId, error::Result};
use ballista_scheduler::cluster::{memory::InMemoryClusterState, *};
use ballista_scheduler::{config::TaskDistributionPolicy, state::task_manager::JobInfoCache};
use std::collections::{HashMap, HashSet};
use std::sync::Arc;

/// Ballista's own state. Evenkeel hears who registers and who is lost, and who is leaving gets no
/// new tasks.
pub(crate) struct Executors {
    pub known: InMemoryClusterState,
    pub fleet: evenkeel::Handle,
}

#[async_trait::async_trait]
impl ClusterState for Executors {
    async fn register_executor(&self, who: ExecutorMetadata, what: ExecutorData) -> Result<()> {
        let id = who.id.parse();
        self.known.register_executor(who, what).await?;
        // A fleet that has ended has no use for this; nor for what follows.
        let _ = id.map(|id| self.fleet.registered(id));
        Ok(())
    }
    async fn remove_executor(&self, id: &str) -> Result<()> {
        let _ = id.parse().map(|id| self.fleet.failed(id, "no heartbeat"));
        self.known.remove_executor(id).await
    }
    async fn bind_schedulable_tasks(
        &self,
        policy: TaskDistributionPolicy,
        jobs: Arc<HashMap<JobId, JobInfoCache>>,
        alive: Option<HashSet<String>>,
    ) -> Result<Vec<BoundTask>> {
        let mut alive = alive.unwrap_or_else(|| self.executor_heartbeats().into_keys().collect());
        for id in self.fleet.leaving().await.unwrap_or_default() {
            alive.remove(&id.to_string());
        }
        for job in jobs.values() {
            crate::repair::forget_stale_files(&mut *job.execution_graph.write().await)?;
        }
        self.known
            .bind_schedulable_tasks(policy, jobs, Some(alive))
            .await
    }

    // The rest is as Ballista has it.
    async fn unbind_tasks(&self, slots: Vec<ExecutorSlot>) -> Result<()> {
        self.known.unbind_tasks(slots).await
    }
    async fn save_executor_metadata(&self, who: ExecutorMetadata) -> Result<()> {
        self.known.save_executor_metadata(who).await
    }
    async fn get_executor_metadata(&self, id: &str) -> Result<ExecutorMetadata> {
        self.known.get_executor_metadata(id).await
    }
    async fn registered_executor_metadata(&self) -> Vec<ExecutorMetadata> {
        self.known.registered_executor_metadata().await
    }
    async fn save_executor_heartbeat(&self, heartbeat: ExecutorHeartbeat) -> Result<()> {
        self.known.save_executor_heartbeat(heartbeat).await
    }
    fn executor_heartbeats(&self) -> HashMap<String, ExecutorHeartbeat> {
        self.known.executor_heartbeats()
    }
    fn get_executor_heartbeat(&self, id: &str) -> Option<ExecutorHeartbeat> {
        self.known.get_executor_heartbeat(id)
    }
    async fn cluster_state_events(&self) -> Result<ClusterStateEventStream> {
        self.known.cluster_state_events().await
    }
}
