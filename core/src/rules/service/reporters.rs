//! SERVICE: which of the programs in a worker's pod may have a task.
//!
//! A reporter is granted a task only while its pod records it. A new incarnation therefore knows
//! whose confirmations it needs, and a new reporter invalidates every conditional delete in flight.

use crate::{
    config::Config,
    observed::{ContainerId, Load, Reporter, WorkReport, WorkerPod},
    types::{Name, Span, Time},
    work::WorkState,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};

/// Maximum number of reporters in one pod. Further ones get the reply `wait`.
const MAX_REPORTERS: usize = 256;
/// How long a report may be in transit. A new name is not accepted for this long after a restart,
/// because it may belong to a process that has ended with the previous run.
const MAX_TRANSIT_TIME: Span = Span::seconds(5);

/// The newest observation of a pod's programs, and their reports.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Reporters {
    pub pod: Arc<WorkerPod>,
    pub address: Option<Name>,
    /// Whether a report has named its container.
    pub is_in_use: bool,
    /// Whether a report has not, so that it speaks for the whole pod.
    pub has_pod_reports: bool,
    known: BTreeMap<Reporter, Known>,
    /// When the latest restart of any container was observed.
    restarted_at: Option<Time>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
struct Known {
    /// The latest report of the current run, or `None` if this incarnation has had none.
    state: Option<WorkState>,
    /// When that report arrived, or when the record was first observed.
    at: Time,
    sequence: u64,
    restarted_at: Option<Time>,
    /// Whether the pod has recorded the reporter. Before that, it has had no task.
    was_recorded: bool,
    /// Whether a patch with its record may be in flight. Any newer revision of the pod ends that.
    expects_record: bool,
    /// Whether the record was known when the latest report arrived.
    is_admitted: bool,
    /// Whether a named reporter may have been granted a task since it was last idle.
    has_grant: bool,
    is_drained: bool,
    /// Whether a named reporter is taken to be gone. It gets no task until its record is removed.
    is_expired: bool,
    /// The load in the latest report.
    #[serde(skip_serializing_if = "Option::is_none")]
    load: Option<Load>,
}

impl Known {
    fn has_left(&self, reporter: Reporter) -> bool {
        reporter.is_named() && (self.is_drained || self.is_expired)
    }

    fn expires_at(&self, reporter: Reporter, timeout: Span) -> Option<Time> {
        let can_expire = reporter.is_named() && !self.has_grant && !self.is_expired;
        can_expire.then(|| self.at.after(timeout))
    }
}

impl Reporters {
    /// Applies a newer observation of the pod.
    pub fn observe(&mut self, now: Time, pod: &Arc<WorkerPod>) {
        let before = std::mem::replace(&mut self.pod, pod.clone());
        self.is_in_use |= pod.reporters.is_some();
        let mut containers = pod.containers.iter();
        if containers.any(|it| it.restarts != before.restarts(it.id)) {
            self.restarted_at = Some(now);
        }
        self.known.retain(|reporter, known| {
            let container = reporter.container;
            known.expects_record = false;
            if before.restarts(container) != pod.restarts(container) {
                (known.sequence, known.is_drained) = (0, false);
                (known.state, known.restarted_at) = (None, Some(now));
                // The next run may have been granted a task before its restart was observed, but
                // not under a name, because it has had no valid record.
                return !reporter.is_named();
            }
            // Another incarnation may have seen a process leave, and have removed its record.
            let is_unheard = reporter.is_named() && known.state.is_none();
            !known.is_expired && !is_unheard || pod.records(*reporter)
        });
        let recorded = pod.reporters.iter().flat_map(BTreeMap::keys);
        for reporter in recorded.filter(|reporter| pod.records(**reporter)) {
            let known = self.known.entry(*reporter).or_insert(Known {
                at: now,
                has_grant: true,
                ..Known::default()
            });
            known.was_recorded = true;
        }
    }

