//! Watches the Fleet objects, and keeps one runner for each.

use super::{
    Context,
    budget::Update,
    drains::disruption_budget,
    record,
    resource::{FleetResource, Key, Lenient, collection},
    runner,
};
use evenkeel_core::operator::references::References;
use evenkeel_kube::shared::objects::Objects;
use evenkeel_port::util::lock;
use futures::{StreamExt, TryStreamExt, future::ready};
use kube::{
    Api,
    runtime::{
        WatchStreamExt,
        watcher::{Config, Event, watcher},
    },
};
use serde::de::IgnoredAny;
use std::{
    collections::{BTreeSet, HashMap, HashSet},
    pin::pin,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
    time::timeout,
};
use tracing::Instrument;

/// Interval between lists. A watch does not notice that the cluster was restored from a backup.
const RELIST_INTERVAL: Duration = Duration::from_secs(600);
/// Duration of one watch request. It also bounds the time until a dead connection is noticed.
const WATCH_TIMEOUT_S: u32 = 60;
/// Number of Fleets per page of a list. Each page is buffered as a whole.
const PAGE_SIZE: u32 = 20;

/// Checks at startup that the resource is installed and may be listed.
pub(super) async fn check_access(objects: &Objects, namespace: Option<&str>) -> Result<(), String> {
    let path = format!("{}?limit=1", collection(namespace));
    match objects.get(&path).await {
        Ok(IgnoredAny) => Ok(()),
        Err(error) if error.code == Some(404) => Err(
            "the cluster has no Fleet resource; install it with `evenkeel crd | kubectl apply -f -`"
                .to_owned(),
        ),
        Err(error) => Err(format!("cannot list Fleets: {error}")),
    }
}

/// Runs the Fleets in `namespace`, or in all namespaces. Never returns.
pub(super) async fn run(context: Arc<Context>, objects: &Objects, namespace: Option<&str>) {
    let client = objects.read_only_client();
    let api = match namespace {
        Some(namespace) => Api::namespaced(client, namespace),
        None => Api::all(client),
    };
    let mut fleets = Fleets {
        context,
        runners: HashMap::new(),
        ended: mpsc::unbounded_channel(),
    };
    loop {
        let _ = timeout(
            RELIST_INTERVAL,
            fleets.follow(api.clone(), objects, namespace),
        )
        .await;
    }
}

struct Runner {
    /// The latest version of the Fleet. Dropping the sender stops the runner.
    updates: watch::Sender<Arc<Update>>,
    task: JoinHandle<()>,
}

struct Fleets {
    context: Arc<Context>,
    runners: HashMap<Key, Runner>,
    /// The Fleets whose runners have ended.
    ended: (mpsc::UnboundedSender<Key>, mpsc::UnboundedReceiver<Key>),
}

impl Fleets {
    /// Lists the Fleets and follows their changes. Running fleets are not affected by errors.
    async fn follow(&mut self, api: Api<Lenient>, objects: &Objects, namespace: Option<&str>) {
        let config = Config::default().timeout(WATCH_TIMEOUT_S);
        // `Init` precedes every attempt to list, so it would reset the backoff each time.
        let events = watcher(api, config.page_size(PAGE_SIZE));
        let events = events.try_filter(|event| ready(!matches!(event, Event::Init)));
        let (mut events, mut listed) = (pin!(events.default_backoff()), HashSet::new());
        loop {
            let event = tokio::select! {
                Some(event) = events.next() => event,
                Some(key) = self.ended.1.recv() => {
                    self.forget(&key);
                    continue;
                }
            };
            match event {
                Ok(Event::Init) => {}
                Ok(Event::InitApply(Lenient(fleet))) => {
                    listed.insert(fleet.key());
                    self.update(fleet);
                }
                Ok(Event::InitDone) => {
                    let listed = std::mem::take(&mut listed);
                    let gone = self
                        .runners
                        .iter()
                        .filter(|(key, _)| !listed.contains(*key));
                    for fleet in
                        Vec::from_iter(gone.map(|(_, it)| it.updates.borrow().fleet.clone()))
                    {
                        self.update(fleet.into_deleted());
                    }
                    let references = &self.context.workloads.references;
                    references.send_if_modified(References::complete);
                    self.find_leftovers(objects, namespace).await;
                    if let Some(webhook) = &self.context.webhook {
                        webhook
                            .fleets
                            .send_replace(Some(self.runners.keys().cloned().collect()));
                    }
                }
                Ok(Event::Apply(Lenient(fleet))) => self.update(fleet),
                Ok(Event::Delete(Lenient(fleet))) => self.update(fleet.into_deleted()),
                Err(error) => {
                    // A list that fails starts again from its first page.
                    listed.clear();
                    tracing::warn!(target: "evenkeel::operator::fleets", "cannot watch Fleets, retrying: {error}");
                }
            }
        }
    }

