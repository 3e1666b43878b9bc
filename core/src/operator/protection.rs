//! MOVE: decides about a Fleet's disruption budget, and which workers have to leave their nodes.
//!
//! With the webhook, the budget covers the evicted pods. Without it, a standing budget can block all
//! evictions, and the pods on marked nodes get a label, so that the controller replaces them.

use super::{
    command::{Command, Write},
    inputs::{Budgets, Coverage, Listed, Mark, Method, Spec, Surroundings, Written},
    writes::Outbox,
};
use crate::{
    ExecutorState, Snapshot,
    types::{ExecutorId, Name, Span, Time},
};
use std::collections::BTreeMap;

/// The reason of the condition `DrainProtection` if the operator lacks a permission.
pub const NOT_PERMITTED: &str = "NotPermitted";
/// Its reason if the operator has neither the webhook nor a budget.
pub const NO_WEBHOOK: &str = "NoWebhook";
/// How long a budget stays without an evicted pod. The webhook creates it before it labels the pod.
const UNUSED_BUDGET_LIFETIME: Span = Span::seconds(4);
/// Maximum number of pods that the status names.
const MAX_NAMED: usize = 5;
const END_OF_TASKS: &str = "the end of its tasks";

/// The reason and the message why drains don't work as they should.
type Problem = (&'static str, String);

/// The input for a Fleet's conditions about drains.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) enum Status {
    /// The Fleet has neither the webhook nor a budget.
    Off,
    #[default]
    Unknown,
    On {
        problem: Option<Problem>,
        /// The pods that delay a drain, with what each waits for.
        delay: Option<String>,
    },
}

#[derive(Clone, Debug, Default)]
pub(super) struct Protection {
    fleet: Name,
    /// For each marked node, its mark, and the newest worker at the time when that was first seen.
    marks: BTreeMap<Name, (Mark, Option<(u32, u32)>)>,
    /// Whether a budget may exist that no watch shows.
    may_have_budget: bool,
    /// Since when the budget has covered no evicted pod.
    unused_since: Option<Time>,
    /// The latest write of the budget, and its error, if it has failed.
    failure: Option<(Option<Coverage>, String)>,
    pub status: Status,
}

fn age_rank(id: ExecutorId) -> (u32, u32) {
    (id.incarnation, id.sequence)
}

fn not_permitted(refusal: &str) -> Problem {
    let advice = "grant the operator the permissions that the chart has for its drainProtection";
    (NOT_PERMITTED, format!("{advice}: {refusal}"))
}

/// Returns the name of a Fleet's budget.
#[must_use]
pub fn budget_name(fleet: &str) -> String {
    format!("evenkeel-{fleet}")
}

impl Protection {
    pub fn new(fleet: Name, may_have_budget: bool) -> Self {
        Self {
            fleet,
            may_have_budget,
            ..Self::default()
        }
    }

    pub fn observe_nodes(&mut self, snapshot: &Snapshot, surroundings: &Surroundings) {
        let nodes = match &surroundings.nodes {
            Listed::Known(nodes) => nodes,
            Listed::Forbidden(_) => return self.marks.clear(),
            Listed::Unknown => return,
        };
        (self.marks).retain(|node, (mark, _)| nodes.get(node) == Some(mark));
        if self.marks.len() < nodes.len() {
            let newest = snapshot.executors().map(|(id, _)| age_rank(id)).max();
            for (node, mark) in nodes.iter() {
                self.marks.entry(node.clone()).or_insert((*mark, newest));
            }
        }
    }

    /// Returns the mark of a worker's node, and whether the worker was created before it. A
    /// replacement that has started on a marked node must stay, or it would be replaced forever.
    fn mark_of(&self, id: ExecutorId, worker: ExecutorState<'_>) -> Option<(Mark, bool)> {
        let (mark, newest) = self.marks.get(worker.node()?)?;
        Some((*mark, Some(age_rank(id)) <= *newest))
    }

    pub fn is_doomed(&self, id: ExecutorId, worker: ExecutorState<'_>) -> bool {
        self.mark_of(id, worker) == Some((Mark::Doomed, true))
    }

