//! A locked-down control plane with the Fleet resource, and an operator that has only the chart's permissions.

use base64::prelude::{BASE64_STANDARD, Engine};
use evenkeel_tests::{
    compliant::{self, REGISTRY},
    control_plane::{Admin, Builder, ControlPlane, workspace},
    end_to_end::{Child, Command, binary},
    free_port,
};
use futures::{StreamExt, future::ready, stream};
use serde_json::{Value, json};
use std::{
    collections::HashMap,
    sync::Mutex,
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

pub const OPERATOR_USER: &str = "fleet-controller";
/// The ClusterRole whose existence shows that the operator is installed.
pub const INSTALLATION: &str = "evenkeel-operator";
pub const ROLES: &str = "/apis/rbac.authorization.k8s.io/v1/clusterroles";
pub const TIMEOUT: Duration = Duration::from_secs(180);

pub struct Cluster {
    pub plane: ControlPlane,
    pub admin: Admin,
    /// The operator's namespace.
    namespace: String,
    /// The host in the operator's URL.
    host: &'static str,
    port: u16,
    metrics_port: u16,
    operator: Option<Child>,
    /// The token with which each pod has started, by its UID. Its Secret may change later.
    tokens: Mutex<HashMap<String, String>>,
}

/// A running pod of a Fleet.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Worker {
    pub name: String,
    /// The image, without its registry.
    pub image: String,
    /// The port and the URL path of its reports.
    pub port: u16,
    pub path: String,
    pub token: String,
}

pub fn fleets(namespace: &str) -> String {
    format!("/apis/evenkeel.dev/v1alpha1/namespaces/{namespace}/fleets")
}

pub fn fleet(name: &str, replicas: u64) -> Value {
    let mut template = compliant::template("worker", "worker:1");
    template["spec"]["restartPolicy"] = "Always".into();
    json!({"apiVersion": "evenkeel.dev/v1alpha1", "kind": "Fleet", "metadata": {"name": name},
        "spec": {"replicas": replicas, "template": template}})
}

pub fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

pub fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// Returns the condition of this type if it is true for the Fleet's latest spec.
pub fn condition<'a>(fleet: &'a Value, kind: &str) -> Option<&'a Value> {
    items(&fleet["status"]["conditions"]).iter().find(|it| {
        let is_current = it["observedGeneration"] == fleet["metadata"]["generation"];
        it["type"] == kind && it["status"] == "True" && is_current
    })
}

pub fn chart_rules(name: &str) -> Vec<Value> {
    let path = workspace().join(format!("adapters/helm/files/{name}-rules.yaml"));
    let rules = std::fs::read_to_string(path).expect("the chart's rules");
    evenkeel::file::from_yaml(&rules, name).expect("YAML")
}

/// Returns an object as a backup tool restores it: without its identity, owners, status and node.
pub fn restored(object: &Value) -> Value {
    let (mut copy, metadata) = (object.clone(), &object["metadata"]);
    copy["metadata"] = json!({"name": metadata["name"], "labels": metadata["labels"],
        "annotations": metadata["annotations"]});
    copy.as_object_mut().expect("an object").remove("status");
    if let Some(spec) = copy.get_mut("spec").and_then(Value::as_object_mut) {
        spec.remove("nodeName");
    }
    copy
}

/// Sends an HTTP request to a local port, and returns the status and the body of the response.
async fn exchange(port: u16, request: &str) -> Option<(u16, String)> {
    let mut stream = TcpStream::connect(("127.0.0.1", port)).await.ok()?;
    stream.write_all(request.as_bytes()).await.ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).await.ok()?;
    let (head, body) = response.split_once("\r\n\r\n")?;
    Some((head.split(' ').nth(1)?.parse().ok()?, body.to_owned()))
}

async fn post_to(port: u16, path: &str, token: &str, headers: &str) -> (u16, String) {
    let request = format!("POST {path} HTTP/1.0\r\nAuthorization: Bearer {token}\r\n{headers}\r\n");
    exchange(port, &request).await.unwrap_or_default()
}

impl Cluster {
    /// Starts a locked-down control plane on which the operator may run cluster-wide from the namespace
    /// `system`.
    pub async fn start(plane: Builder, namespaces: &[&str]) -> Self {
        let mut plane = plane.start().await;
        plane.lock_down().await;
        Self::on(plane, namespaces).await
    }

    /// Like [`start`](Self::start), without the locked-down profile.
    pub async fn start_open(plane: Builder, namespaces: &[&str]) -> Self {
        Self::on(plane.start().await, namespaces).await
    }

