//! Explains a Fleet's state with the names of its own fields, instead of fleet-file keys.

use super::settings::with_spec_names;
use evenkeel_core::plan::Reason;
use evenkeel_runtime::status::FleetStatus;

/// Rewrites the messages and the remedies of all reasons for the users of a Fleet.
pub(super) fn for_fleet(fleet: &mut FleetStatus) {
    let mut verdicts = vec![&mut fleet.verdict];
    for group in fleet.groups.values_mut() {
        for view in &mut group.reasons {
            (view.message, view.remedy) = reword(view.reason, &view.message, &view.remedy);
        }
        verdicts.extend(&mut group.verdict);
    }
    for verdict in verdicts {
        verdict.summary = in_fleet_terms(&verdict.summary);
        for view in &mut verdict.conditions {
            let reason = match &*view.reason {
                "lease_held" => Some(Reason::NoLease),
                "rolling_out" | "keeps_failing" => Some(Reason::Unknown),
                _ => view.status_reason(),
            };
            if let Some(reason) = reason {
                (view.message, view.remedy) = reword(reason, &view.message, &view.remedy);
            }
        }
    }
}

fn reword(reason: Reason, message: &str, remedy: &str) -> (String, String) {
    let (message, remedy) = match reason {
        Reason::NoLease => (
            "another program holds the Fleet's Lease, or the Lease can't be written",
            "check that only one operator serves this namespace, and read its log",
        ),
        Reason::BackingOff => (
            "pods have failed or been rejected repeatedly, so their replacements are delayed",
            "read the Fleet's Events; a new template ends the delay",
        ),
        Reason::Quota => ("a resource quota is full", "raise it, or lower replicas"),
        Reason::Throttled => (message, "wait"),
        Reason::WaitingForRegistration => (
            "the worker has started, but has not reported or responded to the probe",
            "check its log and the condition Reporting; if this template is not meant to report, \
             set roll.waitForReports to false",
        ),
        Reason::WarmingUp => ("the pod has not been Ready for minReadySeconds yet", "wait"),
        Reason::PodNotReady => (
            "the pod is not Ready",
            "wait, or check the pod's restarts, readiness probes and sidecars",
        ),
        Reason::Excess => (
            "the worker is no longer needed, but cannot be removed yet",
            "wait",
        ),
        Reason::MaxDraining => (
            "busy workers keep taking tasks, because the limit roll.maxDraining is reached",
            "wait for draining workers to finish, or set roll.maxDraining to none",
        ),
        Reason::WaitingForTasks => (
            message,
            "wait, set busyTimeout, or delete the pod; `kubectl get pods -L evenkeel.dev/state` \
             shows which one it is",
        ),
        _ => (message, remedy),
    };
    (in_fleet_terms(message), in_fleet_terms(remedy))
}

/// Replaces the terms of a fleet file with those of a Fleet. `text` must be Evenkeel's own, because
/// these words have other meanings in a quoted error.
pub(super) fn in_fleet_terms(text: &str) -> String {
    let words = with_spec_names(text);
    let words = words.split_inclusive(' ').map(|word| {
        match word
            .trim_end_matches([' ', ',', ';', ':', '.'])
            .trim_end_matches("'s")
        {
            "executor" | "executors" => word.replace("executor", "worker"),
            "driver" => word.replace("driver", "operator"),
            _ => word.to_owned(),
        }
    });
    words.collect()
}