    /// Drains the workers, and removes the budgets, of the Fleets that were deleted while no operator ran.
    async fn find_leftovers(&mut self, objects: &Objects, namespace: Option<&str>) {
        match record::list(objects, namespace).await {
            Ok(fleets) => {
                for fleet in fleets {
                    if !self.runners.contains_key(&fleet.key()) {
                        self.update(fleet);
                    }
                }
            }
            Err(error) => {
                tracing::warn!(target: "evenkeel::operator::fleets", "cannot list the Leases of deleted Fleets: {error}");
            }
        }
        // Without a protection from drains, the operator may not list budgets.
        for key in disruption_budget::list_fleets(objects, namespace)
            .await
            .unwrap_or_default()
        {
            if !self.runners.contains_key(&key) && self.context.term.is_active() {
                let _ = disruption_budget::delete(objects, &key).await;
            }
        }
    }

    fn update(&mut self, fleet: FleetResource) {
        let (key, is_deleted) = (fleet.key(), fleet.is_deleted());
        let held = fleet.status.as_ref().and_then(|it| it.workload.as_ref());
        let (wanted, held) = (
            fleet.workload().filter(|_| !is_deleted),
            held.map(|it| &*it.name),
        );
        let references = &self.context.workloads.references;
        references.send_if_modified(|all| all.update(&key, wanted.as_deref(), held));
        let update = lock(&self.context.budget).admit(fleet);
        if let Some(Runner { updates, .. }) = self.runners.get(&key) {
            let known = updates.borrow().clone();
            let (old, new) = (&known.fleet.metadata, &update.fleet.metadata);
            // A Fleet that has only been found in its Lease may exist after all.
            let is_revived = known.fleet.is_deleted() && !is_deleted;
            if old.uid == new.uid && !updates.is_closed() && !is_revived {
                let has_changed =
                    old.resource_version != new.resource_version || known.refusal != update.refusal;
                // Only the first event of a deletion shows whether it orphans the pods.
                if !known.fleet.is_deleted() && (has_changed || is_deleted) {
                    updates.send_replace(Arc::new(update));
                }
                return;
            }
        }
        self.register(|fleets| fleets.insert(key.clone()));
        // An earlier Fleet of this name must have released its Lease first.
        let previous = self.runners.remove(&key).map(|runner| runner.task);
        let (updates, receiver) = watch::channel(Arc::new(update));
        let (context, ended, own_key) = (self.context.clone(), self.ended.0.clone(), key.clone());
        let run = async move {
            if let Some(previous) = previous {
                let _ = previous.await;
            }
            runner::run(context, receiver).await;
            let _ = ended.send(own_key);
        };
        let span = tracing::info_span!(target: "evenkeel::operator::fleets", "operator", namespace = %key.0, name = %key.1);
        let task = self.context.runtime.spawn(run.instrument(span));
        self.runners.insert(key, Runner { updates, task });
    }

    /// Changes the Fleets that the webhook protects, once all have been listed.
    fn register(&self, change: impl FnOnce(&mut BTreeSet<Key>) -> bool) {
        if let Some(webhook) = &self.context.webhook {
            (webhook.fleets).send_if_modified(|fleets| fleets.as_mut().is_some_and(change));
        }
    }

    /// Forgets a Fleet whose runner has ended, unless it has a new one.
    fn forget(&mut self, key: &Key) {
        if self
            .runners
            .get(key)
            .is_some_and(|it| it.updates.is_closed())
        {
            self.runners.remove(key);
            self.register(|fleets| fleets.remove(key));
            lock(&self.context.budget).release(key);
        }
    }
}
