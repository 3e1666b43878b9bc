//! Runs one scale-up by one contender, and measures it from the audit log and the process's
//! resource usage.

use crate::client_go;
use clap::ValueEnum;
use evenkeel_tests::{
    control_plane::AuditEvent,
    end_to_end::{TestEnv, USER, binary, created, per_second, wait_until},
    usage::Usage,
};
use serde_json::json;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    process::Stdio,
    sync::OnceLock,
    time::Duration,
};
use tokio::process::{Child, Command};

pub const TIMEOUT: Duration = Duration::from_secs(1200);
/// The name of kube-controller-manager, both as a binary and as a user agent.
const MANAGER: &str = "kube-controller-manager";

/// The binary of [`Contender::Baseline`].
pub static BASELINE: OnceLock<PathBuf> = OnceLock::new();

/// The program that creates the pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Contender {
    Evenkeel,
    /// Another build of Evenkeel, named by `--baseline`.
    Baseline,
    ClientGo,
    BareLoop,
    ReplicaSet,
}

impl Contender {
    pub const ALL: [Self; 5] = [
        Self::Evenkeel,
        Self::Baseline,
        Self::ClientGo,
        Self::BareLoop,
        Self::ReplicaSet,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::Evenkeel => "evenkeel",
            Self::Baseline => "baseline",
            Self::ClientGo => "client-go",
            Self::BareLoop => "bare-loop",
            Self::ReplicaSet => "replica-set",
        }
    }
}

/// The result of one scale-up.
pub struct Ramp {
    pub contender: Contender,
    pub executors: usize,
    /// Creates per second, according to the audit log.
    pub rate: f64,
    /// The contender's request counts, by verb and resource.
    pub calls: BTreeMap<String, usize>,
    /// The process's resource usage until all pods were running. For the controller manager, the
    /// CPU time covers only this scale-up.
    pub usage: Usage,
    /// The CPU seconds that the API server used during this scale-up.
    pub server_cpu: f64,
}

impl Ramp {
    /// Returns the number of pod writes per pod.
    #[allow(clippy::cast_precision_loss, reason = "a few thousand pods")]
    pub fn writes_per_pod(&self) -> f64 {
        let writes = self.calls.iter().filter(|(call, _)| {
            let (verb, kind) = call.split_once(' ').unwrap_or_default();
            kind == "pods" && !["get", "list", "watch"].contains(&verb)
        });
        writes.map(|(_, count)| *count).sum::<usize>() as f64 / self.executors as f64
    }
}

/// Lets the contender create `executors` pods in a new namespace. `run` is whether the pods are
/// also scheduled and run.
pub async fn ramp(
    env: &TestEnv,
    contender: Contender,
    namespace: &str,
    executors: usize,
    run: bool,
) -> Ramp {
    env.admin.create_namespace(namespace).await;
    let wait_for_pods = async || {
        wait_until("all pods are created and running", TIMEOUT, async || {
            // Poll rarely, to avoid affecting the measurement.
            tokio::time::sleep(Duration::from_millis(500)).await;
            all_pods_ready(env, namespace, executors, run).await
        })
        .await;
        // Let the last events reach the contender.
        tokio::time::sleep(Duration::from_secs(1)).await;
    };
    let pods = u32::try_from(executors).expect("the number of pods fits in u32");
    let program = match contender {
        Contender::Evenkeel => Some(evenkeel(binary(), env, namespace, executors)),
        Contender::Baseline => {
            let baseline = BASELINE.get().expect("--baseline is set");
            Some(evenkeel(baseline, env, namespace, executors))
        }
        Contender::ClientGo => Some(client_go::command(env, namespace, pods)),
        Contender::BareLoop => Some(bare_loop(env, namespace, executors)),
        Contender::ReplicaSet => None,
    };
    let server_cpu = || env.plane.usage("kube-apiserver").unwrap_or_default().cpu;
    let server_cpu_before = server_cpu();
    let usage = if let Some(program) = program {
        let mut child = spawn(program);
        wait_for_pods().await;
        let usage = child.id().and_then(Usage::of);
        child.kill().await.expect("the contender is killed");
        usage
    } else {
        let before = env.plane.usage(MANAGER).unwrap_or_default();
        create_replica_set(env, namespace, executors).await;
        wait_for_pods().await;
        let after = env.plane.usage(MANAGER);
        after.map(|after| Usage {
            cpu: after.cpu - before.cpu,
            ..after
        })
    };
    let audit = env.plane.audit();
    Ramp {
        contender,
        executors,
        server_cpu: server_cpu() - server_cpu_before,
        rate: per_second(&created(&audit, namespace)),
        calls: calls(&audit, contender, namespace),
        usage: usage.unwrap_or_default(),
    }
}

