//! Notices what happens to single workers: crashes, which become Events, and pods that lose the
//! Fleet's label, which lose its owner reference too.

use super::pods::Pods;
use evenkeel_api::labels;
use evenkeel_core::{
    ActionId, ExecutorId, Snapshot,
    observed::{Outcome, Refusal, Stopped},
    output::{Action, Cause, Notice},
    service::BUSY_TIMEOUT,
};
use evenkeel_runtime::{Event, json::variant_name};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use tracing::Instrument;

/// Maximum number of Events of each kind at one poll. A bad release would otherwise cause one for
/// each worker.
const MAX_EVENTS: usize = 3;

#[derive(Default)]
pub(super) struct Incidents {
    /// The number of container exits of each worker at the last poll.
    exits: BTreeMap<ExecutorId, u32>,
    /// The workers that have failed since, each with a description.
    failures: Vec<(ExecutorId, String)>,
    /// The workers that have been deleted during a task since.
    timed_out: Vec<ExecutorId>,
    /// The workers that another client has deleted or detached since.
    removed: Vec<ExecutorId>,
    /// The deletes in flight, and the latest one that the server has refused since, with its message.
    deletes: BTreeMap<ActionId, ExecutorId>,
    refused_delete: Option<(ExecutorId, String)>,
}

impl Incidents {
    fn track_deletes(&mut self, event: &Event) {
        match event {
            Event::Action {
                id,
                action: Action::Delete { executor, .. },
            } => {
                self.deletes.insert(*id, *executor);
            }
            Event::Answer { id, outcome } => {
                if let Some(executor) = self.deletes.remove(id)
                    && let Outcome::Refused(
                        Refusal::NotPermitted(_, message)
                        | Refusal::Forbidden(message)
                        | Refusal::Invalid(message),
                    ) = outcome
                {
                    self.refused_delete = Some((executor, message.to_string()));
                }
            }
            _ => {}
        }
    }

    pub fn on_event(&mut self, event: &Event) {
        self.track_deletes(event);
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

    /// Handles what has happened since the last poll. Its requests run in the background.
    pub fn poll(&mut self, pods: &Pods, snapshot: &Snapshot) {
        for (id, description) in self.failures.drain(..) {
            let pod = pods.name(id);
            let note = format!("pod {pod} failed ({description}), and is replaced");
            pods.events.warn("WorkerFailed", &note);
        }
        if let Some((id, message)) = self.refused_delete.take() {
            let note = format!("cannot delete pod {}: {message}", pods.name(id));
            pods.events.warn_rarely("FailedDelete", &note);
        }
        for id in self.timed_out.drain(..) {
            let pod = pods.name(id);
            let note = format!("pod {pod} was deleted, because its tasks outlasted busyTimeout");
            pods.events.warn(BUSY_TIMEOUT, &note);
        }
        let (removed, crashed) = (std::mem::take(&mut self.removed), self.crashed(snapshot));
        if removed.is_empty() && crashed.is_empty() {
            return;
        }
        let pods = pods.clone();
        let requests = async move {
            for id in crashed.into_iter().take(MAX_EVENTS) {
                if let Some(note) = pods.get(id).await.ok().as_ref().and_then(describe_crash) {
                    pods.events.warn("ContainerCrashed", &note);
                }
            }
            for id in removed {
                disown(&pods, id).await;
            }
        };
        tokio::spawn(requests.in_current_span());
    }

    /// Returns the running workers with a container that has exited since the last call.
    fn crashed(&mut self, snapshot: &Snapshot) -> Vec<ExecutorId> {
        let before = std::mem::take(&mut self.exits);
        let mut crashed = Vec::new();
        for (id, worker) in snapshot.executors() {
            let view = worker.worker();
            let count = view
                .restarts
                .unwrap_or((view.stopped != Stopped::None).into());
            let is_new = id.incarnation == snapshot.incarnation();
            let known = before.get(&id).copied().or(is_new.then_some(0));
            let stays = worker.counts() || view.restarts.is_none() && !worker.has_ended();
            if known.is_some_and(|known| count > known) && stays {
                crashed.push(id);
            }
            self.exits.insert(id, count);
        }
        crashed
    }
}

/// Describes the pod's latest container exit, unless its exit code was 0.
fn describe_crash(pod: &Value) -> Option<String> {
    let statuses = pod["status"]["containerStatuses"].as_array()?.iter();
    let restarts = pod["spec"]["restartPolicy"] != "Never";
    let state = if restarts { "lastState" } else { "state" };
    let exits = statuses.map(|status| (&status["name"], &status[state]["terminated"]));
    let (container, exit) = exits.max_by_key(|(_, exit)| exit["finishedAt"].as_str())?;
    let code = exit["exitCode"].as_i64().filter(|code| *code != 0)?;
    let (name, container) = (pod["metadata"]["name"].as_str()?, container.as_str()?);
    let reason = exit["reason"].as_str().unwrap_or("Error");
    Some(match restarts {
        true => format!(
            "container {container} of pod {name} was restarted after exit code {code} ({reason}); see \
             kubectl logs {name} -c {container} --previous"
        ),
        false => format!(
            "container {container} of pod {name} has failed with exit code {code} ({reason}); the pod \
             finishes its tasks, and is replaced"
        ),
    })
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