    /// Discards the reports of the recorded processes. Another controller may since have granted
    /// them a task, or have let them leave.
    pub fn inherit(&mut self) {
        self.known.retain(|reporter, known| {
            if !reporter.is_named() || !known.was_recorded || known.is_drained {
                return true;
            }
            (known.state, known.has_grant, known.is_expired) = (None, true, false);
            self.pod.records(*reporter)
        });
    }

    /// Applies a report. Returns `false` if it is ignored.
    pub fn apply(
        &mut self,
        now: Time,
        timeout: Span,
        reporter: Reporter,
        report: WorkReport,
    ) -> bool {
        self.is_in_use = true;
        let may_be_late = |at: Time| reporter.is_named() && now < at.after(MAX_TRANSIT_TIME);
        let must_wait =
            self.known.len() >= MAX_REPORTERS || self.restarted_at.is_some_and(may_be_late);
        if must_wait && !self.known.contains_key(&reporter) {
            return false;
        }
        let known = self.known.entry(reporter).or_default();
        let is_recent = |at: Time| now < at.after(timeout);
        let sequence = report.sequence.unwrap_or(known.sequence);
        let is_outdated = sequence < known.sequence && is_recent(known.at);
        if known.has_left(reporter) || is_outdated && report.state != WorkState::Drained {
            return false;
        }
        (known.state, known.at, known.sequence) = (Some(report.state), now, sequence);
        known.load = report.load;
        known.is_admitted = self.pod.records(reporter);
        known.has_grant = report.state == WorkState::Busy && (known.has_grant || known.is_admitted);
        if report.state == WorkState::Drained {
            // Shortly after a restart, the confirmation may come from the previous run.
            known.is_drained |= !known.restarted_at.is_some_and(is_recent);
            return known.is_drained;
        }
        true
    }

    /// Notes that the reporter's latest report may lead to a patch.
    pub fn expect_record(&mut self, reporter: Reporter) {
        if let Some(known) = self.known.get_mut(&reporter).filter(|it| !it.is_drained) {
            known.expects_record |= reporter.is_named() && !self.pod.records(reporter);
        }
    }

    /// Returns whether a reporter has left, and its pod records it or may still do so.
    pub fn awaits_record_removal(&self, reporter: Reporter) -> bool {
        self.known.get(&reporter).is_some_and(|known| {
            known.has_left(reporter) && (known.expects_record || self.pod.records(reporter))
        })
    }

    /// Returns whether no running reporter is busy.
    pub fn are_idle(&self) -> bool {
        self.known.iter().all(|(reporter, known)| {
            let is_idle = matches!(known.state, Some(WorkState::Idle | WorkState::Drained));
            is_idle || known.is_expired || self.is_stopped(*reporter)
        })
    }

    /// Returns the total load of the busy reporters, unless none has given a number. Those that have
    /// not count as one task.
    pub fn load(&self) -> Option<Load> {
        let busy = self.known.iter().filter(|(reporter, known)| {
            known.state == Some(WorkState::Busy)
                && !known.is_expired
                && !self.is_stopped(**reporter)
        });
        let mut loads = busy.map(|(_, known)| known.load);
        let total = loads.clone().map(|load| load.unwrap_or(Load::ONE_TASK).0);
        let total = Load(total.fold(0, u64::saturating_add));
        loads.any(|load| load.is_some()).then_some(total)
    }

    /// Returns whether no delete can be in flight that relies on `reporter` having no task.
    pub fn may_work(&self, reporter: Reporter) -> bool {
        let is_current = |known: &Known| {
            !known.has_left(reporter) && (known.is_admitted || !reporter.is_named())
        };
        self.pod.records(reporter)
            && !self.is_stopped(reporter)
            && self.known.get(&reporter).is_some_and(is_current)
    }

    /// Returns whether a named reporter has confirmed that it takes no more tasks.
    pub fn has_retired(&self, reporter: Reporter) -> bool {
        reporter.is_named() && self.known.get(&reporter).is_some_and(|it| it.is_drained)
    }

