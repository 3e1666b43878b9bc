//! Runs one scale-up by one contender, and measures it from the audit log and the process's
//! resource usage.

use clap::ValueEnum;
use evenkeel_tests::{
    control_plane::AuditEvent,
    end_to_end::{TestEnv, USER, cargo_build, created, per_second, wait_until},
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
use tokio::process::Command;

const TIMEOUT: Duration = Duration::from_secs(1200);
/// The name of kube-controller-manager, both as a binary and as a user agent.
const MANAGER: &str = "kube-controller-manager";

/// The program that creates the pods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Contender {
    Evenkeel,
    BareLoop,
    ReplicaSet,
}

impl Contender {
    pub const ALL: [Self; 3] = [Self::Evenkeel, Self::BareLoop, Self::ReplicaSet];

    pub fn name(self) -> &'static str {
        match self {
            Self::Evenkeel => "evenkeel",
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
    let program = match contender {
        Contender::Evenkeel => evenkeel(env, namespace, executors),
        Contender::BareLoop => bare_loop(env, namespace, executors),
        Contender::ReplicaSet => None,
    };
    let usage = if let Some(mut program) = program {
        let started = program
            .env("NO_PROXY", "127.0.0.1")
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .kill_on_drop(true)
            .spawn();
        let mut child = started.expect("the contender starts");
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
        rate: per_second(&created(&audit, namespace)),
        calls: calls(&audit, contender, namespace),
        usage: usage.unwrap_or_default(),
    }
}

/// Returns the path of `evenkeel`, built with the same profile as this benchmark.
fn command() -> &'static Path {
    static COMMAND: OnceLock<PathBuf> = OnceLock::new();
    COMMAND.get_or_init(|| {
        let build = cargo_build().package("evenkeel-cli").bin("evenkeel");
        let built = build.args(["--profile", "bench"]).run();
        let built = built.unwrap_or_else(|error| panic!("failed to build evenkeel: {error}"));
        built.path().to_owned()
    })
}

fn evenkeel(env: &TestEnv, fleet: &str, executors: usize) -> Option<Command> {
    let file = json!({"fleet": fleet, "cluster": "kube", "shutdown": "leave",
        "config": {"engine": "none", "owner": "none"},
        "groups": {"workers": {"target": executors, "image": "registry.example/worker:1"}}});
    let path = env.dir().join(fleet);
    std::fs::write(&path, file.to_string()).expect("a file");
    let mut program = Command::new(command());
    program.arg("run").arg(path).args(["--namespace", fleet]);
    program.arg("--kubeconfig").arg(env.kubeconfig());
    Some(program)
}

/// Runs the bare loop as a separate process, so that its resource usage can be measured on its own.
fn bare_loop(env: &TestEnv, namespace: &str, pods: usize) -> Option<Command> {
    let mut program = Command::new(std::env::current_exe().expect("the path of this executable"));
    program.args(["--bench", "--bare-loop", namespace, "--kubeconfig"]);
    program.arg(env.kubeconfig()).arg(pods.to_string());
    Some(program)
}

/// Returns whether all pods exist and are running. Lists at most one pod, which costs the server
/// almost nothing.
async fn all_pods_ready(env: &TestEnv, namespace: &str, executors: usize, run: bool) -> bool {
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

async fn create_replica_set(env: &TestEnv, namespace: &str, create_replica_set: usize) {
    let labels = json!({"app": "workers"});
    let set = json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": {"name": "workers"},
        "spec": {"replicas": create_replica_set, "selector": {"matchLabels": labels}, "template": {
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
