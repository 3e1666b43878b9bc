//! Watches the nodes, the budgets and the webhook's health for the Fleets' state machines (MOVE).

pub(crate) mod annotations;
pub(crate) mod disruption_budget;
pub(crate) mod nodes;

use self::{
    disruption_budget::Summary,
    nodes::{BareNode, NodeEvent},
};
use super::{
    machine,
    pods::Pods,
    shared_watch::{SharedWatch, State},
    webhook::Health,
};
use evenkeel_core::{
    Name, Uid,
    operator::{Listed, Mark, Method, Surroundings},
};
use evenkeel_kube::shared::objects::Objects;
use kube::Api;
use std::{collections::BTreeMap, future::pending, sync::Arc};
use tokio::sync::watch::Receiver;

/// The marked nodes and the budgets, for all Fleets.
pub(super) struct Watches {
    nodes: SharedWatch<Mark>,
    /// For each Event that announces the loss of a node, that node's name.
    notices: SharedWatch<String>,
    budgets: SharedWatch<Summary>,
}

impl Watches {
    pub fn new() -> Self {
        Self {
            nodes: SharedWatch::new(),
            notices: SharedWatch::with_fields("involvedObject.kind=Node"),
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
        // Clients write the Events about a node into this namespace.
        let events = Api::namespaced(client.clone(), "default");
        tokio::join!(
            self.nodes
                .run(Api::all(client), |node: BareNode| node.mark()),
            self.notices.run(events, NodeEvent::doomed_node),
            self.budgets.run(budgets, |it| Some(Summary::of(it))),
        );
    }
}

struct Subscriptions {
    nodes: Receiver<State<Mark>>,
    notices: Receiver<State<String>>,
    budgets: Receiver<State<Summary>>,
}

/// One Fleet's view of the shared watches.
pub(super) struct Watcher {
    pods: Pods,
    /// `None` while the Fleet has no protection, because the operator may lack the permissions.
    subscriptions: Option<Subscriptions>,
    health: Option<Receiver<Health>>,
    installation: Receiver<Option<Uid>>,
}

impl Watcher {
    pub fn new(pods: Pods) -> Self {
        Self {
            health: pods
                .context
                .webhook
                .as_ref()
                .map(|it| it.health.subscribe()),
            installation: pods.context.installation.uid.subscribe(),
            subscriptions: None,
            pods,
        }
    }

    pub fn surroundings(&mut self, state: &machine::State) -> Surroundings {
        let (pods, watches) = (&self.pods, &self.pods.context.drains);
        let subscribe = || Subscriptions {
            nodes: watches.nodes.subscribe(),
            notices: watches.notices.subscribe(),
            budgets: watches.budgets.subscribe(),
        };
        let is_needed = state.spec.method(&pods.context) != Method::None;
        let subscriptions = self.subscriptions.take();
        self.subscriptions = is_needed.then(|| subscriptions.unwrap_or_else(subscribe));
        let mut surroundings = Surroundings {
            webhook: self.health.as_mut().and_then(|health| {
                let health = health.borrow_and_update();
                Some(health.of(&pods.fleet)?.map_err(str::to_owned))
            }),
            installation: self.installation.borrow_and_update().clone(),
            ..Surroundings::default()
        };
        if let Some(it) = &mut self.subscriptions {
            let notices = it.notices.borrow_and_update();
            surroundings.nodes = listed(&mut it.nodes, |nodes| {
                let marks = nodes
                    .iter()
                    .map(|((_, name), mark)| (name.as_str().into(), *mark));
                let mut marks: BTreeMap<Name, Mark> = marks.collect();
                // An Event outlasts its node, whose name may be used again.
                if let State::Known(notices) = &*notices {
                    for node in notices.values() {
                        (marks.entry(node.as_str().into())).and_modify(|it| *it = Mark::Doomed);
                    }
                }
                Arc::new(marks)
            });
            surroundings.budgets = listed(&mut it.budgets, |budgets| {
                disruption_budget::describe(budgets, pods, state)
            });
        }
        surroundings
    }

    /// Waits until the surroundings may have changed. A change of another budget does not count,
    /// because it would wake every Fleet. Cancellation-safe.
    pub async fn changed(&mut self) {
        let watches = async {
            let it = self.subscriptions.as_mut()?;
            let is_unlisted = matches!(*it.budgets.borrow(), State::Unknown);
            tokio::select! {
                changed = it.nodes.changed() => changed.ok(),
                changed = it.notices.changed() => changed.ok(),
                changed = it.budgets.changed(), if is_unlisted => changed.ok(),
            }
        };
        let health = async {
            let health = self.health.as_mut()?;
            let is_unknown = health.borrow().of(&self.pods.fleet).is_none();
            is_unknown.then_some(health)?.changed().await.ok()
        };
        tokio::select! {
            Some(()) = watches => {}
            Some(()) = health => {}
            else => pending().await,
        }
    }
}

fn listed<T, U>(
    state: &mut Receiver<State<T>>,
    describe: impl FnOnce(&BTreeMap<(String, String), T>) -> U,
) -> Listed<U> {
    match &*state.borrow_and_update() {
        State::Unknown => Listed::Unknown,
        State::Forbidden(message) => Listed::Forbidden(message.clone()),
        State::Known(objects) => Listed::Known(describe(objects)),
    }
}
