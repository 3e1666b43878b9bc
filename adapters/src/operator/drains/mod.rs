//! `surviveDrains`: blocks the eviction of a Fleet's pods, and labels those on nodes that are about to be
//! drained, which the controller then replaces (MOVE).

mod disruption_budget;
mod nodes;
mod watch;

use self::{
    disruption_budget::{DisruptionBudget, Summary},
    nodes::BareNode,
    watch::{SharedWatch, State},
};
use super::{
    pods::Pods,
    settings::{GROUP, Spec},
};
use crate::{api::labels, kube::shared::objects::Objects};
use evenkeel_core::{ExecutorId, ExecutorState, Snapshot};
use kube::Api;
use serde_json::{Value, json};
use std::{collections::BTreeMap, time::Duration};
use tokio::{sync::watch::Receiver, time::timeout};

/// How long a Fleet waits for the first lists, so that its budget exists before its first task.
const LIST_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum number of pods that the status names.
const MAX_NAMED: usize = 5;
pub(super) const NOT_PERMITTED: &str = "NotPermitted";

/// The marked nodes and the budgets, for all Fleets.
pub(super) struct Watches {
    nodes: SharedWatch<()>,
    budgets: SharedWatch<Summary>,
}

impl Watches {
    pub fn new() -> Self {
        Self {
            nodes: SharedWatch::new(),
            budgets: SharedWatch::new(),
        }
    }

    /// Follows the nodes, and the budgets in `namespace` or in all namespaces. Never returns.
    pub async fn run(&self, objects: &Objects, namespace: Option<&str>) {
        let client = objects.read_only_client();
        let budgets = match namespace {
            Some(namespace) => Api::namespaced(client.clone(), namespace),
            None => Api::all(client.clone()),
        };
        let marked = |node: BareNode| node.is_marked().then_some(());
        tokio::join!(
            self.nodes.run(Api::all(client), marked),
            self.budgets.run(budgets, |it| Some(Summary::of(it))),
        );
    }
}

/// The input for a Fleet's conditions about drains.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) enum DrainStatus {
    /// The Fleet does not use the feature, and has no budget.
    Off,
    #[default]
    Unknown,
    On {
        /// The reason and the message why drains don't work as they should.
        problem: Option<(&'static str, String)>,
        /// The pods on marked nodes, with what each waits for.
        delay: Option<String>,
    },
}

impl DrainStatus {
    fn is_not_permitted(&self) -> bool {
        matches!(
            self,
            Self::On {
                problem: Some((NOT_PERMITTED, _)),
                ..
            }
        )
    }
}

struct Subscription {
    nodes: Receiver<State<()>>,
    budgets: Receiver<State<Summary>>,
}

pub(super) struct Drains {
    budget: DisruptionBudget,
    subscription: Option<Subscription>,
    /// For each marked node, the newest worker at the time when the mark was first seen.
    newest_at_mark: BTreeMap<String, Option<(u32, u32)>>,
    pub status: DrainStatus,
}

fn age_rank(id: ExecutorId) -> (u32, u32) {
    (id.incarnation, id.sequence)
}

async fn current<T: Clone>(state: &mut Receiver<State<T>>) -> State<T> {
    let is_listed = state.wait_for(|state| !matches!(state, State::Unknown));
    drop(timeout(LIST_TIMEOUT, is_listed).await);
    state.borrow_and_update().clone()
}

impl Drains {
    /// `may_have_budget` says whether the Fleet has used the feature under an earlier operator.
    pub fn new(pods: Pods, owner: Value, may_have_budget: bool) -> Self {
        Self {
            budget: DisruptionBudget { pods, owner },
            subscription: None,
            newest_at_mark: BTreeMap::new(),
            status: match may_have_budget {
                true => DrainStatus::Unknown,
                false => DrainStatus::Off,
            },
        }
    }

    /// Waits until the set of marked nodes changes. Cancellation-safe.
    pub async fn nodes_changed(&mut self) {
        if let Some(subscription) = &mut self.subscription
            && subscription.nodes.changed().await.is_ok()
        {
            return;
        }
        std::future::pending().await
    }

