//! Decides from a Fleet and its Deployment whether their latest release has succeeded.

use super::{
    status::{COMPATIBLE, READY, STALLED, Status, TAKEN_OVER},
    workload::{IN_PROGRESS, SCALE_FAILED},
};
use serde_json::Value;

/// How far a release has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Progress {
    /// The operator has not seen it yet, or its rollout or the takeover continues.
    Pending,
    /// Its workers are available, and no older worker takes tasks.
    Complete,
    /// It is invalid, or its rollout has stalled.
    Failed,
}

/// The state of a Fleet's latest release.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Release {
    /// How far it has come.
    pub progress: Progress,
    /// The explanation, for people.
    pub message: String,
    /// The problems of the Fleet's takeover, which don't make the release fail.
    pub warnings: Vec<String>,
}

impl Release {
    /// `workload` has the name in the Fleet's `workloadRef`, and that Deployment if it exists.
    pub(super) fn of(
        generation: i64,
        status: &Status,
        workload: Option<(&str, Option<&Value>)>,
    ) -> Self {
        let (progress, message) = assess(generation, status, workload);
        let takeover = status.unmet_condition(TAKEN_OVER);
        let overridden = takeover.filter(|it| it.reason == "ReplicasOverridden");
        let problems = overridden
            .into_iter()
            .chain(status.unmet_condition(COMPATIBLE));
        Self {
            progress,
            message,
            warnings: problems.map(|it| it.message.clone()).collect(),
        }
    }
}

fn assess(
    generation: i64,
    status: &Status,
    workload: Option<(&str, Option<&Value>)>,
) -> (Progress, String) {
    let mut is_observed = status.observed_generation == generation;
    if let Some((name, deployment)) = workload {
        let Some(deployment) = deployment else {
            let message = format!(
                "Deployment {name} does not exist, so the workers keep their template; some charts \
                 omit a Deployment that has 0 replicas"
            );
            return (Progress::Failed, message);
        };
        if deployment["spec"]["paused"] == true {
            return (Progress::Pending, format!("Deployment {name} is paused"));
        }
        // The status has no workload if the operator can't use the Deployment, and then says why.
        let (observed, latest) = (
            status.workload.as_ref(),
            &deployment["metadata"]["generation"],
        );
        is_observed &= observed.is_none_or(|it| *latest == it.observed_generation);
    }
    // `Ready` ignores the Deployment's pods, which take tasks until the takeover has ended.
    let takeover = status.unmet_condition(TAKEN_OVER);
    let takeover = takeover.filter(|it| matches!(&*it.reason, IN_PROGRESS | SCALE_FAILED));
    let states = [
        (status.condition(STALLED), Progress::Failed),
        (status.unmet_condition(READY), Progress::Pending),
        (takeover, Progress::Pending),
        (status.condition(READY), Progress::Complete),
    ];
    let mut states = states.into_iter().filter(|_| is_observed);
    match states.find_map(|(condition, progress)| Some((condition?, progress))) {
        Some((it, progress)) if it.message.is_empty() => (progress, it.reason.clone()),
        Some((it, progress)) => (progress, format!("{}: {}", it.reason, it.message)),
        None => {
            let message = "the operator has not applied the latest change yet";
            (Progress::Pending, message.to_owned())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Progress::{Complete, Failed, Pending};
    use serde::Deserialize;
    use serde_json::json;

    #[test]
    fn only_a_status_of_the_latest_generations_decides() {
        let at = |generation| json!({"metadata": {"generation": generation}});
        let paused = json!({"metadata": {"generation": 5}, "spec": {"paused": true}});
        for (kind, generation, deployment, expected) in [
            (READY, 2, Some(at(5)), Complete),
            (READY, 3, Some(at(5)), Pending),
            (READY, 2, Some(at(6)), Pending),
            // The Deployment was created again.
            (READY, 2, Some(at(1)), Pending),
            (READY, 2, Some(paused), Pending),
            (READY, 2, None, Failed),
            (STALLED, 2, Some(at(5)), Failed),
            (STALLED, 2, Some(at(6)), Pending),
        ] {
            let status = json!({"observedGeneration": 2, "workload": {"observedGeneration": 5},
                "conditions": [{"type": kind, "status": "True"}]});
            let status = Status::deserialize(status).expect("a status");
            let release = Release::of(generation, &status, Some(("web", deployment.as_ref())));
            assert_eq!(
                release.progress, expected,
                "{kind} {generation} {deployment:?}"
            );
        }
    }

    #[test]
    fn release_is_not_complete_before_the_takeover() {
        let deployment = json!({"metadata": {"generation": 5}});
        for (is_true, reason, expected) in [
            ("False", IN_PROGRESS, Pending),
            ("False", SCALE_FAILED, Pending),
            ("True", "ScaledToZero", Complete),
            // The workers may be going back to the Deployment, so this is only a warning.
            ("False", "ReplicasOverridden", Complete),
        ] {
            let status = json!({"observedGeneration": 2, "conditions": [
                {"type": READY, "status": "True"},
                {"type": TAKEN_OVER, "status": is_true, "reason": reason}]});
            let status = Status::deserialize(status).expect("a status");
            let release = Release::of(2, &status, Some(("web", Some(&deployment))));
            assert_eq!(release.progress, expected, "{reason}");
        }
    }
}
