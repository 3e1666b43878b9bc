//! Stages backed by the fake API server, for the fake adapter and the process adapter. The
//! scheduler and kubelets are disabled, because the cases act in their place.

use super::{FLEET, Stage};
use async_trait::async_trait;
use evenkeel::{
    api::pod::{
        Condition, ContainerState, ContainerStatus, Pod, PodStatus, Resources, Running, Terminated,
        Waiting,
    },
    core::Revision,
    fake::{Answer, Api, DeleteOptions, FakeCluster, Patch, World, WorldConfig},
    port::Cluster,
    process::ProcessCluster,
};
use std::{collections::BTreeMap, path::Path, sync::Arc, time::Duration};

type ClusterFactory = dyn Fn(&str) -> Arc<dyn Cluster> + Send + Sync;

/// A stage with its own fake cluster. It uses tokio's clock, which should be paused.
pub struct FakeStage {
    cluster: FakeCluster,
    /// Returns the adapter for a given fleet.
    cluster_for: Box<ClusterFactory>,
}

impl FakeStage {
    /// Returns a stage for the process adapter, which keeps its state in the directory `state`.
    ///
    /// # Panics
    /// Panics if the directory is unusable.
    #[must_use]
    pub fn of_processes(state: &Path) -> Self {
        Self::over_processes(state, |machine| machine.store().clone())
    }

    /// Like [`of_processes`](Self::of_processes), but the adapter uses its store directly, as in
    /// production. Outages and the capacity of nodes have no effect on it.
    ///
    /// # Panics
    /// Panics if the directory is unusable.
    #[must_use]
    pub fn of_processes_without_simulation(state: &Path) -> Self {
        Self::over_processes(state, ProcessCluster::store_view)
    }

    fn over_processes(state: &Path, fake: fn(&ProcessCluster) -> FakeCluster) -> Self {
        let machine = ProcessCluster::cordoned(state, FLEET).expect("a usable state directory");
        Self {
            cluster: fake(&machine),
            cluster_for: Box::new(move |fleet| Arc::new(machine.for_fleet(fleet))),
        }
    }
}

impl Default for FakeStage {
    fn default() -> Self {
        let config = WorldConfig {
            scheduler: false,
            kubelet: false,
            ..WorldConfig::default()
        };
        let cluster = FakeCluster::new(World::new(config), FLEET);
        let shared = cluster.clone();
        Self {
            cluster,
            cluster_for: Box::new(move |fleet| Arc::new(shared.for_fleet(fleet))),
        }
    }
}

impl FakeStage {
    #[track_caller]
    fn act(&self, client: &str, act: impl FnOnce(&mut Api<'_>) -> Answer<Arc<Pod>>) -> Revision {
        let response = self.cluster.world(|world| act(&mut world.api(client)));
        let pod = response.unwrap_or_else(|refused| panic!("{refused:?}"));
        pod.metadata.resource_version.parse().expect("a revision")
    }

    fn status(&self, pod: &str, phase: &str, ready: bool, state: ContainerState) -> Revision {
        self.act("kubelet", |api| {
            let conditions = vec![Condition {
                kind: "Ready".into(),
                status: if ready { "True" } else { "False" }.into(),
                ..Condition::default()
            }];
            let status = PodStatus {
                phase: phase.into(),
                pod_ip: Some("10.1.0.7".into()),
                conditions,
                container_statuses: vec![ContainerStatus {
                    name: "main".into(),
                    ready,
                    state,
                    ..ContainerStatus::default()
                }],
                ..api.get(pod)?.status.clone()
            };
            api.set_status(pod, status)
        })
    }
}

#[async_trait]
impl Stage for FakeStage {
    fn cluster(&self) -> Arc<dyn Cluster> {
        (self.cluster_for)(FLEET)
    }

    fn cluster_of(&self, fleet: &str) -> Arc<dyn Cluster> {
        (self.cluster_for)(fleet)
    }

    async fn create(&self, manifest: &str) -> Revision {
        self.act("stranger", |api| api.create(manifest))
    }

    async fn delete(&self, pod: &str, grace: Option<u32>) -> Revision {
        let options = DeleteOptions {
            grace,
            ..DeleteOptions::default()
        };
        self.act("stranger", |api| api.delete(pod, &options))
    }