    async fn on(plane: ControlPlane, namespaces: &[&str]) -> Self {
        let cluster = Self {
            admin: plane.admin(),
            plane,
            namespace: "system".to_owned(),
            host: "127.0.0.1",
            port: free_port(),
            metrics_port: free_port(),
            operator: None,
            tokens: Mutex::default(),
        };
        for namespace in namespaces {
            cluster.admin.create_namespace(namespace).await;
        }
        cluster.install().await;
        cluster.sh(&format!(
            "evenkeel crd | kubectl apply -f -
            kubectl apply -f adapters/helm/files/admission-policy.yaml
            kubectl create clusterrolebinding fleet --clusterrole={INSTALLATION} --user={OPERATOR_USER}"
        ));
        cluster.prepare_namespace().await;
        cluster
    }

    /// Creates the ClusterRole of the installation, and returns its UID.
    pub async fn install(&self) -> String {
        let role = json!({"metadata": {"name": INSTALLATION}, "rules": chart_rules("fleet")});
        text(&self.admin.post(ROLES, &role).await.expect("a role")["metadata"]["uid"])
    }

    pub async fn uninstall(&self) {
        let path = format!("{ROLES}/{INSTALLATION}");
        self.admin.delete(&path, &json!({})).await.expect("a role");
    }

    /// Creates the operator's namespace, and waits until the operator has its permissions.
    async fn prepare_namespace(&self) {
        let namespace = &self.namespace;
        self.admin.create_namespace(namespace).await;
        let role = json!({"metadata": {"name": "secret"}, "rules": chart_rules("secret")});
        let path = format!("/apis/rbac.authorization.k8s.io/v1/namespaces/{namespace}/roles");
        self.admin.post(&path, &role).await.expect("a role");
        self.sh(&format!(
            "kubectl -n {namespace} create rolebinding secret --role=secret --user={OPERATOR_USER}"
        ));
        self.until_permitted().await;
    }

    pub async fn until_permitted(&self) {
        let user = format!("kubectl --as={OPERATOR_USER} -n {}", self.namespace);
        let check = format!("{user} get fleets && {user} auth can-i get secret/evenkeel-operator");
        self.until_ok(&check).await;
    }

    /// Makes the next operator run in a new namespace.
    pub async fn move_operator(&mut self, namespace: &str) {
        namespace.clone_into(&mut self.namespace);
        self.prepare_namespace().await;
    }

    /// Gives the next operator a URL that the existing workers do not have.
    pub fn change_url(&mut self) {
        (self.host, self.port) = ("localhost", free_port());
    }

    /// Runs a shell script in which `kubectl` and `evenkeel` act as the administrator.
    pub fn sh(&self, script: &str) -> String {
        let binary = binary().display();
        self.plane
            .shell(&format!("evenkeel() {{ '{binary}' \"$@\"; }}\n{script}"))
    }

    /// Runs a command that must fail, and returns its output.
    pub fn refused(&self, command: &str) -> String {
        self.sh(&format!("if {command} 2>&1; then exit 1; fi"))
    }

    /// Repeats a command until it succeeds.
    pub async fn until_ok(&self, command: &str) {
        let script = format!("if ({command}) >/dev/null 2>&1; then echo ok; fi");
        self.until(command, async || !self.sh(&script).is_empty())
            .await;
    }

    pub async fn until(&self, what: &str, mut check: impl AsyncFnMut() -> bool) {
        let began = Instant::now();
        while !check().await {
            if began.elapsed() > TIMEOUT {
                let state = self.sh("kubectl get pods -A; kubectl get fleets -A -o yaml");
                let log = self.operator.as_ref().map(Child::tail).unwrap_or_default();
                panic!("timed out waiting until {what}\n{state}\n{log}");
            }
            tokio::time::sleep(Duration::from_millis(300)).await;
        }
        if began.elapsed() > Duration::from_secs(3) {
            println!("waited {:.0?} until {what}", began.elapsed());
        }
    }

    pub fn start_operator(&mut self) {
        self.start_operator_with(None, &[]);
    }

    /// Starts the operator, as another `program` if one is given, and with more `flags`.
    pub fn start_operator_with(&mut self, program: Option<&str>, flags: &[String]) {
        let address = format!("127.0.0.1:{}", self.port);
        let command = program
            .map_or_else(Command::new, Command::with_program)
            .args(["operator", "--all-namespaces"])
            .arg(format!("--namespace={}", self.namespace))
            .args(flags)
            .arg(format!("--listen={address}"))
            .arg(format!("--metrics-listen=127.0.0.1:{}", self.metrics_port))
            .arg(format!("--advertise=http://{}:{}", self.host, self.port))
            .env("KUBECONFIG", self.plane.kubeconfig_for(OPERATOR_USER));
        self.operator = Some(command.start());
    }

    pub fn operator(&self) -> &Child {
        self.operator.as_ref().expect("the operator runs")
    }

    pub fn take_operator(&mut self) -> Child {
        self.operator.take().expect("the operator runs")
    }

    /// Returns the Fleet `tasks`, or null if it does not exist.
    pub async fn tasks(&self, namespace: &str) -> Value {
        let path = format!("{}/tasks", fleets(namespace));
        match self.admin.get(&path).await {
            Err(refused) if refused.code == 404 => Value::Null,
            result => result.expect("a Fleet"),
        }
    }

