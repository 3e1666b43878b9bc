//! SERVICE: decides whether a report comes from its worker, and whether a silent worker can still
//! reach the operator.
//!
//! A worker may be silent during a task, so silence alone shows nothing. It does if the worker was
//! idle, has the address of another operator, or belongs to a template that reports steadily.

use crate::{
    Snapshot,
    observed::{Reporter, WorkReport, WorkerPod},
    types::{ExecutorId, Span, Time},
    work::{WorkReply, WorkState},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A worker that has not reported for this long is silent.
pub const SILENCE: Span = Span::seconds(30);
/// How many `busy` reports at the interval of the `idle` reports show that a timer sends them.
const STEADY_REPORTS: u8 = 8;
/// One reply may be lost, so only this many show that a program has received `stop`.
const RECEIVED_STOPS: u8 = 2;
const MAX_PROGRAMS: usize = 256;

/// The pod from which a report says that it comes. The kubelet fills in these values, so they differ
/// in a copy of the pod. A value is missing if the pod predates it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Origin<'a> {
    /// The pod's name.
    pub name: Option<&'a str>,
    /// The pod's namespace.
    pub namespace: Option<&'a str>,
    /// The pod's UID.
    pub uid: Option<&'a str>,
}

impl Origin<'_> {
    /// Returns whether the pod is a copy of a worker's pod, as a restore or `kubectl debug` makes. No
    /// Fleet of this operator removes it, so it may work, and its reports are ignored.
    #[must_use]
    pub fn is_copy(&self, (namespace, fleet): (&str, &str), id: ExecutorId) -> bool {
        self.name.is_some_and(|name| name != &*id.pod_name(fleet))
            || self.namespace.is_some_and(|it| it != namespace)
    }

    /// Returns whether the controller knows another pod of that name. It may yet see this one, so the
    /// report gets the reply `wait`, and is ignored.
    #[must_use]
    pub fn is_namesake(&self, snapshot: &Snapshot, id: ExecutorId) -> bool {
        let known = snapshot.executor(id).and_then(|it| it.uid().cloned());
        (self.uid.zip(known)).is_some_and(|(uid, known)| known != uid.into())
    }
}

/// How the workers of a template report during their tasks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Habit {
    /// A worker has repeated `busy` at the interval at which the workers repeat `idle`.
    Steady,
    /// A busy worker has been silent, and has then reported again. This overrides `Steady`.
    Pauses,
}

/// Whether a silent worker can reach the operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Silence {
    /// The worker is finishing a task, as far as is known.
    Expected,
    /// The worker has reported `busy` repeatedly, but it may have done so before each task.
    Suspicious,
    /// The worker would have reported if it could.
    Unreachable,
}

#[derive(Clone, Copy, Debug)]
struct Program {
    state: WorkState,
    sequence: Option<u64>,
    at: Time,
    /// The number of `busy` reports in a row, and of those that have come at the steady interval.
    busy_reports: u8,
    steady_reports: u8,
    stops: u8,
}

/// The reports that this operator has had from one pod.
#[derive(Clone, Debug, Default)]
pub(super) struct Contact {
    heard_at: Time,
    restarts: Option<u32>,
    programs: BTreeMap<Option<Reporter>, Program>,
}

impl Contact {
    /// Records a report, and returns what it shows about its template. `idle_interval` is that
    /// template's, and the operator has listened without a gap since `listens_since`.
    pub fn on_report(
        &mut self,
        (now, listens_since): (Time, Time),
        (report, reply): (WorkReport, WorkReply),
        idle_interval: &mut Option<Span>,
    ) -> Option<Habit> {
        self.heard_at = now;
        let reporter = report.source.reporter();
        let known = self.programs.get_mut(&reporter);
        let is_late = |it: &Program| report.sequence < it.sequence && now < it.at.after(SILENCE);
        if let Some(program) = known.filter(|it| is_late(it)) {
            // The report may instead come from a restart that the watch has not shown yet.
            if report.state == WorkState::Busy {
                program.state = WorkState::Busy;
            }
            return None;
        }
        let before = self.programs.remove(&reporter);
        let mut program = Program {
            state: report.state,
            sequence: report.sequence,
            at: now,
            // A program that has to wait repeats its request for a task.
            busy_reports: u8::from(report.state == WorkState::Busy && reply != WorkReply::Wait),
            steady_reports: 0,
            stops: (before.map_or(0, |it| it.stops))
                .saturating_add((reply == WorkReply::Stop).into()),
        };
        let mut habit = None;
        if let Some(before) = before.filter(|it| it.at >= listens_since) {
            let gap = now.since(before.at);
            match (before.state, report.state) {
                (WorkState::Busy, _) if gap >= SILENCE => habit = Some(Habit::Pauses),
                (WorkState::Idle, WorkState::Idle) if reply == WorkReply::Continue => {
                    *idle_interval = Some(gap);
                }
                (WorkState::Busy, WorkState::Busy) if reply != WorkReply::Wait => {
                    program.busy_reports = before.busy_reports.saturating_add(1);
                    let percent = idle_interval.and_then(|it| (gap.0 * 100).checked_div(it.0));
                    program.steady_reports = match percent {
                        // The start of a task causes a report between the periodic ones.
                        Some(..90) => before.steady_reports,
                        Some(90..=110) => before.steady_reports.saturating_add(1),
                        _ => 0,
                    };
                    habit = (program.steady_reports >= STEADY_REPORTS).then_some(Habit::Steady);
                }
                _ => {}
            }
        }
        let has_left =
            report.state == WorkState::Drained && reporter.is_some_and(Reporter::is_named);
        if !has_left && self.programs.len() < MAX_PROGRAMS {
            self.programs.insert(reporter, program);
        }
        habit
    }

    /// A restarted program does not know that its predecessor has received `stop`.
    pub fn observe_restarts(&mut self, restarts: Option<u32>) {
        if std::mem::replace(&mut self.restarts, restarts) != restarts {
            self.programs
                .values_mut()
                .for_each(|it| (it.stops, it.sequence) = (0, None));
        }
    }

    /// Returns from when the pod is silent, unless it reports before.
    pub fn silent_at(&self, listens_since: Time) -> Time {
        self.heard_at.max(listens_since).after(SILENCE)
    }

    /// Returns whether the pod records a program that has not reported to this operator.
    fn has_unheard_program(&self, pod: &WorkerPod) -> bool {
        let mut recorded = pod.reporters.iter().flat_map(BTreeMap::keys);
        recorded.any(|it| pod.records(*it) && !self.programs.contains_key(&Some(*it)))
    }

    /// Interprets the pod's silence. With `is_misdirected`, it has another operator's address.
    pub fn interpret(
        &self,
        pod: Option<&WorkerPod>,
        habit: Option<Habit>,
        is_misdirected: bool,
    ) -> Silence {
        let programs = || self.programs.values();
        let all = |holds: fn(&Program) -> bool| !self.programs.is_empty() && programs().all(holds);
        let may_hide_task = pod.is_some_and(|it| self.has_unheard_program(it));
        if all(|it| it.stops >= RECEIVED_STOPS || it.state == WorkState::Drained) {
            Silence::Expected
        } else if is_misdirected
            || habit == Some(Habit::Steady)
            || all(|it| it.state != WorkState::Busy) && !may_hide_task
        {
            Silence::Unreachable
        } else if programs().any(|it| it.busy_reports > 1) {
            Silence::Suspicious
        } else {
            Silence::Expected
        }
    }
}