    async fn label(&self, pod: &str, key: &str, value: Option<&str>) -> Revision {
        let labels = [(key.to_owned(), value.map(str::to_owned))].into();
        let patch = Patch {
            labels,
            ..Patch::default()
        };
        self.act("stranger", |api| api.patch(pod, &patch))
    }

    async fn finalizers(&self, pod: &str, finalizers: &[&str]) -> Revision {
        let finalizers = Some(finalizers.iter().map(|item| (*item).to_owned()).collect());
        let patch = Patch {
            finalizers,
            ..Patch::default()
        };
        self.act("stranger", |api| api.patch(pod, &patch))
    }

    async fn bind(&self, pod: &str, node: &str) {
        self.act("scheduler", |api| api.bind(pod, node));
    }

    async fn condition(&self, pod: &str, [kind, status, reason, message]: [&str; 4]) -> Revision {
        self.act("scheduler", |api| {
            let mut updated = api.get(pod)?.status.clone();
            updated.conditions.retain(|item| item.kind != kind);
            let non_empty = |text: &str| (!text.is_empty()).then(|| text.to_owned());
            updated.conditions.push(Condition {
                kind: kind.into(),
                status: status.into(),
                reason: non_empty(reason),
                message: non_empty(message),
            });
            api.set_status(pod, updated)
        })
    }

    async fn wait(&self, pod: &str, reason: &str) -> Revision {
        let waiting = Some(Waiting {
            reason: reason.into(),
            ..Waiting::default()
        });
        self.status(
            pod,
            "Pending",
            false,
            ContainerState {
                waiting,
                ..ContainerState::default()
            },
        )
    }

    async fn run(&self, pod: &str) -> Revision {
        let running = Some(Running::default());
        self.status(
            pod,
            "Running",
            true,
            ContainerState {
                running,
                ..ContainerState::default()
            },
        )
    }

    async fn finish(&self, pod: &str, exit_code: i32, reason: &str) -> Revision {
        let terminated = Some(Terminated {
            exit_code,
            reason: reason.into(),
            ..Terminated::default()
        });
        let phase = if exit_code == 0 {
            "Succeeded"
        } else {
            "Failed"
        };
        self.status(
            pod,
            phase,
            false,
            ContainerState {
                terminated,
                ..ContainerState::default()
            },
        )
    }

    async fn let_go(&self, pod: &str) {
        let options = DeleteOptions {
            grace: Some(0),
            ..DeleteOptions::default()
        };
        self.act("kubelet", |api| api.delete(pod, &options));
    }

    async fn evict(&self, pod: &str) {
        self.act("stranger", |api| api.evict(pod, &DeleteOptions::default()));
    }

    async fn create_claim(&self, manifest: &str) -> Revision {
        let created = self
            .cluster
            .world(|world| world.api("stranger").create_claim(manifest));
        let claim = created.unwrap_or_else(|refused| panic!("{refused:?}"));
        claim.metadata.resource_version.parse().expect("a revision")
    }

    async fn let_claim_go(&self, _: &str) {
        // The fake's controllers are running and remove the claim themselves.
        tokio::time::sleep(Duration::from_secs(1)).await;
    }

    async fn node(&self) -> String {
        let name = "node-there".to_owned();
        self.cluster.world(|world| world.add_node(&name));
        name
    }

    async fn has_memory(&self, pod: &str, bytes: u64, pending: Option<&str>) -> Revision {
        let memory = BTreeMap::from([("memory".to_owned(), bytes.to_string())]);
        self.act("kubelet", |api| {
            let mut status = api.get(pod)?.status.clone();
            for container in &mut status.container_statuses {
                container.resources = Some(Resources {
                    requests: memory.clone(),
                    limits: memory.clone(),
                });
            }
            status
                .conditions
                .retain(|item| item.kind != "PodResizePending");
            status.conditions.extend(pending.map(|reason| Condition {
                kind: "PodResizePending".into(),
                status: "True".into(),
                reason: Some(reason.into()),
                ..Condition::default()
            }));
            api.set_status(pod, status)
        })
    }

    async fn restart(&self) {
        self.cluster.world(World::restart_api_server);
    }

    async fn reachable(&self, reachable: bool) {
        self.cluster.world(|world| world.set_reachable(reachable));
    }

    async fn pass(&self, time: Duration) {
        tokio::time::sleep(time).await;
    }
}
