//! The end-to-end test environment: a control plane with KWOK nodes, and fleets that each have
//! their own namespace.

use super::{Command, PodObserver, Proxy, wait_until};
use crate::{
    compliant,
    control_plane::{Admin, ControlPlane, USERS},
    manifests,
};
use evenkeel::kube::{KubeCluster, KubeOptions};
use kube::{
    Client, Config,
    config::{KubeConfigOptions, Kubeconfig},
};
use serde_json::{Value, json};
use std::{
    path::{Path, PathBuf},
    time::Duration,
};
use tempfile::TempDir;

/// The user that the command runs as. It has exactly the permissions that `KubeCluster` requires.
pub const USER: &str = "fleet-controller";
const RBAC: &str = "/apis/rbac.authorization.k8s.io/v1";

/// A control plane on which pods are scheduled and run, used by one test case at a time.
pub struct TestEnv {
    /// The control plane.
    pub plane: ControlPlane,
    /// An administrator client.
    pub admin: Admin,
    /// How many times the current case has already run.
    pub round: usize,
    kubeconfig: PathBuf,
    dir: TempDir,
}

impl TestEnv {
    /// Starts a new control plane and sets up the environment.
    pub async fn start() -> Self {
        Self::with_control_plane(Self::start_control_plane().await).await
    }

    /// Like [`start`](Self::start), but the cluster is [locked down](ControlPlane::lock_down), and
    /// users have their permissions only in the fleets' namespaces.
    pub async fn start_locked_down() -> Self {
        let mut plane = Self::start_control_plane().await;
        plane.lock_down().await;
        Self::with_control_plane(plane).await
    }

    async fn start_control_plane() -> ControlPlane {
        let builder = ControlPlane::builder()
            .scheduler(true)
            .controller_manager(true)
            .kwok_nodes(4);
        builder.start().await
    }

    /// Sets up the environment on a running control plane.
    pub async fn with_control_plane(plane: ControlPlane) -> Self {
        let admin = plane.admin();
        let kubeconfig = plane.kubeconfig_for(USER);
        grant(&plane, USER, permissions()).await;
        Self {
            plane,
            admin,
            round: 0,
            kubeconfig,
            dir: tempfile::tempdir().expect("a temporary directory"),
        }
    }

    /// Returns the environment's temporary directory.
    #[must_use]
    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// Returns the kubeconfig that the command runs with.
    #[must_use]
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    /// Creates a namespace called `name` and returns a fleet of the same name. In later rounds, the
    /// round number is appended.
    pub async fn fleet(&self, name: &str) -> Fleet {
        let name = self.name_in_round(name);
        self.admin.create_namespace(&name).await;
        self.fleet_in(name, self.plane.is_locked_down()).await
    }

    /// Like [`fleet`](Self::fleet), in a namespace that is
    /// [exempt from the policies](Admin::create_namespace_without_policies). A group with `image`
    /// needs that, because only a template can have labels and probes.
    pub async fn fleet_without_policies(&self, name: &str) -> Fleet {
        let name = self.name_in_round(name);
        self.admin.create_namespace_without_policies(&name).await;
        self.fleet_in(name, false).await
    }

    fn name_in_round(&self, name: &str) -> String {
        match self.round {
            0 => name.to_owned(),
            round => format!("{name}-{round}"),
        }
    }

    async fn fleet_in(&self, name: String, has_policies: bool) -> Fleet {
        if self.plane.is_locked_down() {
            grant_in(&self.admin, &name).await;
        }
        Fleet {
            has_policies,
            dir: self.dir.path().to_owned(),
            kubeconfig: self.kubeconfig.clone(),
            observer: PodObserver::watch(self.plane.client(), &name).await,
            name,
            admin: self.admin.clone(),
        }
    }

    /// Returns a kubeconfig for another user, which gets the Role rules `rules` instead of
    /// [`permissions`]. Calling this again for the same user replaces its rules.
    pub async fn user(&self, name: &str, rules: Value) -> PathBuf {
        grant(&self.plane, name, rules).await;
        self.plane.kubeconfig_for(name)
    }

