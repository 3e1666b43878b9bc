//! Fleets of real processes on this machine.

#![cfg(target_os = "linux")]

mod descendants;
#[path = "../../../../tests/skip.rs"]
mod skip;

use evenkeel_core::{
    Config, ExecutorId, Span,
    config::EngineMode,
    input::Shutdown,
    output::{Cause, Notice},
    plan::Unmet,
};
use evenkeel_port::{
    Cluster, Inspect as _, Lease, LeaseError, LeaseRequest, LeaseSpec, template::PodTemplate,
};
use evenkeel_process::ProcessCluster;
use evenkeel_runtime::{Event, Fleet, Running};
use jiff::Timestamp;
use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    fs,
    os::unix::process::CommandExt,
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};
use tempfile::TempDir;

const TIMEOUT: Duration = Duration::from_secs(90);
/// A grace period in seconds that outlasts `TIMEOUT`, so that a test fails if anything waits for it.
const LONG_GRACE: u64 = 300;

/// A worker that writes its own PID and its child's PID to a file, then waits. As in a container
/// spec, `$$` is an escaped `$`.
const WORKER: &str = "sleep 1000 & echo $$$$ $! > \"$DIR/$EVENKEEL_EXECUTOR_ID\"; wait";

fn start(state: &Path, target: u64, script: &str) -> (ProcessCluster, Running) {
    start_with_grace(state, target, script, 1)
}

/// Like `start`, with a grace period of `grace` seconds.
fn start_with_grace(
    state: &Path,
    target: u64,
    script: &str,
    grace: u64,
) -> (ProcessCluster, Running) {
    start_with_container(state, target, script, grace, json!({}))
}

/// Like `start_with_grace`, with extra container fields.
fn start_with_container(
    state: &Path,
    target: u64,
    script: &str,
    grace: u64,
    container: Value,
) -> (ProcessCluster, Running) {
    let cluster = ProcessCluster::open(&state.join("state"), "demo").expect("a directory");
    let running = start_on(&cluster, state, target, script, grace, container);
    (cluster, running)
}

/// Starts the fleet of `cluster` with one group that runs `script`.
fn start_on(
    cluster: &ProcessCluster,
    state: &Path,
    target: u64,
    script: &str,
    grace: u64,
    mut container: Value,
) -> Running {
    let config = Config {
        engine: EngineMode::None,
        ..evenkeel_core::defaults::config()
    };
    let mut config = config;
    config.failing.healthy_after = Span(100);
    config.failing.backoff_after = 100;
    let env = json!([{"name": "DIR", "value": state}]);
    let all = [
        ("name", json!("main")),
        ("image", json!("none")),
        ("command", json!(["sh", "-c", script])),
        ("env", env),
    ];
    for (key, value) in all {
        container[key] = value;
    }
    let pod = json!({"spec": {"containers": [container], "terminationGracePeriodSeconds": grace}});
    let template = PodTemplate::from_value(pod).expect("a valid template");
    let builder = Fleet::builder(cluster.fleet()).config(config);
    let builder = builder.group("a", target, template);
    builder
        .start(Arc::new(cluster.clone()))
        .expect("the fleet starts")
}

fn temp_dir() -> TempDir {
    tempfile::tempdir().expect("a directory")
}

async fn at_target(fleet: &Running) {
    let reached = tokio::time::timeout(TIMEOUT, fleet.handle.wait_until_at_target());
    reached
        .await
        .expect("no timeout")
        .expect("the fleet reaches its target");
}

/// Waits until the fleet reports that it lacks the lease.
async fn waiting_for_lease(fleet: &Running) {
    let mut status = fleet.handle.status();
    let waiting = status.wait_for(|status| {
        let group = status.groups.get("a");
        group.is_some_and(|group| group.unmet.contains_key(&Unmet::NoLease))
    });
    let waiting = tokio::time::timeout(TIMEOUT, waiting).await;
    waiting.expect("no timeout").expect("the fleet is running");
}

async fn shut_down(mut fleet: Running, mode: Shutdown) {
    fleet.handle.shutdown(mode).expect("the fleet is running");
    let ended = tokio::time::timeout(TIMEOUT, fleet.finished()).await;
    ended.expect("no timeout").expect("a clean shutdown");
}

/// Waits for the two PIDs that an executor writes to its file.
async fn processes(dir: &Path, executor: &str) -> Vec<Pid> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let text = fs::read_to_string(dir.join(executor)).unwrap_or_default();
        let pids = text
            .split_whitespace()
            .map(|pid| pid.parse().expect("a number"));
        let pids: Vec<_> = pids.filter_map(Pid::from_raw).collect();
        if pids.len() == 2 {
            return pids;
        }
        assert!(Instant::now() < deadline, "{executor} did not start");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// Whether the process is running. A zombie keeps its PID until it is reaped, which may take
