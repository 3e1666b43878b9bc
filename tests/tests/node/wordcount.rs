//! Runs examples/wordcount from its Job manifest, kills its workers in several ways, and checks
//! that the counts are correct.

use evenkeel_tests::{
    control_plane::workspace,
    end_to_end::{cargo_build, wait_until},
    node::{Cluster, is_guest, timeout},
};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

/// Environment variable that holds the path of the wordcount binary.
pub const PROGRAM: &str = "EVENKEEL_WORDCOUNT";
/// The namespace of the example.
const NAMESPACE: &str = "engines";
/// The ways in which three workers are killed at once, in each of two rounds.
const FAULTS: [&str; 3] = ["killed", "out of memory", "evicted"];
/// The size of the input, which is fixed so that the job does not grow with the project.
const TEXT_BYTES: usize = 3 << 20;

/// Returns how many times the text is counted. The job must outlast both rounds of faults.
fn times() -> u64 {
    if is_guest() { 24 } else { 60 }
}

/// Builds wordcount with the workspace's features, so that the artifacts of `cargo test` are
/// reused.
pub fn build() -> PathBuf {
    if let Some(named) = std::env::var_os(PROGRAM) {
        return named.into();
    }
    let built = cargo_build()
        .arg("--workspace")
        .bin("wordcount")
        .current_release()
        .run();
    let built = built.unwrap_or_else(|error| panic!("failed to build wordcount: {error}"));
    built.path().to_owned()
}

/// Returns the beginning of the project's own documentation and source as input text.
fn text() -> String {
    fn add(dir: &Path, text: &mut String) {
        let mut entries: Vec<_> = std::fs::read_dir(dir)
            .expect("a directory")
            .flatten()
            .map(|item| item.path())
            .collect();
        entries.sort();
        for path in entries {
            if path.is_dir() {
                add(&path, text);
            } else if path
                .extension()
                .is_some_and(|item| ["md", "rs"].iter().any(|kind| item == *kind))
            {
                text.push_str(&std::fs::read_to_string(&path).expect("a text"));
                text.push('\n');
            }
        }
    }
    let mut text = String::new();
    for dir in [
        "docs",
        "core",
        "adapters",
        "sim/src",
        "tests/src",
        "tests/tests",
    ] {
        add(&workspace().join(dir), &mut text);
    }
    let end = (0..=TEXT_BYTES).rfind(|end| text.is_char_boundary(*end));
    text.truncate(end.unwrap_or_default());
    text
}

/// Six workers are killed in three ways while the words are counted.
pub async fn counts(cluster: &Cluster) {
    let text = text();
    let mut expected: BTreeMap<&str, u64> = BTreeMap::new();
    let times = times();
    for word in text.split_ascii_whitespace() {
        *expected.entry(word).or_default() += times;
    }
    cluster.create_namespace(NAMESPACE).await;
    build_image(cluster, &text).await;
    let apply_rbac = "kubectl apply -f examples/kubernetes/driver-rights.yaml";
    cluster.shell(NAMESPACE, apply_rbac).await;
    // Limit each worker to a fraction of a CPU, so that the job lasts until all faults are
    // injected.
    let limits = json!({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "slow"},
        "spec": {"limits": [{"type": "Container", "default": {"cpu": "300m"}, "defaultRequest": {"cpu": "10m"}}]}});
    let path = format!("/api/v1/namespaces/{NAMESPACE}/limitranges");
    cluster.admin.post(&path, &limits).await.expect("created");
    let jobs = format!("/apis/batch/v1/namespaces/{NAMESPACE}/jobs");
    cluster.admin.post(&jobs, &job()).await.expect("created");

    let mut killed: Vec<(String, &str)> = Vec::new();
    for _ in 0..2 {
        let workers = next_workers(cluster, &killed).await;
        let now: Vec<_> = workers.into_iter().zip(FAULTS).collect();
        let injections = now.iter().map(async |(worker, fault)| {
            cluster
                .shell(NAMESPACE, &fault_command(fault, worker))
                .await;
        });
        futures::future::join_all(injections).await;
        killed.extend(now);
    }
    let path = format!("{jobs}/wordcount");
    wait_until("the job is done", 4 * timeout(), async || {
        let job = cluster.admin.get(&path).await.expect("the job exists");
        assert!(job["status"]["failed"].is_null(), "{job:#}");
        job["status"]["succeeded"] == 1
    })
    .await;
    let log = cluster.shell(NAMESPACE, "kubectl logs job/wordcount").await;
    let (counts, messages): (Vec<_>, Vec<_>) =
        log.lines().partition(|line| parse_count(line).is_some());
    let mut causes = 0;
    for (worker, fault) in &killed {
        let id = worker.trim_start_matches("wordcount-exec-");
        let lost = format!("lost {id}: ");
        let cause = messages.iter().find_map(|line| line.strip_prefix(&*lost));
        // The job may finish before the cluster reports the last losses.
        let Some(cause) = cause else { continue };
        // Details follow the name of the cause.
        let cause = cause.split([',', ':', ' ']).next().unwrap_or(cause);
        causes += 1;
        // The engine may notice a dead worker before the cluster does, and then reports it as
        // unhealthy. An evicted worker is normally drained. If it was not, the driver was stalled
        // for the whole grace period, and may have relisted after the pod and its eviction
        // condition were gone.
        let drained = !messages.contains(&&*format!("{id} did not finish"));
        let expected_causes: &[&str] = match *fault {
            "evicted" if !drained => &["evicted", "unhealthy", "deleted_by_other"],
            "evicted" => &["evicted", "unhealthy"],
            "out of memory" => &["oom_killed", "unhealthy"],
            _ => &["app_failed", "unhealthy"],
        };
        assert!(
            expected_causes.contains(&cause),
            "{id} was {fault}: {messages:#?}"
        );
    }
    assert!(causes > 0, "{messages:#?}");
    let counts: BTreeMap<_, _> = counts.into_iter().filter_map(parse_count).collect();
    let mismatches = expected
        .iter()
        .filter(|(word, count)| counts.get(*word) != Some(*count));
    assert_eq!(mismatches.collect::<Vec<_>>(), Vec::new());
    assert_eq!(counts.len(), expected.len());
}