    /// Starts a proxy to the API server, and returns it with a kubeconfig that connects through it
    /// as the command's user.
    pub async fn proxy(&self) -> (Proxy, PathBuf) {
        let proxy = Proxy::to(self.plane.port()).await;
        let kubeconfig = self.plane.kubeconfig_via(USER, proxy.port());
        (proxy, kubeconfig)
    }

    /// Like [`proxy`](Self::proxy), but the proxy reads the requests, so that it supports traps.
    pub async fn inspecting_proxy(&self) -> (Proxy, PathBuf) {
        let kubeconfig = Kubeconfig::read_from(&self.kubeconfig).expect("a kubeconfig");
        let config =
            Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await;
        let mut config = config.expect("a valid kubeconfig");
        config.default_retry = false;
        config.read_timeout = None;
        let upstream = Client::try_from(config).expect("a client");
        Proxy::inspecting(upstream, self.dir.path()).await
    }
}

/// Returns the Role rules from the example manifest for users. The rules for pods come first.
///
/// # Panics
/// Panics if the manifest contains no Role.
#[must_use]
pub fn permissions() -> Value {
    let objects = manifests::objects("driver-rights.yaml");
    let role = objects.into_iter().find(|object| object["kind"] == "Role");
    role.expect("a role")["rules"].take()
}

/// Grants `user` exactly the given rules. On a locked-down cluster, they apply only where
/// [`grant_in`] binds them.
async fn grant(plane: &ControlPlane, user: &str, rules: Value) {
    let (admin, roles) = (plane.admin(), format!("{RBAC}/clusterroles"));
    let role = json!({"metadata": {"name": user}, "rules": rules});
    if admin.post(&roles, &role).await.is_err() {
        let changed = admin.merge(&format!("{roles}/{user}"), &role).await;
        changed.expect("changed");
    } else if !plane.is_locked_down() {
        let bindings = format!("{RBAC}/clusterrolebindings");
        admin
            .post(&bindings, &binding(user))
            .await
            .expect("created");
    }
}

/// Lets each user's rules apply in one namespace, as those of a Role do.
async fn grant_in(admin: &Admin, namespace: &str) {
    let bindings = format!("{RBAC}/namespaces/{namespace}/rolebindings");
    // The authorizer sees the bindings in order, so it suffices to wait for the last.
    for user in USERS.into_iter().filter(|user| *user != USER).chain([USER]) {
        admin
            .post(&bindings, &binding(user))
            .await
            .expect("created");
    }
    let is_bound = async || admin.may(USER, namespace, "list", "pods").await;
    wait_until("the role is bound", Duration::from_secs(60), is_bound).await;
}

