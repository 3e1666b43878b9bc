//! Each Fleet's part of the protection from node drains (MOVE).
//!
//! With the [webhook](crate::webhook), that is a budget for the evicted pods. Without it, a standing
//! budget can block all evictions, and the pods on nodes that are about to be drained get a label, so
//! that the controller replaces them.

pub(crate) mod annotations;
pub(crate) mod disruption_budget;
mod nodes;
mod protection;

use self::{
    disruption_budget::Summary,
    nodes::BareNode,
    protection::{Method, Protection, Wanted},
};
use super::{
    pods::Pods,
    settings::Spec,
    shared_watch::{SharedWatch, State},
    status::Status,
    webhook::Health,
};
use evenkeel_core::Snapshot;
use evenkeel_kube::shared::objects::Objects;
use kube::Api;
use serde_json::Value;
use tokio::{sync::watch::Receiver, task::JoinSet};
use tracing::Instrument;

pub(super) const NOT_PERMITTED: &str = "NotPermitted";
pub(super) const NO_WEBHOOK: &str = "NoWebhook";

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
    /// The Fleet has neither the webhook nor a budget.
    Off,
    #[default]
    Unknown,
    On {
        /// The reason and the message why drains don't work as they should.
        problem: Option<(&'static str, String)>,
        /// The pods that delay a drain, with what each waits for.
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

/// Runs one Fleet's [`Protection`] in the background, one update at a time.
pub(super) struct Drains {
    pods: Pods,
    /// `None` during an update.
    protection: Option<Box<Protection>>,
    update: JoinSet<Box<Protection>>,
    /// Whether another update was requested during the current one.
    is_due: bool,
    nodes: Option<Receiver<State<()>>>,
    /// The webhook's health, if the latest update did not know it for this Fleet.
    awaited_health: Option<Receiver<Health>>,
    pub status: DrainStatus,
    /// Whether the pods are annotated so that node autoscalers may evict them.
    pub allows_evictions: bool,
}

impl Drains {
    /// `stored` shows what an earlier operator has left.
    pub fn new(pods: Pods, owner: Value, stored: &Status) -> Self {
        let protection = Protection::new(pods.clone(), owner, stored);
        Self {
            pods,
            status: protection.status.clone(),
            protection: Some(Box::new(protection)),
            update: JoinSet::new(),
            is_due: false,
            nodes: None,
            awaited_health: None,
            allows_evictions: stored.allows_evictions,
        }
    }

    /// Starts an update of the budget and the labels, if the Fleet needs one.
    pub fn start(&mut self, spec: &Spec, snapshot: &Snapshot) {
        let wanted = Wanted::of(&self.pods.context, spec);
        let subscribe = || self.pods.context.drains.nodes.subscribe();
        let nodes = self.nodes.take();
        self.nodes =
            (wanted.method == Method::StandingBudget).then(|| nodes.unwrap_or_else(subscribe));
        let webhook = self.pods.context.webhook.as_ref();
        let health = webhook.map(|webhook| webhook.health.subscribe());
        self.awaited_health = health.filter(|it| it.borrow().of(&self.pods.fleet).is_none());
        let has_labels = || snapshot.executors().any(|(_, it)| it.worker().displaced);
        let is_needed = wanted.method != Method::None
            || self.status != DrainStatus::Off
            || self.allows_evictions
            || has_labels();
        self.is_due = self.protection.is_none();
        if let Some(mut protection) = self.protection.take_if(|_| is_needed) {
            let snapshot = snapshot.clone();
            let update = async move {
                protection.update(wanted, &snapshot).await;
                protection
            };
            self.update.spawn(update.in_current_span());
        }
    }

    /// Waits until an update has finished, the marked nodes have changed, or the webhook's health is
    /// known. Returns whether the next update is due. Cancellation-safe.
    pub async fn changed(&mut self) -> bool {
        let nodes = async { self.nodes.as_mut()?.changed().await.ok() };
        let health = async {
            let is_known = |health: &Health| health.of(&self.pods.fleet).is_some();
            self.awaited_health
                .as_mut()?
                .wait_for(is_known)
                .await
                .ok()?;
            self.awaited_health.take()
        };
        tokio::select! {
            Some(()) = nodes => true,
            Some(_) = health => true,
            Some(result) = self.update.join_next() => {
                let protection = result.expect("the update does not panic");
                self.allows_evictions = protection.allows_evictions;
                self.status = self.protection.insert(protection).status.clone();
                self.is_due
            }
            else => std::future::pending().await,
        }
    }

    /// Deletes the budget of a Fleet that is gone. Garbage collection would keep it with orphaned pods.
    pub async fn finish(&mut self) {
        let updated = self.update.join_next().await.and_then(Result::ok);
        if let Some(protection) = updated.or(self.protection.take()) {
            protection.finish().await;
        }
    }
}