/// seconds, but has an empty command line.
fn is_alive(pid: &Pid) -> bool {
    let cmdline = fs::read(format!("/proc/{}/cmdline", pid.as_raw_nonzero()));
    test_kill_process(*pid).is_ok() && !cmdline.is_ok_and(|cmdline| cmdline.is_empty())
}

async fn wait_for_exit(processes: &[Pid]) {
    let deadline = Instant::now() + TIMEOUT;
    while processes.iter().any(is_alive) {
        assert!(Instant::now() < deadline, "{processes:?} are still running");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

/// Waits for the next `Lost` notice, and returns its executor, cause and message.
async fn next_lost(fleet: &mut Running) -> (ExecutorId, Cause, Option<String>) {
    let next = async {
        loop {
            if let Event::Notice(Notice::Lost {
                executor,
                cause,
                evidence,
                ..
            }) = fleet.events.recv().await.expect("the fleet is running")
            {
                return (
                    executor,
                    cause,
                    evidence.message.as_deref().map(str::to_owned),
                );
            }
        }
    };
    tokio::time::timeout(TIMEOUT, next)
        .await
        .expect("no timeout")
}

#[tokio::test]
async fn executor_is_terminated_with_its_children() {
    let dir = temp_dir();
    let (_, fleet) = start(dir.path(), 3, WORKER);
    at_target(&fleet).await;
    let mut all = Vec::new();
    for executor in ["1-1", "1-2", "1-3"] {
        all.extend(processes(dir.path(), executor).await);
    }
    assert!(all.iter().all(is_alive));
    shut_down(fleet, Shutdown::Delete).await;
    wait_for_exit(&all).await;
    let remaining = fs::read_dir(dir.path().join("state/pods")).expect("a directory");
    assert_eq!(remaining.count(), 0);
}

#[tokio::test]
async fn exit_code_and_last_output_are_reported() {
    let dir = temp_dir();
    let (_, mut fleet) = start(dir.path(), 1, "echo no such table >&2; exit 3");
    let (executor, cause, message) = next_lost(&mut fleet).await;
    assert_eq!(executor.to_string(), "1-1");
    let exit_code = Some(3);
    assert_eq!(cause, Cause::AppFailed { exit_code });
    assert_eq!(message.as_deref(), Some("no such table"));
    shut_down(fleet, Shutdown::Delete).await;
}

#[tokio::test]
async fn opening_standard_streams_by_name_keeps_the_log() {
    let dir = temp_dir();
    let script = "echo one; echo two >/dev/stderr; echo three >/dev/stdout; echo four; exit 3";
    let (_, mut fleet) = start(dir.path(), 1, script);
    let (_, _, message) = next_lost(&mut fleet).await;
    assert_eq!(message.as_deref(), Some("one\ntwo\nthree\nfour"));
    shut_down(fleet, Shutdown::Delete).await;
}

/// The memory of child processes counts too, and the limit is enforced for both adopted and newly
/// started executors.
#[tokio::test]
async fn executor_over_memory_limit_is_oom_killed() {
    let dir = temp_dir();
    let hungry = "echo eating; echo $$$$ $$$$ > \"$DIR/$EVENKEEL_EXECUTOR_ID\"; while [ ! -e \"$DIR/eat\" ]; do sleep 0.1; done
        { head -c 300000000 /dev/zero; sleep 1000; } | tail";
    let limits = || json!({"resources": {"limits": {"memory": "64Mi"}}});
    let (_, fleet) = start_with_container(dir.path(), 1, hungry, 1, limits());
    at_target(&fleet).await;
    let first = processes(dir.path(), "1-1").await;
    shut_down(fleet, Shutdown::Leave).await;
    let (_, mut fleet) = start_with_container(dir.path(), 1, hungry, 1, limits());
    at_target(&fleet).await;
    fs::write(dir.path().join("eat"), "").expect("written");
    for _ in 0..2 {
        let (_, cause, message) = next_lost(&mut fleet).await;
        assert_eq!(cause, Cause::OomKilled);
        let message = message.expect("a message");
        assert!(
            message.starts_with("eating\nkilled: memory use of "),
            "{message}"
        );
        assert!(
            message.ends_with("exceeded the limit of 64 MiB"),
            "{message}"
        );
    }
    wait_for_exit(&first).await;
    shut_down(fleet, Shutdown::Delete).await;
}

#[tokio::test]
async fn executor_ignoring_sigterm_is_killed_after_grace_period() {
    let dir = temp_dir();
    let ignores_term = "trap '' TERM; sleep 1000 & echo $$$$ $! > \"$DIR/$EVENKEEL_EXECUTOR_ID\"; while :; do wait; done";
    let (_, fleet) = start(dir.path(), 1, ignores_term);
    at_target(&fleet).await;
    let all = processes(dir.path(), "1-1").await;
    let requested_at = Instant::now();
    shut_down(fleet, Shutdown::Delete).await;
    wait_for_exit(&all).await;
    assert!(
        requested_at.elapsed() >= Duration::from_secs(1),
        "the grace period was honored"
    );
}

/// A script that dies of SIGTERM immediately, while the worker that it started still has a job to
/// finish.
const SCRIPT: &str = r#"
    sh -c 'trap "sleep 2; echo > $DIR/done-$EVENKEEL_EXECUTOR_ID; exit" TERM
        echo $$$$ $$$$ > "$DIR/$EVENKEEL_EXECUTOR_ID"; while :; do sleep 0.1; done'
    exit 5"#;

#[tokio::test]
async fn child_of_script_may_finish_its_job() {
    let dir = temp_dir();
    let path = dir.path().to_owned();
    let first = async move {
        let (_, fleet) = start_with_grace(&path, 2, SCRIPT, LONG_GRACE);
        at_target(&fleet).await;
        let all = processes(&path, "1-1").await;
        processes(&path, "1-2").await;
        fleet
            .handle
            .kill([ExecutorId::new(1, 1)])
            .expect("the fleet is running");
        let ended = path.join("state/pods/demo-exec-1-1/ended");
        while fs::read_to_string(&ended).is_ok_and(|code| code.trim().is_empty()) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        shut_down(fleet, Shutdown::Leave).await;
        all
    };
    // The next driver also lets the workers finish.
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let all = runtime.spawn(first).await.expect("no panic");
    runtime.shutdown_background();
    let (_, fleet) = start_with_grace(dir.path(), 2, SCRIPT, LONG_GRACE);
    wait_for_exit(&all).await;
    at_target(&fleet).await;
    // The shutdown does not wait out the grace period once all processes have exited.
    shut_down(fleet, Shutdown::Delete).await;
    for executor in ["1-1", "1-2"] {
        let job = dir.path().join(format!("done-{executor}"));
        assert!(
            job.exists(),
            "{executor} was killed before it finished its job"
        );
    }
}

/// Models a worker pool whose main process handles SIGTERM and lets each worker finish its task.
#[tokio::test]
async fn children_of_sigterm_handler_are_not_signaled() {
    let dir = temp_dir();
    let pool = r#"(sleep 2; echo > "$DIR/done") & job=$!
        trap 'wait $job; exit' TERM
        (trap '' TERM; exec sleep 1000) & echo $$$$ $! > "$DIR/$EVENKEEL_EXECUTOR_ID"; while :; do sleep 0.1; done"#;
    let (_, fleet) = start_with_grace(dir.path(), 1, pool, LONG_GRACE);
    at_target(&fleet).await;
    let all = processes(dir.path(), "1-1").await;
    // Processes that were not signaled get no grace period.
    shut_down(fleet, Shutdown::Delete).await;
    assert!(dir.path().join("done").exists(), "the task was killed");
    wait_for_exit(&all).await;
}

/// The termination of an executor that has to be killed.
#[derive(Debug)]
struct Termination {
    /// The grace period that the cluster applied, in seconds.
    grace: Option<i64>,
    /// The time from the request until its processes had exited.
    took: Duration,
}

/// Returns the shortest grace period that executor 1-1 had while it was terminating.
fn applied_grace(cluster: &ProcessCluster) -> Option<i64> {
    cluster.store_view().world(|world| {
        let pods = world.changes_after(0).map(|change| &change.now.metadata);
        pods.filter(|pod| &*pod.name == "demo-exec-1-1")
            .filter_map(|pod| pod.deletion_grace_period_seconds)
            .filter(|seconds| *seconds > 0)
            .min()
    })
}

/// Runs `script` as the only executor of a fleet, and deletes it.
async fn terminate(script: &str, grace: u64) -> Termination {
    let dir = temp_dir();
    let (cluster, fleet) = start_with_grace(dir.path(), 1, script, grace);
    at_target(&fleet).await;
    let all = processes(dir.path(), "1-1").await;
    let requested_at = Instant::now();
    shut_down(fleet, Shutdown::Delete).await;
    wait_for_exit(&all).await;
    let (took, grace) = (requested_at.elapsed(), applied_grace(&cluster));
    Termination { grace, took }
}

/// The script itself exits on SIGTERM, but its child ignores the signal.
const CHILD_IGNORES_TERM: &str = "trap '' TERM; sleep 1000 & trap - TERM
    echo $$$$ $! > \"$DIR/$EVENKEEL_EXECUTOR_ID\"; wait";

#[tokio::test]
async fn child_of_script_is_killed_after_grace_period() {
    let Termination { grace, took } = terminate(CHILD_IGNORES_TERM, 3).await;
    assert_eq!(grace, Some(3));
    assert!(took.as_secs() >= 3, "{took:?}");
}

#[tokio::test]
async fn orphans_of_exited_executor_are_killed_immediately() {
    let dir = temp_dir();
    let script = "[ $EVENKEEL_EXECUTOR_ID = 1-1 ] || exec sleep 1000
        (trap '' TERM; exec sleep 1000) & echo $$$$ $! > \"$DIR/$EVENKEEL_EXECUTOR_ID\"; sleep 0.5; exit 3";
    let (_, mut fleet) = start_with_grace(dir.path(), 1, script, LONG_GRACE);
    let exit_code = Some(3);
    assert_eq!(
        next_lost(&mut fleet).await.1,
        Cause::AppFailed { exit_code }
    );
    wait_for_exit(&processes(dir.path(), "1-1").await).await;
    shut_down(fleet, Shutdown::Delete).await;
}

/// The adapter raises a grace period of zero to one second. Ignoring the zero would give the
/// default of 30 seconds.
#[tokio::test]
async fn zero_grace_period_does_not_wait_for_worker_that_ignores_sigterm() {
    let termination = terminate(&format!("trap '' TERM; {WORKER}"), 0).await;
    assert_eq!(termination.grace, Some(1));
}

/// The next driver must not treat a terminating executor as healthy, and must give it the rest of
/// its grace period.
#[tokio::test]
async fn deletion_continues_under_next_driver() {
    let Termination { grace, took } = terminate_across_drivers().await;
    // On a very busy machine, the first driver may already have killed the executor.
    assert!(grace.is_none_or(|remaining| remaining < 8), "{grace:?}");
    assert!(took.as_secs() >= 7, "{took:?}");
}

#[tokio::test]
#[ignore = "needs an idle machine"]
async fn timing_of_kills_after_the_grace_period() {
    for (termination, limit) in [
        (terminate(CHILD_IGNORES_TERM, 3).await, 10),
        (terminate(&format!("trap '' TERM; {WORKER}"), 0).await, 10),
        (terminate_across_drivers().await, 12),
    ] {
        assert!(termination.took.as_secs() < limit, "{termination:?}");
    }
}

/// Deletes an executor with a grace period of 8 seconds, and replaces the driver in the meantime.
async fn terminate_across_drivers() -> Termination {
    let dir = temp_dir();
    let ignores_term = "[ $EVENKEEL_EXECUTOR_ID != 1-1 ] || trap '' TERM; sleep 1000 & echo $$$$ $! > \"$DIR/$EVENKEEL_EXECUTOR_ID\"; while :; do wait; done";
    let path = dir.path().to_owned();
    let first = async move {
        let (_, fleet) = start_with_grace(&path, 2, ignores_term, 8);
        at_target(&fleet).await;
        let terminating = processes(&path, "1-1").await;
        let stays = processes(&path, "1-2").await;
        let requested_at = Instant::now();
        fleet
            .handle
            .kill([ExecutorId::new(1, 1)])
            .expect("the fleet is running");
        while !path.join("state/pods/demo-exec-1-1/ends-by").exists() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        shut_down(fleet, Shutdown::Leave).await;
        (terminating, stays, requested_at)
    };
    // Dropping the first driver's runtime discards all its in-memory state.
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let (terminating, stays, requested_at) = runtime.spawn(first).await.expect("no panic");
    runtime.shutdown_background();

    let (cluster, fleet) = start_with_grace(dir.path(), 2, ignores_term, 8);
    wait_for_exit(&terminating).await;
    let took = requested_at.elapsed();
    at_target(&fleet).await;
    assert!(stays.iter().all(is_alive));
    shut_down(fleet, Shutdown::Delete).await;
    let grace = applied_grace(&cluster);
    Termination { grace, took }
}

#[tokio::test]
async fn lease_renewal_survives_write_failure() {
    let dir = temp_dir();
    let cluster = ProcessCluster::open(dir.path(), "demo").expect("a directory");
    let mut spec = LeaseSpec {
        holder: Some("me".to_owned()),
        transitions: 1,
        duration_s: 15,
        acquired: None,
        renewed: None,
        annotations: BTreeMap::new(),
    };
    let taken = cluster.lease(LeaseRequest::Create(spec.clone())).await;
    let taken = taken.expect("taken").expect("the path exists");
    fs::create_dir(dir.path().join("lease-demo.new")).expect("in the way");
    spec.renewed = Some(Timestamp::UNIX_EPOCH);
    let replace = |lease: &Lease, spec: &LeaseSpec| LeaseRequest::Replace {
        uid: lease.uid.clone(),
        revision: lease.revision,
        spec: spec.clone(),
    };
    let renewed = cluster.lease(replace(&taken, &spec)).await;
    let renewed = renewed.expect("renewed").expect("the path exists");
    assert_eq!(renewed.spec, spec);
    // A new transition count must be persisted for the next driver, so this write has to fail.
    spec.transitions = 2;
    let failed = cluster.lease(replace(&renewed, &spec)).await;
    assert!(matches!(failed, Err(LeaseError::Failed(_))), "{failed:?}");
}

#[tokio::test]
async fn next_driver_adopts_running_processes() {
    let dir = temp_dir();
    let (_, fleet) = start(dir.path(), 2, WORKER);
    at_target(&fleet).await;
    let first = processes(dir.path(), "1-1").await;
    let second = processes(dir.path(), "1-2").await;
    shut_down(fleet, Shutdown::Leave).await;

    let (_, mut fleet) = start(dir.path(), 2, WORKER);
    at_target(&fleet).await;
    assert!(first.iter().chain(&second).all(is_alive));
    // The new driver observes their exits, although they are not its children.
    kill_process(first[0], Signal::KILL).expect("the test owns the process");
    let (executor, cause, _) = next_lost(&mut fleet).await;
    assert_eq!(executor.to_string(), "1-1");
    let exit_code = Some(137);
    assert_eq!(cause, Cause::AppFailed { exit_code });
    wait_for_exit(&first).await;
    at_target(&fleet).await;
    let third = processes(dir.path(), "2-1").await;
    shut_down(fleet, Shutdown::Delete).await;
    wait_for_exit(&[second, third].concat()).await;
}

#[tokio::test]
async fn running_executor_is_adopted_even_if_it_could_not_restart() {
    let dir = temp_dir();
    let work_dir = dir.path().join("work");
    fs::create_dir(&work_dir).expect("created");
    let start = || start_with_container(dir.path(), 1, WORKER, 1, json!({"workingDir": work_dir}));
    let (_, fleet) = start();
    at_target(&fleet).await;
    let pids = processes(dir.path(), "1-1").await;
    shut_down(fleet, Shutdown::Leave).await;
    fs::remove_dir(&work_dir).expect("the path exists");
    let (_, fleet) = start();
    at_target(&fleet).await;
    shut_down(fleet, Shutdown::Delete).await;
    wait_for_exit(&pids).await;
}

#[tokio::test]
async fn missing_working_directory_keeps_executors_pending() {
    let dir = temp_dir();
    let work_dir = dir.path().join("work");
    let container = json!({"workingDir": work_dir});
    let (_, mut fleet) = start_with_container(dir.path(), 2, WORKER, 1, container);
    let mut status = fleet.handle.status();
    let waiting = status.wait_for(|status| {
        let unmet = &status.groups["a"].unmet;
        unmet
            .get(&Unmet::WaitingForSchedule)
            .is_some_and(|unmet| unmet.executors == 2)
    });
    let waiting = tokio::time::timeout(TIMEOUT, waiting).await;
    assert_eq!(
        waiting
            .expect("no timeout")
            .expect("the fleet is running")
            .groups["a"]
            .failures,
        0
    );
    fs::create_dir(&work_dir).expect("created");
    at_target(&fleet).await;
    while let Some(event) = fleet.events.try_recv() {
        let next_lost = matches!(event, Event::Notice(Notice::Lost { .. }));
        assert!(!next_lost, "{event:?}");
    }
    shut_down(fleet, Shutdown::Delete).await;
}

/// The state directory is removed, as by a temp file cleaner or by hand: first while a driver runs,
/// then while none does.
#[tokio::test]
async fn removing_state_directory_loses_no_executor() {
    let dir = temp_dir();
    let state = dir.path().join("state");
    let (_, fleet) = start(dir.path(), 2, WORKER);
    at_target(&fleet).await;
    let first = processes(dir.path(), "1-1").await;
    let second = processes(dir.path(), "1-2").await;
    fs::remove_dir_all(&state).expect("the path exists");
    let (_, other) = start(dir.path(), 2, WORKER);
    tokio::time::sleep(Duration::from_secs(3)).await;
    waiting_for_lease(&other).await;
    assert!(state.join("pods/demo-exec-1-1/process").exists());
    shut_down(other, Shutdown::Leave).await;
    shut_down(fleet, Shutdown::Leave).await;

    fs::remove_dir_all(&state).expect("the path exists");
    kill_process(second[0], Signal::KILL).expect("the test owns the process");
    wait_for_exit(&second).await;
    let (_, fleet) = start(dir.path(), 2, WORKER);
    at_target(&fleet).await;
    let third = processes(dir.path(), "2-1").await;
    assert!(first.iter().all(is_alive));
    shut_down(fleet, Shutdown::Delete).await;
    wait_for_exit(&[first, third].concat()).await;
}

/// The state directory determines which processes get killed, so it must not belong to another
/// user.
#[tokio::test]
async fn state_directory_of_another_user_is_rejected() {
    let dir = temp_dir();
    let state = dir.path().join("state");
    let open = || ProcessCluster::open(&state, "demo");
    drop(open().expect("the directory belongs to this user"));
    for path in [state.join("pods"), state.clone()] {
        if std::os::unix::fs::chown(&path, Some(65_534), None).is_err() {
            return crate::skip::skip("only root can change the owner of a directory");
        }
        let error = open()
            .expect_err("the directory belongs to another user")
            .to_string();
        assert!(error.contains("is owned by another user"), "{error}");
    }
}

/// The supervisor script of version 0.1.
const SUPERVISOR_0_1: &str = r#"
read -r _ || exit 0
ended=$1
shift
end_others() { kill -s KILL -- "-$$"; }
trap 'end_others() { :; }' TERM
trap : INT HUP
"$@" </dev/null
echo "$?" >"$ended.new" && command -p mv "$ended.new" "$ended"
end_others
"#;

/// Starts `script` as version 0.1 did, for the pod whose state directory is `pod`.
fn start_as_0_1(pod: &Path, dir: &Path, script: &str) -> std::process::Child {
    fs::create_dir_all(pod).expect("created");
    let log = fs::File::create(pod.join("log")).expect("created");
    // A driver takes descriptor 3 for the manifest, and a wrapper such as `flock` may pass one down.
    let source = format!("exec 3<&-\n{SUPERVISOR_0_1}");
    let mut supervisor = std::process::Command::new("/bin/sh")
        .args(["-c", &source, "evenkeel"])
        .arg(pod.join("ended"))
        .args(["sh", "-c", script])
        .env("DIR", dir)
        .process_group(0)
        .stdin(std::process::Stdio::piped())
        .stdout(log.try_clone().expect("a log"))
        .stderr(log)
        .spawn()
        .expect("the process starts");
    let begin = supervisor.stdin.take();
    drop(begin.map(|mut begin| std::io::Write::write_all(&mut begin, b"\n")));
    supervisor
}

/// The supervisor of version 0.1 does not record which pod it belongs to.
#[tokio::test]
async fn version_0_1_process_is_not_duplicated_after_state_loss() {
    let dir = temp_dir();
    let pod = dir.path().join("state/pods/demo-exec-1-1");
    let script =
        r#"trap 'echo > "$DIR/done"; exit' TERM; echo > "$DIR/begun"; while :; do sleep 0.1; done"#;
    let mut supervisor = start_as_0_1(&pod, dir.path(), script);
    while !dir.path().join("begun").exists() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    fs::remove_dir_all(dir.path().join("state")).expect("the path exists");
    let (_, fleet) = start(dir.path(), 1, WORKER);
    at_target(&fleet).await;
    let pid = i32::try_from(supervisor.id()).ok().and_then(Pid::from_raw);
    wait_for_exit(&[pid.expect("a process")]).await;
    drop(supervisor.wait());
    assert!(
        dir.path().join("done").exists(),
        "the process did not get SIGTERM"
    );
    shut_down(fleet, Shutdown::Delete).await;
}

#[tokio::test]
async fn version_0_1_process_is_adopted() {
    let dir = temp_dir();
    let pod = dir.path().join("state/pods/demo-exec-1-1");
    let script =
        r#"echo of old; while [ ! -e "$DIR/end" ]; do sleep 0.1; done; echo last words; exit 3"#;
    let (_, fleet) = start(dir.path(), 1, script);
    at_target(&fleet).await;
    let manifest = fs::read_to_string(pod.join("pod.json")).expect("written");
    let process = fs::read_to_string(pod.join("process")).expect("written");
    let lease = dir.path().join("state/lease-demo.json");
    shut_down(fleet, Shutdown::Delete).await;

    let mut supervisor = start_as_0_1(&pod, dir.path(), script);
    fs::write(pod.join("pod.json"), manifest).expect("written");
    let stat =
        fs::read_to_string(format!("/proc/{}/stat", supervisor.id())).expect("the process runs");
    let mut process: Value = serde_json::from_str(&process).expect("JSON");
    process["pid"] = supervisor.id().into();
    process["start"] = stat.split(' ').nth(21).into();
    process.as_object_mut().expect("a map").remove("born");
    fs::write(pod.join("process"), process.to_string()).expect("written");
    drop(fs::remove_file(lease));

    let (cluster, mut fleet) = start(dir.path(), 1, script);
    at_target(&fleet).await;
    let pods = cluster.store_view().world(|world| world.pods().count());
    assert_eq!(pods, 1, "the executor is not duplicated");
    let log = cluster.log_tail("demo-exec-1-1").await;
    assert_eq!(log.as_deref(), Some("of old"));
    fs::write(dir.path().join("end"), "").expect("written");
    let (executor, cause, message) = next_lost(&mut fleet).await;
    let exit_code = Some(3);
    assert_eq!(
        (executor.to_string().as_str(), cause),
        ("1-1", Cause::AppFailed { exit_code })
    );
    assert_eq!(message.as_deref(), Some("of old\nlast words"));
    drop(supervisor.wait());
    shut_down(fleet, Shutdown::Delete).await;
}

/// An adopted executor's processes must not outlive it, even if its supervisor was killed.
#[tokio::test]
async fn executor_is_killed_when_its_supervisor_dies() {
    let dir = temp_dir();
    let supervisor = |executor: &str| {
        let path = dir
            .path()
            .join(format!("state/pods/demo-exec-{executor}/process"));
        let process: serde_json::Value =
            serde_json::from_str(&fs::read_to_string(path).expect("written")).expect("JSON");
        let pid = process["pid"]
            .as_i64()
            .and_then(|pid| i32::try_from(pid).ok());
        pid.and_then(Pid::from_raw).expect("a process")
    };
    let (_, fleet) = start(dir.path(), 2, WORKER);
    at_target(&fleet).await;
    let first = processes(dir.path(), "1-1").await;
    let second = processes(dir.path(), "1-2").await;
    shut_down(fleet, Shutdown::Leave).await;
    // Kill one supervisor while no driver runs, and the other after adoption.
    kill_process(supervisor("1-1"), Signal::KILL).expect("the test owns the process");
    wait_for_exit(&[supervisor("1-1")]).await;
    let (_, mut fleet) = start(dir.path(), 2, WORKER);
    wait_for_exit(&first).await;
    at_target(&fleet).await;
    kill_process(supervisor("1-2"), Signal::KILL).expect("the test owns the process");
    while next_lost(&mut fleet).await.0.to_string() != "1-2" {}
    wait_for_exit(&second).await;
    shut_down(fleet, Shutdown::Delete).await;
}

/// PIDs are reused after a reboot. A process group whose leader has exited is the hardest case to
/// identify.
#[tokio::test]
async fn pid_from_another_boot_is_not_adopted() {
    let dir = temp_dir();
    let (_, fleet) = start(dir.path(), 1, WORKER);
    at_target(&fleet).await;
    let pids = processes(dir.path(), "1-1").await;
    shut_down(fleet, Shutdown::Leave).await;
    let unrelated = std::process::Command::new("sh")
        .args(["-c", "sleep 1000 >/dev/null 2>&1 & echo $!"])
        .process_group(0)
        .stdout(std::process::Stdio::piped())
        .spawn()
        .expect("the process starts");
    let leader = unrelated.id();
    let output = unrelated.wait_with_output().expect("the process exits");
    let text = String::from_utf8_lossy(&output.stdout);
    let member = Pid::from_raw(text.trim().parse().expect("a number")).expect("a process");

    let path = dir.path().join("state/pods/demo-exec-1-1/process");
    let written = fs::read_to_string(&path).expect("written");
    let mut process: serde_json::Value = serde_json::from_str(&written).expect("JSON");
    process["machine"] = json!("this:but before");
    process["pid"] = json!(leader);
    fs::write(&path, process.to_string()).expect("written");
    let (_, fleet) = start(dir.path(), 1, WORKER);
    at_target(&fleet).await;
    processes(dir.path(), "2-1").await;
    assert!(is_alive(&member), "the unrelated process was not killed");
    shut_down(fleet, Shutdown::Delete).await;
    kill_process(member, Signal::KILL).expect("the test owns the process");
    // Clean up the first worker, unless it has exited already. This also terminates its children.
    let _ = kill_process(pids[0], Signal::KILL);
    wait_for_exit(&pids).await;
}

/// A laptop's hostname can change with each network.
#[tokio::test]
async fn a_renamed_machine_keeps_its_executors() {
    let dir = temp_dir();
    let (_, fleet) = start(dir.path(), 1, WORKER);
    at_target(&fleet).await;
    let pids = processes(dir.path(), "1-1").await;
    shut_down(fleet, Shutdown::Leave).await;
    let path = dir.path().join("state/pods/demo-exec-1-1/process");
    let written = fs::read_to_string(&path).expect("written");
    let mut process: serde_json::Value = serde_json::from_str(&written).expect("JSON");
    let machine = process["machine"].as_str().expect("a machine");
    let (_, boot) = machine.split_once(':').expect("a name and a boot");
    process["machine"] = format!("before:{boot}").into();
    // Version 0.1 did not write this field.
    process.as_object_mut().expect("a map").remove("namespace");
    fs::write(&path, process.to_string()).expect("written");
    let (_, fleet) = start(dir.path(), 1, WORKER);
    at_target(&fleet).await;
    assert_eq!(processes(dir.path(), "1-1").await, pids);
    shut_down(fleet, Shutdown::Delete).await;
    wait_for_exit(&pids).await;
}

#[tokio::test]
async fn a_second_driver_waits_for_the_first() {
    let dir = temp_dir();
    let (_, first) = start(dir.path(), 1, WORKER);
    at_target(&first).await;
    let (_, second) = start(dir.path(), 1, WORKER);
    tokio::time::sleep(Duration::from_secs(2)).await;
    waiting_for_lease(&second).await;
    shut_down(first, Shutdown::Leave).await;
    at_target(&second).await;
    let remaining = fs::read_dir(dir.path().join("state/pods")).expect("a directory");
    assert_eq!(remaining.count(), 1);
    shut_down(second, Shutdown::Delete).await;
}

/// LIVE-2. The third driver reuses the first cluster object, which has not observed the second
/// driver.
#[tokio::test]
async fn fleets_sharing_a_directory_never_reuse_ids() {
    let dir = temp_dir();
    let open = || ProcessCluster::open(&dir.path().join("state"), "demo").expect("a directory");
    let (first, second) = (open(), open());
    for (nth, cluster) in (1..).zip([&first, &second, &first]) {
        let clusters = [cluster.clone(), cluster.for_fleet("other")];
        let start = |cluster: &ProcessCluster| {
            start_on(cluster, dir.path(), nth, "sleep 1000", 1, json!({}))
        };
        let fleets = clusters.each_ref().map(start);
        for (fleet, cluster) in fleets.iter().zip(&clusters) {
            at_target(fleet).await;
            let newest = ExecutorId::new(u32::try_from(nth).expect("small"), 1);
            let pod = newest.pod_name(cluster.fleet());
            let exists = cluster
                .store_view()
                .world(|world| world.pod(&pod).is_some());
            assert!(exists, "{pod}");
        }
        let mode = match nth {
            3 => Shutdown::Delete,
            _ => Shutdown::Leave,
        };
        for fleet in fleets {
            shut_down(fleet, mode).await;
        }
    }
}

#[tokio::test]
async fn waiting_for_state_directory_emits_warning() {
    let dir = temp_dir();
    let (_, first) = start(dir.path(), 1, WORKER);
    at_target(&first).await;
    let state = dir.path().join("state");
    let other = ProcessCluster::open(&state, "other").expect("a directory");
    let mut second = start_on(&other, dir.path(), 1, WORKER, 1, json!({}));
    let warning = async {
        loop {
            if let Event::Trouble(warning) =
                second.events.recv().await.expect("the fleet is running")
            {
                return warning.to_string();
            }
        }
    };
    let warning = tokio::time::timeout(TIMEOUT, warning)
        .await
        .expect("no timeout");
    assert!(warning.contains(&*state.to_string_lossy()), "{warning}");
    shut_down(first, Shutdown::Delete).await;
    at_target(&second).await;
    shut_down(second, Shutdown::Delete).await;
}

#[tokio::test]
async fn executor_terminated_during_startup_exits() {
    for _ in 0..5 {
        let dir = temp_dir();
        let (_, mut fleet) = start_with_grace(dir.path(), 16, "exec sleep 1000", LONG_GRACE);
        while !matches!(
            fleet.events.recv().await.expect("the fleet is running"),
            Event::Notice(Notice::Started { .. })
        ) {}
        shut_down(fleet, Shutdown::Delete).await;
    }
}

#[tokio::test]
async fn executors_survive_an_hour() {
    let dir = temp_dir();
    let (_, mut fleet) = start(dir.path(), 2, WORKER);
    at_target(&fleet).await;
    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(3600)).await;
    tokio::time::resume();
    while let Some(event) = fleet.events.try_recv() {
        let next_lost = matches!(event, Event::Notice(Notice::Lost { .. }));
        assert!(!next_lost, "{event:?}");
    }
    shut_down(fleet, Shutdown::Delete).await;
}