/// Returns a binding of `user` to the ClusterRole of the same name.
fn binding(user: &str) -> Value {
    json!({"metadata": {"name": user},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": user},
        "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user}]})
}

/// A fleet under test, with its namespace and an independent pod watch.
pub struct Fleet {
    /// The name of both the fleet and its namespace.
    pub name: String,
    /// The test's own view of the fleet's pods.
    pub observer: PodObserver,
    has_policies: bool,
    dir: PathBuf,
    kubeconfig: PathBuf,
    admin: Admin,
}

impl Fleet {
    /// Connects to the fleet's cluster with the given kubeconfig, for a fleet that runs inside the
    /// test process.
    ///
    /// # Panics
    /// Panics if the kubeconfig is invalid.
    pub async fn cluster(&self, kubeconfig: &Path) -> KubeCluster {
        let options = KubeOptions {
            kubeconfig: Some(kubeconfig.to_owned()),
            namespace: Some(self.name.clone()),
            ..KubeOptions::default()
        };
        let cluster = KubeCluster::connect(&options, &self.name).await;
        cluster.expect("a valid kubeconfig")
    }

    /// Writes a fleet file with a single group, and the given target, shutdown mode and config. The
    /// group has a template if the namespace's policies require one.
    #[must_use]
    pub fn file(&self, target: usize, shutdown: &str, config: Value) -> PathBuf {
        let group = if self.has_policies {
            json!({"target": target, "template": compliant::template("executor", "worker:1")})
        } else {
            json!({"target": target, "image": "registry.example/worker:1",
                "resources": {"cpu": "10m", "memory": "16Mi"}})
        };
        self.file_with_group(group, shutdown, config)
    }

    /// Writes a fleet file with this group.
    #[must_use]
    pub fn file_with_group(&self, group: Value, shutdown: &str, config: Value) -> PathBuf {
        let mut all = json!({"engine": "none", "owner": "none", "healthy_after": "1s"});
        for (key, value) in config.as_object().into_iter().flatten() {
            all[key] = value.clone();
        }
        let file = json!({"fleet": self.name, "cluster": "kube", "shutdown": shutdown, "config": all,
            "groups": {"workers": group}});
        self.write("fleet.yaml", &file.to_string())
    }

    /// Writes a file that belongs to this fleet.
    ///
    /// # Panics
    /// Panics if the file cannot be written.
    #[must_use]
    pub fn write(&self, name: &str, text: &str) -> PathBuf {
        let path = self.path(name);
        std::fs::write(&path, text).expect("a file");
        path
    }

    /// Returns the path of a file that belongs to this fleet.
    #[must_use]
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(format!("{}-{name}", self.name))
    }

    /// Returns the command `evenkeel run FILE` for the fleet's namespace.
    #[must_use]
    pub fn run(&self, file: &Path) -> Command {
        self.run_with_kubeconfig(file, &self.kubeconfig)
    }

    /// Like `run`, but with the given kubeconfig.
    #[must_use]
    pub fn run_with_kubeconfig(&self, file: &Path, kubeconfig: &Path) -> Command {
        Command::new()
            .arg("run")
            .arg(file)
            .arg("--kubeconfig")
            .arg(kubeconfig)
            // The command may outlive a killed test. It then finds its stdout closed, and shuts
            // down within this timeout.
            .args(["--namespace", &self.name, "--shutdown-timeout", "110s"])
    }

    /// Returns the API path of the fleet's pods.
    #[must_use]
    pub fn pods_path(&self) -> String {
        format!("/api/v1/namespaces/{}/pods", self.name)
    }

    /// The names of all pods in the namespace.
    ///
    /// # Panics
    /// Panics if the request fails.
    pub async fn pods(&self) -> Vec<String> {
        let pods = self.admin.get(&self.pods_path()).await.expect("a list");
        let items = pods["items"].as_array().expect("items");
        items
            .iter()
            .filter_map(|pod| pod["metadata"]["name"].as_str().map(str::to_owned))
            .collect()
    }

    /// Lists the pods that are not running, each with its phase and node according to the API
    /// server.
    ///
    /// # Panics
    /// Panics if the request fails.
    pub async fn not_running(&self) -> Vec<String> {
        let pods = self.admin.get(&self.pods_path()).await.expect("a list");
        let items = pods["items"].as_array().expect("items");
        let not_running = items
            .iter()
            .filter(|pod| pod["status"]["phase"] != "Running");
        not_running
            .map(|pod| {
                let (name, node) = (&pod["metadata"]["name"], &pod["spec"]["nodeName"]);
                format!("{name} {} on {node}", pod["status"]["phase"])
            })
            .collect()
    }

    /// Returns the executor ID of a pod: `1-17` for `NAME-exec-1-17`.
    ///
    /// # Panics
    /// Panics if the pod does not belong to this fleet.
    #[must_use]
    pub fn executor(&self, pod: &str) -> String {
        let prefix = format!("{}-exec-", self.name);
        let executor = pod.strip_prefix(&prefix);
        executor.expect("a pod of the fleet").to_owned()
    }

    /// The fleet's Lease.
    pub async fn lease(&self) -> Option<Value> {
        let name = &self.name;
        let path = format!("/apis/coordination.k8s.io/v1/namespaces/{name}/leases/evenkeel-{name}");
        self.admin.get(&path).await.ok()
    }

    /// Lists the pods, leases and claims that remain in the namespace.
    ///
    /// # Panics
    /// Panics if a request fails.
    pub async fn leftovers(&self) -> Vec<String> {
        let namespace = &self.name;
        let mut leftovers = Vec::new();
        for kind in [
            format!("/api/v1/namespaces/{namespace}/pods"),
            format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims"),
            format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases"),
        ] {
            let list = self.admin.get(&kind).await.expect("a list");
            for item in list["items"].as_array().expect("items") {
                let name = item["metadata"]["name"].as_str().unwrap_or_default();
                leftovers.push(format!("{kind}/{name}"));
            }
        }
        leftovers
    }
}
