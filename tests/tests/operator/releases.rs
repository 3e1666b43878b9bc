//! Tests which workers a scale-in or a release removes, how they are drained, and what the status says
//! during the drain. The probed workers are servers of this test, at loopback addresses.

use crate::{
    apply, assert_has,
    hardening::{cluster_with_node, on_node},
    kit::{Cluster, OPERATOR_USER, Worker, condition, items},
};
use evenkeel_tests::{control_plane::should_skip_without_kubectl, free_port};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    net::Ipv4Addr,
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicU32, Ordering::Relaxed},
    },
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
    task::JoinSet,
};

/// The state of a probed worker.
#[derive(Clone, Default)]
struct Page {
    text: String,
    /// The required content of a request.
    password: &'static str,
    answers: usize,
}

/// The probed Fleet `tasks` of one namespace, and its workers by the names of their pods.
struct Probed {
    namespace: &'static str,
    port: u16,
    /// The state in which further workers start.
    initial: Page,
    pages: Arc<Mutex<BTreeMap<String, Page>>>,
    servers: JoinSet<()>,
}

impl Probed {
    async fn create(cluster: &Cluster, namespace: &'static str, replicas: u64, text: &str) -> Self {
        cluster.admin.create_namespace(namespace).await;
        let (mut fleet, port) = (on_node("tasks", replicas), free_port());
        fleet["spec"]["probe"] = json!({"port": port, "metric": "tasks"});
        cluster.sh(&apply(namespace, &fleet));
        let initial = Page {
            text: text.to_owned(),
            ..Page::default()
        };
        Self {
            namespace,
            port,
            initial,
            pages: Arc::default(),
            servers: JoinSet::new(),
        }
    }

    fn pages(&self) -> MutexGuard<'_, BTreeMap<String, Page>> {
        self.pages.lock().expect("no panic")
    }

    fn patch(&self, cluster: &Cluster, spec: Value) {
        patch(cluster, self.namespace, spec);
    }

    async fn start_worker(&mut self, cluster: &Cluster, name: String) {
        static NEXT: AtomicU32 = AtomicU32::new(Ipv4Addr::new(127, 2, 0, 1).to_bits());
        let address = Ipv4Addr::from(NEXT.fetch_add(1, Relaxed));
        let listener = TcpListener::bind((address, self.port)).await;
        let (listener, pages) = (listener.expect("a free port"), self.pages.clone());
        self.pages().insert(name.clone(), self.initial.clone());
        let status = json!({"podIP": address, "podIPs": [{"ip": address}]});
        let _ = cluster
            .admin
            .patch_status(self.namespace, &name, status)
            .await;
        self.servers.spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let mut request = [0; 1024];
                let _ = stream.read(&mut request).await;
                let response = {
                    let mut pages = pages.lock().expect("no panic");
                    let page = pages.get_mut(&name).expect("a page");
                    page.answers += 1;
                    match String::from_utf8_lossy(&request).contains(page.password) {
                        true => format!("HTTP/1.0 200 OK\r\n\r\n{}", page.text),
                        false => "HTTP/1.0 401 Unauthorized\r\n\r\n".to_owned(),
                    }
                };
                let _ = stream.write_all(response.as_bytes()).await;
            }
        });
    }

    /// Starts the workers of new pods until `is_done` holds for their names and the Fleet.
    async fn until(
        &mut self,
        cluster: &Cluster,
        what: &str,
        is_done: impl Fn(&[String], &Value) -> bool,
    ) -> Vec<String> {
        let mut names = Vec::new();
        let check = async || {
            let workers = cluster.workers(self.namespace).await;
            names = workers.into_iter().map(|it| it.name).collect();
            for name in &names {
                if !self.pages().contains_key(name) {
                    self.start_worker(cluster, name.clone()).await;
                }
            }
            is_done(&names, &cluster.tasks(self.namespace).await)
        };
        cluster.until(what, check).await;
        names
    }

    /// Waits until the operator has applied another answer of each of these workers.
    async fn until_probed(&self, cluster: &Cluster, names: &[String]) {
        let before = self.pages().clone();
        let is_probed = |name: &String| self.pages()[name].answers >= before[name].answers + 2;
        let check = async || names.iter().all(is_probed);
        cluster.until("they are probed", check).await;
    }
}

fn patch(cluster: &Cluster, namespace: &str, spec: Value) {
    cluster.sh(&crate::patch(spec).replace("-n shop", &format!("-n {namespace}")));
}

fn release(version: u32) -> Value {
    json!({"metadata": {"annotations": {"release": version.to_string()}}})
}

/// Returns whether the latest spec is unready for this reason.
fn waits_for(fleet: &Value, reason: &str) -> bool {
    condition(fleet, "Reconciling").is_some_and(|it| it["reason"] == reason)
}