    /// Returns the container that runs a reporter's tasks. If the main container does not report,
    /// the others report on its behalf.
    fn host(&self, reporter: Reporter) -> ContainerId {
        let reports = |main: &ContainerId| self.known.keys().any(|it| it.container == *main);
        let main = self.pod.main.filter(|main| !reports(main));
        main.unwrap_or(reporter.container)
    }

    fn is_stopped(&self, reporter: Reporter) -> bool {
        let host = self.pod.container(self.host(reporter));
        host.is_some_and(|container| !container.is_running)
    }

    /// Returns from when no reporter has a task, or `None` if one may. A container that has stopped
    /// while others run may only have reported on their behalf, so it gets `timeout` to return.
    pub fn without_task_at(&self, config: &Config, timeout: Span) -> Option<Time> {
        let others_run = self.pod.containers.iter().any(|it| it.is_running);
        let mut latest = Time(0);
        for (reporter, known) in &self.known {
            let is_busy = known.state == Some(WorkState::Busy) && !known.is_expired;
            let may_have_task = known.was_recorded || is_busy && config.expects_unasked_tasks();
            if !may_have_task || known.is_drained {
                continue;
            }
            if !self.is_stopped(*reporter) {
                return None;
            }
            if others_run && self.pod.main.is_none() && known.state != Some(WorkState::Drained) {
                latest = latest.max(known.at.after(timeout));
            }
        }
        Some(latest)
    }

    /// Returns whether a container runs that may have a worker, but has no reporter that speaks for all
    /// of it. One process of a pool says nothing about the others.
    pub fn has_unheard_container(&self) -> bool {
        let unnamed = self.known.keys().filter(|it| !it.is_named());
        let is_heard = |id: ContainerId| unnamed.clone().any(|it| self.host(*it) == id);
        let mut running = self.pod.containers.iter().filter(|it| it.is_running);
        running.any(|it| self.pod.main.is_none_or(|main| main == it.id) && !is_heard(it.id))
    }

    /// Returns when the next named reporter without a task has been silent for `timeout`.
    pub fn next_expiry(&self, timeout: Span) -> Option<Time> {
        let all = self.known.iter();
        all.filter_map(|(reporter, known)| known.expires_at(*reporter, timeout))
            .min()
    }

    pub fn expire(&mut self, now: Time, timeout: Span) {
        self.known.retain(|reporter, known| {
            let expires_at = known.expires_at(*reporter, timeout);
            known.is_expired |= expires_at.is_some_and(|at| at <= now);
            !known.is_expired || known.expects_record || self.pod.records(*reporter)
        });
    }

    /// Returns the records that the pod lacks, each with its value, and those that it no longer
    /// needs. A new name is recorded only while its program is `asking`, and so is known to live.
    pub fn record_changes(
        &self,
        takes_tasks: bool,
        asking: Option<Reporter>,
    ) -> BTreeMap<Reporter, Option<u32>> {
        let is_needed = |reporter: Reporter| {
            let known = self.known.get(&reporter);
            // Writing an expected record is the way to learn the outcome of an earlier patch.
            known.is_some_and(|known| !known.has_left(reporter) || known.expects_record)
        };
        let recorded = self.pod.reporters.iter().flat_map(BTreeMap::keys);
        let unneeded = recorded.filter(|it| !self.pod.records(**it) || !is_needed(**it));
        let missing = self.known.iter().filter(|(reporter, known)| {
            let is_live = !reporter.is_named() || asking == Some(**reporter);
            let is_new = takes_tasks && is_live && !self.is_stopped(**reporter);
            (is_new || known.was_recorded) && is_needed(**reporter) && !self.pod.records(**reporter)
        });
        let missing = missing.map(|(it, _)| (*it, Some(self.pod.restarts(it.container))));
        unneeded.map(|it| (*it, None)).chain(missing).collect()
    }
}
