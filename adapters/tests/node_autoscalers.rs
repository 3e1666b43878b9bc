//! Checks executors' pods against the rules of Karpenter 1.14 and the Cluster Autoscaler 1.36 with
//! default flags (GROW-7, SPOT). The functions at the top model those rules.

use crate::on_fake::{at_target, healthy_cluster, no_engine, template, worker};
use evenkeel::{
    Event, Fleet, Running,
    core::{Config, ExecutorId, observed::Outcome, output::Notice},
    fake::FakeCluster,
    port::{AvoidedNodes, Cluster, Request, Wrapper, async_trait},
    template::PodTemplate,
};
use serde_json::{Value, json};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::{sleep, timeout};

const SAFE_TO_EVICT: &str = "cluster-autoscaler.kubernetes.io/safe-to-evict";
const DO_NOT_DISRUPT: &str = "karpenter.sh/do-not-disrupt";
const BAD_NODE: &str = "node-3";

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn required_terms(pod: &Value) -> &Value {
    let affinity = &pod["spec"]["affinity"]["nodeAffinity"];
    &affinity["requiredDuringSchedulingIgnoredDuringExecution"]["nodeSelectorTerms"]
}

fn preferred_terms(pod: &Value) -> &Value {
    &pod["spec"]["affinity"]["nodeAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"]
}

/// Karpenter skips a pending pod whose node selector or required affinity uses the hostname label,
/// or whose required affinity uses fields. It does not validate preferences.
fn karpenter_provisions_for(pod: &Value) -> bool {
    const HOSTNAME: &str = "kubernetes.io/hostname";
    let is_supported = |term: &Value| {
        let mut labels = items(&term["matchExpressions"]);
        term["matchFields"].is_null() && labels.all(|label| label["key"] != HOSTNAME)
    };
    pod["spec"]["nodeSelector"][HOSTNAME].is_null() && items(required_terms(pod)).all(is_supported)
}

/// Karpenter evicts a running pod unless it opts out, permanently or for a duration. The tests end
/// before any such duration does.
fn karpenter_evicts(pod: &Value) -> bool {
    let value = pod["metadata"]["annotations"][DO_NOT_DISRUPT].as_str();
    !value.is_some_and(|value| value == "true" || value.ends_with(['s', 'm', 'h']))
}

/// The Cluster Autoscaler follows the annotation. Without it, a running pod pins its node unless
/// one of four built-in kinds controls it.
fn cluster_autoscaler_evicts(pod: &Value) -> bool {
    let kinds = ["ReplicaSet", "ReplicationController", "Job", "StatefulSet"];
    match pod["metadata"]["annotations"][SAFE_TO_EVICT].as_str() {
        Some("true") => true,
        Some("false") => false,
        _ => items(&pod["metadata"]["ownerReferences"]).any(|owner| {
            owner["controller"] == true && kinds.iter().any(|kind| owner["kind"] == *kind)
        }),
    }
}

/// A fake cluster that records the pods that it is asked to create.
struct Recording {
    fake: FakeCluster,
    /// Whether to choose the affinity that `KubeCluster` chooses if it detects Karpenter.
    only_prefers: bool,
    pods: Mutex<Vec<Value>>,
}

#[async_trait]
impl Wrapper for Recording {
    fn inner(&self) -> &dyn Cluster {
        &self.fake
    }

    async fn submit(&self, request: Request) -> Outcome {
        if let Request::Create { manifest, .. } = &request {
            let pod = serde_json::from_str(manifest).expect("the manifest is JSON");
            self.pods.lock().expect("no panic").push(pod);
        }
        self.fake.submit(request).await
    }

    async fn prepare(&self, request: Request, avoid: &AvoidedNodes) -> Request {
        match self.only_prefers && !avoid.is_replacement {
            true => request.with_deprioritized_nodes(&avoid.nodes),
            false => self.fake.prepare(request, avoid).await,
        }
    }
}

impl Recording {
    fn take_pods(&self) -> Vec<Value> {
        std::mem::take(&mut *self.pods.lock().expect("no panic"))
    }
}

