//! Checks that the process adapter treats a program as a kubelet treats a container. The scripts of
//! the recorded pod traces are run on processes, and the library must observe and report the same
//! results.
//!
//! A trace applies to processes if its pod uses no feature that processes lack, and its script does
//! nothing to the node except stop the kubelet. The driver plays the kubelet's role.

use super::outcomes::{FLEET, id, outcome};
use evenkeel::{
    PodTemplate,
    core::observed::Outcome,
    port::{Cluster, Inspect as _, ListParams, Request},
    process::ProcessCluster,
};
use evenkeel_conformance::traces::{self, PodTrace, Step};
use serde_json::{Value, json};
use std::{
    fs,
    path::Path,
    process::Command,
    thread,
    time::{Duration, Instant},
};
use tokio::runtime::Runtime;

/// Traces with a different result for processes: the states after `pending`, and the reported loss.
const EXCEPTIONS: [(&str, &str); 3] = [
    // The name could be reused immediately, so the process gets one second to exit first.
    (
        "delete-without-grace",
        "running → terminating → failed: Error 137 → gone | deleted_by_other | deleted",
    ),
    // All of an executor's processes are killed together, as on cgroup v2, so none of them survives
    // or sets the exit code.
    ("oom-child-and-fails", OUT_OF_MEMORY),
    ("oom-child-and-succeeds", OUT_OF_MEMORY),
];
const OUT_OF_MEMORY: &str =
    "running → failed: OOMKilled 137 | oom_killed (OOMKilled, exit 137) | out_of_memory";

/// A command in a trace's script.
enum ScriptCommand<'a> {
    Create,
    Until(&'a str),
    /// Sleeps for a number of seconds. For processes, a tenth of that is enough.
    Sleep(u64),
    Delete,
    Kill,
    StopDriver,
    StartDriver,
}

/// Parses a script line. Returns `None` if the command does not apply to processes.
fn parse_command(line: &str) -> Option<ScriptCommand<'_>> {
    Some(match line {
        "create" => ScriptCommand::Create,
        "kubectl delete pod $POD --wait=false" | WITHOUT_GRACE => ScriptCommand::Delete,
        "kill -9 $(processes $POD main -n $NAMESPACE)" => ScriptCommand::Kill,
        "nodectl stop-kubelet $NODE" => ScriptCommand::StopDriver,
        "nodectl start-kubelet $NODE" => ScriptCommand::StartDriver,
        _ => match line.split_once(' ')? {
            ("until", state) => ScriptCommand::Until(state),
            ("sleep", seconds) => ScriptCommand::Sleep(seconds.parse().ok()?),
            _ => return None,
        },
    })
}

const WITHOUT_GRACE: &str = "kubectl delete pod $POD --grace-period=0 --force --wait=false";

/// Returns the pod manifest adapted for a process, or `None` if it uses features that processes
/// lack. A program that has to outlast its driver runs while the file `gate` exists.
fn pod(trace: &PodTrace, gate: &Path) -> Option<Value> {
    let mut pod = trace.pod.clone();
    if trace.script.iter().any(|line| line == WITHOUT_GRACE) {
        // Executors are deleted with their pod's own grace period.
        pod["spec"]["terminationGracePeriodSeconds"] = 0.into();
    }
    let argv = pod["spec"]["containers"][0]["command"].as_array_mut()?;
    for arg in argv.iter_mut() {
        // Bound the memory hog, so that it does not starve other tests.
        let bounded = "{ head -c 100000000 /dev/zero; sleep 1000; } | tail";
        let text = arg.as_str()?.replace("exec tail", "tail");
        let text = text.replace("tail /dev/zero", bounded);
        let wait = format!("while [ -e '{}' ]; do sleep 0.1; done;", gate.display());
        *arg = text
            .replace("sleep 3;", "sleep 0.3;")
            .replace("sleep 6;", &wait)
            .into();
    }
    if argv[0] == "sleep" {
        // PID 1 in a container ignores signals for which it has no handler.
        let ignore_term = json!(["sh", "-c", "trap '' TERM; exec \"$0\" \"$@\""]);
        let ignore_term = ignore_term.as_array().into_iter().flatten();
        argv.splice(0..0, ignore_term.cloned());
    }
    let template = PodTemplate::from_value(pod.clone()).ok()?;
    let fully_supported = ProcessCluster::ignored_fields(&template).is_empty();
    let has_program = |item: &str| !item.starts_with("spec.");
    let runnable =
        ProcessCluster::start_problem(&template).is_none_or(|reason| has_program(&reason));
    pod["metadata"]["name"] = json!(id().pod_name(FLEET));
    (fully_supported && runnable).then_some(pod)
}

