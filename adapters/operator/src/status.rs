//! Computes a Fleet's `status`. The conditions follow kstatus, which Helm and Flux use.

use super::{
    probe::{Probe, Samples},
    settings::{GROUP, pascal_case},
    wording::for_fleet,
    workload::{WorkloadConditions, WorkloadStatus},
};
use evenkeel_api::labels;
use evenkeel_core::{
    Time,
    observed::RecordedState,
    operator::{Conditions, Habit, Memory, NO_WEBHOOK, NOT_PERMITTED, TAKES_TASKS},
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
    reporting_habits: BTreeMap<String, Habit>,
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

/// How the operator learns whether the workers of each template are busy.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Sources {
    pub memory: Memory,
    /// The probe of each template, by its hash.
    pub probes: BTreeMap<u64, Probe>,
    pub samples: Samples,
}

/// A running fleet's contribution to the status.
pub(super) struct Observation {
    pub fleet: FleetStatus,
    pub sources: Sources,
    pub conditions: Conditions,
    /// Whether the spec has a probe.
    pub has_probe: bool,
    /// The server's message, if it has refused the latest write of the Fleet's Lease.
    pub lease_error: Option<String>,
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
    draining.map_or(0, |view| view.executors) + observation.conditions.terminating
}

fn parse_hashes(hashes: &[String]) -> BTreeSet<u64> {
    let hashes = hashes.iter();
    hashes.filter_map(|it| labels::template_hash(it)).collect()
}