/// Fails executors on one node until it is avoided, then adds two executors. Returns the pod that
/// replaced the last failure, and the two additional pods.
async fn pods_while_a_node_is_avoided(only_prefers: bool) -> (Value, Vec<Value>) {
    let cluster = Arc::new(Recording {
        fake: healthy_cluster(),
        only_prefers,
        pods: Mutex::default(),
    });
    let builder = Fleet::builder("demo").config(no_engine());
    let builder = builder.group("a", 30, template());
    let fleet = builder.start(cluster.clone()).expect("the fleet starts");
    for _ in 0..3 {
        at_target(&fleet).await;
        cluster.take_pods();
        cluster.fake.world(|world| {
            let running = world.pods().find(|pod| {
                let is_on_bad_node = pod.spec.node_name.as_deref() == Some(BAD_NODE);
                is_on_bad_node && pod.metadata.deletion_timestamp.is_none()
            });
            let name = running.expect("the node has a pod").metadata.name.clone();
            world
                .kill_container(&name, 1, None)
                .expect("the container is running");
        });
        sleep(Duration::from_secs(30)).await;
    }
    let [replacement] = <[Value; 1]>::try_from(cluster.take_pods()).expect("one replacement");
    fleet.handle.scale("a", 32).expect("the fleet is running");
    let status = at_target(&fleet).await;
    assert_eq!(status.groups["a"].outdated, 0);
    let additional = cluster.take_pods();
    assert_eq!(additional.len(), 2);
    (replacement, additional)
}

fn not_the_bad_node() -> Value {
    json!({"matchFields": [{"key": "metadata.name", "operator": "NotIn", "values": [BAD_NODE]}]})
}

#[tokio::test(start_paused = true)]
async fn karpenter_adds_nodes_while_a_node_is_avoided() {
    let (replacement, additional) = pods_while_a_node_is_avoided(true).await;
    assert_eq!(*required_terms(&replacement), json!([not_the_bad_node()]));
    for pod in additional {
        assert!(karpenter_provisions_for(&pod), "{pod}");
        let preference = json!([{"weight": 100, "preference": not_the_bad_node()}]);
        assert_eq!(*preferred_terms(&pod), preference);
    }
}

#[tokio::test(start_paused = true)]
async fn without_karpenter_every_pod_excludes_an_avoided_node() {
    let (replacement, additional) = pods_while_a_node_is_avoided(false).await;
    for pod in additional.iter().chain([&replacement]) {
        assert_eq!(*required_terms(pod), json!([not_the_bad_node()]));
        assert!(!karpenter_provisions_for(pod));
    }
}

fn protect_busy() -> Config {
    let mut config = evenkeel::defaults::config();
    config.shrinking.protect_busy = true;
    config
}

async fn first_started(fleet: &mut Running) -> ExecutorId {
    loop {
        let event = timeout(Duration::from_secs(600), fleet.events.recv()).await;
        let event = event.expect("no timeout").expect("the fleet is running");
        if let Event::Notice(Notice::Started { executor, .. }) = event {
            return executor;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn protect_busy_frees_idle_executors_and_restores_the_templates_annotations() {
    // The template's annotations, and whether the Cluster Autoscaler and Karpenter may evict an
    // idle executor.
    for (own, evictable_while_idle) in [
        (json!({}), (true, true)),
        (
            json!({SAFE_TO_EVICT: "true", DO_NOT_DISRUPT: "false"}),
            (true, true),
        ),
        (json!({SAFE_TO_EVICT: "false"}), (false, true)),
        (json!({DO_NOT_DISRUPT: "true"}), (true, false)),
        (json!({DO_NOT_DISRUPT: "12h"}), (true, false)),
    ] {
        let cluster = healthy_cluster();
        let template = json!({"metadata": {"annotations": own}, "spec": worker()});
        let template = PodTemplate::from_value(template).expect("a valid template");
        let builder = Fleet::builder("demo").config(protect_busy());
        let builder = builder.group("a", 1, template);
        let mut fleet = builder
            .start(Arc::new(cluster.clone()))
            .expect("the fleet starts");
        let executor = first_started(&mut fleet).await;
        let pod = || {
            let name = executor.pod_name("demo");
            cluster.world(|world| json!(world.pod(&name).expect("the pod exists")))
        };
        let evictable = || (cluster_autoscaler_evicts(&pod()), karpenter_evicts(&pod()));
        assert_eq!(evictable(), (false, false), "new, with {own}");
        let handle = &fleet.handle;
        handle.registered(executor).expect("the fleet is running");
        for _ in 0..2 {
            handle.idle(executor, 0).expect("the fleet is running");
            sleep(Duration::from_secs(15)).await;
            assert_eq!(evictable(), evictable_while_idle, "idle, with {own}");
            for (key, value) in own.as_object().expect("a map") {
                assert_eq!(pod()["metadata"]["annotations"][key], *value);
            }
            handle.busy(executor).expect("the fleet is running");
            sleep(Duration::from_secs(15)).await;
            assert_eq!(evictable(), (false, false), "busy, with {own}");
        }
        assert_eq!(handle.status().borrow().groups["a"].outdated, 0);
    }
}