/// Polls until `poll` returns a value.
fn wait_until<T>(what: &str, mut poll: impl FnMut() -> Option<T>) -> T {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        if let Some(found) = poll() {
            return found;
        }
        assert!(Instant::now() < deadline, "{what}");
        thread::sleep(Duration::from_millis(10));
    }
}

struct Driver {
    runtime: Runtime,
    cluster: ProcessCluster,
    /// The revision at which this driver started. Earlier changes are visible only as the state at
    /// that revision.
    since: u64,
}

impl Driver {
    /// Opens the process cluster once the previous driver has released it. Runs no controller.
    fn open(state: &Path) -> Self {
        let runtime = Runtime::new().expect("a runtime");
        let startup = async {
            let cluster = ProcessCluster::open(state, FLEET).expect("a usable state directory");
            // The previous driver may still be shutting down.
            while cluster.lease_blocker().is_some() {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            let listing = cluster.list(ListParams::default(), Duration::MAX).await;
            (cluster, listing.expect("a list").revision.0.get())
        };
        let (cluster, since) = runtime.block_on(startup);
        Self {
            runtime,
            cluster,
            since,
        }
    }

    fn submit(&self, request: Request) {
        let outcome = self.runtime.block_on(self.cluster.submit(request));
        assert!(matches!(outcome, Outcome::Done { .. }), "{outcome:?}");
    }

    fn is_in_state(&self, pod: &str, state: &str) -> bool {
        self.cluster.store_view().world(|world| {
            let pod = world.pod(pod);
            match (state, pod.map(|pod| &pod.status)) {
                ("gone", status) => status.is_none(),
                ("ended", Some(status)) => ["Succeeded", "Failed"].contains(&&*status.phase),
                (_, Some(status)) => json!(status).to_string().contains(state),
                (_, None) => false,
            }
        })
    }

    /// Stops the driver, leaving its processes running, and returns the steps that it observed.
    fn stop(self) -> Vec<Step> {
        let steps = self.cluster.store_view().world(|world| {
            let all: Vec<_> = world.changes_after(0).collect();
            let old = all
                .iter()
                .filter(|item| item.revision <= self.since)
                .count();
            let seen = all.into_iter().skip(old.saturating_sub(1));
            let steps = seen.map(|item| Step {
                gone: item.removed,
                node: item.now.spec.node_name.clone(),
                deleting: item.now.metadata.deletion_grace_period_seconds,
                asks: None,
                status: json!(item.now.status),
            });
            steps.collect()
        });
        drop(self.cluster);
        self.runtime.shutdown_background();
        steps
    }
}

/// Returns the PID of a pod's program, which is the child of its supervisor.
fn program(state: &Path, pod: &str) -> Option<u32> {
    let process = fs::read_to_string(state.join("pods").join(pod).join("process")).ok()?;
    let process: Value = serde_json::from_str(&process).ok()?;
    let supervisor = process["pid"].to_string();
    let mut all = fs::read_dir("/proc").ok()?.flatten();
    all.find_map(|entry| {
        let stat = fs::read_to_string(entry.path().join("stat")).ok()?;
        let (_, after_name) = stat.rsplit_once(") ")?;
        let is_child = after_name.split(' ').nth(1) == Some(&supervisor);
        is_child.then(|| entry.file_name().to_str()?.parse().ok())?
    })
}

/// Returns `Some` once the process catches or ignores SIGTERM, and is therefore ready to be
/// terminated.
fn handles_sigterm(pid: u32) -> Option<()> {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).ok()?;
    let mut masks = status.lines().filter_map(|line| {
        let mask = line
            .strip_prefix("SigCgt:")
            .or(line.strip_prefix("SigIgn:"))?;
        u64::from_str_radix(mask.trim(), 16).ok()
    });
    masks.any(|mask| mask & (1 << 14) != 0).then_some(())
}

