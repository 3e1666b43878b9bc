//! Updates the budget of one Fleet and the labels of its pods, and describes the result.

use super::{
    DrainStatus, NOT_PERMITTED, annotations,
    disruption_budget::{Coverage, DisruptionBudget, Summary},
    nodes,
};
use crate::{
    Context,
    pods::Pods,
    resource::Key,
    settings::{GROUP, Spec},
    shared_watch::State,
    status::Status,
};
use evenkeel_api::labels;
use evenkeel_core::{ExecutorId, ExecutorState, Snapshot};
use evenkeel_port::template::PodTemplate;
use serde::Deserialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, time::Duration};
use tokio::{
    sync::watch::Receiver,
    time::{Instant, timeout},
};

/// How long an update waits for the first lists.
const LIST_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a budget stays without an evicted pod. The webhook creates it before it labels the pod.
const UNUSED_BUDGET_LIFETIME: Duration = Duration::from_secs(4);
/// Maximum number of pods that the status names.
const MAX_NAMED: usize = 5;
const END_OF_TASKS: &str = "the end of its tasks";

/// How a Fleet's workers are protected.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Method {
    Webhook,
    StandingBudget,
    None,
}

/// The parts of the spec and of the operator's options that the protection depends on.
pub(super) struct Wanted {
    pub method: Method,
    template: PodTemplate,
    /// Whether the controller maintains the annotations for node autoscalers.
    protects_busy: bool,
}

impl Wanted {
    pub fn of(context: &Context, spec: &Spec) -> Self {
        let method = match context.webhook {
            Some(_) => Method::Webhook,
            None if context.options.standing_budgets || spec.survives_drains => {
                Method::StandingBudget
            }
            None => Method::None,
        };
        Self {
            method,
            template: spec.settings.file.groups[GROUP].template.clone(),
            protects_busy: spec.settings.file.config.shrinking.protect_busy,
        }
    }
}