/// Starts a contender, which is killed when the returned handle is dropped.
pub fn spawn(mut program: Command) -> Child {
    program
        .env("NO_PROXY", "127.0.0.1")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .expect("the contender starts")
}

pub fn evenkeel(binary: &Path, env: &TestEnv, fleet: &str, executors: usize) -> Command {
    let file = json!({"fleet": fleet, "cluster": "kube", "shutdown": "leave",
        "config": {"engine": "none", "owner": "none"},
        "groups": {"workers": {"target": executors, "image": "registry.example/worker:1"}}});
    let path = env.dir().join(fleet);
    std::fs::write(&path, file.to_string()).expect("a file");
    let mut program = Command::new(binary);
    program.arg("run").arg(path).args(["--namespace", fleet]);
    program.arg("--kubeconfig").arg(env.kubeconfig());
    program
}

/// Runs the bare loop as a separate process, so that its resource usage can be measured on its own.
fn bare_loop(env: &TestEnv, namespace: &str, pods: usize) -> Command {
    let mut program = Command::new(std::env::current_exe().expect("the path of this executable"));
    program.args(["--bench", "--bare-loop", namespace, "--kubeconfig"]);
    program.arg(env.kubeconfig()).arg(pods.to_string());
    program
}

/// Returns whether all pods exist and are running. Lists at most one pod, which costs the server
/// almost nothing.
pub async fn all_pods_ready(env: &TestEnv, namespace: &str, executors: usize, run: bool) -> bool {
    let pods = format!("/api/v1/namespaces/{namespace}/pods?limit=1");
    let first = env.admin.get(&pods).await.expect("a list");
    let one = first["items"].as_array().map_or(0, Vec::len);
    let others = first["metadata"]["remainingItemCount"]
        .as_u64()
        .unwrap_or(0);
    if one as u64 + others < executors as u64 {
        return false;
    }
    let waiting = format!("{pods}&fieldSelector=status.phase!=Running");
    let waiting = env.admin.get(&waiting).await.expect("a list");
    !run || waiting["items"].as_array().is_some_and(Vec::is_empty)
}

pub async fn create_replica_set(env: &TestEnv, namespace: &str, replicas: usize) {
    let labels = json!({"app": "workers"});
    let set = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "workers"},
        "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template": {
            "metadata": {"labels": labels},
            "spec": {"containers": [{"name": "main", "image": "registry.example/worker:1"}]}}}});
    let path = format!("/apis/apps/v1/namespaces/{namespace}/replicasets");
    env.admin.post(&path, &set).await.expect("a ReplicaSet");
}

/// Counts the contender's requests by verb and resource.
fn calls(audit: &[AuditEvent], contender: Contender, namespace: &str) -> BTreeMap<String, usize> {
    let mut calls = BTreeMap::new();
    for event in audit.iter().filter(|event| event.namespace() == namespace) {
        let from_contender = match contender {
            Contender::ReplicaSet => event.user_agent.starts_with(MANAGER),
            _ => event.user() == USER,
        };
        // A watch is logged when it starts and when it ends. All other requests are logged only
        // when they end.
        if from_contender && (event.verb == "watch") == (event.stage == "ResponseStarted") {
            let call = format!("{} {}", event.verb, event.resource());
            *calls.entry(call).or_default() += 1;
        }
    }
    calls
}

/// Deletes everything that was created in `namespace`, so that the next contender starts from the
/// same state.
pub async fn clear(env: &TestEnv, namespace: &str) {
    let sets = format!("/apis/apps/v1/namespaces/{namespace}/replicasets");
    let pods = format!("/api/v1/namespaces/{namespace}/pods");
    let options = json!({"gracePeriodSeconds": 0, "propagationPolicy": "Background"});
    env.admin.delete(&sets, &options).await.expect("deleted");
    wait_until("the pods are deleted", TIMEOUT, async || {
        // With thousands of pods, the request times out after a minute, but each attempt makes
        // progress.
        let _ = env.admin.delete(&pods, &options).await;
        let remaining = env.admin.get(&format!("{pods}?limit=1")).await;
        remaining.is_ok_and(|remaining| remaining["items"].as_array().is_some_and(Vec::is_empty))
    })
    .await;
}
