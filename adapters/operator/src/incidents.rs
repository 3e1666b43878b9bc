//! Notices what happens to single workers: crashes, which become Events, and pods that lose the
//! Fleet's label, which lose its owner references too.

use super::pods::Pods;
use evenkeel_api::{labels, operator::is_fleet_owner, pod::OwnerReference};
use evenkeel_core::{
    ActionId, ExecutorId,
    observed::{Outcome, Refusal},
    output::{Action, Cause, Notice},
};
use evenkeel_runtime::{Event, json::variant_name};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, time::Duration};
use tokio::time::Instant;
use tracing::Instrument;

/// Maximum number of Events about failed workers in one period. A bad release would otherwise cause
/// one for each worker.
const MAX_EVENTS: usize = 3;
const PERIOD: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct Incidents {
    /// When the recent Events about failed workers were written.
    failures: Vec<Instant>,
    /// The deletes in flight.
    deletes: BTreeMap<ActionId, ExecutorId>,
}

impl Incidents {
    fn track_deletes(&mut self, pods: &Pods, event: &Event) {
        match event {
            Event::Action {
                id,
                action: Action::Delete { executor, .. },
            } => drop(self.deletes.insert(*id, *executor)),
            Event::Answer { id, outcome } => {
                if let Some(executor) = self.deletes.remove(id)
                    && let Outcome::Refused(
                        Refusal::NotPermitted(_, message)
                        | Refusal::Forbidden(message)
                        | Refusal::Invalid(message),
                    ) = outcome
                {
                    let note = format!("cannot delete pod {}: {message}", pods.name(executor));
                    pods.events.warn_rarely("FailedDelete", &note);
                }
            }
            _ => {}
        }
    }

    pub fn on_event(&mut self, pods: &Pods, event: &Event) {
        self.track_deletes(pods, event);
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
        self.failures.retain(|at| at.elapsed() < PERIOD);
        if *cause == Cause::DeletedByOther && evidence.phase.is_none() {
            tokio::spawn(disown(pods.clone(), *executor).in_current_span());
        } else if has_failed && self.failures.len() < MAX_EVENTS {
            self.failures.push(Instant::now());
            let code = evidence.exit_code.map(|code| format!("exit code {code}"));
            let reason = evidence.reason.as_ref().map(ToString::to_string);
            let parts = [Some(variant_name(cause)), reason, code].into_iter();
            let (pod, parts) = (pods.name(*executor), Vec::from_iter(parts.flatten()));
            let note = format!("pod {pod} failed ({}), and is replaced", parts.join(", "));
            pods.events.warn("WorkerFailed", &note);
        }
    }
}

pub(super) async fn report_crash(pods: Pods, id: ExecutorId) {
    if let Some(note) = pods.get(id).await.ok().as_ref().and_then(describe_crash) {
        pods.events.warn("ContainerCrashed", &note);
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

/// Removes the Fleet and its Lease from the owners of a pod that has lost its label, as a ReplicaSet does.
async fn disown(pods: Pods, id: ExecutorId) {
    let Ok(pod) = pods.get(id).await else {
        return;
    };
    let (metadata, fleet) = (&pod["metadata"], &pods.fleet.1);
    let owners =
        Vec::<OwnerReference>::deserialize(&metadata["ownerReferences"]).unwrap_or_default();
    let ours = owners.iter().filter(|it| is_fleet_owner(it, fleet));
    let removals = Vec::from_iter(ours.map(|it| json!({"$patch": "delete", "uid": it.uid})));
    if metadata["labels"][labels::FLEET] != **fleet && !removals.is_empty() {
        let metadata = json!({"uid": metadata["uid"], "ownerReferences": removals});
        let _ = pods.patch(id, "", &json!({"metadata": metadata})).await;
    }
}