    /// Returns the Fleets' pods in a namespace that run and are not being deleted.
    pub async fn workers(&self, namespace: &str) -> Vec<Worker> {
        let path = format!("/api/v1/namespaces/{namespace}/pods");
        let pods = self.admin.get(&path).await.expect("a list");
        let running = items(&pods["items"]).iter().filter(|pod| {
            let metadata = &pod["metadata"];
            let is_of_replica_set = metadata["labels"]["pod-template-hash"].is_string();
            pod["status"]["phase"] == "Running"
                && metadata["deletionTimestamp"].is_null()
                && !is_of_replica_set
        });
        let workers = stream::iter(running).map(|pod| self.worker(pod));
        workers.buffered(16).filter_map(ready).collect().await
    }

    /// Returns the worker in a Fleet's pod, or `None` if the Secret with its token does not exist.
    pub async fn worker(&self, pod: &Value) -> Option<Worker> {
        let container = &pod["spec"]["containers"][0];
        let variable = |name: &str| {
            let mut variables = items(&container["env"]).iter();
            variables.find(|it| it["name"] == name).expect(name)
        };
        let token = variable("EVENKEEL_EXECUTOR_TOKEN");
        let source = &token["valueFrom"]["secretKeyRef"];
        let uid = text(&pod["metadata"]["uid"]);
        let known = self.tokens.lock().expect("a lock").get(&uid).cloned();
        let token = match (known, source["name"].as_str()) {
            (Some(token), _) => token,
            (None, None) => text(&token["value"]),
            (None, Some(name)) => {
                let namespace = text(&pod["metadata"]["namespace"]);
                let path = format!("/api/v1/namespaces/{namespace}/secrets/{name}");
                let secret = self.admin.get(&path).await.ok()?;
                String::from_utf8(
                    BASE64_STANDARD
                        .decode(text(&secret["data"][text(&source["key"])]))
                        .ok()?,
                )
                .ok()?
            }
        };
        (self.tokens.lock().expect("a lock")).insert(uid, token.clone());
        // A kubelet would expand these references.
        let mut url = text(&variable("EVENKEEL_URL")["value"]);
        for field in ["name", "namespace", "uid"] {
            let reference = format!("$(EVENKEEL_POD_{})", field.to_uppercase());
            url = url.replace(&reference, &text(&pod["metadata"][field]));
        }
        let url = url.rsplit_once(':').map(|(_, rest)| rest);
        let (port, prefix) = (url.and_then(|it| it.split_once('/'))).expect("an advertised URL");
        let id = text(&variable("EVENKEEL_EXECUTOR_ID")["value"]);
        Some(Worker {
            name: text(&pod["metadata"]["name"]),
            port: port.parse().expect("a port"),
            image: text(&container["image"]).replace(REGISTRY, ""),
            path: format!("/{prefix}/v1/executors/{id}/work"),
            token,
        })
    }

    /// Sends a POST request to the operator. Returns the status and the body, or 0 without a response.
    pub async fn post(&self, path: &str, token: &str) -> (u16, String) {
        self.post_with(path, token, "").await
    }

    /// Like [`post`](Self::post), with more header lines.
    pub async fn post_with(&self, path: &str, token: &str, headers: &str) -> (u16, String) {
        post_to(self.port, path, token, headers).await
    }

    pub async fn is_ready(&self) -> bool {
        let response = exchange(self.port, "GET /readyz HTTP/1.0\r\n\r\n").await;
        response.is_some_and(|(status, _)| status == 200)
    }

    pub async fn metrics(&self) -> String {
        let response = exchange(self.metrics_port, "GET /metrics HTTP/1.0\r\n\r\n").await;
        response.expect("the operator serves metrics").1
    }

    /// Sends a worker's report, and returns the reply.
    pub async fn report(&self, worker: &Worker, state: &str) -> String {
        let path = format!("{}?state={state}", worker.path);
        post_to(worker.port, &path, &worker.token, "").await.1
    }

    /// Acts as the workers in `shop` until `is_done` holds for them and their Fleet. The workers in
    /// `busy` have a task, and must keep running.
    pub async fn work_until(
        &self,
        what: &str,
        busy: &[Worker],
        is_done: impl Fn(&[Worker], &Value) -> bool,
    ) -> Vec<Worker> {
        let mut workers = Vec::new();
        self.until(what, async || {
            workers = self.workers("shop").await;
            for worker in busy {
                assert!(workers.contains(worker), "{} was deleted", worker.name);
            }
            for worker in &workers {
                if busy.contains(worker) {
                    self.report(worker, "busy").await;
                } else if self.report(worker, "idle").await == "stop" {
                    self.report(worker, "drained").await;
                }
            }
            is_done(&workers, &self.tasks("shop").await)
        })
        .await;
        workers
    }
}
