//! Watches the Fleet objects, and keeps one runner for each.

use super::{
    Context,
    budget::Update,
    finalizer,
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
use tokio::{sync::watch, task::JoinHandle, time::timeout};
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
    };
    loop {
        let _ = timeout(RELIST_INTERVAL, fleets.follow(api.clone())).await;
    }
}

struct Runner {
    /// The latest version of the Fleet. Dropping the sender stops the runner.
    updates: Option<watch::Sender<Arc<Update>>>,
    task: JoinHandle<()>,
}

struct Fleets {
    context: Arc<Context>,
    runners: HashMap<Key, Runner>,
}

impl Fleets {
    /// Lists the Fleets and follows their changes. Running fleets are not affected by errors.
    async fn follow(&mut self, api: Api<Lenient>) {
        let config = Config::default().timeout(WATCH_TIMEOUT_S);
        // `Init` precedes every attempt to list, so it would reset the backoff each time.
        let events = watcher(api, config.page_size(PAGE_SIZE));
        let events = events.try_filter(|event| ready(!matches!(event, Event::Init)));
        let (mut events, mut listed) = (pin!(events.default_backoff()), HashSet::new());
        while let Some(event) = events.next().await {
            match event {
                Ok(Event::Init) => {}
                Ok(Event::InitApply(Lenient(fleet))) => {
                    listed.insert(fleet.key());
                    self.update(fleet);
                }
                Ok(Event::InitDone) => {
                    let listed = std::mem::take(&mut listed);
                    let is_gone = |(key, runner): &(&Key, &Runner)| {
                        runner.updates.is_some() && !listed.contains(*key)
                    };
                    let gone = self.runners.iter().filter(is_gone);
                    for key in gone.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
                        self.stop(&key);
                    }
                    self.runners.retain(|_, runner| !runner.task.is_finished());
                    let references = &self.context.workloads.references;
                    references.send_if_modified(References::complete);
                    if let Some(webhook) = &self.context.webhook {
                        let running = self.runners.iter().filter(|(_, it)| it.updates.is_some());
                        let keys = running.map(|(key, _)| key.clone());
                        webhook.fleets.send_replace(Some(keys.collect()));
                    }
                }
                Ok(Event::Apply(Lenient(fleet))) => self.update(fleet),
                Ok(Event::Delete(Lenient(fleet))) => self.stop(&fleet.key()),
                Err(error) => {
                    // A list that fails starts again from its first page.
                    listed.clear();
                    tracing::warn!(target: "evenkeel::operator::fleets", "cannot watch Fleets, retrying: {error}");
                }
            }
        }
    }

    fn update(&mut self, fleet: FleetResource) {
        let key = fleet.key();
        if fleet.is_deleted() && !fleet.has_finalizer() {
            return self.stop(&key);
        }
        let held = fleet.status.as_ref().and_then(|it| it.workload.as_ref());
        let (wanted, held) = (fleet.workload(), held.map(|it| &*it.name));
        let references = &self.context.workloads.references;
        references.send_if_modified(|all| all.update(&key, wanted.as_deref(), held));
        let update = lock(&self.context.budget).admit(fleet);
        let runner = self.runners.get(&key);
        if let Some(updates) = runner.and_then(|runner| runner.updates.as_ref()) {
            let known = updates.borrow().clone();
            let (old, new) = (&known.fleet.metadata, &update.fleet.metadata);
            if old.uid == new.uid && !updates.is_closed() {
                if old.resource_version != new.resource_version || known.refusal != update.refusal {
                    updates.send_replace(Arc::new(update));
                }
                return;
            }
        }
        self.register(|fleets| fleets.insert(key.clone()));
        // An earlier Fleet of this name must have released its Lease first.
        let previous = self.runners.remove(&key).map(|runner| runner.task);
        let (updates, receiver) = watch::channel(Arc::new(update));
        let context = self.context.clone();
        let run = async move {
            if let Some(previous) = previous {
                let _ = previous.await;
            }
            let run = |updates| runner::run(context.clone(), updates);
            finalizer::guard(&context, receiver, run).await;
        };
        let span = tracing::info_span!(target: "evenkeel::operator::fleets", "operator", namespace = %key.0, name = %key.1);
        let (updates, task) = (
            Some(updates),
            self.context.runtime.spawn(run.instrument(span)),
        );
        self.runners.insert(key, Runner { updates, task });
    }

    /// Changes the Fleets that the webhook protects, once all have been listed.
    fn register(&self, change: impl FnOnce(&mut BTreeSet<Key>) -> bool) {
        if let Some(webhook) = &self.context.webhook {
            (webhook.fleets).send_if_modified(|fleets| fleets.as_mut().is_some_and(change));
        }
    }

    /// Stops a Fleet's runner. Garbage collection deletes the pods that are left.
    fn stop(&mut self, key: &Key) {
        self.register(|fleets| fleets.remove(key));
        lock(&self.context.budget).release(key);
        if let Some(runner) = self.runners.get_mut(key) {
            runner.updates = None;
        }
        let references = &self.context.workloads.references;
        references.send_if_modified(|all| all.update(key, None, None));
    }
}
