//! Describes a Fleet's Deployment in the Fleet's status.

use crate::{
    settings::GROUP,
    status::{Observation, is_synced},
};
use evenkeel_core::{
    operator::takeover::{Capacity, Step, Takeover},
    plan::Unmet,
};
use serde::{Deserialize, Serialize};

/// The reasons of the condition `TakenOver` while the operator has yet to scale the Deployment to 0.
pub(crate) const IN_PROGRESS: &str = "InProgress";
pub(crate) const SCALE_FAILED: &str = "ScaleFailed";

/// The field `status.workload`. Only the Fleet that holds the Deployment has it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct WorkloadStatus {
    pub name: String,
    /// The generation of the Deployment that the rest of the Fleet's status describes.
    pub observed_generation: i64,
    pub takeover: Takeover,
}

/// The status, the reason and the message of a condition.
pub(crate) type Verdict = (bool, &'static str, String);

/// The known conditions about a Fleet's Deployment, each with its type. It is empty only for a Fleet
/// without a Deployment.
pub(crate) type WorkloadConditions = Vec<(&'static str, Verdict)>;

/// Returns how many of the Deployment's pods a fleet can replace, if that is known. Workers that don't
/// report may be unable to get a task, so they count only if the Fleet does not wait for reports.
pub(crate) fn capacity(observation: &Observation, needs_reports: bool) -> Option<Capacity> {
    let fleet = Some(&observation.fleet).filter(|fleet| is_synced(fleet))?;
    let group = fleet.groups.get(GROUP)?;
    let conditions = &observation.conditions;
    let can_work = conditions.has_reporting_worker || !needs_reports && !conditions.refuses_reports;
    // A pod that is about to be scheduled has no message yet.
    let unscheduled = group.unmet.get(&Unmet::WaitingForSchedule);
    Some(Capacity {
        ready: if can_work { group.ready } else { 0 },
        lacks_room: group.unmet.contains_key(&Unmet::Quota)
            || unscheduled.is_some_and(|it| !it.says.is_empty()),
    })
}

/// Describes the latest `step` of the takeover of a Deployment that has these `replicas`.
pub(super) fn describe(status: &WorkloadStatus, replicas: u64, step: Step) -> Verdict {
    let (name, total) = (&status.name, status.takeover.replicas.max(replicas));
    match step {
        Step::Complete => (true, "ScaledToZero", String::new()),
        Step::Wait | Step::Scale(_) => {
            let message = format!(
                "Deployment {name} still has replicas: {replicas}; it goes to 0 once the number of \
                 workers that are ready and have reported or responded to the probe reaches {total}; \
                 if the workers do neither, set roll.waitForReports to false"
            );
            (false, IN_PROGRESS, message)
        }
        Step::Overridden => {
            let message = format!(
                "another client has set Deployment {name} to replicas: {replicas}, and those pods \
                 are not protected; unless you are handing the workers back, point its autoscaler at \
                 the Fleet, set its replicas to 0 in its chart or manifest, and scale it to 0"
            );
            (false, "ReplicasOverridden", message)
        }
    }
}
