//! A worker's view of its pod.

use evenkeel::{
    ExecutorId,
    api::{self, labels, view::main_container},
    core::Name,
};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    fmt,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};
use tokio::sync::Notify;

/// The pod in which a simulated worker runs. Clones refer to the same pod.
#[derive(Clone)]
pub struct Pod(Arc<Inner>);

struct Inner {
    id: ExecutorId,
    name: String,
    fleet: Name,
    group: String,
    host: String,
    container: Container,
    is_terminating: AtomicBool,
    /// Unlike a `watch` channel, this wakes its waiters in a fixed order.
    sigterm: Notify,
    reset: Notify,
}

/// A pod's main container, with its variables resolved as a kubelet does.
#[cfg_attr(not(programs), allow(dead_code))]
pub(crate) struct Container {
    pub image: String,
    pub command: Vec<String>,
    pub args: Vec<String>,
    pub env: BTreeMap<String, String>,
    /// The container in the pod's manifest, and the `spec` around it.
    pub manifest: Value,
    pub pod_spec: Value,
    pub pod_uid: String,
}

impl Pod {
    /// Returns the executor's id.
    #[must_use]
    pub fn id(&self) -> ExecutorId {
        self.0.id
    }

    /// Returns the pod's name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.0.name
    }

    /// Returns the name of the executor's fleet.
    #[must_use]
    pub fn fleet(&self) -> &str {
        &self.0.fleet
    }

    /// Returns the executor's group.
    #[must_use]
    pub fn group(&self) -> &str {
        &self.0.group
    }

    /// Returns an environment variable of the main container: one of the template's, or one that
    /// Evenkeel adds, such as `EVENKEEL_URL`. Variables from Secrets and ConfigMaps are not set.
    #[must_use]
    pub fn env(&self, name: &str) -> Option<&str> {
        self.container().env.get(name).map(String::as_str)
    }

    /// Waits for SIGTERM, which arrives when the pod is deleted or evicted. A worker that is still
    /// running at the end of the pod's grace period is killed. Cancellation-safe.
    pub async fn terminated(&self) {
        let sigterm = self.0.sigterm.notified();
        if !self.is_terminating() {
            sigterm.await;
        }
    }

    /// Returns whether the worker has received SIGTERM.
    #[must_use]
    pub fn is_terminating(&self) -> bool {
        self.0.is_terminating.load(Ordering::Relaxed)
    }

    /// Waits for the next [`Fault::ConnectionReset`](crate::Fault::ConnectionReset) of this worker or of
    /// the driver. The simulation cannot close your channels, so let the code that stands for your
    /// transport drop them then. The future sees each reset after this call, even before it is polled.
    pub fn connection_reset(&self) -> impl Future<Output = ()> + Send + '_ {
        self.0.reset.notified()
    }

    pub(crate) fn reset_connection(&self) {
        self.0.reset.notify_waiters();
    }

    /// Returns `None` if the pod is not an executor's.
    pub(crate) fn new(pod: &api::pod::Pod, manifest: &Value) -> Option<Self> {
        let pod_labels = &pod.metadata.labels;
        Some(Self(Arc::new(Inner {
            id: pod_labels.get(labels::EXECUTOR)?.parse().ok()?,
            name: pod.metadata.name.clone(),
            fleet: pod_labels.get(labels::FLEET)?.as_str().into(),
            group: pod_labels.get(labels::GROUP)?.clone(),
            host: pod.status.pod_ip.clone().unwrap_or_default(),
            container: Container::new(pod, manifest),
            is_terminating: AtomicBool::new(false),
            sigterm: Notify::new(),
            reset: Notify::new(),
        })))
    }

    /// Returns the pod's IP address.
    pub(crate) fn host(&self) -> &str {
        &self.0.host
    }

    pub(crate) fn container(&self) -> &Container {
        &self.0.container
    }

    pub(crate) fn send_sigterm(&self) {
        self.0.is_terminating.store(true, Ordering::Relaxed);
        self.0.sigterm.notify_waiters();
    }
}

impl fmt::Debug for Pod {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pod")
            .field("name", &self.0.name)
            .finish_non_exhaustive()
    }
}

impl Container {
    fn new(pod: &api::pod::Pod, manifest: &Value) -> Self {
        let mut containers = items(&manifest["spec"]["containers"]);
        let main = containers.find(|it| it["name"].as_str() == main_container(pod));
        let main = main.unwrap_or(&Value::Null);
        let mut env = BTreeMap::new();
        for variable in items(&main["env"]) {
            let value = match variable.get("valueFrom") {
                Some(source) => field(pod, &source["fieldRef"]["fieldPath"]),
                None => Some(expand(&variable["value"], &env)),
            };
            env.extend(variable["name"].as_str().map(str::to_owned).zip(value));
        }
        let words = |field: &str| items(&main[field]).map(|it| expand(it, &env)).collect();
        Self {
            image: main["image"].as_str().unwrap_or_default().to_owned(),
            command: words("command"),
            args: words("args"),
            env,
            manifest: main.clone(),
            pod_spec: manifest["spec"].clone(),
            pod_uid: pod.metadata.uid.clone(),
        }
    }
}

pub(crate) fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

fn expand(text: &Value, env: &BTreeMap<String, String>) -> String {
    expand_text(text.as_str().unwrap_or_default(), env)
}

/// Replaces each `$(NAME)` with that variable.
pub(crate) fn expand_text(text: &str, env: &BTreeMap<String, String>) -> String {
    let lookup = |name: &str| env.get(name).map(String::as_bytes);
    let expanded = evenkeel_port::template::command::expand(text, lookup);
    String::from_utf8_lossy(&expanded).into_owned()
}

/// Returns a field of the downward API.
fn field(pod: &api::pod::Pod, path: &Value) -> Option<String> {
    let (path, metadata) = (path.as_str()?, &pod.metadata);
    let key = |prefix: &str| path.strip_prefix(prefix)?.strip_suffix("']");
    if let Some(label) = key("metadata.labels['") {
        return Some(metadata.labels.get(label).cloned().unwrap_or_default());
    }
    if let Some(annotation) = key("metadata.annotations['") {
        let value = metadata.annotations.get(annotation);
        return Some(value.cloned().unwrap_or_default());
    }
    match path {
        "metadata.name" => Some(metadata.name.clone()),
        "metadata.namespace" => Some(metadata.namespace.clone()),
        "metadata.uid" => Some(metadata.uid.clone()),
        "spec.nodeName" => pod.spec.node_name.clone(),
        "status.podIP" | "status.podIPs" => pod.status.pod_ip.clone(),
        _ => None,
    }
}
