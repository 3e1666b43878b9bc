//! Notices what happens to single workers: crashes, which become Events, and pods that lose the
//! Fleet's label, which lose its owner reference too.

use super::pods::Pods;
use crate::{Event, api::labels, json::variant_name};
use evenkeel_core::{
    ExecutorId, Snapshot,
    output::{Cause, Notice},
    service::BUSY_TIMEOUT,
};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Maximum number of Events of each kind at one poll. A bad release would otherwise cause one for
/// each worker.
const MAX_EVENTS: usize = 3;

#[derive(Default)]
pub(super) struct Incidents {
    /// The restart count of each worker at the last poll.
    restarts: BTreeMap<ExecutorId, u32>,
    /// The workers that have failed since, each with a description.
    failures: Vec<(ExecutorId, String)>,
    /// The workers that have been deleted during a task since.
    timed_out: Vec<ExecutorId>,
    /// The workers that another client has deleted or detached since.
    removed: Vec<ExecutorId>,
}

impl Incidents {
    pub fn on_event(&mut self, event: &Event) {
        let Event::Notice(Notice::Lost {
            executor,
            cause,
            evidence,
        }) = event
        else {
            return;
        };
        // The reporter writes the Events about rejected pods.
        let has_failed = cause.is_failure() && !matches!(cause, Cause::CreateRejected { .. })
            || *cause == Cause::Evicted && evidence.reason.is_some();
        if *cause == Cause::DeletedByOther && evidence.phase.is_none() {
            self.removed.push(*executor);
        } else if evidence.reason.as_deref() == Some(BUSY_TIMEOUT) {
            self.timed_out.push(*executor);
        } else if has_failed && self.failures.len() < MAX_EVENTS {
            let code = evidence.exit_code.map(|code| format!("exit code {code}"));
            let reason = evidence.reason.as_ref().map(ToString::to_string);
            let parts = [Some(variant_name(cause)), reason, code].into_iter();
            let parts: Vec<_> = parts.flatten().collect();
            self.failures.push((*executor, parts.join(", ")));
        }
    }

    /// Handles what has happened since the last poll. Returns the reason and the note of each Event.
    pub async fn poll(&mut self, pods: &Pods, snapshot: &Snapshot) -> Vec<(&'static str, String)> {
        for id in std::mem::take(&mut self.removed) {
            disown(pods, id).await;
        }
        let failure = |(id, description)| {
            let note = format!(
                "pod {} failed ({description}), and is replaced",
                pods.name(id)
            );
            ("WorkerFailed", note)
        };
        let mut events: Vec<_> = self.failures.drain(..).map(failure).collect();
        events.extend(self.timed_out.drain(..).map(|id| {
            let pod = pods.name(id);
            let note = format!("pod {pod} was deleted, because its tasks outlasted busyTimeout");
            (BUSY_TIMEOUT, note)
        }));
        let before = std::mem::take(&mut self.restarts);
        let mut restarted = Vec::new();
        for (id, worker) in snapshot.executors() {
            let count = worker.worker().restarts.unwrap_or(0);
            let is_new = id.incarnation == snapshot.incarnation();
            let known = before.get(&id).copied().or(is_new.then_some(0));
            if known.is_some_and(|known| count > known) && worker.counts() {
                restarted.push(id);
            }
            self.restarts.insert(id, count);
        }
        for id in restarted.into_iter().take(MAX_EVENTS) {
            let note = pods.get(id).await.ok().and_then(|pod| describe_crash(&pod));
            events.extend(note.map(|note| ("ContainerCrashed", note)));
        }
        events
    }
}

/// Describes the pod's latest container exit, unless its exit code was 0.
fn describe_crash(pod: &Value) -> Option<String> {
    let statuses = pod["status"]["containerStatuses"].as_array()?.iter();
    let exits = statuses.map(|status| (&status["name"], &status["lastState"]["terminated"]));
    let (container, exit) = exits.max_by_key(|(_, exit)| exit["finishedAt"].as_str())?;
    let code = exit["exitCode"].as_i64().filter(|code| *code != 0)?;
    let (name, container) = (pod["metadata"]["name"].as_str()?, container.as_str()?);
    let reason = exit["reason"].as_str().unwrap_or("Error");
    Some(format!(
        "container {container} of pod {name} was restarted after exit code {code} ({reason}); see \
         kubectl logs {name} -c {container} --previous"
    ))
}

/// Removes the Fleet from the owners of a pod that has lost its label, as a ReplicaSet does.
async fn disown(pods: &Pods, id: ExecutorId) {
    let Ok(pod) = pods.get(id).await else {
        return;
    };
    let metadata = &pod["metadata"];
    let owners = metadata["ownerReferences"].as_array().into_iter().flatten();
    let is_fleet = |owner: &&Value| owner["kind"] == "Fleet" && owner["name"] == *pods.fleet.1;
    let (fleets, others): (Vec<_>, Vec<_>) = owners.partition(is_fleet);
    if metadata["labels"][labels::FLEET] != *pods.fleet.1 && !fleets.is_empty() {
        let metadata = json!({"uid": metadata["uid"], "ownerReferences": others});
        pods.patch(id, &json!({"metadata": metadata})).await;
    }
}