    /// Updates the budget and the labels. Returns the reason and the note of each new Event.
    pub async fn poll(&mut self, spec: &Spec, snapshot: &Snapshot) -> Vec<(&'static str, String)> {
        if !self.budget.pods.context.term.is_active() {
            return Vec::new();
        }
        let status = match spec.survives_drains {
            true => self.protect(spec, snapshot).await,
            false => self.turn_off(snapshot).await,
        };
        let Some(status) = status else {
            return Vec::new();
        };
        let (old_problem, old_delay) = match std::mem::replace(&mut self.status, status.clone()) {
            DrainStatus::On { problem, delay } => (problem, delay),
            _ => (None, None),
        };
        let DrainStatus::On { problem, delay } = status else {
            return Vec::new();
        };
        let problem = problem.filter(|it| Some(it) != old_problem.as_ref());
        let delay = delay.filter(|_| old_delay.is_none());
        let problem = problem.map(|(_, message)| ("NoDrainProtection", message));
        let delay = delay.map(|message| ("DelayingDrain", message));
        problem.into_iter().chain(delay).collect()
    }

    /// Deletes the budget of a Fleet that is gone. Garbage collection would keep it with orphaned pods.
    pub async fn finish(&self) {
        if self.status != DrainStatus::Off && self.budget.pods.context.term.is_active() {
            let _ = self.budget.delete().await;
        }
    }

    async fn turn_off(&mut self, snapshot: &Snapshot) -> Option<DrainStatus> {
        (self.subscription, self.newest_at_mark) = Default::default();
        self.label_pods(snapshot, |_, _| false).await;
        if self.status == DrainStatus::Off {
            return None;
        }
        Some(match self.budget.delete().await {
            Err(error) if !self.status.is_not_permitted() => DrainStatus::On {
                problem: Some(self.stuck_budget(&error.message)),
                delay: None,
            },
            _ => DrainStatus::Off,
        })
    }

    fn stuck_budget(&self, error: &str) -> (&'static str, String) {
        let name = self.budget.name();
        let message =
            format!("delete PodDisruptionBudget {name}, which blocks every drain: {error}");
        ("StaleBudget", message)
    }

    async fn protect(&mut self, spec: &Spec, snapshot: &Snapshot) -> Option<DrainStatus> {
        let watches = &self.budget.pods.context.drains;
        let subscription = self.subscription.get_or_insert_with(|| Subscription {
            nodes: watches.nodes.subscribe(),
            budgets: watches.budgets.subscribe(),
        });
        let nodes = current(&mut subscription.nodes).await;
        let budgets = current(&mut subscription.budgets).await;
        let template = spec.settings.file.groups[GROUP].template.value();
        let (problem, marked) = match (nodes, budgets) {
            (State::Known(nodes), State::Known(budgets)) => {
                let marked = nodes.keys().map(|(_, name)| name.clone()).collect();
                (self.keep_budget(template, &budgets).await, marked)
            }
            (State::Forbidden(refusal), _) | (_, State::Forbidden(refusal)) => {
                // Workers that are already moving finish without the permissions.
                if snapshot
                    .executors()
                    .any(|(_, it)| it.worker().displaced && !it.counts())
                {
                    return None;
                }
                (Some(self.give_up_budget(&refusal).await), Vec::new())
            }
            _ => return None,
        };
        let newest = snapshot.executors().map(|(id, _)| age_rank(id)).max();
        self.newest_at_mark.retain(|node, _| marked.contains(node));
        for node in marked {
            self.newest_at_mark.entry(node).or_insert(newest);
        }
        // A replacement that can start on the marked node must stay, or it would be replaced forever.
        let may_return = nodes::ignores_marks(template);
        let is_displaced = |id: ExecutorId, node: &str| {
            let newest = self.newest_at_mark.get(node);
            newest.is_some_and(|newest| !may_return || Some(age_rank(id)) <= *newest)
        };
        self.label_pods(snapshot, is_displaced).await;
        let delay = self.describe_delay(snapshot, is_displaced);
        Some(DrainStatus::On { problem, delay })
    }