/// Runs the trace's script on a process and returns the resulting trace, or `None` if the script
/// does not apply to processes.
fn run_on_process(name: &str, trace: &PodTrace) -> Option<PodTrace> {
    let script: Option<Vec<_>> = trace
        .script
        .iter()
        .map(|line| parse_command(line))
        .collect();
    let gate = tempfile::NamedTempFile::new().expect("a temporary file");
    let (script, manifest) = (script?, pod(trace, gate.path())?);
    // A delete cannot be sent while no driver is running.
    let deletes_without_driver = |item: &[ScriptCommand<'_>]| {
        matches!(item, [ScriptCommand::StopDriver, ScriptCommand::Delete])
    };
    if script.windows(2).any(deletes_without_driver) {
        return None;
    }
    let state = tempfile::tempdir().expect("a temporary directory");
    let state = state.path();
    let pod = id().pod_name(FLEET);
    let (mut driver, mut steps) = (Some(Driver::open(state)), Vec::new());
    for next in script {
        match (next, driver.as_ref()) {
            (ScriptCommand::Create, Some(driver)) => driver.submit(Request::Create {
                name: pod.clone(),
                manifest: manifest.to_string(),
            }),
            (ScriptCommand::Until(state), Some(driver)) => {
                wait_until(&format!("{name}: {state}"), || {
                    driver.is_in_state(&pod, state).then_some(())
                });
            }
            (ScriptCommand::Delete, Some(driver)) => {
                wait_until(name, || handles_sigterm(program(state, &pod)?));
                driver.submit(Request::Delete {
                    name: pod.clone(),
                    uid: None,
                    revision: None,
                });
            }
            (ScriptCommand::Kill, _) => {
                let pid = wait_until(name, || program(state, &pod)).to_string();
                let killed = Command::new("kill").args(["-9", &pid]).status();
                assert!(killed.expect("kill runs").success());
            }
            (ScriptCommand::Sleep(seconds), _) => {
                thread::sleep(Duration::from_millis(100 * seconds))
            }
            (ScriptCommand::StopDriver, _) => {
                steps.extend(driver.take().into_iter().flat_map(Driver::stop));
                fs::remove_file(gate.path()).expect("the driver is stopped only once");
            }
            (ScriptCommand::StartDriver, _) => driver = Some(Driver::open(state)),
            (_, None) => panic!("{name}: no driver is running"),
        }
    }
    steps.extend(driver.into_iter().flat_map(Driver::stop));
    Some(PodTrace {
        steps,
        ..trace.clone()
    })
}

/// Returns the observed states and the reported loss of a trace. Pending states are omitted: a
/// process pulls no image, and a program that cannot be started fails immediately.
fn summarize(trace: &PodTrace) -> String {
    let (mut seen, reported) = outcome(trace);
    seen.retain(|item| !item.starts_with("pending"));
    format!("{} | {reported}", seen.join(" → "))
}

#[test]
fn processes_reproduce_the_recorded_traces() {
    let recorded = traces::all();
    let mismatches: Vec<_> = thread::scope(|scope| {
        let all = recorded.iter().map(|(name, trace)| {
            let handle = scope.spawn(|| run_on_process(name, trace));
            (name, trace, handle)
        });
        let all: Vec<_> = all.collect();
        let results = all.into_iter().filter_map(|(name, trace, handle)| {
            let actual = summarize(&handle.join().expect("no panic")?);
            let other = EXCEPTIONS.iter().find(|(item, _)| item == name);
            let expected =
                other.map_or_else(|| summarize(trace), |(_, summary)| (*summary).to_owned());
            Some((name, expected, actual))
        });
        let results: Vec<_> = results.collect();
        assert_eq!(results.len(), 18, "{results:#?}");
        results
            .into_iter()
            .filter(|(_, expected, actual)| expected != actual)
            .collect()
    });
    assert!(mismatches.is_empty(), "{mismatches:#?}");
}
