//! Derives a Fleet's conditions about its workers, and the values of its metrics.

use super::{
    contact::Silence,
    is_live,
    machine::{FleetOperator, is_probed},
    probes::Intake,
    protection::{NO_WEBHOOK, Status},
    worker::is_in_crash_loop,
};
use crate::{
    Snapshot,
    plan::Class,
    types::{ExecutorId, Name, Span, Time},
};

/// The reason why a Fleet is not Ready while outdated workers may take tasks.
pub const TAKES_TASKS: &str = "OldReleaseTakesTasks";
const NO_REPORTS: &str = "no worker with the current template has reported or responded to a \
                          probe; without a probe, such workers are removed as in a Deployment";
const LATE_PROBES: &str = "the operator cannot probe every worker every 5 seconds, because too many \
                           respond slowly or it lacks CPU time; a worker without a recent answer \
                           counts as busy";

/// The status, the reason and the message of a condition.
pub type Condition = (bool, &'static str, String);

/// The errors that the operator has met in a Fleet's requests.
#[derive(Clone, Debug, Default)]
pub struct Errors {
    /// Why the latest probe of some worker has failed.
    pub probe: Option<String>,
    /// A worker whose reports were recently refused, and why.
    pub refused: Option<(ExecutorId, &'static str)>,
}

/// The state of a Fleet's workers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Conditions {
    /// The condition `Reporting`.
    pub reporting: Condition,
    /// The condition `DrainProtection`, if it is known.
    pub drain_protection: Option<Condition>,
    /// The condition `DelayingDrain`, unless it is unknown or the Fleet has no protection.
    pub delaying_drain: Option<Condition>,
    /// Why outdated workers may still take tasks, which keeps the Fleet from being Ready.
    pub old_release: Option<String>,
    /// An outdated pod whose first probe since it was chosen has not finished.
    pub unconfirmed_pod: Option<Name>,
    /// The error that best explains why workers are not available.
    pub error: Option<String>,
    /// Whether the workers can take over the tasks of a Deployment, because one of them reports.
    pub has_reporting_worker: bool,
    /// Whether the operator has recently refused a report.
    pub refuses_reports: bool,
    /// The number of terminating workers that finish their tasks after SIGTERM.
    pub terminating: u64,
    /// The number of workers that should report, and have not for 30 seconds.
    pub silent: u64,
    /// The duration of the longest drain.
    pub longest_drain: Span,
    /// The longest time for which a drain has kept a pod on a node that it has to leave.
    pub longest_eviction: Span,
}

/// Names the first of some pods, and counts them.
fn subject(pods: &[Name], adjective: &str) -> Option<(String, bool)> {
    Some(match pods {
        [] => return None,
        [pod] => (format!("the {adjective}pod {pod}"), true),
        [pod, ..] => (
            format!("{} {adjective}pods, such as {pod},", pods.len()),
            false,
        ),
    })
}

impl FleetOperator {
    /// Describes the workers. The counts are zero while the controller is not acting.
    #[must_use]
    pub fn conditions(&self, now: Time, snapshot: &Snapshot, errors: &Errors) -> Conditions {
        let mut conditions = Conditions::default();
        let (mut unreachable, mut undrained, mut unheard) = (Vec::new(), Vec::new(), Vec::new());
        let mut has_reported = self.memory.reporting.contains(&self.spec.template);
        let mut has_workers = false;
        for (id, worker) in snapshot.executors().filter(|_| snapshot.is_acting()) {
            let (name, is_current) = (
                || id.pod_name(&self.fleet),
                worker.template() == self.spec.template,
            );
            let drains_on_sigterm = self.memory.sigterm.contains(&worker.template());
            has_workers |= worker.counts();
            has_reported |= is_current && worker.is_registered();
            conditions.has_reporting_worker |= worker.counts() && worker.is_registered();
            let is_terminating = worker.class() == Some(Class::Terminating) && !worker.has_ended();
            conditions.terminating += u64::from(is_terminating && drains_on_sigterm);
            // A crash is the cause of the probe's error.
            if conditions.error.is_none()
                && is_current
                && worker.counts()
                && is_in_crash_loop(worker)
            {
                let pod = name();
                conditions.error = Some(format!(
                    "a container of pod {pod} has exited repeatedly (see kubectl describe pod {pod})"
                ));
            }
            if let Some(drain) = self
                .workers
                .get(&id)
                .and_then(|it| it.drain)
                .filter(|_| is_live(worker))
            {
                let evicted = drain.evicted_since.map_or(Span(0), |at| now.since(at));
                conditions.longest_drain = conditions.longest_drain.max(now.since(drain.since));
                conditions.longest_eviction = conditions.longest_eviction.max(evicted);
            }
            if let Some((_, silence)) = self.silence(id, worker).filter(|(at, _)| *at <= now) {
                conditions.silent += 1;
                unreachable.extend((silence == Silence::Unreachable).then(name));
                unheard.extend((silence != Silence::Expected && !is_current).then(name));
            }
            if !is_current && is_probed(&self.spec, &self.memory, worker) {
                match self.probes.intake(id, worker) {
                    Intake::Stopped => {}
                    Intake::Continues if !drains_on_sigterm => undrained.push(name()),
                    _ => drop(conditions.unconfirmed_pod.get_or_insert_with(name)),
                }
            }
        }
        let late = self.probes.was_behind(now).then_some(LATE_PROBES);
        let probe_error =
            Vec::from_iter(late.into_iter().chain(errors.probe.as_deref())).join("; ");
        let probe_error = Some(probe_error).filter(|it| !it.is_empty());
        conditions.refuses_reports = errors.refused.is_some();
        conditions.has_reporting_worker &= !conditions.refuses_reports;
        conditions.old_release = self.describe_old_release(&undrained, &unheard);
        conditions.reporting = match (
            errors.refused,
            subject(&unreachable, ""),
            probe_error.clone(),
        ) {
            (Some((id, cause)), ..) => {
                let pod = id.pod_name(&self.fleet);
                let message = format!("reports for pod {pod} are refused, because {cause}");
                (false, "ReportsRefused", message)
            }
            (_, Some((pods, _)), _) => {
                let message = format!(
                    "the reports of {pods} no longer arrive, so a removal sends SIGTERM; check the \
                     network policies, or replace pods that have the URL of an earlier operator"
                );
                (false, "WorkersUnreachable", message)
            }
            (_, _, error) if has_reported => (true, "WorkersReport", error.unwrap_or_default()),
            (_, _, Some(error)) => (false, "ProbeFailed", error),
            _ => (false, "NoReports", NO_REPORTS.to_owned()),
        };
        self.describe_drains(
            &mut conditions,
            has_workers && !has_reported,
            probe_error.as_deref(),
        );
        conditions.error = conditions.error.or(probe_error);
        conditions
    }

    fn describe_old_release(&self, undrained: &[Name], unheard: &[Name]) -> Option<String> {
        if let Some((pods, is_one)) = subject(undrained, "outdated ") {
            let remedy = match self.spec.drains_on_sigterm {
                true => {
                    "drainBy: SIGTERM does not apply to releases from before the one that set it, so \
                     wait until a poll finds such a pod idle, or delete it"
                }
                false => {
                    "set drainBy: SIGTERM if the workers finish their tasks on that signal, or give \
                     them a probe.drain that succeeds"
                }
            };
            let verb = if is_one { "takes" } else { "take" };
            return Some(format!("{pods} still {verb} tasks; {remedy}"));
        }
        let (pods, _) = subject(unheard, "outdated ")?;
        Some(format!(
            "{pods} stopped reporting before the reply stop, and may still take tasks; check the \
             network policies, set busyTimeout, or delete such pods"
        ))
    }

    fn describe_drains(
        &self,
        conditions: &mut Conditions,
        is_silent: bool,
        probe_error: Option<&str>,
    ) {
        let (problem, delay) = match self.protection.status.clone() {
            Status::On { problem, delay } => (problem, delay),
            Status::Off => {
                let message =
                    "the operator runs without its webhook, so an eviction interrupts a task";
                conditions.drain_protection = Some((false, NO_WEBHOOK, message.to_owned()));
                return;
            }
            Status::Unknown => return,
        };
        let problem = problem.or(is_silent.then(|| ("NoReports", NO_REPORTS.to_owned())));
        conditions.drain_protection = Some(match problem {
            Some((reason, message)) => (false, reason, message),
            None => (true, "Protected", String::new()),
        });
        conditions.delaying_drain = Some(match (delay, probe_error) {
            (Some(pods), Some(error)) => (true, "WorkersOnNode", format!("{pods}; {error}")),
            (Some(pods), None) => (true, "WorkersOnNode", pods),
            (None, _) => (false, "NoDrain", String::new()),
        });
    }

    /// Describes the current workers for a new release, or returns `None` if they are not known yet.
    #[must_use]
    pub fn current_workers(&self, snapshot: &Snapshot) -> Option<Workers> {
        let current = || snapshot.executors().filter(|(_, worker)| worker.counts());
        let ready = |template: u64| {
            let workers =
                current().filter(|(_, it)| it.is_pod_ready() && it.template() == template);
            workers.count()
        };
        snapshot.is_acting().then(|| match current().next() {
            None => Workers::None,
            _ if ready(self.spec.template) > self.spec.previous_template.map_or(0, ready) => {
                Workers::MostlyOutgoing
            }
            _ if self.spec.previous_template.is_none()
                && current().any(|(_, it)| it.is_pod_ready()) =>
            {
                Workers::Earlier
            }
            _ => Workers::Other,
        })
    }
}

/// Which workers a Fleet has when its template changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workers {
    /// It has none.
    None,
    /// More of them are Ready with the outgoing template than with the previous one.
    MostlyOutgoing,
    /// All Ready ones have an earlier template whose spec is lost, as after a restore.
    Earlier,
    /// It has others.
    Other,
}
