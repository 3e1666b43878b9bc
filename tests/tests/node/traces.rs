//! Records the pod traces in tests/lives, and checks a real node against them.
//!
//! `cargo test -p evenkeel-tests --test node -- --ignored record` records all traces. With
//! `LIVES=oom,node-lost`, it records only those whose name contains one of these strings.

use evenkeel_conformance::traces::{self, PodTrace};
use evenkeel_tests::node::{Cluster, Location, record as play};
use futures::{FutureExt, StreamExt, stream};
use serde_json::Value;
use std::panic::AssertUnwindSafe;

/// The namespace for all traces.
const NAMESPACE: &str = "lives";
/// The node for traces that don't need a dedicated one.
const SHARED: &str = "node1";

/// A trace's name, its stored recording, and either the new recording or the reason why its script
/// failed.
type RunResult = (String, PodTrace, Result<PodTrace, String>);

/// Runs the given traces, `concurrency` at a time.
async fn run_all(
    cluster: &Cluster,
    namespace: &str,
    all: Vec<(String, PodTrace)>,
    concurrency: usize,
) -> Vec<RunResult> {
    let runs = all
        .into_iter()
        .enumerate()
        .map(async |(nth, (name, trace))| {
            let location = Location {
                namespace: namespace.to_owned(),
                node: match trace.own_node {
                    true => format!("node{}", nth + 2),
                    false => SHARED.to_owned(),
                },
            };
            let result = AssertUnwindSafe(run_at(cluster, &location, &name, &trace));
            let result = result.catch_unwind().await.map_err(|panic| {
                let reason = panic.downcast_ref::<String>().cloned();
                reason.unwrap_or_else(|| "the script panicked".to_owned())
            });
            (name, trace, result)
        });
    let runs = stream::iter(runs).buffer_unordered(concurrency);
    runs.collect().await
}

async fn run_at(cluster: &Cluster, location: &Location, name: &str, trace: &PodTrace) -> PodTrace {
    if !trace.own_node {
        return play(cluster, location, name, trace).await;
    }
    let node = &location.node;
    let boot = format!(
        "nodectl boot {node} --register-with-taints=own=true:NoSchedule
        until kubectl get node {node} 2> /dev/null | grep -q ' Ready'; do sleep 0.2; done"
    );
    cluster.shell(NAMESPACE, &boot).await;
    let result = play(cluster, location, name, trace).await;
    let teardown =
        format!("nodectl halt {node} || true; kubectl delete node {node} --ignore-not-found");
    cluster.shell(NAMESPACE, &teardown).await;
    result
}

/// Records all traces again.
pub async fn record(cluster: &Cluster) {
    cluster.create_namespace(NAMESPACE).await;
    let filter = std::env::var("LIVES").unwrap_or_default();
    let mut all = traces::all();
    all.retain(|(name, _)| filter.split(',').any(|part| name.contains(part)));
    let (own, shared): (Vec<_>, Vec<_>) = all.into_iter().partition(|(_, trace)| trace.own_node);
    let mut failed = Vec::new();
    // Run the shared-node traces first, because some of their messages include the number of nodes.
    for (batch, concurrency) in [(shared, 12), (own, 3)] {
        for (name, _, result) in run_all(cluster, NAMESPACE, batch, concurrency).await {
            match result {
                Ok(trace) => traces::save(&name, &trace),
                Err(reason) => failed.push(format!("{name}: {reason}")),
            }
        }
    }
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

/// Returns a pod's outcome: its phase, its reason, and its main container's waiting reason and exit
/// code. Nothing else is compared, because a kubelet on a busy machine may have lost track of a
/// container by the time it reports the termination.
fn outcome(status: &Value) -> [&Value; 4] {
    let main = &status["containerStatuses"][0]["state"];
    let (waiting, ended) = (&main["waiting"]["reason"], &main["terminated"]["exitCode"]);
    [&status["phase"], &status["reason"], waiting, ended]
}

/// Returns whether an outcome matches the recorded one. A pod that its node terminated with a
/// reason may lack its exit code.
fn matches_recorded(now: [&Value; 4], recorded: [&Value; 4]) -> bool {
    now == recorded || (now[..3] == recorded[..3] && now[3].is_null() && !now[1].is_null())
}

/// Runs the given traces, and returns those whose outcome differs from the recording.
async fn find_mismatches(
    cluster: &Cluster,
    namespace: &str,
    all: Vec<(String, PodTrace)>,
    concurrency: usize,
) -> Vec<(String, PodTrace, String)> {
    cluster.create_namespace(namespace).await;
    let mut mismatches = Vec::new();
    for (name, recorded, result) in run_all(cluster, namespace, all, concurrency).await {
        let last = outcome(&recorded.steps.last().expect("a recorded step").status);
        let reason = match result {
            // A pod that never finishes may already be in its next retry, so accept a match at any
            // step.
            Ok(item)
                if item
                    .steps
                    .iter()
                    .any(|item| matches_recorded(outcome(&item.status), last)) =>
            {
                continue;
            }
            Ok(result) => {
                let now = result.steps.last().map(|item| outcome(&item.status));
                format!("{name}: {now:?}, was recorded as {last:?}")
            }
            Err(reason) => format!("{name}: {reason}"),
        };
        mismatches.push((name, recorded, reason));
    }
    mismatches
}

/// Checks that the traces that need no dedicated node reach their recorded final state. A trace
/// that differs when run concurrently on a busy machine is run once more alone.
pub async fn match_recordings(cluster: &Cluster) {
    let mut all = traces::all();
    all.retain(|(_, trace)| !trace.own_node);
    let first = find_mismatches(cluster, NAMESPACE, all, 12).await;
    let again = first.into_iter().map(|(name, trace, reason)| {
        eprintln!("{reason}");
        (name, trace)
    });
    let mismatches = find_mismatches(cluster, "again", again.collect(), 1).await;
    let mismatches: Vec<_> = mismatches
        .into_iter()
        .map(|(_, _, reason)| reason)
        .collect();
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}