fn is_ready_with(busy: u64, total: usize) -> impl Fn(&[String], &Value) -> bool {
    move |names, fleet| {
        let is_known = condition(fleet, "Reporting").is_some_and(|it| it["message"] == "");
        let has_counts = names.len() == total && fleet["status"]["busyReplicas"] == busy;
        is_known && has_counts && condition(fleet, "Ready").is_some()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn old_releases_stop_taking_tasks() {
    if should_skip_without_kubectl("old_releases_stop_taking_tasks") {
        return;
    }
    let mut cluster = cluster_with_node().await;
    cluster.start_operator();
    let (mut signaled, mut unused, mut muted, ..) = tokio::join!(
        drain_by_sigterm(&cluster),
        choose_the_least_loaded(&cluster),
        record_a_sample(&cluster),
        rotate_a_secret(&cluster),
        limit_draining_workers(&cluster),
    );

    // The next operator knows from the status which releases handle SIGTERM, and that the metric exists.
    cluster.take_operator().kill().await;
    let old = signaled.until(&cluster, "it is listed", |_, _| true).await;
    signaled.patch(&cluster, json!({"template": release(4), "drainBy": null}));
    unused.patch(&cluster, json!({"replicas": 0}));
    let busy = muted.until(&cluster, "it is listed", |_, _| true).await;
    muted
        .pages()
        .get_mut(&busy[0])
        .expect("a page")
        .text
        .clear();
    muted.patch(&cluster, json!({"replicas": 0}));
    cluster.start_operator();
    let is_replaced = |names: &[String], _: &Value| names.len() == 1 && names != old;
    signaled
        .until(&cluster, "it is replaced", is_replaced)
        .await;
    let is_empty = |names: &[String], _: &Value| names.is_empty();
    unused.until(&cluster, "it is gone", is_empty).await;
    muted.until_probed(&cluster, &busy).await;
    assert_eq!(
        muted.until(&cluster, "it is listed", |_, _| true).await,
        busy
    );
}

/// Returns the Fleet with a busy worker whose pod records that it has had a sample.
async fn record_a_sample(cluster: &Cluster) -> Probed {
    let mut fleet = Probed::create(cluster, "muted", 1, "tasks 1").await;
    fleet
        .until(cluster, "it is busy", is_ready_with(1, 1))
        .await;
    cluster
        .until_ok("kubectl -n muted get pods -o yaml | grep sampled-run")
        .await;
    fleet
}

/// The workers always have a task.
async fn drain_by_sigterm(cluster: &Cluster) -> Probed {
    let mut fleet = Probed::create(cluster, "signaled", 1, "tasks 5").await;
    let first = fleet
        .until(cluster, "it is busy", is_ready_with(1, 1))
        .await;
    let takes_tasks = |_: &[String], fleet: &Value| waits_for(fleet, "OldReleaseTakesTasks");
    fleet.patch(cluster, json!({"template": release(2)}));
    fleet
        .until(cluster, "the status says so", takes_tasks)
        .await;
    assert_has(&cluster.sh("evenkeel explain tasks -n signaled"), &first[0]);
    let failure = cluster.refused("evenkeel wait tasks -n signaled --timeout 1s");
    assert_has(&failure, "set drainBy: SIGTERM");

    // Only the new release has a signal handler.
    fleet.patch(
        cluster,
        json!({"template": release(3), "drainBy": "SIGTERM"}),
    );
    let names = fleet
        .until(cluster, "both old ones stay", takes_tasks)
        .await;
    assert_eq!(names.len(), 3);
    fleet.until_probed(cluster, &names).await;

    // Without a release, the field applies to all workers.
    fleet.patch(cluster, json!({"drainBy": "Request"}));
    fleet.until(cluster, "that is applied", takes_tasks).await;
    fleet.patch(cluster, json!({"drainBy": "SIGTERM"}));
    let remaining = fleet
        .until(cluster, "they are gone", is_ready_with(1, 1))
        .await;
    assert_eq!(remaining, names[2..]);
    // A late copy of an old pod would be drained and probed like the original.
    let status = cluster.sh("kubectl -n signaled get fleet tasks -o jsonpath={.status}");
    let status: Value = serde_json::from_str(&status).expect("JSON");
    for field in ["sigtermTemplates", "probedTemplates"] {
        let (list, map) = (status[field].as_array(), status[field].as_object());
        let remembered = list.map(Vec::len).or(map.map(serde_json::Map::len));
        assert_eq!(remembered, Some(3), "{status}");
    }
    cluster.sh("evenkeel wait tasks -n signaled --timeout 1m");
    assert!(
        !cluster
            .sh("kubectl -n signaled get events")
            .contains("BusyTimeout")
    );
    fleet
}

/// Returns the Fleet with a worker that has never had a sample, and so is idle.
async fn choose_the_least_loaded(cluster: &Cluster) -> Probed {
    let mut fleet = Probed::create(cluster, "loaded", 4, "").await;
    let is_doubted = |names: &[String], fleet: &Value| {
        let conditions = fleet["status"]["conditions"].to_string();
        names.len() == 4 && conditions.contains("no sample matches")
    };
    let names = fleet
        .until(cluster, "the metric is doubted", is_doubted)
        .await;
    assert!(condition(&cluster.tasks("loaded").await, "Reporting").is_none());
    for (name, tasks) in names.iter().zip([9, 1, 15]) {
        fleet.pages().get_mut(name).expect("a page").text = format!("tasks {tasks}");
    }
    fleet
        .until(cluster, "one is idle", is_ready_with(3, 4))
        .await;
    fleet.patch(cluster, json!({"replicas": 2, "drainBy": "SIGTERM"}));
    let kept = fleet
        .until(cluster, "two are left", is_ready_with(2, 2))
        .await;
    assert_eq!(kept, [&*names[0], &names[2]]);

    // The empty page of a new release may come from a broken exporter, until one worker has a sample.
    fleet.patch(cluster, json!({"replicas": 1, "template": release(2)}));
    let is_available_but_busy = |names: &[String], fleet: &Value| {
        let is_ready = names.len() == 1 && condition(fleet, "Ready").is_some();
        is_ready && fleet["status"]["busyReplicas"] == 1
    };
    let first = fleet
        .until(cluster, "the release is available", is_available_but_busy)
        .await;
    fleet.until_probed(cluster, &first).await;
    assert!(is_available_but_busy(
        &first,
        &cluster.tasks("loaded").await
    ));
    "tasks 0".clone_into(&mut fleet.pages().get_mut(&first[0]).expect("a page").text);
    fleet
        .until(cluster, "it is idle", is_ready_with(0, 1))
        .await;
    cluster.sh(&format!("kubectl -n loaded delete pod {}", first[0]));
    let is_replaced =
        |names: &[String], it: &Value| names != first && is_ready_with(0, 1)(names, it);
    fleet
        .until(cluster, "another one is idle", is_replaced)
        .await;
    fleet.patch(cluster, json!({"drainBy": null}));
    fleet
        .until(cluster, "that is applied", is_ready_with(0, 1))
        .await;
    fleet
}

async fn rotate_a_secret(cluster: &Cluster) {
    let mut fleet = Probed::create(cluster, "rotated", 0, "tasks 0").await;
    cluster.sh(&format!(
        "kubectl -n rotated create secret generic probe --from-literal=header=first
        kubectl -n rotated create role probe --verb=get --resource=secrets
        kubectl -n rotated create rolebinding probe --role=probe --user={OPERATOR_USER}"
    ));
    let source = json!({"secretKeyRef": {"name": "probe", "key": "header"}});
    let probe = json!({"httpHeaders": [{"name": "Authorization", "valueFrom": source}], "drain": {"path": "/"}});
    fleet.initial.password = "first";
    fleet.patch(cluster, json!({"replicas": 1, "probe": probe}));
    let old = fleet
        .until(cluster, "it is idle", is_ready_with(0, 1))
        .await;
    cluster
        .sh(r#"kubectl -n rotated patch secret probe -p '{"stringData": {"header": "second"}}'"#);
    fleet.initial.password = "second";
    fleet.patch(cluster, json!({"template": release(2)}));
    let new = fleet
        .until(cluster, "it is replaced", is_ready_with(0, 1))
        .await;
    assert_ne!(new, old);
}

/// The workers report, each with as many tasks as `loads` says, and never finish them.
async fn limit_draining_workers(cluster: &Cluster) {
    let loads = [2, 7, 1];
    let report = async |workers: &[Worker]| {
        let mut replies = Vec::new();
        for (worker, load) in workers.iter().zip(loads.into_iter().cycle()) {
            let path = format!("{}?state=busy", worker.path);
            let header = format!("Evenkeel-Tasks: {load}\r\n");
            replies.push(cluster.post_with(&path, &worker.token, &header).await.1);
        }
        replies
    };
    let until = async |what: &str, expected: &[&str], is_done: &dyn Fn(&Value) -> bool| {
        let check = async || {
            let replies = report(&cluster.workers("shop").await).await;
            replies == expected && is_done(&cluster.tasks("shop").await)
        };
        cluster.until(what, check).await;
    };
    let (go, stop) = ("continue", "stop");
    let is_ready = |fleet: &Value| condition(fleet, "Ready").is_some();
    cluster.sh(&apply("shop", &on_node("tasks", 3)));
    until("they are busy", &[go; 3], &is_ready).await;
    patch(cluster, "shop", json!({"replicas": 2}));
    until("the least loaded drains", &[go, go, stop], &is_ready).await;

    let roll = json!({"maxDraining": 1});
    patch(
        cluster,
        "shop",
        json!({"roll": roll, "template": release(2)}),
    );
    let is_limited = |fleet: &Value| waits_for(fleet, "MaxDraining");
    until("the rollout waits", &[stop, go, stop, go, go], &is_limited).await;
    let fleet = cluster.tasks("shop").await;
    assert_has(
        &items(&fleet["status"]["conditions"])[0].to_string(),
        "roll.maxDraining",
    );
    patch(cluster, "shop", json!({"roll": {"maxDraining": "none"}}));
    until("it is complete", &[stop, stop, stop, go, go], &is_ready).await;
}