    /// Removes the budget, which would block drains forever while the operator cannot see them.
    async fn give_up_budget(&self, refusal: &str) -> (&'static str, String) {
        let advice = "install the operator with the chart's value surviveDrains=true";
        let not_permitted = (NOT_PERMITTED, format!("{advice}: {refusal}"));
        if self.status.is_not_permitted() {
            return not_permitted;
        }
        match self.budget.delete().await {
            Err(error) if self.status != DrainStatus::Off => self.stuck_budget(&error.message),
            _ => not_permitted,
        }
    }

    /// Creates or repairs the budget. Returns the problem, if there is one.
    async fn keep_budget(
        &self,
        template: &Value,
        budgets: &BTreeMap<(String, String), Summary>,
    ) -> Option<(&'static str, String)> {
        let ((namespace, fleet), name) = (&self.budget.pods.fleet, self.budget.name());
        let own = budgets.get(&(namespace.clone(), name.clone()));
        if own.is_some_and(|it| it.fleet.as_ref() != Some(fleet)) {
            let message = format!("rename PodDisruptionBudget {name}, whose name the Fleet needs");
            return Some(("ConflictingBudget", message));
        }
        if let Err(error) = self.budget.ensure(own).await {
            let message = format!("cannot write PodDisruptionBudget {name}: {error}");
            return Some(("BudgetFailed", message));
        }
        let pod_labels = template["metadata"]["labels"].clone();
        let mut pod_labels: BTreeMap<_, _> = serde_json::from_value(pod_labels).unwrap_or_default();
        pod_labels.insert(labels::FLEET.to_owned(), fleet.clone());
        pod_labels.insert(labels::GROUP.to_owned(), GROUP.to_owned());
        let ((_, other), _) = budgets
            .range((namespace.clone(), String::new())..)
            .take_while(|((other, _), _)| other == namespace)
            .find(|((_, other), budget)| *other != name && budget.selects(&pod_labels))?;
        let message = format!(
            "PodDisruptionBudget {other} also selects the Fleet's pods, and kubectl drain fails for \
             a pod with two budgets; delete it, or narrow its selector"
        );
        Some(("ConflictingBudget", message))
    }

    async fn label_pods(
        &self,
        snapshot: &Snapshot,
        is_displaced: impl Fn(ExecutorId, &str) -> bool,
    ) {
        for (id, worker) in snapshot.executors().filter(|(_, worker)| worker.counts()) {
            let wanted = worker.node().is_some_and(|node| is_displaced(id, node));
            if let Some(uid) = worker.uid().filter(|_| wanted != worker.worker().displaced) {
                let label = json!({labels::DISPLACED: wanted.then_some("true")});
                let patch = json!({"metadata": {"uid": uid.to_string(), "labels": label}});
                if !self.budget.pods.patch(id, &patch).await {
                    break;
                }
            }
        }
    }

    fn describe_delay(
        &self,
        snapshot: &Snapshot,
        is_displaced: impl Fn(ExecutorId, &str) -> bool,
    ) -> Option<String> {
        let describe = |(id, worker): (ExecutorId, ExecutorState<'_>)| {
            let node = worker.node()?;
            self.newest_at_mark.get(&**node)?;
            let waits_for = match worker.counts() {
                _ if worker.has_ended() => return None,
                true if is_displaced(id, node) => "its replacement",
                true => "someone to delete it, because its template ignores the cordon",
                false => "the end of its tasks",
            };
            let pod = self.budget.pods.name(id);
            Some(format!("pod {pod} on node {node} waits for {waits_for}"))
        };
        let mut pods = snapshot.executors().filter_map(describe);
        let mut parts: Vec<_> = pods.by_ref().take(MAX_NAMED).collect();
        let more = pods.count();
        parts.extend((more > 0).then(|| format!("{more} more pods wait")));
        (!parts.is_empty()).then(|| parts.join("; "))
    }
}
