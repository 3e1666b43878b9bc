//! A control plane with KWOK nodes, and fleets in namespaces of their own.

use super::{Command, Link, PodObserver, Proxy};
use crate::{
    control_plane::{Admin, ControlPlane},
    manifests,
};
use evenkeel::kube::{KubeCluster, KubeOptions};
use kube::{
    Client, Config,
    config::{KubeConfigOptions, Kubeconfig},
};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// Whom the command runs as: it has the rights that `KubeCluster` asks for, and no other.
pub const USER: &str = "fleet-controller";

/// A control plane where pods are scheduled and run, for one case at a time.
pub struct TestEnv {
    /// The control plane.
    pub plane: ControlPlane,
    /// An administrator.
    pub admin: Admin,
    /// How many times the case was played before.
    pub round: usize,
    kubeconfig: PathBuf,
    dir: TempDir,
}

impl TestEnv {
    /// Starts it.
    pub async fn start() -> Self {
        let builder = ControlPlane::builder()
            .scheduler(true)
            .controller_manager(true)
            .kwok_nodes(4);
        Self::with_control_plane(builder.start().await).await
    }

    /// On a control plane that runs.
    pub async fn with_control_plane(plane: ControlPlane) -> Self {
        let admin = plane.admin();
        let kubeconfig = plane.kubeconfig_for(USER);
        grant(&admin, USER, permissions()).await;
        Self {
            plane,
            admin,
            round: 0,
            kubeconfig,
            dir: tempfile::tempdir().expect("a folder"),
        }
    }

    /// Our own folder.
    #[must_use]
    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// The kubeconfig that the command gets.
    #[must_use]
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    /// A fleet of that name in a new namespace of that name; in later rounds, the round's number is added.
    pub async fn fleet(&self, name: &str) -> Fleet {
        let name = match self.round {
            0 => name.to_owned(),
            round => format!("{name}-{round}"),
        };
        self.admin.create_namespace(&name).await;
        Fleet {
            dir: self.dir.path().to_owned(),
            kubeconfig: self.kubeconfig.clone(),
            observer: PodObserver::watch(self.plane.client(), &name).await,
            name,
            admin: self.admin.clone(),
        }
    }

    /// A kubeconfig for another user, who has these rights (a role's rules) instead of [`permissions`]. Asked for again, the
    /// user has them from then on.
    pub async fn user(&self, name: &str, rules: Value) -> PathBuf {
        grant(&self.admin, name, rules).await;
        self.plane.kubeconfig_for(name)
    }

    /// A link to the API server, and the kubeconfig that leads through it, as the command's user.
    pub async fn link(&self) -> (Link, PathBuf) {
        let link = Link::to(self.plane.port()).await;
        let kubeconfig = self.plane.kubeconfig_via(USER, link.port());
        (link, kubeconfig)
    }

    /// A proxy to the API server, as the command's user.
    pub async fn proxy(&self) -> Proxy {
        let kubeconfig = Kubeconfig::read_from(&self.kubeconfig).expect("a kubeconfig");
        let config =
            Config::from_custom_kubeconfig(kubeconfig, &KubeConfigOptions::default()).await;
        let mut config = config.expect("a usable one");
        config.default_retry = false;
        config.read_timeout = None;
        let upstream = Client::try_from(config).expect("a client");
        Proxy::start(upstream, self.dir.path()).await
    }
}

/// The rights that users are told to give, as a role's rules; those on pods come first.
///
/// # Panics
/// There is no role in the manifest.
#[must_use]
pub fn permissions() -> Value {
    let objects = manifests::objects("driver-rights.yaml");
    let role = objects.into_iter().find(|object| object["kind"] == "Role");
    role.expect("a role")["rules"].take()
}

/// Gives a user these rights, and no other.
async fn grant(admin: &Admin, user: &str, rules: Value) {
    const ROLES: &str = "/apis/rbac.authorization.k8s.io/v1/clusterroles";
    let role = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole",
        "metadata": {"name": user}, "rules": rules});
    let binding = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRoleBinding",
        "metadata": {"name": user},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": user},
        "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": user}]});
    if admin.post(ROLES, &role).await.is_ok() {
        const BINDINGS: &str = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings";
        admin.post(BINDINGS, &binding).await.expect("made");
    } else {
        let changed = admin.merge(&format!("{ROLES}/{user}"), &role).await;
        changed.expect("changed");
    }
}

/// A fleet, its namespace, and what is seen of it.
pub struct Fleet {
    /// Its name, and its namespace's.
    pub name: String,
    /// What we see ourselves.
    pub observer: PodObserver,
    dir: PathBuf,
    kubeconfig: PathBuf,
    admin: Admin,
}

impl Fleet {
    /// The fleet's cluster, for a fleet that is kept in this process by that user.
    ///
    /// # Panics
    /// The kubeconfig is no good.
    pub async fn cluster(&self, kubeconfig: &Path) -> KubeCluster {
        let options = KubeOptions {
            kubeconfig: Some(kubeconfig.to_owned()),
            namespace: Some(self.name.clone()),
            ..KubeOptions::default()
        };
        let cluster = KubeCluster::connect(&options, &self.name).await;
        cluster.expect("a good kubeconfig")
    }

    /// Writes a fleet file with one group of that target, and these shutdown and config.
    #[must_use]
    pub fn file(&self, target: usize, shutdown: &str, config: Value) -> PathBuf {
        let group = json!({"target": target, "image": "registry.example/worker:1",
            "resources": {"cpu": "10m", "memory": "16Mi"}});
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

    /// Writes a file of the fleet's own.
    ///
    /// # Panics
    /// It can't be written.
    #[must_use]
    pub fn write(&self, name: &str, text: &str) -> PathBuf {
        let path = self.path(name);
        std::fs::write(&path, text).expect("a file");
        path
    }

    /// Where a file of the fleet's own is.
    #[must_use]
    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(format!("{}-{name}", self.name))
    }

    /// `evenkeel run FILE` in the fleet's namespace.
    #[must_use]
    pub fn run(&self, file: &Path) -> Command {
        self.run_with_kubeconfig(file, &self.kubeconfig)
    }

    /// `evenkeel run FILE` in the fleet's namespace, by that kubeconfig.
    #[must_use]
    pub fn run_with_kubeconfig(&self, file: &Path, kubeconfig: &Path) -> Command {
        Command::new()
            .arg("run")
            .arg(file)
            .arg("--kubeconfig")
            .arg(kubeconfig)
            // It may outlive a test that is killed: then it finds nobody to read its lines, and ends with this.
            .args(["--namespace", &self.name, "--shutdown-timeout", "110s"])
    }

    /// The API's path of the fleet's pods.
    #[must_use]
    pub fn pods_path(&self) -> String {
        format!("/api/v1/namespaces/{}/pods", self.name)
    }

    /// The names of all pods in the namespace.
    ///
    /// # Panics
    /// There is no answer.
    pub async fn pods(&self) -> Vec<String> {
        let pods = self.admin.get(&self.pods_path()).await.expect("a list");
        let items = pods["items"].as_array().expect("items");
        items
            .iter()
            .filter_map(|pod| pod["metadata"]["name"].as_str().map(str::to_owned))
            .collect()
    }

    /// The pods that do not run, each with its phase and node, as the API server has them.
    ///
    /// # Panics
    /// There is no answer.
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

    /// Whose pod that is: `NAME-exec-1-17` is that of `1-17`.
    ///
    /// # Panics
    /// It is no pod of the fleet.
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

    /// What is left in the namespace of what a fleet makes: pods, leases and claims.
    ///
    /// # Panics
    /// There is no answer.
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