fn parse_keys<T: Clone>(values: &BTreeMap<String, T>) -> BTreeMap<u64, T> {
    let parse = |(hash, value): (&String, &T)| Some((labels::template_hash(hash)?, value.clone()));
    values.iter().filter_map(parse).collect()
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
        let (probes, samples) = (
            parse_keys(&self.probed_templates),
            self.sampled_metrics.iter(),
        );
        let samples = samples.map(|(series, hashes)| (series.clone(), parse_hashes(hashes)));
        Sources {
            memory: Memory {
                reporting: parse_hashes(&self.reporting_templates),
                probed: probes.keys().copied().collect(),
                sigterm: parse_hashes(&self.sigterm_templates),
                habits: parse_keys(&self.reporting_habits),
                allows_evictions: self.allows_evictions,
            },
            samples: Samples(samples.collect()),
            probes,
        }
    }

    pub fn set_sources(
        &mut self,
        Sources {
            memory,
            probes,
            samples,
        }: &Sources,
    ) {
        let key = |hash: &u64| labels::template_value(*hash);
        self.reporting_templates = format_hashes(&memory.reporting);
        self.sigterm_templates = format_hashes(&memory.sigterm);
        self.reporting_habits = memory
            .habits
            .iter()
            .map(|(hash, it)| (key(hash), *it))
            .collect();
        self.allows_evictions = memory.allows_evictions;
        self.sampled_metrics = (samples.0.iter())
            .map(|(series, hashes)| (series.clone(), format_hashes(hashes)))
            .collect();
        self.probed_templates = (probes.iter())
            .map(|(hash, probe)| (key(hash), probe.clone().without_credentials()))
            .collect();
    }

    /// Returns whether the workers of any template report.
    pub fn expects_reports(&self) -> bool {
        !self.reporting_templates.is_empty()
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
        if let Some(observation) = &mut observation {
            for_fleet(&mut observation.fleet);
        }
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
                let was_ready =
                    self.observed_generation == generation && self.condition(READY).is_some();
                match (
                    assess(observation, was_ready),
                    error.or(observation.conditions.error.clone()),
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
        let conditions = &observation.conditions;
        for (kind, condition) in [
            (DRAIN_PROTECTION, &conditions.drain_protection),
            (DELAYING_DRAIN, &conditions.delaying_drain),
        ] {
            if let Some((is_true, reason, message)) = condition {
                set(kind, *is_true, reason, message);
            }
        }
        if is_synced(&observation.fleet) {
            let (is_true, reason, message) = conditions.reporting.clone();
            // Without workers, nothing shows whether they would respond to the probe.
            let has_no_workers = observation.fleet.groups[GROUP].current == 0;
            let is_kept = has_no_workers && self.condition(REPORTING).is_some();
            match is_kept && observation.has_probe {
                true => set(REPORTING, true, "WorkersReport", ""),
                false => set(REPORTING, is_true, reason, &message),
            }
            next.set_counts(&observation);
        }
        next.set_sources(&observation.sources);
        if conditions.drain_protection.is_some() && conditions.delaying_drain.is_none() {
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
    }
}

/// Returns the phase of a running fleet, with a reason and a message. A Fleet is Ready once its release
/// serves, as a Deployment is. Otherwise, the verdict gives the reason.
fn assess(observation: &Observation, was_ready: bool) -> (Phase, String, String) {
    let fleet = &observation.fleet;
    let Some(group) = fleet.groups.get(GROUP) else {
        return (Phase::Reconciling, "Starting".to_owned(), String::new());
    };
    // Draining workers may stay for hours, so they must not hold up a deployment.
    if is_synced(fleet) && group.ready >= group.desired && group.outdated == 0 {
        if let Some(message) = observation.conditions.old_release.clone() {
            return (Phase::Reconciling, TAKES_TASKS.to_owned(), message);
        }
        // A restarted operator does not doubt a complete rollout before it has probed the workers.
        if let Some(pod) = observation
            .conditions
            .unconfirmed_pod
            .as_ref()
            .filter(|_| !was_ready)
        {
            let message = format!("waiting for the outdated pod {pod} to stop taking tasks");
            return (Phase::Reconciling, "RollingOut".to_owned(), message);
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
    let conditions = &fleet.verdict.conditions;
    let find = |reason| {
        conditions
            .iter()
            .find(|it| it.status_reason() == Some(reason))
    };
    let stall = find(Reason::RolloutStalled).or(find(Reason::Halted));
    // A rollout always has excess workers, and the fleet's other problems do not delay it.
    let mut causes = conditions.iter().filter_map(|it| match &*it.reason {
        "lease_held" => Some((Reason::NoLease, it)),
        _ => Some((it.status_reason().filter(|it| *it != Reason::Excess)?, it)),
    });
    let stalled = stall.and_then(|it| Some((it.status_reason()?, it)));
    let Some((reason, main)) = stalled.or_else(|| causes.next()) else {
        let message = format!("{} workers have an outdated template", group.outdated);
        return (Phase::Reconciling, "RollingOut".to_owned(), message);
    };
    let mut message = main.message.clone();
    // A stalled rollout has no explanation of its own, but its replacements may have one.
    let own = reason.unmet().and_then(|unmet| group.unmet.get(&unmet));
    let mut explained = own.into_iter().chain(group.unmet.values());
    if let Some(from_cluster) = explained.find_map(|unmet| unmet.says.first()) {
        message = format!("{message}: {}", from_cluster.says);
    }
    if let Some(limit) = find(Reason::MaxDraining).filter(|_| reason != Reason::MaxDraining) {
        message = format!("{message}; {}", limit.message);
    }
    let phase = stall.map_or(Phase::Reconciling, |_| Phase::Stalled);
    (phase, pascal_case(&variant_name(&reason)), message)
}

fn without_times(mut fleet: FleetStatus) -> Value {
    (fleet.now, fleet.place) = (Time(0), None);
    fleet.nodes_left_out.clear();
    let groups = fleet.groups.values_mut().flat_map(|it| &mut it.verdict);
    for verdict in groups.chain([&mut fleet.verdict]) {
        verdict.conditions.iter_mut().for_each(|it| it.until = None);
        verdict.last_failure.iter_mut().for_each(|it| it.at = None);
    }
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
            memory: Memory {
                reporting: [7].into(),
                probed: [8].into(),
                sigterm: [8].into(),
                habits: [(7, Habit::Steady)].into(),
                allows_evictions: true,
            },
            probes: BTreeMap::from([(8, probe.expect("valid"))]),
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
        if let Some(unmet) = unmet {
            let wording = [&*variant_name(&unmet), "", ""];
            fleet.verdict.add(Default::default(), wording);
        }
        Some(Observation {
            fleet,
            sources: sources(),
            conditions: Conditions::default(),
            has_probe: true,
            lease_error: None,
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
            let conditions = &mut observation.conditions;
            conditions.unconfirmed_pod = (intake == Intake::Unknown).then(|| "old".into());
            conditions.old_release = (intake == Intake::Continues).then(String::new);
            status = status.next(("a", generation), Some(observation), None, "t");
            let condition = status.condition(READY).or(status.unmet_condition(READY));
            assert_eq!(condition.expect("a condition").reason, reason);
            assert_eq!(status.condition(READY).is_some(), reason == "Available");
        }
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
        }
    }
}