type Budgets = BTreeMap<Key, Summary>;
/// The reason and the message of a false condition `DrainProtection`.
type Problem = (&'static str, String);

pub(super) struct Protection {
    budget: DisruptionBudget,
    nodes: Option<Receiver<State<()>>>,
    budgets: Option<Receiver<State<Summary>>>,
    /// For each marked node, the newest worker at the time when the mark was first seen.
    newest_at_mark: BTreeMap<String, Option<(u32, u32)>>,
    /// Since when the budget has covered no evicted pod.
    unused_since: Option<Instant>,
    pub status: DrainStatus,
    /// Whether the pods are annotated so that node autoscalers may evict them.
    pub allows_evictions: bool,
}

fn age_rank(id: ExecutorId) -> (u32, u32) {
    (id.incarnation, id.sequence)
}

async fn current<T: Clone>(state: &mut Receiver<State<T>>) -> State<T> {
    let is_listed = state.wait_for(|state| !matches!(state, State::Unknown));
    drop(timeout(LIST_TIMEOUT, is_listed).await);
    state.borrow_and_update().clone()
}

impl Protection {
    pub fn new(pods: Pods, owner: Value, stored: &Status) -> Self {
        let context = &pods.context;
        let is_used = context.webhook.is_some() || context.options.standing_budgets;
        Self {
            budget: DisruptionBudget { pods, owner },
            nodes: None,
            budgets: None,
            newest_at_mark: BTreeMap::new(),
            unused_since: None,
            status: match is_used || stored.may_have_budget() {
                true => DrainStatus::Unknown,
                false => DrainStatus::Off,
            },
            allows_evictions: stored.allows_evictions,
        }
    }

    pub async fn update(&mut self, wanted: Wanted, snapshot: &Snapshot) {
        if !self.budget.pods.context.term.is_active() {
            return;
        }
        if wanted.method != Method::Webhook {
            self.annotate_pods(&wanted, snapshot).await;
        }
        let status = match wanted.method {
            Method::Webhook => self.support_webhook(&wanted, snapshot).await,
            Method::StandingBudget => self.block_evictions(&wanted, snapshot).await,
            Method::None => self.turn_off(snapshot).await,
        };
        let Some(status) = status else {
            return;
        };
        let (old_problem, old_delay) = match std::mem::replace(&mut self.status, status) {
            DrainStatus::On { problem, delay } => (problem, delay),
            _ => (None, None),
        };
        let (DrainStatus::On { problem, delay }, events) = (&self.status, &self.budget.pods.events)
        else {
            return;
        };
        if let Some((_, message)) = problem.as_ref().filter(|_| *problem != old_problem) {
            events.warn("NoDrainProtection", message);
        }
        if let Some(message) = delay.as_ref().filter(|_| old_delay.is_none()) {
            events.warn("DelayingDrain", message);
        }
    }

    pub async fn finish(&self) {
        if self.status != DrainStatus::Off && self.budget.pods.context.term.is_active() {
            let _ = self.budget.delete().await;
        }
    }

    async fn turn_off(&mut self, snapshot: &Snapshot) -> Option<DrainStatus> {
        (self.nodes, self.budgets, self.newest_at_mark) = Default::default();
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

    fn stuck_budget(&self, error: &str) -> Problem {
        let name = self.budget.name();
        let message =
            format!("delete PodDisruptionBudget {name}, which blocks every drain: {error}");
        ("StaleBudget", message)
    }

    async fn current_budgets(&mut self) -> State<Summary> {
        let watch = &self.budget.pods.context.drains.budgets;
        current(self.budgets.get_or_insert_with(|| watch.subscribe())).await
    }

    /// Covers the evicted pods with a budget. Removes the protection of an earlier operator once the
    /// webhook is known to work.
    async fn support_webhook(
        &mut self,
        wanted: &Wanted,
        snapshot: &Snapshot,
    ) -> Option<DrainStatus> {
        let pods = self.budget.pods.clone();
        let health = pods.context.webhook.as_ref()?.health.subscribe();
        let health = (health.borrow().of(&pods.fleet)).map(|it| it.map_err(str::to_owned));
        let is_working = health == Some(Ok(()));
        let evicted = snapshot.executors();
        let evicted = evicted.filter(|(_, it)| it.worker().evicted && !it.has_ended());
        let delay =
            list_pods(evicted.filter_map(|(id, worker)| {
                Some(self.describe_wait(id, worker.node()?, END_OF_TASKS))
            }));
        let problem = match self.current_budgets().await {
            State::Known(budgets) => {
                self.cover_evicted(&budgets, delay.is_some(), is_working)
                    .await
            }
            State::Forbidden(refusal) => Some(not_permitted(&refusal)),
            State::Unknown => return None,
        };
        if is_working {
            self.label_pods(snapshot, |_, _| false).await;
            self.annotate_pods(wanted, snapshot).await;
        }
        let unreachable = health?.err().map(|error| ("WebhookUnreachable", error));
        let problem = unreachable.or(problem);
        Some(DrainStatus::On { problem, delay })
    }

    /// Keeps the budget for exactly as long as there are evicted pods, because some managed upgrades
    /// refuse to begin while such a budget exists.
    async fn cover_evicted(
        &mut self,
        budgets: &Budgets,
        has_evicted: bool,
        is_webhook_working: bool,
    ) -> Option<Problem> {
        let key = (self.budget.pods.fleet.0.clone(), self.budget.name());
        let own = budgets.get(&key).filter(|it| it.fleet.is_some());
        let is_unused = own.is_some() && !has_evicted;
        self.unused_since = is_unused.then(|| self.unused_since.unwrap_or_else(Instant::now));
        let is_new = (self.unused_since).is_some_and(|at| at.elapsed() < UNUSED_BUDGET_LIFETIME);
        match own {
            Some(own) if own.is_standing() && !is_webhook_working => None,
            _ if has_evicted => self.write_budget(Coverage::Evicted, budgets).await.err(),
            Some(_) if is_new => None,
            Some(_) => Some(self.stuck_budget(&self.budget.delete().await.err()?.message)),
            None => None,
        }
    }

    /// Gives the pods of earlier operators the annotations of new ones, if the method has changed.
    async fn annotate_pods(&mut self, wanted: &Wanted, snapshot: &Snapshot) {
        let allows_evictions = wanted.method == Method::Webhook;
        if self.allows_evictions == allows_evictions {
            return;
        }
        let patch = annotations::patch(wanted.template.value(), allows_evictions);
        for (id, worker) in snapshot.executors().filter(|_| !wanted.protects_busy) {
            let is_adopted = id.incarnation < snapshot.incarnation() && !worker.has_ended();
            if is_adopted && self.budget.pods.patch(id, &patch).await.is_error() {
                return;
            }
        }
        self.allows_evictions = allows_evictions;
    }

    /// Keeps the standing budget, and labels the pods on marked nodes.
    async fn block_evictions(
        &mut self,
        wanted: &Wanted,
        snapshot: &Snapshot,
    ) -> Option<DrainStatus> {
        let watch = &self.budget.pods.context.drains.nodes;
        let nodes = current(self.nodes.get_or_insert_with(|| watch.subscribe())).await;
        let (budgets, template) = (self.current_budgets().await, wanted.template.value());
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
    async fn give_up_budget(&self, refusal: &str) -> Problem {
        let not_permitted = not_permitted(refusal);
        if self.status.is_not_permitted() {
            return not_permitted;
        }
        match self.budget.delete().await {
            Err(error) if self.status != DrainStatus::Off => self.stuck_budget(&error.message),
            _ => not_permitted,
        }
    }

    /// Creates or repairs the budget.
    async fn write_budget(&self, coverage: Coverage, budgets: &Budgets) -> Result<(), Problem> {
        let name = self.budget.name();
        let own = budgets.get(&(self.budget.pods.fleet.0.clone(), name.clone()));
        if own.is_some_and(|it| it.fleet.is_none()) {
            let message = format!("rename PodDisruptionBudget {name}, whose name the Fleet needs");
            return Err(("ConflictingBudget", message));
        }
        self.budget.ensure(coverage, own).await.map_err(|error| {
            let message = format!("cannot write PodDisruptionBudget {name}: {error}");
            ("BudgetFailed", message)
        })
    }

    /// Keeps the standing budget. Returns the problem, if there is one.
    async fn keep_budget(&self, template: &Value, budgets: &Budgets) -> Option<Problem> {
        if let Err(problem) = self.write_budget(Coverage::All, budgets).await {
            return Some(problem);
        }
        let ((namespace, fleet), name) = (&self.budget.pods.fleet, self.budget.name());
        let pod_labels = BTreeMap::deserialize(&template["metadata"]["labels"]);
        let mut pod_labels = pod_labels.unwrap_or_default();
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
                if self.budget.pods.patch(id, &patch).await.is_error() {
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
                false => END_OF_TASKS,
            };
            Some(self.describe_wait(id, node, waits_for))
        };
        list_pods(snapshot.executors().filter_map(describe))
    }

    fn describe_wait(&self, id: ExecutorId, node: &str, waits_for: &str) -> String {
        let pod = self.budget.pods.name(id);
        format!("pod {pod} on node {node} waits for {waits_for}")
    }
}

/// Joins the descriptions of the first pods, and counts the others.
fn list_pods(mut pods: impl Iterator<Item = String>) -> Option<String> {
    let mut parts: Vec<_> = pods.by_ref().take(MAX_NAMED).collect();
    let more = pods.count();
    parts.extend((more > 0).then(|| format!("{more} more pods wait")));
    (!parts.is_empty()).then(|| parts.join("; "))
}

fn not_permitted(refusal: &str) -> Problem {
    let advice = "grant the operator the permissions that the chart has for its drainProtection";
    (NOT_PERMITTED, format!("{advice}: {refusal}"))
}
