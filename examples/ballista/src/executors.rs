//! Wraps Ballista's cluster state to report executor events to Evenkeel.

use crate::repair::{TaskIds, has_stale_result};
use crate::slots::Slots;
use ballista_core::serde::{protobuf::ExecutorHeartbeat, scheduler::*};
use ballista_core::{JobId, error::Result};
use ballista_scheduler::cluster::{memory::InMemoryClusterState, *};
use ballista_scheduler::state::execution_graph::ExecutionGraphBox;
use ballista_scheduler::{config::TaskDistributionPolicy, state::task_manager::JobInfoCache};
use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Weak};
use tokio::sync::{Mutex, RwLock};

/// Ballista's in-memory cluster state, extended to report registrations and failures to Evenkeel
/// and to keep new tasks off executors that are being removed.
pub(crate) struct Executors {
    pub inner: InMemoryClusterState,
    pub fleet: evenkeel::Handle,
    /// The slots that `inner` considers occupied.
    pub bound: Mutex<Slots>,
    /// The task ids of each job, for as long as the scheduler has that job.
    pub task_ids: Mutex<HashMap<JobId, (Weak<RwLock<ExecutionGraphBox>>, TaskIds)>>,
}

#[async_trait::async_trait]
impl ClusterState for Executors {
    async fn register_executor(
        &self,
        metadata: ExecutorMetadata,
        data: ExecutorData,
    ) -> Result<()> {
        let id = metadata.id.parse();
        self.inner.register_executor(metadata, data).await?;
        // Errors are ignored here and below: a fleet that has stopped needs no reports.
        let _ = id.map(|id| self.fleet.registered(id));
        Ok(())
    }
    async fn remove_executor(&self, id: &str) -> Result<()> {
        let _ = id.parse().map(|id| self.fleet.failed(id, "no heartbeat"));
        self.inner.remove_executor(id).await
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
        let (mut bound, mut running) = (self.bound.lock().await, Slots::default());
        let mut task_ids = self.task_ids.lock().await;
        task_ids.retain(|_, (job, _)| job.strong_count() > 0);
        let mut locked = Vec::new();
        for (id, cache) in jobs.iter() {
            let mut job = cache.execution_graph.write().await;
            let new = || (Arc::downgrade(&cache.execution_graph), TaskIds::default());
            task_ids
                .entry(id.clone())
                .or_insert_with(new)
                .1
                .repair(&mut job)?;
            running.add_running_tasks(&job);
            locked.extend((!has_stale_result(&job)).then_some((id, job)));
        }
        self.inner.unbind_tasks(bound.take_unused(&running)).await?;
        // Ballista binds the tasks of copies, so that no stage can restart after its repair.
        let copies =
            (locked.iter()).map(|(id, job)| ((*id).clone(), JobInfoCache::new(job.cloned())));
        let copies = Arc::new(HashMap::from_iter(copies));
        let tasks = self
            .inner
            .bind_schedulable_tasks(policy, copies.clone(), Some(alive))
            .await?;
        for (id, mut job) in locked {
            std::mem::swap(&mut *job, &mut *copies[id].execution_graph.write().await);
            task_ids
                .entry(id.clone())
                .and_modify(|(_, ids)| ids.record(&job));
        }
        for (executor, task) in &tasks {
            bound.add(executor, task.vcores_consumed);
        }
        Ok(tasks)
    }
    async fn unbind_tasks(&self, _: Vec<ExecutorSlot>) -> Result<()> {
        // The next `bind_schedulable_tasks` frees every slot that has no running task.
        Ok(())
    }

    // The remaining methods delegate to Ballista unchanged.
    async fn save_executor_metadata(&self, metadata: ExecutorMetadata) -> Result<()> {
        self.inner.save_executor_metadata(metadata).await
    }
    async fn get_executor_metadata(&self, id: &str) -> Result<ExecutorMetadata> {
        self.inner.get_executor_metadata(id).await
    }
    async fn registered_executor_metadata(&self) -> Vec<ExecutorMetadata> {
        self.inner.registered_executor_metadata().await
    }
    async fn save_executor_heartbeat(&self, heartbeat: ExecutorHeartbeat) -> Result<()> {
        self.inner.save_executor_heartbeat(heartbeat).await
    }
    fn executor_heartbeats(&self) -> HashMap<String, ExecutorHeartbeat> {
        self.inner.executor_heartbeats()
    }
    fn get_executor_heartbeat(&self, id: &str) -> Option<ExecutorHeartbeat> {
        self.inner.get_executor_heartbeat(id)
    }
    async fn cluster_state_events(&self) -> Result<ClusterStateEventStream> {
        self.inner.cluster_state_events().await
    }
}
