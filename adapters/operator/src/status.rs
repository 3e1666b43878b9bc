//! Computes a Fleet's `status`. The conditions follow kstatus, which Helm and Flux use.

use super::{
    crash_loop,
    drains::{DrainStatus, NO_WEBHOOK, NOT_PERMITTED},
    old_release::OldRelease,
    probe::{Probe, Samples},
    settings::{GROUP, pascal_case},
    wording::for_fleet,
    workload::{WorkloadConditions, WorkloadStatus},
};
use evenkeel_api::labels;
use evenkeel_core::{
    Time,
    observed::RecordedState,
    operator::sigterm::Sigterm,
    plan::{Class, Reason, Unmet},
};
use evenkeel_runtime::{
    json::variant_name,
    status::{FleetStatus, GroupView},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

pub(super) const READY: &str = "Ready";
pub(super) const STALLED: &str = "Stalled";
const REPORTING: &str = "Reporting";
const DRAIN_PROTECTION: &str = "DrainProtection";
const DELAYING_DRAIN: &str = "DelayingDrain";
pub(super) const TAKEN_OVER: &str = "TakenOver";
pub(super) const COMPATIBLE: &str = "WorkloadCompatible";
pub(super) const INVALID_SPEC: &str = "InvalidSpec";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Status {
    pub observed_generation: i64,
    pub replicas: u64,
    ready_replicas: u64,
    updated_replicas: u64,
    busy_replicas: u64,
    draining_replicas: u64,
    selector: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub workload: Option<WorkloadStatus>,
    reporting_templates: Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    probed_templates: BTreeMap<String, Probe>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    sigterm_templates: Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    sampled_metrics: BTreeMap<String, Vec<String>>,
    /// Whether the pods are annotated so that node autoscalers may evict them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub allows_evictions: bool,
    conditions: Vec<Condition>,
    /// The two specs of the [`History`](super::history::History).
    #[serde(skip_serializing_if = "String::is_empty")]
    pub accepted_spec: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub previous_spec: String,
    /// A [`FleetStatus`] without its times, which refer to the clock of one controller.
    #[serde(skip_serializing_if = "Value::is_null")]
    pub details: Value,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Condition {
    r#type: String,
    status: String,
    pub reason: String,
    pub message: String,
    observed_generation: i64,
    last_transition_time: String,
}

/// How the operator learns whether the workers of each template are busy. If the status loses this,
/// the labels of their pods still protect busy workers.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Sources {
    /// The hashes of the templates whose workers report.
    pub reporting: BTreeSet<u64>,
    /// The probe of each template, by its hash.
    pub probed: BTreeMap<u64, Probe>,
    pub samples: Samples,
}

impl Sources {
    /// Returns whether a worker of this template has reported, or is probed.
    pub fn covers(&self, template: u64) -> bool {
        self.reporting.contains(&template) || self.probed.contains_key(&template)
    }
}

/// What a running fleet contributes to the status.
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct Observation {
    pub fleet: FleetStatus,
    pub sources: Sources,
    pub sigterm: Sigterm,
    /// The number of terminating workers that finish their tasks after SIGTERM.
    pub terminating: u64,
    pub old_release: OldRelease,
    /// A pod with the current template that is in a crash loop.
    pub crashing_pod: Option<String>,
    /// Whether the spec has a probe.
    pub has_probe: bool,
    /// Why the latest probe of some worker has failed.
    pub probe_error: Option<String>,
    /// Whether a worker with the current template has reported or responded to a probe.
    pub has_reported: bool,
    /// Whether a worker with any template has done so, and is not draining.
    pub has_any_reported: bool,
    /// A pod whose reports were recently refused, and why.
    pub refused: Option<(String, &'static str)>,
    /// The server's message, if it has refused the latest write of the Fleet's Lease.
    pub lease_error: Option<String>,
    pub drains: DrainStatus,
    pub allows_evictions: bool,
    /// Whether the Fleet is deleted, and stays only until its workers have drained.
    pub is_deleted: bool,
}

/// The overall state of a Fleet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Ready,
    Reconciling,
    Stalled,
}

/// Returns the selector of the pods that an autoscaler should measure. kubectl cannot parse `!=` in
/// the selector of a scale subresource.
fn scale_selector(fleet: &str) -> String {
    let (all, draining) = (
        labels::selector(fleet, true),
        RecordedState::Draining.name(),
    );
    format!("{all},{} notin ({draining})", labels::STATE)
}

/// Returns the number of workers that are finishing their tasks.
fn draining(observation: &Observation) -> u64 {
    let mut reasons = observation.fleet.groups[GROUP].reasons.iter();
    let draining = reasons.find(|view| view.reason == Reason::WaitingForTasks);
    draining.map_or(0, |view| view.executors) + observation.terminating
}

fn parse_hashes(hashes: &[String]) -> BTreeSet<u64> {
    let hashes = hashes.iter();
    hashes.filter_map(|it| labels::template_hash(it)).collect()
}

fn format_hashes(hashes: &BTreeSet<u64>) -> Vec<String> {
    hashes.iter().copied().map(labels::template_value).collect()
}

/// Returns whether the controller holds its Lease and has listed its pods, so that its counts are
/// meaningful.
pub(super) fn is_synced(fleet: &FleetStatus) -> bool {
    let is_waiting = |group: &GroupView| {
        let mut waits = [Unmet::NoDesired, Unmet::NoLease, Unmet::NotSynced].into_iter();
        waits.any(|unmet| group.unmet.contains_key(&unmet))
    };
    let group = fleet.groups.get(GROUP);
    group.is_some_and(|group| !is_waiting(group))
}

impl Status {
    pub fn sources(&self) -> Sources {
        let (probed, samples) = (self.probed_templates.iter(), self.sampled_metrics.iter());
        let samples = samples.map(|(series, hashes)| (series.clone(), parse_hashes(hashes)));
        Sources {
            reporting: parse_hashes(&self.reporting_templates),
            samples: Samples(samples.collect()),
            probed: probed
                .filter_map(|(hash, probe)| Some((labels::template_hash(hash)?, probe.clone())))
                .collect(),
        }
    }

    pub fn sigterm(&self) -> Sigterm {
        Sigterm::new(parse_hashes(&self.sigterm_templates))
    }

    /// Returns whether an operator has found this generation of the spec valid.
    pub fn has_accepted(&self, generation: i64) -> bool {
        let is_invalid = self
            .condition(STALLED)
            .is_some_and(|it| it.reason == INVALID_SPEC);
        self.observed_generation == generation && !is_invalid
    }

    /// Returns whether version 0.1 has written this status.
    pub fn is_legacy(&self) -> bool {
        self.observed_generation > 0 && self.accepted_spec.is_empty() && !self.details.is_null()
    }

    /// Returns whether an operator may have created a PodDisruptionBudget for the Fleet.
    pub fn may_have_budget(&self) -> bool {
        // With the webhook, the budget exists only while an eviction waits.
        if self.allows_evictions {
            return self.condition(DELAYING_DRAIN).is_some();
        }
        let mut conditions = self.conditions.iter();
        let protection = conditions.find(|it| it.r#type == DRAIN_PROTECTION);
        protection.is_some_and(|it| ![NOT_PERMITTED, NO_WEBHOOK].contains(&&*it.reason))
    }

    /// Returns whether any worker runs or drains.
    pub fn has_workers(&self) -> bool {
        self.replicas > 0 || self.draining_replicas > 0
    }

    /// Returns whether there are workers, and all of them are ready.
    pub fn are_all_workers_ready(&self) -> bool {
        self.replicas > 0 && self.ready_replicas >= self.replicas
    }

    /// Returns the condition of this type if it is true.
    pub fn condition(&self, kind: &str) -> Option<&Condition> {
        let mut conditions = self.conditions.iter();
        conditions.find(|condition| condition.r#type == kind && condition.status == "True")
    }

    /// Returns the condition of this type if it is false.
    pub fn unmet_condition(&self, kind: &str) -> Option<&Condition> {
        let mut conditions = self.conditions.iter();
        conditions.find(|condition| condition.r#type == kind && condition.status == "False")
    }

    /// Sets a condition, which keeps its transition time unless its status changes.
    fn set_condition(
        &mut self,
        kind: &str,
        (is_true, reason, message): (bool, &str, &str),
        generation: i64,
        now: &str,
    ) {
        let mut condition = Condition {
            r#type: kind.to_owned(),
            status: if is_true { "True" } else { "False" }.to_owned(),
            reason: reason.to_owned(),
            message: message.to_owned(),
            observed_generation: generation,
            last_transition_time: now.to_owned(),
        };
        let Some(old) = self.conditions.iter_mut().find(|old| old.r#type == kind) else {
            return self.conditions.push(condition);
        };
        if old.status == condition.status {
            condition.last_transition_time = std::mem::take(&mut old.last_transition_time);
        }
        *old = condition;
    }

    /// Returns this status with what it says about the Fleet's Deployment, as the input of
    /// [`next`](Self::next).
    pub fn with_workload(
        &self,
        workload: Option<WorkloadStatus>,
        conditions: WorkloadConditions,
        generation: i64,
        now: &str,
    ) -> Self {
        let mut status = Self {
            workload,
            ..self.clone()
        };
        let version = |it: &Self| Some(it.workload.as_ref()?.observed_generation);
        if version(&status) != version(self) {
            // An edit of the Deployment ends a stall, as an edit of the Fleet does.
            status.observed_generation = 0;
        }
        if conditions.is_empty() {
            let kinds = [TAKEN_OVER, COMPATIBLE];
            status.conditions.retain(|it| !kinds.contains(&&*it.r#type));
        }
        for (kind, (is_true, reason, message)) in conditions {
            status.set_condition(kind, (is_true, reason, &message), generation, now);
        }
        status
    }

    /// Returns the status that follows this one. `error` says why the spec was not applied. Counts
    /// that are not known keep their values, so that autoscalers never see a false zero.
    pub fn next(
        &self,
        (name, generation): (&str, i64),
        mut observation: Option<Observation>,
        error: Option<&str>,
        now: &str,
    ) -> Self {
        let groups = observation
            .iter_mut()
            .flat_map(|it| it.fleet.groups.values_mut());
        groups
            .flat_map(|group| &mut group.reasons)
            .for_each(for_fleet);
        let mut next = Self {
            observed_generation: generation,
            selector: scale_selector(name),
            ..self.clone()
        };
        let mut set = |kind: &str, is_true: bool, reason: &str, message: &str| {
            next.set_condition(kind, (is_true, reason, message), generation, now);
        };
        let (phase, reason, message) = match (error, &observation) {
            (Some(error), _) => (Phase::Stalled, INVALID_SPEC.to_owned(), error.to_owned()),
            (None, Some(observation)) => {
                let error = observation.lease_error.as_ref();
                let error = error.map(|it| format!("cannot write the Fleet's Lease: {it}"));
                // A crash is the cause of the probe's error.
                let crash = observation
                    .crashing_pod
                    .as_deref()
                    .map(crash_loop::describe);
                let was_ready =
                    self.observed_generation == generation && self.condition(READY).is_some();
                match (
                    assess(observation, was_ready),
                    error.or(crash).or(observation.probe_error.clone()),
                ) {
                    ((phase, reason, message), Some(error)) if phase != Phase::Ready => {
                        (phase, reason, format!("{error}; {message}"))
                    }
                    (assessment, _) => assessment,
                }
            }
            (None, None) => (Phase::Reconciling, "Starting".to_owned(), String::new()),
        };
        let (phase, reason, message) = match self.lasting_stall(generation, observation.as_ref()) {
            Some(stall) if phase == Phase::Reconciling => {
                (Phase::Stalled, stall.reason.clone(), stall.message.clone())
            }
            _ => (phase, reason, message),
        };
        set(READY, phase == Phase::Ready, &reason, &message);
        for (kind, of) in [
            ("Reconciling", Phase::Reconciling),
            (STALLED, Phase::Stalled),
        ] {
            let message = if phase == of { message.as_str() } else { "" };
            set(kind, phase == of, &reason, message);
        }
        let Some(observation) = observation else {
            return next;
        };
        for (kind, is_true, reason, message) in drain_conditions(&observation) {
            set(kind, is_true, reason, &message);
        }
        if is_synced(&observation.fleet) {
            let (is_true, reason, message) = reporting(&observation);
            // Without workers, nothing shows whether they would respond to the probe.
            let has_no_workers = observation.fleet.groups[GROUP].current == 0;
            let is_kept = has_no_workers && self.condition(REPORTING).is_some();
            match is_kept && observation.has_probe {
                true => set(REPORTING, true, "WorkersReport", ""),
                false => set(REPORTING, is_true, reason, &message),
            }
            next.set_counts(&observation);
        }
        next.sigterm_templates = format_hashes(&observation.sigterm.templates);
        next.allows_evictions = observation.allows_evictions;
        if observation.drains == DrainStatus::Off {
            next.conditions.retain(|it| it.r#type != DELAYING_DRAIN);
        }
        next.details = without_times(observation.fleet);
        next
    }

    /// Returns the stalled rollout of this status if it has made no progress since. A new operator
    /// would otherwise report progress until its own timeout.
    fn lasting_stall(&self, generation: i64, now: Option<&Observation>) -> Option<&Condition> {
        let group = now?.fleet.groups.get(GROUP)?;
        let has_progressed = group.ready > self.ready_replicas
            || group.outdated < self.replicas.saturating_sub(self.updated_replicas);
        let is_same = self.observed_generation == generation && !has_progressed;
        let stall = self.condition(STALLED);
        stall.filter(|stall| is_same && stall.reason != INVALID_SPEC)
    }

    fn set_counts(&mut self, observation: &Observation) {
        let group = &observation.fleet.groups[GROUP];
        let requested = group.by_class.get(&Class::Requested).copied();
        self.replicas = group.current.saturating_sub(requested.unwrap_or(0));
        self.ready_replicas = group.ready;
        self.updated_replicas = self.replicas.saturating_sub(group.outdated);
        self.busy_replicas = group.busy;
        self.draining_replicas = draining(observation);
        let sources = &observation.sources;
        self.reporting_templates = format_hashes(&sources.reporting);
        self.sampled_metrics = (sources.samples.0.iter())
            .map(|(series, hashes)| (series.clone(), format_hashes(hashes)))
            .collect();
        let probed = sources.probed.clone().into_iter();
        self.probed_templates = probed
            .map(|(hash, probe)| (labels::template_value(hash), probe.without_credentials()))
            .collect();
    }
}

const NO_REPORTS: &str = "no worker with the current template has reported or responded to a \
    probe; without a probe, such workers are removed as in a Deployment";

/// Returns the status, the reason and the message of the condition `Reporting`.
fn reporting(observation: &Observation) -> (bool, &'static str, String) {
    if let Some((pod, cause)) = &observation.refused {
        let message = format!("reports for pod {pod} are refused, because {cause}");
        return (false, "ReportsRefused", message);
    }
    match (observation.has_reported, observation.probe_error.clone()) {
        (true, error) => (true, "WorkersReport", error.unwrap_or_default()),
        (false, Some(error)) => (false, "ProbeFailed", error),
        (false, None) => (false, "NoReports", NO_REPORTS.to_owned()),
    }
}

/// Returns the type, the status, the reason and the message of each condition about drains.
fn drain_conditions(observation: &Observation) -> Vec<(&'static str, bool, &'static str, String)> {
    let (problem, delay) = match observation.drains.clone() {
        DrainStatus::On { problem, delay } => (problem, delay),
        DrainStatus::Off => {
            let message = "the operator runs without its webhook, so an eviction interrupts a task";
            return vec![(DRAIN_PROTECTION, false, NO_WEBHOOK, message.to_owned())];
        }
        DrainStatus::Unknown => return Vec::new(),
    };
    let has_workers = observation.fleet.groups.values().any(|it| it.current > 0);
    let is_silent = has_workers && !observation.has_reported;
    let protection = match problem.or(is_silent.then(|| ("NoReports", NO_REPORTS.to_owned()))) {
        Some((reason, message)) => (DRAIN_PROTECTION, false, reason, message),
        None => (DRAIN_PROTECTION, true, "Protected", String::new()),
    };
    let delaying = match delay {
        Some(pods) => {
            let parts: Vec<_> = [pods]
                .into_iter()
                .chain(observation.probe_error.clone())
                .collect();
            (DELAYING_DRAIN, true, "WorkersOnNode", parts.join("; "))
        }
        None => (DELAYING_DRAIN, false, "NoDrain", String::new()),
    };
    vec![protection, delaying]
}

/// Returns the phase of a running fleet, with a reason and a message.
fn assess(observation: &Observation, was_ready: bool) -> (Phase, String, String) {
    let fleet = &observation.fleet;
    let Some(group) = fleet.groups.get(GROUP) else {
        return (Phase::Reconciling, "Starting".to_owned(), String::new());
    };
    if observation.is_deleted {
        let message = "the Fleet is deleted once its workers have finished their tasks";
        return (
            Phase::Reconciling,
            "Deleting".to_owned(),
            message.to_owned(),
        );
    }
    // Draining workers may stay for hours, so they must not hold up a deployment.
    if is_synced(fleet) && group.ready >= group.desired && group.outdated == 0 {
        if let Some((reason, message)) = observation.old_release.describe(was_ready) {
            return (Phase::Reconciling, reason.to_owned(), message);
        }
        let (ready, desired) = (group.ready, group.desired);
        let mut message = format!("{ready} of {desired} workers are ready");
        match draining(observation) {
            0 => {}
            1 => message += "; 1 more finishes its tasks",
            count => message += &format!("; {count} more finish their tasks"),
        }
        return (Phase::Ready, "Available".to_owned(), message);
    }
    let reasons = &group.reasons;
    let stalled = |reason| matches!(reason, Reason::RolloutStalled | Reason::Halted);
    let main = reasons.iter().find(|view| stalled(view.reason));
    let main = main.or(reasons.iter().find(|it| it.reason == Reason::RolloutPaused));
    let limit = reasons.iter().find(|it| it.reason == Reason::MaxDraining);
    let main = main.or(limit);
    let main = main.or(reasons.iter().find(|view| view.reason != Reason::Excess));
    let Some(main) = main else {
        let message = format!("{} workers have an outdated template", group.outdated);
        return (Phase::Reconciling, "RollingOut".to_owned(), message);
    };
    let mut message = main.message.clone();
    // A stalled rollout has no explanation of its own, but its replacements may have one.
    let own = main.unmet.and_then(|unmet| group.unmet.get(&unmet));
    let mut explained = own.into_iter().chain(group.unmet.values());
    if let Some(from_cluster) = explained.find_map(|unmet| unmet.says.first()) {
        message = format!("{message}: {}", from_cluster.says);
    }
    if let Some(limit) = limit.filter(|limit| limit.reason != main.reason) {
        message = format!("{message}; {}", limit.message);
    }
    let phase = match stalled(main.reason) {
        true => Phase::Stalled,
        false => Phase::Reconciling,
    };
    (phase, pascal_case(&variant_name(&main.reason)), message)
}

fn without_times(mut fleet: FleetStatus) -> Value {
    (fleet.now, fleet.place) = (Time(0), None);
    fleet.nodes_left_out.clear();
    for group in fleet.groups.values_mut() {
        group.unmet.values_mut().for_each(|view| view.until = None);
        group.reasons.iter_mut().for_each(|view| view.until = None);
    }
    serde_json::to_value(fleet).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use evenkeel_core::operator::probes::Intake;

    fn sources() -> Sources {
        let probe = Probe::parse(&serde_json::json!({"port": 80, "path": "/"}), &Value::Null);
        Sources {
            reporting: BTreeSet::from([7]),
            probed: BTreeMap::from([(8, probe.expect("valid"))]),
            samples: Samples([("80/ tasks".to_owned(), [8].into())].into()),
        }
    }

    fn observe([desired, ready, outdated]: [u64; 3], unmet: Option<Unmet>) -> Option<Observation> {
        let mut status = evenkeel_core::plan::GroupStatus::default();
        status
            .unmet
            .extend(unmet.map(|unmet| (unmet, Default::default())));
        let mut group = GroupView::new(&status, None);
        (group.desired, group.current) = (desired, ready);
        (group.ready, group.outdated) = (ready, outdated);
        let mut fleet = FleetStatus::default();
        fleet.groups.insert(GROUP.into(), group);
        Some(Observation {
            fleet,
            sources: sources(),
            sigterm: Sigterm::new([8].into()),
            terminating: 0,
            old_release: OldRelease::default(),
            crashing_pod: None,
            has_probe: true,
            probe_error: None,
            has_reported: true,
            has_any_reported: true,
            refused: None,
            lease_error: None,
            drains: DrainStatus::Off,
            allows_evictions: false,
            is_deleted: false,
        })
    }

    #[test]
    fn ready_needs_enough_updated_workers_and_ignores_excess() {
        for (counts, unmet, kind, reason) in [
            ([2, 2, 0], None, READY, "Available"),
            ([0, 0, 0], None, READY, "Available"),
            ([2, 5, 0], Some(Unmet::Excess), READY, "Available"),
            ([2, 3, 1], Some(Unmet::Excess), "Reconciling", "RollingOut"),
            ([2, 2, 1], None, "Reconciling", "RollingOut"),
            ([2, 1, 0], Some(Unmet::Quota), "Reconciling", "Quota"),
            ([0, 0, 0], Some(Unmet::NoLease), "Reconciling", "NoLease"),
        ] {
            let status = Status::default().next(("a", 1), observe(counts, unmet), None, "t");
            let condition = status.condition(kind).expect(kind);
            assert_eq!(condition.reason, reason, "{counts:?}");
            assert_eq!(status.condition(READY).is_some(), kind == READY);
        }
    }

    #[test]
    fn rollout_is_not_complete_while_the_old_release_takes_tasks() {
        let mut status = Status::default();
        for (generation, intake, reason) in [
            (1, Intake::Unknown, "RollingOut"),
            (1, Intake::Continues, "OldReleaseTakesTasks"),
            (1, Intake::Stopped, "Available"),
            // A restarted operator has not repeated the drain request yet.
            (1, Intake::Unknown, "Available"),
            (2, Intake::Unknown, "RollingOut"),
        ] {
            let mut observation = observe([2, 2, 0], None).expect("an observation");
            observation.old_release.pods = vec![("old".to_owned(), intake)];
            status = status.next(("a", generation), Some(observation), None, "t");
            let condition = status.condition(READY).or(status.unmet_condition(READY));
            assert_eq!(condition.expect("a condition").reason, reason);
            assert_eq!(status.condition(READY).is_some(), reason == "Available");
        }
    }

    #[test]
    fn crash_loop_is_named_instead_of_the_probe_error_that_it_causes() {
        let mut observation = observe([2, 2, 2], None).expect("an observation");
        observation.crashing_pod = Some("new".to_owned());
        observation.probe_error = Some("connection refused".to_owned());
        let status = Status::default().next(("a", 1), Some(observation), None, "t");
        let message = &status.unmet_condition(READY).expect("not ready").message;
        assert!(message.contains("pod new has exited"), "{message}");
        assert!(!message.contains("refused"), "{message}");
    }

    #[test]
    fn status_is_stable_and_keeps_what_is_not_known() {
        let first = Status::default().next(("a", 1), observe([2, 2, 0], None), None, "t1");
        let stored = Status::deserialize(serde_json::json!(first)).expect("a status");
        assert_eq!(
            stored.next(("a", 1), observe([2, 2, 0], None), None, "t2"),
            first
        );
        let unsynced = observe([2, 0, 0], Some(Unmet::NotSynced));
        let restarted = first.next(("a", 1), unsynced, None, "t2");
        let invalid = first.next(("a", 2), None, Some("spec.template: wrong"), "t2");
        assert!(invalid.condition(STALLED).is_some());
        for status in [restarted, invalid] {
            assert_eq!(status.replicas, 2);
            assert_eq!(status.sources(), sources());
            assert_eq!(status.sigterm().templates, [8].into());
        }
    }
}