    /// Returns whether a current worker has to be moved, or `None` if its label is to stay.
    pub fn is_displaced(
        &self,
        (spec, surroundings): (&Spec, &Surroundings),
        id: ExecutorId,
        worker: ExecutorState<'_>,
    ) -> Option<bool> {
        match spec.method {
            Method::None => Some(false),
            Method::Webhook => (surroundings.webhook == Some(Ok(()))).then_some(false),
            Method::StandingBudget => match (&surroundings.nodes, &surroundings.budgets) {
                (Listed::Known(_), Listed::Known(_)) => {
                    let mark = self.mark_of(id, worker);
                    Some(mark.is_some_and(|(_, is_older)| is_older || !spec.ignores_marks))
                }
                (Listed::Forbidden(_), _) | (_, Listed::Forbidden(_)) => Some(false),
                _ => None,
            },
        }
    }

    pub fn run(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        (spec, surroundings): (&Spec, &Surroundings),
        outbox: &mut Outbox,
    ) {
        let status = match spec.method {
            Method::Webhook => self.support_webhook(now, snapshot, surroundings, outbox),
            Method::StandingBudget => self.block_evictions(snapshot, (spec, surroundings), outbox),
            Method::None => Some(match self.remove_unseen_budget(outbox) {
                None => Status::Off,
                problem => Status::On {
                    problem,
                    delay: None,
                },
            }),
        };
        let Some(status) = status else {
            return;
        };
        let (old_problem, old_delay) = match std::mem::replace(&mut self.status, status) {
            Status::On { problem, delay } => (problem, delay),
            _ => (None, None),
        };
        let Status::On { problem, delay } = &self.status else {
            return;
        };
        if let Some((_, message)) = problem.as_ref().filter(|_| *problem != old_problem) {
            outbox.push(Command::Warn("NoDrainProtection", message.clone()));
        }
        if let Some(message) = delay.as_ref().filter(|_| old_delay.is_none()) {
            outbox.push(Command::Warn("DelayingDrain", message.clone()));
        }
    }

    pub fn on_written(&mut self, coverage: Option<Coverage>, result: &Written) {
        self.may_have_budget = coverage.is_some() || result.error().is_some();
        self.failure = result.error().map(|error| (coverage, error.to_owned()));
    }

    /// Sends a write of the budget. Returns the problem if the last such write has failed.
    fn write(&mut self, coverage: Option<Coverage>, outbox: &mut Outbox) -> Option<Problem> {
        outbox.send(Write::Budget(coverage));
        let (_, error) = self.failure.as_ref().filter(|it| it.0 == coverage)?;
        let name = budget_name(&self.fleet);
        Some(match coverage {
            Some(_) => (
                "BudgetFailed",
                format!("cannot write PodDisruptionBudget {name}: {error}"),
            ),
            None => (
                "StaleBudget",
                format!("delete PodDisruptionBudget {name}, which blocks every drain: {error}"),
            ),
        })
    }

    fn remove_unseen_budget(&mut self, outbox: &mut Outbox) -> Option<Problem> {
        self.may_have_budget.then(|| self.write(None, outbox))?
    }

    fn keep(
        &mut self,
        coverage: Coverage,
        budgets: &Budgets,
        outbox: &mut Outbox,
    ) -> Option<Problem> {
        if budgets.is_name_taken {
            let name = budget_name(&self.fleet);
            let message = format!("rename PodDisruptionBudget {name}, whose name the Fleet needs");
            return Some(("ConflictingBudget", message));
        }
        let is_due = budgets.own != Some(coverage) || budgets.is_altered;
        self.may_have_budget |= budgets.own.is_some();
        is_due.then(|| self.write(Some(coverage), outbox))?
    }

