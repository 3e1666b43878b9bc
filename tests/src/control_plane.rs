//! A real Kubernetes control plane that runs on loopback for the duration of a test.
//!
//! The binaries are taken from the directory in `KUBEBUILDER_ASSETS`, or else from the workspace's
//! `target/control-plane/`, where `tests/control-plane/build.sh target/control-plane` builds them.

mod admin;
mod assets;
mod audit;
mod etcd;
mod files;
mod guard;
mod kubelet;
mod kueue;
mod locked_down;
mod timers;
mod webhook;

pub use admin::Admin;
pub(crate) use admin::to_refused;
pub(crate) use assets::skip;
pub use assets::{assets, missing_message, should_skip, should_skip_without_kubectl};
pub use audit::AuditEvent;
pub use etcd::Etcd;
pub use evenkeel_conformance::workspace;
pub(crate) use files::USERS;
pub use webhook::Webhook;

use self::guard::Guarded;
use crate::{free_port, usage::Usage};
use serde_json::json;
use std::{
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

/// Startup timeout for each component.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Selects the components to run in addition to etcd and the API server.
#[derive(Clone, Debug, Default)]
pub struct Builder {
    scheduler: bool,
    controller_manager: bool,
    kwok_nodes: usize,
    service_accounts: bool,
    flags: Vec<String>,
}

impl Builder {
    /// Enables kube-scheduler, with a limit of 1,000 requests per second.
    #[must_use]
    pub fn scheduler(mut self, on: bool) -> Self {
        self.scheduler = on;
        self
    }

    /// Enables kube-controller-manager, which provides owner-based garbage collection, PodGC, quota
    /// accounting and service accounts.
    #[must_use]
    pub fn controller_manager(mut self, on: bool) -> Self {
        self.controller_manager = on;
        self
    }

    /// Enables KWOK, the fake kubelet, with the given number of nodes. 0 disables it.
    #[must_use]
    pub fn kwok_nodes(mut self, nodes: usize) -> Self {
        self.kwok_nodes = nodes;
        self
    }

    /// Requires pods to have a service account, as most clusters do. Otherwise the ServiceAccount
    /// admission plugin is disabled.
    #[must_use]
    pub fn service_accounts(mut self, on: bool) -> Self {
        self.service_accounts = on;
        self
    }

    /// Adds a flag to the API server's command line.
    #[must_use]
    pub fn api_server_flag(mut self, flag: &str) -> Self {
        self.flags.push(flag.to_owned());
        self
    }

    /// Starts the control plane and waits until it is ready.
    pub async fn start(mut self) -> ControlPlane {
        if !self.service_accounts {
            let flag = "--disable-admission-plugins=ServiceAccount";
            self.flags.push(flag.to_owned());
        }
        let assets = assets().unwrap_or_else(|| panic!("{}", missing_message()));
        let mut plane = ControlPlane::prepare(assets, self.flags);
        plane.start_etcd();
        plane.start_api_server().await;
        if self.controller_manager {
            plane.start_controller_manager(&[]);
        }
        if self.scheduler {
            let flags = [
                "--leader-elect=false",
                "--secure-port=0",
                "--kube-api-qps=1000",
                "--kube-api-burst=2000",
            ];
            plane.start_client("kube-scheduler", &flags);
        }
        if self.kwok_nodes > 0 {
            let stages = format!(
                "--config={}",
                plane.assets.join("kwok-stages.yaml").display()
            );
            let flags = [
                &*stages,
                "--manage-all-nodes=false",
                "--manage-nodes-with-annotation-selector=kwok.x-k8s.io/node=fake",
                "--node-lease-duration-seconds=40",
            ];
            plane.start_client("kwok", &flags);
            plane.add_nodes(self.kwok_nodes).await;
        }
        plane
    }
}

/// A component that is a client of the API server, such as the scheduler.
struct Client {
    program: String,
    flags: Vec<String>,
    running: Guarded,
}

/// An additional API server on the same etcd. It is killed on drop.
pub struct Replica {
    /// The local port that the replica listens on.
    pub port: u16,
    _running: Guarded,
}

/// A running control plane. All of its processes are killed on drop, or when this process dies for
/// any reason.
pub struct ControlPlane {
    assets: PathBuf,
    flags: Vec<String>,
    etcd_port: u16,
    port: u16,
    /// Fields are in shutdown order: clients of the API server first, then the API server, then
    /// etcd.
    clients: Vec<Client>,
    api_server: Option<Guarded>,
    etcd: Option<Guarded>,
    /// The webhook of the locked-down profile.
    profile: Option<Guarded>,
    nodes: usize,
    dir: tempfile::TempDir,
}

impl ControlPlane {
    /// Returns a builder for a control plane with etcd, an API server and optional components.
    #[must_use]
    pub fn builder() -> Builder {
        Builder::default()
    }

    fn prepare(assets: PathBuf, flags: Vec<String>) -> Self {
        let dir = tempfile::Builder::new()
            .prefix("evenkeel-control-plane-")
            .tempdir();
        let dir = dir.expect("failed to create the control plane's directory");
        let (etcd_port, port) = (free_port(), free_port());
        files::write(dir.path(), port);
        Self {
            assets,
            flags,
            etcd_port,
            port,
            clients: Vec::new(),
            api_server: None,
            etcd: None,
            profile: None,
            nodes: 0,
            dir,
        }
    }

    /// The administrator's kubeconfig.
    #[must_use]
    pub fn kubeconfig(&self) -> PathBuf {
        self.path("kubeconfig")
    }

    /// Returns the Kubernetes minor version.
    ///
    /// # Panics
    /// Panics if the API server does not report a version.
    pub async fn minor_version(&self) -> u32 {
        let version = self
            .admin()
            .get("/version")
            .await
            .expect("the API server responds");
        let minor = version["minor"]
            .as_str()
            .and_then(|minor| minor.parse().ok());
        minor.unwrap_or_else(|| panic!("no version: {version}"))
    }

    /// Returns the API server's local port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Returns etcd's local port.
    #[must_use]
    pub fn etcd_port(&self) -> u16 {
        self.etcd_port
    }

    /// Returns a kubeconfig for `user`, which has only the permissions explicitly granted to it.
    #[must_use]
    pub fn kubeconfig_for(&self, user: &str) -> PathBuf {
        self.kubeconfig_via(user, self.port)
    }

    /// Like `kubeconfig_for`, but connects through another local port that leads to an API server.
    #[must_use]
    pub fn kubeconfig_via(&self, user: &str, port: u16) -> PathBuf {
        files::kubeconfig_for(self.dir.path(), port, user)
    }

    /// Returns an API client with administrator permissions.
    #[must_use]
    pub fn admin(&self) -> Admin {
        Admin::new(self.client())
    }

    /// Returns the administrator's kube client, which never retries.
    #[must_use]
    pub fn client(&self) -> kube::Client {
        self.client_via(self.port)
    }

    fn client_via(&self, port: u16) -> kube::Client {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let config = files::config(self.dir.path(), port);
        kube::Client::try_from(config).expect("a client of the control plane")
    }

    /// Returns the requests for pods and leases that the API server has handled so far, ordered by
    /// response time.
    #[must_use]
    pub fn audit(&self) -> Vec<AuditEvent> {
        audit::read(self.dir.path())
    }

    /// Returns the resource usage so far of kube-apiserver, kube-scheduler, kube-controller-manager
    /// or KWOK, or `None` if it is not running.
    #[must_use]
    pub fn usage(&self, program: &str) -> Option<Usage> {
        if program == "kube-apiserver" {
            return Usage::of(self.api_server.as_ref()?.pid()?);
        }
        let client = self
            .clients
            .iter()
            .find(|client| client.program == program)?;
        Usage::of(client.running.pid()?)
    }

    /// Kills the API server, simulating a crash.
    pub fn stop_api_server(&mut self) {
        self.api_server = None;
    }

    /// Starts the API server if it is not running, and waits until it is ready.
    pub async fn start_api_server(&mut self) {
        if self.api_server.is_some() {
            return;
        }
        self.api_server = Some(self.spawn_api_server(self.port, self.etcd_port, "audit.log"));
        self.wait_until_ready().await;
    }

    /// Starts an additional API server that reaches etcd through `etcd_port`, and waits until it is
    /// ready.
    pub async fn replica(&self, etcd_port: u16) -> Replica {
        let port = free_port();
        let audit = format!("audit-{port}.log");
        let running = self.spawn_api_server(port, etcd_port, &audit);
        self.poll_readiness(&self.client_via(port)).await;
        Replica {
            port,
            _running: running,
        }
    }

    fn spawn_api_server(&self, port: u16, etcd_port: u16, audit: &str) -> Guarded {
        let file = |flag: &str, name: &str| format!("--{flag}={}", self.path(name).display());
        let mut flags = vec![
            format!("--etcd-servers=http://127.0.0.1:{etcd_port}"),
            format!("--secure-port={port}"),
            "--bind-address=127.0.0.1".to_owned(),
            "--advertise-address=127.0.0.1".to_owned(),
            // Kubernetes 1.37 rejects loopback endpoints, which the `kubernetes` Service would
            // have.
            "--endpoint-reconciler-type=none".to_owned(),
            file("cert-dir", "certs"),
            file("tls-cert-file", "server.crt"),
            file("tls-private-key-file", "server.key"),
            file("service-account-key-file", "service-accounts.pub"),
            file("service-account-signing-key-file", "service-accounts.key"),
            "--service-account-issuer=https://kubernetes.default.svc".to_owned(),
            file("token-auth-file", "tokens.csv"),
            "--authorization-mode=RBAC".to_owned(),
            "--service-cluster-ip-range=10.0.0.0/24".to_owned(),
            file("audit-policy-file", "audit.yaml"),
            file("audit-log-path", audit),
        ];
        flags.extend(self.flags.iter().cloned());
        self.spawn("kube-apiserver", &flags)
    }

    /// Waits until the API server is ready.
    pub async fn wait_until_ready(&self) {
        self.poll_readiness(&self.client()).await;
    }

    async fn poll_readiness(&self, client: &kube::Client) {
        let admin = Admin::new(client.clone());
        let deadline = Instant::now() + TIMEOUT;
        while admin.text("/readyz").await.is_err()
            || admin.get("/api/v1/namespaces/default").await.is_err()
        {
            self.pause(deadline, "the API server is ready").await;
        }
    }

    /// Restarts the API server, which drops all open watches.
    pub async fn restart_api_server(&mut self) {
        self.stop_api_server();
        self.start_api_server().await;
    }

    /// Restarts etcd and the API server if they were stopped, and waits until they are ready.
    pub async fn restart_stopped(&mut self) {
        self.start_etcd();
        self.start_api_server().await;
        self.wait_until_ready().await;
    }

    /// Restarts the scheduler, the controller manager and KWOK after an outage, and waits until a
    /// new pod runs. Without a restart, they may back off for a minute before they reconnect, and
    /// KWOK may have missed a pod.
    pub async fn recover_from_outage(&mut self) {
        let clients: Vec<_> = std::mem::take(&mut self.clients)
            .into_iter()
            .map(|client| (client.program, client.flags))
            .collect();
        // KWOK holds a lease on each node, and the new instance would wait for the old leases to
        // expire.
        let leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
        let leases_deleted = self.admin().delete(leases, &json!({})).await;
        leases_deleted.expect("deleted");
        for (program, flags) in clients {
            self.add_client(program, flags);
        }
        const PROBE: &str = "/api/v1/namespaces/default/pods/probe";
        let admin = self.admin();
        let probe = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe"},
            "spec": {"containers": [{"name": "main", "image": "registry.example/probe:1"}]}});
        let deadline = Instant::now() + TIMEOUT * 2;
        let mut touched = Instant::now();
        loop {
            let pod = admin.get(PROBE).await;
            if pod.is_ok_and(|pod| pod["status"]["phase"] == "Running") {
                break;
            }
            // After the first iteration this fails because the pod already exists.
            let _ = admin.post("/api/v1/namespaces/default/pods", &probe).await;
            if touched.elapsed() > Duration::from_secs(1) {
                self.touch_pending().await;
                touched = Instant::now();
            }
            self.pause(deadline, "a new pod runs").await;
        }
        self.touch_pending().await;
        let deleted = admin.delete(PROBE, &json!({"gracePeriodSeconds": 0})).await;
        deleted.expect("deleted");
    }

    /// Updates an annotation on every pod that is scheduled but still pending. Unlike a kubelet,
    /// KWOK misses pods that arrive while it takes over their node, and only notices them when they
    /// change.
    async fn touch_pending(&self) {
        let admin = self.admin();
        let pending = "/api/v1/pods?fieldSelector=status.phase=Pending,spec.nodeName!=";
        let pods = admin.get(pending).await.unwrap_or_default();
        for pod in pods["items"].as_array().into_iter().flatten() {
            let text = |key: &str| pod["metadata"][key].as_str().unwrap_or_default();
            let path = format!(
                "/api/v1/namespaces/{}/pods/{}",
                text("namespace"),
                text("name")
            );
            let revision = text("resourceVersion");
            let touch = json!({"metadata": {"annotations": {"touched-at": revision}}});
            // The pod may have been deleted in the meantime.
            let _ = admin.merge(&path, &touch).await;
        }
    }

    /// Rotates the API server's certificate and `user`'s token, then restarts the server, which
    /// reads them only at startup.
    pub async fn rotate_credentials(&mut self, user: &str) {
        files::rotate(self.dir.path(), user);
        self.restart_api_server().await;
    }

    /// Kills etcd, simulating a crash.
    pub fn stop_etcd(&mut self) {
        self.etcd = None;
    }

    /// Backs up etcd's data directory. This briefly stops etcd.
    pub async fn save_store(&mut self) {
        self.stop_etcd();
        copy_dir(&self.path("etcd"), &self.path("etcd-saved"));
        self.start_etcd();
        self.wait_until_ready().await;
    }

    /// Restores etcd from the backup made by `save_store`.
    ///
    /// # Panics
    /// Panics if there is no backup.
    pub async fn restore_store(&mut self) {
        self.stop_api_server();
        self.stop_etcd();
        copy_dir(&self.path("etcd-saved"), &self.path("etcd"));
        self.start_etcd();
        self.start_api_server().await;
    }

    /// Returns a client for the API server's etcd.
    #[must_use]
    pub fn etcd(&self) -> Etcd {
        Etcd::new(self.etcd_port)
    }

    /// Adds KWOK nodes with 64 CPUs, 256 GiB and capacity for 1,000 pods each, and waits until they
    /// are ready.
    pub async fn add_nodes(&mut self, nodes: usize) {
        let admin = self.admin();
        let names: Vec<_> = (self.nodes..self.nodes + nodes)
            .map(|n| format!("kwok-{n}"))
            .collect();
        self.nodes += nodes;
        for name in &names {
            admin
                .create_node(name, json!({"kwok.x-k8s.io/node": "fake"}))
                .await;
        }
        let deadline = Instant::now() + TIMEOUT;
        for name in &names {
            while !admin.node_is_ready(name).await {
                self.pause(deadline, "the nodes are ready").await;
            }
        }
    }

    /// Starts etcd if it is not running.
    pub fn start_etcd(&mut self) {
        if self.etcd.is_some() {
            return;
        }
        let client = format!("http://127.0.0.1:{}", self.etcd_port);
        self.etcd = Some(self.spawn(
            "etcd",
            &[
                format!("--data-dir={}", self.path("etcd").display()),
                format!("--listen-client-urls={client}"),
                format!("--advertise-client-urls={client}"),
                "--listen-peer-urls=http://127.0.0.1:0".to_owned(),
                "--unsafe-no-fsync".to_owned(),
            ],
        ));
    }

    /// Starts kube-controller-manager with additional `flags`. Its garbage collector knows the custom
    /// resources that exist by now; it takes up to 30 seconds to discover later ones.
    pub fn start_controller_manager(&mut self, flags: &[&str]) {
        let key = self.path("service-accounts.key");
        let key = format!("--service-account-private-key-file={}", key.display());
        let common = ["--leader-elect=false", "--secure-port=0", &key];
        self.start_client("kube-controller-manager", &[&common, flags].concat());
    }

    fn start_client(&mut self, program: &str, flags: &[&str]) {
        let mut all = vec![format!("--kubeconfig={}", self.kubeconfig().display())];
        all.extend(flags.iter().map(|flag| (*flag).to_owned()));
        self.add_client(program.to_owned(), all);
    }

    fn add_client(&mut self, program: String, flags: Vec<String>) {
        let running = self.spawn(&program, &flags);
        self.clients.push(Client {
            program,
            flags,
            running,
        });
    }

    fn spawn(&self, program: &str, flags: &[String]) -> Guarded {
        let log = self.path(&format!("{program}.log"));
        Guarded::spawn(&self.assets.join(program), flags, self.dir.path(), &log)
    }

    /// Runs a shell command line in the workspace directory, with `kubectl` configured as the
    /// administrator, and returns its stdout.
    ///
    /// # Panics
    /// Panics if the command fails or the API server returns a warning.
    #[must_use]
    pub fn shell(&self, line: &str) -> String {
        let path = std::env::var_os("PATH").unwrap_or_default();
        let path = std::iter::once(self.assets.clone()).chain(std::env::split_paths(&path));
        let output = std::process::Command::new("sh")
            .args(["-euc", line])
            .current_dir(workspace())
            .env("PATH", std::env::join_paths(path).expect("plain paths"))
            .env("KUBECONFIG", self.kubeconfig())
            // kubectl writes its discovery cache under HOME.
            .env("HOME", self.dir.path())
            .env("NO_PROXY", "127.0.0.1")
            .output()
            .expect("failed to run sh");
        let [stdout, errors] = [output.stdout, output.stderr]
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        // A newer kubectl prints a warning of its own for every rollback of an applied object.
        let is_warning = |line: &str| line.contains("Warning") && !line.contains("Rolling back");
        let succeeded = output.status.success() && !errors.lines().any(is_warning);
        assert!(succeeded, "{line}: {stdout}{errors}");
        stdout
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    /// Sleeps briefly between polls. Panics with the tail of each log if `deadline` has passed.
    async fn pause(&self, deadline: Instant, condition: &str) {
        assert!(
            Instant::now() < deadline,
            "timed out waiting until {condition}\n{}",
            self.logs()
        );
        tokio::time::sleep(Duration::from_millis(50)).await;
    }

    fn logs(&self) -> String {
        let log = |program: &&str| {
            let text = std::fs::read_to_string(self.path(&format!("{program}.log"))).ok()?;
            let lines: Vec<_> = text.lines().collect();
            let tail = lines[lines.len().saturating_sub(15)..].join("\n");
            Some(format!("---- {program}\n{tail}\n"))
        };
        [
            "etcd",
            "kube-apiserver",
            "kube-controller-manager",
            "kube-scheduler",
            "kwok",
            "kueue",
            "locked-down",
        ]
        .iter()
        .filter_map(log)
        .collect()
    }
}

impl Drop for ControlPlane {
    fn drop(&mut self) {
        self.clients.clear();
        self.api_server = None;
        self.etcd = None;
    }
}

/// Copies a directory, replacing the destination if it exists.
fn copy_dir(from: &Path, to: &Path) {
    if to.exists() {
        std::fs::remove_dir_all(to).expect("failed to remove the destination directory");
    }
    let copied = std::process::Command::new("cp")
        .args(["-r".as_ref(), from, to])
        .status();
    assert!(
        copied.is_ok_and(|status| status.success()),
        "failed to copy {}",
        from.display()
    );
}