/// Parses an output line into a word and its count.
fn parse_count(line: &str) -> Option<(&str, u64)> {
    let (count, word) = line.trim_start().split_once(' ')?;
    Some((word, count.parse().ok()?))
}

/// Builds the equivalent of the image from the example's Dockerfile.
async fn build_image(cluster: &Cluster, text: &str) {
    let dir = tempfile::tempdir().expect("a temporary directory");
    std::fs::write(dir.path().join("text"), text).expect("written");
    std::fs::copy(build(), dir.path().join("wordcount")).expect("a copy");
    let image = "image registry.example/wordcount:1 wordcount text --user 1000 -- /wordcount";
    let line = format!("cd {} && {image}", dir.path().display());
    cluster.shell(NAMESPACE, &line).await;
}

/// Returns the example's Job, modified to count the same text many times.
fn job() -> Value {
    let path = workspace().join("examples/wordcount/job.yaml");
    let text = std::fs::read_to_string(path).expect("the example");
    let mut job: Value = serde_saphyr::from_str(&text).expect("YAML");
    let driver = &mut job["spec"]["template"]["spec"]["containers"][0];
    // The request sets the driver's CPU weight. With the namespace's small default, other suites
    // on the machine can starve it until it loses its lease. The guest has only one CPU.
    driver["resources"] = json!({"limits": {"cpu": "2"}, "requests": {"cpu": "800m"}});
    let arguments = driver["args"].as_array_mut().expect("arguments");
    let file = arguments.pop().expect("a file");
    arguments.extend((0..times()).map(|_| file.clone()));
    job
}

/// Waits for three running workers that have not been killed yet.
async fn next_workers(cluster: &Cluster, killed: &[(String, &str)]) -> Vec<String> {
    let mut found = Vec::new();
    wait_until("there are three workers", timeout(), async || {
        let pods = cluster.pods(NAMESPACE).await.into_iter();
        let running = pods.filter(|pod| {
            let meta = &pod["metadata"];
            let is_worker = !meta["labels"]["evenkeel.dev/fleet"].is_null();
            is_worker && meta["deletionTimestamp"].is_null() && pod["status"]["phase"] == "Running"
        });
        let names = running.filter_map(|pod| pod["metadata"]["name"].as_str().map(str::to_owned));
        found = names
            .filter(|name| killed.iter().all(|(item, _)| item != name))
            .take(FAULTS.len())
            .collect();
        found.len() == FAULTS.len()
    })
    .await;
    found
}

/// Returns the shell command that injects `fault` into a worker.
pub fn fault_command(fault: &str, worker: &str) -> String {
    let process = format!("$(processes {worker} executor -n $NAMESPACE)");
    match fault {
        "killed" => format!("kill -9 {process}"),
        "evicted" => {
            let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": worker}});
            let path = format!("/api/v1/namespaces/$NAMESPACE/pods/{worker}/eviction");
            format!("kubectl create --raw {path} -f - <<< '{eviction}'")
        }
        // Lower the worker's memory limit below what it needs for the next part.
        _ => format!(
            "process={process}
            limit=/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/$process/cgroup)/memory.max
            v1=$(sed -n 's/.*:memory://p' /proc/$process/cgroup)
            [[ -z $v1 ]] || limit=/sys/fs/cgroup/memory$v1/memory.limit_in_bytes
            until echo 3M > $limit; do sleep 0.01; done 2> /dev/null
            while kill -0 $process 2> /dev/null; do sleep 0.1; done"
        ),
    }
}