    /// Keeps the budget for exactly as long as there are evicted pods, because some managed upgrades
    /// refuse to begin while one exists. A standing budget stays until the webhook is known to work.
    fn support_webhook(
        &mut self,
        now: Time,
        snapshot: &Snapshot,
        surroundings: &Surroundings,
        outbox: &mut Outbox,
    ) -> Option<Status> {
        let evicted = snapshot.executors();
        let evicted = evicted.filter(|(_, it)| it.worker().evicted && !it.has_ended());
        let delay = list_pods(
            evicted.filter_map(|(id, worker)| self.describe_wait(id, worker, END_OF_TASKS)),
        );
        let problem = match &surroundings.budgets {
            Listed::Known(budgets) => {
                let is_unused = budgets.own.is_some() && delay.is_none();
                self.unused_since = is_unused.then(|| self.unused_since.unwrap_or(now));
                let is_old = |at: Time| now >= at.after(UNUSED_BUDGET_LIFETIME);
                match budgets.own {
                    Some(Coverage::All) if surroundings.webhook != Some(Ok(())) => None,
                    _ if delay.is_some() => self.keep(Coverage::Evicted, budgets, outbox),
                    _ if self.unused_since.is_some_and(is_old) => self.write(None, outbox),
                    _ => None,
                }
            }
            Listed::Forbidden(refusal) => Some(not_permitted(refusal)),
            Listed::Unknown => return None,
        };
        let error = surroundings.webhook.clone()?.err();
        let unreachable = error.map(|error| ("WebhookUnreachable", error));
        let blind = match &surroundings.nodes {
            Listed::Forbidden(refusal) => Some(not_permitted(refusal)),
            _ => None,
        };
        let problem = unreachable.or(problem).or(blind);
        Some(Status::On { problem, delay })
    }

    fn block_evictions(
        &mut self,
        snapshot: &Snapshot,
        (spec, surroundings): (&Spec, &Surroundings),
        outbox: &mut Outbox,
    ) -> Option<Status> {
        let problem = match (&surroundings.nodes, &surroundings.budgets) {
            (Listed::Known(_), Listed::Known(budgets)) => {
                let conflict = budgets.other.as_ref().map(|other| {
                    let message = format!(
                        "PodDisruptionBudget {other} also selects the Fleet's pods, and kubectl \
                         drain fails for a pod with two budgets; delete it, or narrow its selector"
                    );
                    ("ConflictingBudget", message)
                });
                self.keep(Coverage::All, budgets, outbox).or(conflict)
            }
            // The budget would block drains forever while the operator cannot see them.
            (Listed::Forbidden(refusal), _) | (_, Listed::Forbidden(refusal)) => {
                let mut workers = snapshot.executors();
                if workers.any(|(_, it)| it.worker().displaced && !it.counts()) {
                    return None;
                }
                let stuck = self.remove_unseen_budget(outbox);
                stuck.or_else(|| Some(not_permitted(refusal)))
            }
            _ => return None,
        };
        let describe = |(id, worker): (ExecutorId, ExecutorState<'_>)| {
            self.mark_of(id, worker)?;
            let is_displaced = self.is_displaced((spec, surroundings), id, worker);
            let waits_for = match worker.counts() {
                _ if worker.has_ended() => return None,
                true if is_displaced == Some(true) => "its replacement",
                true => "someone to delete it, because its template ignores the cordon",
                false => END_OF_TASKS,
            };
            self.describe_wait(id, worker, waits_for)
        };
        let delay = list_pods(snapshot.executors().filter_map(describe));
        Some(Status::On { problem, delay })
    }

    fn describe_wait(
        &self,
        id: ExecutorId,
        worker: ExecutorState<'_>,
        what: &str,
    ) -> Option<String> {
        let (pod, node) = (id.pod_name(&self.fleet), worker.node()?);
        Some(format!("pod {pod} on node {node} waits for {what}"))
    }
}

/// Joins the descriptions of the first pods, and counts the others.
fn list_pods(mut pods: impl Iterator<Item = String>) -> Option<String> {
    let mut parts: Vec<_> = pods.by_ref().take(MAX_NAMED).collect();
    let more = pods.count();
    parts.extend((more > 0).then(|| format!("{more} more pods wait")));
    (!parts.is_empty()).then(|| parts.join("; "))
}
